//! What happens to a case after it was opened.

use std::fs;

use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::archive::create_archived_room;
use alphorn_tests::smtp::{REFUSED, SmtpServer};
use serde_json::{Value, json};

use super::bank::{Bank, parse_lines, result};
use super::opening::contains;

/// Opens a case in which the messages of two rooms name the same file of 1,000 bytes.
async fn open_case() -> Bank {
    let bank = Bank::open().await;
    let anna = bank.server.register("anna").await;
    let rooms = [create_archived_room(&anna, &[]).await, create_archived_room(&anna, &[]).await];
    let url = anna.upload("text/plain", vec![b'.'; 1_000]).await;
    for room in &rooms {
        anna.send(room, "m.room.message", json!({ "msgtype": "m.file", "body": "Zürich.txt", "url": url }))
            .await;
    }
    let now = SystemClock.now_ms();
    let bundle = bank.bundle("desk", &[&rooms[0], &rooms[1]], (now - 3_600_000, now)).await;
    result(&bank.open_case(&bundle, "desk.case", &[1, 2, 3]));
    bank
}

#[tokio::test]
async fn an_export_whose_files_exceed_the_limit_writes_nothing() {
    let bank = open_case().await;
    let export = |limit| bank.offline(&["export", "desk.case", "export", "--files-bytes-max", limit], "");
    let refused = export("1999");
    assert!(contains(&refused.stderr, "have 2000 bytes") && !bank.file("export").exists(), "{refused:?}");
    assert_eq!(result(&export("2000"))["contents"]["files"], 2);
}

/// The mail server needs a thread of its own, because commands block that of the test.
#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn another_archive_receives_each_mail_unchanged_until_all_have_a_receipt() {
    let bank = open_case().await;
    result(&bank.offline(&["export", "desk.case", "export"], ""));
    let smtp = SmtpServer::start(([127, 0, 0, 1], 0).into()).await.unwrap();
    let deliver = |to: &str, encryption: &str| {
        let command = format!(
            "deliver export --trust trust.json --receipts receipts --from case@bank.test --to {to}@archive.test \
             --server 127.0.0.1 --port {}{encryption}",
            smtp.address.port()
        );
        bank.offline(&command.split(' ').collect::<Vec<_>>(), "")
    };
    let plain = " --encryption none";
    let mut files: Vec<_> =
        fs::read_dir(bank.file("export/eml")).unwrap().map(|file| file.unwrap().path()).collect();
    files.sort();
    let texts: Vec<_> = files.iter().map(|path| fs::read_to_string(path).unwrap()).collect();
    let counts =
        |receipts: usize, sent: usize| json!({ "mails": files.len(), "receipts": receipts, "sent": sent });

    assert!(contains(&deliver("journal", "").stderr, "STARTTLS"), "the default must not send plain text");
    let refused = deliver(REFUSED, plain);
    assert!(!refused.status.success() && contains(&refused.stderr, "no such person"), "{refused:?}");
    assert_eq!(serde_json::from_slice::<Value>(&refused.stdout).unwrap(), counts(0, 0));
    fs::remove_file(&files[1]).unwrap();
    assert!(contains(&deliver("journal", plain).stderr, "the export is not valid"));
    fs::write(&files[1], &texts[1]).unwrap();
    assert!(smtp.mails().is_empty());

    let all = files.len();
    assert_eq!(result(&deliver("journal", plain)), counts(all, all));
    assert_eq!(result(&deliver("journal", plain)), counts(all, 0));
    assert_eq!(smtp.mails().len(), all);
    for (mail, text) in smtp.mails().iter().zip(&texts) {
        assert_eq!(mail.recipient, "RCPT TO:<journal@archive.test>");
        assert_eq!(mail.text.replace("\n..", "\n."), text.replace("\r\n", "\n"));
    }
    let receipts = fs::read(bank.file("receipts")).unwrap();
    assert_eq!(parse_lines(&receipts)[1]["reply"], "250 received");

    // A crash has cut off the last receipt. The receipts of one archive do not count for another.
    fs::write(bank.file("receipts"), &receipts[..receipts.len() - 9]).unwrap();
    assert_eq!(result(&deliver("journal", plain)), counts(all, 1));
    assert_eq!(result(&deliver("journal", plain)), counts(all, 0));
    assert_eq!(result(&deliver("other", plain)), counts(all, all));
}
