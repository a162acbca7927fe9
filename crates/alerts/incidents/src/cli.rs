//! `alphorn incident`.

use std::path::Path;

use crate::arguments::{IncidentCommand, IncidentRequest};
use alphorn_alerts::cli::execute_on_server;
use alphorn_alerts::start::link_key;
use alphorn_config::Config;
use alphorn_host::control::execute;
use alphorn_host::identity;
use alphorn_host::output::Output;
use alphorn_host::show::{items, table, text, timestamp};
use anyhow::{Context as _, ensure};
use serde_json::{Value, json};

use crate::control::ControlRequest;
use crate::incidents;
use crate::incidents::ReportKey;

fn report_key(config: &Config) -> anyhow::Result<ReportKey> {
    let key = identity::existing_signing_key(&config.data_dir)?.context("the signing key is missing")?;
    Ok(ReportKey::new(&link_key(&key)?)?)
}

/// `alphorn incident verify`
pub fn verify_report(output: Output, path: &Path, key: &str) -> anyhow::Result<()> {
    let report = std::fs::read(path).with_context(|| format!("cannot read {}", path.display()))?;
    ensure!(incidents::verify_report(&report, key), "the report was changed, or not signed with this key");
    output.print(&json!({ "valid": true }), |_| {
        "The report was signed with this key, and is unchanged.\n".to_owned()
    })
}

/// `alphorn incident`
pub fn incident(config: &Config, output: Output, command: &IncidentCommand) -> anyhow::Result<()> {
    let request = match command {
        IncidentCommand::Request(request) => request,
        IncidentCommand::Verify { file, key } => return verify_report(output, file, key),
        IncidentCommand::Key => {
            return output
                .print(&json!({ "key": report_key(config)?.public() }), |result| text(result, "key") + "\n");
        }
    };
    let submit = if matches!(request, IncidentRequest::Open { .. }) { execute_on_server } else { execute };
    let mut result = submit(config, ControlRequest::Incident { request: request.clone() })?;
    if matches!(request, IncidentRequest::Report { .. }) {
        result = json!({ "file": report_key(config)?.sign(&file(&result)) });
    }
    output.print(&result, |result| match request {
        IncidentRequest::List { .. } => summaries(items(result, "incidents")),
        IncidentRequest::Show { .. } => details(result),
        IncidentRequest::Report { .. } => file(result),
        IncidentRequest::Templates => format!("{result:#}\n"),
        IncidentRequest::Open { .. } => "Opened the incident.\n".to_owned(),
        IncidentRequest::Close { .. } => "Closed the incident.\n".to_owned(),
        IncidentRequest::SaveTemplate { .. } => "Saved the template.\n".to_owned(),
        IncidentRequest::DeleteTemplate(_) => "Deleted the template.\n".to_owned(),
        _ => "Added the change to the timeline.\n".to_owned(),
    })
}

fn summaries<'a>(incidents: impl Iterator<Item = &'a Value>) -> String {
    let rows = incidents.map(|one| {
        [
            text(one, "id"),
            text(one, "title"),
            text(one, "drill"),
            timestamp(one, "opened_at"),
            timestamp(one, "update_due_at"),
        ]
    });
    table(["ID", "TITLE", "DRILL", "OPENED", "UPDATE DUE"], rows.collect())
}

fn details(result: &Value) -> String {
    let name = |of: &Value, field: &str| text(&of[field], "name");
    let roles = items(result, "roles")
        .enumerate()
        .map(|(at, role)| [at.to_string(), text(role, "name"), name(role, "holder")]);
    let tasks = items(result, "checklist").enumerate().map(|(at, task)| {
        [at.to_string(), text(task, "text"), name(task, "owner"), timestamp(task, "done_at")]
    });
    let entries = items(result, "timeline").map(|entry| {
        [
            timestamp(entry, "at"),
            name(entry, "by"),
            text(entry, "kind"),
            name(entry, "person"),
            text(entry, "text").replace('\n', " "),
        ]
    });
    [
        summaries(std::iter::once(&result["incident"])),
        table(["ROLE", "NAME", "PERSON"], roles.collect()),
        table(["TASK", "TEXT", "OWNER", "DONE"], tasks.collect()),
        table(["TIME", "BY", "KIND", "PERSON", "TEXT"], entries.collect()),
    ]
    .join("\n")
}

fn file(result: &Value) -> String {
    result["file"].as_str().unwrap_or_default().to_owned()
}
