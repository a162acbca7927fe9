//! Continuous backups, restores to a point in time, and rehearsals. `tests/clients/backups` has the long drills.

mod damaged_database;
mod defaults;
mod files;
mod hostile_changes;

use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::time::Duration;

use alphorn_tests::alerts::until;
use alphorn_tests::gateway::Gateway;
use alphorn_tests::stored_log::JSON;
use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::admin_api::administrator;

const API: &str = "/_alphorn/admin/v1/backups";

fn succeeded(output: &Output) -> &[u8] {
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    &output.stdout
}

async fn run(server: &Server, command: &str) -> Output {
    server.run_async(&command.split(' ').chain(["--json"]).collect::<Vec<_>>()).await
}

pub(crate) async fn result_of(server: &Server, command: &str) -> Value {
    serde_json::from_slice(succeeded(&run(server, command).await)).unwrap()
}

async fn error_of(server: &Server, command: &str) -> String {
    let output = run(server, command).await;
    assert!(!output.status.success(), "{command} succeeded");
    String::from_utf8(output.stderr).unwrap()
}

/// Returns a time that is after all earlier requests, and before all later ones.
pub(crate) async fn now() -> String {
    let output = Command::new("date").args(["--utc", "+%FT%T.%3NZ"]).output().unwrap();
    tokio::time::sleep(Duration::from_millis(3)).await;
    String::from_utf8_lossy(succeeded(&output)).trim().to_owned()
}

/// Starts backups to `target` in a new folder, with the keys next to it.
pub(crate) async fn start_backups(server: &Server) -> (TempDir, String) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().to_str().unwrap().to_owned();
    std::fs::create_dir(folder.path().join("target")).unwrap();
    result_of(server, &format!("backup plan --to {path}/target --keys {path} --interval-seconds 1")).await;
    result_of(server, "backup status --wait").await;
    (folder, path)
}

pub(crate) fn files_below(folder: &Path) -> Vec<PathBuf> {
    let paths = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let mut files: Vec<_> =
        paths.flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] }).collect();
    files.sort();
    files
}

async fn texts(user: &User, room: &str) -> Vec<String> {
    let events = user.messages(room).await;
    let mut texts: Vec<_> =
        events.iter().filter_map(|event| event["content"]["body"].as_str()).map(str::to_owned).collect();
    texts.sort();
    texts
}

/// Waits until the server has judged this number of rehearsals, and returns its status.
async fn after_rehearsals(server: &Server, root: &User, count: usize) -> Value {
    run(server, "backup status --wait").await;
    let status = async || root.get(&format!("{API}/status")).await.expect_ok();
    until("the result arrives", async || status().await["rehearsals"].as_array().unwrap().len() >= count)
        .await;

    let status = status().await;
    assert_eq!(status["rehearsals"].as_array().unwrap().len(), count, "{status}");
    status
}

#[tokio::test]
async fn a_server_is_restored_to_any_time_and_stays_mute() {
    let config = "[egress]\nallow_private_addresses = true\n";
    let (server, mut gateway) =
        (Server::builder().config(config).start().await, Gateway::start().await.unwrap());
    let (root, anna) = (administrator(&server).await, server.register("anna").await);
    let room = root.create_room(json!({ "invite": [anna.user_id] })).await;
    anna.join(&room).await;
    let early = anna.upload("text/plain", "a file from before the plan").await;
    let (folder, path) = start_backups(&server).await;
    let late = anna.upload("text/plain", "a planted word").await;
    root.send_text(&room, "1 kept").await;
    // Cancelling removes the content from the record, perhaps before it is in a segment.
    let delayed = format!("/_matrix/client/v3/rooms/{}/delayed_event/m.room.message/1", segment(&room));
    let id = root.put(&delayed, json!({ "delay_ms": 600_000, "content": { "body": "x" } })).await.expect_ok();
    let cancel = format!("/_matrix/client/v1/delayed_events/{}/cancel", id["delay_id"].as_str().unwrap());
    root.post(&cancel, json!({})).await.expect_ok();
    let time = now().await;
    root.send_text(&room, "2 lost").await;
    result_of(&server, "backup status --wait").await;
    let objects = files_below(&folder.path().join("target/files"));
    assert_eq!(objects.len(), 2);
    assert!(
        objects
            .iter()
            .all(|file| !String::from_utf8_lossy(&std::fs::read(file).unwrap()).contains("planted"))
    );

    let report = result_of(&server, &format!("backup rehearse --key {path}/rehearsal.key --at {time}")).await;
    let status = after_rehearsals(&server, &root, 1).await;
    assert_eq!(
        (&status["last_success_at_ms"], &report["files"]),
        (&report["finished_at_ms"], &json!(2)),
        "{status}"
    );

    let mut copy = Server::builder().config(config).prepare().unwrap();
    let restore = |time: &str| format!("restore --key {path}/recovery.key --at {time}");
    assert!(error_of(&copy, &restore("2099-01-01T00:00:00Z")).await.contains("the backup ends at"));
    assert_eq!(result_of(&copy, &restore(&time)).await["digest"], report["digest"]);
    drop(server);
    copy.launch().await.unwrap();
    let (root, anna) = (root.with_client(copy.client().clone()), anna.with_client(copy.client().clone()));
    assert_eq!(texts(&anna, &room).await, ["1 kept"]);
    for (uri, content) in [(early, "a file from before the plan"), (late, "a planted word")] {
        let download = uri.replace("mxc://", "/_matrix/client/v1/media/download/");
        assert_eq!(anna.get(&download).await.bytes, content);
    }
    anna.post("/_matrix/client/v3/pushers/set", gateway.pusher("phone")).await.expect_ok();
    root.send_text(&room, "3 while mute").await;
    gateway.expect_nothing().await;
    anna.post(&format!("{API}/unmute"), json!({})).await.expect_error(403, "M_FORBIDDEN");
    root.post(&format!("{API}/unmute"), json!({})).await.expect_ok();
    until("notifications are sent", async || {
        root.send_text(&room, "4 afterwards").await;
        tokio::time::timeout(Duration::from_millis(200), gateway.next())
            .await
            .is_ok_and(|found| found.is_some())
    })
    .await;
    assert_eq!(root.get(&format!("{API}/status")).await.expect_ok()["paused"], true);
}

#[tokio::test]
async fn an_absent_target_is_caught_up_with_and_damage_raises_an_alarm() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let room = root.create_room(json!({})).await;
    let (folder, path) = start_backups(&server).await;
    let (target, away) = (folder.path().join("target"), folder.path().join("away"));
    let time = now().await;
    std::fs::rename(&target, &away).unwrap();
    root.send_text(&room, "while the disk is away").await;
    let status = async || root.get(&format!("{API}/status")).await.expect_ok();
    until("the failure is shown", async || {
        status().await["errors"].to_string().contains("is its disk mounted")
    })
    .await;
    let refusal = server.run_async(&["backup", "list", "--key", &format!("{path}/recovery.key")]).await;
    let refusal = String::from_utf8_lossy(&refusal.stderr);
    assert!(refusal.contains("/target lacks alphorn-backups.txt: is its disk mounted?"), "{refusal}");
    std::fs::rename(&away, &target).unwrap();
    result_of(&server, "backup status --wait").await;
    root.send_text(&room, "afterwards").await;
    result_of(&server, "backup status --wait").await;

    // The first segment with records, which others follow.
    let has_records = |file: &PathBuf| {
        let name = file.file_stem().unwrap().to_string_lossy().into_owned();
        matches!(name.split('-').collect::<Vec<_>>().as_slice(), [_, _, after, last] if after != last)
    };
    let segments = files_below(&target.join("segments"));
    let victim = segments.iter().find(|file| has_records(file)).unwrap();
    // A restore to that time does not need the last segment, but a rehearsal also checks it.
    let last = segments.iter().rfind(|file| has_records(file)).unwrap();
    let rehearse = format!("backup rehearse --key {path}/rehearsal.key --at {time}");
    for file in [last, victim] {
        let mut bytes = std::fs::read(file).unwrap();
        *bytes.last_mut().unwrap() ^= 1;
        std::fs::write(file, bytes).unwrap();
        assert!(error_of(&server, &rehearse).await.contains("it is damaged"));
    }
    std::fs::remove_file(victim).unwrap();
    assert!(error_of(&server, &rehearse).await.contains("lacks the records"));
    let status = after_rehearsals(&server, &root, 3).await;
    assert_eq!(
        (&status["alarms"][0], &status["last_success_at_ms"]),
        (&json!("rehearsal_failed"), &Value::Null)
    );
    let title = "The restore rehearsal has failed";
    until("the administrator is alerted", async || root.sync(None).await.to_string().contains(title)).await;
    assert!(String::from_utf8_lossy(&run(&server, "doctor").await.stdout).contains(title));

    let document = server.get(&format!("{API}/openapi.json")).await.expect_ok();
    let document = serde_json::to_string_pretty(&document).unwrap() + "\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/backups-api.openapi.json");
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(path, &document).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == document, "run this test with ALPHORN_WRITE_DOCS=1");
}

#[tokio::test]
async fn a_rehearsal_fails_if_the_restored_log_differs_from_the_live_one() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let room = root.create_room(json!({})).await;
    let (_folder, path) = start_backups(&server).await;
    root.send_text(&room, "pay 400").await;
    let time = now().await;
    result_of(&server, "backup status --wait").await;
    let store = rusqlite::Connection::open(server.data_dir().join("alphorn.db")).unwrap();
    store.busy_timeout(Duration::from_secs(60)).unwrap();
    // As a record of an earlier release, it has no checksum.
    let change = format!(
        "UPDATE log SET body = CAST(replace({JSON}, 'pay 400', 'pay 900') AS BLOB) WHERE instr({JSON}, 'pay 400')"
    );
    assert_eq!(store.execute(&change, []).unwrap(), 1);
    drop(store);

    // The backup is intact, so only the server can notice the difference.
    result_of(&server, &format!("backup rehearse --key {path}/rehearsal.key --at {time}")).await;
    let status = after_rehearsals(&server, &root, 1).await;
    assert_eq!(status["rehearsals"][0]["problem"], "the restored log differs from the live one");
    assert_eq!(status["alarms"], json!(["rehearsal_failed"]));
}

#[tokio::test]
async fn a_lost_damaged_or_wrong_key_raises_the_alarm_at_the_next_rehearsal() {
    let (server, other) = (Server::start().await, Server::start().await);
    let root = administrator(&server).await;
    let ((folder, path), (_other_folder, other_path)) =
        (start_backups(&server).await, start_backups(&other).await);
    let key = std::fs::read_to_string(folder.path().join("rehearsal.key")).unwrap();
    std::fs::write(folder.path().join("damaged.key"), &key[..key.len() - 10]).unwrap();
    let unusable = [
        format!("{path}/lost.key --from {path}/target"),
        format!("{path}/damaged.key"),
        format!("{other_path}/rehearsal.key --from {path}/target"),
    ];
    for (round, key) in unusable.iter().enumerate() {
        // The repetition adds nothing to the audit log.
        for _ in 0..2 {
            assert!(
                error_of(&server, &format!("backup rehearse --key {key}"))
                    .await
                    .contains("the rehearsal failed")
            );
            let status = after_rehearsals(&server, &root, 2 * round + 1).await;
            assert_eq!(status["alarms"], json!(["rehearsal_failed"]), "{key}");
            assert!(status["rehearsals"][0]["problem"].as_str().unwrap().contains("is lost"), "{status}");
        }
        let title = "The restore rehearsal has failed";
        until("the administrator is alerted", async || root.sync(None).await.to_string().contains(title))
            .await;
        result_of(&server, &format!("backup rehearse --key {path}/rehearsal.key")).await;
        assert_eq!(after_rehearsals(&server, &root, 2 * round + 2).await["alarms"], json!([]));
    }
}

#[tokio::test]
async fn the_runbook_works_as_it_is_written() {
    let pages = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/operate");
    let read = |page: &str| std::fs::read_to_string(format!("{pages}/{page}")).unwrap();
    let runbook = [read("backup-keys.md"), read("restore.md")].concat();

    let (folder, mut server) = (tempfile::tempdir().unwrap(), Server::builder().prepare().unwrap());
    let path = folder.path().to_str().unwrap();
    std::fs::create_dir(folder.path().join("target")).unwrap();
    server.launch().await.unwrap();
    let anna = server.register("anna").await;
    let room = anna.create_room(json!({})).await;
    let mut time = String::new();
    let blocks = runbook.split("```sh\n").skip(1).filter_map(|block| block.split("```").next());
    for line in blocks.flat_map(str::lines) {
        let line = line
            .replace("/mnt/alphorn-backup", &format!("{path}/target"))
            .replace("~/", &format!("{path}/"))
            .replace("/var/lib/alphorn", server.data_dir().to_str().unwrap())
            .replace("2027-01-14T09:30:00+01:00", &time)
            .replace("backup plan", "backup plan --interval-seconds 1");
        if line.starts_with("alphorn backup list") {
            anna.send_text(&room, "before").await;
            time = now().await;
            anna.send_text(&room, "after").await;
            result_of(&server, "backup status --wait").await;
        }
        match line.split(' ').collect::<Vec<_>>().as_slice() {
            ["systemctl", "stop", "alphorn"] => server.stop().await,
            ["systemctl", "start", "alphorn"] => server.start_again().await,
            ["alphorn", arguments @ ..] => assert!(!succeeded(&server.run_async(arguments).await).is_empty()),
            _ => assert!(Command::new("sh").args(["-c", &line]).status().unwrap().success(), "{line}"),
        }
    }
    assert_eq!(texts(&anna.with_client(server.client().clone()), &room).await, ["before"]);
    let periods = result_of(&server, &format!("backup list --key {path}/backup-keys/recovery.key")).await;
    assert_eq!(
        periods["periods"].as_array().unwrap().len(),
        2,
        "the restored server continues in a new chain"
    );
}
