//! Sticky events (MSC4354) reach all members of a room, however many events follow them.

use alphorn_tests::server::PASSWORD;
use alphorn_tests::user::{new_transaction_id, room_path};
use alphorn_tests::wait;
use alphorn_tests::{Response, Server, User, segment};
use serde_json::{Value, json};

const CLIENT: &str = "/_matrix/client/v3";
const DURATION: &str = "org.matrix.msc4354.sticky_duration_ms";
const TTL: &str = "msc4354_sticky_duration_ttl_ms";
const CALL_MEMBER: &str = "org.matrix.msc4143.rtc.member";
const HOUR_MS: u64 = 3_600_000;

fn send_path(room: &str, event_type: &str, duration_ms: impl std::fmt::Display) -> String {
    room_path(room, &format!("send/{event_type}/{}?{DURATION}={duration_ms}", new_transaction_id()))
}

fn event_id(response: &Response) -> String {
    response.expect_ok()["event_id"].as_str().unwrap().to_owned()
}

/// Sends an event that is sticky for an hour, and returns its id.
pub(crate) async fn stick(user: &User, room: &str) -> String {
    event_id(&user.put(&send_path(room, "org.example.note", HOUR_MS), json!({"on": "duty"})).await)
}

async fn stick_large(user: &User, room: &str) -> Response {
    user.put(&send_path(room, "org.example.note", HOUR_MS), json!({"text": "x".repeat(60_000)})).await
}

/// Returns the ids in `{"events": […]}`.
pub(crate) fn ids(section: &Value) -> Vec<String> {
    let events = section["events"].as_array().into_iter().flatten();
    events.map(|event| event["event_id"].as_str().unwrap().to_owned()).collect()
}

fn sticky_ids(response: &Value, room: &str) -> Vec<String> {
    ids(&response["rooms"]["join"][room]["msc4354_sticky"])
}

/// Continues after a response, with timelines that contain only the last message.
async fn sync(user: &User, previous: &Value) -> Value {
    let filter = json!({"room": {"timeline": {"limit": 1, "types": ["m.room.message"]}}});
    user.sync_with(previous["next_batch"].as_str(), &format!("filter={}", segment(&filter.to_string()))).await
}

/// Returns the sticky events that a new device receives first.
async fn initial(user: &User, room: &str) -> Vec<String> {
    sticky_ids(&sync(user, &Value::Null).await, room)
}

/// Creates a public room whose members see only what happens after they joined.
async fn create_room(user: &User) -> String {
    let history = json!({"type": "m.room.history_visibility", "content": {"history_visibility": "joined"}});
    user.create_room(json!({"preset": "public_chat", "initial_state": [history]})).await
}

async fn two_members() -> (Server, User, User, String) {
    let server = Server::start().await;
    let (anna, beat) = (server.register("anna").await, server.register("beat").await);
    let room = create_room(&anna).await;
    beat.join(&room).await;
    (server, anna, beat, room)
}

async fn wait_until_sticky(user: &User, room: &str, count: usize) {
    wait::until(&format!("{count} events"), async || initial(user, room).await.len() == count).await;
}

#[tokio::test]
async fn members_receive_each_once_even_after_a_gap() {
    let (server, anna, beat, room) = two_members().await;
    let versions = server.get("/_matrix/client/versions").await.expect_ok();
    assert_eq!(versions["unstable_features"]["org.matrix.msc4354"], true);
    let before = beat.sync(None).await;
    let in_gap = stick(&anna, &room).await;
    for _ in 0..10 {
        anna.send_text(&room, "more").await;
    }
    let in_timeline = stick(&anna, &room).await;
    let response = beat.sync(before["next_batch"].as_str()).await;
    assert_eq!(sticky_ids(&response, &room), [in_gap.as_str()]);
    let joined = &response["rooms"]["join"][&room];
    for event in [&joined["msc4354_sticky"]["events"][0], &joined["timeline"]["events"][9]] {
        assert_eq!(event["content"], json!({"on": "duty"}));
        assert_eq!(event["msc4354_sticky"], json!({"duration_ms": HOUR_MS}));
        let unsigned = |key: &str| event["unsigned"][key].as_u64().unwrap();
        assert_eq!(unsigned("age") + unsigned(TTL), HOUR_MS);
    }
    // The filter removes both from the timeline.
    assert_eq!(sticky_ids(&sync(&beat, &before).await, &room), [in_gap, in_timeline]);

    // State that is set again is sticky again.
    let path = room_path(&room, &format!("state/org.example.note/key?{DURATION}={HOUR_MS}"));
    let state = [event_id(&anna.put(&path, json!({})).await), event_id(&anna.put(&path, json!({})).await)];
    assert_eq!(sticky_ids(&sync(&beat, &response).await, &room), state);
}

#[tokio::test]
async fn they_come_with_their_room_id_and_the_membership_of_their_sender() {
    let (_server, anna, beat, room) = two_members().await;
    // With a name, the room has no heroes.
    anna.send_state(&room, "m.room.name", "", json!({"name": "Ward"})).await;
    stick(&anna, &room).await;
    beat.send_text(&room, "later").await;
    let filter = json!({"room": {"timeline": {"limit": 1}, "state": {"lazy_load_members": true}}});
    let response = beat.sync_with(None, &format!("filter={}", segment(&filter.to_string()))).await;
    let joined = &response["rooms"]["join"][&room];
    assert_eq!(joined["msc4354_sticky"]["events"][0]["room_id"], room);
    assert!(
        joined["state"]["events"].as_array().unwrap().iter().any(|event| event["state_key"] == anna.user_id)
    );
}

#[tokio::test]
async fn only_current_members_see_them_despite_the_history_visibility() {
    let (server, anna, beat, room) = two_members().await;
    let cleo = server.register("cleo").await;
    let before_leaving = beat.sync(None).await;
    beat.leave(&room).await;
    anna.invite(&room, &cleo.user_id).await;
    let message = anna.send_text(&room, "earlier").await;
    let short = event_id(&anna.put(&send_path(&room, "org.example.note", 500), json!({})).await);
    let sticky = stick(&anna, &room).await;
    let fetch =
        async |user: &User, id: &str| user.get(&room_path(&room, &format!("event/{}", segment(id)))).await;
    for outsider in [&beat, &cleo] {
        for since in [None, before_leaving["next_batch"].as_str()] {
            assert!(!outsider.sync(since).await.to_string().contains(&sticky));
        }
        fetch(outsider, &sticky).await.expect_error(404, "M_NOT_FOUND");
    }
    wait_until_sticky(&anna, &room, 1).await;

    let before_joining = cleo.sync(None).await;
    cleo.join(&room).await;
    let response = cleo.sync(before_joining["next_batch"].as_str()).await;
    assert_eq!(sticky_ids(&response, &room), [sticky.as_str()]);
    fetch(&cleo, &sticky).await.expect_ok();
    fetch(&cleo, &message).await.expect_error(404, "M_NOT_FOUND");
    fetch(&cleo, &short).await.expect_error(404, "M_NOT_FOUND");
    cleo.leave(&room).await;
    fetch(&cleo, &sticky).await.expect_error(404, "M_NOT_FOUND");
}

#[tokio::test]
async fn redacted_ignored_and_erased_events_are_left_out() {
    let (server, anna, beat, room) = two_members().await;
    let (redacted, kept) = (stick(&anna, &room).await, stick(&anna, &room).await);
    let of_beat = stick(&beat, &room).await;
    anna.redact(&room, &redacted).await;
    assert_eq!(initial(&anna, &room).await, [kept.as_str(), &of_beat]);
    let event = anna.get(&room_path(&room, &format!("event/{}", segment(&redacted)))).await.expect_ok();
    assert!(!event.to_string().contains("msc4354"), "{event}");

    let path = format!("{CLIENT}/user/{}/account_data/m.ignored_user_list", segment(&anna.user_id));
    anna.put(&path, json!({"ignored_users": {&beat.user_id: {}}})).await.expect_ok();
    assert_eq!(initial(&anna, &room).await, [kept.as_str()]);

    let erase = json!({"erase": true, "auth": password_auth(&beat)});
    beat.post(&format!("{CLIENT}/account/deactivate"), erase).await.expect_ok();
    let cleo = server.register("cleo").await;
    cleo.join(&room).await;
    assert_eq!(initial(&cleo, &room).await, [kept]);
}

fn password_auth(user: &User) -> Value {
    let identifier = json!({"type": "m.id.user", "user": user.user_id});
    json!({"type": "m.login.password", "identifier": identifier, "password": PASSWORD})
}

#[tokio::test]
async fn invalid_requests_send_nothing() {
    let (_server, anna, _, room) = two_members().await;
    let before = anna.messages(&room).await.len();
    for duration in ["3600001", "-1", "1.5", "long", "3600001&org.matrix.msc4140.delay=1"] {
        anna.put(&send_path(&room, "org.example.note", duration), json!({}))
            .await
            .expect_error(400, "M_INVALID_PARAM");
    }
    let path = room_path(&room, &format!("state/m.room.member/{}?{DURATION}=1000", segment(&anna.user_id)));
    anna.put(&path, json!({"membership": "leave"})).await.expect_error(400, "M_INVALID_PARAM");
    assert_eq!(anna.messages(&room).await.len(), before);
}

#[tokio::test]
async fn a_flood_uses_up_only_the_budget_of_its_sender() {
    let (_server, anna, beat, room) = two_members().await;
    let earlier = stick(&anna, &room).await;
    let flood = futures_util::future::join_all((0..8).map(|_| stick_large(&beat, &room))).await;
    assert_eq!(flood.iter().filter(|response| response.status == 200).count(), 3);
    let note = async || beat.put(&send_path(&room, CALL_MEMBER, HOUR_MS), json!({"member": "x"})).await;
    for _ in 0..20 {
        note().await;
    }
    let refusal = note().await.expect_error(429, "M_LIMIT_EXCEEDED");
    assert!(refusal["retry_after_ms"].as_u64().unwrap() > HOUR_MS / 2);
    beat.send_text(&room, "messages are not affected").await;
    let leave = json!({"slot_id": "m.call#ROOM", "msc4354_sticky_key": "a"});
    let leave = event_id(&beat.put(&send_path(&room, CALL_MEMBER, HOUR_MS), leave).await);
    let later = stick(&anna, &room).await;
    let received = initial(&anna, &room).await;
    assert!([earlier, leave, later].iter().all(|id| received.contains(id)));

    // More rooms do not multiply the budget, and large events do not all come at once.
    let mut accepted = 0;
    for _ in 0..7 {
        let other = create_room(&beat).await;
        accepted += usize::from(stick_large(&beat, &other).await.status == 200);
    }
    assert_eq!(accepted, 5);
    assert!(sync(&beat, &Value::Null).await.to_string().len() < 350_000);
}

#[tokio::test]
async fn edits_do_not_bypass_the_budget() {
    let (_server, anna, beat, room) = two_members().await;
    let sticky = stick(&anna, &room).await;
    let relation = json!({"rel_type": "m.replace", "event_id": sticky});
    let edit = json!({"m.new_content": {"text": "x".repeat(60_000)}, "m.relates_to": relation});
    anna.send(&room, "org.example.note", edit).await;
    let response = sync(&beat, &Value::Null).await;
    assert_eq!(sticky_ids(&response, &room), [sticky]);
    assert!(response.to_string().len() < 60_000);
}

#[tokio::test]
async fn many_arrive_in_several_responses_while_the_user_joins_rooms() {
    let (_server, anna, beat, known) = two_members().await;
    let rooms = [known, create_room(&anna).await, create_room(&anna).await];
    let mut sent = [Vec::new(), Vec::new(), vec![stick(&anna, &rooms[2]).await]];
    stick(&anna, &rooms[0]).await;
    for _ in 0..105 {
        sent[1].push(stick(&anna, &rooms[1]).await);
    }
    let before = sync(&beat, &Value::Null).await;
    beat.join(&rooms[1]).await;
    let first = sync(&beat, &before).await;
    assert_eq!(sticky_ids(&first, &rooms[1]).len(), 100);
    beat.join(&rooms[2]).await;
    sent[0].push(stick(&anna, &rooms[0]).await);
    let second = sync(&beat, &first).await;
    let third = sync(&beat, &second).await;
    for (room, sent) in rooms.iter().zip(sent) {
        assert_eq!([&first, &second, &third].map(|response| sticky_ids(response, room)).concat(), sent);
    }
}

#[tokio::test]
async fn they_can_be_delayed_and_survive_a_crash_and_a_rebuild() {
    let (mut server, anna, beat, room) = two_members().await;
    let path = room_path(&room, &format!("delayed_event/org.example.note/1?{DURATION}={HOUR_MS}"));
    anna.put(&path, json!({"delay_ms": 1, "content": {}})).await.expect_ok();
    let path = room_path(&room, "delayed_event/org.example.note/2");
    anna.put(&path, json!({"delay_ms": 1, "content": {}, DURATION: HOUR_MS})).await.expect_ok();
    wait_until_sticky(&beat, &room, 2).await;
    anna.redact(&room, &stick(&anna, &room).await).await;
    let before = initial(&beat, &room).await;

    // A lost phone still has to leave its call.
    let phone = server.login("anna").await;
    let path = format!("{}&org.matrix.msc4140.delay={HOUR_MS}", send_path(&room, CALL_MEMBER, HOUR_MS));
    let leave = phone.put(&path, json!({"msc4354_sticky_key": "a"})).await.expect_ok();
    let devices = json!({"devices": [phone.device_id], "auth": password_auth(&anna)});
    anna.post(&format!("{CLIENT}/delete_devices"), devices).await.expect_ok();

    server.kill();
    for command in ["check", "rebuild", "check"] {
        assert!(server.run(&["store", command]).status.success(), "{command}");
    }
    server.start_again().await;
    assert_eq!(initial(&beat, &room).await, before);
    let path = format!("/_matrix/client/v1/delayed_events/{}/send", leave["delay_id"].as_str().unwrap());
    server.post(&path, json!({})).await.expect_ok();
    assert_eq!(initial(&beat, &room).await.len(), 3);
}
