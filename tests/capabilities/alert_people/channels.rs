//! Providers that fail, budgets, and outages of the server.

use std::time::Duration;

use alphorn_tests::alerts::{
    ALERTS, command, number, plan, raise, set_profile, try_raise, until, wait_for_chat,
};
use alphorn_tests::sms::{Behaviour, SmsGateway};
use alphorn_tests::smtp::ReceivedMail;
use serde_json::json;

use alphorn_tests::Server;

use super::{answer, hospital, hospital_on, numbers, text_of};

#[tokio::test]
async fn the_second_gateway_takes_over_for_those_who_have_not_answered_and_officers_are_warned() {
    let (server, providers, officer, [_anna, ben]) = hospital("").await;
    // How many messages about the fire each provider has for a nurse.
    let received = |index: usize| {
        let texts = |gateway: &SmsGateway| {
            gateway.messages("Fire").iter().filter(|sms| sms.to == number(index)).count()
        };
        let is_hers = |mail: &&ReceivedMail| {
            mail.recipient.contains(&format!("nurse{index}@")) && mail.text.contains("Fire")
        };
        [
            texts(&providers.sms),
            texts(&providers.second_sms),
            providers.smtp.mails().iter().filter(is_hers).count(),
        ]
    };
    providers.sms.set(Behaviour::Hang);
    let mut fire = plan("Fire");
    fire["steps"] = json!([fire["steps"][0], fire["steps"][0]]);
    let alert = raise(&officer, fire).await;
    until("the first step", async || [0, 1].map(received).iter().all(|[first, _, mails]| first + mails == 2))
        .await;
    answer(&ben, &alert, 1).await.expect_ok();
    // A message that is on its way has two seconds. The server waits longer than that for the first gateway.
    tokio::time::sleep(Duration::from_secs(2)).await;
    let after_answer = received(1);
    until("the second gateway", async || received(0) == [1, 1, 1]).await;
    wait_for_chat(&officer, "cannot be sent through this provider: first (SMS)").await;
    officer.post(&format!("{alert}/escalate"), json!({ "steps_taken": 1 })).await.expect_ok();
    until("the second step", async || received(0) == [1, 2, 2]).await;
    raise(&officer, plan("Flood")).await;
    until("the next alert", async || providers.second_sms.messages("Flood").len() == 2).await;
    assert!(providers.sms.messages("Flood").is_empty(), "the failing gateway was not passed over");

    providers.sms.set(Behaviour::Accept);
    let status = officer.post(&format!("{ALERTS}/channels/sms/test"), json!({})).await.expect_ok();
    let sent = providers.sms.messages("TEST").len() + providers.second_sms.messages("").len();
    assert_eq!((&status["providers"][0]["error"], &status["sent"]), (&json!(null), &json!(sent)));
    command(&server, "test +41790000007").await;
    assert_eq!(numbers(&providers, "TEST"), [7, 9_999_999].map(number));
    assert_eq!(received(1), after_answer, "somebody was chased after answering");
}

#[tokio::test]
async fn messages_wait_for_a_gateway_unless_the_person_has_answered() {
    let (_server, providers, officer, [anna, _ben]) = hospital("").await;
    providers.sms.set(Behaviour::Fail);
    providers.second_sms.set(Behaviour::Fail);
    let alert = raise(&officer, plan("Fire")).await;
    until("a failure", async || text_of(&officer.get(&format!("{alert}/report")).await).contains("retrying"))
        .await;
    answer(&anna, &alert, 1).await.expect_ok();
    providers.sms.set(Behaviour::Accept);
    let channels = format!("{ALERTS}/channels");
    until("an empty outbox", async || {
        officer.get(&channels).await.expect_ok()["channels"][1]["waiting"] == 0
    })
    .await;
    assert_eq!(numbers(&providers, "Fire"), [number(1)]);
}

#[tokio::test]
async fn drills_cannot_use_the_budget_of_critical_alerts_and_withdrawals_need_none() {
    let (mut server, providers, officer, [_, _, _, abroad]) = hospital("[alerts]\nmax_sms_per_day = 4").await;
    set_profile(&abroad, "phone", "+88213000000").await;
    abroad.put(&format!("{ALERTS}/contact"), json!({ "mobile": "+88213000000" })).await.expect_status(400);
    let channels = format!("{ALERTS}/channels");
    let is_idle = async || officer.get(&channels).await.expect_ok()["channels"][1]["waiting"] == 0;
    let drill = try_raise(&officer, json!({ "plan": plan("Exercise"), "drill": true })).await.expect_ok();
    until("the drill", is_idle).await;
    officer
        .post(&format!("{ALERTS}/{}/withdraw", drill["id"].as_str().unwrap()), json!({}))
        .await
        .expect_ok();
    until("its withdrawal", is_idle).await;
    server.kill();
    server.start_again().await;
    let alert = raise(&officer, plan("Fire")).await;
    until("the alert", is_idle).await;
    officer.post(&format!("{alert}/withdraw"), json!({})).await.expect_ok();
    until("the withdrawal", is_idle).await;
    for text in ["WITHDRAWN: Exercise", "CRITICAL: Fire", "WITHDRAWN: Fire"] {
        assert_eq!(numbers(&providers, text), [0, 1].map(number), "{text}");
    }
    let report = text_of(&officer.get(&format!("{alert}/report")).await);
    assert!(report.contains("over_budget") && report.contains("no_address"), "{report}");
    wait_for_chat(&officer, "Not even critical alerts").await;
}

#[tokio::test]
async fn a_message_in_doubt_is_repeated_with_its_id_after_a_crash() {
    let (mut server, providers, officer, [_anna]) = hospital("").await;
    providers.sms.set(Behaviour::Hang);
    raise(&officer, plan("Fire")).await;
    until("the first attempt", async || providers.sms.messages("Fire").len() == 1).await;
    server.kill();
    providers.sms.set(Behaviour::Accept);
    server.start_again().await;
    until("the repetition", async || providers.sms.messages("(repeated): Fire").len() == 1).await;
    let messages = providers.sms.messages("Fire");
    assert_eq!(messages[0].id, messages[1].id);
}

#[tokio::test]
async fn an_alert_that_expired_during_an_outage_goes_only_to_the_duty_officer() {
    let (mut server, providers, officer, [anna]) = hospital_on(Server::builder().moving_clock(), "").await;
    let mut plan = plan("Fire");
    let first = json!({ "audience": plan["steps"][0]["audience"], "wait_seconds": 4 });
    plan["steps"] = json!([first, { "sms": true, "wait_seconds": 1 }]);
    plan["lifetime_seconds"] = 6.into();
    raise(&officer, plan).await;
    server.kill();
    server.advance(Duration::from_secs(6)).await;
    server.start_again().await;
    wait_for_chat(&anna, "EXPIRED: Fire").await;
    until("the report", async || !providers.sms.messages("ANSWERS MISSING").is_empty()).await;
    assert_eq!(numbers(&providers, ""), [number(9_999_999)]);
}

#[tokio::test]
async fn a_gateway_that_refuses_one_message_after_the_other_is_reported() {
    let (_server, providers, officer, [_anna]) = hospital("").await;
    providers.sms.set(Behaviour::Refuse);
    for count in 1..=3 {
        raise(&officer, plan("Fire")).await;
        until("the second gateway", async || providers.second_sms.messages("Fire").len() == count).await;
    }
    wait_for_chat(&officer, "cannot be sent through this provider: first (SMS)").await;
}
