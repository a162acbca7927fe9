//! Events whose dates are not certain.

use jiff::civil::Date;

/// Why the dates of an event are not certain.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Flaw {
    /// `DTSTART` is missing.
    #[error("has no start")]
    NoStart,
    /// A date, time or duration cannot be read or does not exist.
    #[error("has an invalid date")]
    InvalidDate,
    /// Its length is negative.
    #[error("ends before it starts")]
    EndBeforeStart,
    /// Its zone is not in the database, and the file does not define it like the chosen one.
    #[error("has an unknown time zone that does not match the chosen one: choose the zone of the calendar")]
    UnknownZone,
    /// A rule cannot be read, contradicts itself, or is not for the Gregorian calendar.
    #[error("has an invalid RRULE")]
    InvalidRule,
    /// A rule counts in minutes or seconds.
    #[error("repeats more often than hourly")]
    TooFrequent,
    /// A limit is reached.
    #[error("repeats too often: a rule can have 100,000 dates, and a calendar 300,000 dates")]
    TooManyDates,
}

/// An event that is left out.
#[derive(Debug, thiserror::Error)]
#[error("the event \"{summary:.80}\" {flaw}")]
pub struct OddEvent<'a> {
    /// The title.
    pub summary: &'a str,
    /// The day of its start, if that can be read.
    pub day: Option<Date>,
    /// Whether it concerns other days too.
    pub repeats: bool,
    /// The cause.
    pub flaw: Flaw,
}
