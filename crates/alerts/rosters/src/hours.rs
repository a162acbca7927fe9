//! Times of day, as people write them.

use jiff::civil::Time;

/// A start and an end, which is on the next day unless it is later.
pub(crate) type Hours = (Time, Time);

fn digits(text: &str) -> (&str, &str) {
    text.split_at(text.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(text.len()))
}

/// Removes one of some words from the start of a text.
fn strip_word<'a>(text: &'a str, words: &[&str]) -> Option<&'a str> {
    words.iter().find_map(|word| {
        let (start, rest) = text.trim_start().split_at_checked(word.len())?;
        (start.eq_ignore_ascii_case(word) && !rest.starts_with(char::is_alphabetic)).then_some(rest)
    })
}

/// Reads `7`, `0730`, `7.30`, `7h30`, `07:30:00` or `7:30 pm` at the start of a text, and returns the rest too.
fn take_time(text: &str) -> Option<(Time, &str)> {
    let (first, mut rest) = digits(text.trim_start());
    let (hour, mut minute) =
        if matches!(first.len(), 3 | 4) { first.split_at(first.len() - 2) } else { (first, "0") };
    if let Some((minutes, after)) =
        rest.strip_prefix([':', '.', 'h']).map(digits).filter(|(minutes, _)| !minutes.is_empty())
    {
        (minute, rest) = (
            Some(minutes).filter(|minutes| minutes.len() == 2)?,
            after.strip_prefix(':').map_or(after, |seconds| digits(seconds).1),
        );
    }
    let (mut hour, minute) = (hour.parse::<i8>().ok()?, minute.parse().ok()?);
    for (words, added) in [(["am", "a.m."], 0), (["pm", "p.m."], 12)] {
        if let Some(after) = strip_word(rest, &words) {
            (hour, rest) = (hour % 12 + added, after);
        }
    }
    Some((
        Time::new(if hour == 24 { 0 } else { hour }, minute, 0, 0).ok()?,
        strip_word(rest, &["uhr", "h"]).unwrap_or(rest),
    ))
}

pub(crate) fn parse_time(text: &str) -> Option<Time> {
    take_time(text).filter(|(_, rest)| rest.is_empty()).map(|(time, _)| time)
}

fn take_hours(text: &str) -> Option<(Hours, &str)> {
    let (from, rest) = take_time(text)?;
    let (to, rest) = take_time(strip_word(rest, &["-", "–", "—", "−", "bis", "to", "à", "alle"])?)?;
    (!rest.starts_with(|letter: char| letter == '-' || letter.is_alphanumeric()))
        .then_some(((from, to), rest))
}

/// Separates the hours in a text such as `Early (7-15:30)` from its words.
pub(crate) fn split_hours(mut text: &str) -> (String, Vec<Hours>) {
    let (mut words, mut all) = (String::new(), Vec::new());
    while let Some(letter) = text.chars().next() {
        let is_start = letter.is_ascii_digit()
            && !words.ends_with(|last: char| last.is_alphanumeric() || ".:-".contains(last));
        match is_start.then(|| take_hours(text)).flatten().filter(|_| all.len() < 4) {
            Some((hours, rest)) => {
                all.push(hours);
                text = rest;
            }
            None => {
                words.push(letter);
                text = &text[letter.len_utf8()..];
            }
        }
    }
    (words.trim_matches(|letter: char| !all.is_empty() && !letter.is_alphanumeric()).trim().to_owned(), all)
}

pub(crate) fn format_hours(hours: &[Hours]) -> String {
    let end = |to: Time| if to == Time::MIN { "24:00".to_owned() } else { to.strftime("%H:%M").to_string() };
    hours
        .iter()
        .map(|(from, to)| format!("{}-{}", from.strftime("%H:%M"), end(*to)))
        .collect::<Vec<_>>()
        .join(", ")
}
