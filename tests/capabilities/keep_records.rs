//! Records managers keep what must be kept: with legal holds, and with classes of rooms.

mod classes;
mod content_checks;
mod encrypted_files;
mod holds;
pub(crate) mod journal;
mod purged_history;
mod random_orders;
mod stream;

use alphorn_tests::{Response, Server, User, segment};
use rusqlite::{Connection, OpenFlags};
use serde_json::{Value, json};

use crate::admin_api::{ADMIN, administrator};

const API: &str = "/_alphorn/v1/compliance";

/// A server with an administrator and two records managers.
struct Office {
    server: Server,
    root: User,
    rita: User,
    remo: User,
}

/// A message with a file. Its text and the content of the file are `word`.
struct Attachment {
    word: String,
    event: String,
    media: String,
}

impl Attachment {
    async fn send(user: &User, room: &str, word: &str) -> Self {
        let uri = user.upload("text/plain", word.to_owned()).await;
        let event =
            user.send(room, "m.room.message", json!({ "msgtype": "m.file", "body": word, "url": uri })).await;
        Self { word: word.to_owned(), event, media: uri.rsplit('/').next().unwrap().to_owned() }
    }

    async fn download(&self, user: &User) -> Response {
        user.get(&format!("/_matrix/client/v1/media/download/test.localhost/{}", self.media)).await
    }
}

impl Office {
    async fn open() -> Self {
        Self::with("").await
    }

    async fn with(config: &str) -> Self {
        let server = Server::builder().moving_clock().config(config).start().await;
        let root = administrator(&server).await;
        let (rita, remo) = (server.register("rita").await, server.register("remo").await);
        for user in [&rita, &remo] {
            root.put(&role_path(user), json!({ "records_manager": true })).await.expect_ok();
        }
        Self { server, root, rita, remo }
    }

    async fn hold(&self, id: &str, mut hold: Value) -> Value {
        hold["name"] = json!("Case Meier");
        self.rita.put(&format!("{API}/holds/{id}"), hold).await.expect_ok()
    }

    async fn release(&self, id: &str) {
        let proposal = change(&self.rita, &json!({ "release_hold": { "hold_id": id } })).await.expect_ok();
        confirm(&self.remo, &proposal).await.expect_ok();
    }

    /// Returns the lines of a complete export.
    async fn export(&self, id: &str) -> Vec<Value> {
        let response = self.rita.get(&format!("{API}/holds/{id}/export")).await;
        let text = String::from_utf8_lossy(&response.bytes);
        let lines: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        assert_eq!((&lines[0]["hold_id"], lines.last()), (&json!(id), Some(&json!({ "type": "end" }))));
        lines
    }

    async fn held_file(&self, id: &str, file: &Attachment) -> Response {
        self.rita.get(&format!("{API}/holds/{id}/files/{}", file.media)).await
    }

    async fn purge(&self, room: &str) -> Response {
        self.root.post(&format!("{ADMIN}/rooms/{}/purge", segment(room)), json!({})).await
    }

    async fn crash(&mut self) {
        self.server.kill();
        self.server.start_again().await;
    }

    /// Returns all values of a query's first column as one text.
    fn query(&self, sql: &str) -> String {
        let path = self.server.data_dir().join("alphorn.db");
        let connection = Connection::open_with_flags(path, OpenFlags::SQLITE_OPEN_READ_ONLY).unwrap();
        let mut statement = connection.prepare(sql).unwrap();
        let rows = statement.query_map([], |row| row.get::<_, String>(0)).unwrap();
        rows.map(|row| row.unwrap() + "\n").collect()
    }

    fn log(&self) -> String {
        self.query(&format!("SELECT {} FROM log", alphorn_tests::stored_log::JSON))
    }

    /// Returns the ids of the events in timelines, and those of the files that are not hidden.
    fn listed(&self) -> String {
        self.query("SELECT event_id FROM timeline UNION ALL SELECT id FROM media WHERE deleted < 2")
    }

    fn stored_files(&self) -> String {
        self.query("SELECT id FROM media")
    }

    /// Lets time pass until retention has brought a condition about.
    async fn wait_for(&self, what: &str, is_done: impl Fn(&Self) -> bool) {
        self.server.pass_until(what, async || is_done(self)).await;
    }

    /// Stops the server, and checks that its tables are what a rebuild derives.
    async fn check_store(&mut self) {
        self.server.stop().await;
        let check = self.server.run(&["store", "check"]);
        assert!(check.status.success(), "{}", String::from_utf8_lossy(&check.stdout));
    }

    fn run(&self, arguments: &[&str]) -> Value {
        let output = self.server.run(&[&["--json"], arguments].concat());
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        serde_json::from_slice(&output.stdout).unwrap()
    }
}

fn role_path(user: &User) -> String {
    format!("{API}/roles/{}", segment(&user.user_id))
}

async fn change(user: &User, change: &Value) -> Response {
    user.post(&format!("{API}/changes"), change.clone()).await
}

async fn preview(user: &User, change: &Value) -> Value {
    user.post(&format!("{API}/changes/preview"), change.clone()).await.expect_ok()
}

async fn confirm(user: &User, proposal: &Value) -> Response {
    user.post(&format!("{API}/proposals/{}/confirm", proposal["proposal_id"].as_str().unwrap()), json!({}))
        .await
}

/// Lets all messages of a room expire.
async fn expire(user: &User, room: &str) {
    user.send_state(room, "m.room.retention", "", json!({ "max_lifetime": 1 })).await;
}

fn has_message(export: &[Value], word: &str) -> bool {
    export.iter().any(|line| line["event"]["content"]["body"] == word)
}

#[tokio::test]
async fn the_document_of_the_api_is_up_to_date() {
    let document = Server::start().await.get(&format!("{API}/openapi.json")).await.expect_ok();
    let document = serde_json::to_string_pretty(&document).unwrap() + "\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/compliance-api.openapi.json");
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(path, &document).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == document, "run this test with ALPHORN_WRITE_DOCS=1");
}
