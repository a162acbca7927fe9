//! The arguments of `alphorn oncall`. The server receives them as they are.

use alphorn_alerts::arguments::ChangeOptions;
use alphorn_host::args::key_and_value;
use alphorn_model::rota::{Rota, SheetColumn, SheetForm, SheetLayout};
use alphorn_payloads::decode_text;
use alphorn_rosters::{RosterFile, column_index};
use anyhow::{Context as _, ensure};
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

/// How a table is read, where the proposal is wrong or asks. It is remembered for later files.
#[derive(Clone, Debug, Default, Args, Serialize, Deserialize)]
pub struct LayoutOptions {
    /// Direction in which the dates of a table run.
    #[arg(long, value_parser = ["across", "down"])]
    pub dates: Option<String>,
    /// Row with the headings or the first dates; 0 if there is none.
    #[arg(long, value_name = "NUMBER")]
    pub heading_row: Option<u64>,
    /// Content of a column, for example C=name: start, end, week, name, email, shift, names-of-shift, shifts-of-person, day or left-out; can be repeated.
    #[arg(long, value_name = "LETTER=CONTENT", value_parser = column)]
    pub column: Vec<SheetColumn>,
    /// Order in dates such as 03/04/2027.
    #[arg(long, value_parser = ["day-first", "month-first"])]
    pub date_order: Option<String>,
    /// Number of days for which each date applies: 7 in a weekly rota.
    #[arg(long, value_name = "NUMBER")]
    pub days_per_date: Option<u8>,
}

impl LayoutOptions {
    pub(crate) fn of_sheet(self, name: &str) -> SheetLayout {
        SheetLayout {
            sheet: name.to_owned(),
            form: self
                .dates
                .map(|direction| if direction == "across" { SheetForm::Across } else { SheetForm::Down }),
            heading_row: self.heading_row,
            columns: self.column,
            is_month_first: self.date_order.map(|order| order == "month-first"),
            days_per_date: self.days_per_date,
            ..SheetLayout::default()
        }
    }
}

fn column(text: &str) -> anyhow::Result<SheetColumn> {
    let (letters, role) =
        text.split_once('=').context("expected a column and its content, such as C=name")?;
    Ok(SheetColumn {
        index: column_index(letters.trim()).context("expected the letter of a column, such as C")?,
        role: serde_json::from_value(role.trim().replace('-', "_").into())?,
        heading: String::new(),
    })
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
    /// First day that is replaced, for example 2027-01-04; by default, that of the file.
    #[arg(long, value_name = "DAY", requires = "last_day")]
    pub first_day: Option<String>,
    /// Last day that is replaced.
    #[arg(long, value_name = "DAY", requires = "first_day")]
    pub last_day: Option<String>,
    /// How a table is read.
    #[command(flatten)]
    #[serde(default)]
    pub layout: Box<LayoutOptions>,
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
