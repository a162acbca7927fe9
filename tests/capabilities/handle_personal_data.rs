//! Person files and erasure. The tests read the log and the data directory themselves, without the server's data map.

pub(crate) mod announcements;

use std::collections::BTreeMap;
use std::path::Path;

use alphorn_tests::alerts::until;
use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

use crate::admin_api::administrator;
use crate::back_up_continuously::{files_below, now, result_of, start_backups};

const API: &str = "/_alphorn/v1/privacy";
const CLIENT: &str = "/_matrix/client/v3";

/// All that Anna enters has this word.
const PLANTED: &str = "planted";

struct Ward {
    server: Server,
    root: User,
    officer: User,
    anna: User,
    ben: User,
    room: String,
    /// Anna's message, to which Ben has replied in a thread.
    message: String,
}

impl Ward {
    async fn start() -> Self {
        let server = Server::start().await;
        let (root, officer) = (administrator(&server).await, server.register("olga").await);
        result_of(&server, "role set olga --privacy-officer").await;
        let (anna, ben) = (server.register("anna").await, server.register("ben").await);
        for (user, name) in [(&anna, "planted name"), (&ben, "bens name")] {
            let path = format!("{CLIENT}/profile/{}/displayname", segment(&user.user_id));
            user.put(&path, json!({ "displayname": name })).await.expect_ok();
        }
        let room = ben.create_room(json!({ "invite": [anna.user_id] })).await;
        anna.join(&room).await;
        let message = anna.send_text(&room, "planted message").await;
        let thread = json!({ "rel_type": "m.thread", "event_id": message });
        ben.send(
            &room,
            "m.room.message",
            json!({ "msgtype": "m.text", "body": "bens reply", "m.relates_to": thread }),
        )
        .await;
        Self { server, root, officer, anna, ben, room, message }
    }

    async fn plant_messages(&self) {
        let Self { anna, ben, room, message, .. } = self;
        // A long message goes into the search index at once.
        anna.send_text(room, &"planted long ".repeat(200)).await;
        let text = json!({ "msgtype": "m.text", "body": "planted edit" });
        let relation = |kind: &str| json!({ "rel_type": kind, "event_id": message, "key": "planted key" });
        let edit = json!({ "msgtype": "m.text", "body": "*", "m.new_content": text, "m.relates_to": relation("m.replace") });
        anna.send(room, "m.room.message", edit).await;
        anna.send(room, "m.reaction", json!({ "m.relates_to": relation("m.annotation") })).await;
        let deleted = anna.send_text(room, "planted and deleted").await;
        let replace = json!({ "rel_type": "m.replace", "event_id": deleted });
        let edit =
            json!({ "msgtype": "m.text", "body": "*", "m.new_content": text, "m.relates_to": replace });
        anna.send(room, "m.room.message", edit).await;
        anna.redact(room, &deleted).await;
        let path = "/_matrix/media/v3/upload?filename=planted.txt";
        let upload = anna
            .raw(http::Method::POST, path, &[("content-type", "text/plain")], "planted file".into())
            .await;
        let file =
            json!({ "msgtype": "m.file", "body": "planted.txt", "url": upload.expect_ok()["content_uri"] });
        anna.send(room, "m.room.message", file).await;
        anna.create_room(json!({ "invite": [ben.user_id] })).await;
        let receipt = format!("{CLIENT}/rooms/{}/receipt/m.read/{}", segment(room), segment(message));
        anna.post(&receipt, json!({})).await.expect_ok();
        let report = format!("{CLIENT}/rooms/{}/report/{}", segment(room), segment(message));
        anna.post(&report, json!({ "reason": "planted reason" })).await.expect_ok();
        ben.post(&report, json!({ "reason": "bens reason" })).await.expect_ok();
    }

    async fn plant_account(&self) {
        let Self { anna, ben, server, .. } = self;
        let (own, word) = (segment(&anna.user_id), json!({ "word": PLANTED }));
        let session = json!({ "first_message_index": 0, "forwarded_count": 0, "is_verified": true, "session_data": word });
        let backup = json!({ "algorithm": "m.megolm_backup.v1.curve25519-aes-sha2", "auth_data": word });
        let version = anna.post(&format!("{CLIENT}/room_keys/version"), backup).await.expect_ok();
        for (path, body) in [
            (format!("profile/{own}/io.alphorn.department"), json!({ "io.alphorn.department": PLANTED })),
            (format!("devices/{}", anna.device_id), json!({ "display_name": "planted phone" })),
            (format!("user/{own}/account_data/org.example.note"), word.clone()),
            (
                format!("user/{own}/account_data/m.cross_signing.master"),
                json!({ "encrypted": { "k": "planted secret" } }),
            ),
            ("sendToDevice/org.example/1".to_owned(), json!({ "messages": { &ben.user_id: { "*": word } } })),
            (
                format!(
                    "room_keys/keys/{}/s?version={}",
                    segment(&self.room),
                    version["version"].as_str().unwrap()
                ),
                session,
            ),
        ] {
            anna.put(&format!("{CLIENT}/{path}"), body).await.expect_ok();
        }
        let filter = json!({ "room": { "timeline": { "types": [PLANTED] } } });
        anna.post(&format!("{CLIENT}/user/{own}/filter"), filter).await.expect_ok();
        result_of(server, "group add Ward anna ben --create").await;
    }

    fn path(&self, rest: &str) -> String {
        format!("{API}/people/{}{rest}", segment(&self.anna.user_id))
    }

    async fn file_page(&self, reader: &User, from: &Value) -> Value {
        let query = from.as_str().map(|from| format!("?from={from}")).unwrap_or_default();
        reader.get(&self.path(&format!("/file{query}"))).await.expect_ok()
    }

    async fn wait_for_erasure(&self, state: &str) {
        let has_state =
            async || self.officer.get(&self.path("/erasure")).await.expect_ok()["erasure"]["state"] == state;
        until(&format!("the erasure is {state}"), has_state).await;
    }
}

pub(crate) fn database(server: &Server) -> rusqlite::Connection {
    let flags = rusqlite::OpenFlags::SQLITE_OPEN_READ_ONLY;
    rusqlite::Connection::open_with_flags(server.data_dir().join("alphorn.db"), flags).unwrap()
}

/// Returns the facts of the log that are about a user, by record and index.
fn facts_about(server: &Server, user: &str) -> BTreeMap<(u64, u64), Value> {
    let (database, mut found) = (database(server), BTreeMap::new());
    let mut records =
        database.prepare(&format!("SELECT seq, {} FROM log", alphorn_tests::stored_log::JSON)).unwrap();
    for row in records.query_map([], |row| Ok((row.get::<_, u64>(0)?, row.get::<_, String>(1)?))).unwrap() {
        let (seq, body) = row.unwrap();
        let record: Value = serde_json::from_str(&body).unwrap();
        for (index, fact) in (0..).zip(record["facts"].as_array().unwrap()) {
            let is_about = if let Some(pdu) = fact.pointer("/room/event/pdu") {
                pdu["sender"] == user || pdu["state_key"] == user
            } else if let Some(reporter) = fact.pointer("/directory/reported/reporter") {
                reporter == user
            } else {
                record["aggregate"]["user"] == user || fact.to_string().contains(user)
            };
            found.extend(is_about.then(|| ((seq, index), fact.clone())));
        }
    }
    found
}

fn files_with_planted_word(folder: &Path) -> Vec<String> {
    // Files come and go while the server runs.
    let has_word = |bytes: Vec<u8>| String::from_utf8_lossy(&bytes).contains(PLANTED);
    let files = files_below(folder).into_iter().filter(|file| std::fs::read(file).is_ok_and(has_word));
    files.map(|file| file.display().to_string()).collect()
}

fn read_lines(path: &Path) -> Vec<Value> {
    std::fs::read_to_string(path).unwrap().lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

#[tokio::test]
async fn a_person_file_has_what_an_independent_reader_finds_in_the_log() {
    let ward = Ward::start().await;
    let Ward { server, anna, .. } = &ward;
    ward.plant_messages().await;
    ward.plant_account().await;
    for number in 0..40 {
        let path = format!("{CLIENT}/user/{}/account_data/org.example.large", segment(&anna.user_id));
        anna.put(&path, json!({ "number": number, "text": "x".repeat(60_000) })).await.expect_ok();
    }
    let folder = tempfile::tempdir().unwrap();
    let dir = folder.path().join("anna");
    // The server may still be writing Anna's name to her rooms.
    let before = facts_about(server, &anna.user_id);
    let result = result_of(server, &format!("person export anna --to {}", dir.display())).await;
    let (entries, after) = (read_lines(&dir.join("entries.jsonl")), facts_about(server, &anna.user_id));
    let key = |entry: &Value| (entry["record"].as_u64().unwrap(), entry["index"].as_u64().unwrap());
    let exported: BTreeMap<_, _> = entries.iter().map(|entry| (key(entry), entry)).collect();
    assert_eq!(exported.len(), entries.len(), "an entry is repeated");
    for (key, fact) in &before {
        assert!(exported.contains_key(key), "the file lacks {fact}");
    }
    let text = json!(entries).to_string();
    for (key, entry) in &exported {
        let fact = after.get(key).unwrap_or_else(|| panic!("{entry} is not about Anna"));
        let is_own = |pdu: &&Value| pdu["state_key"].as_str().is_none_or(|key| key != ward.ben.user_id);
        if let Some(pdu) = fact.pointer("/room/event/pdu").filter(is_own) {
            assert_eq!(entry["data"]["content"], pdu["content"]);
        }
        for secret in ["/account/registered/password_hash", "/account/token_issued/token_hash"] {
            assert!(
                fact.pointer(secret).is_none_or(|hash| !text.contains(hash.as_str().unwrap())),
                "{secret}"
            );
        }
    }
    for word in ["name", "phone", "reason", "and deleted", "key"] {
        assert!(text.contains(&format!("planted {word}")), "{word}");
    }
    assert!(
        !text.contains("bens ") && !text.contains("planted secret") && !text.contains(&anna.access_token)
    );
    assert_eq!(result["files"], 1);
    assert_eq!(std::fs::read(&files_below(&dir.join("files"))[0]).unwrap(), b"planted file");

    // The API has the same pages, and an interrupted command continues after the last complete one.
    let first = ward.file_page(anna, &Value::Null).await;
    let known = first["entries"].as_array().unwrap();
    assert!(first["next"].is_string() && known[0] == entries[0]);
    let (resumed, lines) = (folder.path().join("resumed"), known.iter().map(|entry| format!("{entry}\n")));
    let lines: String = lines.collect();
    let progress = json!({
        "user_id": anna.user_id, "next": first["next"], "bytes": lines.len(), "entries": known.len(), "files": 0,
        "missing_files": [],
    });
    std::fs::create_dir(&resumed).unwrap();
    std::fs::write(resumed.join("incomplete.json"), progress.to_string()).unwrap();
    std::fs::write(resumed.join("entries.jsonl"), lines + "{\"half a line").unwrap();
    result_of(server, &format!("person export anna --to {}", resumed.display())).await;
    let again = read_lines(&resumed.join("entries.jsonl"));
    assert!(entries.iter().all(|entry| again.iter().filter(|other| key(other) == key(entry)).count() == 1));
    let exports = again.iter().filter(|entry| entry["data"]["action"] == "privacy.export");
    assert_eq!(exports.map(|entry| &entry["data"]["via"]).collect::<Vec<_>>(), ["command_line", "person"]);

    let summary = anna.get(&ward.path("")).await.expect_ok();
    let messages = entries.iter().filter(|entry| entry["category"] == "messages").count();
    assert_eq!((&summary["categories"][0]["entries"], messages), (&json!(8), 8));
}

#[tokio::test]
async fn an_erased_person_stays_erased_after_a_restore() {
    let ward = Ward::start().await;
    let Ward { server, anna, ben, officer, .. } = &ward;
    ward.plant_messages().await;
    ward.plant_account().await;
    let (folder, path) = start_backups(server).await;
    anna.send_text(&ward.room, "planted after the snapshot").await;
    result_of(server, &format!("backup {path}/copy")).await;
    let time = now().await;
    let sql = "SELECT count(*) FROM search_data WHERE instr(block, CAST(?1 AS BLOB))";
    assert!(database(server).query_row(sql, [PLANTED], |row| row.get::<_, u64>(0)).unwrap() > 0);
    assert!(files_with_planted_word(&folder.path().join("copy")).len() > 1);

    let preview = result_of(server, "person erase anna").await;
    assert_eq!((&preview["erasure"], &preview["person"]["backup_days"]), (&Value::Null, &json!(35)));
    let request = json!({ "reason": "Request 17" });
    officer.post(&ward.path("/erasure"), request.clone()).await.expect_error(403, "M_FORBIDDEN");
    result_of(server, "user deactivate anna").await;
    officer.post(&ward.path("/erasure"), request).await.expect_ok();
    ward.wait_for_erasure("complete").await;
    let is_erased = async || {
        // A reader can have prevented emptying the write-ahead log. Later writes try again.
        let is_erased = files_with_planted_word(&server.data_dir()).is_empty();
        for number in 0..if is_erased { 0 } else { 64 } {
            let path = format!("{CLIENT}/user/{}/account_data/org.example", segment(&ben.user_id));
            ben.put(&path, json!({ "number": number })).await.expect_ok();
        }
        is_erased
    };
    until("no file has the word", is_erased).await;
    let seen = json!([ben.messages(&ward.room).await, ben.sync(None).await]).to_string();
    assert!(!seen.contains(PLANTED) && seen.contains("bens reply") && seen.contains(&ward.message), "{seen}");
    result_of(server, "audit verify").await;

    result_of(server, "backup status --wait").await;
    std::fs::write(folder.path().join("list"), result_of(server, "person erasures").await.to_string())
        .unwrap();
    let Ward { mut server, anna, ben, room, .. } = ward;
    server.stop().await;
    result_of(&server, "store check").await;
    let mut restores = vec![format!("restore --key {path}/recovery.key --at {time}")];
    // The copy of a node is no log.
    restores.extend(
        server.cluster_name().is_none().then(|| format!("restore {path}/copy --erasures {path}/list")),
    );
    for restore in restores {
        let mut copy = Server::builder().prepare().unwrap();
        assert_eq!(result_of(&copy, &restore).await["erasures"]["erased"], json!([anna.user_id]));
        assert_eq!(files_with_planted_word(&copy.data_dir()), [""; 0], "{restore}");
        if server.cluster_name().is_none() {
            copy.launch().await.unwrap();
            let (anna, ben) =
                (anna.with_client(copy.client().clone()), ben.with_client(copy.client().clone()));
            anna.get(&format!("{CLIENT}/account/whoami")).await.expect_error(401, "M_UNKNOWN_TOKEN");
            let has_left =
                async || ben.state(&room, "m.room.member", &anna.user_id).await["membership"] == "leave";
            until("Anna has left", has_left).await;
            assert!(json!(ben.messages(&room).await).to_string().contains("bens reply"));
            copy.stop().await;
            assert_eq!(files_with_planted_word(&copy.data_dir()), [""; 0], "{restore}");
        }
    }
}

#[tokio::test]
async fn holds_and_classes_defer_an_erasure_and_the_person_does_not_see_them() {
    let ward = Ward::start().await;
    let Ward { server, anna, ben, officer, .. } = &ward;
    let (held, classified) = (anna.create_room(json!({})).await, anna.create_room(json!({})).await);
    anna.send_text(&held, "held words").await;
    anna.send_text(&classified, "classified words").await;
    anna.upload("text/plain", "perhaps in an encrypted message").await;
    result_of(server, "class save care --name Care --days 3650").await;
    result_of(server, &format!("class assign care {classified}")).await;
    result_of(server, "role set olga --privacy-officer --records-manager").await;
    result_of(server, "role set ben --records-manager").await;
    let compliance = "/_alphorn/v1/compliance";
    for (id, hold) in [
        ("room", json!({ "name": "Lawsuit", "rooms": [held] })),
        ("person", json!({ "name": "Lawsuit", "people": [anna.user_id] })),
    ] {
        ben.put(&format!("{compliance}/holds/{id}"), hold).await.expect_ok();
    }
    let own = json!([ward.file_page(anna, &Value::Null).await, anna.get(&ward.path("")).await.expect_ok()])
        .to_string();
    assert!(
        own.contains("held words")
            && !own.contains("Lawsuit")
            && !own.contains("legal")
            && !own.contains("holds."),
        "{own}"
    );

    let preview = result_of(server, "person erase anna --yes --reason 17").await;
    assert_eq!((&preview["is_held"], &preview["classes"][0]["rooms"]), (&json!(true), &json!(1)));
    ward.wait_for_erasure("deferred").await;
    let remaining = || {
        let log = json!(facts_about(server, &anna.user_id).into_values().collect::<Vec<_>>()).to_string();
        ["planted message", "held words", "classified words"].map(|words| log.contains(words))
    };
    assert_eq!(remaining(), [true, true, true]);
    let is_announced =
        async || announcements::targets(&ben.messages(&ward.room).await).contains(&ward.message);
    assert!(!is_announced().await);
    for (id, expected) in [("person", [false, true, true]), ("room", [false, false, true])] {
        let release = json!({ "release_hold": { "hold_id": id } });
        let proposal = ben.post(&format!("{compliance}/changes"), release).await.expect_ok();
        let confirm = format!("{compliance}/proposals/{}/confirm", proposal["proposal_id"].as_str().unwrap());
        officer.post(&confirm, json!({})).await.expect_ok();
        until("the erasure continues", async || remaining() == expected).await;
    }
    ward.wait_for_erasure("deferred").await;
    assert!(is_announced().await);
    let files =
        database(server).query_row("SELECT count(*) FROM media WHERE deleted = 0", [], |row| row.get(0));
    assert_eq!(files, Ok(1));
    let Ward { mut server, .. } = ward;
    server.stop().await;
    result_of(&server, "store check").await;
}

#[tokio::test]
async fn only_the_person_and_privacy_officers_have_access() {
    let ward = Ward::start().await;
    let Ward { server, root, officer, anna, ben, .. } = &ward;
    let for_officers = [ward.path("/erasure"), format!("{API}/erasures"), format!("{API}/people?search=an")];
    for path in [ward.path(""), ward.path("/file")].iter().chain(&for_officers) {
        server.get(path).await.expect_error(401, "M_MISSING_TOKEN");
        root.get(path).await.expect_error(403, "M_FORBIDDEN");
        ben.get(path).await.expect_error(403, "M_FORBIDDEN");
        officer.get(path).await.expect_ok();
    }
    for path in &for_officers {
        anna.get(path).await.expect_error(403, "M_FORBIDDEN");
    }
    result_of(server, "user deactivate anna").await;
    root.post(&ward.path("/erasure"), json!({ "reason": "x" })).await.expect_error(403, "M_FORBIDDEN");
    officer.post(&ward.path("/erasure"), json!({ "reason": " " })).await.expect_error(400, "M_INVALID_PARAM");
    officer.get(&ward.path("/file?from=x")).await.expect_error(400, "M_INVALID_PARAM");
    officer.get(&format!("{API}/people/nobody/file")).await.expect_error(404, "M_NOT_FOUND");
    assert_eq!(officer.get(&for_officers[2]).await.expect_ok()["people"][0]["user_id"], anna.user_id);
    let audit = root.get("/_alphorn/admin/v1/audit?action=privacy.export").await.expect_ok().to_string();
    assert!(audit.contains(&officer.user_id) && audit.contains(&anna.user_id), "{audit}");

    let document = server.get(&format!("{API}/openapi.json")).await.expect_ok();
    let register = String::from_utf8(server.run_async(&["person", "register"]).await.stdout).unwrap();
    let document = serde_json::to_string_pretty(&document).unwrap() + "\n";
    for (name, text) in [("openapi/privacy-api.openapi.json", document), ("reference/register.md", register)]
    {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs").join(name);
        if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
            std::fs::write(&path, &text).unwrap();
        }
        assert!(std::fs::read_to_string(path).unwrap() == text, "run this test with ALPHORN_WRITE_DOCS=1");
    }
}

#[tokio::test]
async fn queries_files_and_erasures_of_one_account_have_separate_rate_limits() {
    let server = Server::builder().config("[limits]\nrate_limits = true").start().await;
    let (anna, ben) = (server.register("anna").await, server.register("ben").await);
    let own = format!("{API}/people/{}", segment(&anna.user_id));
    // Refused requests count, too, and cost the test little.
    for (method, path, burst) in [
        (http::Method::GET, format!("{API}/erasures"), 100),
        (http::Method::GET, format!("{own}/file?from=x"), 200),
        (http::Method::POST, format!("{own}/erasure"), 30),
    ] {
        let is_limited =
            async |user: &User| user.raw(method.clone(), &path, &[], "".into()).await.status == 429;
        let mut accepted = 0;
        while !is_limited(&anna).await {
            accepted += 1;
            assert!(accepted < 2_000, "{path} has no limit");
        }
        assert!(accepted >= burst, "{path} was limited after {accepted} requests");
        assert!(!is_limited(&ben).await, "{path}");
    }
    anna.get("/_alphorn/v1/compliance/me").await.expect_ok();
}
