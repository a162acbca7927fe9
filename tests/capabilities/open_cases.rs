//! Reviewers request cases, two others approve them, officers open them, and anybody verifies their export.

mod bank;
mod earlier_messages;
mod exports;
mod forgeries;
mod opening;
mod replaced_keys;
mod timestamps;

use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::{Response, Server, archive::create_archived_room};
use serde_json::{Value, json};

use crate::admin_api::{ADMIN, administrator};
use crate::approve_requests::bank::{Person, new_key, payload, with};
use bank::{API, Bank, approval, decide, path};

#[track_caller]
fn assert_refused(response: &Response, status: u16, reason: &str) {
    let body = response.expect_status(status);
    assert!(body["error"].as_str().unwrap().contains(reason), "{}", response.summary());
}

/// Returns the id and state of each case.
async fn states(person: &Person) -> Value {
    let list = person.user.get(&format!("{API}/requests")).await.expect_ok();
    list["cases"].as_array().unwrap().iter().map(|case| json!([case["case_id"], case["state"]])).collect()
}

async fn check_invalid_requests(bank: &Bank, request: &Value) {
    let [rita, remo, _] = &bank.people;
    let ordinary = rita.user.create_room(json!({ "name": "Lunch" })).await;
    let (now, day) = (SystemClock.now_ms(), 86_400_000);
    for (pointer, value, reason) in [
        ("/rooms/0/name", json!("Canteen"), "another name"),
        ("/rooms/0", json!({ "room_id": ordinary, "name": "" }), "not an archived room"),
        ("/rooms", json!([]), "1 to 50 rooms"),
        ("/reason", json!("Audit \u{202e}"), "visible characters"),
        ("/from_ms", json!(now - 400 * day), "366 days"),
        ("/until_ms", json!(now + 2 * day), "future days"),
        ("/expires_at", json!(now + 31 * day), "30 days"),
        ("/requester", json!(remo.id()), "did not sign"),
        ("/server", json!("other.example"), "another server"),
    ] {
        let changed = rita.sign("case-request", &with(&payload(request), pointer, value));
        assert_refused(&rita.user.put(&path(request, ""), changed).await, 400, reason);
    }
    let as_approval = rita.sign("request", &payload(request));
    assert_refused(&rita.user.put(&path(request, ""), as_approval).await, 400, "another purpose");
    let by_manager = remo.sign("case-request", &with(&payload(request), "/requester", remo.id()));
    assert_refused(&remo.user.put(&path(request, ""), by_manager).await, 403, "only reviewers");
}

#[tokio::test]
async fn only_the_requester_downloads_a_case_that_two_others_have_approved() {
    let mut bank = Bank::open().await;
    let [rita, remo, rosa] = &bank.people;
    let (anna, root) = (bank.server.register("anna").await, administrator(&bank.server).await);
    let room = create_archived_room(&anna, &[]).await;
    anna.send_state(&room, "m.room.name", "", json!({ "name": "Desk\u{202e} 4" })).await;
    let rooms = rita.user.get(&format!("{API}/rooms")).await.expect_ok();
    assert_eq!(rooms["rooms"], json!([{ "room_id": room, "name": "Desk 4" }]));
    let period = (SystemClock.now_ms() - 3_600_000, SystemClock.now_ms());
    let [first, second] = ["first", "second"].map(|id| bank.request(id, &[&room], period));
    check_invalid_requests(&bank, &first).await;
    for request in [&first, &first, &second] {
        rita.user.put(&path(request, ""), request.clone()).await.expect_ok();
    }

    let bundle = path(&first, "/bundle");
    for user in [&anna, &root] {
        for path in ["/requests", "/rooms", "/trust", "/requests/first/bundle", "/requests/none/bundle"] {
            user.get(&format!("{API}{path}")).await.expect_status(403);
        }
        user.put(&path(&first, "/decision"), approval(remo, &first)).await.expect_status(403);
        user.delete(&path(&first, "")).await.expect_status(403);
    }
    assert_refused(&decide(rita, &first, approval(rita, &first)).await, 400, "requester cannot decide");
    assert_refused(&decide(remo, &first, approval(remo, &second)).await, 400, "another request");
    assert_refused(&decide(remo, &first, approval(rosa, &first)).await, 400, "not trusted");
    let thief = Person { device: new_key(), ..remo.clone() };
    assert_refused(&decide(remo, &first, approval(&thief, &first)).await, 400, "not valid");
    for _ in 0..2 {
        decide(remo, &first, approval(remo, &first)).await.expect_ok();
        assert_refused(&rita.user.get(&bundle).await, 409, "not approved");
    }
    decide(rosa, &first, approval(rosa, &first)).await.expect_ok();
    assert_refused(&rosa.user.get(&bundle).await, 403, "only the requester");
    assert!(rita.user.get(&bundle).await.bytes.ends_with(b"{\"end\":{}}\n"));

    let rejection =
        with(&with(&payload(&approval(remo, &second)), "/approves", false), "/reason", "Too broad");
    decide(remo, &second, remo.sign("case-decision", &rejection)).await.expect_ok();
    assert_refused(&decide(rosa, &second, approval(rosa, &second)).await, 409, "no longer open");
    assert_refused(&rita.user.get(&path(&second, "/bundle")).await, 409, "not approved");
    assert_eq!(states(remo).await, json!([["second", "declined"], ["first", "approved"]]));
    remo.user.delete(&path(&first, "")).await.expect_ok();
    assert_refused(&rita.user.get(&bundle).await, 409, "was closed");

    let log = root.get(&format!("{ADMIN}/audit?area=cases")).await.expect_ok();
    let entries = log["entries"].as_array().unwrap().iter().rev();
    let steps: Vec<_> =
        entries.filter_map(|entry| entry["action"].as_str()?.strip_prefix("cases.")).collect();
    assert_eq!(steps, ["request", "request", "approve", "approve", "export", "reject", "close"]);
    assert!(!log.to_string().contains("Suspected"), "administrators must not see the reason");
    bank.server.stop().await;
    let check = bank.server.run(&["store", "check"]);
    assert!(check.status.success(), "{}", String::from_utf8_lossy(&check.stdout));
}

#[tokio::test]
async fn the_document_of_the_api_is_up_to_date() {
    let document = Server::start().await.get(&format!("{API}/openapi.json")).await.expect_ok();
    let document = serde_json::to_string_pretty(&document).unwrap() + "\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/cases-api.openapi.json");
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(path, &document).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == document, "run this test with ALPHORN_WRITE_DOCS=1");
}
