//! "Are we ready?": each gap closes with its remedy, and opens again when its cause is broken.

use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::alerts::{ALERTS, command, plan, try_raise, until, wait_for_chat};
use alphorn_tests::gateway::Gateway;
use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

use super::answer;
use crate::admin_api::administrator;

async fn readiness(user: &User) -> Value {
    user.get(&format!("{ALERTS}/readiness")).await.expect_ok()
}

/// Checks the gaps, and that `alphorn doctor` warns of the same.
async fn expect_gaps(server: &Server, root: &User, gaps: &[&str], checks: &[&str]) {
    let mut today = readiness(root).await["gaps"].as_array().unwrap().clone();
    today.retain(|gap| gap != "ringing_without_internet");
    assert_eq!(today, gaps);
    let report: Value =
        serde_json::from_slice(&server.run_async(&["doctor", "--json"]).await.stdout).unwrap();
    let warnings = report["findings"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|finding| finding["grade"] != "good" && finding["without_internet"] == false);
    let mut warned: Vec<_> = warnings.map(|finding| finding["check"].as_str().unwrap()).collect();
    warned.retain(|check| ["people", "phones", "senders", "templates", "test alert"].contains(check));
    assert_eq!(warned, checks);
}

fn roles_of(user: &User) -> String {
    format!("{ALERTS}/roles/{}", segment(&user.user_id))
}

#[tokio::test]
async fn each_gap_closes_and_opens_again() {
    let server = Server::builder().config("egress.allow_private_addresses = true").start().await;
    let (root, gateway) = (administrator(&server).await, Gateway::start().await.unwrap());
    let all = ["people", "phones", "senders", "templates", "test alert"];
    expect_gaps(&server, &root, &["people", "ringing", "senders", "templates", "test_due"], &all).await;

    let anna = server.register("anna").await;
    anna.get(&format!("{ALERTS}/readiness")).await.expect_status(403);
    for (path, body) in [("test", json!({})), ("templates", json!({ "language": "de" }))] {
        anna.post(&format!("{ALERTS}/readiness/{path}"), body).await.expect_status(403);
    }
    for user in [&root, &anna] {
        user.post("/_matrix/client/v3/pushers/set", gateway.pusher(&user.user_id)).await.expect_ok();
    }
    for _ in 0..2 {
        root.post(&format!("{ALERTS}/readiness/templates"), json!({ "language": "de" })).await.expect_ok();
    }
    assert_eq!(readiness(&root).await["templates"], 5);
    // A test needs no alert role, and a double click sends one.
    let send_test = async || {
        root.post(&format!("{ALERTS}/readiness/test"), json!({})).await.expect_ok()["alert_id"].clone()
    };
    let id = send_test().await;
    assert_eq!(send_test().await, id);
    wait_for_chat(&anna, "DRILL - URGENT: Test alert").await;
    expect_gaps(&server, &root, &["senders", "test_answers"], &["senders", "test alert"]).await;
    for user in [&root, &anna] {
        answer(user, &format!("{ALERTS}/{}", id.as_str().unwrap()), 1).await.expect_ok();
    }
    root.put(&roles_of(&root), json!({ "sender": "critical", "planner": true })).await.expect_ok();
    expect_gaps(&server, &root, &[], &[]).await;
    try_raise(&root, json!({ "template": "evacuation-de", "values": { "Ort": "Haus B" } })).await.expect_ok();
    // Her phone is set to English.
    wait_for_chat(&anna, "Evacuate Haus B").await;

    // A drill to everybody counts as a test.
    let mut drill = plan("Drill");
    drill["steps"][0]["audience"] = json!([{ "kind": "everybody" }]);
    let drill = try_raise(&root, json!({ "plan": drill, "drill": true })).await.expect_ok();
    answer(&root, &format!("{ALERTS}/{}", drill["id"].as_str().unwrap()), 1).await.expect_ok();
    let silent = json!([{ "user_id": anna.user_id, "name": "anna", "dropped_out": true }]);
    assert_eq!(readiness(&root).await["last_test"]["silent"], silent);
    anna.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();
    for name in ["evacuation", "it-outage", "staff-call-in", "safety-check", "lockdown"] {
        root.delete(&format!("{ALERTS}/templates/{name}-de")).await.expect_ok();
    }
    command(&server, &format!("roles {} --none", root.user_id)).await;
    expect_gaps(&server, &root, &["signed_in", "ringing", "senders", "templates", "test_answers"], &all)
        .await;
}

#[tokio::test]
async fn the_two_person_rule_starts_with_the_second_person_and_stays() {
    let server = Server::start().await;
    let (root, anna, ben) =
        (administrator(&server).await, server.register("anna").await, server.register("ben").await);
    let critical = json!({ "sender": "critical" });
    let senders = async || readiness(&root).await["senders"].as_array().unwrap().len();
    root.put(&roles_of(&root), critical.clone()).await.expect_ok();
    assert_eq!((senders().await, &readiness(&root).await["sole_administrator"]), (1, &json!(true)));
    let audit = root.get("/_alphorn/admin/v1/audit").await.expect_ok();
    assert_eq!(audit["entries"][0]["details"]["sole_administrator"], true, "{audit}");

    root.put(&roles_of(&anna), json!({ "officer": true })).await.expect_ok();
    root.put(&roles_of(&ben), critical.clone()).await.expect_ok();
    assert_eq!((senders().await, &readiness(&root).await["sole_administrator"]), (1, &json!(false)));
    anna.post(&format!("{}/confirm", roles_of(&ben)), critical.clone()).await.expect_ok();
    root.put(&roles_of(&anna), json!({})).await.expect_ok();
    root.put(&roles_of(&anna), critical).await.expect_ok();
    assert_eq!(senders().await, 2);
}

#[tokio::test]
async fn a_regular_test_is_sent_once_even_across_restarts() {
    let mut server = Server::start().await;
    let (root, schedule) = (administrator(&server).await, format!("{ALERTS}/readiness/schedule"));
    let now = SystemClock.now_ms();
    root.put(&schedule, json!({ "first_at": now / 1_000 })).await.expect_status(400);
    root.put(&schedule, json!({ "first_at": now - 1 })).await.expect_ok();
    assert_eq!(readiness(&root).await["next_test_at"], now - 1 + 28 * 86_400_000);
    for _ in 0..2 {
        server.stop().await;
        server.start_again().await;
        let root = root.with_client(server.client().clone());
        until("the test", async || readiness(&root).await["last_test"].is_object()).await;
    }
    assert_eq!(command(&server, "list").await.matches("Test alert").count(), 1);
    let root = root.with_client(server.client().clone());
    root.put(&schedule, json!({ "first_at": null })).await.expect_ok();
    assert!(readiness(&root).await["next_test_at"].is_null());
}
