//! Reads the output of tests. Failed, hanging and skipped ones are printed again at the end, which is all that some CI
//! systems show.

use std::io::{BufRead as _, BufReader, Read, Write};
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Instant;

/// Starts the line with which a test says that it cannot run (`tests/src/skip.rs`).
const SKIPPED: &str = "SKIPPED ";
/// Starts the line with which a test says that this machine is too small to judge its real-time target.
const NOT_MEASURABLE: &str = "NOT MEASURABLE ";
const FAILURES_MAX: usize = 5;
const LINES_MAX: usize = 20;
const LINE_CHARS_MAX: usize = 500;

/// Returns true for the first line of a failure in the output of Rust's tests, Playwright, Vitest or Python.
fn begins_failure(line: &str) -> bool {
    let is_panic = line.starts_with("thread '") && line.contains(" panicked at ");
    let is_playwright =
        line.trim_start().split_once(") [").is_some_and(|(number, _)| number.parse::<u32>().is_ok());
    is_panic || is_playwright || line.starts_with(" FAIL ") || line.starts_with("Traceback (")
}

/// Finds the messages of failed tests, without the backtraces of panics.
#[derive(Debug, Default)]
struct Failures {
    count: usize,
    /// How many more lines of the current message are wanted.
    lines_left: usize,
}

impl Failures {
    fn is_wanted(&mut self, line: &str) -> bool {
        if begins_failure(line) && self.count < FAILURES_MAX {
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

/// What the output of a step says.
#[derive(Debug, Default)]
pub(super) struct Findings {
    failures: Failures,
    /// The messages of failed tests.
    pub(super) messages: Vec<String>,
    /// Each skipped test, with its reason.
    pub(super) skipped: Vec<String>,
    /// Each target that could not be judged, with its reason.
    pub(super) not_measurable: Vec<String>,
    /// The tests that have run for a long time, and have not ended.
    pub(super) unfinished: Vec<String>,
}

impl Findings {
    pub(super) fn read(&mut self, line: &str) {
        if self.failures.is_wanted(line) {
            self.messages.push(line.chars().take(LINE_CHARS_MAX).collect());
        }
        self.skipped.extend(line.strip_prefix(SKIPPED).map(str::to_owned));
        self.not_measurable.extend(line.strip_prefix(NOT_MEASURABLE).map(str::to_owned));
        match line.strip_prefix("test ").and_then(|rest| rest.split_once(' ')) {
            Some((test, rest)) if rest.starts_with("has been running") => {
                self.unfinished.push(test.to_owned());
            }
            Some((test, _)) => self.unfinished.retain(|other| other != test),
            None => {}
        }
    }
}

/// Copies `output` to `copy`, with `label` before each line, and returns the lines with their times as they appear. Corrects the
/// "ok" of tests that were skipped.
pub(super) fn watch(
    output: impl Read + Send + 'static,
    mut copy: impl Write + Send + 'static,
    label: String,
) -> Receiver<(Instant, String)> {
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || {
        let mut false_lines = Vec::new();
        for bytes in BufReader::new(output).split(b'\n').map_while(Result::ok) {
            let mut line = String::from_utf8_lossy(&bytes).into_owned();
            if let Some((test, _)) = line.strip_prefix(SKIPPED).and_then(|rest| rest.split_once(": ")) {
                false_lines.push(format!("test {test} ... ok"));
            } else if false_lines.contains(&line) {
                line = line.replace("... ok", "... skipped");
            }
            let _closed = writeln!(copy, "{label}{line}");
            let _ended = sender.send((Instant::now(), line));
        }
    });
    receiver
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(output: &str) -> (Vec<String>, Findings) {
        let lines = watch(std::io::Cursor::new(output.to_owned()), std::io::sink(), String::new());
        let lines: Vec<_> = lines.iter().map(|(_, line)| line).collect();
        let mut findings = Findings::default();
        lines.iter().for_each(|line| findings.read(line));
        (lines, findings)
    }

    #[test]
    fn messages_are_found_without_their_backtraces() {
        let output = "test a ... FAILED\n---- a stdout ----\n\nthread 'a' (7) panicked at a.rs:1:1:\nfirst\n\nsecond\n\
                      stack backtrace:\n  0: a\n\nfailures:\n    a\n";
        assert_eq!(read(output).1.messages, ["thread 'a' (7) panicked at a.rs:1:1:", "first", "second"]);
    }

    #[test]
    fn failures_of_browser_tests_and_scripts_are_found() {
        for first in
            ["  1) [parallel] › a.mjs", " FAIL  tests/a.test.ts", "Traceback (most recent call last):"]
        {
            assert_eq!(
                read(&format!("  ✓  2 [parallel] › b.mjs\n{first}\ncause\n")).1.messages,
                [first, "cause"]
            );
        }
    }

    #[test]
    fn a_skipped_test_is_not_called_ok() {
        let (lines, findings) = read("SKIPPED m::a: needs root\ntest m::b ... ok\ntest m::a ... ok\n");
        assert_eq!(lines[1..], ["test m::b ... ok", "test m::a ... skipped"]);
        assert_eq!(findings.skipped, ["m::a: needs root"]);
    }

    #[test]
    fn a_hanging_test_is_named_and_a_slow_one_is_not() {
        let output = "test a has been running for over 60 seconds\ntest b has been running for over 60 seconds\n\
                      test a ... ok\n";
        assert_eq!(read(output).1.unfinished, ["b"]);
    }
}
