//! The first start: a server without a name asks for it, and begins with the answers.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails")]

#[path = "setup/acme.rs"]
mod acme;
#[path = "process/running.rs"]
mod running;

use std::io::{BufRead as _, BufReader, Lines};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, ChildStdout, Output, Stdio};
use std::time::{Duration, Instant};

use running::alphorn;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

/// Argon2id at its cheapest.
const CHEAP: [(&str, &str); 2] =
    [("ALPHORN_PASSWORDS__MEMORY_KIB", "8"), ("ALPHORN_PASSWORDS__ITERATIONS", "1")];

/// A server without a name. It ends with this value.
struct Unnamed {
    child: Child,
    lines: Lines<BufReader<ChildStdout>>,
    address: SocketAddr,
    code: String,
}

impl Unnamed {
    fn start(data_dir: &Path) -> Self {
        let mut command = alphorn();
        command.args(["serve", "--listen", "http://127.0.0.1:0", "--data-dir"]).arg(data_dir).envs(CHEAP);
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
        let page = lines.by_ref().map(Result::unwrap).find(|line| line.contains("http://")).unwrap();
        let (address, code) = page.split_whitespace().next().unwrap().split_once("/#").unwrap();
        let port = address.rsplit_once(':').unwrap().1;
        let address = format!("127.0.0.1:{port}").parse().unwrap();
        Self { child, lines, address, code: code.to_owned() }
    }

    /// Waits until the server itself serves, and returns its address.
    fn started(&mut self) -> SocketAddr {
        let line = self.lines.by_ref().map(Result::unwrap).find(|line| line.starts_with("  http://"));
        line.unwrap().trim().trim_start_matches("http://").parse().unwrap()
    }
}

impl Drop for Unnamed {
    fn drop(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}

fn run(data_dir: &Path, words: &[&str]) -> Output {
    alphorn().args(words).arg("--data-dir").arg(data_dir).envs(CHEAP).stdin(Stdio::null()).output().unwrap()
}

fn get(address: SocketAddr, path: &str) -> (u16, Value) {
    let (status, body) = running::get(address, path);
    (status, serde_json::from_str(&body).unwrap())
}

fn post(address: SocketAddr, path: &str, body: &Value) -> (u16, Value) {
    let (status, body) = running::post(address, path, &body.to_string());
    (status, serde_json::from_str(&body).unwrap())
}

fn answers() -> Value {
    json!({
        "server_name": "spital.example",
        "organisation": "Spital",
        "public_base_url": "https://chat.spital.example/",
        "administrator": { "name": "anna", "password": "correct horse battery" },
    })
}

#[test]
fn page_asks_for_the_code_and_begins_with_the_answers() {
    let home = tempfile::tempdir().unwrap();
    let data_dir = home.path().join("data");
    let mut server = Unnamed::start(&data_dir);
    let finish = |code: &str, answers: &Value| {
        post(server.address, "/_alphorn/v1/setup/finish", &json!({ "code": code, "answers": answers }))
    };
    assert_eq!(finish("ABCD-EFGH-JKLM", &answers()).0, 403);
    for (field, value) in [
        ("server_name", json!("no name")),
        ("public_base_url", json!("chat")),
        ("administrator", json!({ "name": "Anna Meier", "password": "correct horse battery" })),
    ] {
        let mut wrong = answers();
        wrong[field] = value;
        let (status, body) = finish(&server.code, &wrong);
        assert_eq!((status, &body["field"]), (400, &json!(field)), "{body}");
    }
    assert!(!data_dir.join("server_name").exists(), "wrong answers change nothing");

    let (status, done) = finish(&server.code, &answers());
    assert_eq!((status, &done["url"]), (200, &json!("https://chat.spital.example")), "{done}");
    assert!(done["authority_pem"].as_str().unwrap().contains("BEGIN CERTIFICATE"));
    let address = server.started();
    let (status, organisation) = get(address, "/_alphorn/v1/organisation");
    assert_eq!((status, &organisation["name"]), (200, &json!("Spital")), "{organisation}");
    let (_, discovery) = get(address, "/.well-known/matrix/client");
    assert_eq!(discovery["m.homeserver"]["base_url"], "https://chat.spital.example");
    let users = run(&data_dir, &["user", "list", "--json"]).stdout;
    let users: Value = serde_json::from_slice(&users).unwrap();
    assert_eq!(
        (&users["users"][0]["user_id"], &users["users"][0]["admin"]),
        (&json!("@anna:spital.example"), &json!(true))
    );
}

#[test]
fn a_signal_between_the_setup_and_the_start_stops_the_server() {
    let home = tempfile::tempdir().unwrap();
    let mut server = Unnamed::start(&home.path().join("data"));
    let request = json!({ "code": server.code, "answers": answers() });
    assert_eq!(post(server.address, "/_alphorn/v1/setup/finish", &request).0, 200);
    kill_process(Pid::from_child(&server.child), Signal::TERM).unwrap();
    let end = Instant::now() + Duration::from_secs(60);
    while server.child.try_wait().unwrap().is_none() {
        assert!(Instant::now() < end, "the signal was ignored");
        std::thread::sleep(Duration::from_millis(20));
    }
    assert!(server.child.wait().unwrap().success());
}

#[test]
fn command_line_answers_for_a_waiting_server_and_for_a_stopped_one() {
    let home = tempfile::tempdir().unwrap();
    let waiting = home.path().join("waiting");
    let mut server = Unnamed::start(&waiting);
    let shown = String::from_utf8(run(&waiting, &["setup"]).stdout).unwrap();
    assert!(shown.contains(&server.code), "{shown}");
    let refused = run(&waiting, &["user", "list"]);
    assert!(String::from_utf8(refused.stderr).unwrap().contains("not set up yet"));

    let set_up = ["setup", "--server-name", "spital.example", "--admin", "anna", "--generate", "--json"];
    let finish = |data_dir: &Path| {
        let output = run(data_dir, &set_up);
        let done: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(done["password"].as_str().unwrap().len(), 20, "{done}");
    };
    let refuse = |data_dir: &Path| {
        let again = run(data_dir, &set_up);
        assert!(String::from_utf8(again.stderr).unwrap().contains("set up already"));
    };
    finish(&waiting);
    server.started();
    refuse(&waiting);
    let stopped = home.path().join("stopped");
    finish(&stopped);
    refuse(&stopped);
}

#[test]
fn a_backup_does_not_create_the_directory_of_a_missing_disk() {
    let (server, mount_point) = (running::Running::start(&[]), tempfile::tempdir().unwrap());
    let target = mount_point.path().join("backups/today");
    let output = run(&server.data_dir(), &["backup", target.to_str().unwrap()]);
    assert!(String::from_utf8(output.stderr).unwrap().contains("mount its disk"));
    assert!(!mount_point.path().join("backups").exists());
}

#[test]
fn the_first_administrator_can_send_the_standard_templates_unless_that_is_declined() {
    for (option, can_send) in [("", true), ("--no-alert-roles", false)] {
        let home = tempfile::tempdir().unwrap();
        let data_dir = home.path().join("data");
        let run = |line: &str| run(&data_dir, &Vec::from_iter(line.split_whitespace()));
        let mut server = Unnamed::start(&data_dir);
        let setup = run(&format!(
            "setup --server-name spital.example --admin anna --generate --language fr-CH {option}"
        ));
        assert!(setup.status.success(), "{setup:?}");
        server.started();
        let sent = run("alert send evacuation-fr --from anna --fill lieu=B");
        assert_eq!(sent.status.success(), can_send, "{sent:?}");
    }
}

#[test]
fn doctor_knows_the_options_of_a_server_and_a_wrong_directory() {
    let home = tempfile::tempdir().unwrap();
    let data_dir = home.path().join("data");
    let elsewhere = run(&data_dir, &["doctor"]);
    assert!(
        elsewhere.stdout.is_empty()
            && String::from_utf8_lossy(&elsewhere.stderr).contains("no data directory")
    );
    let mut server = Unnamed::start(&data_dir);
    assert!(run(&data_dir, &["setup", "--server-name", "10.2.0.5"]).status.success());
    server.started();
    let report = String::from_utf8(run(&data_dir, &["doctor"]).stdout).unwrap();
    assert!(
        report.contains("it is running")
            && !report.contains("does not listen")
            && !report.contains("never exchange"),
        "{report}"
    );
}
