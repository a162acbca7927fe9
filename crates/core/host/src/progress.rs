//! Shows the progress of long operations on standard error.

use std::io::{IsTerminal as _, Write as _};
use std::path::Path;
use std::sync::mpsc::{RecvTimeoutError, sync_channel};
use std::time::{Duration, Instant};

use alphorn_store::progress::{Estimate, TaskProgress};

const UPDATE_INTERVAL: Duration = Duration::from_millis(100);
const LINE_INTERVAL: Duration = Duration::from_secs(3);

#[derive(PartialEq, Eq)]
enum Style {
    Hidden,
    InPlace,
    Lines,
}

/// A line that is updated in place on a terminal.
pub struct Progress {
    what: &'static str,
    style: Style,
    shown: Option<Instant>,
    start: Instant,
}

impl Progress {
    /// Creates a line for an operation, such as `copying files`. Scripts do not see it.
    pub fn of(what: &'static str, quiet: bool) -> Self {
        Self::awaited(what, quiet || !std::io::stderr().is_terminal())
    }

    /// Like [`Progress::of`], for an operation that somebody waits for. Without a terminal, it prints a line every few seconds.
    pub fn awaited(what: &'static str, quiet: bool) -> Self {
        let style = match (quiet, std::io::stderr().is_terminal()) {
            (true, _) => Style::Hidden,
            (false, true) => Style::InPlace,
            (false, false) => Style::Lines,
        };
        Self { what, style, shown: None, start: Instant::now() }
    }

    /// Shows how much of the work is done, and the time left.
    pub fn show(&mut self, done: u64, all: u64) {
        let (what, estimate) = (self.what, Estimate::new(done, all, self.start.elapsed()));
        self.write(done >= all, || format!("{what}: {estimate}"));
    }

    /// Shows how much is done if the total is unknown.
    pub fn count(&mut self, done: u64) {
        let what = self.what;
        self.write(false, || format!("{what}: {done}"));
    }

    fn write(&mut self, is_last: bool, text: impl FnOnce() -> String) {
        let pause = self.shown.unwrap_or(self.start).elapsed();
        // The operation continues if the terminal is closed.
        let _ = match self.style {
            Style::InPlace if is_last || pause >= UPDATE_INTERVAL => {
                write!(std::io::stderr(), "\r{:78}", text())
            }
            Style::Lines if pause >= LINE_INTERVAL.max(self.start.elapsed() / 20) => {
                writeln!(std::io::stderr(), "{}", text())
            }
            _ => return,
        };
        self.shown = Some(Instant::now());
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if self.shown.is_some() && self.style == Style::InPlace {
            let _ = writeln!(std::io::stderr());
        }
    }
}

/// Runs `work`, and meanwhile shows what this or another process does with the database in a data directory.
pub fn follow<T>(data_dir: &Path, quiet: bool, work: impl FnOnce() -> T) -> T {
    std::thread::scope(|scope| {
        let (_working, ended) = sync_channel::<()>(0);
        scope.spawn(move || {
            let mut line = Progress::awaited("", quiet);
            while ended.recv_timeout(UPDATE_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                if let Some(progress) = TaskProgress::read(data_dir) {
                    line.write(false, || progress.to_string());
                }
            }
        });
        work()
    })
}
