//! Sorts messages in a temporary database, because exports are larger than the memory and not in the order of time.

use std::path::Path;

use rusqlite::{Connection, Params};

use super::message::Message;
use crate::{Error, Result, account::storable};

const WHAT: &str = "the temporary database";

/// Messages by channel and time.
pub(crate) struct Staging(Connection);

impl Staging {
    pub(crate) fn create(path: &Path) -> Result<Self> {
        let connection = Connection::open(path).map_err(Error::writing(WHAT))?;
        let schema = "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA locking_mode = EXCLUSIVE; \
            CREATE TABLE messages (channel TEXT, id TEXT, time INTEGER, thread TEXT, json TEXT, \
            PRIMARY KEY (channel, id)); \
            CREATE INDEX messages_by_time ON messages (channel, time, id); \
            CREATE INDEX messages_by_thread ON messages (channel, thread, time) WHERE thread IS NOT NULL; BEGIN";
        connection.execute_batch(schema).map_err(Error::writing(WHAT))?;
        Ok(Self(connection))
    }

    /// Adds a message, or replaces the one with the same id.
    pub(crate) fn put(&self, channel: &str, message: &Message) -> Result<()> {
        let row = (
            channel,
            &message.id,
            storable(message.time_us),
            &message.thread,
            serde_json::to_string(message)?,
        );
        let statement = self.0.prepare_cached("INSERT OR REPLACE INTO messages VALUES (?1, ?2, ?3, ?4, ?5)");
        statement.and_then(|mut statement| statement.execute(row)).map(drop).map_err(Error::writing(WHAT))
    }

    pub(crate) fn get(&self, channel: &str, id: &str) -> Result<Option<Message>> {
        Ok(self.select("SELECT json FROM messages WHERE channel = ?1 AND id = ?2", (channel, id))?.pop())
    }

    /// Returns the message that follows another one, or the first.
    pub(crate) fn next(&self, channel: &str, previous: Option<&Message>) -> Result<Option<Message>> {
        let (time, id) = previous.map_or((0, ""), |message| (storable(message.time_us), message.id.as_str()));
        let sql = "SELECT json FROM messages WHERE channel = ?1 AND (time, id) > (?2, ?3) ORDER BY time, id LIMIT 1";
        Ok(self.select(sql, (channel, time, id))?.pop())
    }

    /// Returns the first 10,000 replies in a thread.
    pub(crate) fn replies(&self, channel: &str, root: &str) -> Result<Vec<Message>> {
        let sql = "SELECT json FROM messages INDEXED BY messages_by_thread WHERE channel = ?1 AND thread = ?2 \
                   ORDER BY time LIMIT 10000";
        self.select(sql, (channel, root))
    }

    fn select(&self, sql: &str, parameters: impl Params) -> Result<Vec<Message>> {
        let rows = self.0.prepare_cached(sql).and_then(|mut statement| {
            statement.query_map(parameters, |row| row.get(0))?.collect::<rusqlite::Result<Vec<String>>>()
        });
        let rows = rows.map_err(|error| Error::File(format!("cannot read {WHAT}: {error}")))?;
        rows.iter().map(|json| Ok(serde_json::from_str(json)?)).collect()
    }
}
