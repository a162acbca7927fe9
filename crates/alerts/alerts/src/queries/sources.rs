//! Queries about sources.

use alphorn_model::TimestampMs;
use alphorn_store::{Reader, Result};

#[easy_ext::ext(SourceQueries)]
pub(crate) impl Reader<'_> {
    /// Returns when the oldest signal that waits for an alert was received.
    fn signal_waiting_since(&self) -> Result<Option<TimestampMs>> {
        let sql = "SELECT min(time) FROM alert_signals INDEXED BY alert_signals_active WHERE active = 1 AND alert IS NULL";
        Ok(self.one(sql, [], |row| row.get::<_, Option<TimestampMs>>(0))?.flatten())
    }
}
