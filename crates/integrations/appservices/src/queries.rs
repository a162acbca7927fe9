//! The queries that only this package needs. The store defines the tables, and derives them from the log.

use alphorn_model::Seq;
use alphorn_store::{Reader, Result};

/// An application service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct StoredAppservice {
    /// The id.
    pub(crate) id: String,
    /// The sealed registration; `None` if the service was removed.
    pub(crate) sealed: Option<String>,
    /// The node that read the registration from a file; `None` if an administrator entered it.
    pub(crate) file_node: Option<u32>,
    /// Whether it is paused.
    pub(crate) paused: bool,
    /// The record after which the service receives events.
    pub(crate) since: Seq,
}

#[easy_ext::ext(Queries)]
pub(crate) impl Reader<'_> {
    /// Returns all application services, including removed ones, ordered by id.
    fn appservices(&self) -> Result<Vec<StoredAppservice>> {
        let sql = "SELECT id, sealed, file_node, paused, since FROM appservices ORDER BY id";
        self.all(sql, [], |row| {
            Ok(StoredAppservice {
                id: row.get(0)?,
                sealed: row.get(1)?,
                file_node: row.get(2)?,
                paused: row.get(3)?,
                since: row.get(4)?,
            })
        })
    }

    /// Returns true if a room is in the directory of a network.
    fn is_room_in_network(&self, instance: &str, room: i64) -> Result<bool> {
        let sql = "SELECT 1 FROM appservice_rooms WHERE instance = ?1 AND room = ?2";
        Ok(self.one(sql, (instance, room), |_| Ok(()))?.is_some())
    }

    /// Returns the number of entries in the directories of a service.
    fn appservice_rooms_count(&self, service: &str) -> Result<u64> {
        let sql =
            "SELECT count(*) FROM appservice_rooms WHERE instance >= ?1 || '|' AND instance < ?1 || '}'";
        Ok(self.one(sql, [service], |row| row.get(0))?.unwrap_or(0))
    }
}
