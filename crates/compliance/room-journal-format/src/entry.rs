//! Entries: the leaves of a segment's tree. An entry has only the hash of its content, so that it can be shown alone.

use ct_merkle::{InclusionProof, RootHash};
use serde::{Deserialize, Serialize};
use sha2::Sha256;

use crate::{Hash, Head, Result, ensure, invalid, parse_line};

/// The size of the parts in which files are stored.
pub const FILE_PART_BYTES: usize = 8 << 20;

/// What the content of an entry is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// An event in the federation format.
    Event,
    /// Sealed keys of the room with the archiver's receipts, by session id.
    Receipt,
    /// A [`FileContent`].
    File,
}

/// An entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The room id, or the uploader of a file.
    pub chain: String,
    /// The number in the chain, from 1 without gaps.
    pub number: u64,
    /// The leaf hash of the chain's previous entry.
    pub previous: Option<Hash>,
    /// When the server stored it, but not earlier than the previous entry.
    pub time_ms: u64,
    /// What its content is.
    pub kind: Kind,
    /// The event id, the media id, or an id of the receipts.
    pub id: String,
    /// The position in the server's log; 0 for files.
    pub position: i64,
    /// The hash of its content.
    pub content: Hash,
}

impl Entry {
    /// Parses the line of an entry.
    ///
    /// # Errors
    /// If it is none.
    pub fn parse(line: &str) -> Result<Self> {
        let entry: Self = parse_line(line, "an entry")?;
        let has_place = entry.number > 0 && entry.previous.is_none() == (entry.number == 1);
        ensure(has_place, "an entry has an impossible number or predecessor")?;
        Ok(entry)
    }

    pub(crate) fn check_content(&self, content: &str) -> Result<()> {
        ensure(Hash::of(content) == self.content, "the content of an entry does not match its hash")
    }
}

/// Describes an uploaded file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileContent {
    /// The uploader; for the copy of another server's file, that server.
    pub user_id: String,
    /// When it was uploaded.
    pub created_at_ms: u64,
    /// The content type, according to the client.
    pub content_type: Option<String>,
    /// The file name, according to the client.
    pub file_name: Option<String>,
    /// The size in bytes.
    pub size_bytes: u64,
    /// The SHA-256 hash in hexadecimal.
    pub sha256: String,
    /// Whether the server had lost the bytes before the journal could copy them.
    pub is_lost: bool,
}

impl FileContent {
    /// Parses the content of an entry.
    ///
    /// # Errors
    /// If it describes no file.
    pub fn parse(content: &str) -> Result<Self> {
        parse_line(content, "the description of a file")
    }

    /// Returns the number of parts that the journal has of the file.
    #[must_use]
    pub const fn parts(&self) -> u64 {
        if self.is_lost { 0 } else { self.size_bytes.div_ceil(FILE_PART_BYTES as u64) }
    }
}

/// An entry with the proof that a segment has it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProvenEntry {
    /// The line of the entry.
    pub entry: String,
    /// The line of its content, unless that is left out.
    pub content: Option<String>,
    /// The number of the segment.
    pub head: u64,
    /// The index in the segment, from 0.
    pub index: u64,
    /// The audit path, from the leaf to the root (RFC 6962, section 2.1.1).
    pub proof: Vec<Hash>,
}

impl ProvenEntry {
    /// Verifies the proof and the content against a verified head, and returns the entry.
    ///
    /// # Errors
    /// If the segment does not have it.
    pub fn open(&self, head: &Head) -> Result<Entry> {
        ensure(self.head == head.number, "an entry belongs to another head")?;
        let bytes = self.proof.iter().flat_map(|hash| hash.0).collect();
        let root = RootHash::<Sha256>::new(head.root.0.into(), head.entries);
        InclusionProof::try_from_bytes(bytes)
            .and_then(|proof| root.verify_inclusion(&self.entry, self.index, &proof))
            .map_err(|_| invalid("the proof of an entry does not match its head"))?;
        let entry = Entry::parse(&self.entry)?;
        self.content.as_deref().map_or(Ok(()), |content| entry.check_content(content))?;
        Ok(entry)
    }
}
