//! What an import or export has transferred, and what it has not.

use std::{collections::BTreeMap, fmt};

use serde::Serialize;

/// Most examples of one note.
const EXAMPLES_MAX: usize = 20;
/// Most characters of an example.
const EXAMPLE_CHARS_MAX: usize = 200;

/// What an import or export has transferred, and what it has not. It never contains secrets or texts of messages.
#[derive(Debug, Default, Serialize)]
pub struct Report {
    /// The numbers of transferred things, by their name in the plural.
    pub counts: BTreeMap<&'static str, u64>,
    pub(crate) notes: BTreeMap<&'static str, Note>,
}

/// Something that the administrator should know.
#[derive(Debug, Default, Serialize)]
pub(crate) struct Note {
    count: u64,
    examples: Vec<String>,
}

impl Report {
    pub(crate) fn count(&mut self, what: &'static str, count: usize) {
        if count > 0 {
            *self.counts.entry(what).or_default() += count as u64;
        }
    }

    pub(crate) fn note(&mut self, what: &'static str, example: impl fmt::Display) {
        let note = self.notes.entry(what).or_default();
        note.count += 1;
        if note.examples.len() < EXAMPLES_MAX {
            let example = printable(&example.to_string());
            if !note.examples.contains(&example) {
                note.examples.push(example);
            }
        }
    }
}

/// Shortens a name from another system, and removes characters that would control the terminal.
pub(crate) fn printable(text: &str) -> String {
    text.chars().filter(|character| !character.is_control()).take(EXAMPLE_CHARS_MAX).collect()
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.counts.is_empty() {
            writeln!(f, "  nothing")?;
        }
        for (what, count) in &self.counts {
            writeln!(f, "{count:>10}  {what}")?;
        }
        for (what, note) in &self.notes {
            writeln!(f, "\n{what} ({}):", note.count)?;
            for example in &note.examples {
                writeln!(f, "  {example}")?;
            }
            if note.examples.len() == EXAMPLES_MAX && note.count > EXAMPLES_MAX as u64 {
                writeln!(f, "  and more")?;
            }
        }
        Ok(())
    }
}
