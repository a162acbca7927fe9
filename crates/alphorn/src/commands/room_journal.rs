//! `alphorn journal`: the commands of the journal of archived rooms.

use alphorn_model::alert::Language;
use alphorn_object_storage::format_time;
use alphorn_room_journal::{PlanRequest, Status, Verification};
use alphorn_room_journal_format::{Hash, PublicKey};
use anyhow::Context as _;

use super::Output;
use super::continuous::location::{absolute, s3_access};
use crate::cli::JournalCommand;
use crate::config::Config;
use crate::control_request::room_journal::{CONTROL_PATH, JournalRequest};
use crate::control_socket::client;

/// `alphorn journal COMMAND`
pub(crate) fn journal(config: &Config, output: Output, command: &JournalCommand) -> anyhow::Result<()> {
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
    let verified = Box::pin(alphorn_room_journal::verify(&location, access.as_ref(), key, expected)).await;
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
        ("entries", format!("{} in {} segments", status.entries, status.segments)),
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
