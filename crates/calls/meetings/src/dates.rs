//! Moving and cancelling single dates of a series.

use alphorn_model::meeting::{DateException, Meeting, Recurrence};
use alphorn_model::{Refusal, TimestampMs};
use jiff::civil::Date;
use schemars::JsonSchema;
use serde::Serialize;

use crate::schedule::{Times, expected, milliseconds, parse_start};

const EXCEPTIONS_MAX: usize = 100;

/// Each coming date that was moved is a further e-mail to a new invitee.
const MOVED_DATES_MAX: usize = 10;

const LOCAL: &str = "%Y-%m-%dT%H:%M";

/// A date of a series.
#[derive(Serialize, JsonSchema)]
pub(crate) struct SeriesDate {
    /// The day that the schedule has for it.
    day: String,
    /// Its start in the time zone. Null if it is cancelled.
    start: Option<String>,
    /// Whether it was moved or cancelled.
    is_exception: bool,
}

pub(crate) fn coming_dates(meeting: &Meeting, now: TimestampMs) -> Result<Vec<SeriesDate>, Refusal> {
    let Some(times) = series(meeting)? else { return Ok(Vec::new()) };
    let date = |day: Date| SeriesDate {
        day: day.to_string(),
        start: times.start_of(day).map(|start| start.strftime(LOCAL).to_string()),
        is_exception: times.exceptions.contains_key(&day),
    };
    Ok(times.coming_days(now).map(date).collect())
}

fn series(meeting: &Meeting) -> Result<Option<Times>, Refusal> {
    Ok(Times::of_meeting(meeting)?.filter(|times| times.recurrence != Recurrence::Once))
}

/// Returns the coming days whose date was moved.
pub(crate) fn moved_days(times: &Times, now: TimestampMs) -> impl Iterator<Item = Date> {
    times.coming_days(now).filter(|day| matches!(times.exceptions.get(day), Some(Some(_))))
}

/// Returns the exceptions of a meeting after a change of one date.
pub(crate) fn exceptions_with(
    meeting: &Meeting,
    change: &DateException,
    now: TimestampMs,
) -> Result<Vec<DateException>, Refusal> {
    let mut times = series(meeting)?.ok_or_else(|| Refusal::invalid_param("this meeting is not a series"))?;
    let day = times.coming_days(now).find(|day| day.to_string() == change.day);
    let day = day.ok_or_else(|| expected("a coming day of the series, such as 2027-01-04"))?;
    match change.start.as_deref().map(parse_start).transpose()? {
        Some(start) if start == times.usual_start(day) => times.exceptions.remove(&day),
        start => times.exceptions.insert(day, start),
    };
    if let Some(start) = times.start_of(day) {
        // Outlook refuses a date that passes another one, or shares its day.
        let keeps_order = times.days().filter(|other| *other != day).all(|other| {
            let moved = times.exceptions.get(&other).copied().flatten().map_or(other, |start| start.date());
            [other, moved].iter().all(|date| date.cmp(&start.date()) == other.cmp(&day))
        });
        if !keeps_order || start.date().duration_since(day).as_hours().abs() > 6 * 24 {
            return Err(expected(
                "a day between the previous and the next date, at most six days from the usual one",
            ));
        }
        if milliseconds(&times.end_of(&start)) <= now {
            return Err(Refusal::invalid_param("the date would be in the past"));
        }
    }
    if times.final_start().is_none() {
        return Err(Refusal::invalid_param("this is the only date: cancel the meeting instead"));
    }
    if times.exceptions.len() > EXCEPTIONS_MAX || moved_days(&times, now).count() > MOVED_DATES_MAX {
        return Err(expected(&format!(
            "at most {EXCEPTIONS_MAX} changed dates, and {MOVED_DATES_MAX} moved ones ahead"
        )));
    }
    let exceptions = times.exceptions.iter();
    Ok(exceptions
        .map(|(day, start)| DateException {
            day: day.to_string(),
            start: start.map(|start| start.strftime(LOCAL).to_string()),
        })
        .collect())
}

/// Returns the exceptions that outlast a change of the schedule. Calendars drop them all when the times of a series change.
pub(crate) fn remaining_exceptions(before: &Meeting, after: &Meeting) -> Result<Vec<DateException>, Refusal> {
    let Some((old, new)) = series(before)?.zip(series(after)?) else { return Ok(Vec::new()) };
    let pattern =
        |times: &Times| (times.start, times.first.time_zone().clone(), times.duration, times.recurrence);
    let remains = |exception: &&DateException| {
        pattern(&old) == pattern(&new) && exception.day <= new.last.date().to_string()
    };
    Ok(before.exceptions.iter().filter(remains).cloned().collect())
}

/// Returns the day if a change moves or cancels only its date. Calendars restore a date only with the whole series.
pub(crate) fn only_day(before: &Meeting, after: &Meeting) -> Option<String> {
    let DateException { day, .. } =
        after.exceptions.iter().find(|exception| !before.exceptions.contains(exception))?;
    (!before.exceptions.iter().any(|old| old.day == *day && old.start.is_none())).then(|| day.clone())
}
