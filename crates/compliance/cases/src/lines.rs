//! The lines of a bundle, and of the proofs in an export. `docs/reference/case-proofs.md` defines them.

use std::io::{BufRead, Read as _};

use alphorn_archive_keys::SealedKey;
use alphorn_domain::jws::{Flaw, ensure};
use alphorn_model::{approval::Jws, json};
use alphorn_room_journal_format::{ProvenEntry, Signed};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde::{Deserialize, Serialize};

use crate::{
    error::{CaseError, Result},
    megolm::Problem,
};

pub(crate) const FORMAT: &str = "alphorn-case-1";

const LINE_BYTES_MAX: u64 = 8 << 20;

pub(crate) const MISPLACED: Flaw = Flaw("this kind of line is not expected here");

/// One line of JSON.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub(crate) enum Line {
    /// The first line.
    Case(CaseLine),
    /// Only in a bundle, as its second line: the key of the sealed lines, encrypted for the archive.
    Secret(String),
    /// Starts a room.
    Chain(Signed),
    /// Starts a segment of the journal.
    Head(HeadLine),
    /// Only in a bundle: a room key for entries of the current segment.
    Key {
        session_id: String,
        sealed: Box<SealedKey>,
    },
    Entry(Box<EntryLine>),
    /// Only in a bundle: a sealed [`FileLine`]. The content of the file follows.
    SealedFile(String),
    /// Only in a bundle: a sealed part of the content of a file.
    SealedData(String),
    /// Only in an export.
    File(Box<FileLine>),
    /// The last line.
    End {},
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct CaseLine {
    pub(crate) format: String,
    pub(crate) request: Jws,
    pub(crate) decisions: Vec<Jws>,
}

#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct HeadLine {
    pub(crate) signed: Signed,
    /// The response of the timestamp authority, in base64.
    pub(crate) token: Option<String>,
}

impl HeadLine {
    pub(crate) fn new(signed: Signed, token: Option<&[u8]>) -> Self {
        Self { signed, token: token.map(|token| STANDARD.encode(token)) }
    }
}

/// An entry of the journal. In an export, an encrypted event has either a key or a problem.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct EntryLine {
    pub(crate) proven: ProvenEntry,
    /// The key of this one message, in base64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) message_key: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) problem: Option<Problem>,
}

/// The entry of an upload.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct FileLine {
    pub(crate) head: HeadLine,
    pub(crate) proven: ProvenEntry,
}

pub(crate) fn from_base64(text: &str) -> Result<Vec<u8>, Flaw> {
    STANDARD.decode(text).or(Err(Flaw("expected base64")))
}

/// Reads untrusted lines.
pub(crate) struct Lines<R> {
    reader: R,
    number: u64,
}

impl<R: BufRead> Lines<R> {
    pub(crate) const fn new(reader: R) -> Self {
        Self { reader, number: 0 }
    }

    /// Passes the next line to `handle`, and adds its number to errors.
    pub(crate) fn one<T>(&mut self, handle: impl FnOnce(Line) -> Result<T>) -> Result<T> {
        self.number += 1;
        self.read().and_then(handle).map_err(|error| CaseError::Line(self.number, Box::new(error)))
    }

    /// Passes all lines before the last one to `handle`.
    pub(crate) fn rest(mut self, mut handle: impl FnMut(Line) -> Result<()>) -> Result<()> {
        while self.one(|line| match line {
            Line::End {} => Ok(false),
            line => handle(line).map(|()| true),
        })? {}
        Ok(ensure(self.reader.fill_buf()?.is_empty(), "data follows the last line")?)
    }

    fn read(&mut self) -> Result<Line> {
        let mut bytes = Vec::new();
        self.reader.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut bytes)?;
        ensure(bytes.ends_with(b"\n"), "the file is incomplete, or the line is too long")?;
        Ok(json::parse(&bytes).or(Err(Flaw("the line does not have the expected format")))?)
    }
}
