//! People of several sites share rooms, also across cuts.

use std::time::{Duration, Instant};

use alphorn_tests::alerts::until;
use alphorn_tests::{User, segment, sites::Sites, user::room_path};
use serde_json::{Value, json};

const V3: &str = "/_matrix/client/v3";

pub(super) async fn join_via(user: &User, action: &str, room: &str, site: usize) -> alphorn_tests::Response {
    user.post(&format!("{V3}/{action}/{}?via={}", segment(room), Sites::name(site)), json!({})).await
}

/// Returns the texts of a room's whole history, oldest first.
pub(super) async fn texts(user: &User, room: &str) -> Vec<String> {
    let (mut texts, mut from) = (Vec::new(), String::new());
    loop {
        let page =
            user.get(&room_path(room, &format!("messages?dir=b&limit=60&from={from}"))).await.expect_ok();
        let events = page["chunk"].as_array().unwrap().iter();
        texts.extend(events.filter_map(|event| event["content"]["body"].as_str().map(str::to_owned)));
        let Some(end) = page["end"].as_str() else { break };
        end.clone_into(&mut from);
    }
    texts.reverse();
    texts
}

/// After this time, a message is shown before its past.
pub(super) const SHOW_AFTER: Duration = Duration::from_secs(5);

/// Waits until a room has exactly these texts. Checks their order unless one that was sent after `since` may have been
/// shown before its past.
pub(super) async fn receives(user: &User, room: &str, since: Instant, expected: &[&str]) {
    until(&format!("{expected:?} arrive"), async || texts(user, room).await.len() >= expected.len()).await;
    let (mut found, mut expected) = (texts(user, room).await, expected.to_vec());
    if since.elapsed() >= SHOW_AFTER {
        found.sort();
        expected.sort_unstable();
    }
    assert_eq!(found, expected);
}

pub(super) async fn has_same_state(user: &User, other: &User, room: &str) {
    until("the states are the same", async || state_ids(user, room).await == state_ids(other, room).await)
        .await;
}

pub(super) async fn state_ids(user: &User, room: &str) -> Vec<String> {
    let state = user.get(&room_path(room, "state")).await.expect_ok();
    let mut ids: Vec<_> =
        state.as_array().unwrap().iter().map(|event| event["event_id"].to_string()).collect();
    ids.sort();
    ids
}

async fn section(user: &User, name: &str, room: &str) -> Value {
    let found = |sync: &Value| sync["rooms"][name].get(room).cloned();
    user.sync_until(None, found).await.0
}

pub(super) async fn has_membership(user: &User, room: &str, member: &User, membership: &str) {
    let path = room_path(room, &format!("state/m.room.member/{}", segment(&member.user_id)));
    until(membership, async || user.get(&path).await.json()["membership"] == membership).await;
}

#[tokio::test]
async fn an_invited_user_of_another_site_joins_reads_the_permitted_history_and_returns() {
    let sites = Sites::start(2).await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let room = anna.create_room(json!({"name": "Ward"})).await;
    let set_visibility = async |name| {
        anna.send_state(&room, "m.room.history_visibility", "", json!({"history_visibility": name})).await
    };
    let mut expected: Vec<_> = (0..110).map(|number| format!("early {number}")).collect();
    for text in &expected {
        anna.send_text(&room, text).await;
    }
    anna.redact(&room, &anna.send_text(&room, "redacted").await).await;
    set_visibility("joined").await;
    anna.send_text(&room, "secret").await;
    set_visibility("shared").await;

    anna.invite(&room, &ben.user_id).await;
    assert!(section(&ben, "invite", &room).await.to_string().contains("Ward"));
    ben.join(&room).await;
    assert_eq!(section(&ben, "join", &room).await["timeline"]["limited"], true);
    assert_eq!(texts(&ben, &room).await, expected);
    assert_eq!(state_ids(&ben, &room).await, state_ids(&anna, &room).await);

    ben.leave(&room).await;
    has_membership(&anna, &room, &ben, "leave").await;
    anna.send_text(&room, "meanwhile").await;
    anna.send_state(&room, "m.room.name", "", json!({"name": "Ward 2"})).await;
    anna.invite(&room, &ben.user_id).await;
    ben.join(&room).await;
    expected.push("meanwhile".to_owned());
    assert_eq!(texts(&ben, &room).await, expected);
    assert_eq!(state_ids(&ben, &room).await, state_ids(&anna, &room).await);
}

#[tokio::test]
async fn a_site_that_joins_during_a_cut_gets_what_the_other_side_wrote() {
    let sites = Sites::start(3).await;
    let (anna, ben, carl) =
        (sites[0].register("anna").await, sites[1].register("ben").await, sites[2].register("carl").await);
    let room = anna.create_room(json!({"preset": "public_chat"})).await;
    join_via(&ben, "join", &room, 0).await.expect_ok();
    sites.cut(0, 1);
    for text in ["a1", "a2", "a3"] {
        anna.send_text(&room, text).await;
    }
    ben.send_text(&room, "b1").await;
    ben.send_text(&room, "b2").await;
    let dora = sites[1].register("dora").await;
    dora.join(&room).await;
    anna.send_text(&room, "a4").await;
    join_via(&carl, "join", &room, 0).await.expect_ok();
    sites.heal(0, 1);

    // The new site learns of her join only through her message.
    has_membership(&ben, &room, &carl, "join").await;
    let since = Instant::now();
    dora.send_text(&room, "b3").await;
    receives(&carl, &room, since, &["a1", "a2", "a3", "a4", "b1", "b2", "b3"]).await;
}

#[tokio::test]
async fn a_site_that_left_during_a_cut_gets_the_messages_of_that_time_when_it_returns() {
    let sites = Sites::start(2).await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let room = anna.create_room(json!({"preset": "public_chat"})).await;
    join_via(&ben, "join", &room, 0).await.expect_ok();
    sites.cut(0, 1);
    anna.send_text(&room, "a1").await;
    ben.send_text(&room, "b1").await;
    ben.leave(&room).await;
    sites.heal(0, 1);

    has_membership(&anna, &room, &ben, "leave").await;
    // Events are sent in order, so the first message is dropped before this one arrives.
    let other_room = super::outages::shared_room(&anna, &ben, json!([])).await;
    anna.send_text(&other_room, "later").await;
    until("the link is idle", async || texts(&ben, &other_room).await == ["later"]).await;
    join_via(&ben, "join", &room, 0).await.expect_ok();
    assert_eq!(texts(&ben, &room).await, ["b1", "a1"]);
}

#[tokio::test]
async fn a_message_that_overtakes_the_join_of_its_sender_is_shown() {
    let sites = Sites::start(3).await;
    let (anna, ben, carl) =
        (sites[0].register("anna").await, sites[1].register("ben").await, sites[2].register("carl").await);
    let room = super::outages::shared_room(&anna, &ben, json!([])).await;
    // The second site can still ask the first, but is sent nothing.
    sites.link(0, 1).disconnect();
    anna.send_text(&room, "before").await;
    join_via(&carl, "join", &room, 0).await.expect_ok();
    let since = Instant::now();
    carl.send_text(&room, "after").await;
    receives(&ben, &room, since, &["before", "after"]).await;
}

#[tokio::test]
async fn both_sides_of_a_cut_go_on_and_agree_afterwards() {
    let mut sites = Sites::start(2).await;
    let (anna, ben, carl) =
        (sites[0].register("anna").await, sites[1].register("ben").await, sites[1].register("carl").await);
    let levels = json!({"users": {&ben.user_id: 50}});
    let room = anna
        .create_room(
            json!({"preset": "public_chat", "topic": "first", "power_level_content_override": levels}),
        )
        .await;
    join_via(&ben, "join", &room, 0).await.expect_ok();

    sites.cut(0, 1);
    let mut demoted = anna.state(&room, "m.room.power_levels", "").await;
    demoted["users"][&ben.user_id] = json!(0);
    anna.send_state(&room, "m.room.power_levels", "", demoted).await;
    anna.send_text(&room, "here").await;
    ben.send_state(&room, "m.room.topic", "", json!({"topic": "second"})).await;
    carl.join(&room).await;
    carl.send_text(&room, "there").await;
    let since = carl.sync(None).await["next_batch"].as_str().unwrap().to_owned();
    sites[1].kill();
    sites[1].start_again().await;
    sites.heal(0, 1);

    for user in [&anna, &carl] {
        until("both messages arrive once", async || texts(user, &room).await.len() == 2).await;
    }
    has_same_state(&carl, &anna, &room).await;
    assert_eq!(carl.state(&room, "m.room.topic", "").await["topic"], "first");
    // No event in the timeline says that the topic is the first one again.
    let state = carl.sync(Some(&since)).await["rooms"]["join"][&room]["state"]["events"].take();
    assert!(state.as_array().unwrap().iter().any(|event| event["content"]["topic"] == "first"), "{state}");
}

#[tokio::test]
async fn a_site_fetches_what_it_missed_from_a_third_one() {
    let sites = Sites::start(3).await;
    let (anna, ben, carl) =
        (sites[0].register("anna").await, sites[1].register("ben").await, sites[2].register("carl").await);
    let room = anna.create_room(json!({"preset": "public_chat"})).await;
    join_via(&ben, "join", &room, 0).await.expect_ok();
    join_via(&carl, "join", &room, 0).await.expect_ok();
    has_membership(&ben, &room, &carl, "join").await;

    sites.cut(0, 2);
    anna.send_state(&room, "m.room.topic", "", json!({"topic": "new"})).await;
    anna.send_text(&room, "question").await;
    until("the question arrives", async || texts(&ben, &room).await == ["question"]).await;
    let since = Instant::now();
    ben.send_text(&room, "answer").await;

    receives(&carl, &room, since, &["question", "answer"]).await;
    assert_eq!(carl.state(&room, "m.room.topic", "").await["topic"], "new");
}

#[tokio::test]
async fn users_knock_decline_and_join_restricted_rooms_across_sites() {
    let sites = Sites::start(2).await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let rules = |content: Value| json!({"name": "Lab", "initial_state": [{"type": "m.room.join_rules", "content": content}]});
    let room = anna.create_room(rules(json!({"join_rule": "knock"}))).await;
    join_via(&ben, "knock", &room, 0).await.expect_ok();
    assert!(section(&ben, "knock", &room).await.to_string().contains("Lab"));
    anna.invite(&room, &ben.user_id).await;
    ben.leave(&room).await;
    has_membership(&anna, &room, &ben, "leave").await;

    anna.invite(&room, &ben.user_id).await;
    sites.cut(0, 1);
    anna.post(&format!("{V3}/createRoom"), json!({"invite": [ben.user_id]})).await.expect_status(502);
    assert_eq!(anna.get(&format!("{V3}/joined_rooms")).await.expect_ok()["joined_rooms"], json!([room]));
    ben.leave(&room).await;
    assert!(ben.sync(None).await["rooms"]["invite"].get(&room).is_none());
    sites.heal(0, 1);
    has_membership(&anna, &room, &ben, "leave").await;

    let space = anna.create_room(json!({"preset": "public_chat"})).await;
    let allow = json!([{"type": "m.room_membership", "room_id": space}]);
    let restricted = anna.create_room(rules(json!({"join_rule": "restricted", "allow": allow}))).await;
    join_via(&ben, "join", &restricted, 0).await.expect_error(403, "M_FORBIDDEN");
    join_via(&ben, "join", &space, 0).await.expect_ok();
    join_via(&ben, "join", &restricted, 0).await.expect_ok();

    // Ben's site is now in the room, but has no member who can authorise a join.
    let levels = room_path(&restricted, "state/m.room.power_levels/");
    anna.put(&levels, json!({"invite": 50})).await.expect_ok();
    has_same_state(&anna, &ben, &restricted).await;
    let carl = sites[1].register("carl").await;
    join_via(&carl, "join", &space, 0).await.expect_ok();
    has_membership(&anna, &space, &carl, "join").await;
    join_via(&carl, "join", &restricted, 1).await.expect_ok();
    has_membership(&anna, &restricted, &carl, "join").await;
}

#[tokio::test]
async fn a_labelled_room_reaches_only_sites_with_the_label() {
    let sites = Sites::builder(3).labels(0, &["ch"]).labels(1, &["ch"]).start().await;
    let (anna, ben, carl) =
        (sites[0].register("anna").await, sites[1].register("ben").await, sites[2].register("carl").await);
    let room = anna.create_room(json!({"preset": "public_chat"})).await;
    join_via(&carl, "join", &room, 0).await.expect_ok();
    // Other software enforces only this entry.
    assert_eq!(carl.state(&room, "m.room.power_levels", "").await["events"]["io.alphorn.residency"], 100);
    let path = room_path(&room, "state/io.alphorn.residency/");
    anna.put(&path, json!({"labels": ["eu"]})).await.expect_error(403, "M_FORBIDDEN");
    anna.put(&path, json!({"labels": ["ch"]})).await.expect_ok();
    assert_eq!(
        anna.state(&room, "m.room.server_acl", "").await["allow"],
        json!([Sites::name(1), Sites::name(0)])
    );

    join_via(&ben, "join", &room, 0).await.expect_ok();
    let secret = anna.send_text(&room, "diagnosis").await;
    until("the fit site has it", async || texts(&ben, &room).await == ["diagnosis"]).await;

    assert_eq!(texts(&carl, &room).await, [""; 0]);
    let unfit = sites.peer_named(0, &Sites::name(2));
    unfit
        .get(&format!("/_matrix/federation/v1/event/{}", segment(&secret)))
        .await
        .expect_error(403, "M_FORBIDDEN");
    let dora = sites[2].register("dora").await;
    let refusal = anna.post(&room_path(&room, "invite"), json!({"user_id": dora.user_id})).await;
    assert_eq!(refusal.expect_error(403, "M_FORBIDDEN")["io.alphorn.missing_label"], "ch");
    for _ in 0..3 {
        unfit
            .get(&format!("/_matrix/federation/v1/make_join/{}/{}", segment(&room), dora.user_id))
            .await
            .expect_status(403);
    }
    let entries =
        super::moves::audited(&crate::admin_api::administrator(&sites[0]).await, "rooms.residency").await;
    for action in ["rooms.residency_invite", "rooms.residency_membership"] {
        let found: Vec<_> = entries.iter().filter(|entry| entry["action"] == action).collect();
        assert!(
            found.len() == 1 && found[0]["target"] == room && found[0]["details"]["label"] == "ch",
            "{entries:?}"
        );
    }
    until("the excluded site knows it", async || carl.get(&path).await.json()["labels"] == json!(["ch"]))
        .await;
    let send = room_path(&room, "send/m.room.message/1");
    carl.put(&send, json!({"body": "lost"})).await.expect_error(403, "M_FORBIDDEN");

    anna.put(&path, json!({"labels": []})).await.expect_ok();
    until("the site returns", async || texts(&carl, &room).await == ["diagnosis"]).await;
    has_same_state(&carl, &anna, &room).await;
    carl.send_text(&room, "back").await;
    until("its messages arrive", async || texts(&anna, &room).await == ["diagnosis", "back"]).await;
}

#[tokio::test]
async fn a_user_who_joins_during_a_cut_does_not_read_what_the_other_side_wrote_for_members() {
    let sites = Sites::start(2).await;
    let (anna, ben, carl) =
        (sites[0].register("anna").await, sites[1].register("ben").await, sites[1].register("carl").await);
    let setting = json!([{"type": "m.room.history_visibility", "content": {"history_visibility": "joined"}}]);
    let room = anna.create_room(json!({"preset": "public_chat", "initial_state": setting})).await;
    join_via(&ben, "join", &room, 0).await.expect_ok();

    sites.cut(0, 1);
    anna.send_text(&room, "for members").await;
    carl.join(&room).await;
    sites.heal(0, 1);

    until("the member has it", async || texts(&ben, &room).await == ["for members"]).await;
    assert_eq!(texts(&carl, &room).await, [""; 0]);
}

#[tokio::test]
async fn aliases_and_the_directory_follow_a_remote_upgrade_and_guests_are_refused() {
    let config = "[rooms]\nanyone_may_publish = true\n[registration]\nmode = 'open'\nallow_guests = true";
    let sites = Sites::builder(2).config(config).start().await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let levels = json!({"events": {"m.room.canonical_alias": 0}});
    let old =
        anna.create_room(json!({"preset": "public_chat", "power_level_content_override": levels})).await;
    let guest = sites[1].post(&format!("{V3}/register?kind=guest"), json!({})).await.expect_ok();
    let guest = User::from_login(sites[1].client(), &guest).unwrap();
    join_via(&guest, "join", &old, 0).await.expect_error(403, "M_GUEST_ACCESS_FORBIDDEN");
    has_membership(&anna, &old, &guest, "leave").await;

    join_via(&ben, "join", &old, 0).await.expect_ok();
    let alias = format!("{V3}/directory/room/{}", segment(&format!("#ward:{}", Sites::name(1))));
    let entry = |room: &str| format!("{V3}/directory/list/room/{}", segment(room));
    ben.put(&alias, json!({"room_id": old})).await.expect_ok();
    ben.put(&entry(&old), json!({"visibility": "public"})).await.expect_ok();

    // No tombstone confirms the claim of this room.
    let claim = json!({"predecessor": {"room_id": old, "event_id": "$unknown"}});
    let impostor = anna.create_room(json!({"preset": "public_chat", "creation_content": claim})).await;
    join_via(&ben, "join", &impostor, 0).await.expect_ok();
    assert_eq!(ben.get(&alias).await.expect_ok()["room_id"], old);

    let upgraded = anna.post(&room_path(&old, "upgrade"), json!({"new_version": "11"})).await.expect_ok();
    let new = upgraded["replacement_room"].as_str().unwrap();
    let tombstone = room_path(&old, "state/m.room.tombstone");
    until("the tombstone arrives", async || ben.get(&tombstone).await.json()["replacement_room"] == new)
        .await;
    join_via(&ben, "join", new, 0).await.expect_ok();
    assert_eq!(ben.get(&alias).await.expect_ok()["room_id"], new);
    assert_eq!(ben.get(&entry(new)).await.expect_ok()["visibility"], "public");
    assert_eq!(ben.get(&entry(&old)).await.expect_ok()["visibility"], "private");
}

#[tokio::test]
async fn a_site_that_returns_through_one_that_is_behind_shows_messages_of_members_it_knew() {
    Box::pin(return_through_lagging_site(MissedChange::Join)).await;
}

#[tokio::test]
async fn a_site_that_returns_through_one_that_is_behind_shows_messages_by_power_levels_it_knew() {
    Box::pin(return_through_lagging_site(MissedChange::PowerLevel)).await;
}

/// What allows Vito to write, and is unknown to the third site.
#[derive(PartialEq)]
enum MissedChange {
    Join,
    PowerLevel,
}

async fn return_through_lagging_site(change: MissedChange) {
    let sites = Sites::start(3).await;
    let (anna, vito) = (sites[0].register("anna").await, sites[0].register("vito").await);
    let (ben, dora) = (sites[1].register("ben").await, sites[1].register("dora").await);
    let room = anna.create_room(json!({"preset": "public_chat"})).await;
    let require_level = async |level: u8| {
        let path = room_path(&room, "state/m.room.power_levels/");
        let mut levels = anna.get(&path).await.expect_ok();
        levels["events_default"] = level.into();
        anna.put(&path, levels).await.expect_ok();
    };
    if change == MissedChange::PowerLevel {
        vito.join(&room).await;
        require_level(10).await;
    }
    join_via(&sites[2].register("carl").await, "join", &room, 0).await.expect_ok();
    sites.cut(0, 2);
    join_via(&ben, "join", &room, 0).await.expect_ok();
    if change == MissedChange::PowerLevel {
        require_level(0).await;
    } else {
        vito.join(&room).await;
    }
    has_same_state(&anna, &ben, &room).await;
    // An initial sync would omit the room if the kick arrived first.
    let before = ben.sync(None).await["next_batch"].take();
    anna.post(&room_path(&room, "kick"), json!({"user_id": ben.user_id})).await.expect_ok();
    until("the kick arrives", async || ben.sync(before.as_str()).await["rooms"]["leave"][&room].is_object())
        .await;
    sites.cut(0, 1);
    vito.send_text(&room, "meanwhile").await;

    // The state of this site does not allow Vito to write.
    join_via(&dora, "join", &room, 2).await.expect_ok();
    sites.heal(0, 1);
    sites.heal(0, 2);
    let path = room_path(&room, &format!("state/m.room.member/{}", segment(&dora.user_id)));
    until("the join arrives", async || anna.get(&path).await.status == 200).await;
    let since = Instant::now();
    anna.send_text(&room, "welcome").await;
    receives(&dora, &room, since, &["meanwhile", "welcome"]).await;
    has_same_state(&anna, &dora, &room).await;
}
