//! Who is on duty when: a pure function of a rota's rules and the time. Nothing is stored that could drift.

use alphorn_model::{
    DAY_MS, Refusal, TimestampMs,
    rota::{Layer, Override, Period, Rota},
};
use jiff::{
    Timestamp,
    civil::{Date, DateTime, Time},
    tz::{AmbiguousOffset, TimeZone},
};
use schemars::JsonSchema;
use serde::Serialize;

/// A period in which the same people are on duty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Shift {
    /// When it is.
    pub period: Period,
    /// User ids. It is empty only if not even the fallback has an active account.
    pub people: Vec<String>,
    /// Whether neither a layer nor an override provides anybody, so that the fallback is on duty.
    pub gap: bool,
}

fn invalid(expected: &str) -> Refusal {
    Refusal::invalid_param(format!("expected {expected}"))
}

/// Parses a day.
pub fn parse_day(text: &str) -> Result<Date, Refusal> {
    let day =
        text.parse::<Date>().ok().filter(|day| (2000..2200).contains(&day.year()) && day.to_string() == text);
    day.ok_or_else(|| invalid("a day such as 2027-01-04"))
}

/// Parses a time of day.
pub fn parse_time(text: &str) -> Result<Time, Refusal> {
    let time = Time::strptime("%H:%M", text).ok().filter(|time| time.strftime("%H:%M").to_string() == text);
    time.ok_or_else(|| invalid("a time such as 08:00"))
}

fn timestamp(instant: TimestampMs) -> Timestamp {
    i64::try_from(instant).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok()).unwrap_or(Timestamp::MAX)
}

fn milliseconds(timestamp: Timestamp) -> TimestampMs {
    timestamp.as_millisecond().try_into().unwrap_or(0)
}

/// Formats an instant in UTC.
pub fn format_utc(instant: TimestampMs, pattern: &str) -> String {
    timestamp(instant).strftime(pattern).to_string()
}

/// A day and all following ones.
pub fn days_from(first: Date) -> impl Iterator<Item = Date> {
    std::iter::successors(Some(first), |day| day.tomorrow().ok())
}

/// A time zone from the database in the program, so that all nodes of one version agree.
pub struct Zone(pub TimeZone);

impl Zone {
    /// Looks a zone up.
    ///
    /// # Errors
    /// If the name is unknown.
    pub fn named(name: &str) -> Result<Self, Refusal> {
        // `Factory` is a placeholder in the database, which browsers refuse.
        let zone =
            TimeZone::get(name).ok().filter(|zone| zone.iana_name() == Some(name) && name != "Factory");
        zone.map(Self).ok_or_else(|| invalid("a time zone such as Europe/Zurich"))
    }

    /// The first instant at which clocks show a time or a later one: the first of two times when they are set back, and
    /// the moment of the change when they skip it.
    pub fn instant(&self, time: DateTime) -> TimestampMs {
        let candidates = self.0.to_ambiguous_timestamp(time);
        let is_skipped = matches!(candidates.offset(), AmbiguousOffset::Gap { .. });
        let earlier = candidates.earlier().unwrap_or(Timestamp::MAX);
        let change = if is_skipped { self.0.following(earlier).next() } else { None };
        milliseconds(change.map_or(earlier, |change| change.timestamp()))
    }

    /// Parses a time in this zone, or one with an offset.
    pub fn parse(&self, text: &str) -> Result<TimestampMs, Refusal> {
        let local = || DateTime::strptime("%Y-%m-%dT%H:%M", text).map(|time| self.instant(time));
        text.parse()
            .map(milliseconds)
            .or_else(|_| local())
            .map_err(|_| invalid("a time such as 2027-01-04T08:00"))
    }

    /// Returns the local date of an instant.
    pub fn day(&self, instant: TimestampMs) -> Date {
        self.0.to_datetime(timestamp(instant)).date()
    }

    /// Formats an instant as clocks in this zone show it.
    #[must_use]
    pub fn format(&self, instant: TimestampMs) -> String {
        self.0.to_datetime(timestamp(instant)).strftime("%Y-%m-%d %H:%M").to_string()
    }
}

/// The part of a period that is within another one.
pub fn clip(period: Period, within: Period) -> Option<Period> {
    let part = Period { start: period.start.max(within.start), end: period.end.min(within.end) };
    (part.start < part.end).then_some(part)
}

/// Appends a shift, or extends the last one if nothing changes.
fn extend(shifts: &mut Vec<Shift>, next: Shift) {
    match shifts.last_mut() {
        Some(last)
            if (last.period.end, &last.people, last.gap) == (next.period.start, &next.people, next.gap) =>
        {
            last.period.end = next.period.end;
        }
        _ => shifts.push(next),
    }
}

/// Returns the shifts of one layer within a period.
pub fn layer_shifts(zone: &Zone, layer: &Layer, within: Period) -> Result<Vec<Shift>, Refusal> {
    let (first, from, to) = (parse_day(&layer.first_day)?, parse_time(&layer.from)?, parse_time(&layer.to)?);
    let last = layer.last_day.as_deref().map(parse_day).transpose()?.unwrap_or(Date::MAX);
    // The margins cover shifts that start on the day before, and clocks that change across midnight.
    let start = first.max(zone.day(within.start.saturating_sub(3 * DAY_MS)));
    let last = last.min(zone.day(within.end.saturating_add(DAY_MS)));
    let has_shift =
        |day: &Date| layer.weekdays.contains(&day.weekday().to_monday_one_offset().unsigned_abs());
    let count = |days| days_from(first).take(days).filter(has_shift).count();
    let days_before = usize::try_from(start.duration_since(first).as_secs() / 86_400).unwrap_or(0);
    let shifts_before = days_before / 7 * count(7) + count(days_before % 7);

    let mut shifts = Vec::new();
    for (number, day) in
        (shifts_before..).zip(days_from(start).take_while(|day| *day <= last).filter(has_shift))
    {
        let end_day = if to > from { day } else { day.tomorrow().unwrap_or(day) };
        let period =
            Period { start: zone.instant(day.to_datetime(from)), end: zone.instant(end_day.to_datetime(to)) };
        let turn = number / usize::from(layer.shifts_per_turn.max(1));
        if let Some((period, person)) =
            clip(period, within).zip(layer.people.get(turn % layer.people.len().max(1)))
        {
            extend(&mut shifts, Shift { period, people: vec![person.clone()], gap: false });
        }
    }
    Ok(shifts)
}

/// A period in which no shift or override starts or ends.
struct Slot<'a> {
    period: Period,
    people: Vec<&'a str>,
    fallback: &'a str,
}

fn slots_in<'s, 'a>(slots: &'s mut [Slot<'a>], period: Period) -> impl Iterator<Item = &'s mut Slot<'a>> {
    let first = slots.partition_point(|slot| slot.period.start < period.start);
    slots.iter_mut().skip(first).take_while(move |slot| slot.period.start < period.end)
}

/// Returns the final shifts, which cover a period completely. People for whom `is_active` is false are left out.
///
/// # Errors
/// If the rota is invalid, or `is_active` fails.
pub fn final_shifts<E: From<Refusal>>(
    rota: &Rota,
    imported: Vec<Shift>,
    overrides: &[Override],
    within: Period,
    mut is_active: impl FnMut(&str) -> Result<bool, E>,
) -> Result<Vec<Shift>, E> {
    let (zone, mut planned) = (Zone::named(&rota.zone)?, imported);
    for layer in &rota.layers {
        planned.extend(layer_shifts(&zone, layer, within)?);
    }
    let periods = overrides.iter().filter_map(|change| clip(change.period, within));
    let periods =
        periods.chain(planned.iter().filter_map(|shift| clip(shift.period, within))).chain([within]);
    let mut bounds: Vec<_> = periods.flat_map(|period| [period.start, period.end]).collect();
    bounds.sort_unstable();
    bounds.dedup();
    let slot =
        |(&start, &end)| Slot { period: Period { start, end }, people: Vec::new(), fallback: &rota.fallback };
    let mut slots: Vec<_> = bounds.iter().zip(bounds.iter().skip(1)).map(slot).collect();
    for shift in &planned {
        slots_in(&mut slots, shift.period)
            .for_each(|slot| slot.people.extend(shift.people.iter().map(String::as_str)));
    }
    for Override { period, person, replaces, .. } in overrides {
        for slot in slots_in(&mut slots, *period) {
            let Some(replaced) = replaces.as_deref() else {
                slot.people = vec![person.as_str()];
                continue;
            };
            for user in slot.people.iter_mut().chain([&mut slot.fallback]).filter(|user| **user == replaced) {
                *user = person.as_str();
            }
        }
    }
    let mut shifts = Vec::new();
    for mut slot in slots {
        slot.people.sort_unstable();
        slot.people.dedup();
        let mut people: Vec<String> = Vec::new();
        for user in slot.people {
            if is_active(user)? {
                people.push(user.to_owned());
            }
        }
        let gap = people.is_empty();
        for user in [slot.fallback, rota.fallback.as_str()] {
            if people.is_empty() && is_active(user)? {
                people.push(user.to_owned());
            }
        }
        extend(&mut shifts, Shift { period: slot.period, people, gap });
    }
    Ok(shifts)
}

/// Returns the periods in which a person is on duty without a break.
pub fn periods_of(shifts: &[Shift], user: &str) -> Vec<Period> {
    let mut own = Vec::new();
    for shift in shifts.iter().filter(|shift| shift.people.iter().any(|person| person == user)) {
        extend(&mut own, Shift { period: shift.period, people: Vec::new(), gap: false });
    }
    own.into_iter().map(|shift| shift.period).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn in_zurich(time: &str) -> String {
        format_utc(Zone::named("Europe/Zurich").unwrap().parse(time).unwrap(), "%H:%M")
    }

    #[test]
    fn a_time_that_clocks_skip_is_the_moment_of_the_change() {
        assert_eq!(
            ["2027-03-28T01:30", "2027-03-28T02:30", "2027-03-28T03:30"].map(in_zurich),
            ["00:30", "01:00", "01:30"]
        );
    }

    #[test]
    fn a_time_that_clocks_show_twice_is_the_first() {
        assert_eq!(["2027-10-31T02:30", "2027-10-31T02:30+01:00"].map(in_zurich), ["00:30", "01:30"]);
    }

    #[test]
    fn days_times_and_zones_have_one_spelling() {
        assert!(parse_day("2028-02-29").is_ok() && parse_time("08:00").is_ok());
        for day in ["2027-02-29", "20270104", "1999-12-31", "2027-01-04T08:00"] {
            assert!(parse_day(day).is_err(), "{day}");
        }
        for time in ["8:00", "24:00", "08:00:00"] {
            assert!(parse_time(time).is_err(), "{time}");
        }
        for zone in ["europe/zurich", "Factory", ""] {
            assert!(Zone::named(zone).is_err(), "{zone}");
        }
    }
}
