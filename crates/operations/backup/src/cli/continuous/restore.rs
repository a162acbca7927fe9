//! `alphorn restore` from continuous backups.

use std::path::Path;
use std::time::Instant;

use alphorn_config::Config;
use alphorn_config::time::format_time;
use alphorn_host::backend::{DATABASE, MEDIA};
use alphorn_host::data_dir::{FETCHING_FILES, RESTORING, write_file};
use alphorn_host::output::Output;
use alphorn_host::progress::{self, Progress};
use alphorn_host::show::counted;
use alphorn_host::{cluster, identity, os};
use alphorn_maintenance::files::FileStore;
use alphorn_maintenance::{archive, epoch};
use alphorn_media::storage::Storage;
use alphorn_model::TimestampMs;
use alphorn_model::data_map::KnownErasure;
use alphorn_privacy::Replay;
use alphorn_privacy::cli::replay;
use alphorn_store::maintenance;
use anyhow::Context as _;
use serde_json::json;
use tokio::runtime::Runtime;

use super::archives::{complete, file_order, open, read_key};
use crate::cli::skipped_erasures::Erasures;
use crate::cli::{ArchiveAccess, RestoreOptions, holds, restore};
use crate::{Archive, RestoredFiles, RestoredLog};

const FILES_AT_ONCE: usize = 200;
/// So few files come back within a moment, and then the key need not stay on the server.
const IMMEDIATE_BYTES_MAX: u64 = 16 << 20;
const IMMEDIATE_FILES_MAX: u64 = 500;
/// The space that those leave free.
const FREE_BYTES_MIN: u64 = 256 << 20;

struct Restore<'a> {
    config: &'a Config,
    output: Output,
    options: &'a RestoreOptions,
    runtime: Runtime,
    archive: Archive,
}

struct Restored {
    log: RestoredLog,
    /// The ids of later legal holds that were placed again.
    holds: Vec<String>,
    /// The people whose erasure was not repeated.
    spared: Vec<String>,
    replayed: Replay,
    files: RestoredFiles,
    /// The number of files that are left to the server.
    files_to_fetch: u64,
}

/// `alphorn restore --at`
pub(crate) fn restore_at(
    config: &Config,
    output: Output,
    access: &ArchiveAccess,
    options: &RestoreOptions,
    listed: Vec<KnownErasure>,
) -> anyhow::Result<()> {
    let (start, root) = (Instant::now(), &config.data_dir);
    let (runtime, archive) = open(access, read_key(access)?)?;
    let (known, warnings) = runtime.block_on(archive.erasures())?;
    let erasures = Erasures::new(known, listed, &options.skip_erasure)?;

    archive::create_or_check_empty(root)?;
    // No server starts while this marker file exists, so an incomplete restore is never used.
    write_file(&root.join(RESTORING), b"", 0o600)?;
    let restore = Restore { config, output, options, runtime, archive };
    // The directory was empty, and the next attempt needs that again.
    let mut restored = restore.run(access, erasures).inspect_err(|_| restore::empty(root))?;
    std::fs::remove_file(root.join(RESTORING))
        .context("cannot remove the marker file of an incomplete restore")?;
    archive::sync_folder(root).context("cannot flush the data directory to disk")?;

    restored.log.warnings.extend(warnings);
    let Restored { log, holds, spared, replayed, files, files_to_fetch } = &restored;
    let name = identity::existing_server_name(root)?.context("the backup lacks the server's name")?;
    let result = json!({
        "data_dir": root, "server_name": name, "restored_to_ms": log.at_ms, "records": log.records, "digest": log.digest(),
        "files": files.restored, "files_to_fetch": files_to_fetch, "files_gone": files.gone,
        "media_problems": restored.media_problems(), "warnings": log.warnings, "erasures": replayed,
        "erasures_skipped": spared, "holds_placed_again": holds, "duration_ms": start.elapsed().as_millis(),
    });
    output.print(&result, |_| {
        format!(
            "Restored {name} as of {} to {}: {}",
            format_time(log.at_ms),
            root.display(),
            restored.describe(config)
        )
    })
}

impl Restore<'_> {
    fn run(&self, access: &ArchiveAccess, erasures: Erasures) -> anyhow::Result<Restored> {
        let root = &self.config.data_dir;
        let (database, node) = (root.join(DATABASE), cluster::number(self.config));

        let restoring = || self.runtime.block_on(Box::pin(self.restore_database(&database)));
        let (mut log, holds) = progress::follow(root, self.output.json, restoring)?;

        // The holds come first, because they delay erasures.
        let (erasures, spared) = erasures.decide(&database, node, &mut log.warnings)?;
        let replayed = replay::replay(root, erasures)?;

        let total = maintenance::read_at(&database, |reader| reader.media_total(""))?;
        let (count, bytes) = total.map_or((0, 0), |total| (total.files, total.bytes));
        let has_bucket = FileStore::at(&database)?.uses_bucket();
        let has_room = os::disk_space(root).is_none_or(|(free, _)| free > bytes + FREE_BYTES_MIN);
        let is_brief =
            count <= IMMEDIATE_FILES_MAX && bytes <= IMMEDIATE_BYTES_MAX && has_room && !has_bucket;

        let mut restored =
            Restored { log, holds, spared, replayed, files: RestoredFiles::default(), files_to_fetch: 0 };
        if self.options.with_files || is_brief {
            restored.files = self.runtime.block_on(self.restore_files(&database))?;
        } else {
            file_order(access, false)?.save(&root.join(FETCHING_FILES))?;
            restored.files_to_fetch = count;
        }

        Ok(restored)
    }

    /// Also returns the ids of the holds that were placed again.
    async fn restore_database(&self, database: &Path) -> anyhow::Result<(RestoredLog, Vec<String>)> {
        let at_ms: Option<TimestampMs> = self.options.at.and_then(|at| at.0);
        let node = cluster::number(self.config);

        let mut log = self.archive.restore_database(at_ms, database, self.output.json).await?;
        if log.emptied > 0 {
            log.warnings.push(format!(
                "messages that are empty, because they were deleted after the restored time but before they reached the backup: {}",
                log.emptied
            ));
        }

        if !self.output.json {
            eprintln!("Checking the database, which reads it once more.");
        }
        complete(&self.config.data_dir, &log)?;
        epoch::start(database, node)?;
        restore::mute(database, node, log.at_ms)?;

        let mut holds = Vec::new();
        if at_ms.is_some() {
            // A damaged end of the backup may be the very reason for this restore.
            match holds::repeat(&self.archive, database, node, self.output).await {
                Ok(placed) => holds = placed,
                Err(error) => {
                    log.warnings.push(format!(
                        "place later legal holds again before you unmute the server: {error:#}"
                    ));
                }
            }
        }

        Ok((log, holds))
    }

    async fn restore_files(&self, database: &Path) -> anyhow::Result<RestoredFiles> {
        let storage = Storage::open_local(&self.config.data_dir.join(MEDIA))
            .context("cannot create the media folder")?;
        let all = maintenance::count_media_at(database)?;
        let mut progress = Progress::awaited("restoring files", self.output.json);
        let (mut files, mut after, mut done) = (RestoredFiles::default(), String::new(), 0);

        loop {
            let page = maintenance::media_at(database, &after, FILES_AT_ONCE)?;
            let Some(last) = page.last() else { return Ok(files) };
            after.clone_from(&last.id);

            self.archive.restore_files(&page, &storage, &mut files).await?;
            done += page.len() as u64;
            progress.show(done, all);
        }
    }
}

impl Restored {
    fn media_problems(&self) -> Vec<String> {
        self.files.problems.iter().map(|(id, problem)| format!("media {id}: {problem}")).collect()
    }

    fn describe(&self, config: &Config) -> String {
        let Self { log, holds, spared, replayed, files, files_to_fetch } = self;
        let gone = (files.gone > 0)
            .then(|| format!("{} had been deleted before being backed up", counted(files.gone, "file")));
        let warnings: Vec<_> =
            log.warnings.iter().cloned().chain(self.media_problems()).chain(gone).collect();

        let verdict = if warnings.is_empty() { "all verified" } else { "with the following warnings" };
        let mut text = match files_to_fetch {
            0 => format!(
                "{} records and {}, {verdict}.\n",
                log.records,
                counted(files.restored, "uploaded file")
            ),
            count => format!(
                "{} records, {verdict}.\nThe server fetches the {} after its start. Until it is done, the \
                 backups must stay reachable, and the key stays in the data directory.\n",
                log.records,
                counted(count, "uploaded file")
            ),
        };

        text.extend(warnings.iter().map(|warning| format!("warning: {warning}\n")));
        for (what, names) in [("Legal holds placed again", holds), ("Not erased again", spared)] {
            text.extend((!names.is_empty()).then(|| format!("{what}: {}\n", names.join(", "))));
        }
        text += &replay::describe(replayed);

        text += "Next steps:\n";
        if cluster::is_node(config) {
            text += "- Create the log of the new cluster: `alphorn cluster init`.\n";
        }
        text + "- Start the server. It is mute: it notifies nobody, and connects only to where its files are.\n\
                - Lock or remove again the accounts that were locked or removed since, and end alerts that are over.\n\
                - Run `alphorn backup resume`, which unmutes it and continues the backups.\n"
            + restore::MUTE_WARNING
    }
}
