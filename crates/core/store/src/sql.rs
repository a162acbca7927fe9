//! What features need for tables and queries of their own, with [`Reader::one`](crate::Reader::one) and
//! [`Reader::all`](crate::Reader::all).

use rusqlite::types::Type;
pub use rusqlite::{Params, Result, Row, params};
use serde::{Serialize, de::DeserializeOwned};

use crate::StoreError;

/// Reads a column with JSON.
pub fn from_json<T: DeserializeOwned>(row: &Row<'_>, column: usize) -> Result<T> {
    serde_json::from_str(row.get_ref(column)?.as_str()?)
        .map_err(|error| rusqlite::Error::FromSqlConversionFailure(column, Type::Text, Box::new(error)))
}

/// Returns the text for a column with JSON.
pub fn to_json(value: &impl Serialize) -> crate::Result<String> {
    serde_json::to_string(value).map_err(|error| StoreError::Inconsistent(error.to_string()))
}
