//! What an app's reset leaves behind, and which devices senders learn of.

use alphorn_tests::{Server, User, alerts::until, fake_clock::FakeClock, server::PASSWORD};
use serde_json::{Value, json};

use super::{Identity, Key, SIGNATURES, UPLOAD, new_identity, query};
use crate::{admin_api::administrator, purge_history::check_store};

const VERSION: &str = "/_matrix/client/v3/room_keys/version";
const KEY: &str = "/_matrix/client/v3/room_keys/keys/!r:x/session?version=1";
const DAY_SECONDS: i64 = 86_400;

fn storage_path(user: &User, name: &str) -> String {
    format!("/_matrix/client/v3/user/{}/account_data/m.secret_storage.{name}", user.user_id)
}

async fn create_backup(user: &User) {
    let backup = json!({ "algorithm": "m.megolm_backup.v1.curve25519-aes-sha2", "auth_data": {} });
    user.post(VERSION, backup).await.expect_ok();
}

async fn set_identity(user: &User, first: u8) -> Identity {
    let identity = new_identity(user, first);
    let mut body = identity.upload.clone();
    body["auth"] = json!({ "type": "m.login.password", "user": user.user_id, "password": PASSWORD });
    user.post(UPLOAD, body).await.expect_ok();
    identity
}

/// Somebody whose app has done what comes before the confirmation of a reset.
async fn in_a_reset(server: &Server, name: &str) -> User {
    let user = server.register(name).await;
    set_identity(&user, 10).await;
    create_backup(&user).await;
    let key =
        json!({ "first_message_index": 0, "forwarded_count": 0, "is_verified": true, "session_data": {} });
    user.put(KEY, key).await.expect_ok();
    user.put(&storage_path(&user, "key.one"), json!({ "algorithm": "aes" })).await.expect_ok();
    user.put(&storage_path(&user, "default_key"), json!({ "key": "one" })).await.expect_ok();

    user.delete(&format!("{VERSION}/1")).await.expect_ok();
    user.put(&storage_path(&user, "default_key"), json!({})).await.expect_ok();
    user.get(VERSION).await.expect_status(404);
    user
}

#[tokio::test]
async fn the_next_sign_in_undoes_a_reset_that_was_abandoned_and_no_other() {
    let mut server = Server::start().await;
    create_backup(&in_a_reset(&server, "abandons").await).await;
    set_identity(&in_a_reset(&server, "confirms").await, 20).await;
    let declines = in_a_reset(&server, "declines").await;
    declines.put(&storage_path(&declines, "key.one"), json!({})).await.expect_ok();

    let next = server.login("abandons").await;
    let backup = next.get(VERSION).await.expect_ok();
    assert_eq!(json!([backup["version"], backup["count"]]), json!(["1", 1]));
    assert_eq!(next.get(&storage_path(&next, "default_key")).await.expect_ok()["key"], "one");

    for name in ["confirms", "declines"] {
        let next = server.login(name).await;
        next.get(VERSION).await.expect_status(404);
        next.get(KEY).await.expect_ok();
    }
    check_store(&mut server).await;
}

#[tokio::test]
async fn a_deleted_backup_keeps_its_keys_for_ninety_days() {
    let Some(clock) = FakeClock::find() else { return alphorn_tests::skip::needs("libfaketime") };
    let builder = Server::builder().standalone();
    let mut server = clock
        .environment()
        .iter()
        .fold(builder, |builder, (name, value)| builder.env(name, value))
        .start()
        .await;
    let early = in_a_reset(&server, "early").await;
    clock.set(2 * DAY_SECONDS).unwrap();
    server.stop().await;
    server.start_again().await;
    let late = in_a_reset(&server, "late").await;

    // Deletion trusts the time of the last record at a start.
    clock.set(91 * DAY_SECONDS).unwrap();
    for name in ["one", "two"] {
        server.stop().await;
        server.start_again().await;
        server.register(name).await;
    }

    until("the keys are gone", async || early.get(KEY).await.status == 404).await;
    late.get(KEY).await.expect_ok();
}

fn device_keys(user: &User, device: &str, mut keys: Value) -> Value {
    let key = Key::new(40);
    keys["user_id"] = json!(user.user_id);
    keys["device_id"] = json!(device);
    keys["algorithms"] = json!([]);
    keys["keys"] = json!({ format!("ed25519:{device}"): key.public });
    key.sign(user, device, &keys)
}

async fn device_count(viewer: &User, user: &User) -> usize {
    query(viewer, user).await["device_keys"][&user.user_id].as_object().unwrap().len()
}

#[tokio::test]
async fn the_dehydrated_device_of_an_earlier_identity_is_hidden_and_kept() {
    let server = Server::start().await;
    let (anna, ben) = (server.register("anna").await, server.register("ben").await);
    let signer = set_identity(&anna, 10).await.self_signing;
    let keys = signer.sign(&anna, &signer.public, &device_keys(&anna, "DRY", json!({ "dehydrated": true })));
    let path = "/_matrix/client/unstable/org.matrix.msc3814.v1/dehydrated_device";
    anna.put(path, json!({ "device_id": "DRY", "device_data": { "algorithm": "a" }, "device_keys": keys }))
        .await
        .expect_ok();
    assert_eq!(device_count(&ben, &anna).await, 1);

    set_identity(&anna, 20).await;

    assert_eq!([device_count(&anna, &anna).await, device_count(&ben, &anna).await], [0, 0]);
    anna.get(path).await.expect_ok();
}

#[tokio::test]
async fn an_organisation_can_hide_unsigned_devices_from_senders() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let (anna, bot) = (server.register("anna").await, server.register("bot").await);
    let signer = set_identity(&anna, 10).await.self_signing;
    for user in [&anna, &bot] {
        let forged = Key::new(99).sign(user, &signer.public, &device_keys(user, &user.device_id, json!({})));
        user.post("/_matrix/client/v3/keys/upload", json!({ "device_keys": forged })).await.expect_ok();
    }
    assert_eq!(device_count(&root, &anna).await, 1);

    let change = r#"{"signed_devices_only":true}"#.into();
    root.raw(http::Method::PATCH, "/_alphorn/admin/v1/settings", &[], change).await.expect_ok();
    assert_eq!(device_count(&root, &anna).await, 0);
    assert_eq!([device_count(&anna, &anna).await, device_count(&root, &bot).await], [1, 1]);

    let signed = signer.sign(&anna, &signer.public, &device_keys(&anna, &anna.device_id, json!({})));
    anna.post(SIGNATURES, json!({ &anna.user_id: { &anna.device_id: signed } })).await.expect_ok();
    assert_eq!(device_count(&root, &anna).await, 1);
}
