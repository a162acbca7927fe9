//! The queries that only this package needs. The store defines the tables, and derives them from the log.

use alphorn_model::Aggregate;
use alphorn_store::{Reader, Result};

/// An access token or a refresh token of a device, or a pair of them.
#[derive(Clone, Debug)]
pub(crate) struct TokenPair {
    /// The device.
    pub(crate) device: String,
    /// The hash of the access token, which may be revoked.
    pub(crate) access_hash: String,
    /// When the access token expires; 0 if it was revoked.
    pub(crate) expires_at: Option<u64>,
    /// The hash of the refresh token, unless that was revoked.
    pub(crate) refresh_hash: Option<String>,
    /// The refresh token that was exchanged for this pair.
    pub(crate) replaces_refresh: Option<String>,
}

#[easy_ext::ext(Queries)]
pub(crate) impl Reader<'_> {
    /// Returns the value of an import's mark on an aggregate.
    fn import_mark(&self, aggregate: &Aggregate, key: &str) -> Result<Option<String>> {
        let sql = "SELECT value FROM import_marks WHERE aggregate = ?1 AND key = ?2";
        self.one(sql, (aggregate.key(), key), |row| row.get(0))
    }

    /// Returns the marks on an aggregate whose keys start with `prefix`, as `(key, value)`.
    fn import_marks(&self, aggregate: &Aggregate, prefix: &str) -> Result<Vec<(String, String)>> {
        self.all(
            "SELECT key, value FROM import_marks WHERE aggregate = ?1 AND key >= ?2 AND key < ?3",
            (aggregate.key(), prefix, format!("{prefix}\u{10FFFF}")),
            |row| Ok((row.get(0)?, row.get(1)?)),
        )
    }

    /// Returns true if an event is stored, even if it has expired.
    fn has_event(&self, event_id: &str) -> Result<bool> {
        Ok(self.one("SELECT 1 FROM events WHERE event_id = ?1", [event_id], |_| Ok(()))?.is_some())
    }

    /// Returns all tokens of a user.
    fn token_pairs(&self, user: &str) -> Result<Vec<TokenPair>> {
        self.all(
            "SELECT t.device, t.hash, t.expires_at, r.hash, t.replaces_refresh FROM tokens t \
             LEFT JOIN refresh_tokens r ON r.hash = t.refresh_hash WHERE t.user = ?1 UNION ALL \
             SELECT r.device, r.access_hash, 0, r.hash, NULL FROM refresh_tokens r WHERE r.user = ?1 \
             AND NOT EXISTS (SELECT 1 FROM tokens t WHERE t.hash = r.access_hash) ORDER BY 2",
            [user],
            |row| {
                Ok(TokenPair {
                    device: row.get(0)?,
                    access_hash: row.get(1)?,
                    expires_at: row.get(2)?,
                    refresh_hash: row.get(3)?,
                    replaces_refresh: row.get(4)?,
                })
            },
        )
    }

    /// Returns the signatures that a user made, as `[target user, target key, signing key, signature]`.
    fn signatures_by(&self, user: &str) -> Result<Vec<[String; 4]>> {
        self.all(
            "SELECT target_user, target_key, signing_key, signature FROM key_signatures \
             INDEXED BY key_signatures_by_signer WHERE signer = ?1 ORDER BY 1, 2, 3",
            [user],
            |row| Ok([row.get(0)?, row.get(1)?, row.get(2)?, row.get(3)?]),
        )
    }

    /// Returns the versions of a user's key backups that are not deleted.
    fn backup_versions(&self, user: &str) -> Result<Vec<u64>> {
        let sql = "SELECT version FROM backups WHERE user = ?1 AND deleted = 0 ORDER BY version";
        self.all(sql, [user], |row| row.get(0))
    }

    /// Returns the ids of a user's filters.
    fn filter_ids(&self, user: &str) -> Result<Vec<String>> {
        self.all("SELECT filter FROM filters WHERE user = ?1 ORDER BY filter", [user], |row| row.get(0))
    }

    /// Returns the device that set a pusher.
    fn pusher_device(&self, user: &str, app_id: &str, pushkey: &str) -> Result<Option<String>> {
        let sql = "SELECT device FROM pushers WHERE user = ?1 AND app_id = ?2 AND pushkey = ?3";
        self.one(sql, (user, app_id, pushkey), |row| row.get(0))
    }

    /// Returns true if a room is closed and its members are removed.
    fn is_room_emptied(&self, nid: i64) -> Result<bool> {
        Ok(self.one("SELECT 1 FROM rooms WHERE nid = ?1 AND closed = 2", [nid], |_| Ok(()))?.is_some())
    }
}
