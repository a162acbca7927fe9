//! Facts about application services. Specification: Application Service API, "Registration".

use serde::{Deserialize, Serialize};

use crate::OwnedRoomId;

/// A change of an application service. The aggregate is the server.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AppserviceFact {
    /// A service was registered, or its registration was replaced.
    Registered {
        /// The id of the service.
        id: String,
        /// The registration, sealed because it contains tokens.
        sealed: String,
        /// The node that read it from a file; `None` if an administrator entered it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        file_node: Option<u32>,
    },
    /// A service was paused or resumed.
    PauseChanged {
        /// The id of the service.
        id: String,
        /// Whether it is paused now.
        paused: bool,
    },
    /// The service will not receive anything from earlier records.
    BacklogDiscarded {
        /// The id of the service.
        id: String,
    },
    /// A service was removed, with its room directories. Its accounts remain, but cannot be used.
    Removed {
        /// The id of the service.
        id: String,
    },
    /// A service added a room to the directory of one of its networks, or removed it.
    RoomListed {
        /// The id of the service.
        id: String,
        /// The id of the network.
        network: String,
        /// The room.
        room: OwnedRoomId,
        /// Whether the room is listed now.
        listed: bool,
    },
}
