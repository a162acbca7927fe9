//! Deleting a message also deletes its edits, files, search results and notification counts.

pub(crate) mod changes_in_gaps;

use std::time::Duration;

use alphorn_tests::gateway::Gateway;
use alphorn_tests::user::room_path;
use alphorn_tests::{Server, User, http::segment};
use serde_json::{Value, json};

fn text(body: &str) -> Value {
    json!({"msgtype": "m.text", "body": body})
}

pub(crate) fn edit(event: &str, body: &str) -> Value {
    json!({
        "msgtype": "m.text", "body": format!("* {body}"), "m.new_content": text(body),
        "m.relates_to": {"rel_type": "m.replace", "event_id": event},
    })
}

pub(crate) async fn users_in_a_room(server: &Server) -> (User, User, String) {
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({"preset": "private_chat", "invite": [bob.user_id]})).await;
    bob.join(&room).await;
    (alice, bob, room)
}

#[tokio::test]
async fn deleting_a_message_deletes_its_edits() {
    let server = Server::start().await;
    let (alice, bob, room) = users_in_a_room(&server).await;
    let message = alice.send_text(&room, "Meier").await;
    let first = alice.send(&room, "m.room.message", edit(&message, "Meyerhans")).await;
    alice.send(&room, "m.room.message", edit(&first, "Meyerhans again")).await;
    // Only the sender can edit a message, so this is a message of its own.
    bob.send(&room, "m.room.message", edit(&message, "Bobs words")).await;
    let since = bob.sync(None).await["next_batch"].as_str().unwrap().to_owned();
    bob.post(&room_path(&room, &format!("receipt/m.read/{}", segment(&first))), json!({})).await.expect_ok();
    alice.redact(&room, &message).await;
    // An edit that is sent after the deletion is deleted, too.
    let late = alice.send(&room, "m.room.message", edit(&message, "Meyerhans, late")).await;

    let relations = format!("/_matrix/client/v1/rooms/{}/relations/{}", segment(&room), segment(&message));
    let mut responses = vec![bob.sync(None).await, bob.sync(Some(&since)).await];
    responses.push(json!(bob.messages(&room).await));
    responses.push(bob.get(&relations).await.expect_ok());
    responses.push(bob.get(&room_path(&room, &format!("context/{}", segment(&message)))).await.expect_ok());
    let criteria = json!({"room_events": {"search_term": "meyerhans"}});
    let found =
        bob.post("/_matrix/client/v3/search", json!({"search_categories": criteria})).await.expect_ok();
    assert_eq!(found["search_categories"]["room_events"]["results"], json!([]));
    for response in &responses {
        assert!(!response.to_string().contains("Meyerhans"), "{response}");
    }
    assert!(responses[2].to_string().contains("Bobs words"));
    for edit in [&first, &late] {
        bob.get(&room_path(&room, &format!("event/{}", segment(edit))))
            .await
            .expect_error(404, "M_NOT_FOUND");
    }
    // Clients may still delete edits themselves.
    alice.redact(&room, &first).await;
    assert!(!json!(bob.messages(&room).await).to_string().contains("Meyerhans"));
}

#[tokio::test]
async fn files_are_deleted_with_the_last_message_that_refers_to_them() {
    let server = Server::start().await;
    let (alice, bob, room) = users_in_a_room(&server).await;
    let image = |url: &str| json!({"msgtype": "m.image", "body": "x.png", "url": url});
    let status = async |url: &str| {
        let path = url.replace("mxc://", "/_matrix/client/v1/media/download/");
        bob.get(&path).await.status.as_u16()
    };
    let (own, shared) = (alice.upload("image/png", "own").await, alice.upload("image/png", "shared").await);
    let sent = alice.send(&room, "m.room.message", image(&own)).await;
    let original = alice.send(&room, "m.room.message", image(&shared)).await;
    let formatted = format!("see <img src=\"{shared}\">");
    let copy = json!({"msgtype": "m.text", "body": "see", "formatted_body": formatted, "format": "org.matrix.custom.html"});
    let copy = bob.send(&room, "m.room.message", copy).await;
    // Deleting a message does not delete a file that another user uploaded.
    let avatar = alice.upload("image/png", "avatar").await;
    let named = bob.send(&room, "m.room.message", image(&avatar)).await;

    for event in [&sent, &original] {
        alice.redact(&room, event).await;
    }
    bob.redact(&room, &named).await;
    assert_eq!((status(&own).await, status(&shared).await, status(&avatar).await), (404, 200, 200));
    bob.redact(&room, &copy).await;
    assert_eq!(status(&shared).await, 404);
    // The file contents are deleted in the background.
    let count = || count_files(&server.data_dir().join("media"));
    for _ in 0..100 {
        if count() <= 1 {
            break;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    assert_eq!(count(), 1, "only the avatar must remain");
}

/// Returns the number of files in a folder and its subfolders.
fn count_files(folder: &std::path::Path) -> usize {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    entries.map(|entry| if entry.path().is_dir() { count_files(&entry.path()) } else { 1 }).sum()
}

#[tokio::test]
async fn deleted_messages_do_not_count_as_unread() {
    let server = Server::start().await;
    let (alice, bob, room) = users_in_a_room(&server).await;
    let root = alice.send_text(&room, "root").await;
    bob.post(&room_path(&room, &format!("receipt/m.read/{}", segment(&root))), json!({})).await.expect_ok();
    let mention = |relation: Value| {
        let mut content = text("look");
        content["m.mentions"] = json!({"user_ids": [bob.user_id]});
        content["m.relates_to"] = relation;
        content
    };
    let filter = segment(r#"{"room":{"timeline":{"unread_thread_notifications":true}}}"#);
    let counts = async || {
        let part = bob.sync_with(None, &format!("filter={filter}")).await["rooms"]["join"][&room].take();
        let number =
            |value: &Value| (value["notification_count"].as_u64(), value["highlight_count"].as_u64());
        (number(&part["unread_notifications"]), number(&part["unread_thread_notifications"][&root]))
    };
    alice.send_text(&room, "stays").await;
    let main = alice.send(&room, "m.room.message", mention(json!({}))).await;
    let thread = json!({"rel_type": "m.thread", "event_id": root});
    let reply = alice.send(&room, "m.room.message", mention(thread)).await;
    assert_eq!(counts().await, ((Some(2), Some(1)), (Some(1), Some(1))));
    alice.redact(&room, &main).await;
    assert_eq!(counts().await, ((Some(1), Some(0)), (Some(1), Some(1))));
    alice.redact(&room, &reply).await;
    assert_eq!(counts().await, ((Some(1), Some(0)), (None, None)));
}

#[tokio::test]
async fn push_gateways_are_notified_when_the_unread_count_decreases() {
    let server = Server::builder().config("[egress]\nallow_private_addresses = true\n").start().await;
    let mut gateway = Gateway::start().await.unwrap();
    let (alice, bob, _) = users_in_a_room(&server).await;
    bob.post("/_matrix/client/v3/pushers/set", gateway.pusher("phone")).await.expect_ok();
    for action in ["delete", "leave", "kick", "mute", "ignore"] {
        let room = alice.create_room(json!({"preset": "public_chat"})).await;
        bob.join(&room).await;
        let event = alice.send_text(&room, "hello").await;
        assert_eq!(gateway.next().await.unwrap()["counts"], json!({"unread": 1}), "{action}");
        let me = segment(&bob.user_id);
        match action {
            "delete" => drop(alice.redact(&room, &event).await),
            "leave" => bob.leave(&room).await,
            "kick" => {
                let body = json!({"user_id": bob.user_id});
                alice.post(&room_path(&room, "kick"), body).await.expect_ok();
            }
            "mute" => {
                let condition = json!({"kind": "event_match", "key": "room_id", "pattern": room});
                let rule = json!({"actions": [], "conditions": [condition]});
                let path = format!("/_matrix/client/v3/pushrules/global/override/{}", segment(&room));
                bob.put(&path, rule).await.expect_ok();
            }
            _ => {
                let path = format!("/_matrix/client/v3/user/{me}/account_data/m.ignored_user_list");
                bob.put(&path, json!({"ignored_users": {&alice.user_id: {}}})).await.expect_ok();
            }
        }
        let notification = gateway.next().await.unwrap();
        assert_eq!(
            (&notification["counts"], &notification["event_id"]),
            (&json!({"unread": 0}), &Value::Null),
            "{action}"
        );
    }
}
