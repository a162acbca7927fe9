//! `alphorn journal`: the commands of the journal of archived rooms.

use alphorn_config::Config;
use alphorn_config::time::format_time;
use alphorn_host::control::client;
use alphorn_host::output::Output;
use alphorn_host::show::counted;
use alphorn_model::alert::Language;
use alphorn_object_storage::arguments::{absolute, s3_access};
use alphorn_room_journal_format::{Hash, PublicKey};
use anyhow::Context as _;
use clap::{Subcommand, value_parser};

use crate::start::{CONTROL_PATH, JournalRequest};
use crate::{PlanRequest, Status, Verification};

/// The journal of archived rooms.
#[derive(Debug, Subcommand)]
pub enum JournalCommand {
    /// Start the journal, change its plan, or confirm it after a restore.
    ///
    /// The server must be running. In a cluster, run it on one node. A bucket needs the environment variables
    /// AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and perhaps AWS_REGION and AWS_CA_BUNDLE.
    #[command(arg_required_else_help = true)]
    Plan {
        /// An existing directory, or https://HOST/BUCKET/PREFIX of an S3 server.
        #[arg(long, value_name = "TARGET")]
        to: Option<String>,
        /// Seconds between two rounds of copying; 600 at first.
        #[arg(long, value_name = "SECONDS", value_parser = value_parser!(u16).range(1..=600))]
        interval_seconds: Option<u16>,
        /// The URL of a timestamp authority (RFC 3161), or '' for none.
        #[arg(long, value_name = "URL")]
        timestamps: Option<String>,
    },
    /// Show how far the journal has come; fails if there is an alarm.
    Status,
    /// Write what the journal lacks now.
    Flush,
    /// Check every head, entry and file. Without options, the running server names target, key and last head.
    Verify {
        /// The directory or bucket; no server is needed then.
        #[arg(long, value_name = "TARGET", requires = "key")]
        from: Option<String>,
        /// The journal's public key.
        #[arg(long, value_name = "HEX", requires = "from")]
        key: Option<PublicKey>,
        /// The hash of a head that the journal must have.
        #[arg(long, value_name = "HEX")]
        expect: Option<Hash>,
    },
}

/// `alphorn journal COMMAND`
pub fn journal(config: &Config, output: Output, command: &JournalCommand) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let wanted = match command {
        JournalCommand::Status => JournalRequest::Status,
        JournalCommand::Flush => JournalRequest::Flush,
        JournalCommand::Plan { to, interval_seconds, timestamps } => {
            let target = to.as_deref().map(absolute).transpose()?;
            let access = target.as_deref().map(s3_access).transpose()?.flatten();
            let (interval_seconds, timestamps) = (*interval_seconds, timestamps.clone());
            JournalRequest::Plan(Box::new(PlanRequest { target, access, interval_seconds, timestamps }))
        }
        JournalCommand::Verify { from, key, expect } => {
            let found = runtime.block_on(verify(config, from.as_deref().zip(*key), *expect))?;
            return output.print(&serde_json::to_value(&found)?, |_| describe_verification(&found));
        }
    };
    let status = runtime.block_on(request(config, &wanted))?;
    output.print(&serde_json::to_value(&status)?, |_| describe(&status))?;
    let has_failed = matches!(command, JournalCommand::Status) && !status.alarms.is_empty();
    anyhow::ensure!(!has_failed, "the journal needs attention");
    Ok(())
}

async fn request(config: &Config, request: &JournalRequest) -> anyhow::Result<Status> {
    let stream = client::connect(&config.data_dir).await?;
    let stream = stream.context("the server is not running: start it first")?;
    Ok(serde_json::from_value(client::post(stream, CONTROL_PATH, serde_json::to_vec(request)?).await?)?)
}

async fn verify(
    config: &Config,
    source: Option<(&str, PublicKey)>,
    expected: Option<Hash>,
) -> anyhow::Result<Verification> {
    let (location, key, last_head) = match source {
        Some((from, key)) => (absolute(from)?, key, None),
        None => {
            let status = request(config, &JournalRequest::Status).await?;
            let plan = status.plan.context("there is no journal")?;
            (plan.target, plan.public_key.parse()?, status.last_head.map(|head| head.parse()).transpose()?)
        }
    };
    let (access, expected) = (s3_access(&location)?, [expected, last_head].into_iter().flatten().collect());
    let verified = Box::pin(crate::verify(&location, access.as_ref(), key, expected)).await;
    // The message already contains its cause.
    verified.map_err(|error| anyhow::anyhow!("{error}"))
}

fn table(lines: &[(&str, String)]) -> String {
    lines.iter().map(|(name, text)| format!("{name:<15} {text}\n")).collect()
}

fn describe_verification(found: &Verification) -> String {
    let lines = [
        ("segments", format!("{}, of which {} were disposed of", found.segments, found.disposed)),
        ("entries", found.entries.to_string()),
        ("files", format!("{}, and {} that the server had lost", found.files, found.lost_files)),
        (
            "timestamps",
            format!(
                "{} heads have none; the signers of timestamps were not checked",
                found.without_timestamp
            ),
        ),
        ("last head", found.last_head.map_or_else(|| "none".to_owned(), String::from)),
    ];
    format!("The journal matches its signatures.\n{}", table(&lines))
}

fn describe(status: &Status) -> String {
    let Some(plan) = &status.plan else {
        return "There is no journal: `alphorn journal plan --to TARGET` starts it.\n".to_owned();
    };
    let lock = match (plan.object_lock, status.lock_verified) {
        (false, _) => {
            "none: unless the storage prevents it, an attacker on this server can delete the journal"
        }
        (true, None) => "not tested yet",
        (true, Some(true)) => "Object Lock; an attempt to delete a locked object failed, as it must",
        (true, Some(false)) => "the bucket claims Object Lock, but a locked object could be deleted",
    };
    let timestamps =
        plan.authority.as_ref().map(|from| format!("from {from}; {} missing", status.without_timestamp));
    let or_none = |text: Option<String>| text.unwrap_or_else(|| "none".to_owned());
    let mut lines = vec![
        ("target", format!("{}, every {} s", plan.target, plan.interval_seconds)),
        ("lock", lock.to_owned()),
        ("timestamps", or_none(timestamps)),
        ("entries", format!("{} in {}", status.entries, counted(status.segments, "segment"))),
        ("complete up to", or_none(status.complete_until_ms.map(format_time))),
        ("last head", or_none(status.last_head.clone())),
        ("public key", plan.public_key.clone()),
    ];
    if status.paused {
        lines.push((
            "paused",
            format!("after a restore, until you run `alphorn journal plan --to {}`", plan.target),
        ));
    }
    lines.extend(status.errors.iter().map(|error| ("error", error.clone())));
    lines.extend(status.alarms.iter().map(|alarm| ("ALARM", alarm.title(Language::En).to_owned())));
    table(&lines)
}
