//! `alphorn incident` and `alphorn cap`.

use std::path::{Path, PathBuf};

use alphorn_config::Config;
use alphorn_host::control::{client, execute};
use alphorn_host::identity;
use alphorn_host::output::Output;
use alphorn_host::show::{items, table, text, timestamp};
use alphorn_model::cap::CapSeverity;
use alphorn_model::incident::IncidentTemplate;
use anyhow::{Context as _, ensure};
use clap::Subcommand;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::cli::on_call::ChangeOptions;
use crate::control::ControlRequest;
use crate::incidents;
use crate::incidents::{ReportFormat, ReportKey};
use crate::start::link_key;

/// `alphorn incident`
#[derive(Clone, Debug, Subcommand)]
pub enum IncidentCommand {
    /// A command that the server executes.
    #[command(flatten)]
    Request(IncidentRequest),
    /// Print the public key that verifies reports.
    Key,
    /// Check the signature of a report. This needs no server.
    Verify {
        /// The report, as HTML, CSV or JSON.
        file: PathBuf,
        /// Public key of the server.
        #[arg(long)]
        key: String,
    },
}

/// The commands of `alphorn incident` that use the store.
#[derive(Clone, Debug, Subcommand, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum IncidentRequest {
    /// List the open incidents.
    List {
        /// List the last 100 closed ones instead.
        #[arg(long)]
        closed: bool,
    },
    /// Show roles, checklist and the last 100 entries of the timeline.
    Show {
        /// Id of the incident.
        id: String,
    },
    /// Open an incident with an id of your choice.
    Open {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// What happened.
        title: String,
        /// Id of its template.
        #[arg(long, value_name = "ID")]
        template: String,
        /// Mark it as a drill.
        #[arg(long)]
        drill: bool,
    },
    /// Report the situation.
    Update {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// The situation.
        text: String,
        /// Time until the next update is due.
        #[arg(long, value_name = "MINUTES", default_value_t = 30)]
        next: u16,
    },
    /// Add a note to the timeline.
    Note {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// The note.
        text: String,
    },
    /// Add a task to the checklist.
    AddTask {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// What has to be done.
        text: String,
    },
    /// Mark a task as done.
    Done {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// Number of the task, as `show` prints it.
        task: usize,
        /// Mark it as open instead.
        #[arg(long)]
        undo: bool,
    },
    /// Give a role or a task to a person.
    Assign {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// Username of the person.
        person: String,
        /// Number of the role, as `show` prints it.
        #[arg(long, required_unless_present = "task", conflicts_with = "task")]
        role: Option<usize>,
        /// Number of the task.
        #[arg(long)]
        task: Option<usize>,
    },
    /// Close an incident for good.
    Close {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// Summary for the report.
        text: String,
    },
    /// Print the signed report of a closed incident.
    Report {
        /// Id of the incident.
        id: String,
        /// html, csv or json.
        #[arg(long, default_value = "html", value_parser = by_name::<ReportFormat>)]
        format: ReportFormat,
    },
    /// Print the templates as JSON.
    Templates,
    /// Create or replace a template.
    SaveTemplate {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// File with the template as JSON.
        #[arg(value_name = "FILE", value_parser = template_file)]
        template: IncidentTemplate,
    },
    /// Delete a template.
    DeleteTemplate(ChangeOptions),
}

/// `alphorn cap`
#[derive(Clone, Debug, Subcommand, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CapRequest {
    /// List the CAP sources.
    Sources,
    /// Create a CAP source and print its token, or replace all its settings.
    Save {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// Id of the template of its alerts.
        #[arg(long, value_name = "ID")]
        template: String,
        /// Name that recipients see; by default, the id.
        #[arg(long)]
        name: Option<String>,
        /// Atom or RSS feed to poll.
        #[arg(long, value_name = "URL")]
        feed: Option<String>,
        /// Time between two polls.
        #[arg(long, value_name = "SECONDS", default_value_t = 60)]
        poll: u32,
        /// Take only warnings with this geocode or name of an area; can be repeated.
        #[arg(long)]
        area: Vec<String>,
        /// Do not wait for an officer from this severity on: minor, moderate, severe or extreme.
        #[arg(long, value_name = "SEVERITY", value_parser = by_name::<CapSeverity>)]
        automatic: Option<CapSeverity>,
        /// Replace its token.
        #[arg(long)]
        renew: bool,
    },
    /// Delete a CAP source.
    Delete(ChangeOptions),
    /// List the waiting warnings and the latest others.
    Warnings,
    /// Send a warning as an alert.
    Release(ChangeOptions),
    /// Decide that a warning needs no alert.
    Dismiss(ChangeOptions),
    /// Print an alert as CAP.
    Export {
        /// Id of the alert.
        id: String,
        /// Print the message that cancels it.
        #[arg(long)]
        cancel: bool,
    },
    /// Print recent alerts as an Atom feed.
    Feed,
}

fn template_file(path: &str) -> anyhow::Result<IncidentTemplate> {
    Ok(serde_json::from_slice(&std::fs::read(path)?)?)
}

fn by_name<T: DeserializeOwned>(text: &str) -> serde_json::Result<T> {
    serde_json::from_value(text.into())
}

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

fn file(result: &Value) -> String {
    result["file"].as_str().unwrap_or_default().to_owned()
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
