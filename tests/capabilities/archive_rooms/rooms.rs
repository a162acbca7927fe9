//! The archive is a visible member of archived rooms, and nobody can remove it or act in its name.

use alphorn_tests::{
    User,
    archive::{ARCHIVE_USER, ARCHIVED_CLASS, command},
    segment,
    user::room_path,
};
use serde_json::{Value, json};

use super::{API, Bank, eventually};
use crate::admin_api::{ADMIN, administrator};

const COMPLIANCE: &str = "/_alphorn/v1/compliance";

async fn wait_for_membership(user: &User, room: &str, membership: &str) {
    let what = || format!("the archive's membership {membership} in {room}");
    eventually(what, async || {
        let found = user.get(&room_path(room, &format!("state/m.room.member/{ARCHIVE_USER}"))).await.json();
        if found["membership"] == membership { Ok(()) } else { Err(found) }
    })
    .await;
}

/// Checks what every client needs to show the archive.
async fn expect_archived(user: &User, room: &str) -> Vec<Value> {
    assert_eq!(user.state(room, "m.room.member", ARCHIVE_USER).await["membership"], "join");
    assert_eq!(
        user.state(room, "io.element.functional_members", "").await["service_members"],
        json!([ARCHIVE_USER])
    );
    let mut notices = user.messages(room).await;
    notices.retain(|event| event["sender"] == ARCHIVE_USER && event["type"] == "m.room.message");
    assert_eq!(notices.len(), 1, "{notices:?}");
    assert!(notices[0]["content"]["body"].as_str().unwrap().contains("3 officers"));
    notices
}

#[tokio::test]
async fn nobody_removes_the_archive_or_acts_in_its_name() {
    let bank = Bank::open().await;
    let (anna, room) = (&bank.anna.user, &bank.room);
    let notices = expect_archived(anna, room).await;
    for action in ["kick", "ban"] {
        anna.post(&room_path(room, action), json!({ "user_id": ARCHIVE_USER }))
            .await
            .expect_error(403, "M_FORBIDDEN");
    }
    let member = room_path(room, &format!("state/m.room.member/{ARCHIVE_USER}"));
    anna.put(&member, json!({ "membership": "leave" })).await.expect_error(403, "M_FORBIDDEN");
    let redact = format!("redact/{}/1", segment(notices[0]["event_id"].as_str().unwrap()));
    anna.put(&room_path(room, &redact), json!({})).await.expect_error(403, "M_FORBIDDEN");
    anna.send_state(room, "io.element.functional_members", "", json!({ "service_members": [] })).await;
    let weekly = json!({ "algorithm": "m.megolm.v1.aes-sha2", "rotation_period_ms": 604_800_000 });
    anna.send_state(room, "m.room.encryption", "", weekly).await;
    expect_archived(anna, room).await;
    assert_eq!(anna.state(room, "m.room.encryption", "").await["rotation_period_ms"], 86_400_000);
    let other = anna.create_room(json!({})).await;
    anna.post(&room_path(&other, "invite"), json!({ "user_id": ARCHIVE_USER }))
        .await
        .expect_error(403, "M_FORBIDDEN");
    let invited = anna.create_room(json!({ "invite": [ARCHIVE_USER] })).await;
    anna.get(&room_path(&invited, &format!("state/m.room.member/{ARCHIVE_USER}")))
        .await
        .expect_error(404, "M_NOT_FOUND");
    let ban =
        json!({ "type": "m.room.member", "state_key": ARCHIVE_USER, "content": { "membership": "ban" } });
    expect_archived(
        anna,
        &anna.create_room(json!({ "io.alphorn.class": ARCHIVED_CLASS, "initial_state": [ban] })).await,
    )
    .await;
    let upgraded = anna.post(&room_path(room, "upgrade"), json!({ "new_version": "11" })).await.expect_ok();
    expect_archived(anna, upgraded["replacement_room"].as_str().unwrap()).await;

    let root = administrator(&bank.server).await;
    for (action, body) in [("lock", json!({ "locked": true })), ("suspend", json!({ "suspended": true }))] {
        let response = root.put(&format!("/_matrix/client/v1/admin/{action}/{ARCHIVE_USER}"), body).await;
        assert!(response.expect_error(403, "M_FORBIDDEN")["error"].as_str().unwrap().contains("archive"));
    }
    let path = format!("{ADMIN}/people/{}/deactivate", segment(ARCHIVE_USER));
    root.post(&path, json!({})).await.expect_error(403, "M_FORBIDDEN");
    let register = json!({ "username": "archive", "password": "a long enough password" });
    bank.server.post("/_matrix/client/v3/register", register).await.expect_error(400, "M_USER_IN_USE");
    root.post(&format!("{API}/exchange"), json!({})).await.expect_error(401, "M_UNAUTHORIZED");
}

#[tokio::test]
async fn the_archive_follows_the_class_of_a_room() {
    let bank = Bank::open().await;
    let (anna, remo) = (&bank.anna.user, bank.server.register("remo").await);
    command(&bank.server, &["role", "set", "remo", "--records-manager"]).await;
    let encryption =
        json!([{ "type": "m.room.encryption", "content": { "algorithm": "m.megolm.v1.aes-sha2" } }]);
    let older = anna.create_room(json!({ "initial_state": encryption })).await;
    command(&bank.server, &["class", "assign", ARCHIVED_CLASS, &older]).await;
    expect_archived(anna, &older).await;
    // Clients stop encrypting for a room whose settings change.
    assert_eq!(anna.state(&older, "m.room.encryption", "").await, encryption[0]["content"]);

    // A ban from before keeps the archive out, and then the room takes no messages.
    let banned = anna.create_room(json!({})).await;
    anna.post(&room_path(&banned, "ban"), json!({ "user_id": ARCHIVE_USER })).await.expect_ok();
    command(&bank.server, &["class", "assign", ARCHIVED_CLASS, &banned]).await;
    let refused = anna
        .put(&room_path(&banned, "send/m.room.message/1"), json!({ "msgtype": "m.text", "body": "hi" }))
        .await;
    assert_eq!(refused.expect_error(403, "M_FORBIDDEN")["io.alphorn.class"], "Trading");
    bank.status_when(|status| status["classes"][0]["rooms_without_archive"] == 1).await;
    // When this message is counted, the follower has already tried to enter the room.
    anna.send(&older, "m.room.encrypted", json!({})).await;
    bank.counted(1, 1).await;
    anna.post(&room_path(&banned, "unban"), json!({ "user_id": ARCHIVE_USER })).await.expect_ok();
    wait_for_membership(anna, &banned, "join").await;
    anna.send_text(&banned, "now it is archived").await;

    let class = json!({ "name": "Trading", "lifetime_ms": 3_650 * 86_400_000_u64 });
    let change = json!({ "save_class": { "class_id": ARCHIVED_CLASS, "class": class } });
    let proposal = bank.rita.post(&format!("{COMPLIANCE}/changes"), change).await.expect_ok();
    let confirm = format!("{COMPLIANCE}/proposals/{}/confirm", proposal["proposal_id"].as_str().unwrap());
    remo.post(&confirm, json!({})).await.expect_ok();
    wait_for_membership(anna, &older, "leave").await;
    anna.send_text(&older, "no longer archived").await;
    command(
        &bank.server,
        &["class", "save", ARCHIVED_CLASS, "--name", "Trading", "--days", "3650", "--archive"],
    )
    .await;
    wait_for_membership(anna, &older, "join").await;
}
