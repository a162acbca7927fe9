//! A wall clock that can be set wrong for one process, with the library libfaketime. The monotonic clock is
//! not affected, as when a machine's time is changed.

use std::io::Result;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use crate::binary::environment;

/// Paths of Debian's package. The variant without `MT` sometimes gives the real time to a process with several threads.
const DEFAULT_PATHS: [&str; 3] = [
    "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1",
    "/usr/lib/aarch64-linux-gnu/faketime/libfaketimeMT.so.1",
    "/usr/lib/faketime/libfaketimeMT.so.1",
];
/// Environment variable with another path.
const PATH_VARIABLE: &str = "ALPHORN_FAKETIME";

/// The clock of a process.
#[derive(Debug)]
pub struct FakeClock {
    library: PathBuf,
    folder: TempDir,
}

impl FakeClock {
    /// Creates a clock with the correct time. Returns `None` if libfaketime is not installed (`apt install
    /// libfaketime`).
    #[must_use]
    pub fn find() -> Option<Self> {
        let configured = environment(PATH_VARIABLE).map(PathBuf::from);
        let library =
            configured.into_iter().chain(DEFAULT_PATHS.map(PathBuf::from)).find(|path| path.is_file())?;
        let clock = Self { library, folder: tempfile::tempdir().ok()? };
        clock.set(0).ok()?;
        Some(clock)
    }

    fn file(&self) -> PathBuf {
        self.folder.path().join("offset")
    }

    /// Returns the environment variables that the process needs.
    #[must_use]
    pub fn environment(&self) -> [(&'static str, String); 4] {
        let text = |path: &Path| path.to_string_lossy().into_owned();
        [
            ("LD_PRELOAD", text(&self.library)),
            ("FAKETIME_TIMESTAMP_FILE", text(&self.file())),
            ("FAKETIME_NO_CACHE", "1".to_owned()),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1".to_owned()),
        ]
    }

    /// Sets the clock ahead by a number of seconds, or back if it is negative.
    ///
    /// # Errors
    /// If the file that the process reads cannot be written.
    pub fn set(&self, seconds: i64) -> Result<()> {
        let (new, file) = (self.folder.path().join("new"), self.file());
        std::fs::write(&new, format!("{seconds:+}s\n"))?;
        // The rename is atomic, because the process may read the file at any time.
        std::fs::rename(new, file)
    }
}
