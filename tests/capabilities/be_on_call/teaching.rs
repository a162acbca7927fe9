//! The inbox of a source, and the rules that officers teach it.

use alphorn_tests::alerts::{ALERTS, chat_messages, nurse, officer, plan, until, wait_for_chat};
use alphorn_tests::nodes::Nodes;
use alphorn_tests::{Server, User};
use serde_json::{Value, json};

use super::sources::{call, report};
use super::{add_source, hospital, run};

/// A source, and an officer who reads its inbox.
pub(super) struct Source<'a> {
    id: &'a str,
    pub(super) token: String,
    officer: &'a User,
}

impl<'a> Source<'a> {
    pub(super) async fn add(server: &Server, officer: &'a User, id: &'a str, options: &str) -> Self {
        Self { id, token: add_source(server, id, options).await, officer }
    }

    fn path(&self, end: &str) -> String {
        format!("{ALERTS}/sources/{}/{end}", self.id)
    }

    async fn inbox(&self) -> Value {
        self.officer.get(&self.path("inbox")).await.expect_ok()
    }

    /// Returns the id of the newest message afterwards.
    pub(super) async fn send(&self, server: &Server, body: impl ToString) -> Value {
        report(server, self.id, &self.token, body).await;
        self.inbox().await["messages"][0]["id"].clone()
    }

    /// The reasons of all messages, oldest first.
    pub(super) async fn reasons(&self) -> String {
        let inbox = self.inbox().await;
        let messages = inbox["messages"].as_array().unwrap().iter().rev();
        messages.map(|entry| entry["verdict"]["reason"].as_str().unwrap()).collect::<Vec<_>>().join(" ")
    }
}

fn pump_rule() -> Value {
    json!({
        "meaning": "ends", "sender": null, "expected_seconds": null,
        "pattern": { "subject": "Pump {name} runs again", "text": "*" },
        "problem": { "subject": "Pump {name} has stopped", "text": "*" },
    })
}

#[tokio::test]
async fn an_officer_teaches_what_ends_a_problem_and_the_rule_outlasts_a_crash_and_compaction() {
    let (mut server, _providers, officer, [anna]) = hospital("").await;
    let source = Source::add(&server, &officer, "pumps", "--format email").await;
    let problem = source.send(&server, "Pump 1 has stopped").await;
    let end = source.send(&server, "Pump 1 runs again").await;
    source.send(&server, "Pump 2 has stopped").await;
    wait_for_chat(&anna, "CRITICAL: IT: Pump 2 has stopped").await;

    let example = json!({ "message": end, "meaning": "ends", "problem": problem });
    let proposal = officer.post(&source.path("rule_proposal"), example.clone()).await.expect_ok();
    assert_eq!(proposal["rule"], pump_rule());
    let preview = officer.post(&source.path("rules/pump/preview"), pump_rule()).await.expect_ok();
    assert_eq!(
        [&preview["effects"][1]["before"], &preview["effects"][1]["entry"]["outcome"]],
        ["raised", "ended"]
    );
    assert_eq!(source.inbox().await["rules"], json!([]));

    anna.get(&source.path("inbox")).await.expect_status(403);
    anna.post(&source.path("rule_proposal"), example).await.expect_status(403);
    run(&server, "alert roles nurse0 --auditor").await;
    anna.put(&source.path("rules/pump"), pump_rule()).await.expect_status(403);
    officer.put(&source.path("rules/pump"), pump_rule()).await.expect_ok();

    server.kill();
    server.start_again().await;
    crate::compact_the_log::compact(&mut server).await;
    for text in ["Pump 3 runs again", "Pump 2 runs again", "Pump 2 has stopped"] {
        source.send(&server, text).await;
    }
    assert!(source.reasons().await.ends_with("not_understood ends_nothing recovery problem"));
    wait_for_chat(&anna, "ENDED: IT: Pump 2 has stopped").await;
    wait_for_chat(&officer, "has ended nothing: pumps\nPump 3 runs again").await;
    assert_eq!(chat_messages(&anna, "ENDED").await.len(), 1);

    server.stop().await;
    run(&server, "store check").await;
}

#[tokio::test]
async fn a_routine_report_raises_an_alert_only_if_it_is_missing_or_different() {
    let (server, _providers, officer, [anna]) = hospital("").await;
    let source = Source::add(&server, &officer, "nas", "--format email").await;
    let example = source.send(&server, "Backup done\n1200 files, 0 errors").await;

    let teach = format!("source teach nas {example} --routine --expect 2 --from officer");
    assert!(run(&server, &teach).await.contains("no_alert"));
    assert_eq!(source.inbox().await["rules"], json!([]));
    run(&server, &format!("{teach} --save")).await;
    wait_for_chat(&anna, "CRITICAL: IT: Report missing: Backup done").await;

    for errors in [3, 3, 0, 3] {
        source.send(&server, format!("Backup done\n1300 files, {errors} errors")).await;
    }
    assert_eq!(source.reasons().await, "not_understood not_understood repetition routine changed");
    wait_for_chat(&anna, "ENDED: IT: Report missing").await;

    let rule = source.inbox().await["rules"][0]["id"].as_str().unwrap().to_owned();
    assert!(run(&server, "source inbox nas").await.contains(&rule));
    run(&server, &format!("source forget nas {rule} --from officer")).await;
    assert!(!run(&server, "source rules nas").await.contains(&rule));
}

#[tokio::test]
async fn a_failure_at_the_end_of_a_long_report_is_not_routine() {
    let (server, _providers, officer, [_anna]) = hospital("").await;
    let source = Source::add(&server, &officer, "nas", "--format email").await;
    let report =
        |end| format!("Backup\n{}{end}", "Another folder was copied to the second server.\n".repeat(60));
    let example = source.send(&server, report("Done at 10:00")).await;
    run(&server, &format!("source teach nas {example} --routine --from officer --save")).await;

    for end in ["Done at 11:00", "Failed at 12:00"] {
        source.send(&server, report(end)).await;
    }
    assert_eq!(source.reasons().await, "not_understood routine not_understood");
}

#[tokio::test]
async fn the_inbox_has_limits_and_no_secrets() {
    let (server, _providers, officer, [_anna]) = hospital("").await;
    let source = Source::add(&server, &officer, "any", "--format json --map title=/what").await;
    let body = json!({ "sent_to": format!("/signals?access_token={}", source.token), "password": "hunter2" });
    for _ in 0..30 {
        source.send(&server, &body).await;
    }
    call(&server, "any", "an-old-token", "Fire").await.expect_status(401);

    let inbox = source.inbox().await;
    assert_eq!(inbox["messages"].as_array().unwrap().len(), 21);
    assert_eq!(inbox["refused"][0]["reason"], "unknown source or token");
    assert!(
        [&source.token, "hunter2", "an-old-token"].iter().all(|secret| !inbox.to_string().contains(secret))
    );

    for batch in 0..4 {
        let problems: Value =
            (0..50).map(|number| json!({ "what": format!("Disk {batch} {number}") })).collect();
        call(&server, "any", &source.token, problems).await;
    }
    let inbox = source.inbox().await;
    assert_eq!(inbox["messages"].as_array().unwrap().len(), 200);
    assert_eq!(inbox["messages"][0]["outcome"], "refused");

    run(&server, "source delete any --from officer").await;
    assert_eq!(Source::add(&server, &officer, "any", "--format email").await.reasons().await, "");
}

/// Most of these failures are over while they wait for a summary.
#[tokio::test]
async fn people_learn_of_each_failure_however_brief() {
    let (server, _providers, officer, [anna]) = hospital("").await;
    let source = Source::add(&server, &officer, "fridges", "--format email").await;

    for number in 1..=6 {
        source.send(&server, format!("Alarm: Fridge {number}")).await;
        source.send(&server, format!("OK: Fridge {number}")).await;
        wait_for_chat(&anna, &format!("Alarm: Fridge {number}")).await;
    }
}

#[tokio::test]
async fn a_rule_that_one_node_was_taught_applies_at_all() {
    let nodes = Nodes::start().await;
    let (anna, officer) = (nurse(nodes.node(0), 0).await, officer(nodes.node(0)).await);
    officer.put(&format!("{ALERTS}/templates/it"), plan("IT")).await.expect_ok();
    let source = Source::add(nodes.node(0), &officer, "pumps", "--format email").await;
    officer.put(&source.path("rules/pump"), pump_rule()).await.expect_ok();

    for (node, text, state) in [(1, "Pump 1 has stopped", "CRITICAL"), (2, "Pump 1 runs again", "ENDED")] {
        until("the node accepts", async || {
            call(nodes.node(node), "pumps", &source.token, text).await.bytes == "ok"
        })
        .await;
        wait_for_chat(&anna, &format!("{state}: IT: Pump 1 has stopped")).await;
    }
    assert!(source.reasons().await.contains("recovery"));
}
