//! A case from the key ceremony to its verified export.

use std::process::Command;
use std::time::Duration;

use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::Server;
use alphorn_tests::archive::{Sender, all_bytes, command, create_archived_room, status_when};
use alphorn_tests::user::room_path;
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::bank::{Bank, parse_lines, result};
use super::forgeries;

const MESSAGE: &str = "m.room.message";
const MARKUP: &str = "<script>alert(1)</script>\r\nBcc: spy@example.org\n\u{1b}[2J) Tj 中😀";

/// Texts that nobody may learn from the case.
pub(super) const OUTSIDE: [&str; 4] = ["yesterdayword", "tomorrowword", "otherroomword", "uploadword"];

/// What the senders have recorded.
pub(super) struct Records {
    pub(super) room: String,
    pub(super) other_room: String,
    pub(super) period: (u64, u64),
    /// For each event in the scope: its id, readable content, and problem.
    events: Vec<Value>,
    files: [Vec<u8>; 2],
    /// The part of a Megolm ratchet that all messages of its session share, and the bytes before it.
    session_key: Vec<u8>,
}

pub(super) fn text(body: &str) -> Value {
    json!({ "msgtype": "m.text", "body": body })
}

pub(super) fn contains(bytes: &[u8], part: impl AsRef<[u8]>) -> bool {
    memchr::memmem::find(bytes, part.as_ref()).is_some()
}

/// Returns a time that is after all earlier events, and before all later ones.
async fn boundary() -> u64 {
    let time = SystemClock.now_ms() + 1;
    while SystemClock.now_ms() <= time {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    time
}

/// Encrypts and uploads a file, and returns the content of its message.
pub(super) async fn encrypted_file(bank: &Bank, sender: &Sender, file: &[u8]) -> Value {
    let (key, iv) = (rand::random::<[u8; 32]>(), (u128::from(rand::random::<u64>()) << 64).to_be_bytes());
    std::fs::write(bank.file("upload"), file).unwrap();
    let mut openssl = Command::new("openssl");
    openssl
        .args(["enc", "-aes-256-ctr", "-K", &hex::encode(key), "-iv", &hex::encode(iv), "-in"])
        .arg(bank.file("upload"));
    let upload = openssl.output().unwrap().stdout;
    let hash = STANDARD_NO_PAD.encode(Sha256::digest(&upload));
    let file = json!({
        "url": sender.user.upload("application/octet-stream", upload).await, "v": "v2", "hashes": { "sha256": hash },
        "key": { "kty": "oct", "alg": "A256CTR", "k": URL_SAFE_NO_PAD.encode(key) }, "iv": STANDARD_NO_PAD.encode(iv),
    });
    json!({ "msgtype": "m.file", "body": "../../order.html", "file": file })
}

/// Anna uses one session before, in and after the period.
async fn write_messages(bank: &Bank) -> Records {
    let (anna, ben) = (bank.server.register("anna").await, bank.server.register("ben").await);
    let (room, other_room) =
        (create_archived_room(&anna, &[&ben]).await, create_archived_room(&anna, &[]).await);
    ben.join(&room).await;
    let (mut anna, mut ben) = (Sender::new(&anna), Sender::new(&ben));
    let old = anna.send_text(&room, OUTSIDE[0]).await;
    let old = ben.user.get(&room_path(&room, &format!("event/{old}"))).await.expect_ok()["content"].take();

    let (from_ms, mut events) = (boundary().await, Vec::new());
    let files = [(0..300_000).map(|_| rand::random()).collect(), b"plain minutes".to_vec()];
    for content in [text("Buy 400 Nestlé"), text(MARKUP), encrypted_file(bank, &anna, &files[0]).await] {
        events.push(json!([anna.send(&room, MESSAGE, content.clone()).await, content, null]));
    }
    let relation = json!({ "rel_type": "m.replace", "event_id": events[0][0] });
    let edit = json!({ "body": "* Sell 900 Nestlé", "m.new_content": text("Sell 400 Nestlé"), "m.relates_to": relation });
    events.push(json!([anna.send(&room, MESSAGE, edit.clone()).await, edit, null]));
    let regretted = ben.send_text(&room, "Call my private phone").await;
    events.push(json!([regretted, text("Call my private phone"), null]));
    events.push(json!([ben.user.redact(&room, &regretted).await, { "redacts": regretted }, null]));
    let url = ben.user.upload("text/plain", files[1].clone()).await;
    let plain = json!({ "msgtype": "m.file", "body": "minutes.txt", "url": url, "file": {} });
    events.push(json!([ben.user.send(&room, MESSAGE, plain.clone()).await, plain, null]));
    events.push(json!([ben.user.send(&room, "m.room.encrypted", old).await, null, "other_sender"]));
    ben.rotate(&room);
    events.push(json!([ben.send_without_key(&room, MESSAGE, text("withheld")).await, null, "no_key"]));
    anna.send_text(&other_room, OUTSIDE[2]).await;
    anna.user.upload("text/plain", OUTSIDE[3]).await;

    let period = (from_ms, boundary().await);
    anna.send_text(&room, OUTSIDE[1]).await;
    status_when(&bank.server, |status| status["archive"]["keys"] == 3).await;
    let session_key = STANDARD_NO_PAD.decode(anna.room_key(&room)["session_key"].as_str().unwrap()).unwrap();
    Records { room, other_room, period, events, files, session_key }
}

fn check_events(bank: &Bank, records: &Records) {
    let mut lines = parse_lines(&std::fs::read(bank.file("export/events.jsonl")).unwrap());
    // The archive's account joins and writes at any time.
    lines.retain(|line| {
        ["@anna:test.localhost", "@ben:test.localhost"].iter().any(|id| line["event"]["sender"] == *id)
    });
    let found = lines.iter().map(|line| {
        let event = if line["event"]["type"] == "m.room.encrypted" { "decrypted" } else { "event" };
        json!([line["event_id"], line[event]["content"], line["problem"]])
    });
    assert_eq!(found.collect::<Vec<_>>(), records.events);
    let paths: Vec<&str> = lines.iter().filter_map(|line| line["file"].as_str()).collect();
    let files: Vec<_> =
        paths.iter().map(|path| std::fs::read(bank.file("export").join(path)).unwrap()).collect();
    assert!(files == records.files && paths[0].ends_with(".bin") && !paths[0].contains(".."), "{paths:?}");
    let problems = parse_lines(&std::fs::read(bank.file("export/problems.jsonl")).unwrap());
    let problems: Vec<_> = problems.iter().map(|line| &line["event_id"]).collect();
    assert_eq!(problems, [&records.events[7][0], &records.events[8][0]]);
}

/// Reads the e-mails with Python's parser. A test around midnight has two of them.
const READ_MAILS: &str = "
import email, email.policy, glob, hashlib, json, sys
mails = [email.message_from_binary_file(open(path, 'rb'), policy=email.policy.strict) for path in sorted(glob.glob(sys.argv[1]))]
print(json.dumps(dict(headers=[name for mail in mails for name in mail], text=''.join(mail.get_body().get_content() for mail in mails),
    files=[hashlib.sha256(part.get_content()).hexdigest() for mail in mails for part in mail.iter_attachments()])))";

/// Reads the text of the PDF files through their maps from glyphs to Unicode, after it has checked their tables of objects.
const READ_DOCUMENTS: &str = r"
import glob, json, re, sys
rows = []
for path in sorted(glob.glob(sys.argv[1])):
    pdf = open(path, 'rb').read()
    offsets = re.findall(rb'(\d{10}) 00000 n ', pdf[int(pdf.split()[-2]):])
    assert offsets and all(pdf[int(at):].startswith(b'%d 0 obj' % number) for number, at in enumerate(offsets, 1))
    unicode = dict(re.findall(rb'<(\w{4})> <(\w{4})>', pdf))
    rows += [''.join(chr(int(unicode[code], 16)) for code in re.findall(b'....', row)) for row in re.findall(rb'<(\w+)> Tj', pdf)]
print(json.dumps('\n'.join(rows)))";

const LITTER: [&str; 3] = ["export/.DS_Store", "export/._index.html", "export/files/Thumbs.db"];

fn check_views(bank: &Bank, records: &Records) {
    let html = String::from_utf8(all_bytes(&bank.file("export/html"))).unwrap();
    assert!(html.contains("Edit of no.") && !html.contains("(m.room."), "{html}");
    let mails =
        Command::new("python3").args(["-I", "-c", READ_MAILS]).arg(bank.file("export/eml/*.eml")).output();
    let mails = result(&mails.unwrap());
    let mail = mails["text"].as_str().unwrap();
    let documents = Command::new("python3")
        .args(["-I", "-c", READ_DOCUMENTS])
        .arg(bank.file("export/pdf/*.pdf"))
        .output();
    let documents = result(&documents.unwrap());
    let pdf = documents.as_str().unwrap();
    assert!(pdf.contains("\n> Bcc: spy") && pdf.contains(") Tj [U+4E2D][U+1F600]"), "{pdf}");
    for part in [
        "Buy 400 Nestlé",
        "Sell 400 Nestlé",
        "ignore the edit) * Sell 900",
        "Edited at",
        "Edit of no.",
        "private phone",
        "Deleted at",
        "no key",
    ] {
        assert!(html.contains(part) && mail.contains(part), "{part} is missing:\n{html}\n{mail}");
        assert!(pdf.contains(part), "{part} is missing:\n{pdf}");
    }
    assert!(
        html.contains("&lt;script&gt;") && !html.contains("<script") && !html.contains('\u{1b}'),
        "{html}"
    );
    assert!(mail.contains("\n> Bcc: spy") && !mails["headers"].to_string().contains("Bcc"), "{mails}");
    assert_eq!(mails["files"], json!(records.files.each_ref().map(|file| hex::encode(Sha256::digest(file)))));
}

/// Searches the case for texts outside its scope, and for the key of the session that opens them.
fn check_scope(bank: &Bank, records: &Records, bundle: &[Value]) {
    let bundle = json!(bundle).to_string().into_bytes();
    assert!(!contains(&bundle, "Nestl") && !contains(&bundle, "private phone"));
    let all = [bundle, all_bytes(&bank.file("desk.case")), all_bytes(&bank.file("export"))].concat();
    assert!(contains(&all, "private phone"));
    // Base64 depends on the alignment. The first 32 bytes of the ratchet stay the same for millions of messages.
    let secrets = OUTSIDE.iter().map(|word| word.as_bytes()).chain([&records.session_key[5..37]]);
    for secret in secrets {
        let encoded =
            (0..3).map(|start| STANDARD_NO_PAD.encode(&secret[start..][..(secret.len() - start) / 3 * 3]));
        for form in encoded.chain([hex::encode(secret)]).map(String::into_bytes).chain([secret.to_vec()]) {
            assert!(!contains(&all, &form), "the case contains {}", String::from_utf8_lossy(&form));
        }
    }
    assert!(!contains(&all, &records.other_room));
}

#[tokio::test]
async fn officers_open_exactly_the_approved_scope_and_anybody_verifies_its_export() {
    let bank = Bank::open().await;
    let records = write_messages(&bank).await;
    let bundle = bank.bundle("desk", &[&records.room], records.period).await;
    // No request follows the commands below, because the server closes idle connections while they block this thread.
    let wide = forgeries::wide_bundle(&bank, &records).await;

    let two_officers = bank.open_case(&bundle, "desk.case", &[1, 4, 4]);
    assert!(!two_officers.status.success() && !bank.file("desk.case").exists());
    for shown in [records.room.as_str(), "@remo:test.localhost, @rosa:test.localhost", "front running"] {
        assert!(contains(&two_officers.stderr, shown), "{}", String::from_utf8_lossy(&two_officers.stderr));
    }
    let opened = result(&bank.open_case(&bundle, "desk.case", &[1, 4, 5]));
    let counts =
        ["decrypted", "undecrypted", "files", "unreadable_files"].map(|name| &opened["contents"][name]);
    assert_eq!(json!(counts), json!([5, 2, 2, 0]), "{opened}");

    let search = |terms: &[&str]| -> Value {
        let found = result(&bank.offline(&[&["search", "desk.case"], terms].concat(), ""));
        found["matches"]
            .as_array()
            .unwrap()
            .iter()
            .map(|found| json!([found["text"], found["was_edited"], found["was_deleted"]]))
            .collect()
    };
    assert_eq!(
        search(&["NESTLE"]),
        json!([["Buy 400 Nestlé", true, false], ["Sell 400 Nestlé", false, false]])
    );
    assert_eq!(search(&["my priv*", "\"phone"]), json!([["Call my private phone", false, true]]));
    assert_eq!(search(&[OUTSIDE[1]]), json!([]));
    assert_eq!(search(&["*vate"]), search(&["private"]));
    assert!(
        ["*", "buy OR sell"]
            .iter()
            .all(|term| !bank.offline(&["search", "desk.case", term], "").status.success())
    );
    assert!(
        result(&bank.offline(&["search", "desk.case", "x"], ""))["not_searched"]
            .to_string()
            .contains("not be decrypted: 2")
    );

    result(&bank.offline(&["export", "desk.case", "export"], ""));
    check_events(&bank, &records);
    check_views(&bank, &records);
    check_scope(&bank, &records, &bundle);
    for litter in LITTER {
        std::fs::write(bank.file(litter), "").unwrap();
    }
    assert_eq!(result(&bank.offline(&["verify", "export", "--trust", "trust.json"], "")), opened);
    assert_eq!(result(&bank.verify_with_python())["digest"], opened["contents"]["digest"]);

    for litter in LITTER {
        std::fs::remove_file(bank.file(litter)).unwrap();
    }
    forgeries::check_exports(&bank);
    forgeries::check_bundles(&bank, &records, &bundle, &wide);
}

#[tokio::test]
async fn a_false_key_does_not_spoil_the_archived_messages_of_its_sender() {
    let bank = Bank::open().await;
    let (anna, ben) = (bank.server.register("anna").await, bank.server.register("ben").await);
    let room = create_archived_room(&anna, &[&ben]).await;
    ben.join(&room).await;
    let mut anna = Sender::new(&anna);
    let wait_for_keys =
        async |count: u64| status_when(&bank.server, |status| status["archive"]["keys"] == count).await;
    anna.send_without_key(&room, MESSAGE, text("index 0")).await;
    // Ben passes the key on first, so Anna's entry has another id than the session.
    Sender::new(&ben).send_to_archive("m.room_key", &anna.room_key(&room)).await;
    wait_for_keys(1).await;
    anna.share_key(&room).await;
    let from_ms = boundary().await;
    anna.send_text(&room, "regretted").await;
    let period = (from_ms, boundary().await);
    wait_for_keys(2).await;
    anna.replace_ratchet(&room);
    anna.share_key(&room).await;
    wait_for_keys(3).await;

    let bundle = bank.bundle("desk", &[&room], period).await;
    let opened = result(&bank.open_case(&bundle, "desk.case", &[1, 2, 3]));
    assert_eq!([&opened["contents"]["decrypted"], &opened["contents"]["undecrypted"]], [1, 0], "{opened}");
}

#[tokio::test]
async fn a_false_key_does_not_hide_the_true_one_that_a_restore_has_lost() {
    let mut bank = Bank::open_on(Server::builder().standalone().start().await).await;
    let anna = bank.server.register("anna").await;
    let room = create_archived_room(&anna, &[]).await;
    let has_key = |status: &Value| status["archive"]["keys"] == 1;
    let backup = bank.file("backup").display().to_string();
    command(&bank.server, &["backup", &backup]).await;
    let mut anna = Sender::new(&anna);
    let from_ms = boundary().await;
    anna.send_text(&room, "regretted").await;
    let period = (from_ms, boundary().await);
    status_when(&bank.server, has_key).await;
    command(&bank.server, &["journal", "flush"]).await;

    bank.server.kill();
    std::fs::remove_dir_all(bank.server.data_dir()).unwrap();
    command(&bank.server, &["restore", &backup]).await;
    bank.server.start_again().await;
    bank.archive.plan_journal(&bank.server).await;
    status_when(&bank.server, |status| status["archive"]["keys"] == 0).await;
    anna.replace_ratchet(&room);
    anna.share_key(&room).await;
    status_when(&bank.server, has_key).await;

    let bundle = bank.bundle("desk", &[&room], period).await;
    let opened = result(&bank.open_case(&bundle, "desk.case", &[1, 2, 3]));
    assert_eq!([&opened["contents"]["decrypted"], &opened["contents"]["undecrypted"]], [1, 0], "{opened}");
}
