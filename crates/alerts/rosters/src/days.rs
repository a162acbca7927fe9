//! Days and months, as people write them in English, German, French and Italian.

use std::collections::BTreeSet;

use alphorn_model::text::fold;
use jiff::ToSpan as _;
use jiff::civil::{Date, date};

use crate::weekdays::is_weekday;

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

/// Returns true for a heading such as `March` or `Mar 2027`.
pub(crate) fn is_month(text: &str) -> bool {
    matches!(&tokens(text).1[..], [word] if month_named(word).is_some())
}

/// Dates with dots always begin with the day.
fn can_begin_with_month(text: &str) -> bool {
    !text.contains('.') && (text.contains('/') || text.matches('-').count() == 2)
}

/// Divides `4.1.-10.1.` or `Jan 4 to Jan 10` in each possible way.
fn halves(text: &str) -> impl Iterator<Item = (&str, &str)> {
    const WAYS_MAX: usize = 6;
    let marks =
        [" - ", "–", "—", " to ", " bis ", " au ", " al ", " et ", " e ", " und ", "&", "+", "./", "-"];
    let cuts = marks.into_iter().flat_map(move |mark| text.match_indices(mark)).take(WAYS_MAX);
    cuts.map(move |(at, mark)| (text[..at].trim(), text[at + mark.len()..].trim()))
}

/// Whether `03/04/2027` begins with the month. `None` if neither the other dates nor the planner's choice tell.
pub(crate) fn is_month_first<'a>(cells: impl Iterator<Item = &'a str>, choice: Option<bool>) -> Option<bool> {
    let cells: BTreeSet<_> =
        cells.map(|cell| split_time(cell).0).filter(|cell| can_begin_with_month(cell)).collect();
    let dates = cells
        .into_iter()
        .flat_map(|cell| halves(cell).flat_map(<[&str; 2]>::from).chain([cell]))
        .filter(|text| {
            Day::parse(text, true) != Day::parse(text, false)
                || (text.contains('/') && Day::parse(text, true).is_some())
        });
    let pairs = dates.filter_map(|cell| {
        tokens(cell).0.first_chunk::<2>().copied().filter(|pair| pair.iter().all(|part| *part <= 31))
    });
    let (firsts, seconds): (BTreeSet<_>, BTreeSet<_>) = pairs.map(|[first, second]| (first, second)).unzip();
    // The days of a roster vary more than its months.
    match (firsts.last() > Some(&12), seconds.last() > Some(&12), firsts.len(), seconds.len()) {
        (true, false, ..) | (.., 0, 0) => Some(false),
        (false, true, ..) => Some(true),
        _ if choice.is_some() => choice,
        (false, false, 3.., 1) => Some(false),
        (false, false, 1, 3..) => Some(true),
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
    pub(crate) year: Option<i32>,
    pub(crate) month: Option<i32>,
    pub(crate) number: i32,
}

impl Day {
    pub(crate) fn parse(text: &str, is_month_first: bool) -> Option<Self> {
        let text = Some(split_time(text).0)
            .filter(|text| text.contains(char::is_numeric) && !text.contains("(-"))?;
        let (numbers, words) = tokens(text);
        if !words.iter().all(|word| {
            month_named(word).is_some()
                || is_weekday(word)
                || ["st", "nd", "rd", "er", "du", "dal", "vom", "ab", "from"].contains(&word.as_str())
        }) {
            return None;
        }
        // "mar" is also Tuesday.
        let named = words.iter().rev().find_map(|word| month_named(word));
        let is_numeric = |mark| text.split(mark).filter(|part| part.ends_with(char::is_numeric)).count() > 1;
        let named =
            named.filter(|_| words != ["mar"] || text.contains(',') || !(is_numeric('/') || is_numeric('.')));
        let (year, month, number) = match (named, &numbers[..]) {
            (_, &[year @ (2000..), month, number]) => (Some(year), Some(month), number),
            (None, &[all @ (20_000_101..)]) => (Some(all / 10_000), Some(all / 100 % 100), all % 100),
            // Spreadsheets count days.
            (None, &[serial @ 40_000..80_000] | &[serial @ 40_000..80_000, _]) => {
                return Self::parse(&date(1899, 12, 30).saturating_add(serial.days()).to_string(), false);
            }
            (_, &[number]) => (None, named, number),
            (Some(_), &[year @ (2000..), number] | &[number, year @ (13..)]) => (Some(year), named, number),
            (None, &[_, _]) if text.contains('-') => return None,
            (_, &[month, number] | &[month, number, _]) if is_month_first && can_begin_with_month(text) => {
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

    /// Reads one day, or a range such as `4.-10.1.2027`, as its first and last day.
    pub(crate) fn parse_range(text: &str, is_month_first: bool) -> Option<(Self, Self)> {
        if text.matches('/').count() == 1
            && tokens(text).1.iter().any(|word| word != "mar" && month_named(word).is_some())
        {
            return Self::parse_range(&text.replace('/', "+"), is_month_first);
        }
        // In `4-Jan-27` and `2027-01-04`, the hyphens are no range.
        let is_single = text.contains(':') || (text.matches('-').count() == 2 && !text.contains(" - "));
        let range = |(first, last): (&str, &str)| {
            let mut first = Self::parse(first, is_month_first)?;
            let mut last = Self::parse(last, is_month_first).or_else(|| match tokens(last).0[..] {
                [number @ 1..=31, year @ 2000..2200] => Some(Self { year: Some(year), month: None, number }),
                _ => None,
            })?;
            let step = i32::from(last.number < first.number);
            first.month = first.month.or(last.month.map(|month| (month + 11 - step) % 12 + 1));
            last.month = last.month.or(Some((first.month? - 1 + step) % 12 + 1));
            first.year = first.year.or(last.year.map(|year| year - i32::from(last.month < first.month)));
            // "4 & 11 Jan" are two days, without those between them.
            let is_pair = ["&", "+", "./", " et ", " e ", " und "].iter().any(|mark| text.contains(mark));
            Some(
                (!is_pair || last.number == first.number + 1 || (last.number == 1 && first.number >= 28))
                    .then_some((first, last)),
            )
        };
        if !text.contains(char::is_numeric) {
            return None;
        }
        let found = if is_single { None } else { halves(text).find_map(range) };
        // A date can have the name of a public holiday after it.
        let before_remark = || {
            let (date, _) = text.split_once([' ', '\n']).filter(|(date, remark)| {
                date.contains(['.', '/', '-']) && !remark.contains(char::is_numeric)
            })?;
            Self::parse(date, is_month_first)
                .filter(|day| day.year.is_some() || (day.month.is_some() && date.ends_with('.')))
        };
        found
            .unwrap_or_else(|| Self::parse(text, is_month_first).or_else(before_remark).map(|day| (day, day)))
    }

    /// Returns true if this can be the next day of a roster, which may have only weekends or one date for each week.
    pub(crate) fn follows(self, previous: Self) -> bool {
        let step = self.number - previous.number;
        match self.month.zip(previous.month) {
            Some((month, before)) => (1..=24).contains(&(31 * (month - before) + step).rem_euclid(12 * 31)),
            None => matches!(step, 1..=7 | ..=-21),
        }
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
pub(crate) fn months_in(titles: &[&str]) -> Vec<Day> {
    let mut months = Vec::new();
    let common_year = year_in(titles);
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
                    year_in(&words[at..]).or(common_year),
                    letters.iter().find_map(|word| month_named(word)).filter(|_| !follows_day),
                ),
            };
            months.extend(matches!(month, Some(1..=12)).then_some(Day { year, month, number: 1 }));
        }
    }
    months.dedup();
    months
}
