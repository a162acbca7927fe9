//! The signing keys of servers. They are never deleted, so that events of servers that no longer exist can be
//! verified.

use alphorn_model::fact::{OwnKey, ServerKey, ServerKeysFact};

use super::Write;
use crate::{Reader, Result, StoreError};

impl Reader<'_> {
    /// Returns the keys of a server that came from notaries, or those that came from itself.
    pub fn server_keys(&self, server: &str, is_from_notary: bool) -> Result<Vec<ServerKey>> {
        let sql =
            "SELECT id, key, valid_until, is_old FROM server_keys WHERE server = ?1 AND is_from_notary = ?2";
        self.all(sql, (server, is_from_notary), |row| {
            Ok(ServerKey { id: row.get(0)?, key: row.get(1)?, valid_until: row.get(2)?, is_old: row.get(3)? })
        })
    }

    /// Returns the signed document in which a server published a key.
    pub fn server_key_document(
        &self,
        server: &str,
        is_from_notary: bool,
        id: &str,
    ) -> Result<Option<String>> {
        let sql = "SELECT document FROM server_keys WHERE server = ?1 AND is_from_notary = ?2 AND id = ?3";
        self.one(sql, (server, is_from_notary, id), |row| row.get(0))
    }

    /// Returns the keys of this server that have replaced its first one, in order.
    pub fn own_keys(&self) -> Result<Vec<OwnKey>> {
        let rows = self.all("SELECT key FROM own_keys ORDER BY number", [], |row| row.get::<_, String>(0))?;
        let keys = rows.iter().map(|text| serde_json::from_str(text)).collect::<serde_json::Result<_>>();
        keys.map_err(|error| StoreError::Inconsistent(format!("invalid signing key: {error}")))
    }

    /// Returns the number of keys of all servers.
    pub fn server_keys_count(&self) -> Result<u64> {
        Ok(self.one("SELECT coalesce(max(rowid), 0) FROM server_keys", [], |row| row.get(0))?.unwrap_or(0))
    }
}

pub(super) fn apply(write: &Write<'_>, fact: &ServerKeysFact) -> Result<()> {
    let (server, keys, document, is_from_notary) = match fact {
        ServerKeysFact::Seen { server, keys, document, is_from_notary } => {
            (server, keys, document, is_from_notary)
        }
        ServerKeysFact::Rotated(key) => {
            let row = (key.number, serde_json::to_string(key).unwrap_or_default());
            return write.run("INSERT OR IGNORE INTO own_keys VALUES (?1, ?2)", row).map(drop);
        }
    };
    for key in keys {
        // An id keeps its first key, and an old key never becomes current again.
        write.run(
            "INSERT INTO server_keys VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7) ON CONFLICT DO UPDATE SET \
             valid_until = excluded.valid_until, is_old = excluded.is_old, document = excluded.document \
             WHERE key = excluded.key AND NOT is_old AND (excluded.is_old OR excluded.valid_until > valid_until)",
            (server.as_str(), &key.id, &key.key, key.valid_until, key.is_old, document.get(), is_from_notary),
        )?;
    }
    Ok(())
}
