//! The journal of an archived room also gets the events that arrive from other servers later.

use alphorn_tests::alerts::until;
use alphorn_tests::archive::{ARCHIVED_CLASS, Archive, all_bytes, command};
use alphorn_tests::{sites::Sites, user::room_path};
use serde_json::json;

use super::outages::shared_room;
use super::rooms::{has_membership, join_via, texts};

#[tokio::test]
async fn the_journal_has_backfilled_events_and_those_of_a_hole_once() {
    let sites = Sites::builder(3).slow_links().start().await;
    let archive = Archive::set_up(&sites[2]).await;
    let (anna, ben, carl) =
        (sites[0].register("anna").await, sites[1].register("ben").await, sites[2].register("carl").await);
    let room = shared_room(&anna, &ben, json!([])).await;
    sites.cut(0, 1);
    anna.send_text(&room, "history").await;
    ben.send_text(&room, "in a hole").await;
    join_via(&carl, "join", &room, 0).await.expect_ok();
    command(&sites[2], &["class", "assign", ARCHIVED_CLASS, &room]).await;
    command(&sites[2], &["journal", "flush"]).await;
    sites.heal(0, 1);
    has_membership(&ben, &room, &carl, "join").await;
    let newest = room_path(&room, &format!("event/{}", ben.send_text(&room, "newest").await));
    until("the newest message arrives", async || carl.get(&newest).await.status == 200).await;
    command(&sites[2], &["journal", "flush"]).await;

    let expected = ["history", "in a hole", "newest"];
    until("the history is complete", async || {
        let found = texts(&carl, &room).await;
        expected.iter().all(|text| found.iter().any(|other| other == text))
    })
    .await;
    command(&sites[2], &["journal", "flush"]).await;
    let segments = std::fs::read_dir(archive.journal_dir().join("segments")).unwrap().flatten();
    let segments = segments.filter(|file| file.path().extension().is_some());
    let journal = String::from_utf8(segments.flat_map(|file| all_bytes(&file.path())).collect()).unwrap();
    for text in expected {
        assert_eq!(journal.matches(&format!("\"body\":\"{text}\"")).count(), 1, "{text}");
    }
}
