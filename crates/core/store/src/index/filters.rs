//! Stored filters. Specification: Client-Server API, "Filtering".

use alphorn_model::RawJson;

use super::{Write, raw};
use crate::{Reader, Result, markers::Kind, query_cache::QueryKey};

/// Larger filters are not cached.
const CACHED_BYTES_MAX: usize = 512;

impl Reader<'_> {
    /// Returns the number of a user's filters, counted up to `limit`.
    pub fn filters_count(&self, user: &str, limit: u64) -> Result<u64> {
        let sql = "SELECT count(*) FROM (SELECT 1 FROM filters WHERE user = ?1 LIMIT ?2)";
        Ok(self.one(sql, (user, limit), |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns a filter.
    pub fn filter(&self, user: &str, filter: &str) -> Result<Option<RawJson>> {
        let sql = "SELECT definition FROM filters WHERE user = ?1 AND filter = ?2";
        let query = || self.one(sql, (user, filter), |row| row.get(0))?.map(raw).transpose();
        let key = QueryKey::new("filter", 0, user, filter);
        let marker = Kind::Filters.of_user(user);

        let query_small = || Ok(query()?.filter(|json| json.get().len() <= CACHED_BYTES_MAX));
        let small = self.latest(|| self.cached_one(key, marker, query_small))?;
        small.map_or_else(query, |json| Ok(Some(json)))
    }
}

pub(super) fn store(write: &Write<'_>, filter: &str, definition: &RawJson) -> Result<()> {
    write.run(
        "INSERT OR REPLACE INTO filters VALUES (?1, ?2, ?3)",
        (write.subject, filter, definition.get()),
    )?;
    Ok(())
}
