//! Segments. Their lines are the head, its signature, the summary, and then each entry followed by its content. The first
//! three lines are also a file of their own, which outlives the segment.

use std::collections::HashSet;

use ct_merkle::mem_backed_tree::MemoryBackedTree;
use serde::{Deserialize, Serialize};
use sha2::Sha256;

use crate::{
    Entry, Hash, Head, Kind, ProvenEntry, PublicKey, Result, Signed, SigningKey, ensure, invalid, parse_line,
    to_line,
};

type Tree = MemoryBackedTree<Sha256, String>;

fn root_of(tree: &Tree) -> Hash {
    Hash((*tree.root().as_bytes()).into())
}

/// The last entry of a chain.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ChainEnd {
    /// Its number; 0 if the chain is empty.
    pub number: u64,
    /// Its leaf hash.
    pub hash: Option<Hash>,
    /// Its time.
    pub time_ms: u64,
}

/// The entries of one chain in a segment. They are next to each other.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part {
    /// The room id, or the uploader of files.
    pub chain: String,
    /// The number of the first entry.
    pub first: u64,
    /// The number of the last entry.
    pub last: u64,
    /// The leaf hash of the entry before the first.
    pub previous: Option<Hash>,
    /// The leaf hash of the last entry.
    pub last_hash: Hash,
    /// The time of the first entry.
    pub from_ms: u64,
    /// The time of the last entry.
    pub until_ms: u64,
}

impl Part {
    /// Returns its last entry.
    #[must_use]
    pub const fn end(&self) -> ChainEnd {
        ChainEnd { number: self.last, hash: Some(self.last_hash), time_ms: self.until_ms }
    }

    /// Returns true if it continues a chain without a gap.
    #[must_use]
    pub fn follows(&self, end: &ChainEnd) -> bool {
        Some(self.first) == end.number.checked_add(1)
            && self.previous == end.hash
            && self.from_ms >= end.time_ms
    }
}

/// Adds an entry to the parts of a segment.
fn add_to_parts(parts: &mut Vec<Part>, entry: &Entry, line: &str) -> Result<()> {
    let Entry { number, previous, time_ms, .. } = *entry;
    let (chain, last_hash) = (entry.chain.clone(), Hash::of_leaf(line));
    let new =
        Part { chain, first: number, last: number, previous, last_hash, from_ms: time_ms, until_ms: time_ms };
    match parts.last_mut().filter(|part| part.chain == new.chain) {
        Some(part) => {
            ensure(new.follows(&part.end()), "an entry is missing, or in the wrong order")?;
            (part.last, part.last_hash, part.until_ms) = (number, last_hash, time_ms);
        }
        None => parts.push(new),
    }
    Ok(())
}

/// Says what a segment has. Exports leave it out, because it names all rooms of the segment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// The id of the class for which the segment was written.
    pub class: String,
    /// It is kept at least until this time.
    pub keep_until_ms: u64,
    /// Its chains.
    pub parts: Vec<Part>,
}

/// The verified first three lines of a segment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HeadFile {
    /// The head as it was signed.
    pub signed: Signed,
    /// The head.
    pub head: Head,
    /// The summary.
    pub summary: Summary,
    /// The three lines.
    pub text: String,
}

fn lines(file: &[u8]) -> Result<std::str::Split<'_, char>> {
    let text = str::from_utf8(file).ok().and_then(|text| text.strip_suffix('\n'));
    Ok(text.ok_or_else(|| invalid("expected complete lines of UTF-8"))?.split('\n'))
}

impl HeadFile {
    /// Verifies and parses the file of a head.
    ///
    /// # Errors
    /// If any byte differs from what the key has signed.
    pub fn parse(file: &[u8], key: &PublicKey) -> Result<Self> {
        let mut lines = lines(file)?;
        let head = Self::read(&mut lines, key)?;
        ensure(lines.next().is_none(), "expected three lines")?;
        Ok(head)
    }

    fn read<'a>(lines: &mut impl Iterator<Item = &'a str>, key: &PublicKey) -> Result<Self> {
        let (Some(text), Some(signature), Some(line)) = (lines.next(), lines.next(), lines.next()) else {
            return Err(invalid("expected a head, its signature and a summary"));
        };
        let signed = Signed { text: text.to_owned(), signature: signature.to_owned() };
        let head = Head::open(&signed, key)?;
        ensure(Hash::of(line) == head.summary, "the summary does not match the head")?;
        let summary: Summary = parse_line(line, "the summary")?;
        let chains: HashSet<&str> = summary.parts.iter().map(|part| part.chain.as_str()).collect();
        ensure(chains.len() == summary.parts.len(), "the summary names a chain twice")?;
        Ok(Self { signed, head, summary, text: format!("{text}\n{signature}\n{line}\n") })
    }
}

/// A verified segment.
pub struct Segment {
    /// Its head and summary.
    pub head: HeadFile,
    entries: Vec<(Entry, String)>,
    tree: Tree,
}

impl Segment {
    /// Verifies and parses a segment.
    ///
    /// # Errors
    /// If any byte differs from what the key has signed.
    pub fn parse(file: &[u8], key: &PublicKey) -> Result<Self> {
        let mut lines = lines(file)?;
        let head = HeadFile::read(&mut lines, key)?;
        let (mut entries, mut tree, mut parts) = (Vec::new(), Tree::new(), Vec::new());
        while let Some(line) = lines.next() {
            let entry = Entry::parse(line)?;
            let content = lines.next().ok_or_else(|| invalid("the last entry lacks its content"))?;
            entry.check_content(content)?;
            add_to_parts(&mut parts, &entry, line)?;
            tree.push(line.to_owned());
            entries.push((entry, content.to_owned()));
        }
        ensure(tree.len() == head.head.entries, "the number of entries differs from that in the head")?;
        ensure(root_of(&tree) == head.head.root, "the entries do not match the root in the head")?;
        ensure(parts == head.summary.parts, "the entries do not match the summary")?;
        Ok(Self { head, entries, tree })
    }

    /// Returns its entries with their contents.
    #[must_use]
    pub fn entries(&self) -> &[(Entry, String)] {
        &self.entries
    }

    /// Returns the entry at an index with its proof, if there is one.
    #[must_use]
    pub fn prove(&self, index: usize, with_content: bool) -> Option<ProvenEntry> {
        let (entry, (_, content)) = (self.tree.get(index)?.clone(), self.entries.get(index)?);
        let proof = self.tree.prove_inclusion(index);
        Some(ProvenEntry {
            entry,
            content: with_content.then(|| content.clone()),
            head: self.head.head.number,
            index: index as u64,
            proof: proof.as_bytes().as_chunks::<32>().0.iter().copied().map(Hash).collect(),
        })
    }
}

/// Writes a segment, chain by chain.
#[derive(Default)]
pub struct SegmentBuilder {
    body: String,
    tree: Tree,
    parts: Vec<Part>,
    chain: String,
    end: ChainEnd,
}

impl SegmentBuilder {
    /// Starts to add the entries that follow the end of a chain.
    pub fn continue_chain(&mut self, chain: &str, end: ChainEnd) {
        (self.chain, self.end) = (chain.to_owned(), end);
    }

    /// Adds an entry to the current chain. `content` is JSON.
    ///
    /// # Errors
    /// If the chain cannot be continued.
    pub fn push(&mut self, kind: Kind, id: &str, position: i64, time_ms: u64, content: &str) -> Result<()> {
        // In JSON, these can only be white space.
        let content = content.replace(['\n', '\r'], " ");
        let entry = Entry {
            chain: self.chain.clone(),
            number: self.end.number.saturating_add(1),
            previous: self.end.hash,
            time_ms: time_ms.max(self.end.time_ms),
            kind,
            id: id.to_owned(),
            position,
            content: Hash::of(&content),
        };
        let line = to_line(&entry)?;
        add_to_parts(&mut self.parts, &entry, &line)?;
        self.end = self.parts.last().map_or(self.end, Part::end);
        self.body.extend([line.as_str(), "\n", content.as_str(), "\n"]);
        self.tree.push(line);
        Ok(())
    }

    /// Returns the file. `head` gets the number of entries, their root and the hash of the summary, and returns the head.
    ///
    /// # Errors
    /// If the segment is empty.
    pub fn finish(
        self,
        class: &str,
        keep_until_ms: u64,
        key: &SigningKey,
        head: impl FnOnce(u64, Hash, Hash) -> Head,
    ) -> Result<Vec<u8>> {
        ensure(!self.tree.is_empty(), "a segment needs an entry")?;
        let summary = to_line(&Summary { class: class.to_owned(), keep_until_ms, parts: self.parts })?;
        let Signed { text, signature } =
            head(self.tree.len(), root_of(&self.tree), Hash::of(&summary)).sign(key)?;
        Ok(format!("{text}\n{signature}\n{summary}\n{}", self.body).into_bytes())
    }
}
