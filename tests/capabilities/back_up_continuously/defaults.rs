//! Backups in one step, and commands that do no harm by accident.

use std::process::Command;

use alphorn_tests::Server;
use alphorn_tests::alerts::until;
use serde_json::{Value, json};

use super::{API, error_of, now, result_of, start_backups, texts};
use crate::admin_api::administrator;

fn hold_names(list: &Value) -> Vec<&str> {
    let mut names: Vec<_> =
        list["holds"].as_array().unwrap().iter().map(|one| one["hold"]["name"].as_str().unwrap()).collect();
    names.sort_unstable();
    names
}

#[tokio::test]
async fn an_administrator_starts_backups_that_are_rehearsed_and_restored_with_the_sheet() {
    // A cluster needs a shared folder for this.
    let server = Server::builder().standalone().start().await;
    let (root, anna) = (administrator(&server).await, server.register("anna").await);
    let room = anna.create_room(json!({})).await;
    anna.send_text(&room, "kept").await;
    let (new_sheet, start) = (format!("{API}/recovery-sheet"), format!("{API}/start"));
    result_of(&server, "role set anna --operator").await;
    anna.post(&new_sheet, json!({})).await.expect_error(403, "M_FORBIDDEN");
    let unused = root.post(&new_sheet, json!({})).await.expect_ok();
    let sheet = root.post(&new_sheet, json!({})).await.expect_ok();
    let status = async || root.get(&format!("{API}/status")).await.expect_ok();
    assert!(status().await["plan"].is_null(), "a sheet changes nothing");
    anna.post(&start, json!({ "ticket": sheet["ticket"] })).await.expect_error(403, "M_FORBIDDEN");
    root.post(&start, json!({ "ticket": "forged" })).await.expect_status(400);
    root.post(&start, json!({ "ticket": sheet["ticket"] })).await.expect_ok();
    root.post(&start, json!({ "ticket": unused["ticket"] })).await.expect_status(400);
    root.post(&new_sheet, json!({})).await.expect_status(400);

    until("the server has rehearsed", async || status().await["last_success_at_ms"].is_u64()).await;
    assert_eq!(status().await["plan"]["same_disk"], true);
    assert!(!server.data_dir().join("rehearsal").exists(), "the unencrypted copy is left");
    assert!(!server.log_text().contains("AGE-SECRET-KEY"));

    let folder = tempfile::tempdir().unwrap();
    let (file, target) = (folder.path().join("sheet.txt"), sheet["target"].as_str().unwrap());
    // As an editor on Windows saves it.
    std::fs::write(&file, format!("\u{feff}{}", sheet["text"].as_str().unwrap().replace('\n', "\r\n")))
        .unwrap();
    let file = file.to_str().unwrap();
    let prepare = || Server::builder().prepare().unwrap();
    assert!(error_of(&prepare(), &format!("restore {target}")).await.contains("add `--key FILE`"));
    for arguments in [format!("{target} --key {file}"), format!("--key {file}")] {
        result_of(&prepare(), &format!("restore {arguments}")).await;
    }
    let mut copy = prepare();
    result_of(&copy, &format!("restore {file}")).await;
    server.pause();
    copy.launch().await.unwrap();
    assert_eq!(texts(&anna.with_client(copy.client().clone()), &room).await, ["kept"]);
    let resumed = result_of(&copy, "backup resume").await;
    assert_eq!((&resumed["muted_restore_ms"], &resumed["paused"]), (&Value::Null, &json!(false)));
    assert!(copy.data_dir().join("rehearsal.key").exists(), "the restored server cannot rehearse");
    drop(copy);
    server.resume();
}

#[tokio::test]
async fn one_command_starts_backups_and_a_mistyped_one_writes_nothing() {
    let server = Server::builder().standalone().start().await;
    let folder = tempfile::tempdir().unwrap();
    let backup = |words: &str| {
        let mut command = Command::new(server.binary());
        command.arg("backup").args(words.split(' ')).arg("--config").arg(server.config_file());
        let output = command.current_dir(folder.path()).output().unwrap();
        (output.status.success(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    };
    std::fs::create_dir_all(folder.path().join("used/other")).unwrap();
    for (words, cause) in [
        ("restore", "did you mean `alphorn restore`"),
        ("statsu", "did you mean `alphorn backup status`"),
        ("start used", "has other files"),
        ("start missing/disk", "cannot create"),
    ] {
        let (has_succeeded, text) = backup(words);
        assert!(!has_succeeded && text.contains(cause), "{words}: {text}");
    }
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 1);
    for words in ["monday", "copy restore", "start target"] {
        assert!(backup(words).0, "{words}");
    }
    assert!(backup("start target").1.contains("already"));
    result_of(&server, "backup status --wait").await;

    let (path, prepare) = (folder.path().to_str().unwrap(), || Server::builder().prepare().unwrap());
    result_of(&server, &format!("log export {path}/log.jsonl")).await;
    std::fs::write(folder.path().join("notes.txt"), "no backup").unwrap();
    for (arguments, cause) in [
        (format!("{path}/log.jsonl"), "alphorn log import"),
        (format!("{path}/notes.txt"), "neither a recovery key nor a backup"),
        (format!("{path}/monday --at 2027-01-14T09:30:00Z"), "single, unencrypted copy"),
        (format!("{path}/used --key {path}/alphorn-recovery.txt"), "Is its disk mounted?"),
        (server.data_dir().display().to_string(), "If it is a data directory"),
    ] {
        let error = error_of(&prepare(), &format!("restore {arguments}")).await;
        assert!(error.contains(cause), "{arguments}: {error}");
    }
    for name in ["restore", "alphorn-recovery.txt"] {
        result_of(&prepare(), &format!("restore {path}/{name}")).await;
    }
    for arguments in ["restore --mute", "alphorn-recovery.txt"] {
        let copy = prepare();
        let mut command = Command::new(copy.binary());
        command.arg("restore").args(arguments.split(' ')).arg("--config").arg(copy.config_file());
        let text = String::from_utf8(command.current_dir(path).output().unwrap().stdout).unwrap();
        assert!(text.contains("a copy for tests must stay mute"), "{arguments}: {text}");
    }

    let (has_succeeded, text) = backup("plan --keys keys");
    assert!(has_succeeded && text.contains("its old key still opens"), "{text}");
    assert!(server.data_dir().join("rehearsal.key").exists());
}

#[tokio::test]
async fn a_restore_to_an_earlier_time_keeps_later_legal_holds() {
    let server = Server::start().await;
    let anna = server.register("anna").await;
    let room = anna.create_room(json!({})).await;
    let (_folder, path) = start_backups(&server).await;
    result_of(&server, &format!("hold place Earlier --room {room}")).await;
    let time = now().await;
    result_of(&server, "hold place Later --person anna").await;
    result_of(&server, "backup status --wait").await;

    let copy = Server::builder().prepare().unwrap();
    let restored = result_of(&copy, &format!("restore {path}/recovery.key --at {time}")).await;
    assert_eq!(
        (restored["holds_placed_again"].as_array().unwrap().len(), &restored["warnings"]),
        (1, &json!([]))
    );
    assert_eq!(hold_names(&result_of(&copy, "hold list").await), ["Earlier", "Later"]);
    result_of(&copy, "store check").await;
    assert!(!copy.data_dir().join("latest.db").exists());
}
