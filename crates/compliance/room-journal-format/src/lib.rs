//! Layer 1: the format of the journal of archived rooms, and its verification, without input or output.
//! `docs/reference/record-formats.md` describes the files.
//!
//! Everything that is hashed or signed is one line of JSON, and is passed on as that text. So a verifier needs no canonical
//! form.

mod entry;
mod hash;
mod period;
mod segment;
mod signed;
mod source;
#[cfg(test)]
mod tests;
pub mod timestamp;

pub use entry::{Entry, FILE_PART_BYTES, FileContent, Kind, ProvenEntry};
pub use hash::{Hash, Hasher};
pub use period::PeriodCheck;
pub use segment::{ChainEnd, HeadFile, Part, Segment, SegmentBuilder, Summary};
pub use signed::{ChainState, Disposal, Head, PublicKey, Signed, SigningKey};
pub use source::{Page, PageQuery, Source, SourceError, SourceFuture};

/// Why something is not a valid part of a journal. Messages contain no content of entries.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct FormatError(String);

type Result<T> = std::result::Result<T, FormatError>;

fn invalid(why: impl Into<String>) -> FormatError {
    FormatError(why.into())
}

fn ensure(condition: bool, why: &str) -> Result<()> {
    if condition { Ok(()) } else { Err(invalid(why)) }
}

fn parse_line<T: serde::de::DeserializeOwned>(line: &str, what: &str) -> Result<T> {
    serde_json::from_str(line).map_err(|_| invalid(format!("{what} is malformed")))
}

fn to_line(value: &impl serde::Serialize) -> Result<String> {
    serde_json::to_string(value).map_err(|error| invalid(error.to_string()))
}
