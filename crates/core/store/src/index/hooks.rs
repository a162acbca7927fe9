//! Webhooks of rooms, slash commands and bots.

use alphorn_model::{
    Position, TimestampMs,
    fact::HookFact,
    hook::{Hook, HookKind},
};

use super::Write;
use crate::sql::{from_json, to_json};
use crate::{Reader, Result};

/// The number of groups of alerts that are stored for one hook. Resolved ones are deleted first.
const GROUPS_MAX: usize = 1_000;

const COLUMNS: &str = "id, hook, saved, created_at, used_at, error, example, cursor";

/// A hook and its state.
#[derive(Debug, Clone)]
pub struct StoredHook {
    /// The id.
    pub id: String,
    /// The hook.
    pub hook: Hook,
    /// The position at which it was last saved.
    pub saved: Position,
    /// The time of creation.
    pub created_at: TimestampMs,
    /// The last recorded use.
    pub used_at: Option<TimestampMs>,
    /// Why that failed.
    pub error: Option<String>,
    /// The event that shows the fields of a request in an unknown format.
    pub example: Option<String>,
    /// An outgoing hook has finished with the events up to and including this position.
    pub cursor: Position,
}

/// The message about a group of Alertmanager's alerts.
#[derive(Debug, Clone)]
pub struct HookGroup {
    /// The position of its last change.
    pub position: Position,
    /// The message to edit next; `None` if the group is resolved.
    pub event: Option<String>,
    /// Identifies the text of the message, and the alerts in it.
    pub digest: String,
}

fn row(row: &rusqlite::Row<'_>) -> rusqlite::Result<StoredHook> {
    Ok(StoredHook {
        id: row.get(0)?,
        hook: from_json(row, 1)?,
        saved: Position(row.get(2)?),
        created_at: row.get(3)?,
        used_at: row.get(4)?,
        error: row.get(5)?,
        example: row.get(6)?,
        cursor: Position(row.get(7)?),
    })
}

impl Reader<'_> {
    /// Returns a hook by its id.
    pub fn hook(&self, id: &str) -> Result<Option<StoredHook>> {
        self.one(&format!("SELECT {COLUMNS} FROM hooks WHERE id = ?1"), [id], row)
    }

    /// Returns the hooks of a room, or the commands if `room` is empty. Their number is limited where they are created.
    pub fn hooks_of_room(&self, room: &str) -> Result<Vec<StoredHook>> {
        self.all(&format!("SELECT {COLUMNS} FROM hooks WHERE room = ?1 ORDER BY name, id"), [room], row)
    }

    /// Returns the command with a name.
    pub fn slash_command(&self, name: &str) -> Result<Option<StoredHook>> {
        self.one(&format!("SELECT {COLUMNS} FROM hooks WHERE room = '' AND name = ?1"), [name], row)
    }

    /// Returns a page of all hooks, ordered by id.
    pub fn hooks_after(&self, id: &str, limit: usize) -> Result<Vec<StoredHook>> {
        self.all(&format!("SELECT {COLUMNS} FROM hooks WHERE id > ?1 ORDER BY id LIMIT ?2"), (id, limit), row)
    }

    /// Returns the ids of the hooks of a kind, with the positions at which they were last saved.
    pub fn hook_versions(&self, kind: HookKind, limit: usize) -> Result<Vec<(String, Position)>> {
        self.all("SELECT id, saved FROM hooks WHERE kind = ?1 LIMIT ?2", (kind.as_str(), limit), |row| {
            Ok((row.get(0)?, Position(row.get(1)?)))
        })
    }

    /// Counts the hooks of rooms that a person owns.
    pub fn hooks_owned(&self, owner: &str) -> Result<usize> {
        let sql = "SELECT count(*) FROM hooks INDEXED BY hooks_by_owner WHERE owner = ?1 AND room != ''";
        Ok(self.one(sql, [owner], |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns the message about a group of alerts.
    pub fn hook_group(&self, hook: &str, key: &str) -> Result<Option<HookGroup>> {
        self.one(
            "SELECT pos, event, digest FROM hook_groups WHERE hook = ?1 AND key = ?2",
            (hook, key),
            |row| Ok(HookGroup { position: Position(row.get(0)?), event: row.get(1)?, digest: row.get(2)? }),
        )
    }

    /// Returns the user ids of at most `limit` bots that are not deactivated.
    pub fn bots(&self, limit: usize) -> Result<Vec<String>> {
        let sql = "SELECT user FROM accounts INDEXED BY accounts_bots \
                   WHERE appservice = 'io.alphorn.bots' AND deactivated = 0 ORDER BY user LIMIT ?1";
        self.all(sql, [limit], |row| row.get(0))
    }
}

pub(super) fn apply(write: &Write<'_>, fact: &HookFact) -> Result<()> {
    match fact {
        HookFact::Saved { id, hook } => {
            let sql = "INSERT INTO hooks VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, NULL, NULL, NULL, ?7) \
                       ON CONFLICT (id) DO UPDATE SET name = ?4, owner = ?5, hook = ?6, saved = ?7";
            let (kind, name) = (hook.settings.kind.as_str(), &hook.settings.name);
            write.run(
                sql,
                (id, &hook.room, kind, name, &hook.owner, to_json(hook)?, write.pos.0, write.time),
            )?
        }
        HookFact::Deleted(id) => {
            write.run("DELETE FROM hook_groups WHERE hook = ?1", [id])?;
            write.run("DELETE FROM hooks WHERE id = ?1", [id])?
        }
        HookFact::Used { id, error, example } => write.run(
            "UPDATE hooks SET used_at = ?2, error = ?3, example = coalesce(?4, example) WHERE id = ?1",
            (id, write.time, error, example),
        )?,
        HookFact::Advanced { id, up_to } => {
            write.run("UPDATE hooks SET cursor = max(cursor, ?2) WHERE id = ?1", (id, up_to.0))?
        }
        HookFact::GroupShown { id, key, event, digest } => {
            let sql = "INSERT OR REPLACE INTO hook_groups SELECT id, ?2, ?3, ?4, ?5 FROM hooks WHERE id = ?1";
            write.run(sql, (id, key, write.pos.0, event, digest))?;
            let sql = "DELETE FROM hook_groups WHERE hook = ?1 AND key IN (SELECT key FROM hook_groups \
                       WHERE hook = ?1 ORDER BY event IS NULL, pos DESC LIMIT 1 OFFSET ?2)";
            write.run(sql, (id, GROUPS_MAX))?
        }
    };
    Ok(())
}
