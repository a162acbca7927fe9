//! `alphorn files`

use std::collections::BTreeSet;

use alphorn_config::Config;
use alphorn_host::control::client;
use alphorn_host::output::Output;
use alphorn_host::progress::Progress;
use alphorn_host::show::counted;
use alphorn_object_storage::Target;
use alphorn_object_storage::arguments::s3_access;
use anyhow::Context as _;
use clap::Subcommand;
use serde::de::DeserializeOwned;

use super::control::{PATH, Request, Status, Step};
use super::{LOST_FILES_REMEDY, size_text};

const EMBEDDED: &str = "embedded";

/// `alphorn files`
#[derive(Debug, Subcommand)]
pub enum FilesCommand {
    /// Show where files live, and how many there are.
    Status,
    /// Store new files in another place, and move the existing ones there; the server must be running.
    ///
    /// You can interrupt it at any time, and continue with the same command. In a cluster, run it on one node. A bucket needs the
    /// environment variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and perhaps AWS_REGION and AWS_CA_BUNDLE.
    Move {
        /// https://HOST/BUCKET/PREFIX of an S3 server, or `embedded` for Alphorn's own machines.
        #[arg(long, value_name = "STORE")]
        to: String,
        /// Give up the former bucket, because it is lost. `alphorn backup fetch` then brings its files back.
        #[arg(long)]
        abandon_former: bool,
    },
}

fn ask<T: DeserializeOwned>(config: &Config, request: &Request) -> anyhow::Result<T> {
    Ok(serde_json::from_value(client::ask_server(&config.data_dir, PATH, request)?)?)
}

/// Asks the running server to copy the file with this key to the data directory. Returns false if it has not.
#[must_use]
pub fn request_copy(config: &Config, key: &str) -> bool {
    ask::<bool>(config, &Request::Copy(key.to_owned())).is_ok()
}

/// Asks the running server for the ids of some files of which it has found no good copy.
pub fn lost(config: &Config) -> anyhow::Result<Vec<String>> {
    ask(config, &Request::Lost)
}

/// `alphorn files`
pub fn files(config: &Config, output: Output, command: &FilesCommand) -> anyhow::Result<()> {
    match command {
        FilesCommand::Status => {
            let status: Status = ask(config, &Request::Status)?;
            output.print(&serde_json::to_value(&status)?, |_| describe(&status))
        }
        FilesCommand::Move { to, abandon_former } => {
            move_files(config, output, to.trim().trim_end_matches('/'), *abandon_former)
        }
    }
}

fn describe(status: &Status) -> String {
    let place = match &status.bucket {
        Some(bucket) => format!("in {bucket}"),
        None if status.is_cluster => "on the log servers".to_owned(),
        None => "in the data directory".to_owned(),
    };
    let amount = format!("{} with {}", counted(status.files, "file"), size_text(status.bytes));

    if !status.is_moving {
        return format!(
            "Files live {place}. The server knows of {amount}, and `alphorn doctor` says if any are missing.\n"
        );
    }
    format!(
        "There are {amount}. New ones are stored {place}.\nTo move the others, run `alphorn files move --to {}`.\n",
        status.bucket.as_deref().unwrap_or(EMBEDDED)
    )
}

fn move_files(config: &Config, output: Output, to: &str, abandons_former: bool) -> anyhow::Result<()> {
    let mut bucket = None;
    if to != EMBEDDED {
        anyhow::ensure!(
            Target::is_bucket(to) && to.starts_with("http"),
            "expected https://HOST/BUCKET, https://HOST/BUCKET/PREFIX or `{EMBEDDED}`"
        );
        let missing = "a bucket needs the environment variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
        bucket = Some((to.to_owned(), s3_access(to)?.context(missing)?));
    }

    let begun: Status = ask(config, &Request::Begin(bucket))?;
    if abandons_former {
        ask::<Status>(config, &Request::Abandon)?;
    }
    if !output.json {
        eprintln!(
            "New files go there from now on. If you interrupt this command, run it again to move the rest."
        );
    }

    // A further pass finds the uploads that were under way when the store changed.
    let (mut moved, mut lost) = (0, BTreeSet::new());
    for what in std::iter::once("moving files").chain(std::iter::repeat("looking for remaining files")) {
        let count = pass(config, &begun, Progress::awaited(what, output.json), &mut lost);
        let count =
            count.context("the move is not finished, and no file is lost by that: run this command again")?;
        moved += count;
        if count == 0 {
            break;
        }
    }

    let status: Status = ask(config, &Request::Finish { home: begun.id })?;
    let mut result = serde_json::to_value(&status)?;
    result["moved"] = moved.into();
    result["lost"] = serde_json::to_value(&lost)?;
    output.print(&result, |_| {
        let lost: String =
            lost.iter().map(|id| format!("warning: the file {id} is missing or damaged\n")).collect();
        format!("Moved {}. {}{lost}", counted(moved, "file"), describe(&status))
    })?;

    anyhow::ensure!(
        lost.is_empty(),
        "{} could not be moved: {LOST_FILES_REMEDY}",
        counted(lost.len(), "file")
    );
    Ok(())
}

/// Examines all files once, and returns how many it has moved.
fn pass(
    config: &Config,
    begun: &Status,
    mut progress: Progress,
    lost: &mut BTreeSet<String>,
) -> anyhow::Result<u64> {
    let (mut after, mut moved, mut bytes) = (String::new(), 0, 0);
    lost.clear();

    loop {
        let step: Step = ask(config, &Request::Step { home: begun.id.clone(), after })?;
        let Some(last) = step.last else { return Ok(moved) };

        (after, moved, bytes) = (last, moved + step.moved, bytes + step.examined_bytes);
        lost.extend(step.lost);
        progress.show(bytes, begun.bytes);
    }
}
