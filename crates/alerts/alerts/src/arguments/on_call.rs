//! The arguments of `alphorn oncall`, `source` and `webhook`. The server receives them as they are.

use alphorn_host::args::key_and_value;
use alphorn_model::integration::SourceFormat;
use alphorn_model::rota::Rota;
use clap::{Args, Subcommand};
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

/// `alphorn oncall`
#[derive(Clone, Debug, Subcommand, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RotaRequest {
    /// Show who is on duty now.
    Now,
    /// Show the shifts and overrides of a rota.
    Shifts {
        /// Id of the rota.
        id: String,
        /// First day, for example 2027-01-04; by default, today.
        #[arg(long, value_name = "DAY")]
        start: Option<String>,
        /// Number of days.
        #[arg(long, default_value_t = 14)]
        days: usize,
    },
    /// Print the rules of a rota as JSON.
    Export {
        /// Id of the rota.
        id: String,
    },
    /// Create a rota, or replace its rules.
    Save {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// File with the rules as JSON.
        #[arg(value_name = "FILE", value_parser = rota_file)]
        rota: Rota,
    },
    /// Delete a rota.
    Delete(ChangeOptions),
    /// Put somebody on duty in a rota.
    Override {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// Username of the person who takes over.
        person: String,
        /// Start in the zone of the rota, for example 2027-01-04T08:00.
        start: String,
        /// End.
        end: String,
        /// Take over only the duty of this person.
        #[arg(long, value_name = "NAME")]
        replaces: Option<String>,
    },
    /// Remove an override from a rota.
    RemoveOverride {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// Id of the override.
        override_id: String,
    },
}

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
        /// What it sends: alertmanager, slack, json, heartbeat or watcher.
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
    /// Delete a source.
    Delete(ChangeOptions),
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

fn rota_file(path: &str) -> anyhow::Result<Rota> {
    Ok(serde_json::from_slice(&std::fs::read(path)?)?)
}

fn source_format(text: &str) -> serde_json::Result<SourceFormat> {
    serde_json::from_value(text.into())
}
