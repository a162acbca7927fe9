//! Writes CSV (RFC 4180) for spreadsheets. All CSV files of the server are made here.
//!
//! CSV has no types, and quotes do not keep a spreadsheet from guessing them: it turns the ward `3E1` into 30, drops the
//! zero of a phone number, and runs `=1+1`. A leading apostrophe prevents that. Gnumeric hides it, but other programs show
//! it, so only texts that need one get it.
//!
//! In many countries, spreadsheets split lines at semicolons. They then ignore the quotes, and start a cell after each
//! semicolon and line break of a text.

/// With this mark, spreadsheets recognise UTF-8.
const BYTE_ORDER_MARK: char = '\u{feff}';

const FORMULA_STARTS: [char; 4] = ['=', '+', '-', '@'];

/// The starts of errors such as `#N/A`, and of what is already marked as text.
const OTHER_STARTS: [char; 2] = ['#', '\''];

const TRUTH_VALUES: &str = "true false wahr falsch vrai faux vero falso";

/// The letters that numbers, dates, times and amounts can contain.
const WORDS_OF_VALUES: &str = "e t z h a p am pm st nd rd th er chf fr sfr eur usd gbp";

/// Dates contain these, or their starts.
const MONTHS_AND_DAYS: &str = "\
    january february march april may june july august september october november december \
    januar jänner februar märz mrz mai juni juli oktober dezember \
    janvier février mars avril juin juillet août septembre octobre novembre décembre \
    gennaio febbraio marzo aprile maggio giugno luglio agosto settembre ottobre novembre dicembre \
    monday tuesday wednesday thursday friday saturday sunday montag dienstag mittwoch donnerstag freitag samstag sonntag \
    lundi mardi mercredi jeudi vendredi samedi dimanche lunedì martedì mercoledì giovedì venerdì sabato domenica";
const ABBREVIATION_CHARS_MIN: usize = 3;

/// The content of a cell.
pub enum Cell<'a> {
    /// A text, which has to stay one.
    Text(&'a str),
    /// A time, number or keyword that the server has made, without commas or quotes.
    Value(String),
}

/// A file with a number of columns.
pub struct Csv<const COLUMNS: usize>(String);

impl<const COLUMNS: usize> Csv<COLUMNS> {
    /// Starts a file with the names of its columns.
    #[must_use]
    pub fn new(columns: [&str; COLUMNS]) -> Self {
        Self(format!("{BYTE_ORDER_MARK}{}\r\n", columns.join(",")))
    }

    /// Adds a line.
    pub fn push(&mut self, cells: [Cell<'_>; COLUMNS]) {
        let cells = cells.map(|cell| match cell {
            Cell::Text(text) => quote(text),
            Cell::Value(value) => value,
        });
        self.0.extend([&cells.join(","), "\r\n"]);
    }

    /// Returns the content of the file.
    #[must_use]
    pub fn finish(self) -> String {
        self.0
    }
}

fn quote(text: &str) -> String {
    let line = text.replace(char::is_control, " ");
    let parts = line.split(';').enumerate().map(|(index, part)| {
        let mark = if index == 0 { mark_of_cell(&line) } else { mark_after_semicolon(part) };
        format!("{mark}{part}")
    });
    format!("\"{}\"", parts.collect::<Vec<_>>().join(";").replace('"', "\"\""))
}

fn mark_of_cell(text: &str) -> &'static str {
    let text = text.trim().to_lowercase();
    let is_special = after_quotes(&text).starts_with(FORMULA_STARTS) || text.starts_with(OTHER_STARTS);
    let is_truth_value = TRUTH_VALUES.split(' ').any(|word| word == text);

    if is_special || is_truth_value || is_number_or_date(&text) { "'" } else { "" }
}

/// After a space, a sign starts no formula, so `Fridge 1; -18 °C` stays as it is. An equals sign does if spaces are trimmed.
fn mark_after_semicolon(part: &str) -> &'static str {
    if after_quotes(part).starts_with('=') {
        "'"
    } else if !part.starts_with(' ') && after_quotes(part).starts_with(FORMULA_STARTS) {
        " "
    } else {
        ""
    }
}

fn after_quotes(text: &str) -> &str {
    text.trim_start_matches(|character: char| character == '"' || character.is_whitespace())
}

fn is_number_or_date(text: &str) -> bool {
    let is_of_date = |word: &str| {
        word.chars().count() >= ABBREVIATION_CHARS_MIN
            && MONTHS_AND_DAYS.split(' ').any(|name| name.starts_with(word))
    };
    let fits = |word: &str| WORDS_OF_VALUES.split(' ').any(|known| known == word) || is_of_date(word);
    let mut words = text.split(|character: char| !character.is_alphabetic()).filter(|word| !word.is_empty());

    text.contains(char::is_numeric) && words.all(fits)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_that_a_spreadsheet_would_convert_is_marked() {
        let values = [
            "3E1",
            " 0791234567",
            "1/2",
            "Mon, Mar 1",
            "1. März",
            "4 pm",
            "5 %",
            "$5",
            "(5)",
            "CHF 5",
            "True",
        ];
        for text in values.into_iter().chain(["=1+1", " =1+1", "+41 79", "-A1", "@SUM(A1)", "#N/A", "'tis"]) {
            assert_eq!(quote(text), format!("\"'{text}\""));
        }
    }

    #[test]
    fn other_texts_stay_as_they_are() {
        for text in ["", "Ward 3", "4B", "2 minutes", "May", "Fridge 1; -18 °C", "Call; +41 79", "a, b"] {
            assert_eq!(quote(text), format!("\"{text}\""));
        }
    }

    #[test]
    fn a_spreadsheet_that_splits_at_semicolons_finds_no_formula() {
        for (text, expected) in [
            ("x;=1+1;b", r#""x;'=1+1;b""#),
            ("x; =1+1", r#""x;' =1+1""#),
            ("x;\"=1+1\"", r#""x;'""=1+1""""#),
            ("x;-A1;@B1", r#""x; -A1; @B1""#),
            ("x\r\n=1+1\t=2", r#""x  =1+1 =2""#),
            ("x;\n=1+1", r#""x;' =1+1""#),
        ] {
            assert_eq!(quote(text), expected);
        }
    }

    #[test]
    fn values_of_the_server_keep_their_type() {
        let mut csv = Csv::new(["time", "ward"]);
        csv.push([Cell::Value("2027-01-10".to_owned()), Cell::Text("3E1")]);
        assert_eq!(csv.finish(), "\u{feff}time,ward\r\n2027-01-10,\"'3E1\"\r\n");
    }
}
