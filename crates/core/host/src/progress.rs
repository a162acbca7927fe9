//! Shows the progress of long operations on a terminal. Scripts do not see it.

use std::io::{IsTerminal as _, Write as _};
use std::time::{Duration, Instant};

const UPDATE_INTERVAL: Duration = Duration::from_millis(100);

/// A line that is updated in place.
pub struct Progress {
    what: &'static str,
    visible: bool,
    shown: Option<Instant>,
    start: Instant,
}

impl Progress {
    /// Creates a line for an operation, such as `copying files`.
    pub fn of(what: &'static str, quiet: bool) -> Self {
        Self { what, visible: !quiet && std::io::stderr().is_terminal(), shown: None, start: Instant::now() }
    }

    /// Shows how much of the work is done, and the time left.
    pub fn show(&mut self, done: u64, all: u64) {
        let percent = (done * 100).checked_div(all).unwrap_or(100);
        let elapsed = self.start.elapsed().as_secs();
        let left = || match elapsed.saturating_mul(all.saturating_sub(done)).checked_div(done).unwrap_or(0) {
            0 => String::new(),
            seconds @ 1..120 => format!(", about {seconds} s left"),
            seconds => format!(", about {} min left", seconds.div_ceil(60)),
        };
        self.write(done >= all, || format!("{done} of {all} ({percent} %){:22}", left()));
    }

    /// Shows how much is done if the total is unknown.
    pub fn count(&mut self, done: u64) {
        self.write(false, || done.to_string());
    }

    fn write(&mut self, last: bool, text: impl FnOnce() -> String) {
        let due = last || self.shown.is_none_or(|shown| shown.elapsed() >= UPDATE_INTERVAL);
        if !self.visible || !due {
            return;
        }
        self.shown = Some(Instant::now());
        // The operation continues if the terminal is closed.
        let _ = write!(std::io::stderr(), "\r{}: {}   ", self.what, text());
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if self.shown.is_some() {
            let _ = writeln!(std::io::stderr());
        }
    }
}
