//! Reads one snapshot of Synapse's database, in SQLite or PostgreSQL, with the same queries.

use std::{path::PathBuf, time::Duration};

use alphorn_model::{RawJson, TimestampMs};
use rusqlite::{Connection, OpenFlags, types::ValueRef};
use serde_json::{Map, Value};
use tokio_postgres::{
    Client, NoTls,
    types::{ToSql, Type},
};

use crate::{Error, Result};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(30);
const UNREADABLE: &str = "cannot read Synapse's database";

/// Where the database is.
pub(super) enum Location {
    Sqlite(PathBuf),
    Postgres(Box<tokio_postgres::Config>),
}

/// A connection in a transaction that only reads.
pub(super) enum Database {
    Sqlite(Connection),
    Postgres(Client),
}

/// A parameter of a query. Queries use `$1`, `$2` and so on, and these first appear in that order.
#[derive(Clone, Copy)]
pub(super) enum Parameter<'a> {
    Text(&'a str),
    Integer(i64),
}

impl<'a> From<&'a str> for Parameter<'a> {
    fn from(text: &'a str) -> Self {
        Self::Text(text)
    }
}

/// A row. Columns that an older version of Synapse lacks are read as null.
pub(super) struct Row(Map<String, Value>);

impl Database {
    pub(super) async fn open(location: &Location) -> Result<Self> {
        match location {
            Location::Sqlite(path) => {
                let opened = Connection::open_with_flags(path, OpenFlags::SQLITE_OPEN_READ_ONLY);
                let connection = opened.map_err(Error::input(UNREADABLE))?;
                connection.set_prepared_statement_cache_capacity(64);
                connection.execute_batch("BEGIN").map_err(Error::input(UNREADABLE))?;
                Ok(Self::Sqlite(connection))
            }
            Location::Postgres(config) => {
                let connected = tokio::time::timeout(CONNECT_TIMEOUT, config.connect(NoTls)).await;
                let (client, connection) =
                    connected.map_err(Error::input(UNREADABLE))?.map_err(postgres_error)?;
                tokio::spawn(connection);
                let begin = "SET idle_in_transaction_session_timeout = 0; BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY";
                client.batch_execute(begin).await.map_err(postgres_error)?;
                Ok(Self::Postgres(client))
            }
        }
    }

    /// Returns all rows of a query, which must limit their number.
    pub(super) async fn rows(&self, sql: &str, parameters: &[Parameter<'_>]) -> Result<Vec<Row>> {
        let client = match self {
            Self::Sqlite(connection) => {
                return sqlite_rows(connection, sql, parameters).map_err(Error::input(UNREADABLE));
            }
            Self::Postgres(client) => client,
        };
        let mut typed: Vec<(&(dyn ToSql + Sync), Type)> = Vec::new();
        for parameter in parameters {
            match parameter {
                Parameter::Text(text) => typed.push((text, Type::TEXT)),
                Parameter::Integer(number) => typed.push((number, Type::INT8)),
            }
        }
        let sql = format!("SELECT row_to_json(found)::text FROM ({sql}) found");
        let rows = client.query_typed(&sql, &typed).await.map_err(postgres_error)?;
        rows.iter()
            .map(|row| Ok(Row(serde_json::from_str(row.try_get(0).map_err(postgres_error)?)?)))
            .collect()
    }
}

fn postgres_error(error: tokio_postgres::Error) -> Error {
    let cause = std::error::Error::source(&error).map(|cause| format!(": {cause}")).unwrap_or_default();
    Error::Input(format!("{UNREADABLE}: {error}{cause}"))
}

fn sqlite_rows(
    connection: &Connection,
    sql: &str,
    parameters: &[Parameter<'_>],
) -> rusqlite::Result<Vec<Row>> {
    let mut statement = connection.prepare_cached(sql)?;
    let names: Vec<String> = statement.column_names().map(str::to_owned).collect();
    let parameters = parameters.iter().map(|parameter| match parameter {
        Parameter::Text(text) => rusqlite::types::Value::Text((*text).to_owned()),
        Parameter::Integer(number) => rusqlite::types::Value::Integer(*number),
    });
    let rows = statement.query_map(rusqlite::params_from_iter(parameters), |row| {
        let mut columns = Map::new();
        for (index, name) in names.iter().enumerate() {
            let value = match row.get_ref(index)? {
                ValueRef::Null => Value::Null,
                ValueRef::Integer(number) => number.into(),
                ValueRef::Real(number) => number.into(),
                ValueRef::Text(bytes) | ValueRef::Blob(bytes) => String::from_utf8_lossy(bytes).into(),
            };
            columns.insert(name.clone(), value);
        }
        Ok(Row(columns))
    })?;
    rows.collect()
}

impl Row {
    pub(super) fn optional(&self, column: &str) -> Option<String> {
        self.0.get(column)?.as_str().map(str::to_owned)
    }

    pub(super) fn text(&self, column: &str) -> String {
        self.optional(column).unwrap_or_default()
    }

    /// Returns a Matrix identifier, if it is valid.
    pub(super) fn id<T: TryFrom<String>>(&self, column: &str) -> Option<T> {
        self.optional(column)?.try_into().ok()
    }

    pub(super) fn integer(&self, column: &str) -> Option<i64> {
        self.0.get(column)?.as_i64()
    }

    pub(super) fn time(&self, column: &str) -> Option<TimestampMs> {
        self.integer(column).map(|time| time.try_into().unwrap_or(0))
    }

    /// Returns a boolean, which SQLite and some columns of PostgreSQL store as a number.
    pub(super) fn flag(&self, column: &str) -> Option<bool> {
        let value = self.0.get(column)?;
        value.as_bool().or_else(|| value.as_i64().map(|number| number != 0))
    }

    pub(super) fn is_set(&self, column: &str) -> bool {
        self.flag(column) == Some(true)
    }

    /// Returns JSON from a column of the type `text`, `bytea` or `jsonb`.
    pub(super) fn json(&self, column: &str) -> Option<RawJson> {
        let value = self.0.get(column).filter(|value| !value.is_null())?;
        let Some(text) = value.as_str() else { return RawJson::of(value).ok() };
        let Some(digits) = text.strip_prefix("\\x") else { return RawJson::from_text(text.to_owned()).ok() };
        RawJson::from_text(String::from_utf8(hex::decode(digits).ok()?).ok()?).ok()
    }

    /// Like [`Row::json`], parsed; null if it is missing.
    pub(super) fn value(&self, column: &str) -> Value {
        self.json(column).and_then(|json| serde_json::from_str(json.get()).ok()).unwrap_or_default()
    }
}
