//! Joining, inviting, knocking, leaving, kicking, banning and forgetting.

use alphorn_tests::user::room_path;
use alphorn_tests::{Server, http::segment};
use serde_json::{Value, json};

#[tokio::test]
async fn only_invited_users_can_join_a_private_room() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({ "preset": "private_chat" })).await;
    bob.post(&room_path(&room, "join"), json!({})).await.expect_error(403, "M_FORBIDDEN");
    alice.invite(&room, &bob.user_id).await;
    bob.join(&room).await;
    assert_eq!(alice.state(&room, "m.room.member", &bob.user_id).await["membership"], "join");
}

#[tokio::test]
async fn members_of_an_allowed_room_can_join_a_restricted_room() {
    let server = Server::start().await;
    let (alice, bob, eve) =
        (server.register("alice").await, server.register("bob").await, server.register("eve").await);
    let club = alice.create_room(json!({ "preset": "public_chat" })).await;
    bob.join(&club).await;
    let rules = json!({
        "join_rule": "restricted", "allow": [{ "type": "m.room_membership", "room_id": club }],
    });
    let state = json!([{ "type": "m.room.join_rules", "state_key": "", "content": rules }]);
    let room = alice.create_room(json!({ "initial_state": state })).await;
    eve.post(&room_path(&room, "join"), json!({})).await.expect_error(403, "M_FORBIDDEN");
    bob.join(&room).await;
    let member = alice.state(&room, "m.room.member", &bob.user_id).await;
    assert_eq!(member["join_authorised_via_users_server"], alice.user_id.as_str());
}

#[tokio::test]
async fn a_knocking_user_can_be_invited() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let state =
        json!([{ "type": "m.room.join_rules", "state_key": "", "content": { "join_rule": "knock" } }]);
    let room = alice.create_room(json!({ "initial_state": state })).await;
    let knock = format!("/_matrix/client/v3/knock/{}", segment(&room));
    bob.post(&knock, json!({ "reason": "please" })).await.expect_ok();
    let member = alice.state(&room, "m.room.member", &bob.user_id).await;
    assert_eq!((&member["membership"], &member["reason"]), (&json!("knock"), &json!("please")));
    alice.invite(&room, &bob.user_id).await;
    bob.join(&room).await;
    bob.post(&knock, json!({})).await.expect_error(403, "M_FORBIDDEN");
}

#[tokio::test]
async fn banned_users_cannot_join_until_they_are_unbanned() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({ "preset": "public_chat" })).await;
    bob.join(&room).await;
    let target = json!({ "user_id": bob.user_id, "reason": "noise" });
    bob.post(&room_path(&room, "ban"), json!({ "user_id": alice.user_id }))
        .await
        .expect_error(403, "M_FORBIDDEN");
    alice.post(&room_path(&room, "kick"), target.clone()).await.expect_ok();
    bob.join(&room).await;
    alice.post(&room_path(&room, "ban"), target.clone()).await.expect_ok();
    bob.post(&room_path(&room, "join"), json!({})).await.expect_error(403, "M_FORBIDDEN");
    alice.post(&room_path(&room, "invite"), target.clone()).await.expect_error(403, "M_FORBIDDEN");
    alice.post(&room_path(&room, "unban"), target.clone()).await.expect_ok();
    alice.post(&room_path(&room, "unban"), target).await.expect_error(403, "M_BAD_STATE");
    bob.join(&room).await;
    alice.post(&room_path(&room, "kick"), json!({ "user_id": 5 })).await.expect_error(400, "M_BAD_JSON");
    alice.post(&room_path(&room, "kick"), json!({})).await.expect_error(400, "M_MISSING_PARAM");
    alice
        .post(&room_path(&room, "kick"), json!({ "user_id": "bob" }))
        .await
        .expect_error(400, "M_INVALID_PARAM");
}

#[tokio::test]
async fn former_members_can_read_earlier_messages_until_they_forget_the_room() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({ "preset": "public_chat", "name": "before" })).await;
    bob.join(&room).await;
    alice.send_text(&room, "seen").await;
    bob.post(&room_path(&room, "forget"), json!({})).await.expect_error(400, "M_UNKNOWN");
    bob.leave(&room).await;
    alice.send_state(&room, "m.room.name", "", json!({ "name": "after" })).await;
    alice.send_text(&room, "unseen").await;

    assert_eq!(bob.state(&room, "m.room.name", "").await["name"], "before");
    let bodies: Vec<_> =
        bob.messages(&room).await.iter().map(|event| event["content"]["body"].clone()).collect();
    assert!(bodies.contains(&json!("seen")) && !bodies.contains(&json!("unseen")), "{bodies:?}");
    bob.get(&room_path(&room, "joined_members")).await.expect_error(403, "M_FORBIDDEN");

    bob.post(&room_path(&room, "forget"), json!({})).await.expect_ok();
    bob.get(&room_path(&room, "messages?dir=b")).await.expect_error(403, "M_FORBIDDEN");
    bob.join(&room).await;
    assert_eq!(bob.state(&room, "m.room.name", "").await["name"], "after");
}

#[tokio::test]
async fn returning_members_receive_new_state_but_not_hidden_messages() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let bob = server.register("bob").await;
    let carol = server.register("carol").await;
    let room = alice.create_room(json!({"preset": "public_chat"})).await;
    bob.join(&room).await;
    alice.send_state(&room, "m.room.history_visibility", "", json!({"history_visibility": "joined"})).await;
    let since = bob.sync(None).await["next_batch"].as_str().unwrap().to_owned();
    bob.leave(&room).await;
    carol.join(&room).await;
    alice.send_state(&room, "m.room.topic", "", json!({"topic": "passing"})).await;
    let topic = alice.send_state(&room, "m.room.topic", "", json!({"topic": "lasting"})).await;
    let secret = alice.send_text(&room, "while bob was away").await;
    bob.join(&room).await;
    for since in [None, Some(since.as_str())] {
        let joined = bob.sync(since).await["rooms"]["join"][&room].clone();
        let state = joined["state"]["events"].as_array().unwrap().iter();
        let events: Vec<_> = state.chain(joined["timeline"]["events"].as_array().unwrap()).collect();
        let last = |kind: &str, key: &str| {
            events.iter().rfind(|event| event["type"] == kind && event["state_key"] == key).unwrap()["content"]
                .clone()
        };
        assert_eq!(last("m.room.member", &carol.user_id)["membership"], "join");
        assert_eq!(last("m.room.topic", "")["topic"], "lasting");
        assert!(events.iter().any(|event| event["event_id"] == topic));
        assert!(!events.iter().any(|event| event["event_id"] == secret));
        assert!(!events.iter().any(|event| event["content"]["topic"] == "passing"));
    }
}

#[tokio::test]
async fn unknown_rooms_cannot_be_joined() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = "!nowhere:test.localhost";
    alice.post(&room_path(room, "join"), json!({})).await.expect_error(404, "M_NOT_FOUND");
    alice
        .post("/_matrix/client/v3/join/%23no:test.localhost", json!({}))
        .await
        .expect_error(404, "M_NOT_FOUND");
    alice.post("/_matrix/client/v3/join/rubbish", json!({})).await.expect_error(400, "M_INVALID_PARAM");
    alice.post(&room_path("rubbish", "join"), json!({})).await.expect_error(400, "M_INVALID_PARAM");
}

/// Returns a user's membership according to any part of a room in a sync response.
fn membership_in(room: &Value, user: &str) -> Option<String> {
    let lists = ["state", "state_after", "timeline"].map(|part| &room[part]["events"]);
    let sliding = [&room["required_state"], &room["timeline"]];
    let events = lists.into_iter().chain(sliding).filter_map(Value::as_array).flatten();
    let mut members = events.filter(|event| event["type"] == "m.room.member" && event["state_key"] == user);
    let last = members.next_back()?;
    last["content"]["membership"].as_str().map(str::to_owned)
}

#[tokio::test]
async fn returning_members_receive_all_changed_memberships() {
    let server = Server::start().await;
    let (alice, bob, carol) =
        (server.register("alice").await, server.register("bob").await, server.register("carol").await);
    let filter = json!({ "room": { "state": { "lazy_load_members": true }, "timeline": { "limit": 3 } } });
    let query = format!("timeout=0&filter={}", segment(&filter.to_string()));
    let list =
        json!({ "ranges": [[0, 9]], "timeline_limit": 3, "required_state": [["m.room.member", "$LAZY"]] });
    let lists = json!({ "lists": { "all": list } });
    let sliding_sync = async |pos: &str| {
        let path = format!("/_matrix/client/unstable/org.matrix.simplified_msc3575/sync?timeout=0{pos}");
        carol.post(&path, lists.clone()).await.expect_ok()
    };
    let token = |response: &Value, key: &str| response[key].as_str().unwrap().to_owned();
    let pos = |response: &Value| format!("&pos={}", segment(response["pos"].as_str().unwrap()));
    for (extra, syncs_while_away) in [("", true), ("&use_state_after=true", false)] {
        let query = format!("{query}{extra}");
        let room = alice.create_room(json!({ "preset": "public_chat" })).await;
        bob.join(&room).await;
        carol.join(&room).await;
        bob.leave(&room).await;
        let mut since = token(&carol.sync_with(None, &query).await, "next_batch");
        let mut sliding = sliding_sync("").await;
        carol.leave(&room).await;
        if syncs_while_away {
            since = token(&carol.sync_with(Some(&since), &query).await, "next_batch");
            sliding = sliding_sync(&pos(&sliding)).await;
        }
        bob.join(&room).await;
        for number in 0..5 {
            alice.send_text(&room, &number.to_string()).await;
        }
        if syncs_while_away {
            since = token(&carol.sync_with(Some(&since), &query).await, "next_batch");
            sliding = sliding_sync(&pos(&sliding)).await;
        }
        carol.join(&room).await;
        let classic = carol.sync_with(Some(&since), &query).await["rooms"]["join"][&room].clone();
        assert_eq!(membership_in(&classic, &bob.user_id).as_deref(), Some("join"), "{classic}");
        let joined = sliding_sync(&pos(&sliding)).await["rooms"][&room].clone();
        assert_eq!(membership_in(&joined, &bob.user_id).as_deref(), Some("join"), "{joined}");
    }
}

#[tokio::test]
async fn other_devices_learn_that_a_room_was_forgotten() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let invite = alice.create_room(json!({ "invite": [bob.user_id] })).await;
    let joined = alice.create_room(json!({ "preset": "public_chat" })).await;
    bob.join(&joined).await;
    let since = bob.sync(None).await["next_batch"].as_str().unwrap().to_owned();
    for room in [&invite, &joined] {
        bob.leave(room).await;
        bob.post(&room_path(room, "forget"), json!({})).await.expect_ok();
    }
    alice.send_text(&joined, "not for bob").await;
    let sync = bob.sync(Some(&since)).await;
    for room in [&invite, &joined] {
        let left = &sync["rooms"]["leave"][room];
        assert_eq!(membership_in(left, &bob.user_id).as_deref(), Some("leave"), "{sync}");
        assert_eq!(left["timeline"]["events"].as_array().map(Vec::len), Some(1));
    }
    let next = bob.sync(sync["next_batch"].as_str()).await;
    assert!(next["rooms"]["leave"].is_null(), "{next}");
    assert!(bob.sync_with(None, "full_state=true&timeout=0").await["rooms"]["leave"].is_null());
}

#[tokio::test]
async fn left_rooms_are_returned_once_unless_the_filter_requests_them() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let joined = alice.create_room(json!({ "preset": "public_chat" })).await;
    let declined = alice.create_room(json!({ "invite": [bob.user_id] })).await;
    bob.join(&joined).await;
    let since = bob.sync(None).await["next_batch"].as_str().unwrap().to_owned();
    bob.leave(&joined).await;
    bob.leave(&declined).await;
    let sync = bob.sync_with(Some(&since), "timeout=0&use_state_after=true").await;
    for room in [&joined, &declined] {
        let left = &sync["rooms"]["leave"][room];
        assert!(left.get("state").is_none(), "{left}");
        assert_eq!(left["state_after"]["events"][0]["content"]["membership"], "leave", "{left}");
    }
    let next = sync["next_batch"].as_str();
    assert!(bob.sync_with(next, "full_state=true").await["rooms"]["leave"].is_null());
    let filter = segment(r#"{"room":{"include_leave":true}}"#);
    let requested = bob.sync_with(next, &format!("full_state=true&filter={filter}")).await;
    assert!(requested["rooms"]["leave"].get(&joined).is_some(), "{requested}");
}

/// Clients call a room without a name after its heroes, whose names are in their membership events.
#[tokio::test]
async fn memberships_of_heroes_are_returned_even_if_members_are_loaded_lazily() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({ "preset": "private_chat", "invite": [bob.user_id] })).await;
    bob.join(&room).await;
    for number in 0..3 {
        alice.send_text(&room, &number.to_string()).await;
    }
    for query in ["", "&use_state_after=true"] {
        let filter =
            json!({ "room": { "state": { "lazy_load_members": true }, "timeline": { "limit": 2 } } });
        let query = format!("timeout=0&filter={}{query}", segment(&filter.to_string()));
        let sync = alice.sync_with(None, &query).await["rooms"]["join"][&room].clone();
        assert_eq!(sync["summary"]["m.heroes"], json!([bob.user_id]));
        assert_eq!(membership_in(&sync, &bob.user_id).as_deref(), Some("join"), "{sync}");
    }
}

#[tokio::test]
async fn nobody_meets_conditions_of_a_restricted_room_that_are_malformed() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({})).await;
    for allow in [json!("all"), json!(["all", 5, null])] {
        let rules = json!({ "join_rule": "restricted", "allow": allow });
        alice.send_state(&room, "m.room.join_rules", "", rules).await;
        bob.post(&room_path(&room, "join"), json!({})).await.expect_error(403, "M_FORBIDDEN");
    }
    alice.invite(&room, &bob.user_id).await;
    bob.join(&room).await;
}

#[tokio::test]
async fn a_join_is_answered_before_sync_returns_the_room() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let waiting = bob.with_client(bob.client().separate());
    let mut since = bob.sync(None).await["next_batch"].as_str().unwrap().to_owned();
    for _ in 0..10 {
        let room = alice.create_room(json!({ "preset": "public_chat" })).await;
        let sync = waiting.sync_until(Some(&since), |sync| sync["rooms"]["join"].get(&room).map(drop));
        let mut socket = std::net::TcpStream::connect(server.address()).unwrap();
        let request = format!(
            "POST /_matrix/client/v3/join/{} HTTP/1.1\r\nHost: test\r\nAuthorization: Bearer {}\r\nContent-Length: 2\r\n\r\n{{}}",
            segment(&room),
            bob.access_token
        );
        let join = async {
            tokio::time::sleep(std::time::Duration::from_millis(30)).await;
            std::io::Write::write_all(&mut socket, request.as_bytes()).unwrap();
        };
        let ((_, next), ()) = tokio::join!(sync, join);

        // The socket shows what has arrived, however late this thread runs.
        socket.set_nonblocking(true).unwrap();
        let mut status = [0; 12];
        assert!(socket.peek(&mut status).is_ok(), "the sync returned before the join");
        assert_eq!(&status, b"HTTP/1.1 200");
        since = next;
    }
}
