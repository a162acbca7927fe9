//! Facts about groups of people, such as departments. The members of a group are in its rooms by belonging to it.

use serde::{Deserialize, Serialize};

use crate::{OwnedRoomId, OwnedUserId, Position};

/// A change of a group. The aggregate is the server, so that no two groups get the same name.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GroupFact {
    /// A group was created.
    Created {
        /// The id of the group.
        group: String,
        /// Its name.
        name: String,
    },
    /// A group was renamed.
    Renamed {
        /// The id of the group.
        group: String,
        /// The new name.
        name: String,
    },
    /// A group was deleted. Its members leave its rooms.
    Deleted {
        /// The id of the group.
        group: String,
    },
    /// People were added to a group or removed from it.
    MembersChanged {
        /// The id of the group.
        group: String,
        /// The new members.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        added: Vec<OwnedUserId>,
        /// The former members.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        removed: Vec<OwnedUserId>,
    },
    /// A room was added to a group. Its members join the room.
    RoomAdded {
        /// The id of the group.
        group: String,
        /// The room.
        room: OwnedRoomId,
    },
    /// A room was removed from a group. Its members leave the room.
    RoomRemoved {
        /// The id of the group.
        group: String,
        /// The room.
        room: OwnedRoomId,
    },
    /// A room was upgraded. Its groups also have the new room, to which its members move as after any upgrade.
    RoomReplaced {
        /// The room with the tombstone.
        old: OwnedRoomId,
        /// Its replacement.
        new: OwnedRoomId,
    },
    /// The memberships of these users in a room were updated, for all changes of groups up to a position.
    RoomUpdated {
        /// The room.
        room: OwnedRoomId,
        /// The users.
        users: Vec<OwnedUserId>,
        /// The position of the last change that was considered.
        up_to: Position,
    },
}
