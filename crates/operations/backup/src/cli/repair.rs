//! `alphorn store repair`: rebuilds the tables if the log is intact, and otherwise mends the log from the backup.

use std::path::{Path, PathBuf};

use alphorn_config::Config;
use alphorn_config::time::format_time;
use alphorn_host::cluster;
use alphorn_host::data_dir::{DataDir, read_text};
use alphorn_host::output::Output;
use alphorn_host::progress::Progress;
use alphorn_maintenance::store::RepairOptions;
use alphorn_maintenance::{epoch, store};
use alphorn_model::fact::{Actor, AdministrationFact, AuditAction};
use alphorn_model::{Clock as _, Fact, Seq, SystemClock};
use alphorn_store::maintenance::{self, LogEnd, Loss, LostRecord};
use alphorn_worker::FileCursors;
use anyhow::Context as _;
use serde_json::json;

use super::continuous::archives::{open, own_access, read_key};
use super::restore::append;
use crate::start::NAME;
use crate::state::State;

const SIGNING_KEY: &str = "signing.key";

struct Repaired {
    records: Seq,
    /// The last record that came from the backup.
    restored_up_to: Seq,
    loss: Loss,
    warnings: Vec<String>,
}

/// `alphorn store repair`
pub fn repair(config: &Config, output: Output, options: &RepairOptions) -> anyhow::Result<()> {
    let folder = DataDir::open(&config.data_dir)?;
    let path = store::database(folder.root())?;

    let Some(damage) = find_log_damage(config, &path)? else {
        let mut progress = Progress::awaited("rebuilding tables", output.json);
        maintenance::rebuild_at(&path, |done, all| progress.show(done, all))
            .context("the database is unchanged")?;
        drop(progress);

        let records = maintenance::last_record_at(&path)?;
        let result = json!({ "records": records, "log_was_damaged": false, "lost": [], "warnings": [] });
        return output.print(&result, |_| {
            format!("The log is intact. Rebuilt all tables from its {records} records, and nothing is lost. Start the server.\n")
        });
    };

    anyhow::ensure!(
        !cluster::is_node(config),
        "this node's copy of the log is damaged ({damage}). While another node works, move {}* into another folder, and start \
         this node: it copies the data of the others",
        path.display()
    );

    let new = path.with_extension("repair");
    let kept = PathBuf::from(format!("{}.damaged-{}", path.display(), SystemClock.now_ms()));
    let repaired = mend(config, output, options, &path, &new).inspect_err(|_| maintenance::discard(&new));
    let repaired =
        repaired.with_context(|| format!("the log is damaged ({damage}), and nothing was changed"))?;

    // The backup begins a new chain. Its state would not match the mended log.
    let state = config.data_dir.join(NAME);
    if state.exists() {
        std::fs::remove_dir_all(&state).with_context(|| format!("cannot delete {}", state.display()))?;
    }
    maintenance::replace_keeping(&path, &new, &kept).context("cannot replace the database")?;

    let Repaired { records, restored_up_to, loss, warnings } = &repaired;
    let result = json!({
        "records": records, "log_was_damaged": true, "from_backup_up_to": restored_up_to, "lost": loss.records,
        "doubts": loss.doubts, "warnings": warnings, "damaged_database": kept,
    });
    output.print(&result, |_| repaired.describe(&kept))
}

/// The state of the backup knows an earlier digest of the log, which also covers records without a checksum.
fn find_log_damage(config: &Config, path: &Path) -> anyhow::Result<Option<String>> {
    let cursors = FileCursors::new(config.data_dir.join(NAME));
    let state = tokio::runtime::Builder::new_current_thread().build()?.block_on(State::load_any(&cursors));
    let backed_up: Option<LogEnd> =
        state.ok().flatten().and_then(|state| state.log).map(|end| (end.seq, end.digest.0));

    match maintenance::verify_log_at(path, backed_up) {
        Ok((last, _)) if backed_up.is_some_and(|(seq, _)| seq > last) => {
            Ok(Some(format!("it ends at record {last}, before the backup does")))
        }
        Ok(_) => Ok(None),
        Err(error) if error.is_damage() => Ok(Some(error.to_string())),
        Err(error) => Err(error).context("cannot read the database"),
    }
}

/// Writes the mended database to `new`.
fn mend(
    config: &Config,
    output: Output,
    options: &RepairOptions,
    path: &Path,
    new: &Path,
) -> anyhow::Result<Repaired> {
    maintenance::discard(new);
    let (restored_up_to, warnings) = match options.without_backup {
        true => (0, Vec::new()),
        false => restore(config, output, options, new)?,
    };

    let mut progress = Progress::awaited("saving the newer records", output.json);
    let loss = maintenance::mend(path, new, |done, all| progress.show(done, all))?;
    drop(progress);

    // Clients may have seen what is lost, and one-time keys may have been handed out.
    let node = cluster::number(config);
    if !loss.records.is_empty() || !loss.doubts.is_empty() || loss.has_mixed_stages {
        epoch::start(new, node)?;
    }
    let action = AuditAction::new(Actor::command_line(), "server.repair_database");
    let action = action.with("from_backup_up_to", restored_up_to).with("lost_records", loss.records.len());
    append(new, node, [vec![Fact::Administration(AdministrationFact::Acted(action))]])?;

    let (records, _) = maintenance::verify_log_at(new, None).context("the mended log is invalid")?;
    Ok(Repaired { records, restored_up_to, loss, warnings })
}

/// Restores as much of the backup as is intact, and returns its last record.
fn restore(
    config: &Config,
    output: Output,
    options: &RepairOptions,
    new: &Path,
) -> anyhow::Result<(Seq, Vec<String>)> {
    let access = own_access(config, options.key.as_deref(), options.from.as_deref()).context(
        "add `--key FILE` with the recovery sheet or key; without a continuous backup, `--without-backup` saves what is left",
    )?;
    let (runtime, mut archive) = open(&access, read_key(&access)?)?;
    archive.stops_at_damage = true;

    let log = runtime.block_on(Box::pin(archive.restore_database(None, new, output.json)));
    let log = log.context(
        "cannot use the backup (`--from` names another place, and `--without-backup` saves what is left)",
    )?;
    anyhow::ensure!(
        log.identity.get(SIGNING_KEY).cloned() == read_text(&config.data_dir.join(SIGNING_KEY))?,
        "the backup has another {SIGNING_KEY}: it belongs to another server, or that file is damaged too"
    );

    maintenance::set_cluster_at(new, None)?;
    Ok((log.records, log.warnings))
}

impl Repaired {
    fn describe(&self, kept: &Path) -> String {
        let Self { records, restored_up_to, loss, warnings } = self;
        let mut text = match restored_up_to {
            0 => format!("Repaired the database without a backup. It has {records} records.\n"),
            _ => format!(
                "Repaired the database. Of its {records} records, those up to {restored_up_to} come from the backup.\n"
            ),
        };

        if loss.records.is_empty() {
            text += if loss.doubts.is_empty() {
                "Nothing is lost.\n"
            } else {
                "No record is known to be lost.\n"
            };
        } else {
            text += &format!("These {} records could not be recovered:\n", loss.records.len());
            text.extend(loss.records.iter().map(describe_record));
            text += "Tell the people concerned, and repeat the changes that matter.\n";
        }

        text.extend(loss.doubts.iter().chain(warnings).map(|warning| format!("warning: {warning}\n")));
        text + &format!(
            "Start the server. The damaged database is kept as {}: delete it when all works.\n",
            kept.display()
        )
    }
}

fn describe_record(LostRecord { seq, time_ms, about }: &LostRecord) -> String {
    let time = time_ms.map(|at| format!(" of {}", format_time(at))).unwrap_or_default();
    let about = if about.is_empty() { "unknown content".to_owned() } else { about.join("; ") };

    format!("  record {seq}{time}: {about}\n")
}
