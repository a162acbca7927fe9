//! Combines the events that share a `UID`.
//!
//! The *main* event has the rules. An *exception* names one of its dates with `RECURRENCE-ID`, and replaces or cancels it; with
//! `RANGE` also all later ones. Rules that were copied into an exception do not count.
//!
//! Of several revisions, the highest `SEQUENCE` counts. Events with the same number all count, because some programs give one
//! `UID` to all their events. An exception that cannot be read replaces nothing.

use std::collections::{BTreeMap, HashSet};

use calcard::icalendar::{ICalendarComponent, ICalendarParameterName, ICalendarProperty as Property};
use jiff::civil::{Date, Time};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};

use crate::event::{Event, Occurrence, has_recurrence, is_cancelled, odd_event, sequence};
use crate::file::Calendar;
use crate::flaw::{Flaw, OddEvent};
use crate::rules::Expander;
use crate::times::{EventTime, advance_clock, clock_distance};

/// What `EXDATE` or `RECURRENCE-ID` refers to.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Slot {
    Day(Date),
    Start(Timestamp),
}

impl Slot {
    fn named_by(time: &EventTime, main: &Event<'_>) -> Self {
        // Exchange names a whole day by its midnight, in the zone of the author.
        if time.is_day || (main.start.is_day && time.at.time() == Time::MIN) {
            Self::Day(time.at.date())
        } else {
            Self::Start(time.at.timestamp())
        }
    }

    /// Returns both ways to refer to a start.
    fn all_of(start: &EventTime) -> [Self; 2] {
        [Self::Day(start.at.date()), Self::Start(start.at.timestamp())]
    }
}

struct Exception<'a> {
    event: Event<'a>,
    /// The start that it replaces.
    original: EventTime,
    sequence: i64,
}

/// The newest exceptions for each date.
type Exceptions<'a> = BTreeMap<Slot, Vec<Exception<'a>>>;

/// The exceptions that also apply to later dates, by their original start, and how far they move them.
type LastingChanges<'a, 'e> = BTreeMap<Timestamp, (&'e Event<'a>, SignedDuration)>;

fn lasting_changes<'a, 'e>(exceptions: &'e Exceptions<'a>) -> LastingChanges<'a, 'e> {
    let mut changes = LastingChanges::new();
    for Exception { event, original, .. } in exceptions.values().flatten() {
        let id = event.component.property(&Property::RecurrenceId);
        if id.is_some_and(|id| id.has_parameter(&ICalendarParameterName::Range)) {
            let distance = if event.start.is_day {
                event.start.at.datetime().duration_since(original.at.datetime())
            } else {
                -clock_distance(&event.start.at, &original.at)
            };
            changes.insert(original.at.timestamp(), (event, distance));
        }
    }
    changes
}

/// The dates of one `UID`.
#[derive(Default)]
pub(crate) struct Series<'a> {
    pub(crate) occurrences: Vec<Occurrence<'a>>,
    pub(crate) odd_events: Vec<OddEvent<'a>>,
    pub(crate) cancelled: Vec<Timestamp>,
    /// Main events that are cancelled, or replaced by a newer revision.
    pub(crate) obsolete: Vec<Event<'a>>,
    /// The starts of the main events.
    planned: HashSet<Slot>,
    /// The starts that `EXDATE` takes back.
    excluded: HashSet<Slot>,
}

impl<'a> Series<'a> {
    /// `zone` is for times without one.
    pub(crate) fn read(
        calendar: &Calendar,
        components: Vec<&'a ICalendarComponent>,
        zone: &TimeZone,
        expander: &mut Expander,
    ) -> Self {
        let (exceptions, mains): (Vec<_>, Vec<_>) =
            components.into_iter().partition(|component| component.is_recurrence_override());
        let newest = mains.iter().copied().map(sequence).max();
        let mut series = Self::default();

        let mut current = Vec::new();
        for component in mains {
            let counts = Some(sequence(component)) == newest && !is_cancelled(component);
            match Event::read(calendar, component, zone) {
                Ok(event) if counts => current.push(event),
                Ok(event) => series.obsolete.push(event),
                Err(flaw) => series.odd_events.extend(counts.then(|| odd_event(component, flaw))),
            }
        }

        let exceptions = series.read_exceptions(calendar, &exceptions, current.first(), zone);
        let changes = lasting_changes(&exceptions);
        for main in &current {
            if let Err(flaw) = series.add_main(calendar, main, &exceptions, &changes, expander) {
                series.odd_events.push(odd_event(main.component, flaw));
            }
        }
        series.add_exceptions(exceptions, newest);

        series.occurrences.sort();
        series.occurrences.dedup();
        series
    }

    fn cancel(&mut self, date: &Occurrence<'_>) {
        self.cancelled.push(date.start);
    }

    fn read_exceptions(
        &mut self,
        calendar: &Calendar,
        components: &[&'a ICalendarComponent],
        main: Option<&Event<'a>>,
        zone: &TimeZone,
    ) -> Exceptions<'a> {
        let main_zone = main.map_or(zone, |main| main.start.at.time_zone());
        let read = |component| -> Result<Exception<'a>, Flaw> {
            let original = calendar
                .times(component, &Property::RecurrenceId, main_zone)?
                .pop()
                .ok_or(Flaw::InvalidDate)?;
            Ok(Exception {
                event: Event::read(calendar, component, zone)?,
                original,
                sequence: sequence(component),
            })
        };

        let mut exceptions = Exceptions::new();
        for &component in components {
            match read(component) {
                Ok(exception) => {
                    let slot = Slot::named_by(&exception.original, main.unwrap_or(&exception.event));
                    exceptions.entry(slot).or_default().push(exception);
                }
                Err(flaw) => self.odd_events.push(odd_event(component, flaw)),
            }
        }

        for revisions in exceptions.values_mut() {
            let newest = revisions.iter().map(|revision| revision.sequence).max();
            for older in revisions.extract_if(.., |revision| Some(revision.sequence) < newest) {
                self.cancel(&older.event.first);
            }
        }
        exceptions
    }

    fn add_main(
        &mut self,
        calendar: &Calendar,
        main: &Event<'a>,
        exceptions: &Exceptions<'a>,
        changes: &LastingChanges<'a, '_>,
        expander: &mut Expander,
    ) -> Result<(), Flaw> {
        let excluded = calendar.times(main.component, &Property::Exdate, main.start.at.time_zone())?;
        let excluded: HashSet<_> = excluded.iter().map(|time| Slot::named_by(time, main)).collect();

        let mut occurrences = Vec::new();
        for start in main.starts(calendar, expander)? {
            let (date, slots) = (main.occurrence(&start)?, Slot::all_of(&start));
            self.planned.extend(slots);
            if slots.iter().any(|slot| excluded.contains(slot)) {
                self.excluded.extend(slots);
                self.cancel(&date);
            } else if slots.iter().any(|slot| exceptions.contains_key(slot)) {
                self.cancel(&date);
            } else if let Some((_, &(changed, distance))) = changes.range(..date.start).next_back() {
                self.cancel(&date);
                if !changed.is_cancelled {
                    occurrences.push(
                        changed
                            .occurrence(&EventTime { at: advance_clock(&start.at, distance)?, ..start })?,
                    );
                }
            } else {
                occurrences.push(date);
            }
        }

        self.excluded.extend(excluded);
        self.occurrences.extend(occurrences);
        Ok(())
    }

    fn add_exceptions(&mut self, exceptions: Exceptions<'a>, main_sequence: Option<i64>) {
        for (slot, revisions) in exceptions {
            for Exception { event, sequence, .. } in revisions {
                // An older copy of the whole series, for a date that the series no longer has.
                let is_left_over = has_recurrence(event.component)
                    && Some(sequence) < main_sequence
                    && !self.planned.contains(&slot);
                if event.is_cancelled || is_left_over || self.excluded.contains(&slot) {
                    self.cancel(&event.first);
                } else {
                    self.occurrences.push(event.first);
                }
            }
        }
    }
}
