//! A cache for the types of rooms, which never change.

use std::{num::NonZeroUsize, sync::Arc};

use alphorn_engine::view::EventHead;
use alphorn_store::Reader;
use lru::LruCache;
use parking_lot::Mutex;
use serde::Deserialize;

use crate::context::ReadResult;

/// The maximum number of rooms in the cache.
const ROOMS_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(19_999);

/// The types of rooms by nid.
pub(super) struct RoomTypes(Mutex<LruCache<i64, Option<Arc<str>>>>);

impl Default for RoomTypes {
    fn default() -> Self {
        Self(Mutex::new(LruCache::new(ROOMS_MAX)))
    }
}

impl RoomTypes {
    /// Returns the type of a room: `type` in the content of its `m.room.create` event.
    pub(super) fn get(&self, reader: &Reader<'_>, room: i64) -> ReadResult<Option<Arc<str>>> {
        #[derive(Deserialize)]
        struct Content {
            r#type: Option<String>,
        }
        if let Some(room_type) = self.0.lock().get(&room) {
            return Ok(room_type.clone());
        }
        let Some(create) = reader.state_event(room, "m.room.create", "")? else { return Ok(None) };
        let content: Option<Content> = serde_json::from_str(EventHead::parse(&create)?.content.get()).ok();
        let room_type: Option<Arc<str>> = content.and_then(|content| content.r#type).map(Into::into);
        self.0.lock().put(room, room_type.clone());
        Ok(room_type)
    }
}
