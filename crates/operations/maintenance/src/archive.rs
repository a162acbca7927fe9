//! The format of a backup: a directory with files, and a manifest that lists them.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::io::{Read as _, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Component, Path, PathBuf};

use alphorn_host::data_dir;
use alphorn_model::{OwnedServerName, Seq, TimestampMs};
use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

/// The name of the manifest. It is written last, so a backup without it is incomplete.
pub const MANIFEST: &str = "backup.json";
/// The version of the format that this program writes, and the latest that it can read.
pub const FORMAT: u32 = 1;
const BUFFER_BYTES: usize = 256 * 1024;

/// The manifest of a backup.
#[derive(Serialize, Deserialize)]
pub struct Manifest {
    /// The version of this format.
    pub format: u32,
    /// The server that was copied.
    pub server_name: OwnedServerName,
    /// When it was copied.
    pub made_at_ms: TimestampMs,
    /// The last record of the log.
    pub records: Seq,
    /// The files, by their path in the backup.
    pub files: BTreeMap<String, FileEntry>,
}

/// One file of a backup.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileEntry {
    /// The size.
    pub bytes: u64,
    /// The hash, in hexadecimal digits.
    pub sha256: String,
}

impl Manifest {
    /// Returns the size of all files.
    pub fn bytes(&self) -> u64 {
        self.files.values().map(|entry| entry.bytes).sum()
    }
}

/// Returns true if a relative path does not leave its directory.
pub fn is_inside(path: &str) -> bool {
    !path.is_empty() && Path::new(path).components().all(|part| matches!(part, Component::Normal(_)))
}

/// Copies a file durably, and returns its size and hash.
pub fn copy(from: &Path, to: &Path, mode: u32) -> io::Result<FileEntry> {
    copy_with(from, to, mode, |_| {})
}

/// Like [`copy`], and passes the size of each piece to `progress`.
pub fn copy_with(from: &Path, to: &Path, mode: u32, mut progress: impl FnMut(u64)) -> io::Result<FileEntry> {
    let mut source = File::open(from)?;
    let mut target = File::options().write(true).create_new(true).mode(mode).open(to)?;
    let entry = read_all(&mut source, |piece| {
        progress(piece.len() as u64);
        target.write_all(piece)
    })?;
    target.sync_all()?;
    Ok(entry)
}

/// Returns the size and hash of a file.
pub fn measure(path: &Path) -> io::Result<FileEntry> {
    read_all(&mut File::open(path)?, |_| Ok(()))
}

fn read_all(source: &mut File, mut sink: impl FnMut(&[u8]) -> io::Result<()>) -> io::Result<FileEntry> {
    let (mut hash, mut bytes) = (Sha256::new(), 0);
    let mut buffer = vec![0; BUFFER_BYTES];
    loop {
        let length = source.read(&mut buffer)?;
        let Some(piece) = buffer.get(..length).filter(|piece| !piece.is_empty()) else { break };
        hash.update(piece);
        sink(piece)?;
        bytes += u64::try_from(piece.len()).unwrap_or(u64::MAX);
    }
    let sha256 = hex::encode(hash.finalize());
    Ok(FileEntry { bytes, sha256 })
}

/// Returns the relative paths of all files in a directory, without the top-level directories in `skip`.
pub fn files_below(root: &Path, skip: &[&str]) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    let mut waiting = vec![PathBuf::new()];
    while let Some(folder) = waiting.pop() {
        let entries = match std::fs::read_dir(root.join(&folder)) {
            // A directory that was deleted in the meantime contains nothing to back up.
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            entries => entries?,
        };
        for entry in entries {
            let entry = entry?;
            let path = folder.join(entry.file_name());
            let kind = entry.file_type()?;
            let skipped = folder.as_os_str().is_empty() && skip.iter().any(|name| entry.file_name() == *name);
            if kind.is_dir() && !skipped {
                waiting.push(path);
            } else if kind.is_file() {
                found.push(path);
            }
        }
    }
    found.sort();
    Ok(found)
}

/// Creates a directory, or checks that an existing one is empty.
pub fn create_or_check_empty(dir: &Path) -> anyhow::Result<()> {
    if dir.exists() {
        let mut entries =
            std::fs::read_dir(dir).with_context(|| format!("cannot read the directory {}", dir.display()))?;
        anyhow::ensure!(
            entries.next().is_none(),
            "{} is not empty: use a directory that does not exist",
            dir.display()
        );
    }
    Ok(data_dir::make_private_folder(dir)?)
}

/// Flushes the entries of a directory to disk.
pub fn sync_folder(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}
