//! A server with an archive, the people who sign cases, and the computer of the officers.

use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};

use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::archive::{Archive, command};
use alphorn_tests::{Response, Server};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::approve_requests::bank::{Person, payload, sha256};

pub(super) const API: &str = "/_alphorn/v1/cases";

pub(super) struct Bank {
    pub(super) archive: Archive,
    pub(super) server: Server,
    /// A reviewer who requests cases, a records manager, and another reviewer.
    pub(super) people: [Person; 3],
    folder: TempDir,
}

pub(super) fn path(request: &Value, rest: &str) -> String {
    format!("{API}/requests/{}{rest}", payload(request)["id"].as_str().unwrap())
}

pub(super) fn approval(person: &Person, request: &Value) -> Value {
    let decision = json!({
        "request_sha256": sha256(request["payload"].as_str().unwrap()), "approves": true, "reason": "",
        "signed_at": payload(request)["created_at"],
    });
    person.sign("case-decision", &decision)
}

pub(super) async fn decide(person: &Person, request: &Value, decision: Value) -> Response {
    person.user.put(&path(request, "/decision"), decision).await
}

pub(super) fn parse_lines(bytes: &[u8]) -> Vec<Value> {
    String::from_utf8_lossy(bytes).lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Returns the result of a command that has to succeed.
#[track_caller]
pub(super) fn result(output: &Output) -> Value {
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

impl Bank {
    pub(super) async fn open() -> Self {
        Self::open_on(Server::start().await).await
    }

    pub(super) async fn open_on(server: Server) -> Self {
        let archive = Archive::set_up(&server).await;
        let people = ["rita", "remo", "rosa"].map(|name| Person::register(&server, name));
        let people = futures_util::future::join_all(people).await;
        for (person, role) in people.iter().zip(["--reviewer", "--records-manager", "--reviewer"]) {
            command(&server, &["role", "set", person.id(), role]).await;
        }
        let people = std::array::from_fn(|index| people[index].clone());
        let bank = Self { archive, server, people, folder: tempfile::tempdir().unwrap() };
        let trust = bank.people[0].user.get(&format!("{API}/trust")).await.expect_ok();
        std::fs::write(bank.file("trust.json"), trust.to_string()).unwrap();
        bank
    }

    /// A file on the computer of the officers.
    pub(super) fn file(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub(super) fn request(&self, id: &str, rooms: &[&str], (from_ms, until_ms): (u64, u64)) -> Value {
        let rooms: Vec<Value> = rooms.iter().map(|room| json!({ "room_id": room, "name": "" })).collect();
        let now = SystemClock.now_ms();
        let request = json!({
            "id": id, "server": "test.localhost", "requester": self.people[0].id(), "rooms": rooms, "from_ms": from_ms,
            "until_ms": until_ms, "reason": "Suspected front running", "created_at": now, "expires_at": now + 3_600_000,
        });
        self.people[0].sign("case-request", &request)
    }

    /// Requests and approves a case, and returns the lines of its bundle.
    pub(super) async fn bundle(&self, id: &str, rooms: &[&str], period: (u64, u64)) -> Vec<Value> {
        let ([requester, approvers @ ..], request) = (&self.people, self.request(id, rooms, period));
        requester.user.put(&path(&request, ""), request.clone()).await.expect_ok();
        for person in approvers {
            decide(person, &request, approval(person, &request)).await.expect_ok();
        }
        let lines = parse_lines(&requester.user.get(&path(&request, "/bundle")).await.bytes);
        assert_eq!(lines.last(), Some(&json!({ "end": {} })), "{}", self.server.log_tail());
        lines
    }

    /// Runs `alphorn case` without a configuration, and types `input`.
    pub(super) fn offline(&self, arguments: &[&str], input: &str) -> Output {
        let mut command = Command::new(self.server.binary());
        command.args(["--json", "case"]).args(arguments).env_clear().current_dir(self.folder.path());
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        // The command can end before it reads anything.
        drop(child.stdin.take().unwrap().write_all(input.as_bytes()));
        child.wait_with_output().unwrap()
    }

    /// Lets officers confirm a bundle, and name their shares when they are asked.
    pub(super) fn open_case(&self, bundle: &[Value], out: &str, shares: &[u8]) -> Output {
        std::fs::write(
            self.file("bundle"),
            bundle.iter().map(|line| format!("{line}\n")).collect::<String>(),
        )
        .unwrap();
        let file = |name: &str| self.archive.file(name).display().to_string();
        let shares: String =
            shares.iter().map(|number| file(&format!("share-{number}.txt")) + "\n").collect();
        let arguments =
            ["open", "bundle", "--trust", "trust.json", "--archive", &file("archive.json"), "--out", out];
        self.offline(&arguments, &format!("yes\n{shares}"))
    }

    /// Runs the script of the export, which uses nothing of Alphorn.
    pub(super) fn verify_with_python(&self) -> Output {
        let mut command = Command::new("python3");
        command.args(["-E", "export/verify.py", "export", "trust.json"]).current_dir(self.folder.path());
        command.output().unwrap()
    }
}
