//! People publish addresses at an identity server, and invite others by address.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use alphorn_tests::server::PASSWORD;
use alphorn_tests::user::room_path;
use alphorn_tests::{Server, User, alerts::until, sites::Sites};
use base64::{Engine as _, engine::general_purpose::STANDARD_NO_PAD};
use ed25519_dalek::{Signer as _, SigningKey};
use serde_json::{Value, json};

use super::{CLIENT, service::Service};
use crate::admin_api::{ADMIN, administrator};
use crate::back_up_continuously::result_of;
use crate::purge_history::{check_store, log_contains};

const KEY: [u8; 32] = [7; 32];

/// Starts an identity server, and a server that trusts it.
async fn start(is_key_valid: Arc<AtomicBool>) -> (Service, Server) {
    let (service, config) = start_service(is_key_valid).await;
    (service, Server::builder().config(&config).start().await)
}

/// Starts an identity server, and returns it with the configuration that trusts it.
async fn start_service(is_key_valid: Arc<AtomicBool>) -> (Service, String) {
    let respond = move |host: &str, target: &str, _: &str| {
        let key = STANDARD_NO_PAD.encode(SigningKey::from_bytes(&KEY).verifying_key().as_bytes());
        let url = format!("https://{host}/_matrix/identity/v2/pubkey/isvalid");
        let response = match target.trim_start_matches("/_matrix/identity/v2/") {
            "hash_details" => json!({ "lookup_pepper": "pepper", "algorithms": ["sha256"] }),
            "store-invite" => json!({
                "token": "token", "display_name": "b...", "public_keys": [{ "public_key": key, "key_validity_url": url }],
            }),
            "3pid/bind" => json!({ "medium": "email", "address": "alice@example.org" }),
            _ => json!({ "valid": is_key_valid.load(Ordering::SeqCst) }),
        };
        response.to_string()
    };
    let service = Service::start(true, Arc::new(respond)).await;
    let config = format!(
        "[[addresses.identity_servers]]\nname = '127.0.0.1:*'\ncertificate_file = {:?}",
        service.certificate_file
    );
    (service, config)
}

fn signed(key: &[u8; 32], user: &User, sender: &User) -> Value {
    let mut signed = json!({ "mxid": user.user_id, "sender": sender.user_id, "token": "token" });
    let signature = SigningKey::from_bytes(key).sign(signed.to_string().as_bytes());
    signed["signatures"] =
        json!({ "id.example.org": { "ed25519:0": STANDARD_NO_PAD.encode(signature.to_bytes()) } });
    signed
}

#[tokio::test]
async fn an_invite_by_address_works_once_with_a_valid_signature() {
    let is_key_valid = Arc::new(AtomicBool::new(false));
    let (service, server) = start(Arc::clone(&is_key_valid)).await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({})).await;
    let invite = async |user: &User, host: &str| {
        let body = json!({ "id_server": host, "id_access_token": "t", "medium": "email", "address": "bob@example.org" });
        user.post(&room_path(&room, "invite"), body).await
    };
    invite(&alice, "id.example.org").await.expect_error(400, "M_SERVER_NOT_TRUSTED");
    invite(&bob, &service.host).await.expect_error(403, "M_FORBIDDEN");
    let impostor = Service::start(true, Arc::new(|_, _, _| "{}".to_owned())).await;
    invite(&alice, &impostor.host).await.expect_status(502);
    assert_eq!(service.count("") + impostor.count(""), 0);
    invite(&alice, &service.host).await.expect_ok();
    assert_eq!(service.count("bob@example.org"), 1, "the lookup has only a hash");

    let join = async |signed: Value| {
        bob.post(&room_path(&room, "join"), json!({ "third_party_signed": signed })).await
    };
    join(signed(&KEY, &bob, &alice)).await.expect_error(403, "M_FORBIDDEN");
    is_key_valid.store(true, Ordering::SeqCst);
    join(signed(&[8; 32], &bob, &alice)).await.expect_error(403, "M_FORBIDDEN");
    join(signed(&KEY, &alice, &alice)).await.expect_error(403, "M_FORBIDDEN");
    let claim = json!({ "room_id": room, "sender": alice.user_id, "mxid": bob.user_id, "signed": signed(&KEY, &bob, &alice) });
    let mut forged = claim.clone();
    forged["signed"] = signed(&[8; 32], &bob, &alice);
    let notify = async |invites: Value| {
        server.post("/_matrix/federation/v1/3pid/onbind", json!({ "invites": invites })).await
    };
    notify(json!([forged, claim])).await.expect_error(403, "M_FORBIDDEN");
    assert_eq!(alice.state(&room, "m.room.member", &bob.user_id).await["membership"], "invite");
    notify(json!([claim])).await.expect_ok();
    join(signed(&KEY, &bob, &alice)).await.expect_ok();
    alice.post(&room_path(&room, "kick"), json!({ "user_id": bob.user_id })).await.expect_ok();
    join(signed(&KEY, &bob, &alice)).await.expect_error(403, "M_FORBIDDEN");
    let carl = server.register("carl").await;
    let for_another = json!({ "third_party_signed": signed(&KEY, &carl, &alice) });
    carl.post(&room_path(&room, "join"), for_another).await.expect_error(403, "M_FORBIDDEN");
}

#[tokio::test]
async fn a_removed_member_lets_nobody_in_with_an_earlier_invite() {
    let (service, server) = start(Arc::new(AtomicBool::new(true))).await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({ "preset": "private_chat", "invite": [bob.user_id] })).await;
    bob.join(&room).await;
    let invite = json!({ "id_server": service.host, "id_access_token": "t", "medium": "email", "address": "b@example.org" });
    bob.post(&room_path(&room, "invite"), invite).await.expect_ok();
    alice.post(&room_path(&room, "kick"), json!({ "user_id": bob.user_id })).await.expect_ok();
    let carl = server.register("carl").await;
    for user in [&bob, &carl] {
        let signed = signed(&KEY, user, &bob);
        let content =
            json!({ "membership": "invite", "third_party_invite": { "display_name": "", "signed": signed } });
        let path = room_path(&room, &format!("state/m.room.member/{}", user.user_id));
        bob.put(&path, content).await.expect_error(403, "M_FORBIDDEN");
        let join = json!({ "third_party_signed": signed });
        user.post(&room_path(&room, "join"), join).await.expect_error(403, "M_FORBIDDEN");
    }
}

#[tokio::test]
async fn a_binding_ends_with_the_account() {
    let (service, mut server) = start(Arc::default()).await;
    let alice = server.register("alice").await;
    let binding =
        json!({ "id_server": service.host, "id_access_token": "t", "sid": "1", "client_secret": "s" });
    alice.post(&format!("{CLIENT}/account/3pid/bind"), binding).await.expect_ok();
    server.kill();
    server.start_again().await;
    let auth = json!({ "auth": { "type": "m.login.password", "password": PASSWORD } });
    let response = alice.post(&format!("{CLIENT}/account/deactivate"), auth).await.expect_ok();
    assert_eq!(response["id_server_unbind_result"], "success");
    assert!(service.count("alice@example.org") > 0 && service.count("3pid/unbind") > 0);
}

#[tokio::test]
async fn an_invite_by_address_waits_for_the_site_of_the_inviter() {
    let (service, config) = start_service(Arc::new(AtomicBool::new(true))).await;
    let mut sites = Sites::builder(2).config(&config).start().await;
    let alice = sites[0].register("alice").await;
    let (bob, carl) = (sites[1].register("bob").await, sites[1].register("carl").await);
    let room = alice.create_room(json!({ "invite": [carl.user_id] })).await;
    let invite = json!({ "id_server": service.host, "id_access_token": "t", "medium": "email", "address": "b@example.org" });
    alice.post(&room_path(&room, "invite"), invite).await.expect_ok();
    carl.join(&room).await;
    sites.cut(0, 1);
    for (key, status) in [([8; 32], 502), (KEY, 200)] {
        let claim = json!({ "room_id": room, "sender": alice.user_id, "mxid": bob.user_id, "signed": signed(&key, &bob, &alice) });
        sites[1]
            .post("/_matrix/federation/v1/3pid/onbind", json!({ "invites": [claim] }))
            .await
            .expect_status(status);
    }
    let root = administrator(&sites[1]).await;
    assert_eq!(root.get(&format!("{ADMIN}/settings")).await.expect_ok()["changed"], json!([]));
    sites[1].kill();
    sites.heal(0, 1);
    sites[1].start_again().await;
    let path = room_path(&room, &format!("state/m.room.member/{}", bob.user_id));
    until("the invite arrives", async || alice.get(&path).await.json()["membership"] == "invite").await;
}

#[tokio::test]
async fn an_erasure_removes_an_invite_that_waits() {
    let (service, config) = start_service(Arc::new(AtomicBool::new(true))).await;
    let mut sites = Sites::builder(2).config(&config).start().await;
    let alice = sites[0].register("alice").await;
    let (bob, carl) = (sites[1].register("bob").await, sites[1].register("carl").await);
    let room = alice.create_room(json!({ "invite": [carl.user_id] })).await;
    let invite = json!({ "id_server": service.host, "id_access_token": "t", "medium": "email", "address": "b@example.org" });
    alice.post(&room_path(&room, "invite"), invite).await.expect_ok();
    carl.join(&room).await;
    sites.cut(0, 1);
    let claim = json!({ "room_id": room, "sender": alice.user_id, "mxid": bob.user_id, "signed": signed(&KEY, &bob, &alice) });
    sites[1].post("/_matrix/federation/v1/3pid/onbind", json!({ "invites": [claim] })).await.expect_ok();
    let is_emptied = |server: &Server| log_contains(server, r#""claim":"""#);
    assert!(log_contains(&sites[1], "invite_queued") && !is_emptied(&sites[1]));

    result_of(&sites[1], "person erase bob --yes --reason Request").await;
    until("the invite is erased", async || is_emptied(&sites[1])).await;
    check_store(&mut sites[1]).await;
}
