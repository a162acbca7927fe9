//! The form, the board and the list of unreachable people say whom an alert does not reach, and why.

use alphorn_tests::alerts::{ALERTS, on_channel, plan, raise, recipient, set_profile, until, wait_for_chat};
use alphorn_tests::gateway::Gateway;
use alphorn_tests::{User, segment};
use serde_json::{Value, json};

use super::hospital;
use crate::admin_api::administrator;

async fn preview(officer: &User, channels: &[&str]) -> Value {
    let body = json!({ "audience": plan("")["steps"][0]["audience"], "channels": channels });
    officer.post(&format!("{ALERTS}/audiences/preview"), body).await.expect_ok()
}

async fn unreachable(root: &User, user: &User) -> Value {
    let list = root.get("/_alphorn/v1/push/unreachable").await.expect_ok();
    list["entries"]
        .as_array()
        .unwrap()
        .iter()
        .find(|entry| entry["user_id"] == user.user_id.as_str())
        .unwrap()
        .clone()
}

#[tokio::test]
async fn each_obstacle_is_named_before_and_after_an_alert() {
    let (server, _providers, officer, [signed_out, browser, dead_gateway]) =
        hospital("egress.allow_private_addresses = true").await;
    let root = administrator(&server).await;
    set_profile(&signed_out, "phone", "4401").await;
    signed_out.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();
    set_profile(&dead_gateway, "phone", "+49 151 23456789").await;
    let mut pusher = Gateway::start().await.unwrap().pusher("phone");
    pusher["data"]["url"] = json!("http://127.0.0.1:1/_matrix/push/v1/notify");
    dead_gateway.post("/_matrix/client/v3/pushers/set", pusher).await.expect_ok();
    let before = preview(&officer, &[]).await;
    assert_eq!(
        (&before["unreachable"], &before["only_while_open"], &before["with_sms"]),
        (&json!(1), &json!(1), &json!(1))
    );
    assert_eq!(preview(&officer, &["email"]).await["unreachable"], 0);

    let alert = raise(&officer, plan("Fire")).await;
    until("the failure", async || preview(&officer, &["sms"]).await["unreachable"] == 2).await;
    let people = preview(&officer, &["sms"]).await["unreachable_people"].clone();
    for (user, chat, sms) in [
        (&signed_out, "no_device", "unusable_address"),
        (&dead_gateway, "gateway_failing", "number_not_allowed"),
    ] {
        let expected = json!([{ "channel": "chat", "cause": chat }, { "channel": "sms", "cause": sms }]);
        assert!(
            people
                .as_array()
                .unwrap()
                .iter()
                .any(|one| one["user_id"] == user.user_id.as_str() && one["obstacles"] == expected)
        );
        until("the board", async || {
            recipient(&officer, &alert, &user.user_id).await["obstacles"] == expected
        })
        .await;
        let entry = unreachable(&root, user).await;
        assert_eq!(
            (&entry["reason"], &entry["channels"], &entry["obstacles"][0]),
            (&json!(chat), &json!(["email"]), &expected[1])
        );
    }
    let obstacles = recipient(&officer, &alert, &browser.user_id).await["obstacles"].clone();
    assert_eq!(on_channel(&obstacles, "chat", "cause"), Some("no_notifications"));
    wait_for_chat(&officer, "their push gateway is down. People affected: 1\n127.0.0.1:1: connection failed")
        .await;
    let doctor = String::from_utf8(server.run_async(&["doctor"]).await.stdout).unwrap();
    assert!(doctor.contains("127.0.0.1:1 has failed since"), "{doctor}");
    let metrics = String::from_utf8_lossy(&server.get("/metrics").await.bytes).into_owned();
    assert!(metrics.contains(r#"alphorn_push_gateway_people_waiting{gateway="127.0.0.1:1"} 1"#), "{metrics}");
    assert!(server.log_text().contains("a push gateway fails"));
}

#[tokio::test]
async fn a_phone_is_warned_before_its_session_ends_and_is_unreachable_afterwards() {
    let (mut server, _providers, officer, [anna]) = hospital("egress.allow_private_addresses = true").await;
    let (root, gateway) = (administrator(&server).await, Gateway::start().await.unwrap());
    anna.post("/_matrix/client/v3/pushers/set", gateway.pusher("phone")).await.expect_ok();
    for hours in [0.5, 0.000_1] {
        server.stop().await;
        let policy = format!(
            "[[signin.policies]]\nmax_session_hours = {hours}\nexcept = {:?}",
            [&officer.user_id, &root.user_id]
        );
        server.configure(policy.parse().unwrap());
        server.start_again().await;
        if hours > 0.1 {
            wait_for_chat(&anna, "Your session ends within an hour").await;
            assert_eq!(preview(&officer, &[]).await["unreachable"], 0);
        }
    }
    assert_eq!(
        preview(&officer, &[]).await["obstacles"],
        json!([{ "channel": "chat", "cause": "session_ended", "count": 1 }])
    );
    assert_eq!(unreachable(&root, &anna).await["reason"], "session_ended");
}

#[tokio::test]
async fn a_damaged_number_is_repaired_or_refused_wherever_it_is_entered() {
    let (_server, _providers, _officer, [anna]) = hospital("").await;
    let (contact, profile) = (
        format!("{ALERTS}/contact"),
        format!("/_matrix/client/v3/profile/{}/io.alphorn.phone", segment(&anna.user_id)),
    );
    for text in ["\u{202d}079 555 01 02\u{202c}", "795550102", "41795550102"] {
        anna.put(&profile, json!({ "io.alphorn.phone": text })).await.expect_ok();
        assert_eq!(anna.get(&contact).await.expect_ok()["sms"], "+41795550102");
    }
    for (path, key) in [(&profile, "io.alphorn.phone"), (&contact, "mobile")] {
        let refusal = anna.put(path, json!({ key: "4.18E+10" })).await.expect_error(400, "M_INVALID_PARAM");
        assert!(refusal["error"].as_str().unwrap().contains("a spreadsheet has rounded"));
    }
}

#[tokio::test]
async fn a_test_on_the_command_line_counts_for_the_health_of_providers() {
    let (server, _providers, officer, []) = hospital("").await;
    alphorn_tests::alerts::command(&server, "test +41795550102").await;
    let channels = officer.get(&format!("{ALERTS}/channels")).await.expect_ok();
    assert_eq!(channels["channels"][1]["providers"][0]["sent"], 1, "{channels}");
}
