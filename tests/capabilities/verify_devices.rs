//! Users verify devices and each other with cross-signing keys and signatures.

mod resets;

use alphorn_tests::{Server, User, server::PASSWORD};
use ruma_common::{CanonicalJsonObject, serde::Base64};
use ruma_signatures::{Ed25519KeyPair, sign_json};
use serde_json::{Value, json};

const UPLOAD: &str = "/_matrix/client/v3/keys/device_signing/upload";
const SIGNATURES: &str = "/_matrix/client/v3/keys/signatures/upload";

/// The key pair of a user or device.
struct Key {
    seed: [u8; 32],
    public: String,
}

impl Key {
    fn new(byte: u8) -> Self {
        let seed = [byte; 32];
        let public =
            Base64::<ruma_common::serde::base64::Standard, _>::new(key_pair(&seed, "x").public_key())
                .encode();
        Self { seed, public }
    }

    fn sign(&self, user: &User, version: &str, object: &Value) -> Value {
        let mut object: CanonicalJsonObject = serde_json::from_value(object.clone()).unwrap();
        sign_json(&user.user_id, &key_pair(&self.seed, version), &mut object).unwrap();
        serde_json::to_value(object).unwrap()
    }

    fn as_cross_signing(&self, user: &User, usage: &str) -> Value {
        json!({
            "user_id": user.user_id,
            "usage": [usage],
            "keys": {format!("ed25519:{}", self.public): self.public},
        })
    }
}

/// Creates a key pair. The private key in PKCS#8 format is this prefix followed by the seed (RFC 8410,
/// section 7).
fn key_pair(seed: &[u8; 32], version: &str) -> Ed25519KeyPair {
    let prefix =
        [0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20];
    Ed25519KeyPair::from_der(&[&prefix[..], seed].concat(), version.to_owned()).unwrap()
}

/// The three cross-signing keys of a user, and the request that uploads them.
struct Identity {
    master: Key,
    self_signing: Key,
    user_signing: Key,
    upload: Value,
}

fn new_identity(user: &User, first: u8) -> Identity {
    let (master, self_signing, user_signing) = (Key::new(first), Key::new(first + 1), Key::new(first + 2));
    let signed = |key: &Key, usage| master.sign(user, &master.public, &key.as_cross_signing(user, usage));
    let upload = json!({
        "master_key": master.as_cross_signing(user, "master"),
        "self_signing_key": signed(&self_signing, "self_signing"),
        "user_signing_key": signed(&user_signing, "user_signing"),
    });
    Identity { master, self_signing, user_signing, upload }
}

async fn query(viewer: &User, user: &User) -> Value {
    let body = json!({"device_keys": {&user.user_id: []}});
    viewer.post("/_matrix/client/v3/keys/query", body).await.expect_ok()
}

#[tokio::test]
async fn replacing_cross_signing_keys_requires_the_password() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let first = new_identity(&alice, 10);
    alice.post(UPLOAD, first.upload.clone()).await.expect_ok();
    alice.post(UPLOAD, first.upload.clone()).await.expect_ok();

    let second = new_identity(&alice, 20);
    let challenge = alice.post(UPLOAD, second.upload.clone()).await.expect_status(401);
    assert_eq!(
        query(&alice, &alice).await["master_keys"][&alice.user_id]["keys"],
        first.upload["master_key"]["keys"]
    );

    let mut authenticated = second.upload.clone();
    let mut auth = json!({
        "type": "m.login.password",
        "identifier": {"type": "m.id.user", "user": alice.user_id},
        "session": challenge["session"],
        "password": "wrong",
    });
    authenticated["auth"] = auth.clone();
    alice.post(UPLOAD, authenticated.clone()).await.expect_status(401);
    auth["password"] = json!(PASSWORD);
    authenticated["auth"] = auth;
    alice.post(UPLOAD, authenticated).await.expect_ok();
    let seen = query(&alice, &alice).await;
    assert_eq!(seen["master_keys"][&alice.user_id]["keys"], second.upload["master_key"]["keys"]);
    assert_eq!(seen["user_signing_keys"][&alice.user_id]["keys"], second.upload["user_signing_key"]["keys"]);
}

#[tokio::test]
async fn cross_signing_keys_must_be_signed_by_their_master_key() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let (own, other) = (new_identity(&alice, 10), new_identity(&alice, 20));
    let mut mixed = own.upload.clone();
    mixed["self_signing_key"] = other.upload["self_signing_key"].clone();
    alice.post(UPLOAD, mixed).await.expect_error(400, "M_INVALID_SIGNATURE");
    let alone = json!({"self_signing_key": own.upload["self_signing_key"]});
    alice.post(UPLOAD, alone).await.expect_error(400, "M_MISSING_PARAM");
    let mut wrong = own.upload.clone();
    wrong["master_key"]["usage"] = json!(["self_signing"]);
    alice.post(UPLOAD, wrong).await.expect_error(400, "M_INVALID_PARAM");
    let mut wrong = own.upload.clone();
    wrong["master_key"]["keys"] = json!({"ed25519:abc": "abc"});
    alice.post(UPLOAD, wrong).await.expect_error(400, "M_INVALID_PARAM");
    assert_eq!(query(&alice, &alice).await["master_keys"], json!({}));
}

#[tokio::test]
async fn only_the_signer_sees_which_users_were_verified() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let (alice_keys, bob_keys) = (new_identity(&alice, 10), new_identity(&bob, 20));
    alice.post(UPLOAD, alice_keys.upload.clone()).await.expect_ok();
    bob.post(UPLOAD, bob_keys.upload.clone()).await.expect_ok();
    let since = alice.sync(None).await["next_batch"].as_str().unwrap().to_owned();
    let bob_since = bob.sync(None).await["next_batch"].as_str().unwrap().to_owned();

    let signer = &alice_keys.user_signing;
    let signed = signer.sign(&alice, &signer.public, &bob_keys.upload["master_key"]);
    let body = json!({&bob.user_id: {&bob_keys.master.public: signed}});
    assert_eq!(alice.post(SIGNATURES, body).await.expect_ok()["failures"], json!({}));

    let key_id = format!("ed25519:{}", signer.public);
    let signature = |response: Value| {
        response["master_keys"][&bob.user_id]["signatures"][&alice.user_id][&key_id].clone()
    };
    assert_eq!(signature(query(&alice, &bob).await), signed["signatures"][&alice.user_id][&key_id]);
    assert_eq!(signature(query(&bob, &bob).await), Value::Null);
    assert_eq!(query(&bob, &alice).await["user_signing_keys"], json!({}));
    assert_eq!(alice.sync(Some(&since)).await["device_lists"]["changed"], json!([bob.user_id]));
    assert_eq!(bob.sync(Some(&bob_since)).await["device_lists"]["changed"], Value::Null);
}

#[tokio::test]
async fn only_the_owner_can_sign_a_device() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let own = new_identity(&alice, 10);
    alice.post(UPLOAD, own.upload.clone()).await.expect_ok();
    let device = Key::new(40);
    let name = format!("ed25519:{}", alice.device_id);
    let keys = json!({
        "user_id": alice.user_id,
        "device_id": alice.device_id,
        "algorithms": ["m.olm.v1.curve25519-aes-sha2"],
        "keys": {&name: device.public},
    });
    let keys = device.sign(&alice, &alice.device_id, &keys);
    alice.post("/_matrix/client/v3/keys/upload", json!({"device_keys": keys})).await.expect_ok();
    let upload = |key: &str, object: &Value| alice.post(SIGNATURES, json!({&alice.user_id: {key: object}}));
    let failure = |response: Value, key: &str| response["failures"][&alice.user_id][key]["errcode"].clone();

    // The device signs the master key, and the self-signing key signs the device.
    let master = device.sign(&alice, &alice.device_id, &own.upload["master_key"]);
    assert_eq!(upload(&own.master.public, &master).await.expect_ok()["failures"], json!({}));
    let signed = own.self_signing.sign(&alice, &own.self_signing.public, &keys);
    assert_eq!(upload(&alice.device_id, &signed).await.expect_ok()["failures"], json!({}));

    let seen = query(&alice, &alice).await;
    let id = format!("ed25519:{}", own.self_signing.public);
    let signatures = &seen["device_keys"][&alice.user_id][&alice.device_id]["signatures"][&alice.user_id];
    assert_eq!(signatures[&id], signed["signatures"][&alice.user_id][&id]);
    assert_eq!(signatures[&name], keys["signatures"][&alice.user_id][&name]);
    assert!(seen["master_keys"][&alice.user_id]["signatures"][&alice.user_id][&name].is_string());

    let mut forged = signed.clone();
    forged["signatures"][&alice.user_id][&id] = json!("A".repeat(86));
    let response = upload(&alice.device_id, &forged).await.expect_ok();
    assert_eq!(failure(response, &alice.device_id), "M_INVALID_SIGNATURE");
    let stranger = Key::new(50);
    let response =
        upload(&alice.device_id, &stranger.sign(&alice, &stranger.public, &keys)).await.expect_ok();
    assert_eq!(failure(response, &alice.device_id), "M_INVALID_SIGNATURE");
    let mut changed = keys.clone();
    changed["algorithms"] = json!([]);
    let changed = own.self_signing.sign(&alice, &own.self_signing.public, &changed);
    let response = upload(&alice.device_id, &changed).await.expect_ok();
    assert_eq!(failure(response, &alice.device_id), "M_INVALID_PARAM");
    let response = upload("NOSUCHDEVICE", &signed).await.expect_ok();
    assert_eq!(failure(response, "NOSUCHDEVICE"), "M_NOT_FOUND");
}
