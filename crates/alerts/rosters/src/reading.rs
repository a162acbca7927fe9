//! What a file says, before its names and codes have a meaning.

use std::collections::BTreeMap;

use alphorn_model::{Refusal, rota::Period};
use jiff::civil::{Date, DateTime, Time};
use jiff::{Timestamp, ToSpan as _, tz::TimeZone};

use crate::{
    hours::{Hours, split_hours},
    people::People,
};

const ENTRIES_MAX: usize = 150_000;
const SKIPPED_MAX: usize = 20;

/// What is needed to read a file.
pub struct Context {
    /// The zone of the rota.
    pub zone: TimeZone,
    /// Today in that zone.
    pub today: Date,
    /// The first day of the month, for a sheet that does not name it.
    pub month: Option<Date>,
    /// Everybody with an account.
    pub people: People,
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

    pub(crate) fn whole_day(&self, day: Date) -> Period {
        self.period(day, (Time::MIN, Time::MIN))
    }

    /// The days whose shifts are stored.
    pub(crate) fn days(&self) -> std::ops::RangeInclusive<Date> {
        self.today.saturating_sub(40.days())..=self.today.saturating_add(730.days())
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

/// The content of some files.
#[derive(Default)]
pub struct Reading {
    pub(crate) entries: Vec<Entry>,
    /// The hours that a sheet gives for its codes.
    pub(crate) legend: BTreeMap<String, Vec<Hours>>,
    /// The files replace the shifts that start in these periods.
    pub windows: Vec<Period>,
    /// The first sheets and rows that were not understood.
    pub skipped: Vec<String>,
}

impl Reading {
    /// Adds a cell. Without `period`, its code can contain hours.
    pub(crate) fn add(
        &mut self,
        context: &Context,
        (name, code): (&str, &str),
        day: Date,
        period: Option<Period>,
    ) -> Result<(), Refusal> {
        if self.entries.len() >= ENTRIES_MAX {
            return Err(Refusal::invalid_param(format!("the roster has more than {ENTRIES_MAX} entries")));
        }
        let (code, hours) = split_hours(code);
        let periods = period.map_or_else(
            || hours.iter().map(|hours| context.period(day, *hours)).collect(),
            |period| vec![period],
        );
        if context.days().contains(&day)
            || period.is_some_and(|period| period.contains(context.whole_day(context.today).start))
        {
            self.entries.push(Entry {
                name: format!("{name:.200}"),
                code: format!("{code:.60}"),
                day,
                periods,
            });
        }
        Ok(())
    }

    /// Adds an entry for each of some days.
    pub(crate) fn add_days(
        &mut self,
        context: &Context,
        cell: (&str, &str),
        first: Date,
        last: Date,
    ) -> Result<(), Refusal> {
        let (first, last) = (first.max(*context.days().start()), last.min(*context.days().end()));
        first
            .series(1.day())
            .take_while(|day| *day <= last)
            .try_for_each(|day| self.add(context, cell, day, None))
    }

    /// The period from the first day with an entry to the last one.
    pub(crate) fn span(&self, context: &Context) -> Option<Period> {
        let days = || self.entries.iter().map(|entry| entry.day);
        Some(Period {
            start: context.whole_day(days().min()?).start,
            end: context.whole_day(days().max()?).end,
        })
    }

    pub(crate) fn skip(&mut self, what: &str) {
        match self.skipped.len() {
            ..SKIPPED_MAX => self.skipped.push(format!("{what:.200}")),
            SKIPPED_MAX => self.skipped.push("…".to_owned()),
            _ => {}
        }
    }
}
