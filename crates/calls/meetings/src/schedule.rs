//! The times of a meeting. A series keeps its time of day when the clocks change.

use alphorn_model::meeting::{Meeting, MeetingSchedule, Recurrence};
use alphorn_model::{Refusal, TimestampMs};
use jiff::civil::{Date, DateTime, Weekday};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp, ToSpan as _, ZonedDateTime};
use schemars::JsonSchema;
use serde::Serialize;

const MINUTES_MAX: u16 = 24 * 60;

/// A valid schedule.
pub(crate) struct Times {
    pub(crate) first: ZonedDateTime,
    pub(crate) last: ZonedDateTime,
    /// The first start as it was entered, which differs from `first` if the clocks skip it.
    pub(crate) start: DateTime,
    pub(crate) duration: SignedDuration,
    pub(crate) recurrence: Recurrence,
}

fn expected(what: &str) -> Refusal {
    Refusal::invalid_param(format!("expected {what}"))
}

pub(crate) fn milliseconds(time: &ZonedDateTime) -> TimestampMs {
    time.timestamp().as_millisecond().try_into().unwrap_or(0)
}

pub(crate) fn timestamp(ms: TimestampMs) -> Timestamp {
    i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok()).unwrap_or(Timestamp::MAX)
}

/// Returns the days of a series up to and including `last`.
fn days(first: Date, last: Date, recurrence: Recurrence) -> impl Iterator<Item = Date> {
    first.series(1.day()).take_while(move |day| *day <= last).filter(move |day| match recurrence {
        Recurrence::Once | Recurrence::Daily => true,
        Recurrence::Weekdays => !matches!(day.weekday(), Weekday::Saturday | Weekday::Sunday),
        Recurrence::Weekly => day.weekday() == first.weekday(),
    })
}

impl Times {
    pub(crate) fn of(schedule: &MeetingSchedule) -> Result<Self, Refusal> {
        let MeetingSchedule { start, zone, minutes, recurrence, until } = schedule;
        // An offset would be ignored.
        let has_offset = start.get(10..).is_some_and(|time| time.contains(['+', '-']));
        let start =
            start.trim().parse::<DateTime>().ok().filter(|start| (2000..2200).contains(&start.year()));
        let start = start
            .filter(|_| !has_offset)
            .ok_or_else(|| expected("a start such as 2027-01-04T09:00, without an offset"))?;
        let zone =
            TimeZone::get(zone).ok().filter(|zone| zone.iana_name().is_some_and(|name| name != "Factory"));
        let zone = zone.ok_or_else(|| expected("a time zone such as Europe/Zurich"))?;
        if !(1..=MINUTES_MAX).contains(minutes) {
            return Err(expected("a duration of 1 to 1440 minutes"));
        }
        let until = match until {
            _ if *recurrence == Recurrence::Once => start.date(),
            None => start.date().saturating_add(1.year()),
            Some(day) => day.trim().parse().map_err(|_| expected("a last day such as 2027-06-30"))?,
        };
        if until > start.date().saturating_add(2.years()) {
            return Err(expected("a series of at most two years"));
        }
        let days = || days(start.date(), until, *recurrence);
        let (first, last) =
            days().next().zip(days().last()).ok_or_else(|| expected("a last day after the start"))?;
        let at = |day: Date| {
            day.to_datetime(start.time())
                .to_zoned_datetime(zone.clone())
                .map_err(|error| Refusal::caused_by(&error))
        };
        Ok(Self {
            first: at(first)?,
            last: at(last)?,
            start: first.to_datetime(start.time()),
            duration: SignedDuration::from_mins((*minutes).into()),
            recurrence: *recurrence,
        })
    }

    pub(crate) fn end_of(&self, start: &ZonedDateTime) -> ZonedDateTime {
        start.saturating_add(self.duration)
    }

    /// Returns the start of the occurrence that is running or comes next.
    pub(crate) fn next(&self, now: TimestampMs) -> Option<ZonedDateTime> {
        let zone = self.first.time_zone();
        let since = timestamp(now).to_zoned_datetime(zone.clone()).date().saturating_sub(2.days());
        let days = days(self.start.date(), self.last.date(), self.recurrence).filter(|day| *day >= since);
        let mut starts =
            days.filter_map(|day| day.to_datetime(self.start.time()).to_zoned_datetime(zone.clone()).ok());
        starts.find(|start| milliseconds(&self.end_of(start)) > now)
    }
}

/// The time of a meeting that is running or comes next, in milliseconds since the Unix epoch.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Occurrence {
    start: TimestampMs,
    end: TimestampMs,
}

impl Occurrence {
    pub(crate) fn next(meeting: &Meeting, now: TimestampMs) -> Option<Self> {
        let times = Times::of(meeting.schedule.as_ref()?).ok()?;
        // The last one is returned until the link expires, because meetings overrun.
        let start = times.next(now).unwrap_or_else(|| times.last.clone());
        Some(Self { start: milliseconds(&start), end: milliseconds(&times.end_of(&start)) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn schedule(start: &str, recurrence: Recurrence, until: Option<&str>) -> MeetingSchedule {
        let (start, zone, until) = (start.to_owned(), "Europe/Zurich".to_owned(), until.map(str::to_owned));
        MeetingSchedule { start, zone, minutes: 30, recurrence, until }
    }

    #[test]
    fn a_series_keeps_its_local_time_and_ends() {
        let times =
            Times::of(&schedule("2027-03-20 09:00", Recurrence::Weekdays, Some("2027-03-30"))).unwrap();
        for (now, next) in [
            ("2027-01-01T00:00Z", Some("2027-03-22T08:00:00Z")),
            ("2027-03-26T08:29Z", Some("2027-03-26T08:00:00Z")),
            ("2027-03-26T08:30Z", Some("2027-03-29T07:00:00Z")),
            ("2027-03-30T07:30Z", None),
        ] {
            let now = now.parse::<Timestamp>().unwrap().as_millisecond().try_into().unwrap();
            assert_eq!(times.next(now).map(|start| start.timestamp().to_string()).as_deref(), next);
        }
    }

    #[test]
    fn impossible_schedules_name_what_was_expected() {
        for (schedule, words) in [
            (schedule("2027-02-30T09:00", Recurrence::Once, None), "a start"),
            (schedule("2027-02-03T09:00+05:00", Recurrence::Once, None), "offset"),
            (schedule("2027-02-03T09:00", Recurrence::Daily, Some("2027-02-02")), "after the start"),
            (schedule("2027-02-03T09:00", Recurrence::Daily, Some("2031-02-02")), "two years"),
        ] {
            assert!(Times::of(&schedule).err().unwrap().to_string().contains(words), "{words}");
        }
    }
}
