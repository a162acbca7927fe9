//! The arguments of `alphorn alert`. The server receives them as they are.

use alphorn_host::args::key_and_value;
use alphorn_model::alert::Severity;
use clap::{ArgGroup, Args, Subcommand};
use serde::{Deserialize, Serialize};

/// What is changed, and in whose name.
#[derive(Clone, Debug, Args, Serialize, Deserialize)]
pub struct ChangeOptions {
    /// Its id, made of a-z, 0-9 and -.
    pub id: String,
    /// Username of the person who makes the change, and needs permission.
    #[arg(long, value_name = "NAME")]
    pub from: String,
}

/// `alphorn alert`
#[derive(Debug, Subcommand)]
pub enum AlertCommand {
    /// A command that the server executes.
    #[command(flatten)]
    Request(AlertRequest),
    /// Send a test message through each mail server or SMS gateway.
    Test {
        /// E-mail address or phone number.
        to: String,
        /// Call the number through each phone system instead; the server has to be running.
        #[arg(long)]
        call: bool,
    },
}

/// The commands that the server executes.
#[derive(Clone, Debug, Subcommand, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AlertRequest {
    /// Send an alert from a template.
    Send {
        /// Id of the template.
        template: String,
        /// Username of the sender, who needs permission.
        #[arg(long, value_name = "NAME")]
        from: String,
        /// Value for a blank of the template, for example room=401; can be repeated.
        #[arg(long, value_name = "BLANK=VALUE", value_parser = key_and_value)]
        fill: Vec<(String, String)>,
        /// Mark the alert as a drill.
        #[arg(long)]
        drill: bool,
        /// With the same id, repeating the command sends no second alert.
        #[arg(long, value_name = "ID")]
        transaction_id: Option<String>,
    },
    /// List open and recent alerts.
    List,
    /// Show how many people have answered.
    Board {
        /// Id of the alert.
        id: String,
    },
    /// Print the report of an alert as CSV.
    Report {
        /// Id of the alert.
        id: String,
    },
    /// Enter the answer of a recipient for them.
    Answer {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// Username of the recipient.
        person: String,
        /// Number of the answer.
        choice: u8,
        /// How the answer is known.
        #[arg(long, value_name = "TEXT")]
        how: String,
    },
    /// Send news about a running alert, on all channels on which it was sent.
    Update {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// The news.
        text: String,
    },
    /// Give the all-clear, on all channels on which the alert was sent.
    End(Closing),
    /// Withdraw an alert, on all channels on which it was sent.
    Withdraw(Closing),
    /// Replace all alert roles of a person.
    #[command(group(ArgGroup::new("roles").required(true).multiple(true).args(["sender", "officer", "planner", "auditor", "none"])))]
    Roles {
        /// Username or user id.
        name: String,
        /// Allow sending up to this severity: information, urgent or critical.
        #[arg(long, value_name = "SEVERITY", value_parser = severity)]
        sender: Option<Severity>,
        /// Allow sending only this template; can be repeated.
        #[arg(long = "template", value_name = "ID", requires = "sender")]
        templates: Vec<String>,
        /// Allow alerting only the site with this server name; can be repeated.
        #[arg(long = "site", value_name = "SERVER", requires = "sender")]
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        sites: Vec<String>,
        /// Allow following and managing all alerts.
        #[arg(long)]
        officer: bool,
        /// Allow editing templates and rotas.
        #[arg(long)]
        planner: bool,
        /// Allow reading everything.
        #[arg(long)]
        auditor: bool,
        /// Revoke all roles.
        #[arg(long, conflicts_with_all = ["sender", "officer", "planner", "auditor"])]
        #[serde(skip)]
        none: bool,
    },
}

/// Options of `end` and `withdraw`.
#[derive(Clone, Debug, Args, Serialize, Deserialize)]
pub struct Closing {
    /// Id of the alert.
    pub id: String,
    /// Username of its sender or of an officer.
    #[arg(long, value_name = "NAME")]
    pub from: String,
    /// Text for the recipients.
    #[arg(long, value_name = "TEXT")]
    pub note: Option<String>,
}

fn severity(text: &str) -> Result<Severity, &'static str> {
    serde_json::from_value(text.into()).map_err(|_| "expected information, urgent or critical")
}
