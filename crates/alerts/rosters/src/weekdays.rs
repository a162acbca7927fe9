//! Weekdays, as people write them in English, German, French and Italian.

use alphorn_model::text::fold;
use jiff::civil::Date;

const NAMES: [[&str; 7]; 4] = [
    ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"],
    ["montag", "dienstag", "mittwoch", "donnerstag", "freitag", "samstag", "sonntag"],
    ["lundi", "mardi", "mercredi", "jeudi", "vendredi", "samedi", "dimanche"],
    ["lunedi", "martedi", "mercoledi", "giovedi", "venerdi", "sabato", "domenica"],
];
const SHORT_NAMES: [&str; 7] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];

/// A set of weekdays. Monday is the lowest bit.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Weekdays(u8);

impl Weekdays {
    pub(crate) const ALL: Self = Self(0x7f);

    pub(crate) const fn is_empty(self) -> bool {
        self.0 == 0
    }

    const fn has(self, offset: i8) -> bool {
        self.0 & (1 << offset) != 0
    }

    pub(crate) fn contains(self, day: Date) -> bool {
        self.has(day.weekday().to_monday_zero_offset())
    }

    /// Returns the first such day that is not before `day`.
    pub(crate) fn first_from(self, day: Date) -> Option<Date> {
        std::iter::successors(Some(day), |day| day.tomorrow().ok()).take(7).find(|day| self.contains(*day))
    }

    /// Such as `Mon-Wed Sat`.
    pub(crate) fn format(self) -> String {
        let days: Vec<_> = (0..).zip(SHORT_NAMES).filter(|(offset, _)| self.has(*offset)).collect();
        let runs = days.chunk_by(|one, next| one.0 + 1 == next.0).map(|run| match run {
            [(_, first), .., (_, last)] => format!("{first}-{last}"),
            _ => run[0].1.to_owned(),
        });
        runs.collect::<Vec<_>>().join(" ")
    }
}

/// The language of some weekdays. It tells whether "Di" is a Tuesday or a Sunday.
#[derive(Clone, Copy)]
pub(crate) struct WeekLanguage([&'static str; 7]);

impl WeekLanguage {
    pub(crate) fn of<'a>(texts: impl Iterator<Item = &'a str>) -> Self {
        const SAMPLE: usize = 100;
        let words = texts.flat_map(|text| text.split(|letter: char| !letter.is_alphabetic()));
        let words: Vec<_> = words.filter(|word| !word.is_empty()).take(SAMPLE).map(fold).collect();
        let known = |language: &Self| words.iter().filter(|word| !language.word(word).is_empty()).count();
        NAMES.into_iter().rev().map(Self).max_by_key(known).unwrap_or(Self(NAMES[0]))
    }

    fn word(self, word: &str) -> Weekdays {
        let matches = (0..).zip(self.0).filter(|(_, name)| !word.is_empty() && name.starts_with(word));
        Weekdays(matches.map(|(offset, _)| 1 << offset).sum())
    }

    /// Returns all days that a text such as `Mon-Wed, Sat` or `T` can mean. Other words are ignored.
    pub(crate) fn read(self, text: &str) -> Weekdays {
        let text = fold(text).replace(['-', '–'], " to ");
        let mut days = 0;
        let mut previous = None;
        let mut is_range = false;
        for word in text.split(|letter: char| !letter.is_alphabetic()).filter(|word| !word.is_empty()) {
            if ["to", "bis", "a", "au", "al"].contains(&word) {
                is_range = true;
                continue;
            }
            let named = self.word(word);
            let offset = (0..7).find(|offset| named.has(*offset));
            if let Some((first, last)) = previous.zip(offset).filter(|_| is_range) {
                (first..)
                    .map(|day: i8| day % 7)
                    .take_while(|day| *day != last)
                    .for_each(|day| days |= 1 << day);
            }
            days |= named.0;
            (previous, is_range) = (offset, false);
        }
        Weekdays(days)
    }
}

pub(crate) fn is_weekday(word: &str) -> bool {
    let word = fold(word.trim_end_matches(['.', ':']));
    !word.is_empty() && NAMES.as_flattened().iter().any(|name| name.starts_with(&word))
}
