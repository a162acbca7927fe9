//! Why a backup, restore or rehearsal failed.

use alphorn_model::Refusal;
use alphorn_object_storage::TargetError;
use alphorn_store::StoreError;

/// Why a backup, restore or rehearsal failed. Messages contain no secrets.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// The target is absent, full or too slow, or refuses a request.
    #[error("the target of backups failed: {0}")]
    Target(String),
    /// The backup lacks something.
    #[error("the backup lacks {0}")]
    Missing(String),
    /// An object is damaged or forged, or the key does not open it.
    #[error("{name} of the backup is invalid: {why}")]
    Invalid {
        /// The object.
        name: String,
        /// The reason.
        why: String,
    },
    /// A segment is intact, but does not fit the snapshot.
    #[error("{0} of the backup does not continue the records before it")]
    Discontinuity(String),
    /// What was requested cannot be done.
    #[error("{0}")]
    Impossible(String),
    /// The server refused a read or write.
    #[error("{}", .0.message)]
    Refused(Refusal),
    /// The database failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// A file of this machine failed.
    #[error(transparent)]
    Io(#[from] std::io::Error),
    /// A value cannot be converted to or from JSON.
    #[error(transparent)]
    Json(#[from] serde_json::Error),
}

impl BackupError {
    pub(crate) fn invalid(name: &str, why: impl ToString) -> Self {
        Self::Invalid { name: name.to_owned(), why: why.to_string() }
    }

    pub(crate) fn impossible(why: impl ToString) -> Self {
        Self::Impossible(why.to_string())
    }
}

impl From<TargetError> for BackupError {
    fn from(error: TargetError) -> Self {
        match error {
            TargetError::Invalid(why) => Self::Impossible(why),
            TargetError::Failed(why) => Self::Target(why),
        }
    }
}

impl From<Refusal> for BackupError {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

impl From<BackupError> for Refusal {
    fn from(error: BackupError) -> Self {
        match error {
            BackupError::Refused(refusal) => refusal,
            error => Self::invalid_param(error.to_string()),
        }
    }
}

pub(crate) type Result<T> = std::result::Result<T, BackupError>;

/// Runs work that blocks or takes long on a thread that may do so.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T> + Send + 'static,
) -> Result<T> {
    tokio::task::spawn_blocking(work).await.map_err(BackupError::impossible)?
}
