//! The queries that only this package needs. The store defines the tables, and derives them from the log.

use alphorn_model::Position;
use alphorn_model::fact::GatewayFailure;
use alphorn_store::sql::from_json;
use alphorn_store::{Reader, Result};

/// A pusher with notifications that may not have been delivered.
#[derive(Debug, Clone)]
pub(crate) struct DelayedPusher {
    /// The user.
    pub(crate) user: String,
    /// The id of the application.
    pub(crate) app_id: String,
    /// The push key.
    pub(crate) pushkey: String,
    /// The position of its last change.
    pub(crate) position: Position,
    /// The position before the first of these notifications.
    pub(crate) after: Position,
    /// Why they wait.
    pub(crate) failure: Option<GatewayFailure>,
}

#[easy_ext::ext(Queries)]
pub(crate) impl Reader<'_> {
    /// Returns at most `limit` pushers with a backlog, after the position of one.
    fn delayed_pushers(&self, after: Position, limit: usize) -> Result<Vec<DelayedPusher>> {
        let sql = "SELECT user, app_id, pushkey, pos, delayed_after, coalesce(failure, 'null') FROM pushers \
                   INDEXED BY pushers_delayed WHERE delayed_after IS NOT NULL AND pos > ?1 ORDER BY pos LIMIT ?2";
        self.all(sql, (after.0, limit), |row| {
            let (user, app_id, pushkey) = (row.get(0)?, row.get(1)?, row.get(2)?);
            let (position, after) = (Position(row.get(3)?), Position(row.get(4)?));
            Ok(DelayedPusher { user, app_id, pushkey, position, after, failure: from_json(row, 5)? })
        })
    }
}
