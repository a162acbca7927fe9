//! Recognises the form of each file.

use alphorn_calendar::Calendar;
use alphorn_model::{Refusal, rota::Period};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::reading::{Context, Reading};
use crate::{events, grid, list, table::Table};

const FILES_MAX: usize = 60;

/// A file, or a sheet of a workbook.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct RosterFile {
    /// Its name, which can say the month. For a sheet: `FILE/SHEET`.
    pub name: String,
    /// CSV or iCalendar.
    pub text: String,
}

fn overlap_mostly(one: &Period, other: &Period) -> bool {
    2 * one.end.min(other.end).saturating_sub(one.start.max(other.start))
        > (one.end - one.start).min(other.end - other.start)
}

/// Reads the files of one roster.
///
/// # Errors
/// If they have no shifts, or their dates are not certain.
pub fn read(context: &Context, files: &[RosterFile]) -> Result<Reading, Refusal> {
    let (mut all, mut is_recognised) = (Reading::default(), false);
    if files.len() > FILES_MAX {
        return Err(Refusal::invalid_param(format!("expected at most {FILES_MAX} files or sheets")));
    }
    for RosterFile { name, text } in files {
        let name = format!("{name:.200}");
        let mut reading = Calendar::is_one(text).then(|| events::read(context, text)).transpose()?;
        if reading.is_none() {
            let table = Table::parse(text)?;
            reading = list::read(context, &table)?;
            for read in [grid::read_across, grid::read_down] {
                if reading.is_none() {
                    reading = read(context, &table, &name)?;
                }
            }
            all.legend.extend(
                table.rows.iter().take(200).filter(|_| reading.is_none()).flat_map(crate::table::Row::legend),
            );
        }
        let Some(reading) = reading else {
            all.skip(&name);
            continue;
        };
        if reading.windows.iter().any(|window| all.windows.iter().any(|other| overlap_mostly(window, other)))
        {
            return Err(Refusal::invalid_param(format!(
                "{name} has the same days as another sheet: choose one of them"
            )));
        }
        is_recognised = true;
        reading.skipped.iter().for_each(|row| all.skip(&format!("{name}, {row}")));
        all.entries.extend(reading.entries);
        all.legend.extend(reading.legend);
        all.windows.extend(reading.windows);
    }
    match (all.entries.is_empty(), is_recognised) {
        (false, _) => Ok(all),
        (true, true) => Err(Refusal::invalid_param(format!(
            "the roster has no shift from {} to {}: check its dates, and that its rows have names",
            context.days().start(),
            context.days().end()
        ))),
        (true, false) => Err(Refusal::invalid_param(
            "expected a calendar, a table of people by days, or a list with headings such as Name, Date, Start and End",
        )),
    }
}
