//! A calendar with one event for each shift.

use std::collections::{BTreeSet, HashMap};

use alphorn_calendar::{Calendar, Occurrence};
use alphorn_model::{Refusal, rota::Period};
use jiff::{Timestamp, ToSpan as _, civil::Date};

use crate::codes::is_known_code;
use crate::hours::Timing;
use crate::people::People;
use crate::reading::{Context, Days, Reading, milliseconds};

const SERIES_DAYS_MAX: i32 = 400;

/// Returns the people in a title such as "Night: Anna Meier", and the rest as its code.
fn split_title(people: &People, title: &str, attendees: &[&str]) -> (Vec<String>, String) {
    let title =
        title.replace(char::is_control, " ").replace(" - ", "|").replace(" – ", "|").replace(": ", "|");
    let (mut names, mut rest) = (Vec::new(), Vec::new());
    for part in title.split(['|', '(', ')', '[', ']']).map(str::trim).filter(|part| !part.is_empty()) {
        let (listed, words) = (people.split(part), part.split_whitespace().collect::<Vec<_>>());
        let halves = (1..words.len()).map(|at| (words[..at].join(" "), words[at..].join(" ")));
        let mut halves = halves.flat_map(|(one, other)| [(one.clone(), other.clone()), (other, one)]);
        if listed.iter().any(|name| people.is_whole_name(name))
            || (people.score(part) > 0 && !is_known_code(part))
        {
            names.extend(listed.into_iter().map(str::to_owned));
        } else if let Some((name, code)) = halves.find(|(name, code)| {
            (name.contains(' ') && people.is_whole_name(name))
                || (is_known_code(code) && !code.contains(' ') && people.score(name) > 0)
        }) {
            // Only the planner knows who is on duty in "Anna Meier for Ben Roth".
            if code.contains(' ') && !people.mentioned(&code).is_empty() {
                names.push(part.to_owned());
            } else {
                names.push(name);
                rest.push(code);
            }
        } else {
            rest.push(part.to_owned());
        }
    }
    // An address tells namesakes apart, but a title says who of several attendees is on duty.
    let is_named = |address: &&&str| {
        names.is_empty()
            || names
                .iter()
                .flat_map(|name| people.candidates(name))
                .any(|person| person.email.eq_ignore_ascii_case(address))
    };
    let addresses: Vec<_> = attendees.iter().filter(is_named).map(|address| (*address).to_owned()).collect();
    if addresses.len() == names.len() || names.is_empty() {
        names = addresses;
    }
    if names.is_empty() {
        let unknown = rest.iter().rposition(|part| !is_known_code(&Timing::parse(part).words));
        names.push(if let Some(at) = unknown { rest.remove(at) } else { rest.join(" ") });
    }
    (names, rest.join(" "))
}

/// Names an event that cannot be read, unless it is long over. Without `last`, it can be on any later day.
fn name_odd(
    context: &Context,
    reading: &mut Reading,
    (title, description): (&str, String),
    first: Option<Date>,
    last: Option<Date>,
) {
    const LENGTH_DAYS_MAX: i32 = 7;
    let (start, end) = context.horizon().into_inner();
    if last.is_none_or(|last| last.saturating_add(LENGTH_DAYS_MAX.days()) >= context.today) {
        reading.skip(&description);
        // A single event may have replaced anybody's shift on its day.
        let title = if last.is_some() { "" } else { title };
        reading.doubt(
            context,
            description,
            title,
            context.whole_days(first.unwrap_or(start), last.unwrap_or(end)),
        );
    }
}

pub(crate) fn read(context: &Context, text: &str, reading: &mut Reading) -> Result<(), Refusal> {
    let calendar = Calendar::parse(text).map_err(|error| Refusal::invalid_param(error.to_string()))?;
    let zone = &context.zone;
    let until = zone
        .to_timestamp(context.today.saturating_add(SERIES_DAYS_MAX.days()).into())
        .unwrap_or(Timestamp::MIN);
    let schedule = calendar.schedule(zone, until);
    for odd in &schedule.odd_events {
        name_odd(context, reading, (odd.summary, odd.to_string()), odd.day, odd.day.filter(|_| !odd.repeats));
    }

    let first_entry = reading.entries.len();
    let mut titles = HashMap::new();
    for Occurrence { summary, attendees, start, end, is_all_day } in schedule.occurrences {
        let title = titles.entry((format!("{summary:.200}"), attendees));
        let (names, code) =
            title.or_insert_with_key(|(title, attendees)| split_title(&context.people, title, attendees));
        let [first, last] = [start, end].map(|time| zone.to_datetime(time).date());
        if end <= start && !is_all_day {
            let description = format!("the event \"{summary:.80}\" on {first} has no length");
            name_odd(context, reading, (summary, description), Some(first), Some(first));
            continue;
        }
        for name in names.iter() {
            if is_all_day {
                reading.add_days(
                    context,
                    (name, code),
                    Days::between(first, last.saturating_sub(1.day())),
                )?;
            } else {
                reading.add_period(
                    context,
                    (name, code),
                    first,
                    Period { start: milliseconds(start), end: milliseconds(end) },
                )?;
            }
        }
    }

    // The export of a month includes the night shift of the day before, but not its other shifts.
    let spans = reading.entries[first_entry..].iter().map(|entry| {
        let day = context.whole_days(entry.day, entry.day);
        Period { start: entry.periods.first().unwrap_or(&day).start, ..day }
    });
    let window =
        spans.reduce(|all, one| Period { start: all.start.min(one.start), end: all.end.max(one.end) });
    reading.windows.extend(window);
    // A cancelled event removes the shifts that start with it, also before or after all other events.
    let read = context.whole_days(*context.days().start(), *context.days().end());
    let cancelled = schedule.cancelled.iter().map(|start| milliseconds(*start));
    let outside: BTreeSet<_> = cancelled
        .filter(|start| read.contains(*start) && window.is_some_and(|window| !window.contains(*start)))
        .collect();
    reading.windows.extend(outside.into_iter().map(|start| {
        let day =
            zone.to_datetime(Timestamp::from_millisecond(start.cast_signed()).unwrap_or_default()).date();
        // An event for a whole day has the hours of its code.
        Some(context.whole_days(day, day)).filter(|whole| whole.start == start).unwrap_or(Period::at(start))
    }));
    Ok(())
}
