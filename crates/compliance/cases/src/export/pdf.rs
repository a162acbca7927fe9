//! A transcript as PDF/A, for archives that keep documents (`docs/decisions/0102`). All characters have the same width, so
//! the layout only counts them.

mod file;
mod font;

use super::{
    FILES,
    transcript::{Item, Transcript},
};
use crate::{
    statements::Request,
    text::{one_line, utc_time},
};
use file::{Page, ROWS};

/// The characters in a row.
const COLUMNS: usize = 90;

const INTRODUCTION: &str = "All times are UTC. The journal also numbers room keys, so numbers can be left out here. \
    Characters that this document cannot show appear as Unicode code points on a grey background. This document proves \
    nothing by itself: README.txt of the export says how to verify it.";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Style {
    Heading,
    Note,
    Text,
}

/// A character that the font can show.
#[derive(Debug, Clone, Copy)]
struct Cell {
    character: char,
    /// Whether it is part of a code point, which no sender can imitate.
    is_code_point: bool,
}

#[derive(Debug, Clone)]
struct Row {
    style: Style,
    cells: Vec<Cell>,
}

const EMPTY: Row = Row { style: Style::Text, cells: Vec::new() };

fn cells(text: &str) -> Vec<Cell> {
    let mut cells = Vec::new();
    for character in text.chars() {
        if font::can_show(character) {
            cells.push(Cell { character, is_code_point: false });
        } else {
            let code_point = format!("[U+{:04X}]", u32::from(character));
            cells.extend(code_point.chars().map(|character| Cell { character, is_code_point: true }));
        }
    }
    cells
}

/// Returns how many cells belong into a row. It ends after a space if it can, and never within a code point.
fn row_length(cells: &[Cell], width: usize) -> usize {
    if cells.len() <= width {
        return cells.len();
    }
    let after_space = cells.iter().take(width).rposition(|cell| cell.character == ' ').map(|at| at + 1);
    let is_start = |cell: &Cell| !cell.is_code_point || cell.character == '[';
    after_space.or_else(|| cells.iter().take(width + 1).rposition(is_start)).unwrap_or(width)
}

/// Breaks a line into rows, each of which starts with `prefix`.
fn wrap(style: Style, prefix: &str, line: &str) -> Vec<Row> {
    let (prefix, line, mut rows) = (cells(prefix), cells(line), Vec::new());
    let mut rest = line.as_slice();
    loop {
        let (row, after) = rest.split_at(row_length(rest, COLUMNS - prefix.len()));
        rows.push(Row { style, cells: [prefix.as_slice(), row].concat() });
        if after.is_empty() {
            return rows;
        }
        rest = after;
    }
}

/// Adds an event. Every row of a sender is quoted, so that none can pass for a heading or a note. An event that continues
/// on another page is named there again.
fn add_item(rows: &mut Vec<Row>, Item { number, time_ms, sender, notes, lines, file }: &Item) {
    let heading = wrap(Style::Heading, "", &format!("{}  no. {number}  {sender}", utc_time(*time_ms)));
    let notes = notes.iter().flat_map(|note| wrap(Style::Note, "", note));
    let lines = lines.iter().flat_map(|line| wrap(Style::Text, "> ", line));
    let file = file.iter().flat_map(|file| wrap(Style::Note, "", &format!("File: {FILES}/{}", file.name)));
    let free = ROWS - rows.len() % ROWS;
    if free <= heading.len() + 1 {
        rows.resize(rows.len() + free, EMPTY);
    } else if free < ROWS {
        rows.push(EMPTY);
    }
    rows.extend(heading);
    for row in notes.chain(lines).chain(file) {
        if rows.len().is_multiple_of(ROWS) {
            rows.extend(wrap(Style::Heading, "", &format!("no. {number}, continued")));
        }
        rows.push(row);
    }
}

pub(super) fn document(request: &Request, transcript: &Transcript) -> Vec<u8> {
    let mut rows = wrap(Style::Heading, "", &transcript.title(request));
    rows.extend(wrap(Style::Note, "", &one_line(&format!("Case {} of {}", request.id, request.server))));
    rows.extend(wrap(Style::Note, "", INTRODUCTION));
    for item in &transcript.items {
        add_item(&mut rows, item);
    }
    let (name, count) = (transcript.name(), rows.len().div_ceil(ROWS));
    let mut pages = Vec::new();
    for (number, rows) in (1..).zip(rows.chunks(ROWS)) {
        let footer = Row { style: Style::Note, cells: cells(&format!("{name}, page {number} of {count}")) };
        pages.push(Page { rows, footer });
    }
    file::write(&name, &pages)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(row: &Row) -> String {
        row.cells.iter().map(|cell| cell.character).collect()
    }

    #[test]
    fn rows_have_every_character_and_split_no_code_point() {
        for start in 0..COLUMNS {
            let (word, end) = ("é".repeat(start), " fin".repeat(40));
            let rows = wrap(Style::Text, "> ", &format!("{word}{}{end}", "😀中".repeat(20)));
            let rows: Vec<String> = rows.iter().map(text).collect();
            let joined: String = rows.iter().map(|row| row.strip_prefix("> ").unwrap()).collect();
            assert_eq!(joined, format!("{word}{}{end}", "[U+1F600][U+4E2D]".repeat(20)));
            for row in rows {
                assert!(row.chars().count() <= COLUMNS, "{row}");
                assert_eq!(row.matches('[').count(), row.matches(']').count(), "{row}");
            }
        }
    }

    #[test]
    fn every_page_starts_with_a_heading_and_none_ends_with_one() {
        let mut rows = Vec::new();
        for number in 1..150_u64 {
            let (sender, lines) = ("@anna:example.org".to_owned(), vec!["text".to_owned(); number as usize]);
            add_item(&mut rows, &Item { number, time_ms: 0, sender, notes: Vec::new(), lines, file: None });
        }
        assert_eq!(rows.iter().filter(|row| text(row) == "> text").count(), (1..150).sum::<usize>());
        for page in rows.chunks(ROWS) {
            assert!(page[0].style == Style::Heading && page.last().unwrap().style != Style::Heading);
        }
    }
}
