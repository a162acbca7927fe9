//! Finds the rows that have days from left to right.

use std::collections::HashSet;
use std::ops::Range;

use crate::days::Day;
use crate::people::People;
use crate::table::{Row, Table};
use crate::weekdays::is_weekday;

/// A day can have columns for a code, a start and an end.
const DAY_WIDTH_MAX: usize = 3;
/// Fewer rising numbers can be anything.
const NUMBERED_DAYS_MIN: usize = 5;
const WORKDAYS: usize = 5;

/// The columns of each day.
pub(crate) type Axis = Vec<Range<usize>>;

/// Returns the cells that `is_day` accepts, each with the equal or empty cells after it.
fn group(table: &Table, row: &Row, is_day: impl Fn(&str) -> bool) -> Axis {
    let mut days: Axis = Vec::new();
    for at in 0..table.width {
        let cell = row.cell(at);
        let widest = if days.len() > 1 { days[0].len() } else { DAY_WIDTH_MAX };
        // Saturday and Sunday can have the same letter.
        let is_letter = cell.len() == 1 && cell.contains(char::is_alphabetic);
        match days.last_mut().filter(|last| last.end == at) {
            Some(last)
                if (cell == row.cell(last.start) && !is_letter)
                    || (cell.is_empty() && last.len() < widest) =>
            {
                last.end += 1;
            }
            _ if !cell.is_empty() && is_day(cell) => days.push(at..at + 1),
            _ => {}
        }
    }
    days
}

fn days_of(table: &Table, row: &Row, axis: &Axis) -> Vec<Day> {
    axis.iter().filter_map(|columns| table.day(row.cell(columns.start))).collect()
}

/// Returns all dates of a row, in whatever order.
pub(crate) fn any_dates(table: &Table, row: &Row) -> Axis {
    let mut axis = group(table, row, |cell| table.day(cell).is_some());
    // The corner can have the month, or the number of the week.
    if let [corner, first, ..] = days_of(table, row, &axis)[..]
        && axis[0].start == 0
        && (!first.follows(corner)
            || corner.month.is_some() != first.month.is_some()
            || corner.year.is_some() != first.year.is_some())
    {
        let cells = [String::new()].into_iter().chain(row.cells[1..].iter().cloned()).collect();
        axis = group(table, &Row { line: row.line, cells }, |cell| table.day(cell).is_some());
    }
    axis
}

fn is_in_order(table: &Table, row: &Row, axis: &Axis) -> bool {
    let days = days_of(table, row, axis);
    // After a gap, another block can have the same days.
    (1..days.len()).all(|at| {
        days[at].follows(days[at - 1]) || (days[at] == days[0] && axis[at].start > axis[at - 1].end)
    })
}

/// Returns the dates of a row that is a heading by itself.
pub(crate) fn dates(people: &People, table: &Table, row: &Row) -> Option<Axis> {
    let mut labels = row.filled().take_while(|cell| table.day(cell).is_none());
    if labels.any(|cell| people.is_whole_name(cell)) {
        return None;
    }
    let axis = any_dates(table, row);
    let has_months = days_of(table, row, &axis).iter().all(|day| day.month.is_some());
    let is_long = axis.len() >= if has_months { 2 } else { NUMBERED_DAYS_MIN };
    // A title can name its first and its last day.
    let is_title = matches!(&axis[..], [first, last] if !row.join(first.end..last.start).is_empty());
    (is_long && !is_title && is_in_order(table, row, &axis)).then_some(axis)
}

/// Returns the dates of a short first or last week, in a sheet whose other headings are like `model`.
pub(crate) fn partial_week(table: &Table, row: &Row, model: &Axis) -> Option<Axis> {
    const FORTNIGHT: usize = 14;
    let (first, last) = model.first().zip(model.last()).filter(|_| model.len() <= FORTNIGHT)?;
    let filled: Axis = model.iter().filter(|columns| !row.cell(columns.start).is_empty()).cloned().collect();
    let days = days_of(table, row, &filled);
    let is_whole = |day: &Day| day.year.is_some();
    let starts_month =
        days.first()?.number == 1 && filled.last() == Some(last) && row.join(0..first.start).is_empty();
    let ends_month = days.last()?.number >= 28 && filled.first() == Some(first);
    (days.len() == filled.len()
        && is_in_order(table, row, &filled)
        && (starts_month || ends_month || days.iter().all(is_whole)))
    .then_some(filled)
}

/// Returns all weekdays of a row.
pub(crate) fn any_weekdays(table: &Table, row: &Row) -> Axis {
    group(table, row, is_weekday)
}

/// Returns true if some cells are the weekdays of a heading, and not codes such as "F" and "S".
pub(crate) fn is_week<'a>(cells: impl Iterator<Item = &'a str> + Clone) -> bool {
    if !cells.clone().all(is_weekday) {
        return false;
    }
    let different: HashSet<_> = cells.clone().collect();
    let letters: String = cells.take(WORKDAYS + 2).collect();
    let weeks = ["MTWTFSS", "MDMDFSS", "LMMJVSD", "LMMGVSD"];
    let is_letters = letters.len() >= WORKDAYS
        && weeks.iter().any(|week| week.repeat(2).contains(&letters.to_uppercase()));
    is_letters
        || different.len() >= WORKDAYS
        || (!different.is_empty() && different.iter().all(|cell| cell.len() > 1))
}

/// Returns the weekdays of a row that is a heading by itself.
pub(crate) fn weekdays(table: &Table, row: &Row) -> Option<Axis> {
    let axis = any_weekdays(table, row);
    (axis.len() > 1 && is_week(axis.iter().map(|columns| row.cell(columns.start)))).then_some(axis)
}

/// Returns the days of the row that a planner has pointed at.
pub(crate) fn any_days(table: &Table, row: &Row) -> Axis {
    std::cmp::max_by_key(any_weekdays(table, row), any_dates(table, row), Vec::len)
}
