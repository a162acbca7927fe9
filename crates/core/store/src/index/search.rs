//! Full-text search in messages, room names and topics that are not encrypted. Specification: Client-Server API,
//! "Server Side Search".
//!
//! Each form of a message has its own entry: the original, and each edit with its new text. Which of them is the present one
//! depends on what the viewer may see, so the caller decides that.
//!
//! The index writes a new segment in every commit that changes it. Short messages therefore wait in the table
//! `search_pending`, and are indexed together. A search examines both.

use std::ops::Range;

use alphorn_model::{
    Position, Relation, Seq,
    text::{fold_for_search, is_ignorable, is_in_word, is_joiner},
};

use rusqlite::Connection;

use super::{
    Write,
    timeline::Head,
    words::{Joined, Run, runs, spellings},
};
use crate::{Reader, Result, StoreError};

/// Most phrases of a search term. Phrases are separated by whitespace.
const PHRASES_MAX: usize = 12;

/// Most runs of one phrase.
const RUNS_MAX: usize = 12;

/// Most parts of a word with hyphens or apostrophes that are highlighted together, and at which a joined word begins.
const PARTS_MAX: usize = 4;

/// Most characters of one run in a script without spaces.
const CHARS_MAX: usize = 32;

/// Pending messages are indexed with every record that has a multiple of this number, so that all nodes do the same.
pub(crate) const RECORDS_PER_SEGMENT: Seq = 256;

/// Most pending messages of one record, and most bytes of their tokens. They limit what a search has to examine.
const PENDING_PER_RECORD_MAX: usize = 8;
const PENDING_BYTES_MAX: usize = 1_024;

/// The key in the `meta` table with the phase of a compaction, and the pages that one step writes.
const COMPACTION: &str = "search_compaction";
const COMPACTION_PAGES: i64 = 250;

/// The part of an event that is searched.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SearchKey {
    /// `content.body` of messages.
    Body,
    /// `content.name` of `m.room.name`.
    Name,
    /// `content.topic` of `m.room.topic`.
    Topic,
}

impl SearchKey {
    /// All keys.
    pub const ALL: [Self; 3] = [Self::Body, Self::Name, Self::Topic];

    const fn column(self) -> &'static str {
        match self {
            Self::Body => "body",
            Self::Name => "name",
            Self::Topic => "topic",
        }
    }
}

/// A parsed search term. Every input is valid, but punctuation alone finds nothing.
#[derive(Debug, Clone, Default)]
pub struct SearchTerm {
    /// Each phrase with its forms, of which one has to match: as typed, and without apostrophes and hyphens.
    phrases: Vec<Vec<Phrase>>,
}

/// A part of a search term without whitespace.
#[derive(Debug, Clone)]
struct Phrase {
    /// Tokens that are adjacent in the index.
    tokens: Vec<String>,
    /// Whether the last token is a prefix.
    open: bool,
    /// The parts of the input after case folding.
    parts: Vec<Part>,
}

#[derive(Debug, Clone)]
enum Part {
    Word(String),
    /// Text in a script without spaces between words.
    Unspaced(String),
}

impl SearchTerm {
    /// Parses a search term.
    #[must_use]
    pub fn parse(term: &str) -> Self {
        let folded = fold_for_search(term);
        let phrases = folded.split_whitespace().map(Phrase::forms).filter(|forms| !forms.is_empty());
        Self { phrases: phrases.take(PHRASES_MAX).collect() }
    }

    /// Returns true if the term cannot find anything.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.phrases.is_empty()
    }

    /// Returns true if the term finds a text that is not in the index.
    #[must_use]
    pub fn is_in(&self, text: &str) -> bool {
        !self.is_empty() && self.matches_tokens(0, &tokens(0, text))
    }

    /// Returns the words of a text that match, as written in the text, and the number of all its words.
    #[must_use]
    pub fn matches(&self, text: &str) -> (Vec<String>, usize) {
        let words = written_words(text);
        let mut found = Vec::new();

        for first in 0..words.len() {
            let mut parts: Vec<_> = self.phrases.iter().flatten().flat_map(|form| &form.parts).collect();
            for written in compounds_from(text, words.get(first..).unwrap_or_default()) {
                let spellings: Vec<_> = spellings(written).map(|one| Joined::compounds(&one).text).collect();

                // Each part of the term is found in the shortest text that has it.
                if parts.extract_if(.., |part| part.finds(&spellings)).count() > 0 {
                    found.push(written.to_owned());
                }
                parts.retain(|part| {
                    let Part::Unspaced(letters) = part else { return true };
                    found.extend(
                        spellings.first().filter(|one| one.contains(letters)).map(|_| letters.clone()),
                    );
                    false
                });
            }
        }
        (found, words.len())
    }

    /// Returns true if the index would find a text with these [`tokens`].
    fn matches_tokens(&self, room: i64, tokens: &str) -> bool {
        let text = format!(" {tokens}");
        let is_found = |form: &Phrase| {
            let wanted: String = form.tokens.iter().map(|token| format!(" {room}_{token}")).collect();
            text.contains(&if form.open { wanted } else { wanted + " " })
        };
        self.phrases.iter().all(|forms| forms.iter().any(is_found))
    }

    /// Returns the FTS5 query for one room. Tokens consist only of letters and digits.
    fn query(&self, room: i64) -> String {
        let query_of = |form: &Phrase| {
            let tokens: Vec<_> = form.tokens.iter().map(|token| format!("{room}_{token}")).collect();
            format!("\"{}\"{}", tokens.join(" "), if form.open { " *" } else { "" })
        };
        let phrases = self
            .phrases
            .iter()
            .map(|forms| format!("({})", forms.iter().map(query_of).collect::<Vec<_>>().join(" OR ")));
        format!("({})", phrases.collect::<Vec<_>>().join(" AND "))
    }
}

/// Returns where the words of a text are that is not folded.
fn written_words(text: &str) -> Vec<Range<usize>> {
    let mut words: Vec<Range<usize>> = Vec::new();
    for (at, letter) in text.char_indices() {
        let is_letter = is_in_word(letter) && !is_joiner(letter);
        match words.last_mut().filter(|word| word.end == at) {
            Some(word) if is_letter || is_ignorable(letter) => word.end += letter.len_utf8(),
            None if is_letter => words.push(at..at + letter.len_utf8()),
            _ => {}
        }
    }
    words
}

/// Returns the first of these words, and then that with each further one that a hyphen or an apostrophe joins to it.
fn compounds_from<'a>(text: &'a str, words: &[Range<usize>]) -> impl Iterator<Item = &'a str> {
    let start = words.first().map_or(0, |first| first.start);
    let mut end = start;
    words.iter().take(PARTS_MAX).map_while(move |word| {
        let gap = text.get(std::mem::replace(&mut end, word.end)..word.start)?;
        text.get(start..word.end).filter(|_| fold_for_search(gap).chars().all(is_joiner))
    })
}

impl Part {
    /// Returns true if this is a word that finds a spelling of the text.
    fn finds(&self, spellings: &[String]) -> bool {
        let Self::Word(word) = self else { return false };
        let is_prefix = word.chars().nth(1).is_some();
        spellings.iter().any(|text| text == word || (is_prefix && text.starts_with(word.as_str())))
    }
}

impl Phrase {
    /// Returns the forms of folded text without whitespace; none if it is only punctuation.
    fn forms(text: &str) -> Vec<Self> {
        let joined = Some(Joined::compounds(text)).filter(Joined::has_seams);
        let forms = [Some(Self::new(text)), joined.map(|joined| Self::new(&joined.text))];
        forms.into_iter().flatten().filter(|form| !form.tokens.is_empty()).collect()
    }

    /// Parses folded text without whitespace.
    fn new(text: &str) -> Self {
        let mut phrase = Self { tokens: Vec::new(), open: false, parts: Vec::new() };
        let mut runs = runs(text).into_iter().take(RUNS_MAX).peekable();
        while let Some(run) = runs.next() {
            match run {
                Run::Word(word) => {
                    phrase.tokens.push(word.to_owned());
                    // Too many words start with the same single letter.
                    phrase.open = word.chars().nth(1).is_some();
                    phrase.parts.push(Part::Word(word.to_owned()));
                }
                Run::Unspaced(letters) => {
                    let cut = letters.len() > CHARS_MAX;
                    let letters = letters.get(..CHARS_MAX.min(letters.len())).unwrap_or_default();
                    let mut pairs = pairs(letters);
                    let last = cut || runs.peek().is_none();
                    if last && pairs.len() > 1 {
                        // In the index, the last character is paired with the next one, unless the text ends there.
                        pairs.pop();
                    }
                    phrase.tokens.append(&mut pairs);
                    phrase.open = true;
                    phrase.parts.push(Part::Unspaced(letters.concat()));
                    if cut {
                        break;
                    }
                }
            }
        }
        phrase
    }
}

/// Returns each character together with the next one, and the last one alone.
fn pairs(letters: &[&str]) -> Vec<String> {
    (0..letters.len())
        .filter_map(|start| Some(letters.get(start..letters.len().min(start + 2))?.concat()))
        .collect()
}

/// Returns the tokens of a text for the index. They contain the room, so that a search does not examine other rooms.
fn tokens(room: i64, text: &str) -> String {
    let mut tokens = String::with_capacity(text.len() * 2);
    let prefix = format!("{room}_");
    let mut push = |token: &str| tokens.extend([prefix.as_str(), token, " "]);
    let mut push_runs = |folded: &str| {
        for run in runs(folded) {
            match run {
                Run::Word(word) => push(word),
                Run::Unspaced(letters) => pairs(&letters).iter().for_each(|pair| push(pair)),
            }
        }
    };
    push_runs(&fold_for_search(text));

    // Other ways to type a phrase follow the text, so that its words remain adjacent.
    for phrase in
        text.split_whitespace().filter(|phrase| !phrase.bytes().all(|byte| byte.is_ascii_alphanumeric()))
    {
        for (number, spelling) in spellings(phrase).enumerate() {
            if number > 0 {
                push_runs(&spelling);
            }
            let joined = Joined::compounds(&spelling);
            if joined.has_seams() {
                push_runs(&joined.text);
                joined.tails().take(PARTS_MAX).for_each(&mut push_runs);
            }
        }
    }
    tokens
}

impl Reader<'_> {
    /// Returns true if the index of this node may still have words of erased messages.
    pub fn needs_search_compaction(&self) -> Result<bool> {
        Ok(self.meta(COMPACTION)?.is_some())
    }

    /// Returns the positions of at most `limit` matching events in these rooms before `before`, newest first.
    pub fn search(
        &self,
        rooms: &[i64],
        term: &SearchTerm,
        keys: &[SearchKey],
        before: Position,
        limit: usize,
    ) -> Result<Vec<Position>> {
        if rooms.is_empty() || term.is_empty() || keys.is_empty() {
            return Ok(Vec::new());
        }
        let columns: Vec<_> = keys.iter().map(|key| key.column()).collect();
        let queries: Vec<_> = rooms.iter().map(|room| term.query(*room)).collect();
        let query = format!("{{{}}} : ({})", columns.join(" "), queries.join(" OR "));
        let mut found = self.all(
            "SELECT rowid FROM search WHERE search MATCH ?1 AND rowid < ?2 ORDER BY rowid DESC LIMIT ?3",
            (query, before.0, limit),
            |row| Ok(Position(row.get(0)?)),
        )?;
        if keys.contains(&SearchKey::Body) {
            let pending =
                self.all("SELECT pos, room, tokens FROM search_pending WHERE pos < ?1", [before.0], |row| {
                    let room = row.get(1)?;
                    let matches =
                        rooms.contains(&room) && term.matches_tokens(room, row.get_ref(2)?.as_str()?);
                    Ok(matches.then_some(Position(row.get(0)?)))
                })?;
            found.extend(pending.into_iter().flatten());
            found.sort_unstable_by(|one, other| other.cmp(one));
            found.truncate(limit);
        }
        Ok(found)
    }
}

/// Adds the words of an event to the index.
pub(super) fn apply(write: &Write<'_>, nid: i64, head: &Head<'_>) -> Result<()> {
    add(write, nid, head, true)
}

/// Derives the words of the event at the position of `write` again. Unless it `may_wait`, it does not become pending.
pub(crate) fn add_again(write: &Write<'_>, reader: &Reader<'_>, may_wait: bool) -> Result<()> {
    forget(write, write.pos)?;

    let missing = || StoreError::Inconsistent(format!("the indexed event at {} is missing", write.pos.0));
    let (fact, _) = reader.event_fact(write.pos)?.ok_or_else(missing)?;
    let (nid, _) = reader.event_position(fact.event_id.as_str())?.ok_or_else(missing)?;
    add(write, nid, &Head::parse(&fact).map_err(StoreError::Inconsistent)?, may_wait)
}

fn add(write: &Write<'_>, nid: i64, head: &Head<'_>, may_wait: bool) -> Result<()> {
    #[derive(serde::Deserialize)]
    struct Words {
        body: Option<serde_json::Value>,
        name: Option<serde_json::Value>,
        topic: Option<serde_json::Value>,
        #[serde(rename = "m.new_content")]
        new_content: Option<serde_json::Value>,
    }
    let searched = match head.state_key.as_deref() {
        None => head.kind == "m.room.message",
        Some("") => matches!(&*head.kind, "m.room.name" | "m.room.topic"),
        Some(_) => false,
    };
    if !searched {
        return Ok(());
    }
    let Ok(mut words) = serde_json::from_str::<Words>(head.raw_content()) else { return Ok(()) };
    if Relation::parse(head.raw_content()).is_some() && write.reader().is_edit(nid, write.pos)? {
        words.body = words.new_content.and_then(|content| content.get("body").cloned());
    }

    let text = |kind: &str, value: &Option<serde_json::Value>| {
        let text = value.as_ref().and_then(serde_json::Value::as_str)?;
        Some(tokens(nid, text)).filter(|tokens| head.kind == kind && !tokens.is_empty())
    };
    let body = text("m.room.message", &words.body);
    let (name, topic) = (text("m.room.name", &words.name), text("m.room.topic", &words.topic));
    if body.is_none() && name.is_none() && topic.is_none() {
        return Ok(());
    }
    if let Some(body) = &body
        && may_wait
        && body.len() <= PENDING_BYTES_MAX
        && write.pos > Position::START
        && write.pos.index() < PENDING_PER_RECORD_MAX
    {
        write.run("INSERT INTO search_pending VALUES (?1, ?2, ?3)", (write.pos.0, nid, body))?;
        return Ok(());
    }
    write.run(
        "INSERT INTO search (rowid, body, name, topic) VALUES (?1, ?2, ?3, ?4)",
        (write.pos.0, body, name, topic),
    )?;
    Ok(())
}

/// Moves the pending messages to the index, if that is due after the record `seq`.
pub(crate) fn index_pending(connection: &Connection, seq: Seq) -> Result<()> {
    if seq.is_multiple_of(RECORDS_PER_SEGMENT) {
        connection.execute_batch(
            "INSERT INTO search (rowid, body) SELECT pos, tokens FROM search_pending ORDER BY pos; \
             DELETE FROM search_pending",
        )?;
        // The index of this node can need more steps than that of the node which has erased a person.
        compact(connection)?;
    }
    Ok(())
}

/// Notes that the index has words that must not remain on the disk. It only marks deleted entries, until it is merged.
pub(super) fn request_compaction(connection: &Connection) -> Result<()> {
    connection.execute("INSERT OR REPLACE INTO meta VALUES (?1, 'requested')", [COMPACTION])?;
    Ok(())
}

/// Takes one step of a requested compaction. It changes the layout of the index, which differs between nodes anyway.
pub(super) fn compact(connection: &Connection) -> Result<()> {
    let Some(phase) = Reader::new(connection, None).meta(COMPACTION)? else { return Ok(()) };
    let merge = |pages: i64| -> Result<bool> {
        let before = connection.total_changes();
        connection.execute("INSERT INTO search (search, rank) VALUES ('merge', ?1)", [pages])?;
        Ok(connection.total_changes() - before > 1)
    };
    // A merge that began earlier may have copied the words already, so it is completed first.
    if merge(COMPACTION_PAGES)? {
        return Ok(());
    }
    if phase == "requested" {
        // A negative number starts to merge all segments.
        merge(-COMPACTION_PAGES)?;
        connection.execute("UPDATE meta SET value = 'running' WHERE key = ?1", [COMPACTION])?;
    } else {
        connection.execute("DELETE FROM meta WHERE key = ?1", [COMPACTION])?;
    }
    Ok(())
}

/// Removes the words of a redacted event from the index.
pub(super) fn forget(write: &Write<'_>, position: Position) -> Result<()> {
    if write.run("DELETE FROM search_pending WHERE pos = ?1", [position.0])? == 0 {
        write.run("DELETE FROM search WHERE rowid = ?1", [position.0])?;
    }
    Ok(())
}

#[cfg(test)]
mod tests;
