//! Devices learn of each erased event by an ordinary redaction.

use std::collections::BTreeSet;
use std::process::Command;

use alphorn_tests::alerts::until;
use alphorn_tests::gateway::Gateway;
use alphorn_tests::sites::Sites;
use alphorn_tests::user::room_path;
use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

use super::{Ward, database};
use crate::back_up_continuously::result_of;
use crate::delete_messages::changes_in_gaps::{changed, synced_room, token};
use crate::delete_messages::{edit, users_in_a_room};
use crate::purge_history::check_store;
use crate::search_messages::hits;

/// Returns what the redactions among some events name.
pub(crate) fn targets(events: &[Value]) -> Vec<String> {
    events.iter().filter_map(|event| Some(event["redacts"].as_str()?.to_owned())).collect()
}

/// Returns all events of a room, oldest first.
pub(crate) async fn history(user: &User, room: &str) -> Vec<Value> {
    let (mut events, mut from) = (Vec::new(), String::new());
    loop {
        let page = user.get(&room_path(room, &format!("messages?dir=b&limit=500&from={from}"))).await;
        let page = page.expect_ok();
        events.extend(page["chunk"].as_array().unwrap().iter().cloned());
        let Some(end) = page["end"].as_str() else { break };
        end.clone_into(&mut from);
    }
    events.reverse();
    events
}

pub(crate) async fn erase(server: &Server, name: &str) {
    result_of(server, &format!("person erase {name} --yes --reason Request17")).await;
    erasures_complete(server).await;
}

pub(crate) async fn erasures_complete(server: &Server) {
    let is_complete = async || {
        let list = result_of(server, "person erasures").await.to_string();
        list.contains("\"complete\"") && !list.contains("\"running\"")
    };
    until("the erasures are complete", is_complete).await;
}

async fn unread(user: &User, room: &str) -> Value {
    user.sync(None).await["rooms"]["join"][room]["unread_notifications"]["notification_count"].take()
}

#[tokio::test]
async fn each_erased_event_arrives_as_a_redaction() {
    let ward = Ward::start().await;
    let Ward { server, anna, ben, room, .. } = &ward;
    ward.plant_messages().await;
    for kind in ["m.sticker", "m.room.encrypted", "org.matrix.msc3381.poll.response"] {
        anna.send(room, kind, json!({ "body": "planted" })).await;
    }
    result_of(server, "user deactivate anna").await;
    let (before, since) = (history(ben, room).await, token(ben).await);
    let is_hers = |event: &&Value| event["sender"] == anna.user_id || event["state_key"] == anna.user_id;
    let hers: Vec<_> =
        before.iter().filter(is_hers).map(|event| event["event_id"].as_str().unwrap()).collect();

    erase(server, "anna").await;

    // The edit of her deleted message is the only event that Ben no longer saw.
    let synced = synced_room(ben, room, Some(&since), 100).await;
    let events = synced["timeline"]["events"].as_array().unwrap();
    let announced = targets(events);
    assert_eq!(announced.iter().filter(|id| hers.contains(&id.as_str())).collect::<Vec<_>>(), hers);
    assert_eq!((announced.len(), events.len()), (hers.len() + 1, hers.len() + 1));
    for event in events {
        assert_eq!((&event["type"], &event["sender"]), (&json!("m.room.redaction"), &json!(anna.user_id)));
        assert_eq!(event["content"], json!({ "redacts": event["redacts"] }));
    }

    let list =
        json!({ "lists": { "all": { "ranges": [[0, 9]], "required_state": [], "timeline_limit": 50 } } });
    let sliding =
        ben.post("/_matrix/client/unstable/org.matrix.simplified_msc3575/sync", list).await.expect_ok();
    assert!(targets(sliding["rooms"][room]["timeline"].as_array().unwrap()).ends_with(&announced));
    assert!(targets(&history(ben, room).await).ends_with(&announced));
    assert_eq!(changed(&synced_room(ben, room, Some(&since), 1).await, "redacts"), announced[..hers.len()]);

    let message = ben.get(&room_path(room, &format!("event/{}", segment(&ward.message)))).await.expect_ok();
    assert_eq!(message["unsigned"]["redacted_because"]["redacts"], ward.message);
    assert_eq!(hits(ben, "planted").await, [""; 0]);

    // A second request changes nothing, and the room goes on.
    let since = token(ben).await;
    erase(server, "anna").await;
    ben.send_text(room, "afterwards").await;
    assert_eq!(
        synced_room(ben, room, Some(&since), 100).await["timeline"]["events"].as_array().unwrap().len(),
        1
    );
    let Ward { mut server, .. } = ward;
    check_store(&mut server).await;
}

#[tokio::test]
async fn an_erasure_notifies_nobody_and_keeps_other_messages_unread() {
    let server = Server::builder().config("[egress]\nallow_private_addresses = true\n").start().await;
    let mut gateway = Gateway::start().await.unwrap();
    let (alice, bob, room) = users_in_a_room(&server).await;
    let carl = server.register("carl").await;
    alice.invite(&room, &carl.user_id).await;
    carl.join(&room).await;
    let path = format!("/_matrix/client/v3/pushrules/global/room/{}", segment(&room));
    bob.put(&path, json!({ "actions": ["notify"] })).await.expect_ok();
    bob.send_text(&room, "Bob has read everything").await;
    alice.send_text(&room, "unread").await;
    carl.send_text(&room, "erased").await;
    assert_eq!(unread(&bob, &room).await, 2);
    bob.post("/_matrix/client/v3/pushers/set", gateway.pusher("phone")).await.expect_ok();

    erase(&server, "carl").await;

    assert_eq!(unread(&bob, &room).await, 1);
    let next = alice.send_text(&room, "next").await;
    let mut pushed = Value::Null;
    while pushed.is_null() {
        pushed = gateway.next().await.unwrap()["event_id"].take();
    }
    assert_eq!(pushed, next);
}

#[tokio::test]
async fn a_large_erasure_is_announced_in_steps_and_continues_after_a_crash() {
    /// More than the server examines for an unread count.
    const MESSAGES: usize = 3_100;
    const AT_ONCE: usize = 20;

    let mut server = Server::start().await;
    let (alice, bob, room) = users_in_a_room(&server).await;
    let carl = server.register("carl").await;
    alice.invite(&room, &carl.user_id).await;
    carl.join(&room).await;
    let first = carl.send_text(&room, "first").await;
    for _ in 0..MESSAGES / AT_ONCE {
        futures_util::future::join_all((0..AT_ONCE).map(|_| carl.send_text(&room, "erased"))).await;
    }
    let correction = carl.send(&room, "m.room.message", edit(&first, "corrected")).await;
    bob.send_text(&room, "Bob has read everything").await;
    alice.send_text(&room, "unread").await;

    result_of(&server, "person erase carl --yes --reason Request17").await;
    until("the first redactions", async || !targets(&bob.messages(&room).await).is_empty()).await;
    server.kill();
    let sql = "SELECT count(*) FROM unannounced_erasures";
    assert!(database(&server).query_row(sql, [], |row| row.get::<_, usize>(0)).unwrap() > 0);
    server.start_again().await;
    erasures_complete(&server).await;

    // His invitation, his join and his departure come in addition.
    let announced = targets(&history(&bob, &room).await);
    assert_eq!((announced.len(), BTreeSet::from_iter(&announced).len()), (MESSAGES + 5, MESSAGES + 5));
    assert_eq!((&announced[2], &announced[MESSAGES + 3]), (&first, &correction));
    assert_eq!(unread(&bob, &room).await, 1);
    check_store(&mut server).await;
}

#[tokio::test]
async fn an_upgrade_from_version_1_2_announces_its_erasures_and_finds_only_latest_edits() {
    let name = format!("server_name = '{}'", Sites::name(0));
    let mut server = Server::builder().standalone().config(&name).prepare().unwrap();
    let archive =
        concat!(env!("CARGO_MANIFEST_DIR"), "/capabilities/upgrade_server/releases/56395b73.tar.gz");
    std::fs::create_dir_all(server.data_dir()).unwrap();
    let mut tar = Command::new("tar");
    tar.args(["--no-same-owner", "--strip-components=2", "-xzf", archive, "-C"]).arg(server.data_dir());
    assert!(tar.arg(format!("./{}", Sites::name(0))).status().unwrap().success());

    server.start_again().await;
    erasures_complete(&server).await;

    let lea = server.login("lea").await;
    let rooms = lea.get("/_matrix/client/v3/joined_rooms").await.expect_ok();
    let events = history(&lea, rooms["joined_rooms"][0].as_str().unwrap()).await;
    let max = format!("@max:{}", Sites::name(0));
    let is_his = |event: &&Value| event["sender"] == max && event["type"] != "m.room.redaction";
    let (his, announced) = (Vec::from_iter(events.iter().filter(is_his)), targets(&events));
    assert!(!his.is_empty());
    for event in his {
        assert!(announced.iter().any(|id| event["event_id"] == *id), "{event}");
    }

    let nurse = server.login("nurse0").await;
    assert_eq!((hits(&nurse, "heparin").await.len(), hits(&nurse, "25000").await.len()), (1, 0));
    check_store(&mut server).await;
}
