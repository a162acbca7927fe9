//! A calendar with one event for each shift.

use std::collections::HashMap;

use alphorn_calendar::{Calendar, Occurrence};
use alphorn_model::{Refusal, rota::Period};
use jiff::{Timestamp, ToSpan as _};

use crate::hours::split_hours;
use crate::people::People;
use crate::plan::is_known_code;
use crate::reading::{Context, Reading, milliseconds};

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
            names.push(name);
            rest.push(code);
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
        let unknown = rest.iter().rposition(|part| !is_known_code(&split_hours(part).0));
        names.push(if let Some(at) = unknown { rest.remove(at) } else { rest.join(" ") });
    }
    (names, rest.join(" "))
}

pub(crate) fn read(context: &Context, text: &str) -> Result<Reading, Refusal> {
    let invalid = |error: alphorn_calendar::CalendarError| Refusal::invalid_param(error.to_string());
    let (calendar, zone) = (Calendar::parse(text).map_err(invalid)?, &context.zone);
    let until = zone.to_timestamp(context.today.saturating_add(400.days()).into()).unwrap_or(Timestamp::MIN);
    let (mut reading, mut titles) = (Reading::default(), HashMap::new());
    for Occurrence { summary, attendees, start, end, is_all_day } in
        calendar.occurrences(zone, until).map_err(invalid)?
    {
        let title = titles.entry((format!("{summary:.200}"), attendees));
        let (names, code) =
            title.or_insert_with_key(|(title, attendees)| split_title(&context.people, title, attendees));
        let [first, last] = [start, end].map(|time| zone.to_datetime(time).date());
        for name in names.iter() {
            if is_all_day {
                reading.add_days(context, (name, code), first, last.saturating_sub(1.day()))?;
            } else if end > start {
                reading.add(
                    context,
                    (name, code),
                    first,
                    Some(Period { start: milliseconds(start), end: milliseconds(end) }),
                )?;
            } else if first >= context.today {
                reading.skip(&format!("{first}: {summary:.80}"));
            }
        }
    }
    // The export of a month includes the night shift of the day before, but not its other shifts.
    let starts = reading
        .entries
        .iter()
        .map(|entry| entry.periods.first().copied().unwrap_or_else(|| context.whole_day(entry.day)).start);
    reading
        .windows
        .extend(reading.span(context).zip(starts.min()).map(|(span, start)| Period { start, ..span }));
    Ok(reading)
}
