//! The order to fetch uploaded files from a backup, and how far it is.

use std::fmt;

use alphorn_host::data_dir::write_file;
use alphorn_object_storage::S3Access;
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use crate::error::{BackupError, Result};

/// From where files are fetched, and how far that is.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct FileOrder {
    /// The text of a key file.
    pub(crate) key: String,
    pub(crate) target: String,
    pub(crate) access: Option<S3Access>,
    /// Whether the files that the server has are read, to find damaged ones.
    pub(crate) verifies: bool,
    /// The last media id that is done, and the number of those.
    pub(crate) after: String,
    pub(crate) done: u64,
}

impl FileOrder {
    pub(crate) fn save(&self, path: &std::path::Path) -> Result<()> {
        write_file(path, &serde_json::to_vec(self)?, 0o600).map_err(BackupError::impossible)
    }
}

/// How far the fetching of uploaded files is.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct FileProgress {
    /// The number of files that are done.
    pub done: u64,
    /// The number of all files.
    pub all: u64,
    /// Why it does not continue now.
    pub error: Option<String>,
}

impl fmt::Display for FileProgress {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "{} of {} uploaded files are back from the backup",
            self.done.min(self.all),
            self.all
        )?;
        self.error.iter().try_for_each(|error| write!(formatter, ", and the others wait: {error}"))
    }
}

/// What the task shares with the rest of the service.
#[derive(Default)]
pub(crate) struct FileRestore {
    pub(crate) progress: Mutex<Option<FileProgress>>,
    /// An order that replaces the current one.
    pub(crate) next: Mutex<Option<FileOrder>>,
    pub(crate) ordered: Notify,
}

impl FileRestore {
    pub(crate) fn progress(&self) -> Option<FileProgress> {
        self.progress.lock().clone()
    }
}
