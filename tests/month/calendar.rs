//! The days of the month, as the clocks in Zurich show them.

use jiff::civil::Date;
use jiff::tz::{AmbiguousOffset, TimeZone};
use jiff::{Timestamp, ToSpan as _};

/// Milliseconds since the Unix epoch.
pub(crate) type Time = u64;

pub(crate) const SECOND: u64 = 1_000;
pub(crate) const MINUTE: u64 = 60 * SECOND;
pub(crate) const HOUR: u64 = 60 * MINUTE;
pub(crate) const DAY: u64 = 24 * HOUR;

/// The time of what does not happen. Durations can still be added to it.
pub(crate) const NEVER: Time = u64::MAX / 2;

pub(crate) const ZONE: &str = "Europe/Zurich";

/// The days of the month have the numbers 1 to 31. The hospital is set up on day 0.
pub(crate) const LAST_DAY: u64 = 31;

/// The Sunday on which summer time begins.
pub(crate) const DAY_OF_CHANGE: u64 = 14;

/// From this day on, each week has the same load, and the server runs until the last evening.
pub(crate) const FIRST_STEADY_DAY: u64 = 18;

/// Converts between the numbers of days and times.
#[derive(Clone)]
pub(crate) struct Calendar {
    zone: TimeZone,
    day_zero: Date,
    change: Time,
}

impl Calendar {
    /// Returns the first month around a change to summer time that lies wholly after a time.
    pub(crate) fn after(now: Time) -> Self {
        let zone = TimeZone::get(ZONE).unwrap();
        let earliest = timestamp(now + (DAY_OF_CHANGE + 1) * DAY);
        let change = zone.following(earliest).find(|change| change.dst().is_dst()).unwrap().timestamp();
        let day_zero = zone.to_datetime(change).date() - i64::try_from(DAY_OF_CHANGE).unwrap().days();

        Self { zone, day_zero, change: time(change) }
    }

    pub(crate) fn date(&self, day: u64) -> Date {
        self.day_zero + i64::try_from(day).unwrap().days()
    }

    /// Returns when the clocks show a time on a day. A time that they skip is that of the change.
    pub(crate) fn at(&self, day: u64, hour: i8, minute: i8) -> Time {
        let local = self.zone.to_ambiguous_timestamp(self.date(day).at(hour, minute, 0, 0));
        match local.offset() {
            AmbiguousOffset::Gap { .. } => self.change,
            _ => time(local.earlier().unwrap()),
        }
    }

    pub(crate) fn day_of(&self, time: Time) -> u64 {
        let date = self.zone.to_datetime(timestamp(time)).date();
        (date - self.day_zero).get_days().try_into().unwrap_or(0)
    }

    /// Formats a time as the API and the command line take local times.
    pub(crate) fn local(&self, time: Time) -> String {
        self.zone.to_datetime(timestamp(time)).strftime("%Y-%m-%dT%H:%M").to_string()
    }

    /// Formats a time for people.
    pub(crate) fn describe(&self, time: Time) -> String {
        if time >= NEVER {
            return "never".to_owned();
        }

        let local = self.zone.to_datetime(timestamp(time));
        format!("day {} ({})", self.day_of(time), local.strftime("%Y-%m-%d %H:%M:%S"))
    }
}

pub(crate) fn timestamp(time: Time) -> Timestamp {
    Timestamp::from_millisecond(time.try_into().unwrap()).unwrap()
}

fn time(timestamp: Timestamp) -> Time {
    timestamp.as_millisecond().try_into().unwrap()
}

#[test]
fn the_month_lies_around_the_next_change_that_is_two_weeks_away() {
    for (today, change) in
        [("2027-01-04", "2027-03-28"), ("2027-03-20", "2028-03-26"), ("2039-08-01", "2040-03-25")]
    {
        let calendar = Calendar::after(time(format!("{today}T12:00Z").parse().unwrap()));
        let skipped = calendar.at(DAY_OF_CHANGE, 2, 30);

        assert_eq!(timestamp(skipped).to_string(), format!("{change}T01:00:00Z"));
        assert_eq!(calendar.at(DAY_OF_CHANGE, 12, 0) - calendar.at(DAY_OF_CHANGE - 1, 12, 0), 23 * HOUR);
    }
}
