//! Reads dates and times, and places them in their zones.

use calcard::common::PartialDateTime;
use calcard::icalendar::{
    ICalendarComponent, ICalendarEntry, ICalendarPeriod, ICalendarProperty as Property, ICalendarValue,
};
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, ZonedDateTime};

use crate::file::{Calendar, offset_seconds};
use crate::flaw::Flaw;

/// One value of a property such as `DTSTART` or `RDATE`.
#[derive(Clone)]
pub(crate) struct EventTime {
    pub(crate) at: ZonedDateTime,
    /// Whether it is a date without a time. `at` is then the start of that day.
    pub(crate) is_day: bool,
    /// The length of a `PERIOD`.
    pub(crate) length: Option<SignedDuration>,
}

/// `zone` is for a time without an offset.
pub(crate) fn place(time: &PartialDateTime, zone: &TimeZone) -> Option<ZonedDateTime> {
    let [month, day, hour, minute, second] = [time.month, time.day, time.hour, time.minute, time.second]
        .map(|part| part.unwrap_or(0).cast_signed());
    let fixed = offset_seconds(time).and_then(|seconds| jiff::tz::Offset::from_seconds(seconds).ok());
    let zone = fixed.map_or_else(|| zone.clone(), TimeZone::fixed);
    DateTime::new(time.year?.cast_signed(), month, day, hour, minute, second, 0)
        .ok()?
        .to_zoned_datetime(zone)
        .ok()
}

/// Returns how far the clock at `start` advances until `end`. With it, a night shift ends at its usual time when the clocks change.
pub(crate) fn clock_distance(start: &ZonedDateTime, end: &ZonedDateTime) -> SignedDuration {
    start.time_zone().to_datetime(end.timestamp()).duration_since(start.datetime())
}

/// The inverse of [`clock_distance`].
pub(crate) fn advance_clock(start: &ZonedDateTime, distance: SignedDuration) -> Result<ZonedDateTime, Flaw> {
    if distance.is_zero() {
        return Ok(start.clone());
    }
    start
        .datetime()
        .saturating_add(distance)
        .to_zoned_datetime(start.time_zone().clone())
        .map_err(|_| Flaw::InvalidDate)
}

fn read_value(value: &ICalendarValue, zone: &TimeZone) -> Option<EventTime> {
    let (start, length) = match value {
        ICalendarValue::Period(ICalendarPeriod::Range { start, end }) => {
            (start, Some(clock_distance(&place(start, zone)?, &place(end, zone)?)))
        }
        ICalendarValue::Period(ICalendarPeriod::Duration { start, duration }) => {
            (start, Some(SignedDuration::from_secs(duration.as_seconds())))
        }
        other => (other.as_partial_date_time()?, None),
    };
    Some(EventTime { at: place(start, zone)?, is_day: !start.has_time(), length })
}

impl Calendar {
    /// Returns the values of all properties with a name. `default` is for those without a zone.
    pub(crate) fn times(
        &self,
        event: &ICalendarComponent,
        name: &Property,
        default: &TimeZone,
    ) -> Result<Vec<EventTime>, Flaw> {
        let values =
            event.properties(name).flat_map(|entry| entry.values.iter().map(move |value| (entry, value)));
        values
            .filter(|(_, value)| value.as_text() != Some(""))
            .map(|(entry, value)| self.time(entry, value, default))
            .collect()
    }

    fn time(
        &self,
        entry: &ICalendarEntry,
        value: &ICalendarValue,
        default: &TimeZone,
    ) -> Result<EventTime, Flaw> {
        let time = read_value(value, default).ok_or(Flaw::InvalidDate)?;
        // A day is the same in every zone.
        let Some(id) = entry.tz_id().filter(|_| !time.is_day) else { return Ok(time) };

        match self.known_zone(id) {
            Some(zone) => read_value(value, &zone).ok_or(Flaw::InvalidDate),
            // Exchange writes "Customized Time Zone".
            None if self.has_offsets_of(id, &time.at) => Ok(time),
            None => Err(Flaw::UnknownZone),
        }
    }
}
