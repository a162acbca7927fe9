//! Events from other servers: their format, signatures and hashes. Specification: Server-Server API, "Checks performed
//! on receipt of a PDU", steps 1 to 3 and 7; "Validating hashes and signatures on received events".

use std::{borrow::Cow, collections::BTreeMap, sync::Arc};

use alphorn_model::{EventId, OwnedEventId, OwnedServerName, RawJson, RoomId, ServerName, json};
use ruma_common::{
    CanonicalJsonObject, CanonicalJsonValue as Json, canonical_json::redact_in_place,
    room_version_rules::RoomVersionRules, serde::Base64,
};
use ruma_events::room::policy::RoomPolicyEventContent;
use ruma_signatures::{PublicKeyMap, Verified};
use serde_json::value::RawValue;

use crate::{Pdu, Signer, pdu::EVENT_BYTES_MAX};

/// The largest text of an event that is parsed. It can contain `unsigned`, spaces and needless escapes.
const TEXT_BYTES_MAX: usize = 8 * EVENT_BYTES_MAX;

/// Most keys of one server that are looked up for an event.
const KEYS_PER_SERVER_MAX: usize = 4;

/// Why an event is dropped.
#[derive(Debug, Clone, thiserror::Error)]
pub enum InvalidEvent {
    /// It does not have the format of its room version.
    #[error("invalid event: {0}")]
    Format(String),
    /// A required signature is missing or wrong, or its key is unknown.
    #[error("the signatures of the event are not valid: {0}")]
    Signature(String),
}

fn format_error(error: impl std::fmt::Display) -> InvalidEvent {
    InvalidEvent::Format(error.to_string())
}

/// An event with a valid format.
#[derive(Debug, Clone)]
pub struct UnverifiedEvent {
    object: CanonicalJsonObject,
    event: VerifiedEvent,
}

/// An event with a valid format and valid signatures. Cheap to clone.
#[derive(Debug, Clone)]
pub struct VerifiedEvent {
    /// The parsed event.
    pub pdu: Arc<Pdu>,
    /// The event as canonical JSON, without `unsigned`.
    pub json: Arc<RawJson>,
    /// Whether it arrived without its original content.
    pub is_pruned: bool,
}

impl UnverifiedEvent {
    /// Parses an event that must belong to a room, and computes its id.
    ///
    /// # Errors
    /// [`InvalidEvent::Format`].
    pub fn parse(text: &RawValue, room: &RoomId, rules: &RoomVersionRules) -> Result<Self, InvalidEvent> {
        if text.get().len() > TEXT_BYTES_MAX {
            return Err(format_error("it is too large"));
        }
        // Storing would change such JSON, and break its signatures.
        if matches!(json::repair(text.get(), json::RAW_DEPTH_MAX), Cow::Owned(_)) {
            return Err(format_error("it is nested too deeply, or contains invalid numbers or characters"));
        }
        let mut object: CanonicalJsonObject = serde_json::from_str(text.get()).map_err(format_error)?;
        object.remove("unsigned");
        // ruma refuses events of exactly the maximum size, so it checks the event without its signatures.
        let signatures = object.remove_entry("signatures");
        // The authorisation rules of version 12 reject an event that names the creation event. Unlike an invalid event, a
        // rejected one can be the predecessor of others.
        let mut format = rules.event_format.clone();
        format.allow_room_create_in_auth_events = true;
        ruma_state_res::check_pdu_format(&object, &format).map_err(format_error)?;
        object.extend(signatures);
        if object.get("content").and_then(Json::as_object).is_none() {
            return Err(format_error("its content is not an object"));
        }
        let event_id = match object.get("event_id").map(Json::as_str) {
            Some(Some(id)) if rules.event_format.require_event_id => EventId::parse(id),
            Some(_) => return Err(format_error("it has an unexpected `event_id`")),
            None => EventId::parse(format!(
                "${}",
                ruma_signatures::reference_hash(&object, rules).map_err(format_error)?
            )),
        };
        let event_id = event_id.map_err(format_error)?;
        let is_of_room = match object.get("room_id") {
            Some(id) => id.as_str() == Some(room.as_str()),
            None => super::authorisation::creation_event_id(room).is_some_and(|id| id == event_id),
        };
        if !is_of_room {
            return Err(format_error("it belongs to another room"));
        }
        let event = VerifiedEvent::from_object(event_id, room, &object)?;
        Ok(Self { object, event })
    }

    /// The parsed event, whose sender may be forged.
    #[must_use]
    pub fn pdu(&self) -> &Pdu {
        &self.event.pdu
    }

    /// Returns the servers that must have signed the event, each with the ids of the keys that it used.
    ///
    /// # Errors
    /// [`InvalidEvent::Format`] if a field that names such a server is invalid.
    pub fn signers(
        &self,
        rules: &RoomVersionRules,
    ) -> Result<Vec<(OwnedServerName, Vec<String>)>, InvalidEvent> {
        let servers =
            ruma_signatures::required_server_signatures_to_verify_event(&self.object, &rules.signatures);
        let with_keys = |server: OwnedServerName| (server.clone(), self.key_ids(&server));
        Ok(servers.map_err(format_error)?.into_iter().map(with_keys).collect())
    }

    fn signatures_of(&self, server: &ServerName) -> Option<&CanonicalJsonObject> {
        self.object.get("signatures")?.as_object()?.get(server.as_str())?.as_object()
    }

    /// Returns the ids of the keys with which a server claims to have signed the event.
    #[must_use]
    pub fn key_ids(&self, server: &ServerName) -> Vec<String> {
        let ids = self.signatures_of(server).into_iter().flat_map(CanonicalJsonObject::keys);
        ids.filter(|id| id.starts_with("ed25519:")).take(KEYS_PER_SERVER_MAX).cloned().collect()
    }

    /// Returns true if a server has signed the event with a key, which is given in base64.
    #[must_use]
    pub fn is_signed_by(
        &self,
        server: &ServerName,
        key_id: &str,
        key: &str,
        rules: &RoomVersionRules,
    ) -> bool {
        let verify = || {
            let signature: Base64 = Base64::parse(self.signatures_of(server)?.get(key_id)?.as_str()?).ok()?;
            let (key, mut object): (Base64, _) = (Base64::parse(key).ok()?, self.object.clone());
            redact_in_place(&mut object, &rules.redaction, None).ok()?;
            let text = ruma_signatures::to_canonical_json_string_for_signing(&object).ok()?;
            let algorithm = ruma_common::SigningKeyAlgorithm::Ed25519;
            ruma_signatures::verify_canonical_json_bytes(
                &algorithm,
                key.as_bytes(),
                signature.as_bytes(),
                text.as_bytes(),
            )
            .ok()
        };
        verify().is_some()
    }

    /// Adds the signature of this server, which an invite or a restricted join needs.
    ///
    /// # Errors
    /// [`InvalidEvent::Format`] if the event becomes too large, or its signatures are not an object.
    pub fn countersign(mut self, signer: &Signer, rules: &RoomVersionRules) -> Result<Self, InvalidEvent> {
        signer.sign_event(&mut self.object, &rules.redaction).map_err(format_error)?;
        self.event = self.event.with_object(&self.object)?;
        Ok(self)
    }

    /// Verifies the signatures with the keys that `key` returns for a server and key id, in base64. If the hash of the
    /// content is wrong, the result is the redacted event.
    ///
    /// # Errors
    /// [`InvalidEvent`].
    pub fn verify<'k>(
        mut self,
        rules: &RoomVersionRules,
        key: impl Fn(&ServerName, &str) -> Option<&'k str>,
    ) -> Result<VerifiedEvent, InvalidEvent> {
        let mut keys = PublicKeyMap::new();
        for (server, ids) in self.signers(rules)? {
            let parse = |id: String| Some((id.clone(), Base64::parse(key(&server, &id)?).ok()?));
            keys.insert(server.to_string(), ids.into_iter().filter_map(parse).collect());
        }
        match ruma_signatures::verify_event(&keys, &self.object, rules) {
            Ok(Verified::All) => Ok(self.event),
            // A third-party invite needs no signature of its sender, but its redaction would be an ordinary invite.
            Ok(Verified::Signatures) if !keys.contains_key(self.pdu().sender.server_name().as_str()) => {
                Err(InvalidEvent::Signature("its sender has not signed it".to_owned()))
            }
            Ok(Verified::Signatures) => {
                redact_in_place(&mut self.object, &rules.redaction, None).map_err(format_error)?;
                Ok(VerifiedEvent { is_pruned: true, ..self.event.with_object(&self.object)? })
            }
            Err(error) => Err(InvalidEvent::Signature(error.to_string())),
        }
    }
}

impl VerifiedEvent {
    /// Parses an event that this server has created or stored.
    ///
    /// # Errors
    /// [`InvalidEvent::Format`].
    pub fn trusted(event_id: OwnedEventId, room: &RoomId, json: RawJson) -> Result<Self, InvalidEvent> {
        let pdu = Pdu::parse(event_id, room.to_owned(), &json, false).map_err(format_error)?;
        Ok(Self { pdu: Arc::new(pdu), json: Arc::new(json), is_pruned: false })
    }

    fn from_object(
        event_id: OwnedEventId,
        room: &RoomId,
        object: &CanonicalJsonObject,
    ) -> Result<Self, InvalidEvent> {
        let json = RawJson::of(object).map_err(format_error)?;
        if json.get().len() > EVENT_BYTES_MAX {
            return Err(format_error(format!("it exceeds {EVENT_BYTES_MAX} bytes")));
        }
        Self::trusted(event_id, room, json)
    }

    fn with_object(&self, object: &CanonicalJsonObject) -> Result<Self, InvalidEvent> {
        let event = Self::from_object(self.pdu.event_id.clone(), &self.pdu.room_id, object)?;
        Ok(Self { is_pruned: self.is_pruned, ..event })
    }

    /// Adds the signatures of one server from a `signatures` object. Existing signatures remain.
    ///
    /// # Errors
    /// [`InvalidEvent`] if the object has none of that server, or the event becomes too large.
    pub fn with_signatures(&self, server: &ServerName, signatures: &RawValue) -> Result<Self, InvalidEvent> {
        let mut offered: BTreeMap<String, BTreeMap<String, String>> =
            serde_json::from_str(signatures.get()).map_err(format_error)?;
        let offered = offered.remove(server.as_str()).filter(|keys| !keys.is_empty());
        let offered =
            offered.ok_or_else(|| InvalidEvent::Signature(format!("{server} has not signed it")))?;
        let mut object: CanonicalJsonObject = serde_json::from_str(self.json.get()).map_err(format_error)?;
        if let Some(Json::Object(all)) = object.get_mut("signatures")
            && let Json::Object(keys) = all.entry(server.to_string()).or_insert(Json::Object(BTreeMap::new()))
        {
            for (id, signature) in offered {
                keys.entry(id).or_insert(Json::String(signature));
            }
        }
        self.with_object(&object)
    }

    /// Returns true if the event has the signature that the content of an `m.room.policy` event requires, or needs none.
    #[must_use]
    pub fn satisfies_policy(&self, policy: &RawValue, rules: &RoomVersionRules) -> bool {
        let Ok(policy) = serde_json::from_str::<RoomPolicyEventContent>(policy.get()) else { return true };
        serde_json::from_str(self.json.get()).is_ok_and(|object| {
            ruma_signatures::verify_policy_server_signature(&policy, &object, rules).is_ok()
        })
    }
}

impl Pdu {
    /// Returns the policy server that an `m.room.policy` event names, if its content is valid.
    #[must_use]
    pub fn policy_server(&self) -> Option<OwnedServerName> {
        let policy = serde_json::from_str::<RoomPolicyEventContent>(self.content.get()).ok()?;
        policy.public_keys.contains_key(&ruma_common::SigningKeyAlgorithm::Ed25519).then_some(policy.via)
    }
}
