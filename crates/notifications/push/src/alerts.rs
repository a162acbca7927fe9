//! What notifications need to know about alerts. The program provides it, so that this package does not depend on them.

use alphorn_engine::ReadError;
use alphorn_model::{TimestampMs, alert::Plan};
use alphorn_store::Reader;

/// An alert, as one recipient sees it.
pub struct AlertView {
    /// Its id.
    pub id: String,
    /// Its content.
    pub plan: Plan,
    /// Whether it is open, and the recipient has not answered.
    pub awaits_answer: bool,
}

/// Looks alerts up in the store.
pub trait AlertLookup: Sync {
    /// Returns the numeric id of a person's alert room.
    fn room(&self, reader: &Reader<'_>, user: &str) -> Result<Option<i64>, ReadError>;

    /// Returns an alert to a person.
    fn alert(
        &self,
        reader: &Reader<'_>,
        id: &str,
        user: &str,
        now: TimestampMs,
    ) -> Result<Option<AlertView>, ReadError>;

    /// Returns true if an alert is a rehearsal that must not use a service.
    fn leaves_out(&self, reader: &Reader<'_>, id: &str, service: String) -> Result<bool, ReadError>;
}
