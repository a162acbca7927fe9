//! Key backups. Specification: Client-Server API, "Server-side key backups".

use alphorn_model::{Fact, Position, RawJson, fact::KeysFact};

use super::{Write, raw};
use crate::{Reader, Result, StoreError};

/// The sessions of an upload with at most this many are read from the log. The table has copies of the others, so that
/// reading one session never parses a large record.
const IN_LOG_MAX: usize = 16;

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

impl Reader<'_> {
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
        self.one(
            "SELECT room, session, data, pos FROM backup_sessions WHERE user = ?1 AND version = ?2 AND room = ?3 AND session = ?4",
            (user, version, room, session),
            map_session)?.map(|row| Ok(self.session_of(row)?.data)).transpose()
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
        let rows = match room {
            Some(room) => self.all(
                "SELECT room, session, data, pos FROM backup_sessions WHERE user = ?1 AND version = ?2 \
                 AND room = ?3 AND session > ?4 ORDER BY session LIMIT ?5",
                (user, version, room, after.1, limit),
                map_session,
            )?,
            None => self.all(
                "SELECT room, session, data, pos FROM backup_sessions WHERE user = ?1 AND version = ?2 \
                 AND (room, session) > (?3, ?4) ORDER BY room, session LIMIT ?5",
                (user, version, after.0, after.1, limit),
                map_session,
            )?,
        };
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
            write.run(
                "UPDATE backups SET deleted = 1 WHERE user = ?1 AND version = ?2",
                (write.subject, version),
            )?;
            write.run(
                "DELETE FROM backup_sessions WHERE user = ?1 AND version = ?2",
                (write.subject, version),
            )?;
        }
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
                (Some(room), Some(session)) => write.run(
                    "DELETE FROM backup_sessions WHERE user = ?1 AND version = ?2 AND room = ?3 AND session = ?4",
                    (write.subject, version, room, session),
                )?,
                (Some(room), None) => write.run(
                    "DELETE FROM backup_sessions WHERE user = ?1 AND version = ?2 AND room = ?3",
                    (write.subject, version, room),
                )?,
                (None, _) => write.run(
                    "DELETE FROM backup_sessions WHERE user = ?1 AND version = ?2",
                    (write.subject, version),
                )?,
            };
            update_totals(write, *version, -i64::try_from(removed).unwrap_or(i64::MAX))?;
        }
        _ => {}
    }
    Ok(())
}

/// Stores a session. Returns 1 if it is new, or 0 if it replaces another one.
fn put(write: &Write<'_>, version: u64, name: (&str, &str), copy: Option<&str>) -> Result<i64> {
    let (room, session) = name;
    let params = (write.subject, version, room, session, copy, write.pos.0);
    if write
        .run("INSERT INTO backup_sessions VALUES (?1, ?2, ?3, ?4, ?5, ?6) ON CONFLICT DO NOTHING", params)?
        == 1
    {
        return Ok(1);
    }
    write.run(
        "UPDATE backup_sessions SET data = ?5, pos = ?6 WHERE user = ?1 AND version = ?2 AND room = ?3 AND session = ?4",
        params,
    )?;
    Ok(0)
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
    write.run("DELETE FROM backup_sessions WHERE user = ?1", [write.subject])?;
    Ok(())
}
