//! Facts of a room.

use serde::{Deserialize, Serialize};

use super::{GraphDetails, StateChange};
use crate::{OwnedEventId, OwnedRoomId, OwnedUserId, Position, RawJson, TimestampMs};

/// The role of an event in the room's history. Specification: Server-Server API, "Checks performed on receipt of a
/// PDU".
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(rename_all = "snake_case")]
pub enum Placement {
    /// The event is in the timeline. A state event becomes part of the current state.
    #[default]
    Timeline,
    /// The event is known, but not part of the timeline (auth events of a remote room, invite state).
    Outlier,
    /// The authorisation rules reject the event. It is stored so that references to it resolve.
    Rejected,
    /// The event is allowed by its own history, but not by the current state. Clients do not receive it.
    SoftFailed,
    /// The event is from before this server first joined, and is placed before all other events of the timeline. Or it
    /// is placed in a hole. It changes no current state.
    Backfilled,
    /// The event was sent while this server was not in the room, or is a redaction in the name of somebody who has left it.
    /// It is appended to the timeline, changes no current state, and is no forward extremity.
    Missed,
    /// The membership of a local user in a room that this server is not in. It becomes part of the current state, but
    /// authorises nothing, because the rules could not be checked.
    Unverified,
    /// Events that precede it are missing. It is placed when they have arrived.
    Held,
    /// A held message is appended to the timeline. It stays held, and is no forward extremity.
    Early,
    /// The past of an early message has arrived. It becomes a forward extremity, and keeps its place in the timeline.
    Connected,
}

/// The client's transaction id, by which a retry finds the event of the first attempt. Specification: Client-Server
/// API, "Transaction identifiers".
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transaction {
    /// The sender.
    pub user: OwnedUserId,
    /// The sender's device.
    pub device: String,
    /// The id that the client chose.
    pub id: String,
}

/// An event that was added to a room.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct EventFact {
    /// The event's id.
    pub event_id: OwnedEventId,
    /// The signed event in the federation format of its room version, canonical JSON. It may lack
    /// `event_id` (versions 3 and later) and, for a creation event of version 12, `room_id`.
    pub pdu: RawJson,
    /// Its role in the room's history.
    #[serde(default, skip_serializing_if = "is_timeline")]
    pub placement: Placement,
    /// The client's transaction, if a client of this server sent it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub transaction: Option<Transaction>,
    /// Changes of the current state by state resolution, other than this event: `(type, state_key, event id or None)`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub resolved: Vec<StateChange>,
    /// When the event was sent in another system, if it was imported. Its retention period starts then, and followers
    /// do not treat it as news.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub original_time: Option<TimestampMs>,
    /// Its place in the room's graph, if another server took part in creating or delivering it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub graph: Option<Box<GraphDetails>>,
    /// The original event, if its content was removed from `pdu` while a legal hold covered it. Stores add and remove
    /// this field in their copy of the record. Only the export of a hold may read it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kept_pdu: Option<RawJson>,
    /// Whether a purge of history has removed the content, which a later fact can restore. Stores add this field to their
    /// copy of the record.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_purged: bool,
}

impl EventFact {
    /// Creates the fact of an event of this server that follows the latest events of its room.
    #[must_use]
    pub const fn new(event_id: OwnedEventId, pdu: RawJson) -> Self {
        Self {
            event_id,
            pdu,
            placement: Placement::Timeline,
            transaction: None,
            resolved: Vec::new(),
            original_time: None,
            graph: None,
            kept_pdu: None,
            is_purged: false,
        }
    }

    /// Returns true if another server distributes the event.
    #[must_use]
    pub fn is_received(&self) -> bool {
        self.graph.as_ref().is_some_and(|graph| graph.is_received)
    }

    /// Returns true for the redaction with which this server tells devices of an erased event (`docs/decisions/0175`).
    #[must_use]
    pub fn announces_erasure(&self) -> bool {
        self.placement == Placement::Missed && self.graph.is_none()
    }

    /// Returns true if this server sends the event to the other servers in its room.
    #[must_use]
    pub fn is_outgoing(&self) -> bool {
        self.placement == Placement::Timeline && self.original_time.is_none() && !self.is_received()
    }
}

fn is_timeline(placement: &Placement) -> bool {
    *placement == Placement::Timeline
}

/// A change of a room.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RoomFact {
    /// The room was created or joined by this server. This is always the first fact of the aggregate. It is repeated
    /// if an invite from another server named a wrong version.
    Opened {
        /// Its room version.
        version: String,
    },
    /// An event was added.
    Event(EventFact),
    /// State resolution changed the current state, apart from any single event.
    StateResolved {
        /// The changes.
        changes: Vec<StateChange>,
    },
    /// A part of the state for a join through another server was stored. It does not change the current state.
    StateStaged {
        /// The join event.
        join: OwnedEventId,
        /// The state events, which are stored already.
        events: Vec<OwnedEventId>,
    },
    /// Staged entries became current ahead of [`RoomFact::Entered`], while no user can see the state of the room.
    StagedStateApplied {
        /// The join event.
        join: OwnedEventId,
        /// The positions of the state events.
        events: Vec<Position>,
    },
    /// This server joined the room through another one. The staged state replaces the current state, and the join event
    /// follows as the only forward extremity.
    Entered {
        /// The join event.
        join: OwnedEventId,
        /// Its depth.
        depth: u64,
        /// Its previous events, from which the history is backfilled.
        missing: Vec<OwnedEventId>,
    },
    /// The backfilled events of this record are complete.
    HistoryExtended {
        /// The events that precede the known history.
        missing: Vec<OwnedEventId>,
        /// The `m.room.history_visibility` event before the oldest backfilled event, if there is one.
        visibility: Option<OwnedEventId>,
    },
    /// The timeline lacks events here. This is the only fact of its record, whose other positions are reserved for them.
    HoleOpened {
        /// The newest of the events. Empty if the hole only provides positions for the next one.
        missing: Vec<OwnedEventId>,
        /// Whether the events continue in the room's previous hole when this one is full.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        continues: bool,
    },
    /// Events were backfilled into a hole.
    HoleNarrowed {
        /// The position of the fact that opened it.
        hole: Position,
        /// The newest events that it still lacks. If there are none, it is closed.
        missing: Vec<OwnedEventId>,
    },
    /// A server administrator closed or reopened the room. Nobody can join a closed room.
    ClosureChanged {
        /// Whether the room is closed now.
        closed: bool,
        /// Whether the members are removed.
        #[serde(default)]
        remove_members: bool,
    },
    /// Messages up to a position were deleted, because the room's retention period ended or the room is being purged.
    /// Their content is removed from every store. The events keep their position and the fields from which their ids
    /// are computed.
    Expired {
        /// The last position whose content was deleted.
        // Existing logs contain this name.
        #[serde(rename = "upto")]
        up_to: Position,
        /// Whether state events that nothing depends on are deleted, too.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        state: bool,
    },
    /// A server administrator started to purge the room. [`RoomFact::Expired`] then deletes the content step by step.
    PurgeBegan {},
    /// The purge is complete.
    PurgeEnded {},
    /// A server administrator started to purge the oldest part of the history.
    HistoryPurgeBegan {
        /// The id of the purge.
        id: String,
        /// The last position that it may reach.
        up_to: Position,
        /// It ends before the first event that is later than this.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        until_ms: Option<TimestampMs>,
        /// Whether all messages are deleted permanently. Otherwise only those of other servers are removed, and can be
        /// fetched again.
        is_permanent: bool,
    },
    /// A purge of history took a step. If a class or the journal protects the room, the purge fails instead.
    HistoryPurged {
        /// The id of the purge.
        id: String,
        /// The last position that was examined.
        up_to: Position,
        /// The messages whose content is removed.
        positions: Vec<Position>,
        /// Whether the purge is complete.
        is_last: bool,
    },
    /// A server administrator started to shut the room down. Its local members leave it step by step.
    ShutdownBegan {
        /// The room to which members and aliases move.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        new_room: Option<OwnedRoomId>,
        /// Whether the room stays closed afterwards.
        block: bool,
        /// Whether the room is purged afterwards.
        purge: bool,
    },
    /// The members have left, and the purge has begun if there is one.
    ShutdownEnded {},
    /// The room was added to the public room directory, or removed from it.
    DirectoryVisibility {
        /// Whether the room is listed.
        public: bool,
    },
}

impl RoomFact {
    /// Returns true if the fact only removes old content, which is no news for clients.
    #[must_use]
    pub const fn is_removal(&self) -> bool {
        matches!(self, Self::Expired { .. } | Self::PurgeEnded {} | Self::HistoryPurged { .. })
    }
}
