//! A site replaces its signing key, and the tables of the others stay as they are.

use alphorn_tests::alerts::until;
use alphorn_tests::sites::{KEY_ID, Sites};
use serde_json::json;

use super::history::{Backup, run};
use super::outages::shared_room;
use super::rooms::{join_via, texts};

const PING: &str = "/_matrix/federation/unstable/io.alphorn/ping";

#[tokio::test]
async fn sites_accept_a_new_key_and_refuse_requests_with_the_old_one() {
    let mut sites = Sites::start(3).await;
    let (anna, ben, carl) =
        (sites[0].register("anna").await, sites[1].register("ben").await, sites[2].register("carl").await);
    let room = shared_room(&anna, &ben, json!([])).await;
    let thief = sites.peer_named(1, &Sites::name(0));

    run(&sites[0], &["federation", "rotate-key"]).await;
    let document = sites[0].get("/_matrix/key/v2/server").await.expect_ok();
    assert_eq!(document["verify_keys"].as_object().unwrap().len(), 2);
    assert!(run(&sites[0], &["federation", "entry"]).await.contains(KEY_ID), "the new key does not sign yet");
    anna.send_text(&room, "old key").await;
    thief.get(PING).await.expect_ok();

    run(&sites[0], &["federation", "rotate-key", "--now"]).await;
    anna.send_text(&room, "new key").await;
    until("both messages arrive", async || texts(&ben, &room).await == ["old key", "new key"]).await;
    thief.get(PING).await.expect_error(401, "M_UNAUTHORIZED");
    run(&sites[0], &["federation", "check"]).await;

    // The key and its predecessor's end outlast restarts, and a site that has never seen it gets it from a third one.
    sites[0].kill();
    sites[1].kill();
    sites[1].start_again().await;
    thief.get(PING).await.expect_error(401, "M_UNAUTHORIZED");
    join_via(&carl, "join", &room, 1).await.expect_ok();
    assert_eq!(texts(&carl, &room).await, ["old key", "new key"]);
    sites[0].start_again().await;
    let document = sites[0].get("/_matrix/key/v2/server").await.expect_ok();
    assert!(document["old_verify_keys"][KEY_ID].is_object() && document["verify_keys"][KEY_ID].is_null());
}

#[tokio::test]
async fn a_site_that_is_restored_from_before_a_rotation_gets_its_events_back() {
    let mut sites = Sites::start(2).await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let room = shared_room(&anna, &ben, json!([])).await;
    let Some(backup) = Backup::of(&sites[0]).await else { return };
    run(&sites[0], &["federation", "rotate-key", "--now"]).await;
    anna.send_text(&room, "new key").await;
    until("the message arrives", async || texts(&ben, &room).await == ["new key"]).await;

    backup.restore(&mut sites[0]).await;
    until("the message returns", async || texts(&anna, &room).await == ["new key"]).await;
    anna.send_text(&room, "old key").await;
    until("the old key works again", async || texts(&ben, &room).await == ["new key", "old key"]).await;
}
