//! Phones ring through the ntfy app, with nothing but this server.

mod browsers;

use std::time::Duration;

use alphorn_tests::alerts::{nurse, officer, plan, raise, until, wait_for_chat};
use alphorn_tests::gateway::Gateway;
use alphorn_tests::phone::{Phone, notification, poll, pusher, set_pusher};
use alphorn_tests::user::room_path;
use alphorn_tests::{Response, Server, User};
use http::Method;
use serde_json::{Value, json};

const TOPIC: &str = "upAbCdEfGh1234";
const OTHER_TOPIC: &str = "upOtherApp5678";
const PUSH: &str = "/_alphorn/v1/push";
const FAR_FUTURE_MS: u64 = 4_000_000_000_000;

/// The room needs no invite, which a follower that is behind would send to a pusher that was set later.
async fn room_of(alice: &User, bob: &User) -> String {
    let room = alice.create_room(json!({"preset": "public_chat"})).await;
    bob.join(&room).await;
    room
}

async fn chat(server: &Server) -> (User, User, String) {
    let (alice, bob) = tokio::join!(server.register("alice"), server.register("bob"));
    let room = room_of(&alice, &bob).await;
    (alice, bob, room)
}

async fn publish(server: &Server, path: &str, body: &[u8]) -> Response {
    server.client().send(Method::POST, path, None, &[], body.to_vec().into()).await.unwrap()
}

async fn set_quiet_hours(user: &User, hours: Value) {
    let path = format!("/_matrix/client/v3/user/{}/account_data/io.alphorn.quiet_hours", user.user_id);
    user.put(&path, hours).await.expect_ok();
}

async fn mute(user: &User, room: &str) {
    let rule =
        json!({"actions": [], "conditions": [{"kind": "event_match", "key": "room_id", "pattern": room}]});
    user.put(&format!("/_matrix/client/v3/pushrules/global/override/{room}"), rule).await.expect_ok();
}

#[tokio::test]
async fn a_phone_rings_without_any_request_to_a_gateway() {
    let server = Server::builder().config("[egress]\nallow_private_addresses = true\n").start().await;
    let mut gateway = Gateway::start().await.unwrap();
    let (alice, bob, room) = chat(&server).await;
    assert_eq!(
        server.get("/_matrix/push/v1/notify").await.expect_ok(),
        json!({"unifiedpush": {"gateway": "matrix"}})
    );
    assert_eq!(
        server.get(&format!("/{TOPIC}?up=1")).await.expect_ok(),
        json!({"unifiedpush": {"version": 1}})
    );
    assert_eq!(server.get(&format!("/{TOPIC}/auth")).await.expect_ok(), json!({"success": true}));
    // The app connects before the pusher exists, and has further topics.
    let mut phone =
        Phone::subscribe(server.address(), &format!("typed-by-hand,{TOPIC}"), "none").await.unwrap();
    let mut definition = pusher(server.address(), TOPIC);
    definition["data"] = gateway.pusher("")["data"].clone();
    bob.post("/_matrix/client/v3/pushers/set", definition.clone()).await.expect_ok();
    assert_eq!(bob.get("/_matrix/client/v3/pushers").await.expect_ok()["pushers"], json!([definition]));

    let event = alice.send_text(&room, "confidential").await;
    let message = phone.next().await;
    assert_eq!((&message["event"], &message["topic"]), (&json!("message"), &json!(TOPIC)));
    assert_eq!(message["id"].as_str().unwrap().len(), 12);
    let rung = notification(&message);
    assert_eq!((&rung["event_id"], &rung["room_id"]), (&json!(event), &json!(room)));
    assert_eq!((&rung["counts"], &rung["prio"]), (&json!({"unread": 1}), &json!("high")));
    assert!(!message.to_string().contains("confidential") && !message.to_string().contains("alice"));

    // The app wakes up and asks for the message, which confirms the ring.
    let device = async || bob.get(&format!("{PUSH}/devices")).await.expect_ok()["devices"][0].clone();
    until("a confirmation", async || device().await["confirmed_at"].is_u64()).await;
    assert_eq!((&device().await["way"], &device().await["connected"]), (&json!("ntfy"), &json!(true)));
    bob.post(&room_path(&room, &format!("receipt/m.read/{event}")), json!({})).await.expect_ok();
    assert_eq!(notification(&phone.next().await)["counts"], json!({"unread": 0}));
    gateway.expect_nothing().await;

    bob.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();
    alice.send_text(&room, "after signing out").await;
    phone.expect_nothing().await;
}

#[tokio::test]
async fn after_a_gap_a_phone_receives_the_newest_unread_message_of_each_room_once() {
    let mut server = Server::start().await;
    let (alice, bob, first) = chat(&server).await;
    let (second, read) = (room_of(&alice, &bob).await, room_of(&alice, &bob).await);
    alice.send_text(&room_of(&alice, &bob).await, "before the pusher").await;
    set_pusher(&bob, TOPIC).await;
    alice.send_text(&first, "older").await;
    let newest = [alice.send_text(&second, "a").await, alice.send_text(&first, "b").await];
    let seen = alice.send_text(&read, "read elsewhere").await;
    bob.post(&room_path(&read, &format!("receipt/m.read/{seen}")), json!({})).await.expect_ok();
    let invitation = alice.create_room(json!({"invite": [bob.user_id]})).await;

    let missed = poll(&server, TOPIC, "all").await;
    let events: Vec<_> = missed.iter().map(|message| notification(message)["event_id"].clone()).collect();
    assert_eq!((events.len(), &events[..2]), (3, &newest.map(Value::from)[..]));
    assert_eq!(notification(&missed[2])["room_id"], invitation);
    assert_eq!(poll(&server, OTHER_TOPIC, "all").await, [] as [Value; 0]);

    // The server stops although a phone is connected, and the ids survive it.
    let _connected = Phone::subscribe(server.address(), TOPIC, "none").await.unwrap();
    server.stop().await;
    server.start_again().await;
    let mut phone =
        Phone::subscribe(server.address(), TOPIC, missed[0]["id"].as_str().unwrap()).await.unwrap();
    assert_eq!([phone.next().await, phone.next().await], missed[1..]);
    let live = alice.send_text(&second, "live").await;
    let message = phone.next().await;
    assert_eq!(notification(&message)["event_id"], live);
    assert_eq!(poll(&server, TOPIC, message["id"].as_str().unwrap()).await, [] as [Value; 0]);
}

#[tokio::test]
async fn quiet_hours_silence_all_pushers_except_for_priority_messages() {
    let server = Server::builder().config("[egress]\nallow_private_addresses = true\n").start().await;
    let mut gateway = Gateway::start().await.unwrap();
    let (alice, bob, room) = chat(&server).await;
    let carol = server.register("carol").await;
    alice.invite(&room, &carol.user_id).await;
    carol.join(&room).await;
    let mut definition = gateway.pusher("iphone");
    definition["org.matrix.msc4076.disable_badge_count"] = true.into();
    bob.post("/_matrix/client/v3/pushers/set", definition).await.expect_ok();
    set_pusher(&bob, TOPIC).await;
    let mut phone = Phone::subscribe(server.address(), TOPIC, "none").await.unwrap();
    // These hours contain the present time in a zone 12 hours ahead of UTC, and not in UTC.
    let hour = alice.messages(&room).await[0]["origin_server_ts"].as_u64().unwrap() / 3_600_000;
    let hours = |zone: &str| {
        let time = |offset: u64| format!("{:02}:00", (hour + offset) % 24);
        json!({"on": true, "from": time(11), "to": time(14), "zone": zone})
    };
    let marked =
        json!({"algorithm": "m.megolm.v1.aes-sha2", "ciphertext": "x", "io.alphorn.priority": "urgent"});
    let mut expect_next = async |event: String| {
        assert_eq!(notification(&phone.next().await)["event_id"], event);
        let pushed = gateway.next().await.unwrap();
        assert_eq!((&pushed["event_id"], &pushed["counts"]), (&json!(event), &Value::Null));
    };

    set_quiet_hours(&bob, hours("UTC")).await;
    expect_next(alice.send_text(&room, "by day").await).await;
    set_quiet_hours(&bob, hours("Etc/GMT-12")).await;
    alice.send_text(&room, "by night").await;
    // Carol may not notify the whole room.
    carol.send(&room, "m.room.encrypted", marked.clone()).await;
    expect_next(alice.send(&room, "m.room.encrypted", marked.clone()).await).await;
    set_quiet_hours(&bob, json!({"until": (hour + 2) * 3_600_000})).await;
    alice.send_text(&room, "during a pause").await;
    let everybody = json!({"msgtype": "m.text", "body": "@room", "m.mentions": {"room": true}});
    expect_next(alice.send(&room, "m.room.message", everybody).await).await;
    mute(&bob, &room).await;
    assert_eq!(notification(&phone.next().await)["counts"], json!({"unread": 0}));
    alice.send(&room, "m.room.encrypted", marked).await;
    tokio::join!(phone.expect_nothing(), gateway.expect_nothing());
}

async fn mute_until(user: &User, room: &str, until: u64) {
    let path = format!("/_matrix/client/v3/user/{}/rooms/{room}/account_data/io.alphorn.mute", user.user_id);
    user.put(&path, json!({"until": until})).await.expect_ok();
}

#[tokio::test]
async fn a_timed_mute_silences_one_room_until_its_end() {
    let server = Server::start().await;
    let (alice, bob, room) = chat(&server).await;
    let other = room_of(&alice, &bob).await;
    let rules = bob.get("/_matrix/client/v3/pushrules/").await.expect_ok();
    set_pusher(&bob, TOPIC).await;
    let mut phone = Phone::subscribe(server.address(), TOPIC, "none").await.unwrap();

    mute_until(&bob, &room, FAR_FUTURE_MS).await;
    alice.send_text(&room, "muted").await;
    let everybody = json!({"msgtype": "m.text", "body": "@room", "m.mentions": {"room": true}});
    alice.send(&room, "m.room.message", everybody).await;
    let elsewhere = alice.send_text(&other, "elsewhere").await;
    assert_eq!(notification(&phone.next().await)["event_id"], elsewhere);

    // The end is moved to a time between the muted messages and the next one.
    tokio::time::sleep(Duration::from_millis(2)).await;
    let marker = alice.send(&other, "org.example.marker", json!({})).await;
    let marker = alice.get(&room_path(&other, &format!("event/{marker}"))).await.expect_ok();
    mute_until(&bob, &room, marker["origin_server_ts"].as_u64().unwrap()).await;
    let afterwards = alice.send_text(&room, "afterwards").await;
    assert_eq!(notification(&phone.next().await)["event_id"], afterwards);

    // A phone that was offline is not told of the muted messages either.
    let missed = poll(&server, TOPIC, "all").await;
    let missed: Vec<_> = missed.iter().map(|message| notification(message)["event_id"].clone()).collect();
    assert_eq!(missed, [elsewhere, afterwards]);
    assert_eq!(bob.get("/_matrix/client/v3/pushrules/").await.expect_ok(), rules);
}

#[tokio::test]
async fn an_alert_rings_despite_all_settings_and_is_answered_with_a_button() {
    let server = Server::start().await;
    let (officer, anna) = tokio::join!(officer(&server), nurse(&server, 0));
    let created = anna.post(&format!("{PUSH}/alert-topic"), json!({})).await.expect_ok();
    let topic = created["topic"].as_str().unwrap();
    assert_eq!(created["link"], format!("ntfy://{}/{topic}?secure=false", server.address()));
    publish(&server, &format!("/{topic}"), b"forged").await.expect_error(404, "M_UNRECOGNIZED");
    set_pusher(&anna, TOPIC).await;
    set_quiet_hours(&anna, json!({"until": FAR_FUTURE_MS})).await;
    let master = "/_matrix/client/v3/pushrules/global/override/.m.rule.master/enabled";
    anna.put(master, json!({"enabled": true})).await.expect_ok();
    let mut app = Phone::subscribe(server.address(), TOPIC, "none").await.unwrap();
    let mut loud = Phone::subscribe(server.address(), topic, "none").await.unwrap();

    anna.post(&format!("{PUSH}/test"), json!({"language": "de"})).await.expect_ok();
    assert_eq!(loud.next().await["title"], "Test: Dieses Gerät klingelt");
    assert_eq!(notification(&app.next().await)["prio"], "high");

    let mut plan = plan("Code team");
    plan["steps"][0] = json!({"audience": plan["steps"][0]["audience"], "wait_seconds": 3_600});
    let alert = raise(&officer, plan).await;
    let message = loud.next().await;
    assert!(message["title"].as_str().unwrap().contains("Code team"));
    assert_eq!((&message["priority"], &message["actions"][1]["label"]), (&json!(5), &json!("Cannot come")));
    assert!(notification(&app.next().await)["event_id"].is_string());
    let is_repeated =
        async || poll(&server, topic, "all").await.iter().any(|missed| missed["id"] == message["id"]);
    assert!(is_repeated().await);

    // A service worker confirms it without an access token.
    let token = anna.post(&format!("{PUSH}/receipt-token"), json!({})).await.expect_ok()["token"].take();
    let confirm = async |token: &Value| {
        let body = json!({"token": token, "alert_id": alert.rsplit('/').next()});
        server.post(&format!("{PUSH}/confirm"), body).await
    };
    confirm(&json!("forged")).await.expect_error(404, "M_NOT_FOUND");
    confirm(&token).await.expect_ok();
    assert_eq!(officer.get(&alert).await.expect_ok()["totals"]["on_device"], 1);

    let button = |index: usize| {
        let url = message["actions"][index]["url"].as_str().unwrap();
        url.strip_prefix(&format!("http://{}", server.address())).unwrap().to_owned()
    };
    publish(&server, &button(1), b"").await.expect_ok();
    let inbox = anna.get("/_alphorn/v1/alerts/inbox").await.expect_ok();
    assert_eq!(inbox["entries"][0]["answer"]["choice"], 2, "{alert}");
    assert!(!is_repeated().await, "an answered alert must not ring again");
    // A reset of the password signs everything out.
    assert!(
        server
            .run_async(&["user", "passwd", "nurse0", "--generate", "--log-out", "--accept-history-loss"])
            .await
            .status
            .success()
    );
    publish(&server, &button(0), b"").await.expect_error(404, "M_NOT_FOUND");
    confirm(&token).await.expect_error(404, "M_NOT_FOUND");
}

#[tokio::test]
async fn signing_out_a_lost_phone_ends_the_link_for_loud_alerts() {
    let server = Server::start().await;
    let anna = server.register("anna").await;
    let (ward, lost) = (server.login("anna").await, server.login("anna").await);
    let created = ward.post(&format!("{PUSH}/alert-topic"), json!({})).await.expect_ok();
    let topic = created["topic"].as_str().unwrap();
    let mut loud = Phone::subscribe(server.address(), topic, "none").await.unwrap();
    ward.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();
    anna.post(&format!("{PUSH}/test"), json!({"language": "de"})).await.expect_ok();
    assert_eq!(loud.next().await["title"], "Test: Dieses Gerät klingelt");
    assert_eq!(poll(&server, topic, "all").await.len(), 1);

    let auth =
        json!({"type": "m.login.password", "user": "anna", "password": alphorn_tests::server::PASSWORD});
    let request = json!({"devices": [lost.device_id], "auth": auth});
    anna.post("/_matrix/client/v3/delete_devices", request).await.expect_ok();
    assert!(poll(&server, topic, "all").await.is_empty());
    assert!(loud.next().await["message"].as_str().unwrap().contains("has ended"));
}

#[tokio::test]
async fn after_a_gap_urgent_messages_do_not_displace_an_alert() {
    let server = Server::start().await;
    let (officer, anna) = tokio::join!(officer(&server), nurse(&server, 0));
    set_pusher(&anna, TOPIC).await;
    raise(&officer, plan("Code team")).await;
    let (alert_room, _) = wait_for_chat(&anna, "Code team").await;
    let urgent = json!({"msgtype": "m.text", "body": "Come", "io.alphorn.priority": "urgent"});
    for _ in 0..20 {
        officer.send(&room_of(&officer, &anna).await, "m.room.message", urgent.clone()).await;
    }
    let missed = poll(&server, TOPIC, "all").await;
    assert_eq!(missed.len(), 20);
    assert!(missed.iter().any(|message| notification(message)["room_id"] == alert_room));
}

#[tokio::test]
async fn the_pushers_of_an_account_and_of_a_topic_are_limited() {
    let server = Server::start().await;
    let bob = server.register("bob").await;
    let set = async |topic: usize, app: usize, padding: usize| {
        let mut definition = pusher(server.address(), &format!("up{topic:012}"));
        definition["app_id"] = format!("app{app}").into();
        definition["data"]["padding"] = "x".repeat(padding).into();
        bob.post("/_matrix/client/v3/pushers/set", definition).await
    };
    set(0, 0, 2_048).await.expect_error(413, "M_TOO_LARGE");
    for index in 0..20 {
        set(index / 8, index, 0).await.expect_ok();
        if index == 7 {
            set(0, 8, 0).await.expect_error(403, "M_RESOURCE_LIMIT_EXCEEDED");
        }
    }
    set(3, 0, 0).await.expect_error(403, "M_RESOURCE_LIMIT_EXCEEDED");
    set(0, 0, 1).await.expect_ok();
}

#[tokio::test]
async fn messages_of_other_apps_are_passed_on_within_limits() {
    let server = Server::builder().config("[limits]\nrate_limits = true\n").start().await;
    let path = format!("/{OTHER_TOPIC}?up=1");
    let first = publish(&server, &path, &[0xff, 0]).await.expect_ok();
    let mut phone = Phone::subscribe(server.address(), OTHER_TOPIC, "none").await.unwrap();
    let waiting = phone.next().await;
    assert_eq!(
        [&waiting["id"], &waiting["message"], &waiting["encoding"]],
        [&first["id"], &json!("/wA="), &json!("base64")]
    );

    // The test button of Element X.
    let pushkey = format!("http://{}{path}", server.address());
    let test = json!({"notification": {"event_id": "$test", "devices": [{"pushkey": pushkey}, {"pushkey": "other"}]}});
    assert_eq!(
        server.post("/_matrix/push/v1/notify", test).await.expect_ok(),
        json!({"rejected": ["other"]})
    );
    let message = phone.next().await;
    assert_eq!(notification(&message)["event_id"], "$test");
    assert_eq!(poll(&server, OTHER_TOPIC, first["id"].as_str().unwrap()).await, [message]);

    publish(&server, &path, &[0; 4_097]).await.expect_error(413, "M_TOO_LARGE");
    let mut accepted = 0;
    while publish(&server, &path, b"flood").await.status == 200 {
        accepted += 1;
        assert!(accepted < 150, "a topic must have a limit");
    }
    publish(&server, &format!("/{TOPIC}"), b"another topic").await.expect_ok();
    server.get("/a%20b/json").await.expect_error(404, "M_UNRECOGNIZED");
}

#[tokio::test]
async fn administrators_can_forbid_other_apps_and_see_who_cannot_be_reached() {
    let server = Server::builder().config("[push]\nother_apps = false\nmax_connections = 3\n").start().await;
    let (alice, bob, room) = chat(&server).await;
    let (carol, dora) = tokio::join!(server.register("carol"), server.register("dora"));
    set_pusher(&bob, TOPIC).await;
    set_pusher(&carol, "upCarolsPhone1").await;
    let elsewhere = pusher("192.0.2.1:80".parse().unwrap(), "upDorasPhone12");
    dora.post("/_matrix/client/v3/pushers/set", elsewhere).await.expect_ok();
    publish(&server, &format!("/{OTHER_TOPIC}"), b"private").await.expect_error(403, "M_FORBIDDEN");
    publish(&server, "/upCarolsPhone1", b"test").await.expect_ok();

    // Strangers displace each other, and not a phone.
    let mut phone = Phone::subscribe(server.address(), TOPIC, "none").await.unwrap();
    let mut strangers = Vec::new();
    for index in 0..5 {
        strangers.push(
            Phone::subscribe(server.address(), &format!("upGuessedTopi{index}"), "none").await.unwrap(),
        );
    }
    assert_eq!(strangers[0].receive().await, None);
    let event = alice.send_text(&room, "hello").await;
    assert_eq!(notification(&phone.next().await)["event_id"], event);

    alice.get(&format!("{PUSH}/unreachable")).await.expect_error(403, "M_FORBIDDEN");
    assert!(server.run_async(&["user", "admin", "alice"]).await.status.success());
    let list = alice.get(&format!("{PUSH}/unreachable")).await.expect_ok();
    let reasons: Vec<_> = list["entries"]
        .as_array()
        .unwrap()
        .iter()
        .map(|one| json!([one["user_id"], one["reason"], one["rings"]]))
        .collect();
    let expected =
        [(alice, "no_device", false), (carol, "disconnected", true), (dora, "needs_internet", true)];
    assert_eq!(reasons, expected.map(|(user, reason, rings)| json!([user.user_id, reason, rings])));
}
