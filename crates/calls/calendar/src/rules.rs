//! Expands recurrence rules. `calcard` gets each rule alone and without a zone, because it pairs exceptions with their series
//! by `SEQUENCE` instead of `UID`, and refuses times that the clocks repeat.

use calcard::common::{CalendarScale, PartialDateTime, timezone::Tz};
use calcard::icalendar::{
    ICalendar, ICalendarComponent, ICalendarComponentType, ICalendarFrequency, ICalendarProperty as Property,
    ICalendarRecurrenceRule as Rule, ICalendarSkip, ICalendarValue,
};
use jiff::{Timestamp, ToSpan as _, ZonedDateTime};

use crate::flaw::Flaw;
use crate::times::place;

/// Most dates that the rules of a calendar can result in, including past ones.
const DATES_MAX: usize = 300_000;

/// Most dates of one rule, so that it leaves some for the others.
const RULE_DATES_MAX: usize = 100_000;

/// The cost of a rule that never applies, which the library finds out by trying.
const BARREN_RULE_DATES: usize = 30_000;

/// Returns the rules in all properties with a name.
pub(crate) fn read<'a>(event: &'a ICalendarComponent, name: &Property) -> Result<Vec<&'a Rule>, Flaw> {
    let values = event.entries.iter().filter(|entry| entry.name == *name).flat_map(|entry| &entry.values);
    values.filter(|value| value.as_text() != Some("")).map(check).collect()
}

fn check(value: &ICalendarValue) -> Result<&Rule, Flaw> {
    let ICalendarValue::RecurrenceRule(rule) = value else { return Err(Flaw::InvalidRule) };
    // The library reads these parts of RFC 7529, but does not apply them.
    if !matches!(
        (&rule.rscale, &rule.skip),
        (None | Some(CalendarScale::Gregorian), None | Some(ICalendarSkip::Omit))
    ) {
        return Err(Flaw::InvalidRule);
    }
    if rule.freq > ICalendarFrequency::Hourly || rule.byminute.len() > 1 || rule.bysecond.len() > 1 {
        return Err(Flaw::TooFrequent);
    }
    Ok(rule)
}

fn floating(time: &ZonedDateTime) -> PartialDateTime {
    PartialDateTime::from_naive_timestamp(time.timestamp().as_second() + i64::from(time.offset().seconds()))
}

/// Expands the rules of one calendar, within the limits.
pub(crate) struct Expander {
    until: Timestamp,
    dates_left: usize,
}

impl Expander {
    pub(crate) fn new(until: Timestamp) -> Self {
        Self { until, dates_left: DATES_MAX }
    }

    /// Returns the starts that a rule results in, or `None` if it ends before `start`.
    pub(crate) fn expand(
        &mut self,
        rule: &Rule,
        start: &ZonedDateTime,
    ) -> Result<Option<Vec<ZonedDateTime>>, Flaw> {
        let (zone, end) = (start.time_zone(), self.end_of(rule, start)?);
        if end < start.timestamp() {
            return Ok(None);
        }
        let dates_max = self.dates_left.min(RULE_DATES_MAX);
        if dates_max == 0 {
            return Err(Flaw::TooManyDates);
        }

        let until = Some(floating(&end.to_zoned_datetime(zone.clone())));
        let mut event = ICalendarComponent::new(ICalendarComponentType::VEvent);
        event.add_property(Property::Dtstart, floating(start));
        event.add_property(Property::Rrule, Rule { until, ..rule.clone() });
        let dates = ICalendar { components: vec![event] }.expand_dates(Tz::Floating, dates_max + 1);
        if !dates.errors.is_empty() {
            return Err(Flaw::InvalidRule);
        }

        let cost = if dates.events.is_empty() { BARREN_RULE_DATES } else { dates.events.len() };
        self.dates_left = self.dates_left.saturating_sub(cost);
        if cost > dates_max {
            return Err(Flaw::TooManyDates);
        }

        let starts =
            dates.events.iter().map(|date| PartialDateTime::from_naive_timestamp(date.start.timestamp()));
        Ok(Some(starts.filter_map(|start| place(&start, zone)).collect()))
    }

    fn end_of(&self, rule: &Rule, start: &ZonedDateTime) -> Result<Timestamp, Flaw> {
        let Some(until) = &rule.until else { return Ok(self.until) };
        // Programs write the end of the year 9999 for "never", which is beyond the last timestamp.
        if until.year >= Some(jiff::civil::Date::MAX.year().cast_unsigned()) {
            return Ok(self.until);
        }

        let last = place(until, start.time_zone()).ok_or(Flaw::InvalidRule)?;
        let last =
            if until.has_time() { last } else { last.saturating_add(1.day()).saturating_sub(1.second()) };
        Ok(self.until.min(last.timestamp()))
    }
}
