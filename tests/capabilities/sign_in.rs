//! Signing in and out on several devices.

use alphorn_tests::server::{PASSWORD, SERVER_NAME};
use alphorn_tests::{Server, User};
use http::Method;
use serde_json::{Value, json};

use crate::admin_api::administrator;

const LOGIN: &str = "/_matrix/client/v3/login";
const WHOAMI: &str = "/_matrix/client/v3/account/whoami";

fn password_login(user: &str, password: &str) -> Value {
    json!({
        "type": "m.login.password",
        "identifier": {"type": "m.id.user", "user": user},
        "password": password,
    })
}

#[tokio::test]
async fn users_can_sign_in_with_name_or_id_and_the_correct_password() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let legacy = json!({"type": "m.login.password", "user": "alice", "password": PASSWORD});
    for body in [
        password_login("alice", PASSWORD),
        password_login("Alice", PASSWORD),
        password_login(&alice.user_id, PASSWORD),
        legacy,
    ] {
        assert_eq!(server.post(LOGIN, body).await.expect_ok()["user_id"], alice.user_id.as_str());
    }
    let cases = [
        (password_login("alice", "wrong"), 403, "M_FORBIDDEN"),
        (password_login("nobody", PASSWORD), 403, "M_FORBIDDEN"),
        (password_login("@alice:elsewhere.example", PASSWORD), 403, "M_FORBIDDEN"),
        (password_login("alice", ""), 403, "M_FORBIDDEN"),
        (json!({"type": "m.login.password", "user": "alice"}), 400, "M_MISSING_PARAM"),
        (json!({"type": "m.login.password", "password": PASSWORD}), 400, "M_MISSING_PARAM"),
        (json!({"type": "m.login.magic"}), 400, "M_UNKNOWN"),
        (json!({"password": PASSWORD}), 400, "M_MISSING_PARAM"),
        (json!({"type": "m.login.token", "token": "guess"}), 403, "M_FORBIDDEN"),
        (json!({"type": "m.login.application_service"}), 401, "M_MISSING_TOKEN"),
        (json!({"type": 1}), 400, "M_BAD_JSON"),
    ];
    for (body, status, errcode) in cases {
        server.post(LOGIN, body).await.expect_error(status, errcode);
    }
}

#[tokio::test]
async fn a_session_is_valid_until_its_device_signs_out() {
    let server = Server::start().await;
    let phone = server.register("alice").await;
    let laptop = server.login("alice").await;
    let tablet = server.login("alice").await;
    let me = phone.get(WHOAMI).await.expect_ok();
    assert_eq!(me, json!({"user_id": phone.user_id, "device_id": phone.device_id, "is_guest": false}));

    phone.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();
    let gone = phone.get(WHOAMI).await.expect_error(401, "M_UNKNOWN_TOKEN");
    assert_eq!(gone["soft_logout"], false);
    laptop.get(WHOAMI).await.expect_ok();

    laptop.post("/_matrix/client/v3/logout/all", json!({})).await.expect_ok();
    laptop.get(WHOAMI).await.expect_error(401, "M_UNKNOWN_TOKEN");
    tablet.get(WHOAMI).await.expect_error(401, "M_UNKNOWN_TOKEN");
    server.get(WHOAMI).await.expect_error(401, "M_MISSING_TOKEN");
}

#[tokio::test]
async fn details_of_the_device_do_not_prevent_signing_in() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let request = json!({
        "type": "m.login.password",
        "identifier": {"user": "alice"},
        "password": PASSWORD,
        "device_id": "",
        "initial_device_display_name": "é".repeat(150),
        "refresh_token": null,
    });
    let session = server.post(LOGIN, request).await.expect_ok();
    let device = session["device_id"].as_str().unwrap();
    assert!(!device.is_empty() && session.get("refresh_token").is_none());
    let device = alice.get(&format!("/_matrix/client/v3/devices/{device}")).await.expect_ok();
    assert_eq!(device["display_name"], "é".repeat(100));

    // Signatures of devices and of cross-signing keys are stored by the same names.
    let key = "nqOvzeuGWT/sRx3h7+MHoInYj3Uk2LD/unI9kDYcHwk";
    let master =
        json!({"user_id": alice.user_id, "usage": ["master"], "keys": {format!("ed25519:{key}"): key}});
    let upload = "/_matrix/client/v3/keys/device_signing/upload";
    alice.post(upload, json!({"master_key": master})).await.expect_ok();
    let mut body = password_login("alice", PASSWORD);
    body["device_id"] = key.into();
    server.post(LOGIN, body).await.expect_error(403, "M_FORBIDDEN");
}

#[tokio::test]
async fn signing_in_again_on_a_device_ends_its_earlier_session() {
    let server = Server::start().await;
    server.register("alice").await;
    let mut body = password_login("alice", PASSWORD);
    body["device_id"] = "PHONE".into();
    let first =
        User::from_login(server.client(), &server.post(LOGIN, body.clone()).await.expect_ok()).unwrap();
    let laptop = server.login("alice").await;
    let before = laptop.sync(None).await;
    let second = User::from_login(server.client(), &server.post(LOGIN, body).await.expect_ok()).unwrap();
    assert_eq!(second.device_id, "PHONE");
    // The user's other devices are told, so that they can ask whether it was the user.
    let sync = laptop.sync(before["next_batch"].as_str()).await;
    assert_eq!(sync["device_lists"]["changed"], json!([laptop.user_id]));
    let device = laptop.get("/_matrix/client/v3/devices/PHONE").await.expect_ok();
    assert!(device["io.alphorn.signed_in_ts"].as_u64() > device["io.alphorn.created_ts"].as_u64());
    first.get(WHOAMI).await.expect_error(401, "M_UNKNOWN_TOKEN");
    second.get(WHOAMI).await.expect_ok();
}

#[tokio::test]
async fn refreshing_invalidates_old_tokens_once_the_new_ones_are_used() {
    let server = Server::start().await;
    server.register("alice").await;
    let mut body = password_login("alice", PASSWORD);
    body["refresh_token"] = true.into();
    let first = server.post(LOGIN, body).await.expect_ok();
    assert!(first["expires_in_ms"].as_u64().unwrap() > 0);

    let refresh = |response: &Value| json!({"refresh_token": response["refresh_token"]});
    let path = "/_matrix/client/v3/refresh";
    let lost = server.post(path, refresh(&first)).await.expect_ok();
    // The response was lost, so the client refreshes again. Neither request locks it out.
    let second = server.post(path, refresh(&first)).await.expect_ok();
    assert_ne!(lost["access_token"], second["access_token"]);

    let user = |response: &Value| {
        let mut user = User::from_login(server.client(), &first).unwrap();
        user.access_token = response["access_token"].as_str().unwrap().to_owned();
        user
    };
    user(&first).get(WHOAMI).await.expect_ok();
    user(&second).get(WHOAMI).await.expect_ok();
    user(&first).get(WHOAMI).await.expect_error(401, "M_UNKNOWN_TOKEN");
    server.post(path, refresh(&first)).await.expect_error(401, "M_UNKNOWN_TOKEN");
    server.post(path, json!({"refresh_token": "guess"})).await.expect_error(401, "M_UNKNOWN_TOKEN");
    server.post(path, json!({})).await.expect_error(400, "M_MISSING_PARAM");
}

#[tokio::test]
async fn a_login_token_signs_in_one_more_device() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let path = "/_matrix/client/v1/login/get_token";
    let challenge = alice.post(path, json!({})).await.expect_status(401);
    let auth = json!({
        "type": "m.login.password",
        "identifier": {"type": "m.id.user", "user": "alice"},
        "password": PASSWORD,
        "session": challenge["session"],
    });
    let response = alice.post(path, json!({"auth": auth})).await.expect_ok();

    let login = json!({"type": "m.login.token", "token": response["login_token"]});
    let device = server.post(LOGIN, login.clone()).await.expect_ok();
    assert_eq!(device["user_id"], alice.user_id.as_str());
    assert_ne!(device["device_id"], alice.device_id.as_str());
    server.post(LOGIN, login).await.expect_error(403, "M_FORBIDDEN");
    let flows = server.get(LOGIN).await.expect_ok();
    let token_flow = json!({"type": "m.login.token", "get_login_token": true});
    assert!(flows["flows"].as_array().unwrap().contains(&token_flow), "{flows}");
}

/// Signs in from an address that a proxy reports.
async fn login_from(server: &Server, address: &str, user: &str, password: &str) -> alphorn_tests::Response {
    let body = password_login(user, password).to_string();
    let headers = [("x-forwarded-for", address)];
    server.client().send(Method::POST, LOGIN, None, &headers, body.into()).await.unwrap()
}

#[tokio::test]
async fn wrong_passwords_of_others_do_not_lock_users_out() {
    let limits = "[limits]\nrate_limits = true\nlogin = { per_second = 0.001, burst = 2 }";
    let server = Server::builder().config(limits).start().await;
    server.register("alice").await;
    login_from(&server, "192.0.2.1", "alice", PASSWORD).await.expect_ok();
    // After a few wrong passwords, one address is refused, but others are not.
    for _ in 0..2 {
        login_from(&server, "203.0.113.1", "alice", "guess").await.expect_error(403, "M_FORBIDDEN");
    }
    login_from(&server, "203.0.113.1", "alice", PASSWORD).await.expect_error(429, "M_LIMIT_EXCEEDED");
    login_from(&server, "192.0.2.2", "alice", PASSWORD).await.expect_ok();
    // Several addresses together have a limit per account. An address from which the user signed in before is
    // exempt.
    let mut guesses = 2;
    for address in 2..40 {
        let response = login_from(&server, &format!("203.0.113.{address}"), "alice", "guess").await;
        guesses += usize::from(response.status == 403);
    }
    assert_eq!(guesses, 20);
    login_from(&server, "192.0.2.99", "alice", PASSWORD).await.expect_error(429, "M_LIMIT_EXCEEDED");
    login_from(&server, "192.0.2.1", "alice", PASSWORD).await.expect_ok();
    // IPv6 addresses are limited per /64 network.
    for host in 1..=2 {
        let address = format!("[2001:db8::{host}]:4000");
        login_from(&server, &address, "bob", "guess").await.expect_error(403, "M_FORBIDDEN");
    }
    login_from(&server, "2001:db8::3", "bob", "guess").await.expect_error(429, "M_LIMIT_EXCEEDED");
}

#[tokio::test]
async fn the_typos_of_a_crowd_do_not_lock_its_address_out() {
    let limits = "[limits]\nrate_limits = true\nlogin = { per_second = 0.00001, burst = 2 }\n\
                  registration = { per_second = 100.0, burst = 100 }";
    let server = Server::builder().config(limits).start().await;
    let secret = |text: &str| format!("$alphorn1${}${text}", "0".repeat(32));
    let sign_in = async |name: &str, text| login_from(&server, "203.0.113.1", name, &secret(text)).await;

    // The network can fail 20 times.
    for name in (0..30).map(|number| format!("user{number}")) {
        let account =
            json!({"username": name, "password": secret("right"), "auth": {"type": "m.login.dummy"}});
        server.post("/_matrix/client/v3/register", account).await.expect_ok();
        sign_in(&name, "typo").await.expect_error(403, "M_FORBIDDEN");
        sign_in(&name, "right").await.expect_ok();
    }

    // Signing in again and again earns no further guesses.
    for victim in 1..=20 {
        sign_in("user0", "right").await.expect_ok();
        sign_in(&format!("user{victim}"), "guess").await.expect_error(403, "M_FORBIDDEN");
    }
    sign_in("user21", "guess").await.expect_error(429, "M_LIMIT_EXCEEDED");
}

#[tokio::test]
async fn many_users_can_sign_in_together_from_one_address() {
    let limits = "[limits]\nrate_limits = true\nlogin = { per_second = 0.001, burst = 2 }\n\
                  registration = { per_second = 100.0, burst = 100 }";
    let server = Server::builder().config(limits).start().await;
    let names: Vec<_> = (0..60).map(|n| format!("user{n}")).collect();
    for name in &names {
        server.register(name).await;
    }

    // A slow machine puts off those who have waited for half a minute. That is no lockout, so they try once more.
    let attempt = async |name: &str, password: &str| {
        let send = || login_from(&server, "203.0.113.1", name, password);
        let response = send().await;
        let is_put_off = response.json()["error"] == "many people are signing in: try again in a moment";
        if is_put_off { send().await } else { response }
    };
    let sign_in = |name| attempt(name, PASSWORD);
    for response in futures_util::future::join_all(names.iter().map(|name| sign_in(name))).await {
        response.expect_ok();
    }

    // Wrong passwords are still limited, even if they are sent concurrently.
    let guess = |name| attempt(name, "guess");
    let responses = futures_util::future::join_all(names.iter().map(|name| guess(name))).await;
    assert_eq!(responses.iter().filter(|response| response.status == 403).count(), 20);
    sign_in("user1").await.expect_error(429, "M_LIMIT_EXCEEDED");
}

#[tokio::test]
async fn strangers_cannot_find_out_which_accounts_exist() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    for name in ["alice", "locked", "gone"] {
        server.register(name).await;
    }
    let people = "/_alphorn/admin/v1/people/@";
    root.put(&format!("{people}locked:{SERVER_NAME}/lock"), json!({"locked": true})).await.expect_ok();
    root.post(&format!("{people}gone:{SERVER_NAME}/deactivate"), json!({})).await.expect_ok();
    let expected =
        server.post(LOGIN, password_login("nobody", "wrong")).await.expect_error(403, "M_FORBIDDEN");
    for name in ["alice", "locked", "gone", "Not A Name"] {
        let response = server.post(LOGIN, password_login(name, "wrong")).await;
        assert_eq!(response.expect_error(403, "M_FORBIDDEN"), expected, "{name}");
    }
    assert_eq!(server.post(LOGIN, password_login("gone", PASSWORD)).await.json(), expected);
    // A user with the correct password may learn that the account is locked.
    server.post(LOGIN, password_login("locked", PASSWORD)).await.expect_error(401, "M_USER_LOCKED");

    let settings = r#"{"registration_mode": "closed"}"#;
    root.raw(Method::PATCH, "/_alphorn/admin/v1/settings", &[], settings.into()).await.expect_ok();
    for name in ["alice", "nobody"] {
        let available = format!("/_matrix/client/v3/register/available?username={name}");
        server.get(&available).await.expect_error(403, "M_FORBIDDEN");
        let profile = format!("/_matrix/client/v3/profile/@{name}:{SERVER_NAME}");
        server.get(&profile).await.expect_error(403, "M_FORBIDDEN");
        root.get(&profile).await.expect_status(if name == "alice" { 200 } else { 404 });
    }
}

#[tokio::test]
async fn checking_usernames_is_rate_limited() {
    let limits = "[limits]\nrate_limits = true\nregistration = { per_second = 0.001, burst = 1 }";
    let server = Server::builder().config(limits).start().await;
    let mut responses = Vec::new();
    for n in 0..15 {
        let available = format!("/_matrix/client/v3/register/available?username=u{n}");
        responses.push(server.get(&available).await.status.as_u16());
    }
    assert_eq!(responses, [[200; 10].as_slice(), &[429; 5]].concat());
}

#[tokio::test]
async fn wrong_passwords_are_rate_limited() {
    let limits = "[limits]\nrate_limits = true\nlogin = { per_second = 0.01, burst = 3 }";
    let server = Server::builder().config(limits).start().await;
    for _ in 0..3 {
        server.post(LOGIN, password_login("alice", "guess")).await.expect_error(403, "M_FORBIDDEN");
    }
    let refused = server.post(LOGIN, password_login("alice", "guess")).await;
    let body = refused.expect_error(429, "M_LIMIT_EXCEEDED");
    assert!(body["retry_after_ms"].as_u64().unwrap() > 1_000);
    assert!(refused.header("retry-after").unwrap().parse::<u64>().unwrap() > 1);
}

#[tokio::test]
async fn clients_can_read_versions_and_capabilities() {
    let server = Server::builder().config("public_base_url = \"https://chat.example.org/\"").start().await;
    let versions = server.get("/_matrix/client/versions").await.expect_ok();
    for version in ["r0.6.1", "v1.1", "v1.11", "v1.19"] {
        assert!(versions["versions"].as_array().unwrap().contains(&version.into()), "{versions}");
    }
    assert_eq!(versions["unstable_features"]["org.matrix.simplified_msc3575"], true);
    let well_known = server.get("/.well-known/matrix/client").await.expect_ok();
    assert_eq!(well_known["m.homeserver"], json!({"base_url": "https://chat.example.org"}));

    let alice = server.register("alice").await;
    let capabilities = alice.get("/_matrix/client/v3/capabilities").await.expect_ok();
    assert_eq!(capabilities["capabilities"]["m.room_versions"]["default"], "12");
    assert_eq!(capabilities["capabilities"]["m.room_versions"]["available"]["1"], "stable");
    assert_eq!(alice.user_id, format!("@alice:{SERVER_NAME}"));
    server.get("/_matrix/client/v3/capabilities").await.expect_error(401, "M_MISSING_TOKEN");
    let metadata = server.get("/_matrix/client/v1/auth_metadata").await.expect_ok();
    assert_eq!(metadata["issuer"], "https://chat.example.org/");
}

#[tokio::test]
async fn usernames_and_passwords_are_normalised() {
    let server = Server::start().await;
    let register = "/_matrix/client/v3/register";
    let auth = json!({ "type": "m.login.dummy" });
    let composed = "Zürich-Genève";
    let decomposed = "Zu\u{308}rich-Gene\u{300}ve";
    for (name, password) in [("anna", composed), ("ben", decomposed)] {
        let body = json!({ "username": name, "password": password, "auth": auth });
        server.post(register, body).await.expect_ok();
        for entered in [composed, decomposed] {
            server.post(LOGIN, password_login(name, entered)).await.expect_ok();
        }
        server.post(LOGIN, password_login(name, "Zurich-Geneve")).await.expect_error(403, "M_FORBIDDEN");
    }
    for entered in ["Anna", "anna ", " ANNA", "@Anna:test.localhost ", "\u{a0}anna"] {
        server.post(LOGIN, password_login(entered, composed)).await.expect_ok();
    }
}

#[tokio::test]
async fn the_start_document_has_what_each_of_its_routes_returns_to_the_caller() {
    const START: &str = "/_alphorn/v1/start";

    let server = Server::start().await;
    let alice = server.register("alice").await;
    let user = alphorn_tests::segment(&alice.user_id);
    let lock = format!("/_matrix/client/v3/user/{user}/account_data/io.alphorn.keyring.password");
    alice.put(&lock, json!({ "of": "alice" })).await.expect_ok();

    let document = alice.get(START).await.expect_ok();
    let responses = document["responses"].as_object().unwrap();
    assert_eq!(responses[&lock], json!([200, { "of": "alice" }]));
    assert!(responses.len() >= 20, "{document}");
    for (path, bundled) in responses.iter().filter(|(path, _)| !path.ends_with("/options")) {
        let own = alice.get(path).await;
        assert_eq!(*bundled, json!([own.status.as_u16(), own.json()]), "{path}");
    }

    let other = server.register("bob").await.get(START).await.expect_ok();
    assert!(!other.to_string().contains("alice"), "{other}");
    server.get(START).await.expect_error(401, "M_MISSING_TOKEN");
}
