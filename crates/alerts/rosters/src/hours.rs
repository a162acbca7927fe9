//! Times of day, as people write them.

use jiff::{SignedDuration, civil::Time};

use crate::weekdays::{WeekLanguage, Weekdays};

const HALF_DAY: SignedDuration = SignedDuration::from_hours(12);
const PARTS_MAX: usize = 8;

/// A start and an end, which is on the next day unless it is later.
pub(crate) type Hours = (Time, Time);

pub(crate) const ALL_DAY: Hours = (Time::MIN, Time::MIN);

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

/// The clock that a time is written in.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Clock {
    /// With "am" or "pm".
    Twelve,
    /// Such as `07:00`, `19` or `7h`.
    TwentyFour,
    /// Such as `7` or `7:30`.
    Either,
}

/// Reads `7`, `0730`, `7.30`, `7h30`, `07:30:00` or `7:30 pm` at the start of a text, and returns the rest too.
fn take_time(text: &str) -> Option<(Time, Clock, &str)> {
    let (first, mut rest) = digits(text.trim_start());
    let is_marked = first.starts_with('0') || first.len() == 4 || rest.starts_with('h');
    let (hour, mut minute) =
        if matches!(first.len(), 3 | 4) { first.split_at(first.len() - 2) } else { (first, "0") };
    if let Some((minutes, after)) =
        rest.strip_prefix([':', '.', 'h']).map(digits).filter(|(minutes, _)| !minutes.is_empty())
    {
        minute = Some(minutes).filter(|minutes| minutes.len() == 2 || rest.starts_with(":0"))?;
        rest = after.strip_prefix(':').map_or(after, |seconds| digits(seconds).1);
    }

    let mut hour = hour.parse::<i8>().ok()?;
    let mut clock = if is_marked || hour > 12 { Clock::TwentyFour } else { Clock::Either };
    for (words, added) in [(["am", "a.m.", "a"], 0), (["pm", "p.m.", "p"], 12)] {
        // After a blank, a single letter is a code.
        if let Some(after) = strip_word(rest, if rest.starts_with(' ') { &words[..2] } else { &words }) {
            (hour, clock, rest) = (hour % 12 + added, Clock::Twelve, after);
        }
    }
    if let Some(after) = strip_word(rest, &["uhr", "h"]) {
        (clock, rest) = (Clock::TwentyFour, after);
    }
    Some((Time::new(if hour == 24 { 0 } else { hour }, minute.parse().ok()?, 0, 0).ok()?, clock, rest))
}

pub(crate) fn parse_time(text: &str) -> Option<Time> {
    take_time(text).filter(|(.., rest)| rest.is_empty()).map(|(time, ..)| time)
}

/// One span of hours in a text.
#[derive(Clone)]
struct Part {
    /// The words since the previous span.
    before: String,
    hours: Hours,
    /// What it means on a clock of twelve hours, if that is likely too.
    alternative: Option<Hours>,
}

fn take_hours(text: &str) -> Option<(Part, &str)> {
    let (from, from_clock, rest) = take_time(text)?;
    let (to, to_clock, rest) = take_time(strip_word(rest, &["-", "–", "—", "−", "bis", "to", "à", "alle"])?)?;
    if rest.starts_with(|letter: char| letter == '-' || letter.is_alphanumeric()) {
        return None;
    }

    let later = |time: Time| time.wrapping_add(HALF_DAY);
    let length = to.duration_since(from);
    let is_long = if to > from { length > HALF_DAY } else { length > -HALF_DAY };
    let (hours, alternative) = match (from_clock, to_clock) {
        (Clock::Either, Clock::Twelve) if is_long => ((later(from), to), None),
        (Clock::Twelve, Clock::Either) if is_long => ((from, later(to)), None),
        (Clock::Either, Clock::Either) if to <= from => ((from, to), Some((from, later(to)))),
        (Clock::Either, Clock::Either) if from.hour() <= 5 && to.hour() < 12 => {
            ((from, to), Some((later(from), later(to))))
        }
        _ => ((from, to), None),
    };
    // `8:00-8:00` is the usual way to write 24 hours of duty.
    let has_minutes = text[..text.len() - rest.len()].contains([':', '.']);
    let alternative = alternative.filter(|_| from != to || !has_minutes);
    Some((Part { before: String::new(), hours, alternative }, rest))
}

/// A text such as `Early (7-15:30)`, divided into its words and its hours.
#[derive(Clone)]
pub(crate) struct Timing {
    pub(crate) words: String,
    parts: Vec<Part>,
}

impl Timing {
    pub(crate) fn parse(mut text: &str) -> Self {
        let mut words = String::new();
        let mut parts = Vec::new();
        let mut taken = 0;
        while let Some(letter) = text.chars().next() {
            let is_start = letter.is_ascii_digit()
                && parts.len() < PARTS_MAX
                && !words.ends_with(|last: char| last.is_alphanumeric() || ".:-".contains(last));
            if let Some((part, rest)) = is_start.then(|| take_hours(text)).flatten() {
                parts.push(Part { before: words[taken..].to_owned(), ..part });
                (taken, text) = (words.len(), rest);
            } else {
                words.push(letter);
                text = &text[letter.len_utf8()..];
            }
        }
        let words = words.trim_matches(|letter: char| !parts.is_empty() && !letter.is_alphanumeric());
        Self { words: words.trim().to_owned(), parts }
    }

    pub(crate) const fn has_hours(&self) -> bool {
        !self.parts.is_empty()
    }

    pub(crate) fn hours(&self) -> impl Iterator<Item = Hours> {
        self.parts.iter().map(|part| part.hours)
    }

    /// Words between the spans usually say on which days each applies.
    fn has_conditions(&self) -> bool {
        let between = self
            .parts
            .iter()
            .skip(1)
            .flat_map(|part| part.before.split(|letter: char| !letter.is_alphabetic()));
        between.into_iter().any(|word| !["", "and", "und", "u", "et", "e"].contains(&word))
    }

    /// Returns true if a planner has to say what the hours mean.
    pub(crate) fn is_ambiguous(&self) -> bool {
        self.has_conditions() || self.parts.iter().any(|part| part.alternative.is_some())
    }

    /// Returns the hours with the weekdays that stand before them. `None` if other words stand there.
    fn by_weekday(&self, hours_of: fn(&Part) -> Hours) -> Option<Vec<(Weekdays, Hours)>> {
        let language = WeekLanguage::of(self.parts.iter().map(|part| part.before.as_str()));
        let mut days = Weekdays::ALL;
        let read = |part: &Part| {
            if part.before.contains(char::is_alphabetic) {
                days = Some(language.read(&part.before)).filter(|days| !days.is_empty())?;
            }
            Some((days, hours_of(part)))
        };
        self.parts.iter().map(read).collect()
    }

    /// Reads a planner's answer. `None` if it has other words, or can mean two things.
    pub(crate) fn as_answer(&self) -> Option<Vec<(Weekdays, Hours)>> {
        let letters = |text: &str| text.chars().filter(|letter| letter.is_alphanumeric()).count();
        let has_rest = letters(&self.words) > self.parts.iter().map(|part| letters(&part.before)).sum();
        let is_unclear = |part: &Part| {
            part.before.contains(char::is_numeric)
                || (part.alternative.is_some() && part.hours.0 != part.hours.1)
        };
        self.by_weekday(|part| part.hours).filter(|_| !has_rest && !self.parts.iter().any(is_unclear))
    }

    /// Returns the most likely meaning in the form of an answer, or an empty text.
    pub(crate) fn proposal(&self) -> String {
        let likely = |part: &Part| part.alternative.unwrap_or(part.hours);
        if !self.has_conditions() {
            return format_hours(
                &self.parts.iter().map(|part| (Weekdays::ALL, likely(part))).collect::<Vec<_>>(),
            );
        }
        let hours = self.by_weekday(likely).filter(|hours| hours[0].0 != Weekdays::ALL);
        format_hours(&hours.unwrap_or_default())
    }
}

pub(crate) fn format_hours(hours: &[(Weekdays, Hours)]) -> String {
    let is_daily = hours.iter().all(|(days, _)| *days == Weekdays::ALL);
    let format = |(days, (from, to)): &(Weekdays, Hours)| {
        let days = if is_daily { String::new() } else { days.format() + " " };
        let end = if *to == Time::MIN { "24:00".to_owned() } else { to.strftime("%H:%M").to_string() };
        format!("{days}{}-{end}", from.strftime("%H:%M"))
    };
    hours.iter().map(format).collect::<Vec<_>>().join(", ")
}
