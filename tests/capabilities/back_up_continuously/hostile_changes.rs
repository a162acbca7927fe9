//! Somebody with access to the server deletes backups, changes their plan, or erases people.

use std::time::Duration;

use alphorn_tests::Server;
use alphorn_tests::alerts::{until, wait_for_chat};
use serde_json::json;

use super::damaged_database::doctor;
use super::{API, error_of, files_below, now, result_of, run, start_backups, texts};
use crate::admin_api::{ADMIN, administrator};

#[tokio::test]
async fn an_emptied_target_is_noticed_and_filled_again() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    root.upload("text/plain", "a file").await;
    let (folder, path) = start_backups(&server).await;
    result_of(&server, &format!("backup rehearse --key {path}/rehearsal.key")).await;
    assert!(doctor(&server).await.contains("can delete the backups"));

    for part in ["snapshots", "parts", "files"] {
        std::fs::remove_dir_all(folder.path().join("target").join(part)).unwrap();
    }
    let title = "Parts of the backup have disappeared";
    let findings = doctor(&server).await;
    assert!(findings.contains(title), "{findings}");
    wait_for_chat(&root, title).await;

    let restore = format!("restore --key {path}/recovery.key");
    until("a new backup is complete", async || {
        let output = run(&Server::builder().prepare().unwrap(), &restore).await;
        serde_json::from_slice(&output.stdout).is_ok_and(|restored: serde_json::Value| restored["files"] == 1)
    })
    .await;
    result_of(&server, &format!("backup rehearse --key {path}/rehearsal.key")).await;
    until("the alarm ends", async || !doctor(&server).await.contains(title)).await;
}

#[tokio::test]
async fn a_loss_that_the_daily_pruning_meets_first_raises_the_alarm_too() {
    const INTERVAL_SECONDS: u64 = 3;

    let server = Server::start().await;
    let root = administrator(&server).await;
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().to_str().unwrap();
    std::fs::create_dir(folder.path().join("target")).unwrap();
    let plan = format!("backup plan --to {path}/target --keys {path} --interval-seconds {INTERVAL_SECONDS}");
    result_of(&server, &plan).await;
    // Unlike the commands, this does not look at the target.
    let status = async || root.get(&format!("{API}/status")).await.expect_ok();
    until("the backup is complete", async || status().await["complete"] == true).await;

    // The first pruning follows a complete backup within one interval.
    std::fs::remove_dir_all(folder.path().join("target/snapshots")).unwrap();
    tokio::time::sleep(Duration::from_secs(INTERVAL_SECONDS + 1)).await;

    let findings = doctor(&server).await;
    assert!(findings.contains("Parts of the backup have disappeared"), "{findings}");
}

#[tokio::test]
async fn the_loss_of_older_backups_raises_the_alarm() {
    let server = Server::start().await;
    let (folder, _) = start_backups(&server).await;
    let older = files_below(&folder.path().join("target/snapshots"));
    result_of(&server, "backup plan --new-chain").await;
    assert_eq!(result_of(&server, "backup status --wait").await["alarms"], json!([]));

    for manifest in older {
        std::fs::remove_file(manifest).unwrap();
    }

    assert!(error_of(&server, "backup status --wait").await.contains("the backups need attention"));
    assert!(doctor(&server).await.contains("Parts of the backup have disappeared"));
}

#[tokio::test]
async fn administrators_are_told_of_a_changed_plan() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let (_folder, path) = start_backups(&server).await;
    result_of(&server, &format!("backup rehearse --key {path}/rehearsal.key")).await;
    until("the rehearsal counts", async || doctor(&server).await.contains("rehearsed at")).await;

    result_of(&server, &format!("backup plan --keys {path}/other --keep-days 9")).await;

    wait_for_chat(&root, "--keep-days: 35 → 9").await;
    wait_for_chat(&root, "do not open new backups").await;
    assert!(!doctor(&server).await.contains("rehearsed at"), "a rehearsal with the old keys still counts");
}

#[tokio::test]
async fn a_restore_leaves_out_named_erasures() {
    let mut server = Server::builder().standalone().start().await;
    let root = administrator(&server).await;
    let (anna, ben) = (server.register("anna").await, server.register("ben").await);
    let room = anna.create_room(json!({})).await;
    anna.send_text(&room, "erased by an attacker").await;
    let (_folder, path) = start_backups(&server).await;
    let time = now().await;

    for name in ["anna", "ben"] {
        result_of(&server, &format!("person erase {name} --yes --reason 17")).await;
    }
    until("both erasures are complete", async || {
        let list = result_of(&server, "person erasures").await;
        list["erasures"].as_array().unwrap().iter().filter(|one| one["completed_at_ms"].is_u64()).count() == 2
    })
    .await;
    result_of(&server, "backup status --wait").await;
    server.stop().await;

    let restore = format!("restore --key {path}/recovery.key --at {time} --skip-erasure");
    let mut copy = Server::builder().standalone().prepare().unwrap();
    assert!(error_of(&copy, &format!("{restore} ana")).await.contains(&anna.user_id));
    let restored = result_of(&copy, &format!("{restore} anna")).await;
    assert_eq!(restored["erasures"]["erased"], json!([ben.user_id]));

    copy.launch().await.unwrap();
    assert_eq!(texts(&anna.with_client(copy.client().clone()), &room).await, ["erased by an attacker"]);
    let audit =
        root.with_client(copy.client().clone()).get(&format!("{ADMIN}/audit?area=backup")).await.expect_ok();
    assert!(audit.to_string().contains("backup.erasure_skipped"), "{audit}");
}
