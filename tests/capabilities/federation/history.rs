//! Every site gets every message: before its past, out of a hole, and after another site was restored.

use std::time::Instant;

use alphorn_tests::alerts::until;
use alphorn_tests::{Server, sites::Sites, user::room_path};
use serde_json::json;

use super::outages::{has_event, position, shared_room};
use super::rooms::{SHOW_AFTER, has_membership, has_same_state, join_via, receives, texts};

pub(super) async fn run(server: &Server, arguments: &[&str]) -> String {
    let output = server.run_async(arguments).await;
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// The backup of a single server. A cluster is restored in another way.
pub(super) struct Backup(tempfile::TempDir);

impl Backup {
    pub(super) async fn of(server: &Server) -> Option<Self> {
        if std::fs::read_to_string(server.config_file()).unwrap().contains("[cluster]") {
            alphorn_tests::skip::only_for_single_servers();
            return None;
        }
        let folder = tempfile::tempdir().unwrap();
        run(server, &["backup", folder.path().join("one").to_str().unwrap()]).await;
        Some(Self(folder))
    }

    pub(super) async fn restore(&self, server: &mut Server) {
        server.kill();
        std::fs::remove_dir_all(server.data_dir()).unwrap();
        run(server, &["restore", self.0.path().join("one").to_str().unwrap()]).await;
        server.start_again().await;
    }
}

#[tokio::test]
async fn the_message_of_a_new_site_does_not_wait_for_one_that_is_cut_off() {
    let mut sites = Sites::start(3).await;
    let (anna, ben, carl) =
        (sites[0].register("anna").await, sites[1].register("ben").await, sites[2].register("carl").await);
    let room = shared_room(&anna, &ben, json!([])).await;
    sites.cut(0, 1);
    anna.send_text(&room, "before").await;
    join_via(&carl, "join", &room, 0).await.expect_ok();
    carl.send_text(&room, "urgent").await;
    until("the message is shown during the cut", async || texts(&ben, &room).await == ["urgent"]).await;

    sites.heal(0, 1);
    has_membership(&ben, &room, &carl, "join").await;
    carl.send_text(&room, "later").await;
    until("its past follows", async || texts(&ben, &room).await == ["urgent", "before", "later"]).await;
    has_same_state(&ben, &anna, &room).await;
    sites[1].stop().await;
    run(&sites[1], &["store", "check"]).await;
}

#[tokio::test]
async fn a_hole_is_filled_when_somebody_pages_there_and_passed_while_nobody_can_fill_it() {
    // Over a slow link, a branch that a join does not follow is not fetched in advance.
    let mut sites = Sites::builder(3).slow_links().start().await;
    let (anna, ben, carl) =
        (sites[0].register("anna").await, sites[1].register("ben").await, sites[2].register("carl").await);
    let room = shared_room(&anna, &ben, json!([])).await;
    sites.cut(0, 1);
    for text in ["a1", "a2", "a3"] {
        anna.send_text(&room, text).await;
    }
    for text in ["b1", "b2"] {
        ben.send_text(&room, text).await;
    }
    join_via(&carl, "join", &room, 0).await.expect_ok();
    assert_eq!(texts(&carl, &room).await, ["a1", "a2", "a3"]);
    let since = carl.sync(None).await["next_batch"].as_str().unwrap().to_owned();
    sites.heal(0, 1);
    has_membership(&ben, &room, &carl, "join").await;
    let sent_at = Instant::now();
    let newest = room_path(&room, &format!("event/{}", ben.send_text(&room, "b3").await));
    until("the newest message arrives", async || carl.get(&newest).await.status == 200).await;
    // A message that is shown early does not prove that the hole is open.
    let is_open = sent_at.elapsed() < SHOW_AFTER;
    let timeline = carl.sync(Some(&since)).await["rooms"]["join"][&room]["timeline"].take();
    assert!(timeline["limited"] == true || !is_open, "{timeline}");

    sites.cut(0, 2);
    sites.cut(1, 2);
    assert_eq!(texts(&carl, &room).await, ["a1", "a2", "a3", "b3"]);
    sites.heal(1, 2);
    receives(&carl, &room, sent_at, &["a1", "a2", "a3", "b1", "b2", "b3"]).await;
    let timeline = carl.sync(Some(&since)).await["rooms"]["join"][&room]["timeline"].take();
    assert!(timeline["limited"] == true && !timeline.to_string().contains("\"b1\""), "{timeline}");
    sites[2].stop().await;
    run(&sites[2], &["store", "check"]).await;
}

#[tokio::test]
async fn history_continues_before_an_event_that_was_lost_with_a_restore() {
    let mut sites = Sites::start(2).await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let room = anna.create_room(json!({"preset": "public_chat"})).await;
    anna.send_text(&room, "old").await;
    let Some(backup) = Backup::of(&sites[0]).await else { return };
    anna.send_text(&room, "lost").await;
    join_via(&ben, "join", &room, 0).await.expect_ok();
    backup.restore(&mut sites[0]).await;
    ben.send_text(&room, "new").await;
    has_membership(&anna, &room, &ben, "join").await;

    until("the history continues", async || texts(&ben, &room).await == ["old", "new"]).await;
}

#[tokio::test]
async fn after_a_restore_people_write_when_a_site_has_said_what_it_has() {
    let mut sites = Sites::start(2).await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let priority = json!([{"type": "io.alphorn.priority", "content": {"priority": "urgent"}}]);
    let (room, urgent) =
        (shared_room(&anna, &ben, json!([])).await, shared_room(&anna, &ben, priority).await);
    let local = anna.create_room(json!({})).await;
    let Some(backup) = Backup::of(&sites[0]).await else { return };
    anna.send_text(&room, "lost").await;
    until("the other site has it", async || texts(&ben, &room).await == ["lost"]).await;

    sites.cut(0, 1);
    backup.restore(&mut sites[0]).await;
    let send = async |id: &str| {
        anna.put(&room_path(&room, &format!("send/m.room.message/{id}")), json!({"body": id})).await
    };
    send("new").await.expect_error(503, "IO.ALPHORN.WRITES_UNAVAILABLE");
    anna.send_text(&local, "no other site").await;
    anna.send_text(&urgent, "cannot wait").await;
    sites.heal(0, 1);
    until("writing resumes", async || send("new").await.status == 200).await;
    assert_eq!(texts(&anna, &room).await, ["lost", "new"]);

    sites.cut(0, 1);
    backup.restore(&mut sites[0]).await;
    send("alone").await.expect_status(503);
    run(&sites[0], &["federation", "resume"]).await;
    send("alone").await.expect_ok();
}

#[tokio::test]
async fn after_a_restore_new_messages_go_ahead_of_those_that_are_sent_again() {
    let mut sites = Sites::start(2).await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let (busy, quiet) =
        (shared_room(&anna, &ben, json!([])).await, shared_room(&anna, &ben, json!([])).await);
    sites.cut(0, 1);
    let old: Vec<_> = (0..220).map(|number| number.to_string()).collect();
    let mut ids = Vec::new();
    for text in &old {
        ids.push(anna.send_text(&busy, text).await);
    }
    let Some(backup) = Backup::of(&sites[0]).await else { return };
    backup.restore(&mut sites[0]).await;
    run(&sites[0], &["federation", "resume"]).await;
    let new = anna.send_text(&quiet, "new").await;

    // The other site cannot fetch anything itself.
    sites.link(0, 1).unblock();
    until("the old messages arrive", async || has_event(&ben, &busy, &ids[219]).await).await;
    until("the new message arrives", async || has_event(&ben, &quiet, &new).await).await;
    // The last 50 can share a transaction with it, whose rooms are processed at the same time.
    assert!(position(&ben, &quiet, &new).await < position(&ben, &busy, &ids[169]).await);
    sites.heal(0, 1);
    assert_eq!(texts(&ben, &busy).await, old);
    assert_eq!(texts(&ben, &quiet).await, ["new"]);
}
