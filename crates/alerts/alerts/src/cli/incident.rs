//! `alphorn incident` and `alphorn cap`.

use std::path::Path;

use crate::arguments::incident::{CapRequest, IncidentCommand, IncidentRequest};
use alphorn_config::Config;
use alphorn_host::control::{client, execute};
use alphorn_host::identity;
use alphorn_host::output::Output;
use alphorn_host::show::{items, table, text, timestamp};
use anyhow::{Context as _, ensure};
use serde_json::{Value, json};

use crate::control::ControlRequest;
use crate::incidents;
use crate::incidents::ReportKey;
use crate::start::link_key;

fn report_key(config: &Config) -> anyhow::Result<ReportKey> {
    let key = identity::existing_signing_key(&config.data_dir)?.context("the signing key is missing")?;
    Ok(ReportKey::new(&link_key(&key)?)?)
}

/// Without a server, a command that alerts people would succeed and nobody would be notified.
fn submit(config: &Config, request: ControlRequest) -> anyhow::Result<Value> {
    if !matches!(
        request,
        ControlRequest::Incident { request: IncidentRequest::Open { .. } }
            | ControlRequest::Cap { request: CapRequest::Release(_) }
    ) {
        return execute(config, request);
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let stream = runtime.block_on(client::connect(&config.data_dir))?;
    let stream = stream.context("nothing was sent, because the server is not running")?;
    runtime.block_on(client::send(stream, &request))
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

/// `alphorn cap`
pub fn cap(config: &Config, output: Output, request: &CapRequest) -> anyhow::Result<()> {
    let result = submit(config, ControlRequest::Cap { request: request.clone() })?;
    output.print(&result, |result| match request {
        CapRequest::Sources => {
            let rows = items(result, "sources").map(|status| {
                let [template, feed, automatic] =
                    ["template", "feed_url", "automatic_from"].map(|field| text(&status["source"], field));
                [text(status, "id"), template, feed, automatic, text(status, "error")]
            });
            table(["ID", "TEMPLATE", "FEED", "AUTOMATIC", "ERROR"], rows.collect())
        }
        CapRequest::Warnings => {
            let all = items(result, "waiting").chain(items(result, "warnings"));
            let rows = all.map(|warning| {
                ["id", "source", "state", "severity", "drill", "title"].map(|field| text(warning, field))
            });
            table(["ID", "SOURCE", "STATE", "SEVERITY", "DRILL", "TITLE"], rows.collect())
        }
        CapRequest::Save { change, .. } => format!(
            "Saved the source.\nURL:   {}/_alphorn/v1/alerts/cap/sources/{}/messages\nToken: {}\n",
            config.public_base_url.as_deref().unwrap_or_default().trim_end_matches('/'),
            change.id,
            result["token"].as_str().unwrap_or("(unchanged)")
        ),
        CapRequest::Delete(_) => "Deleted the source.\n".to_owned(),
        CapRequest::Release(_) => "Released the warning.\n".to_owned(),
        CapRequest::Dismiss(_) => "Dismissed the warning.\n".to_owned(),
        CapRequest::Export { .. } | CapRequest::Feed => file(result),
    })
}

fn file(result: &Value) -> String {
    result["file"].as_str().unwrap_or_default().to_owned()
}
