//! Why the journal cannot be written or read.

use alphorn_model::Refusal;
use alphorn_object_storage::TargetError;
use alphorn_room_journal_format::{FormatError, SourceError};

/// Why the journal cannot be written or read. Messages contain no secrets and no content.
#[derive(Debug, thiserror::Error)]
pub enum JournalError {
    /// The target is absent, full or too slow, or refuses a request.
    #[error("the journal's target failed: {0}")]
    Target(#[from] TargetError),
    /// The target lacks an object.
    #[error("the journal lacks {0}")]
    Missing(String),
    /// An object is damaged or forged.
    #[error("{name} of the journal is invalid: {why}")]
    Invalid {
        /// The object.
        name: String,
        /// The reason.
        why: String,
    },
    /// Another node has written the next segment first.
    #[error("another node has written the next segment first")]
    Overtaken,
    /// What was requested cannot be done.
    #[error("{0}")]
    Impossible(String),
    /// The server refused a read or write.
    #[error("{}", .0.message)]
    Refused(Refusal),
}

impl JournalError {
    pub(crate) fn invalid(name: &str, why: impl ToString) -> Self {
        Self::Invalid { name: name.to_owned(), why: why.to_string() }
    }

    pub(crate) fn impossible(why: impl ToString) -> Self {
        Self::Impossible(why.to_string())
    }
}

impl From<Refusal> for JournalError {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

impl From<FormatError> for JournalError {
    fn from(error: FormatError) -> Self {
        Self::impossible(error)
    }
}

impl From<serde_json::Error> for JournalError {
    fn from(error: serde_json::Error) -> Self {
        Self::impossible(error)
    }
}

impl From<JournalError> for SourceError {
    fn from(error: JournalError) -> Self {
        Self(error.to_string())
    }
}

pub(crate) type Result<T> = std::result::Result<T, JournalError>;

/// Runs work that takes long on a thread that may block.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T> + Send + 'static,
) -> Result<T> {
    tokio::task::spawn_blocking(work).await.map_err(JournalError::impossible)?
}
