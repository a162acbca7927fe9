//! What an import or export has transferred, and what it has not.

use std::{collections::BTreeMap, fmt};

use serde::Serialize;

/// Most examples of one note.
const EXAMPLES_MAX: usize = 20;
/// Most characters of an example.
const EXAMPLE_CHARS_MAX: usize = 200;

pub(crate) const NO_CONTENT: &str = "Not imported: messages without text or files";
pub(crate) const NO_TIME_OR_SENDER: &str = "Not imported: messages without a time or sender";
pub(crate) const NO_MESSAGE: &str = "Not imported: files that belong to no message, such as profile pictures";
pub(crate) const OTHER_DATA: &str = "Not imported: other kinds of data";
pub(crate) const REFUSED: &str = "Not imported: events that their room does not allow";
pub(crate) const FILE_MISSING: &str = "Not imported: files that are missing";
pub(crate) const FILE_DAMAGED: &str = "Not imported: files that are damaged";

/// What an import or export has transferred, and what it has not. It never contains secrets or texts of messages.
#[derive(Debug, Default, Serialize)]
pub struct Report {
    /// The numbers of transferred things, by their name in the plural.
    pub counts: BTreeMap<&'static str, u64>,
    pub(crate) notes: BTreeMap<&'static str, Note>,
    /// Only for Slack and Mattermost.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) balance: Option<Balance>,
}

/// The result for every message and file of an export. They are counted when the export is read, and again with their
/// result, so that a loss in between shows.
#[derive(Debug, Default, Serialize)]
pub(crate) struct Balance {
    pub(crate) messages: Tally,
    pub(crate) files: Tally,
}

#[derive(Debug, Default, Serialize)]
pub(crate) struct Tally {
    in_export: usize,
    imported: usize,
    imported_earlier: usize,
    /// By reason.
    skipped: BTreeMap<&'static str, usize>,
}

/// The result for a message or file.
#[derive(Clone, Copy)]
pub(crate) enum Outcome {
    Imported,
    ImportedEarlier,
    Skipped(&'static str),
}

impl Tally {
    pub(crate) fn add(&mut self, outcome: Outcome) {
        match outcome {
            Outcome::Imported => self.imported += 1,
            Outcome::ImportedEarlier => self.imported_earlier += 1,
            Outcome::Skipped(reason) => *self.skipped.entry(reason).or_default() += 1,
        }
    }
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

    pub(crate) fn balance(&mut self) -> &mut Balance {
        self.balance.get_or_insert_default()
    }

    /// Counts what an export contains.
    pub(crate) fn found(&mut self, messages: usize, files: usize) {
        self.balance().messages.in_export += messages;
        self.balance().files.in_export += files;
    }

    /// Leaves out a message that was found, with its files.
    pub(crate) fn skip_message(&mut self, reason: &'static str, example: &str, files: usize) {
        self.note(reason, example);
        self.balance().messages.add(Outcome::Skipped(reason));
        (0..files).for_each(|_| self.balance().files.add(Outcome::Skipped(reason)));
    }

    /// Counts a file as found, and leaves it out.
    pub(crate) fn skip_file(&mut self, reason: &'static str, example: &str) {
        self.found(0, 1);
        self.note(reason, example);
        self.balance().files.add(Outcome::Skipped(reason));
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

impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "in the export: {}\n{:>10}  imported", self.in_export, self.imported)?;
        if self.imported_earlier > 0 {
            writeln!(f, "{:>10}  imported earlier", self.imported_earlier)?;
        }
        for (reason, count) in &self.skipped {
            writeln!(f, "{count:>10}  skipped: {}", reason.trim_start_matches("Not imported: "))?;
        }
        Ok(())
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.counts.is_empty() {
            writeln!(f, "  nothing")?;
        }
        for (what, count) in &self.counts {
            writeln!(f, "{count:>10}  {what}")?;
        }
        if let Some(Balance { messages, files }) = &self.balance {
            write!(f, "\nMessages {messages}\nFiles {files}")?;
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
