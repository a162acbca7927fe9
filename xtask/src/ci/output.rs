//! Collects the messages of failed tests. They are printed again at the end, which is all that some CI systems show.

use std::io::{BufRead as _, BufReader, Read, Write};
use std::sync::mpsc::{self, Receiver};
use std::thread;

const FAILURES_MAX: usize = 5;
const LINES_MAX: usize = 20;
const LINE_CHARS_MAX: usize = 500;

/// Finds the messages of panics in the output of Rust's test harness, without their backtraces.
#[derive(Default)]
struct Failures {
    count: usize,
    /// How many more lines of the current message are wanted.
    lines_left: usize,
}

impl Failures {
    fn is_wanted(&mut self, line: &str) -> bool {
        if line.starts_with("thread '") && line.contains(" panicked at ") && self.count < FAILURES_MAX {
            (self.count, self.lines_left) = (self.count + 1, LINES_MAX);
        } else if ["stack backtrace:", "note: run with", "---- ", "failures:"]
            .iter()
            .any(|end| line.starts_with(end))
        {
            self.lines_left = 0;
        }
        let is_wanted = self.lines_left > 0 && !line.is_empty();
        self.lines_left -= usize::from(is_wanted);
        is_wanted
    }
}

/// Copies `output` to `copy`, and returns the lines about failures as they appear.
pub(super) fn watch(
    output: impl Read + Send + 'static,
    mut copy: impl Write + Send + 'static,
) -> Receiver<String> {
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || {
        let mut failures = Failures::default();
        for bytes in BufReader::new(output).split(b'\n').map_while(Result::ok) {
            let line = String::from_utf8_lossy(&bytes);
            let _closed = writeln!(copy, "{line}");
            if failures.is_wanted(&line) {
                let _ended = sender.send(line.chars().take(LINE_CHARS_MAX).collect());
            }
        }
    });
    receiver
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_found_without_their_backtraces() {
        let output = "test a ... FAILED\n---- a stdout ----\n\nthread 'a' (7) panicked at a.rs:1:1:\nfirst\n\nsecond\n\
                      stack backtrace:\n  0: a\n\nfailures:\n    a\n";
        let lines: Vec<_> = watch(output.as_bytes(), std::io::sink()).iter().collect();
        assert_eq!(lines, ["thread 'a' (7) panicked at a.rs:1:1:", "first", "second"]);
    }
}
