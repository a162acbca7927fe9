//! `alphorn support`: a file for those who help an operator. It never opens the database, and
//! `alphorn_monitoring::support` decides what it contains of everything else.

mod parts;
mod sources;

use std::fs::OpenOptions;
use std::io::{self, Cursor, IsTerminal as _, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

use alphorn_model::{SystemEntropy, secret};
use alphorn_monitoring::support::{Filter, pseudonym};
use anyhow::Context as _;
use serde_json::{Map, Value, json};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::Output;
use super::plan::bytes;
use crate::cli::{BundleOptions, SupportCommand};
use crate::config::{Config, Problem};
use crate::data_dir::{read_text, write_file};
use crate::installed;
use parts::Part;

/// The key of the hashes, in the data directory. No bundle contains it.
const KEY_FILE: &str = "support.key";

/// `alphorn support`. With `problems`, the configuration is invalid, and `config` has only the data directory.
pub(crate) fn support(
    config: &Config,
    problems: &[Problem],
    output: Output,
    command: &SupportCommand,
) -> anyhow::Result<()> {
    match command {
        SupportCommand::Bundle(options) => bundle(config, problems, output, options),
        SupportCommand::Hash { names } => {
            let key = stored_key(&config.data_dir)?;
            let hashes = || names.iter().map(|name| (name, pseudonym(key.as_bytes(), name)));
            let result: Map<_, _> = hashes().map(|(name, hash)| (name.clone(), hash.into())).collect();
            output.print(&Value::Object(result), |_| {
                hashes().map(|(name, hash)| format!("{hash}  {name}\n")).collect()
            })
        }
    }
}

fn new_key() -> String {
    secret::alphanumeric(&SystemEntropy, 43)
}

fn stored_key(data_dir: &Path) -> anyhow::Result<String> {
    let file = data_dir.join(KEY_FILE);
    if let Some(key) = read_text(&file)?.filter(|key| key.len() >= 32) {
        return Ok(key);
    }
    // A file would make an empty directory unfit for a restore.
    anyhow::ensure!(data_dir.join("server_name").exists(), "{} belongs to no server", data_dir.display());
    let key = new_key();
    write_file(&file, key.as_bytes(), 0o600)?;
    installed::give_file_to_owner(data_dir, &file)?;
    Ok(key)
}

fn bundle(
    config: &Config,
    problems: &[Problem],
    output: Output,
    options: &BundleOptions,
) -> anyhow::Result<()> {
    let file = &options.file;
    anyhow::ensure!(
        options.list || !file.exists(),
        "{} exists: delete it, or name another file",
        file.display()
    );
    // A full or missing disk must not prevent a bundle.
    let stored = stored_key(&config.data_dir).ok();
    let is_key_stored = stored.is_some();
    let filter = Filter::new(stored.unwrap_or_else(new_key).into_bytes(), sources::program_constants());
    let parts = parts::collect(config, problems, options, &filter)?;
    let list: String = parts
        .iter()
        .map(|part| format!("  {:<20}{:>9}  {}\n", part.name, bytes(part.content.len() as u64), part.about))
        .collect();
    if !output.json {
        let hashes = match is_key_stored {
            true => "`alphorn support hash NAME` prints the hash of a name.",
            false => "Their key could not be stored, so nobody can relate them to names.",
        };
        crate::print(&format!(
            "The bundle contains:\n{list}It has no secrets and no messages. Names are keyed hashes. {hashes}\n"
        ))?;
    }
    let is_written = !options.list && (options.yes || output.json || confirm(file)?);
    if is_written {
        write(file, &parts, &list).with_context(|| format!("cannot write {}", file.display()))?;
    }
    let contents: Vec<_> = parts
        .iter()
        .map(|part| json!({ "name": part.name, "bytes": part.content.len(), "about": part.about }))
        .collect();
    let result = json!({ "contents": contents, "file": is_written.then(|| file.to_string_lossy()), "is_key_stored": is_key_stored });
    output.print(&result, |_| match is_written {
        true => format!("Wrote {}. You can open and read it before you send it.\n", file.display()),
        false => "Nothing was written.\n".to_owned(),
    })
}

/// Asks on a terminal. Scripts are not asked.
fn confirm(file: &Path) -> anyhow::Result<bool> {
    if !io::stdin().is_terminal() {
        return Ok(true);
    }
    crate::print(&format!("Write {}? [y/N] ", file.display()))?;
    io::stdout().flush()?;
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    Ok(matches!(answer.trim(), "y" | "Y" | "yes"))
}

fn write(file: &Path, parts: &[Part], list: &str) -> anyhow::Result<()> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    archive.start_file("README.txt", SimpleFileOptions::default())?;
    write!(archive, "Support bundle of Alphorn. Texts such as #0123456789ab are keyed hashes.\n\n{list}")?;
    for part in parts {
        archive.start_file(part.name, SimpleFileOptions::default())?;
        archive.write_all(part.content.as_bytes())?;
    }
    let content = archive.finish()?.into_inner();
    OpenOptions::new().write(true).create_new(true).mode(0o600).open(file)?.write_all(&content)?;
    Ok(())
}
