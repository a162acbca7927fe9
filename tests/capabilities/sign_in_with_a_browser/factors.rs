//! Second factors, the codes of duty officers, and policies.

use std::time::Duration;

use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::server::{PASSWORD, SERVER_NAME};
use alphorn_tests::{Server, User, segment};
use hmac::{Hmac, KeyInit as _, Mac as _};
use http::Method;
use serde_json::{Value, json};

use super::API;
use super::browser::{
    Browser, OAuthApp, PUBLIC, REDIRECT, WHOAMI, expect_oauth_error, password_login, start,
};
use crate::admin_api::{ADMIN, administrator};
use crate::manage_groups::{change_members, create_group};

/// The code of an authenticator app, some time steps from now (RFC 6238).
fn totp(key: &str, steps: u64) -> String {
    let value = |symbol: u8| if symbol.is_ascii_digit() { symbol - b'2' + 26 } else { symbol - b'A' };
    let bits: Vec<u8> =
        key.bytes().flat_map(|symbol| (0..5).rev().map(move |bit| (value(symbol) >> bit) & 1)).collect();
    let secret: Vec<u8> =
        bits.chunks(8).map(|bits| bits.iter().fold(0, |byte, bit| (byte << 1) | bit)).collect();
    let counter = SystemClock.now_ms() / 30_000 + steps;
    let mac = Hmac::<sha1::Sha1>::new_from_slice(&secret)
        .unwrap()
        .chain_update(counter.to_be_bytes())
        .finalize()
        .into_bytes();
    let number = u32::from_be_bytes(mac[usize::from(mac[19] & 15)..][..4].try_into().unwrap());
    format!("{:06}", (number & 0x7fff_ffff) % 1_000_000)
}

/// Sets up the app that the page offers. Returns its key and a recovery code.
async fn add_app(browser: &mut Browser) -> (String, String) {
    let key = browser.between("?secret=", "&").to_owned();
    browser.submit("add_totp", &[("code", &totp(&key, 0))]).await;
    let recovery = browser.between("<li>", "</li>").to_owned();
    browser.open("/sign-in").await;
    (key, recovery)
}

fn person(user: &User, rest: &str) -> String {
    format!("{API}/people/{}{rest}", segment(&user.user_id))
}

#[tokio::test]
async fn nothing_gets_around_a_second_factor() {
    let server = start("").await;
    let (root, alice) = (administrator(&server).await, server.register("alice").await);
    let app = OAuthApp::register(server.client()).await;
    let mut browser = Browser::at(&server, "/account").await;
    browser.enter_password("alice").await;
    browser.open("/sign-in?view=totp").await;
    let (key, recovery) = add_app(&mut browser).await;

    let refusal = password_login(&server, "alice").await.expect_error(403, "M_FORBIDDEN");
    let web = OAuthApp { id: "alphorn-web".to_owned(), ..app.clone() }.url("WEB");
    let web = web.replace(&segment(REDIRECT), &segment(&format!("{PUBLIC}/")));
    let ticket = refusal["io.alphorn.ticket"].as_str().unwrap();
    let mut browser = Browser::at(&server, &format!("{web}&io.alphorn.ticket={ticket}")).await;
    browser.expect("Two-step");
    let used = totp(&key, 1);
    browser.submit("second_factor", &[("code", &used)]).await;
    assert!(browser.left_for.starts_with(&format!("{PUBLIC}/#state=st&code=")), "{}", browser.left_for);

    let auth = json!({ "auth": { "type": "m.login.password", "password": PASSWORD } });
    let challenge = alice.post("/_matrix/client/v1/login/get_token", auth).await.expect_status(401);
    assert_eq!(challenge["flows"], json!([{ "stages": ["m.login.sso"] }]));
    let path = format!("{ADMIN}/people/{}/invitation", segment(&alice.user_id));
    let invitation = root.post(&path, json!({ "expires_in_ms": 60_000 })).await.expect_ok();
    let acceptance = json!({ "code": invitation["code"], "password": PASSWORD });
    server.post("/_alphorn/v1/invitation/accept", acceptance).await.expect_error(403, "M_FORBIDDEN");

    let mut browser = Browser::at(&server, &app.url("PHONE")).await;
    browser.enter_password("alice").await;
    for action in ["allow", "add_totp", "second_factor"] {
        browser.submit(action, &[("code", &used)]).await;
        browser.expect("already used");
    }
    for _ in 0..3 {
        browser.submit("second_factor", &[("code", "000000")]).await;
    }
    browser.expect("Too many");
    browser.submit("second_factor", &[("code", &recovery.to_lowercase())]).await;
    app.finish(&mut browser).await;
    let mut browser = Browser::at(&server, &app.url("THIEF")).await;
    browser.enter_password("alice").await;
    browser.submit("second_factor", &[("code", &recovery)]).await;
    browser.expect("already used");

    assert_eq!(root.get(&person(&alice, "")).await.expect_ok()["recovery_codes"], 9);
    alice.post(&person(&alice, "/reset"), json!({})).await.expect_error(403, "M_FORBIDDEN");
    root.post(&person(&alice, "/reset"), json!({})).await.expect_ok();
    password_login(&server, "alice").await.expect_ok();
    assert!(!server.log_text().contains(&key));
}

#[tokio::test]
async fn duty_officers_issue_codes_but_not_for_those_with_rights() {
    let server = start("[signin]\nduty_officers = ['Duty']").await;
    let root = administrator(&server).await;
    let (officer, alice) = (server.register("olga").await, server.register("alice").await);
    change_members(&root, &create_group(&root, "Duty").await.0, &[&officer], &[]).await;
    for (issuer, target) in [(&alice, &officer), (&officer, &root), (&officer, &officer), (&root, &root)] {
        issuer.post(&person(target, "/code"), json!({})).await.expect_error(403, "M_FORBIDDEN");
    }
    let issued = officer.post(&person(&alice, "/code"), json!({ "reason": "called back" })).await.expect_ok();
    let (app, code) = (OAuthApp::register(server.client()).await, issued["code"].as_str().unwrap());
    let mut browser = Browser::at(&server, &app.url("PHONE")).await;
    browser.submit("code", &[("username", "root"), ("code", code)]).await;
    browser.expect("incorrect");
    browser.submit("code", &[("username", "alice"), ("code", code)]).await;
    assert_eq!(app.user(&app.finish(&mut browser).await).await.user_id, alice.user_id);
    let mut browser = Browser::at(&server, &app.url("THIEF")).await;
    browser.submit("code", &[("username", "alice"), ("code", code)]).await;
    browser.expect("already used");
    let audit = root.get(&format!("{ADMIN}/audit")).await.expect_ok().to_string();
    assert!(
        audit.contains("called back") && audit.contains("people.use_sign_in_code") && !audit.contains(code)
    );
}

#[tokio::test]
async fn policies_apply_to_sessions_wherever_they_come_from() {
    let config =
        "[[signin.policies]]\nadministrators = true\nsecond_factor = true\nnetworks = ['127.0.0.0/8']";
    let server = start(config).await;
    let (root, alice) = (server.register("root").await, server.register("alice").await);
    root.get(WHOAMI).await.expect_ok();
    assert!(server.run(&["user", "admin", "root"]).status.success());
    assert_eq!(root.get(WHOAMI).await.expect_error(401, "M_UNKNOWN_TOKEN")["soft_logout"], true);
    password_login(&server, "root").await.expect_error(403, "M_FORBIDDEN");

    let app = OAuthApp::register(server.client()).await;
    let mut browser = Browser::at(&server, &app.url("PHONE")).await;
    browser.enter_password("root").await;
    browser.submit("allow", &[]).await;
    browser.expect("requires a passkey");
    add_app(&mut browser).await;
    let root = app.user(&app.finish(&mut browser).await).await;
    let abroad = [("x-forwarded-for", "203.0.113.1")];
    root.raw(Method::GET, WHOAMI, &abroad, "".into()).await.expect_error(403, "M_FORBIDDEN");
    alice.raw(Method::GET, WHOAMI, &abroad, "".into()).await.expect_ok();
}

#[tokio::test]
async fn tokens_expire_and_sessions_end_by_age_and_by_silence() {
    let home = tempfile::tempdir().unwrap();
    let with_limits = |session_hours: &str, idle_hours: &str| {
        let config = format!(
            "public_base_url = '{PUBLIC}'\n[signin]\naccess_token_seconds = 1\n\
             [[signin.policies]]\nexcept = ['@idle:{SERVER_NAME}', '@free:{SERVER_NAME}']\n\
             max_session_hours = {session_hours}\n\
             [[signin.policies]]\nexcept = ['@aged:{SERVER_NAME}', '@free:{SERVER_NAME}']\n\
             max_idle_hours = {idle_hours}"
        );
        Server::builder().home(home.path()).config(&config)
    };
    // What must work within the limits is done while they are too long for a slow machine to reach.
    let mut server = with_limits("1.0", "1.0").start().await;
    let app = OAuthApp::register(server.client()).await;
    let legacy = server.register("aged").await;
    legacy.get(WHOAMI).await.expect_ok();
    server.register("idle").await.get(WHOAMI).await.expect_error(401, "M_UNKNOWN_TOKEN");
    server.register("free").await;
    let mut sessions: Vec<Value> = Vec::new();
    for name in ["aged", "idle", "free"] {
        sessions.push(app.refresh(&app.sign_in(name, "PHONE").await).await.expect_ok());
    }
    server.stop().await;
    // 1.8 s and 0.36 s.
    let _server = with_limits("0.0005", "0.0001").address(server.address()).start().await;
    tokio::time::sleep(Duration::from_millis(1_900)).await;
    legacy.get(WHOAMI).await.expect_error(401, "M_UNKNOWN_TOKEN");
    expect_oauth_error(&app.refresh(&sessions[0]).await, "invalid_grant");
    expect_oauth_error(&app.refresh(&sessions[1]).await, "invalid_grant");
    assert_eq!(app.whoami(&sessions[2]).await.expect_error(401, "M_UNKNOWN_TOKEN")["soft_logout"], true);
    app.refresh(&sessions[2]).await.expect_ok();
}
