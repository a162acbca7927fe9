//! The objects in the journal's target: their names, and reading them with their signatures checked.

use alphorn_object_storage::{Layout, S3Access, Target};
use alphorn_room_journal_format::{Disposal, Hash, HeadFile, PublicKey, Segment};

use crate::error::{JournalError, Result, blocking};

/// Names the server and its key.
pub(crate) const MARKER: &str = "alphorn-journal.txt";
pub(crate) const HEADS: &str = "heads";
pub(crate) const PROBES: &str = "probes";

/// Segments are not encrypted, so other users may not read them.
const LAYOUT: Layout = Layout { marker: MARKER, file_mode: 0o440, folder_mode: 0o750, open_folder: None };

pub(crate) fn segment_name(number: u64) -> String {
    format!("segments/{number:010}.jsonl")
}

pub(crate) fn head_name(number: u64) -> String {
    format!("{HEADS}/{number:010}.jsonl")
}

pub(crate) fn token_name(number: u64) -> String {
    format!("{HEADS}/{number:010}.tsr")
}

pub(crate) fn disposal_name(number: u64) -> String {
    format!("{HEADS}/{number:010}.disposed")
}

pub(crate) fn files_folder(number: u64) -> String {
    format!("files/{number:010}")
}

pub(crate) fn file_name(number: u64, sha256: &Hash, part: u64) -> String {
    format!("{}/{sha256}.{part}", files_folder(number))
}

/// A target, and the key that its objects must be signed with.
pub(crate) struct Objects {
    pub(crate) target: Target,
    pub(crate) key: PublicKey,
}

impl Objects {
    pub(crate) fn new(location: &str, access: Option<&S3Access>, key: PublicKey) -> Result<Self> {
        Ok(Self { target: Target::new(location, access, LAYOUT)?, key })
    }

    pub(crate) async fn head(&self, number: u64) -> Result<Option<HeadFile>> {
        let name = head_name(number);
        let Some(file) = self.target.get(&name).await? else { return Ok(None) };
        let head = HeadFile::parse(&file, &self.key).map_err(|error| JournalError::invalid(&name, error))?;
        check_number(&name, &head, number).map(|()| Some(head))
    }

    pub(crate) async fn segment(&self, number: u64) -> Result<Option<Segment>> {
        let (name, key) = (segment_name(number), self.key);
        let Some(file) = self.target.get(&name).await? else { return Ok(None) };
        blocking(move || {
            let segment = Segment::parse(&file, &key).map_err(|error| JournalError::invalid(&name, error))?;
            check_number(&name, &segment.head, number).map(|()| Some(segment))
        })
        .await
    }

    /// Fails unless the server has signed the disposal of a segment that the target lacks.
    pub(crate) async fn check_disposal(&self, head: &HeadFile) -> Result<()> {
        let (name, number) = (disposal_name(head.head.number), head.head.number);
        let file =
            self.target.get(&name).await?.ok_or_else(|| JournalError::Missing(segment_name(number)))?;
        let disposal = Disposal::parse(&file, &head.signed.hash(), &self.key);
        disposal.map(drop).map_err(|error| JournalError::invalid(&name, error))
    }

    /// Returns the names of all parts of a segment's files.
    pub(crate) async fn files(&self, number: u64) -> Result<Vec<String>> {
        let folder = files_folder(number);
        Ok(self.target.list(&folder).await?.iter().map(|name| format!("{folder}/{name}")).collect())
    }
}

fn check_number(name: &str, head: &HeadFile, number: u64) -> Result<()> {
    if head.head.number == number {
        return Ok(());
    }
    Err(JournalError::invalid(name, format!("it has the number {}", head.head.number)))
}
