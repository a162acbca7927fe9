//! The syntax of a file, and the time zones that it names.

use std::collections::HashMap;

use calcard::common::{PartialDateTime, timezone::Tz};
use calcard::icalendar::{ICalendarComponent, ICalendarEntry, ICalendarProperty as Property, ICalendarValue};
use calcard::{Entry, Parser};
use jiff::tz::TimeZone;
use jiff::{ToSpan as _, ZonedDateTime};

/// The parts of a rule in RFC 5545 and RFC 7529.
const RULE_PARTS: &str = "FREQ UNTIL COUNT INTERVAL BYSECOND BYMINUTE BYHOUR BYDAY BYMONTHDAY BYYEARDAY \
    BYWEEKNO BYMONTH BYSETPOS WKST RSCALE SKIP";

/// Why a calendar cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum CalendarError {
    /// It is something else, or it was cut off.
    #[error("expected a whole calendar, from BEGIN:VCALENDAR to END:VCALENDAR")]
    Syntax,
}

/// The components of a file.
pub struct Calendar {
    components: Vec<ICalendarComponent>,
    /// The zones that it defines: their name in the database if that is known, and their offsets in seconds.
    zones: HashMap<String, (Option<Tz>, Vec<i32>)>,
}

pub(crate) fn value<'a>(component: &'a ICalendarComponent, name: &Property) -> Option<&'a ICalendarValue> {
    component.property(name)?.values.first()
}

pub(crate) fn text<'a>(component: &'a ICalendarComponent, name: &Property) -> &'a str {
    value(component, name).and_then(ICalendarValue::as_text).unwrap_or_default()
}

pub(crate) fn offset_seconds(time: &PartialDateTime) -> Option<i32> {
    let minutes = i32::from(time.tz_hour?) * 60 + i32::from(time.tz_minute.unwrap_or(0));
    Some(minutes * if time.tz_minus { -60 } else { 60 })
}

/// Rewrites a line with a rule, so that `calcard` does not misread it.
fn normalise_rule(line: &str) -> Option<String> {
    let (_, rule) = line.split_once(':').filter(|(name, _)| name.eq_ignore_ascii_case("RRULE"))?;
    let rule = rule.to_ascii_uppercase();

    // Some programs write `COUNT=-1` for a rule without a count. The library would drop the sign.
    let has_effect =
        |part: &&str| !(part.is_empty() || part.starts_with("X-") || part.starts_with("COUNT=-"));
    let parts: Vec<_> = rule.split(';').map(str::trim).filter(has_effect).collect();

    // It would also skip a mistyped part, such as the end of the series.
    let is_known = |part: &&str| {
        part.split_once('=').is_some_and(|(name, _)| RULE_PARTS.split(' ').any(|known| known == name))
    };
    let rule = if parts.iter().all(is_known) { parts.join(";") } else { "FREQ=INVALID".to_owned() };
    Some(format!("RRULE:{rule}"))
}

/// Returns a file with one property on each line, whatever its line ends are.
fn normalise(file: &str) -> String {
    let lines =
        file.trim_start_matches('\u{feff}').trim().split(['\r', '\n']).filter(|line| !line.is_empty());
    let unfolded: String = lines
        .flat_map(|line| line.strip_prefix([' ', '\t']).map_or(["\n", line], |rest| ["", rest]))
        .collect();

    let mut normal = String::with_capacity(unfolded.len());
    for line in unfolded.trim_start().lines() {
        normal.push_str(normalise_rule(line).as_deref().unwrap_or(line));
        normal.push('\n');
    }
    normal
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
        let file = normalise(file);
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

    pub(crate) fn events(&self) -> impl Iterator<Item = &ICalendarComponent> {
        self.components.iter().filter(|component| component.component_type.is_event())
    }

    pub(crate) fn known_zone(&self, id: &str) -> Option<TimeZone> {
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
        let declared = self.declared_zone()?;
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

    pub(crate) fn declared_zone(&self) -> Option<&str> {
        Some(text(self.components.first()?, &Property::Other("X-WR-TIMEZONE".to_owned())))
    }

    /// Returns true if the file defines the zone `id` with the offsets that the zone of `time` has in summer and winter.
    pub(crate) fn has_offsets_of(&self, id: &str, time: &ZonedDateTime) -> bool {
        let seasons = [time.offset(), time.saturating_add(6.months()).offset()];
        self.zones
            .get(id)
            .is_some_and(|(_, offsets)| seasons.iter().all(|offset| offsets.contains(&offset.seconds())))
    }
}
