//! People sign in on the server's pages, with the OAuth 2.0 API or with the legacy API's single sign-on.

pub(crate) mod browser;
mod cas;
mod factors;
mod providers;

use std::time::Duration;

use alphorn_tests::nodes::Nodes;
use alphorn_tests::server::PASSWORD;
use alphorn_tests::{Server, segment};
use http::Method;
use serde_json::{Value, json};

use self::browser::{
    Browser, OAuthApp, PUBLIC, REDIRECT, expect_oauth_error, metadata, parameter, password_login, post_form,
    start,
};

const METADATA: &str = "/_matrix/client/v1/auth_metadata";
const API: &str = "/_alphorn/v1/sign-in";
const RENDEZVOUS: &str = "/_matrix/client/unstable/org.matrix.msc4108/rendezvous";

#[tokio::test]
async fn oauth_is_absent_without_a_usable_address() {
    let server = Server::builder().config("public_base_url = 'http://chat.example.org'").start().await;
    server.get(METADATA).await.expect_error(404, "M_UNRECOGNIZED");
    server.get("/account").await.expect_error(404, "M_UNRECOGNIZED");
    assert!(!server.get("/_matrix/client/v3/login").await.expect_ok().to_string().contains("sso"));
    assert!(!server.get("/_matrix/client/versions").await.expect_ok().to_string().contains("msc4108"));
    let written = std::fs::read_to_string(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../docs/openapi/sign-in-api.openapi.json"
    ));
    let document = server.get(&format!("{API}/openapi.json")).await.expect_ok();
    assert_eq!(document, serde_json::from_str::<Value>(&written.unwrap()).unwrap());
}

#[tokio::test]
async fn the_registration_of_an_app_stores_nothing() {
    let server = start("").await;
    let alice = server.register("alice").await;
    // Background tasks also append records after a start, so each attempt registers another app.
    for attempt in 0..5 {
        let position = alice.sync(None).await["next_batch"].clone();
        let app = metadata(&format!("{REDIRECT}{attempt}"));
        server.client().json(Method::POST, None, "/oauth2/register", &app).await.unwrap().expect_status(201);
        if alice.sync(None).await["next_batch"] == position {
            return;
        }
    }
    panic!("each registration has appended a record");
}

#[tokio::test]
async fn an_app_signs_in_refreshes_and_signs_out() {
    let server = start("").await;
    server.register("alice").await;
    assert_eq!(server.get(METADATA).await.expect_ok()["token_endpoint"], format!("{PUBLIC}/oauth2/token"));
    let app = OAuthApp::register(server.client()).await;
    assert_eq!(OAuthApp::register(server.client()).await.id, app.id, "same metadata, same id");

    let mut browser = Browser::at(&server, &app.url("PHONE/+1")).await;
    browser.submit("allow", &[]).await;
    browser.expect("name=\"password\"");
    browser.submit("password", &[("username", "alice"), ("password", "wrong")]).await;
    browser.expect("incorrect");
    browser.enter_password("Alice").await;
    browser.expect("App &lt;b&gt;");
    assert!(browser.cookie.starts_with("__Host-"), "{}", browser.cookie);
    let mut copy = browser.clone();
    let code = OAuthApp::consent(&mut browser).await;
    let second_code = OAuthApp::consent(&mut copy.clone()).await;
    let wrong = [
        ("grant_type", "authorization_code"),
        ("code", &code),
        ("redirect_uri", REDIRECT),
        ("code_verifier", &"x".repeat(43)),
    ];
    expect_oauth_error(&app.token(&wrong).await, "invalid_grant");
    expect_oauth_error(
        &OAuthApp { id: "alphorn-web".to_owned(), ..app.clone() }.exchange(&code).await,
        "invalid_grant",
    );
    let first = app.exchange(&code).await.expect_ok();
    assert_eq!(app.whoami(&first).await.expect_ok()["device_id"], "PHONE/+1");
    expect_oauth_error(&app.exchange(&code).await, "invalid_grant");
    expect_oauth_error(&app.exchange(&second_code).await, "invalid_grant");
    // The next person at the computer presses "back".
    copy.submit("allow", &[]).await;
    copy.expect("start again");

    let legacy = json!({ "refresh_token": first["refresh_token"] });
    server.post("/_matrix/client/v3/refresh", legacy).await.expect_error(401, "M_UNKNOWN_TOKEN");
    let second = app.refresh(&first).await.expect_ok();
    assert_eq!(app.refresh(&first).await.expect_ok(), second, "the response was lost");
    app.whoami(&second).await.expect_ok();
    app.whoami(&first).await.expect_error(401, "M_UNKNOWN_TOKEN");
    let third = app.refresh(&second).await.expect_ok();
    // A thief uses the first token.
    expect_oauth_error(&app.refresh(&first).await, "invalid_grant");
    app.whoami(&third).await.expect_error(401, "M_UNKNOWN_TOKEN");

    for (device, kind) in [("ONE", "access_token"), ("TWO", "refresh_token")] {
        let tokens = app.sign_in("alice", device).await;
        post_form(server.client(), "/oauth2/revoke", &[("token", tokens[kind].as_str().unwrap())])
            .await
            .expect_ok();
        app.whoami(&tokens).await.expect_error(401, "M_UNKNOWN_TOKEN");
        expect_oauth_error(&app.refresh(&tokens).await, "invalid_grant");
    }
}

#[tokio::test]
async fn a_thief_who_follows_the_refreshes_of_the_owner_ends_the_session() {
    let server = start("").await;
    server.register("alice").await;
    let app = OAuthApp::register(server.client()).await;
    let thief =
        OAuthApp { client: server.client().separate().from_source([127, 0, 0, 2].into()), ..app.clone() };
    // An iPhone handles pushes in parallel, and can send every refresh twice.
    let mut tokens = app.sign_in("alice", "IPHONE").await;
    for _ in 0..6 {
        app.refresh(&tokens).await.expect_ok();
        tokens = app.refresh(&tokens).await.expect_ok();
    }
    // The thief asks either before or after the first use of the new tokens.
    for is_used in [false, true] {
        let mut tokens = app.sign_in("alice", "PHONE").await;
        // Lost responses now and then are harmless, even with several attempts.
        for (round, repeats) in [1, 3, 0, 1, 1, 1].into_iter().enumerate() {
            let next = app.refresh(&tokens).await.expect_ok();
            if is_used {
                app.whoami(&next).await.expect_ok();
            }
            for _ in 0..repeats {
                let response = thief.refresh(&tokens).await;
                match round {
                    5 => expect_oauth_error(&response, "invalid_grant"),
                    _ => assert_eq!(response.expect_ok(), next, "round {round}"),
                }
            }
            tokens = next;
        }
        app.whoami(&tokens).await.expect_error(401, "M_UNKNOWN_TOKEN");
        expect_oauth_error(&app.refresh(&tokens).await, "invalid_grant");
    }
}

#[tokio::test]
async fn nobody_is_redirected_to_an_address_that_they_have_not_seen() {
    let server = start("").await;
    server.register("alice").await;
    for redirect in [
        "https://evil.example/",
        "https://evilexample.org/",
        "https://example.org@evil.example/",
        "https://example.org/#fragment",
        "http://example.org/",
        "http://localhost.evil.example/",
        "org.evil.app:/",
        "org.example.app://host",
        "javascript:alert(1)",
    ] {
        expect_oauth_error(
            &server.post("/oauth2/register", metadata(redirect)).await,
            "invalid_redirect_uri",
        );
    }
    let app = OAuthApp::register(server.client()).await;
    let (url, web) = (app.url("PHONE"), OAuthApp { id: "alphorn-web".to_owned(), ..app.clone() });
    for invalid in [
        url.replace(&segment(REDIRECT), &segment("org.example.app:/other")),
        url.replace("S256", "plain"),
        url.replace("response_type=code", "response_type=token"),
        url.replace("device", "other"),
        format!("{url}&redirect_uri=https://evil.example/"),
        web.url("PHONE"),
        web.url("PHONE")
            .replace(&segment(REDIRECT), &segment(&format!("{PUBLIC}/")))
            .replace("&state=st", ""),
        "/_matrix/client/v3/login/sso/redirect?redirectUrl=JavaScript:alert(1)".to_owned(),
    ] {
        Browser::at(&server, &invalid).await.expect("invalid request");
    }
    for wrapped in [
        "microsoft-edge:https://evil.example/",
        "googlechromes://evil.example",
        "x-safari-https://evil.example",
        "intent://evil.example/#Intent;scheme=https;end",
        "browser://open?url=HTTPS%3A%2F%2Fevil.example",
    ] {
        let path = format!("/_matrix/client/v3/login/sso/redirect?redirectUrl={}", segment(wrapped));
        Browser::at(&server, &path).await.expect("invalid request");
    }
    let mut browser = Browser::at(&server, &url).await;
    browser.submit("cancel", &[]).await;
    browser.expect("close this page");

    // Another site submits a form that it has copied from its own flow.
    let mut victim = Browser::at(&server, &url).await;
    victim.page = Browser::at(&server, &url).await.page;
    victim.enter_password("alice").await;
    victim.expect("has expired");

    let legacy = format!(
        "/_matrix/client/v3/login/sso/redirect?redirectUrl={}",
        segment("https://old.example/?loginToken=x")
    );
    let mut browser = Browser::at(&server, &legacy).await;
    browser.enter_password("alice").await;
    browser.expect("old.example");
    browser.submit("allow", &[]).await;
    let login = json!({ "type": "m.login.token", "token": parameter(&browser.left_for, "loginToken") });
    server.post("/_matrix/client/v3/login", login.clone()).await.expect_ok();
    server.post("/_matrix/client/v3/login", login).await.expect_error(403, "M_FORBIDDEN");
}

#[tokio::test]
async fn a_device_is_let_in_by_its_code() {
    let server = start("").await;
    let alice = server.register("alice").await;
    let app = OAuthApp::register(server.client()).await;
    let request = app.request_for_device("TABLET").await;
    expect_oauth_error(&app.poll(&request).await, "authorization_pending");
    let mut browser = Browser::at(&server, "/link?user_code=XXXX-XXXX").await;
    browser.enter_password("alice").await;
    browser.expect("incorrect");
    browser.submit("link_code", &[("code", &request["user_code"].as_str().unwrap().to_lowercase())]).await;
    browser.expect("127.0.0.1");
    browser.submit("allow", &[]).await;
    assert_eq!(app.user(&app.poll(&request).await.expect_ok()).await.device_id, "TABLET");
    expect_oauth_error(&app.poll(&request).await, "invalid_grant");

    let request = app.request_for_device("STRANGER").await;
    let path = format!("{API}/requests/{}", request["user_code"].as_str().unwrap());
    alice.post(&path, json!({ "allow": false })).await.expect_ok();
    expect_oauth_error(&app.poll(&request).await, "access_denied");
    alice.post(&path, json!({ "allow": true })).await.expect_error(404, "M_NOT_FOUND");

    let send = async |method: Method, path: &str, header: (&str, &str), body: &str| {
        let headers = [("content-type", "text/plain"), header];
        server.client().send(method, path, None, &headers, body.to_owned().into()).await.unwrap()
    };
    let any = ("accept", "*/*");
    let created = send(Method::POST, RENDEZVOUS, any, "hello").await;
    let url = created.expect_status(201)["url"].as_str().unwrap().replace(PUBLIC, "");
    let tag = created.header("etag").unwrap();
    assert_eq!(send(Method::GET, &url, ("if-none-match", tag), "").await.status, 304);
    assert_eq!(send(Method::PUT, &url, ("if-match", tag), "reply").await.status, 202);
    send(Method::PUT, &url, ("if-match", tag), "late").await.expect_error(412, "M_CONCURRENT_WRITE");
    let received = send(Method::GET, &url, ("if-none-match", tag), "").await;
    assert_eq!((&received.bytes[..], received.header("content-type")), (&b"reply"[..], Some("text/plain")));
    send(Method::POST, RENDEZVOUS, any, &"x".repeat(4_097)).await.expect_error(413, "M_TOO_LARGE");
    assert_eq!(send(Method::DELETE, &url, any, "").await.status, 204);
    send(Method::GET, &url, any, "").await.expect_error(404, "M_NOT_FOUND");
}

#[tokio::test]
async fn people_register_and_manage_their_account_on_the_pages() {
    let server = start("").await;
    let app = OAuthApp::register(server.client()).await;
    let mut browser =
        Browser::at(&server, &format!("{}&prompt=create&ui_locales=de-CH", app.url("PHONE"))).await;
    browser.expect("Konto erstellen");
    browser.submit("register", &[("username", "alice"), ("password", PASSWORD)]).await;
    let tokens = app.finish(&mut browser).await;
    let alice = app.user(&tokens).await;
    server.register("bob").await;

    let upload = async |key: &str| {
        let key = json!({ "user_id": alice.user_id, "usage": ["master"], "keys": { format!("ed25519:{key}"): key } });
        alice.post("/_matrix/client/v3/keys/device_signing/upload", json!({ "master_key": key })).await
    };
    let keys = ["nqOvzeuGWT/sRx3h7+MHoInYj3Uk2LD/unI9kDYcHwk", "EmkqvokUn8p+vQAGZitOk4PWjp7Ukp3txV2TbMPEiBQ"];
    upload(keys[0]).await.expect_ok();
    let challenge = upload(keys[1]).await.expect_status(401);
    let mut browser = Browser::at(&server, challenge["params"]["m.oauth"]["url"].as_str().unwrap()).await;
    browser.enter_password("bob").await;
    browser.expect("same account");
    browser.enter_password("alice").await;
    upload(keys[1]).await.expect_status(401);
    browser.submit("allow", &[]).await;
    upload(keys[1]).await.expect_ok();
    // The confirmation was for that key only.
    upload(keys[0]).await.expect_status(401);
    // One from the account page is for any key, but also for one reset only.
    let mut browser = Browser::at(&server, "/account?action=org.matrix.cross_signing_reset").await;
    browser.enter_password("alice").await;
    browser.submit("reset_keys", &[]).await;
    upload(keys[0]).await.expect_ok();
    upload(keys[1]).await.expect_status(401);

    let mut browser = Browser::at(&server, "/account?action=org.matrix.device_delete&device_id=PHONE").await;
    browser.submit("sign_out", &[("id", "PHONE")]).await;
    app.whoami(&tokens).await.expect_ok();
    browser.enter_password("alice").await;
    browser.submit("sign_out", &[("id", "PHONE")]).await;
    assert_eq!(app.whoami(&tokens).await.expect_error(401, "M_UNKNOWN_TOKEN")["soft_logout"], false);

    let mut thief = Browser::at(&server, &app.url("THIEF")).await;
    thief.enter_password("alice").await;
    browser.submit("change_password", &[("password", "a new password"), ("again", "a new password")]).await;
    password_login(&server, "alice").await.expect_error(403, "M_FORBIDDEN");
    thief.submit("allow", &[]).await;
    thief.expect("start again");
    browser.submit("deactivate", &[("name", "alice")]).await;
    browser.expect("is closed");
}

#[tokio::test]
async fn a_copy_of_the_cookie_ends_with_its_flow() {
    let server = start("").await;
    let alice = server.register("alice").await;
    let mut browser = Browser::at(&server, "/account").await;
    browser.enter_password("alice").await;
    let mut copy = browser.clone();
    browser.submit("cancel", &[]).await;
    browser.expect("close this page");
    copy.submit("sign_out", &[("id", &alice.device_id)]).await;
    copy.expect("start again");
    alice.get(browser::WHOAMI).await.expect_ok();
    // The owner has pressed "back".
    copy.enter_password("alice").await;
    copy.expect("sign_out");
}

#[tokio::test]
async fn requests_in_flight_do_not_outlive_a_change_of_the_password() {
    let server = start("").await;
    let alice = server.register("alice").await;
    let unproven = Browser::at(&server, "/account").await;
    let mut proven = unproven.clone();
    proven.enter_password("alice").await;
    proven.expect("sign_out");
    let has_changed = std::cell::Cell::new(false);
    // Returns the browser after its last request that succeeded.
    let repeat = async |original: &Browser, action: &str| {
        let mut last = proven.clone();
        while !has_changed.get() {
            let mut thief = original.clone();
            thief.submit(action, &[("username", "alice"), ("password", PASSWORD), ("id", "none")]).await;
            if thief.page.contains("sign_out") {
                last = thief;
            }
        }
        last
    };
    let change = async {
        let auth = json!({ "type": "m.login.password", "user": "alice", "password": PASSWORD });
        let body = json!({ "new_password": "a new password", "auth": auth });
        alice.post("/_matrix/client/v3/account/password", body).await.expect_ok();
        has_changed.set(true);
    };
    let signs_in = (0..3).map(|_| repeat(&unproven, "password"));
    let thieves = signs_in.chain((0..6).map(|_| repeat(&proven, "remove_factor")));
    for mut thief in tokio::join!(futures_util::future::join_all(thieves), change).0 {
        thief.open("/sign-in").await;
        thief.expect("start again");
    }
}

#[tokio::test]
async fn a_node_that_has_missed_a_change_of_the_password_creates_no_session_with_the_old_one() {
    let nodes = Nodes::builder().proxies().try_start().await.unwrap();
    let alice = nodes.register("alice").await;
    nodes.block(1);
    let auth = json!({ "type": "m.login.password", "user": "alice", "password": PASSWORD });
    let body = json!({ "new_password": "a new password", "auth": auth });
    alice.post("/_matrix/client/v3/account/password", body).await.expect_ok();
    let unblock = async {
        tokio::time::sleep(Duration::from_millis(500)).await;
        nodes.unblock(1);
    };
    let (response, ()) = tokio::join!(password_login(nodes.node(1), "alice"), unblock);
    // On a busy machine the node may have noticed that it is cut off.
    assert!([403, 503].contains(&response.status.as_u16()), "{}", response.summary());
}

#[tokio::test]
async fn an_access_token_alone_replaces_no_other_device() {
    let server = start("").await;
    let thief = server.register("alice").await;
    let app = OAuthApp::register(server.client()).await;
    let phone = app.sign_in("alice", "PHONE").await;
    let allow = async |code: &str| {
        thief.post(&format!("{API}/requests/{code}"), json!({ "allow": true })).await.expect_ok();
    };
    let let_in = async |url: &str| {
        let mut browser = Browser::at(&server, url).await;
        browser.submit("ask_device", &[]).await;
        allow(browser.between("<p class=\"code\">", "<")).await;
        browser.submit("check_device", &[]).await;
        browser
    };
    let request = app.request_for_device("PHONE").await;
    allow(request["user_code"].as_str().unwrap()).await;
    expect_oauth_error(&app.poll(&request).await, "invalid_grant");
    let code = OAuthApp::consent(&mut let_in(&app.url("PHONE")).await).await;
    expect_oauth_error(&app.exchange(&code).await, "invalid_grant");

    let mut browser = let_in("/_matrix/client/v3/login/sso/redirect?redirectUrl=element://connect").await;
    browser.expect("element://connect");
    browser.submit("allow", &[]).await;
    let token = parameter(&browser.left_for, "loginToken");
    let login = |device: &str| json!({ "type": "m.login.token", "token": token, "device_id": device });
    server.post("/_matrix/client/v3/login", login("PHONE")).await.expect_error(403, "M_FORBIDDEN");
    server.post("/_matrix/client/v3/login", login("NEW")).await.expect_ok();

    // The web client receives another id.
    let (web, home) = (OAuthApp { id: "alphorn-web".to_owned(), ..app.clone() }, format!("{PUBLIC}/"));
    let browser = let_in(&web.url("PHONE").replace(&segment(REDIRECT), &segment(&home))).await;
    let tokens = web.exchange_at(parameter(&browser.left_for, "code"), &home).await.expect_ok();
    assert_eq!(web.whoami(&tokens).await.expect_ok()["device_id"], tokens["io.alphorn.device_id"]);
    app.whoami(&phone).await.expect_ok();

    let mut owner = Browser::at(&server, &app.url("PHONE")).await;
    owner.enter_password("alice").await;
    owner.expect("replaces your device");
    app.finish(&mut owner).await;
}
