//! Keys of Megolm sessions. Specification: Client-Server API, "m.megolm.v1.aes-sha2".

use serde_json::Value;
use vodozemac::megolm::{ExportedSessionKey, InboundGroupSession, MegolmMessage, SessionConfig, SessionKey};
use zeroize::Zeroizing;

use crate::{KeyError, Result};

/// The algorithm of encrypted events in rooms.
pub const MEGOLM: &str = "m.megolm.v1.aes-sha2";

/// Returns the index of a message in its session, which needs no key.
#[must_use]
pub fn message_index(ciphertext: &str) -> Option<u32> {
    MegolmMessage::from_base64(ciphertext).ok().map(|message| message.message_index())
}

/// Opens the messages of one session from an index on.
pub struct RoomKey(InboundGroupSession);

/// An event that was decrypted.
#[derive(Debug, Clone, PartialEq)]
pub struct DecryptedEvent {
    /// The index of the message in its session.
    pub index: u32,
    /// An object with `type`, `content` and `room_id`.
    pub event: Value,
}

impl RoomKey {
    /// Reads the `session_key` of an `m.room_key` event. The session's own key has signed it, so only the creator of a
    /// session can make one for its id.
    ///
    /// # Errors
    /// If it is invalid or not signed.
    pub fn from_session_key(session_key: &str) -> Result<Self> {
        let key = SessionKey::from_base64(session_key).map_err(|_| KeyError::new("invalid session key"))?;
        Ok(Self(InboundGroupSession::new(&key, SessionConfig::version_1())))
    }

    /// Reads the result of [`RoomKey::export`].
    ///
    /// # Errors
    /// If it is invalid.
    pub fn import(exported: &str) -> Result<Self> {
        let key =
            ExportedSessionKey::from_base64(exported).map_err(|_| KeyError::new("invalid exported key"))?;
        Ok(Self(InboundGroupSession::import(&key, SessionConfig::version_1())))
    }

    /// The key in the session export format of Matrix.
    #[must_use]
    pub fn export(&self) -> Zeroizing<String> {
        Zeroizing::new(self.0.export_at_first_known_index().to_base64())
    }

    /// The id of the session.
    #[must_use]
    pub fn session_id(&self) -> String {
        self.0.session_id()
    }

    /// The index of the first message that the key opens.
    #[must_use]
    pub const fn first_index(&self) -> u32 {
        self.0.first_known_index()
    }

    /// Makes the key unable to open messages before an index. Returns false if it was so already.
    pub fn advance_to(&mut self, index: u32) -> bool {
        self.0.advance_to(index)
    }

    /// Decrypts the `ciphertext` of an event.
    ///
    /// # Errors
    /// If the key does not open it, or it was encrypted for another room.
    pub fn decrypt(&mut self, room_id: &str, ciphertext: &str) -> Result<DecryptedEvent> {
        let message =
            MegolmMessage::from_base64(ciphertext).map_err(|_| KeyError::new("invalid ciphertext"))?;
        let decrypted =
            self.0.decrypt(&message).map_err(|error| KeyError::new(format!("could not decrypt: {error}")))?;
        let event: Value = serde_json::from_slice(&decrypted.plaintext)
            .map_err(|_| KeyError::new("the decrypted event is not JSON"))?;
        if event["room_id"] != room_id {
            return Err(KeyError::new("the event was encrypted for another room"));
        }
        Ok(DecryptedEvent { index: decrypted.message_index, event })
    }
}
