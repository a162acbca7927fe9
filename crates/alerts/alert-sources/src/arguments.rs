//! The arguments of `alphorn source`, `webhook` and `cap`. The server receives them as they are.

use alphorn_alerts::arguments::ChangeOptions;
use alphorn_host::args::key_and_value;
use alphorn_model::{cap::CapSeverity, integration::SourceFormat};
use clap::{ArgGroup, Args, Subcommand};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

/// `alphorn source`
#[derive(Clone, Debug, Subcommand, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SourceRequest {
    /// List the sources.
    List,
    /// Create a source and print its token, or replace all its settings.
    Save {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// Id of the template of its alerts.
        #[arg(long, value_name = "ID")]
        template: String,
        /// What it is or sends: alertmanager, grafana, zabbix, uptime-kuma, prtg, checkmk, icinga, nagios, email,
        /// slack, json, heartbeat or watcher.
        #[arg(long, value_parser = source_format)]
        format: SourceFormat,
        /// Name that recipients see; by default, the id.
        #[arg(long)]
        name: Option<String>,
        /// For json: title, text, key or status with a JSON pointer, or resolved with a value; can be repeated.
        #[arg(long, value_name = "PART=POINTER", value_parser = key_and_value)]
        map: Vec<(String, String)>,
        /// Raise an alert if it does not call for this time.
        #[arg(long, value_name = "SECONDS")]
        heartbeat: Option<u32>,
        /// Raise another alert if a problem is reported again after this time.
        #[arg(long, value_name = "SECONDS", default_value_t = 3_600)]
        repeat: u32,
        /// Replace its token.
        #[arg(long)]
        renew: bool,
    },
    /// Receive the e-mails of sources by SMTP.
    Mail {
        /// Address and port on each node.
        #[arg(long, value_name = "ADDRESS", default_value = "0.0.0.0:2525")]
        listen: String,
        /// Address or network that may send, for example 10.1.0.0/16; can be repeated.
        #[arg(long, value_name = "NETWORK", required_unless_present = "off")]
        allow: Vec<String>,
        /// Close the port.
        #[arg(long, conflicts_with = "allow")]
        off: bool,
    },
    /// List what a source has sent, the outcome of each message, and the refused requests.
    Inbox {
        /// Id of the source.
        id: String,
    },
    /// Propose a rule from a message of the inbox, and show what it would have done.
    Teach(Box<Lesson>),
    /// List the rules of a source.
    Rules {
        /// Id of the source.
        id: String,
    },
    /// Delete a rule of a source.
    Forget {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// Id of the rule.
        rule: String,
    },
    /// Delete a source.
    Delete(ChangeOptions),
}

/// `alphorn source teach`
#[derive(Clone, Debug, Args, Serialize, Deserialize)]
#[command(group(ArgGroup::new("meaning").required(true)))]
pub struct Lesson {
    /// What is changed, and in whose name.
    #[command(flatten)]
    pub change: ChangeOptions,
    /// Number of the message, from `alphorn source inbox`.
    pub message: i64,
    /// Such messages raise an alert.
    #[arg(long, group = "meaning")]
    pub raises: bool,
    /// Such messages end problems like the one in this message.
    #[arg(long, group = "meaning", value_name = "MESSAGE")]
    pub ends: Option<i64>,
    /// Such messages need no alert.
    #[arg(long, group = "meaning")]
    pub routine: bool,
    /// With --routine: raise an alert if none arrives for this time.
    #[arg(long, value_name = "SECONDS")]
    pub expect: Option<u32>,
    /// Replace a part of the proposal: subject, text, problem-subject, problem-text or sender; can be repeated.
    #[arg(long, value_name = "PART=PATTERN", value_parser = key_and_value)]
    pub part: Vec<(String, String)>,
    /// Save the rule.
    #[arg(long)]
    pub save: bool,
}

/// `alphorn webhook`
#[derive(Clone, Debug, Subcommand, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WebhookRequest {
    /// List the webhooks and their state.
    List,
    /// Send a test event to a webhook.
    Test(ChangeOptions),
    /// Delete a webhook.
    Delete(ChangeOptions),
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

fn source_format(text: &str) -> serde_json::Result<SourceFormat> {
    serde_json::from_value(text.to_lowercase().replace(['-', ' '], "_").replace("e_mail", "email").into())
}

fn by_name<T: DeserializeOwned>(text: &str) -> serde_json::Result<T> {
    serde_json::from_value(text.into())
}
