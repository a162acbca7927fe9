//! A device that stores messages learns of the deletions and edits that a limited sync skips.

use alphorn_tests::alerts::until;
use alphorn_tests::user::room_path;
use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

use super::{edit, text, users_in_a_room};
use crate::admin_api::administrator;
use crate::purge_history::{check_store, purge};

pub(crate) const CHANGES: &str = "io.alphorn.changes";

pub(crate) async fn token(user: &User) -> String {
    user.sync(None).await["next_batch"].as_str().unwrap().to_owned()
}

/// Syncs with a timeline of `limit` events and with the changes, and returns one room.
pub(crate) async fn synced_room(user: &User, room: &str, since: Option<&str>, limit: usize) -> Value {
    let filter = json!({ "room": { "timeline": { "limit": limit, CHANGES: true } } });
    let query = format!("filter={}", segment(&filter.to_string()));
    user.sync_with(since, &query).await["rooms"]["join"][room].take()
}

/// Returns a field of each event among the changes of a room.
pub(crate) fn changed<'a>(room: &'a Value, field: &str) -> Vec<&'a str> {
    let events = room[CHANGES]["events"].as_array().into_iter().flatten();
    events.map(|event| event[field].as_str().unwrap_or_default()).collect()
}

#[tokio::test]
async fn a_gap_comes_with_its_deletions_and_latest_edits() {
    let server = Server::start().await;
    let (alice, bob, room) = users_in_a_room(&server).await;
    let send = async |user: &User, content| user.send(&room, "m.room.message", content).await;
    let encrypted =
        |relation: Value| json!({ "algorithm": "m.megolm.v1.aes-sha2", "m.relates_to": relation });
    let (dose, wrong, known) =
        (send(&alice, text("25000")).await, send(&alice, text("wrong")).await, send(&alice, text("a")).await);
    let secret = alice.send(&room, "m.room.encrypted", encrypted(json!({}))).await;
    send(&alice, edit(&known, "b")).await;
    let since = token(&bob).await;

    send(&alice, edit(&dose, "250")).await;
    send(&alice, edit(&wrong, "still wrong")).await;
    let deletion = alice.redact(&room, &wrong).await;
    let latest = send(&alice, edit(&dose, "2500")).await;
    let replace = |id: &str| json!({ "rel_type": "m.replace", "event_id": id });
    let sealed = alice.send(&room, "m.room.encrypted", encrypted(replace(&secret))).await;
    send(&alice, json!({ "body": "no new content", "m.relates_to": replace(&dose) })).await;
    send(&bob, edit(&known, "not his message")).await;
    let last = send(&alice, text("last")).await;

    let limited = synced_room(&bob, &room, Some(&since), 1).await;
    assert_eq!(changed(&limited, "event_id"), [&deletion, &latest, &sealed]);
    assert_eq!(limited[CHANGES]["limited"], false);
    assert_eq!(limited[CHANGES]["events"][0]["redacts"], wrong);

    // What the timeline has is not repeated.
    alice.redact(&room, &last).await;
    assert_eq!(changed(&synced_room(&bob, &room, Some(&since), 1).await, "event_id").len(), 3);

    let filter = segment(r#"{"room":{"timeline":{"limit":1}}}"#);
    let unasked =
        bob.sync_with(Some(&since), &format!("filter={filter}")).await["rooms"]["join"][&room].take();
    let (whole, initial) =
        (synced_room(&bob, &room, Some(&since), 50).await, synced_room(&bob, &room, None, 1).await);
    for synced in [unasked, whole, initial] {
        assert!(synced["timeline"].is_object() && synced.get(CHANGES).is_none(), "{synced}");
    }
}

#[tokio::test]
async fn more_than_500_changes_are_reported_as_limited() {
    let server = Server::start().await;
    let (alice, bob, room) = users_in_a_room(&server).await;
    let delete_one = async || alice.redact(&room, &alice.send_text(&room, "x").await).await;
    let since = token(&bob).await;

    for _ in 0..25 {
        futures_util::future::join_all((0..20).map(|_| delete_one())).await;
    }
    for expected in [false, true] {
        delete_one().await;
        let synced = synced_room(&bob, &room, Some(&since), 1).await;
        assert_eq!((changed(&synced, "redacts").len(), &synced[CHANGES]["limited"]), (500, &json!(expected)));
    }
}

#[tokio::test]
async fn changes_during_an_absence_stay_hidden_but_are_admitted() {
    let server = Server::start().await;
    let (alice, bob, room) = users_in_a_room(&server).await;
    alice.send_state(&room, "m.room.history_visibility", "", json!({ "history_visibility": "joined" })).await;
    let (first, second) = (alice.send_text(&room, "first").await, alice.send_text(&room, "second").await);
    let since = token(&bob).await;

    bob.leave(&room).await;
    alice.send(&room, "m.room.message", edit(&first, "private")).await;
    alice.redact(&room, &second).await;
    alice.invite(&room, &bob.user_id).await;
    bob.join(&room).await;

    let synced = synced_room(&bob, &room, Some(&since), 1).await;
    assert_eq!(synced[CHANGES], json!({ "events": [], "limited": true }));
}

#[tokio::test]
async fn a_deletion_arrives_although_its_sender_is_ignored_and_it_is_deleted_itself() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({ "preset": "public_chat", "room_version": "10" })).await;
    bob.join(&room).await;
    let message = bob.send_text(&room, "rude").await;
    let path = format!("/_matrix/client/v3/user/{}/account_data/m.ignored_user_list", segment(&bob.user_id));
    bob.put(&path, json!({ "ignored_users": { &alice.user_id: {} } })).await.expect_ok();
    let since = token(&bob).await;

    let path = room_path(&room, &format!("redact/{}/1", segment(&message)));
    let deletion = alice.put(&path, json!({ "reason": "regretted" })).await.expect_ok()["event_id"].take();
    alice.redact(&room, deletion.as_str().unwrap()).await;

    let (limited, whole) =
        (synced_room(&bob, &room, Some(&since), 1).await, synced_room(&bob, &room, Some(&since), 9).await);
    assert_eq!(changed(&limited, "redacts"), [&message]);
    assert_eq!(whole["timeline"]["events"][0]["redacts"], message);
    assert!(!json!([limited, whole]).to_string().contains("regretted"));
}

#[tokio::test]
async fn a_message_that_has_destructed_itself_is_among_the_changes() {
    let server = Server::builder().config("[compatibility]\nself_destructing_messages = true").start().await;
    let (alice, bob, room) = users_in_a_room(&server).await;
    let since = token(&bob).await;

    let content = json!({ "msgtype": "m.text", "body": "brief", "org.matrix.self_destruct_after": 1 });
    let message = alice.send(&room, "m.room.message", content).await;
    until("the redaction", async || bob.messages(&room).await[0]["redacts"] == message).await;
    alice.send_text(&room, "last").await;

    assert_eq!(changed(&synced_room(&bob, &room, Some(&since), 1).await, "redacts"), [&message]);
}

#[tokio::test]
async fn a_permanent_purge_tells_devices_to_drop_what_they_store() {
    let mut server = Server::start().await;
    let root = administrator(&server).await;
    let (alice, bob, room) = users_in_a_room(&server).await;
    let old = alice.send_text(&room, "old").await;
    let kept = alice.send_text(&room, "kept").await;
    alice.send(&room, "m.room.message", edit(&old, "edit of a purged message")).await;
    let since = token(&bob).await;

    purge(&root, &room, &kept, false).await;
    assert!(synced_room(&bob, &room, Some(&since), 9).await.get(CHANGES).is_none());

    purge(&root, &room, &kept, true).await;
    let synced = synced_room(&bob, &room, Some(&since), 9).await;
    assert_eq!(synced[CHANGES], json!({ "events": [], "limited": true }));
    assert_eq!(synced["timeline"]["limited"], true);
    assert!(!json!(bob.messages(&room).await).to_string().contains("purged message"));

    let since = token(&bob).await;
    alice.send_text(&room, "later").await;
    assert!(synced_room(&bob, &room, Some(&since), 9).await.get(CHANGES).is_none());
    check_store(&mut server).await;
}
