//! The day without the Internet: the prediction, the rehearsal, and the one list of checks.

use alphorn_tests::alerts::{
    ALERTS, Providers, chat_messages, number, nurse, officer, plan, raise, set_profile, until, wait_for_chat,
};
use alphorn_tests::sms::Behaviour;
use alphorn_tests::{Server, User, gateway::Gateway};
use serde_json::{Value, json};

use crate::admin_api::administrator;

const CHECKS: &str = "/_alphorn/v1/operation/checks";

/// The checks connect to the public address, so it is on loopback.
async fn providers() -> Providers {
    let providers = Providers::start().await;
    Providers { config: providers.config.replace("chat.example.org", "localhost:1"), ..providers }
}

async fn finding(root: &User, id: &str) -> Value {
    let mut found = None;
    until(id, async || {
        let list = root.get(CHECKS).await.expect_ok();
        found = list["findings"].as_array().unwrap().iter().find(|one| one["id"] == id).cloned();
        found.is_some()
    })
    .await;
    found.unwrap()
}

async fn run(server: &Server, words: &str) -> String {
    let output = server.run_async(&Vec::from_iter(words.split(' '))).await;
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[tokio::test]
async fn a_rehearsal_leaves_out_the_cloud_and_a_real_alert_does_not() {
    let (providers, mut push) = (providers().await, Gateway::start().await.unwrap());
    let config = format!("{}[egress]\nallow_private_addresses = true", providers.config);
    let server = Server::builder().config(&config).start().await;
    let (root, officer, ben) =
        (administrator(&server).await, officer(&server).await, server.register("ben").await);
    nurse(&server, 1).await;
    set_profile(&ben, "department", "Ward").await;
    ben.post("/_matrix/client/v3/pushers/set", push.pusher("ben")).await.expect_ok();
    finding(&root, "phones/offline").await;
    assert!(run(&server, "outage locate sms:third outside").await.contains("sms:first, sms:second"));
    run(&server, "outage locate sms:first outside").await;
    assert_eq!(finding(&root, "phones/offline").await["values"], json!({ "count": 2, "people": 4 }));

    ben.post(&format!("{ALERTS}/readiness/rehearsal"), json!({})).await.expect_status(403);
    let report = run(&server, "outage rehearse").await;
    assert!(report.contains("reached 2 of 4 people"), "{report}");
    let line = report.lines().find(|line| line.starts_with(&ben.user_id)).unwrap();
    assert!(line.ends_with("app: needs the Internet; SMS: no number"), "{line}");
    wait_for_chat(&ben, "DRILL").await;
    assert_eq!(
        [&providers.sms, &providers.second_sms].map(|gateway| gateway.messages("DRILL").len()),
        [0, 2]
    );

    raise(&officer, plan("Fire")).await;
    let mut pushed = String::new();
    while !pushed.contains("Fire") {
        pushed += &push.next().await.unwrap().to_string();
    }
    assert!(!pushed.contains("DRILL"), "{pushed}");
    until("the text", async || providers.sms.messages("Fire").iter().any(|sms| sms.to == number(1))).await;

    set_profile(&ben, "phone", &number(2)).await;
    until("a new rehearsal", async || {
        run(&server, "outage rehearse").await.contains("reached 3 of 4 people")
    })
    .await;
}

#[tokio::test]
async fn an_accepted_gap_is_never_shown_as_good() {
    let server = Server::builder().standalone().start().await;
    let (root, anna) = (administrator(&server).await, server.register("anna").await);
    let (path, body) = (
        format!("{CHECKS}/acceptance"),
        json!({ "id": "phones/offline", "accepted": true, "reason": "pagers" }),
    );
    assert_eq!(finding(&root, "phones/offline").await["accepted"], false);
    anna.get(CHECKS).await.expect_status(403);
    anna.put(&path, body.clone()).await.expect_status(403);
    root.put(&path, json!({ "id": "machines", "accepted": true })).await.expect_status(404);
    root.put(&path, body).await.expect_ok();
    until("it is accepted", async || finding(&root, "phones/offline").await["accepted"] == true).await;
    assert_eq!(finding(&root, "phones/offline").await["grade"], "warning");
    assert!(run(&server, "doctor").await.contains("accepted phones"));
    assert_eq!(root.get("/_alphorn/admin/v1/audit").await.expect_ok()["entries"][0]["reason"], "pagers");
    run(&server, "outage accept phones/offline --undo").await;
    assert!(!run(&server, "doctor").await.contains("accepted phones"));
}

#[tokio::test]
async fn administrators_hear_once_of_a_failure_and_of_its_end() {
    let providers = providers().await;
    let mut server = Server::builder().config(&providers.config).start().await;
    let (root, officer) = (administrator(&server).await, officer(&server).await);
    nurse(&server, 1).await;
    providers.sms.set(Behaviour::Fail);
    raise(&officer, plan("Fire")).await;
    wait_for_chat(&root, "first (SMS)").await;
    assert_eq!(finding(&root, "sms/first").await["runbook"], "operate/runbooks/phones-are-silent.md");
    server.stop().await;
    server.start_again().await;
    let root = root.with_client(server.client().clone());
    providers.sms.set(Behaviour::Accept);
    run(&server, &format!("alert test {}", number(1))).await;
    wait_for_chat(&root, "Resolved").await;
    assert_eq!(chat_messages(&root, "first (SMS)").await.len(), 2);
}
