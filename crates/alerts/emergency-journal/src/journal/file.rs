//! The file of the emergency journal: one sealed entry on each line.

use std::{
    fs::{File, OpenOptions},
    io::{self, Write as _},
    os::unix::fs::OpenOptionsExt as _,
    path::{Path, PathBuf},
};

use alphorn_model::journal::JournalEntry;

/// Encrypts and authenticates the lines of the emergency journal.
pub(crate) trait Seal: Send + 'static {
    /// Returns the sealed text, without line breaks.
    fn seal(&self, text: &str) -> Option<String>;
    /// Returns the original text, unless the line is damaged or has another key.
    fn unseal(&self, line: &str) -> Option<String>;
}

pub(super) struct JournalFile {
    path: PathBuf,
    seal: Box<dyn Seal>,
    /// The number of entries in the file, including those that are on the log by now.
    pub(super) lines: usize,
}

fn sync_folder(path: &Path) -> io::Result<()> {
    File::open(path.with_file_name("."))?.sync_all()
}

impl JournalFile {
    /// Reads the file, if it exists. A damaged line costs only its own entry.
    pub(super) fn open(path: PathBuf, seal: Box<dyn Seal>) -> io::Result<(Self, Vec<JournalEntry>)> {
        let bytes = match std::fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            bytes => bytes?,
        };
        let text = String::from_utf8_lossy(&bytes);
        let lines = || text.lines().filter(|line| !line.is_empty());
        let entries: Vec<JournalEntry> =
            lines().filter_map(|line| serde_json::from_str(&seal.unseal(line)?).ok()).collect();
        let damaged = lines().count() - entries.len();
        if damaged > 0 {
            let copy = path.with_extension("damaged");
            std::fs::copy(&path, &copy)?;
            tracing::warn!(damaged, copy = %copy.display(), "skipped unreadable lines of the alert journal");
        }
        Ok((Self { lines: lines().count(), path, seal }, entries))
    }

    /// Adds entries durably.
    pub(super) fn append(&mut self, entries: &[&JournalEntry]) -> io::Result<()> {
        self.write(&self.path, OpenOptions::new().append(true), entries)?;
        if self.lines == 0 {
            sync_folder(&self.path)?;
        }
        self.lines += entries.len();
        Ok(())
    }

    /// Replaces all entries atomically.
    pub(super) fn replace(&mut self, entries: &[&JournalEntry]) -> io::Result<()> {
        if entries.is_empty() {
            self.lines = 0;
            return std::fs::remove_file(&self.path);
        }
        let new = self.path.with_extension("new");
        self.write(&new, OpenOptions::new().write(true).truncate(true), entries)?;
        std::fs::rename(&new, &self.path)?;
        self.lines = entries.len();
        sync_folder(&self.path)
    }

    fn write(&self, path: &Path, options: &mut OpenOptions, entries: &[&JournalEntry]) -> io::Result<()> {
        let mut file = options.create(true).mode(0o600).open(path)?;
        for entry in entries {
            let line = self.seal.seal(&serde_json::to_string(entry)?);
            let line = line.ok_or_else(|| io::Error::other("an entry cannot be sealed"))?;
            // The line break comes first, because the previous write may have been interrupted.
            file.write_all(format!("\n{line}").as_bytes())?;
        }
        file.sync_all()
    }
}
