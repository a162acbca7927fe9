//! The folder of an export. Files are either written, or compared with those that it has.

use sha2::{Digest as _, Sha256};

use std::{
    collections::HashSet,
    fs::{self, DirBuilder, File, OpenOptions},
    io::{BufRead as _, BufReader, BufWriter, ErrorKind, Read as _, Write as _},
    os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _},
    path::{Path, PathBuf},
};

use crate::{
    error::{CaseError, Result},
    text::one_line,
};

pub(crate) const PROOFS: &str = "proofs.jsonl";
pub(super) const EVENTS: &str = "events.jsonl";
pub(crate) const FILES: &str = "files";

const SUBFOLDERS: [&str; 4] = ["eml", FILES, "html", "pdf"];

pub(super) const SCRIPT: &str = "verify.py";

/// What file managers leave in a folder that they have shown.
const LITTER: [&str; 4] = [".DS_Store", "Thumbs.db", "desktop.ini", ".directory"];

/// The hash of the script in exports of version 1.0.
const FIRST_SCRIPT_SHA256: &str = "20a18dfb93c8ce624aca331e5a76cd49a3b7c43904e3e6dc09e2d46bb6202b58";

/// Whether a verification includes the files that only present the records: pages, PDF files, mails, instructions and the script.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Views {
    /// They must be exactly as this program writes them.
    Compare,
    /// They are not read.
    Ignore,
}

/// Opens a file of an untrusted export. A link could lead anywhere, and reading a pipe or a device might never end.
pub(crate) fn open_regular(folder: &Path, name: &str) -> Result<File> {
    let path = folder.join(name);
    if !fs::symlink_metadata(&path).is_ok_and(|metadata| metadata.is_file()) {
        return Err(CaseError::Mismatch(name.to_owned()));
    }
    Ok(File::open(path)?)
}

/// Returns true for the files that every version of the program writes in the same way.
fn is_record(name: &str) -> bool {
    name == PROOFS || name == EVENTS || name.split('/').next() == Some(FILES)
}

pub(crate) struct Folder {
    path: PathBuf,
    /// `None` if files are written.
    comparison: Option<(Views, HashSet<String>)>,
}

pub(super) enum OutputFile {
    Write(BufWriter<File>),
    Compare(BufReader<File>, String),
    Ignore,
}

impl Folder {
    pub(super) fn create(path: &Path) -> Result<Self> {
        for folder in [path.to_owned()].into_iter().chain(SUBFOLDERS.map(|name| path.join(name))) {
            DirBuilder::new().mode(0o700).create(folder)?;
        }
        Ok(Self { path: path.to_owned(), comparison: None })
    }

    pub(crate) fn compare(path: &Path, views: Views) -> Self {
        Self { path: path.to_owned(), comparison: Some((views, HashSet::new())) }
    }

    /// Returns the script of an export that version 1.0 wrote, and `None` for any other folder.
    pub(super) fn first_script(&self) -> Option<Vec<u8>> {
        let mut script = Vec::new();
        open_regular(&self.path, SCRIPT).ok()?.take(1 << 20).read_to_end(&mut script).ok()?;
        (hex::encode(Sha256::digest(&script)) == FIRST_SCRIPT_SHA256).then_some(script)
    }

    pub(super) fn file(&mut self, name: &str) -> Result<OutputFile> {
        Ok(match &mut self.comparison {
            None => {
                let file =
                    OpenOptions::new().write(true).create_new(true).mode(0o600).open(self.path.join(name))?;
                OutputFile::Write(BufWriter::new(file))
            }
            Some((Views::Ignore, _)) if !is_record(name) => OutputFile::Ignore,
            Some((_, names)) => {
                names.insert(name.to_owned());
                OutputFile::Compare(BufReader::new(open_regular(&self.path, name)?), name.to_owned())
            }
        })
    }

    pub(super) fn write(&mut self, name: &str, content: &[u8]) -> Result<()> {
        let mut file = self.file(name)?;
        file.write(content)?;
        file.finish()
    }

    /// Refuses a folder that has more files than were compared.
    pub(super) fn finish(self) -> Result<()> {
        let Some((views, names)) = &self.comparison else { return Ok(()) };
        for prefix in [String::new()].into_iter().chain(SUBFOLDERS.map(|name| format!("{name}/"))) {
            let entries = match fs::read_dir(self.path.join(&prefix)) {
                // Some programs leave out empty folders when they copy.
                Err(error) if error.kind() == ErrorKind::NotFound => continue,
                entries => entries?,
            };
            for entry in entries {
                let found = entry?.file_name().to_string_lossy().into_owned();
                // On a USB stick, a Mac stores the attributes of a file in a second one with this prefix.
                let own = found.strip_prefix("._").unwrap_or(&found);
                let name = format!("{prefix}{own}");
                let is_ignored = LITTER.contains(&own) || (*views == Views::Ignore && !is_record(&name));
                if !(is_ignored || names.contains(&name) || SUBFOLDERS.contains(&name.as_str())) {
                    return Err(CaseError::UnknownFile(one_line(&format!("{prefix}{found}"))));
                }
            }
        }
        Ok(())
    }
}

impl OutputFile {
    pub(super) fn write(&mut self, content: &[u8]) -> Result<()> {
        match self {
            Self::Write(file) => file.write_all(content)?,
            Self::Compare(file, name) => {
                let mut found = Vec::with_capacity(content.len());
                file.by_ref().take(content.len() as u64).read_to_end(&mut found)?;
                if found != content {
                    return Err(CaseError::Mismatch(name.clone()));
                }
            }
            Self::Ignore => {}
        }
        Ok(())
    }

    pub(super) fn finish(self) -> Result<()> {
        match self {
            Self::Write(mut file) => file.flush()?,
            Self::Compare(mut file, name) => {
                if !file.fill_buf()?.is_empty() {
                    return Err(CaseError::Mismatch(name));
                }
            }
            Self::Ignore => {}
        }
        Ok(())
    }
}
