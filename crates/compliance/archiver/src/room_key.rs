//! Parsing what other devices send. Specification: Client-Server API, "m.olm.v1.curve25519-aes-sha2".

use alphorn_archive_keys::{
    KeyOrigin, MEGOLM, RoomKey, parse_signing_key,
    vodozemac::{Curve25519PublicKey, olm::OlmMessage},
};
use alphorn_model::{TimestampMs, json};
use serde::Deserialize as _;
use serde_json::Value;
use zeroize::Zeroizing;

pub(crate) const OLM: &str = "m.olm.v1.curve25519-aes-sha2";

/// The device that messages must be addressed to.
#[derive(Debug, Clone)]
pub struct Recipient {
    /// The archive's account.
    pub user_id: String,
    /// The Curve25519 key of the device.
    pub identity_key: String,
    /// The Ed25519 key of the device.
    pub signing_key: String,
}

/// Returns the sender's identity key and the Olm message in the content of an `m.room.encrypted` event.
#[must_use]
pub fn parse_olm_content(content: &str, recipient: &Recipient) -> Option<(Curve25519PublicKey, OlmMessage)> {
    let content =
        serde_json::from_str::<Value>(content).ok().filter(|content| content["algorithm"] == OLM)?;
    let sender_key = Curve25519PublicKey::from_base64(content["sender_key"].as_str()?).ok()?;
    Some((sender_key, OlmMessage::deserialize(&content["ciphertext"][&recipient.identity_key]).ok()?))
}

/// Returns a text that can be an identifier.
pub(crate) fn identifier(value: &Value) -> Option<String> {
    let text =
        value.as_str().filter(|text| (1..=255).contains(&text.len()) && !text.contains(char::is_control));
    text.map(str::to_owned)
}

/// Returns the room key in a decrypted Olm message. Forwarded keys are ignored: they are not signed, so anybody could
/// forward a false key for somebody else's session.
#[must_use]
pub fn parse_room_key(
    plaintext: &[u8],
    sender: &str,
    sender_key: Curve25519PublicKey,
    recipient: &Recipient,
    received_ms: TimestampMs,
) -> Option<(RoomKey, KeyOrigin)> {
    let mut event: Value = json::parse(plaintext).ok()?;
    let Value::String(session_key) = event.pointer_mut("/content/session_key")?.take() else { return None };
    let key = RoomKey::from_session_key(&Zeroizing::new(session_key)).ok()?;
    let is_valid = event["type"] == "m.room_key"
        && is_addressed(&event, sender, recipient)
        && event["content"]["algorithm"] == MEGOLM
        && event["content"]["session_id"] == key.session_id();
    let origin = origin_of(&event, sender_key, received_ms)?;
    is_valid.then_some((key, origin))
}

/// Returns true if a decrypted event names the sender that the server names, and this device.
pub(crate) fn is_addressed(event: &Value, sender: &str, recipient: &Recipient) -> bool {
    event["sender"] == sender
        && event["recipient"] == recipient.user_id
        && event["recipient_keys"]["ed25519"] == recipient.signing_key
}

/// Returns the room and the device that a decrypted event names.
pub(crate) fn origin_of(
    event: &Value,
    sender_key: Curve25519PublicKey,
    received_ms: TimestampMs,
) -> Option<KeyOrigin> {
    Some(KeyOrigin {
        room_id: identifier(&event["content"]["room_id"])?,
        sender: identifier(&event["sender"])?,
        passed_on_by: None,
        sender_device: identifier(&event["sender_device_keys"]["device_id"])
            .or_else(|| identifier(&event["sender_device"])),
        sender_key: sender_key.to_base64(),
        signing_key: parse_signing_key(event["keys"]["ed25519"].as_str()?)?.to_base64(),
        received_ms,
    })
}
