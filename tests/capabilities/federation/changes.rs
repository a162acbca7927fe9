//! Edits, deletions and erasures reach the devices of other sites.

use alphorn_tests::alerts::until;
use alphorn_tests::{sites::Sites, user::room_path};
use serde_json::json;

use super::forged_events::Member;
use super::outages::{has_event, shared_room};
use super::rooms::{has_membership, has_same_state, join_via, texts};
use crate::delete_messages::changes_in_gaps::{changed, synced_room, token};
use crate::delete_messages::edit;
use crate::handle_personal_data::announcements::{erase, history, targets};
use crate::purge_history::check_store;
use crate::search_messages::hits;

#[tokio::test]
async fn an_erasure_reaches_another_site_in_every_room_version() {
    let mut sites = Sites::start(2).await;
    let (anna, carla, ben) =
        (sites[0].register("anna").await, sites[0].register("carla").await, sites[1].register("ben").await);
    let mut rooms = Vec::new();
    for version in 1..=12 {
        let room =
            ben.create_room(json!({"preset": "public_chat", "room_version": version.to_string()})).await;
        join_via(&carla, "join", &room, 1).await.expect_ok();
        // Her site leaves the other rooms with her.
        let is_shared = version % 2 == 0;
        if is_shared {
            anna.join(&room).await;
        }
        let message = carla.send_text(&room, "erased").await;
        until("the message arrives", async || has_event(&ben, &room, &message).await).await;
        rooms.push((room, message, is_shared));
    }
    let since = token(&ben).await;

    erase(&sites[0], "carla").await;

    for (room, message, is_shared) in &rooms {
        until("the redaction arrives", async || targets(&history(&ben, room).await).contains(message)).await;
        ben.send_text(room, "from Ben").await;
        assert!(changed(&synced_room(&ben, room, Some(&since), 1).await, "redacts").contains(&&**message));
        assert_eq!(texts(&ben, room).await, ["from Ben"]);
        has_membership(&ben, room, &carla, "leave").await;

        if *is_shared {
            assert!(targets(&history(&anna, room).await).contains(message));
            let reply = anna.send_text(room, "from Anna").await;
            until("the room goes on", async || has_event(&ben, room, &reply).await).await;
            has_same_state(&anna, &ben, room).await;
        }
    }
    for site in 0..2 {
        check_store(&mut sites[site]).await;
    }
}

#[tokio::test]
async fn a_banned_user_can_only_withdraw_own_messages_without_a_word() {
    let sites = Sites::builder(1).with_peer().start().await;
    let anna = sites[0].register("anna").await;
    let eve = Member::join(&sites, &anna).await;
    let other = anna.send_text(&eve.room, "Anna's").await;
    let (own, message) = eve.event(&other, "Eve's", &json!({}));
    eve.send(&[&message]).await;
    anna.post(&room_path(&eve.room, "ban"), json!({"user_id": message["sender"]})).await.expect_ok();
    let redaction = |target: &str, content, depth: u64| {
        let fields =
            json!({"type": "m.room.redaction", "redacts": target, "content": content, "depth": depth});
        eve.event(&own, "", &fields).1
    };

    eve.send(&[&redaction(&other, json!({}), 101), &redaction(&own, json!({"reason": "spam"}), 101)]).await;
    assert_eq!(texts(&anna, &eve.room).await, ["Anna's", "Eve's"]);

    for depth in [101, 102] {
        eve.send(&[&redaction(&own, json!({}), depth)]).await;
    }
    assert_eq!(texts(&anna, &eve.room).await, ["Anna's"]);
    assert_eq!(targets(&history(&anna, &eve.room).await), [own]);
}

#[tokio::test]
async fn the_latest_edit_counts_in_whatever_order_a_message_and_its_edits_arrive() {
    let sites = Sites::builder(1).with_peer().start().await;
    let anna = sites[0].register("anna").await;
    let eve = Member::join(&sites, &anna).await;
    let (id, message) =
        eve.event(&eve.join, "", &json!({"content": {"msgtype": "m.text", "body": "peanuts"}}));
    let edit_at = |body: &str, time: u64| {
        eve.event(&eve.join, "", &json!({"content": edit(&id, body), "origin_server_ts": time}))
    };
    let (latest, older) = (edit_at("almonds", 1_700_000_002_000), edit_at("cashews", 1_700_000_001_000));
    let since = token(&anna).await;

    eve.send(&[&latest.1]).await;
    assert_eq!(hits(&anna, "almonds").await, [""; 0]);
    eve.send(&[&message]).await;
    eve.send(&[&older.1]).await;

    assert_eq!(hits(&anna, "almonds").await, [id]);
    assert_eq!((hits(&anna, "peanuts").await.len(), hits(&anna, "cashews").await.len()), (0, 0));
    assert_eq!(changed(&synced_room(&anna, &eve.room, Some(&since), 1).await, "event_id"), [&latest.0]);
}

#[tokio::test]
async fn changes_that_come_out_of_a_hole_reach_devices_that_have_passed_it() {
    // Over a slow link, a branch that a join does not follow is not fetched in advance.
    let sites = Sites::builder(3).slow_links().start().await;
    let (anna, ben, carl) =
        (sites[0].register("anna").await, sites[1].register("ben").await, sites[2].register("carl").await);
    let room = shared_room(&anna, &ben, json!([])).await;
    let (wrong, dose) = (ben.send_text(&room, "wrong").await, ben.send_text(&room, "25000").await);
    until("Anna has both", async || has_event(&anna, &room, &dose).await).await;
    sites.cut(0, 1);
    let deletion = ben.redact(&room, &wrong).await;
    let correction = ben.send(&room, "m.room.message", edit(&dose, "2500")).await;
    // Only what is older than the join goes into a hole.
    for text in ["a1", "a2", "a3"] {
        anna.send_text(&room, text).await;
    }
    join_via(&carl, "join", &room, 0).await.expect_ok();
    assert_eq!(texts(&carl, &room).await, ["wrong", "25000", "a1", "a2", "a3"]);

    sites.heal(0, 1);
    has_membership(&ben, &room, &carl, "join").await;
    let newest = ben.send_text(&room, "newest").await;
    until("the newest message arrives", async || has_event(&carl, &room, &newest).await).await;
    let since = token(&carl).await;
    assert!(!has_event(&carl, &room, &deletion).await);

    // Another device pages to the hole.
    until("the hole is filled", async || !texts(&carl, &room).await.contains(&"wrong".to_owned())).await;
    let synced = synced_room(&carl, &room, Some(&since), 10).await;
    assert_eq!(changed(&synced, "event_id"), [&deletion, &correction]);
    assert_eq!(synced["timeline"]["limited"], true);
}
