//! Users register accounts, and scripts create accounts with the shared secret.

use alphorn_tests::server::{PASSWORD, SERVER_NAME, SHARED_SECRET};
use alphorn_tests::{Response, Server, User, segment};
use hmac::{Hmac, KeyInit as _, Mac};
use serde_json::{Value, json};
use sha1::Sha1;

const REGISTER: &str = "/_matrix/client/v3/register";
const ADMIN_REGISTER: &str = "/_synapse/admin/v1/register";

async fn register(server: &Server, body: Value) -> Response {
    server.post(REGISTER, body).await
}

#[tokio::test]
async fn users_can_register_in_several_steps() {
    let server = Server::start().await;
    let request = json!({"username": "Alice", "password": PASSWORD, "device_id": "PHONE"});

    let flows = register(&server, request.clone()).await.expect_status(401);
    assert_eq!(flows["flows"], json!([{"stages": ["m.login.dummy"]}]));
    assert_eq!(flows.get("errcode"), None, "the first response is not an error");
    let auth = json!({"type": "m.login.dummy", "session": flows["session"]});

    // The session stores the parameters of the first request.
    let account = register(&server, json!({"auth": auth})).await.expect_ok();
    assert_eq!(account["user_id"], format!("@alice:{SERVER_NAME}"));
    assert_eq!(account["device_id"], "PHONE");

    // If the response was lost, repeating the request returns the same account, but not with another
    // password.
    let repeated = register(&server, json!({"auth": auth})).await.expect_ok();
    assert_eq!(repeated["user_id"], account["user_id"]);
    let other = json!({"password": "another password", "auth": auth});
    register(&server, other).await.expect_error(400, "M_USER_IN_USE");

    let profile = format!("/_matrix/client/v3/profile/@alice:{SERVER_NAME}");
    assert_eq!(server.get(&profile).await.expect_ok(), json!({"displayname": "alice"}));
}

#[tokio::test]
async fn invalid_usernames_and_passwords_are_refused() {
    let server = Server::start().await;
    server.register("alice").await;
    let long = "a".repeat(250);
    let cases = [
        (json!({"username": "alice"}), 400, "M_USER_IN_USE"),
        (json!({"username": "ALICE"}), 400, "M_USER_IN_USE"),
        (json!({"username": "a b"}), 400, "M_INVALID_USERNAME"),
        (json!({"username": "ümlaut"}), 400, "M_INVALID_USERNAME"),
        (json!({"username": ""}), 400, "M_INVALID_USERNAME"),
        (json!({"username": "_bridge"}), 400, "M_INVALID_USERNAME"),
        (json!({"username": long}), 400, "M_INVALID_USERNAME"),
        (json!({"username": 7}), 400, "M_BAD_JSON"),
        (json!([]), 400, "M_BAD_JSON"),
        (json!({"username": "bob", "password": "short"}), 400, "M_WEAK_PASSWORD"),
        (json!({"username": "bob", "password": PASSWORD, "auth": "yes"}), 400, "M_BAD_JSON"),
        (json!({"username": "bob", "auth": {"type": "m.login.dummy"}}), 400, "M_MISSING_PARAM"),
    ];
    for (body, status, errcode) in cases {
        register(&server, body).await.expect_error(status, errcode);
    }
    let wrong = json!({"username": "bob", "password": PASSWORD, "auth": {"type": "m.login.recaptcha"}});
    let response = register(&server, wrong).await.expect_error(401, "M_FORBIDDEN");
    assert!(response["flows"].is_array(), "the response must contain the possible flows: {response}");

    let available = |name: &str| format!("{REGISTER}/available?username={name}");
    assert_eq!(server.get(&available("bob")).await.expect_ok(), json!({"available": true}));
    server.get(&available("alice")).await.expect_error(400, "M_USER_IN_USE");
    server.get(&available("a%20b")).await.expect_error(400, "M_INVALID_USERNAME");
    server.get(&format!("{REGISTER}/available")).await.expect_error(400, "M_MISSING_PARAM");
    server
        .post(&format!("{REGISTER}?kind=guest"), json!({}))
        .await
        .expect_error(403, "M_GUEST_ACCESS_FORBIDDEN");
    server.post(&format!("{REGISTER}?kind=robot"), json!({})).await.expect_error(400, "M_INVALID_PARAM");
}

#[tokio::test]
async fn a_registration_token_can_be_used_as_often_as_allowed() {
    let server = Server::builder().config("[registration]\nmode = \"token\"").start().await;
    let created = server.run(&["token", "add", "--token", "welcome", "--uses", "1"]);
    assert!(created.status.success(), "{}", String::from_utf8_lossy(&created.stderr));

    let valid = |token: &str| {
        format!("/_matrix/client/v1/register/m.login.registration_token/validity?token={token}")
    };
    assert_eq!(server.get(&valid("welcome")).await.expect_ok(), json!({"valid": true}));
    assert_eq!(server.get(&valid("guess")).await.expect_ok(), json!({"valid": false}));

    let with = |name: &str, token: &str| {
        let auth = json!({"type": "m.login.registration_token", "token": token});
        json!({"username": name, "password": PASSWORD, "auth": auth})
    };
    register(&server, with("alice", "guess")).await.expect_error(401, "M_FORBIDDEN");
    register(&server, json!({"username": "alice", "password": PASSWORD, "auth": {"type": "m.login.dummy"}}))
        .await
        .expect_error(401, "M_FORBIDDEN");
    register(&server, with("alice", "welcome")).await.expect_ok();
    register(&server, with("bob", "welcome")).await.expect_error(401, "M_FORBIDDEN");
    assert_eq!(server.get(&valid("welcome")).await.expect_ok(), json!({"valid": false}));
}

#[tokio::test]
async fn users_cannot_register_if_registration_is_closed() {
    let server = Server::builder().config("[registration]\nmode = \"closed\"").start().await;
    let body = json!({"username": "alice", "password": PASSWORD, "auth": {"type": "m.login.dummy"}});
    register(&server, body).await.expect_error(403, "M_FORBIDDEN");
}

/// Returns the request body for a registration with the shared secret, including its MAC.
fn admin_registration(nonce: &Value, name: &str, admin: bool, secret: &str) -> Value {
    let nonce = nonce["nonce"].as_str().unwrap_or_default();
    let mut mac = Hmac::<Sha1>::new_from_slice(secret.as_bytes()).expect("a key of any length is valid");
    let role = if admin { "admin" } else { "notadmin" };
    mac.update([nonce, name, PASSWORD, role].join("\0").as_bytes());
    let mac = hex::encode(mac.finalize().into_bytes());
    json!({"nonce": nonce, "username": name, "password": PASSWORD, "admin": admin, "mac": mac})
}

#[tokio::test]
async fn scripts_can_register_accounts_with_the_shared_secret() {
    let server = Server::builder().config("[registration]\nmode = \"closed\"").start().await;
    let nonce = server.get(ADMIN_REGISTER).await.expect_ok();

    let wrong = admin_registration(&nonce, "root", true, "a guess");
    server.post(ADMIN_REGISTER, wrong).await.expect_error(403, "M_UNKNOWN");
    let root = admin_registration(&nonce, "root", true, SHARED_SECRET);
    let response = server.post(ADMIN_REGISTER, root.clone()).await.expect_ok();
    assert_eq!(response["user_id"], format!("@root:{SERVER_NAME}"));
    server.post(ADMIN_REGISTER, root).await.expect_error(400, "M_UNKNOWN");

    let mut forged = admin_registration(&nonce, "eve", true, SHARED_SECRET);
    forged["nonce"] = "1.aaaa.bbbb".into();
    server.post(ADMIN_REGISTER, forged).await.expect_error(400, "M_UNKNOWN");
    let nonce = server.get(ADMIN_REGISTER).await.expect_ok();
    server
        .post(ADMIN_REGISTER, admin_registration(&nonce, "root", false, SHARED_SECRET))
        .await
        .expect_error(400, "M_USER_IN_USE");
    server.post(ADMIN_REGISTER, json!({"nonce": "x"})).await.expect_error(400, "M_MISSING_PARAM");

    // Administrators can request information about other users, and nobody else can.
    let nonce = server.get(ADMIN_REGISTER).await.expect_ok();
    server.post(ADMIN_REGISTER, admin_registration(&nonce, "bob", false, SHARED_SECRET)).await.expect_ok();
    let whois = |name: &str| format!("/_matrix/client/v3/admin/whois/@{name}:{SERVER_NAME}");
    server.login("root").await.get(&whois("bob")).await.expect_ok();
    server.login("bob").await.get(&whois("root")).await.expect_error(403, "M_FORBIDDEN");
}

#[tokio::test]
async fn guests_have_limited_rights_until_they_register() {
    let server = Server::builder().config("[registration]\nallow_guests = true").start().await;
    let other = server.post(&format!("{REGISTER}?kind=guest"), json!({})).await.expect_ok();
    let response = server.post(&format!("{REGISTER}?kind=guest"), json!({})).await.expect_ok();
    let guest = User::from_login(server.client(), &response).unwrap();
    let whoami = "/_matrix/client/v3/account/whoami";
    assert_eq!(guest.get(whoami).await.expect_ok()["is_guest"], true);
    let id = segment(&guest.user_id);
    let profile = |key: &str| format!("/_matrix/client/v3/profile/{id}/{key}");
    guest.put(&profile("displayname"), json!({"displayname": "Visitor"})).await.expect_ok();
    let code = "M_GUEST_ACCESS_FORBIDDEN";
    guest.put(&profile("m.tz"), json!({"m.tz": "UTC"})).await.expect_error(403, code);
    guest.get("/_matrix/client/v3/pushers").await.expect_error(403, code);
    guest
        .put(&format!("/_matrix/client/v3/user/{id}/account_data/x"), json!({}))
        .await
        .expect_error(403, code);
    guest
        .post("/_matrix/client/v3/user_directory/search", json!({"search_term": "a"}))
        .await
        .expect_error(403, code);

    let upgrade = |token: &Value| {
        let name = guest.user_id.trim_start_matches('@').split(':').next();
        let auth = json!({"type": "m.login.dummy"});
        json!({"username": name, "password": PASSWORD, "guest_access_token": token, "auth": auth})
    };
    register(&server, upgrade(&other["access_token"])).await.expect_error(403, "M_FORBIDDEN");
    let registered = register(&server, upgrade(&response["access_token"])).await.expect_ok();
    assert_eq!(registered["user_id"], guest.user_id.as_str());
    let user = User::from_login(server.client(), &registered).unwrap();
    assert_eq!(user.get(whoami).await.expect_ok()["is_guest"], false);
    user.get("/_matrix/client/v3/pushers").await.expect_ok();
    assert_eq!(user.get(&profile("displayname")).await.expect_ok(), json!({"displayname": "Visitor"}));
    register(&server, upgrade(&response["access_token"])).await.expect_error(403, "M_FORBIDDEN");
}
