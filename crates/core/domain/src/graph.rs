//! The rules for rooms that several servers share: which received events are valid and authorised, and which state
//! follows from a fork. Specification: Server-Server API, "PDUs", "Room State Resolution".

mod authorisation;
mod order;
mod received;
mod resolution;

use alphorn_model::OwnedEventId;

pub use authorisation::{auth_event_ids, auth_keys, can_redact, check_by_auth_events, check_by_state};
pub use order::sort_topologically;
pub use received::{InvalidEvent, UnverifiedEvent, VerifiedEvent};
pub use resolution::{AuthGraph, Conflicts, ResolutionError, resolve};

/// The type and state key of a state entry.
pub type StateKey = (String, String);

/// Changes of state entries. `None` removes an entry.
pub type StateChanges = std::collections::BTreeMap<StateKey, Option<OwnedEventId>>;

impl crate::Pdu {
    /// The entry that the event sets, if it is a state event.
    #[must_use]
    pub fn key(&self) -> Option<StateKey> {
        Some((self.type_str().to_owned(), self.state_key.clone()?))
    }
}
