//! Removes the fields that a redaction removes. Specification: room versions, "Redactions".

use alphorn_model::RawJson;
use ruma_common::CanonicalJsonObject;
use ruma_common::canonical_json::{redact_content_in_place, redact_in_place};
use ruma_common::room_version_rules::RoomVersionRules;
use serde::de::Error as _;
use serde_json::value::RawValue;

/// Returns the event after its redaction. Its hash and signature remain valid.
///
/// # Errors
/// When the stored text is not an event in canonical JSON.
pub fn prune(pdu: &RawValue, rules: &RoomVersionRules) -> Result<RawJson, serde_json::Error> {
    let mut event: CanonicalJsonObject = serde_json::from_str(pdu.get())?;
    redact_in_place(&mut event, &rules.redaction, None).map_err(serde_json::Error::custom)?;
    RawJson::of(&event)
}

/// Returns the content of an event of this type after its redaction.
///
/// # Errors
/// When the content is not a canonical JSON object.
pub fn prune_content(
    event_type: &str,
    content: &RawValue,
    rules: &RoomVersionRules,
) -> Result<RawJson, serde_json::Error> {
    let mut content: CanonicalJsonObject = serde_json::from_str(content.get())?;
    redact_content_in_place(&mut content, &rules.redaction, event_type);
    RawJson::of(&content)
}
