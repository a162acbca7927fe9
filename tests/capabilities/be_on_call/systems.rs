//! Monitoring systems in their rarer forms, and through a mapping.

use alphorn_tests::alerts::{ALERTS, wait_for_chat};
use alphorn_tests::segment;
use serde_json::json;

use super::{hospital, teaching::Source};

#[tokio::test]
async fn a_state_that_returns_is_news() {
    let (server, _providers, officer, [_anna]) = hospital("").await;
    let mapping = "--format json --map title=/host --map status=/state --map resolved=OK";

    for (id, options) in [("named", "--format checkmk"), ("mapped", mapping)] {
        let source = Source::add(&server, &officer, id, options).await;
        for state in ["CRITICAL", "WARNING", "CRITICAL", "CRITICAL", "OK", "OK", "WARNING"] {
            source.send(&server, format!("host=db1&state={state}")).await;
        }
        assert_eq!(
            source.reasons().await,
            "problem changed changed repetition recovery already_over problem"
        );
    }
}

#[tokio::test]
async fn a_sensor_that_goes_silent_in_grafana_gives_no_all_clear() {
    let (server, _providers, officer, [anna]) = hospital("").await;
    let mapping =
        "--format json --map title=/alerts/0/labels/alertname --map status=/status --map resolved=resolved";

    for (id, options) in [("named", "--format grafana"), ("mapped", mapping)] {
        let source = Source::add(&server, &officer, id, options).await;
        for (status, reason) in [("firing", ""), ("resolved", "MissingSeries")] {
            let alerts = [("f1", ""), ("f2", reason)].map(|(fridge, reason)| {
                let labels = json!({ "alertname": id, "instance": fridge });
                json!({ "status": status, "labels": labels, "annotations": { "grafana_state_reason": reason } })
            });
            source.send(&server, json!({ "status": status, "truncatedAlerts": 0, "alerts": alerts })).await;
        }
        assert_eq!(source.reasons().await, "problem problem recovery changed");
        wait_for_chat(&anna, &format!("No data: {id} (MissingSeries)\nf2")).await;
    }
}

#[tokio::test]
async fn uptime_kuma_raises_and_ends_an_alert_by_opening_a_url() {
    let (server, _providers, officer, [_anna]) = hospital("").await;
    let mapping = "--format json --map title=/msg --map status=/heartbeat/status --map resolved=1";

    for (id, options) in [("named", "--format uptime-kuma --heartbeat 86400"), ("mapped", mapping)] {
        let source = Source::add(&server, &officer, id, options).await;
        for (status, text) in [(0, "[Lab] [Down] timeout"), (1, "[Lab] [Up] 200")] {
            let [heartbeat, monitor] = [json!({ "status": status }), json!({ "id": 1, "name": "Lab" })]
                .map(|field| segment(&field.to_string()));
            let query = format!("msg={}&heartbeat={heartbeat}&monitor={monitor}", segment(text));
            server.get(&format!("{ALERTS}/sources/{id}/signals?access_token={}&{query}", source.token)).await;
        }
        assert_eq!(source.reasons().await, "problem recovery");
    }
}

#[tokio::test]
async fn a_recovery_that_a_mapping_cannot_pair_does_not_hide_the_next_failure() {
    let (server, _providers, officer, [_anna]) = hospital("").await;
    let mapping = "--format json --map title=/what --map status=/ok --map resolved=true";
    let source = Source::add(&server, &officer, "ups", mapping).await;

    for (what, ok) in [("Power lost", false), ("Power back", true), ("Power lost", false)] {
        source.send(&server, json!({ "what": what, "ok": ok })).await;
    }
    assert_eq!(source.reasons().await, "problem unknown_problem changed");
    wait_for_chat(&officer, "has ended nothing: ups\nPower back").await;
}

#[tokio::test]
async fn a_script_that_reports_all_its_checks_each_time_raises_one_alert() {
    let (server, _providers, officer, [_anna]) = hospital("").await;
    let mapping = "--format json --map title=/what --map status=/ok --map resolved=true";
    let source = Source::add(&server, &officer, "checks", mapping).await;

    for (what, ok) in [("Disk", true), ("Disk", false), ("Memory", true), ("Disk", false)] {
        source.send(&server, json!({ "what": what, "ok": ok })).await;
    }
    assert_eq!(source.reasons().await, "unknown_problem problem unknown_problem repetition");
}

#[tokio::test]
async fn the_parameters_of_a_heartbeat_raise_an_alert_only_in_the_format_of_its_source() {
    let (server, _providers, officer, [_anna]) = hospital("").await;
    let source = Source::add(&server, &officer, "job", "--format slack --heartbeat 86400").await;

    for query in ["", "time=1700000000", "status=ok", "text=Fire"] {
        server.get(&format!("{ALERTS}/sources/job/signals?access_token={}&{query}", source.token)).await;
    }
    assert_eq!(source.reasons().await, "remark not_understood");
}
