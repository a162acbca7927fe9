//! The third-party identifiers that identity servers publish for accounts of this server.

use super::Write;
use crate::{Reader, Result};

impl Reader<'_> {
    /// Returns the bindings of an account as `(identity server, medium, address)`.
    pub fn bindings(&self, user: &str) -> Result<Vec<(String, String, String)>> {
        self.all(
            "SELECT id_server, medium, address FROM bindings WHERE user = ?1 ORDER BY id_server, medium, address",
            [user],
            |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?)),
        )
    }
}

pub(super) fn set(
    write: &Write<'_>,
    id_server: &str,
    medium: &str,
    address: &str,
    bound: bool,
) -> Result<()> {
    let sql = if bound {
        "INSERT OR REPLACE INTO bindings SELECT ?1, ?2, ?3, ?4, deactivated FROM accounts WHERE user = ?1"
    } else {
        "DELETE FROM bindings WHERE user = ?1 AND id_server = ?2 AND medium = ?3 AND address = ?4"
    };
    write.run(sql, (write.subject, id_server, medium, address)).map(drop)
}

/// Notes that the account was deactivated or reactivated.
pub(super) fn set_orphaned(write: &Write<'_>, orphaned: bool) -> Result<()> {
    write.run("UPDATE bindings SET orphaned = ?2 WHERE user = ?1", (write.subject, orphaned)).map(drop)
}
