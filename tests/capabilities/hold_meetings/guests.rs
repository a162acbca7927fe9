//! What guests can do and learn, and when their accounts end.

use std::collections::BTreeSet;
use std::time::Duration;

use alphorn_tests::user::room_path;
use alphorn_tests::{User, segment};
use serde_json::{Value, json};

use super::{Meeting, RULES, WHOAMI, change_settings, start, until_ended};
use crate::admin_api::{ADMIN, administrator};
use crate::upgrade_server::released_interfaces::{documented_routes, released};

/// The routes at which a guest's token opens anything, without `/_matrix/client`. Only some types of events can be sent.
const ALLOWED: &[&str] = &[
    "GET unstable/org.matrix.msc4143/rtc/transports",
    "GET v3/account/whoami",
    "GET v3/capabilities",
    "GET v3/room_keys/version",
    "GET v3/rooms/{room_id}/members",
    "GET v3/rooms/{room_id}/messages",
    "GET v3/sync",
    "POST v3/keys/claim",
    "POST v3/keys/query",
    "POST v3/keys/upload",
    "POST v3/logout",
    "POST v3/rooms/{room_id}/join",
    "POST v3/rooms/{room_id}/leave",
    "POST v3/user/{user}/openid/request_token",
    "PUT v3/rooms/{room_id}/redact/{event_id}/{txn_id}",
    "PUT v3/sendToDevice/{kind}/{transaction}",
];

/// Returns the status for a route about the guest's own room and account. A response that does not end counts as 200.
async fn status(guest: &User, token: Option<&str>, route: &str, room: &str) -> u16 {
    let (method, path) = route.split_once(' ').unwrap();
    let fill = |part: &str| match part {
        _ if part.starts_with("{room") => segment(room),
        _ if part.starts_with("{user") => segment(&guest.user_id),
        _ if part.starts_with('{') => "x".to_owned(),
        _ => part.to_owned(),
    };
    let path = path.split('/').map(fill).collect::<Vec<_>>().join("/");
    let client = guest.client().separate().with_response_timeout(Duration::from_secs(5));
    let response = client.json(method.parse().unwrap(), token, &path, &json!({})).await;
    response.map_or(200, |response| response.status.as_u16())
}

#[tokio::test]
async fn the_token_of_a_guest_opens_only_the_listed_routes() {
    let (server, host) = start("").await;
    let meeting = Meeting::create(&host, json!({})).await;
    let mut guest = meeting.guest(&server, &host, "Ada").await;
    let mut opened = BTreeSet::new();
    for route in released("route").union(&documented_routes()) {
        let with_token = status(&guest, Some(&guest.access_token), route, &meeting.room).await;
        if !matches!(with_token, 401 | 403) && with_token != status(&guest, None, route, &meeting.room).await
        {
            opened.insert(route.replace("/_matrix/client/", ""));
        }
        if route.contains("/logout") || route.ends_with("/leave") {
            guest = meeting.guest(&server, &host, "Ada").await;
        }
    }
    assert_eq!(Vec::from_iter(opened), ALLOWED);
}

#[tokio::test]
async fn a_guest_learns_nothing_of_the_organisation() {
    let (server, host) = start("").await;
    let (meeting, other) = (Meeting::create(&host, json!({})).await, Meeting::create(&host, json!({})).await);
    let sam = server.register("sam").await;
    for user in [&host, &sam] {
        let keys = json!({
            "user_id": user.user_id, "device_id": user.device_id, "algorithms": [], "keys": {}, "signatures": {},
        });
        user.post("/_matrix/client/v3/keys/upload", json!({ "device_keys": keys })).await.expect_ok();
    }
    let guest = meeting.knock(&server, " Ada\u{202e}\n<b>").await;
    let known = async || -> Vec<String> {
        let query = json!({ "device_keys": { &host.user_id: [], &sam.user_id: [] } });
        let found = guest.post("/_matrix/client/v3/keys/query", query).await.expect_ok();
        found["device_keys"].as_object().unwrap().keys().cloned().collect()
    };
    host.send_text(&meeting.room, "before the guest").await;
    assert_eq!(
        host.state(&meeting.room, "m.room.member", &guest.user_id).await["displayname"],
        "Ada <b> (guest)"
    );
    assert_eq!(known().await, Vec::<String>::new());
    meeting.try_call(&guest).await.expect_error(401, "M_UNAUTHORIZED");
    guest.post(&room_path(&meeting.room, "join"), json!({})).await.expect_error(403, "M_FORBIDDEN");

    meeting.admit(&host, &guest).await;
    meeting.try_call(&guest).await.expect_ok();
    assert_eq!(known().await, [host.user_id.as_str()]);
    host.invite(&other.room, &guest.user_id).await;
    guest
        .post(&room_path(&other.room, "join"), json!({}))
        .await
        .expect_error(403, "M_GUEST_ACCESS_FORBIDDEN");
    other.try_call(&guest).await.expect_error(401, "M_UNAUTHORIZED");
    let messages = json!({ "messages": { &sam.user_id: { "*": { "body": "spam" } } } });
    guest.put("/_matrix/client/v3/sendToDevice/x/1", messages).await.expect_ok();
    assert!(!sam.sync(None).await.to_string().contains("spam"));
    let seen =
        guest.sync(None).await.to_string() + &Value::from(guest.messages(&meeting.room).await).to_string();
    assert!(!seen.contains("before the guest") && !seen.contains("@sam:"), "{seen}");

    let search = json!({ "search_term": "Ada" });
    assert_eq!(
        sam.post("/_matrix/client/v3/user_directory/search", search).await.expect_ok()["results"],
        json!([])
    );
    let people = administrator(&server).await.get(&format!("{ADMIN}/people")).await.expect_ok().to_string();
    assert!(people.contains("@sam:") && !people.contains("_guest_"), "{people}");
}

#[tokio::test]
async fn the_account_of_a_guest_ends_with_the_visit() {
    let (server, host) = start("").await;
    let meeting = Meeting::create(&host, json!({})).await;
    let staying = meeting.guest(&server, &host, "Staying").await;
    let (removed, denied) = (meeting.guest(&server, &host, "Ada").await, meeting.knock(&server, "Bo").await);
    for (action, guest) in [("ban", &removed), ("kick", &denied)] {
        host.post(&room_path(&meeting.room, action), json!({ "user_id": guest.user_id })).await.expect_ok();
        until_ended(guest).await;
    }
    staying.get(WHOAMI).await.expect_ok();
    staying.put(&room_path(&meeting.room, &format!("state/{RULES}/")), json!({})).await.expect_status(403);
    host.send_state(&meeting.room, RULES, "", json!({ "ended": true })).await;
    until_ended(&staying).await;

    let (late, root) = (meeting.guest(&server, &host, "Late").await, administrator(&server).await);
    change_settings(&root, json!({ "meeting_guests": false })).await;
    until_ended(&late).await;
    assert_eq!(meeting.door(&server).await, "no_guests");
    meeting.try_knock(&server, "Cy").await.expect_error(403, "M_FORBIDDEN");
}

#[tokio::test]
async fn a_flood_of_guests_fills_only_its_own_waiting_room() {
    let (server, host) = start("").await;
    let (flooded, other) = (Meeting::create(&host, json!({})).await, Meeting::create(&host, json!({})).await);
    for name in ["", " . ", &"x".repeat(61)] {
        flooded.try_knock(&server, name).await.expect_error(400, "M_INVALID_PARAM");
    }
    for _ in 0..100 {
        flooded.knock(&server, "Bot").await;
    }
    flooded.try_knock(&server, "Bot").await.expect_error(403, "M_FORBIDDEN");
    assert_eq!(flooded.door(&server).await, "full");
    other.guest(&server, &host, "Ada").await;
}
