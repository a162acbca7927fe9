//! Facts of uploaded files: who uploaded them, and where their content is stored.

use serde::{Deserialize, Serialize};

use crate::{OwnedRoomId, OwnedServerName, OwnedUserId, TimestampMs};

/// A change of an uploaded file (aggregate: its media id; for a file of another server, `server/id`).
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MediaFact {
    /// A media id was reserved for a later upload.
    Reserved {
        /// The user who may upload.
        user: OwnedUserId,
        /// When the reservation expires.
        expires_at: TimestampMs,
    },
    /// The content was uploaded.
    Uploaded {
        /// The user who uploaded it.
        user: OwnedUserId,
        /// The content type that the client sent.
        content_type: String,
        /// The file name that the client sent.
        file_name: Option<String>,
        /// Size in bytes.
        size_bytes: u64,
        /// The SHA-256 hash of the content, in hexadecimal digits.
        sha256: String,
        /// The key of the content in the media storage.
        object: String,
    },
    /// The uploader named the room for which the file is meant. Written only while federation is enabled.
    RoomNamed {
        /// The room.
        room: OwnedRoomId,
    },
    /// A service of the server took the file over, so that it outlasts the account of its uploader.
    Adopted {
        /// The account of the service.
        owner: OwnedUserId,
        /// The hash of the content, which an erasure of the uploader takes out of the upload.
        sha256: String,
    },
    /// A file of another server was copied to this one.
    Cached {
        /// The server.
        server: OwnedServerName,
        /// The content type that the server sent.
        content_type: String,
        /// The file name that the server sent.
        file_name: Option<String>,
        /// Size in bytes.
        size_bytes: u64,
        /// The SHA-256 hash of the content, in hexadecimal digits.
        sha256: String,
        /// The key of the content in the media storage.
        object: String,
    },
    /// An administrator quarantined the file, or released it.
    QuarantineChanged {
        /// Whether the file is quarantined now.
        quarantined: bool,
    },
    /// The file was deleted for everybody, but a legal hold or a class keeps its content until it is removed.
    Hidden {},
    /// The file was deleted.
    Removed {},
}
