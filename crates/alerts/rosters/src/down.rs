//! Reads a table whose days run from top to bottom: a list of shifts, or a column for each shift, person or weekday.

use std::collections::HashMap;

use alphorn_model::Refusal;
use alphorn_model::rota::{ColumnRole, Period};
use jiff::civil::{Date, Time};
use jiff::{Timestamp, ToSpan as _};

use crate::blocks::{Block, blocks};
use crate::dates::{self, Clues, DateCell};
use crate::days::{is_month, months_in, split_time};
use crate::hours::{Timing, parse_time};
use crate::overview::{CellUse, Question};
use crate::people::ROW_MARK;
use crate::proposal::names_week;
use crate::reading::Days;
use crate::sheet::{Problem, Sheet, When};
use crate::table::{Row, column_letters};
use crate::weekdays::{WeekLanguage, is_weekday};

/// A row with its days.
struct Line<'a> {
    at: usize,
    row: &'a Row,
    /// The nearest headings above it.
    headings: Option<&'a Row>,
    days: Days,
    /// The row with its code and hours: an earlier one, if this has only a further name.
    shift_row: &'a Row,
}

fn invalid(row: &Row, what: &str) -> Refusal {
    Refusal::invalid_param(format!("row {}: {what}", row.line))
}

fn no_date(row: &Row, cell: &str) -> Refusal {
    invalid(row, &format!("{cell:?} is no date or time such as 2027-01-04 or 07:00"))
}

/// Returns the longest of some cells: a whole date, rather than the number of its day.
fn longest<'a>(row: &'a Row, columns: &[usize]) -> &'a str {
    columns.iter().map(|at| row.cell(*at)).max_by_key(|cell| cell.len()).unwrap_or_default()
}

/// The start or the end of a shift.
#[derive(Default)]
struct Moment<'a> {
    /// Only if the cell has a time zone.
    day: Option<Date>,
    time: Option<Time>,
    /// The time as it is written, or what stands there instead, such as "off".
    text: &'a str,
}

fn moment<'a>(
    sheet: &Sheet<'_>,
    row: &'a Row,
    dates: &[usize],
    times: &[usize],
) -> Result<Moment<'a>, Refusal> {
    let date = longest(row, dates);
    if let Some(instant) =
        Some(date).filter(|date| date.contains(':')).and_then(|date| date.parse::<Timestamp>().ok())
    {
        let local = sheet.context.zone.to_datetime(instant);
        return Ok(Moment { day: Some(local.date()), time: Some(local.time()), text: "" });
    }
    let cell = longest(row, times);
    let text = if cell.is_empty() { split_time(date).1.trim_end_matches(".000") } else { cell };
    let time = parse_time(text);
    if time.is_none() && text.contains(char::is_numeric) && !Timing::parse(text).has_hours() {
        return Err(no_date(row, text));
    }
    Ok(Moment { day: None, time, text })
}

/// Returns when the entries of a row apply, and the code and hours that they have in common.
fn timing(sheet: &Sheet<'_>, block: &Block, line: &Line<'_>) -> Result<(When, String), Refusal> {
    let Line { shift_row: row, mut days, .. } = *line;
    let start = moment(sheet, row, &block.date, &block.from)?;
    let end = moment(sheet, row, &block.end_date, &block.to)?;
    let code = row.join(block.shift.iter().copied());

    let first = start.day.unwrap_or(days.first);
    let end_cell = longest(row, &block.end_date);
    let last = end.day.or_else(|| sheet.table.day(end_cell)?.date(first));
    if last.is_none() && end_cell.contains(char::is_numeric) && end.time.is_none() {
        return Err(no_date(row, end_cell));
    }
    let hours = start.time.zip(end.time);
    let has_one_time = hours.is_none() && start.time.or(end.time).is_some_and(|time| time != Time::MIN);
    if last.is_some_and(|last| last < first) || (has_one_time && code.is_empty() && block.entries.is_empty())
    {
        return Err(invalid(row, "expected a start, and an end after it"));
    }

    let context = sheet.context;
    Ok(match (hours, last.filter(|last| *last > first)) {
        (Some((from, to)), Some(last)) => {
            let last = last.saturating_add(i32::from(end.text.starts_with("24")).days());
            let period = Period {
                start: context.instant(first.to_datetime(from)),
                end: context.instant(last.to_datetime(to)),
            };
            (When::Once(first, period), code)
        }
        (Some(hours), None) if start.day.or(end.day).is_some() => {
            (When::Once(first, context.period(first, hours)), code)
        }
        (Some(_), None) => {
            (When::Daily(days), format!("{} {}-{}", Timing::parse(&code).words, start.text, end.text))
        }
        (None, _) => {
            days = if start.day.is_some() { Days::between(first, first) } else { days };
            days.last = last.unwrap_or(days.last);
            (When::Daily(days), format!("{code} {}", if start.time.is_none() { start.text } else { "" }))
        }
    })
}

fn names_in(sheet: &Sheet<'_>, block: &Block, row: &Row) -> String {
    let email = row.join(block.email.iter().copied());
    let name = row.join(block.name.iter().copied());
    if name.is_empty()
        || (block.date == block.name && sheet.table.day(&name).is_some())
        || sheet.context.people.is_whole_name(&email)
    {
        email
    } else {
        name
    }
}

/// Returns the day of a row's first column of weekdays, or a day shortly before it. The date of the row can be any of its days.
fn first_weekday(sheet: &Sheet<'_>, block: &Block, language: WeekLanguage, date: Date) -> Date {
    let heading = |at: &usize| sheet.layout.heading_of(sheet.table, *at);
    let weekdays = block.entries.iter().filter(|at| sheet.layout.roles[**at] == ColumnRole::Day);
    let is_among_them = weekdays.map(heading).any(|weekday| language.read(weekday).contains(date));
    let is_last = block.date.iter().map(heading).any(|heading| heading.to_lowercase().contains("ending"));
    if is_among_them || is_last { date.saturating_sub(6.days()) } else { date }
}

/// Reads the columns whose heading is a shift, a person or a weekday.
fn read_entries(
    sheet: &mut Sheet<'_>,
    block: &Block,
    line: &Line<'_>,
    (when, code): (When, &str),
) -> Result<(), Refusal> {
    let roles = &sheet.layout.roles;
    let heading = |at: usize| line.headings.map_or("", |row| row.cell(at));
    // A person can have columns for a start and an end.
    let is_same_person = |one: &usize, next: &usize| {
        roles[*next] == ColumnRole::ShiftsOfPerson
            && one + 1 == *next
            && ["", heading(*one)].contains(&heading(*next))
    };
    let groups = || block.entries.chunk_by(is_same_person);
    let names = names_in(sheet, block, line.row);
    let has_weekdays = block.entries.iter().any(|at| roles[*at] == ColumnRole::Day);
    let language = has_weekdays.then(|| WeekLanguage::of(block.entries.iter().map(|at| heading(*at))));
    let mut next_day =
        language.map_or(line.days.first, |language| first_weekday(sheet, block, language, line.days.first));
    let mut counts = HashMap::<_, usize>::new();
    for columns in groups() {
        *counts.entry(heading(columns[0])).or_default() += 1;
    }

    for columns in groups() {
        let at = columns[0];
        let title = heading(at).replace('\n', " ");
        let day = language
            .filter(|_| roles[at] == ColumnRole::Day)
            .and_then(|language| language.read(&title).first_from(next_day));
        // Of two columns with the same letter, the second is a later day.
        next_day = day.map_or(next_day, |day| day.saturating_add(i32::from(title.len() == 1).days()));
        sheet.dates.extend(day);
        let cell = line.row.shift(columns.iter().copied());
        let used = match (roles[at], day.map(|day| When::Daily(Days::between(day, day)))) {
            _ if cell.is_empty() => continue,
            (ColumnRole::Day, None) => continue,
            (ColumnRole::Day, Some(day)) if block.name.is_empty() => {
                sheet.add_names(line.row.cell(at), code, day)?
            }
            (ColumnRole::Day, Some(_)) if names.is_empty() => continue,
            (ColumnRole::Day, Some(day)) => match sheet.add_names(&names, &format!("{cell} {code}"), day)? {
                CellUse::Name => CellUse::Shift,
                other => other,
            },
            (ColumnRole::ShiftsOfPerson, _) => {
                let is_unique = !title.is_empty() && counts[heading(at)] == 1;
                let name =
                    if is_unique { title } else { format!("{title:.100}{ROW_MARK}{})", column_letters(at)) };
                if sheet.add(&name, &format!("{cell} {code}"), when)? {
                    CellUse::Shift
                } else {
                    CellUse::Outside
                }
            }
            _ => sheet.add_names(
                line.row.cell(at),
                &format!("{} {code}", if is_month(&title) { "" } else { &title }),
                when,
            )?,
        };
        sheet.mark(line.at, columns.iter().copied(), used);
    }
    Ok(())
}

fn read_line(sheet: &mut Sheet<'_>, block: &Block, line: &Line<'_>) -> Result<(), Refusal> {
    sheet.mark(
        line.at,
        [&block.date, &block.weekday, &block.end_date].into_iter().flatten().copied(),
        CellUse::Date,
    );
    sheet.dates.extend([line.days.first, line.days.last]);
    let names = names_in(sheet, block, line.row);
    if names.is_empty() && block.entries.is_empty() {
        return Ok(());
    }

    let (when, code) = timing(sheet, block, line)?;
    sheet.mark(
        line.at,
        [&block.from, &block.to, &block.shift].into_iter().flatten().copied(),
        CellUse::Shift,
    );
    let has_weekdays = block.entries.iter().any(|at| sheet.layout.roles[*at] == ColumnRole::Day);
    // The second part of a split shift is often empty.
    let is_blank_part = block.is_second_part && code.trim().is_empty() && matches!(when, When::Daily(_));
    if !is_blank_part {
        let used = if has_weekdays { CellUse::Name } else { sheet.add_names(&names, &code, when)? };
        sheet.mark(line.at, block.name.iter().chain(&block.email).copied(), used);
    }
    read_entries(sheet, block, line, (when, &code))
}

/// Completes the dates of each part of a column that a title such as "March 2027" starts.
fn complete_by_month<'a>(
    sheet: &Sheet<'a>,
    cells: &[DateCell<'_>],
    mut clues: Clues<'a>,
) -> Result<Vec<Option<Days>>, Problem> {
    let table = sheet.table;
    let is_title = |row: &Row| {
        let first = row.filled().next().unwrap_or_default();
        row.filled().all(|cell| cell == first)
            && months_in(&[first]).len() == 1
            && table.day(first).is_none()
            && sheet.is_impersonal(row)
    };
    let parts: Vec<_> = table.rows[sheet.layout.body()..].chunk_by(|_, next| !is_title(next)).collect();
    let mut all = Vec::new();
    for rows in &parts {
        let cells = &cells[all.len()..][..rows.len()];
        if let Some(month) = rows[0].filled().next().filter(|_| is_title(&rows[0])) {
            clues.above = vec![month];
        }
        let is_empty = parts.len() > 1 && cells.iter().all(|cell| table.day(cell.text).is_none());
        let part = if is_empty { vec![None; rows.len()] } else { dates::complete(sheet, cells, &clues)? };
        clues.previous = dates::bounds(&part).or(clues.previous);
        all.extend(part);
    }
    Ok(all)
}

/// Returns the days of each row below the headings.
fn dates_of(
    sheet: &Sheet<'_>,
    block: &Block,
    previous: Option<(Date, Date)>,
) -> Result<Vec<Option<Days>>, Problem> {
    let (table, layout) = (sheet.table, sheet.layout);
    let cell = |row| match sheet.is_left_out(row) {
        true => DateCell { text: "", weekday: "" },
        false => DateCell {
            text: longest(row, &block.date),
            weekday: Some(longest(row, &block.weekday)).filter(|cell| is_weekday(cell)).unwrap_or_default(),
        },
    };
    let cells: Vec<_> = table.rows[layout.body()..].iter().map(cell).collect();

    let column = block.date.iter().chain(&block.weekday).copied().min().unwrap_or_default();
    let heading = layout.heading_of(table, column);
    let is_list = block.entries.is_empty() || block.date.is_empty();
    let mut clues =
        Clues { previous, is_list, ..Clues::new(sheet, &table.rows[..layout.heading.unwrap_or(0)], column) };
    let months = block
        .entries
        .iter()
        .filter(|at| layout.roles[**at] == ColumnRole::NamesOfShift)
        .map(|at| layout.heading_of(table, *at));
    clues.titles.push(heading);
    if let Some(month) = months.chain([heading]).find(|heading| is_month(heading)) {
        clues.above = vec![month];
    }

    let has_weeks =
        block.date.iter().all(|at| layout.roles[*at] == ColumnRole::Week) && !block.date.is_empty();
    let mut all = if has_weeks {
        dates::mondays(sheet, &cells, &clues)?
    } else {
        complete_by_month(sheet, &cells, clues)?
    };
    if has_weeks && !block.weekday.is_empty() {
        let language = WeekLanguage::of(cells.iter().map(|cell| cell.weekday));
        for (days, cell) in all.iter_mut().zip(&cells) {
            *days = days
                .and_then(|days| language.read(cell.weekday).first_from(days.first))
                .map(|day| Days::between(day, day));
        }
    } else if block.end_date.is_empty() && block.entries.iter().all(|at| layout.roles[*at] != ColumnRole::Day)
    {
        let has_week_column = (0..table.width).any(|at| names_week(layout.heading_of(table, at)));
        let must_ask = match has_weeks || names_week(heading) {
            true => dates::is_weekly(&all, 1),
            false => {
                (block.from.is_empty() || has_week_column)
                    && dates::is_weekly(&all, if block.shift.is_empty() { 2 } else { 3 })
            }
        };
        dates::lengthen(sheet, &mut all, must_ask)?;
    }
    Ok(all)
}

fn read_block(sheet: &mut Sheet<'_>, block: &Block, dates: &[Option<Days>]) -> Result<(), Refusal> {
    let (table, layout) = (sheet.table, sheet.layout);
    let date_of = |row: &Row| row.join(block.date.iter().chain(&block.weekday).copied());
    let mut headings = layout.heading.map(|at| &table.rows[at]);
    let last_date = layout.body() + dates.iter().rposition(Option::is_some).unwrap_or_default();
    let mut above = None;
    let mut last_shift = None;

    for ((at, row), days) in table.rows.iter().enumerate().skip(layout.body()).zip(dates) {
        let date = if block.date == block.name && days.is_none() && !date_of(row).contains(char::is_numeric) {
            String::new()
        } else {
            date_of(row)
        };
        if sheet.is_left_out(row) {
            above = above.filter(|_| date.is_empty());
            continue;
        }
        if days.is_none()
            && headings
                .is_some_and(|old| old.cells == row.cells || (!date.is_empty() && date_of(old) == date))
        {
            sheet.mark(at, 0..row.cells.len(), CellUse::Heading);
            (headings, above) = (Some(row), None);
            continue;
        }
        let is_wrong = date.contains(char::is_numeric)
            && row.filled().any(|cell| cell != date)
            && !names_in(sheet, block, row).is_empty();
        if days.is_none() && is_wrong {
            return Err(no_date(row, &date));
        }

        // The day often stands only in its first row.
        let has_shift = block.from.iter().chain(&block.shift).any(|at| !row.cell(*at).is_empty());
        let is_attached = at < last_date || (at > 0 && table.rows[at - 1].line + 1 == row.line);
        let has_person =
            block.name.iter().chain(&block.entries).any(|at| sheet.context.people.is_in(row.cell(*at)));
        if days.is_some() || !date.is_empty() || !(is_attached || has_shift) {
            above = *days;
        }
        if let Some(days) = days.or(above.filter(|_| has_shift || has_person)) {
            let shift_row =
                last_shift.filter(|_| date.is_empty() && !has_shift && !block.is_second_part).unwrap_or(row);
            last_shift = Some(shift_row);
            read_line(sheet, block, &Line { at, row, headings, days, shift_row })?;
        }
    }
    Ok(())
}

/// A planner for a year has the numbers of the days once, and a column for each month.
fn split_months(sheet: &Sheet<'_>, block: Block) -> Vec<Block> {
    let is_monthly = |at: &usize| {
        sheet.layout.roles[*at] == ColumnRole::NamesOfShift
            && is_month(sheet.layout.heading_of(sheet.table, *at))
    };
    if block.entries.is_empty() || !block.entries.iter().all(is_monthly) {
        return vec![block];
    }
    block.entries.iter().map(|at| Block { entries: vec![*at], ..block.clone() }).collect()
}

pub(crate) fn read(sheet: &mut Sheet<'_>) -> Result<(), Problem> {
    if let Some(at) = sheet.layout.heading {
        sheet.mark(at, 0..sheet.table.width, CellUse::Heading);
    }
    let blocks: Vec<_> =
        blocks(sheet).into_iter().filter(|block| block.has_dates() && block.has_people()).collect();
    if blocks.is_empty() {
        return Err(Question::Layout
            .ask("expected a column of dates and one of names: choose what the columns contain"));
    }

    let mut dates = Vec::new();
    let mut columns = None;
    for block in blocks {
        for (index, block) in split_months(sheet, block).into_iter().enumerate() {
            let own = Some([block.date.clone(), block.weekday.clone()]);
            if own != columns || index > 0 {
                dates = dates_of(sheet, &block, dates::bounds(&dates))?;
                columns = own;
            }
            read_block(sheet, &block, &dates)?;
        }
    }

    for at in 0..sheet.table.rows.len() {
        sheet.read_remark(at, at < sheet.layout.body());
    }
    Ok(())
}
