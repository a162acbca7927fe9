//! The archiver survives kills and hostile messages, and its disk opens nothing that it has received.

use std::time::Duration;

use alphorn_archive_keys::{
    RoomKey,
    vodozemac::{
        base64_decode, base64_encode,
        olm::{Account, OlmMessage, Session, SessionConfig, SessionPickle},
    },
};
use alphorn_tests::archive::{Archive, Sender};
use serde_json::{Value, json};

use super::{Bank, eventually, notice};

fn device_file(archive: &Archive) -> Value {
    // The archiver overwrites a file after it has replaced it.
    let read =
        || serde_json::from_slice(&std::fs::read(archive.state_dir().join("device.json")).unwrap()).ok();
    std::iter::repeat_with(read).take(100).flatten().next().unwrap()
}

/// Returns true if somebody with the archiver's disk can decrypt a to-device message.
fn disk_opens(archive: &Archive, sent: &Value) -> bool {
    let only = |object: &Value| object.as_object().unwrap().values().next().unwrap().clone();
    let message: OlmMessage = serde_json::from_value(only(&only(sent)["ciphertext"])).unwrap();
    let OlmMessage::PreKey(first) = &message else { panic!("expected a pre-key message") };
    let mut account =
        Account::from_pickle(serde_json::from_value(device_file(archive)["account"].clone()).unwrap());
    let files = std::fs::read_dir(archive.state_dir())
        .unwrap()
        .map(|entry| std::fs::read(entry.unwrap().path()).unwrap());
    let mut sessions =
        files.flat_map(|file| serde_json::from_slice::<Vec<SessionPickle>>(&file).unwrap_or_default());
    sessions.any(|pickle| Session::from_pickle(pickle).decrypt(&message).is_ok())
        || account.create_inbound_session(SessionConfig::version_1(), first.identity_key(), first).is_ok()
}

async fn send_key(sender: &mut Sender, room: &str) -> Value {
    sender.rotate(room);
    let key = sender.room_key(room);
    sender.send_to_archive("m.room_key", &key).await
}

#[tokio::test]
async fn kills_of_archiver_and_server_lose_no_key() {
    let mut bank = Bank::open().await;
    let (room, mut events, mut sent) = (bank.room.clone(), Vec::new(), Vec::new());
    // The archiver has published its keys, and then does not run.
    sent.push(send_key(&mut bank.anna, &room).await);
    bank.drained().await;
    bank.archive.kill_archiver();
    sent.push(send_key(&mut bank.anna, &room).await);
    events.push(bank.anna.send_text(&room, "0").await);
    assert!(disk_opens(&bank.archive, &sent[1]), "the disk must open a message that still waits");
    notice(&bank.rita, "archiver_silent").await;
    for round in 1..=24 {
        // Both old and new Olm sessions are interrupted.
        if round % 3 == 0 {
            bank.anna = Sender::new(&bank.anna.user);
        }
        sent.push(send_key(&mut bank.anna, &room).await);
        events.push(bank.anna.send_text(&room, &round.to_string()).await);
        bank.archive.start_archiver(&bank.server);
        tokio::time::sleep(Duration::from_millis(rand::random_range(0..120))).await;
        if round == 12 {
            bank.server.kill();
            bank.server.start_again().await;
        }
        bank.archive.kill_archiver();
    }
    bank.archive.start_archiver(&bank.server);
    bank.counted(25, 0).await;
    bank.drained().await;
    bank.archive.kill_archiver();
    for (round, event) in events.iter().enumerate() {
        assert_eq!(bank.open_message(event).await, round.to_string());
    }
    assert_eq!(sent.iter().position(|message| disk_opens(&bank.archive, message)), None);
}

/// Restarts the archiver as if its fallback key were old, and waits until its state meets a condition.
async fn age_fallback_key(bank: &mut Bank, age_ms: u64, condition: impl Fn(&Value) -> bool) {
    bank.archive.kill_archiver();
    let mut state = device_file(&bank.archive);
    state["published"]["fallback_since_ms"] =
        json!(state["published"]["fallback_since_ms"].as_u64().unwrap() - age_ms);
    std::fs::write(bank.archive.state_dir().join("device.json"), state.to_string()).unwrap();
    bank.archive.start_archiver(&bank.server);
    wait_for_state(&bank.archive, condition).await;
}

async fn wait_for_state(archive: &Archive, condition: impl Fn(&Value) -> bool) {
    eventually(
        || archive.archiver_log(),
        async || match device_file(archive) {
            state if state["published"]["fallback_since_ms"].is_u64() && condition(&state) => Ok(()),
            state => Err(state["published"].clone()),
        },
    )
    .await;
}

#[tokio::test]
async fn the_disk_opens_messages_under_a_fallback_key_only_for_a_day() {
    let mut bank = Bank::open().await;
    wait_for_state(&bank.archive, |_| true).await;
    bank.archive.kill_archiver();
    let device = bank.query("SELECT device FROM archivers").remove(0);
    while bank.anna.claim(&device).await["fallback"] != true {}
    let room = bank.room.clone();
    let sent = send_key(&mut bank.anna, &room).await;
    let first = device_file(&bank.archive)["published"]["fallback_key"].clone();
    age_fallback_key(&mut bank, 24 * 3_600_000, |state| state["published"]["fallback_key"] != first).await;
    bank.drained().await;
    bank.archive.kill_archiver();
    assert!(disk_opens(&bank.archive, &sent), "clients may still use the previous fallback key");
    age_fallback_key(&mut bank, 3_600_000, |state| {
        state["account"]["fallback_keys"]["previous_fallback_key"].is_null()
    })
    .await;
    bank.archive.kill_archiver();
    assert!(!disk_opens(&bank.archive, &sent));

    // The session that began with that key continues.
    bank.archive.start_archiver(&bank.server);
    bank.anna.rotate(&room);
    bank.anna.send_text(&room, "later").await;
    assert_eq!(bank.counted(1, 0).await["archive"]["keys"], 2);
}

#[tokio::test]
async fn hostile_messages_neither_stop_the_archiver_nor_add_or_replace_keys() {
    let mut bank = Bank::open().await;
    let (room, user) = (bank.room.clone(), bank.server.register("mallory").await);
    let (mut mallory, mut stranger) = (Sender::new(&user), Sender::new(&bank.rita));
    bank.anna.user.invite(&room, &user.user_id).await;
    user.join(&room).await;

    // A member knows Anna's key, and offers a false one for her session before she sends hers.
    let real = bank.anna.room_key(&room);
    let falsify = |key: &str| {
        let mut bytes = base64_decode(key).unwrap();
        bytes[10] ^= 1;
        let mut content = real.clone();
        content["session_key"] = json!(base64_encode(bytes));
        content
    };
    let signed = real["session_key"].as_str().unwrap();
    for key in [falsify(signed), falsify(&RoomKey::from_session_key(signed).unwrap().export())] {
        mallory.send_to_archive("m.room_key", &key).await;
        mallory.send_to_archive("m.forwarded_room_key", &key).await;
    }
    let mut renamed = mallory.room_key(&room);
    renamed["session_id"] = real["session_id"].clone();
    let replayed = mallory.send_to_archive("m.room_key", &renamed).await;
    mallory.send_raw(&replayed).await;
    for content in
        [json!({}), json!({ "algorithm": "m.olm.v1.curve25519-aes-sha2", "sender_key": 7, "ciphertext": [] })]
    {
        mallory.send_raw(&json!({ "*": content })).await;
    }
    let own = user.create_room(json!({})).await;
    for room in [own.as_str(), "!unknown:test.localhost", &"!".repeat(10_000)] {
        mallory.share_key(room).await;
    }
    stranger.share_key(&room).await;
    bank.drained().await;
    assert_eq!(bank.query("SELECT session FROM backup_sessions"), [""; 0]);

    bank.anna.send_to_archive("m.room_key", &real).await;
    let event = bank.anna.send_text(&room, "real").await;
    // The better key comes first. Otherwise it could replace the other one, which the archive keeps.
    mallory.send_to_archive("m.room_key", &real).await;
    mallory.send_to_archive("m.room_key", &bank.anna.room_key(&room)).await;
    bank.drained().await;
    assert_eq!(bank.counted(1, 0).await["archive"]["keys"], 2, "one entry for each sender");
    assert_eq!(bank.open_message(&event).await, "real");
    let receipt =
        bank.sealed_key(real["session_id"].as_str().unwrap()).receipt(&bank.archive.manifest()).unwrap();
    assert_eq!(receipt.sender, bank.anna.user.user_id);

    // A key that another member passes on first neither counts as Anna's, nor keeps hers out.
    bank.anna.rotate(&room);
    let passed_on = bank.anna.room_key(&room);
    mallory.send_to_archive("m.room_key", &passed_on).await;
    bank.drained().await;
    bank.anna.send_text(&room, "second").await;
    bank.counted(2, 1).await;
    bank.anna.send_to_archive("m.room_key", &passed_on).await;
    bank.counted(2, 0).await;

    // A key that waits for the archiver is stored although its sender was removed and invited again.
    bank.archive.kill_archiver();
    mallory.rotate(&room);
    mallory.send_text(&room, "third").await;
    let kick = alphorn_tests::user::room_path(&room, "kick");
    bank.anna.user.post(&kick, json!({ "user_id": user.user_id })).await.expect_ok();
    bank.anna.user.invite(&room, &user.user_id).await;
    bank.archive.start_archiver(&bank.server);
    bank.counted(3, 0).await;

    // The archiver of another ceremony is refused.
    let mut other = Archive::ceremony();
    other.start_archiver(&bank.server);
    eventually(String::new, async || match other.archiver_log() {
        log if log.contains("did not sign the request") => Ok(()),
        log => Err(json!(log)),
    })
    .await;
    assert_eq!(bank.query("SELECT device FROM archivers").len(), 1);
}
