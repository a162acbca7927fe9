//! What imports have already brought to this server, and the queries that only imports and exports need.

use alphorn_model::{Aggregate, Position, RawJson, fact::ImportFact};

use super::{Write, raw};
use crate::{Reader, Result};

/// A one-time key or fallback key.
#[derive(Clone, Debug)]
pub struct UploadedKey {
    /// The device.
    pub device: String,
    /// `algorithm:key_id`.
    pub id: String,
    /// The key.
    pub key: RawJson,
    /// Whether a fallback key was used; `None` for a one-time key.
    pub used: Option<bool>,
}

impl Reader<'_> {
    /// Returns the fallback keys and one-time keys of a user, the latter in the order in which they are claimed.
    pub fn uploaded_keys(&self, user: &str) -> Result<Vec<UploadedKey>> {
        let rows: Vec<(String, String, String, Option<bool>)> = self.all(
            "SELECT device, id, key, NULL, pos FROM one_time_keys WHERE user = ?1 UNION ALL \
             SELECT device, id, key, used, 0 FROM fallback_keys WHERE user = ?1 ORDER BY 1, 5, 2",
            [user],
            |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?, row.get(3)?)),
        )?;
        rows.into_iter()
            .map(|(device, id, key, used)| Ok(UploadedKey { device, id, key: raw(key)?, used }))
            .collect()
    }

    /// Returns the position of the latest event of a room that has not expired, and its time.
    pub fn latest_event(&self, nid: i64) -> Result<Option<(Position, u64)>> {
        self.one(
            "SELECT pos, time FROM timeline WHERE room = ?1 AND redacted < 2 AND (state = 1 OR time > ?2) \
             ORDER BY pos DESC LIMIT 1",
            (nid, self.cutoff(nid)?),
            |row| Ok((Position(row.get(0)?), row.get(1)?)),
        )
    }
}

pub(super) fn apply(write: &Write<'_>, aggregate: &Aggregate, fact: &ImportFact) -> Result<()> {
    let ImportFact::Marked { key, value } = fact;
    match value {
        Some(value) => write
            .run("INSERT OR REPLACE INTO import_marks VALUES (?1, ?2, ?3)", (aggregate.key(), key, value))?,
        None => {
            write.run("DELETE FROM import_marks WHERE aggregate = ?1 AND key = ?2", (aggregate.key(), key))?
        }
    };
    Ok(())
}
