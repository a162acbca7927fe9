//! The presets for SMS gateways, and the proxy through which gateways are reached. tests/clients/channels has the real programs.

use alphorn_tests::alerts::{ALERTS, nurse, officer, on_channel, plan, raise, recipient, until};
use alphorn_tests::mock::Mock;
use alphorn_tests::{Server, User};
use alphorn_tests::{alerts::wait_for_chat, sms::SmsGateway};
use serde_json::json;

use super::submit;

const TOKEN: &str = "a-callback-token-for-tests";

async fn start(preset: &str, url: &str, more: &str) -> (Server, User, User) {
    let config = format!(
        "public_base_url = 'https://chat.example.org'\n{more}\n[alerts]\nsms_prefixes = ['+4179']\n[[alerts.sms_gateways]]\n\
         name = 'main'\npreset = '{preset}'\nurl = '{url}'\nuser = 'AC1'\npassword = 'p&ss'\nsender = 'Hospital'\n\
         callback_token = '{TOKEN}'"
    );
    let server = Server::builder().config(&config).start().await;
    let (nurse, officer) = (nurse(&server, 1).await, officer(&server).await);
    (server, officer, nurse)
}

async fn wait_for_outcome(officer: &User, alert: &str, nurse: &User, outcome: &str) {
    until(outcome, async || {
        on_channel(&recipient(officer, alert, &nurse.user_id).await["attempts"], "sms", "outcome")
            == Some(outcome)
    })
    .await;
}

#[tokio::test]
async fn twilio_gets_its_form_and_xml_and_reports_a_failure() {
    let gateway = Mock::start().await.unwrap();
    gateway.respond(201, r#"{"sid": "SM1", "status": "queued"}"#);
    let (server, officer, anna) = start("twilio", &format!("http://{}", gateway.address), "").await;
    let alert = raise(&officer, plan("Fire")).await;
    wait_for_outcome(&officer, &alert, &anna, "sent").await;
    let call = gateway.calls("Fire").remove(0);
    assert_eq!(call.line, "POST /2010-04-01/Accounts/AC1/Messages.json");
    assert_eq!(call.headers["authorization"], "Basic QUMxOnAmc3M=");
    assert!(call.body.starts_with("To=%2B41790000001&From=Hospital&Body=CRITICAL%3A+Fire"), "{}", call.body);
    let (url, id) = call.body.split_once("&StatusCallback=").unwrap().1.split_once("%26id%3D").unwrap();
    assert!(url.starts_with("https%3A%2F%2Fchat.example.org%2F_alphorn") && url.ends_with(TOKEN));
    let path = format!("{ALERTS}/channels/sms/callback?access_token={TOKEN}&id={id}");
    let response = submit(&server, &path, "MessageSid=SM1&MessageStatus=undelivered&From=Hospital").await;
    assert_eq!(
        (response.header("content-type"), &response.bytes[..]),
        (Some("text/xml"), &b"<Response/>"[..])
    );
    wait_for_outcome(&officer, &alert, &anna, "undelivered").await;
}

#[tokio::test]
async fn vonage_and_smseagle_report_errors_with_status_200() {
    let vonage = |status| format!(r#"{{"message-count": "1", "messages": [{{"status": "{status}"}}]}}"#);
    let eagle = |status| format!(r#"[{{"status": "{status}", "number": "+41790000001"}}]"#);
    for (preset, responses, request) in [
        (
            "vonage",
            vec![(vonage("1"), "throttled"), (vonage("9"), "retrying"), (vonage("0"), "sent")],
            "&type=unicode&client-ref=",
        ),
        (
            "smseagle",
            vec![("<html>".to_owned(), "retrying"), (eagle("queued"), "sent")],
            r#""encoding":"unicode"}"#,
        ),
        ("smseagle", vec![(eagle("REJECTED"), "refused")], r#"{"to":["+41790000001"],"#),
    ] {
        let (gateway, mut alert) = (Mock::start().await.unwrap(), None);
        let (_server, officer, anna) = start(preset, &format!("http://{}/", gateway.address), "").await;
        for (response, outcome) in responses {
            gateway.respond_with(move |_| (200, response.clone()));
            if alert.is_none() {
                alert = Some(raise(&officer, plan("Fire 🔥")).await);
            }
            wait_for_outcome(&officer, alert.as_ref().unwrap(), &anna, outcome).await;
        }
        assert!(gateway.has_accepted(request), "{:?}", gateway.calls(""));
    }
}

#[tokio::test]
async fn requests_go_through_the_proxy_which_opens_no_way_around_the_address_filter() {
    let (proxy, gateway) = (Mock::start().await.unwrap(), Mock::start().await.unwrap());
    proxy.respond_with(|call| {
        if call.line.starts_with("CONNECT") {
            (403, String::new())
        } else {
            (202, "0: Accepted for delivery".to_owned())
        }
    });
    let config = format!(
        "[egress]\nproxy = 'http://anna:pr0xy@{}'\nproxy_resolves = ['push.example.org']",
        proxy.address
    );
    let (server, officer, anna) = start("kannel", "http://sms.example.org:13013", &config).await;
    let own = format!("http://{}", gateway.address);
    for (key, origin) in
        [("listed", "https://push.example.org"), ("private", "http://10.0.0.1"), ("own", own.as_str())]
    {
        let pusher = json!({
            "kind": "http", "app_id": "app", "pushkey": key, "lang": "en", "app_display_name": "App",
            "device_display_name": "Phone", "data": { "url": format!("{origin}/_matrix/push/v1/notify") },
        });
        anna.post("/_matrix/client/v3/pushers/set", pusher).await.expect_ok();
    }
    let alert = raise(&officer, plan("Fire")).await;
    wait_for_outcome(&officer, &alert, &anna, "sent").await;
    let call = proxy.calls("Fire").remove(0);
    assert!(
        call.line
            .starts_with("GET http://sms.example.org:13013/cgi-bin/sendsms?username=AC1&password=p%26ss&"),
        "{call:?}"
    );
    assert!(
        call.line.contains("&coding=0&dlr-mask=19&dlr-url=") && call.line.contains("%26status%3D%25d"),
        "{call:?}"
    );
    assert_eq!(call.headers["proxy-authorization"], "Basic YW5uYTpwcjB4eQ==");
    let failing =
        async || officer.get(&format!("{ALERTS}/channels")).await.expect_ok()["failing_gateways"].clone();
    until("three failures", async || failing().await.as_array().unwrap().len() == 3).await;
    let errors = failing().await.to_string();
    assert!(
        errors.contains("the proxy refused the connection (status 403)")
            && errors.contains("10.0.0.1 are not allowed"),
        "{errors}"
    );
    assert_eq!(
        proxy.calls("CONNECT push.example.org:443")[0].headers["proxy-authorization"],
        "Basic YW5uYTpwcjB4eQ=="
    );
    assert!(
        proxy.calls("10.0.0.1").is_empty() && proxy.calls("POST").is_empty() && gateway.calls("").is_empty()
    );
    assert!(!server.log_text().contains("pr0xy"));
}

#[tokio::test]
async fn the_next_gateway_takes_over_from_one_whose_messages_do_not_arrive() {
    let (lossy, spare) = (SmsGateway::start().await.unwrap(), SmsGateway::start().await.unwrap());
    let receipts =
        format!("callback_token = '{TOKEN}'\nreceipt_fields = ['id', 'status']\ndelivered_status = 'ok'\n");
    let start = "public_base_url = 'https://localhost:1'\n[alerts]\nsms_prefixes = ['+4179']\n".to_owned();
    let server = Server::builder()
        .config(&[start, lossy.config("lossy"), receipts, spare.config("spare")].concat())
        .start()
        .await;
    let (officer, anna) = (officer(&server).await, nurse(&server, 1).await);
    for index in [2, 3] {
        nurse(&server, index).await;
    }
    let alert = raise(&officer, plan("Fire")).await;
    until("the texts", async || lossy.messages("Fire").len() == 3).await;
    let path = format!("{ALERTS}/channels/sms/callback?access_token={TOKEN}");
    for sms in lossy.messages("Fire").iter().cycle().take(6) {
        submit(&server, &path, &format!("id={}&status=undelivered", sms.id)).await;
    }
    until("the second attempts", async || spare.messages("Fire").len() >= 3).await;
    wait_for_outcome(&officer, &alert, &anna, "sent").await;
    wait_for_chat(&officer, "lossy (SMS)").await;
    raise(&officer, plan("Flood")).await;
    until("the next alert", async || spare.messages("Flood").len() == 3).await;
    assert_eq!((lossy.messages("").len(), spare.messages("").len()), (3, 6));
    submit(&server, &path, "id=test&status=ok").await;
    assert!(
        !officer.get(&format!("{ALERTS}/channels")).await.expect_ok().to_string().contains("do not arrive")
    );
}

#[tokio::test]
async fn a_long_message_counts_as_delivered_when_all_its_parts_are() {
    let gateway = Mock::start().await.unwrap();
    gateway.respond(200, r#"{"messages": [{"status": "0"}, {"status": "0"}]}"#);
    let (server, officer, anna) = start("vonage", &format!("http://{}", gateway.address), "").await;
    let alert = raise(&officer, plan("Fire 🔥")).await;
    wait_for_outcome(&officer, &alert, &anna, "sent").await;
    let body = gateway.calls("Fire").remove(0).body;
    assert!(
        body.contains("&ttl=3600000&") && !body.contains("Or+reply"),
        "nobody can reply to a name: {body}"
    );
    let reference = body.split_once("client-ref=").unwrap().1;
    let count: u8 = reference.split_once('-').unwrap().1.parse().unwrap();
    for part in [1].into_iter().chain(1..=count) {
        assert_eq!(recipient(&officer, &alert, &anna.user_id).await["stage"], "handed_over");
        let report = format!("client-ref={reference}&status=delivered&messageId={part}");
        submit(&server, &format!("{ALERTS}/channels/sms/callback?access_token={TOKEN}"), &report).await;
    }
    assert_eq!(recipient(&officer, &alert, &anna.user_id).await["stage"], "on_device");
}
