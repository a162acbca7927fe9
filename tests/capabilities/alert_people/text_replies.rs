//! Replies to text messages, and delivery receipts.

use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::alerts::{ALERTS, number, plan, raise, recipient, until, wait_for_chat};
use alphorn_tests::sms::SmsGateway;
use alphorn_tests::{Server, User, segment};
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
    wait_for_chat(&officer, "A report of an SMS gateway was refused").await;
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

/// Raises an alert to one nurse, and returns her code for the first answer.
async fn two_way() -> (Server, SmsGateway, User, User, String, u32) {
    let gateway = SmsGateway::start().await.unwrap();
    let config =
        format!("{}callback_token = '{TOKEN}'\nreply_fields = ['from', 'text']", gateway.config("two-way"));
    let (server, _, officer, [anna]) = hospital(&config).await;
    let alert = raise(&officer, plan("Fire")).await;
    until("the message", async || gateway.messages("Or reply").len() == 1).await;
    let code = gateway.messages("Fire")[0].text.split_once("number: ").unwrap().1[..7].parse().unwrap();
    (server, gateway, officer, anna, alert, code)
}

async fn reply(server: &Server, text: &str, more: &str) {
    let form = format!("from=079+000+00+00&text={}{more}", segment(text));
    assert_eq!(
        submit(server, &format!("{ALERTS}/channels/sms/callback?access_token={TOKEN}"), &form).await.status,
        200
    );
}

#[tokio::test]
async fn any_other_reply_is_shown_on_the_board_and_its_sender_is_told_once_how_to_answer() {
    let (server, gateway, officer, anna, alert, code) = two_way().await;
    for (text, remark) in
        [("Where?".to_owned(), "Where?"), (format!("{code} cannot come"), "[Coming] cannot come")]
    {
        reply(&server, &text, "").await;
        let shown = recipient(&officer, &alert, &anna.user_id).await;
        assert_eq!((&shown["remark"], &shown["answer"]), (&json!(remark), &json!(null)));
        until("the hint", async || {
            gateway.messages("NOT COUNTED").iter().any(|sms| sms.text.contains(&format!("{code} = Coming")))
        })
        .await;
    }
    reply(&server, &format!("Ok {code}, in 10 min"), "").await;
    let shown = recipient(&officer, &alert, &anna.user_id).await;
    assert_eq!((&shown["remark"], &shown["answer"]["choice"]), (&json!("Ok [Coming], in 10 min"), &json!(1)));
    wait_for_chat(&anna, "Your answer: Coming").await;
    assert_eq!(gateway.messages("NOT COUNTED").len(), 1);
}

#[tokio::test]
async fn a_late_or_repeated_report_does_not_replace_a_newer_answer() {
    let (server, _gateway, officer, anna, alert, code) = two_way().await;
    let choice = async || recipient(&officer, &alert, &anna.user_id).await["answer"]["choice"].clone();
    let (coming, not_coming, now) = (code.to_string(), (code + 1).to_string(), SystemClock.now_ms());
    for (text, fields, expected) in [
        (&coming, "&MessageSid=1".to_owned(), 1),
        (&not_coming, "&MessageSid=2".to_owned(), 2),
        (&coming, "&MessageSid=1".to_owned(), 2),
        (&coming, format!("&timestamp={}", now + 20), 1),
        (&not_coming, format!("&timestamp={}", now + 10), 1),
        (&not_coming, String::new(), 2),
    ] {
        reply(&server, text, &fields).await;
        assert_eq!(choice().await, expected, "{fields}");
    }
    super::answer(&anna, &alert, 1).await.expect_ok();
    reply(&server, &not_coming, "").await;
    assert_eq!(choice().await, 1);
    assert_eq!(
        recipient(&officer, &alert, &anna.user_id).await["remark"],
        "Arrived late, not counted: [Cannot come]"
    );
}
