//! Reads uploaded files from this machine's replica. Without a majority, NATS serves none of them, so this reads its message
//! blocks. The caller compares each file with the hash in the log.

use std::collections::HashMap;
use std::io::{self, Cursor};
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::sync::Arc;

use alphorn_media::StorageError;
use alphorn_media::storage::{SharedStore, SharedStoreReader};
use futures_util::future::{BoxFuture, ready};
use serde_json::Value;
use tokio_util::io::StreamReader;

use crate::blocks::{CHECKSUM_BYTES, Message, blocks, messages};

/// Counts the records with facts that the replica of the log has after a record.
pub(crate) fn records_after(folder: &Path, stream: &str, last: u64) -> io::Result<usize> {
    let has_facts = |one: &Message<'_>| {
        serde_json::from_slice::<Value>(one.payload).is_ok_and(|record| !record["facts"][0].is_null())
    };
    let mut count = 0;
    for path in blocks(folder, stream)?.iter().rev() {
        let block = std::fs::read(path)?;
        count += messages(&block).filter(|one| one.seq > last && has_facts(one)).count();
        if messages(&block).any(|one| one.seq <= last) {
            break;
        }
    }
    Ok(count)
}

/// The files in the replica. Nothing is written to it.
#[derive(Debug, Default)]
pub(crate) struct ReplicaFiles {
    /// The id of each object, by its name.
    ids: HashMap<String, String>,
    /// The block, offset and length of each chunk, by the id of its object.
    chunks: HashMap<String, Vec<(Arc<Path>, u64, usize)>>,
}

impl ReplicaFiles {
    /// Finds the files in the replica of a stream, if this machine has one.
    pub(crate) fn find(folder: Option<&Path>, stream: &str) -> io::Result<Self> {
        let mut files = Self::default();
        for path in folder
            .map(|folder| blocks(folder, stream))
            .transpose()?
            .into_iter()
            .flatten()
            .map(Arc::<Path>::from)
        {
            for Message { subject, payload, end, .. } in messages(&std::fs::read(&path)?) {
                if let Some((_, id)) = String::from_utf8_lossy(subject).rsplit_once(".C.") {
                    let offset = (end - CHECKSUM_BYTES - payload.len()) as u64;
                    files.chunks.entry(id.to_owned()).or_default().push((
                        Arc::clone(&path),
                        offset,
                        payload.len(),
                    ));
                } else if let Ok(object) = serde_json::from_slice::<Value>(payload) {
                    let [name, id] = ["name", "nuid"].map(|field| object[field].as_str().map(str::to_owned));
                    files.ids.extend(name.zip(id));
                }
            }
        }
        Ok(files)
    }
}

impl SharedStore for ReplicaFiles {
    fn get(&self, name: String) -> BoxFuture<'static, Result<SharedStoreReader, StorageError>> {
        let read = |(path, offset, length): (Arc<Path>, u64, usize)| {
            let mut chunk = vec![0; length];
            std::fs::File::open(path)?.read_exact_at(&mut chunk, offset).map(|()| Cursor::new(chunk))
        };
        let chunks = self
            .ids
            .get(&name)
            .map(|id| self.chunks.get(id).cloned().unwrap_or_default().into_iter().map(read));
        let reader = chunks.map(|chunks| {
            Box::new(StreamReader::new(futures_util::stream::iter(chunks))) as SharedStoreReader
        });
        Box::pin(ready(reader.ok_or(StorageError::NotFound)))
    }

    fn put(&self, _: String, _: tokio::fs::File) -> BoxFuture<'static, Result<(), StorageError>> {
        Box::pin(ready(Err(StorageError::Unavailable("the replica is only read".into()))))
    }

    fn delete(&self, _: String) -> BoxFuture<'static, Result<(), StorageError>> {
        Box::pin(ready(Err(StorageError::Unavailable("the replica is only read".into()))))
    }
}
