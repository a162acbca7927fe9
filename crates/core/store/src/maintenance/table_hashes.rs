//! Compares the derived tables of two databases.

use rusqlite::{Connection, types::ValueRef};
use sha2::{Digest as _, Sha256};

use crate::{Result, StoreError, schema};

/// A hash of the rows of each derived table. A table that cannot be read has none.
pub(super) struct TableHashes(Vec<(&'static str, Option<[u8; 32]>)>);

impl TableHashes {
    pub(super) fn of(connection: &Connection) -> Result<Self> {
        // Only the number of search tokens of each event is compared, because the layout of the index depends on the order
        // of writes.
        let further = [
            ("rooms", "nid INTEGER PRIMARY KEY"),
            ("(SELECT id, sz FROM search_docsize)", "id INTEGER PRIMARY KEY"),
            ("(SELECT value FROM meta WHERE key = 'feature_level')", "value"),
        ];

        let mut hashes = Vec::new();
        for (table, columns) in schema::all().flat_map(|schema| schema.tables).copied().chain(further) {
            match hash_rows(connection, table, columns).map_err(StoreError::suspecting_damage) {
                Ok(hash) => hashes.push((table, Some(hash))),
                Err(error) if error.is_damage() => hashes.push((table, None)),
                Err(error) => return Err(error),
            }
        }

        Ok(Self(hashes))
    }

    pub(super) fn differences(&self, right: &Self) -> Vec<String> {
        let different = self.0.iter().zip(&right.0).filter(|(own, right)| own != right);

        different.map(|((table, _), _)| format!("table {table} does not match the log")).collect()
    }
}

fn hash_rows(connection: &Connection, table: &str, columns: &str) -> Result<[u8; 32]> {
    let order = match columns.rsplit_once("PRIMARY KEY (") {
        Some((_, key)) => key.trim_end_matches(')'),
        None => columns.split_whitespace().next().unwrap_or("1"),
    };
    let mut statement = connection.prepare(&format!("SELECT * FROM {table} ORDER BY {order}"))?;
    let width = statement.column_count();

    let mut hash = Sha256::new();
    let names = "SELECT group_concat(name) FROM pragma_table_info(?1)";
    hash.update(
        connection.query_row(names, [table], |row| row.get::<_, Option<String>>(0))?.unwrap_or_default(),
    );

    let mut rows = statement.query([])?;
    while let Some(row) = rows.next()? {
        for column in 0..width {
            let (kind, number, bytes): (u8, u64, &[u8]) = match row.get_ref(column)? {
                ValueRef::Null => (0, 0, &[]),
                ValueRef::Integer(number) => (1, number.cast_unsigned(), &[]),
                ValueRef::Real(number) => (2, number.to_bits(), &[]),
                ValueRef::Text(bytes) => (3, bytes.len() as u64, bytes),
                ValueRef::Blob(bytes) => (4, bytes.len() as u64, bytes),
            };
            hash.update([kind]);
            hash.update(number.to_be_bytes());
            hash.update(bytes);
        }
    }

    Ok(hash.finalize().into())
}
