//! Room keys that are encrypted to the archive's key, with a receipt of the archiver.
//! Specification: Client-Server API, "Backup algorithm: m.megolm_backup.v1.curve25519-aes-sha2".

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use vodozemac::base64_encode;
use zeroize::{Zeroize as _, Zeroizing};

use crate::{ArchiveKey, ArchiverKey, KeyError, MEGOLM, Manifest, Result, RoomKey, is_signed, sha256_hex};

/// The algorithm of the archive's key backup.
pub const BACKUP_ALGORITHM: &str = "m.megolm_backup.v1.curve25519-aes-sha2";

const RECEIPT_PURPOSE: &str = "alphorn archive receipt";

/// An entry of the archive's key backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealedKey {
    /// The index of the first message that the key opens.
    pub first_message_index: u32,
    /// Always 0. The receipt says whether a member passed the key on.
    pub forwarded_count: u32,
    /// Always false: the archiver verifies no devices.
    pub is_verified: bool,
    /// The encrypted key.
    pub session_data: SessionData,
}

/// An encrypted room key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionData {
    /// The public part of the key that was created for this entry.
    pub ephemeral: String,
    /// The ciphertext.
    pub ciphertext: String,
    /// The algorithm's code, which does not cover the ciphertext. The receipt does.
    pub mac: String,
    /// Anybody can encrypt to the archive's key, so only the receipt shows that the archiver did.
    #[serde(rename = "io.alphorn.receipt")]
    pub receipt: SignedReceipt,
}

/// A [`Receipt`] with the archiver's signature.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedReceipt {
    /// The receipt as JSON.
    pub text: String,
    /// The signature of the line `alphorn archive receipt`, followed by the text.
    pub signature: String,
}

/// The archiver's statement of which key came from whom.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Receipt {
    /// The room.
    pub room_id: String,
    /// The session.
    pub session_id: String,
    /// The index of the first message that the key opens.
    pub first_index: u32,
    /// The user who sent the key. If it was passed on, this is the user who wrote its messages, according to the server.
    pub sender: String,
    /// The member who passed it on as a key of earlier messages.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub passed_on_by: Option<String>,
    /// The device that the sender named.
    pub sender_device: Option<String>,
    /// The Curve25519 key of the device that sent the key.
    pub sender_key: String,
    /// When the archiver received the key, in milliseconds since the Unix epoch.
    pub received_ms: u64,
    /// The SHA-256 hash of `ephemeral`, `ciphertext` and `mac`, separated by line feeds.
    pub sealed_sha256: String,
}

/// Where a room key came from.
#[derive(Debug, Clone)]
pub struct KeyOrigin {
    /// The room.
    pub room_id: String,
    /// The user who sent the key, or who wrote its messages if it was passed on.
    pub sender: String,
    /// The member who passed it on as a key of earlier messages.
    pub passed_on_by: Option<String>,
    /// The device that the sender named.
    pub sender_device: Option<String>,
    /// The Curve25519 key of the device.
    pub sender_key: String,
    /// The Ed25519 key that the sender named.
    pub signing_key: String,
    /// When the key arrived.
    pub received_ms: u64,
}

fn sealed_sha256(ephemeral: &str, ciphertext: &str, mac: &str) -> String {
    sha256_hex(format!("{ephemeral}\n{ciphertext}\n{mac}").as_bytes())
}

/// Removes the session key from the JSON of a backup entry.
fn take_session_key(data: &mut Value) -> Option<Zeroizing<String>> {
    match data.get_mut("session_key")?.take() {
        Value::String(key) => Some(Zeroizing::new(key)),
        _ => None,
    }
}

impl SealedKey {
    /// Encrypts a room key to the archive's key, and signs a receipt.
    ///
    /// # Errors
    /// If the manifest's public key is invalid.
    pub fn seal(
        manifest: &Manifest,
        archiver: &ArchiverKey,
        key: &RoomKey,
        origin: KeyOrigin,
    ) -> Result<Self> {
        let mut data = json!({
            "algorithm": MEGOLM,
            "forwarding_curve25519_key_chain": [],
            "sender_claimed_keys": { "ed25519": origin.signing_key },
            "sender_key": origin.sender_key,
            "session_key": key.export().as_str(),
        });
        let mut plaintext = data.to_string();
        let message = manifest.encrypt(plaintext.as_bytes());
        plaintext.zeroize();
        drop(take_session_key(&mut data));
        let message = message?;
        let ephemeral = message.ephemeral_key.to_base64();
        let (ciphertext, mac) = (base64_encode(message.ciphertext), base64_encode(message.mac));
        let receipt = Receipt {
            room_id: origin.room_id,
            session_id: key.session_id(),
            first_index: key.first_index(),
            sender: origin.sender,
            passed_on_by: origin.passed_on_by,
            sender_device: origin.sender_device,
            sender_key: origin.sender_key,
            received_ms: origin.received_ms,
            sealed_sha256: sealed_sha256(&ephemeral, &ciphertext, &mac),
        };
        let text = json!(receipt).to_string();
        let receipt = SignedReceipt { signature: archiver.sign(RECEIPT_PURPOSE, text.as_bytes()), text };
        Ok(Self {
            first_message_index: key.first_index(),
            forwarded_count: 0,
            is_verified: false,
            session_data: SessionData { ephemeral, ciphertext, mac, receipt },
        })
    }

    /// Verifies the receipt, and returns it. The caller compares its room and session with those that it expects.
    ///
    /// # Errors
    /// If the archiver did not sign it for this entry.
    pub fn receipt(&self, manifest: &Manifest) -> Result<Receipt> {
        let SessionData { ephemeral, ciphertext, mac, receipt } = &self.session_data;
        if !is_signed(&manifest.archiver_key, RECEIPT_PURPOSE, receipt.text.as_bytes(), &receipt.signature) {
            return Err(KeyError::new("the archiver did not sign the receipt"));
        }
        let receipt = serde_json::from_str::<Receipt>(&receipt.text).ok().filter(|receipt| {
            receipt.first_index == self.first_message_index
                && receipt.sealed_sha256 == sealed_sha256(ephemeral, ciphertext, mac)
        });
        receipt.ok_or_else(|| KeyError::new("the receipt belongs to another key"))
    }
}

impl ArchiveKey {
    /// Opens the sealed key of a session.
    ///
    /// # Errors
    /// If it is damaged, was sealed for another archive, or belongs to another session.
    pub fn open(&self, sealed: &SealedKey, session_id: &str) -> Result<RoomKey> {
        let SessionData { ephemeral, ciphertext, mac, .. } = &sealed.session_data;
        let plaintext = self.decrypt(ephemeral, ciphertext, mac);
        let data = plaintext.and_then(|plaintext| serde_json::from_slice::<Value>(&plaintext).ok());
        let exported = data.and_then(|mut data| take_session_key(&mut data));
        let key = RoomKey::import(
            &exported.ok_or_else(|| KeyError::new("the archive's key does not open this entry"))?,
        )?;
        if key.session_id() != session_id {
            return Err(KeyError::new("the entry contains the key of another session"));
        }
        Ok(key)
    }
}
