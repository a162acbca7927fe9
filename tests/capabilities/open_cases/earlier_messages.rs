//! Members pass on the keys of messages from before their room was archived, and the remaining gaps stay listed.

use alphorn_archive_keys::{
    MEGOLM, RoomKey,
    vodozemac::{base64_decode, base64_encode},
};
use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::archive::{ARCHIVED_CLASS, Sender, all_bytes, command, status_when};
use alphorn_tests::user::room_path;
use alphorn_tests::{Response, User};
use serde_json::{Value, json};

use super::bank::{Bank, parse_lines, result};
use super::opening::{contains, encrypted_file, text};

/// The key of a sender's next messages, as an entry of a bundle.
fn historic_key(sender: &mut Sender, room: &str) -> Value {
    let mut key = sender.room_key(room);
    let exported = RoomKey::from_session_key(key["session_key"].as_str().unwrap()).unwrap().export();
    key["session_key"] = exported.as_str().into();
    key
}

/// Returns a key with the same session id and another ratchet.
fn falsified(key: &Value) -> Value {
    let (mut key, mut bytes) = (key.clone(), base64_decode(key["session_key"].as_str().unwrap()).unwrap());
    bytes[10] ^= 1;
    key["session_key"] = base64_encode(bytes).into();
    key
}

/// Uploads a bundle, and returns the content of the event that offers it.
async fn bundle(bank: &Bank, member: &Sender, room: &str, keys: &[&Value]) -> Value {
    let bundle = json!({ "room_keys": keys, "withheld": [] }).to_string();
    json!({ "room_id": room, "file": encrypted_file(bank, member, bundle.as_bytes()).await["file"] })
}

async fn earlier(user: &User, room: &str) -> Response {
    user.get(&room_path(room, "earlier").replace("/_matrix/client/v3", "/_alphorn/v1/archive")).await
}

async fn say(sender: &mut Sender, room: &str, body: &str) -> String {
    sender.send_without_key(room, "m.room.message", text(body)).await
}

/// Writes six encrypted messages, and returns the key of Anna's first session, and of the end of her second one.
async fn write_history(anna: &mut Sender, ben: &mut Sender, room: &str) -> [Value; 2] {
    let whole = historic_key(anna, room);
    let first = say(anna, room, "first").await;
    say(anna, room, "second").await;
    anna.rotate(room);
    say(anna, room, "third").await;
    let end = historic_key(anna, room);
    say(anna, room, "fourth").await;
    say(ben, room, "fifth").await;
    // The copy is examined in another step than its original.
    for number in 0..200 {
        ben.user.send(room, "org.example.filler", json!({ "number": number })).await;
    }
    let copy = ben.user.get(&room_path(room, &format!("event/{first}"))).await.expect_ok()["content"].take();
    ben.user.send(room, "m.room.encrypted", copy).await;
    [whole, end]
}

/// Offers bundles that must close no gap, and waits until the archiver has processed them.
async fn offer_bad_bundles(bank: &Bank, ben: &mut Sender, room: &str, key: &Value) {
    let mut outsider = Sender::new(&bank.server.register("olga").await);
    earlier(&outsider.user, room).await.expect_error(403, "M_FORBIDDEN");
    let of_outsider = bundle(bank, &outsider, room, &[key]).await;
    outsider.send_to_archive("m.room_key_bundle", &of_outsider).await;
    let mut damaged = bundle(bank, ben, room, &[key]).await;
    damaged["file"]["hashes"]["sha256"] = base64_encode([0_u8; 32]).into();
    let mut of_other_room = key.clone();
    of_other_room["room_id"] = "!other".into();
    let of_other_room = bundle(bank, ben, room, &[&of_other_room]).await;
    let false_key = bundle(bank, ben, room, &[&falsified(key)]).await;
    for offer in [of_outsider, damaged, of_other_room, json!({ "room_id": room }), false_key] {
        ben.send_to_archive("m.room_key_bundle", &offer).await;
    }
    let status = status_when(&bank.server, |_| {
        bank.archive.archiver_log().matches("imported a key bundle").count() == 2
    });
    status.await;
    let status = command(&bank.server, &["archive", "status"]).await;
    assert_eq!(json!([status["archive"]["keys"], status["earlier"][0]["missing"]]), json!([0, 6]));
}

#[tokio::test]
async fn a_case_opens_earlier_messages_whose_true_keys_a_member_has_passed_on() {
    let mut bank = Bank::open().await;
    let (anna, ben) = (bank.server.register("anna").await, bank.server.register("ben").await);
    let encryption = json!({ "type": "m.room.encryption", "content": { "algorithm": MEGOLM } });
    let room = anna.create_room(json!({ "invite": [ben.user_id], "initial_state": [encryption] })).await;
    ben.join(&room).await;
    let (from_ms, mut anna, mut ben) = (SystemClock.now_ms(), Sender::new(&anna), Sender::new(&ben));
    let [whole, end] = write_history(&mut anna, &mut ben, &room).await;
    let until_ms = SystemClock.now_ms();
    earlier(&ben.user, &room).await.expect_error(404, "M_NOT_FOUND");

    command(&bank.server, &["class", "assign", ARCHIVED_CLASS, &room]).await;
    let status = status_when(&bank.server, |status| status["earlier"][0]["is_counted"] == true).await;
    let figures = json!({ "room_id": room, "is_counted": true, "messages": 6, "missing": 6 });
    assert_eq!(status["earlier"], json!([figures]));
    assert_eq!(earlier(&ben.user, &room).await.expect_ok(), json!({ "earlier": figures, "is_asked": true }));
    offer_bad_bundles(&bank, &mut ben, &room, &whole).await;

    // The bundle waits for the archiver.
    bank.archive.kill_archiver();
    let offer = bundle(&bank, &ben, &room, &[&whole, &end]).await;
    ben.send_to_archive("m.room_key_bundle", &offer).await;
    bank.archive.start_archiver(&bank.server);
    let status = status_when(&bank.server, |status| status["archive"]["keys"] == 2).await;
    assert_eq!(json!([status["earlier"][0]["missing"], status["gaps"]]), json!([3, []]));
    let case = bank.bundle("past", &[&room], (from_ms, until_ms)).await;
    bank.archive.kill_archiver();
    bank.server.stop().await;
    command(&bank.server, &["store", "check"]).await;

    let folders = [bank.server.data_dir(), bank.archive.state_dir(), bank.archive.journal_dir()];
    let disks: Vec<u8> = folders.iter().flat_map(|folder| all_bytes(folder)).collect();
    assert!(contains(&disks, whole["session_id"].as_str().unwrap()), "the search must find what is there");
    for secret in [&whole["session_key"], &offer["file"]["key"]["k"]] {
        assert!(!contains(&disks, &secret.as_str().unwrap()[8..40]), "a disk has {secret}");
    }
    let opened = bank.open_case(&case, "past.case", &[1, 2, 3]);
    result(&opened);
    assert!(contains(&opened.stderr, "keys of earlier messages, by @ben:test.localhost"), "{opened:?}");
    result(&bank.offline(&["export", "past.case", "export"], ""));
    let lines = parse_lines(&std::fs::read(bank.file("export/events.jsonl")).unwrap());
    let encrypted = lines.iter().filter(|line| line["event"]["type"] == "m.room.encrypted");
    let found: Vec<&str> = encrypted
        .map(|line| line["decrypted"]["content"]["body"].as_str().or(line["problem"].as_str()).unwrap())
        .collect();
    assert_eq!(found, ["first", "second", "key_starts_later", "fourth", "no_key", "other_sender"]);
}
