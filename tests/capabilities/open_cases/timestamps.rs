//! The script of an export lets `openssl ts -verify` check its timestamps.

use std::process::Command;

use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::alerts::until;
use alphorn_tests::archive::{command, create_archived_room};

use super::bank::{Bank, result};
use crate::keep_records::journal::services::Authority;

#[tokio::test]
async fn openssl_accepts_the_timestamps_of_an_export_only_from_their_authority() {
    let (bank, authority, other) = (Bank::open().await, Authority::start(), Authority::start());
    authority.open();
    command(&bank.server, &["journal", "plan", "--timestamps", &authority.url]).await;
    let anna = bank.server.register("anna").await;
    let room = create_archived_room(&anna, &[]).await;
    anna.send_text(&room, "an order").await;
    let now = SystemClock.now_ms();
    command(&bank.server, &["journal", "flush"]).await;
    let is_stamped = async || command(&bank.server, &["journal", "status"]).await["without_timestamp"] == 0;
    until("the timestamps arrive", is_stamped).await;
    let bundle = bank.bundle("desk", &[&room], (now - 3_600_000, now)).await;
    result(&bank.open_case(&bundle, "desk.case", &[1, 2, 3]));
    result(&bank.offline(&["export", "desk.case", "export"], ""));

    let verify = |authority: &Authority| {
        let files = ["export/verify.py", "export", "trust.json"].map(|name| bank.file(name));
        let output =
            Command::new("python3").arg("-I").args(files).arg(authority.certificate()).output().unwrap();
        (output.status.success(), String::from_utf8_lossy(&output.stderr).into_owned())
    };
    // The archive's account can write later, so the last head may still lack its timestamp.
    let (is_valid, text) = verify(&authority);
    assert!(is_valid && text.contains("The timestamps of") && !text.contains("of 0 of"), "{text}");
    let (is_valid, text) = verify(&other);
    assert!(!is_valid && text.contains("openssl ts refuses"), "{text}");
}
