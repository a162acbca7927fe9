//! The clocks for reporting an incident to authorities.

use alphorn_tests::User;
use alphorn_tests::alerts::{ALERTS, chat_messages, officer, wait_for_chat};
use serde_json::{Value, json};

use super::{API, check_store, evidence, line, run};

const HOUR_MS: u64 = 3_600_000;

/// Returns the deadlines in hours after a time: for DORA, NIS2 and the GDPR.
async fn hours(user: &User, after: u64) -> Vec<Option<u64>> {
    let found = user.get(&format!("{API}/incidents/dark")).await.expect_ok();
    let hours = |deadline: &Value| deadline["due_at_ms"].as_u64().map(|due| (due - after) / HOUR_MS);
    found["deadlines"].as_array().unwrap().iter().map(hours).collect()
}

#[tokio::test]
async fn deadlines_follow_awareness_and_classification_and_people_are_reminded_once() {
    let mut server = super::start("").await;
    let (lead, anna) = (officer(&server).await, server.register("anna").await);
    let template = json!({
        "name": "Power", "severity": "urgent", "update_seconds": 86_400, "roles": [{ "name": "Lead" }], "checklist": [],
    });
    lead.put(&format!("{ALERTS}/incident_templates/power"), template).await.expect_ok();
    run(&server, "incident open dark Blackout --template power --from officer").await;
    run(&server, "incident update dark Generator --next 600 --from officer").await;
    let (path, now) =
        (format!("{API}/incidents/dark"), evidence(&server).await["issued_at_ms"].as_u64().unwrap());
    let aware = now - 30 * HOUR_MS;
    let assess = async |user: &User, classified_after: u64| {
        let classified = aware + classified_after * HOUR_MS;
        let body = json!({ "regimes": ["gdpr", "dora", "nis2"], "aware_at_ms": aware, "classified_at_ms": classified });
        user.put(&format!("{path}/assessment"), body).await
    };
    assess(&anna, 1).await.expect_status(404);
    run(&server, "alert roles anna --auditor").await;
    assess(&anna, 1).await.expect_status(403);
    assess(&lead, 31).await.expect_status(400);
    for (classified_after, due) in [(1, 5), (22, 24), (27, 31)] {
        assess(&lead, classified_after).await.expect_ok();
        assert_eq!(hours(&anna, aware).await, [Some(due), None, None, Some(24), Some(72), None, Some(72)]);
    }
    wait_for_chat(&lead, "Blackout · DORA · First notice · Due by").await;
    wait_for_chat(&lead, "Blackout · NIS2 · First notice · Overdue since").await;

    let draft = anna.get(&format!("{path}/draft?regime=dora&stage=initial")).await.expect_ok();
    for text in
        ["Classified as major: 20", "Situation: Generator", "not measured", "Cause: [to be completed]"]
    {
        assert!(draft["text"].as_str().unwrap().contains(text), "{draft}");
    }
    server.kill();
    server.start_again().await;
    let record = async |regime: &str, stage: &str, after: u64| {
        let report = json!({ "regime": regime, "stage": stage, "sent_at_ms": aware + after * HOUR_MS });
        lead.post(&format!("{path}/reports"), report).await
    };
    record("finma", "initial", 28).await.expect_status(409);
    record("dora", "final", 28).await.expect_status(409);
    for (regime, stage, after) in [("dora", "initial", 28), ("nis2", "intermediate", 29)] {
        record(regime, stage, after).await.expect_ok();
    }
    let due = hours(&lead, aware).await;
    assert_eq!(due[1], Some(100));
    assert!((28 * 24..=31 * 24).contains(&(due[5].unwrap() - 29)), "{due:?}");

    // This reminder comes after any that the restart could have repeated.
    let body = json!({ "regimes": ["dora", "nis2", "finma"], "aware_at_ms": aware, "classified_at_ms": aware + HOUR_MS });
    lead.put(&format!("{path}/assessment"), body).await.expect_ok();
    wait_for_chat(&lead, "FINMA · First notice · Overdue since").await;
    assert_eq!(chat_messages(&lead, "NIS2 · First notice").await.len(), 1);
    let report = evidence(&server).await;
    let values = json!({ "in_time": 1, "late": 1, "overdue": 2, "not_due": 4, "reassessed": 1 });
    assert_eq!(line(&report, "incident_reports")["values"], values);
    assert_eq!(line(&report, "incident_reports")["people"], json!([lead.user_id]));
    check_store(&mut server).await;
}
