//! The register of what people hold (`docs/decisions/0163-a-register-knows-what-people-hold.md`).
//!
//! After each record, the rows of the things that it may have changed are derived again: the feature says from its own tables
//! who holds the thing, and the standing of that person says whether it is orphaned. Rows therefore do not depend on the
//! order of earlier facts, and an upgrade can [`fill`] the table without reading the log. The exception is `stopped`: an
//! integration stops only if it loses its holder at level 6 or later, so that an upgrade switches nothing off.

mod grants;
mod issuers;
mod rooms;
#[cfg(test)]
mod tests;

use alphorn_model::{
    Record, TimestampMs,
    feature_level::SIXTH,
    holding::{Affected, Fate, HAND_OVER, HoldingKind},
};

use super::Write;
use crate::{Held, Holder, Reader, Result, UNKNOWN_HOLDER, table_set};

const NEVER: TimestampMs = i64::MAX as TimestampMs;

const COLUMNS: &str = "user, kind, id, since, until, orphaned, stopped";

/// An entry of the register.
#[derive(Debug, Clone)]
pub struct Holding {
    /// The user id of the holder, or [`UNKNOWN_HOLDER`].
    pub user: String,
    /// The kind of thing.
    pub kind: HoldingKind,
    /// Its id.
    pub id: String,
    /// See [`Holder::since`].
    pub since: TimestampMs,
    /// When it ends by itself.
    pub until: Option<TimestampMs>,
    /// Whether the holder has left, or lacks a role that it needs.
    pub is_orphaned: bool,
    /// Whether it has no effect for that reason.
    pub is_stopped: bool,
}

/// The orphaned things of one kind and holder.
#[derive(Debug, Clone)]
pub struct Orphans {
    /// The user id, or [`UNKNOWN_HOLDER`].
    pub user: String,
    /// Their kind.
    pub kind: HoldingKind,
    /// Their number.
    pub count: u64,
    /// How many of them are stopped.
    pub stopped: u64,
}

fn kind_at(row: &rusqlite::Row<'_>, column: usize) -> rusqlite::Result<HoldingKind> {
    HoldingKind::parse(row.get_ref(column)?.as_str()?).ok_or(rusqlite::Error::InvalidQuery)
}

fn row(row: &rusqlite::Row<'_>) -> rusqlite::Result<Holding> {
    Ok(Holding {
        user: row.get(0)?,
        kind: kind_at(row, 1)?,
        id: row.get(2)?,
        since: row.get(3)?,
        until: Some(row.get(4)?).filter(|until| *until != NEVER),
        is_orphaned: row.get(5)?,
        is_stopped: row.get(6)?,
    })
}

impl Reader<'_> {
    /// Returns at most `limit` things of a kind that depend on a person at a time.
    pub fn holdings(
        &self,
        user: &str,
        kind: HoldingKind,
        now: TimestampMs,
        limit: usize,
    ) -> Result<Vec<Holding>> {
        let sql = format!(
            "SELECT {COLUMNS} FROM holdings WHERE user = ?1 AND kind = ?2 AND needed = 1 AND +until > ?3 ORDER BY id LIMIT ?4"
        );
        self.all(&sql, (user, kind.as_str(), now, limit), row)
    }

    /// Returns the entries of a thing, one for each holder.
    pub fn holders(&self, kind: HoldingKind, id: &str) -> Result<Vec<Holding>> {
        let sql = format!(
            "SELECT {COLUMNS} FROM holdings INDEXED BY holdings_by_thing WHERE kind = ?1 AND id = ?2"
        );
        self.all(&sql, (kind.as_str(), id), row)
    }

    /// Returns who has last saved or adopted an integration, or else `creator`.
    pub fn owner(&self, kind: HoldingKind, id: &str, creator: &str) -> Result<String> {
        let holder = self.holders(kind, id)?.into_iter().find(|holding| holding.user != UNKNOWN_HOLDER);
        Ok(holder.map_or_else(|| creator.to_owned(), |holding| holding.user))
    }

    /// Returns true if a thing has no effect, because its holder has left or lost a role.
    pub fn is_stopped(&self, kind: HoldingKind, id: &str) -> Result<bool> {
        Ok(self.holders(kind, id)?.iter().any(|holding| holding.is_stopped))
    }

    /// Counts the first `limit` orphaned things, by holder and kind.
    pub fn orphans(&self, now: TimestampMs, limit: usize) -> Result<Vec<Orphans>> {
        let sql = "SELECT user, kind, count(*), sum(stopped) FROM (SELECT user, kind, stopped FROM holdings \
                   INDEXED BY holdings_orphaned WHERE orphaned = 1 AND until > ?1 ORDER BY until DESC LIMIT ?2) \
                   GROUP BY user, kind";
        self.all(sql, (now, limit), |row| {
            Ok(Orphans {
                user: row.get(0)?,
                kind: kind_at(row, 1)?,
                count: row.get(2)?,
                stopped: row.get(3)?,
            })
        })
    }

    /// Asks the feature of a thing to describe it. `None` if it does not exist, or nobody can hold it.
    pub fn held(&self, kind: HoldingKind, id: &str) -> Result<Option<Held>> {
        if let Some(held) = grants::held(self, kind, id)? {
            return Ok(Some(held));
        }
        table_set::all().find_map(|set| set.held(self, kind, id).transpose()).transpose()
    }
}

/// Updates the register, after all facts of a record were applied.
pub(super) fn follow(write: &Write<'_>, record: &Record) -> Result<()> {
    let mut done: Vec<Affected<'_>> = Vec::new();
    for affected in record.facts.iter().map(|fact| Affected::by(fact, write.subject)) {
        if affected.kinds.is_empty() || done.contains(&affected) {
            continue;
        }

        for kind in affected.kinds {
            refresh(write, *kind, affected.id)?;
        }
        if affected.changes_standing {
            refresh_holder(write, affected.id)?;
        }
        done.push(affected);
    }

    follow_token_hand_over(write, record)
}

/// The audit log names a registration token only by a hash, so the token is found among those of its former holder.
fn follow_token_hand_over(write: &Write<'_>, record: &Record) -> Result<()> {
    const KIND: HoldingKind = HoldingKind::RegistrationToken;
    let Some(action) = issuers::action_in(record).filter(|action| action.action == HAND_OVER) else {
        return Ok(());
    };
    let Some(target) = action.target.as_ref().filter(|target| target.starts_with(KIND.as_str())) else {
        return Ok(());
    };

    let former = action.details.get("from").and_then(|from| from.as_str()).unwrap_or_default();
    let tokens = ids_held_by(&write.reader(), former, KIND)?;
    let token = tokens.iter().find(|token| KIND.audit_target(token) == *target);
    token.map_or(Ok(()), |token| refresh(write, KIND, token))
}

fn ids_held_by(reader: &Reader<'_>, user: &str, kind: HoldingKind) -> Result<Vec<String>> {
    reader
        .all("SELECT id FROM holdings WHERE user = ?1 AND kind = ?2", (user, kind.as_str()), |row| row.get(0))
}

/// Returns true if a thing stops when it becomes orphaned at this record.
fn stops_now(write: &Write<'_>, kind: HoldingKind) -> Result<bool> {
    // Links are no integration, and the webhooks of rooms have always stopped.
    let always = matches!(kind, HoldingKind::Invitation | HoldingKind::SignInCode | HoldingKind::RoomHook);
    Ok(always || (kind.fate() == Fate::Stopped && write.feature_level()? >= SIXTH))
}

/// Derives the rows of one thing again.
fn refresh(write: &Write<'_>, kind: HoldingKind, id: &str) -> Result<()> {
    let reader = write.reader();
    let before = reader.holders(kind, id)?;
    if !before.is_empty() {
        write.run(
            "DELETE FROM holdings INDEXED BY holdings_by_thing WHERE kind = ?1 AND id = ?2",
            (kind.as_str(), id),
        )?;
    }
    let Some(held) = reader.held(kind, id)? else { return Ok(()) };

    let until = held.until.unwrap_or(NEVER).min(NEVER);
    for Holder { user, since, is_needed } in held.holders {
        let is_known = user != UNKNOWN_HOLDER;
        // This server knows nothing about the people of other sites, nor about an account that does not exist yet.
        let can_be_judged = !is_known || reader.account(&user)?.is_some();
        let is_orphaned = is_needed && can_be_judged && !kind.can_be_held_by(&reader.standing(&user)?);
        let earlier = before.iter().find(|holding| holding.user == user && holding.is_orphaned);
        let stops = earlier.map_or_else(|| stops_now(write, kind), |earlier| Ok(earlier.is_stopped))?;
        write.run(
            "INSERT OR IGNORE INTO holdings VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)",
            (
                &user,
                kind.as_str(),
                id,
                since,
                until,
                is_needed,
                is_orphaned,
                is_orphaned && is_known && stops,
            ),
        )?;
    }
    Ok(())
}

/// Updates all rows of a person whose state or roles may have changed.
fn refresh_holder(write: &Write<'_>, user: &str) -> Result<()> {
    let reader = write.reader();
    let kinds =
        reader.all("SELECT DISTINCT kind FROM holdings WHERE user = ?1", [user], |row| kind_at(row, 0))?;
    if kinds.is_empty() {
        return Ok(());
    }

    let standing = reader.standing(user)?;
    for kind in kinds {
        // Whether the other leaders of a room are needed depends on this one.
        if kind == HoldingKind::Room {
            ids_held_by(&reader, user, kind)?.iter().try_for_each(|room| refresh(write, kind, room))?;
            continue;
        }

        let is_orphaned = !kind.can_be_held_by(&standing);
        write.run(
            "UPDATE holdings SET orphaned = ?3, stopped = ?4 WHERE user = ?1 AND kind = ?2 AND orphaned != ?3",
            (user, kind.as_str(), is_orphaned, is_orphaned && stops_now(write, kind)?),
        )?;
    }
    Ok(())
}
