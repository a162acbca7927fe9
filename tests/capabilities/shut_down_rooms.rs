//! Administrators shut rooms down with the tools of Synapse.

use alphorn_tests::archive::{ARCHIVE_USER, Archive, command};
use alphorn_tests::{Response, Server, User, alerts::until, segment, user::room_path};
use http::Method;
use serde_json::{Value, json};

use crate::admin_api::{ADMIN, administrator};
use crate::purge_history::{SYNAPSE, check_store, log_contains};

pub(crate) async fn shut_down(user: &User, version: &str, room: &str, body: Value) -> Response {
    let path = format!("{SYNAPSE}/{version}/rooms/{}", segment(room));
    user.raw(Method::DELETE, &path, &[("content-type", "application/json")], body.to_string().into()).await
}

/// Waits until the shutdown of a room is complete, and returns its status.
pub(crate) async fn completes(root: &User, room: &str) -> Value {
    let path = format!("{SYNAPSE}/v2/rooms/delete_status/{}", segment(room));
    until("the shutdown is complete", async || root.get(&path).await.expect_ok()["status"] == "complete")
        .await;
    root.get(&path).await.expect_ok()
}

#[tokio::test]
async fn members_and_aliases_move_to_a_room_with_an_explanation() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let (alice, ben) = (server.register("alice").await, server.register("ben").await);
    let room = alice.create_room(json!({ "room_alias_name": "rumours", "invite": [ben.user_id] })).await;
    let body = json!({ "new_room_user_id": root.user_id, "message": "Read the rules.", "block": true, "purge": false });
    shut_down(&alice, "v1", &room, body.clone()).await.expect_error(403, "M_FORBIDDEN");
    let nobody = json!({ "new_room_user_id": "@nobody:test.localhost" });
    shut_down(&root, "v1", &room, nobody).await.expect_error(400, "M_INVALID_PARAM");
    alice.send_text(&room, "a rumour").await;

    let result = shut_down(&root, "v1", &room, body).await.expect_ok();
    let mut removed: Vec<String> = serde_json::from_value(result["kicked_users"].clone()).unwrap();
    removed.sort();
    assert_eq!(json!(removed), json!([alice.user_id, ben.user_id]));
    assert_eq!(result["local_aliases"], json!(["#rumours:test.localhost"]));
    let new_room = result["new_room_id"].as_str().unwrap();
    assert!(json!(alice.messages(new_room).await).to_string().contains("Read the rules."));
    let message = json!({ "msgtype": "m.text", "body": "why?" });
    alice.put(&room_path(new_room, "send/m.room.message/1"), message).await.expect_error(403, "M_FORBIDDEN");
    // Somebody who was only invited does not learn who the members were.
    ben.post(&room_path(new_room, "join"), json!({})).await.expect_error(403, "M_FORBIDDEN");
    alice.post(&room_path(&room, "join"), json!({})).await.expect_error(403, "M_FORBIDDEN");
    assert!(log_contains(&server, "a rumour"));
    let audit = root.get(&format!("{ADMIN}/audit?area=rooms")).await.expect_ok();
    assert_eq!(audit["entries"][0]["action"], "rooms.shut_down", "{audit}");
    assert_eq!(audit["entries"][0]["details"]["new_room"], new_room, "{audit}");
}

#[tokio::test]
async fn a_shutdown_continues_after_a_crash_and_purges_by_default() {
    let mut server = Server::start().await;
    let (root, alice) = (administrator(&server).await, server.register("alice").await);
    let room = alice.create_room(json!({ "preset": "public_chat" })).await;
    alice.send_text(&room, "a rumour").await;
    shut_down(&root, "v1", &room, json!({ "purge": false })).await.expect_ok();
    // Without `block`, people can come back.
    let details = root.get(&format!("{ADMIN}/rooms/{}", segment(&room))).await.expect_ok();
    assert_eq!(details["room"]["closed"], false);
    alice.join(&room).await;

    let started =
        shut_down(&root, "v2", &room, json!({ "new_room_user_id": root.user_id })).await.expect_ok();
    server.kill();
    server.start_again().await;
    let status = completes(&root, started["delete_id"].as_str().unwrap()).await;
    assert_eq!(status["shutdown_room"]["kicked_users"], json!([alice.user_id]));
    let joined = alice.get("/_matrix/client/v3/joined_rooms").await.expect_ok();
    assert_eq!(joined["joined_rooms"], json!([status["shutdown_room"]["new_room_id"]]));
    let path = format!("{SYNAPSE}/v2/rooms/{}/delete_status", segment(&room));
    assert_eq!(root.get(&path).await.expect_ok()["results"], json!([status]));
    alice.get(&path).await.expect_error(403, "M_FORBIDDEN");
    assert!(!log_contains(&server, "a rumour"));
    check_store(&mut server).await;
}

#[tokio::test]
async fn no_account_of_the_archive_can_be_the_creator_of_the_new_room() {
    let (server, archive) = (Server::start().await, Archive::ceremony());
    archive.install(&server).await;
    command(&server, &["archive", "add-supervisor"]).await;
    let root = administrator(&server).await;
    let room = root.create_room(json!({})).await;
    for creator in [ARCHIVE_USER, "@compliance:test.localhost"] {
        let body = json!({ "new_room_user_id": creator });
        shut_down(&root, "v1", &room, body).await.expect_error(403, "M_FORBIDDEN");
    }
    root.send_text(&room, "The room is still open.").await;
}
