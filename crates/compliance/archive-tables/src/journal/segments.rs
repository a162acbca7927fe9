//! The index of the journal: its segments, and which of them have the entries of a chain.

use alphorn_model::{Position, TimestampMs};
use alphorn_store::{
    Reader, Result,
    sql::{self, Row},
};

/// The most segments without a timestamp that are counted.
const COUNT_MAX: u64 = 10_000;

/// The end of the entries of one room, or of one uploader's files.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct JournalChain {
    /// The number of entries.
    pub entries: u64,
    /// The leaf hash of the last entry, in hexadecimal.
    pub last_hash: Option<String>,
    /// The time of the last entry.
    pub time: TimestampMs,
    /// The position up to which the journal has the room.
    pub confirmed: Position,
}

/// A segment of the journal.
#[derive(Debug, Clone)]
pub struct StoredSegment {
    /// The number, from 1 without gaps.
    pub number: u64,
    /// The hash of its head, in hexadecimal.
    pub head: String,
    /// The class for which it was written.
    pub class: String,
    /// When it was written.
    pub written_at: TimestampMs,
    /// The time of its latest entry.
    pub until: TimestampMs,
    /// It is kept at least until this time.
    pub keep_until: TimestampMs,
    /// Whether its head has a timestamp.
    pub has_timestamp: bool,
    /// Whether its disposal was decided.
    pub is_disposed: bool,
}

/// The size of the journal.
#[derive(Debug, Clone, Copy, Default)]
pub struct JournalTotals {
    /// The number of segments, including disposed ones.
    pub segments: u64,
    /// The number of their entries.
    pub entries: u64,
    /// When the last segment was written.
    pub written_at: Option<TimestampMs>,
    /// The number of heads without a timestamp, counted up to 10,000.
    pub without_timestamp: u64,
}

const SEGMENTS: &str = "SELECT number, head, class, written_at, until, keep_until, stamped, state > 0 \
                        FROM journal_segments";

fn segment(row: &Row<'_>) -> sql::Result<StoredSegment> {
    Ok(StoredSegment {
        number: row.get(0)?,
        head: row.get(1)?,
        class: row.get(2)?,
        written_at: row.get(3)?,
        until: row.get(4)?,
        keep_until: row.get(5)?,
        has_timestamp: row.get(6)?,
        is_disposed: row.get(7)?,
    })
}

/// SQLite's integers are signed.
pub(super) fn bounded(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

/// Queries about the segments of the journal.
#[easy_ext::ext(SegmentQueries)]
pub impl Reader<'_> {
    /// Returns the end of a chain, which is named by a room id or an uploader.
    fn journal_chain(&self, chain: &str) -> Result<JournalChain> {
        let sql = "SELECT entries, last_hash, time, confirmed FROM journal_chains WHERE chain = ?1";
        let found = self.one(sql, [chain], |row| {
            let (entries, last_hash, time) = (row.get(0)?, row.get(1)?, row.get(2)?);
            Ok(JournalChain { entries, last_hash, time, confirmed: Position(row.get(3)?) })
        })?;
        Ok(found.unwrap_or_default())
    }

    /// Returns the number of the chain's first entry in the last kept segment that starts before a time.
    fn journal_part_before(&self, chain: &str, time: TimestampMs) -> Result<Option<u64>> {
        self.one(
            "SELECT first FROM journal_parts INDEXED BY journal_parts_by_time WHERE chain = ?1 AND time < ?2 \
             ORDER BY time DESC, first DESC LIMIT 1",
            (chain, bounded(time)),
            |row| row.get(0),
        )
    }

    /// Returns the first kept segment in which a chain starts after the entry with a number.
    fn journal_segment_after(&self, chain: &str, entry: u64) -> Result<Option<u64>> {
        let sql = "SELECT segment FROM journal_parts WHERE chain = ?1 AND first > ?2 ORDER BY first LIMIT 1";
        self.one(sql, (chain, bounded(entry)), |row| row.get(0))
    }

    /// Returns the chains of a segment that is kept.
    fn journal_chains_of(&self, segment: u64) -> Result<Vec<String>> {
        let sql = "SELECT chain FROM journal_parts INDEXED BY journal_parts_by_segment WHERE segment = ?1";
        self.all(sql, [bounded(segment)], |row| row.get(0))
    }

    /// Returns a segment by its number.
    fn journal_segment(&self, number: u64) -> Result<Option<StoredSegment>> {
        self.one(&format!("{SEGMENTS} WHERE number = ?1"), [bounded(number)], segment)
    }

    /// Returns the last segment.
    fn last_journal_segment(&self) -> Result<Option<StoredSegment>> {
        self.one(&format!("{SEGMENTS} ORDER BY number DESC LIMIT 1"), [], segment)
    }

    /// Returns at most `limit` segments without a timestamp, newest first.
    fn unstamped_journal_segments(&self, limit: usize) -> Result<Vec<StoredSegment>> {
        let sql = format!(
            "{SEGMENTS} INDEXED BY journal_segments_unstamped WHERE stamped = 0 ORDER BY number DESC LIMIT ?1"
        );
        self.all(&sql, [limit], segment)
    }

    /// Returns at most `limit` segments after `(keep_until, number)` that are not deleted, and whose first period of
    /// keeping ends by `time`.
    fn aged_journal_segments(
        &self,
        time: TimestampMs,
        after: (TimestampMs, u64),
        limit: usize,
    ) -> Result<Vec<StoredSegment>> {
        let sql = format!(
            "{SEGMENTS} INDEXED BY journal_segments_by_age WHERE state < 2 AND keep_until <= ?1 \
             AND (keep_until, number) > (?2, ?3) ORDER BY keep_until, number LIMIT ?4"
        );
        self.all(&sql, (bounded(time), after.0, after.1, limit), segment)
    }

    /// Returns the size of the journal.
    fn journal_totals(&self) -> Result<JournalTotals> {
        let sql = "SELECT number, entries_total, written_at, (SELECT count(*) FROM (SELECT 1 FROM journal_segments \
                   INDEXED BY journal_segments_unstamped WHERE stamped = 0 LIMIT ?1)) \
                   FROM journal_segments ORDER BY number DESC LIMIT 1";
        let found = self.one(sql, [COUNT_MAX], |row| {
            let (segments, entries, written_at, without_timestamp) = row.try_into()?;
            Ok(JournalTotals { segments, entries, written_at, without_timestamp })
        })?;
        Ok(found.unwrap_or_default())
    }
}
