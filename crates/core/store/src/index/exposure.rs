//! Which identities a password that the server has seen can open. Old locks stay in the log and in backups, so only a new identity
//! ends that (docs/decisions/0131-the-server-receives-a-derived-secret.md).

use crate::{Reader, Result, Write};

/// The account data with the master key under the password.
pub(crate) const PASSWORD_LOCK: &str = "io.alphorn.keyring.password";

/// How a sign-in secret and its stored hash begin: if only its owner has seen the password, and otherwise.
pub const PRIVATE_PREFIX: &str = "$alphorn1$";
/// See [`PRIVATE_PREFIX`].
pub const SEEN_PREFIX: &str = "$alphorn1-seen$";

impl Reader<'_> {
    /// Returns true if the current identity of a person has ever been locked with a password that the server has seen.
    pub fn is_identity_exposed(&self, user: &str) -> Result<bool> {
        let sql = "SELECT 1 FROM locked_identities l JOIN cross_signing c USING (user) \
                   WHERE user = ?1 AND c.usage = 'master' AND l.exposed = 1 AND instr(c.key, l.key) > 0";
        Ok(self.one(sql, [user], |_| Ok(()))?.is_some())
    }

    /// Counts the accounts with a password, and those of them whose password a browser has to send.
    pub fn count_passwords(&self) -> Result<(u64, u64)> {
        let sql = "SELECT count(*), count(*) FILTER (WHERE directory_password = 1 OR instr(password_hash, '$alphorn1') != 1) FROM accounts \
                   WHERE deactivated = 0 AND (directory_password = 1 OR password_hash IS NOT NULL)";
        Ok(self.one(sql, [], |row| Ok((row.get(0)?, row.get(1)?)))?.unwrap_or_default())
    }
}

/// Notes a lock. That of a first identity is written before the identity is published.
pub(super) fn note_lock(write: &Write<'_>, content: &str) -> Result<()> {
    let lock: serde_json::Value = serde_json::from_str(content).unwrap_or_default();
    let Some(key) = lock["master_key"]
        .as_str()
        .filter(|key| key.len() < 100 && lock["encrypted"]["password"].is_object())
    else {
        return Ok(());
    };
    let is_seen = write.reader().account(write.subject)?.is_some_and(|account| account.is_password_seen());
    write.run(
        "DELETE FROM locked_identities WHERE user = ?1 AND key != ?2 AND NOT EXISTS \
         (SELECT 1 FROM cross_signing c WHERE c.user = ?1 AND c.usage = 'master' AND instr(c.key, locked_identities.key) > 0)",
        (write.subject, key),
    )?;
    let sql = "INSERT INTO locked_identities VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET exposed = max(exposed, ?3)";
    write.run(sql, (write.subject, key, is_seen)).map(drop)
}

/// Call this before a hash is replaced. Another password, such as one from an administrator, opens no lock yet.
pub(super) fn note_hash(write: &Write<'_>, hash: Option<&str>) -> Result<()> {
    let Some(rest) = hash.and_then(|hash| hash.strip_prefix(SEEN_PREFIX)) else { return Ok(()) };
    let sql = "UPDATE locked_identities SET exposed = 1 WHERE user = ?1 AND ?2 = (SELECT password_hash FROM accounts WHERE user = ?1)";
    write.run(sql, (write.subject, format!("{PRIVATE_PREFIX}{rest}"))).map(drop)
}
