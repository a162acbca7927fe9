//! Facts about the log itself: the first record of each epoch, since when records are authenticated, and the feature
//! level.

use alphorn_model::{Seq, fact::LogFact, feature_level};

use super::Write;
use crate::{Reader, Result, StoreError};

/// The key of the feature level in the `meta` table, where every release finds it without knowing the other tables.
const FEATURE_LEVEL: &str = "feature_level";

/// An epoch of the log. The first epoch is not stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Epoch {
    /// The number.
    pub number: u32,
    /// The first record.
    pub first: Seq,
    /// Whether later records of the previous epoch may have been lost.
    pub records_lost: bool,
}

impl crate::body::BodyFormat {
    /// Returns the format that the feature level of the log allows.
    pub(crate) fn of_log(connection: &rusqlite::Connection) -> Result<Self> {
        Ok(Self { has_checksum: Reader::new(connection, None).feature_level()? >= feature_level::FIFTH })
    }
}

impl Reader<'_> {
    /// Returns all epochs except the first, in order.
    pub fn epochs(&self) -> Result<Vec<Epoch>> {
        self.all("SELECT epoch, seq, records_lost FROM epochs ORDER BY epoch", (), |row| {
            Ok(Epoch { number: row.get(0)?, first: row.get(1)?, records_lost: row.get(2)? })
        })
    }

    /// Returns the latest epoch before which records were lost, unless writing in shared rooms has resumed since.
    pub fn epoch_to_resume(&self) -> Result<Option<u32>> {
        let sql = "SELECT max(epoch) FROM epochs WHERE records_lost \
                   AND epoch > (SELECT coalesce(max(epoch), 0) FROM resumed_epochs)";
        Ok(self.one(sql, (), |row| row.get(0))?.flatten())
    }

    /// Returns the feature level of the log.
    pub fn feature_level(&self) -> Result<u32> {
        let Some(level) = self.meta(FEATURE_LEVEL)? else { return Ok(feature_level::FIRST) };
        level.parse().map_err(|_| StoreError::Inconsistent(format!("feature level {level:?}")))
    }

    /// Returns true if new records of the log must be authenticated.
    pub fn log_is_authenticated(&self) -> Result<bool> {
        Ok(self.one("SELECT 1 FROM log_authentication LIMIT 1", (), |_| Ok(()))?.is_some())
    }

    /// Returns true if an access or refresh token was revoked because its device was signed out.
    pub fn token_ended(&self, hash: &str) -> Result<bool> {
        Ok(self.one("SELECT 1 FROM ended_tokens WHERE hash = ?1", [hash], |_| Ok(()))?.is_some())
    }
}

pub(super) fn apply(write: &Write<'_>, fact: &LogFact) -> Result<()> {
    match fact {
        LogFact::EpochBegan { epoch, site, records_lost } => {
            write.run(
                "INSERT OR IGNORE INTO epochs VALUES (?1, ?2, ?3, ?4)",
                (epoch, write.seq, site, records_lost),
            )?;
            if *records_lost {
                // The lost records may have handed out some of these keys. If a second device received the same key,
                // its messages could not be decrypted. Devices notice that they have no keys left, and upload new ones.
                // Fallback keys can be used more than once.
                write.run("DELETE FROM one_time_keys", ())?;
            }
        }
        LogFact::WritingResumed { epoch } => {
            write.run("INSERT OR IGNORE INTO resumed_epochs VALUES (?1)", [epoch])?;
        }
        LogFact::OutgoingTrimmed { up_to } => {
            write.run("DELETE FROM outgoing WHERE pos <= ?1", [up_to.0])?;
        }
        LogFact::AuthenticationBegan {} => {
            write.run("INSERT OR IGNORE INTO log_authentication VALUES (?1)", [write.seq])?;
        }
        LogFact::FeatureLevelRaised { level } => {
            write.run("INSERT OR IGNORE INTO feature_levels VALUES (?1)", [level])?;
            let level = write.reader().feature_level()?.max(*level);
            write.run("INSERT OR REPLACE INTO meta VALUES (?1, ?2)", (FEATURE_LEVEL, level.to_string()))?;
        }
    }
    Ok(())
}
