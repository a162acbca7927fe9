//! A server in a room sends events that it must not send, or sends them too early.

use alphorn_tests::alerts::until;
use alphorn_tests::sites::{KEY_ID, PEER_NAME, Peer, Sites};
use alphorn_tests::{User, segment, user::room_path};
use base64::{
    Engine as _,
    engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD},
};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::rooms::{has_membership, join_via, texts};

const EVE: &str = "@eve:peer.test";

/// A member of a room on the peer.
pub(super) struct Member {
    peer: Peer,
    pub(super) room: String,
    pub(super) join: String,
    auth_events: Vec<String>,
}

/// Hashes and signs an event, and returns it with its id.
fn sign(peer: &Peer, mut event: Value) -> (String, Value) {
    event["hashes"] = json!({"sha256": STANDARD_NO_PAD.encode(Sha256::digest(event.to_string()))});
    let mut redacted = event.clone();
    redacted["content"].as_object_mut().unwrap().retain(|key, _| key == "membership");
    redacted.as_object_mut().unwrap().remove("redacts");
    event["signatures"] = json!({PEER_NAME: {KEY_ID: peer.signature(redacted.clone())}});
    (format!("${}", URL_SAFE_NO_PAD.encode(Sha256::digest(redacted.to_string()))), event)
}

impl Member {
    /// Joins a new room of version 10.
    pub(super) async fn join(sites: &Sites, owner: &User) -> Self {
        let room = owner.create_room(json!({"preset": "public_chat", "room_version": "10"})).await;
        Self::join_room(sites, owner, room, "").await.0
    }

    /// Returns the member and the response of `send_join`, which gets `query`.
    async fn join_room(sites: &Sites, owner: &User, room: String, query: &str) -> (Self, Value) {
        let peer = sites.peer(0);
        let path = format!("/_matrix/federation/v1/make_join/{}/{EVE}?ver=10&ver=12", segment(&room));
        let (join, event) = sign(&peer, peer.get(&path).await.expect_ok()["event"].take());
        let path = format!("/_matrix/federation/v2/send_join/{}/{join}{query}", segment(&room));
        let response = peer.put(&path, event).await.expect_ok();
        let state = owner.get(&room_path(&room, "state")).await.expect_ok();
        let is_auth = |event: &&Value| {
            event["type"] == "m.room.create"
                || event["type"] == "m.room.power_levels"
                || event["state_key"] == EVE
        };
        let auth_events = state
            .as_array()
            .unwrap()
            .iter()
            .filter(is_auth)
            .map(|event| event["event_id"].as_str().unwrap().to_owned())
            .collect();
        (Self { peer, room, join, auth_events }, response)
    }

    /// Returns a message after `previous`. `fields` replace those of the event.
    pub(super) fn event(&self, previous: &str, text: &str, fields: &Value) -> (String, Value) {
        let mut event = json!({
            "room_id": self.room, "sender": EVE, "type": "m.room.message", "content": {"body": text}, "depth": 100,
            "origin_server_ts": 1_700_000_000_000_u64, "prev_events": [previous], "auth_events": self.auth_events,
        });
        event.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        sign(&self.peer, event)
    }

    pub(super) async fn send(&self, events: &[&Value]) {
        self.peer.put("/_matrix/federation/v1/send/1", json!({"pdus": events})).await.expect_ok();
    }
}

#[tokio::test]
async fn forged_and_unauthorised_events_are_not_shown_and_block_nothing() {
    let sites = Sites::builder(1).with_peer().start().await;
    let anna = sites[0].register("anna").await;
    let eve = Member::join(&sites, &anna).await;
    let (room, none) = (&eve.room, json!({}));
    let own = anna.send_text(room, "mine").await;

    let impersonation = eve.event(&own, "as anna", &json!({"sender": anna.user_id})).1;
    let fraction = eve.event(&own, "", &json!({"content": {"body": "fraction", "number": 1.5}})).1;
    let (rejected, topic) = eve.event(&own, "topic", &json!({"type": "m.room.topic", "state_key": ""}));
    let redaction = eve.event(&own, "redaction", &json!({"type": "m.room.redaction", "redacts": own})).1;
    let mut altered = eve.event(&own, "original", &none).1;
    altered["content"]["body"] = json!("altered");
    let (last, valid) = eve.event(&rejected, "valid", &none);
    eve.send(&[&impersonation, &fraction, &topic, &redaction, &altered, &valid]).await;
    eve.send(&[&valid]).await;
    assert_eq!(texts(&anna, room).await, ["mine", "valid"]);
    assert!(anna.messages(room).await[0]["unsigned"]["io.alphorn.received_ts"].is_u64());

    anna.post(&room_path(room, "ban"), json!({"user_id": EVE})).await.expect_ok();
    eve.send(&[&eve.event(&last, "evades the ban", &none).1]).await;
    assert_eq!(texts(&anna, room).await, ["mine", "valid"]);
    let after_ban = anna.send_text(room, "private").await;
    eve.peer.get(&format!("/_matrix/federation/v1/event/{after_ban}")).await.expect_error(403, "M_FORBIDDEN");
}

#[tokio::test]
async fn an_event_of_version_12_that_names_the_creation_event_is_rejected_and_leaves_no_gap() {
    let sites = Sites::builder(1).with_peer().start().await;
    let anna = sites[0].register("anna").await;
    let room = anna.create_room(json!({"preset": "public_chat", "room_version": "12"})).await;
    let (mut eve, _) = Member::join_room(&sites, &anna, room.clone(), "").await;
    let (rejected, names_creation) = eve.event(&eve.join, "names the creation event", &json!({}));
    eve.auth_events.retain(|id| id[1..] != room[1..]);

    eve.send(&[&names_creation, &eve.event(&rejected, "valid", &json!({})).1]).await;

    // After a gap, the message would be shown only some seconds later.
    assert_eq!(texts(&anna, &room).await, ["valid"]);
}

#[tokio::test]
async fn a_join_without_members_gets_those_who_name_the_room() {
    let sites = Sites::builder(1).with_peer().start().await;
    let anna = sites[0].register("anna").await;
    for (settings, expected) in [
        (json!({"preset": "public_chat"}), vec![&anna.user_id]),
        (json!({"preset": "public_chat", "name": "Ward"}), vec![]),
    ] {
        let room = anna.create_room(settings).await;

        let (_, response) = Member::join_room(&sites, &anna, room, "?omit_members=true").await;

        let members = |list: &str| -> Vec<String> {
            let events = response[list].as_array().unwrap().iter();
            let members = events.filter(|event| event["type"] == "m.room.member");
            members.map(|event| event["state_key"].as_str().unwrap().to_owned()).collect()
        };
        assert_eq!(members("state").iter().collect::<Vec<_>>(), expected);
        assert_eq!([members("state"), members("auth_chain")].concat(), [anna.user_id.as_str()]);
    }
}

#[tokio::test]
async fn the_auth_chain_of_a_rejected_event_reveals_no_hidden_message() {
    let sites = Sites::builder(1).with_peer().start().await;
    let anna = sites[0].register("anna").await;
    let hidden = json!({"type": "m.room.history_visibility", "content": {"history_visibility": "joined"}});
    let settings = json!({"preset": "public_chat", "room_version": "10", "initial_state": [hidden]});
    let room = anna.create_room(settings).await;
    let secret = anna.send_text(&room, "before the join").await;
    let (mut eve, _) = Member::join_room(&sites, &anna, room.clone(), "").await;
    eve.auth_events.push(secret);
    let (rejected, event) = eve.event(&eve.join, "names the secret", &json!({}));
    eve.send(&[&event]).await;

    let response =
        eve.peer.get(&format!("/_matrix/federation/v1/event_auth/{}/{rejected}", segment(&room))).await;

    response.expect_error(404, "M_NOT_FOUND");
}

#[tokio::test]
async fn an_acknowledged_event_without_its_past_survives_a_crash() {
    let mut sites = Sites::builder(1).with_peer().start().await;
    let anna = sites[0].register("anna").await;
    let eve = Member::join(&sites, &anna).await;
    let (first_id, first) = eve.event(&eve.join, "first", &json!({}));

    eve.send(&[&eve.event(&first_id, "second", &json!({})).1]).await;
    sites[0].kill();
    sites[0].start_again().await;
    eve.send(&[&first]).await;

    until("the held event is placed", async || texts(&anna, &eve.room).await.len() == 2).await;
}

#[tokio::test]
async fn a_message_without_its_past_is_shown_unless_its_sender_is_banned() {
    let sites = Sites::builder(1).with_peer().start().await;
    let anna = sites[0].register("anna").await;
    let (banned, eve) = (Member::join(&sites, &anna).await, Member::join(&sites, &anna).await);
    anna.post(&room_path(&banned.room, "ban"), json!({"user_id": EVE})).await.expect_ok();
    for member in [&banned, &eve] {
        let (withheld, _) = member.event(&member.join, "withheld", &json!({}));
        member.send(&[&member.event(&withheld, "newest", &json!({})).1]).await;
    }

    until("the message is shown", async || texts(&anna, &eve.room).await == ["newest"]).await;
    assert_eq!(texts(&anna, &banned.room).await, [""; 0]);
}

#[tokio::test]
async fn neither_old_power_levels_nor_a_false_third_party_invite_give_rights() {
    let sites = Sites::builder(1).with_peer().start().await;
    let anna = sites[0].register("anna").await;
    let mut eve = Member::join(&sites, &anna).await;
    let room = eve.room.clone();
    let mut levels = anna.state(&room, "m.room.power_levels", "").await;
    let state = anna.get(&room_path(&room, "state")).await.expect_ok();
    let id_of = |kind: &str, key: &str| {
        let found =
            state.as_array().unwrap().iter().find(|event| event["type"] == kind && event["state_key"] == key);
        found.unwrap()["event_id"].as_str().unwrap().to_owned()
    };
    levels["users"][EVE] = json!(50);
    let promotion = anna.send_state(&room, "m.room.power_levels", "", levels.clone()).await;
    levels["users"][EVE] = json!(0);
    let demotion = anna.send_state(&room, "m.room.power_levels", "", levels).await;
    let own = anna.send_text(&room, "mine").await;

    eve.auth_events = vec![id_of("m.room.create", ""), promotion, eve.join.clone()];
    let redaction =
        eve.event(&own, "", &json!({"type": "m.room.redaction", "redacts": own, "content": {}})).1;
    let mut invite = json!({
        "type": "m.room.member", "sender": anna.user_id, "state_key": "@guest:peer.test",
        "content": {"membership": "invite", "third_party_invite": {}},
        "auth_events": [id_of("m.room.create", ""), demotion, id_of("m.room.member", &anna.user_id)],
    });
    invite = eve.event(&own, "", &invite).1;
    invite["hashes"]["sha256"] = json!("AA");
    eve.send(&[&redaction, &invite]).await;

    assert_eq!(texts(&anna, &room).await, ["mine"]);
    anna.get(&room_path(&room, "state/m.room.member/@guest:peer.test")).await.expect_status(404);
}

async fn block_invites(user: &User) {
    let id = segment(&user.user_id);
    let path = format!("/_matrix/client/v3/user/{id}/account_data/m.invite_permission_config");
    user.put(&path, json!({"default_action": "block"})).await.expect_ok();
}

/// Lets everybody invite, and sends invites of Eve as ordinary events.
async fn send_invites(eve: &Member, owner: &User, users: &[&User]) {
    let mut levels = owner.state(&eve.room, "m.room.power_levels", "").await;
    levels["invite"] = json!(0);
    // An unchanged state would not be a new event.
    levels["ban"] = json!(levels["ban"].as_i64().unwrap() + 1);
    let allowed = owner.send_state(&eve.room, "m.room.power_levels", "", levels).await;
    let state = owner.get(&room_path(&eve.room, "state")).await.expect_ok();
    let creation = state.as_array().unwrap().iter().find(|event| event["type"] == "m.room.create").unwrap();
    let auth = json!([creation["event_id"], allowed, eve.join]);
    let invites = users.iter().map(|user| {
        let content = json!({"membership": "invite"});
        let fields = json!({"type": "m.room.member", "state_key": user.user_id, "content": content, "auth_events": auth});
        eve.event(&allowed, "", &fields).1
    });
    let invites: Vec<_> = invites.collect();
    eve.send(&invites.iter().collect::<Vec<_>>()).await;
}

#[tokio::test]
async fn an_invite_that_is_sent_as_an_ordinary_event_passes_the_checks_of_invites() {
    let config = "[registration]\nmode = 'open'\nallow_guests = true";
    let sites = Sites::builder(1).with_peer().config(config).start().await;
    let (anna, ben, carl) =
        tokio::join!(sites[0].register("anna"), sites[0].register("ben"), sites[0].register("carl"));
    block_invites(&ben).await;
    let eve = Member::join(&sites, &anna).await;

    send_invites(&eve, &anna, &[&ben, &carl]).await;
    has_membership(&anna, &eve.room, &carl, "invite").await;
    anna.get(&room_path(&eve.room, &format!("state/m.room.member/{}", ben.user_id))).await.expect_status(404);

    let invite = json!({"membership": "invite"});
    let state = json!([{"type": "m.room.member", "state_key": ben.user_id, "content": invite}]);
    let created = anna.post("/_matrix/client/v3/createRoom", json!({"initial_state": state})).await;
    created.expect_error(403, "M_INVITE_BLOCKED");

    let guest = sites[0].post("/_matrix/client/v3/register?kind=guest", json!({})).await.expect_ok();
    let guest = User::from_login(sites[0].client(), &guest).unwrap();
    let open = json!({"invite": 0, "state_default": 0});
    let room =
        anna.create_room(json!({"invite": [guest.user_id], "power_level_content_override": open})).await;
    guest.join(&room).await;
    let path = room_path(&room, &format!("state/m.room.member/{}", carl.user_id));
    guest.put(&path, invite).await.expect_error(403, "M_GUEST_ACCESS_FORBIDDEN");
}

#[tokio::test]
async fn an_unwanted_invite_in_the_state_or_the_past_of_a_room_is_declined() {
    let sites = Sites::builder(2).with_peer().start().await;
    let (anna, ben, carl, dora) = tokio::join!(
        sites[0].register("anna"),
        sites[1].register("ben"),
        sites[1].register("carl"),
        sites[1].register("dora")
    );
    let fred = sites[1].register("fred").await;
    tokio::join!(block_invites(&carl), block_invites(&dora));
    let eve = Member::join(&sites, &anna).await;

    // The second site finds these in the state that it gets with its join.
    send_invites(&eve, &anna, &[&carl, &fred]).await;
    has_membership(&anna, &eve.room, &carl, "invite").await;
    join_via(&ben, "join", &eve.room, 0).await.expect_ok();
    has_membership(&anna, &eve.room, &carl, "leave").await;
    has_membership(&ben, &eve.room, &fred, "invite").await;

    // It fetches this one as the past of a message.
    send_invites(&eve, &anna, &[&dora]).await;
    anna.send_text(&eve.room, "builds on the invite").await;
    has_membership(&anna, &eve.room, &dora, "leave").await;
}

#[tokio::test]
async fn a_third_server_cannot_empty_a_message_by_passing_it_on_first() {
    let sites = Sites::builder(2).with_peer().start().await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let room = super::outages::shared_room(&anna, &ben, json!([])).await;
    sites.cut(0, 1);
    let path = format!("/_matrix/federation/v1/event/{}", segment(&ben.send_text(&room, "fire").await));
    let mut event = sites.peer_named(1, &Sites::name(0)).get(&path).await.expect_ok()["pdus"][0].take();
    event["content"] = json!({});
    sites.peer(0).put("/_matrix/federation/v1/send/1", json!({"pdus": [event]})).await.expect_ok();

    sites.heal(0, 1);
    until("the original arrives", async || texts(&anna, &room).await == ["fire"]).await;
}

#[tokio::test]
async fn a_long_branch_does_not_displace_a_previous_event_from_the_missing_ones() {
    let sites = Sites::builder(1).with_peer().start().await;
    let anna = sites[0].register("anna").await;
    let eve = Member::join(&sites, &anna).await;
    for number in 1..=6 {
        anna.send_text(&eve.room, &format!("long {number}")).await;
    }
    eve.send(&[&eve.event(&eve.join, "short", &json!({"depth": 3})).1]).await;
    let merge = anna.send_text(&eve.room, "merge").await;

    let path = format!("/_matrix/federation/v1/get_missing_events/{}", segment(&eve.room));
    let body = json!({"earliest_events": [eve.join], "latest_events": [merge], "limit": 4});
    let response = eve.peer.post(&path, body).await.expect_ok();
    let events = response["events"].as_array().unwrap().iter();
    let texts: Vec<_> = events.map(|event| event["content"]["body"].as_str().unwrap()).collect();
    assert_eq!(texts, ["short", "long 4", "long 5", "long 6"]);
}
