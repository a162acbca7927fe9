//! The accounts that the engine keeps in archived rooms, and protects from changes (`docs/records/how-the-archive-works.md`).

use alphorn_model::{TimestampMs, alert::Language, fact::ArchiveFact};

use super::Write;
use crate::sql::{from_json, to_json};
use crate::{Reader, Result, markers::Kind, query_cache::QueryKey};

/// The sealed archive of the server.
#[derive(Debug, Clone)]
pub struct ArchiveSetup {
    /// The archive's account.
    pub user_id: String,
    /// The public result of the key ceremony.
    pub manifest: serde_json::Value,
    /// How long after a message its key must have arrived.
    pub grace_ms: TimestampMs,
    /// The language of the archive's messages.
    pub language: Language,
    /// The text that the archive sends to each room that it joins.
    pub notice: String,
}

impl Reader<'_> {
    /// Returns the archive, if one is installed.
    pub fn archive(&self) -> Result<Option<ArchiveSetup>> {
        self.one("SELECT user, manifest, grace_ms, language, notice FROM archive", [], |row| {
            Ok(ArchiveSetup {
                user_id: row.get(0)?,
                manifest: from_json(row, 1)?,
                grace_ms: row.get(2)?,
                language: from_json(row, 3)?,
                notice: row.get(4)?,
            })
        })
    }

    /// Returns true if an archive is installed. Usually this needs no query, and then does not begin the snapshot.
    pub fn has_archive(&self) -> Result<bool> {
        Ok(self.latest(|| self.archive_user())?.is_some())
    }

    /// Returns the archive's account, if an archive is installed.
    pub fn archive_user(&self) -> Result<Option<String>> {
        self.cached_one(QueryKey::new("archive", 0, "", ""), Kind::Settings.of_server(), || {
            self.one("SELECT user FROM archive", [], |row| row.get(0))
        })
    }

    /// Returns the account that reads in supervised rooms, if the server has one.
    pub fn supervisor_user(&self) -> Result<Option<String>> {
        self.cached_one(QueryKey::new("supervisor", 0, "", ""), Kind::Settings.of_server(), || {
            self.one("SELECT user FROM supervisor", [], |row| row.get(0))
        })
    }

    /// Returns the text that the supervisor sends to each room that it joins, if `user` is the supervisor.
    pub fn supervisor_notice(&self, user: &str) -> Result<Option<String>> {
        self.one("SELECT notice FROM supervisor WHERE user = ?1", [user], |row| row.get(0))
    }
}

pub(super) fn apply(write: &Write<'_>, fact: &ArchiveFact) -> Result<()> {
    match fact {
        ArchiveFact::Installed { manifest, grace_ms, language, notice } => {
            let row = (write.subject, manifest.get(), grace_ms, to_json(language)?, notice);
            write.run("INSERT INTO archive VALUES (0, ?1, ?2, ?3, ?4, ?5) ON CONFLICT DO NOTHING", row)
        }
        ArchiveFact::KeyReplaced { manifest, notice } => {
            write.run("UPDATE archive SET manifest = ?1, notice = ?2 WHERE id = 0", (manifest.get(), notice))
        }
        ArchiveFact::SupervisorInstalled { notice } => write
            .run("INSERT INTO supervisor VALUES (0, ?1, ?2) ON CONFLICT DO NOTHING", (write.subject, notice)),
        _ => Ok(0),
    }
    .map(drop)
}
