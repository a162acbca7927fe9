//! Reads the records of a damaged database from its pages, without SQLite, which gives up at the first bad page and needs the
//! schema. See "Database File Format" in SQLite's documentation.
//!
//! Every page that looks like the leaf of a table is searched for rows of the log's shape: a row id and one blob. Other tables
//! have that shape too, so the caller has to verify each one.

use std::{collections::HashMap, fs::File, io::ErrorKind, os::unix::fs::FileExt as _, path::Path};

use alphorn_model::Seq;

use super::replace::with_suffix;
use crate::{Result, body::Body};

const PAGE_BYTES: usize = 4_096;
const TABLE_LEAF: u8 = 0x0D;
const LEAF_HEADER_BYTES: usize = 8;
/// The bounds of the part of a row that is in its leaf. The rest is in a chain of overflow pages.
const LOCAL_BYTES_MAX: usize = PAGE_BYTES - 35;
const LOCAL_BYTES_MIN: usize = (PAGE_BYTES - 12) * 32 / 255 - 23;
const OVERFLOW_BYTES: usize = PAGE_BYTES - 4;
/// A damaged length must not use up the memory.
const ROW_BYTES_MAX: usize = 256 << 20;

const WAL_HEADER_BYTES: usize = 32;
const FRAME_HEADER_BYTES: usize = 24;

type Page = [u8; PAGE_BYTES];

/// The pages of a database, with the committed ones of its write-ahead log.
pub(super) struct Pages {
    database: File,
    wal: Option<File>,
    /// The offset of a page's latest version in the write-ahead log.
    frames: HashMap<u32, u64>,
    count: u32,
}

impl Pages {
    pub(super) fn open(path: &Path) -> Result<Self> {
        let database = File::open(path)?;
        let wal = match File::open(with_suffix(path, "-wal")) {
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            opened => Some(opened?),
        };

        let frames = wal.as_ref().map(committed_frames).unwrap_or_default();
        let stored = u32::try_from(database.metadata()?.len() / PAGE_BYTES as u64).unwrap_or(u32::MAX);
        // Each frame adds at most one page, whatever a damaged one says.
        let count = stored.saturating_add(u32::try_from(frames.len()).unwrap_or(0));

        Ok(Self { database, wal, frames, count })
    }

    pub(super) const fn count(&self) -> u32 {
        self.count
    }

    /// Returns `None` for a sector that cannot be read. The first page has the number 1.
    fn read(&self, number: u32) -> Option<Page> {
        let mut page = [0; PAGE_BYTES];
        let read = match self.wal.as_ref().zip(self.frames.get(&number)) {
            Some((wal, offset)) => wal.read_exact_at(&mut page, *offset),
            None => {
                self.database.read_exact_at(&mut page, u64::from(number.checked_sub(1)?) * PAGE_BYTES as u64)
            }
        };

        read.ok().map(|()| page)
    }

    /// Returns the rows of a page that have the shape of a record.
    pub(super) fn rows(&self, number: u32) -> Vec<(Seq, Body)> {
        let Some(page) = self.read(number).filter(|page| page[0] == TABLE_LEAF) else { return Vec::new() };
        let count = usize::from(u16::from_be_bytes([page[3], page[4]]));

        let (pointers, _) = page.split_at(LEAF_HEADER_BYTES).1.as_chunks();
        let cells = pointers.iter().take(count).filter_map(|at| page.get(u16::from_be_bytes(*at).into()..));
        cells.filter_map(|cell| self.row(cell)).collect()
    }

    fn row(&self, cell: &[u8]) -> Option<(Seq, Body)> {
        let (size, cell) = varint(cell)?;
        let (row_id, cell) = varint(cell)?;
        let size = usize::try_from(size).ok().filter(|size| *size <= ROW_BYTES_MAX)?;

        // The header has its own size, the type "null" for the row id, and the type of the blob, which includes its size.
        let (&[header_bytes, 0], rest) = cell.split_first_chunk()? else { return None };
        let blob_bytes = varint(rest)?.0.checked_sub(12)? / 2;
        if u64::from(header_bytes) + blob_bytes != size as u64 {
            return None;
        }

        let payload = self.payload(cell, size)?;
        Some((row_id, Body(payload.get(header_bytes.into()..)?.to_vec())))
    }

    fn payload(&self, cell: &[u8], size: usize) -> Option<Vec<u8>> {
        if size <= LOCAL_BYTES_MAX {
            return Some(cell.get(..size)?.to_vec());
        }

        let fitting = LOCAL_BYTES_MIN + (size - LOCAL_BYTES_MIN) % OVERFLOW_BYTES;
        let (local, rest) =
            cell.split_at_checked(if fitting <= LOCAL_BYTES_MAX { fitting } else { LOCAL_BYTES_MIN })?;

        let mut payload = local.to_vec();
        let mut next = *rest.first_chunk()?;
        while payload.len() < size {
            let page = self.read(u32::from_be_bytes(next))?;
            let (link, content) = page.split_first_chunk()?;
            payload.extend_from_slice(content);
            next = *link;
        }

        payload.truncate(size);
        Some(payload)
    }
}

/// Finds the frames of the current run of a write-ahead log, up to its last commit.
fn committed_frames(wal: &File) -> HashMap<u32, u64> {
    let mut committed = HashMap::new();
    let mut wal_header = [0; WAL_HEADER_BYTES];
    if wal.read_exact_at(&mut wal_header, 0).is_err() {
        return committed;
    }

    let mut pending = Vec::new();
    let mut header = [0; FRAME_HEADER_BYTES];
    for offset in (WAL_HEADER_BYTES as u64..).step_by(FRAME_HEADER_BYTES + PAGE_BYTES) {
        // Frames of earlier runs have another salt.
        if wal.read_exact_at(&mut header, offset).is_err() || header[8..16] != wal_header[16..24] {
            break;
        }

        let number = u32::from_be_bytes([header[0], header[1], header[2], header[3]]);
        pending.push((number, offset + FRAME_HEADER_BYTES as u64));

        // Only the last frame of a transaction states the size of the database.
        if header[4..8] != [0; 4] {
            committed.extend(pending.drain(..));
        }
    }

    committed
}

/// Reads a number of up to 56 bits, and returns it with the remaining bytes.
fn varint(bytes: &[u8]) -> Option<(u64, &[u8])> {
    let last = bytes.iter().take(8).position(|byte| byte & 0x80 == 0)?;
    let (digits, rest) = bytes.split_at(last + 1);

    Some((digits.iter().fold(0, |number, digit| number << 7 | u64::from(digit & 0x7F)), rest))
}
