//! Auditors get evidence: what was measured, what a named person declared, and what nobody checked.

mod access_review;
mod availability;
mod deadlines;
mod operator;
mod security_log;

use std::time::Duration;

use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::{Server, User};
use serde_json::{Value, json};

use crate::admin_api::{ADMIN, administrator};

const API: &str = "/_alphorn/v1/evidence";

const DAY_MS: u64 = 86_400_000;

/// Starts a server. The tests expect to end in the quarter in which they begin, so they avoid its last three minutes.
async fn start(config: &str) -> Server {
    let now = SystemClock.now_ms();
    // The days of a cycle of four years on which quarters begin. One such cycle began on 1 January 1968.
    let first_days = [0, 91, 182, 274, 366, 456, 547, 639, 731, 821, 912, 1_004, 1_096, 1_186, 1_277, 1_369];
    let (tomorrow, rest_ms) = ((now / DAY_MS + 1 + 731) % 1_461, DAY_MS - now % DAY_MS);
    if first_days.contains(&tomorrow) && rest_ms < 180_000 {
        tokio::time::sleep(Duration::from_millis(rest_ms + 1_000)).await;
    }
    Server::builder().config(config).start().await
}

/// Runs a command whose arguments are separated by spaces, and returns its output.
async fn run(server: &Server, arguments: &str) -> String {
    let output = server.run_async(&arguments.split(' ').collect::<Vec<_>>()).await;
    assert!(output.status.success(), "{arguments}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// Returns the evidence of the current quarter.
async fn evidence(server: &Server) -> Value {
    serde_json::from_str::<Value>(&run(server, "--json evidence").await).unwrap()["evidence"].take()
}

fn line<'a>(report: &'a Value, id: &str) -> &'a Value {
    report["lines"].as_array().unwrap().iter().find(|line| line["id"] == id).unwrap()
}

async fn auditor(server: &Server) -> User {
    let auditor = server.register("aude").await;
    run(server, "role set aude --auditor").await;
    auditor
}

async fn check_store(server: &mut Server) {
    server.stop().await;
    run(server, "store check").await;
}

#[tokio::test]
async fn an_auditor_reads_logs_evidence_and_settings_and_nothing_else() {
    let server = start("").await;
    let (aude, anna) = (auditor(&server).await, server.register("anna").await);
    let quarter = format!("{API}/quarters/{}", evidence(&server).await["quarter"].as_str().unwrap());
    let readable = [
        format!("{ADMIN}/audit"),
        format!("{ADMIN}/audit/verification"),
        format!("{ADMIN}/settings"),
        format!("{API}/security-log"),
        format!("{API}/access-review"),
        "/_alphorn/v1/compliance/roles".to_owned(),
        quarter.clone(),
    ];
    run(&server, "role set anna --reviewer").await;
    for path in &readable {
        aude.get(path).await.expect_ok();
        anna.get(path).await.expect_status(403);
    }
    let room = anna.create_room(json!({})).await;
    for path in [
        format!("{ADMIN}/people"),
        format!("{ADMIN}/reports"),
        "/_alphorn/v1/compliance/holds".to_owned(),
        alphorn_tests::user::room_path(&room, "messages?dir=b"),
    ] {
        aude.get(&path).await.expect_status(403);
    }
    let change = json!({ "organisation_name": "Mine" }).to_string();
    aude.raw(http::Method::PATCH, &format!("{ADMIN}/settings"), &[], change.into()).await.expect_status(403);
    aude.put(&format!("{quarter}/declarations/training"), json!({ "text": "Done" })).await.expect_status(403);
    aude.post(&format!("{API}/access-review"), json!({ "decisions": [] })).await.expect_status(403);
    anna.post(&format!("{quarter}/export"), json!({ "format": "html" })).await.expect_status(403);
    aude.get(&format!("{API}/quarters/2999-1")).await.expect_status(400);
    run(&server, "role set aude --remove-others").await;
    aude.get(&readable[0]).await.expect_status(403);
}

#[tokio::test]
async fn evidence_says_what_it_rests_on_and_is_verified_without_the_server() {
    let mut server = start("").await;
    let root = administrator(&server).await;
    server.register("anna").await;
    for command in
        ["role set root --privacy-officer", "role set root --remove-others", "hold place Meier --person anna"]
    {
        run(&server, command).await;
    }
    let report = evidence(&server).await;
    for id in [
        "availability",
        "restores",
        "drills",
        "site_drills",
        "outage_rehearsals",
        "access_review",
        "journal",
        "forwarding",
        "training",
    ] {
        assert_eq!(line(&report, id)["basis"], "unchecked", "{id}");
    }
    assert_eq!(line(&report, "holds")["values"], json!({ "placed": 1, "released": 0, "in_force": 1 }));
    assert_eq!(line(&report, "administrators")["people"], json!([root.user_id]));
    run(&server, &line(&report, "audit_log")["records"][0].as_str().unwrap().replace("alphorn ", "")).await;

    let quarter = report["quarter"].as_str().unwrap();
    let declare = async |id: &str| {
        let text = json!({ "text": "Course <script>" });
        root.put(&format!("{API}/quarters/{quarter}/declarations/{id}"), text).await
    };
    declare("training").await.expect_ok();
    declare("availability").await.expect_status(404);
    let command = format!("evidence --quarter {quarter} --for dora");
    let (html, json) = (run(&server, &command).await, run(&server, &format!("--json {command}")).await);
    assert!(
        html.contains(&format!("Declared by {}", root.user_id)) && html.contains("Course &lt;script&gt;")
    );
    let report = serde_json::from_str::<Value>(&json).unwrap()["evidence"].take();
    assert_eq!(line(&report, "restores")["articles"], "Art. 12");
    assert_eq!(line(&report, "training")["people"], json!([root.user_id]));

    run(&server, "user admin root --revoke").await;
    assert_eq!(line(&evidence(&server).await, "administrators")["people"], json!([root.user_id]));

    let key = run(&server, "evidence key").await;
    check_store(&mut server).await;
    let file = tempfile::NamedTempFile::new().unwrap();
    let verify = ["evidence", "verify", file.path().to_str().unwrap(), "--key", key.trim()];
    for content in [html, json] {
        for (content, is_genuine) in [(content.replace("Placed: 1", "Placed: 0"), false), (content, true)] {
            std::fs::write(file.path(), content).unwrap();
            assert_eq!(server.run_async(&verify).await.status.success(), is_genuine);
        }
    }
}

#[tokio::test]
async fn the_document_of_the_api_is_up_to_date() {
    let document = Server::start().await.get(&format!("{API}/openapi.json")).await.expect_ok();
    let document = serde_json::to_string_pretty(&document).unwrap() + "\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/evidence-api.openapi.json");
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(path, &document).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == document, "run this test with ALPHORN_WRITE_DOCS=1");
}
