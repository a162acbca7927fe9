//! The arguments of `alphorn oncall`. The server receives them as they are.

use alphorn_alerts::arguments::ChangeOptions;
use alphorn_host::args::key_and_value;
use alphorn_model::rota::Rota;
use alphorn_payloads::decode_text;
use alphorn_rosters::RosterFile;
use anyhow::ensure;
use clap::{Args, Subcommand};
use serde::{Deserialize, Serialize};

use crate::rosters::FILE_BYTES_MAX;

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
