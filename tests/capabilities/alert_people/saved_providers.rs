//! An administrator enters the mail server and an SMS gateway, instead of writing them into the configuration.

mod changes;

use std::time::Duration;

use alphorn_tests::alerts::{ALERTS, command, number, nurse, officer, plan, raise, set_profile, until};
use alphorn_tests::mock::Mock;
use alphorn_tests::sms::{API_KEY, Behaviour, SmsGateway};
use alphorn_tests::smtp::{STALLED, SmtpServer};
use alphorn_tests::{Response, Server, User};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};

use super::text_of;
use crate::admin_api::{ADMIN, administrator};

const BASE_URL: &str = "public_base_url = 'https://chat.example.org'\n";
const PASSWORD: &str = "the password of the mailbox";
const TOKEN: &str = "a-token-with-which-kannel-reports";
const DAY: Duration = Duration::from_secs(86_400);
const ROOT: &str = "root@example.org";
const MOBILE: &str = "079 555 01 02";

async fn start(config: &str) -> (Server, User) {
    let server = Server::builder().config(BASE_URL).config(config).start().await;
    let root = administrator(&server).await;
    (server, root)
}

async fn mail_server() -> (SmtpServer, Value) {
    let smtp = SmtpServer::start(([127, 0, 0, 1], 0).into()).await.unwrap();
    let form = json!({
        "server": " 127.0.0.1 ", "port": smtp.address.port(), "encryption": "none",
        "sender": "Hospital <chat@example.org>", "user": "chat", "password": PASSWORD,
    });
    (smtp, form)
}

fn described(gateway: &SmsGateway) -> Value {
    json!({
        "prefixes": ["+41 79"], "url": format!("http://{}/send", gateway.address),
        "headers": format!("X-Api-Key: {API_KEY}"), "body": r#"{"to": "{to}", "text": "{text}"}"#,
    })
}

fn with(form: &Value, changes: &Value) -> Value {
    let mut form = form.clone();
    form.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
    form
}

async fn try_save(root: &User, form: &Value, to: &str) -> Response {
    let channel = if form["server"].is_string() { "email" } else { "sms" };
    root.put(&format!("{ALERTS}/providers/{channel}"), json!({ "settings": form, "test_to": to })).await
}

async fn save(root: &User, form: &Value, to: &str) {
    assert_eq!(try_save(root, form, to).await.expect_ok(), json!({ "saved": true, "failure": null }));
}

async fn failure(root: &User, form: &Value, to: &str) -> Value {
    let result = try_save(root, form, to).await.expect_ok();
    assert_eq!(result["saved"], false, "{result}");
    result["failure"].clone()
}

fn assert_refused(response: &Response, status: u16, text: &str) {
    assert!(response.status == status && text_of(response).contains(text), "{}", response.summary());
}

async fn saved(root: &User) -> Value {
    root.get(&format!("{ALERTS}/providers")).await.expect_ok()
}

async fn assert_hidden(server: &Server, root: &User, secrets: &[&str]) {
    let mut texts = server.log_text();
    for path in [
        format!("{ALERTS}/providers"),
        format!("{ALERTS}/channels"),
        format!("{ADMIN}/audit"),
        format!("{ADMIN}/settings"),
    ] {
        texts += &root.get(&path).await.expect_ok().to_string();
    }
    for secret in secrets {
        assert!(!texts.contains(secret), "{secret} is shown");
    }
}

async fn wait_for_mail(smtp: &SmtpServer, address: &str) {
    until(address, async || smtp.mails().iter().any(|mail| mail.recipient.contains(address))).await;
}

#[tokio::test]
async fn a_saved_mail_server_carries_all_mail_at_once_and_after_a_restart_until_it_is_removed() {
    let ((mut server, root), (smtp, form)) =
        (start("[addresses]\nvalidate = true\npassword_reset = true").await, mail_server().await);
    let (_anna, officer) = (nurse(&server, 0).await, officer(&server).await);
    let invitations = format!("{ADMIN}/people/invitation_mails");
    assert_eq!(root.get(&invitations).await.expect_ok()["available"], false);

    save(&root, &form, ROOT).await;
    let credentials = BASE64_STANDARD.encode(format!("\0chat\0{PASSWORD}"));
    assert!(smtp.mails()[0].recipient.contains(ROOT) && smtp.mails()[0].greeting.contains(&credentials));

    let people = json!([{ "username": "ben", "display_name": "Ben", "email": "ben@example.org" }]);
    root.post(&format!("{ADMIN}/people/import"), json!({ "people": people })).await.expect_ok();
    let ben = root.user_id.replace("root", "ben");
    root.post(&invitations, json!({ "user_ids": [ben] })).await.expect_ok();
    wait_for_mail(&smtp, "ben@example.org").await;

    let schedule = json!({ "start": "2098-03-17T09:00", "zone": "Europe/Zurich", "minutes": 30 });
    let meeting = json!({ "transaction_id": "one", "title": "Rapport", "schedule": schedule, "invitees": ["guest@example.com"] });
    root.post("/_alphorn/v1/meetings", meeting).await.expect_ok();
    wait_for_mail(&smtp, "guest@example.com").await;

    let reset = json!({ "client_secret": "secret", "email": "cleo@example.org", "send_attempt": 1 });
    server.post("/_matrix/client/v3/account/password/email/requestToken", reset).await.expect_ok();
    wait_for_mail(&smtp, "cleo@example.org").await;

    assert!(command(&server, "test operator@example.org").await.contains("Mail"));
    wait_for_mail(&smtp, "operator@example.org").await;
    let doctor = String::from_utf8(server.run_async(&["doctor"]).await.stdout).unwrap();
    assert!(doctor.contains("the provider Mail responded"), "{doctor}");

    server.kill();
    server.start_again().await;
    raise(&officer, plan("Fire")).await;
    wait_for_mail(&smtp, "nurse0@example.org").await;
    assert_eq!(saved(&root).await["email"]["settings"]["server"], "127.0.0.1");
    assert_hidden(&server, &root, &[PASSWORD]).await;

    root.delete(&format!("{ALERTS}/providers/email")).await.expect_ok();
    assert_eq!(saved(&root).await["email"], json!({ "settings": null, "error": null, "obstacle": null }));
    assert_eq!(root.get(&invitations).await.expect_ok()["available"], false);
    assert_eq!(
        root.get(&format!("{ALERTS}/channels")).await.expect_ok()["channels"][0]["providers"],
        json!([])
    );
    let audit = text_of(&root.get(&format!("{ADMIN}/audit?action=alerts.mail_server")).await);
    assert!(audit.contains("127.0.0.1") && audit.contains("removed"), "{audit}");
}

#[tokio::test]
async fn a_failed_test_names_its_cause_changes_nothing_and_gives_the_password_to_no_other_server() {
    let ((server, root), (smtp, form), (other, other_form)) =
        (start("").await, mail_server().await, mail_server().await);
    save(&root, &form, ROOT).await;
    let before = saved(&root).await;

    let wrong = failure(&root, &with(&form, &json!({ "password": "a refused password" })), ROOT).await;
    assert_eq!(wrong["cause"], "credentials");
    assert!(!wrong.to_string().contains("a refused password"), "{wrong}");
    for (changes, to, cause) in [
        (json!({ "encryption": "starttls" }), ROOT, "encryption"),
        (json!({ "encryption": "tls" }), ROOT, "encryption"),
        (json!({ "port": SmtpServer::free_address().unwrap().port() }), ROOT, "unreachable"),
        (json!({}), "refused@example.org", "refused"),
        (json!({}), &format!("{STALLED}@example.org"), "silent"),
    ] {
        let found = failure(&root, &with(&form, &changes), to).await;
        assert_eq!(found["cause"], cause, "{found}");
    }

    for (changes, text) in [
        (json!({ "server": "smtp://127.0.0.1" }), "write the mail server like"),
        (json!({ "sender": "Hospital" }), "is not a sender"),
        (json!({ "password": "" }), "enter both user and password"),
        (json!({ "authority": "no certificate" }), "PEM format"),
    ] {
        assert_refused(&try_save(&root, &with(&form, &changes), ROOT).await, 400, text);
    }
    assert_eq!(saved(&root).await, before);

    let unchanged = json!({ "password": null });
    assert_refused(&try_save(&root, &with(&other_form, &unchanged), ROOT).await, 400, "password again");
    assert!(other.mails().is_empty());
    save(&root, &with(&form, &unchanged), ROOT).await;
    assert_eq!(smtp.mails()[1].greeting, smtp.mails()[0].greeting);
    assert_hidden(&server, &root, &[PASSWORD, "a refused password"]).await;
}

#[tokio::test]
async fn a_saved_gateway_reaches_the_allowed_numbers_and_keeps_its_secrets_to_itself() {
    let (server, root) = start("").await;
    let (gateway, other) = (SmsGateway::start().await.unwrap(), SmsGateway::start().await.unwrap());
    let (_anna, abroad, officer) = (nurse(&server, 0).await, nurse(&server, 1).await, officer(&server).await);
    set_profile(&abroad, "phone", "+49 151 23456789").await;

    let form = described(&gateway);
    assert_refused(&try_save(&root, &form, "+49 151 23456789").await, 400, "not among the allowed");
    assert_refused(
        &try_save(&root, &with(&form, &json!({ "body": "{}" })), MOBILE).await,
        400,
        "placeholder",
    );
    gateway.set(Behaviour::Refuse);
    assert_eq!(failure(&root, &form, MOBILE).await["cause"], "refused");
    gateway.set(Behaviour::Accept);
    save(&root, &form, MOBILE).await;
    assert_eq!(gateway.messages("")[0].to, "+41795550102");

    // What is returned can be saved again. The other gateway accepts only messages with the stored key.
    let returned = saved(&root).await["sms"]["settings"].clone();
    save(&root, &returned, MOBILE).await;
    failure(&root, &with(&described(&other), &json!({ "headers": null })), MOBILE).await;
    assert!(other.messages("").is_empty());
    failure(&root, &with(&returned, &json!({ "headers": "" })), MOBILE).await;

    let alert = raise(&officer, plan("Fire")).await;
    until("the text message", async || !gateway.messages("Fire").is_empty()).await;
    let board = officer.get(&format!("{alert}/recipients")).await;
    assert!(text_of(&board).contains("number_not_allowed"), "{}", text_of(&board));
    assert_eq!(Vec::from_iter(gateway.messages("Fire").into_iter().map(|sms| sms.to)), [number(0)]);
    assert_hidden(&server, &root, &[API_KEY, "/send"]).await;
}

#[tokio::test]
async fn newcomers_get_their_links_when_a_gateway_is_saved_during_the_opening() {
    let server = Server::builder().moving_clock().config(BASE_URL).start().await;
    let (root, gateway) = (administrator(&server).await, SmsGateway::start().await.unwrap());
    let people = json!([{ "username": "anna", "display_name": "Anna", "private_mobile": number(1), "groups": ["Ward"] }]);
    root.post(&format!("{ADMIN}/people/import"), json!({ "people": people })).await.expect_ok();
    let group = root.get(&format!("{ADMIN}/groups")).await.expect_ok()["entries"][0]["group_id"].clone();
    server.advance(8 * DAY).await;

    root.put(&format!("{ALERTS}/entry"), json!({ "groups": [group], "hours": 4 })).await.expect_ok();
    server.settle().await;
    save(&root, &described(&gateway), MOBILE).await;
    until("the link", async || gateway.messages("/#/enter/").iter().any(|sms| sms.to == number(1))).await;
}

#[tokio::test]
async fn a_saved_kannel_reports_with_its_token() {
    let ((server, root), kannel) = (start("").await, Mock::start().await.unwrap());
    let form = json!({
        "preset": "kannel", "prefixes": ["+417"], "url": format!("http://{}", kannel.address),
        "user": "alphorn", "password": "kannels-password", "sender": "+41790000000", "callback_token": TOKEN,
    });
    let report = format!("{ALERTS}/channels/sms/callback?access_token={TOKEN}");

    kannel.respond(403, "Authorization failed for sendsms");
    assert_eq!(failure(&root, &form, MOBILE).await["cause"], "credentials");
    assert_eq!(server.get(&report).await.status, 401);

    kannel.respond(202, "0: Accepted for delivery");
    save(&root, &form, MOBILE).await;
    assert_eq!(server.get(&report).await.status, 200);

    let other = Mock::start().await.unwrap();
    for secret in ["password", "callback_token"] {
        let moved = with(&form, &json!({ "url": format!("http://{}", other.address), secret: null }));
        assert_refused(&try_save(&root, &moved, MOBILE).await, 400, "the connection has changed");
    }
    assert!(other.calls("").is_empty());
    assert_hidden(&server, &root, &["kannels-password", TOKEN]).await;
}

#[tokio::test]
async fn the_file_wins_and_can_forbid_the_forms() {
    let ((mut server, root), (entered, form), (configured, _)) =
        (start("").await, mail_server().await, mail_server().await);
    let (_anna, officer, gateway) =
        (nurse(&server, 0).await, officer(&server).await, SmsGateway::start().await.unwrap());
    save(&root, &form, ROOT).await;

    server.stop().await;
    let file = format!(
        "[email]\nserver = '127.0.0.1'\nport = {}\nencryption = 'none'\nsender = 'chat@example.org'\n\
         [alerts]\nallow_device_setup = false",
        configured.address.port()
    );
    server.configure(file.parse().unwrap());
    server.start_again().await;

    let state = saved(&root).await;
    assert_eq!([&state["email"]["obstacle"], &state["sms"]["obstacle"]], ["in_file", "not_allowed"]);
    assert_refused(&try_save(&root, &form, ROOT).await, 409, "the configuration file");
    assert_refused(&try_save(&root, &described(&gateway), MOBILE).await, 403, "allow_device_setup");
    raise(&officer, plan("Fire")).await;
    wait_for_mail(&configured, "nurse0@example.org").await;
    assert_eq!((entered.mails().len(), gateway.messages("").len()), (1, 0));
}

#[tokio::test]
async fn the_fallback_of_the_file_works_with_and_without_a_saved_mail_server() {
    let ((entered, form), (fallback, _)) = (mail_server().await, mail_server().await);
    let (server, root) = start(&format!(
        "[alerts.fallback_email]\nserver = '127.0.0.1'\nport = {}\nencryption = 'none'\nsender = 'chat@example.org'",
        fallback.address.port()
    ))
    .await;
    let (_anna, officer) = (nurse(&server, 0).await, officer(&server).await);
    let has = |smtp: &SmtpServer, title: &str| smtp.mails().iter().any(|mail| mail.text.contains(title));

    raise(&officer, plan("Fire")).await;
    until("the first alert", async || has(&fallback, "Fire")).await;
    save(&root, &form, ROOT).await;
    raise(&officer, plan("Flood")).await;
    until("the second alert", async || has(&entered, "Flood")).await;
    entered.set(Behaviour::Die);
    raise(&officer, plan("Storm")).await;
    until("the third alert", async || has(&fallback, "Storm")).await;
}

#[tokio::test]
async fn pasted_tokens_lose_their_blanks_and_passwords_keep_them() {
    let ((_server, root), (smtp, form), mock) =
        (start("").await, mail_server().await, Mock::start().await.unwrap());
    let (url, pasted) = (format!("http://{}", mock.address), " a-secret ");

    save(&root, &with(&form, &json!({ "password": pasted })), ROOT).await;
    assert!(smtp.mails()[0].greeting.contains(&BASE64_STANDARD.encode(format!("\0chat\0{pasted}"))));

    mock.respond(200, r#"{"token_type": "Bearer", "expires_in": 3599, "access_token": "a-token"}"#);
    let oauth = json!({ "password": pasted, "token_url": format!("{url}/token"), "client_id": "app" });
    save(&root, &with(&form, &oauth), ROOT).await;
    assert!(mock.calls("/token")[0].body.split('&').any(|field| field == "client_secret=a-secret"));

    let account = json!({
        "prefixes": ["+417"], "url": url, "user": "alphorn", "password": pasted, "sender": "Hospital",
        "callback_token": format!("{TOKEN}\n"),
    });
    for (preset, response, sent) in [
        ("vonage", r#"{"messages": [{"status": "0"}]}"#, "api_secret=a-secret&"),
        ("kannel", "0: Accepted for delivery", "password=+a-secret+&"),
    ] {
        mock.respond(200, response);
        save(&root, &with(&account, &json!({ "preset": preset })), MOBILE).await;
        assert!(mock.has_accepted(sent), "{:?}", mock.calls(""));
    }
}
