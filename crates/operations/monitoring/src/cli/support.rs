//! `alphorn support`: a file for those who help an operator. It never opens the database, and
//! `alphorn_monitoring::support` decides what it contains of everything else.

mod parts;
mod sources;

use std::fs::OpenOptions;
use std::io;
use std::io::{Cursor, IsTerminal as _, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use alphorn_config::{Config, Problem, Schema};
use alphorn_host::data_dir::{read_text, write_file};
use alphorn_host::output::{Output, print};
use alphorn_host::{doctor, installed};
use alphorn_model::{SystemEntropy, secret};
use anyhow::Context as _;
use clap::{Args, Subcommand};
use parts::Part;
use serde_json::{Map, Value, json};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use crate::cli::plan::bytes;
use crate::support::{Filter, pseudonym};

/// The key of the hashes, in the data directory. No bundle contains it.
const KEY_FILE: &str = "support.key";

/// `alphorn support`
#[derive(Debug, Subcommand)]
pub enum SupportCommand {
    /// Write a ZIP file for those who help you, without secrets, names or messages; also while the server is down.
    ///
    /// It lists the contents first. On a terminal, it then asks whether to write the file.
    Bundle(BundleOptions),
    /// Print the hashes that stand for names in this machine's bundles.
    Hash {
        /// User ids, room ids, server names or addresses.
        #[arg(required = true)]
        names: Vec<String>,
    },
}

/// Options of `support bundle`.
#[derive(Debug, Args)]
pub struct BundleOptions {
    /// The file to write; it must not exist.
    #[arg(default_value = "alphorn-support.zip")]
    pub(crate) file: PathBuf,
    /// Only list the contents.
    #[arg(long)]
    pub(crate) list: bool,
    /// Do not ask.
    #[arg(long)]
    pub(crate) yes: bool,
    /// Read the server's log from this file instead of the journal; - is standard input.
    #[arg(long, value_name = "FILE")]
    pub(crate) log: Option<PathBuf>,
    /// Read this many hours of the journal.
    #[arg(long, default_value_t = 72)]
    pub(crate) hours: u32,
}

/// `alphorn support`. With `problems`, the configuration is invalid, and `config` has only the data directory.
pub fn support(
    program: &Program,
    config: &Config,
    problems: &[Problem],
    output: Output,
    command: &SupportCommand,
) -> anyhow::Result<()> {
    match command {
        SupportCommand::Bundle(options) => bundle(program, config, problems, output, options),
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
    program: &Program,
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
    let parts = parts::collect(program, config, problems, options, &filter)?;
    let list: String = parts
        .iter()
        .map(|part| format!("  {:<20}{:>9}  {}\n", part.name, bytes(part.content.len() as u64), part.about))
        .collect();
    if !output.json {
        let hashes = match is_key_stored {
            true => "`alphorn support hash NAME` prints the hash of a name.",
            false => "Their key could not be stored, so nobody can relate them to names.",
        };
        print(&format!(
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
    print(&format!("Write {}? [y/N] ", file.display()))?;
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

/// What only the whole program knows.
pub struct Program {
    /// All keys of the configuration.
    pub schema: Schema,
    /// Runs the checks of `alphorn doctor`.
    pub examine: fn(&Config) -> anyhow::Result<Vec<doctor::Finding>>,
}
