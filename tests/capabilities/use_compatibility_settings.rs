//! Administrators turn on behaviour that is not in the current specification.

use alphorn_tests::Server;
use alphorn_tests::user::room_path;
use serde_json::json;

const VISIBILITY: &str = "m.room.history_visibility";

#[tokio::test]
async fn a_device_peeks_only_at_what_everybody_can_read() {
    let server = Server::builder().config("[compatibility]\npeeking = true").start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({})).await;
    let peek = format!("/_matrix/client/v3/peek/{room}");
    alice.send_text(&room, "secret before").await;
    bob.post(&peek, json!({})).await.expect_error(403, "M_FORBIDDEN");
    let set =
        async |value| alice.send_state(&room, VISIBILITY, "", json!({ "history_visibility": value })).await;
    set("world_readable").await;
    bob.post(&peek, json!({})).await.expect_ok();
    alice.send_text(&room, "public").await;
    let first = bob.sync(None).await;
    let text = first["rooms"]["peek"][&room].to_string();
    assert!(text.contains("public") && !text.contains("secret"), "{text}");
    assert_eq!(text.matches("\"type\":\"m.room.create\"").count(), 1, "{text}");
    assert!(server.login("bob").await.sync(None).await["rooms"]["peek"].is_null());
    set("shared").await;
    alice.send_text(&room, "secret after").await;
    assert!(bob.sync(first["next_batch"].as_str()).await["rooms"]["peek"].is_null());
    set("world_readable").await;
    let text = bob.sync(first["next_batch"].as_str()).await["rooms"]["peek"][&room].to_string();
    assert!(text.contains("world_readable") && !text.contains("secret"), "{text}");
    bob.post(&room_path(&room, "unpeek"), json!({})).await.expect_ok();
    assert!(bob.sync(None).await["rooms"]["peek"].is_null());
}

#[tokio::test]
async fn a_message_destructs_at_its_time() {
    let server = Server::builder().config("[compatibility]\nself_destructing_messages = true").start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    for (body, time) in [("later", 1_u64 << 50), ("now", 1)] {
        let content = json!({ "msgtype": "m.text", "body": body, "org.matrix.self_destruct_after": time });
        alice.send(&room, "m.room.message", content).await;
    }
    alice.sync_until(None, |sync| sync.to_string().contains("\"redacts\"").then_some(())).await;
    let messages = alice.messages(&room).await;
    assert_eq!(
        messages.iter().filter_map(|event| event["content"]["body"].as_str()).collect::<Vec<_>>(),
        ["later"]
    );
}

#[tokio::test]
async fn names_in_messages_of_older_clients_notify() {
    for (is_enabled, highlights) in [(false, 0), (true, 1)] {
        let config = format!("[compatibility]\nlegacy_mentions = {is_enabled}");
        let server = Server::builder().config(&config).start().await;
        let (alice, bob) = (server.register("alice").await, server.register("bob").await);
        let room = alice.create_room(json!({ "preset": "public_chat" })).await;
        bob.join(&room).await;
        alice.send(&room, "m.room.message", json!({ "msgtype": "m.text", "body": "hello bob" })).await;
        alice
            .send(&room, "m.room.message", json!({ "msgtype": "m.text", "body": "bob", "m.mentions": {} }))
            .await;
        let sync = bob.sync(None).await;
        assert_eq!(sync["rooms"]["join"][&room]["unread_notifications"]["highlight_count"], highlights);
        let rules = bob.get("/_matrix/client/v3/pushrules/").await.expect_ok();
        assert_eq!(rules.to_string().contains("contains_user_name"), is_enabled);
    }
}

#[tokio::test]
async fn the_start_of_a_room_has_the_tokens_of_synapse() {
    for is_enabled in [false, true] {
        let config = format!("[compatibility]\nsynapse_pagination = {is_enabled}");
        let server = Server::builder().config(&config).start().await;
        let alice = server.register("alice").await;
        let room = alice.create_room(json!({})).await;
        let sync = alice.sync(None).await;
        let from = sync["rooms"]["join"][&room]["timeline"]["prev_batch"].as_str().unwrap();
        let page = alice.get(&room_path(&room, &format!("messages?dir=b&from={from}"))).await.expect_ok();
        assert_eq!(page["chunk"].to_string().contains("m.room.create"), is_enabled, "{page}");
        assert_eq!(page["end"].is_string(), is_enabled, "{page}");
    }
}

#[tokio::test]
async fn a_rule_marks_messages_as_unread_without_a_notification() {
    for is_enabled in [false, true] {
        let config = format!("[compatibility]\nmark_unread = {is_enabled}");
        let server = Server::builder().config(&config).start().await;
        let (alice, bob) = (server.register("alice").await, server.register("bob").await);
        let room = alice.create_room(json!({ "preset": "public_chat" })).await;
        bob.join(&room).await;
        let rule = json!({ "pattern": "quiet", "actions": ["org.matrix.msc2625.mark_unread"] });
        let response = bob.put("/_matrix/client/v3/pushrules/global/content/quiet", rule).await;
        response.expect_status(if is_enabled { 200 } else { 400 });
        alice.send_text(&room, "quiet").await;
        alice.send_text(&room, "loud").await;
        let expected = match is_enabled {
            true => {
                json!({ "highlight_count": 0, "notification_count": 1, "org.matrix.msc2625.unread_count": 2 })
            }
            false => json!({ "highlight_count": 0, "notification_count": 2 }),
        };
        assert_eq!(bob.sync(None).await["rooms"]["join"][&room]["unread_notifications"], expected);
    }
}

#[tokio::test]
async fn a_member_who_joins_again_gets_the_room_in_the_next_sync() {
    for is_enabled in [false, true] {
        let config = format!("[compatibility]\nrepeated_joins = {is_enabled}");
        let server = Server::builder().config(&config).start().await;
        let alice = server.register("alice").await;
        let room = alice.create_room(json!({})).await;
        let first = alice.sync(None).await;
        alice.join(&room).await;
        let next = alice.sync(first["next_batch"].as_str()).await;
        assert_eq!(next["rooms"]["join"][&room].is_object(), is_enabled, "{next}");
    }
}

#[tokio::test]
async fn the_event_stream_continues_once_after_the_last_sync() {
    for is_enabled in [false, true] {
        let config = format!("[compatibility]\nevents_follow_sync = {is_enabled}");
        let server = Server::builder().config(&config).start().await;
        let alice = server.register("alice").await;
        let room = alice.create_room(json!({})).await;
        alice.send_text(&room, "before the sync").await;
        alice.sync(None).await;
        alice.send_text(&room, "after the sync").await;
        for is_expected in [is_enabled, false] {
            let events = alice.get("/_matrix/client/v3/events").await.expect_ok().to_string();
            assert_eq!(events.contains("after the sync"), is_expected, "{events}");
            assert!(!events.contains("before the sync"), "{events}");
        }
    }
}
