//! The encrypted messages from before the archive joined a room, and which of them lack a key
//! (`docs/records/how-the-archive-works.md`).

use alphorn_model::Position;
use alphorn_store::{
    Reader, Result, Write,
    sql::{self, Row},
};

use crate::prelude::*;

/// The earlier messages of a room.
#[derive(Debug, Clone)]
pub struct EarlierCount {
    /// The room id.
    pub room: String,
    /// The last position that was examined.
    pub up_to: Position,
    /// The number of encrypted messages up to there.
    pub messages: u64,
    /// The number of those whose key is not in the archive.
    pub missing: u64,
}

fn count(row: &Row<'_>) -> sql::Result<EarlierCount> {
    Ok(EarlierCount {
        room: row.get(0)?,
        up_to: Position(row.get(1)?),
        messages: row.get(2)?,
        missing: row.get(3)?,
    })
}

/// Queries about earlier messages.
#[easy_ext::ext(EarlierQueries)]
pub impl Reader<'_> {
    /// Returns the earlier messages of a room, if counting them has begun.
    fn earlier_count(&self, room_id: &str) -> Result<Option<EarlierCount>> {
        self.one(
            "SELECT room, up_to, messages, missing FROM archive_earlier_rooms WHERE room = ?1",
            [room_id],
            count,
        )
    }

    /// Returns at most `limit` rooms, starting with those that lack the most keys, and then have the most messages.
    fn earlier_counts(&self, limit: usize) -> Result<Vec<EarlierCount>> {
        self.all(
            "SELECT room, up_to, messages, missing FROM archive_earlier_rooms \
             ORDER BY missing DESC, messages DESC, room DESC LIMIT ?1",
            [limit],
            count,
        )
    }
}

pub(super) fn add(
    write: &Write<'_>,
    room: &str,
    up_to: Position,
    messages: &[(Position, String, u32)],
) -> Result<()> {
    let mut missing = 0;
    for (position, session, index) in messages {
        if !write.reader().has_sealed_key(room, session, *index)? {
            missing += write.run(
                "INSERT INTO archive_earlier_gaps VALUES (?1, ?2, ?3, ?4) ON CONFLICT DO NOTHING",
                (position.0, room, session, index),
            )?;
        }
    }
    write.run(
        "INSERT INTO archive_earlier_rooms VALUES (?1, ?2, ?3, ?4) \
         ON CONFLICT (room) DO UPDATE SET up_to = ?2, messages = messages + ?3, missing = missing + ?4",
        (room, up_to.0, messages.len(), missing),
    )?;
    Ok(())
}

/// Removes the gaps that a key closes, which opens a session from an index on.
pub(super) fn close_gaps(write: &Write<'_>, room: &str, session: &str, first: u32) -> Result<()> {
    let closed = write.run(
        "DELETE FROM archive_earlier_gaps WHERE room = ?1 AND session = ?2 AND message_index >= ?3",
        (room, session, first),
    )?;
    if closed > 0 {
        write
            .run("UPDATE archive_earlier_rooms SET missing = missing - ?2 WHERE room = ?1", (room, closed))?;
    }
    Ok(())
}
