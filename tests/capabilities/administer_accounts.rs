//! Administrators manage accounts through the administration API.

use std::time::{Duration, Instant};

use alphorn_tests::server::{PASSWORD, SERVER_NAME};
use alphorn_tests::{Server, User, segment};
use bytes::Bytes;
use http::Method;
use serde_json::{Value, json};

use crate::admin_api::{ADMIN, administrator};

fn person_path(name: &str) -> String {
    format!("{ADMIN}/people/{}", segment(&format!("@{name}:{SERVER_NAME}")))
}

fn ids(page: &Value) -> Vec<&str> {
    page["entries"].as_array().unwrap().iter().map(|entry| entry["user_id"].as_str().unwrap()).collect()
}

/// Reads all pages of a list, with two entries each.
async fn list_people(root: &User, query: &str) -> Vec<String> {
    let (mut all, mut from) = (Vec::new(), String::new());
    for _ in 0..50 {
        let page = root.get(&format!("{ADMIN}/people?limit=2&{query}{from}")).await.expect_ok();
        assert!(page["entries"].as_array().unwrap().len() <= 2);
        all.extend(ids(&page).iter().map(|id| (*id).to_owned()));
        match page["next"].as_str() {
            Some(next) => from = format!("&from={}", segment(next)),
            None => return all,
        }
    }
    panic!("the list has no last page: {all:?}");
}

#[tokio::test]
async fn documented_operations_exist_and_require_an_administrator() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let alice = server.register("alice").await;
    let document = server.get(&format!("{ADMIN}/openapi.json")).await.expect_ok();
    let written = std::fs::read_to_string(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../docs/openapi/admin-api.openapi.json"
    ));
    assert_eq!(document, serde_json::from_str::<Value>(&written.unwrap()).unwrap());
    let mut checked = 0;
    for (path, methods) in document["paths"].as_object().unwrap() {
        for (method, operation) in methods.as_object().unwrap() {
            let path = path.replace(['{', '}'], "");
            let method: Method = method.to_uppercase().parse().unwrap();
            let send = async |user: &User| user.raw(method.clone(), &path, &[], Bytes::new()).await;
            if operation["security"] == json!([]) {
                assert_ne!(send(&alice).await.json()["errcode"], "M_UNRECOGNIZED", "{method} {path}");
                continue;
            }
            send(&alice).await.expect_error(403, "M_FORBIDDEN");
            let unknown = json!({"user_id": alice.user_id, "access_token": "x", "device_id": "x"});
            let unknown = User::from_login(server.client(), &unknown).unwrap();
            send(&unknown).await.expect_error(401, "M_UNKNOWN_TOKEN");
            let response = send(&root).await.json();
            assert_ne!(response["errcode"], "M_UNRECOGNIZED", "{method} {path}");
            assert_ne!(response["errcode"], "M_UNKNOWN", "{method} {path}");
            checked += 1;
        }
    }
    assert!(checked > 15, "{checked}");
    root.get(&format!("{ADMIN}/unknown")).await.expect_error(404, "M_UNRECOGNIZED");
    assert!(server.log_errors().is_empty());
}

#[tokio::test]
async fn administrators_can_list_and_search_accounts() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    for name in ["anna", "annabel", "ben", "berta", "carla"] {
        server.register(name).await;
    }
    let all =
        ["anna", "annabel", "ben", "berta", "carla", "root"].map(|name| format!("@{name}:{SERVER_NAME}"));
    assert_eq!(list_people(&root, "").await, all);
    assert_eq!(list_people(&root, "search=ANN").await, all[..2]);
    assert_eq!(list_people(&root, &format!("search={}", segment("@ben:test"))).await, all[2..3]);

    let carla = server.login("carla").await;
    let name = format!("/_matrix/client/v3/profile/{}/displayname", segment(&carla.user_id));
    carla.put(&name, json!({"displayname": "Ann Annen-Besson"})).await.expect_ok();
    // Matches of the user id come first, and each account appears once.
    assert_eq!(list_people(&root, "search=ann").await, [&all[0], &all[1], &all[4]].map(String::clone));
    assert_eq!(list_people(&root, "search=bess%20ann").await, all[4..5]);
    assert_eq!(list_people(&root, "search=nobody").await, Vec::<String>::new());

    assert_eq!(list_people(&root, "kind=administrators").await, all[5..]);
    root.put(&format!("{}/lock", person_path("ben")), json!({"locked": true})).await.expect_ok();
    root.put(&format!("{}/suspension", person_path("anna")), json!({"suspended": true})).await.expect_ok();
    root.post(&format!("{}/deactivate", person_path("berta")), json!({})).await.expect_ok();
    assert_eq!(list_people(&root, "kind=kept_out").await, [&all[0], &all[2]].map(String::clone));
    assert_eq!(list_people(&root, "kind=kept_out&search=a").await, all[..1]);
    assert_eq!(list_people(&root, "kind=deactivated").await, all[3..4]);
    assert_eq!(list_people(&root, "kind=guests").await, Vec::<String>::new());

    root.get(&format!("{ADMIN}/people?kind=odd")).await.expect_error(400, "M_INVALID_PARAM");
    root.get(&format!("{ADMIN}/people?limit=many")).await.expect_error(400, "M_INVALID_PARAM");
    root.get(&format!("{ADMIN}/people?search=a&from=x")).await.expect_error(400, "M_INVALID_PARAM");
    let long = "x".repeat(300);
    root.get(&format!("{ADMIN}/people?search={long}")).await.expect_error(400, "M_INVALID_PARAM");
}

#[tokio::test]
async fn administrators_see_devices_rooms_and_files_of_an_account() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let alice = server.register("alice").await;
    alice.create_room(json!({})).await;
    alice.upload("text/plain", "hello").await;
    let details = root.get(&person_path("alice")).await.expect_ok();
    assert_eq!(details["person"]["user_id"], alice.user_id);
    assert_eq!(details["person"]["has_password"], true);
    assert_eq!(details["joined_rooms"], 1);
    assert_eq!((&details["media_files"], &details["media_bytes"]), (&json!(1), &json!(5)));
    assert_eq!(details["devices"][0]["device_id"], alice.device_id);
    assert!(details["devices"][0]["last_seen_at_ms"].is_u64());
    assert!(!details.to_string().contains("argon2"));
    root.get(&person_path("nobody")).await.expect_error(404, "M_NOT_FOUND");
    root.get(&format!("{ADMIN}/people/alice")).await.expect_error(400, "M_INVALID_PARAM");
    let elsewhere = format!("{ADMIN}/people/{}", segment("@a:elsewhere.example"));
    root.get(&elsewhere).await.expect_error(400, "M_INVALID_PARAM");
}

#[tokio::test]
async fn an_invitation_lets_a_person_set_a_password_once() {
    let server = Server::builder().config("public_base_url = \"https://chat.test/\"").start().await;
    let root = administrator(&server).await;
    let request = json!({"username": "nadia", "display_name": "Nadia Frei"});
    let created = root.post(&format!("{ADMIN}/people"), request.clone()).await.expect_ok();
    assert_eq!(created["user_id"], format!("@nadia:{SERVER_NAME}"));
    let code = created["code"].as_str().unwrap();
    assert_eq!(created["link"], format!("https://chat.test/#/invitation/{code}"));
    root.post(&format!("{ADMIN}/people"), request).await.expect_error(400, "M_USER_IN_USE");
    let details = root.get(&person_path("nadia")).await.expect_ok();
    assert_eq!(details["person"]["has_password"], false);
    assert_eq!(details["person"]["invitation_expires_at_ms"], created["expires_at_ms"]);

    let (inspect, accept) = ("/_alphorn/v1/invitation", "/_alphorn/v1/invitation/accept");
    let seen = server.post(inspect, json!({"code": code})).await.expect_ok();
    assert_eq!((&seen["user_id"], &seen["display_name"]), (&created["user_id"], &json!("Nadia Frei")));
    server.post(inspect, json!({"code": "guess"})).await.expect_error(403, "M_FORBIDDEN");
    server.post(inspect, json!({})).await.expect_error(400, "M_MISSING_PARAM");
    let weak = json!({"code": code, "password": "short"});
    server.post(accept, weak).await.expect_error(400, "M_WEAK_PASSWORD");
    let acceptance = json!({"code": code, "password": PASSWORD, "device_id": "WARD4B"});
    let session = server.post(accept, acceptance.clone()).await.expect_ok();
    assert_eq!(session["device_id"], "WARD4B");
    let nadia = User::from_login(server.client(), &session).unwrap();
    nadia.sync(None).await;
    server.post(accept, acceptance).await.expect_error(403, "M_FORBIDDEN");
    server.login("nadia").await;

    // A new invitation replaces earlier ones. It can sign out all devices when it is used.
    let path = format!("{}/invitation", person_path("nadia"));
    let first = root.post(&path, json!({"log_out": true})).await.expect_ok();
    let second = root.post(&path, json!({"log_out": true})).await.expect_ok();
    let acceptance = |created: &Value| json!({"code": created["code"], "password": "another password"});
    server.post(accept, acceptance(&first)).await.expect_error(403, "M_FORBIDDEN");
    server.post(accept, acceptance(&second)).await.expect_ok();
    nadia.get("/_matrix/client/v3/account/whoami").await.expect_error(401, "M_UNKNOWN_TOKEN");

    // A withdrawn invitation is invalid.
    let third = root.post(&path, json!({})).await.expect_ok();
    root.delete(&path).await.expect_ok();
    root.delete(&path).await.expect_error(404, "M_NOT_FOUND");
    server.post(accept, acceptance(&third)).await.expect_error(403, "M_FORBIDDEN");
    for bad in [json!({"expires_in_ms": 1}), json!({"expires_in_ms": 1u64 << 50})] {
        root.post(&path, bad).await.expect_error(400, "M_INVALID_PARAM");
    }
    for (name, errcode) in [("a b", "M_INVALID_USERNAME"), ("", "M_INVALID_USERNAME")] {
        let request = json!({"username": name});
        root.post(&format!("{ADMIN}/people"), request).await.expect_error(400, errcode);
    }
    root.post(&format!("{ADMIN}/people"), json!({"username": "x", "admin": true}))
        .await
        .expect_error(400, "M_BAD_JSON");
}

/// Otherwise, somebody who finds an old link could take over the account.
#[tokio::test]
async fn changing_a_password_invalidates_invitations_and_login_tokens() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let alice = server.register("alice").await;
    let path = format!("{}/invitation", person_path("alice"));
    let accept = async |created: &Value| {
        let body = json!({ "code": created["code"], "password": "of an attacker" });
        server.post("/_alphorn/v1/invitation/accept", body).await
    };
    let expires = json!({ "expires_in_ms": 3_600_000 });

    // The user changes the password.
    let created = root.post(&path, expires.clone()).await.expect_ok();
    let auth = json!({ "type": "m.login.password", "identifier": { "type": "m.id.user", "user": "alice" }, "password": PASSWORD });
    let grant = alice.post("/_matrix/client/v1/login/get_token", json!({ "auth": auth })).await.expect_ok();
    let change = json!({ "new_password": "a new password", "logout_devices": false, "auth": auth });
    alice.post("/_matrix/client/v3/account/password", change).await.expect_ok();
    accept(&created).await.expect_error(403, "M_FORBIDDEN");
    let login = json!({ "type": "m.login.token", "token": grant["login_token"] });
    server.post("/_matrix/client/v3/login", login).await.expect_error(403, "M_FORBIDDEN");

    // An administrator changes the password, through the API and on the command line.
    let created = root.post(&path, expires.clone()).await.expect_ok();
    let password = json!({ "password": PASSWORD });
    root.put(&format!("{}/password", person_path("alice")), password).await.expect_ok();
    accept(&created).await.expect_error(403, "M_FORBIDDEN");
    let created = root.post(&path, expires.clone()).await.expect_ok();
    let done = server.run(&["user", "passwd", "alice", "--generate"]);
    assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    accept(&created).await.expect_error(403, "M_FORBIDDEN");

    // Locking and deactivating have the same effect, even after the account is unlocked.
    let created = root.post(&path, expires.clone()).await.expect_ok();
    root.put(&format!("{}/lock", person_path("alice")), json!({ "locked": true })).await.expect_ok();
    root.put(&format!("{}/lock", person_path("alice")), json!({ "locked": false })).await.expect_ok();
    accept(&created).await.expect_error(403, "M_FORBIDDEN");
    let created = root.post(&path, expires).await.expect_ok();
    root.post(&format!("{}/deactivate", person_path("alice")), json!({})).await.expect_ok();
    accept(&created).await.expect_error(403, "M_FORBIDDEN");
}

/// Encrypted messages can only be read with keys from the user's devices or the key backup.
#[tokio::test]
async fn a_password_reset_warns_before_encrypted_history_is_lost() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let alice = server.register("alice").await;
    let whoami = "/_matrix/client/v3/account/whoami";
    let (password, invitation) =
        (format!("{}/password", person_path("alice")), format!("{}/invitation", person_path("alice")));
    let history = async || root.get(&person_path("alice")).await.expect_ok()["history"].clone();
    // Without encryption, there is nothing to lose.
    assert_eq!(history().await["lost_by_sign_out"], false);
    let keys = json!({ "device_keys": {
        "user_id": alice.user_id, "device_id": alice.device_id, "algorithms": [], "keys": {}, "signatures": {},
    } });
    alice.post("/_matrix/client/v3/keys/upload", keys).await.expect_ok();
    let status = history().await;
    assert_eq!((&status["devices"], &status["lost_by_sign_out"]), (&json!(1), &json!(true)));
    assert_eq!((&status["recovery_key"], &status["key_backup_version"]), (&json!(false), &Value::Null));

    // Devices stay signed in. Signing them out is refused until the administrator accepts the loss.
    root.put(&password, json!({ "password": PASSWORD })).await.expect_ok();
    alice.get(whoami).await.expect_ok();
    let request = json!({ "password": PASSWORD, "log_out": true });
    let refused = root.put(&password, request).await.expect_error(409, "IO.ALPHORN.HISTORY_LOSS");
    assert_eq!(refused["devices"], 1);
    root.post(&invitation, json!({ "log_out": true })).await.expect_error(409, "IO.ALPHORN.HISTORY_LOSS");
    let refused = server.run(&["user", "passwd", "alice", "--generate", "--log-out"]);
    assert!(!refused.status.success());
    alice.get(whoami).await.expect_ok();

    // The invitation shows the loss to the user before it is used.
    let created =
        root.post(&invitation, json!({ "log_out": true, "accept_history_loss": true })).await.expect_ok();
    let invitation_details =
        server.post("/_alphorn/v1/invitation", json!({ "code": created["code"] })).await.expect_ok();
    assert_eq!(
        (&invitation_details["signs_out_devices"], &invitation_details["loses_history"]),
        (&json!(1), &json!(true))
    );

    // Nothing is lost if a recovery key opens a key backup.
    let data =
        |kind: &str| format!("/_matrix/client/v3/user/{}/account_data/{kind}", segment(&alice.user_id));
    alice.put(&data("m.secret_storage.default_key"), json!({ "key": "k1" })).await.expect_ok();
    let key = json!({ "algorithm": "m.secret_storage.v1.aes-hmac-sha2" });
    alice.put(&data("m.secret_storage.key.k1"), key).await.expect_ok();
    assert_eq!(history().await["lost_by_sign_out"], true);
    let backup = json!({ "algorithm": "m.megolm_backup.v1.curve25519-aes-sha2", "auth_data": {} });
    alice.post("/_matrix/client/v3/room_keys/version", backup).await.expect_ok();
    let secret = json!({ "encrypted": { "k1": { "iv": "", "ciphertext": "", "mac": "" } } });
    alice.put(&data("m.megolm_backup.v1"), secret).await.expect_ok();
    let status = history().await;
    assert_eq!((&status["recovery_key"], &status["lost_by_sign_out"]), (&json!(true), &json!(false)));
    root.put(&password, json!({ "password": PASSWORD, "log_out": true })).await.expect_ok();
    alice.get(whoami).await.expect_error(401, "M_UNKNOWN_TOKEN");
    let audit = root.get(&format!("{ADMIN}/audit?action=people.password&limit=1")).await.expect_ok();
    assert_eq!(audit["entries"][0]["details"]["log_out"], true, "{audit}");
}

#[tokio::test]
async fn administrators_can_change_passwords_and_sign_out_devices() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let (phone, laptop) = (server.register("alice").await, server.login("alice").await);
    let whoami = "/_matrix/client/v3/account/whoami";
    let device = format!("{}/devices/{}", person_path("alice"), segment(&phone.device_id));
    assert_eq!(root.delete(&device).await.expect_ok(), json!({"devices": 1}));
    root.delete(&device).await.expect_error(404, "M_NOT_FOUND");
    phone.get(whoami).await.expect_error(401, "M_UNKNOWN_TOKEN");

    let path = format!("{}/password", person_path("alice"));
    root.put(&path, json!({"password": "short"})).await.expect_error(400, "M_WEAK_PASSWORD");
    root.put(&path, json!({"password": PASSWORD})).await.expect_ok();
    laptop.get(whoami).await.expect_ok();
    root.put(&path, json!({"password": PASSWORD, "log_out": true})).await.expect_ok();
    laptop.get(whoami).await.expect_error(401, "M_UNKNOWN_TOKEN");

    server.login("alice").await;
    let all = format!("{}/devices", person_path("alice"));
    assert_eq!(root.delete(&all).await.expect_ok(), json!({"devices": 1}));
    assert_eq!(root.delete(&all).await.expect_ok(), json!({"devices": 0}));
    root.delete(&format!("{}/devices", person_path("nobody"))).await.expect_error(404, "M_NOT_FOUND");
    root.put(&format!("{}/password", person_path("nobody")), json!({"password": PASSWORD}))
        .await
        .expect_error(404, "M_NOT_FOUND");
}

#[tokio::test]
async fn the_last_administrator_cannot_lose_the_rights() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let alice = server.register("alice").await;
    let rights = |name: &str| format!("{}/administrator", person_path(name));
    root.put(&rights("root"), json!({"administrator": false})).await.expect_error(403, "M_FORBIDDEN");
    root.put(&rights("alice"), json!({"administrator": true})).await.expect_ok();
    alice.get(&format!("{ADMIN}/people")).await.expect_ok();
    // An administrator cannot be locked or deactivated before losing the rights.
    alice
        .put(&format!("{}/lock", person_path("root")), json!({"locked": true}))
        .await
        .expect_error(403, "M_FORBIDDEN");
    alice
        .post(&format!("{}/deactivate", person_path("root")), json!({}))
        .await
        .expect_error(403, "M_FORBIDDEN");
    alice.put(&rights("root"), json!({"administrator": false})).await.expect_ok();
    root.get(&format!("{ADMIN}/people")).await.expect_error(403, "M_FORBIDDEN");
    alice.put(&rights("alice"), json!({"administrator": false})).await.expect_error(403, "M_FORBIDDEN");
    alice.put(&rights("nobody"), json!({"administrator": true})).await.expect_error(404, "M_NOT_FOUND");
    alice.put(&rights("root"), json!({})).await.expect_error(400, "M_MISSING_PARAM");
}

#[tokio::test]
async fn deactivated_users_leave_their_rooms() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let alice = server.register("alice").await;
    let room = root.create_room(json!({"invite": [alice.user_id]})).await;
    alice.join(&room).await;
    let account =
        root.post(&format!("{}/deactivate", person_path("alice")), json!({"erase": true})).await.expect_ok();
    assert_eq!((&account["deactivated"], &account["erased"]), (&json!(true), &json!(true)));
    alice.get("/_matrix/client/v3/account/whoami").await.expect_error(401, "M_UNKNOWN_TOKEN");
    let member = root.state(&room, "m.room.member", &alice.user_id).await;
    assert_eq!(member["membership"], "leave");
    root.put(&format!("{}/password", person_path("alice")), json!({"password": PASSWORD}))
        .await
        .expect_error(403, "M_USER_DEACTIVATED");
}

#[tokio::test]
async fn long_polls_end_when_the_user_is_locked_or_signed_out() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let ben = server.register("ben").await;
    let room = ben.create_room(json!({})).await;
    let sliding = "/_matrix/client/unstable/org.matrix.simplified_msc3575/sync";
    let list =
        json!({ "lists": { "all": { "ranges": [[0, 9]], "required_state": [], "timeline_limit": 1 } } });
    let long_polls = async |user: &User| {
        let since = user.sync(None).await["next_batch"].as_str().unwrap().to_owned();
        let pos = user.post(sliding, list.clone()).await.expect_ok()["pos"].as_str().unwrap().to_owned();
        let classic = format!("/_matrix/client/v3/sync?timeout=120000&since={}", segment(&since));
        (classic, format!("{sliding}?timeout=120000&pos={}", segment(&pos)))
    };

    let (classic, slide) = long_polls(&ben).await;
    let delay = Duration::from_millis(500);
    let lock = async {
        tokio::time::sleep(delay).await;
        root.put(&format!("{}/lock", person_path("ben")), json!({"locked": true})).await.expect_ok();
    };
    let started = Instant::now();
    let (one, other, ()) = tokio::join!(ben.get(&classic), ben.post(&slide, list.clone()), lock);
    assert!(started.elapsed() < Duration::from_secs(60), "the long polls did not end");
    for response in [one, other] {
        assert_eq!(response.expect_error(401, "M_USER_LOCKED")["soft_logout"], true);
    }
    root.put(&format!("{}/lock", person_path("ben")), json!({"locked": false})).await.expect_ok();

    let (classic, slide) = long_polls(&ben).await;
    let sign_out = async {
        tokio::time::sleep(delay).await;
        root.delete(&format!("{}/devices", person_path("ben"))).await.expect_ok();
    };
    let started = Instant::now();
    let (one, other, ()) = tokio::join!(ben.get(&classic), ben.post(&slide, list.clone()), sign_out);
    assert!(started.elapsed() < Duration::from_secs(60), "the long polls did not end");
    for response in [one, other] {
        response.expect_error(401, "M_UNKNOWN_TOKEN");
    }
    // After signing in again, the user can sync.
    let ben = server.login("ben").await;
    assert!(ben.sync(None).await["rooms"]["join"][&room].is_object());
}
