//! Mail servers as organisations have them: with OAuth, a pace, and senders that they block.

use alphorn_tests::alerts::{ALERTS, on_channel, plan, providers, raise, recipient, until, wait_for_chat};
use alphorn_tests::mock::Mock;
use alphorn_tests::sms::Behaviour;
use alphorn_tests::smtp::SmtpServer;
use base64::{Engine as _, engine::general_purpose::STANDARD};

use super::hospital;

async fn mail_server() -> (SmtpServer, String) {
    let smtp = SmtpServer::start(([127, 0, 0, 1], 0).into()).await.unwrap();
    let config = format!("[email]\nport = {}\n", smtp.address.port());
    (smtp, config)
}

#[tokio::test]
async fn a_mailbox_signs_in_with_a_token_greets_with_its_name_and_leaves_the_excess_to_the_second_server() {
    let ((exchange, config), entra) = (mail_server().await, Mock::start().await.unwrap());
    entra.respond(200, r#"{"token_type": "Bearer", "expires_in": 3599, "access_token": "a-token"}"#);
    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&secret, "a~secret\n").unwrap();
    let config = format!(
        "{config}user = 'chat@example.org'\nmax_per_minute = 2\n[email.oauth]\ntoken_url = 'http://{}/token'\n\
         client_id = 'app'\nclient_secret_file = '{}'",
        entra.address,
        secret.path().display()
    );
    let (server, providers, officer, _nurses) = hospital::<5>(&config).await;
    raise(&officer, plan("Fire")).await;
    until("all e-mails", async || exchange.mails().len() + providers.smtp.mails().len() == 5).await;
    let credentials = STANDARD.encode("user=chat@example.org\x01auth=Bearer a-token\x01\x01");
    let greetings: Vec<_> = exchange.mails().into_iter().map(|mail| mail.greeting).collect();
    assert_eq!(greetings, [0, 1].map(|_| format!("EHLO chat.example.org\nAUTH XOAUTH2 {credentials}\n")));
    let requests: Vec<_> = entra.calls("/token").into_iter().map(|call| call.body).collect();
    let scope = "https%3A%2F%2Foutlook.office365.com%2F.default";
    assert_eq!(
        requests,
        [format!("grant_type=client_credentials&client_id=app&client_secret=a%7Esecret&scope={scope}")]
    );
    assert!(!server.log_text().contains("a-token"));
}

#[tokio::test]
async fn a_blocked_sender_is_a_failed_provider_and_loses_no_alert() {
    let (first, config) = mail_server().await;
    first.set(Behaviour::Refuse);
    let (server, providers, officer, [anna]) = hospital(&config).await;
    providers.smtp.set(Behaviour::Refuse);
    let alert = raise(&officer, plan("Fire")).await;
    let cause = async || {
        on_channel(&recipient(&officer, &alert, &anna.user_id).await["obstacles"], "email", "cause")
            .map(str::to_owned)
    };
    until("the cause", async || cause().await.as_deref() == Some("provider_failing")).await;
    providers.smtp.set(Behaviour::Accept);
    until("the e-mail", async || providers.smtp.mails().len() == 1).await;
    wait_for_chat(&officer, "cannot be sent through this provider: 127.0.0.1 (SMTP)").await;
    let status = officer.get(&format!("{ALERTS}/channels")).await.expect_ok();
    assert!(
        status["channels"][0]["providers"][0]["error"].as_str().unwrap().ends_with("5.2.2 mailbox full; …"),
        "{status}"
    );
    let doctor = String::from_utf8(server.run_async(&["doctor"]).await.stdout).unwrap();
    assert!(doctor.contains("127.0.0.1 fails: permanent error (554)"), "{doctor}");
    let metric = r#"alphorn_alert_provider_up{channel="email",provider="127.0.0.1"} 0"#;
    until("the metric", async || {
        String::from_utf8_lossy(&server.get("/metrics").await.bytes).contains(metric)
    })
    .await;
    assert!(server.log_text().contains("a provider for alerts fails"));
}

#[tokio::test]
async fn the_board_says_what_has_arrived_while_providers_throttle_refuse_and_die() {
    Box::pin(providers::drill(150)).await;
}
