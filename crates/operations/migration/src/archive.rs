//! Reads the files of a folder or a ZIP archive that somebody else has made. Nothing is unpacked to the disk, no name
//! leads outside, and the sizes are limited.

pub(crate) mod names;

use std::{
    fs::File,
    io::{self, Read, Seek, SeekFrom},
    os::unix::fs::FileExt as _,
    path::{Component, Path, PathBuf},
    sync::Arc,
};

use alphorn_model::json;
use bytes::Bytes;
use serde::de::DeserializeOwned;
use tokio::sync::mpsc;
use zip::ZipArchive;

use crate::{Error, Result, report::printable};

/// How much larger than a ZIP archive its contents can be. Exports of chats reach about 20.
const EXPANSION_MAX: u64 = 100;
/// The contents of small archives can have this size in any case.
const CONTENTS_BYTES_MIN: u64 = 32 << 20;
/// The largest JSON document or line.
const DOCUMENT_BYTES_MAX: usize = 128 << 20;
/// The most objects in one document. A parsed object needs much more memory than `{}`.
const OBJECTS_MAX: usize = 1_000_000;
const CHUNK_BYTES: u64 = 256 << 10;

/// A folder or a ZIP archive.
#[derive(Clone)]
pub(crate) enum Archive {
    Folder(PathBuf),
    Zip(ZipArchive<SharedFile>),
}

/// An open file whose clones have positions of their own.
#[derive(Clone)]
pub(crate) struct SharedFile {
    file: Arc<File>,
    size_bytes: u64,
    position: u64,
}

impl Read for SharedFile {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.file.read_at(buffer, self.position)?;
        self.position += count as u64;
        Ok(count)
    }
}

impl Seek for SharedFile {
    fn seek(&mut self, from: SeekFrom) -> io::Result<u64> {
        let position = match from {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::End(offset) => self.size_bytes.checked_add_signed(offset),
            SeekFrom::Current(offset) => self.position.checked_add_signed(offset),
        };
        self.position = position.ok_or(io::ErrorKind::InvalidInput)?;
        Ok(self.position)
    }
}

impl Archive {
    /// Opens a folder or a ZIP archive, and refuses one that expands to an implausible size.
    pub(crate) fn open(path: &Path) -> Result<Self> {
        if path.is_dir() {
            return Ok(Self::folder(path));
        }
        let what = format!("cannot read {}", path.display());
        let file = File::open(path).map_err(Error::input(&what))?;
        let size_bytes = file.metadata().map_err(Error::input(&what))?.len();
        let file = SharedFile { file: Arc::new(file), size_bytes, position: 0 };
        let zip = ZipArchive::new(file).map_err(Error::input(&what))?;
        let mut total = 0_u64;
        for index in 0..zip.len() {
            total = total.saturating_add(zip.by_index_data(index).map_err(Error::input(&what))?.size());
        }
        if total > size_bytes.saturating_mul(EXPANSION_MAX).max(CONTENTS_BYTES_MIN) {
            return Err(Error::Input(format!(
                "{} has {size_bytes} bytes, but would expand to {total}; if you trust it, unpack it and import the \
                 folder",
                path.display()
            )));
        }
        Ok(Self::Zip(zip))
    }

    /// A folder that need not exist.
    pub(crate) fn folder(path: &Path) -> Self {
        Self::Folder(path.canonicalize().unwrap_or_else(|_| path.to_owned()))
    }

    /// Returns the size of a file, or `None` if the archive does not contain it.
    pub(crate) fn size_bytes(&self, name: &str) -> Result<Option<u64>> {
        match self {
            Self::Zip(zip) => {
                let entry = zip.index_for_name(name).and_then(|index| zip.by_index_data(index).ok());
                Ok(entry.map(|entry| entry.size()))
            }
            Self::Folder(root) => match path_inside(root, name)
                .and_then(File::open)
                .and_then(|file| file.metadata())
            {
                Ok(metadata) => Ok(Some(metadata.len())),
                Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Err(unreadable(name)(error)),
                Err(_) => Ok(None),
            },
        }
    }

    /// Reads a file in pieces, on another thread.
    pub(crate) fn chunks(&self, name: &str) -> mpsc::Receiver<io::Result<Bytes>> {
        let (sender, receiver) = mpsc::channel(2);
        let (archive, name) = (self.clone(), name.to_owned());
        tokio::task::spawn_blocking(move || {
            if let Err(error) = archive.send_chunks(&name, &sender) {
                let _reader_gone = sender.blocking_send(Err(error));
            }
        });
        receiver
    }

    fn send_chunks(self, name: &str, sender: &mpsc::Sender<io::Result<Bytes>>) -> io::Result<()> {
        let send = |file: &mut dyn Read, mut bytes_left: u64| -> io::Result<()> {
            loop {
                let mut chunk = Vec::new();
                let count = (&mut *file).take(CHUNK_BYTES).read_to_end(&mut chunk)?;
                let too_large = || io::Error::other("it is larger than the archive declares");
                bytes_left = bytes_left.checked_sub(count as u64).ok_or_else(too_large)?;
                if count == 0 || sender.blocking_send(Ok(chunk.into())).is_err() {
                    return Ok(());
                }
            }
        };
        match self {
            Self::Folder(root) => send(&mut File::open(path_inside(&root, name)?)?, u64::MAX),
            Self::Zip(mut zip) => {
                let mut file = zip.by_name(name).map_err(io::Error::other)?;
                let size_bytes = file.size();
                send(&mut file, size_bytes)
            }
        }
    }

    /// Reads a whole file.
    pub(crate) async fn read(&self, name: &str) -> Result<Vec<u8>> {
        let (mut chunks, mut content) = (self.chunks(name), Vec::new());
        while let Some(chunk) = chunks.recv().await {
            append(&mut content, &chunk.map_err(unreadable(name))?, name)?;
        }
        Ok(content)
    }

    /// Reads a JSON document, or returns `None` if the archive does not contain it.
    pub(crate) async fn json<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>> {
        if self.size_bytes(name)?.is_none() {
            return Ok(None);
        }
        parse(&self.read(name).await?, name).map(Some)
    }

    /// Reads a file with one JSON document in each line.
    pub(crate) fn lines(&self, name: &str) -> Lines {
        Lines { name: name.to_owned(), number: 0, chunks: self.chunks(name), rest: Bytes::new() }
    }
}

/// A file with one JSON document in each line.
pub(crate) struct Lines {
    name: String,
    number: u64,
    chunks: mpsc::Receiver<io::Result<Bytes>>,
    rest: Bytes,
}

impl Lines {
    pub(crate) async fn next<T: DeserializeOwned>(&mut self) -> Result<Option<T>> {
        let mut line = Vec::new();
        loop {
            if self.rest.is_empty() {
                match self.chunks.recv().await {
                    Some(chunk) => self.rest = chunk.map_err(unreadable(&self.name))?,
                    None if line.trim_ascii().is_empty() => return Ok(None),
                    None => self.rest = Bytes::from_static(b"\n"),
                }
            }
            let end = self.rest.iter().position(|byte| *byte == b'\n');
            append(&mut line, &self.rest.split_to(end.map_or(self.rest.len(), |end| end + 1)), &self.name)?;
            if end.is_some() {
                self.number += 1;
                if !line.trim_ascii().is_empty() {
                    return parse(&line, &format!("{}, line {}", self.name, self.number)).map(Some);
                }
                line.clear();
            }
        }
    }
}

fn append(content: &mut Vec<u8>, chunk: &[u8], name: &str) -> Result<()> {
    if content.len() + chunk.len() > DOCUMENT_BYTES_MAX {
        return Err(unreadable(name)(format!("a JSON document exceeds {DOCUMENT_BYTES_MAX} bytes")));
    }
    content.extend_from_slice(chunk);
    Ok(())
}

/// Parses JSON. Other systems cut texts in the middle of a character, which must not end an import.
fn parse<T: DeserializeOwned>(text: &[u8], name: &str) -> Result<T> {
    let count = |wanted: u8| text.iter().filter(|byte| **byte == wanted).count();
    if text.len() > OBJECTS_MAX && (count(b'{') > OBJECTS_MAX || count(b',') > 10 * OBJECTS_MAX) {
        return Err(unreadable(name)("a JSON document has too many values"));
    }
    let text = String::from_utf8_lossy(text);
    serde_json::from_str(&json::repair(text.trim_start_matches('\u{feff}'), json::RAW_DEPTH_MAX + 10))
        .map_err(|error| {
            // The parser's message can quote a secret or a message.
            unreadable(name)(format!("unexpected JSON at line {}, column {}", error.line(), error.column()))
        })
}

fn unreadable<E: std::fmt::Display>(name: &str) -> impl FnOnce(E) -> Error {
    Error::input(format!("cannot read {}", printable(name)))
}

/// Returns the path of a regular file in a folder. Otherwise a link could publish any file of this machine, and `..` in
/// the name of an upload the conversations of others.
fn path_inside(root: &Path, name: &str) -> io::Result<PathBuf> {
    if Path::new(name).components().any(|part| part == Component::ParentDir) {
        return Err(io::ErrorKind::NotFound.into());
    }
    let path = root.join(name).canonicalize()?;
    if path.starts_with(root) && path.is_file() { Ok(path) } else { Err(io::ErrorKind::NotFound.into()) }
}
