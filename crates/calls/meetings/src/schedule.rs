//! The times of a meeting. A series keeps its time of day when the clocks change.

use std::collections::BTreeMap;

use alphorn_model::meeting::{DateException, Meeting, MeetingSchedule, Recurrence};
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
    /// The new starts of single dates; `None` for those that are cancelled.
    pub(crate) exceptions: BTreeMap<Date, Option<DateTime>>,
}

pub(crate) fn expected(what: &str) -> Refusal {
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

pub(crate) fn parse_start(start: &str) -> Result<DateTime, Refusal> {
    // An offset would be ignored.
    let has_offset = start.get(10..).is_some_and(|time| time.contains(['+', '-']));
    let start = start.trim().parse::<DateTime>().ok().filter(|start| (2000..2200).contains(&start.year()));
    start
        .filter(|_| !has_offset)
        .ok_or_else(|| expected("a start such as 2027-01-04T09:00, without an offset"))
}

impl Times {
    pub(crate) fn of(schedule: &MeetingSchedule) -> Result<Self, Refusal> {
        let MeetingSchedule { start, zone, minutes, recurrence, until } = schedule;
        let start = parse_start(start)?;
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
            exceptions: BTreeMap::new(),
        })
    }

    pub(crate) fn end_of(&self, start: &ZonedDateTime) -> ZonedDateTime {
        start.saturating_add(self.duration)
    }

    /// Returns the times of a meeting, with its exceptions.
    pub(crate) fn of_meeting(meeting: &Meeting) -> Result<Option<Self>, Refusal> {
        let Some(mut times) = meeting.schedule.as_ref().map(Self::of).transpose()? else { return Ok(None) };
        for DateException { day, start } in &meeting.exceptions {
            times.exceptions.insert(
                day.parse().map_err(|_| expected("a day"))?,
                start.as_deref().map(parse_start).transpose()?,
            );
        }
        Ok(Some(times))
    }

    /// The days that the schedule has.
    pub(crate) fn days(&self) -> impl Iterator<Item = Date> + use<> {
        days(self.start.date(), self.last.date(), self.recurrence)
    }

    pub(crate) fn usual_start(&self, day: Date) -> DateTime {
        day.to_datetime(self.start.time())
    }

    /// `None` if the date is cancelled.
    pub(crate) fn start_of(&self, day: Date) -> Option<ZonedDateTime> {
        let start = self.exceptions.get(&day).copied().unwrap_or(Some(self.usual_start(day)))?;
        start.to_zoned_datetime(self.first.time_zone().clone()).ok()
    }

    /// The days whose date is not over, including cancelled ones.
    pub(crate) fn coming_days(&self, now: TimestampMs) -> impl Iterator<Item = Date> {
        let today = self.first.time_zone().to_datetime(timestamp(now)).date();
        let since = today.saturating_sub(9.days());
        self.days().filter(move |day| {
            *day >= since
                && self.start_of(*day).map_or(*day >= today, |start| milliseconds(&self.end_of(&start)) > now)
        })
    }

    /// Returns the start of the occurrence that is running or comes next.
    pub(crate) fn next(&self, now: TimestampMs) -> Option<ZonedDateTime> {
        self.coming_days(now).find_map(|day| self.start_of(day))
    }

    /// Returns the start of the last occurrence that takes place.
    pub(crate) fn final_start(&self) -> Option<ZonedDateTime> {
        self.days().collect::<Vec<_>>().into_iter().rev().find_map(|day| self.start_of(day))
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
        let times = Times::of_meeting(meeting).ok()??;
        // The last one is returned until the link expires, because meetings overrun.
        let start = times.next(now).or_else(|| times.final_start())?;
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
