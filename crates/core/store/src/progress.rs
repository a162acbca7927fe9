//! The progress of long work on a database. A server answers no requests during it, so commands read it from a file, which
//! counts only while its writer holds a lock on it.

use std::{
    fmt,
    fs::{File, TryLockError},
    io::Read as _,
    os::unix::fs::{FileExt as _, OpenOptionsExt as _},
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use serde::{Deserialize, Serialize};

/// The name of the file, in the folder of the database.
const FILE: &str = "progress.json";
/// Each version has this size, and so replaces the previous one with one write.
const FILE_BYTES: usize = 256;
const WRITE_INTERVAL: Duration = Duration::from_millis(250);
const LOG_INTERVAL: Duration = Duration::from_secs(2);
const LOG_INTERVAL_MAX: Duration = Duration::from_secs(60);

/// What is being done.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Task {
    /// Copying tables whose columns have changed.
    ConvertTables,
    /// Deriving some tables again.
    UpgradeTables,
    /// Deriving all tables from the log.
    RebuildTables,
    /// Waiting for another node to create a snapshot.
    AwaitSnapshot,
    /// Receiving a snapshot.
    DownloadSnapshot,
    /// Checking a snapshot.
    VerifySnapshot,
    /// Applying the records of a cluster.
    ReadLog,
}

impl Task {
    const fn text(self) -> &'static str {
        match self {
            Self::ConvertTables => "converting changed tables",
            Self::UpgradeTables => "filling changed tables",
            Self::RebuildTables => "rebuilding tables",
            Self::AwaitSnapshot => "waiting for a snapshot (step 1 of 3)",
            Self::DownloadSnapshot => "downloading a snapshot (step 2 of 3)",
            Self::VerifySnapshot => "verifying a snapshot (step 3 of 3)",
            Self::ReadLog => "reading the cluster's log",
        }
    }
}

/// How far some work is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Estimate {
    /// The part that is done.
    pub percent: u64,
    /// The remaining time at the pace so far. It is unknown at first.
    pub seconds_left: Option<u64>,
}

impl Estimate {
    /// Calculates it from the time that `done` of `all` units have taken.
    #[must_use]
    pub fn new(done: u64, all: u64, elapsed: Duration) -> Self {
        let left_ms = (elapsed.as_millis() * u128::from(all.saturating_sub(done))).checked_div(done.into());
        Self {
            percent: done.min(all).saturating_mul(100).checked_div(all).unwrap_or(100),
            seconds_left: left_ms
                .filter(|_| elapsed >= WRITE_INTERVAL)
                .and_then(|ms| ms.div_ceil(1_000).try_into().ok()),
        }
    }
}

impl fmt::Display for Estimate {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} %", self.percent)?;
        match self.seconds_left.unwrap_or(0) {
            0 => Ok(()),
            seconds @ 1..120 => write!(formatter, ", about {seconds} s left"),
            seconds => write!(formatter, ", about {} min left", seconds.div_ceil(60)),
        }
    }
}

/// A task in progress.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskProgress {
    /// The task.
    pub task: Task,
    /// How far it is.
    #[serde(flatten)]
    pub estimate: Estimate,
}

impl TaskProgress {
    /// Returns what is being done with the database in a folder.
    #[must_use]
    pub fn read(folder: &Path) -> Option<Self> {
        let path = folder.join(FILE);
        // Root reads it, and the server's user owns the folder.
        path.symlink_metadata().ok().filter(std::fs::Metadata::is_file)?;
        let file = File::open(path).ok()?;
        let mut text = String::with_capacity(FILE_BYTES);
        (&file).take(FILE_BYTES as u64).read_to_string(&mut text).ok()?;
        serde_json::from_str(&text)
            .ok()
            .filter(|_| matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)))
    }
}

impl fmt::Display for TaskProgress {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}: {}", self.task.text(), self.estimate)
    }
}

/// Writes the progress of a task to the file and the server's log. The task continues if that fails.
pub struct Reporter {
    task: Task,
    path: PathBuf,
    file: Option<File>,
    start: Instant,
    next_write: Duration,
    next_log: Duration,
}

impl Reporter {
    /// Begins a task on a database.
    #[must_use]
    pub fn begin(database: &Path, task: Task) -> Self {
        let path = database.with_file_name(FILE);
        drop(std::fs::remove_file(&path));
        let file = File::options().write(true).create_new(true).mode(0o600).open(&path);
        let file = file.ok().filter(|file| file.try_lock().is_ok());
        let mut reporter = Self {
            task,
            path,
            file,
            start: Instant::now(),
            next_write: Duration::ZERO,
            next_log: Duration::ZERO,
        };
        reporter.show(0, 1);
        reporter
    }

    /// Notes that `done` of `all` units are done.
    pub fn show(&mut self, done: u64, all: u64) {
        let elapsed = self.start.elapsed();
        if elapsed < self.next_write {
            return;
        }
        self.next_write = elapsed + WRITE_INTERVAL;
        let (task, estimate) = (self.task, Estimate::new(done, all, elapsed));
        if let (Some(file), Ok(json)) = (&self.file, serde_json::to_string(&TaskProgress { task, estimate }))
        {
            drop(file.write_all_at(format!("{json:FILE_BYTES$}").as_bytes(), 0));
        }
        if elapsed >= self.next_log {
            self.next_log = elapsed + (elapsed / 10).clamp(LOG_INTERVAL, LOG_INTERVAL_MAX);
            tracing::info!(
                percent = estimate.percent,
                seconds_left = estimate.seconds_left,
                "{}",
                task.text()
            );
        }
    }
}

impl Drop for Reporter {
    fn drop(&mut self) {
        drop(std::fs::remove_file(&self.path));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_left_follows_the_pace() {
        let text = |done, all, seconds| Estimate::new(done, all, Duration::from_secs(seconds)).to_string();
        assert_eq!(text(0, 8, 10), "0 %");
        assert_eq!(text(2, 8, 10), "25 %, about 30 s left");
        assert_eq!(text(1 << 42, 1 << 43, 7_200), "50 %, about 120 min left");
        assert_eq!(text(9, 8, 10), "100 %");
    }

    #[test]
    fn the_file_of_a_killed_server_does_not_count() {
        let folder = tempfile::tempdir().unwrap();
        let reporter = Reporter::begin(&folder.path().join("store.db"), Task::RebuildTables);
        assert_eq!(TaskProgress::read(folder.path()).unwrap().to_string(), "rebuilding tables: 0 %");
        let content = std::fs::read(folder.path().join(FILE)).unwrap();
        drop(reporter);
        std::fs::write(folder.path().join(FILE), content).unwrap();
        assert_eq!(TaskProgress::read(folder.path()), None);
    }
}
