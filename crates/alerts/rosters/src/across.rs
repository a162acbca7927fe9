//! Reads a table whose days run from left to right.
//!
//! Each row of dates starts a block, which ends at the next one. Columns of names or shifts between the days divide it further.
//! If a row has a name, its cells are shifts. Otherwise they are names.

use std::collections::{HashMap, HashSet};
use std::ops::Range;

use alphorn_model::Refusal;
use alphorn_model::rota::ColumnRole;
use jiff::civil::Date;

use crate::axis::{self, Axis};
use crate::dates::{self, Clues, DateCell};
use crate::overview::{CellUse, Question};
use crate::people::ROW_MARK;
use crate::reading::Days;
use crate::sheet::{Problem, Sheet, When};
use crate::table::Row;

/// This many rows above the dates of a later block can be its titles.
const TITLE_ROWS: usize = 3;

/// Some days with the rows below them.
struct Block {
    rows: Vec<usize>,
    days: Vec<(Range<usize>, Days)>,
    /// The columns that say whom or what a row is about.
    names: Vec<usize>,
    shifts: Vec<usize>,
}

/// Returns the rows with days.
fn headings(sheet: &Sheet<'_>) -> Result<Vec<(usize, Axis)>, Problem> {
    let table = sheet.table;
    let first = sheet.layout.heading.map(|at| (at, axis::any_days(table, &table.rows[at])));
    let missing =
        || Question::Layout.ask("found no dates in that row: choose the row or column that has them");
    let (first, model) = first.filter(|(_, model)| !model.is_empty()).ok_or_else(missing)?;
    let has_dates = table.day(table.rows[first].cell(model[0].start)).is_some();

    let days = |at: usize, row: &Row| match at {
        _ if at == first => Some(model.clone()),
        _ if !has_dates => axis::weekdays(table, row).filter(|days| at > first && *days == model),
        _ if at < first && model.len() > 7 => None,
        _ => {
            let whole = axis::dates(&sheet.context.people, table, row);
            let partial = axis::partial_week(table, row, &model)
                .filter(|days| days.len() < model.len() && sheet.is_impersonal(row));
            whole.filter(|_| at > first).or(partial)
        }
    };
    let mut all: Vec<_> =
        table.rows.iter().enumerate().filter_map(|(at, row)| Some((at, days(at, row)?))).collect();
    for (_, days) in &mut all {
        days.retain(|columns| sheet.layout.roles[columns.start] == ColumnRole::Day);
    }
    if !has_dates && all.len() > 1 {
        return Err(Refusal::invalid_param(
            "the sheet has several blocks of weekdays: write dates above them",
        )
        .into());
    }
    Ok(all)
}

/// Returns the days of some columns. `rows` are one row of dates, or one of first days and one of last days.
fn dates_of(
    sheet: &Sheet<'_>,
    rows: &[usize],
    axis: &[Range<usize>],
    clues: &Clues<'_>,
) -> Result<Vec<Option<Days>>, Problem> {
    let table = sheet.table;
    let neighbours = [rows[0].saturating_sub(1), rows[0], rows[0] + rows.len()];
    let mut neighbours =
        neighbours.iter().filter_map(|at| table.rows.get(*at)).filter(|row| sheet.is_impersonal(row));
    let week = neighbours.find(|row| {
        axis::is_week(axis.iter().map(|columns| row.cell(columns.start)).filter(|cell| !cell.is_empty()))
    });
    let read = |at: usize| {
        let cell = |columns: &Range<usize>| DateCell {
            text: table.rows[at].cell(columns.start),
            weekday: week.map_or("", |row| row.cell(columns.start)),
        };
        dates::complete(sheet, &axis.iter().map(cell).collect::<Vec<_>>(), clues)
    };

    // Two rows can also have the same dates in two formats.
    let is_whole =
        |at: &usize| table.day(table.rows[*at].cell(axis[0].start)).is_some_and(|day| day.month.is_some());
    let whole: Vec<_> = rows.iter().copied().filter(is_whole).collect();
    let mut all = read(whole.first().copied().unwrap_or(rows[rows.len() - 1]))?;
    if let [_, .., last] = whole[..] {
        for (days, end) in all.iter_mut().zip(read(last)?).filter_map(|(days, end)| days.as_mut().zip(end)) {
            days.last = days.last.max(end.last);
        }
    }
    let must_ask = dates::is_weekly(&all, 2);
    dates::lengthen(sheet, &mut all, must_ask)?;
    Ok(all)
}

impl Block {
    fn cells<'a>(&self, row: &'a Row) -> impl Iterator<Item = &'a str> + Clone {
        self.days
            .iter()
            .flat_map(|(columns, _)| columns.clone())
            .map(|at| row.cell(at))
            .filter(|cell| !cell.is_empty())
    }

    /// A date that is centred above its columns does not stand in the first of them.
    fn widen_days(&mut self, sheet: &Sheet<'_>, heading: &Row) {
        let mut taken = 0;
        for (columns, _) in
            self.days.iter_mut().filter(|(columns, _)| columns.len() > 1 && !self.names.is_empty())
        {
            if columns.start > taken
                && sheet.layout.roles[columns.start - 1] == ColumnRole::Day
                && heading.cell(columns.start - 1).is_empty()
            {
                columns.start -= 1;
            }
            taken = columns.end;
        }
    }

    /// Removes the rows without shifts. Those that it does not mark are listed as left out.
    fn drop_remarks(&mut self, sheet: &mut Sheet<'_>) {
        let (context, table) = (sheet.context, sheet.table);
        let values: HashSet<_> = self.rows.iter().flat_map(|at| self.cells(&table.rows[*at])).collect();
        let mut rows = std::mem::take(&mut self.rows);
        rows.retain(|at| {
            let row = &table.rows[*at];
            let name = row.join(self.names.iter().copied());
            let cells = self.cells(row);
            let is_personal = context.people.score(&name) > 0
                || context.roster.names.iter().any(|given| given.name == name && given.person.is_some())
                || (self.names.is_empty() && cells.clone().any(|cell| context.people.is_in(cell)));
            if sheet.is_left_out(row) || is_personal {
                return !sheet.is_left_out(row);
            }

            let label = row.join(self.names.iter().chain(&self.shifts).copied());
            if 2 * cells.clone().count() > self.days.len()
                && axis::is_week(cells.clone())
                && !label.contains(' ')
            {
                sheet.mark(*at, 0..row.cells.len(), CellUse::Heading);
                return false;
            }
            let is_sum = self
                .days
                .iter()
                .map(|(columns, _)| row.shift(columns.clone()))
                .all(|cell| cell.is_empty() || cell == label || context.is_figure(&cell));
            let is_legend = (!self.names.is_empty() && (name.is_empty() || values.contains(&*name)))
                || (row.filled().any(|cell| cell.contains('=')) && !row.legend().is_empty());
            let is_shift_alone = self.names.is_empty() && cells.clone().all(|cell| cell == label);
            (!is_sum || is_shift_alone) && !is_legend
        });
        self.rows = rows;
    }

    /// Reads rows that each belong to a person.
    fn read_shifts(&self, sheet: &mut Sheet<'_>) -> Result<(), Refusal> {
        let table = sheet.table;
        let name_in = |at: usize| table.rows[at].join(self.names.iter().copied());
        let mut counts = HashMap::<_, usize>::new();
        for at in &self.rows {
            *counts.entry(name_in(*at)).or_default() += 1;
        }

        for &at in &self.rows {
            let row = &table.rows[at];
            let name = name_in(at);
            let name = if counts[&name] > 1 { format!("{name:.100}{ROW_MARK}{})", row.line) } else { name };
            let shift = row.shift(self.shifts.iter().copied());
            sheet.mark(at, self.names.iter().copied(), CellUse::Name);
            sheet.mark(at, self.shifts.iter().copied(), CellUse::Shift);
            for (columns, days) in &self.days {
                let columns: Vec<_> =
                    columns.clone().filter(|at| sheet.layout.roles[*at] == ColumnRole::Day).collect();
                let code = row.shift(columns.iter().copied());
                if !code.is_empty() {
                    let is_inside = sheet.add(&name, &format!("{code} {shift}"), When::Daily(*days))?;
                    sheet.mark(at, columns, if is_inside { CellUse::Shift } else { CellUse::Outside });
                }
            }
        }
        Ok(())
    }

    /// Reads rows whose cells are names. Of several columns for each day, those with few people have the shifts.
    fn read_names(&self, sheet: &mut Sheet<'_>) -> Result<(), Refusal> {
        let (context, table, roles) = (sheet.context, sheet.table, &sheet.layout.roles);
        let mut counts = HashMap::<_, (usize, usize)>::new();
        for (offset, column) in self.days.iter().flat_map(|(columns, _)| columns.clone().enumerate()) {
            let cells =
                self.rows.iter().map(|at| table.rows[*at].cell(column)).filter(|cell| !cell.is_empty());
            let (people, all) = counts.entry(offset).or_default();
            *all += cells.clone().count();
            *people += cells.filter(|cell| context.people.is_in(cell)).count();
        }
        counts.retain(|_, (people, all)| 4 * *people > *all);
        let offsets: HashSet<_> = counts.into_keys().collect();

        let mut shift = String::new();
        for &at in &self.rows {
            let row = &table.rows[at];
            // A shift with several people often stands only in its first row.
            if self.shifts.iter().any(|column| !row.cell(*column).is_empty()) {
                let has_times = self
                    .shifts
                    .iter()
                    .filter(|at| crate::hours::parse_time(row.cell(**at)).is_some())
                    .count()
                    > 1;
                shift = if has_times {
                    row.shift(self.shifts.iter().copied())
                } else {
                    row.join(self.shifts.iter().copied())
                };
            }
            let label = row.join(self.shifts.iter().copied());
            if self.cells(row).all(|cell| cell == label) {
                continue;
            }
            for (columns, days) in &self.days {
                let filled =
                    columns.clone().filter(|at| roles[*at] == ColumnRole::Day && !row.cell(*at).is_empty());
                let (names, codes): (Vec<_>, Vec<_>) =
                    filled.partition(|at| offsets.is_empty() || offsets.contains(&(at - columns.start)));
                let code = format!("{shift} {}", row.shift(codes.iter().copied()));
                for column in names {
                    let used = sheet.add_names(row.cell(column), &code, When::Daily(*days))?;
                    sheet.mark(at, [column], used);
                    sheet.mark(at, codes.iter().chain(&self.shifts).copied(), CellUse::Shift);
                }
            }
        }
        Ok(())
    }
}

/// Returns where the last block ends. Below several weeks without labels, the sheet's first title across several days starts an appendix.
fn end_of_plan(sheet: &Sheet<'_>, headings: &[(usize, Axis)]) -> usize {
    let rows = &sheet.table.rows;
    let [(first, days), .., (last, _)] = headings else { return rows.len() };
    let has_labels =
        sheet.layout.roles.iter().any(|role| matches!(role, ColumnRole::Name | ColumnRole::Shift));
    let is_title = |row: &Row| {
        !row.cell(0).is_empty()
            && days.iter().take(2).cloned().flatten().all(|at| row.cell(at) == row.cell(0))
            && sheet.is_impersonal(row)
    };
    let title = (*first..rows.len()).find(|at| is_title(&rows[*at]));
    title
        .filter(|at| at > last && !has_labels && days.iter().all(|columns| columns.len() > 1))
        .unwrap_or(rows.len())
}

pub(crate) fn read(sheet: &mut Sheet<'_>) -> Result<(), Problem> {
    let (table, roles) = (sheet.table, &sheet.layout.roles);
    let with_role = |columns: Range<usize>, role| columns.filter(|at| roles[*at] == role).collect::<Vec<_>>();
    let is_label = |at: usize| matches!(roles[at], ColumnRole::Name | ColumnRole::Shift);
    let headings = headings(sheet)?;
    let end = end_of_plan(sheet, &headings);
    let first_day = |(at, axis): &(usize, Axis)| {
        axis.first().and_then(|columns| table.day(table.rows[*at].cell(columns.start)))
    };
    // An empty week is no part of the next week's heading.
    let is_next_week = |one: &(usize, Axis), next: &(usize, Axis)| {
        let last = one.1.last().and_then(|columns| table.day(table.rows[one.0].cell(columns.start)));
        first_day(one).map(|day| day.number) != first_day(next).map(|day| day.number)
            && last.zip(first_day(next)).is_some_and(|(last, first)| first.follows(last))
    };
    let headings: Vec<_> =
        headings.chunk_by(|one, next| one.0 + 1 == next.0 && !is_next_week(one, next)).collect();

    let mut previous: Option<(Date, Date)> = None;
    let mut titles_from = 0;
    for (index, heading) in headings.iter().enumerate() {
        let rows: Vec<_> = heading.iter().map(|(at, _)| *at).collect();
        let body = rows[0] + rows.len()..headings.get(index + 1).map_or(end, |next| next[0].0);
        let axis = &heading[heading.len() - 1].1;
        for &at in &rows {
            sheet.mark(at, 0..table.width, CellUse::Heading);
            sheet.mark(at, axis.iter().cloned().flatten(), CellUse::Date);
        }

        let mut left = 0;
        for axis in axis.chunk_by(|one, next| !(one.start..next.start).any(is_label)) {
            let labels = left..axis[0].start;
            let mut clues =
                Clues { previous, ..Clues::new(sheet, &table.rows[titles_from..rows[0]], labels.end) };
            clues.titles.extend(labels.clone().map(|at| table.rows[rows[0]].cell(at)));
            if left > 0 && crate::days::months_in(&clues.above).is_empty() {
                clues.titles = labels
                    .clone()
                    .flat_map(|at| table.rows[titles_from..=rows[0]].iter().map(move |row| row.cell(at)))
                    .collect();
            }
            let dates = dates_of(sheet, &rows, axis, &clues)?;
            previous = dates::bounds(&dates).or(previous);
            sheet.dates.extend(dates.iter().flatten().flat_map(|days| [days.first, days.last]));

            let mut block = Block {
                rows: body.clone().collect(),
                days: axis
                    .iter()
                    .zip(dates)
                    .filter_map(|(columns, days)| Some((columns.clone(), days?)))
                    .collect(),
                names: with_role(labels.clone(), ColumnRole::Name),
                shifts: with_role(labels, ColumnRole::Shift),
            };
            // Names can also stand to the right of the days.
            if !(0..axis[0].start).any(is_label) {
                block.names = with_role(0..table.width, ColumnRole::Name);
            }
            block.widen_days(sheet, &table.rows[rows[0]]);
            block.drop_remarks(sheet);
            if block.names.is_empty() {
                block.read_names(sheet)?;
            } else {
                block.read_shifts(sheet)?;
            }
            left = axis[axis.len() - 1].start + 1;
        }
        titles_from = body.start.max(body.end.saturating_sub(TITLE_ROWS));
    }

    for at in 0..table.rows.len() {
        sheet.read_remark(at, at < headings[0][0].0);
    }
    Ok(())
}
