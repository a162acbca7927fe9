//! Why a bundle, a case file or an export cannot be used.

use alphorn_archive_keys::KeyError;
use alphorn_domain::jws::Flaw;
use alphorn_room_journal_format::FormatError;

/// An error of the commands that need no server.
#[derive(Debug, thiserror::Error)]
pub enum CaseError {
    /// A signature, or the structure of the data, is not valid.
    #[error("{0}")]
    Invalid(#[from] Flaw),
    /// A proof of the journal is not valid.
    #[error("a proof of the journal is not valid: {0}")]
    Journal(#[from] FormatError),
    /// The key of the archive does not open the bundle.
    #[error("the key of the archive does not open the bundle: {0}")]
    Key(#[from] KeyError),
    /// An error in a line of the bundle or the proofs.
    #[error("line {0}: {1}")]
    Line(u64, Box<Self>),
    /// A file of an export is missing, or is not what the proofs result in.
    #[error("{0} is missing, or does not match the proofs")]
    Mismatch(String),
    /// An export has an additional file.
    #[error("{0} does not belong to the export")]
    UnknownFile(String),
    /// The files of an export would exceed their limit.
    #[error("its files have {bytes} bytes, and the limit is {bytes_max}: raise it with --files-bytes-max")]
    FilesTooLarge {
        /// Their size.
        bytes: u64,
        /// The limit.
        bytes_max: u64,
    },
    /// Reading or writing failed.
    #[error(transparent)]
    Io(#[from] std::io::Error),
    /// The case file cannot be read or written.
    #[error(transparent)]
    Database(#[from] rusqlite::Error),
    /// A value cannot be converted to or from JSON.
    #[error(transparent)]
    Json(#[from] serde_json::Error),
}

pub(crate) type Result<T, E = CaseError> = std::result::Result<T, E>;
