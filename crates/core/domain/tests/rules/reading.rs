//! Tests of what clients see of stored events.

use alphorn_domain::read::{
    HistoryVisibility, PushContext, PushEvent, VisibilityInput, client_event, default_ruleset, is_visible,
    prune, prune_content, push_outcome, read_ruleset, stripped_state,
};
use alphorn_domain::{NewRoom, Redaction, decide_redaction};
use alphorn_model::{RawJson, RoomVersionId};
use ruma_common::push::Ruleset;
use serde_json::{Value, json};

use crate::room::{Room, VERSIONS, raw, user};

fn value(json: &RawJson) -> Value {
    serde_json::from_str(json.get()).unwrap()
}

fn last_client_event(room: &Room) -> Value {
    let fact = *room.events().last().unwrap();
    let unsigned = raw(json!({ "age": 1 }));
    value(&client_event(&fact.pdu, &fact.event_id, Some(room.state.room_id()), Some(&unsigned)).unwrap())
}

#[test]
fn events_have_the_client_format() {
    for version in &VERSIONS {
        let mut room = Room::public(version);
        let content = json!({ "body": "\"quoted\" \\ ü 😀", "nested": { "a": [1, null] } });
        let event_id = room.send("alice", "m.room.message", content.clone()).unwrap();
        let room_id = room.state.room_id().to_owned();
        let expected = json!({
            "content": content,
            "event_id": event_id,
            "origin_server_ts": room.now_ms,
            "room_id": room_id,
            "sender": "@alice:alphorn.test",
            "type": "m.room.message",
            "unsigned": { "age": 1 },
        });
        assert_eq!(last_client_event(&room), expected);
        let event_id = room.set("alice", "m.room.name", "", json!({ "name": "n" })).unwrap();
        let fact = *room.events().last().unwrap();
        let expected = json!({
            "content": { "name": "n" },
            "event_id": event_id,
            "origin_server_ts": room.now_ms,
            "sender": "@alice:alphorn.test",
            "state_key": "",
            "type": "m.room.name",
        });
        assert_eq!(value(&client_event(&fact.pdu, &fact.event_id, None, None).unwrap()), expected);
    }
}

#[test]
fn redactions_contain_their_target_in_both_places() {
    for version in &VERSIONS {
        for reason in [None, Some("spam".to_owned())] {
            let mut room = Room::public(version);
            let target = room.send("alice", "m.room.message", json!({ "body": "x" })).unwrap();
            let pdu = room.pdus().pop().unwrap();
            let redaction = Redaction {
                sender: user("alice"),
                target: &pdu,
                reason: reason.clone(),
                extra: Default::default(),
                transaction: None,
                timestamp_ms: None,
            };
            let decision = room.decide(|state, ctx| decide_redaction(state, redaction, ctx));
            room.accept(decision).unwrap();
            let event = last_client_event(&room);
            assert_eq!(event["redacts"], target.as_str());
            assert_eq!(event["content"]["redacts"], target.as_str());
            assert_eq!(event["content"].get("reason").and_then(Value::as_str), reason.as_deref());
        }
    }
}

#[test]
fn special_characters_in_event_ids_are_escaped() {
    let room = Room::public(&RoomVersionId::V1);
    let fact = *room.events().last().unwrap();
    let odd = alphorn_model::EventId::parse("$a\"b\\c:alphorn.test").unwrap();
    let event = value(&client_event(&fact.pdu, &odd, None, None).unwrap());
    assert_eq!(event["event_id"], odd.as_str());
    client_event(&raw(json!({ "type": "x" })), &odd, None, None).unwrap_err();
}

#[test]
fn pruning_removes_content() {
    for version in &VERSIONS {
        let rules = version.rules().unwrap();
        let mut room = Room::public(version);
        room.send("alice", "m.room.message", json!({ "body": "secret" })).unwrap();
        let fact = *room.events().last().unwrap();
        let pruned = value(&prune(&fact.pdu, &rules).unwrap());
        assert_eq!(pruned["content"], json!({}));
        let mut whole = value(&fact.pdu);
        whole["content"] = json!({});
        assert_eq!(pruned, whole);
        let member = raw(json!({ "membership": "join", "displayname": "x" }));
        let pruned = value(&prune_content("m.room.member", &member, &rules).unwrap());
        assert_eq!(pruned, json!({ "membership": "join" }));
    }
}

#[test]
fn stripped_state_describes_the_room() {
    let mut room = Room::create(NewRoom {
        name: Some("Stube".to_owned()),
        ..NewRoom::new(user("alice"), RoomVersionId::V12)
    });
    room.invite("alice", "bob").unwrap();
    let stripped: Vec<_> = stripped_state(&room.state, &[&user("alice"), &user("bob"), &user("carol")])
        .iter()
        .map(value)
        .collect();
    let event_types: Vec<_> = stripped.iter().map(|event| event["type"].as_str().unwrap()).collect();
    let expected = [
        "m.room.create",
        "m.room.name",
        "m.room.join_rules",
        "m.room.guest_access",
        "m.room.member",
        "m.room.member",
    ];
    assert_eq!(event_types, expected);
    for event in &stripped {
        assert_eq!(event.as_object().unwrap().len(), 4, "{event}");
    }
    assert_eq!(stripped[5]["state_key"], "@bob:alphorn.test");
}

#[test]
fn history_visibility_follows_the_specification() {
    use HistoryVisibility::{Invited, Joined, Shared, WorldReadable};
    for (visibility, membership, joined_later, visible) in [
        (WorldReadable, None, false, true),
        (WorldReadable, Some("ban"), false, true),
        (Shared, None, false, false),
        (Shared, Some("leave"), true, true),
        (Shared, Some("invite"), false, false),
        (Shared, Some("join"), false, true),
        (Invited, Some("invite"), false, true),
        (Invited, Some("join"), false, true),
        (Invited, Some("leave"), true, false),
        (Invited, Some("knock"), true, false),
        (Joined, Some("join"), false, true),
        (Joined, Some("invite"), true, false),
        (Joined, None, true, false),
    ] {
        let input = VisibilityInput { visibility, membership, joined_later, ..VisibilityInput::default() };
        assert_eq!(is_visible(input), visible, "{input:?}");
    }
    let own_leave = VisibilityInput {
        visibility: Joined,
        membership: Some("leave"),
        membership_before: Some("join"),
        ..VisibilityInput::default()
    };
    assert!(is_visible(own_leave));
    let hides_history = VisibilityInput {
        visibility: Joined,
        visibility_before: Some(WorldReadable),
        ..VisibilityInput::default()
    };
    assert!(is_visible(hides_history));
    assert_eq!(HistoryVisibility::from_content(None), Shared);
    assert_eq!(
        HistoryVisibility::from_content(Some(&raw(json!({ "history_visibility": "joined" })))),
        Joined
    );
    assert_eq!(HistoryVisibility::from_content(Some(&raw(json!({ "history_visibility": 7 })))), Shared);
}

fn outcome(room: &Room, members: u64, who: &str, rules: &Ruleset) -> (bool, bool) {
    let event = PushEvent::new(&raw(last_client_event(room)));
    let mut context = PushContext::new(&room.state, members, &user("alice"));
    context.for_user(&user(who), who);
    let outcome = push_outcome(rules, &event, &context);
    (outcome.notify, outcome.highlight)
}

#[test]
fn default_push_rules_notify() {
    for version in [RoomVersionId::V11, RoomVersionId::V12] {
        let mut room = Room::public(&version);
        room.join("bob").unwrap();
        let bobs_rules = default_ruleset(&user("bob"));
        let alices_rules = default_ruleset(&user("alice"));
        room.send("alice", "m.room.message", json!({ "body": "hello", "msgtype": "m.text" })).unwrap();
        assert_eq!(outcome(&room, 3, "bob", &bobs_rules), (true, false));
        assert_eq!(outcome(&room, 3, "alice", &alices_rules), (false, false));
        let mention =
            json!({ "body": "bob", "msgtype": "m.text", "m.mentions": { "user_ids": [user("bob")] } });
        room.send("alice", "m.room.message", mention).unwrap();
        assert_eq!(outcome(&room, 3, "bob", &bobs_rules), (true, true));
        let everyone = json!({ "body": "all", "msgtype": "m.text", "m.mentions": { "room": true } });
        room.send("bob", "m.room.message", everyone.clone()).unwrap();
        assert_eq!(
            outcome(&room, 3, "alice", &alices_rules),
            (true, false),
            "bob lacks the power level to notify everybody"
        );
        room.send("alice", "m.room.message", everyone).unwrap();
        assert_eq!(outcome(&room, 3, "bob", &bobs_rules), (true, true));
        room.send("alice", "m.reaction", json!({ "m.relates_to": {} })).unwrap();
        assert_eq!(outcome(&room, 2, "bob", &bobs_rules), (false, false));
        room.invite("alice", "carol").unwrap();
        assert_eq!(outcome(&room, 3, "carol", &default_ruleset(&user("carol"))), (true, false));
    }
}

#[test]
fn the_notice_of_passed_keys_notifies_nobody() {
    let mut room = Room::public(&RoomVersionId::V12);
    room.join("bob").unwrap();
    let everything = json!({ "rule_id": "all", "default": false, "enabled": true, "conditions": [], "actions": ["notify"] });
    let rules = read_ruleset(&user("bob"), Some(&raw(json!({ "global": { "override": [everything] } }))));

    for (kind, notifies) in [("org.example.other", true), ("io.alphorn.keyring.shared", false)] {
        room.send("alice", kind, json!({ "user_id": user("carol") })).unwrap();
        assert_eq!(outcome(&room, 3, "bob", &rules), (notifies, false), "{kind}");
    }
}
