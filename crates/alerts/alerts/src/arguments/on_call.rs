//! The arguments of `alphorn oncall`, `source` and `webhook`. The server receives them as they are.

use alphorn_host::args::key_and_value;
use alphorn_model::integration::SourceFormat;
use alphorn_model::rota::Rota;
use alphorn_payloads::decode_text;
use alphorn_rosters::RosterFile;
use anyhow::ensure;
use clap::{Args, Subcommand};
use serde::{Deserialize, Serialize};

use crate::rosters::FILE_BYTES_MAX;

/// What is changed, and in whose name.
#[derive(Clone, Debug, Args, Serialize, Deserialize)]
pub struct ChangeOptions {
    /// Its id, made of a-z, 0-9 and -.
    pub id: String,
    /// Username of the person who makes the change, and needs permission.
    #[arg(long, value_name = "NAME")]
    pub from: String,
}

/// The content of a file about a rota.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub enum RotaFile {
    /// Its rules.
    Rules(Rota),
    /// Its shifts.
    Roster(RosterFile),
}

/// How a roster is read.
#[derive(Clone, Debug, Default, Args, Serialize, Deserialize)]
pub struct ImportOptions {
    /// Meaning of a code, for example N=22:00-07:00 or U=off; can be repeated, and is remembered.
    #[arg(long, value_name = "CODE=HOURS", value_parser = key_and_value)]
    pub code: Vec<(String, String)>,
    /// Account for a name, or nothing to leave it out; can be repeated, and is remembered.
    #[arg(long, value_name = "NAME=USERNAME", value_parser = key_and_value)]
    pub person: Vec<(String, String)>,
    /// Month of a sheet that does not name it, for example 2027-01.
    #[arg(long)]
    pub month: Option<String>,
    /// Time zone of a new rota, for example Europe/Zurich; by default, that of the calendar.
    #[arg(long)]
    pub zone: Option<String>,
    /// Only show what would change.
    #[arg(long)]
    pub dry_run: bool,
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
        /// File with the rules as JSON. A roster is imported instead.
        #[arg(value_name = "FILE", value_parser = rota_file)]
        rota: RotaFile,
    },
    /// Import shifts from another program. They replace those of the same days.
    Import {
        /// What is changed, and in whose name.
        #[command(flatten)]
        change: ChangeOptions,
        /// CSV or iCalendar file.
        #[arg(value_name = "FILE", value_parser = roster_file)]
        file: RosterFile,
        /// How it is read.
        #[command(flatten)]
        options: ImportOptions,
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

fn roster_file(path: &str) -> anyhow::Result<RosterFile> {
    let bytes = std::fs::read(path)?;
    ensure!(bytes.len() <= FILE_BYTES_MAX, "the file is larger than {} MiB", FILE_BYTES_MAX >> 20);
    ensure!(
        !bytes.starts_with(b"PK\x03\x04") && !bytes.starts_with(b"\xd0\xcf\x11\xe0"),
        "this is a workbook: import it under Alerts > On call in the web client, or save it as CSV"
    );
    Ok(RosterFile {
        name: path.rsplit('/').next().unwrap_or(path).to_owned(),
        text: decode_text(&bytes, None).into_owned(),
    })
}

fn rota_file(path: &str) -> anyhow::Result<RotaFile> {
    let file = roster_file(path)?;
    Ok(if file.text.trim_start().starts_with('{') {
        RotaFile::Rules(serde_json::from_str(&file.text)?)
    } else {
        RotaFile::Roster(file)
    })
}

fn source_format(text: &str) -> serde_json::Result<SourceFormat> {
    serde_json::from_value(text.to_lowercase().replace(['-', ' '], "_").replace("e_mail", "email").into())
}
