//! The commands of the program. They must work the same with a running and with a stopped server.
#![expect(clippy::unwrap_used, reason = "a test whose setup fails must stop")]

#[path = "process/running.rs"]
mod running;

use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};

use running::{Running, alphorn, get, post};
use serde_json::{Value, json};

/// Fast password hashes, because these tests do not depend on their cost.
const FAST_HASHES: [(&str, &str); 2] =
    [("ALPHORN_PASSWORDS__MEMORY_KIB", "8"), ("ALPHORN_PASSWORDS__ITERATIONS", "1")];

fn run(data_dir: &Path, arguments: &[&str]) -> Output {
    alphorn()
        .args(arguments)
        .arg("--data-dir")
        .arg(data_dir)
        .envs(FAST_HASHES)
        .stdin(Stdio::null())
        .output()
        .unwrap()
}

fn run_json(data_dir: &Path, arguments: &[&str]) -> Value {
    let output = run(data_dir, &[arguments, &["--json"]].concat());
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

fn run_refused(data_dir: &Path, arguments: &[&str]) -> String {
    let output = run(data_dir, arguments);
    assert!(!output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stdout));
    String::from_utf8_lossy(&output.stderr).into_owned()
}

fn with_running_and_stopped_server(test: impl Fn(&Path)) {
    let running = Running::start_with(&FAST_HASHES, &[]);
    test(&running.data_dir());
    let mut stopped = Running::start_with(&FAST_HASHES, &[]);
    stopped.stop();
    test(&stopped.data_dir());
}

#[test]
fn accounts_are_created_listed_changed_and_deactivated() {
    with_running_and_stopped_server(|dir| {
        let created = run_json(dir, &["user", "add", "anna", "--admin", "--generate"]);
        assert_eq!(created["user_id"], "@anna:localhost");
        assert_eq!(created["password"].as_str().unwrap().len(), 20);
        run_json(dir, &["user", "add", "@ben:localhost", "--generate"]);
        assert!(run_refused(dir, &["user", "add", "anna", "--generate"]).contains("taken"));
        assert!(run_refused(dir, &["user", "add", "Anna", "--generate"]).contains("must consist of"));
        assert!(
            run_refused(dir, &["user", "add", "@anna:elsewhere", "--generate"]).contains("another server")
        );
        assert!(run_refused(dir, &["user", "passwd", "nobody", "--generate"]).contains("account not found"));
        run_json(dir, &["user", "passwd", "ben", "--generate"]);
        run_json(dir, &["user", "admin", "ben"]);
        run_json(dir, &["user", "admin", "anna", "--revoke"]);
        run_json(dir, &["user", "deactivate", "anna"]);
        assert!(run_refused(dir, &["user", "admin", "anna"]).contains("deactivated"));
        let users = run_json(dir, &["user", "list"])["users"].clone();
        let flags = |index: usize| (users[index]["admin"].clone(), users[index]["deactivated"].clone());
        assert_eq!(users.as_array().unwrap().len(), 2);
        assert_eq!((flags(0), flags(1)), ((json!(false), json!(true)), (json!(true), json!(false))));
        let table = String::from_utf8(run(dir, &["user", "list"]).stdout).unwrap();
        assert!(table.contains("@ben:localhost") && table.contains("deactivated"), "{table}");
    });
}

fn add_user(data_dir: &Path, name: &str, password: &str) -> Output {
    let mut command = alphorn();
    command.args(["user", "add", name, "--password-stdin", "--data-dir"]).arg(data_dir).envs(FAST_HASHES);
    let mut child =
        command.stdin(Stdio::piped()).stderr(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(password.as_bytes()).unwrap();
    child.wait_with_output().unwrap()
}

#[test]
fn passwords_are_read_from_standard_input() {
    let mut server = Running::start_with(&FAST_HASHES, &[]);
    let add = |password: &str| add_user(&server.data_dir(), "anna", password);
    let short = add("short\n");
    assert!(String::from_utf8_lossy(&short.stderr).contains("at least 8 characters"), "{short:?}");
    assert!(!add("").status.success());
    let good = add("long enough\nand nothing else");
    assert!(good.status.success());
    assert!(!String::from_utf8_lossy(&good.stdout).contains("long enough"));
    server.stop();
}

#[test]
fn registration_tokens_are_created_listed_and_removed() {
    with_running_and_stopped_server(|dir| {
        let created = run_json(dir, &["token", "add", "--uses", "3", "--expires-in", "7d"]);
        let token = created["token"].as_str().unwrap().to_owned();
        assert_eq!((token.len(), &created["uses_allowed"]), (16, &json!(3)));
        run_json(dir, &["token", "add", "--token", "for-ever"]);
        assert!(run_refused(dir, &["token", "add", "--token", "for-ever"]).contains("exists already"));
        assert!(run_refused(dir, &["token", "add", "--token", "with space"]).contains("1 to 64"));
        let listed = run_json(dir, &["token", "list"]);
        assert_eq!(listed["tokens"].as_array().unwrap().len(), 2);
        run_json(dir, &["token", "remove", &token]);
        assert!(run_refused(dir, &["token", "remove", &token]).contains("token not found"));
        assert_eq!(run_json(dir, &["token", "list"])["tokens"][0]["token"], "for-ever");
    });
}

#[test]
fn rooms_are_listed_and_unknown_ones_are_refused() {
    with_running_and_stopped_server(|dir| {
        assert_eq!(run_json(dir, &["room", "list"]), json!({ "rooms": [] }));
        for room in ["!nothing:localhost", "#nothing:localhost", "nothing"] {
            assert!(run_refused(dir, &["room", "show", room]).contains("unknown room"), "{room}");
        }
    });
}

#[test]
fn the_store_is_checked_at_any_time_but_rebuilt_only_while_stopped() {
    let mut server = Running::start_with(&FAST_HASHES, &[]);
    let dir = server.data_dir();
    run_json(&dir, &["user", "add", "anna", "--generate"]);
    let check = run_json(&dir, &["store", "check"]);
    assert_eq!(check["problems"], json!([]));
    assert!(run_refused(&dir, &["store", "rebuild"]).contains("in use by another process"));
    server.stop();
    let records = run_json(&dir, &["store", "check"])["records"].clone();
    assert!(records.as_u64().is_some_and(|records| records > 0), "{records}");
    assert_eq!(run_json(&dir, &["store", "rebuild"]), json!({ "records": records }));
    assert_eq!(run_json(&dir, &["user", "list"])["users"][0]["user_id"], "@anna:localhost");
    let left: Vec<_> = std::fs::read_dir(&dir)
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .filter(|name| name.starts_with("check-") || name.ends_with(".sock"))
        .collect();
    assert!(left.is_empty(), "{left:?}");
}

#[test]
fn a_backup_of_a_running_server_is_restored_completely() {
    let server = Running::start_with(&FAST_HASHES, &["--server-name", "chat.example"]);
    let dir = server.data_dir();
    run_json(&dir, &["user", "add", "anna", "--admin", "--generate"]);
    let login = r#"{"type":"m.login.password","identifier":{"type":"m.id.user","user":"ben"},"password":"long enough"}"#;
    add_user(&dir, "ben", "long enough");
    let (status, answer) = post(server.plain(), "/_matrix/client/v3/login", login);
    assert_eq!(status, 200, "{answer}");
    let token = serde_json::from_str::<Value>(&answer).unwrap()["access_token"].as_str().unwrap().to_owned();
    let upload = format!("/_matrix/media/v3/upload?filename=a.txt&access_token={token}");
    assert_eq!(post(server.plain(), &upload, "some text in a file").0, 200);
    let media_file = files_below(&dir.join("media")).pop().unwrap();
    let home = tempfile::tempdir().unwrap();
    let (backup, restored) = (home.path().join("backup"), home.path().join("restored"));
    let created = run_json(&dir, &["backup", backup.to_str().unwrap()]);
    assert_eq!(created["server_name"], "chat.example");
    for file in files_below(&backup) {
        let mode = std::fs::metadata(&file).unwrap().permissions().mode() & 0o777;
        assert_eq!(mode, 0o600, "{}", file.display());
    }
    assert_eq!(std::fs::metadata(&backup).unwrap().permissions().mode() & 0o777, 0o700);
    assert!(!backup.join("authority.secret").exists());
    assert!(run_refused(&dir, &["backup", backup.to_str().unwrap()]).contains("is not empty"));
    assert!(run_refused(&dir, &["restore", backup.to_str().unwrap()]).contains("is not empty"));
    run_json(&restored, &["restore", backup.to_str().unwrap()]);
    assert_eq!(run_json(&restored, &["user", "list"])["users"][0]["user_id"], "@anna:chat.example");
    let media_file = media_file.strip_prefix(&dir).unwrap();
    for file in [Path::new("signing.key"), Path::new("tls/ca.pem"), Path::new("tls/ca.key"), media_file] {
        assert_eq!(
            std::fs::read(restored.join(file)).unwrap(),
            std::fs::read(dir.join(file)).unwrap(),
            "{}",
            file.display()
        );
        assert_eq!(std::fs::metadata(restored.join(file)).unwrap().permissions().mode() & 0o777, 0o600);
    }
    assert_eq!(run_json(&restored, &["store", "check"])["problems"], json!([]));
    std::fs::write(restored.join(media_file), "some text in a lie!").unwrap();
    assert!(run_refused(&restored, &["store", "check"]).contains("the store has 1 problem:"));
    let again = Running::start_on(&restored, &FAST_HASHES);
    assert!(again.announcement().contains("Alphorn is running for chat.example"));
    assert!(!again.announcement().contains("no administrator"));
    assert_eq!(get(again.plain(), "/ready").0, 200);
    assert_eq!(post(again.plain(), "/_matrix/client/v3/login", login).0, 200);
}

fn files_below(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] }).collect()
}

#[test]
fn a_damaged_backup_is_not_restored() {
    let mut server = Running::start_with(&FAST_HASHES, &[]);
    let dir = server.data_dir();
    server.stop();
    let home = tempfile::tempdir().unwrap();
    let (backup, restored) = (home.path().join("backup"), home.path().join("restored"));
    run_json(&dir, &["backup", backup.to_str().unwrap()]);
    let path = backup.join("alphorn.db");
    let mut bytes = std::fs::read(&path).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    std::fs::write(&path, bytes).unwrap();
    assert!(
        run_refused(&restored, &["restore", backup.to_str().unwrap()])
            .contains("alphorn.db of the backup is damaged")
    );
    assert!(!restored.exists());
    std::fs::remove_file(backup.join("backup.json")).unwrap();
    assert!(run_refused(&restored, &["restore", backup.to_str().unwrap()]).contains("not a complete backup"));
    std::fs::write(backup.join("backup.json"), r#"{"format": 99}"#).unwrap();
    assert!(run_refused(&restored, &["restore", backup.to_str().unwrap()]).contains("use a newer version"));
}

#[test]
fn an_incomplete_restore_is_not_served() {
    let mut server = Running::start_with(&FAST_HASHES, &[]);
    server.stop();
    std::fs::write(server.data_dir().join("restoring"), "").unwrap();
    assert!(server.refused(&[]).contains("incomplete restore"));
}

#[test]
fn commands_reach_a_server_with_a_long_data_path() {
    let home = tempfile::tempdir().unwrap();
    let dir = home.path().join("a".repeat(100)).join("b".repeat(100));
    let _server = Running::start_on(&dir, &FAST_HASHES);
    assert_eq!(std::fs::metadata(dir.join("admin.sock")).unwrap().permissions().mode() & 0o777, 0o600);
    run_json(&dir, &["user", "add", "anna", "--generate"]);
}

#[test]
fn commands_report_a_missing_data_directory() {
    let home = tempfile::tempdir().unwrap();
    for arguments in [&["user", "list"][..], &["store", "check"], &["backup", "/nowhere/backup"]] {
        let text = run_refused(&home.path().join("none"), arguments);
        assert!(text.contains("there is no data"), "{text}");
    }
}
