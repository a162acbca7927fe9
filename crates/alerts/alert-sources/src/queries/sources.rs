//! Queries about sources.

use alphorn_model::TimestampMs;
use alphorn_store::{Reader, Result};

#[easy_ext::ext(SourceQueries)]
pub(crate) impl Reader<'_> {
    /// Returns the keys of active signals that start with a prefix.
    fn active_signal_keys(&self, source: &str, prefix: &str) -> Result<Vec<String>> {
        let sql = "SELECT DISTINCT key FROM alert_signals INDEXED BY alert_signals_by_key \
                   WHERE source = ?1 AND key > ?2 AND key < ?2 || '~' AND active = 1 LIMIT 200";
        self.all(sql, (source, prefix), |row| row.get(0))
    }

    /// Returns when the oldest signal that waits for an alert was received.
    fn signal_waiting_since(&self) -> Result<Option<TimestampMs>> {
        let sql = "SELECT min(time) FROM alert_signals INDEXED BY alert_signals_active WHERE active = 1 AND alert IS NULL";
        Ok(self.one(sql, [], |row| row.get::<_, Option<TimestampMs>>(0))?.flatten())
    }
}
