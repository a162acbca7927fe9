//! What commands print.

use std::io::Write as _;

use anyhow::Context as _;
use serde_json::Value;

/// The format of a command's result.
#[derive(Clone, Copy)]
pub struct Output {
    /// Whether it is JSON.
    pub json: bool,
}

impl Output {
    /// Prints the result as JSON, or as readable text.
    pub fn print(self, result: &Value, text: impl FnOnce(&Value) -> String) -> anyhow::Result<()> {
        print(&if self.json { format!("{result}\n") } else { text(result) })
    }
}

/// Writes to standard output. A closed pipe, for example from `| head`, is no error.
pub fn print(text: &str) -> anyhow::Result<()> {
    match std::io::stdout().lock().write_all(text.as_bytes()) {
        Err(error) if error.kind() == std::io::ErrorKind::BrokenPipe => Ok(()),
        outcome => outcome.context("cannot write to standard output"),
    }
}
