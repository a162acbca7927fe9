//! Events from other servers: any text is dropped or becomes an event that the store and the rules can read.

use alphorn_domain::{
    Pdu, Signer, client_event,
    graph::{UnverifiedEvent, check_by_auth_events},
    prune,
};
use alphorn_model::{RoomId, RoomVersionId};
use serde_json::value::RawValue;

use super::{Target, label};

pub(super) const TARGET: Target = Target {
    name: "received_event",
    about: "an event from another server, in rooms of several versions",
    run,
    tokens: &[
        "auth_events",
        "prev_events",
        "depth",
        "event_id",
        "hashes",
        "signatures",
        "state_key",
        "redacts",
        "m.room.create",
        "m.room.member",
        "membership",
        "third_party_invite",
        "join_authorised_via_users_server",
        "ed25519:1",
        "-1",
        "1.5",
    ],
};

fn run(input: &[u8]) -> String {
    let text: &RawValue = match serde_json::from_slice(input) {
        Ok(text) => text,
        Err(error) => return label(&error),
    };
    [RoomVersionId::V1, RoomVersionId::V10, RoomVersionId::V12]
        .map(|version| receive(text, &version).unwrap_or("dropped"))
        .join(", ")
}

/// The event is signed here, so that inputs get past the signature check.
fn receive(text: &RawValue, version: &RoomVersionId) -> Option<&'static str> {
    let (room, rules) = (RoomId::parse("!room:there").ok()?, version.rules()?);
    let signer = Signer::from_seed("there".try_into().ok()?, "1", &[7; 32]).ok()?;
    let key = signer.public_key_base64();
    let event = UnverifiedEvent::parse(text, &room, &rules).ok()?.countersign(&signer, &rules).ok()?;
    let event = event.verify(&rules, |_, _| Some(&key)).ok()?;
    let id = &event.pdu.event_id;
    assert!(client_event(&event.json, id, Some(&room), None).is_ok(), "clients cannot receive the event");
    let pruned =
        prune(&event.json, &rules).ok().and_then(|json| Pdu::parse(id.clone(), room, &json, false).ok());
    assert!(pruned.is_some(), "the event cannot be redacted");
    Some(if check_by_auth_events(&rules, &event.pdu, &[]).is_ok() { "accepted" } else { "rejected" })
}
