//! The parts of a timeline event that are the same for all users. They are made once for all clients that wait for the
//! event. What differs between users is in `unsigned`, and visibility is checked before.

use std::{borrow::Cow, num::NonZeroUsize, sync::Arc};

use alphorn_domain::read;
use alphorn_model::Position;
use alphorn_store::{StoreError, StoredEvent};
use lru::LruCache;
use parking_lot::Mutex;
use serde::{Deserialize, de::IgnoredAny};

/// Most events in the cache.
const EVENTS_CACHED: NonZeroUsize = NonZeroUsize::MIN.saturating_add(4_095);

/// Larger events are not cached, because a few of them would use all the memory.
const EVENT_BYTES_MAX: usize = 8_192;

/// The fields of an event that remain after a redaction.
#[derive(Debug, Deserialize)]
pub struct EventSummary<'a> {
    /// The type.
    #[serde(rename = "type", borrow)]
    pub event_type: Cow<'a, str>,
    /// The sender.
    #[serde(borrow)]
    pub sender: Cow<'a, str>,
    /// The state key; `None` if it is not a state event.
    #[serde(default, borrow)]
    pub state_key: Option<Cow<'a, str>>,
    #[serde(default)]
    pub(super) origin_server_ts: u64,
    #[serde(rename = "msc4354_sticky", default)]
    pub(super) sticky: Option<IgnoredAny>,
}

impl<'a> EventSummary<'a> {
    pub(super) fn parse(event: &'a StoredEvent) -> Result<Self, StoreError> {
        serde_json::from_str(event.pdu.get()).map_err(|error| invalid_event(event, &error))
    }

    fn into_owned(self) -> EventSummary<'static> {
        EventSummary {
            event_type: self.event_type.into_owned().into(),
            sender: self.sender.into_owned().into(),
            state_key: self.state_key.map(|key| key.into_owned().into()),
            origin_server_ts: self.origin_server_ts,
            sticky: self.sticky,
        }
    }
}

/// The error for a stored event that is invalid.
pub(super) fn invalid_event(event: &StoredEvent, error: &serde_json::Error) -> StoreError {
    StoreError::Inconsistent(format!("event {}: {error}", event.event_id))
}

/// What all users receive of an event that is not redacted.
pub struct SharedEvent {
    /// Type, sender and state key.
    pub summary: EventSummary<'static>,
    /// The event in the format of sync responses, without `unsigned` and without the closing brace.
    pub(super) json_start: String,
    /// The size of the stored event, which changes when its content is removed.
    pdu_bytes: usize,
}

impl SharedEvent {
    pub(super) fn new(event: &StoredEvent) -> Result<Self, StoreError> {
        let mut json_start = String::new();
        read::write_client_event(&mut json_start, &event.pdu, &event.event_id, None, None)
            .map_err(|error| invalid_event(event, &error))?;
        json_start.pop();
        Ok(Self {
            summary: EventSummary::parse(event)?.into_owned(),
            json_start,
            pdu_bytes: event.pdu.get().len(),
        })
    }
}

/// The events that were sent to clients most recently, by position.
pub(crate) struct SharedEvents(Mutex<LruCache<Position, Arc<SharedEvent>>>);

impl Default for SharedEvents {
    fn default() -> Self {
        Self(Mutex::new(LruCache::new(EVENTS_CACHED)))
    }
}

impl SharedEvents {
    pub(super) fn get(&self, event: &StoredEvent) -> Result<Arc<SharedEvent>, StoreError> {
        if let Some(shared) = self.0.lock().get(&event.position)
            && shared.pdu_bytes == event.pdu.get().len()
        {
            return Ok(Arc::clone(shared));
        }
        let shared = Arc::new(SharedEvent::new(event)?);
        if event.redacted_by.is_none() && event.pdu.get().len() <= EVENT_BYTES_MAX {
            self.0.lock().put(event.position, Arc::clone(&shared));
        }
        Ok(shared)
    }
}
