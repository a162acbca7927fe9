//! What a server in a room must not receive.

use alphorn_tests::{segment, sites::Sites, user::room_path};
use serde_json::json;

use super::rooms::join_via;

#[tokio::test]
async fn a_policy_server_that_the_residency_excludes_is_not_asked() {
    let sites = Sites::builder(2).labels(0, &["ch"]).start().await;
    let anna = sites[0].register("anna").await;
    let room = anna.create_room(json!({"preset": "public_chat"})).await;
    join_via(&sites[1].register("ben").await, "join", &room, 0).await.expect_ok();
    anna.put(&room_path(&room, "state/io.alphorn.residency/"), json!({"labels": ["ch"]})).await.expect_ok();
    let policy = room_path(&room, "state/m.room.policy/");
    anna.put(&policy, json!({"via": Sites::name(1), "public_keys": {"ed25519": "A".repeat(43)}}))
        .await
        .expect_ok();

    let message = json!({"msgtype": "m.text", "body": "diagnosis"});
    let refusal = anna.put(&room_path(&room, "send/m.room.message/1"), message).await.expect_status(403);
    assert!(refusal.to_string().contains("excludes its policy server"), "{refusal}");
    anna.put(&policy, json!({})).await.expect_ok();
    anna.send_text(&room, "diagnosis").await;
}

#[tokio::test]
async fn earlier_state_follows_the_history_visibility() {
    let sites = Sites::start(2).await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    for (visibility, is_visible) in [("shared", true), ("joined", false)] {
        let room = anna.create_room(json!({"preset": "public_chat"})).await;
        let set = async |kind: &str, content| {
            anna.put(&room_path(&room, &format!("state/{kind}/")), content).await.expect_ok()
        };
        set("m.room.history_visibility", json!({"history_visibility": visibility})).await;
        set("m.room.topic", json!({"topic": "the merger"})).await;
        let next = set("m.room.topic", json!({"topic": "lunch"})).await;
        join_via(&ben, "join", &room, 0).await.expect_ok();

        let at = segment(next["event_id"].as_str().unwrap());
        let path = format!("/_matrix/federation/v1/state/{}?event_id={at}", segment(&room));
        let state = sites.peer_named(0, &Sites::name(1)).get(&path).await.expect_ok().to_string();
        assert_eq!(state.contains("the merger"), is_visible, "{state}");
    }
}
