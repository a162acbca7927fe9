//! Account data, global and per room. Specification: Client-Server API, "Client Config".

use alphorn_model::{RawJson, Seq};

use super::{Write, raw};
use crate::{Reader, Result, markers::Kind, query_cache::QueryKey};

/// An entry of account data.
#[derive(Debug, Clone)]
pub struct AccountDataRow {
    /// The id of the room; empty for global account data.
    pub room: String,
    /// The type.
    pub kind: String,
    /// The content.
    pub content: RawJson,
    /// The record that set it.
    pub seq: Seq,
}

impl Reader<'_> {
    /// Returns an entry of account data. `room` is empty for global account data.
    pub fn account_datum(&self, user: &str, room: &str, kind: &str) -> Result<Option<RawJson>> {
        // Most users have no ignored users and no push rules of their own, and this check is cached.
        if room.is_empty() && self.account_datum_seq(user, room, kind)? == 0 {
            return Ok(None);
        }
        self.one(
            "SELECT content FROM account_data WHERE user = ?1 AND room = ?2 AND kind = ?3",
            (user, room, kind),
            |row| row.get(0),
        )?
        .map(raw)
        .transpose()
    }

    /// Returns the record that set an entry of account data, or 0 if it is not set.
    pub fn account_datum_seq(&self, user: &str, room: &str, kind: &str) -> Result<Seq> {
        let sql = "SELECT seq FROM account_data WHERE user = ?1 AND room = ?2 AND kind = ?3";
        let query = || self.one(sql, (user, room, kind), |row| row.get(0));
        let seq = if room.is_empty() {
            self.cached_one(
                QueryKey::new("account datum", 0, user, kind),
                Kind::AccountData.of_user(user),
                query,
            )?
        } else {
            query()?
        };
        Ok(seq.unwrap_or(0))
    }

    /// Returns true if no account data of a user was set after a record. It can also return false without a change.
    pub fn is_account_data_unchanged(&self, user: &str, after: Seq) -> Result<bool> {
        self.is_unchanged(Kind::AccountData.of_user(user), after)
    }

    /// Returns the account data of a user that was set in `(after, up_to]`.
    pub fn account_data_changes(&self, user: &str, after: Seq, up_to: Seq) -> Result<Vec<AccountDataRow>> {
        if self.is_account_data_unchanged(user, after)? {
            return Ok(Vec::new());
        }
        let rows = self.all(
            "SELECT room, kind, content, seq FROM account_data WHERE user = ?1 AND seq > ?2 AND seq <= ?3 ORDER BY seq",
            (user, after, up_to),
            |row| Ok((row.get(0)?, row.get(1)?, row.get::<_, String>(2)?, row.get(3)?)),
        )?;
        rows.into_iter()
            .map(|(room, kind, content, seq)| Ok(AccountDataRow { room, kind, content: raw(content)?, seq }))
            .collect()
    }

    /// Returns the number of a user's entries, counted up to `limit`.
    pub fn account_data_count(&self, user: &str, limit: u64) -> Result<u64> {
        let sql = "SELECT count(*) FROM (SELECT 1 FROM account_data WHERE user = ?1 LIMIT ?2)";
        Ok(self.one(sql, (user, limit), |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns the total size of a user's account data in bytes.
    pub fn account_data_bytes(&self, user: &str) -> Result<u64> {
        let sql = "SELECT bytes FROM account_data_totals WHERE user = ?1";
        Ok(self.one(sql, [user], |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns the account data of a user in one room. `room` is empty for global account data.
    pub fn account_data_of_room(&self, user: &str, room: &str) -> Result<Vec<AccountDataRow>> {
        let rows = self.all(
            "SELECT kind, content, seq FROM account_data WHERE user = ?1 AND room = ?2 ORDER BY kind",
            (user, room),
            |row| Ok((row.get(0)?, row.get::<_, String>(1)?, row.get(2)?)),
        )?;
        rows.into_iter()
            .map(|(kind, content, seq)| {
                Ok(AccountDataRow { room: room.to_owned(), kind, content: raw(content)?, seq })
            })
            .collect()
    }
}

pub(super) fn set(write: &Write<'_>, room: Option<&str>, kind: &str, content: &RawJson) -> Result<()> {
    if room.is_none() && kind == super::exposure::PASSWORD_LOCK {
        super::exposure::note_lock(write, content.get())?;
    }
    let before = write.reader().account_datum(write.subject, room.unwrap_or(""), kind)?;
    let size = |content: &RawJson| i64::try_from(content.get().len()).unwrap_or(i64::MAX);
    write.run(
        "INSERT INTO account_data_totals VALUES (?1, max(?2, 0)) ON CONFLICT (user) DO UPDATE SET \
         bytes = max(bytes + ?2, 0)",
        (write.subject, size(content) - before.as_ref().map_or(0, size)),
    )?;
    write.run(
        "INSERT OR REPLACE INTO account_data VALUES (?1, ?2, ?3, ?4, ?5)",
        (write.subject, room.unwrap_or(""), kind, write.seq, content.get()),
    )?;
    Ok(())
}
