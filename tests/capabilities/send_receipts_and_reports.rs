//! Receipts, read markers, typing notifications and reports.

use alphorn_tests::user::room_path;
use alphorn_tests::{Server, User, http::segment};
use serde_json::{Value, json};

#[tokio::test]
async fn read_receipts_reach_other_members_and_never_move_back() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({ "preset": "public_chat" })).await;
    bob.join(&room).await;
    let first = alice.send_text(&room, "1").await;
    let second = alice.send_text(&room, "2").await;
    let path = |receipt_type: &str, event: &str| {
        room_path(&room, &format!("receipt/{receipt_type}/{}", segment(event)))
    };
    bob.post(&path("m.read", &second), json!({})).await.expect_ok();
    bob.post(&path("m.read", &first), json!({})).await.expect_ok();
    let (user, _) = (bob.user_id.clone(), ());
    let (at_second, _) = alice
        .sync_until(None, |sync| {
            let events = sync["rooms"]["join"][&room]["ephemeral"]["events"].as_array()?.clone();
            let receipt = events.into_iter().find(|event| event["type"] == "m.receipt")?;
            Some(receipt["content"][&second]["m.read"][&user]["ts"].is_u64())
        })
        .await;
    assert!(at_second);
    bob.post(&path("m.made.up", &first), json!({})).await.expect_error(400, "M_INVALID_PARAM");
    bob.post(&path("m.read", "$nothing"), json!({})).await.expect_error(404, "M_NOT_FOUND");
    bob.post(&path("m.read", &first), json!({ "thread_id": "" })).await.expect_error(400, "M_INVALID_PARAM");
    bob.post(&path("m.read", &first), json!({ "thread_id": "$x" }))
        .await
        .expect_error(400, "M_INVALID_PARAM");
    let marker = json!({ "thread_id": "main" });
    bob.post(&path("m.fully_read", &first), marker).await.expect_error(400, "M_INVALID_PARAM");
}

#[tokio::test]
async fn private_receipts_and_read_markers_are_not_sent_to_others() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({ "preset": "public_chat" })).await;
    bob.join(&room).await;
    let sent = alice.send_text(&room, "1").await;
    let markers = json!({ "m.fully_read": sent, "m.read.private": sent });
    bob.post(&room_path(&room, "read_markers"), markers).await.expect_ok();
    let own = bob.sync(None).await["rooms"]["join"][&room].to_string();
    assert!(own.contains("m.read.private") && own.contains("m.fully_read"), "{own}");
    let others = alice.sync(None).await["rooms"]["join"][&room].to_string();
    assert!(!others.contains("m.read.private") && !others.contains("m.fully_read"), "{others}");
}

#[tokio::test]
async fn a_receipt_carries_markers_and_does_not_fail_with_them() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    let sent = alice.send_text(&room, "1").await;

    let markers = json!({ "m.fully_read": sent, "m.read.private": "$deleted" });
    let body = json!({ "thread_id": "main", "io.alphorn.markers": markers });
    alice.post(&room_path(&room, &format!("receipt/m.read/{}", segment(&sent))), body).await.expect_ok();

    let own = &alice.sync(None).await["rooms"]["join"][&room];
    assert_eq!(own["account_data"]["events"][0]["content"]["event_id"], sent);
    let receipts = &own["ephemeral"]["events"][0]["content"][&sent];
    assert_eq!(receipts["m.read"][&alice.user_id]["thread_id"], "main");
    assert!(receipts.get("m.read.private").is_none(), "{receipts}");
}

#[tokio::test]
async fn a_new_device_receives_its_own_receipt_however_many_are_newer() {
    /// With two kinds each, their receipts are more than a first sync contains.
    const THREADS: usize = 251;

    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({ "preset": "public_chat" })).await;
    bob.join(&room).await;
    let path = |kind: &str, event: &str| room_path(&room, &format!("receipt/{kind}/{}", segment(event)));

    let evening = alice.send_text(&room, "Good night").await;
    bob.post(&path("m.read", &evening), json!({})).await.expect_ok();
    for _ in 0..THREADS {
        let root = alice.send_text(&room, "Who checks the trolley?").await;
        for kind in ["m.read", "m.read.private"] {
            alice.post(&path(kind, &root), json!({ "thread_id": root })).await.expect_ok();
        }
    }

    let events = bob.sync(None).await["rooms"]["join"][&room]["ephemeral"]["events"].clone();
    assert!(events[0]["content"][&evening]["m.read"][&bob.user_id]["ts"].is_u64());
}

/// The format has one receipt of a user for each event.
#[tokio::test]
async fn unthreaded_receipts_take_precedence_over_those_for_threads() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    for bodies in [[json!({}), json!({ "thread_id": "main" })], [json!({ "thread_id": "main" }), json!({})]] {
        let event = alice.send_text(&room, "1").await;
        for body in bodies {
            alice
                .post(&room_path(&room, &format!("receipt/m.read/{}", segment(&event))), body)
                .await
                .expect_ok();
        }
        let sync = alice.sync(None).await["rooms"]["join"][&room]["ephemeral"]["events"].clone();
        let receipt = &sync[0]["content"][&event]["m.read"][&alice.user_id];
        assert!(receipt["ts"].is_u64() && receipt.get("thread_id").is_none(), "{sync}");
    }
}

#[tokio::test]
async fn only_members_can_send_typing_notifications_and_only_their_own() {
    let server = Server::start().await;
    let (alice, eve) = (server.register("alice").await, server.register("eve").await);
    let room = alice.create_room(json!({})).await;
    let path = |user: &str| room_path(&room, &format!("typing/{}", segment(user)));
    let body = json!({ "typing": true, "timeout": 5000 });
    alice.put(&path(&alice.user_id), body.clone()).await.expect_ok();
    eve.put(&path(&eve.user_id), body.clone()).await.expect_error(403, "M_FORBIDDEN");
    eve.put(&path(&alice.user_id), body).await.expect_error(403, "M_FORBIDDEN");
    alice.put(&path(&alice.user_id), json!({ "typing": "yes" })).await.expect_error(400, "M_BAD_JSON");
}

#[tokio::test]
async fn only_users_who_can_see_an_event_can_report_it() {
    let server = Server::start().await;
    let (alice, eve) = (server.register("alice").await, server.register("eve").await);
    let room = alice.create_room(json!({})).await;
    let sent = alice.send_text(&room, "bad").await;
    let path = room_path(&room, &format!("report/{}", segment(&sent)));
    alice.post(&path, json!({ "reason": "bad", "score": -100 })).await.expect_ok();
    alice.post(&path, json!({ "score": 1 })).await.expect_error(400, "M_BAD_JSON");
    eve.post(&path, json!({})).await.expect_error(404, "M_NOT_FOUND");
    eve.post(&room_path(&room, "report"), json!({ "reason": "spam" })).await.expect_ok();
    eve.post(&room_path(&room, "report"), json!({})).await.expect_error(400, "M_MISSING_PARAM");
    let user = |id: &str| format!("/_matrix/client/v3/users/{}/report", segment(id));
    eve.post(&user(&alice.user_id), json!({ "reason": "rude" })).await.expect_ok();
    eve.post(&user("@nobody:test.localhost"), json!({ "reason": "x" }))
        .await
        .expect_error(404, "M_NOT_FOUND");
}

/// Returns the unread counts of a room: outside of threads, and by thread.
async fn unread(user: &User, room: &str) -> (Value, Value) {
    let filter = r#"{"room":{"timeline":{"unread_thread_notifications":true}}}"#;
    let path = format!("/_matrix/client/v3/sync?filter={}", segment(filter));
    let response = user.get(&path).await.expect_ok();
    let room = &response["rooms"]["join"][room];
    let threads = room["unread_thread_notifications"].as_object().cloned().unwrap_or_default();
    let threads = threads.into_iter().map(|(root, counts)| (root, counts["notification_count"].clone()));
    (room["unread_notifications"]["notification_count"].clone(), threads.collect())
}

#[tokio::test]
async fn sending_a_message_marks_earlier_ones_as_read() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let bob = server.register("bob").await;
    let room = alice.create_room(json!({"preset": "private_chat", "invite": [bob.user_id]})).await;
    bob.join(&room).await;
    let root = alice.send_text(&room, "root").await;
    let in_thread = |text: &str| json!({"msgtype": "m.text", "body": text, "m.relates_to": {"rel_type": "m.thread", "event_id": root}});
    let reply = alice.send(&room, "m.room.message", in_thread("reply")).await;
    assert_eq!(unread(&bob, &room).await, (json!(1), json!({&root: 1})));
    // Reactions and profile changes do not mark messages as read.
    let reaction = json!({"m.relates_to": {"rel_type": "m.annotation", "event_id": reply, "key": "x"}});
    bob.send(&room, "m.reaction", reaction).await;
    bob.put("/_matrix/client/v3/profile/@bob:test.localhost/displayname", json!({"displayname": "Bobby"}))
        .await
        .expect_ok();
    assert_eq!(unread(&bob, &room).await, (json!(1), json!({&root: 1})));

    bob.send_text(&room, "I am here").await;
    assert_eq!(unread(&bob, &room).await, (json!(0), json!({&root: 1})), "threads are counted separately");
    alice.send_text(&room, "good").await;
    alice.send(&room, "m.room.message", in_thread("more")).await;
    assert_eq!(unread(&bob, &room).await, (json!(1), json!({&root: 2})));
    bob.send(&room, "m.room.message", in_thread("answer")).await;
    assert_eq!(unread(&bob, &room).await, (json!(1), json!({})));
    let listed = bob.get("/_matrix/client/v3/notifications").await.expect_ok();
    let read: Vec<&Value> = listed["notifications"]
        .as_array()
        .unwrap()
        .iter()
        .map(|notification| &notification["read"])
        .collect();
    assert_eq!(read, [true, false, true, true], "newest first: more, good, reply, root");
}

#[tokio::test]
async fn threaded_receipts_must_match_the_thread_of_the_event() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    let related = async |event_type: &str, rel_type: &str, to: &str| {
        let relation = json!({ "rel_type": rel_type, "event_id": to, "key": "x" });
        let content = json!({ "msgtype": "m.text", "body": "x", "m.relates_to": relation });
        alice.send(&room, event_type, content).await
    };
    let root = alice.send_text(&room, "root").await;
    let reply = related("m.room.message", "m.thread", &root).await;
    let to_root = related("m.reaction", "m.annotation", &root).await;
    let to_reply = related("m.reaction", "m.annotation", &reply).await;
    let other = alice.send_text(&room, "other").await;
    for (event, thread, accepted) in [
        (&root, "main", true),
        (&root, root.as_str(), true),
        (&to_root, "main", true),
        (&to_root, root.as_str(), true),
        (&reply, root.as_str(), true),
        (&reply, "main", false),
        (&to_reply, root.as_str(), true),
        (&to_reply, "main", false),
        (&other, root.as_str(), false),
        (&other, "main", true),
    ] {
        let path = room_path(&room, &format!("receipt/m.read/{}", segment(event)));
        let response = alice.post(&path, json!({ "thread_id": thread })).await;
        if accepted {
            response.expect_ok()
        } else {
            response.expect_error(400, "M_INVALID_PARAM")
        };
    }
}

#[tokio::test]
async fn counts_follow_receipts_of_the_main_timeline_and_keep_unread_threads() {
    let server = Server::start().await;
    let (anna, ben) = (server.register("anna").await, server.register("ben").await);
    let room = anna.create_room(json!({ "invite": [ben.user_id] })).await;
    ben.join(&room).await;
    let count = async || {
        ben.sync(None).await["rooms"]["join"][&room]["unread_notifications"]["notification_count"].take()
    };
    for in_threads in 0..2 {
        let events = [anna.send_text(&room, "1").await, anna.send_text(&room, "2").await];
        assert_eq!(count().await, 2 + in_threads);
        for (event, left) in events.iter().zip([1, 0]) {
            let path = room_path(&room, &format!("receipt/m.read/{}", segment(event)));
            ben.post(&path, json!({ "thread_id": "main" })).await.expect_ok();
            assert_eq!(count().await, left + in_threads);
        }
        let relation = json!({ "rel_type": "m.thread", "event_id": events[0] });
        anna.send(
            &room,
            "m.room.message",
            json!({ "msgtype": "m.text", "body": "3", "m.relates_to": relation }),
        )
        .await;
    }
}
