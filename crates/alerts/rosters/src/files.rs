//! Reads the files of a roster, and decides which days they replace.

use std::collections::BTreeSet;

use alphorn_calendar::Calendar;
use alphorn_model::Refusal;
use alphorn_model::rota::{Period, SheetForm};
use jiff::civil::Date;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::codes::{is_absence, may_be_absence};
use crate::hours::Timing;
use crate::layout::{Layout, tab_name};
use crate::overview::{CellUse, Question};
use crate::proposal::TOP_ROWS;
use crate::reading::{Context, Reading};
use crate::report::SHOWN_CELLS_MAX;
use crate::sheet::{Problem, Sheet};
use crate::table::{CELLS_MAX, Row, Table};
use crate::{across, down, events};

const FILES_MAX: usize = 60;
const MONTH_DAYS_MIN: i32 = 28;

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

/// Returns the first and the last day of a sheet whose entries begin at `first_entry`. An emptied day counts.
fn days_of(sheet: &Sheet<'_>, first_entry: usize) -> Option<(Date, Date)> {
    let filled = || sheet.reading.entries[first_entry..].iter().map(|entry| entry.day);
    let (first, last) = filled().min().zip(filled().max())?;
    let read = sheet.context.days();
    let mut dates: BTreeSet<_> =
        sheet.dates.iter().copied().filter(|day| read.contains(day)).chain([first, last]).collect();

    // The template for a month or a year has empty days of other months, which other files plan.
    if (*dates.last()? - *dates.first()?).get_days() >= MONTH_DAYS_MIN {
        dates.retain(|day| (first.first_of_month()..=last.last_of_month()).contains(day));
    }
    dates.first().copied().zip(dates.last().copied())
}

/// Adds the entries and the days of a sheet.
fn read_sheet(sheet: &mut Sheet<'_>) -> Result<(), Problem> {
    let name = format!("{:.200}", sheet.name);
    let first_entry = sheet.reading.entries.len();
    match sheet.layout.form {
        SheetForm::LeftOut => {
            let rows = sheet.table.rows.iter().take(4 * TOP_ROWS).filter(|_| !sheet.layout.is_confirmed);
            sheet.reading.legend.extend(rows.flat_map(Row::legend));
            return Ok(());
        }
        _ if (may_be_absence(tab_name(&name))
            || name.rsplit_once('.').is_some_and(|(stem, _)| is_absence(stem)))
            && !sheet.layout.is_confirmed =>
        {
            return Err(Question::Form.ask(format!("{name} may list absences: choose whether it is read")));
        }
        SheetForm::Across => across::read(sheet)?,
        SheetForm::Down => down::read(sheet)?,
    }

    sheet.after = sheet.dates.last().copied();
    let Some((first, last)) = days_of(sheet, first_entry) else { return Ok(()) };
    let window = sheet.context.whole_days(first, last);
    if !sheet.layout.is_confirmed && sheet.reading.windows.iter().any(|other| overlap_mostly(&window, other))
    {
        return Err(Question::Form
            .ask(format!("{name} has the same days as another sheet: choose whether it is read")));
    }
    sheet.reading.windows.push(window);
    Ok(())
}

/// What the tables of one roster share.
struct Workbook {
    cells_left: usize,
    shown_cells_max: usize,
    last_day: Option<Date>,
    has_several_sheets: bool,
}

fn read_table(
    context: &Context,
    file: &RosterFile,
    workbook: &mut Workbook,
    reading: &mut Reading,
) -> Result<(), Refusal> {
    let mut table = Table::parse(&file.text, &mut workbook.cells_left)?;
    let mut layout = Layout::new(context, &file.name, &mut table, &reading.layouts)?;
    // A list of public holidays has dates too, but nobody.
    let is_known = |cell: &str| context.names_somebody(cell);
    if workbook.has_several_sheets
        && layout.chosen.form.is_none()
        && !table.rows.iter().flat_map(Row::filled).any(is_known)
    {
        layout.form = SheetForm::LeftOut;
    }

    let first_entry = reading.entries.len();
    let uses = table.rows.iter().map(|row| vec![CellUse::LeftOut; row.cells.len()]).collect();
    let after = workbook.last_day;
    let mut sheet = Sheet {
        context,
        name: &file.name,
        table: &table,
        layout: &layout,
        reading,
        after,
        dates: BTreeSet::new(),
        uses,
    };
    let problem = read_sheet(&mut sheet).err();
    sheet.reading.check_size()?;
    workbook.last_day = sheet.after;
    if problem.is_none() {
        sheet.list_unused();
    }
    let overview = sheet.overview(problem.as_ref(), workbook.shown_cells_max);
    reading.sheets.push(overview);
    if let Some(problem) = problem {
        reading.entries.truncate(first_entry);
        reading.refusal.get_or_insert(problem.refusal);
    }

    // The choices for one sheet also serve the next ones of the workbook.
    let is_subscribed = context.roster.subscription.is_some() && context.choices.can_remember;
    let is_given = context.choices.layouts.iter().any(|given| given.sheet == file.name);
    if let Some(new) =
        layout.to_remember(&table, &file.name, is_subscribed).filter(|_| is_given || is_subscribed)
    {
        if let Some(old) = layout.earlier.filter(|at| reading.layouts[*at].sheet == new.sheet) {
            reading.layouts.remove(old);
        }
        reading.layouts.insert(0, new);
        reading.layouts.truncate(FILES_MAX);
    }
    Ok(())
}

/// An answer comes before the legend, but the planner has to see that they differ.
fn list_outdated_answers(context: &Context, reading: &mut Reading) {
    for (code, timing) in reading.legend.clone() {
        let given = context
            .roster
            .codes
            .iter()
            .find(|given| given.code == code)
            .filter(|given| !given.hours.is_empty());
        let hours = timing.proposal();
        if let Some(given) = given.filter(|given| Timing::parse(&given.hours).proposal() != hours) {
            reading
                .skip(&format!("{code} = {hours} in the legend, because {code} is set to {}", given.hours));
        }
    }
}

fn why_empty(context: &Context, reading: &Reading, files: &[RosterFile]) -> Refusal {
    let left_out =
        reading.sheets.iter().filter(|sheet| sheet.layout.form == Some(SheetForm::LeftOut)).count();
    let (first, last) = context.days().into_inner();
    Refusal::invalid_param(match reading.doubts.first() {
        Some(doubt) => doubt.description.clone(),
        None if left_out == files.len() => {
            "expected a calendar, or a table with dates and names: choose the row or column with the dates"
                .to_owned()
        }
        None => format!(
            "the roster has no shift from {first} to {last}: check its dates, and that its rows have names"
        ),
    })
}

/// Reads the files of one roster. What a planner can correct in the preview is in [`Reading::refusal`].
///
/// # Errors
/// If the files are too large or no calendars and tables, or if a choice does not fit them.
pub fn read(context: &Context, files: &[RosterFile]) -> Result<Reading, Refusal> {
    if files.len().max(context.choices.layouts.len()) > FILES_MAX {
        return Err(Refusal::invalid_param(format!("expected at most {FILES_MAX} files or sheets")));
    }
    if let Some(stray) =
        context.choices.layouts.iter().find(|given| files.iter().all(|file| file.name != given.sheet))
    {
        return Err(Refusal::invalid_param(format!("there is no sheet \"{:.200}\"", stray.sheet)));
    }

    let mut reading = Reading::default();
    reading.layouts.clone_from(&context.roster.layouts);
    let shown_cells_max = SHOWN_CELLS_MAX / files.len().max(6);
    let mut workbook = Workbook {
        cells_left: CELLS_MAX,
        shown_cells_max,
        last_day: None,
        has_several_sheets: files.len() > 1,
    };
    for file in files {
        if Calendar::is_one(&file.text) {
            events::read(context, &file.text, &mut reading)?;
        } else {
            read_table(context, file, &mut workbook, &mut reading)?;
        }
    }

    list_outdated_answers(context, &mut reading);
    if context.choices.days.is_some() {
        let (first, last) = context.days().into_inner();
        reading.windows = vec![context.whole_days(first, last.max(first))];
    }
    if reading.entries.is_empty() && reading.refusal.is_none() {
        reading.refusal = Some(why_empty(context, &reading, files));
    }
    Ok(reading)
}
