//! An alert opens a meeting, and those who answer get its link.

use alphorn_tests::Server;
use alphorn_tests::alerts::{ALERTS, Providers, number, nurse, officer, plan, raise, until, wait_for_chat};
use serde_json::json;

use super::{code_of, describe};

#[tokio::test]
async fn everybody_who_answers_gets_the_link_once() {
    let providers = Providers::start().await;
    let server = Server::builder().config(&providers.config).start().await;
    let [early, late, silent] = [nurse(&server, 0).await, nurse(&server, 1).await, nurse(&server, 2).await];
    let officer = officer(&server).await;
    let alert = raise(&officer, plan("Flood")).await;
    until("the alert", async || providers.sms.messages("Flood").len() == 3).await;
    early.put(&format!("{alert}/answer"), json!({ "choice": 1 })).await.expect_ok();

    let open = format!("{alert}/meeting");
    assert!(early.post(&open, json!({})).await.status.is_client_error());
    let opened = officer.post(&open, json!({})).await.expect_ok();
    assert_eq!(officer.post(&open, json!({})).await.expect_ok(), opened);
    let link = opened["link"].as_str().unwrap();
    assert_eq!(describe(&server, &code_of(link)).await.expect_ok()["title"], "Flood");
    wait_for_chat(&early, link).await;
    late.put(&format!("{alert}/answer"), json!({ "choice": 2 })).await.expect_ok();
    wait_for_chat(&late, link).await;
    until("text messages", async || providers.sms.messages(link).len() >= 2).await;
    let mut numbers: Vec<_> = providers.sms.messages(link).into_iter().map(|sms| sms.to).collect();
    numbers.sort();
    assert_eq!(numbers, [number(0), number(1)]);
    let inbox = format!("{ALERTS}/inbox");
    assert_eq!(late.get(&inbox).await.expect_ok()["entries"][0]["meeting_link"], link);
    assert!(!silent.get(&inbox).await.expect_ok().to_string().contains(link));
    assert!(!server.log_text().contains(&code_of(link)));
}
