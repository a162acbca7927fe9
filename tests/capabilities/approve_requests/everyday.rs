//! Approvals without key officers, and the warning about changed keys.

use std::process::Command;

use alphorn_tests::Server;
use alphorn_tests::alerts::wait_for_chat;
use alphorn_tests::http::Response;
use futures_util::future::join_all;
use serde_json::{Value, json};

use super::assert_refused;
use super::bank::{API, Bank, Person, content, path, payload, unsigned, with};

fn policy(id: &str, requester: &Person, approvers: &[&Person]) -> Value {
    let members: Vec<_> = approvers.iter().map(|person| person.id()).collect();
    let keys: Vec<_> = approvers.iter().chain([&requester]).map(|person| person.identity()).collect();
    json!({
        "id": id, "version": 1, "name": "Everyday approval", "in_sequence": false, "lifetime_seconds": 3_600,
        "groups": [{ "name": "Colleagues", "needed": members.len(), "members": members }],
        "requesters": [requester.id()], "systems": [], "keys": [], "unconfirmed_keys": keys,
    })
}

fn request(requester: &Person, policy: &Value, reference: &str) -> Value {
    let id = format!("{}.{reference}", policy["id"].as_str().unwrap());
    requester.sign("request", &with(&payload(&requester.request(policy, "")), "/id", id))
}

async fn message(requester: &Person, invite: &[&str]) -> Value {
    let room = requester.user.create_room(json!({ "invite": invite })).await;
    let event = requester.user.send(&room, "m.room.encrypted", json!({ "ciphertext": "…" })).await;
    json!({ "room_id": room, "event_id": event })
}

async fn ask(requester: &Person, policy: &Value, request: &Value, message: &Value) -> Response {
    let body = json!({ "request": request, "message": message, "policy": unsigned(policy) });
    requester.user.put(&path(request), body).await
}

#[tokio::test]
async fn two_colleagues_approve_without_any_set_up() {
    let server = Server::start().await;
    let people = join_all(["rita", "anna", "ben", "cleo"].map(|name| Person::register(&server, name))).await;
    let [rita, anna, ben, cleo] = <&[Person; 4]>::try_from(people.as_slice()).unwrap();
    let (rules, message) = (policy("~a", rita, &[anna, ben]), message(rita, &[anna.id(), ben.id()]).await);
    for (wrong, status, cause) in [
        (with(&rules, "/name", "Payments"), 400, "differs from that of an everyday"),
        (with(&rules, "/id", "pay"), 400, "not an everyday approval"),
        (
            with(&rules, "/unconfirmed_keys/0/key", cleo.identity()["key"].clone()),
            409,
            "no active account with this key",
        ),
        (policy("~a", rita, &[anna, rita]), 400, "listed twice"),
        (policy("~a", rita, &[anna, cleo]), 409, "is not in the chat"),
    ] {
        assert_refused(&ask(rita, &wrong, &request(rita, &wrong, "1"), &message).await, status, cause);
    }
    let asked = request(rita, &rules, "1");
    for _ in 0..2 {
        ask(rita, &rules, &asked, &message).await.expect_ok();
    }
    assert_refused(
        &ask(rita, &rules, &request(rita, &rules, "2"), &message).await,
        409,
        "another request has this policy",
    );
    wait_for_chat(&anna.user, "waiting for your approval").await;
    for (person, in_use) in [(anna, true), (cleo, false)] {
        assert_eq!(person.user.get(&format!("{API}/inbox")).await.expect_ok()["in_use"], in_use);
    }
    cleo.approve(&asked).await.expect_status(404);
    rita.approve(&asked).await.expect_status(400);
    for (person, state) in [(anna, "open"), (ben, "approved")] {
        person.approve(&asked).await.expect_ok();
        assert_eq!(rita.user.get(&path(&asked)).await.expect_ok()["state"], state);
    }

    let proof = with(&rita.user.get(&path(&asked)).await.expect_ok()["proof"], "/content", content());
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("trust"), r#"{ "officers": [], "policies": { "~a": 1 } }"#).unwrap();
    let verify = |proof: &Value, option: &str| {
        std::fs::write(folder.path().join("proof"), proof.to_string()).unwrap();
        let mut command = Command::new(server.binary());
        let output = command
            .args(["approvals", "verify", "proof", option])
            .current_dir(folder.path())
            .output()
            .unwrap();
        output.status.success().then(|| String::from_utf8(output.stdout).unwrap())
    };
    assert!(verify(&proof, "--everyday").unwrap().contains(anna.identity()["key"].as_str().unwrap()));
    assert_eq!(verify(&proof, "--trust=trust"), None);
    assert_eq!(verify(&with(&proof, "/content/text", "Another text"), "--everyday"), None);
    assert_eq!(verify(&with(&proof, "/decisions", json!([proof["decisions"][0]])), "--everyday"), None);

    for number in 0..21 {
        let rules = policy(&format!("~{number}"), rita, &[anna]);
        ask(rita, &rules, &request(rita, &rules, "1"), &message).await.expect_status(if number < 20 {
            200
        } else {
            429
        });
    }
}

#[tokio::test]
async fn a_policy_names_the_people_who_cannot_sign_any_more() {
    let server = Server::start().await;
    let bank = Bank::open(&server).await;
    let [rita, anna, ..] = &bank.clerks;
    let rules = policy("~a", rita, &[anna]);
    ask(rita, &rules, &request(rita, &rules, "1"), &message(rita, &[anna.id()]).await).await.expect_ok();
    let changed = async || {
        let setup = bank.officers[0].user.get(&format!("{API}/documents")).await.expect_ok();
        setup["documents"]
            .as_array()
            .unwrap()
            .iter()
            .map(|one| one["changed_keys"].clone())
            .collect::<Value>()
    };
    assert_eq!(changed().await, json!([[], []]), "everyday approvals are not listed");

    let key = bank.auditor.identity()["key"].as_str().unwrap().to_owned();
    let reset = json!({
        "master_key": { "user_id": anna.id(), "usage": ["master"], "keys": { format!("ed25519:{key}"): key } },
        "auth": { "type": "m.login.password", "identifier": { "type": "m.id.user", "user": "anna" }, "password": alphorn_tests::server::PASSWORD },
    });
    anna.user.post("/_matrix/client/v3/keys/device_signing/upload", reset).await.expect_ok();
    assert_eq!(changed().await, json!([[], [anna.id()]]));
}
