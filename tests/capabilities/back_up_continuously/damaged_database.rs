//! A disk changes the database or the backup, and the runbook is followed.

use std::path::Path;

use alphorn_tests::alerts::until;
use alphorn_tests::{Server, User};
use serde_json::json;

use super::{error_of, files_below, result_of, run, start_backups, texts};

/// Changes one bit of a text wherever the database has it. The server must be stopped.
fn damage(server: &Server, text: &str) {
    let path = server.data_dir().join("alphorn.db");
    rusqlite::Connection::open(&path).unwrap().execute_batch("PRAGMA wal_checkpoint(TRUNCATE)").unwrap();

    let mut bytes = std::fs::read(&path).unwrap();
    let places: Vec<_> = memchr::memmem::find_iter(&bytes, text).collect();
    assert!(!places.is_empty(), "{text} is not in the database");
    for place in places {
        bytes[place] ^= 1;
    }

    std::fs::write(path, bytes).unwrap();
}

fn flip_last_bit(file: &Path) {
    let mut bytes = std::fs::read(file).unwrap();
    *bytes.last_mut().unwrap() ^= 1;

    std::fs::write(file, bytes).unwrap();
}

pub(super) async fn doctor(server: &Server) -> String {
    String::from_utf8(run(server, "doctor").await.stdout).unwrap()
}

async fn anna_in_a_room(server: &Server) -> (User, String) {
    let anna = server.register("anna").await;
    let room = anna.create_room(json!({})).await;

    (anna, room)
}

#[tokio::test]
async fn the_scrub_finds_damage_and_one_command_mends_it_and_names_the_loss() {
    let mut server = Server::builder().standalone().start().await;
    let (anna, room) = anna_in_a_room(&server).await;
    let (folder, path) = start_backups(&server).await;
    anna.send_text(&room, "1 Give 10 mg").await;
    result_of(&server, "backup status --wait").await;

    let (target, away) = (folder.path().join("target"), folder.path().join("away"));
    std::fs::rename(&target, &away).unwrap();
    anna.send_text(&room, "2 only here").await;
    let lost = anna.send_text(&room, "3 only here, and damaged").await;
    server.stop().await;
    damage(&server, "Give 10 mg");
    damage(&server, "and damaged");

    server.start_again().await;
    until("the scrub finds it", async || doctor(&server).await.contains("does not match its checksum")).await;
    assert!(doctor(&server).await.contains("alphorn store repair"));
    anna.send_text(&room, "4 meanwhile").await;
    assert_eq!(anna.sync(None).await.to_string().matches("A message is damaged on the server").count(), 2);
    assert_eq!(texts(&anna, &room).await.len(), 4);
    assert!(error_of(&server, &format!("export --format slack {path}/slack.zip")).await.contains("checksum"));
    let saved = || std::fs::read_to_string(server.data_dir().join("scrub.json")).unwrap_or_default();
    until("the damage is remembered", async || saved().contains("checksum")).await;
    server.stop().await;
    assert!(doctor(&server).await.contains("does not match its checksum"));

    let before = std::fs::read(server.data_dir().join("alphorn.db")).unwrap();
    let repair = format!("store repair --key {path}/recovery.key");
    assert!(error_of(&server, "store rebuild").await.contains("store repair"));
    assert!(error_of(&server, &repair).await.contains("nothing was changed"));
    assert!(std::fs::read(server.data_dir().join("alphorn.db")).unwrap() == before);

    std::fs::rename(&away, &target).unwrap();
    let repaired = result_of(&server, &repair).await;
    assert_eq!(repaired["lost"].as_array().unwrap().len(), 1, "{repaired}");
    assert!(repaired["lost"].to_string().contains(&lost), "{repaired}");
    result_of(&server, "store check").await;

    server.start_again().await;
    assert!(!doctor(&server).await.contains("it is damaged"));
    anna.send_text(&room, "5 afterwards").await;
    assert_eq!(texts(&anna, &room).await, ["1 Give 10 mg", "2 only here", "4 meanwhile", "5 afterwards"]);
    assert!(anna.sync(None).await.to_string().contains("5 afterwards"));

    result_of(&server, "backup status --wait").await;
    result_of(&server, &format!("backup rehearse --key {path}/rehearsal.key")).await;
}

#[tokio::test]
async fn a_repair_does_not_bring_back_what_a_restore_has_undone() {
    let mut server = Server::builder().standalone().start().await;
    let (anna, room) = anna_in_a_room(&server).await;
    let (_folder, path) = start_backups(&server).await;
    anna.send_text(&room, "Give 10 mg").await;
    let time = super::now().await;
    for _ in 0..20 {
        anna.send_text(&room, "of an attacker").await;
    }
    result_of(&server, "backup status --wait").await;
    server.stop().await;

    let copy = Server::builder().standalone().prepare().unwrap();
    result_of(&copy, &format!("restore --key {path}/recovery.key --at {time}")).await;
    damage(&copy, "Give 10 mg");

    assert!(
        error_of(&copy, &format!("store repair --key {path}/recovery.key")).await.contains("another history")
    );
}

#[tokio::test]
async fn whichever_object_of_a_backup_is_damaged_a_restore_is_whole_or_says_what_is_not() {
    let mut server = Server::builder().standalone().start().await;
    let (anna, room) = anna_in_a_room(&server).await;
    let (folder, path) = start_backups(&server).await;
    anna.upload("text/plain", "a file").await;
    anna.send_text(&room, "in the first chain").await;
    result_of(&server, "backup status --wait").await;
    result_of(&server, "backup plan --new-chain").await;
    result_of(&server, "backup status --wait").await;
    anna.send_text(&room, "in the second chain").await;
    result_of(&server, "backup status --wait").await;
    server.stop().await;

    let restore = format!("restore --key {path}/recovery.key");
    let whole = result_of(&Server::builder().prepare().unwrap(), &restore).await;
    let objects = files_below(&folder.path().join("target"));

    for object in objects.iter().filter(|object| object.extension().is_some_and(|it| it == "age")) {
        flip_last_bit(object);
        let output = run(&Server::builder().prepare().unwrap(), &restore).await;
        flip_last_bit(object);

        let (name, error) = (object.display().to_string(), String::from_utf8_lossy(&output.stderr));
        if !output.status.success() {
            // The error says up to which time the backup is intact.
            assert!(name.contains("/segments/") && error.contains("--at"), "{name}: {error}");
            continue;
        }

        let restored: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
        let is_whole = (&restored["digest"], &restored["files"]) == (&whole["digest"], &whole["files"]);
        let has_warned = restored["warnings"] != json!([]) || restored["media_problems"] != json!([]);
        assert!(is_whole || has_warned, "{name}: {restored}");
    }
}
