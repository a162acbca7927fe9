//! The cells of a CSV file.

use std::collections::BTreeMap;

use alphorn_model::{Refusal, text::fold};

use crate::days::{Day, is_month_first};
use crate::hours::{Timing, parse_time};

/// For all sheets together.
pub(crate) const CELLS_MAX: usize = 2_000_000;
pub(crate) const COLUMNS_MAX: usize = 2_000;
const LETTERS: usize = 26;

/// Returns the name that spreadsheets give a column: `A` for 0.
#[must_use]
pub fn column_letters(index: usize) -> String {
    let mut letters = if index < LETTERS { String::new() } else { column_letters(index / LETTERS - 1) };
    letters.extend(('A'..='Z').nth(index % LETTERS));
    letters
}

/// Returns the position of the column with these letters.
#[must_use]
pub fn column_index(letters: &str) -> Option<usize> {
    (0..COLUMNS_MAX).find(|index| column_letters(*index).eq_ignore_ascii_case(letters))
}

pub(crate) struct Row {
    pub(crate) line: u64,
    pub(crate) cells: Vec<String>,
}

impl Row {
    pub(crate) fn cell(&self, at: usize) -> &str {
        self.cells.get(at).map_or("", String::as_str)
    }

    pub(crate) fn filled(&self) -> impl Iterator<Item = &str> {
        self.cells.iter().map(String::as_str).filter(|cell| !cell.is_empty())
    }

    pub(crate) fn join(&self, columns: impl IntoIterator<Item = usize>) -> String {
        let mut cells: Vec<_> =
            columns.into_iter().map(|at| self.cell(at)).filter(|cell| !cell.is_empty()).collect();
        cells.dedup();
        cells.join(" ").replace('\n', " ")
    }

    /// Returns the shift in the cells of one day, which can be a code, a start and an end.
    pub(crate) fn shift(&self, columns: impl IntoIterator<Item = usize>) -> String {
        let mut cells: Vec<_> =
            columns.into_iter().map(|at| self.cell(at)).filter(|cell| !cell.is_empty()).collect();
        cells.dedup();
        let timed: Vec<_> = cells
            .iter()
            .filter(|cell| cell.contains('\n') && cell.lines().all(|line| parse_time(line).is_some()))
            .collect();
        if let [starts, ends, ..] = timed[..] {
            let hours: Vec<_> =
                starts.lines().zip(ends.lines()).map(|(from, to)| format!("{from}-{to}")).collect();
            cells.retain(|cell| cell.contains(char::is_alphabetic));
            return format!("{} {}", cells.join(" "), hours.join(", ")).replace('\n', " ");
        }

        let (times, mut words): (Vec<&str>, Vec<&str>) =
            cells.iter().partition(|cell| parse_time(cell).is_some());
        if times.len() < 2 {
            return cells.join("/").replace('\n', " ");
        }

        // Numbers after the first pair are sums and breaks, unless they go on from its end.
        let is_later = |pair: &[&str]| {
            parse_time(pair[0]) >= parse_time(times[1]) && parse_time(pair[1]) > parse_time(pair[0])
        };
        let pairs =
            times.chunks(2).enumerate().filter(|(at, pair)| *at == 0 || (pair.len() == 2 && is_later(pair)));
        let hours: Vec<_> = pairs.map(|(_, pair)| pair.join("-")).collect();
        words.retain(|word| word.contains(char::is_alphabetic));
        format!("{} {}", words.join(" "), hours.join(", ")).trim().replace('\n', " ")
    }

    /// Reads explanations such as `F = Early 07:00-15:30`, in one cell or in several.
    pub(crate) fn legend(&self) -> BTreeMap<String, Timing> {
        let (mut legend, mut text) = (BTreeMap::new(), String::new());
        for part in self.filled().flat_map(|cell| cell.split([',', ';', '|', '\n'])) {
            let is_end = part.contains(':') && parse_time(part).is_some() && text.ends_with(char::is_numeric);
            text = if part.contains('=') {
                part.to_owned()
            } else {
                format!("{text:.200}{}{part}", if is_end { "-" } else { " " })
            };
            let timing = Timing::parse(&text);
            if timing.has_hours() {
                let is_code = |word: &&str| {
                    !word.is_empty() && !["legend", "legende", "legenda"].contains(&&*fold(word))
                };
                let code = timing.words.split([' ', '=', ':']).find(is_code);
                legend.extend(code.map(|code| (code.to_owned(), timing.clone())));
                text.clear();
            }
        }
        legend
    }
}

pub(crate) struct Table {
    /// Without empty ones.
    pub(crate) rows: Vec<Row>,
    pub(crate) width: usize,
    is_month_first: Option<bool>,
}

fn clean(cell: &str) -> String {
    let cell = cell.trim_matches(|letter: char| {
        letter.is_whitespace() || matches!(letter, '\u{feff}' | '\u{200b}' | '\u{1a}' | '\0')
    });
    let cell = cell
        .trim_start_matches('=')
        .strip_prefix('"')
        .and_then(|inner| inner.strip_suffix('"'))
        .unwrap_or(cell);
    let words = cell.split(|letter: char| letter != '\n' && (letter.is_whitespace() || letter.is_control()));
    words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ").chars().take(300).collect()
}

impl Table {
    /// Subtracts the size of the table from `cells_left`.
    pub(crate) fn parse(text: &str, cells_left: &mut usize) -> Result<Self, Refusal> {
        // The library counts no empty line at the start of a record.
        let text = text.replace("\r\n", " \n").replace('\r', "\n").replace("\n\n", "\n \n");
        let records = |separator| {
            csv::ReaderBuilder::new()
                .has_headers(false)
                .flexible(true)
                .delimiter(separator)
                .from_reader(text.as_bytes())
                .into_records()
                .flatten()
        };
        let cells = |separator: &u8| records(*separator).take(50).map(|record| record.len()).sum::<usize>();
        let mut rows = Vec::new();
        let mut width = 0;
        for (line, record) in (1..).zip(records(b"|,;\t".iter().copied().max_by_key(cells).unwrap_or(b','))) {
            let length = record.len() - record.iter().rev().take_while(|cell| cell.trim().is_empty()).count();
            width = width.max(length);
            if width > COLUMNS_MAX || width * (rows.len() + 1) > *cells_left {
                return Err(Refusal::invalid_param(format!(
                    "the roster has more than {CELLS_MAX} cells or {COLUMNS_MAX} columns"
                )));
            }
            let row = Row { line, cells: record.iter().take(length).map(clean).collect() };
            rows.extend(Some(row).filter(|row| row.filled().next().is_some()));
        }
        *cells_left -= width * rows.len();

        let mut table = Self { rows, width, is_month_first: None };
        table.choose_order(None);
        Ok(table)
    }

    pub(crate) fn choose_order(&mut self, choice: Option<bool>) {
        self.is_month_first = is_month_first(self.rows.iter().flat_map(Row::filled), choice);
    }

    /// Returns the first and the last day in a cell.
    pub(crate) fn days(&self, cell: &str) -> Option<(Day, Day)> {
        Day::parse_range(cell, self.is_month_first.unwrap_or(false))
    }

    pub(crate) fn day(&self, cell: &str) -> Option<Day> {
        self.days(cell).map(|(first, _)| first)
    }

    /// Returns true for a date whose day and month cannot be told apart.
    pub(crate) fn is_ambiguous(&self, cell: &str) -> bool {
        self.is_month_first.is_none() && Day::parse_range(cell, true) != Day::parse_range(cell, false)
    }
}
