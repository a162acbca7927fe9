//! Why an import or export ended early.

use std::fmt::Display;

use alphorn_model::Refusal;
use alphorn_store::StoreError;

/// Why an import or export ended early. What an import has written remains, and a repetition continues after it.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The data of the other system cannot be used.
    #[error("{0}")]
    Input(String),
    /// The log refused a record.
    #[error("{}; run the command again to continue", .0.message)]
    Log(Refusal),
    /// The store failed.
    #[error("{0}")]
    Store(StoreError),
    /// A file could not be read or written.
    #[error("{0}")]
    File(String),
}

/// The result of imports and exports.
pub type Result<T> = std::result::Result<T, Error>;

impl Error {
    /// Returns a function that describes invalid input.
    pub(crate) fn input<E: Display>(what: impl Display) -> impl FnOnce(E) -> Self {
        move |error| Self::Input(format!("{what}: {error}"))
    }

    /// Returns a function that describes a failure to write.
    pub(crate) fn writing<E: Display>(what: impl Display) -> impl FnOnce(E) -> Self {
        move |error| Self::File(format!("cannot write {what}: {error}"))
    }
}

impl From<StoreError> for Error {
    fn from(error: StoreError) -> Self {
        Self::Store(error)
    }
}

impl From<serde_json::Error> for Error {
    fn from(error: serde_json::Error) -> Self {
        Self::Input(format!("invalid JSON: {error}"))
    }
}
