//! Days and months, as people write them in English, German, French and Italian.

use std::collections::BTreeSet;

use alphorn_model::text::fold;
use jiff::ToSpan as _;
use jiff::civil::{Date, date};

const MONTHS: [&str; 12] = [
    "january janner janvier gennaio",
    "february fevrier febbraio",
    "march marzo maerz mrz mars",
    "aprile avril",
    "may mai maggio",
    "june juni juin giugno",
    "july juli juillet luglio",
    "august aout agosto",
    "september septembre settembre",
    "october oktober octobre ottobre",
    "november novembre",
    "december dezember decembre dicembre",
];

const WEEKDAYS: &str = "monday tuesday wednesday thursday friday saturday sunday montag dienstag mittwoch donnerstag freitag samstag \
    sonntag lundi mardi mercredi jeudi vendredi samedi dimanche lunedi martedi mercoledi giovedi venerdi sabato domenica";

/// Returns the numbers and the words of a text.
fn tokens(text: &str) -> (Vec<i32>, Vec<String>) {
    let numbers = text
        .split(|letter: char| !letter.is_ascii_digit())
        .filter_map(|digits| digits.parse().ok())
        .collect();
    (
        numbers,
        fold(text)
            .split(|letter: char| !letter.is_alphabetic())
            .filter(|word| !word.is_empty())
            .map(str::to_owned)
            .collect(),
    )
}

fn month_named(word: &str) -> Option<i32> {
    (1..)
        .zip(MONTHS)
        .find(|(_, names)| word.len() >= 3 && names.split(' ').any(|name| name.starts_with(word)))
        .map(|(month, _)| month)
}

pub(crate) fn is_weekday(word: &str) -> bool {
    let word = fold(word.trim_end_matches('.'));
    WEEKDAYS.split(' ').any(|name| name.starts_with(&word))
}

/// Whether `03/04/2027` begins with the month. `None` if the other dates do not tell.
pub(crate) fn is_month_first<'a>(cells: impl Iterator<Item = &'a str>) -> Option<bool> {
    let dates =
        cells.filter(|cell| cell.contains('/') && cell.contains(char::is_numeric)).collect::<BTreeSet<_>>();
    let dates = dates
        .into_iter()
        .map(|cell| split_time(cell).0)
        .filter(|cell| Day::parse(cell, true).or(Day::parse(cell, false)).is_some());
    let pairs = dates.filter_map(|cell| {
        tokens(cell).0.first_chunk::<2>().copied().filter(|pair| pair.iter().all(|part| *part <= 31))
    });
    let (firsts, seconds): (BTreeSet<_>, BTreeSet<_>) = pairs.map(|[first, second]| (first, second)).unzip();
    // The days of a roster vary more than its months.
    match (firsts.last() > Some(&12), seconds.last() > Some(&12), firsts.len(), seconds.len()) {
        (true, false, ..) | (.., 0, 0) | (false, false, 3.., 1) => Some(false),
        (false, true, ..) | (false, false, 1, 3..) => Some(true),
        _ => None,
    }
}

/// Separates `2027-01-04 07:00` into its day and its time. Either can be empty.
pub(crate) fn split_time(text: &str) -> (&str, &str) {
    let Some((start, _)) = text.split_once(':') else { return (text, "") };
    let (day, time) = text.split_at(start.trim_end_matches(|letter: char| letter.is_ascii_digit()).len());
    (day.trim_end_matches(['T', ' ', ',']), time)
}

/// A day whose month and year may stand elsewhere.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Day {
    year: Option<i32>,
    pub(crate) month: Option<i32>,
    pub(crate) number: i32,
}

impl Day {
    pub(crate) fn parse(text: &str, is_month_first: bool) -> Option<Self> {
        let text = Some(split_time(text).0).filter(|text| text.contains(char::is_numeric))?;
        let (numbers, words) = tokens(text);
        if !words.iter().all(|word| {
            month_named(word).is_some()
                || is_weekday(word)
                || ["st", "nd", "rd", "er"].contains(&word.as_str())
        }) {
            return None;
        }
        // "mar" is also Tuesday.
        let named = words.iter().rev().find_map(|word| month_named(word));
        let (year, month, number) = match (named, &numbers[..]) {
            (_, &[year @ (2000..), month, number]) => (Some(year), Some(month), number),
            (None, &[all @ (20_000_101..)]) => (Some(all / 10_000), Some(all / 100 % 100), all % 100),
            // Spreadsheets count days.
            (None, &[serial @ 40_000..80_000]) => {
                return Self::parse(&date(1899, 12, 30).saturating_add(serial.days()).to_string(), false);
            }
            (_, &[number]) => (None, named, number),
            (Some(_), &[year @ (2000..), number] | &[number, year @ (13..)]) => (Some(year), named, number),
            (None, &[_, _]) if text.contains('-') => return None,
            (_, &[month, number] | &[month, number, _]) if is_month_first && text.contains('/') => {
                (numbers.get(2).copied(), Some(month), number)
            }
            (_, &[number, month] | &[number, month, _]) => (numbers.get(2).copied(), Some(month), number),
            _ => return None,
        };
        ((1..=31).contains(&number) && month.is_none_or(|month| (1..=12).contains(&month))).then_some(Self {
            year,
            month,
            number,
        })
    }

    /// Without a year, it is the date closest to `near`.
    pub(crate) fn date(self, near: Date) -> Option<Date> {
        let in_year = |year: i32| {
            Date::new(year.try_into().ok()?, self.month?.try_into().ok()?, self.number.try_into().ok()?).ok()
        };
        match self.year {
            Some(year) => in_year(if year < 100 { year + 2000 } else { year }),
            None => (-1..=1)
                .filter_map(|step| in_year(i32::from(near.year()) + step))
                .min_by_key(|day| day.duration_since(near).abs()),
        }
    }
}

/// Returns the year that some titles name in a cell without a day.
pub(crate) fn year_in(titles: &[&str]) -> Option<i32> {
    let years = titles.iter().map(|title| tokens(title).0).filter(|numbers| numbers.len() < 3).flatten();
    years.into_iter().find(|year| (2000..2200).contains(year))
}

/// Returns the first days of the months that some titles name. A date such as that of printing names none.
pub(crate) fn months_in(titles: &[&str], today: Date) -> Vec<Date> {
    let mut months = Vec::new();
    for title in titles {
        let words: Vec<_> = title.split([' ', '_', ',']).filter(|word| !word.is_empty()).collect();
        for (at, word) in words.iter().enumerate() {
            let (numbers, letters) = tokens(word);
            let follows_day = at > 0
                && words[at - 1]
                    .strip_suffix('.')
                    .is_some_and(|day| day.parse::<u8>().is_ok_and(|day| day > 1));
            let (year, month) = match numbers[..] {
                [.., year @ 2000..2200, month] | [month, year @ 2000..2200] => (Some(year), Some(month)),
                [year @ 2000..2200, month, 1] | [1, month, year @ 2000..2200] if words.len() == 1 => {
                    (Some(year), Some(month))
                }
                _ => (
                    year_in(&words[at..]).or_else(|| year_in(titles)),
                    letters.iter().find_map(|word| month_named(word)).filter(|_| !follows_day),
                ),
            };
            months.extend(Day { year, month, number: 1 }.date(today.saturating_add(3.months())));
        }
    }
    months.dedup();
    months
}
