//! Key backups. Specification: Client-Server API, "Server-side key backups".

use alphorn_model::{Fact, Position, RawJson, TimestampMs, fact::KeysFact};
use sha2::{Digest as _, Sha256};

use super::{Write, raw};
use crate::{Reader, Result, StoreError};

/// The sessions of an upload with at most this many are read from the log. A table has copies of the others, so that
/// reading one session never parses a large record.
pub const IN_LOG_MAX: usize = 16;

const ID_BYTES: usize = 16;

const SESSIONS: &str = "SELECT r.room, s.session, \
    CASE WHEN s.pos IS NULL THEN (SELECT data FROM backup_copies c WHERE c.id = s.id AND c.session = s.session) END, coalesce(s.pos, 0) \
    FROM backup_rooms r CROSS JOIN backup_sessions s ON s.id = r.id WHERE r.user = ?1 AND r.version = ?2";

/// A key backup.
#[derive(Debug, Clone)]
pub struct Backup {
    /// The version.
    pub version: u64,
    /// The algorithm.
    pub algorithm: String,
    /// The public data of the algorithm.
    pub auth_data: RawJson,
    /// The ETag, which changes whenever a key changes.
    pub etag: u64,
    /// The number of sessions.
    pub count: u64,
}

/// A session of a backup.
#[derive(Debug, Clone)]
pub struct BackupSession {
    /// The room.
    pub room: String,
    /// The session.
    pub session: String,
    /// The encrypted key data.
    pub data: RawJson,
}

/// A deleted backup that still has its keys.
#[derive(Debug, Clone)]
pub struct BackupAside {
    /// The version.
    pub version: u64,
    /// The hash of the user's public master key when it was deleted.
    pub identity: String,
    /// The id of the default key of secret storage at that time.
    pub storage_key: String,
}

impl Reader<'_> {
    /// Returns true if a backup is deleted, and still has its keys.
    pub fn is_backup_aside(&self, user: &str, version: u64) -> Result<bool> {
        Ok(self
            .statement("SELECT 1 FROM backups_aside WHERE user = ?1 AND version = ?2")?
            .exists((user, version))?)
    }

    /// Returns the latest such backup that was deleted while the user had secret storage.
    pub fn last_backup_aside(&self, user: &str) -> Result<Option<BackupAside>> {
        let sql = "SELECT version, identity, storage_key FROM backups_aside WHERE user = ?1 AND storage_key IS NOT NULL \
                   ORDER BY version DESC LIMIT 1";
        self.one(sql, [user], |row| {
            Ok(BackupAside { version: row.get(0)?, identity: row.get(1)?, storage_key: row.get(2)? })
        })
    }

    /// Returns the user and version of the oldest backup that was set aside before a time.
    pub fn backup_aside_before(&self, time: TimestampMs) -> Result<Option<(String, u64)>> {
        self.one(
            "SELECT user, version FROM backups_aside WHERE time < ?1 ORDER BY time LIMIT 1",
            [time],
            |row| row.try_into(),
        )
    }

    /// Returns the versions of a user's backups that are newer than one, without deleted ones.
    pub fn backups_after(&self, user: &str, version: u64, limit: usize) -> Result<Vec<u64>> {
        let sql = "SELECT version FROM backups WHERE user = ?1 AND version > ?2 AND deleted = 0 LIMIT ?3";
        self.all(sql, (user, version, limit), |row| row.get(0))
    }

    /// Returns the version of a user's latest backup, including deleted ones, or 0 if there was none.
    pub fn last_backup_version(&self, user: &str) -> Result<u64> {
        let found = self.one("SELECT max(version) FROM backups WHERE user = ?1", [user], |row| {
            row.get::<_, Option<u64>>(0)
        })?;
        Ok(found.flatten().unwrap_or(0))
    }

    /// Returns a backup by version, or the latest one. Deleted backups are not returned.
    pub fn backup(&self, user: &str, version: Option<u64>) -> Result<Option<Backup>> {
        let found = self.one(
            "SELECT version, algorithm, auth_data, etag, count FROM backups WHERE user = ?1 AND deleted = 0 \
             AND (?2 IS NULL OR version = ?2) ORDER BY version DESC LIMIT 1",
            (user, version),
            |row| Ok((row.get(0)?, row.get(1)?, row.get::<_, String>(2)?, row.get(3)?, row.get(4)?)),
        )?;
        found
            .map(|(version, algorithm, auth_data, etag, count)| {
                Ok(Backup { version, algorithm, auth_data: raw(auth_data)?, etag, count })
            })
            .transpose()
    }

    /// Returns a session of a backup.
    pub fn backup_session(
        &self,
        user: &str,
        version: u64,
        room: &str,
        session: &str,
    ) -> Result<Option<RawJson>> {
        let sql = format!("{SESSIONS} AND r.room = ?3 AND s.session = ?4");
        let row = self.one(&sql, (user, version, room, session), map_session)?;
        row.map(|row| Ok(self.session_of(row)?.data)).transpose()
    }

    fn session_of(&self, (room, session, copy, pos): SessionRow) -> Result<BackupSession> {
        if let Some(copy) = copy {
            return Ok(BackupSession { room, session, data: raw(copy)? });
        }
        let (position, record) = (Position(pos), self.record(Position(pos).seq())?);
        if let Some(Fact::Keys(KeysFact::BackupKeysStored { sessions, .. })) =
            record.as_ref().and_then(|it| it.facts.get(position.index()))
            && let Some((_, _, data)) = sessions.iter().rfind(|one| one.0 == room && one.1 == session)
        {
            return Ok(BackupSession { room, session, data: data.clone() });
        }
        Err(StoreError::Inconsistent(format!("record {} lacks a key of a backup", position.seq())))
    }

    /// Returns at most `limit` sessions after `(room, session)`, of one room or all.
    pub fn backup_sessions_after(
        &self,
        user: &str,
        version: u64,
        room: Option<&str>,
        after: (&str, &str),
        limit: usize,
    ) -> Result<Vec<BackupSession>> {
        let sql = format!("{SESSIONS} AND r.room = ?3 AND s.session > ?4 ORDER BY s.session LIMIT ?5");
        let mut rows =
            self.all(&sql, (user, version, room.unwrap_or(after.0), after.1, limit), map_session)?;
        if room.is_none() {
            let sql = format!("{SESSIONS} AND r.room > ?3 ORDER BY r.room, s.session LIMIT ?4");
            rows.extend(self.all(&sql, (user, version, after.0, limit - rows.len()), map_session)?);
        }
        rows.into_iter().map(|row| self.session_of(row)).collect()
    }
}

/// The room, the session, the copy of its data, and the position of its fact.
type SessionRow = (String, String, Option<String>, i64);

fn map_session(row: &rusqlite::Row<'_>) -> rusqlite::Result<SessionRow> {
    row.try_into()
}

pub(super) fn apply(write: &Write<'_>, fact: &KeysFact) -> Result<()> {
    match fact {
        KeysFact::BackupCreated { version, algorithm, auth_data } => {
            write.run(
                "INSERT INTO backups (user, version, algorithm, auth_data) VALUES (?1, ?2, ?3, ?4) ON CONFLICT DO NOTHING",
                (write.subject, version, algorithm, auth_data.get()),
            )?;
        }
        KeysFact::BackupUpdated { version, auth_data } => {
            write.run(
                "UPDATE backups SET auth_data = ?3 WHERE user = ?1 AND version = ?2",
                (write.subject, version, auth_data.get()),
            )?;
        }
        KeysFact::BackupDeleted { version } => {
            set_deleted(write, *version, true)?;
            delete_rooms(write, Some(*version), None)?;
        }
        KeysFact::BackupSetAside { version, identity, storage_key } => {
            set_deleted(write, *version, true)?;
            write.run(
                "INSERT INTO backups_aside VALUES (?1, ?2, ?3, ?4, ?5)",
                (write.subject, version, write.time, identity, storage_key),
            )?;
        }
        KeysFact::BackupReinstated { version } => set_deleted(write, *version, false)?,
        KeysFact::BackupKeysStored { version, sessions } => {
            let mut added = 0;
            for (room, session, data) in sessions {
                added +=
                    put(write, *version, (room, session), (sessions.len() > IN_LOG_MAX).then(|| data.get()))?;
            }
            update_totals(write, *version, added)?;
        }
        KeysFact::BackupKeysDeleted { version, room, session } => {
            let removed = match (room, session) {
                (Some(room), Some(session)) => {
                    let id = id_of(write, *version, room);
                    let removed = delete_session(write, &id, session)?;
                    if !write
                        .reader()
                        .statement("SELECT 1 FROM backup_sessions WHERE id = ?1")?
                        .exists([id])?
                    {
                        let sql = "DELETE FROM backup_rooms WHERE user = ?1 AND version = ?2 AND room = ?3";
                        write.run(sql, (write.subject, version, room))?;
                    }
                    removed
                }
                _ => delete_rooms(write, Some(*version), room.as_deref())?,
            };
            update_totals(write, *version, -i64::try_from(removed).unwrap_or(i64::MAX))?;
        }
        _ => {}
    }
    Ok(())
}

fn set_deleted(write: &Write<'_>, version: u64, is_deleted: bool) -> Result<()> {
    write.run("DELETE FROM backups_aside WHERE user = ?1 AND version = ?2", (write.subject, version))?;
    write.run(
        "UPDATE backups SET deleted = ?3 WHERE user = ?1 AND version = ?2",
        (write.subject, version, is_deleted),
    )?;
    Ok(())
}

/// Stores a session. Returns 1 if it is new, or 0 if it replaces another one.
fn put(write: &Write<'_>, version: u64, name: (&str, &str), copy: Option<&str>) -> Result<i64> {
    let (room, session) = name;
    let id = id_of(write, version, room);
    let replaced = delete_session(write, &id, session)?;
    write.run(
        "INSERT OR IGNORE INTO backup_rooms VALUES (?1, ?2, ?3, ?4)",
        (write.subject, version, room, &id),
    )?;
    write.run(
        "INSERT INTO backup_sessions VALUES (?1, ?2, ?3)",
        (&id, session, copy.is_none().then_some(write.pos.0)),
    )?;
    if let Some(copy) = copy {
        write.run("INSERT INTO backup_copies VALUES (?1, ?2, ?3)", (&id, session, copy))?;
    }
    Ok((replaced == 0).into())
}

/// Returns the id of a room in a backup of the aggregate's user. A counter would change when an erased person's keys are missing in a rebuild.
fn id_of(write: &Write<'_>, version: u64, room: &str) -> Vec<u8> {
    let name = format!("{version} {} {}{room}", write.subject.len(), write.subject);
    Sha256::digest(name).into_iter().take(ID_BYTES).collect()
}

/// Returns the number of deleted sessions.
fn delete_session(write: &Write<'_>, id: &[u8], session: &str) -> Result<usize> {
    let removed = write.run("DELETE FROM backup_sessions WHERE id = ?1 AND session = ?2", (id, session))?;
    if removed > 0 {
        write.run("DELETE FROM backup_copies WHERE id = ?1 AND session = ?2", (id, session))?;
    }
    Ok(removed)
}

/// Deletes the user's sessions of one or all versions and rooms, and returns their number.
fn delete_rooms(write: &Write<'_>, version: Option<u64>, room: Option<&str>) -> Result<usize> {
    const ROOMS: &str =
        "FROM backup_rooms WHERE user = ?1 AND version = coalesce(?2, version) AND room = coalesce(?3, room)";
    let params = (write.subject, version, room);
    write.run(&format!("DELETE FROM backup_copies WHERE id IN (SELECT id {ROOMS})"), params)?;
    let removed =
        write.run(&format!("DELETE FROM backup_sessions WHERE id IN (SELECT id {ROOMS})"), params)?;
    write.run(&format!("DELETE {ROOMS}"), params)?;
    Ok(removed)
}

/// Updates the ETag and the number of sessions. The number is stored, because counting the sessions of a large backup
/// is slow.
fn update_totals(write: &Write<'_>, version: u64, by: i64) -> Result<()> {
    write.run(
        "UPDATE backups SET etag = ?3, count = count + ?4 WHERE user = ?1 AND version = ?2",
        (write.subject, version, write.pos.0, by),
    )?;
    Ok(())
}

/// Deletes all backups of the aggregate's user. Their versions are not used again.
pub(super) fn delete_user(write: &Write<'_>) -> Result<()> {
    write.run("UPDATE backups SET deleted = 1 WHERE user = ?1", [write.subject])?;
    delete_rooms(write, None, None).map(drop)
}
