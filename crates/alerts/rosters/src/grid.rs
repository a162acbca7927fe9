//! A table with the days along one side. The other side has either people, with codes in the cells, or shifts, with people.

use std::collections::{BTreeSet, HashMap};
use std::ops::Range;

use alphorn_model::Refusal;
use jiff::ToSpan as _;
use jiff::civil::Date;

use crate::days::{Day, is_weekday, months_in, year_in};
use crate::hours::{parse_time, split_hours};
use crate::reading::{Context, Reading};
use crate::table::{Row, Table};

/// Follows the name of one of several rows with that name.
pub(crate) const ROW_MARK: &str = " (#";

/// The days of a heading, with their columns.
type Axis = Vec<(Range<usize>, Day)>;

fn axis(context: &Context, table: &Table, row: &Row) -> Option<Axis> {
    let mut days: Axis = Vec::new();
    for (at, cell) in row.cells.iter().enumerate() {
        let widest = days.first().filter(|_| days.len() > 1).map_or(3, |(columns, _)| columns.len());
        match (table.day(cell), days.last_mut()) {
            (day, Some((columns, last)))
                if columns.end == at
                    && (day == Some(*last) || (cell.is_empty() && columns.len() < widest)) =>
            {
                columns.end += 1;
            }
            (Some(day), _) if at > 0 => days.push((at..at + 1, day)),
            _ => {}
        }
    }
    // Weekends can be left out.
    let follows =
        |pair: &[(Range<usize>, Day)]| matches!(pair[1].1.number - pair[0].1.number, 1..=5 | ..=-24);
    let least = if days.iter().all(|(_, day)| day.month.is_some()) { 2 } else { 5 };
    let is_heading = days.len() >= least && days.windows(2).all(follows);
    (is_heading && !row.cells[..days[0].0.start].iter().any(|cell| context.people.is_whole_name(cell)))
        .then_some(days)
}

/// What says which month a heading means.
struct Clues<'a> {
    /// The cells above it, and then the names of the sheet and of the file.
    titles: Vec<Vec<&'a str>>,
    /// The last day of the previous heading.
    previous: Option<Date>,
}

fn first_month(context: &Context, days: &Axis, clues: &Clues<'_>, near: Date) -> Option<Date> {
    let first = days[0].1.number;
    let changes = days.windows(2).filter(|pair| pair[1].1.number < pair[0].1.number).count();
    let named = |titles: &Vec<&str>| match months_in(titles, near)[..] {
        // A month can begin with the last days of the one before.
        [month] => Some(if changes > 0 && first > 22 { month.saturating_sub(1.month()) } else { month }),
        [month, ref others @ ..] if others.len() == changes => Some(month),
        _ => None,
    };
    match clues.previous {
        Some(last) => named(&clues.titles[0]).or(Some(
            if first > last.day().into() { last } else { last.saturating_add(1.month()) }.first_of_month(),
        )),
        None => clues.titles.iter().find_map(named).or(context.month),
    }
}

/// A day that its month lacks is `None`.
fn dates(context: &Context, days: &Axis, clues: &Clues<'_>) -> Result<Vec<Option<Date>>, Refusal> {
    let year = clues
        .titles
        .iter()
        .find_map(|titles| year_in(titles))
        .and_then(|year| Date::new(year.try_into().ok()?, 3, 15).ok());
    let month = first_month(context, days, clues, clues.previous.or(year).unwrap_or(context.today));
    if days.iter().all(|(_, day)| day.month.is_some()) {
        let mut near = month.or(year).unwrap_or(context.today.saturating_add(3.months()));
        return Ok(days.iter().map(|(_, day)| day.date(near).inspect(|date| near = *date)).collect());
    }
    let missing = || {
        Refusal::missing_param("the sheet numbers its days, but does not name one month: choose the month")
    };
    let (mut month, mut last) = (month.ok_or_else(missing)?, 0);
    let date = |(_, day): &(_, Day)| {
        if day.number < std::mem::replace(&mut last, day.number) {
            month = month.saturating_add(1.month());
        }
        month.with().day(day.number.try_into().ok()?).build().ok()
    };
    Ok(days.iter().map(date).collect())
}

/// Returns the column with the names, or the two with their parts.
fn name_columns(context: &Context, rows: &[Row], width: usize) -> Range<usize> {
    let choices = (0..width.min(10)).flat_map(|at| [at..at + 1, at..width.min(at + 2)]);
    let score = |columns: &Range<usize>| {
        let labels: BTreeSet<_> = rows
            .iter()
            .map(|row| row.join(columns.clone()))
            .filter(|label| label.contains(char::is_alphabetic))
            .collect();
        (
            labels.iter().map(|label| context.people.score(label)).sum::<usize>(),
            columns.len() == 1,
            labels.len(),
        )
    };
    choices.rev().max_by_key(score).unwrap_or(0..1)
}

fn cell_of(row: &Row, columns: &Range<usize>) -> String {
    let mut cells: Vec<_> = columns.clone().map(|at| row.cell(at)).filter(|cell| !cell.is_empty()).collect();
    cells.dedup();
    match cells[..] {
        [from, to, ..] if parse_time(from).and(parse_time(to)).is_some() => format!("{from}-{to}"),
        _ => cells.join("/"),
    }
}

/// Returns true for a row without shifts: weekdays, sums, or a heading across all columns.
fn is_decoration(label: &str, cells: &[String]) -> bool {
    let filled = || cells.iter().filter(|cell| !cell.is_empty());
    let is_week = cells.iter().all(|cell| !cell.is_empty() && is_weekday(cell))
        && filled().collect::<BTreeSet<_>>().len() >= cells.len().min(5);
    is_week || filled().all(|cell| cell == label || cell.replace(',', ".").parse::<f32>().is_ok())
}

fn read_block(
    context: &Context,
    rows: &[Row],
    days: &[(Range<usize>, Date)],
    reading: &mut Reading,
) -> Result<(), Refusal> {
    let (people, width) = (&context.people, days.first().map_or(1, |(columns, _)| columns.start));
    let columns = name_columns(context, rows, width);
    let cells_of = |row| days.iter().map(|(columns, _)| cell_of(row, columns)).collect::<Vec<_>>();
    let lines: Vec<_> =
        rows.iter().map(|row| (row, row.join(columns.clone()).replace('\n', " "), cells_of(row))).collect();
    let values: BTreeSet<_> = lines.iter().flat_map(|(.., cells)| cells).collect();
    let in_cells: usize =
        values.iter().flat_map(|cell| people.split(cell)).map(|name| people.score(name)).sum();
    let has_people_in_cells = in_cells > lines.iter().map(|(_, label, _)| people.score(label)).sum();
    let mut counts = HashMap::<_, usize>::new();
    for (_, label, _) in &lines {
        *counts.entry(label).or_default() += 1;
    }
    let mut shift = String::new();
    for (row, label, cells) in &lines {
        let is_known = people.score(label) > 0;
        let is_legend = !has_people_in_cells
            && !is_known
            && (values.contains(label)
                || label.is_empty()
                || label.contains("gend")
                || row.cells.concat().contains('='));
        if !is_known && (is_legend || is_decoration(label, cells)) {
            let legend = row.legend();
            if legend.is_empty() && !is_decoration(label, cells) {
                reading.skip(&row.describe());
            }
            reading.legend.extend(legend);
            continue;
        }
        if !row.join(0..width).is_empty() {
            shift = row.join(0..width).replace('\n', " ");
        }
        let name =
            if counts[label] > 1 { format!("{label:.100}{ROW_MARK}{})", row.line) } else { label.clone() };
        for (cell, (_, day)) in cells.iter().zip(days).filter(|(cell, _)| !cell.is_empty()) {
            if has_people_in_cells {
                people
                    .split(cell)
                    .into_iter()
                    .try_for_each(|name| reading.add(context, (name, &shift), *day, None))?;
            } else {
                reading.add(context, (&name, &cell.replace('\n', " ")), *day, None)?;
            }
        }
    }
    Ok(())
}

/// `titles` are those above all of `rows`.
fn read_rows(
    context: &Context,
    table: &Table,
    (titles, rows): (&[Row], &[Row]),
    name: &str,
) -> Result<Option<Reading>, Refusal> {
    let heads: Vec<_> =
        rows.iter().enumerate().filter_map(|(at, row)| Some((at, axis(context, table, row)?))).collect();
    let (mut reading, mut previous, mut start) = (Reading::default(), None, 0);
    for (index, (at, days)) in heads.iter().enumerate() {
        let end = heads.get(index + 1).map_or(rows.len(), |(next, _)| *next);
        // Weekdays can be dates in another format.
        if end == at + 1 {
            continue;
        }
        table.check_order(rows[*at].cell(days[1].0.start))?;
        let is_title = |row: &&Row| {
            !row.filled().take(3).any(|cell| context.people.score(cell) > 0)
                && axis(context, table, row).is_none()
        };
        let above: Vec<_> = titles.iter().chain(&rows[start..*at]).filter(is_title).collect();
        reading.legend.extend(above.iter().flat_map(|row| row.legend()));
        let cells = above
            .into_iter()
            .flat_map(Row::filled)
            .chain(rows[*at].cells[..days[0].0.start].iter().map(String::as_str));
        let cells =
            cells.filter(|cell| !is_weekday(cell) && split_hours(cell).1.is_empty()).take(400).collect();
        let clues = Clues {
            titles: [cells].into_iter().chain(name.rsplit('/').map(|part| vec![part])).collect(),
            previous,
        };
        let days: Vec<_> = days
            .iter()
            .zip(dates(context, days, &clues)?)
            .filter_map(|((columns, _), date)| Some((columns.clone(), date?)))
            .collect();
        read_block(context, &rows[at + 1..end], &days, &mut reading)?;
        (previous, start) = (days.last().map(|(_, day)| *day), (at + 1).max(end.saturating_sub(3)));
    }
    // Templates have empty columns for the first days of the next month.
    reading.windows.extend(reading.span(context));
    Ok((!heads.is_empty()).then_some(reading))
}

/// Reads a table with the days from left to right. Returns `None` for any other.
pub(crate) fn read_across(context: &Context, table: &Table, name: &str) -> Result<Option<Reading>, Refusal> {
    read_rows(context, table, (&[], &table.rows), name)
}

/// Reads a table with the days from top to bottom. Returns `None` for any other.
pub(crate) fn read_down(context: &Context, table: &Table, name: &str) -> Result<Option<Reading>, Refusal> {
    for column in 0..3 {
        let has_day = |row: &Row| table.day(row.cell(column)).is_some();
        let Some(head) =
            table.rows.windows(3).position(|rows| rows.iter().map(has_day).eq([false, true, true]))
        else {
            continue;
        };
        let rows = &table.rows[head..table.rows.len().min(head + 2_000)];
        let turned = (column..rows[0].cells.len().min(500)).map(|at| Row {
            line: at as u64 + 1,
            cells: rows.iter().map(|row| row.cell(at).to_owned()).collect(),
        });
        if let Some(mut reading) =
            read_rows(context, table, (&table.rows[..head], &turned.collect::<Vec<_>>()), name)?
        {
            for row in rows.iter().skip(1).filter(|row| !has_day(row)).chain(&table.rows[head + rows.len()..])
            {
                reading.legend.extend(row.legend());
                reading.skip(&row.describe());
            }
            return Ok(Some(reading));
        }
    }
    Ok(None)
}
