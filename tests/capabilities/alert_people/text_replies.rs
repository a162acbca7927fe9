//! Replies to text messages, and delivery receipts.

use alphorn_tests::alerts::{ALERTS, number, plan, raise, until, wait_for_chat};
use alphorn_tests::sms::SmsGateway;
use serde_json::json;

use super::{hospital, submit};

const TOKEN: &str = "a-callback-token-for-tests";

#[tokio::test]
async fn a_reply_needs_the_code_and_the_phone_of_the_recipient_and_a_receipt_is_no_answer() {
    let gateway = SmsGateway::start().await.unwrap();
    let config = format!(
        "{}callback_token = '{TOKEN}'\nreply_fields = ['From', 'Body']\nreceipt_fields = ['id', '/sms/status']\n\
         delivered_status = 'delivered'",
        gateway.config("two-way")
    );
    let (server, _providers, officer, [anna, _ben]) = hospital(&config).await;
    let (fire, flood) = (raise(&officer, plan("Fire")).await, raise(&officer, plan("Flood")).await);
    until("all messages", async || gateway.messages("Or reply").len() == 4).await;
    let sms = gateway.messages("Fire").into_iter().find(|sms| sms.to == number(0)).unwrap();
    let code: u32 =
        sms.text.rsplit_once(", ").unwrap().1.strip_suffix(" = Cannot come").unwrap().parse().unwrap();
    let path = format!("{ALERTS}/channels/sms/callback?access_token={TOKEN}");
    let reply = |from, code: u32| format!("From={}&Body={code}+", &number(from)[1..]);

    for (status, count) in [("sent", 0), ("delivered", 1), ("delivered", 1)] {
        let receipt = json!({ "sms": { "status": status } });
        assert_eq!(server.post(&format!("{path}&id={}", sms.id), receipt).await.status, 200);
        assert_eq!(officer.get(&fire).await.expect_ok()["totals"]["on_device"], count);
    }
    assert_eq!(submit(&server, &format!("{path}x"), &reply(0, code)).await.status, 401);
    for forged in [reply(1, code), reply(0, code + 2_560), reply(0, code + 1), reply(0, 2), String::new()] {
        assert_eq!(submit(&server, &path, &forged).await.status, 200);
    }
    assert_eq!(officer.get(&fire).await.expect_ok()["answer_counts"], json!([0, 0]));

    submit(&server, &path, &reply(0, code)).await;
    wait_for_chat(&anna, "Fire\nYour answer: Cannot come").await;
    server.get(&format!("{path}&{}", reply(0, code - 1))).await;
    officer.post(&format!("{fire}/end"), json!({})).await.expect_ok();
    assert_eq!(submit(&server, &path, &reply(0, code)).await.status, 200);
    assert_eq!(officer.get(&fire).await.expect_ok()["answer_counts"], json!([1, 0]));
    assert_eq!(officer.get(&flood).await.expect_ok()["answer_counts"], json!([0, 0]));
    assert!(!server.log_text().contains(TOKEN));
}
