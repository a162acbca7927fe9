//! Keys of Megolm sessions. Specification: Client-Server API, "m.megolm.v1.aes-sha2".

use hkdf::Hkdf;
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde::Serialize;
use serde_json::Value;
use sha2::Sha256;
use vodozemac::{
    base64_encode,
    megolm::{ExportedSessionKey, InboundGroupSession, MegolmMessage, SessionConfig, SessionKey},
};
use zeroize::Zeroizing;

use crate::{KeyError, Result, parse_signing_key, sha256_hex};

/// The algorithm of encrypted events in rooms.
pub const MEGOLM: &str = "m.megolm.v1.aes-sha2";

/// The place of the ratchet in an exported session key, after the version and the index.
const RATCHET: std::ops::Range<usize> = 5..133;

/// The lengths of the code and of the signature at the end of a message.
const MAC_BYTES: usize = 8;
const SIGNATURE_BYTES: usize = 64;

/// What decrypts one message, and no other one of its session.
#[derive(Serialize)]
pub struct MessageKey {
    /// The key of AES-256-CBC.
    aes_key: String,
    /// The initialisation vector.
    aes_iv: String,
    /// The SHA-256 hash of the [`encrypted_part`](crate::encrypted_part), in hexadecimal digits. It replaces the MAC and the
    /// signature of the message.
    sha256: String,
}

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

    /// Derives the AES key, the HMAC key and the initialisation vector of a message.
    fn keys_at(&mut self, index: u32) -> Option<Zeroizing<[u8; 80]>> {
        let exported = Zeroizing::new(self.0.export_at(index)?.to_bytes());
        let mut keys = Zeroizing::new([0_u8; 80]);
        Hkdf::<Sha256>::new(None, exported.get(RATCHET)?).expand(b"MEGOLM_KEYS", keys.as_mut_slice()).ok()?;
        Some(keys)
    }

    /// Checks an imported key, which nobody has signed, against the code of a signed message. It decrypts nothing.
    ///
    /// Returns the key from that message on. Its earlier part is dropped, because the message does not prove it.
    #[must_use]
    pub fn proved_by(mut self, ciphertext: &str) -> Option<Self> {
        let message = MegolmMessage::from_base64(ciphertext).ok()?;
        let bytes = message.to_bytes();
        let signed = bytes.get(..bytes.len().checked_sub(SIGNATURE_BYTES)?)?;
        let (covered, code) = signed.split_at_checked(signed.len().checked_sub(MAC_BYTES)?)?;
        parse_signing_key(&self.session_id())?.verify(signed, message.signature()).ok()?;
        let keys = self.keys_at(message.message_index())?;
        let mac = Hmac::<Sha256>::new_from_slice(keys.get(32..64)?).ok()?;
        mac.chain_update(covered).verify_truncated_left(code).ok()?;
        self.advance_to(message.message_index());
        Some(self)
    }

    /// Derives the key of the message in the `ciphertext` of an event, without checking that message.
    pub fn message_key(&mut self, ciphertext: &str) -> Option<MessageKey> {
        let message = MegolmMessage::from_base64(ciphertext).ok()?;
        let keys = self.keys_at(message.message_index())?;
        Some(MessageKey {
            aes_key: base64_encode(keys.get(..32)?),
            aes_iv: base64_encode(keys.get(64..)?),
            sha256: sha256_hex(base64_encode(message.ciphertext()).as_bytes()),
        })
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
        let event: Value = alphorn_model::json::parse(&decrypted.plaintext)
            .map_err(|_| KeyError::new("the decrypted event is not JSON"))?;
        if event["room_id"] != room_id {
            return Err(KeyError::new("the event was encrypted for another room"));
        }
        Ok(DecryptedEvent { index: decrypted.message_index, event })
    }
}
