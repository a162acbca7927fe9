//! What the tables of holds and classes share.

use serde::{Serialize, de::DeserializeOwned};

use super::Write;
use crate::{Result, StoreError};

/// Records that holds or classes protect more from this record on.
pub(super) fn extend_protection(write: &Write<'_>) -> Result<()> {
    write.run("INSERT OR REPLACE INTO protection VALUES (0, ?1)", [write.seq]).map(drop)
}

/// Reads a column with JSON.
pub(super) fn json_column<T: DeserializeOwned>(row: &rusqlite::Row<'_>, index: usize) -> rusqlite::Result<T> {
    serde_json::from_str(row.get_ref(index)?.as_str()?).map_err(|error| {
        rusqlite::Error::FromSqlConversionFailure(index, rusqlite::types::Type::Text, error.into())
    })
}

/// Serialises the value of a column with JSON.
pub(super) fn to_json(value: &impl Serialize) -> Result<String> {
    serde_json::to_string(value).map_err(|error| StoreError::Inconsistent(error.to_string()))
}
