//! What a file says, before its names and codes have a meaning.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use alphorn_model::Refusal;
use alphorn_model::rota::{Period, Roster, SheetLayout};
use jiff::civil::{Date, DateTime};
use jiff::{Timestamp, ToSpan as _, tz::TimeZone};

use crate::hours::{ALL_DAY, Hours, Timing};
use crate::overview::SheetOverview;
use crate::people::People;

/// For all sheets together.
const ENTRIES_MAX: usize = 150_000;
const SKIPPED_MAX: usize = 1_000;
pub(crate) const DAYS_BACK: i32 = 40;
const DAYS_AHEAD: i32 = 730;

/// What a planner has chosen for one import.
#[derive(Clone, Default)]
pub struct Choices {
    /// The first day of the month, for a sheet that does not name it.
    pub month: Option<Date>,
    /// The days that are replaced. By default, those of the files.
    pub days: Option<RangeInclusive<Date>>,
    /// How the sheets are read.
    pub layouts: Vec<SheetLayout>,
    /// Whether nobody will see the result before it counts, so that nothing confirms a proposal.
    pub is_unattended: bool,
    /// Whether the log can store layouts. That of a subscription is then stored without any choice, so that new columns stand out.
    pub can_remember: bool,
}

/// What is needed to read a file.
pub struct Context {
    /// The zone of the rota.
    pub zone: TimeZone,
    /// Today in that zone.
    pub today: Date,
    /// Everybody with an account.
    pub people: People,
    /// The answers so far. Of several to one question, the first counts.
    pub roster: Roster,
    /// What applies only to these files.
    pub choices: Choices,
}

pub(crate) fn milliseconds(time: Timestamp) -> u64 {
    time.as_millisecond().try_into().unwrap_or(0)
}

impl Context {
    pub(crate) fn instant(&self, time: DateTime) -> u64 {
        self.zone.to_timestamp(time).map_or(0, milliseconds)
    }

    pub(crate) fn period(&self, day: Date, (from, to): Hours) -> Period {
        let last = if to > from { day } else { day.saturating_add(1.day()) };
        Period { start: self.instant(day.to_datetime(from)), end: self.instant(last.to_datetime(to)) }
    }

    pub(crate) fn whole_days(&self, first: Date, last: Date) -> Period {
        Period { start: self.period(first, ALL_DAY).start, end: self.period(last, ALL_DAY).end }
    }

    /// The days whose shifts can be stored.
    pub(crate) fn horizon(&self) -> RangeInclusive<Date> {
        self.today.saturating_sub(DAYS_BACK.days())..=self.today.saturating_add(DAYS_AHEAD.days())
    }

    /// The days that are read.
    pub(crate) fn days(&self) -> RangeInclusive<Date> {
        let (first, last) = self.horizon().into_inner();
        self.choices
            .days
            .as_ref()
            .map_or(first..=last, |days| first.max(*days.start())..=last.min(*days.end()))
    }

    /// Returns true if a cell has a name that fits an account, or that a planner has assigned.
    pub(crate) fn names_somebody(&self, cell: &str) -> bool {
        self.people.is_in(cell)
            || self.roster.names.iter().any(|given| given.name == cell && given.person.is_some())
    }

    /// Returns true for the poll of a subscription from before feature level 5. It lacks the answers that were not asked for then.
    pub(crate) const fn is_earlier_subscription(&self) -> bool {
        self.choices.is_unattended && self.roster.planner.is_none()
    }

    /// Returns true for a number that is no code of a shift, such as a sum.
    pub(crate) fn is_figure(&self, cell: &str) -> bool {
        cell.trim_end_matches('%').replace(',', ".").parse::<f32>().is_ok_and(f32::is_finite)
            && !self.roster.codes.iter().find(|given| given.code == cell).is_some_and(|given| given.on_duty)
    }
}

/// The days for which a cell applies.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Days {
    pub(crate) first: Date,
    pub(crate) last: Date,
    /// The distance between them: 1, or the length of a pattern that repeats.
    pub(crate) step: i32,
}

impl Days {
    pub(crate) const fn between(first: Date, last: Date) -> Self {
        Self { first, last, step: 1 }
    }
}

/// A name with a code on a day.
pub(crate) struct Entry {
    pub(crate) name: String,
    pub(crate) code: String,
    pub(crate) day: Date,
    /// Empty if the code has to tell.
    pub(crate) periods: Vec<Period>,
}

/// A part of a file that may be a shift, but could not be read. The shifts that it may stand for are not removed.
pub struct Doubt {
    /// What it is.
    pub description: String,
    /// When it may be.
    pub period: Period,
    /// The user ids of the people whom it names. Without any, it can be about everybody.
    pub people: Vec<String>,
}

/// The content of some files.
#[derive(Default)]
pub struct Reading {
    pub(crate) entries: Vec<Entry>,
    /// The hours that a sheet gives for its codes.
    pub(crate) legend: BTreeMap<String, Timing>,
    /// The files replace the shifts that start in these periods.
    pub windows: Vec<Period>,
    /// The sheets, columns, rows and events that are left out.
    pub skipped: Vec<String>,
    /// The first of them that may be shifts.
    pub doubts: Vec<Doubt>,
    /// How each table was read.
    pub sheets: Vec<SheetOverview>,
    /// The layouts for the next import.
    pub layouts: Vec<SheetLayout>,
    /// Why the files cannot be imported as they are.
    pub refusal: Option<Refusal>,
    /// The entries of all sheets so far, including those of sheets with a question.
    entry_count: usize,
    skipped_count: usize,
}

impl Reading {
    fn push(&mut self, name: &str, code: String, day: Date, periods: Vec<Period>) -> Result<(), Refusal> {
        self.entry_count += 1;
        self.check_size()?;
        self.entries.push(Entry { name: format!("{name:.200}"), code, day, periods });
        Ok(())
    }

    pub(crate) fn check_size(&self) -> Result<(), Refusal> {
        if self.entry_count > ENTRIES_MAX {
            return Err(Refusal::invalid_param(format!("the roster has more than {ENTRIES_MAX} entries")));
        }
        Ok(())
    }

    /// Adds a shift whose start and end are known. Returns false if it is outside the days that are read.
    pub(crate) fn add_period(
        &mut self,
        context: &Context,
        (name, code): (&str, &str),
        day: Date,
        period: Period,
    ) -> Result<bool, Refusal> {
        let is_running =
            context.choices.days.is_none() && period.contains(context.instant(context.today.into()));
        let is_inside = is_running || context.days().contains(&day);
        if is_inside {
            self.push(name, format!("{:.60}", Timing::parse(code).words), day, vec![period])?;
        }
        Ok(is_inside)
    }

    /// Adds an entry for each of some days. The code can contain hours. Returns false if none of the days is read.
    pub(crate) fn add_days(
        &mut self,
        context: &Context,
        (name, code): (&str, &str),
        days: Days,
    ) -> Result<bool, Refusal> {
        // Ambiguous hours stay in the code, so that the planner is asked about them once.
        let timing = Timing::parse(code);
        let is_ambiguous = timing.is_ambiguous();
        let code =
            if is_ambiguous { format!("{:.200}", code.trim()) } else { format!("{:.60}", timing.words) };

        let read = context.days();
        let first = if days.step == 1 { days.first.max(*read.start()) } else { days.first };
        let all = first.series(days.step.days()).take_while(|day| *day <= days.last.min(*read.end()));
        let count = self.entries.len();
        for day in all.filter(|day| read.contains(day)) {
            let periods = timing.hours().filter(|_| !is_ambiguous).map(|hours| context.period(day, hours));
            self.push(name, code.clone(), day, periods.collect())?;
        }
        Ok(self.entries.len() > count)
    }

    pub(crate) fn skip(&mut self, what: &str) {
        self.skipped_count += 1;
        if self.skipped_count <= SKIPPED_MAX {
            self.skipped.push(format!("{what:.300}"));
        } else {
            self.skipped.truncate(SKIPPED_MAX);
            self.skipped.push(format!("… and {} more", self.skipped_count - SKIPPED_MAX));
        }
    }

    /// `text` is searched for names.
    pub(crate) fn doubt(&mut self, context: &Context, description: String, text: &str, period: Period) {
        const DOUBTS_MAX: usize = 100;
        if let Some(last) = self.doubts.get_mut(DOUBTS_MAX) {
            // The last one stands for all further ones.
            last.people.clear();
            last.period =
                Period { start: last.period.start.min(period.start), end: last.period.end.max(period.end) };
        } else {
            let people = context.people.mentioned(text).into_iter().map(|person| person.user_id).collect();
            self.doubts.push(Doubt { description, period, people });
        }
    }
}
