//! `alphorn backup fetch`

use std::path::Path;
use std::time::Duration;

use alphorn_config::Config;
use alphorn_host::output::Output;
use alphorn_host::progress::Progress;
use alphorn_maintenance::files;
use anyhow::Context as _;
use serde_json::json;

use super::archives::{file_order, own_access};
use super::request;
use crate::start::BackupRequest;

const POLL_INTERVAL: Duration = Duration::from_millis(250);

pub(super) fn fetch(
    config: &Config,
    output: Output,
    key: Option<&Path>,
    from: Option<&str>,
) -> anyhow::Result<()> {
    let access = own_access(config, key, from).context("add `--key FILE` with the recovery sheet or key")?;
    let mut status = request(config, &BackupRequest::FetchFiles(Box::new(file_order(&access, true)?)))?;

    let mut shown = Progress::awaited("verifying and fetching files", output.json);
    while let Some(progress) = status.file_restore {
        if let Some(error) = progress.error {
            anyhow::bail!("the server keeps trying to fetch the files, but cannot now: {error}");
        }
        shown.show(progress.done, progress.all.max(1));

        std::thread::sleep(POLL_INTERVAL);
        status = request(config, &BackupRequest::Status)?;
    }
    drop(shown);

    let lost = files::cli::lost(config)?;
    output.print(&json!({ "lost": lost }), |_| match lost.is_empty() {
        true => {
            "All uploaded files are intact now. Any that were missing or damaged have come from the backup.\n"
                .to_owned()
        }
        false => lost.iter().map(|id| format!("The backup has no good copy of the file {id}.\n")).collect(),
    })?;

    anyhow::ensure!(
        lost.is_empty(),
        "try the key of an older backup, or delete these files under Admin > Files"
    );
    Ok(())
}
