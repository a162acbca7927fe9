//! Administrators manage rooms and reports.

use alphorn_tests::wait;
use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

use crate::admin_api::{ADMIN, administrator};

fn room_path(room: &str, rest: &str) -> String {
    format!("{ADMIN}/rooms/{}{rest}", segment(room))
}

async fn list_rooms(root: &User, query: &str) -> Vec<String> {
    let (mut all, mut from) = (Vec::new(), String::new());
    for _ in 0..20 {
        let page = root.get(&format!("{ADMIN}/rooms?limit=1&{query}{from}")).await.expect_ok();
        let entries = page["entries"].as_array().unwrap();
        all.extend(entries.iter().map(|room| room["room_id"].as_str().unwrap().to_owned()));
        match page["next"].as_str() {
            Some(next) => from = format!("&from={}", segment(next)),
            None => return all,
        }
    }
    panic!("the list has no last page: {all:?}");
}

async fn wait_until(root: &User, room: &str, condition: impl Fn(&Value) -> bool) {
    let details = async || root.get(&room_path(room, "")).await.expect_ok()["room"].take();
    wait::for_value(room, details, condition).await;
}

#[tokio::test]
async fn administrators_can_list_and_search_rooms() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let alice = server.register("alice").await;
    let ward = json!({"name": "Ward 4B Beds", "visibility": "public", "room_alias_name": "Beds"});
    let ward = alice.create_room(ward).await;
    let bed = alice.create_room(json!({"name": "Bedding Bed"})).await;
    let none = alice.create_room(json!({})).await;
    assert_eq!(list_rooms(&root, "").await, [&ward, &bed, &none].map(String::clone));
    assert_eq!(list_rooms(&root, "kind=public").await, std::slice::from_ref(&ward));
    assert_eq!(list_rooms(&root, "search=BED").await, [&bed, &ward].map(String::clone));
    assert_eq!(list_rooms(&root, "search=bed%20war").await, std::slice::from_ref(&ward));
    assert_eq!(list_rooms(&root, &format!("search={}", segment(&none))).await, std::slice::from_ref(&none));
    assert_eq!(
        list_rooms(&root, &format!("search={}", segment("#Beds:test.localhost"))).await,
        std::slice::from_ref(&ward)
    );
    assert_eq!(list_rooms(&root, "search=nothing").await, Vec::<String>::new());
    alice.send_state(&bed, "m.room.name", "", json!({"name": "Linen"})).await;
    assert_eq!(list_rooms(&root, "search=bed").await, std::slice::from_ref(&ward));

    let details = root.get(&room_path(&ward, "")).await.expect_ok();
    assert_eq!((&details["room"]["name"], &details["room"]["joined"]), (&json!("Ward 4B Beds"), &json!(1)));
    assert_eq!((&details["creator"], &details["room"]["encrypted"]), (&json!(alice.user_id), &json!(false)));
    assert!(details["events"].as_u64().unwrap() >= 6);
    let members = root.get(&room_path(&ward, "/members")).await.expect_ok();
    assert_eq!(members["entries"][0]["user_id"], alice.user_id);
    root.get(&room_path("!nowhere:x", "")).await.expect_error(404, "M_NOT_FOUND");
    root.get(&room_path("!nowhere:x", "/members")).await.expect_error(404, "M_NOT_FOUND");
    root.get(&room_path(&ward, "/members?membership=odd")).await.expect_error(400, "M_INVALID_PARAM");
    root.get(&format!("{ADMIN}/rooms?from=x")).await.expect_error(400, "M_INVALID_PARAM");
}

#[tokio::test]
async fn closing_a_room_removes_its_members_and_prevents_joining() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let (alice, ben) = (server.register("alice").await, server.register("ben").await);
    let room = alice.create_room(json!({"preset": "public_chat", "visibility": "public"})).await;
    ben.join(&room).await;
    let details = root.post(&room_path(&room, "/close"), json!({"reason": "abuse"})).await.expect_ok();
    assert_eq!((&details["closed"], &details["public"]), (&json!(true), &json!(false)));
    wait_until(&root, &room, |room| room["joined"] == 0).await;
    let join = format!("/_matrix/client/v3/join/{}", segment(&room));
    let refused = alice.post(&join, json!({})).await.expect_error(403, "M_FORBIDDEN");
    assert_eq!(refused["io.alphorn.reason"], "room_closed");
    let own = format!(
        "/_matrix/client/v3/rooms/{}/state/m.room.member/{}",
        segment(&room),
        segment(&alice.user_id)
    );
    let membership = alice.get(&own).await.expect_ok();
    assert_eq!(
        (&membership["membership"], &membership["io.alphorn.room_closed"]),
        (&json!("leave"), &json!(true))
    );
    assert_eq!(list_rooms(&root, "kind=closed").await, std::slice::from_ref(&room));
    root.post(&room_path(&room, "/reopen"), json!({})).await.expect_ok();
    alice.join(&room).await;
    alice.send_text(&room, "back").await;

    // If the members stay, they can read the room, but not send messages.
    root.post(&room_path(&room, "/close"), json!({"keep_members": true})).await.expect_ok();
    let send = format!("/_matrix/client/v3/rooms/{}/send/m.room.message/1", segment(&room));
    let text = json!({"msgtype": "m.text", "body": "x"});
    alice.put(&send, text).await.expect_error(403, "M_FORBIDDEN");
    assert!(!alice.messages(&room).await.is_empty());
    alice.leave(&room).await;
    let audit = root.get(&format!("{ADMIN}/audit?area=rooms")).await.expect_ok();
    assert_eq!(audit["entries"].as_array().unwrap().len(), 3);
    root.post(&room_path("!nowhere:x", "/close"), json!({})).await.expect_error(404, "M_NOT_FOUND");
    root.post(&room_path("nowhere", "/close"), json!({})).await.expect_error(400, "M_INVALID_PARAM");
    root.post(&room_path(&room, "/close"), json!({"keep": 1})).await.expect_error(400, "M_BAD_JSON");
    assert!(server.log_errors().is_empty());
}

#[tokio::test]
async fn administrators_can_make_a_member_room_administrator() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let (alice, ben) = (server.register("alice").await, server.register("ben").await);
    for version in ["11", "12"] {
        let request = json!({"preset": "public_chat", "room_version": version});
        let room = alice.create_room(request).await;
        let promote = room_path(&room, "/administrator");
        let request = json!({"user_id": ben.user_id});
        root.post(&promote, request.clone()).await.expect_error(403, "M_FORBIDDEN");
        ben.join(&room).await;
        root.post(&promote, request.clone()).await.expect_ok();
        let levels = alice.state(&room, "m.room.power_levels", "").await;
        assert!(levels["users"][&ben.user_id].as_i64().unwrap() >= 100, "{levels}");
        alice.leave(&room).await;
        ben.send_state(&room, "m.room.name", "", json!({"name": "mine"})).await;
        root.post(&promote, request).await.expect_ok();
    }
    // If no member can change power levels, the server cannot either.
    let room = alice.create_room(json!({"preset": "public_chat", "room_version": "11"})).await;
    ben.join(&room).await;
    alice.leave(&room).await;
    let request = json!({"user_id": ben.user_id});
    root.post(&room_path(&room, "/administrator"), request).await.expect_error(403, "M_FORBIDDEN");
    root.post(&room_path(&room, "/administrator"), json!({})).await.expect_error(400, "M_MISSING_PARAM");
}

#[tokio::test]
async fn administrators_can_read_and_resolve_reports() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let (alice, ben) = (server.register("alice").await, server.register("ben").await);
    let room = alice.create_room(json!({"preset": "public_chat", "name": "Pub"})).await;
    ben.join(&room).await;
    let event = ben.send_text(&room, "rude words").await;
    let report = format!("/_matrix/client/v3/rooms/{}/report/{}", segment(&room), segment(&event));
    alice.post(&report, json!({"reason": "rude", "score": -50})).await.expect_ok();
    let report = format!("/_matrix/client/v3/users/{}/report", segment(&ben.user_id));
    alice.post(&report, json!({"reason": "always"})).await.expect_ok();

    let list = async |query: &str| root.get(&format!("{ADMIN}/reports?{query}")).await.expect_ok();
    let newest = list("limit=1").await;
    assert_eq!(newest["entries"][0]["user_id"], ben.user_id);
    let older = list(&format!("limit=1&from={}", newest["next"].as_str().unwrap())).await;
    let details = &older["entries"][0];
    assert_eq!(
        (&details["event_text"], &details["event_sender"]),
        (&json!("rude words"), &json!(ben.user_id))
    );
    assert_eq!(
        (&details["room_name"], &details["score"], &older["next"]),
        (&json!("Pub"), &json!(-50), &json!(null))
    );

    let one = format!("{ADMIN}/reports/{}", details["report_id"].as_str().unwrap());
    let done = root.put(&one, json!({"resolved": true, "note": "talked to him"})).await.expect_ok();
    assert_eq!((&done["resolved_by"], &done["note"]), (&json!(root.user_id), &json!("talked to him")));
    assert_eq!(list("").await["entries"].as_array().unwrap().len(), 1);
    assert_eq!(list("all=true").await["entries"].as_array().unwrap().len(), 2);
    root.put(&one, json!({"resolved": false})).await.expect_ok();
    assert_eq!(list("").await["entries"].as_array().unwrap().len(), 2);
    root.put(&one, json!({})).await.expect_error(400, "M_MISSING_PARAM");
    root.put(&format!("{ADMIN}/reports/x"), json!({"resolved": true})).await.expect_error(404, "M_NOT_FOUND");
}
