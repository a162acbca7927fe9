//! In supervised rooms the archiver reads, and reviewers decide about what it selects.

use std::{
    io::Write as _,
    process::{Command, Stdio},
    time::Duration,
};

use alphorn_archive_keys::{
    Envelope, MEGOLM, parse_signing_key,
    vodozemac::{
        Curve25519SecretKey, Ed25519Signature, base64_decode,
        pk_encryption::{Message, PkDecryption},
    },
};
use alphorn_tests::{
    Response, Server, User,
    archive::{ARCHIVE_USER, Archive, Sender, all_bytes, command, create_archived_room},
    user::room_path,
};
use serde_json::{Value, json};

use super::{API, eventually};
use crate::admin_api::{ADMIN, administrator};

const SUPERVISOR: &str = "@compliance:test.localhost";
const COMPLIANCE: &str = "/_alphorn/v1/compliance";

/// The server sees only that a note has the form of a ciphertext.
const NOTE: &str = "ZXBoZW1lcmFs.bm90ZQ.bWFj";

struct Reviewer {
    user: User,
    key: PkDecryption,
}

/// What a reviewer reads of a message.
#[derive(Debug)]
struct Opened {
    excerpt: Value,
    /// The decrypted event, if there is a key.
    event: Value,
}

fn decrypt(key: &PkDecryption, sealed: &str) -> Vec<u8> {
    let parts: Vec<&str> = sealed.split('.').collect();
    key.decrypt(&Message::from_base64(parts[1], parts[2], parts[0]).unwrap()).unwrap()
}

/// Decrypts with the key of one message, and a program that knows nothing of Megolm.
fn decrypt_message(key: &Value, ciphertext: &Value) -> Value {
    let bytes = |value: &Value| base64_decode(value.as_str().unwrap()).unwrap();
    let hex = |value: &Value| hex::encode(bytes(value));
    let mut command = Command::new("openssl");
    command.args(["enc", "-d", "-aes-256-cbc", "-K", &hex(&key["aes_key"]), "-iv", &hex(&key["aes_iv"])]);
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(&bytes(ciphertext)).unwrap();
    serde_json::from_slice(&child.wait_with_output().unwrap().stdout).unwrap()
}

impl Reviewer {
    async fn appoint(server: &Server, name: &str) -> Self {
        let user = server.register(name).await;
        command(server, &["role", "set", name, "--reviewer", "--records-manager"]).await;
        Self { user, key: PkDecryption::new() }
    }

    /// Returns all pages of a list.
    async fn items(&self, filter: &str) -> Vec<Value> {
        let (mut items, mut from) = (Vec::new(), String::new());
        loop {
            let page = self.user.get(&format!("{API}/review/items?{filter}{from}")).await.expect_ok();
            items.extend(page["items"].as_array().unwrap().iter().cloned());
            let Some(next) = page["next"].as_i64() else { return items };
            from = format!("&from={next}");
        }
    }

    fn excerpt(&self, message: &Value) -> Value {
        let envelope: Envelope = serde_json::from_str(message["excerpt"].as_str().unwrap()).unwrap();
        let secret: [u8; 32] = decrypt(&self.key, &envelope.readers[&self.user.user_id]).try_into().unwrap();
        let key = PkDecryption::from_key(Curve25519SecretKey::from_slice(&secret));
        serde_json::from_slice(&decrypt(&key, &envelope.content)).unwrap()
    }

    fn open(&self, message: &Value) -> Opened {
        let excerpt = self.excerpt(message);
        let has_key = excerpt["key"].is_object();
        let event = if has_key {
            decrypt_message(&excerpt["key"], &message["event"]["ciphertext"])
        } else {
            Value::Null
        };
        Opened { excerpt, event }
    }

    /// Returns the texts around an item, with `?` for what cannot be read.
    async fn context(&self, item: &Value) -> Vec<String> {
        let context =
            self.user.get(&format!("{API}/review/items/{}/context", item["item_id"])).await.expect_ok();
        let text =
            |message: &Value| self.open(message).event["content"]["body"].as_str().unwrap_or("?").to_owned();
        context["messages"].as_array().unwrap().iter().map(text).collect()
    }

    async fn decide(&self, item: &Value, outcome: &str, note: &str) -> Response {
        let path = format!("{API}/review/items/{}/decision", item["item_id"]);
        self.user.put(&path, json!({ "outcome": outcome, "note": note })).await
    }
}

/// A server with the supervised class `desk`, two reviewers, and a supervised room of Anna.
struct Bank {
    archive: Archive,
    server: Server,
    rita: Reviewer,
    rosa: Reviewer,
    anna: Sender,
    room: String,
}

fn rules(account: &str, sample_percent: u32, reviewers: [&Reviewer; 2]) -> String {
    let line =
        |one: &Reviewer| format!("\"{}\" = \"{}\"\n", one.user.user_id, one.key.public_key().to_base64());
    format!(
        "account = \"{account}\"\nsample_percent = {sample_percent}\n[reviewers]\n{}[word_lists]\n\
         Promises = [\"guaranteed return\", \"riskfree*\"]\n",
        reviewers.map(line).concat()
    )
}

/// Sends a text like a client that sees the supervisor among the members.
async fn say(sender: &mut Sender, room: &str, body: &str) -> String {
    sender.share_key_with(SUPERVISOR, room).await;
    sender.send_without_key(room, "m.room.message", json!({ "msgtype": "m.text", "body": body })).await
}

impl Bank {
    async fn open(sample_percent: u32) -> Self {
        let server =
            Server::builder().config("[registration]\nmode = \"open\"\nallow_guests = true").start().await;
        let mut archive = Archive::set_up(&server).await;
        let (rita, rosa) =
            (Reviewer::appoint(&server, "rita").await, Reviewer::appoint(&server, "rosa").await);
        let save = ["class", "save", "desk", "--name", "Desk", "--days", "3650", "--supervise"];
        command(&server, &["archive", "add-supervisor"]).await;
        assert!(!server.run_async(&save).await.status.success(), "no archiver reads yet");
        archive.set_supervision(&rules(SUPERVISOR, sample_percent, [&rita, &rosa]));
        archive.start_archiver(&server);
        let anna = Sender::new(&server.register("anna").await);
        let mut bank = Self { archive, server, rita, rosa, anna, room: String::new() };
        bank.status_when(|status| status["words"] == 2).await;
        command(&bank.server, &save).await;
        let encryption = json!({ "type": "m.room.encryption", "content": { "algorithm": MEGOLM } });
        let room =
            json!({ "io.alphorn.class": "desk", "preset": "public_chat", "initial_state": [encryption] });
        bank.room = bank.anna.user.create_room(room).await;
        bank
    }

    async fn status_when(&self, condition: impl Fn(&Value) -> bool) -> Value {
        let what = || format!("status of the supervision; archiver: {}", self.archive.archiver_log());
        eventually(what, async || {
            let status =
                self.rita.user.get(&format!("{API}/status")).await.expect_ok()["supervision"].clone();
            if condition(&status) { Ok(status) } else { Err(status) }
        })
        .await
    }

    /// Waits until the archiver has examined a number of events.
    async fn examined(&self, messages: u64) -> Value {
        self.status_when(|status| status["messages"] == messages).await
    }

    /// Lets one records manager propose a class for a room, and the other one confirm it.
    async fn reclassify(&self, room: &str, class: &str) {
        let change = json!({ "classify_room": { "room_id": room, "class_id": class } });
        let proposal = self.rita.user.post(&format!("{COMPLIANCE}/changes"), change).await.expect_ok();
        let confirm = format!("{COMPLIANCE}/proposals/{}/confirm", proposal["proposal_id"].as_str().unwrap());
        self.rosa.user.post(&confirm, json!({})).await.expect_ok();
    }

    async fn expect_signed_by_the_supervisor(&self, message: &Value) {
        let query = json!({ "device_keys": { SUPERVISOR: [] } });
        let found = self.rita.user.post("/_matrix/client/v3/keys/query", query).await.expect_ok();
        let master = found["master_keys"][SUPERVISOR]["keys"].as_object().unwrap().values().next().unwrap();
        let signature = Ed25519Signature::from_base64(message["signature"].as_str().unwrap()).unwrap();
        let text = format!("alphorn review excerpt\n{}", message["excerpt"].as_str().unwrap());
        parse_signing_key(master.as_str().unwrap()).unwrap().verify(text.as_bytes(), &signature).unwrap();
    }
}

#[tokio::test]
async fn reviewers_read_matches_edits_and_outside_contacts_and_the_server_does_not() {
    let mut bank = Bank::open(0).await;
    let room = bank.room.clone();
    let mut texts: Vec<String> = (0..12).map(|number| format!("Unguaranteed returns {number}")).collect();
    texts[7] = "Zermatt has a GUARANTÉED   return!".to_owned();
    let mut events = Vec::new();
    for (number, text) in texts.iter().enumerate() {
        events.push(say(&mut bank.anna, &room, text).await);
        // The context of an item then comes from three batches.
        if [4, 8].contains(&number) {
            bank.examined(number as u64 + 1).await;
        }
    }
    for (original, body) in
        [(&events[7], "Harmless now"), (&events[0], "Riskfreely yours"), (&events[1], "Typo")]
    {
        let relation = json!({ "rel_type": "m.replace", "event_id": original });
        let content = json!({ "body": "*", "m.new_content": { "body": body }, "m.relates_to": relation });
        bank.anna.send_without_key(&room, "m.room.message", content).await;
    }
    let guest = bank.server.post("/_matrix/client/v3/register?kind=guest", json!({})).await.expect_ok();
    bank.anna.user.invite(&room, guest["user_id"].as_str().unwrap()).await;
    bank.anna.user.invite(&room, &bank.rosa.user.user_id).await;
    assert_eq!(bank.examined(16).await["unreadable"], 0);
    bank.anna.user.redact(&room, &events[7]).await;

    let items = bank.rita.items("").await;
    let opened: Vec<Opened> = items.iter().map(|item| bank.rita.open(&item["message"])).collect();
    assert_eq!(opened.len(), 4, "{opened:#?}");
    let reasons: Vec<&Value> = opened.iter().map(|one| &one.excerpt["reasons"]).collect();
    assert_eq!(opened[0].event["content"]["body"], texts[7]);
    assert_eq!(items[0]["message"]["event"]["is_deleted"], true);
    assert_eq!(reasons[0]["words"], json!([{ "list": "Promises", "phrase": "guaranteed return" }]));
    assert_eq!((&reasons[1]["is_edit"], &reasons[1]["words"]), (&json!(true), &json!([])));
    assert_eq!(reasons[2]["words"][0]["phrase"], "riskfree*");
    assert_eq!(reasons[3]["is_outside_contact"], true);
    assert_eq!(bank.rita.context(&items[0]).await, texts[2..=10]);
    assert_eq!(bank.rosa.context(&items[2]).await[0], texts[0], "the context of an edit has its original");
    bank.expect_signed_by_the_supervisor(&items[0]["message"]).await;
    let size = |item: &Value| item["message"]["excerpt"].as_str().unwrap().len();
    assert_eq!(size(&items[0]), size(&items[1]), "the size must not reveal the reason");

    bank.archive.kill_archiver();
    let mut disks = [all_bytes(&bank.server.data_dir()), all_bytes(&bank.archive.state_dir())].concat();
    disks.extend((bank.server.log_text() + &bank.archive.archiver_log()).bytes());
    let has = |text: &str| memchr::memmem::find(&disks, text.as_bytes()).is_some();
    assert!(has(&events[7]), "the search must find what the server has");
    for secret in ["Zermatt", "guaranteed", "Promises", opened[0].excerpt["key"]["aes_key"].as_str().unwrap()]
    {
        assert!(!has(secret), "{secret}");
    }
}

#[tokio::test]
async fn decisions_have_a_name_and_nobody_reviews_their_own_messages() {
    let mut bank = Bank::open(100).await;
    let room = bank.room.clone();
    bank.rita.user.join(&room).await;
    say(&mut bank.anna, &room, "From Anna").await;
    say(&mut Sender::new(&bank.rita.user), &room, "From Rita").await;
    bank.anna.user.send_text(&room, "Not encrypted").await;
    bank.examined(3).await;
    let (rita, rosa) = (&bank.rita, &bank.rosa);
    let items = rosa.items("").await;
    let [of_anna, of_rita, in_clear] = items.as_slice() else { panic!("{items:?}") };
    assert_eq!(rita.items("").await, [of_anna.clone(), in_clear.clone()]);
    assert!(!of_rita["message"]["excerpt"].as_str().unwrap().contains("@rita"));
    rita.decide(of_rita, "cleared", "").await.expect_error(404, "M_NOT_FOUND");
    rita.user.get(&format!("{API}/review/items/{}/context", of_rita["item_id"])).await.expect_status(404);
    bank.anna.user.get(&format!("{API}/review/items")).await.expect_error(403, "M_FORBIDDEN");

    // An administrator can give out the role, but only the archiver's rules let somebody read.
    let mallory = Reviewer::appoint(&bank.server, "mallory").await;
    assert!(mallory.items("").await.iter().all(|item| item["message"].is_null()));
    assert!(mallory.context(in_clear).await.is_empty());
    mallory.decide(of_anna, "cleared", "").await.expect_error(403, "M_FORBIDDEN");

    rosa.decide(of_rita, "escalated", "").await.expect_error(400, "M_INVALID_PARAM");
    rosa.decide(of_rita, "escalated", "A note in clear").await.expect_error(400, "M_INVALID_PARAM");
    for _ in 0..2 {
        rosa.decide(of_rita, "escalated", NOTE).await.expect_ok();
        rita.decide(of_anna, "cleared", "").await.expect_ok();
    }
    rosa.decide(of_anna, "escalated", NOTE).await.expect_status(409);
    assert_eq!(rosa.items("").await, std::slice::from_ref(in_clear));
    assert!(rita.items("outcome=escalated").await.is_empty());
    let decision = &rosa.items("outcome=escalated").await[0]["decision"];
    assert_eq!((&decision["user_id"], &decision["note"]), (&json!(rosa.user.user_id), &json!(NOTE)));
    assert!(decision["decided_at_ms"].as_u64().unwrap() > 0);

    let root = administrator(&bank.server).await;
    for (action, by) in [("review.clear", &rita.user), ("review.escalate", &rosa.user)] {
        let audit = root.get(&format!("{ADMIN}/audit?action={action}")).await.expect_ok().to_string();
        assert_eq!(audit.matches(action).count(), 1, "{audit}");
        assert!(audit.contains(&by.user_id) && !audit.contains(&room), "{audit}");
    }
    let report = command(&bank.server, &["evidence"]).await;
    let lines = report["evidence"]["lines"].as_array().unwrap();
    let line = lines.iter().find(|line| line["id"] == "supervision").unwrap();
    assert_eq!((&line["basis"], &line["values"]["open"]), (&json!("measured"), &json!(1)), "{line}");
}

#[tokio::test]
async fn members_see_the_supervisor_and_earlier_messages_stay_closed() {
    let mut bank = Bank::open(100).await;
    let anna = bank.anna.user.clone();
    let sealed = create_archived_room(&anna, &[]).await;
    let old = bank.anna.send_text(&sealed, "Sealed").await;
    anna.post(&room_path(&sealed, "invite"), json!({ "user_id": SUPERVISOR })).await.expect_status(403);
    let alone = bank.server.run_async(&["class", "assign", "desk", &sealed]).await;
    assert!(String::from_utf8_lossy(&alone.stderr).contains("two people"), "{alone:?}");
    bank.reclassify(&sealed, "desk").await;
    for room in [&sealed, &bank.room] {
        assert_eq!(
            anna.state(room, "m.room.member", SUPERVISOR).await["displayname"],
            "Compliance (reads here)"
        );
        let members = anna.state(room, "io.element.functional_members", "").await;
        assert_eq!(members["service_members"], json!([ARCHIVE_USER, SUPERVISOR]));
        let notice = anna.messages(room).await.remove(0);
        assert!(
            notice["content"]["body"].as_str().unwrap().starts_with("Compliance reads here."),
            "{notice}"
        );
        anna.post(&room_path(room, "kick"), json!({ "user_id": SUPERVISOR })).await.expect_status(403);
        let redact = format!("redact/{}/1", alphorn_tests::segment(notice["event_id"].as_str().unwrap()));
        anna.put(&room_path(room, &redact), json!({})).await.expect_status(403);
    }
    let root = administrator(&bank.server).await;
    let lock = format!("/_matrix/client/v1/admin/lock/{SUPERVISOR}");
    root.put(&lock, json!({ "locked": true })).await.expect_status(403);

    // The archive has the key of both events. A server that lies about a room or a time gives the archiver just that: a
    // ciphertext whose sender did not see the supervisor.
    bank.anna.send_text(&sealed, "Only for the archive").await;
    let old = anna.get(&room_path(&sealed, &format!("event/{old}"))).await.expect_ok();
    say(&mut bank.anna, &sealed, "Supervised").await;
    anna.send(&sealed, "m.room.encrypted", old["content"].clone()).await;
    assert_eq!(bank.examined(3).await["unreadable"], 2);
    let items = bank.rita.items("").await;
    assert_eq!(bank.rita.context(&items[1]).await, ["?", "Supervised", "?"]);
    assert_eq!(bank.rita.excerpt(&items[2]["message"])["problem"], "no_key");
    assert_eq!(items[2]["is_readable"], false);
    bank.rita.decide(&items[2], "cleared", "").await.expect_error(400, "M_INVALID_PARAM");

    // The supervisor leaves with the class, and the archiver gets no more events of the room.
    bank.reclassify(&sealed, "trading").await;
    assert_eq!(anna.state(&sealed, "m.room.member", SUPERVISOR).await["membership"], "leave");
    say(&mut bank.anna, &sealed, "Sealed again").await;
    let last = say(&mut bank.anna, &bank.room, "Last").await;
    bank.examined(4).await;
    assert_eq!(bank.rita.items("").await[3]["message"]["event"]["event_id"], last);

    // The archiver does not let the server choose the account with which it reads.
    bank.archive.set_supervision(&rules("@other:test.localhost", 100, [&bank.rita, &bank.rosa]));
    bank.archive.start_archiver(&bank.server);
    let what = || "the archiver's refusal".to_owned();
    eventually(what, async || {
        let log = bank.archive.archiver_log();
        if log.contains("the supervisor of the server is not @other") { Ok(()) } else { Err(json!(log)) }
    })
    .await;
}

#[tokio::test]
async fn kills_neither_lose_nor_double_an_item_and_a_flood_uses_only_its_own_budget() {
    let mut bank = Bank::open(100).await;
    let room = bank.room.clone();
    let mut sent = vec![say(&mut bank.anna, &room, "First").await];
    for round in 0..12 {
        bank.anna.rotate(&room);
        sent.push(say(&mut bank.anna, &room, "Next").await);
        bank.archive.start_archiver(&bank.server);
        tokio::time::sleep(Duration::from_millis(rand::random_range(0..200))).await;
        if round == 6 {
            bank.server.kill();
            bank.server.start_again().await;
        }
        bank.archive.kill_archiver();
    }
    while sent.len() < 103 {
        sent.push(bank.anna.send_without_key(&room, "m.room.message", json!({ "body": "Flood" })).await);
    }
    bank.archive.start_archiver(&bank.server);
    bank.rosa.user.join(&room).await;
    sent.truncate(100);
    sent.push(say(&mut Sender::new(&bank.rosa.user), &room, "After the flood").await);
    let status = bank.examined(104).await;
    assert_eq!((&status["unreadable"], &status["left_out"]), (&json!(0), &json!(3)));
    let items = bank.rita.items("").await;
    let queued: Vec<&str> =
        items.iter().map(|item| item["message"]["event"]["event_id"].as_str().unwrap()).collect();
    assert_eq!(queued, sent);
    assert_eq!(items[99]["left_out"], 3);
    bank.archive.kill_archiver();
    bank.server.stop().await;
    command(&bank.server, &["store", "check"]).await;
}
