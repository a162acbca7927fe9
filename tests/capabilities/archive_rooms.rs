//! An organisation archives encrypted rooms, so that only several officers together can open them.

mod archiver;
mod metrics;
mod mistakes;
mod rooms;
mod supervision;

use alphorn_archive_keys::{SealedKey, vodozemac::base64_decode};
use alphorn_tests::stored_log::JSON;
use alphorn_tests::wait;
use alphorn_tests::{
    Server, User,
    archive::{
        ARCHIVE_USER, ARCHIVED_CLASS, Archive, Sender, all_bytes, command, create_archived_room, status_when,
    },
    user::room_path,
};
use rusqlite::{Connection, OpenFlags};
use serde_json::{Value, json};

const API: &str = "/_alphorn/v1/archive";

/// A server with an archive, a records manager, and an archived room of Anna.
struct Bank {
    archive: Archive,
    server: Server,
    rita: User,
    anna: Sender,
    room: String,
}

impl Bank {
    async fn open() -> Self {
        let server = Server::start().await;
        let archive = Archive::set_up(&server).await;
        let (rita, anna) = (server.register("rita").await, server.register("anna").await);
        command(&server, &["role", "set", "rita", "--records-manager"]).await;
        let room = create_archived_room(&anna, &[]).await;
        Self { archive, server, rita, anna: Sender::new(&anna), room }
    }

    async fn status_when(&self, condition: impl Fn(&Value) -> bool) -> Value {
        let what = || format!("status of the archive; archiver: {}", self.archive.archiver_log());
        eventually(what, async || {
            let status = self.rita.get(&format!("{API}/status")).await.expect_ok();
            if condition(&status) { Ok(status) } else { Err(status) }
        })
        .await
    }

    /// Waits until the archive reports the given numbers of messages and of missing keys.
    async fn counted(&self, messages: u64, missing: u64) -> Value {
        self.status_when(|status| {
            status["classes"][0]["messages"] == messages && status["classes"][0]["missing"] == missing
        })
        .await
    }

    /// Returns the first column of a query on the server's store.
    fn query(&self, sql: &str) -> Vec<String> {
        let path = self.server.data_dir().join("alphorn.db");
        let connection = Connection::open_with_flags(path, OpenFlags::SQLITE_OPEN_READ_ONLY).unwrap();
        let mut statement = connection.prepare(sql).unwrap();
        statement.query_map([], |row| row.get(0)).unwrap().map(Result::unwrap).collect()
    }

    /// Waits until the archiver has saved its state, and the server has deleted its messages.
    async fn drained(&self) {
        let what = || format!("an empty inbox; archiver: {}", self.archive.archiver_log());
        eventually(what, async || match self.query("SELECT sender FROM to_device") {
            senders if senders.is_empty() => Ok(()),
            senders => Err(json!(senders)),
        })
        .await;
    }

    fn sealed_key(&self, session: &str) -> SealedKey {
        let found = self.query(&format!("SELECT coalesce(data, (SELECT value -> 2 FROM log, json_tree({JSON}) WHERE seq = pos / {} \
             AND type = 'array' AND instr(path, 'sessions') AND value ->> 1 = session)) FROM backup_sessions LEFT JOIN backup_copies USING (id, session) WHERE session = '{session}'", alphorn_model::Position::new(1, 0).0));
        assert_eq!(found.len(), 1, "entries for the session {session}");
        serde_json::from_str(&found[0]).unwrap()
    }

    /// Opens a message with three shares, and returns its text.
    async fn open_message(&self, event_id: &str) -> String {
        let event =
            self.anna.user.get(&room_path(&self.room, &format!("event/{event_id}"))).await.expect_ok();
        let [session, ciphertext] =
            ["session_id", "ciphertext"].map(|field| event["content"][field].as_str().unwrap());
        let mut key = self.archive.key(&[5, 1, 3]).unwrap().open(&self.sealed_key(session), session).unwrap();
        key.decrypt(&self.room, ciphertext).unwrap().event["content"]["body"].as_str().unwrap().to_owned()
    }
}

async fn eventually<T>(what: impl Fn() -> String, attempt: impl AsyncFn() -> Result<T, Value>) -> T {
    wait::eventually("the archive", async || {
        attempt().await.map_err(|last| format!("{last}, instead of {}", what()))
    })
    .await
}

/// Waits for a notice of the archive to a person, and returns its text.
async fn notice(user: &User, kind: &str) -> String {
    let find = |sync: &Value| {
        let rooms = sync["rooms"]["join"].as_object()?.values();
        let mut events = rooms.flat_map(|room| room["timeline"]["events"].as_array().into_iter().flatten());
        let event = events.find(|event| {
            event["sender"] == ARCHIVE_USER && event["content"]["io.alphorn.archive"] == kind
        })?;
        event["content"]["body"].as_str().map(str::to_owned)
    };
    user.sync_until(None, find).await.0
}

fn contains(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).any(|window| window == part)
}

/// The forms in which a file could contain the ratchet of a room key: bytes, base64, and an array of JSON.
fn forms_of(room_key: &Value) -> [Vec<u8>; 3] {
    let text = room_key["session_key"].as_str().unwrap();
    let ratchet = base64_decode(text).unwrap()[6..30].to_vec();
    let numbers = json!(ratchet).to_string().trim_matches(['[', ']']).as_bytes().to_vec();
    [ratchet, text.as_bytes()[8..40].to_vec(), numbers]
}

#[tokio::test]
async fn three_officers_open_a_message_and_the_disks_with_two_shares_do_not() {
    let mut bank = Bank::open().await;
    let (room, word) = (bank.room.clone(), format!("planted-{:032x}", rand::random::<u128>()));
    let room_key = bank.anna.room_key(&room);
    bank.anna.share_key(&room).await;
    let event = bank.anna.send_text(&room, &word).await;
    bank.anna.user.send_text(&room, "an unencrypted control").await;
    let status = bank.counted(1, 0).await;
    assert_eq!((&status["archive"]["keys"], &status["gaps"]), (&json!(1), &json!([])));
    bank.drained().await;
    command(&bank.server, &["journal", "flush"]).await;

    let folders = [bank.server.data_dir(), bank.archive.state_dir(), bank.archive.journal_dir()];
    let mut disks: Vec<u8> = folders.iter().flat_map(|folder| all_bytes(folder)).collect();
    disks.extend((bank.server.log_text() + &bank.archive.archiver_log()).bytes());
    assert!(contains(&disks, b"an unencrypted control"), "the search must find what is there");
    for secret in forms_of(&room_key).into_iter().chain([word.clone().into_bytes()]) {
        assert!(!contains(&disks, &secret), "a disk has {}", String::from_utf8_lossy(&secret));
    }
    for (one, other) in (1..=5).flat_map(|one| (one..=5).map(move |other| (one, other))) {
        assert!(bank.archive.key(&[one, other, other]).is_err(), "shares {one} and {other}");
        assert!(!bank.archive.opens_without_threshold(&[one, other]), "only {one} and {other} give the key");
    }
    assert!(bank.archive.opens_without_threshold(&[2, 4, 5]));
    assert_eq!(bank.open_message(&event).await, word);
    let session = bank.anna.session_id(&room);
    let receipt = bank.sealed_key(&session).receipt(&bank.archive.manifest()).unwrap();
    assert_eq!(
        (receipt.sender, receipt.sender_device),
        (bank.anna.user.user_id, Some(bank.anna.user.device_id))
    );
}

#[tokio::test]
async fn a_device_that_withholds_a_key_is_named_until_it_sends_it() {
    let mut bank = Bank::open().await;
    let (room, anna) = (bank.room.clone(), bank.anna.user.clone());
    let from_start = bank.anna.room_key(&room);
    let first = bank.anna.send_without_key(&room, "m.room.message", json!({ "body": "first" })).await;
    bank.anna.send_without_key(&room, "m.room.message", json!({ "body": "second" })).await;
    let status = bank.counted(2, 2).await;
    let gap = &status["gaps"][0];
    assert_eq!(
        [&gap["sender"], &gap["device_id"], &gap["room_id"]],
        [&json!(anna.user_id), &json!(anna.device_id), &json!(room)]
    );
    assert_eq!(gap["messages"], 2);
    assert!(notice(&anna, "own_key_missing").await.contains(&anna.device_id));
    let told = notice(&bank.rita, "key_missing").await;
    assert!(told.contains(&anna.user_id) && told.contains(&anna.device_id), "{told}");
    anna.get(&format!("{API}/status")).await.expect_error(403, "M_FORBIDDEN");

    // A key opens only the messages from its index on. Messages of other rooms are not counted.
    let other = anna.create_room(json!({})).await;
    bank.anna.send_without_key(&other, "m.room.message", json!({})).await;
    bank.anna.share_key(&room).await;
    bank.anna.send_text(&room, "third").await;
    bank.counted(3, 2).await;
    // This copy arrives when the archive has a key of its session already.
    let copy = anna.get(&room_path(&room, &format!("event/{first}"))).await.expect_ok()["content"].take();
    anna.send(&room, "m.room.encrypted", copy).await;
    bank.counted(4, 3).await;
    bank.anna.send_to_archive("m.room_key", &from_start).await;
    assert_eq!(bank.counted(4, 0).await["gaps"], json!([]));
    assert_eq!(bank.open_message(&first).await, "first");

    anna.send(&room, "m.room.encrypted", json!({ "algorithm": "unknown" })).await;
    bank.counted(5, 1).await;
    bank.archive.kill_archiver();
    bank.server.stop().await;
    command(&bank.server, &["store", "check"]).await;
}

#[tokio::test]
async fn officers_prove_their_shares_and_too_few_proofs_raise_an_alarm() {
    let (server, archive) = (Server::start().await, Archive::ceremony());
    let rita = server.register("rita").await;
    command(&server, &["role", "set", "rita", "--records-manager"]).await;
    // The ceremony was long ago.
    let mut manifest = archive.manifest();
    manifest.created_ms = 1;
    std::fs::write(archive.file("archive.json"), json!(manifest).to_string()).unwrap();
    archive.install(&server).await;
    assert!(notice(&rita, "shares_unproved").await.contains("last year: 0."));

    let prove = async |archive: &Archive, number: u8| {
        let [share, manifest] =
            [format!("share-{number}.txt"), "archive.json".to_owned()].map(|name| archive.file(&name));
        let arguments =
            ["archive", "check-share", share.to_str().unwrap(), "--manifest", manifest.to_str().unwrap()];
        let proof = command(&server, &arguments).await["proof"].clone();
        rita.post(&format!("{API}/proofs"), json!({ "proof": proof })).await
    };
    prove(&Archive::ceremony(), 1).await.expect_error(400, "M_INVALID_PARAM");
    for number in 1..=4 {
        let status = rita.get(&format!("{API}/status")).await.expect_ok();
        assert_eq!(status["archive"]["has_spare_share"], false, "before share {number}");
        prove(&archive, number).await.expect_ok();
    }
    let status = status_when(&server, |status| status["archive"]["has_spare_share"] == true).await;
    assert_eq!(status["archive"]["shares"][4]["is_current"], false);
}

#[tokio::test]
async fn a_class_is_archived_only_when_its_messages_and_keys_will_be_kept() {
    let (server, mut archive) = (Server::start().await, Archive::ceremony());
    let refusal = async |arguments: &[&str]| {
        let output = server.run_async(arguments).await;
        assert!(!output.status.success(), "{arguments:?} was accepted");
        String::from_utf8_lossy(&output.stderr).into_owned()
    };
    let save = ["class", "save", ARCHIVED_CLASS, "--name", "Trading", "--days", "3650", "--archive"];
    assert!(refusal(&save).await.contains("no archive key"));
    server.register("records").await;
    let manifest = archive.file("archive.json");
    let install = ["archive", "install", manifest.to_str().unwrap(), "--username", "records"];
    assert!(refusal(&install).await.contains("@records:test.localhost exists already"));
    archive.install(&server).await;
    assert!(refusal(&save).await.contains("no archiver"));
    archive.start_archiver(&server);
    status_when(&server, |status| status["archive"]["archivers"][0].is_object()).await;
    assert!(refusal(&save).await.contains("no journal"));
    archive.plan_journal(&server).await;
    command(&server, &save).await;
    assert!(refusal(&save[..7]).await.contains("two people"));
    let other = Archive::ceremony();
    assert!(
        refusal(&["archive", "install", other.file("archive.json").to_str().unwrap()])
            .await
            .contains("another key is installed")
    );
}

#[tokio::test]
async fn the_document_of_the_api_is_up_to_date() {
    let document = Server::start().await.get(&format!("{API}/openapi.json")).await.expect_ok();
    let document = serde_json::to_string_pretty(&document).unwrap() + "\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/archive-api.openapi.json");
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(path, &document).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == document, "run this test with ALPHORN_WRITE_DOCS=1");
}
