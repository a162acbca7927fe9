//! Slow and failing gateways, and links that lead nowhere. The list shows who needs help.

use std::time::Duration;

use alphorn_tests::User;
use alphorn_tests::alerts::{ALERTS, Providers, number};
use alphorn_tests::mock::Mock;
use alphorn_tests::sms::Behaviour;
use serde_json::json;

use super::{EXPIRY, Ward};

const WITHOUT_GATEWAY: &str =
    "public_base_url = 'https://chat.example.org'\n[alerts]\nsms_prefixes = ['+4179']\n";
const PEOPLE: [(&str, Option<usize>); 3] = [("anna", Some(1)), ("ben", Some(2)), ("cleo", Some(3))];

#[tokio::test]
async fn kannel_gets_links_at_the_pace_of_a_modem_or_at_three_quarters_of_its_rate() {
    let kannel = Mock::start().await.unwrap();
    let gateway = format!(
        "[[alerts.sms_gateways]]\nname = 'Kannel'\npreset = 'kannel'\nurl = 'http://{}'\n\
         user = 'alphorn'\npassword = 'kannels-password'\nsender = '5000'\n",
        kannel.address
    );

    for (rate, seconds) in [("", 12), ("max_per_minute = 4", 60)] {
        let ward = Ward::start_with(&PEOPLE, |_| [WITHOUT_GATEWAY, &gateway, rate].concat()).await;
        assert_eq!(ward.overview().await["waiting_seconds"], seconds, "{rate}");
    }
}

#[tokio::test]
async fn somebody_whose_message_is_reported_as_lost_needs_another_way() {
    const TOKEN: &str = "a-callback-token-for-tests";
    let receipts =
        format!("callback_token = '{TOKEN}'\nreceipt_fields = ['id', 'status']\ndelivered_status = 'ok'");
    let config = |providers: &Providers| [WITHOUT_GATEWAY, &providers.sms.config("only"), &receipts].concat();
    let ward = Ward::start_with(&PEOPLE, config).await;
    ward.open().await;
    ward.wait_for_code(3, 1).await;
    ward.server.settle().await;

    // The report about Cleo concerns a link that has been replaced.
    ward.qr_code("cleo").await;
    for (index, status) in [(1, "ok"), (2, "failed"), (3, "failed")] {
        let sms = ward.providers.sms.messages("/#/enter/").into_iter().find(|sms| sms.to == number(index));
        let report = format!("access_token={TOKEN}&id={}&status={status}", sms.unwrap().id);
        assert_eq!(ward.server.get(&format!("{ALERTS}/channels/sms/callback?{report}")).await.status, 200);
    }

    assert_eq!(ward.counts().await, json!([0, 2, 1]));
    let first = ward.overview().await["outside"][0].clone();
    assert_eq!(json!([first["name"], first["state"]]), json!(["ben", "refused"]));
}

#[tokio::test]
async fn a_failing_gateway_is_shown_and_sends_the_link_when_it_is_back() {
    let config = |providers: &Providers| [WITHOUT_GATEWAY, &providers.sms.config("only")].concat();
    let ward = Ward::start_with(&[("anna", Some(1))], config).await;
    ward.providers.sms.set(Behaviour::Fail);
    ward.open().await;
    ward.server.pass(Duration::from_secs(300), Duration::from_secs(30)).await;
    assert_eq!(ward.overview().await["has_failures"], true);
    assert_eq!(ward.counts().await, json!([1, 0, 0]));

    ward.providers.sms.set(Behaviour::Accept);
    ward.server.advance(Duration::from_secs(60)).await;
    let code = ward.wait_for_code(1, 1).await;
    assert_eq!(ward.overview().await["has_failures"], false);
    ward.enter(&code, "anna").await.expect_ok();
}

#[tokio::test]
async fn who_has_no_working_link_and_gets_no_other_needs_another_way() {
    let ward = Ward::start(&PEOPLE[..2]).await;
    ward.open().await;
    ward.wait_for_code(2, 1).await;
    assert_eq!(ward.refusal(&ward.qr_code("ben").await, "typo").await, "wrong_name");

    for count in 1..=3 {
        let code = ward.wait_for_code(1, count).await;
        ward.server.advance(EXPIRY).await;
        assert_eq!(ward.refusal(&code, "anna").await, "sent_again");
        ward.server.settle().await;
    }
    assert_eq!(ward.counts().await, json!([0, 1, 1]));

    ward.server.advance(EXPIRY).await;
    assert_eq!(ward.refusal(&ward.wait_for_code(1, 4).await, "anna").await, "invalid_link");
    assert_eq!(ward.counts().await, json!([0, 0, 2]));
    assert_eq!(ward.overview().await["outside"][0]["is_used_up"], true);
}

/// Signing out leaves the same state as a node that stops between spending the code and creating the session.
#[tokio::test]
async fn a_spent_link_without_a_device_leaves_the_way_with_a_qr_code() {
    let ward = Ward::start(&[("anna", Some(1))]).await;
    ward.open().await;
    let code = ward.wait_for_code(1, 1).await;
    let anna = User::from_login(ward.server.client(), &ward.enter(&code, "anna").await.expect_ok()).unwrap();
    anna.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();

    assert_eq!(ward.refusal(&code, "anna").await, "invalid_link");
    assert_eq!(ward.counts().await, json!([0, 0, 1]));
    ward.enter(&ward.qr_code("anna").await, "anna").await.expect_ok();
}

#[tokio::test]
async fn expired_links_do_not_use_up_the_attempts_of_the_network() {
    // The network has ten attempts.
    const MORE: usize = 12;
    let limits = "[limits]\nrate_limits = true\nlogin = { per_second = 0.001, burst = 1 }";
    let names = Vec::from_iter((0..MORE).map(|index| format!("nurse{index:02}")));
    let people = Vec::from_iter(names.iter().enumerate().map(|(index, name)| (name.as_str(), Some(index))));
    let ward = Ward::start_with(&people, |providers| [&providers.config, limits].concat()).await;
    ward.open().await;
    ward.wait_for_code(MORE - 1, 1).await;
    ward.server.advance(EXPIRY).await;

    for (index, name) in names.iter().enumerate() {
        assert_eq!(ward.refusal(&ward.wait_for_code(index, 1).await, name).await, "sent_again");
    }

    ward.import(&[("nophone", None)]).await;
    let shown = ward.qr_code("nophone").await;
    ward.server.advance(EXPIRY).await;
    for _ in 0..MORE {
        assert_eq!(ward.refusal(&shown, "nophone").await, "invalid_link");
    }
}
