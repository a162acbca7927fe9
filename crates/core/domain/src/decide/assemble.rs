//! Builds and signs an event. Specification: room versions, "Event format", "Event IDs"; Server-Server API, "Signing
//! Events".

mod message;

use std::sync::Arc;

use alphorn_model::fact::{EventFact, Transaction};
use alphorn_model::{
    Entropy, ErrorCode, EventId, OwnedEventId, OwnedRoomId, OwnedUserId, RawJson, Refusal, sticky,
};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use js_int::Int;
use ruma_common::room_version_rules::{EventIdFormatVersion, EventsReferenceFormatVersion, RoomVersionRules};
use ruma_common::{CanonicalJsonObject, CanonicalJsonValue as Json};
use ruma_events::TimelineEventType;
use ruma_signatures::JsonError;

use super::{Context, NewEvent};
use crate::{Pdu, RoomState, pdu::EVENT_BYTES_MAX};

/// What the server may add to the content: names, references to other events, hashes and signatures.
const ADDED_BYTES_MAX: usize = 4_096;

/// The letters of random room and event ids.
const ID_LETTERS: &[u8; 52] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

/// An unsigned event with its position in the room.
#[derive(Debug)]
pub(super) struct Draft {
    pub room_id: OwnedRoomId,
    pub sender: OwnedUserId,
    pub event_type: TimelineEventType,
    pub type_text: String,
    pub state_key: Option<String>,
    pub object: CanonicalJsonObject,
    pub content: RawJson,
    pub redacts: Option<OwnedEventId>,
    pub transaction: Option<Transaction>,
    pub timestamp_ms: u64,
    pub sticky_ms: Option<u64>,
    pub depth: u64,
    pub prev: Vec<(OwnedEventId, Option<Box<str>>)>,
    pub auth: Vec<Arc<Pdu>>,
    pub has_room_id: bool,
}

impl Draft {
    pub(super) fn new(
        state: &RoomState,
        event: NewEvent,
        event_type: TimelineEventType,
        object: CanonicalJsonObject,
        auth: Vec<Arc<Pdu>>,
        ctx: &Context<'_>,
    ) -> Self {
        let extremities = state.extremity_set();
        Self {
            room_id: state.room_id().to_owned(),
            sender: event.sender,
            has_room_id: state.rules().event_format.require_room_create_room_id
                || event_type != TimelineEventType::RoomCreate,
            event_type,
            type_text: event.event_type,
            state_key: event.state_key,
            object,
            content: event.content,
            redacts: event.redacts,
            transaction: event.transaction,
            timestamp_ms: event.timestamp_ms.unwrap_or(ctx.now_ms),
            sticky_ms: event.sticky_ms,
            depth: extremities.next_depth(),
            prev: extremities
                .next_prev_events()
                .map(|(event_id, hash)| (event_id.clone(), hash.map(Into::into)))
                .collect(),
            auth,
        }
    }

    /// Converts the draft for the authorisation rules, with a provisional event id.
    pub(super) fn to_pdu(&self, provisional_id: OwnedEventId) -> Pdu {
        Pdu {
            event_id: provisional_id,
            room_id: self.room_id.clone(),
            sender: self.sender.clone(),
            event_type: self.event_type.clone(),
            state_key: self.state_key.clone(),
            content: self.content.clone(),
            origin_server_ts: self.timestamp_ms,
            prev_events: self.prev.iter().map(|(event_id, _)| event_id.clone()).collect(),
            auth_events: self.auth.iter().map(|event| event.event_id.clone()).collect(),
            redacts: self.redacts.clone(),
            depth: self.depth,
            rejected: false,
            type_text: self.type_text.as_str().into(),
            membership: None,
            reference_hash: None,
            has_room_id: self.has_room_id,
        }
    }
}

/// Hashes and signs the event, and computes its id.
pub(super) fn sign_event(
    rules: &RoomVersionRules,
    draft: Draft,
    ctx: &Context<'_>,
) -> Result<EventFact, Refusal> {
    if message::is_supported(rules, &draft) {
        return message::sign(&draft, ctx.signer);
    }
    sign_object(rules, serialize_event(rules, draft)?, ctx)
}

/// Like [`sign_event`], for an event in the format of its room version.
pub(super) fn sign_object(
    rules: &RoomVersionRules,
    mut event: CanonicalJsonObject,
    ctx: &Context<'_>,
) -> Result<EventFact, Refusal> {
    let random_id = (rules.event_id_format == EventIdFormatVersion::V1)
        .then(|| format!("${}:{}", random_letters(ctx.entropy, 18), ctx.signer.server_name()));
    if let Some(event_id) = &random_id {
        event.insert("event_id".to_owned(), Json::String(event_id.clone()));
    }
    let reference_hash = ctx.signer.hash_and_sign(&mut event, &rules.redaction).map_err(signing_refusal)?;
    let pdu = RawJson::of(&event).map_err(|error| Refusal::caused_by(&error))?;
    if pdu.get().len() > EVENT_BYTES_MAX {
        return Err(too_large());
    }
    let event_id = random_id.unwrap_or_else(|| {
        let alphabet = if rules.event_id_format == EventIdFormatVersion::V2 {
            &STANDARD_NO_PAD
        } else {
            &URL_SAFE_NO_PAD
        };
        format!("${}", alphabet.encode(reference_hash))
    });
    Ok(EventFact::new(EventId::parse(event_id).map_err(|error| Refusal::caused_by(&error))?, pdu))
}

/// Serialises the event in the format of its room version.
pub(super) fn serialize_event(
    rules: &RoomVersionRules,
    draft: Draft,
) -> Result<CanonicalJsonObject, Refusal> {
    let with_hashes = rules.events_reference_format == EventsReferenceFormatVersion::V1;
    let auth = draft
        .auth
        .iter()
        .map(|event| reference(with_hashes, &event.event_id, event.reference_hash.as_deref()));
    let prev = draft.prev.iter().map(|(event_id, hash)| reference(with_hashes, event_id, hash.as_deref()));
    let mut event = CanonicalJsonObject::from([
        ("auth_events".to_owned(), Json::Array(auth.collect())),
        ("prev_events".to_owned(), Json::Array(prev.collect())),
        ("content".to_owned(), Json::Object(draft.object)),
        ("depth".to_owned(), integer(draft.depth)?),
        ("origin_server_ts".to_owned(), integer(draft.timestamp_ms)?),
        ("sender".to_owned(), Json::String(draft.sender.to_string())),
        ("type".to_owned(), Json::String(draft.type_text)),
    ]);
    if draft.has_room_id {
        event.insert("room_id".to_owned(), Json::String(draft.room_id.to_string()));
    }
    if let Some(key) = draft.state_key {
        event.insert("state_key".to_owned(), Json::String(key));
    }
    if let Some(target) = draft.redacts {
        event.insert("redacts".to_owned(), Json::String(target.to_string()));
    }
    if let Some(duration_ms) = draft.sticky_ms {
        let fields = [("duration_ms".to_owned(), integer(duration_ms)?)];
        event.insert(sticky::FIELD.to_owned(), Json::Object(fields.into()));
    }
    Ok(event)
}

fn reference(with_hashes: bool, event_id: &EventId, hash: Option<&str>) -> Json {
    let id = Json::String(event_id.to_string());
    if !with_hashes {
        return id;
    }
    let hashes = hash.map(|hash| ("sha256".to_owned(), Json::String(hash.to_owned())));
    Json::Array(vec![id, Json::Object(hashes.into_iter().collect())])
}

pub(super) fn integer(number: u64) -> Result<Json, Refusal> {
    let number = i64::try_from(number).ok().and_then(Int::new);
    number.map(Json::Integer).ok_or_else(|| Refusal::invalid_param("the timestamp is out of range"))
}

fn signing_refusal(error: JsonError) -> Refusal {
    match error {
        JsonError::PduTooLarge => too_large(),
        other => Refusal::caused_by(&other),
    }
}

/// Checks that an event with this content is not too large, whatever the server adds.
pub(super) fn check_size(content: &RawJson) -> Result<(), Refusal> {
    if content.get().len() > EVENT_BYTES_MAX - ADDED_BYTES_MAX { Err(too_large()) } else { Ok(()) }
}

fn too_large() -> Refusal {
    Refusal::new(ErrorCode::TooLarge, format!("event exceeds {EVENT_BYTES_MAX} bytes"))
}

/// Returns random letters for an id that cannot be guessed.
pub(super) fn random_letters(entropy: &dyn Entropy, count: usize) -> String {
    let mut bytes = vec![0_u8; count * 4];
    entropy.fill(&mut bytes);
    bytes
        .as_chunks()
        .0
        .iter()
        .map(|chunk| u32::from_le_bytes(*chunk))
        .filter_map(|number| ID_LETTERS.get(number as usize % ID_LETTERS.len()))
        .map(|letter| char::from(*letter))
        .collect()
}
