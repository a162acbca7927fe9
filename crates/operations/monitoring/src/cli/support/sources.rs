//! Reads the program's own constants, and the end of the server's log.

use std::collections::VecDeque;
use std::fs::File;
use std::io;
use std::io::{BufRead, BufReader, Read as _};
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::Path;
use std::process::{Command, Stdio};

use alphorn_host::services::{LOG_SERVER, NODE};
use anyhow::Context as _;

use crate::cli::support::BundleOptions;

const LINES_MAX: usize = 20_000;
/// Longer lines are cut.
const LINE_BYTES_MAX: u64 = 8 * 1024;

/// Returns the read-only parts of the executable, as they are in its file. Without `/proc`, there are none.
pub(super) fn program_constants() -> Vec<u8> {
    let read = || {
        let program = File::open("/proc/self/exe").ok()?;
        let (metadata, path) = (program.metadata().ok()?, std::fs::read_link("/proc/self/exe").ok()?);
        let maps = std::fs::read_to_string("/proc/self/maps").ok()?;
        let mut constants = Vec::new();
        for line in maps.lines().filter(|line| line.ends_with(&*path.to_string_lossy())) {
            let mut fields = line.split(' ');
            let ((start, end), access) = (fields.next()?.split_once('-')?, fields.next()?);
            let [start, end, offset] =
                [start, end, fields.next()?].map(|hex| u64::from_str_radix(hex, 16).ok());
            if access == "r--p" {
                let length = end?.checked_sub(start?)?.min(metadata.size().checked_sub(offset?)?);
                let mut part = vec![0; usize::try_from(length).ok()?];
                program.read_exact_at(&mut part, offset?).ok()?;
                constants.append(&mut part);
            }
        }
        Some(constants)
    };
    read().unwrap_or_default()
}

/// Returns the last lines of the log. Without a journal, there are none.
pub(super) fn log_lines(options: &BundleOptions) -> anyhow::Result<VecDeque<String>> {
    match options.log.as_deref() {
        Some(path) if path == Path::new("-") => Ok(last_lines(io::stdin().lock())?),
        Some(path) => File::open(path)
            .and_then(|file| last_lines(BufReader::new(file)))
            .with_context(|| format!("cannot read {}", path.display())),
        None => Ok(journal(options.hours).unwrap_or_default()),
    }
}

fn journal(hours: u32) -> Option<VecDeque<String>> {
    let mut command = Command::new("journalctl");
    command.args(["--quiet", "--no-pager", "--output=cat", "--unit", NODE, "--unit", LOG_SERVER]);
    command.arg(format!("--since=-{hours}h")).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.spawn().ok()?;
    let lines = child.stdout.take().and_then(|output| last_lines(BufReader::new(output)).ok());
    child.wait().ok()?;
    lines
}

fn last_lines(mut reader: impl BufRead) -> io::Result<VecDeque<String>> {
    let (mut lines, mut line) = (VecDeque::new(), Vec::new());
    while reader.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut line)? > 0 {
        if !line.ends_with(b"\n") {
            reader.skip_until(b'\n')?;
        }
        if lines.len() == LINES_MAX {
            lines.pop_front();
        }
        lines.push_back(String::from_utf8_lossy(&line).trim_end().to_owned());
        line.clear();
    }
    Ok(lines)
}
