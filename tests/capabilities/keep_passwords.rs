//! Signing in without giving the server the password, and with app passwords. The browser tests record what the web client sends.

use alphorn_tests::{Response, Server, User};
use serde_json::{Value, json};

const API: &str = "/_alphorn/v1/sign-in";
const PASSWORD: &str = "zwo\u{308}lf Tannen";

/// Computed with Python's `hashlib`.
const SECRET: &str =
    "$alphorn1$00000000000000000000000000000000$Q8ssTePGL7AW7j4RaMgv+HdseAKHXhRuOuOqyYqbFVI=";
const MOVE: &str = "$alphorn1-move$00000000000000000000000000000000$zwölf Tannen";

fn auth(name: &str, password: &str) -> Value {
    json!({ "type": "m.login.password", "user": name, "password": password })
}

async fn login(server: &Server, name: &str, password: &str) -> Response {
    server.post("/_matrix/client/v3/login", auth(name, password)).await
}

async fn register(server: &Server, name: &str, password: &str) -> User {
    let body = json!({ "username": name, "password": password, "auth": { "type": "m.login.dummy" } });
    User::from_login(server.client(), &server.post("/_matrix/client/v3/register", body).await.expect_ok())
        .unwrap()
}

async fn method(server: &Server, name: &str) -> Value {
    server.post(&format!("{API}/password-method"), json!({ "user": name })).await.expect_ok()
}

async fn is_seen(user: &User) -> bool {
    user.get(&format!("{API}/options")).await.expect_ok()["password_seen"] == true
}

#[tokio::test]
async fn the_password_itself_still_signs_in_and_is_then_marked() {
    let server = Server::start().await;
    let anna = register(&server, "anna", SECRET).await;
    login(&server, "anna", SECRET).await.expect_ok();
    login(&server, "anna", "another").await.expect_status(403);
    assert!(!is_seen(&anna).await);
    for password in [PASSWORD, SECRET] {
        login(&server, "anna", password).await.expect_ok();
        assert!(is_seen(&anna).await);
    }
}

#[tokio::test]
async fn an_older_account_moves_over_and_unknown_names_look_like_both_kinds() {
    let server = Server::start().await;
    let (_anna, ben) = (register(&server, "anna", SECRET).await, register(&server, "ben", PASSWORD).await);
    let mut kinds = std::collections::BTreeSet::new();
    for name in (0..40).map(|number| format!("nobody{number}")) {
        let found = method(&server, &name).await;
        assert_eq!(found, method(&server, &format!(" @{}:test.localhost", name.to_uppercase())).await);
        kinds.insert(found["sends_password"].as_bool());
    }
    assert_eq!((kinds.len(), &method(&server, "ben").await["sends_password"]), (2, &json!(true)));
    login(&server, "ben", MOVE).await.expect_ok();
    assert_eq!(method(&server, "ben").await, method(&server, "anna").await);
    login(&server, "ben", SECRET).await.expect_ok();
    assert!(is_seen(&ben).await);
}

#[tokio::test]
async fn an_organisation_leaves_other_programs_only_app_passwords() {
    let server = Server::start().await;
    let (anna, _ben) = (register(&server, "anna", SECRET).await, register(&server, "ben", PASSWORD).await);
    assert!(server.run_async(&["user", "admin", "anna"]).await.status.success());
    anna.raw(http::Method::PATCH, "/_alphorn/admin/v1/settings", &[], r#"{"plain_passwords":false}"#.into())
        .await
        .expect_ok();
    let path = format!("{API}/app-passwords");
    anna.post(&path, json!({ "name": "Script" })).await.expect_status(401);
    let created =
        anna.post(&path, json!({ "name": "Script", "auth": auth("anna", SECRET) })).await.expect_ok();
    let app = created["password"].as_str().unwrap();
    login(&server, "anna", app).await.expect_ok();
    login(&server, "ben", app).await.expect_status(403);
    anna.post(
        "/_matrix/client/v3/account/password",
        json!({ "new_password": "taken over", "auth": auth("anna", app) }),
    )
    .await
    .expect_status(403);
    assert!(!is_seen(&anna).await);

    assert_eq!(
        login(&server, "anna", PASSWORD).await.expect_status(403),
        login(&server, "nobody", "x").await.expect_status(403)
    );
    assert!(is_seen(&anna).await);
    login(&server, "ben", MOVE).await.expect_ok();
    login(&server, "ben", MOVE).await.expect_status(403);
    let list = anna.get(&path).await.expect_ok();
    anna.delete(&format!("{path}/{}", list["app_passwords"][0]["id"].as_str().unwrap())).await.expect_ok();
    login(&server, "anna", app).await.expect_status(403);
}

#[tokio::test]
async fn an_app_password_changes_neither_the_password_nor_the_locks_of_its_account() {
    let server = Server::start().await;
    let (anna, ben) = (register(&server, "anna", SECRET).await, register(&server, "ben", SECRET).await);
    assert!(server.run_async(&["user", "admin", "anna"]).await.status.success());
    let created = anna
        .post(&format!("{API}/app-passwords"), json!({ "name": "Script", "auth": auth("anna", SECRET) }))
        .await
        .expect_ok();
    let session = login(&server, "anna", created["password"].as_str().unwrap()).await.expect_ok();
    let script = User::from_login(server.client(), &session).unwrap();

    let data = format!("/_matrix/client/v3/user/{}/account_data", anna.user_id);
    script.put(&format!("{data}/io.alphorn.keyring.password"), json!({})).await.expect_status(403);
    script.put(&format!("{data}/org.example.state"), json!({})).await.expect_ok();
    script.put(&format!("{data}/m.secret_storage.default_key"), json!({})).await.expect_ok();
    anna.put(&format!("{data}/io.alphorn.keyring.secrets"), json!({})).await.expect_ok();
    script.put(&format!("{data}/m.secret_storage.default_key"), json!({})).await.expect_status(403);
    script.delete("/_matrix/client/v3/room_keys/keys?version=1").await.expect_status(403);

    for (person, status) in [(&anna, 403), (&ben, 200)] {
        let path = format!("/_alphorn/admin/v1/people/{}", person.user_id);
        script.put(&format!("{path}/password"), json!({ "password": SECRET })).await.expect_status(status);
        script.post(&format!("{path}/invitation"), json!({})).await.expect_status(status);
    }
}

#[tokio::test]
async fn a_browser_can_report_that_it_has_sent_the_password_before() {
    let server = Server::start().await;
    let anna = register(&server, "anna", SECRET).await;

    login(&server, "anna", &SECRET.replace("alphorn1", "alphorn1-seen")).await.expect_ok();

    assert!(is_seen(&anna).await);
}
