//! Decryption of single messages.
//!
//! The key of a Megolm session opens all later messages of that session, also those after the period of a case. So a case
//! gets no such key. For each message it gets the result of HKDF's extraction step, from which Megolm derives the keys of that
//! message. It opens no other message, and lets a verifier repeat the decryption.

use std::collections::HashMap;

use aes::{
    Aes256,
    cipher::{BlockModeDecrypt as _, KeyIvInit as _, block_padding::Pkcs7},
};
use alphorn_archive_keys::{
    ArchiveKey, MEGOLM, Manifest, SealedKey,
    vodozemac::megolm::{ExportedSessionKey, InboundGroupSession, MegolmMessage, SessionConfig},
};
use alphorn_domain::jws::ensure;
use hkdf::Hkdf;
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::Sha256;
use zeroize::Zeroizing;

use crate::{error::Result, message::parse_leniently};

/// Most room keys for one segment of the journal.
const SESSIONS_MAX: usize = 200_000;

/// The place of the ratchet in an exported session key, after the version and the index.
const RATCHET: std::ops::Range<usize> = 5..133;

const MAC_BYTES: usize = 8;
const SIGNATURE_BYTES: usize = 64;

/// Why a message or a file is not readable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Problem {
    UnknownFormat,
    NoKey,
    InvalidKey,
    KeyStartsLater,
    OtherSender,
    OtherRoom,
    Damaged,
    FileMissing,
    FileDamaged,
}

impl Problem {
    pub(crate) const fn explanation(self) -> &'static str {
        match self {
            Self::UnknownFormat => "The event contains no Megolm message.",
            Self::NoKey => "The bundle had no key for this message.",
            Self::InvalidKey => "The key is damaged, or the archiver has not confirmed it for this room.",
            Self::KeyStartsLater => "The archive's key opens only later messages of this session.",
            Self::OtherSender => "The key came from another person, so this may be a copy of their message.",
            Self::OtherRoom => "The message was not encrypted for this room.",
            Self::Damaged => "The message is damaged.",
            Self::FileMissing => "The bundle did not contain the file.",
            Self::FileDamaged => "The file does not match the hash or key in the message.",
        }
    }
}

fn megolm_message(pdu: &Value) -> Option<MegolmMessage> {
    let content = Some(&pdu["content"]).filter(|content| content["algorithm"] == MEGOLM)?;
    MegolmMessage::from_base64(content["ciphertext"].as_str()?).ok()
}

/// Decrypts an event with the key of this one message. Returns `None` if the key does not belong to it, or if the result is
/// not a JSON object.
pub(crate) fn decrypt(pdu: &Value, message_key: &[u8]) -> Option<String> {
    let (message, mut keys) = (megolm_message(pdu)?, [0; 80]);
    Hkdf::<Sha256>::from_prk(message_key).ok()?.expand(b"MEGOLM_KEYS", &mut keys).ok()?;
    let bytes = message.to_bytes();
    let (covered, rest) = bytes.split_at_checked(bytes.len().checked_sub(MAC_BYTES + SIGNATURE_BYTES)?)?;
    let mac = Hmac::<Sha256>::new_from_slice(&keys[32..64]).ok()?.chain_update(covered);
    mac.verify_truncated_left(rest.get(..MAC_BYTES)?).ok()?;
    let plaintext = decrypt_cbc(&keys[..32], &keys[64..], message.ciphertext())?;
    let text = String::from_utf8_lossy(&plaintext);
    // An export has one line for each event. In valid JSON, line breaks occur only between values.
    parse_leniently(&text).is_object().then(|| text.replace(['\n', '\r'], " "))
}

/// AES-256-CBC with the padding of PKCS #7. vodozemac offers no decryption with the keys of one message.
fn decrypt_cbc(key: &[u8], iv: &[u8], ciphertext: &[u8]) -> Option<Vec<u8>> {
    let cipher = cbc::Decryptor::<Aes256>::new_from_slices(key, iv).ok()?;
    Some(cipher.decrypt_padded::<Pkcs7>(&mut ciphertext.to_vec()).ok()?.to_vec())
}

/// A message that was decrypted.
pub(crate) struct Decrypted {
    pub(crate) message_key: Vec<u8>,
    pub(crate) plaintext: String,
}

struct Session {
    key: InboundGroupSession,
    /// The user from whom the archiver received the key.
    sender: String,
}

impl Session {
    /// Returns the key at the index of a message, if it decrypts that message.
    fn key_at(&mut self, message: &MegolmMessage) -> Result<ExportedSessionKey, Problem> {
        let exported = self.key.export_at(message.message_index()).ok_or(Problem::KeyStartsLater)?;
        // This checks the signature of the session, which the key of one message cannot.
        self.key.decrypt(message).or(Err(Problem::Damaged))?;
        Ok(exported)
    }
}

/// The room keys for one segment of the journal. They exist only in memory.
pub(crate) struct Sessions<'a> {
    manifest: &'a Manifest,
    archive_key: &'a ArchiveKey,
    /// The valid keys, by the ids of room and session. Several people can have sent the archiver the same key.
    sessions: HashMap<(String, String), Vec<Session>>,
    count: usize,
}

impl<'a> Sessions<'a> {
    pub(crate) fn new(manifest: &'a Manifest, archive_key: &'a ArchiveKey) -> Self {
        Self { manifest, archive_key, sessions: HashMap::new(), count: 0 }
    }

    pub(crate) fn clear(&mut self) {
        self.sessions.clear();
        self.count = 0;
    }

    /// Opens a sealed key, if the archiver has confirmed it for this room.
    pub(crate) fn add(&mut self, room_id: &str, session_id: String, sealed: &SealedKey) -> Result<()> {
        self.count += 1;
        ensure(self.count <= SESSIONS_MAX && session_id.len() <= 255, "a segment has too many keys")?;
        let open = || {
            let receipt = sealed.receipt(self.manifest).ok()?;
            (receipt.room_id == room_id && receipt.session_id == session_id).then_some(())?;
            let exported = self.archive_key.open(sealed, &session_id).ok()?.export();
            let exported = ExportedSessionKey::from_base64(&exported).ok()?;
            let key = InboundGroupSession::import(&exported, SessionConfig::version_1());
            Some(Session { key, sender: receipt.sender })
        };
        let session = open();
        self.sessions
            .entry((room_id.to_owned(), session_id))
            .or_insert_with(|| Vec::with_capacity(1))
            .extend(session);
        Ok(())
    }

    pub(crate) fn decrypt(&mut self, room_id: &str, pdu: &Value) -> Result<Decrypted, Problem> {
        let message = megolm_message(pdu).ok_or(Problem::UnknownFormat)?;
        let session_id = pdu["content"]["session_id"].as_str().ok_or(Problem::UnknownFormat)?;
        let keys =
            self.sessions.get_mut(&(room_id.to_owned(), session_id.to_owned())).ok_or(Problem::NoKey)?;
        let problem = if keys.is_empty() { Problem::InvalidKey } else { Problem::OtherSender };
        // Otherwise, a member could send an older ciphertext of somebody else again, and so bring it into the period.
        let own = keys.iter_mut().filter(|session| pdu["sender"] == session.sender.as_str());
        let mut exported = Err(problem);
        for session in own {
            exported = match (exported, session.key_at(&message)) {
                (Ok(key), _) | (_, Ok(key)) => Ok(key),
                (Err(Problem::Damaged), _) => Err(Problem::Damaged),
                (_, Err(problem)) => Err(problem),
            };
        }
        let exported = Zeroizing::new(exported?.to_bytes());
        let ratchet = exported.get(RATCHET).ok_or(Problem::InvalidKey)?;
        let message_key = Hkdf::<Sha256>::extract(None, ratchet).0.to_vec();
        let plaintext = decrypt(pdu, &message_key).ok_or(Problem::Damaged)?;
        if parse_leniently(&plaintext)["room_id"] != room_id {
            return Err(Problem::OtherRoom);
        }
        Ok(Decrypted { message_key, plaintext })
    }
}
