//! Facts of end-to-end encryption across servers. Specification: Server-Server API, "Device Management", "Send-to-device
//! messaging".

use serde::{Deserialize, Serialize};

use crate::{OwnedServerName, RawJson, Seq};

/// A change of a remote user's device list, or to-device messages between servers. The aggregate is the owner of the
/// devices, or the sender of the messages. The keys and messages of remote users are ordinary [`super::KeysFact`]s.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RemoteKeysFact {
    /// The stored device list contains all changes up to a stream id.
    ListUpdated {
        /// The stream id.
        stream_id: u64,
        /// If the whole list was fetched, the last record before the request; 0 if the list is no longer followed.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        fetched_after: Option<Seq>,
    },
    /// The stored device list lacks changes, and must be fetched.
    ListBecameStale {},
    /// A device was removed from the stored list.
    DeviceRemoved {
        /// The device id.
        device: String,
    },
    /// To-device messages arrived from the sender's server. They are in the same record.
    MessagesArrived {
        /// The id by which a repetition is recognised.
        id: String,
    },
    /// A local user sent to-device messages to users of another server.
    MessagesQueued {
        /// The server.
        server: OwnedServerName,
        /// The content of the EDU `m.direct_to_device`.
        content: RawJson,
    },
}
