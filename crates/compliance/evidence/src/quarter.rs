//! Quarters of the calendar, and times as text. Both are in UTC.

use std::{fmt, str::FromStr};

pub(crate) use alphorn_model::DAY_MS;
use alphorn_model::TimestampMs;
use jiff::{
    Timestamp,
    civil::{Date, DateTime},
    tz::Offset,
};
use serde::{Deserialize, Serialize};

pub(crate) const MINUTE_MS: u64 = 60_000;
pub(crate) const HOUR_MS: u64 = 60 * MINUTE_MS;

/// A quarter of a year, written as `2027-1`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Quarter {
    year: i16,
    number: i8,
}

impl Quarter {
    /// The quarter that contains a time.
    pub(crate) fn of(time: TimestampMs) -> Self {
        let time = utc(time);
        Self { year: time.year(), number: (time.month() + 2) / 3 }
    }

    /// Its first millisecond.
    pub(crate) fn start(self) -> TimestampMs {
        let day = Date::new(self.year, self.number * 3 - 2, 1);
        day.map_or(0, |day| milliseconds(day.at(0, 0, 0, 0)))
    }

    /// The first millisecond of the next one.
    pub(crate) fn end(self) -> TimestampMs {
        Self { year: self.year + i16::from(self.number / 4), number: self.number % 4 + 1 }.start()
    }
}

impl FromStr for Quarter {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parse = || {
            let (year, number) = text.split_once('-')?;
            Some(Self { year: year.parse().ok()?, number: number.parse().ok()? })
        };
        parse()
            .filter(|quarter| (2000..3000).contains(&quarter.year) && (1..=4).contains(&quarter.number))
            .ok_or("expected a year and a quarter, such as 2027-1")
    }
}

impl fmt::Display for Quarter {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}-{}", self.year, self.number)
    }
}

impl TryFrom<String> for Quarter {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

impl From<Quarter> for String {
    fn from(quarter: Quarter) -> Self {
        quarter.to_string()
    }
}

pub(crate) fn utc(time: TimestampMs) -> DateTime {
    let time = i64::try_from(time).ok().and_then(|time| Timestamp::from_millisecond(time).ok());
    Offset::UTC.to_datetime(time.unwrap_or(Timestamp::MAX))
}

pub(crate) fn milliseconds(time: DateTime) -> TimestampMs {
    Offset::UTC.to_timestamp(time).map_or(0, |time| u64::try_from(time.as_millisecond()).unwrap_or(0))
}

/// Formats a duration with its two largest units, in symbols that need no translation.
pub(crate) fn format_duration(ms: u64) -> String {
    match ms {
        0..MINUTE_MS => format!("{}.{} s", ms / 1_000, ms % 1_000 / 100),
        MINUTE_MS..HOUR_MS => format!("{} min {} s", ms / MINUTE_MS, ms % MINUTE_MS / 1_000),
        HOUR_MS..DAY_MS => format!("{} h {} min", ms / HOUR_MS, ms % HOUR_MS / MINUTE_MS),
        DAY_MS.. => format!("{} d {} h", ms / DAY_MS, ms % DAY_MS / HOUR_MS),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quarter_ends_where_the_next_one_starts() {
        let quarter: Quarter = "2026-4".parse().unwrap();
        assert_eq!((quarter.start(), quarter.end()), (1_790_812_800_000, 1_798_761_600_000));
        assert_eq!(Quarter::of(quarter.end() - 1), quarter);
        assert_eq!(Quarter::of(quarter.end()).to_string(), "2027-1");
        for text in ["2027", "2027-0", "2027-5", "27-1", "2027-1-1"] {
            assert!(text.parse::<Quarter>().is_err(), "{text}");
        }
    }
}
