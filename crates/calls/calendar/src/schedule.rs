//! The dates of all events of a calendar.

#[cfg(test)]
mod tests;

use std::collections::{BTreeSet, HashMap};

use calcard::icalendar::ICalendarComponent;
use jiff::Timestamp;
use jiff::tz::TimeZone;

use crate::event::Occurrence;
use crate::file::Calendar;
use crate::flaw::OddEvent;
use crate::rules::Expander;
use crate::series::Series;

/// What a calendar says.
#[derive(Debug, Default)]
pub struct Schedule<'a> {
    /// The dates that take place.
    pub occurrences: Vec<Occurrence<'a>>,
    /// The events that are left out, because their dates are not certain.
    pub odd_events: Vec<OddEvent<'a>>,
    /// The starts of the dates that are cancelled, excluded, moved away, or part of an older revision, in ascending order.
    pub cancelled: Vec<Timestamp>,
}

impl Calendar {
    /// Returns all dates; those of a rule up to `until`. `zone` is for times without one.
    #[must_use]
    pub fn schedule(&self, zone: &TimeZone, until: Timestamp) -> Schedule<'_> {
        let (mut schedule, mut expander) = (Schedule::default(), Expander::new(until));
        let (mut cancelled, mut obsolete) = (BTreeSet::new(), Vec::new());
        for components in self.events_by_uid() {
            let series = Series::read(self, components, zone, &mut expander);
            // A series that is not fully understood is no reason to remove a shift.
            if series.odd_events.is_empty() {
                cancelled.extend(series.cancelled);
                obsolete.extend(series.obsolete);
            }
            schedule.occurrences.extend(series.occurrences);
            schedule.odd_events.extend(series.odd_events);
        }

        // These come last, so that they cannot use up the limit of the events that take place.
        let starts = obsolete.iter().filter_map(|event| event.starts(self, &mut expander).ok()).flatten();
        cancelled.extend(starts.map(|start| start.at.timestamp()));
        schedule.cancelled = cancelled.range(..=until).copied().collect();
        schedule
    }

    /// Keeps the order of the file. An event without a `UID` is alone.
    fn events_by_uid(&self) -> Vec<Vec<&ICalendarComponent>> {
        let (mut groups, mut positions) = (Vec::<Vec<_>>::new(), HashMap::new());
        for event in self.events() {
            let uid = event.uid().filter(|uid| !uid.is_empty());
            let position = uid.map(|uid| *positions.entry(uid).or_insert(groups.len()));
            match position.and_then(|position| groups.get_mut(position)) {
                Some(group) => group.push(event),
                None => groups.push(vec![event]),
            }
        }
        groups
    }
}
