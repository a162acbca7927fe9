//! People and systems ask for approvals, and others sign them. Two verifiers judge the proofs that the server returns.

pub(crate) mod bank;
mod everyday;
mod forgeries;

use alphorn_tests::alerts::{chat_messages, until, wait_for_chat};
use alphorn_tests::http::Response;
use alphorn_tests::nodes::Nodes;
use alphorn_tests::{Server, User};
use futures_util::future::join_all;
use http::Method;
use serde_json::{Value, json};

use bank::{API, Bank, Person, TEXT, content, new_key, path, payload, unsigned, with};

const LEDGER: &str = "/_alphorn/v1/approvals/policies/pay/requests";

#[track_caller]
fn assert_refused(response: &Response, status: u16, reason: &str) {
    assert!(
        response.expect_status(status)["error"].as_str().unwrap().contains(reason),
        "{}",
        response.summary()
    );
}

async fn order(bank: &Bank, reference: &str) -> Response {
    bank.ledger
        .put(&format!("{LEDGER}/{reference}"), json!({ "text": TEXT, "requester": bank.clerks[0].id() }))
        .await
}

async fn ordered(bank: &Bank, reference: &str) -> Value {
    order(bank, reference).await.expect_ok()["proof"]["request"].take()
}

async fn result(bank: &Bank, reference: &str) -> Value {
    bank.ledger.get(&format!("{LEDGER}/{reference}?wait_seconds=30")).await.expect_ok()
}

/// Sets up a bank. Returns its people and its system, and bodies that they have signed and not yet sent.
pub(crate) async fn signed_bodies(server: &Server) -> (Vec<User>, String, Vec<(&'static str, Value)>) {
    let bank = Bank::open(server).await;
    let [rita, anna, ..] = &bank.clerks;
    let request = rita.request(&bank.policy, "1");
    let room = rita.user.create_room(json!({})).await;
    let event = rita.user.send(&room, "m.room.encrypted", json!({ "ciphertext": "…" })).await;

    let olga = &bank.officers[0];
    let bodies = vec![
        ("signed_request", json!({ "request": request, "message": { "room_id": room, "event_id": event } })),
        ("signed_decision", anna.approval(&request, &[])),
        ("signed_key", olga.sign("key", &anna.identity())),
        ("signed_policy", olga.sign("policy", &bank.sequence())),
    ];
    let people = [&bank.admin, &bank.auditor, olga].into_iter().chain(&bank.clerks);
    (people.map(|person| person.user.clone()).collect(), bank.ledger.access_token.clone(), bodies)
}

/// Sets up a bank, and lets a request be approved. Returns the auditor, and the paths of the proof and the policies.
pub(crate) async fn approved_request(server: &Server) -> (User, Vec<String>) {
    let bank = Bank::open(server).await;
    let [rita, anna, ben, _] = &bank.clerks;
    let request = rita.request(&bank.policy, "1");
    rita.ask(&request).await.expect_ok();
    for approver in [anna, ben] {
        approver.approve(&request).await.expect_ok();
    }
    (bank.auditor.user.clone(), vec![path(&request), format!("{API}/documents")])
}

#[tokio::test]
async fn only_two_other_approvers_with_verified_devices_approve() {
    let server = Server::start().await;
    let bank = Bank::open(&server).await;
    let [rita, anna, ben, cleo] = &bank.clerks;
    assert_refused(&anna.ask(&anna.request(&bank.policy, "1")).await, 400, "this requester");
    let request = rita.request(&bank.policy, "1");
    rita.ask(&request).await.expect_ok();
    rita.ask(&request).await.expect_ok();
    wait_for_chat(&anna.user, "waiting for your approval").await;
    assert_eq!(
        [anna.count("inbox").await, rita.count("inbox").await, bank.auditor.count("requests").await],
        [1, 0, 1]
    );
    for other in [&bank.admin, &bank.officers[0]] {
        assert_eq!(other.count("requests").await, 0);
        other.user.get(&path(&request)).await.expect_status(404);
        other.approve(&request).await.expect_status(404);
    }
    assert_refused(&bank.auditor.approve(&request).await, 400, "does not name");
    bank.auditor.user.delete(&path(&request)).await.expect_status(403);
    assert_refused(&rita.approve(&request).await, 400, "requester cannot");

    // The password alone, which an administrator can set, is not enough.
    let tablet = Person { user: server.login("anna").await, device: new_key(), ..anna.clone() };
    tablet.upload_device(false).await;
    assert_refused(&tablet.approve(&request).await, 409, "not verified");
    tablet.upload_device(true).await;
    tablet.approve(&request).await.expect_ok();
    tablet.approve(&request).await.expect_ok();
    assert_refused(&anna.approve(&request).await, 400, "twice");
    // With these signatures, Ben could complete the proof alone, whatever becomes of the request.
    for (person, is_withheld) in [(ben, true), (rita, true), (&bank.auditor, false)] {
        let proof = &person.user.get(&path(&request)).await.expect_ok()["proof"];
        for jws in [&proof["request"], &proof["decisions"][0]] {
            assert_eq!(jws["signatures"][0]["signature"] == "", is_withheld);
        }
    }
    tablet.user.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();
    ben.approve(&request).await.expect_ok();
    cleo.decide(&request, &cleo.refusal(&request)).await.expect_status(409);
    rita.user.delete(&path(&request)).await.expect_status(409);
    assert_eq!(cleo.count("inbox").await, 0);
    wait_for_chat(&rita.user, "was approved").await;
    assert!(server.run_async(&["user", "deactivate", "ben"]).await.status.success());
    let details = bank.auditor.user.get(&path(&request)).await.expect_ok();
    bank.assert_valid(&server, &with(&details["proof"], "/content", content()));

    for index in 2..=22 {
        let request = rita.request(&bank.policy, &index.to_string());
        let body = json!({ "request": request, "message": details["message"] });
        rita.user.put(&path(&request), body).await.expect_status(if index < 22 { 200 } else { 429 });
    }
    ordered(&bank, "1").await;
}

#[tokio::test]
async fn changing_who_approves_needs_two_officers() {
    let server = Server::start().await;
    let bank = Bank::open(&server).await;
    let (admin, [olga, otto], [_, anna, ben, _]) = (&bank.admin, &bank.officers, &bank.clerks);
    let (next, list) =
        (bank.sequence(), with(&with(&bank.list, "/version", 2), "/officers/0", admin.identity()));
    admin.propose("officers", &list).await.expect_status(403);
    for _ in 0..2 {
        olga.propose("pay", &next).await.expect_ok();
    }
    admin.propose("pay", &next).await.expect_status(403);
    let setup = otto.user.get(&format!("{API}/documents")).await.expect_ok();
    assert_eq!(setup["documents"][1]["proposal"]["signatures"][0]["signature"], "");
    Person { master: new_key(), ..otto.clone() }.propose("pay", &next).await.expect_status(400);
    otto.propose("pay", &with(&next, "/name", "Other")).await.expect_status(409);
    assert_eq!(payload(&order(&bank, "1").await.expect_ok()["proof"]["policy"]), bank.policy);
    otto.propose("pay", &next).await.expect_ok();
    assert_eq!(result(&bank, "1").await["state"], "cancelled");
    olga.propose("pay", &bank.policy).await.expect_status(409);
    for (officer, status) in [(admin, 403), (olga, 400), (otto, 200)] {
        let confirmation = officer.sign("key", &olga.identity());
        officer.user.put(&format!("{API}/keys/{}", olga.id()), confirmation).await.expect_status(status);
    }

    let request = ordered(&bank, "2").await;
    assert_eq!(ben.count("inbox").await, 0);
    assert_refused(&ben.approve(&request).await, 400, "approve first");
    anna.approve(&request).await.expect_ok();
    assert_eq!(ben.count("inbox").await, 1);
    let approval = ben.approval(&request, &[&anna.approval(&request, &[])]);
    let details = ben.user.get(&path(&request)).await.expect_ok();
    assert_eq!(details["after_sha256"], payload(&approval)["after_sha256"]);
    ben.decide(&request, &approval).await.expect_ok();
    bank.assert_valid(&server, &result(&bank, "2").await["proof"]);

    bank.enact("officers", &list).await;
    assert_refused(&order(&bank, "3").await, 409, "sign the policy again");
    for (officer, id, status) in [(olga, "pay", 403), (otto, "officers", 403), (otto, "pay", 200)] {
        officer.user.put(&format!("{API}/documents/{id}/suspension"), json!({})).await.expect_status(status);
    }
    assert_refused(&order(&bank, "3").await, 409, "suspended");
    assert!(server.run_async(&["approvals", "reset-officers", "--yes"]).await.status.success());
    let list = with(&bank.list, "/version", 3);
    admin.user.put(&format!("{API}/documents/officers/proposal"), unsigned(&list)).await.expect_ok();
    bank.enact("officers", &list).await;
    bank.enact("pay", &with(&bank.policy, "/version", 3)).await;
    ordered(&bank, "3").await;
}

#[tokio::test]
async fn a_payment_system_asks_once_and_waits_for_the_result() {
    let server = Server::start().await;
    let bank = Bank::open(&server).await;
    let ([rita, anna, ben, _], url) = (&bank.clerks, format!("{LEDGER}/1"));
    bank.admin.user.put(&url, json!({ "text": TEXT })).await.expect_status(401);
    for body in [json!({ "text": "CHF \u{202e}001" }), json!({ "text": TEXT, "requester": "rita" })] {
        bank.ledger.put(&url, body).await.expect_status(400);
    }
    let (request, again) = tokio::join!(ordered(&bank, "1"), ordered(&bank, "1"));
    assert_eq!(request, again);
    bank.ledger.put(&url, json!({ "text": "More", "requester": rita.id() })).await.expect_status(409);
    let (details, ()) = tokio::join!(result(&bank, "1"), async {
        assert_refused(&rita.approve(&request).await, 400, "requester cannot");
        anna.approve(&request).await.expect_ok();
        ben.approve(&request).await.expect_ok();
    });
    bank.assert_valid(&server, &details["proof"]);
    let (proof, text) = (bank.file("proof", details["proof"].to_string()), bank.file("text", TEXT));
    let right = [["--id", "pay.ledger.1"], ["--requester", rita.id()], ["--text", text.to_str().unwrap()]];
    assert_eq!(bank.command(&server, &proof, &right.concat()), None);
    for (index, wrong) in ["pay.ledger.2", anna.id(), proof.to_str().unwrap()].into_iter().enumerate() {
        let mut options = right.to_vec();
        options[index][1] = wrong;
        assert!(bank.command(&server, &proof, &options.concat()).is_some());
        options.remove(index);
        assert!(bank.command(&server, &proof, &options.concat()).unwrap().contains("do not sign"));
    }

    for index in 0..7 {
        let url = format!("{LEDGER}/abandoned{index}");
        bank.ledger.put(&url, json!({ "text": TEXT })).await.expect_ok();
        bank.ledger.delete(&url).await.expect_ok();
    }
    let (declined, withdrawn) = (ordered(&bank, "declined").await, ordered(&bank, "withdrawn").await);
    anna.decide(&declined, &anna.refusal(&declined)).await.expect_ok();
    wait_for_chat(&rita.user, "was declined").await;
    assert_eq!(chat_messages(&rita.user, "waiting for your approval").await.len(), 5);
    bank.ledger.delete(&format!("{LEDGER}/withdrawn")).await.expect_ok();
    bank.enact("pay", &with(&with(&bank.policy, "/version", 2), "/lifetime_seconds", 1)).await;
    for (state, request) in
        [("expired", ordered(&bank, "expired").await), ("declined", declined), ("withdrawn", withdrawn)]
    {
        let details = result(&bank, state).await;
        assert_eq!(details["state"], state);
        assert!(!details["proof"]["decisions"].to_string().contains("header"));
        assert_refused(&ben.approve(&request).await, 409, "no longer open");
    }
    assert_eq!(ben.count("inbox").await, 0);
}

#[tokio::test]
async fn decisions_survive_kills_and_a_rebuild() {
    let mut server = Server::start().await;
    let bank = Bank::open(&server).await;
    let ([_, anna, ben, _], mut results) = (&bank.clerks, Vec::new());
    for reference in ["1", "2", "3"] {
        let request = ordered(&bank, reference).await;
        let (url, decision) = (format!("{}/decision", path(&request)), ben.approval(&request, &[]));
        // The server dies right after it has acknowledged one decision, while the other may be under way.
        let (_, interrupted) = tokio::join!(
            async {
                anna.approve(&request).await.expect_ok();
                server.kill();
            },
            ben.user.client().json(Method::PUT, Some(&ben.user.access_token), &url, &decision),
        );
        server.start_again().await;
        if interrupted.is_err() {
            ben.decide(&request, &decision).await.expect_ok();
        }
        assert_eq!(ordered(&bank, reference).await, request);
        results.push((reference, result(&bank, reference).await));
    }
    server.kill();
    assert!(server.run(&["store", "check"]).status.success());
    assert!(server.run(&["store", "rebuild"]).status.success());
    server.start_again().await;
    for (reference, before) in results {
        assert_eq!(result(&bank, reference).await, before);
        bank.assert_valid(&server, &before["proof"]);
    }
}

#[tokio::test]
async fn of_three_decisions_on_three_nodes_two_count() {
    let mut nodes = Nodes::start().await;
    let mut bank = Bank::open(nodes.node(0)).await;
    let request = ordered(&bank, "1").await;
    for (index, clerk) in bank.clerks[1..].iter_mut().enumerate() {
        nodes.wait_for_all_nodes(&clerk.user, &path(&request)).await;
        clerk.user = clerk.user.with_client(nodes.client(index));
    }
    let responses = join_all(bank.clerks[1..].iter().map(|clerk| clerk.approve(&request))).await;
    assert_eq!(responses.iter().filter(|response| response.json() == json!({})).count(), 2);
    nodes.kill(0);
    bank.ledger = bank.ledger.with_client(nodes.client(1));
    until("the result", async || bank.ledger.get(&format!("{LEDGER}/1")).await.json()["state"] == "approved")
        .await;
    bank.assert_valid(nodes.node(1), &result(&bank, "1").await["proof"]);
}

#[tokio::test]
async fn the_document_of_the_api_is_up_to_date() {
    let document = Server::start().await.get(&format!("{API}/openapi.json")).await.expect_ok();
    let document = serde_json::to_string_pretty(&document).unwrap() + "\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/approvals-api.openapi.json");
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(path, &document).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == document, "run this test with ALPHORN_WRITE_DOCS=1");
}

#[tokio::test]
async fn a_password_that_the_server_has_seen_does_not_sign() {
    let server = Server::start().await;
    let bank = Bank::open(&server).await;
    let [rita, anna, ben, _] = &bank.clerks;
    let request = rita.request(&bank.policy, "1");
    rita.ask(&request).await.expect_ok();
    let keys = anna
        .user
        .post("/_matrix/client/v3/keys/query", json!({ "device_keys": { anna.id(): [] } }))
        .await
        .expect_ok();
    let key = keys["master_keys"][anna.id()]["keys"].as_object().unwrap().values().next();
    let lock = format!("/_matrix/client/v3/user/{}/account_data/io.alphorn.keyring.password", anna.id());
    // A deleted lock is still in backups.
    for content in [json!({ "master_key": key, "encrypted": { "password": {} } }), json!({})] {
        anna.user.put(&lock, content).await.expect_ok();
        assert_refused(&anna.approve(&request).await, 409, "has to renew them");
    }
    ben.approve(&request).await.expect_ok();
}
