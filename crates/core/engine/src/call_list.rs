//! A person's recent calls. The server keeps them in account data, from which all devices ring (decision 0148).

use alphorn_model::{Aggregate, Fact, Record, TimestampMs, fact::AccountFact};
use alphorn_store::{Reader, StoreError};
use serde::{Deserialize, Serialize};

/// The type of the account data.
pub const CALL_LIST: &str = "io.alphorn.calls";

/// How long a call rings.
pub const RING_MS: TimestampMs = 45_000;

/// What became of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CallOutcome {
    /// The person was the caller.
    Made,
    /// The person can still answer. After [`RING_MS`], this counts as missed.
    Ringing,
    /// The person joined the call.
    Answered,
    /// The person declined.
    Declined,
    /// The caller gave up.
    Missed,
}

/// A call in the list of one person.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedCall {
    /// The room.
    pub room_id: String,
    /// The user who called.
    pub caller: String,
    /// When it began to ring, by this server's clock.
    pub at: TimestampMs,
    /// When it was answered, declined or given up.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stopped_at: Option<TimestampMs>,
    /// Whether the caller sends video.
    pub video: bool,
    /// Whether it is the call of a group.
    pub group: bool,
    /// What became of it.
    pub outcome: CallOutcome,
}

impl ListedCall {
    /// Returns true if the person's devices ring at this time.
    #[must_use]
    pub fn rings_at(&self, now: TimestampMs) -> bool {
        self.outcome == CallOutcome::Ringing && now < self.at.saturating_add(RING_MS)
    }
}

/// The content of the account data.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallList {
    /// Each write changes one call, and puts it first.
    pub calls: Vec<ListedCall>,
}

impl CallList {
    /// Reads the list of a user. An invalid one, as from an import, counts as empty.
    ///
    /// # Errors
    /// If the store fails.
    pub fn read(reader: &Reader<'_>, user: &str) -> Result<Self, StoreError> {
        let stored = reader.account_datum(user, "", CALL_LIST)?;
        Ok(stored.and_then(|stored| serde_json::from_str(stored.get()).ok()).unwrap_or_default())
    }
}

/// If a record writes a list, returns its user and the call that has changed.
#[must_use]
pub fn changed_call(record: &Record) -> Option<(&str, ListedCall)> {
    match (&record.aggregate, &record.facts[..]) {
        (
            Aggregate::User(user),
            [Fact::Account(AccountFact::AccountDataSet { room: None, kind, content })],
        ) if kind == CALL_LIST => {
            let list: CallList = serde_json::from_str(content.get()).ok()?;
            Some((user, list.calls.into_iter().next()?))
        }
        _ => None,
    }
}
