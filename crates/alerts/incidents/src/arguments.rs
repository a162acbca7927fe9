//! The arguments of `alphorn incident`. The server receives them as they are.

use crate::incidents::ReportFormat;
use alphorn_alerts::arguments::ChangeOptions;
use alphorn_model::incident::IncidentTemplate;
use clap::Subcommand;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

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

fn template_file(path: &str) -> anyhow::Result<IncidentTemplate> {
    Ok(serde_json::from_slice(&std::fs::read(path)?)?)
}

fn by_name<T: DeserializeOwned>(text: &str) -> serde_json::Result<T> {
    serde_json::from_value(text.into())
}
