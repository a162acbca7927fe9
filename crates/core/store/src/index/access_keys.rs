//! Access keys: random secrets with which a program acts for a person in a limited way.

use alphorn_model::{TimestampMs, fact::AccessKeyKind};

use crate::{
    Reader, Result, Write,
    sql::{Row, from_json, to_json},
};

/// An access key.
#[derive(Debug, Clone)]
pub struct AccessKey {
    /// The hash of its secret.
    pub hash: String,
    /// Its owner.
    pub user: String,
    /// What it allows.
    pub kind: AccessKeyKind,
    /// The name by which its owner recognises it.
    pub name: String,
    /// When it was added.
    pub created_at: TimestampMs,
}

fn from_row(row: &Row<'_>) -> crate::sql::Result<AccessKey> {
    Ok(AccessKey {
        hash: row.get(0)?,
        user: row.get(1)?,
        kind: from_json(row, 2)?,
        name: row.get(3)?,
        created_at: row.get(4)?,
    })
}

impl Reader<'_> {
    /// Returns the key of a kind with this hash.
    pub fn access_key(&self, kind: AccessKeyKind, hash: &str) -> Result<Option<AccessKey>> {
        Ok(self
            .one("SELECT * FROM access_keys WHERE hash = ?1", [hash], from_row)?
            .filter(|key| key.kind == kind))
    }

    /// Returns a person's keys of a kind, oldest first.
    pub fn access_keys(&self, kind: AccessKeyKind, user: &str) -> Result<Vec<AccessKey>> {
        let mut keys =
            self.all("SELECT * FROM access_keys WHERE user = ?1 ORDER BY created_at", [user], from_row)?;
        keys.retain(|key| key.kind == kind);
        Ok(keys)
    }
}

pub(super) fn add(write: &Write<'_>, hash: &str, kind: AccessKeyKind, name: &str) -> Result<()> {
    let row = (hash, write.subject, to_json(&kind)?, name, write.time);
    write.run("INSERT OR IGNORE INTO access_keys VALUES (?1, ?2, ?3, ?4, ?5)", row).map(drop)
}

pub(super) fn remove(write: &Write<'_>, hash: &str) -> Result<()> {
    write.run("DELETE FROM access_keys WHERE hash = ?1 AND user = ?2", (hash, write.subject)).map(drop)
}
