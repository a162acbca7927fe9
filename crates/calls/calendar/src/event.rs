//! One `VEVENT`, without regard to others with the same `UID`.

use std::collections::BTreeMap;

use calcard::icalendar::{
    ICalendarComponent, ICalendarEntry, ICalendarProperty as Property, ICalendarStatus, ICalendarValue,
};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};

use crate::file::{Calendar, text, value};
use crate::flaw::{Flaw, OddEvent};
use crate::rules::{self, Expander};
use crate::times::{EventTime, advance_clock, clock_distance, place};

const ATTENDEES_MAX: usize = 10;
const DAY: SignedDuration = SignedDuration::from_hours(24);

/// One date of an event.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Occurrence<'a> {
    /// The start.
    pub start: Timestamp,
    /// The end, which is the start if the event has none.
    pub end: Timestamp,
    /// Whether it has days instead of times.
    pub is_all_day: bool,
    /// The title.
    pub summary: &'a str,
    /// The addresses of the first ten attendees.
    pub attendees: Vec<&'a str>,
}

pub(crate) struct Event<'a> {
    pub(crate) component: &'a ICalendarComponent,
    pub(crate) start: EventTime,
    pub(crate) first: Occurrence<'a>,
    pub(crate) is_cancelled: bool,
    length: SignedDuration,
}

/// Returns the number of an event's revision.
pub(crate) fn sequence(component: &ICalendarComponent) -> i64 {
    value(component, &Property::Sequence).and_then(ICalendarValue::as_integer).unwrap_or(0)
}

pub(crate) fn is_cancelled(component: &ICalendarComponent) -> bool {
    component.status() == Some(&ICalendarStatus::Cancelled)
}

pub(crate) fn has_recurrence(component: &ICalendarComponent) -> bool {
    [Property::Rrule, Property::Rdate].iter().any(|name| component.property(name).is_some())
}

pub(crate) fn odd_event(component: &ICalendarComponent, flaw: Flaw) -> OddEvent<'_> {
    let start = value(component, &Property::Dtstart).and_then(ICalendarValue::as_partial_date_time);
    OddEvent {
        summary: text(component, &Property::Summary),
        day: start.and_then(|start| place(start, &TimeZone::UTC)).map(|start| start.date()),
        repeats: has_recurrence(component) || component.is_recurrence_override(),
        flaw,
    }
}

fn read_start(
    calendar: &Calendar,
    component: &ICalendarComponent,
    zone: &TimeZone,
) -> Result<EventTime, Flaw> {
    // The cancellation of one date may have nothing but that date.
    let name = if component.property(&Property::Dtstart).is_some() {
        Property::Dtstart
    } else {
        Property::RecurrenceId
    };
    let mut start = calendar.times(component, &name, zone)?.pop().ok_or(Flaw::NoStart)?;

    // A series that is written in UTC follows the clocks of the zone that its calendar declares.
    let written = value(component, &name).and_then(ICalendarValue::as_partial_date_time);
    if has_recurrence(component)
        && written.is_some_and(|time| time.has_time() && time.has_zone())
        && let Some(declared) = calendar.declared_zone().and_then(|id| calendar.known_zone(id))
    {
        start.at = start.at.timestamp().to_zoned_datetime(declared);
    }
    Ok(start)
}

impl<'a> Event<'a> {
    /// `zone` is for times without one.
    pub(crate) fn read(
        calendar: &Calendar,
        component: &'a ICalendarComponent,
        zone: &TimeZone,
    ) -> Result<Self, Flaw> {
        let start = read_start(calendar, component, zone)?;
        let end = calendar.times(component, &Property::Dtend, start.at.time_zone())?.pop();
        let mut end = match (end, value(component, &Property::Duration)) {
            (Some(end), _) => end.at,
            (None, Some(ICalendarValue::Duration(length))) => {
                advance_clock(&start.at, SignedDuration::from_secs(length.as_seconds()))?
            }
            (None, Some(_)) => return Err(Flaw::InvalidDate),
            (None, None) => start.at.clone(),
        };
        if end.timestamp() < start.at.timestamp() {
            return Err(Flaw::EndBeforeStart);
        }
        if start.is_day && clock_distance(&start.at, &end) < DAY {
            end = advance_clock(&start.at, DAY)?;
        }

        let attendees =
            component.properties(&Property::Attendee).filter_map(ICalendarEntry::calendar_address);
        let first = Occurrence {
            start: start.at.timestamp(),
            end: end.timestamp(),
            is_all_day: start.is_day,
            summary: text(component, &Property::Summary),
            attendees: attendees.take(ATTENDEES_MAX).collect(),
        };
        let length = clock_distance(&start.at, &end);
        Ok(Self { component, start, first, is_cancelled: is_cancelled(component), length })
    }

    /// Returns the event at another start.
    pub(crate) fn occurrence(&self, start: &EventTime) -> Result<Occurrence<'a>, Flaw> {
        if start.length.is_none() && start.at.timestamp() == self.first.start {
            return Ok(self.first.clone());
        }
        let length = start.length.unwrap_or(self.length);
        if length.is_negative() {
            return Err(Flaw::EndBeforeStart);
        }
        Ok(Occurrence {
            start: start.at.timestamp(),
            end: advance_clock(&start.at, length)?.timestamp(),
            is_all_day: self.start.is_day && start.length.is_none(),
            ..self.first.clone()
        })
    }

    /// Returns each start once, including those that `EXDATE` or an exception takes back.
    pub(crate) fn starts(
        &self,
        calendar: &Calendar,
        expander: &mut Expander,
    ) -> Result<Vec<EventTime>, Flaw> {
        let rules = rules::read(self.component, &Property::Rrule)?;
        let mut starts = Vec::new();
        if rules.is_empty() {
            starts.push(self.start.clone());
        }
        for rule in rules {
            let Some(dates) = expander.expand(rule, &self.start.at)? else { continue };
            // The start counts even if it does not fit the rule.
            starts.push(self.start.clone());
            starts.extend(dates.into_iter().map(|at| EventTime { at, ..self.start }));
        }
        for date in calendar.times(self.component, &Property::Rdate, self.start.at.time_zone())? {
            starts.push(self.added_start(date)?);
        }

        let mut starts: BTreeMap<_, _> =
            starts.into_iter().map(|start| (start.at.timestamp(), start)).collect();
        for rule in rules::read(self.component, &Property::Exrule)? {
            for date in expander.expand(rule, &self.start.at)?.unwrap_or_default() {
                starts.remove(&date.timestamp());
            }
        }
        Ok(starts.into_values().collect())
    }

    /// If either the event or its `RDATE` is a whole day, the latter only says on which day the event starts again.
    fn added_start(&self, date: EventTime) -> Result<EventTime, Flaw> {
        if date.is_day == self.start.is_day || date.length.is_some() {
            return Ok(date);
        }
        let days = date.at.date().duration_since(self.start.at.date());
        Ok(EventTime { at: advance_clock(&self.start.at, days)?, ..self.start })
    }
}
