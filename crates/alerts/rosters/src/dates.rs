//! Completes the dates of a sheet that lack their year, their month, or everything but the weekday.
//!
//! The titles and the names of sheet and file each propose a first month, and the order of the dates gives the rest. A proposal
//! that contradicts the weekdays is dropped. Unless exactly one remains, the planner is asked.

use std::collections::BTreeSet;

use alphorn_model::Refusal;
use jiff::ToSpan as _;
use jiff::civil::{Date, ISOWeekDate, Weekday};

use crate::days::{Day, months_in, year_in};
use crate::hours::Timing;
use crate::overview::Question;
use crate::reading::{DAYS_BACK, Days};
use crate::sheet::{Problem, Sheet};
use crate::table::Row;
use crate::weekdays::{WeekLanguage, Weekdays, is_weekday};

const WEEK: i32 = 7;
/// A plan without a year starts at most this many days from now.
const LEAD_DAYS_MAX: i32 = 300;
/// The sheet of a month can begin with the days of the month before from this one on.
const LAST_WEEK: i32 = 23;
/// The plan of a year can include some weeks of the next.
const YEAR_DAYS_MAX: i32 = 400;
const MONTH_DAYS_MIN: usize = 20;
const TITLES_MAX: usize = 100;

/// The date of a row or column.
#[derive(Clone, Copy)]
pub(crate) struct DateCell<'a> {
    pub(crate) text: &'a str,
    /// The weekday that stands next to it, if any.
    pub(crate) weekday: &'a str,
}

/// What says which month some dates mean.
#[derive(Clone, Default)]
pub(crate) struct Clues<'a> {
    /// The cells straight above the first date.
    pub(crate) above: Vec<&'a str>,
    /// The other titles.
    pub(crate) titles: Vec<&'a str>,
    /// The first and last day of the previous block of the sheet.
    pub(crate) previous: Option<(Date, Date)>,
    /// Whether these are the rows of a list, which can be in any order.
    pub(crate) is_list: bool,
}

impl<'a> Clues<'a> {
    pub(crate) fn new(sheet: &Sheet<'_>, rows: &'a [Row], column: usize) -> Self {
        let rows = || rows.iter().take(TITLES_MAX).filter(|row| sheet.is_impersonal(row));
        let is_title = |cell: &&str| !is_weekday(cell) && !Timing::parse(cell).has_hours();
        let different = rows().flat_map(|row| row.cells.chunk_by(PartialEq::eq)).map(|same| same[0].as_str());
        Self {
            above: rows().map(|row| row.cell(column)).filter(is_title).collect(),
            titles: different.filter(|cell| !cell.is_empty()).take(TITLES_MAX).filter(is_title).collect(),
            ..Self::default()
        }
    }

    /// The titles, and then the names of the sheet and of the file.
    fn sources(&self, name: &'a str) -> Vec<Vec<&'a str>> {
        let titles = if months_in(&self.above).is_empty() { &self.titles } else { &self.above };
        [titles.clone()].into_iter().chain(name.rsplit('/').map(|part| vec![part])).collect()
    }

    fn year(&self, name: &'a str) -> Option<i32> {
        year_in(&self.titles).or_else(|| self.sources(name).iter().find_map(|titles| year_in(titles)))
    }
}

/// Some dates as they are written.
struct Series {
    /// `None` for a cell that is no date.
    days: Vec<Option<(Day, Day)>>,
    weekdays: Vec<Weekdays>,
    first: Day,
    /// How often the month changes.
    changes: usize,
    is_list: bool,
}

impl Series {
    /// Returns the dates, if the first is in `month` or closest to it. A day that its month lacks is `None`.
    fn starting_in(&self, month: Date) -> Vec<Option<Days>> {
        let mut near = month.first_of_month();
        let mut number = 0;
        let mut complete = |(day, last): (Day, Day)| {
            let is_next_month = day.number < std::mem::replace(&mut number, day.number) && self.changes > 0;
            if day.month.is_none() && is_next_month {
                near = near.saturating_add(1.month());
            }
            let in_same_month =
                Day { year: Some(near.year().into()), month: Some(near.month().into()), ..day };
            near = if day.month.is_some() { day } else { in_same_month }.date(near)?;
            Some(Days::between(
                near,
                if last == day { near } else { last.date(near).filter(|last| *last >= near)? },
            ))
        };
        let mut all: Vec<_> = self.days.iter().map(|days| complete((*days)?)).collect();

        // A list that is sorted by person goes through the same year several times.
        if self.is_list
            && self.first.year.is_none()
            && bounds(&all).is_some_and(|(first, last)| (last - first).get_days() > YEAR_DAYS_MAX)
        {
            for days in all.iter_mut().flatten() {
                let years = days.first.year() - month.year() - i16::from(days.first.month() < month.month());
                *days = Days::between(
                    days.first.saturating_sub(years.max(0).years()),
                    days.last.saturating_sub(years.max(0).years()),
                );
            }
        }
        all
    }

    fn fits_weekdays(&self, month: Date) -> bool {
        let pairs = self
            .starting_in(month)
            .into_iter()
            .zip(&self.weekdays)
            .filter(|(_, weekdays)| !weekdays.is_empty());
        let fits: Vec<_> =
            pairs.filter_map(|(days, weekdays)| Some(weekdays.contains(days?.first))).collect();
        // A single wrong weekday is a slip.
        4 * fits.iter().filter(|fits| !**fits).count() <= fits.len()
    }

    /// Returns true for a few numbered days of two months. A title can name either.
    fn is_between_months(&self) -> bool {
        self.first.month.is_none()
            && self.changes > 0
            && self.first.number >= LAST_WEEK
            && self.days.len() < MONTH_DAYS_MIN
    }

    /// Returns the month of the first date, in a sheet that is named after `month`.
    fn first_month(&self, month: Date) -> Option<Date> {
        match self.first.month {
            Some(_) => Day { number: 1, ..self.first }.date(month),
            None if self.changes > 0 && self.first.number >= LAST_WEEK && !self.is_between_months() => {
                Some(month.saturating_sub(1.month()))
            }
            None => Some(month),
        }
    }

    /// Returns the first month that some titles propose. It can lack the year.
    fn named_in(&self, titles: &[&str]) -> Option<Day> {
        match months_in(titles)[..] {
            [named] => {
                let month = named.date(Date::constant(2000, 7, 1))?;
                let first = self.first_month(month)?;
                Some(Day {
                    year: named.year.map(|_| first.year().into()),
                    month: Some(first.month().into()),
                    number: 1,
                })
            }
            [named, ref others @ ..] if others.len() == self.changes => Some(named),
            _ => None,
        }
    }

    /// Returns the month of a block after the first.
    fn continuing(&self, titles: &[&str], (start, end): (Date, Date)) -> Option<Date> {
        let near = end.saturating_add(1.month()).first_of_month();
        let next = if self.first.number > end.day().into() { end.first_of_month() } else { near };
        let proposals = match self.named_in(titles).and_then(|named| named.date(near)) {
            _ if self.first.month.is_some() => vec![near, start],
            Some(named) if self.is_between_months() => vec![next, end.first_of_month(), named],
            Some(named) => vec![named],
            // The same days again, without another month above them, are those of another team.
            None if bounds(&self.starting_in(start)) == Some((start, end)) => vec![start, next],
            None => vec![next],
        };
        proposals.into_iter().find(|month| self.fits_weekdays(*month))
    }

    /// Returns each first month that the clues allow.
    fn proposals(&self, sheet: &Sheet<'_>, clues: &Clues<'_>) -> BTreeSet<Date> {
        let sources = clues.sources(sheet.name);
        let mut named: Vec<_> = sources.iter().take(2).filter_map(|titles| self.named_in(titles)).collect();
        // The name of a workbook need not fit each of its sheets.
        if named.is_empty() {
            named.extend(sources.iter().find_map(|titles| self.named_in(titles)));
        }
        if named.is_empty() {
            named.extend(self.first.month.map(|_| Day { number: 1, ..self.first }));
        }

        let today = sheet.context.today;
        let is_current = |month: &Date| {
            bounds(&self.starting_in(*month)).is_some_and(|(first, last)| {
                last >= today.saturating_sub(DAYS_BACK.days())
                    && first <= today.saturating_add(LEAD_DAYS_MAX.days())
            })
        };
        let has_weekdays = self.weekdays.iter().any(|weekdays| !weekdays.is_empty());
        let mut months = BTreeSet::new();
        for month in named {
            let is_year_before =
                month.month == Some(12) && self.changes > 0 && self.first.number >= LAST_WEEK;
            let in_year = |year| Day { year: Some(year), ..month }.date(today);
            if let Some(year) = month.year {
                months.extend(in_year(year));
                continue;
            }
            if let Some(year) = clues.year(sheet.name) {
                let years = (year - i32::from(is_year_before)..=year).filter_map(in_year);
                months.extend(years.filter(|month| !is_year_before || has_weekdays || is_current(month)));
                continue;
            }
            let years = (-1..=1).filter_map(|step| in_year(i32::from(today.year()) + step));
            months.extend(years.filter(|month| has_weekdays || is_current(month)));
            months.extend(sheet.after.and_then(|after| month.date(after)));
        }
        if self.is_between_months() && sources.iter().all(|titles| months_in(titles).len() < 2) {
            months.extend(months.clone().iter().map(|month| month.saturating_sub(1.month())));
        }
        months.retain(|month| self.fits_weekdays(*month));
        months
    }
}

/// Returns the earliest and the latest day.
pub(crate) fn bounds(all: &[Option<Days>]) -> Option<(Date, Date)> {
    all.iter().flatten().map(|days| days.first).min().zip(all.iter().flatten().map(|days| days.last).max())
}

fn chosen_month(sheet: &Sheet<'_>) -> Result<Option<Date>, Refusal> {
    let month = sheet.layout.chosen.month.as_ref().map(|month| format!("{month}-01").parse()).transpose();
    month.map_err(|_| Refusal::invalid_param("expected a month such as 2027-01"))
}

/// Returns the days of each cell.
pub(crate) fn complete(
    sheet: &Sheet<'_>,
    cells: &[DateCell<'_>],
    clues: &Clues<'_>,
) -> Result<Vec<Option<Days>>, Problem> {
    if let Some(DateCell { text, .. }) = cells.iter().find(|cell| sheet.table.is_ambiguous(cell.text)) {
        return Err(Question::DateOrder
            .ask(format!("{text:?} can begin with the day or the month: choose the order")));
    }
    let mut days: Vec<_> = cells.iter().map(|cell| sheet.table.days(cell.text)).collect();
    let is_numbered = days.iter().flatten().any(|(day, _)| day.month.is_none());
    let names: Vec<_> = cells.iter().map(|cell| weekday_of(cell, is_numbered)).collect();
    let language = WeekLanguage::of(names.iter().copied());
    let weekdays: Vec<_> = names.iter().map(|name| language.read(name)).collect();

    // Among days such as "lun 4", "mar 5" is a Tuesday.
    for ((day, last), name) in
        days.iter_mut().zip(&names).filter_map(|(days, name)| Some((days.as_mut()?, name)))
    {
        if is_numbered && name.eq_ignore_ascii_case("mar") && !language.read(name).is_empty() {
            (day.month, last.month) = (None, None);
        }
    }
    let starts: Vec<_> = days.iter().flatten().map(|(day, _)| *day).collect();
    let Some(&first) = starts.first() else { return repeat_weekly(sheet, &weekdays, clues) };
    let changes = starts.windows(2).filter(|pair| pair[1].number < pair[0].number).count();
    let returns = changes > 1 || starts.last().is_some_and(|last| last.number >= first.number);
    let series = Series {
        days,
        weekdays,
        first,
        is_list: clues.is_list,
        changes: if clues.is_list && returns { 0 } else { changes },
    };

    let month = match (clues.previous, chosen_month(sheet)?) {
        _ if first.year.is_some() => Some(sheet.context.today),
        (Some(previous), _) => {
            let month = series.continuing(&clues.sources(sheet.name)[0], previous);
            Some(month.ok_or_else(|| {
                Question::Month
                    .ask("the weekdays of a later block do not fit its dates: choose the first month")
            })?)
        }
        (None, Some(month)) => series.first_month(month),
        (None, None) => {
            let proposals = series.proposals(sheet, clues);
            proposals.first().copied().filter(|_| proposals.len() == 1).or(sheet.context.choices.month)
        }
    };
    let unclear = || {
        Question::Month
            .ask("the titles and weekdays of the sheet do not name one month and year: choose the month")
    };
    let all = series.starting_in(month.ok_or_else(unclear)?);
    check_slips(cells, &all)?;
    Ok(all)
}

/// Refuses the only date that is out of order, if its day fits but its month or year does not. It would widen the replaced days.
fn check_slips(cells: &[DateCell<'_>], all: &[Option<Days>]) -> Result<(), Refusal> {
    let mut dates: Vec<_> =
        all.iter().zip(cells).filter_map(|(days, cell)| Some(((*days)?.first, cell.text))).collect();
    dates.dedup();
    let is_slip = |three: &&[(Date, &str)]| {
        let [before, day, after] = [0, 1, 2].map(|at| three[at].0);
        before.first_of_month() == after.first_of_month()
            && day.first_of_month() != before.first_of_month()
            && (before.day()..=after.day()).contains(&day.day())
    };
    let steps_back = dates.windows(2).filter(|pair| pair[1].0 < pair[0].0).count();
    match dates.windows(3).find(is_slip).filter(|_| steps_back == 1) {
        Some([(_, before), (_, text), (_, after)]) => Err(Refusal::invalid_param(format!(
            "{text:?} stands between {before:?} and {after:?}: correct it, or sort the dates"
        ))),
        _ => Ok(()),
    }
}

/// Returns the weekday next to a date, or in it.
fn weekday_of<'a>(cell: &DateCell<'a>, is_numbered: bool) -> &'a str {
    if !cell.weekday.is_empty() {
        return cell.weekday;
    }
    let mut words = cell.text.split(|letter: char| !letter.is_alphanumeric());
    words
        .find(|word| is_weekday(word) && (is_numbered || !word.eq_ignore_ascii_case("mar")))
        .unwrap_or_default()
}

/// Repeats a plan without dates on the days that the planner has chosen. Its columns can be those of several weeks.
fn repeat_weekly(
    sheet: &Sheet<'_>,
    weekdays: &[Weekdays],
    clues: &Clues<'_>,
) -> Result<Vec<Option<Days>>, Problem> {
    if weekdays.iter().all(|weekdays| weekdays.is_empty()) {
        return Err(Question::Layout.ask("found no dates: choose the row or column that has them"));
    }
    let missing =
        || Question::Days.ask("the sheet has weekdays, but no dates: choose its first and last day");
    let (start, last) = sheet.context.choices.days.clone().ok_or_else(missing)?.into_inner();

    // The pattern starts in the week of the first day.
    let mut next = start.saturating_sub((WEEK - 1).days());
    let place = |weekdays: &Weekdays| {
        let day = weekdays.first_from(next)?;
        if !clues.is_list {
            next = day.saturating_add(1.day());
        }
        Some(Days::between(day, day))
    };
    let pattern: Vec<_> = weekdays.iter().map(place).collect();
    let weeks = bounds(&pattern).map_or(1, |(first, last)| (last - first).get_days() / WEEK + 1);
    Ok(pattern.into_iter().map(|days| days.map(|days| Days { last, step: WEEK * weeks, ..days })).collect())
}

/// Returns the Monday of each cell such as `3`, `KW 3` or `2027-W03`.
pub(crate) fn mondays(
    sheet: &Sheet<'_>,
    cells: &[DateCell<'_>],
    clues: &Clues<'_>,
) -> Result<Vec<Option<Days>>, Problem> {
    let monday = |year: i32, week: i8| {
        ISOWeekDate::new(year.try_into().ok()?, week, Weekday::Monday).ok().map(Date::from)
    };
    let week_in = |text: &str| {
        text.split(|letter: char| !letter.is_ascii_digit()).find_map(|digits| digits.parse::<i8>().ok())
    };
    let mut near =
        clues.previous.map(|(_, last)| last).or(chosen_month(sheet)?).or(sheet.context.choices.month);
    let mut all = Vec::new();
    for cell in cells {
        let Some(week) = week_in(cell.text) else {
            all.push(None);
            continue;
        };
        let day = match (year_in(&[cell.text]), near) {
            (Some(year), _) => monday(year, week),
            (None, Some(near)) => {
                let days = (-1..=1).filter_map(|step| monday(i32::from(near.year()) + step, week));
                days.min_by_key(|day| day.duration_since(near).abs())
            }
            (None, None) => {
                // The plan of a year can begin with the last week of the year before.
                let year = clues.year(sheet.name).filter(|_| week < 52);
                monday(
                    year.ok_or_else(|| {
                        Question::Month
                            .ask("the year of the weeks is not clear: choose the month of the first")
                    })?,
                    week,
                )
            }
        };
        near = day.or(near);
        all.push(day.map(|day| Days::between(day, day)));
    }
    Ok(all)
}

/// Returns true if some single days are weeks apart, so that each may stand for its week or weekend.
pub(crate) fn is_weekly(all: &[Option<Days>], count_min: usize) -> bool {
    let days: Vec<_> =
        all.iter().flatten().map(|days| days.first).collect::<BTreeSet<_>>().into_iter().collect();
    let weekly = days.windows(2).filter(|pair| (pair[1] - pair[0]).get_days() % WEEK == 0).count();
    // A public holiday can move a handover.
    days.len() >= count_min
        && 4 * weekly >= 3 * (days.len() - 1)
        && all.iter().flatten().all(|days| days.first == days.last)
}

/// Lets each single day last as long as the planner has chosen. With `must_ask`, there is no default.
pub(crate) fn lengthen(sheet: &Sheet<'_>, all: &mut [Option<Days>], must_ask: bool) -> Result<(), Problem> {
    let length = sheet
        .layout
        .chosen
        .days_per_date
        .or((!must_ask || sheet.context.is_earlier_subscription()).then_some(1));
    let unclear =
        || Question::DaysPerDate.ask("the dates are weeks apart: choose for how many days each one applies");
    let length = i32::from(length.ok_or_else(unclear)?);

    // The choice for a weekly file does not fit a later one with every day.
    let starts: BTreeSet<_> = all.iter().flatten().map(|days| days.first).collect();
    let neighbours = starts.iter().filter(|day| starts.contains(&day.saturating_add(1.day()))).count();
    let is_daily = 2 * neighbours >= starts.len();
    for days in all.iter_mut().flatten().filter(|days| days.first == days.last && !is_daily) {
        days.last = days.first.saturating_add((length - 1).days());
    }
    Ok(())
}
