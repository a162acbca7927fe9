//! Purged history returns from other sites, and deleted history does not.

use alphorn_tests::{User, alerts::until, sites::Sites, user::room_path};
use serde_json::json;

use super::outages::shared_room;
use super::rooms::{has_membership, join_via, texts};
use crate::admin_api::administrator;
use crate::purge_history::{self, check_store, log_contains, purge};
use crate::shut_down_rooms::{completes, shut_down};

/// Sends a message, and waits until the other user has it.
async fn deliver(sender: &User, other: &User, room: &str, text: &str) -> String {
    let event = sender.send_text(room, text).await;
    let path = room_path(room, &format!("event/{}", alphorn_tests::segment(&event)));
    until("the message arrives", async || other.get(&path).await.json()["event_id"] == event).await;
    event
}

#[tokio::test]
async fn purged_messages_of_another_site_return_until_they_are_deleted() {
    let mut sites = Sites::start(2).await;
    let root = administrator(&sites[1]).await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let room = anna.create_room(json!({ "preset": "public_chat" })).await;
    anna.send_text(&room, "before the join").await;
    join_via(&ben, "join", &room, 0).await.expect_ok();
    until("the history arrives", async || texts(&ben, &room).await == ["before the join"]).await;
    deliver(&anna, &ben, &room, "from afar").await;
    let mistake = deliver(&anna, &ben, &room, "a mistake").await;
    deliver(&ben, &anna, &room, "from here").await;
    let last = deliver(&anna, &ben, &room, "the last").await;
    let remote = ["before the join", "from afar", "a mistake"];

    // A message can be purged and restored more than once.
    purge(&root, &room, &last, false).await;
    assert!(remote.iter().all(|text| !log_contains(&sites[1], text)) && log_contains(&sites[1], "from here"));
    assert_eq!(
        texts(&ben, &room).await,
        ["before the join", "from afar", "a mistake", "from here", "the last"]
    );
    purge(&root, &room, &last, false).await;
    assert!(remote.iter().all(|text| !log_contains(&sites[1], text)));
    let redaction = anna.redact(&room, &mistake).await;
    ben.sync_until(None, |sync| sync.to_string().contains(&redaction).then_some(())).await;
    assert_eq!(texts(&ben, &room).await, ["before the join", "from afar", "from here", "the last"]);
    let term = json!({ "search_categories": { "room_events": { "search_term": "afar" } } });
    assert!(ben.post("/_matrix/client/v3/search", term).await.expect_ok().to_string().contains("from afar"));
    check_store(&mut sites[1]).await;
    sites[1].start_again().await;

    purge(&root, &room, &last, false).await;
    purge(&root, &room, &last, true).await;
    assert_eq!(texts(&ben, &room).await, ["the last"]);
    assert!(remote.iter().chain(&["from here"]).all(|text| !log_contains(&sites[1], text)));
    check_store(&mut sites[1]).await;
}

#[tokio::test]
async fn history_that_was_never_fetched_does_not_arrive_after_its_deletion() {
    let mut sites = Sites::start(2).await;
    let root = administrator(&sites[1]).await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let public = json!({ "preset": "public_chat" });
    let (by_event, by_time) = (anna.create_room(public.clone()).await, anna.create_room(public).await);
    let time_of = async |event: String| {
        let path = room_path(&by_time, &format!("event/{}", alphorn_tests::segment(&event)));
        anna.get(&path).await.expect_ok()["origin_server_ts"].as_u64().unwrap()
    };
    anna.send_text(&by_event, "deleted").await;
    let limit = time_of(anna.send_text(&by_time, "deleted").await).await;
    until("the clock advances", async || {
        time_of(anna.send(&by_time, "org.example", json!({})).await).await > limit
    })
    .await;
    anna.send_text(&by_time, "recent enough").await;
    for room in [&by_event, &by_time] {
        join_via(&ben, "join", room, 0).await.expect_ok();
    }
    let last = ben.send_text(&by_event, "the last").await;
    assert!(!log_contains(&sites[1], "recent enough"), "the history must not have been fetched yet");

    purge(&root, &by_event, &last, true).await;
    let body = json!({ "purge_up_to_ts": limit, "delete_local_events": true });
    purge_history::completes(&root, &purge_history::start(&root, &by_time, body).await.expect_ok()).await;
    assert_eq!(texts(&ben, &by_event).await, ["the last"]);
    assert_eq!(texts(&ben, &by_time).await, ["recent enough"]);

    // The responses about the time of an absence also contain older events.
    ben.leave(&by_event).await;
    has_membership(&anna, &by_event, &ben, "leave").await;
    anna.send_text(&by_event, "meanwhile").await;
    join_via(&ben, "join", &by_event, 0).await.expect_ok();
    assert_eq!(texts(&ben, &by_event).await, ["the last", "meanwhile"]);
    assert!(!log_contains(&sites[1], r#""body":"deleted""#));
    check_store(&mut sites[1]).await;
}

#[tokio::test]
async fn a_hole_in_deleted_history_is_not_filled() {
    // Over a slow link, a branch that a join does not follow leaves a hole.
    let sites = Sites::builder(3).slow_links().start().await;
    let root = administrator(&sites[2]).await;
    let (anna, ben, carl) =
        (sites[0].register("anna").await, sites[1].register("ben").await, sites[2].register("carl").await);
    let room = shared_room(&anna, &ben, json!([])).await;
    sites.cut(0, 1);
    for text in ["a1", "a2", "a3"] {
        anna.send_text(&room, text).await;
    }
    for text in ["in the hole", "also in the hole"] {
        ben.send_text(&room, text).await;
    }
    join_via(&carl, "join", &room, 0).await.expect_ok();
    let since = carl.sync(None).await["next_batch"].as_str().unwrap().to_owned();
    sites.heal(0, 1);
    has_membership(&ben, &room, &carl, "join").await;
    deliver(&ben, &carl, &room, "after the hole").await;
    let has_hole =
        async || carl.sync(Some(&since)).await["rooms"]["join"][&room]["timeline"]["limited"] == true;
    until("the hole is open", has_hole).await;

    let last = carl.send_text(&room, "the last").await;
    purge(&root, &room, &last, true).await;
    assert_eq!(texts(&carl, &room).await, ["the last"]);
    assert!(!log_contains(&sites[2], "in the hole"));
}

#[tokio::test]
async fn a_hold_keeps_one_copy_of_a_purged_message() {
    let mut sites = Sites::start(2).await;
    let root = administrator(&sites[0]).await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let room = shared_room(&anna, &ben, json!([])).await;
    deliver(&ben, &anna, &room, "evidence").await;
    let last = anna.send_text(&room, "the last").await;
    super::history::run(&sites[0], &["hold", "place", "Case", "--room", room.as_str()]).await;
    purge(&root, &room, &last, false).await;
    assert!(log_contains(&sites[0], "evidence") && log_contains(&sites[0], "kept_pdu"));
    assert_eq!(texts(&anna, &room).await, ["evidence", "the last"]);
    assert!(!log_contains(&sites[0], "kept_pdu"), "no later release would find the first copy");
    check_store(&mut sites[0]).await;
}

#[tokio::test]
async fn a_shared_room_is_shut_down_only_here() {
    let sites = Sites::start(2).await;
    let root = administrator(&sites[0]).await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let room = shared_room(&ben, &anna, json!([])).await;
    deliver(&ben, &anna, &room, "a rumour").await;
    shut_down(&root, "v2", &room, json!({})).await.expect_ok();
    let status = completes(&root, &room).await;
    assert_eq!(status["shutdown_room"]["kicked_users"], json!([anna.user_id]));
    assert!(!log_contains(&sites[0], "a rumour"));
    has_membership(&ben, &room, &anna, "leave").await;
    ben.post(&room_path(&room, "invite"), json!({ "user_id": anna.user_id })).await.expect_status(403);
    join_via(&anna, "join", &room, 1).await.expect_status(403);
    assert_eq!(texts(&ben, &room).await, ["a rumour"]);
}
