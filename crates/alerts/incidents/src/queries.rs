//! Queries about incidents.

use alphorn_model::incident::Entry;
use alphorn_store::sql::from_json;
use alphorn_store::{Reader, Result};

#[easy_ext::ext(IncidentQueries)]
pub(crate) impl Reader<'_> {
    /// Returns the entry that a person added with a transaction id.
    fn incident_entry(&self, id: &str, author: &str, transaction: &str) -> Result<Option<Entry>> {
        let sql = "SELECT content FROM incident_entries INDEXED BY incident_entries_by_author \
                   WHERE incident = ?1 AND author = ?2 AND txn = ?3";
        self.one(sql, (id, author, transaction), |row| from_json(row, 0))
    }

    /// Counts the entries of one person. Those that follow from answers have an empty author.
    fn incident_entry_count(&self, id: &str, author: &str) -> Result<u32> {
        let sql = "SELECT count(*) FROM incident_entries WHERE incident = ?1 AND author = ?2";
        Ok(self.one(sql, (id, author), |row| row.get(0))?.unwrap_or(0))
    }
}
