//! Signs messages without building a JSON object. Most events are messages, and a redaction removes their whole content in
//! every room version. Specification: Server-Server API, "Signing Events"; appendices, "Canonical JSON".

use alphorn_model::{EventId, RawJson, Refusal, fact::EventFact};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use ruma_common::room_version_rules::{EventIdFormatVersion, RoomVersionRules};
use ruma_common::{CanonicalJsonObject, CanonicalJsonValue as Json};
use serde::{Serialize, Serializer};
use sha2::{Digest as _, Sha256};

use super::{Draft, integer, too_large};
use crate::{Signer, pdu::EVENT_BYTES_MAX};

/// The usual size of an event without its content.
const ENVELOPE_BYTES: usize = 640;

/// A message. The fields are in the order of canonical JSON.
#[derive(Clone, Copy, Serialize)]
struct Message<'a> {
    auth_events: &'a [&'a str],
    content: &'a CanonicalJsonObject,
    depth: &'a Json,
    #[serde(skip_serializing_if = "Option::is_none")]
    hashes: Option<Entry<'a, &'a str>>,
    origin_server_ts: &'a Json,
    prev_events: &'a [&'a str],
    room_id: &'a str,
    sender: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    signatures: Option<Entry<'a, Entry<'a, &'a str>>>,
    #[serde(rename = "type")]
    kind: &'a str,
}

/// An object with one key.
#[derive(Clone, Copy)]
struct Entry<'a, T>(&'a str, T);

impl<T: Serialize> Serialize for Entry<'_, T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map([(self.0, &self.1)])
    }
}

/// Returns true if [`sign`] supports an event.
pub(super) fn is_supported(rules: &RoomVersionRules, draft: &Draft) -> bool {
    rules.event_id_format == EventIdFormatVersion::V3
        && matches!(draft.type_text.as_str(), "m.room.message" | "m.room.encrypted")
        && draft.state_key.is_none()
        && draft.redacts.is_none()
        && draft.sticky_ms.is_none()
}

/// Hashes and signs a message, with the same result as [`super::sign_object`].
pub(super) fn sign(draft: &Draft, signer: &Signer) -> Result<EventFact, Refusal> {
    let auth_events: Vec<_> = draft.auth.iter().map(|event| event.event_id.as_str()).collect();
    let prev_events: Vec<_> = draft.prev.iter().map(|(event_id, _)| event_id.as_str()).collect();
    let (depth, timestamp) = (integer(draft.depth)?, integer(draft.timestamp_ms)?);
    let message = Message {
        auth_events: &auth_events,
        content: &draft.object,
        depth: &depth,
        hashes: None,
        origin_server_ts: &timestamp,
        prev_events: &prev_events,
        room_id: draft.room_id.as_str(),
        sender: draft.sender.as_str(),
        signatures: None,
        kind: &draft.type_text,
    };
    let mut json = Vec::with_capacity(ENVELOPE_BYTES + draft.content.get().len());
    serde_json::to_writer(&mut json, &message).map_err(|error| Refusal::caused_by(&error))?;
    let content_hash = STANDARD_NO_PAD.encode(Sha256::digest(&json));
    let message = Message { hashes: Some(Entry("sha256", content_hash.as_str())), ..message };

    json.clear();
    let no_content = CanonicalJsonObject::new();
    serde_json::to_writer(&mut json, &Message { content: &no_content, ..message })
        .map_err(|error| Refusal::caused_by(&error))?;
    let signature = signer.sign_canonical(&json);
    let event_id = ["$", URL_SAFE_NO_PAD.encode(Sha256::digest(&json)).as_str()].concat();

    let signatures = Some(Entry(signer.server_name().as_str(), Entry(signer.key_id(), signature.as_str())));
    let pdu = RawJson::of(&Message { signatures, ..message }).map_err(|error| Refusal::caused_by(&error))?;
    if pdu.get().len() > EVENT_BYTES_MAX {
        return Err(too_large());
    }
    Ok(EventFact::new(EventId::parse(event_id).map_err(|error| Refusal::caused_by(&error))?, pdu))
}

#[cfg(test)]
mod tests;
