//! Officers replace the archive's key, and lose nothing that the old one has sealed.

use std::process::Output;
use std::time::{Duration, Instant};

use alphorn_archive_keys::{ArchiveKey, Manifest, SealedKey};
use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::archive::{Sender, command, create_archived_room, status_when};
use serde_json::{Value, json};

use super::bank::{Bank, result};
use crate::admin_api::{ADMIN, administrator};

fn path(bank: &Bank, name: &str) -> String {
    bank.archive.file(name).display().to_string()
}

/// Lets the officers with these shares create a key for three others, in the folder `out`.
async fn replace_key(bank: &Bank, shares: &[u8], out: &str) -> Output {
    let mut words =
        vec![format!("--manifest={}", path(bank, "archive.json")), format!("--out={}", path(bank, out))];
    words.extend(
        shares.iter().map(|number| format!("--share={}", path(bank, &format!("share-{number}.txt")))),
    );
    words.extend(["Fritz", "Gina", "Hans"].map(|name| format!("--officer={name}")));
    let start = ["--json", "archive", "replace-key", "--threshold=2", "--yes"];
    let words: Vec<&str> = start.into_iter().chain(words.iter().map(String::as_str)).collect();
    bank.server.run_async(&words).await
}

fn restart_archiver(bank: &mut Bank, manifest: &Manifest) {
    std::fs::write(bank.archive.file("archive.json"), json!(manifest).to_string()).unwrap();
    bank.archive.start_archiver(&bank.server);
}

/// Restarts the archiver with a manifest, and waits until the server has refused it for a reason.
async fn expect_refusal(bank: &mut Bank, manifest: &Manifest, reason: &str) {
    bank.archive.kill_archiver();
    let (known, deadline) = (bank.archive.archiver_log().len(), Instant::now() + Duration::from_secs(60));
    restart_archiver(bank, manifest);
    while !bank.archive.archiver_log()[known..].contains(reason) {
        assert!(Instant::now() < deadline, "expected `{reason}` in: {}", bank.archive.archiver_log());
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// Neither an administrator, nor the archiver without enough officers, changes the key of the server.
async fn check_attacks(bank: &mut Bank, old: &Manifest, new: &Manifest) {
    let install = bank.server.run_async(&["archive", "install", &path(bank, "new/archive.json")]).await;
    assert!(String::from_utf8_lossy(&install.stderr).contains("another key is installed"), "{install:?}");
    let mut forged = new.clone();
    forged.signatures[2] = forged.signatures[0].clone();
    expect_refusal(bank, &forged, "found 2").await;
    let mut forged = new.clone();
    forged.shares[0].officer = "Mallory".to_owned();
    expect_refusal(bank, &forged, "found 0").await;
    let unsigned = Manifest { earlier_keys: Vec::new(), signatures: Vec::new(), ..new.clone() };
    expect_refusal(bank, &unsigned, "another key than the server").await;
    assert_eq!(
        command(&bank.server, &["archive", "status"]).await["archive"]["fingerprint"],
        old.fingerprint()
    );
}

async fn check_audit_log(bank: &Bank, old: &Manifest, new: &Manifest) {
    let log = administrator(&bank.server).await.get(&format!("{ADMIN}/audit?area=archive")).await.expect_ok();
    let entries =
        log["entries"].as_array().unwrap().iter().filter(|entry| entry["action"] == "archive.replace_key");
    let fields = ["previous_fingerprint", "fingerprint", "signed_by", "officers", "officers_needed"];
    let found: Vec<Value> =
        entries.map(|entry| json!(fields.map(|field| &entry["details"][field]))).collect();
    let expected = json!([old.fingerprint(), new.fingerprint(), "Ada, Cem, Emil", "Fritz, Gina, Hans", 2]);
    assert_eq!(found, [expected], "{log}");
}

/// Returns for each room key of a bundle whether a key opens it.
fn opens(key: &ArchiveKey, bundle: &[Value]) -> Vec<bool> {
    let open = |line: &Value| {
        let sealed: SealedKey = serde_json::from_value(line["sealed"].clone()).unwrap();
        key.open(&sealed, line["session_id"].as_str().unwrap()).is_ok()
    };
    bundle.iter().filter_map(|line| line.get("key")).map(open).collect()
}

#[tokio::test]
async fn new_officers_open_everything_and_the_old_ones_nothing_that_is_sealed_later() {
    let mut bank = Bank::open().await;
    let (from_ms, anna) = (SystemClock.now_ms(), bank.server.register("anna").await);
    let (room, mut anna) = (create_archived_room(&anna, &[]).await, Sender::new(&anna));
    anna.send_text(&room, "under the old key").await;
    status_when(&bank.server, |status| status["archive"]["keys"] == 1).await;
    let early = bank.bundle("early", &[&room], (from_ms, SystemClock.now_ms())).await;
    let check =
        ["archive", "check-share", &path(&bank, "share-1.txt"), "--manifest", &path(&bank, "archive.json")];
    let proof = command(&bank.server, &check).await["proof"].take();
    let record = ["archive", "record-proof", proof.as_str().unwrap()];
    assert_eq!(command(&bank.server, &record).await["archive"]["shares"][0]["is_proved"], true);

    let too_few = replace_key(&bank, &[1, 3, 3], "refused").await;
    assert!(String::from_utf8_lossy(&too_few.stderr).contains("expected 3 different shares"), "{too_few:?}");
    assert!(!bank.archive.file("refused").exists());
    result(&replace_key(&bank, &[5, 1, 3], "new").await);
    let (old, stolen) = (bank.archive.manifest(), bank.archive.key(&[2, 3, 4]).unwrap());
    let new = Manifest::parse(&std::fs::read(bank.archive.file("new/archive.json")).unwrap()).unwrap();
    check_attacks(&mut bank, &old, &new).await;

    restart_archiver(&mut bank, &new);
    let status =
        status_when(&bank.server, |status| status["archive"]["fingerprint"] == new.fingerprint()).await;
    let archive = &status["archive"];
    assert_eq!(
        json!([
            archive["officers_needed"],
            archive["earlier_keys"][0]["fingerprint"],
            archive["shares"][0]["is_proved"]
        ]),
        json!([2, old.fingerprint(), false])
    );
    assert!(!bank.server.run_async(&record).await.status.success(), "an old share must prove nothing");

    // An archiver that was forgotten seals nothing with the old key, and loses nothing.
    bank.archive.kill_archiver();
    anna.rotate(&room);
    anna.send_text(&room, "under the new key").await;
    expect_refusal(&mut bank, &old, "the key of this archiver was replaced").await;
    restart_archiver(&mut bank, &new);
    status_when(&bank.server, |status| status["archive"]["keys"] == 2).await;
    check_audit_log(&bank, &old, &new).await;
    let whole = bank.bundle("whole", &[&room], (from_ms, SystemClock.now_ms())).await;
    bank.archive.kill_archiver();
    bank.server.stop().await;
    command(&bank.server, &["store", "check"]).await;

    assert_eq!(opens(&stolen, &whole), [true, false]);
    assert!(stolen.open_secret(whole[1]["secret"].as_str().unwrap()).is_err());
    assert!(!bank.open_case(&whole, "old.case", &[1, 2, 3]).status.success());
    for name in ["share-2.txt", "share-3.txt"] {
        let share = bank.archive.file("new").join(name);
        std::fs::rename(share, bank.archive.file(name)).unwrap();
    }
    for (bundle, out, messages) in [(&early, "early.case", 1), (&whole, "whole.case", 2)] {
        let contents = result(&bank.open_case(bundle, out, &[2, 3]))["contents"].take();
        assert_eq!(json!([contents["decrypted"], contents["undecrypted"]]), json!([messages, 0]), "{out}");
    }
}
