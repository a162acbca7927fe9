//! The body of a sliding sync request, and its validation. MSC4186 in the form that clients use today: `pos` in the
//! query, ranges and pairs as lists.

use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{Hash, Hasher},
    sync::Arc,
};

use alphorn_model::{OwnedUserId, Refusal, SyncToken};
use serde::Deserialize;

use super::required_state::RequiredState;

/// The maximum number of lists, and of subscriptions, in a request. MSC4186, "Request Body".
const LISTS_MAX: usize = 100;

/// The maximum length of a list name in bytes.
const LIST_NAME_BYTES_MAX: usize = 64;

/// The maximum length of a connection id in bytes.
const CONN_ID_BYTES_MAX: usize = 255;

/// The maximum number of ranges of a list.
const RANGES_MAX: usize = 100;

/// The maximum number of required state entries of a list or subscription.
const REQUIRED_STATE_MAX: usize = 200;

/// The maximum number of types, spaces or tags in a filter.
const FILTER_ENTRIES_MAX: usize = 200;

/// The maximum number of events in a timeline. Higher limits are reduced.
const TIMELINE_MAX: u64 = 100;

/// The request body.
#[derive(Debug, Deserialize)]
pub(super) struct RequestBody {
    conn_id: Option<String>,
    txn_id: Option<String>,
    lists: Option<BTreeMap<String, ListBody>>,
    room_subscriptions: Option<BTreeMap<String, RoomConfigBody>>,
    #[serde(default)]
    extensions: Extensions,
}

impl RequestBody {
    /// What the client asks for, without the fields that differ in each request.
    pub(super) fn parameters(&self) -> impl Hash {
        (&self.conn_id, &self.lists, &self.room_subscriptions, &self.extensions)
    }
}

#[derive(Debug, Hash, Deserialize)]
struct ListBody {
    ranges: Option<Vec<(u64, u64)>>,
    filters: Option<Filters>,
    #[serde(flatten)]
    config: RoomConfigBody,
}

#[derive(Debug, Hash, Deserialize)]
struct RoomConfigBody {
    timeline_limit: u64,
    #[serde(default)]
    required_state: Vec<(String, String)>,
}

/// The filter of a list. All conditions must be met. MSC4186, "`SlidingRoomFilter`".
#[derive(Debug, Default, Hash, Deserialize)]
pub(super) struct Filters {
    pub(super) is_dm: Option<bool>,
    pub(super) is_encrypted: Option<bool>,
    #[serde(alias = "is_invited")]
    pub(super) is_invite: Option<bool>,
    pub(super) room_types: Option<Vec<Option<String>>>,
    pub(super) not_room_types: Option<Vec<Option<String>>>,
    pub(super) spaces: Option<Vec<String>>,
    pub(super) tags: Option<Vec<String>>,
    pub(super) not_tags: Option<Vec<String>>,
}

/// The supported extensions.
#[derive(Debug, Default, Hash, Deserialize)]
#[serde(default)]
pub(super) struct Extensions {
    pub(super) to_device: Option<PagedExtension>,
    pub(super) e2ee: Option<PlainExtension>,
    pub(super) account_data: Option<ScopedExtension>,
    pub(super) receipts: Option<ScopedExtension>,
    pub(super) typing: Option<ScopedExtension>,
    #[serde(rename = "org.matrix.msc4354.sticky_events")]
    pub(super) sticky_events: Option<PagedExtension>,
}

/// An extension with a token of its own. MSC3885, MSC4480.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct PagedExtension {
    enabled: Option<bool>,
    limit: Option<u64>,
    since: Option<String>,
}

/// Leaves out the token.
impl Hash for PagedExtension {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.enabled, self.limit).hash(state);
    }
}

impl PagedExtension {
    /// Returns the requested number of events, from 1 to `max`.
    pub(super) fn limit(&self, max: usize) -> usize {
        self.limit.and_then(|limit| usize::try_from(limit).ok()).unwrap_or(max).clamp(1, max)
    }
}

fn parse_since(extension: Option<&PagedExtension>, name: &str) -> Result<Option<SyncToken>, Refusal> {
    let invalid = || Refusal::invalid_param(format!("invalid `{name}.since` token"));
    let since = extension.and_then(|extension| extension.since.as_deref());
    // After an import, clients still have the token of Synapse's to-device extension, which is a number.
    let since = since.filter(|token| token.parse::<u64>().is_err());
    since.map(|token| SyncToken::parse(token).ok_or_else(invalid)).transpose()
}

/// An extension without parameters.
#[derive(Debug, Default, Hash, Deserialize)]
#[serde(default)]
pub(super) struct PlainExtension {
    enabled: Option<bool>,
}

/// An extension that can be limited to some lists and subscriptions.
#[derive(Debug, Default, Hash, Deserialize)]
#[serde(default)]
pub(super) struct ScopedExtension {
    enabled: Option<bool>,
    lists: Option<Vec<String>>,
    rooms: Option<Vec<String>>,
}

impl Extensions {
    /// Removes disabled extensions.
    fn enabled(self) -> Self {
        let on = |enabled: Option<bool>| enabled == Some(true);
        Self {
            to_device: self.to_device.filter(|extension| on(extension.enabled)),
            e2ee: self.e2ee.filter(|extension| on(extension.enabled)),
            account_data: self.account_data.filter(|extension| on(extension.enabled)),
            receipts: self.receipts.filter(|extension| on(extension.enabled)),
            typing: self.typing.filter(|extension| on(extension.enabled)),
            sticky_events: self.sticky_events.filter(|extension| on(extension.enabled)),
        }
    }
}

impl ScopedExtension {
    /// Returns true if it includes all rooms.
    pub(super) fn includes_all(&self) -> bool {
        is_unlimited(self.lists.as_deref()) && is_unlimited(self.rooms.as_deref())
    }

    /// Returns true if it includes the rooms in the window of a list.
    pub(super) fn includes_list(&self, name: &str) -> bool {
        includes(self.lists.as_deref(), name)
    }

    /// Returns true if it includes a subscribed room.
    pub(super) fn includes_room(&self, id: &str) -> bool {
        includes(self.rooms.as_deref(), id)
    }
}

fn is_unlimited(names: Option<&[String]>) -> bool {
    names.is_none_or(|names| names.iter().any(|name| name == "*"))
}

fn includes(names: Option<&[String]>, name: &str) -> bool {
    names.is_none_or(|names| names.iter().any(|entry| entry == "*" || entry == name))
}

/// What to return of a room.
#[derive(Debug)]
pub(super) struct RoomConfig {
    pub(super) timeline_limit: u16,
    pub(super) required_state: Arc<RequiredState>,
}

/// A list of rooms.
#[derive(Debug)]
pub(super) struct List {
    pub(super) name: String,
    /// Inclusive ranges that start at 0, or `None` for all rooms.
    ranges: Option<Vec<(u64, u64)>>,
    pub(super) filters: Filters,
    pub(super) config: RoomConfig,
}

impl List {
    /// Returns true if an index in the filtered list is in the window.
    pub(super) fn contains(&self, index: usize) -> bool {
        let index = index as u64;
        self.ranges
            .as_ref()
            .is_none_or(|ranges| ranges.iter().any(|(from, to)| (*from..=*to).contains(&index)))
    }
}

/// A validated request.
#[derive(Debug)]
pub(super) struct SyncRequest {
    pub(super) user: OwnedUserId,
    pub(super) device: String,
    pub(super) conn_id: String,
    pub(super) txn_id: Option<String>,
    pub(super) lists: Vec<List>,
    /// Configurations by room id.
    pub(super) subscriptions: Vec<(String, RoomConfig)>,
    pub(super) extensions: Extensions,
    /// The token up to which the client has received to-device messages.
    pub(super) to_device_since: Option<SyncToken>,
    /// The token up to which the client has received sticky events.
    pub(super) sticky_since: Option<SyncToken>,
}

impl SyncRequest {
    /// Validates a request body.
    pub(super) fn check(body: RequestBody, user: OwnedUserId, device: String) -> Result<Self, Refusal> {
        let conn_id = body.conn_id.unwrap_or_default();
        if conn_id.len() > CONN_ID_BYTES_MAX {
            return Err(Refusal::invalid_param(format!("`conn_id` exceeds {CONN_ID_BYTES_MAX} bytes")));
        }
        let lists = body.lists.unwrap_or_default();
        let subscriptions = body.room_subscriptions.unwrap_or_default();
        if lists.len() > LISTS_MAX || subscriptions.len() > LISTS_MAX {
            return Err(Refusal::invalid_param(format!(
                "a request can have at most {LISTS_MAX} lists and {LISTS_MAX} subscriptions"
            )));
        }
        let lists = lists
            .into_iter()
            .map(|(name, list)| list.check(name, user.as_str()))
            .collect::<Result<Vec<_>, _>>()?;
        let subscriptions = subscriptions
            .into_iter()
            .map(|(room, config)| Ok((room, config.check(user.as_str())?)))
            .collect::<Result<Vec<_>, Refusal>>()?;
        let extensions = body.extensions.enabled();
        let to_device_since = parse_since(extensions.to_device.as_ref(), "to_device")?;
        let sticky_since = parse_since(extensions.sticky_events.as_ref(), "sticky_events")?;
        let txn_id = body.txn_id;
        Ok(Self {
            user,
            device,
            conn_id,
            txn_id,
            lists,
            subscriptions,
            extensions,
            to_device_since,
            sticky_since,
        })
    }

    /// Returns true if the request includes any rooms.
    pub(super) fn includes_rooms(&self) -> bool {
        !self.lists.is_empty() || !self.subscriptions.is_empty()
    }
}

impl ListBody {
    fn check(self, name: String, user: &str) -> Result<List, Refusal> {
        if name.len() > LIST_NAME_BYTES_MAX {
            return Err(Refusal::invalid_param(format!("a list name exceeds {LIST_NAME_BYTES_MAX} bytes")));
        }
        if let Some(ranges) = &self.ranges {
            if ranges.len() > RANGES_MAX {
                return Err(Refusal::invalid_param(format!("a list can have at most {RANGES_MAX} ranges")));
            }
            if ranges.iter().any(|(from, to)| from > to) {
                return Err(Refusal::invalid_param("a range ends before it starts"));
            }
        }
        let filters = self.filters.unwrap_or_default();
        filters.check()?;
        Ok(List { name, ranges: self.ranges, filters, config: self.config.check(user)? })
    }
}

impl Filters {
    fn check(&self) -> Result<(), Refusal> {
        let lengths = [
            self.room_types.as_ref().map_or(0, Vec::len),
            self.not_room_types.as_ref().map_or(0, Vec::len),
            self.spaces.as_ref().map_or(0, Vec::len),
            self.tags.as_ref().map_or(0, Vec::len),
            self.not_tags.as_ref().map_or(0, Vec::len),
        ];
        if lengths.iter().any(|length| *length > FILTER_ENTRIES_MAX) {
            return Err(Refusal::invalid_param(format!(
                "each list in a filter can have at most {FILTER_ENTRIES_MAX} entries"
            )));
        }
        Ok(())
    }
}

impl RoomConfigBody {
    fn check(self, user: &str) -> Result<RoomConfig, Refusal> {
        if self.required_state.len() > REQUIRED_STATE_MAX {
            return Err(Refusal::invalid_param(format!(
                "`required_state` can have at most {REQUIRED_STATE_MAX} entries"
            )));
        }
        let pairs: BTreeSet<(String, String)> = self.required_state.into_iter().collect();
        let timeline_limit = u16::try_from(self.timeline_limit.min(TIMELINE_MAX)).unwrap_or(u16::MAX);
        Ok(RoomConfig { timeline_limit, required_state: Arc::new(RequiredState::new(pairs, user)) })
    }
}

#[cfg(test)]
mod tests;
