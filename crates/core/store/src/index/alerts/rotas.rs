//! Rotas with their overrides and swaps, calendar feeds, and the messages about them that still have to be sent.

use alphorn_model::{
    Position, TimestampMs,
    fact::RotaFact,
    rota::{HISTORY_MS, HandoverNote, Override, Period, Rota, Swap},
};

use super::{from_json, to_json};
use crate::{Reader, Result, index::Write};

/// A rota.
#[derive(Debug, Clone)]
pub struct StoredRota {
    /// The id.
    pub id: String,
    /// Its rules.
    pub rota: Rota,
    /// The people who were last notified that they are on duty.
    pub announced: Vec<String>,
    /// The note for the next person.
    pub note: Option<HandoverNote>,
}

/// A chat message about a rota.
#[derive(Debug, Clone)]
pub struct RotaMessage {
    /// The position at which it was queued.
    pub position: Position,
    /// When it was queued.
    pub time: TimestampMs,
    /// The recipient.
    pub user: String,
    /// The text.
    pub text: String,
}

fn stored(row: &rusqlite::Row<'_>) -> rusqlite::Result<StoredRota> {
    Ok(StoredRota {
        id: row.get(0)?,
        rota: from_json(row, 1)?,
        announced: from_json(row, 2)?,
        note: from_json(row, 3)?,
    })
}

impl Reader<'_> {
    /// Returns a rota by its id.
    pub fn rota(&self, id: &str) -> Result<Option<StoredRota>> {
        self.one("SELECT id, rota, announced, note FROM rotas WHERE id = ?1", [id], stored)
    }

    /// Returns all rotas, ordered by id. Their number is limited where they are created.
    pub fn rotas(&self) -> Result<Vec<StoredRota>> {
        self.all("SELECT id, rota, announced, note FROM rotas ORDER BY id", [], stored)
    }

    /// Returns the overrides of a rota that overlap a period, in the order in which they apply.
    pub fn rota_overrides(&self, id: &str, period: Period) -> Result<Vec<Override>> {
        let sql =
            "SELECT content FROM rota_overrides WHERE rota = ?1 AND ends > ?2 AND starts < ?3 ORDER BY pos";
        self.all(sql, (id, period.start, period.end), |row| from_json(row, 0))
    }

    /// Returns true if an override of a rota that has not ended names a person.
    pub fn has_rota_override(&self, id: &str, user: &str, now: TimestampMs) -> Result<bool> {
        let sql = "SELECT 1 FROM rota_overrides WHERE rota = ?1 AND ends > ?2 AND person = ?3 LIMIT 1";
        Ok(self.one(sql, (id, now, user), |_| Ok(()))?.is_some())
    }

    /// Returns the swaps of a rota that can still be accepted.
    pub fn rota_swaps(&self, id: &str, now: TimestampMs) -> Result<Vec<Swap>> {
        let sql = "SELECT content FROM rota_swaps WHERE rota = ?1 AND ends > ?2 ORDER BY ends, id";
        self.all(sql, (id, now), |row| from_json(row, 0))
    }

    /// Returns the oldest `limit` messages that have to be sent.
    pub fn rota_messages(&self, limit: usize) -> Result<Vec<RotaMessage>> {
        self.all("SELECT pos, time, user, text FROM rota_messages ORDER BY pos LIMIT ?1", [limit], |row| {
            Ok(RotaMessage {
                position: Position(row.get(0)?),
                time: row.get(1)?,
                user: row.get(2)?,
                text: row.get(3)?,
            })
        })
    }

    /// Returns whose calendar feed has a token with this hash.
    pub fn rota_feed_owner(&self, token_hash: &str) -> Result<Option<String>> {
        self.one("SELECT user FROM rota_feeds WHERE token_hash = ?1", [token_hash], |row| row.get(0))
    }

    /// Returns true if a person has a calendar feed.
    pub fn has_rota_feed(&self, user: &str) -> Result<bool> {
        Ok(self.one("SELECT 1 FROM rota_feeds WHERE user = ?1", [user], |_| Ok(()))?.is_some())
    }
}

pub(in crate::index) fn apply_rota(write: &Write<'_>, fact: &RotaFact) -> Result<()> {
    let subject = write.subject;
    match fact {
        RotaFact::Saved(rota) => write.run(
            "INSERT INTO rotas VALUES (?1, ?2, '[]', 'null') ON CONFLICT (id) DO UPDATE SET rota = ?2",
            (subject, to_json(rota)?),
        )?,
        RotaFact::Deleted {} => {
            write.run("DELETE FROM rota_overrides WHERE rota = ?1", [subject])?;
            write.run("DELETE FROM rota_swaps WHERE rota = ?1", [subject])?;
            write.run("DELETE FROM rotas WHERE id = ?1", [subject])?
        }
        RotaFact::OverrideAdded(added) => {
            let oldest = write.time.saturating_sub(HISTORY_MS);
            write.run("DELETE FROM rota_overrides WHERE rota = ?1 AND ends < ?2", (subject, oldest))?;
            let Override { id, period, person, .. } = added;
            write.run(
                "INSERT OR REPLACE INTO rota_overrides VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
                (subject, period.end, write.pos.0, period.start, id, person, to_json(added)?),
            )?
        }
        RotaFact::OverrideRemoved(id) => {
            write.run("DELETE FROM rota_overrides WHERE rota = ?1 AND id = ?2", (subject, id))?
        }
        RotaFact::SwapAsked(swap) => {
            write.run("DELETE FROM rota_swaps WHERE rota = ?1 AND ends < ?2", (subject, write.time))?;
            let ends = swap.take.unwrap_or(swap.give).end.min(swap.give.end);
            let sql = "INSERT OR REPLACE INTO rota_swaps VALUES (?1, ?2, ?3, ?4)";
            write.run(sql, (subject, &swap.id, ends, to_json(swap)?))?
        }
        RotaFact::SwapClosed(id) => {
            write.run("DELETE FROM rota_swaps WHERE rota = ?1 AND id = ?2", (subject, id))?
        }
        RotaFact::NoteChanged(note) => {
            write.run("UPDATE rotas SET note = ?2 WHERE id = ?1", (subject, to_json(note)?))?
        }
        RotaFact::DutyAnnounced(people) => {
            write.run("UPDATE rotas SET announced = ?2 WHERE id = ?1", (subject, to_json(people)?))?
        }
        RotaFact::MessageQueued { user, text } => write.run(
            "INSERT OR REPLACE INTO rota_messages VALUES (?1, ?2, ?3, ?4)",
            (write.pos.0, write.time, user, text),
        )?,
        RotaFact::MessagesSent(positions) => {
            let sql = "DELETE FROM rota_messages WHERE pos = ?1";
            return positions.iter().try_for_each(|position| write.run(sql, [position.0]).map(drop));
        }
        RotaFact::FeedChanged(Some(hash)) => {
            write.run("INSERT OR REPLACE INTO rota_feeds VALUES (?1, ?2)", (subject, hash))?
        }
        RotaFact::FeedChanged(None) => write.run("DELETE FROM rota_feeds WHERE user = ?1", [subject])?,
    };
    Ok(())
}
