//! The journal of archived rooms. A script that shares no code with the server reads its files. `tests/clients/journal` has
//! the drills with a cluster and a real S3 server.

pub(crate) mod services;

use std::{
    os::unix::fs::PermissionsExt as _,
    path::{Path, PathBuf},
    process::{Command, Output},
};

use alphorn_tests::{
    Server, User,
    alerts::until,
    archive::{ARCHIVED_CLASS, Archive, Sender, all_bytes, command, create_archived_room, status_when},
};
use serde_json::{Value, json};

use self::services::{Authority, bucket_without_locks};
use super::{Attachment, Office, change, confirm};
use crate::{admin_api::administrator, back_up_continuously::files_below};

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/clients/journal/verify.py");
const STATUS: &str = "/_alphorn/v1/journal/status";

/// The files of a journal, and its key.
struct Files {
    folder: String,
    key: String,
}

impl Files {
    /// Lets the server write what is pending.
    async fn flushed(server: &Server) -> Self {
        let plan = command(server, &["journal", "flush"]).await["plan"].take();
        let text = |name: &str| plan[name].as_str().unwrap().to_owned();
        Self { folder: text("target"), key: text("public_key") }
    }

    fn run_script(&self, authority: Option<&Path>) -> Output {
        Command::new("python3").args([SCRIPT, &self.folder, &self.key]).args(authority).output().unwrap()
    }

    fn entries(&self) -> Vec<Value> {
        let output = self.run_script(None);
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        serde_json::from_slice(&output.stdout).unwrap()
    }

    /// Returns whether the script and the server's own command accept the journal.
    fn verdicts(&self, server: &Server) -> [bool; 2] {
        let own = server.run(&["journal", "verify", "--from", &self.folder, "--key", &self.key]);
        [self.run_script(None).status.success(), own.status.success()]
    }
}

fn ids(entries: &[Value], chain: &str, kind: &str) -> Vec<String> {
    let selected = entries.iter().filter(|entry| entry["chain"] == chain && entry["kind"] == kind);
    selected.map(|entry| entry["id"].as_str().unwrap().to_owned()).collect()
}

/// Returns the texts of the messages that a user has sent.
fn texts<'a>(entries: &'a [Value], user: &User) -> Vec<&'a str> {
    let events =
        entries.iter().map(|entry| &entry["content"]).filter(|event| event["sender"] == user.user_id);
    events.filter_map(|event| event["content"]["body"].as_str()).collect()
}

fn has_word(folder: &Path, word: &str) -> bool {
    String::from_utf8_lossy(&all_bytes(folder)).contains(word)
}

/// From now on, only `alphorn journal flush` and restarts write segments.
async fn slow_down(server: &Server) {
    command(server, &["journal", "plan", "--interval-seconds", "600"]).await;
}

fn classify(room: &str, class: Option<&str>) -> Value {
    json!({ "classify_room": { "room_id": room, "class_id": class } })
}

/// Anna has one room that is archived and one that was. Ben has neither.
async fn check_erasure_previews(server: &Server) {
    for (name, rooms) in [("anna", 2), ("ben", 0)] {
        let preview = command(server, &["person", "erase", name]).await;
        assert_eq!(
            (&preview["journal_rooms"], &preview["has_journal_files"]),
            (&json!(rooms), &json!(rooms > 0))
        );
        let text = String::from_utf8(server.run_async(&["person", "erase", name]).await.stdout).unwrap();
        for copies in ["copies of messages (rooms: 2)", "copies of uploaded files"] {
            assert_eq!(text.contains(copies), rooms > 0, "{text}");
        }
    }
}

#[tokio::test]
async fn the_journal_has_every_version_once_although_the_server_is_killed() {
    let mut office = Office::open().await;
    let _archive = Archive::set_up(&office.server).await;
    let (anna, ben) = (office.server.register("anna").await, office.server.register("ben").await);
    let plain = anna.create_room(json!({})).await;
    let early = Attachment::send(&anna, &plain, "before the class").await;
    let encrypted = create_archived_room(&anna, &[]).await;
    let (other, mut sender) = (ben.create_room(json!({})).await, Sender::new(&anna));
    let mut sent = vec![sender.send_text(&encrypted, "sealed").await];
    status_when(&office.server, |status| status["archive"]["keys"] == 1).await;
    let opaque = anna.upload("application/octet-stream", "ciphertext").await;
    Attachment::send(&ben, &other, "not archived").await;
    change(&anna, &classify(&plain, Some(ARCHIVED_CLASS))).await.expect_ok();
    let mut expected = vec!["before the class".to_owned()];
    for round in 0..3 {
        let (original, edited) = (format!("buy {round}"), format!("sell {round}"));
        let event = anna.send_text(&plain, &original).await;
        let edit = json!({ "msgtype": "m.text", "body": edited, "m.new_content": { "body": edited },
            "m.relates_to": { "rel_type": "m.replace", "event_id": event } });
        let edit = anna.send(&plain, "m.room.message", edit).await;
        sent.extend([anna.redact(&plain, &event).await, edit, sender.send_text(&encrypted, "sealed").await]);
        expected.extend([original, edited]);
        office.crash().await;
    }
    slow_down(&office.server).await;
    anna.send_text(&plain, "last").await;
    let proposal = change(&office.rita, &classify(&plain, None)).await.expect_ok();
    confirm(&office.remo, &proposal).await.expect_ok();
    anna.send_text(&plain, "after the class").await;
    expected.push("last".to_owned());

    let files = Files::flushed(&office.server).await;
    let entries = files.entries();
    assert_eq!(texts(&entries, &anna), expected);
    let events = [ids(&entries, &plain, "event"), ids(&entries, &encrypted, "event")].concat();
    let timeline = anna.messages(&encrypted).await;
    sent.extend(
        timeline
            .iter()
            .filter(|event| event["sender"] == anna.user_id)
            .map(|event| event["event_id"].as_str().unwrap().to_owned()),
    );
    for id in &sent {
        assert_eq!(events.iter().filter(|found| *found == id).count(), 1, "{id}");
    }
    let uploads = ids(&entries, &anna.user_id, "file");
    assert!(uploads.contains(&early.media) && uploads.iter().any(|id| opaque.ends_with(id)), "{uploads:?}");
    let receipt = entries.iter().find(|entry| entry["kind"] == "receipt").unwrap();
    assert!(receipt["content"][sender.session_id(&encrypted)]["session_data"].is_object(), "{receipt}");
    assert!(
        !has_word(Path::new(&files.folder), "not archived") && !has_word(Path::new(&files.folder), &other)
    );
    assert_eq!(command(&office.server, &["journal", "verify"]).await["files"], 2);
    check_erasure_previews(&office.server).await;
    office.purge(&encrypted).await.expect_error(403, "M_FORBIDDEN");
    anna.get(STATUS).await.expect_error(403, "M_FORBIDDEN");
    assert!(office.rita.get(STATUS).await.expect_ok()["entries"].as_u64() >= Some(entries.len() as u64));
    office.check_store().await;
}

#[tokio::test]
async fn timestamps_arrive_later_and_every_change_of_the_files_is_refused() {
    let (mut server, authority) = (Server::start().await, Authority::start());
    let (archive, anna) = (Archive::set_up(&server).await, server.register("anna").await);
    command(&server, &["journal", "plan", "--timestamps", &authority.url]).await;
    let room = anna.create_room(json!({ "io.alphorn.class": ARCHIVED_CLASS })).await;
    Attachment::send(&anna, &room, "an order").await;
    Files::flushed(&server).await;
    anna.send_text(&room, "another order").await;
    let files = Files::flushed(&server).await;
    let status = async || command(&server, &["journal", "status"]).await;
    until("the status has the error", async || status().await["errors"].to_string().contains("status 503"))
        .await;
    assert!(!files.run_script(Some(&authority.certificate())).status.success());
    authority.open();
    let is_stamped = || files.run_script(Some(&authority.certificate())).status.success();
    until("the timestamps arrive", async || status().await["without_timestamp"] == 0 && is_stamped()).await;
    let last_head = status().await["last_head"].as_str().unwrap().to_owned();
    server.stop().await;

    let folder = archive.journal_dir();
    let (segment, head) = (folder.join("segments/0000000001.jsonl"), folder.join("heads/0000000001.jsonl"));
    let text = std::fs::read_to_string(&segment).unwrap();
    let lines: Vec<&str> = text.split_inclusive('\n').collect();
    let changes = [
        (segment.clone(), Some(text.replacen("\"sender\":\"@a", "\"sender\":\"@b", 1))),
        (segment.clone(), Some([&lines[..3], &lines[5..]].concat().concat())),
        (segment.clone(), Some([&lines[..3], &lines[5..7], &lines[3..5], &lines[7..]].concat().concat())),
        (segment, None),
        (head, None),
        (files_below(&folder.join("files")).remove(0), Some("no order".to_owned())),
    ];
    for (number, (path, content)) in changes.into_iter().enumerate() {
        let original = std::fs::read(&path).unwrap();
        std::fs::remove_file(&path).unwrap();
        content.into_iter().for_each(|content| std::fs::write(&path, content).unwrap());
        assert_eq!(files.verdicts(&server), [false, false], "change {number}");
        std::fs::write(&path, original).unwrap();
    }
    assert_eq!(files.verdicts(&server), [true, true]);
    let mut heads = files_below(&folder.join("heads"));
    heads.retain(|path| path.file_stem().is_some_and(|name| name != "0000000001"));
    assert_eq!(folder.join("heads/0000000002.jsonl").metadata().unwrap().permissions().mode() & 0o227, 0);
    heads.iter().for_each(|path| std::fs::remove_file(path).unwrap());
    let shortened = server.run(&[
        "journal",
        "verify",
        "--from",
        &files.folder,
        "--key",
        &files.key,
        "--expect",
        &last_head,
    ]);
    assert!(String::from_utf8_lossy(&shortened.stderr).contains("the journal lacks the head"));
}

#[tokio::test]
async fn nothing_is_destroyed_before_the_journal_has_it_and_segments_go_when_no_hold_keeps_them() {
    let mut office = Office::open().await;
    let (archive, anna) = (Archive::set_up(&office.server).await, office.server.register("anna").await);
    let (folder, mut rooms) = (archive.journal_dir(), Vec::new());
    std::fs::rename(folder.join("alphorn-journal.txt"), folder.join("away")).unwrap();
    let status = async || office.rita.get(STATUS).await.expect_ok();
    until("the target is away", async || status().await["errors"].to_string().contains("mounted")).await;
    for (id, user) in [("held", &anna), ("released", &office.remo)] {
        let class = json!({ "name": id, "lifetime_ms": 1_000, "archive": "sealed" });
        change(&office.rita, &json!({ "save_class": { "class_id": id, "class": class } })).await.expect_ok();
        rooms.push(user.create_room(json!({ "io.alphorn.class": id })).await);
    }
    let (order, opaque) =
        (Attachment::send(&anna, &rooms[0], "an order").await, anna.upload("a/b", "opaque").await);
    office.remo.send_text(&rooms[1], "a remark").await;
    // Retention examines classes in the order of their ids.
    let class = json!({ "name": "Short", "lifetime_ms": 1_000 });
    change(&office.rita, &json!({ "save_class": { "class_id": "short", "class": class } })).await.expect_ok();
    let short = anna.create_room(json!({ "io.alphorn.class": "short" })).await;
    anna.send_text(&short, "not archived").await;
    office.wait_for("retention has run", |office| !office.log().contains("not archived")).await;
    office.run(&["person", "erase", "anna", "--yes", "--reason", "17"]);
    let is_examined =
        |office: &Office| !office.query("SELECT user FROM erasures WHERE due IS NULL").is_empty();
    office.wait_for("the erasure has run", is_examined).await;
    assert!(office.log().contains("\"body\":\"an order\"") && office.log().contains("a remark"));
    let stored = office.stored_files();
    assert!(stored.contains(&order.media) && stored.contains(opaque.rsplit('/').next().unwrap()));

    office.hold("meier", json!({ "rooms": [rooms[0]] })).await;
    std::fs::rename(folder.join("away"), folder.join("alphorn-journal.txt")).unwrap();
    let files = Files::flushed(&office.server).await;
    let is_gone = |office: &Office, word: &str| !office.log().contains(word) && !has_word(&folder, word);
    office.wait_for("the other class is disposed of", |office| is_gone(office, "a remark")).await;
    assert!(
        has_word(&folder.join("segments"), "\"body\":\"an order\"")
            && has_word(&folder.join("files"), "opaque")
    );
    office.release("meier").await;
    let message = "\"body\":\"an order\"";
    office
        .wait_for("all is disposed of", |office| is_gone(office, message) && !has_word(&folder, "opaque"))
        .await;
    office.check_store().await;
    assert_eq!(files.verdicts(&office.server), [true, true]);
}

#[tokio::test]
async fn files_stay_as_long_as_the_rooms_of_their_uploader_and_a_missing_one_is_recorded() {
    let office = Office::open().await;
    let (archive, folder) = (Archive::set_up(&office.server).await, office.server.data_dir());
    let (rita, remo) = (office.rita.clone(), office.remo.clone());
    let room = rita.create_room(json!({})).await;
    Attachment::send(&rita, &room, "missing bytes").await;
    let is_file = |path: &PathBuf| std::fs::read(path).is_ok_and(|bytes| bytes == b"missing bytes");
    let media = files_below(&folder.join("media"));
    std::fs::remove_file(media.into_iter().find(is_file).unwrap()).unwrap();
    let journal = archive.journal_dir();
    std::fs::rename(journal.join("alphorn-journal.txt"), journal.join("away")).unwrap();
    for (id, user) in [("first", &rita), ("second", &remo)] {
        let class = json!({ "name": id, "lifetime_ms": 1_000, "archive": "sealed" });
        change(&rita, &json!({ "save_class": { "class_id": id, "class": class } })).await.expect_ok();
        user.create_room(json!({ "io.alphorn.class": id })).await;
        user.upload("text/plain", format!("the {id} upload")).await;
    }
    change(&rita, &classify(&room, Some(ARCHIVED_CLASS))).await.expect_ok();
    std::fs::rename(journal.join("away"), journal.join("alphorn-journal.txt")).unwrap();
    Files::flushed(&office.server).await;
    office.wait_for("the second upload is disposed of", |_| !has_word(&journal, "the second upload")).await;
    assert!(has_word(&journal.join("files"), "the first upload"));
    // A cluster has another copy of the file.
    let is_cluster = office.server.cluster_name().is_some();
    assert_eq!(has_word(&journal.join("segments"), "\"is_lost\":true"), !is_cluster);
    assert_eq!(has_word(&journal.join("files"), "missing bytes"), is_cluster);
}

#[tokio::test]
async fn a_restored_server_continues_the_journal_once_an_operator_confirms_it() {
    // Only the copy of a single server can be restored mute.
    let mut server = Server::builder().standalone().start().await;
    let (archive, anna) = (Archive::set_up(&server).await, server.register("anna").await);
    let room = anna.create_room(json!({ "io.alphorn.class": ARCHIVED_CLASS })).await;
    slow_down(&server).await;
    Files::flushed(&server).await;
    anna.send_text(&room, "in the backup").await;
    let folder = tempfile::tempdir().unwrap();
    let backup = folder.path().join("backup").to_string_lossy().into_owned();
    command(&server, &["backup", &backup]).await;
    // The restored server gives the positions of the lost records to its own.
    for number in 0..20 {
        anna.put(
            &format!("/_matrix/client/v3/user/{}/account_data/a.b", anna.user_id),
            json!({ "number": number }),
        )
        .await
        .expect_ok();
    }
    anna.send_text(&room, "lost by the server").await;
    Files::flushed(&server).await;
    server.kill();

    let mut copy = Server::builder().prepare().unwrap();
    command(&copy, &["restore", &backup, "--mute"]).await;
    copy.launch().await.unwrap();
    let anna = anna.with_client(copy.client().clone());
    anna.send_text(&room, "after the restore").await;
    command(&copy, &["backup", "unmute"]).await;
    assert!(String::from_utf8_lossy(&copy.run(&["journal", "flush"]).stderr).contains("was restored"));
    let empty = folder.path().to_string_lossy();
    let moved = copy.run(&["journal", "plan", "--to", &empty]);
    assert!(String::from_utf8_lossy(&moved.stderr).contains("needs all earlier objects"), "{moved:?}");
    archive.plan_journal(&copy).await;
    let entries = Files::flushed(&copy).await.entries();
    assert_eq!(texts(&entries, &anna), ["in the backup", "lost by the server", "after the restore"]);
}

#[tokio::test]
async fn a_bucket_that_only_claims_object_lock_raises_the_alarm() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let plan = |bucket: &str| {
        let mut command = Command::new(server.binary());
        command.args(["journal", "plan", "--to", bucket, "--config"]).arg(server.config_file()).env_clear();
        command
            .envs([("AWS_ACCESS_KEY_ID", "id"), ("AWS_SECRET_ACCESS_KEY", "a planted secret")])
            .output()
            .unwrap()
    };
    let refused = plan(&bucket_without_locks(true));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("If-None-Match"), "{refused:?}");
    let accepted = plan(&bucket_without_locks(false));
    assert!(accepted.status.success(), "{accepted:?}");
    let status = async || root.get(STATUS).await.expect_ok();
    until("the probe has run", async || status().await["lock_verified"] == false).await;
    assert_eq!(status().await["alarms"], json!(["lock_broken"]));
    assert!(!server.run(&["journal", "status"]).status.success());
    let title = "Locked parts of the journal can be deleted";
    until("the alert arrives", async || root.sync(None).await.to_string().contains(title)).await;
    assert!(
        !has_word(&server.data_dir(), "a planted secret") && !server.log_text().contains("a planted secret")
    );
}

#[tokio::test]
async fn the_document_of_the_api_is_up_to_date() {
    let document = Server::start().await.get("/_alphorn/v1/journal/openapi.json").await.expect_ok();
    let document = serde_json::to_string_pretty(&document).unwrap() + "\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/journal-api.openapi.json");
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(path, &document).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == document, "run this test with ALPHORN_WRITE_DOCS=1");
}
