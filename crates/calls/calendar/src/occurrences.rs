//! Reads the dates of a calendar's events. `calcard` expands each rule alone and without a zone, because it pairs exceptions
//! with their series by `SEQUENCE` instead of `UID`, and refuses times that the clocks repeat.

use std::collections::{HashMap, HashSet};

use calcard::common::{PartialDateTime, timezone::Tz};
use calcard::icalendar::{
    ICalendar, ICalendarComponent, ICalendarComponentType, ICalendarEntry, ICalendarFrequency,
    ICalendarParameterName, ICalendarProperty as Property, ICalendarRecurrenceRule, ICalendarStatus,
    ICalendarValue,
};
use calcard::{Entry, Parser};
use jiff::civil::{DateTime, Time};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp, ToSpan as _, ZonedDateTime};

/// Most dates that the rules of a calendar can result in, including past ones.
const DATES_MAX: usize = 300_000;

/// The cost of a rule that never applies, which the library finds out by trying.
const BARREN_RULE_DATES: usize = 30_000;

/// Why a calendar cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum CalendarError {
    /// It is something else, or it was cut off.
    #[error("expected a whole calendar, from BEGIN:VCALENDAR to END:VCALENDAR")]
    Syntax,
    /// An event, named by its summary, has a flaw.
    #[error("the event \"{0:.80}\" {1}")]
    Event(String, &'static str),
}

/// One date of an event.
#[derive(Debug)]
pub struct Occurrence<'a> {
    /// The title.
    pub summary: &'a str,
    /// The addresses of the first ten attendees.
    pub attendees: Vec<&'a str>,
    /// The start.
    pub start: Timestamp,
    /// The end, which is the start if the event has none.
    pub end: Timestamp,
    /// Whether it has days instead of times.
    pub is_all_day: bool,
}

/// The components of a file.
pub struct Calendar {
    components: Vec<ICalendarComponent>,
    /// The zones that it defines: their name in the database if that is known, and their offsets in seconds.
    zones: HashMap<String, (Option<Tz>, Vec<i32>)>,
}

type Flaw = &'static str;

fn value<'a>(component: &'a ICalendarComponent, name: &Property) -> Option<&'a ICalendarValue> {
    component.property(name)?.values.first()
}

fn text<'a>(component: &'a ICalendarComponent, name: &Property) -> &'a str {
    value(component, name).and_then(ICalendarValue::as_text).unwrap_or_default()
}

fn offset_seconds(time: &PartialDateTime) -> Option<i32> {
    let minutes = i32::from(time.tz_hour?) * 60 + i32::from(time.tz_minute.unwrap_or(0));
    Some(minutes * if time.tz_minus { -60 } else { 60 })
}

fn place(time: &PartialDateTime, zone: &TimeZone) -> Option<ZonedDateTime> {
    let [month, day, hour, minute, second] = [time.month, time.day, time.hour, time.minute, time.second]
        .map(|part| part.unwrap_or(0).cast_signed());
    let fixed = offset_seconds(time).and_then(|seconds| jiff::tz::Offset::from_seconds(seconds).ok());
    let zone = fixed.map_or_else(|| zone.clone(), TimeZone::fixed);
    DateTime::new(time.year?.cast_signed(), month, day, hour, minute, second, 0)
        .ok()?
        .to_zoned_datetime(zone)
        .ok()
}

fn floating(time: &ZonedDateTime) -> PartialDateTime {
    PartialDateTime::from_naive_timestamp(time.timestamp().as_second() + i64::from(time.offset().seconds()))
}

/// Returns the starts that a rule results in.
fn expand(
    rule: &ICalendarRecurrenceRule,
    start: &ZonedDateTime,
    mut end: Timestamp,
    budget: &mut usize,
) -> Result<Vec<ZonedDateTime>, Flaw> {
    let zone = start.time_zone();
    if rule.freq > ICalendarFrequency::Hourly || rule.byminute.len() > 1 || rule.bysecond.len() > 1 {
        return Err("repeats more often than hourly");
    }
    if let Some(until) = &rule.until {
        let last = place(until, zone).ok_or("has an invalid UNTIL")?;
        end = end.min(
            if until.has_time() { last } else { last.saturating_add(1.day()).saturating_sub(1.second()) }
                .timestamp(),
        );
    }
    if end < start.timestamp() {
        return Ok(Vec::new());
    }
    let until = Some(floating(&end.to_zoned_datetime(zone.clone())));
    let mut event = ICalendarComponent::new(ICalendarComponentType::VEvent);
    event.add_property(Property::Dtstart, floating(start));
    event.add_property(Property::Rrule, ICalendarRecurrenceRule { until, ..rule.clone() });
    let dates = ICalendar { components: vec![event] }.expand_dates(Tz::Floating, *budget + 1);
    if !dates.errors.is_empty() {
        return Err("has an invalid RRULE");
    }
    let cost = if dates.events.is_empty() { BARREN_RULE_DATES } else { dates.events.len() };
    *budget = budget.checked_sub(cost).ok_or("takes the calendar beyond 300,000 dates")?;
    Ok(dates
        .events
        .iter()
        .filter_map(|date| place(&PartialDateTime::from_naive_timestamp(date.start.timestamp()), zone))
        .collect())
}

impl Calendar {
    /// Returns true if a text is meant to be a calendar.
    #[must_use]
    pub fn is_one(text: &str) -> bool {
        text.trim_start_matches('\u{feff}')
            .trim_start()
            .get(..15)
            .is_some_and(|start| start.eq_ignore_ascii_case("BEGIN:VCALENDAR"))
    }

    /// Parses a file with one or more calendars.
    ///
    /// # Errors
    /// If it is incomplete.
    pub fn parse(file: &str) -> Result<Self, CalendarError> {
        let lines =
            file.trim_start_matches('\u{feff}').trim().split(['\r', '\n']).filter(|line| !line.is_empty());
        let file: String = lines.flat_map(|line| [line, "\n"]).collect();
        if !Self::is_one(&file)
            || !file.lines().rev().take(3).any(|line| line.trim().eq_ignore_ascii_case("END:VCALENDAR"))
        {
            return Err(CalendarError::Syntax);
        }
        let (mut parser, mut components, mut zones) = (Parser::new(&file), Vec::new(), HashMap::new());
        loop {
            let calendar = match parser.entry() {
                Entry::ICalendar(calendar) => calendar,
                Entry::InvalidLine(_) if !components.is_empty() => continue,
                Entry::Eof => return Ok(Self { components, zones }),
                _ => return Err(CalendarError::Syntax),
            };
            for zone in calendar.timezones() {
                let offset = |id: &u32| {
                    offset_seconds(
                        value(calendar.component_by_id(*id)?, &Property::Tzoffsetto)?
                            .as_partial_date_time()?,
                    )
                };
                let offsets = zone.component_ids.iter().rev().take(2).filter_map(offset).collect();
                zones.insert(
                    text(zone, &Property::Tzid).to_owned(),
                    (zone.timezone().map(|(_, known)| known), offsets),
                );
            }
            components.extend(calendar.components);
        }
    }

    fn events(&self) -> impl Iterator<Item = &ICalendarComponent> {
        self.components.iter().filter(|component| component.component_type.is_event())
    }

    fn known_zone(&self, id: &str) -> Option<TimeZone> {
        let mapped = || {
            TimeZone::get(
                &self.zones.get(id).and_then(|(known, _)| *known).or_else(|| id.parse().ok())?.name()?,
            )
            .ok()
        };
        // Thunderbird and Evolution put their own path before the name.
        let suffix = || {
            id.strip_prefix('/').and_then(|path| {
                path.match_indices('/').take(4).find_map(|(at, _)| TimeZone::get(path.get(at + 1..)?).ok())
            })
        };
        TimeZone::get(id).ok().or_else(mapped).or_else(suffix)
    }

    /// The name of the zone that the calendar is written in, if it says so.
    #[must_use]
    pub fn zone_name(&self) -> Option<String> {
        let declared = text(self.components.first()?, &Property::Other("X-WR-TIMEZONE".to_owned()));
        let starts = || self.events().filter_map(|event| event.property(&Property::Dtstart));
        let is_utc = starts()
            .flat_map(|start| &start.values)
            .all(|time| time.as_partial_date_time().is_some_and(PartialDateTime::has_zone));
        let mut ids = [declared]
            .into_iter()
            .chain(starts().filter_map(ICalendarEntry::tz_id))
            .chain(is_utc.then_some("UTC"));
        ids.find_map(|id| Some(self.known_zone(id)?.iana_name()?.to_owned()))
    }

    /// Returns the times in all properties with a name.
    fn times(
        &self,
        event: &ICalendarComponent,
        name: &Property,
        default: &TimeZone,
    ) -> Result<Vec<ZonedDateTime>, Flaw> {
        let mut times = Vec::new();
        for entry in event.properties(name) {
            let known = entry.tz_id().and_then(|id| self.known_zone(id));
            for value in &entry.values {
                let time = value
                    .as_partial_date_time()
                    .and_then(|time| place(time, known.as_ref().unwrap_or(default)));
                let time = time.ok_or("has an invalid date, or a PERIOD, which is not supported")?;
                // Exchange writes "Customized Time Zone".
                let is_default = |id| {
                    self.zones.get(id).is_some_and(|(_, offsets)| {
                        [0, 6].into_iter().all(|months: i32| {
                            offsets.contains(&time.saturating_add(months.months()).offset().seconds())
                        })
                    })
                };
                if known.is_none() && !entry.tz_id().is_none_or(is_default) {
                    return Err(
                        "has an unknown time zone that does not match the chosen one: choose the zone of the calendar",
                    );
                }
                times.push(time);
            }
        }
        Ok(times)
    }

    /// Returns the dates of an event, whether or not other events replace them.
    fn dates<'a>(
        &self,
        event: &'a ICalendarComponent,
        zone: &TimeZone,
        until: Timestamp,
        budget: &mut usize,
    ) -> Result<Vec<Occurrence<'a>>, Flaw> {
        let first = self.times(event, &Property::Dtstart, zone)?.pop().ok_or("has no start")?;
        let is_day = |name| {
            value(event, name)
                .and_then(ICalendarValue::as_partial_date_time)
                .is_some_and(|time| !time.has_time())
        };
        let (zone, is_all_day) = (first.time_zone(), is_day(&Property::Dtstart));
        let end = self.times(event, &Property::Dtend, zone)?.pop();
        let duration = match (&end, value(event, &Property::Duration)) {
            (Some(end), _) => zone.to_datetime(end.timestamp()).duration_since(first.datetime()),
            (None, Some(ICalendarValue::Duration(duration))) => {
                SignedDuration::from_secs(duration.as_seconds())
            }
            _ => SignedDuration::ZERO,
        };
        let duration = if is_all_day { duration.max(SignedDuration::from_hours(24)) } else { duration };
        let mut starts = match value(event, &Property::Rrule) {
            Some(ICalendarValue::RecurrenceRule(rule)) => expand(rule, &first, until, budget)?,
            Some(other) if other.as_text() != Some("") => return Err("has an invalid RRULE"),
            _ => vec![first.clone()],
        };
        starts.extend(self.times(event, &Property::Rdate, zone)?);
        let excluded: HashSet<_> = self
            .times(event, &Property::Exdate, zone)?
            .iter()
            .map(|time| zone.to_datetime(time.timestamp()))
            .collect();
        let excludes_days = is_day(&Property::Exdate);
        starts.retain(|start| {
            !excluded.contains(&start.date().to_datetime(if excludes_days {
                Time::MIN
            } else {
                start.time()
            }))
        });
        let summary = text(event, &Property::Summary);
        let attendees: Vec<_> = event
            .properties(&Property::Attendee)
            .filter_map(ICalendarEntry::calendar_address)
            .take(10)
            .collect();
        // A night shift ends at its usual time when the clocks change.
        let occurrence = |start: ZonedDateTime| {
            let end = start
                .time_zone()
                .to_timestamp(start.datetime().saturating_add(duration))
                .map_err(|_| "has an invalid end")?;
            Ok(Occurrence {
                summary,
                attendees: attendees.clone(),
                start: start.timestamp(),
                end,
                is_all_day,
            })
        };
        starts.into_iter().map(occurrence).collect()
    }

    /// Returns all dates that are not cancelled; those of a series up to `until`. `zone` is for times without one.
    ///
    /// # Errors
    /// If the dates of an event are not certain.
    pub fn occurrences(
        &self,
        zone: &TimeZone,
        until: Timestamp,
    ) -> Result<Vec<Occurrence<'_>>, CalendarError> {
        let error = |event, flaw| CalendarError::Event(text(event, &Property::Summary).to_owned(), flaw);
        let (mut replaced, mut all, mut budget) = (HashSet::new(), Vec::new(), DATES_MAX);
        for event in self.events() {
            if event
                .property(&Property::RecurrenceId)
                .is_some_and(|id| id.has_parameter(&ICalendarParameterName::Range))
            {
                return Err(error(event, "changes all following dates (RANGE), which is not supported"));
            }
            let times =
                self.times(event, &Property::RecurrenceId, zone).map_err(|flaw| error(event, flaw))?;
            replaced.extend(times.iter().map(|time| (event.uid(), time.timestamp())));
        }
        for event in self.events().filter(|event| event.status() != Some(&ICalendarStatus::Cancelled)) {
            let dates = self.dates(event, zone, until, &mut budget).map_err(|flaw| error(event, flaw))?;
            let (is_exception, uid) = (event.is_recurrence_override(), event.uid());
            all.extend(
                dates.into_iter().filter(|date| is_exception || !replaced.contains(&(uid, date.start))),
            );
        }
        Ok(all)
    }
}
