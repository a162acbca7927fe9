//! Classes of rooms, and the brakes of their disposal.

use std::time::Duration;

use alphorn_tests::caller::{Caller, Role, request_token};
use alphorn_tests::{User, alerts::until, archive::command, sites::Sites, user::room_path};
use http::Method;
use serde_json::{Value, json};

use super::{ADMIN, API, Attachment, Office, change, confirm, expire, preview, segment};
use crate::ring_people::{enter_call, hang_up};

const YEAR: u64 = 365 * 24 * 3_600_000;

fn save(id: &str, class: &Value) -> Value {
    json!({ "save_class": { "class_id": id, "class": class } })
}

fn classify(room: &str, id: Option<&str>) -> Value {
    json!({ "classify_room": { "room_id": room, "class_id": id } })
}

async fn class_of(user: &User, room: &str) -> Value {
    user.get(&format!("{API}/rooms/{}/class", segment(room))).await.expect_ok()["class_id"].clone()
}

async fn shows(user: &User, room: &str, text: &str) -> bool {
    user.messages(room).await.iter().any(|event| event["content"]["body"] == text)
}

#[tokio::test]
async fn a_class_keeps_messages_until_two_people_lower_it() {
    let mut office = Office::open().await;
    let (anna, ben) = (office.server.register("anna").await, office.server.register("ben").await);
    let care =
        json!({ "name": "Patient care", "lifetime_ms": 10 * YEAR, "invitees": "local", "residency": ["ch"] });
    change(&anna, &save("care", &care)).await.expect_error(403, "M_FORBIDDEN");
    assert_eq!(change(&office.rita, &save("care", &care)).await.expect_ok()["proposal_id"], Value::Null);
    let create = "/_matrix/client/v3/createRoom";
    anna.post(create, json!({ "io.alphorn.class": "unknown" })).await.expect_error(400, "M_INVALID_PARAM");
    let with_outsider = json!({ "io.alphorn.class": "care", "invite": ["@eve:elsewhere.test"] });
    anna.post(create, with_outsider).await.expect_error(403, "M_FORBIDDEN");
    let room = anna.create_room(json!({ "io.alphorn.class": "care", "preset": "public_chat" })).await;
    ben.get(&format!("{API}/rooms/{}/class", segment(&room))).await.expect_error(404, "M_NOT_FOUND");
    ben.join(&room).await;
    assert_eq!(class_of(&ben, &room).await, "care");
    let retention =
        ben.get("/_matrix/client/unstable/org.matrix.msc1763/retention/configuration").await.expect_ok();
    assert_eq!(
        retention["policies"],
        json!({ &room: { "min_lifetime": 10 * YEAR, "max_lifetime": 10 * YEAR } })
    );
    assert_eq!(anna.state(&room, "io.alphorn.residency", "").await, json!({ "labels": ["ch"] }));
    for refused in [
        anna.post(&room_path(&room, "invite"), json!({ "user_id": "@eve:elsewhere.test" })).await,
        anna.put(&room_path(&room, "state/io.alphorn.residency/"), json!({ "labels": [] })).await,
        office.purge(&room).await,
    ] {
        assert_eq!(refused.expect_error(403, "M_FORBIDDEN")["io.alphorn.class"], "Patient care");
    }

    let (kept, regretted) =
        (Attachment::send(&anna, &room, "kept").await, Attachment::send(&anna, &room, "regretted").await);
    anna.redact(&room, &regretted.event).await;
    expire(&anna, &room).await;
    // Retention examines rooms in the order of their creation.
    let later = anna.create_room(json!({})).await;
    anna.send_text(&later, "without a class").await;
    expire(&anna, &later).await;
    office
        .wait_for("retention has run", |office| {
            !office.log().contains("without a class") && !office.listed().contains(&regretted.media)
        })
        .await;
    assert!(shows(&ben, &room, "kept").await && office.stored_files().contains(&regretted.media));
    assert_eq!(kept.download(&ben).await.bytes, "kept");

    let successor = anna.post(&room_path(&room, "upgrade"), json!({ "new_version": "11" })).await.expect_ok();
    let successor = successor["replacement_room"].as_str().unwrap();
    assert_eq!(class_of(&anna, successor).await, "care");
    change(&ben, &classify(&room, None)).await.expect_error(403, "M_FORBIDDEN");
    let proposal = change(&anna, &classify(&room, None)).await.expect_ok();
    confirm(&anna, &proposal).await.expect_error(403, "M_FORBIDDEN");
    assert_eq!(class_of(&anna, &room).await, "care");
    confirm(&office.rita, &proposal).await.expect_ok();
    assert_eq!(class_of(&anna, &room).await, Value::Null);
    assert!(!shows(&ben, &room, "kept").await);
    let by_command =
        office.server.run(&["class", "save", "care", "--name", "Care", "--days", "1", "--residency", "ch"]);
    assert!(String::from_utf8_lossy(&by_command.stderr).contains("two people"));
    office.check_store().await;
}

#[tokio::test]
async fn a_direct_room_gets_the_strictest_default_of_its_members() {
    let office = Office::open().await;
    office.run(&["class", "save", "desk", "--name", "Trading", "--days", "2557", "--department", "Trading"]);
    office.run(&["class", "save", "daily", "--name", "Everyday", "--days", "90", "--department", "Kitchen"]);
    for (user, department) in [(&office.rita, "Kitchen"), (&office.remo, "trading")] {
        let path = format!("/_matrix/client/v3/profile/{}/io.alphorn.department", segment(&user.user_id));
        user.put(&path, json!({ "io.alphorn.department": department })).await.expect_ok();
    }
    for (invited, is_direct, class) in [
        (&office.remo, true, json!("desk")),
        (&office.root, true, json!("daily")),
        (&office.remo, false, Value::Null),
    ] {
        let room =
            office.rita.create_room(json!({ "is_direct": is_direct, "invite": [invited.user_id] })).await;
        assert_eq!(class_of(&office.rita, &room).await, class);
    }
}

#[tokio::test]
async fn a_shorter_lifetime_is_previewed_and_hides_without_destroying() {
    let office = Office::open().await;
    let (long, short) =
        (json!({ "name": "Notes", "lifetime_ms": YEAR }), json!({ "name": "Notes", "lifetime_ms": 1_000 }));
    change(&office.rita, &save("notes", &long)).await.expect_ok();
    let anna = office.server.register("anna").await;
    let mut rooms = Vec::new();
    for count in [2, 1, 0] {
        let room = anna.create_room(json!({ "io.alphorn.class": "notes" })).await;
        for _ in 0..count {
            anna.send_text(&room, "a note").await;
        }
        rooms.push(room);
    }
    // The messages must be older than the new lifetime.
    office.server.advance(Duration::from_millis(1_100)).await;
    let expected =
        json!({ "messages": 3, "rooms": 2, "files": 0, "is_partial": false, "needs_second_person": true });
    assert_eq!(preview(&office.rita, &save("notes", &short)).await, expected);
    let proposal = change(&office.rita, &save("notes", &short)).await.expect_ok();
    assert!(shows(&anna, &rooms[0], "a note").await);
    confirm(&office.remo, &proposal).await.expect_ok();
    assert!(!shows(&anna, &rooms[0], "a note").await);
    // Each round begins with the classes, so one has examined them when the second message is gone.
    let other = anna.create_room(json!({})).await;
    expire(&anna, &other).await;
    for _ in 0..2 {
        anna.send_text(&other, "without a class").await;
        office.wait_for("retention has run", |office| !office.log().contains("without a class")).await;
    }
    assert_eq!(change(&office.rita, &save("notes", &long)).await.expect_ok()["proposal_id"], Value::Null);
    assert!(shows(&anna, &rooms[0], "a note").await);
}

#[tokio::test]
async fn the_disposal_stops_after_a_twentieth_of_all_messages_and_asks() {
    let office = Office::open().await;
    change(&office.rita, &save("brief", &json!({ "name": "Brief", "lifetime_ms": 1_000 }))).await.expect_ok();
    let anna = office.server.register("anna").await;
    let room = anna.create_room(json!({ "io.alphorn.class": "brief" })).await;
    for _ in 0..200 {
        anna.send_text(&room, "one of many").await;
    }
    office.wait_for("the first messages are destroyed", |office| !office.log().contains("one of many")).await;
    anna.send_text(&room, "one too many").await;
    office.wait_for("the disposal has stopped", |office| office.log().contains("disposal_stopped")).await;
    assert_eq!(office.run(&["class", "disposal"]), json!({ "destroyed": 200, "stopped_of": 201 }));
    assert!(office.log().contains("one too many") && !shows(&anna, &room, "one too many").await);
    let resume = format!("{API}/disposal/resume");
    anna.post(&resume, json!({})).await.expect_error(403, "M_FORBIDDEN");
    office.rita.post(&resume, json!({})).await.expect_ok();
    office.wait_for("the disposal has continued", |office| !office.log().contains("one too many")).await;
}

#[tokio::test]
async fn one_records_manager_cannot_end_messages_that_had_no_lifetime() {
    let office = Office::open().await;
    let anna = office.server.register("anna").await;
    let brief = json!({ "name": "Brief", "lifetime_ms": 1_000 });
    change(&office.rita, &save("brief", &brief)).await.expect_ok();
    change(&office.rita, &save("notes", &json!({ "name": "Notes" }))).await.expect_ok();
    let room = anna.create_room(json!({ "io.alphorn.class": "notes" })).await;
    let limited = json!({ "name": "Notes", "lifetime_ms": YEAR });
    for request in [save("notes", &limited), classify(&room, Some("brief"))] {
        assert!(change(&office.rita, &request).await.expect_ok()["proposal_id"].is_string(), "{request}");
    }
    assert_eq!(class_of(&anna, &room).await, "notes");
}

#[tokio::test]
async fn hidden_files_cannot_fill_the_disk() {
    let limits = "[limits]\nmax_media_bytes_per_user = 1000";
    let mut office = Office::with(limits).await;
    change(&office.rita, &save("care", &json!({ "name": "Care", "lifetime_ms": YEAR }))).await.expect_ok();
    let anna = office.server.register("anna").await;
    let room = anna.create_room(json!({ "io.alphorn.class": "care" })).await;
    for letter in ["a", "b"] {
        let file = Attachment::send(&anna, &room, &letter.repeat(900)).await;
        office.root.delete(&format!("{ADMIN}/media/{}", file.media)).await.expect_ok();
    }
    let refused = anna.raw(Method::POST, "/_matrix/media/v3/upload", &[], "c".repeat(900).into()).await;
    assert_eq!(refused.json()["errcode"], "M_RESOURCE_LIMIT_EXCEEDED");
    office.check_store().await;
}

#[tokio::test]
async fn other_servers_receive_nothing_after_a_class_has_become_local() {
    let sites = Sites::start(2).await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    command(&sites[0], &["class", "save", "care", "--name", "Care"]).await;
    let ward = anna.create_room(json!({ "io.alphorn.class": "care", "invite": [ben.user_id] })).await;
    let canteen = anna.create_room(json!({ "invite": [ben.user_id] })).await;
    ben.join(&ward).await;
    ben.join(&canteen).await;
    anna.send_text(&ward, "before").await;
    until("the first message arrives", async || shows(&ben, &ward, "before").await).await;

    command(&sites[0], &["class", "save", "care", "--name", "Care", "--local"]).await;
    anna.send_text(&ward, "after").await;
    // Events leave in the order of the log, and the second of these needs a later transaction.
    for text in ["soup", "cake"] {
        anna.send_text(&canteen, text).await;
        until("a later message arrives", async || shows(&ben, &canteen, text).await).await;
    }
    assert!(!shows(&ben, &ward, "after").await);
}

#[tokio::test]
async fn a_class_ends_and_forbids_calls_until_two_people_allow_them() {
    let office = Office::with("[calls]\nlisten = \"127.0.0.1:0\"\n").await;
    let anna = office.server.register("anna").await;
    let open = save("desk", &json!({ "name": "Desk" }));
    change(&office.rita, &open).await.expect_ok();
    let room = anna.create_room(json!({ "io.alphorn.class": "desk" })).await;
    enter_call(&anna, &room).await;
    let token = request_token(&anna, &room).await;
    let caller = Caller::join(office.server.address(), &token, Role::Speaker, |_| {}).await;

    command(&office.server, &["class", "save", "desk", "--name", "Desk", "--forbid-calls"]).await;
    until("the call ends", async || caller.has_ended()).await;
    hang_up(&anna, &room).await;

    // A script that does not know the field only proposes to allow calls.
    let proposal = change(&office.rita, &open).await.expect_ok();
    let request = json!({ "room_id": room, "slot_id": "m.call#ROOM", "member_id": "x" });
    let refused = anna.post("/_matrix/client/v1/rtc/livekit/get_token", request).await;
    assert_eq!(refused.expect_error(403, "M_FORBIDDEN")["io.alphorn.class"], "Desk");
    for path in [
        "state/org.matrix.msc3401.call.member/x",
        "send/org.matrix.msc4143.rtc.member/1",
        "send/m.call.invite/2",
    ] {
        let refused = anna.put(&room_path(&room, path), json!({ "application": "m.call" })).await;
        assert_eq!(refused.expect_error(403, "M_FORBIDDEN")["io.alphorn.class"], "Desk");
    }

    confirm(&office.remo, &proposal).await.expect_ok();
    enter_call(&anna, &room).await;
}
