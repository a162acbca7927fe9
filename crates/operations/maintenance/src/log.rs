//! `alphorn log`: exports the log to a file, and imports it. docs/operate/export-the-log.md describes the format.

mod file;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use alphorn_config::Config;
use alphorn_host::backend::DATABASE;
use alphorn_host::data_dir::DataDir;
use alphorn_host::output::Output;
use alphorn_host::progress::Progress;
use alphorn_host::{cluster, identity};
use alphorn_model::{Clock as _, RecordSink as _, SystemClock, SystemEntropy};
use alphorn_store::{Store, maintenance};
use anyhow::Context as _;
use clap::Subcommand;
use file::{Head, Item, LogReader, LogWriter};
use serde_json::json;

use crate::{epoch, store};

/// Records in memory at once.
const BATCH: usize = 2_000;

/// `alphorn log`
#[derive(Debug, Subcommand)]
pub enum LogCommand {
    /// Write all records to a file, also while the server runs.
    Export {
        /// Target file; must not exist.
        file: PathBuf,
    },
    /// Verify an exported log and create a single server from it.
    ///
    /// The data directory must not contain a database.
    Import {
        /// File written by `alphorn log export`.
        file: PathBuf,
    },
}

/// `alphorn log`
pub fn log(config: &Config, output: Output, command: &LogCommand) -> anyhow::Result<()> {
    match command {
        LogCommand::Export { file } => export(config, output, file),
        LogCommand::Import { file } => import(config, output, file),
    }
}

/// Writes all current records to a file. The server can run at the same time.
fn export(config: &Config, output: Output, to: &Path) -> anyhow::Result<()> {
    let database = store::database(&config.data_dir)?;
    let log = maintenance::LogSnapshot::open(&database)?;
    let all = log.last;
    let name = std::fs::read_to_string(config.data_dir.join("server_name"));
    let name = name.context("cannot read the server's name")?.trim().to_owned();
    let head = Head::new(name, all, SystemClock.now_ms());
    let mut file = LogWriter::create(to, &head).with_context(|| format!("cannot write {}", to.display()))?;
    let mut progress = Progress::of("writing records", output.json);
    let mut done = 0;
    while done < all {
        let batch = log.records(done, BATCH)?;
        for (seq, _, body) in &batch {
            anyhow::ensure!(*seq == done + 1, "the log has a gap: record {seq} follows record {done}");
            file.add(*seq, body).with_context(|| format!("cannot write {}", to.display()))?;
            done = *seq;
        }
        anyhow::ensure!(!batch.is_empty(), "the log ends with record {done}, but should have {all} records");
        progress.show(done, all);
    }
    drop(progress);
    let digest = file.finish().with_context(|| format!("cannot write {}", to.display()))?;
    output.print(&json!({ "records": all, "sha256": digest, "file": to }), |_| {
        format!("Saved {all} records in {}. The digest of the log is {digest}.\n", to.display())
    })
}

/// Creates the store of a standalone server from a file, in a data directory without a store.
fn import(config: &Config, output: Output, from: &Path) -> anyhow::Result<()> {
    let mut file = LogReader::open(from).with_context(|| format!("cannot read {}", from.display()))?;
    let head = file.head().clone();
    let folder = DataDir::open_or_create(&config.data_dir)?;
    let database = folder.path(DATABASE);
    let empty = matches!(
        maintenance::probe_database(&database),
        maintenance::DatabaseProbe::Absent | maintenance::DatabaseProbe::Readable(0)
    );
    anyhow::ensure!(empty, "{} already contains a store: use a new data directory", folder.root().display());
    anyhow::ensure!(
        !cluster::is_node(config),
        "a log can only be imported into a standalone server: remove `cluster.nats` from the configuration, and run \
         `alphorn cluster init` afterwards"
    );
    if let Some(configured) = &config.server_name {
        anyhow::ensure!(
            *configured == head.server_name,
            "the file contains the log of {}, but `server_name` is `{configured}`",
            head.server_name
        );
    }
    let name = identity::server_name(&folder, Some(&head.server_name))?;
    anyhow::ensure!(
        name.as_str() == head.server_name,
        "the file contains the log of {}, but this data directory belongs to {name}",
        head.server_name
    );
    let new_key = !identity::has_key(&folder)?;
    identity::signing_key(&folder, &SystemEntropy)?;
    let temporary = temporary_path(&database);
    let records = import_records(&mut file, &temporary, &head, output)
        .with_context(|| format!("{} was not imported", from.display()))
        .inspect_err(|_| maintenance::discard(&temporary))?;
    maintenance::set_cluster_at(&temporary, None)?;
    maintenance::install_snapshot(&temporary, &database).context("cannot move the imported store")?;
    // Clients may have received later records than those in the file.
    epoch::start(&database, cluster::number(config))?;
    output.print(&json!({ "server_name": name, "records": records, "new_key": new_key }), |_| {
        let key = if new_key {
            "The data directory had no signing key, so a new one was created. To use the server's previous key, copy its \
             signing.key to the data directory before you start the server.\n"
        } else {
            ""
        };
        format!("Imported and verified {records} records of {name}, without uploaded files.\n{key}")
    })
}

fn temporary_path(database: &Path) -> PathBuf {
    let mut temporary = database.as_os_str().to_owned();
    temporary.push(".import");
    PathBuf::from(temporary)
}

/// Creates a store from a file, and verifies the file.
fn import_records(
    file: &mut LogReader,
    temporary: &Path,
    head: &Head,
    output: Output,
) -> anyhow::Result<u64> {
    maintenance::discard(temporary);
    let (_store, mut writer) = Store::open(temporary, false, Arc::new(()))?;
    let mut progress = Progress::of("importing records", output.json);
    let mut batch = Vec::with_capacity(BATCH);
    let mut records = 0;
    loop {
        let item = file.next()?;
        let ended = matches!(item, Item::End);
        if let Item::Record(record) = item {
            records = record.seq;
            batch.push(record);
        }
        if ended || batch.len() >= BATCH {
            let mut applied = if ended { writer.apply(&batch) } else { writer.apply_bulk(&batch) };
            if ended {
                applied = applied.and_then(|outcomes| writer.mark_caught_up().map(|()| outcomes));
            }
            applied.map_err(|error| anyhow::anyhow!("record {records} or an earlier one: {error}"))?;
            batch.clear();
            progress.show(records, head.records);
        }
        if ended {
            return Ok(records);
        }
    }
}
