//! Reads the files in which NATS stores a stream. Their format is that of `server/filestore.go` in its source.

use std::io;
use std::path::{Path, PathBuf};

use highway::{HighwayHash as _, HighwayHasher, Key};
use sha2::{Digest as _, Sha256};

/// The length, sequence number, time and length of the subject, all little-endian.
const HEAD_BYTES: usize = 22;
pub(crate) const CHECKSUM_BYTES: usize = 8;
/// The bit of the length which says that headers precede the payload.
const HAS_HEADERS: u32 = 1 << 31;
/// The bits of the sequence number that mark erased messages and tombstones.
const IS_VOID: u64 = 3 << 62;

pub(crate) struct Message<'a> {
    pub(crate) seq: u64,
    pub(crate) subject: &'a [u8],
    pub(crate) payload: &'a [u8],
    seq_and_time: &'a [u8],
    headers: &'a [u8],
    checksum: u64,
    /// Where the next one begins.
    pub(crate) end: usize,
}

fn message_at(block: &[u8], start: usize) -> Option<Message<'_>> {
    let length = u32::from_le_bytes(*block.get(start..)?.first_chunk()?);
    let end = start + (length & !HAS_HEADERS) as usize;
    let (rest, checksum) = block.get(start..end)?.split_last_chunk::<CHECKSUM_BYTES>()?;
    let (head, rest) = rest.split_first_chunk::<HEAD_BYTES>()?;
    let (seq_and_time, checksum, mut headers) = (head.get(4..20)?, u64::from_le_bytes(*checksum), &[][..]);
    let (subject, mut payload) = rest.split_at_checked(u16::from_le_bytes(*head.last_chunk()?).into())?;
    if length & HAS_HEADERS != 0 {
        let (size, rest) = payload.split_first_chunk()?;
        (headers, payload) = rest.split_at_checked(u32::from_le_bytes(*size) as usize)?;
    }
    Some(Message {
        seq: u64::from_le_bytes(*head.get(4..)?.first_chunk()?),
        subject,
        payload,
        seq_and_time,
        headers,
        checksum,
        end,
    })
}

pub(crate) fn messages(block: &[u8]) -> impl Iterator<Item = Message<'_>> {
    std::iter::successors(message_at(block, 0), |last| message_at(block, last.end))
        .filter(|one| one.seq & IS_VOID == 0)
}

/// Returns the blocks of a stream in their order. `folder` has the data of the log server.
pub(crate) fn blocks(folder: &Path, stream: &str) -> io::Result<Vec<PathBuf>> {
    let entries = match std::fs::read_dir(folder.join("jetstream/ALPHORN/streams").join(stream).join("msgs"))
    {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?.collect::<io::Result<Vec<_>>>()?,
    };
    let numbered = |entry: &std::fs::DirEntry| {
        Some((entry.file_name().to_str()?.strip_suffix(".blk")?.parse::<u64>().ok()?, entry.path()))
    };
    Ok(entries
        .iter()
        .filter_map(numbered)
        .collect::<std::collections::BTreeMap<_, _>>()
        .into_values()
        .collect())
}

/// Returns true if a block has a wrong checksum or length. The last one of a stream can end within a message that is being written.
pub(crate) fn is_damaged(path: &Path, stream: &str, is_last: bool) -> io::Result<bool> {
    let digest = Sha256::digest(format!("{stream}-{}", path.file_stem().unwrap_or_default().display()));
    let mut words = digest.as_chunks().0.iter().copied().map(u64::from_le_bytes);
    let (key, block, mut end) =
        (Key(std::array::from_fn(|_| words.next().unwrap_or(0))), std::fs::read(path)?, 0);
    while let Some(message) = message_at(&block, end) {
        let mut hasher = HighwayHasher::new(key);
        for part in [message.seq_and_time, message.subject, message.headers, message.payload] {
            hasher.append(part);
        }
        if message.seq != 0 && message.seq & IS_VOID == 0 && hasher.finalize64() != message.checksum {
            return Ok(true);
        }
        end = message.end;
    }
    Ok(end < block.len() && !is_last)
}
