//! Proposes the layout of a table, from its headings and from what its columns contain.
//!
//! This only fills in the planner's form. A column that gets no role is listed as left out.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::ops::Range;

use alphorn_model::rota::{ColumnRole, SheetForm};
use alphorn_model::text::fold;

use crate::axis;
use crate::codes::{is_absence, is_known_code};
use crate::hours::{Timing, parse_time};
use crate::reading::Context;
use crate::table::{Row, Table};
use crate::weekdays::is_weekday;

const NAME: &str = "name names fullname displayname employeename staffname mitarbeitername namevorname nomprenom nom nome nominativo firstname \
    vorname prenom lastname surname nachname cognome";
const PERSON: &str = "person employee member teammember staff nurse doctor who user username assignee mitarbeiter mitarbeiterin mitarbeitende \
    wer benutzer personne employe collaborateur persona dipendente collaboratore";
const EMAIL: &str = "email workemail mail emailaddress courriel";
const START: &str = "date day shiftdate startdate starttime start starts shiftstart from begin datum tag startdatum startzeit beginn dienstbeginn \
    schichtbeginn anfang von jour debut datededebut heurededebut de du data giorno inizio datainizio orainizio dal dalle";
const END: &str = "enddate endtime end ends shiftend finish to until enddatum endzeit ende dienstende schichtende bis fin datedefin heuredefin \
    a au fine datafine orafine al alle";
const CODE: &str = "shift shiftcode shiftname shifttype code duty type label customlabel dienst dienstart schicht art service garde turno tipo \
    time times zeit uhrzeit arbeitszeit horaire orario";
const WEEK: &str = "week wk cw weekend kw woche kalenderwoche wochenende semaine settimana";

/// The headings are among this many rows.
pub(crate) const TOP_ROWS: usize = 60;
/// This many cells tell what a column contains.
const SAMPLE: usize = 60;

fn is_one_of(heading: &str, names: &str) -> bool {
    let key = fold(heading.split(['(', '[']).next().unwrap_or(heading))
        .replace(|letter: char| !letter.is_alphabetic(), "");
    names.split(' ').any(|name| name == key)
}

pub(crate) fn names_week(heading: &str) -> bool {
    heading.split([' ', '-']).any(|word| is_one_of(word, WEEK))
}

fn role_by_heading(heading: &str) -> Option<ColumnRole> {
    use ColumnRole::{Email, End, Name, Shift, Start};
    let roles = [(NAME, Name), (PERSON, Name), (EMAIL, Email), (START, Start), (END, End), (CODE, Shift)];
    roles
        .into_iter()
        .find(|(names, _)| !heading.is_empty() && is_one_of(heading, names))
        .map(|(_, role)| role)
}

pub(crate) fn has_known_headings(row: &Row) -> bool {
    row.filled().any(|cell| role_by_heading(cell).is_some())
}

/// What most cells of a column are.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Content {
    Nothing,
    Dates,
    /// Rising numbers that can be days.
    DayNumbers,
    Weekdays,
    Times,
    Hours,
    People,
    Figures,
    Text,
}

impl Content {
    pub(crate) const fn is_day(self) -> bool {
        matches!(self, Self::Dates | Self::DayNumbers | Self::Weekdays)
    }
}

pub(crate) fn content_of(context: &Context, table: &Table, body: &[Row], at: usize) -> Content {
    let mut cells: Vec<_> = body.iter().map(|row| row.cell(at)).filter(|cell| !cell.is_empty()).collect();
    cells.dedup();
    cells.truncate(SAMPLE);
    let count = |is_one: &dyn Fn(&str) -> bool| cells.iter().filter(|cell| is_one(cell)).count();
    let mostly = |is_one: &dyn Fn(&str) -> bool| 2 * count(is_one) >= cells.len();

    let days: Vec<_> = cells.iter().filter_map(|cell| table.day(cell)).collect();
    let rising = days.windows(2).filter(|pair| pair[1].follows(pair[0])).count();
    let has_months = days.iter().all(|day| day.month.is_some());
    let weekdays = cells.iter().copied().filter(|cell| is_weekday(cell));

    if cells.is_empty() {
        Content::Nothing
    } else if mostly(&|cell| is_date(table, cell)) {
        Content::Dates
    } else if rising >= if has_months { 1 } else { 4 }
        && 10 * rising >= 9 * (days.len() - 1)
        && 2 * days.len() > cells.len()
    {
        Content::DayNumbers
    } else if mostly(&is_weekday) && (axis::is_week(weekdays) || cells.concat().starts_with("MTWTFS")) {
        Content::Weekdays
    } else if mostly(&|cell| {
        parse_time(cell).is_some()
            && (cell.parse::<f32>().is_err()
                || cell.starts_with('0')
                || (cell.len() == 4 && !cell.contains('.') && cell.ends_with('0')))
            && cell.len() > 1
    }) {
        Content::Times
    } else if 4 * count(&|cell| context.people.is_in(cell)) >= cells.len() {
        Content::People
    } else if mostly(&|cell| Timing::parse(cell).has_hours()) {
        Content::Hours
    } else if body
        .iter()
        .map(|row| row.cell(at))
        .all(|cell| cell.is_empty() || context.is_figure(cell) || is_phone(cell))
    {
        Content::Figures
    } else {
        Content::Text
    }
}

/// "7.5" and "13.01" can also be a number and a time, and "7.10-9.10" can be hours.
fn is_date(table: &Table, cell: &str) -> bool {
    let is_number = || cell.replace(',', ".").parse::<f32>().is_ok();
    table.day(cell).is_some_and(|day| day.year.is_some() || (day.month.is_some() && !is_number()))
        && !Timing::parse(cell).words.is_empty()
}

fn is_phone(cell: &str) -> bool {
    const DIGITS_MIN: usize = 7;
    !cell.contains(char::is_alphabetic)
        && cell.matches(char::is_numeric).count() >= DIGITS_MIN
        && !Timing::parse(cell).has_hours()
}

/// Returns the first row of a column with such content.
fn first_row_of(context: &Context, table: &Table, wanted: &[Content]) -> Option<usize> {
    let top = &table.rows[..table.rows.len().min(TOP_ROWS + SAMPLE)];
    let is_day = |cell: &str| {
        if wanted.contains(&Content::Weekdays) { is_weekday(cell) } else { table.day(cell).is_some() }
    };
    let start = |column: usize| {
        let filled: Vec<_> = (0..top.len()).filter(|at| !top[*at].cell(column).is_empty()).collect();
        let pair = filled.windows(2).find(|pair| pair.iter().all(|at| is_day(top[*at].cell(column))));
        let only = filled
            .last()
            .filter(|at| filled.len() <= 2 && **at + 1 == top.len() && is_day(top[**at].cell(column)));
        pair.map(|pair| pair[0])
            .or(only.copied())
            .filter(|at| wanted.contains(&content_of(context, table, &top[*at..], column)))
    };
    (0..table.width.min(SAMPLE)).filter_map(start).min()
}

/// Returns true if dates stand alone in their rows, each with its people below it.
fn is_agenda(context: &Context, table: &Table) -> bool {
    let starts_day = |rows: &&[Row]| {
        let date = rows[0].cell(0);
        rows[0].filled().all(|cell| cell == date)
            && is_date(table, date)
            && context.people.is_in(rows[1].cell(0))
    };
    table.rows.windows(2).take(TOP_ROWS).filter(starts_day).count() > 1
}

/// Returns the form of a table and its row of headings. `form` is the planner's choice.
pub(crate) fn outline(
    context: &Context,
    table: &Table,
    form: Option<SheetForm>,
) -> Option<(SheetForm, Option<usize>)> {
    let top = || table.rows.iter().take(TOP_ROWS).enumerate();
    let down =
        |heading: Option<usize>| (form != Some(SheetForm::Across)).then_some((SheetForm::Down, heading));
    let across =
        |heading: usize| (form != Some(SheetForm::Down)).then_some((SheetForm::Across, Some(heading)));
    // The row above the first date has the headings, unless it is a title or another entry.
    let down_from = |first: usize| {
        let is_heading = |at: &usize| {
            table.rows[*at].filled().collect::<HashSet<_>>().len() > 1 || table.rows[*at].cell(0).is_empty()
        };
        down((first.saturating_sub(2)..first).rev().find(is_heading))
    };

    let is_list = |row: &Row| {
        let roles: Vec<_> = row.filled().filter_map(role_by_heading).collect();
        roles.contains(&ColumnRole::Start)
            && (roles.contains(&ColumnRole::Name) || roles.contains(&ColumnRole::Email))
            && row.filled().all(|cell| table.day(cell).is_none())
    };
    let column = first_row_of(context, table, &[Content::Dates]);
    let row = top().find_map(|(at, row)| Some((at, axis::dates(&context.people, table, row)?.len())));
    // A row of a list can have two dates, too.
    let is_in_list = |at: usize| {
        table
            .rows
            .get(at + 1)
            .is_none_or(|next| next.filled().filter(|cell| is_date(table, cell)).count() > 1)
    };
    let is_above = |&(at, days): &(usize, usize)| {
        column.is_none_or(|first| at < first || (at == first && (days > 2 || !is_in_list(at))))
    };
    let row = row.filter(|row| is_above(row) || form.is_some());
    let list = top()
        .position(|(_, row)| is_list(row))
        .filter(|list| row.is_none_or(|(at, days)| *list < at || days <= 2));
    let weeks = top().position(|(at, row)| {
        row.filled().nth(1).is_some()
            && row.cells.iter().enumerate().any(|(column, cell)| {
                is_one_of(cell, WEEK)
                    && !cell.contains(char::is_numeric)
                    && table.rows.get(at + 1).is_some_and(|next| next.cell(column).contains(char::is_numeric))
            })
    });

    list.and_then(|at| down(Some(at)))
        .or_else(|| across(row?.0))
        .or_else(|| down(None).filter(|_| is_agenda(context, table)))
        .or_else(|| down_from(column?))
        .or_else(|| down(Some(weeks?)))
        .or_else(|| {
            across(top().position(|(_, row)| {
                axis::weekdays(table, row).is_some_and(|days| days.len() > 2 || days[0].end == days[1].start)
            })?)
        })
        .or_else(|| down_from(first_row_of(context, table, &[Content::DayNumbers])?))
        .or_else(|| down_from(first_row_of(context, table, &[Content::Weekdays])?))
}

/// Returns the column with the names, or the two with their parts, and how much they look like names.
fn name_columns(context: &Context, rows: &[Row], within: &Range<usize>) -> Option<(usize, Range<usize>)> {
    let choices = within.clone().take(10).flat_map(|at| [at..at + 1, at..within.end.min(at + 2)]);
    let rate = |columns: Range<usize>| {
        let labels: BTreeSet<_> = rows
            .iter()
            .map(|row| row.join(columns.clone()))
            .filter(|label| label.contains(char::is_alphabetic))
            .collect();
        (
            (
                labels.iter().map(|label| context.people.score(label)).sum::<usize>(),
                columns.len() == 1,
                labels.len(),
            ),
            columns,
        )
    };
    choices.rev().map(rate).max_by_key(|(rating, _)| *rating).map(|((score, ..), columns)| (score, columns))
}

/// Returns the roles in a table whose days run from left to right.
pub(crate) fn roles_across(context: &Context, table: &Table, heading: usize) -> Vec<ColumnRole> {
    let mut roles = vec![ColumnRole::LeftOut; table.width];
    let body = &table.rows[heading + 1..];
    let later = body.iter().filter_map(|row| axis::dates(&context.people, table, row));
    for columns in later.chain([axis::any_days(table, &table.rows[heading])]).flatten() {
        roles[columns].fill(ColumnRole::Day);
    }

    let in_days = body
        .iter()
        .flat_map(|row| row.cells.iter().zip(&roles))
        .filter(|(_, role)| **role == ColumnRole::Day);
    let values: HashSet<_> = in_days.map(|(cell, _)| cell).collect();
    let names = values.iter().flat_map(|cell| context.people.split(cell));
    let in_cells: usize = names.map(|name| context.people.score(&Timing::parse(name).words)).sum();

    let others: Vec<_> = (0..table.width).filter(|at| roles[*at] == ColumnRole::LeftOut).collect();
    let corner = table.rows[heading].cell(0);
    for run in others.chunk_by(|one, next| one + 1 == *next).map(|run| run[0]..run[0] + run.len()) {
        let Some((score, names)) = name_columns(context, body, &run) else { continue };
        let is_label = run.start == 0
            || (run.end < table.width
                && (score > 0 || (!corner.is_empty() && table.rows[heading].join(run.clone()) == corner)));
        if is_label && in_cells > score {
            roles[run].fill(ColumnRole::Shift);
        } else if is_label || (score > in_cells && !roles.contains(&ColumnRole::Name)) {
            roles[names].fill(ColumnRole::Name);
        }
    }

    // The code of a day can stand before its start and end, without a heading.
    for at in 1..table.width {
        let is_spare = roles[at - 1..=at] == [ColumnRole::LeftOut, ColumnRole::Day]
            && table.rows[heading].cell(at - 1).is_empty();
        let is_code = |row: &Row| is_known_code(row.cell(at - 1)) && parse_time(row.cell(at)).is_some();
        if is_spare && body.iter().any(is_code) {
            roles[at - 1] = ColumnRole::Day;
        }
    }
    roles
}

/// A column of a table whose days run from top to bottom.
struct Column<'a> {
    at: usize,
    heading: &'a str,
    content: Content,
    role: Option<ColumnRole>,
}

fn has(columns: &[Column<'_>], role: ColumnRole) -> bool {
    columns.iter().any(|column| column.role == Some(role))
}

/// Finds the dates and times whose headings are not known.
fn find_dates(columns: &mut [Column<'_>], has_people_as_headings: bool) {
    let is_start = |column: &Column<'_>| column.role == Some(ColumnRole::Start);
    let has_dates = columns
        .iter()
        .any(|column| column.content == Content::Dates && column.role != Some(ColumnRole::LeftOut));
    let is_named = columns
        .iter()
        .any(|column| is_start(column) && matches!(column.content, Content::Dates | Content::DayNumbers));
    let has_end = has(columns, ColumnRole::End);
    let has_weekday_headings = columns.iter().filter(|column| is_weekday(column.heading)).count() > 1;

    let mut after_date = false;
    for at in 0..columns.len() {
        let has_people_later = columns[at..].iter().any(|column| column.content == Content::People);
        let is_first =
            !columns[..at].iter().any(|column| is_start(column) && column.content != Content::Weekdays);
        let Column { heading, content, role, .. } = &mut columns[at];
        let is_date = *content == Content::Dates || (*content == Content::DayNumbers && !has_dates);
        *role = role.or(match *content {
            Content::DayNumbers | Content::Figures | Content::Text
                if is_one_of(heading, WEEK) && !after_date =>
            {
                Some(if has_dates || is_named { ColumnRole::LeftOut } else { ColumnRole::Week })
            }
            Content::Dates if after_date && !has_end && !is_named => Some(ColumnRole::End),
            _ if is_date && !is_named && (is_first || (has_people_later && !after_date)) => {
                Some(ColumnRole::Start)
            }
            Content::Weekdays => Some(ColumnRole::Start),
            _ if has_weekday_headings && is_weekday(heading) => Some(ColumnRole::Day),
            _ => None,
        });
        after_date = (is_date && *role == Some(ColumnRole::Start))
            || (after_date && matches!(content, Content::Times | Content::Weekdays));
    }

    // Times come in pairs. Further ones next to a named pair are breaks and sums.
    let mut times: Vec<_> = columns.iter_mut().filter(|column| column.content == Content::Times).collect();
    if !has_people_as_headings && times.iter().filter(|column| column.role.is_some()).count() < 2 {
        for [start, end] in times.as_chunks_mut().0 {
            start.role.get_or_insert(ColumnRole::Start);
            end.role.get_or_insert(ColumnRole::End);
        }
    }
}

/// Leaves out a second table next to the plan: one after an empty column, with names but without dates or times.
fn leave_out_statistics(columns: &mut [Column<'_>]) {
    let mut has_plan = false;
    for part in columns.split_mut(|column| column.heading.is_empty() && column.content == Content::Nothing) {
        let is_plan =
            part.iter().any(|column| matches!(column.role, Some(ColumnRole::Start | ColumnRole::Shift)));
        if has_plan && !is_plan && has(part, ColumnRole::Name) {
            for column in part.iter_mut() {
                column.role = Some(ColumnRole::LeftOut);
            }
        }
        has_plan |= part.iter().any(|column| column.content == Content::People);
    }
}

/// Finds the names and shifts whose headings are not known.
fn find_entries(columns: &mut [Column<'_>], body: &[Row]) {
    let cells = |column: &Column<'_>| {
        body.iter().map(|row| row.cell(column.at)).filter(|cell| !cell.is_empty()).collect::<HashSet<_>>()
    };
    let has_times = columns.iter().any(|column| {
        column.role == Some(ColumnRole::End)
            && (column.content != Content::Dates || cells(column).iter().any(|cell| cell.contains(':')))
    });
    let has_hours = has_times || has(columns, ColumnRole::Shift);
    let people =
        columns.iter().filter(|column| column.content == Content::People && column.role.is_none()).count();
    let name =
        columns.iter().position(|column| matches!(column.role, Some(ColumnRole::Name | ColumnRole::Email)));

    // What changes from one row of a person to the next is no department and no phone number.
    let varies = |at: usize, name: usize| {
        let mut seen = HashMap::new();
        body.iter()
            .filter(|row| !row.cell(at).is_empty())
            .any(|row| *seen.entry(row.cell(name)).or_insert(row.cell(at)) != row.cell(at))
    };
    let is_list = name.is_some() || people == 1;
    for column in columns.iter_mut().filter(|column| column.role.is_none() && is_list) {
        let is_shift = match column.content {
            Content::Hours => !has_times,
            // Remarks stand in few rows.
            Content::Text
                if 4 * body
                    .iter()
                    .filter(|row| row.cell(column.at).contains(char::is_alphabetic))
                    .count()
                    < 3 * body.len() =>
            {
                false
            }
            Content::Text if has_hours => {
                cells(column).iter().any(|cell| cell.contains(char::is_alphabetic) && is_absence(cell))
            }
            Content::Text => {
                cells(column).iter().any(|cell| is_known_code(cell))
                    || name.map_or(column.heading.is_empty(), |name| varies(column.at, name))
            }
            _ => false,
        };
        column.role = is_shift.then_some(ColumnRole::Shift);
    }

    let has_hours = has_times || has(columns, ColumnRole::Shift) || has(columns, ColumnRole::Day);
    for column in columns.iter_mut().filter(|column| column.role.is_none()) {
        column.role = match column.content {
            Content::People if name.is_none() && Timing::parse(column.heading).has_hours() => {
                Some(ColumnRole::NamesOfShift)
            }
            Content::People if name.is_none() && people == 1 && has_hours => Some(ColumnRole::Name),
            Content::People if name.is_none() || !has_hours => Some(ColumnRole::NamesOfShift),
            // People without an account are asked for.
            Content::Text if name.is_none() && (people != 1 || !has_hours) => Some(ColumnRole::NamesOfShift),
            _ => None,
        };
    }
}

/// Returns the roles in a table whose days run from top to bottom. `chosen` are those that a planner has given.
pub(crate) fn roles_down(
    context: &Context,
    table: &Table,
    heading: Option<usize>,
    chosen: &[Option<ColumnRole>],
) -> Vec<ColumnRole> {
    let body = &table.rows[heading.map_or(0, |at| at + 1)..];
    let column = |at: usize| {
        let heading = heading.map_or("", |row| table.rows[row].cell(at));
        let content = content_of(context, table, body, at);
        // "Day" and "Duty" can also stand above the people of a shift.
        let fits = |role: &ColumnRole| match role {
            ColumnRole::Name | ColumnRole::Email => {
                content != Content::Figures || is_one_of(heading, "user username benutzer")
            }
            _ => content != Content::People && !Timing::parse(heading).has_hours(),
        };
        Column { at, heading, content, role: chosen[at].or(role_by_heading(heading).filter(fits)) }
    };
    let mut columns: Vec<_> = (0..table.width).map(column).collect();

    if let Some(first) = columns.first_mut().filter(|_| is_agenda(context, table)) {
        first.role.get_or_insert(ColumnRole::Name);
    }
    let is_person = |column: &Column<'_>| context.people.score(column.heading) > 0;
    let has_people_as_headings = has(&columns, ColumnRole::ShiftsOfPerson)
        || (!has(&columns, ColumnRole::Name)
            && columns.iter().filter(|column| is_person(column)).count()
                > columns.iter().filter(|column| column.content == Content::People).count());
    for column in columns
        .iter_mut()
        .filter(|column| has_people_as_headings && is_person(column) && column.content != Content::Dates)
    {
        column.role.get_or_insert(ColumnRole::ShiftsOfPerson);
    }
    find_dates(&mut columns, has_people_as_headings);
    leave_out_statistics(&mut columns);
    if has_people_as_headings {
        for column in columns
            .iter_mut()
            .filter(|column| matches!(column.content, Content::Text | Content::Hours | Content::Times))
        {
            column.role.get_or_insert(ColumnRole::ShiftsOfPerson);
        }
    } else {
        find_entries(&mut columns, body);
    }
    columns.iter().map(|column| chosen[column.at].or(column.role).unwrap_or(ColumnRole::LeftOut)).collect()
}
