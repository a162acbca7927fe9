//! `alphorn oncall`, `alphorn source` and `alphorn webhook`.

use alphorn_config::Config;
use alphorn_host::args::key_and_value;
use alphorn_host::control::execute;
use alphorn_host::output::Output;
use alphorn_host::show::{items, table, text, timestamp};
use alphorn_model::integration::SourceFormat;
use alphorn_model::rota::Rota;
use clap::{Args, Subcommand};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::Zone;
use crate::control::ControlRequest;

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

/// `alphorn oncall`
pub fn oncall(config: &Config, output: Output, request: &RotaRequest) -> anyhow::Result<()> {
    let result = execute(config, ControlRequest::Rota { request: request.clone() })?;
    output.print(&result, |result| match request {
        RotaRequest::Now => {
            let row = |duty| {
                let people: Vec<_> = items(duty, "people").map(|person| text(person, "name")).collect();
                [
                    text(duty, "id"),
                    text(duty, "name"),
                    people.join(", "),
                    timestamp(duty, "until"),
                    text(duty, "gap"),
                ]
            };
            table(["ID", "ROTA", "ON DUTY", "UNTIL", "FALLBACK"], items(result, "rotas").map(row).collect())
        }
        RotaRequest::Shifts { .. } => shifts(result),
        RotaRequest::Export { .. } => format!("{result:#}\n"),
        RotaRequest::Save { .. } => "Saved the rota.\n".to_owned(),
        RotaRequest::Delete(_) => "Deleted the rota.\n".to_owned(),
        RotaRequest::Override { .. } => format!("Added the override {}.\n", text(result, "id")),
        RotaRequest::RemoveOverride { .. } => "Removed the override.\n".to_owned(),
    })
}

fn shifts(result: &Value) -> String {
    let zone_name = text(&result["rota"], "zone");
    let zone = Zone::named(&zone_name).ok();
    let time = |of: &Value, bound: &str| {
        zone.as_ref().zip(of["period"][bound].as_u64()).map(|(zone, at)| zone.format(at)).unwrap_or_default()
    };
    let name = |user: &Value| text(&result["names"], user.as_str().unwrap_or_default());
    let shifts = items(result, "shifts").map(|shift| {
        let people: Vec<_> = items(shift, "people").map(name).collect();
        [time(shift, "start"), time(shift, "end"), people.join(", "), text(shift, "gap")]
    });
    let overrides = items(result, "overrides").map(|change| {
        [
            text(change, "id"),
            time(change, "start"),
            time(change, "end"),
            name(&change["person"]),
            name(&change["replaces"]),
        ]
    });
    format!(
        "{} ({zone_name})\n\n{}\n{}",
        text(&result["rota"], "name"),
        table(["START", "END", "ON DUTY", "FALLBACK"], shifts.collect()),
        table(["OVERRIDE", "START", "END", "PERSON", "REPLACES"], overrides.collect())
    )
}

/// `alphorn source`
pub fn source(config: &Config, output: Output, request: &SourceRequest) -> anyhow::Result<()> {
    let result = execute(config, ControlRequest::Source { request: request.clone() })?;
    output.print(&result, |result| match request {
        SourceRequest::List => {
            let rows = items(result, "sources").map(|status| {
                let [format, template] = ["format", "template"].map(|field| text(&status["source"], field));
                [text(status, "id"), format, template, timestamp(status, "called_at"), text(status, "silent")]
            });
            table(["ID", "FORMAT", "TEMPLATE", "LAST CALL", "SILENT"], rows.collect())
        }
        SourceRequest::Save { change, .. } => format!(
            "Saved the source.\nURL:   {}/_alphorn/v1/alerts/sources/{}/signals\nToken: {}\n",
            config.public_base_url.as_deref().unwrap_or_default().trim_end_matches('/'),
            change.id,
            result["token"].as_str().unwrap_or("(unchanged)")
        ),
        SourceRequest::Delete(_) => "Deleted the source.\n".to_owned(),
    })
}

/// `alphorn webhook`
pub fn webhook(config: &Config, output: Output, request: &WebhookRequest) -> anyhow::Result<()> {
    let result = execute(config, ControlRequest::Webhook { request: request.clone() })?;
    output.print(&result, |result| match request {
        WebhookRequest::List => {
            let rows = items(result, "webhooks").map(|status| {
                let [id, waiting, expired, error] =
                    ["id", "waiting", "expired", "error"].map(|field| text(status, field));
                [
                    id,
                    text(&status["webhook"], "url"),
                    timestamp(status, "attempted_at"),
                    waiting,
                    expired,
                    error,
                ]
            });
            table(["ID", "HOST", "LAST ATTEMPT", "WAITING", "GIVEN UP", "ERROR"], rows.collect())
        }
        WebhookRequest::Test(_) => {
            "Queued a test event. `alphorn webhook list` shows the result.\n".to_owned()
        }
        WebhookRequest::Delete(_) => "Deleted the webhook.\n".to_owned(),
    })
}
