//! The cells of a CSV file.

use std::collections::BTreeMap;

use alphorn_model::Refusal;

use crate::days::{Day, is_month_first};
use crate::hours::{Hours, parse_time, split_hours};

const CELLS_MAX: usize = 1_000_000;
const COLUMNS_MAX: usize = 2_000;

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
        cells.join(" ")
    }

    pub(crate) fn describe(&self) -> String {
        format!("{}: {:.80}", self.line, self.join(0..self.cells.len()))
    }

    /// Reads explanations such as `F = Early 07:00-15:30`, in one cell or in several.
    pub(crate) fn legend(&self) -> BTreeMap<String, Vec<Hours>> {
        let (mut legend, mut text) = (BTreeMap::new(), String::new());
        for part in self.filled().flat_map(|cell| cell.split([',', ';', '|', '\n'])) {
            let is_end = part.contains(':') && parse_time(part).is_some() && text.ends_with(char::is_numeric);
            text = if part.contains('=') {
                part.to_owned()
            } else {
                format!("{text:.200}{}{part}", if is_end { "-" } else { " " })
            };
            let (words, hours) = split_hours(&text);
            let mut words = words
                .split([' ', '=', ':'])
                .filter(|word| !word.is_empty() && !word.to_lowercase().contains("gend"));
            if !hours.is_empty() {
                legend.extend(words.next().map(|code| (code.to_owned(), hours)));
                text.clear();
            }
        }
        legend
    }
}

pub(crate) struct Table {
    /// Without empty ones.
    pub(crate) rows: Vec<Row>,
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
    pub(crate) fn parse(text: &str) -> Result<Self, Refusal> {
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
        let (mut rows, mut count) = (Vec::new(), 0);
        for (line, record) in (1..).zip(records(b"|,;\t".iter().copied().max_by_key(cells).unwrap_or(b','))) {
            count += record.len();
            if count > CELLS_MAX || record.len() > COLUMNS_MAX {
                return Err(Refusal::invalid_param(format!(
                    "the table has more than {CELLS_MAX} cells or {COLUMNS_MAX} columns"
                )));
            }
            rows.extend(
                Some(Row { line, cells: record.iter().map(clean).collect() })
                    .filter(|row| row.filled().next().is_some()),
            );
        }
        Ok(Self { is_month_first: is_month_first(rows.iter().flat_map(Row::filled)), rows })
    }

    pub(crate) fn day(&self, cell: &str) -> Option<Day> {
        Day::parse(cell, self.is_month_first.unwrap_or(false))
    }

    /// Refuses a date whose day and month cannot be told apart.
    pub(crate) fn check_order(&self, cell: &str) -> Result<(), Refusal> {
        if self.is_month_first.is_none() && Day::parse(cell, true) != Day::parse(cell, false) {
            return Err(Refusal::invalid_param(format!(
                "{cell:?} can begin with the day or the month: write dates as 2027-01-04"
            )));
        }
        Ok(())
    }
}
