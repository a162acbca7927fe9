//! No request can stop the server for other users.

use std::time::Duration;

use alphorn_tests::endpoints::{self, Settings};
use alphorn_tests::gateway::Gateway;
use alphorn_tests::stored_log::JSON;
use alphorn_tests::user::room_path;
use alphorn_tests::{Response, Server, User, segment};
use bytes::Bytes;
use http::Method;
use serde_json::{Value, json};

/// Returns JSON that parsers refuse, or that changes when it is serialised again.
fn invalid_json() -> [String; 5] {
    let nested = |levels: usize| format!(r#"{{"a":{}1{}}}"#, "[".repeat(levels), "]".repeat(levels));
    [
        nested(125),
        nested(5_000),
        r#"{"a":"\ud800"}"#.to_owned(),
        r#"{"a":1e999}"#.to_owned(),
        format!(r#"{{"a":{{"$serde_json::private::RawValue":{}}}}}"#, Value::String(nested(120))),
    ]
}

async fn send(user: &User, method: Method, path: &str, body: String) -> Response {
    user.raw(method, path, &[("content-type", "application/json")], Bytes::from(body)).await
}

#[tokio::test]
async fn json_that_cannot_be_serialised_again_is_refused_by_all_endpoints() {
    let server = Server::start().await;
    let (alice, mallory) = (server.register("alice").await, server.register("mallory").await);
    let room = alice.create_room(json!({"preset": "public_chat"})).await;
    mallory.join(&room).await;
    let own = format!("/_matrix/client/v3/user/{}", segment(&mallory.user_id));
    let id = &mallory.user_id;
    for (number, invalid) in invalid_json().into_iter().enumerate() {
        let requests = [
            (Method::PUT, room_path(&room, &format!("send/m.room.message/{number}")), invalid.clone()),
            (Method::PUT, room_path(&room, "state/org.example/x"), invalid.clone()),
            (
                Method::PUT,
                format!("/_matrix/client/v3/sendToDevice/org.example/{number}"),
                format!(r#"{{"messages":{{"{}":{{"*":{invalid}}}}}}}"#, alice.user_id),
            ),
            (Method::PUT, format!("{own}/account_data/org.example"), invalid.clone()),
            (
                Method::PUT,
                format!("/_matrix/client/v3/profile/{id}/org.example"),
                format!(r#"{{"org.example":{invalid}}}"#),
            ),
            (Method::POST, format!("{own}/filter"), invalid.clone()),
            (
                Method::POST,
                "/_matrix/client/v3/createRoom".to_owned(),
                format!(r#"{{"creation_content":{invalid}}}"#),
            ),
            (
                Method::POST,
                "/_matrix/client/v3/keys/upload".to_owned(),
                format!(r#"{{"one_time_keys":{{"signed_curve25519:A":{invalid}}}}}"#),
            ),
        ];
        for (method, path, body) in requests {
            send(&mallory, method, &path, body).await.expect_error(400, "M_BAD_JSON");
        }
        if invalid.len() < 3_000 {
            let path = format!("/_matrix/client/v3/sync?filter={}", segment(&invalid));
            mallory.get(&path).await.expect_error(400, "M_BAD_JSON");
        }
    }
    assert_eq!(alice.sync(None).await["to_device"], Value::Null);
}

#[tokio::test]
async fn deeply_nested_content_remains_readable_in_every_response() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    let root = alice.send_text(&room, "root").await;
    let deep = format!("{}1{}", "[".repeat(84), "]".repeat(84));
    let reply = format!(
        r#"{{"msgtype":"m.text","body":"x","a":{deep},"m.relates_to":{{"rel_type":"m.thread","event_id":"{root}"}}}}"#
    );
    let path = room_path(&room, "send/m.room.message/deep");
    let reply = send(&alice, Method::PUT, &path, reply).await.expect_ok()["event_id"].clone();
    let edit = format!(
        r#"{{"msgtype":"m.text","body":"y","m.new_content":{{"a":{}}},"m.relates_to":{{"rel_type":"m.replace","event_id":{reply}}}}}"#,
        deep.get(2..deep.len() - 2).unwrap()
    );
    let path = room_path(&room, "send/m.room.message/edit");
    send(&alice, Method::PUT, &path, edit).await.expect_ok();
    // Parsing a response fails beyond 127 levels, in this test as in clients.
    let sync = alice.sync(None).await;
    let events = sync["rooms"]["join"][&room]["timeline"]["events"].as_array().unwrap();
    let root = events.iter().find(|event| event["event_id"] == root.as_str()).unwrap();
    assert_eq!(root["unsigned"]["m.relations"]["m.thread"]["latest_event"]["event_id"], reply);
    let threads = format!("/_matrix/client/v1/rooms/{}/threads", segment(&room));
    assert_eq!(alice.get(&threads).await.expect_ok()["chunk"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn a_chain_of_redactions_does_not_nest_in_responses() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    let first = alice.send_text(&room, "x").await;
    let mut last = first.clone();
    for number in 0..70 {
        let path = room_path(&room, &format!("redact/{last}/{number}"));
        last = alice.put(&path, json!({})).await.expect_ok()["event_id"].as_str().unwrap().to_owned();
    }
    let event = alice.get(&room_path(&room, &format!("event/{first}"))).await.expect_ok();
    assert_eq!(event["unsigned"]["redacted_because"]["type"], "m.room.redaction");
    assert!(alice.sync(None).await["next_batch"].is_string());
}

/// Replaces strings in the log with JSON that earlier versions of the server may have accepted.
fn rewrite_log(server: &Server, changes: &[(&str, String)]) -> rusqlite::Result<()> {
    let database = rusqlite::Connection::open(server.data_dir().join("alphorn.db"))?;
    for (from, to) in changes {
        let changed = database.execute(
            &format!("UPDATE log SET body = CAST(replace({JSON}, ?1, ?2) AS BLOB) WHERE instr({JSON}, ?1)"),
            (format!("\"{from}\""), to),
        )?;
        assert_eq!(changed, 1, "{from}");
    }
    // Without this entry, the tables count as those of another version and are rebuilt.
    database.execute("DELETE FROM meta WHERE key = 'tables'", [])?;
    Ok(())
}

#[tokio::test]
async fn invalid_json_in_an_old_log_is_repaired() {
    let mut server = Server::start().await;
    if std::fs::read_to_string(server.config_file()).unwrap().contains("[cluster]") {
        return alphorn_tests::skip::only_for_single_servers();
    }
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({"preset": "public_chat"})).await;
    bob.join(&room).await;
    let message =
        alice.send(&room, "m.room.message", json!({"msgtype": "m.text", "body": "x", "a": "DEEP"})).await;
    for (number, placeholder) in ["SURROGATE", "NUMBER"].into_iter().enumerate() {
        let path = format!("/_matrix/client/v3/sendToDevice/org.example/{number}");
        bob.put(&path, json!({"messages": {&alice.user_id: {"*": {"a": placeholder}}}})).await.expect_ok();
    }
    server.stop().await;
    let deep = format!("{}1{}", "[".repeat(125), "]".repeat(125));
    let changes = [("DEEP", deep), ("SURROGATE", r#""\ud800""#.to_owned()), ("NUMBER", "1e999".to_owned())];
    rewrite_log(&server, &changes).unwrap();
    server.start_again().await;
    let sync = alice.sync(None).await;
    assert_eq!(sync["to_device"]["events"][0]["content"], json!({"a": "\u{fffd}"}));
    assert_eq!(sync["to_device"]["events"][1]["content"], json!({"a": null}));
    let seen = bob.get(&room_path(&room, &format!("event/{message}"))).await.expect_ok();
    assert_eq!(seen["content"]["body"], "x");
    bob.post(&room_path(&room, &format!("receipt/m.read/{message}")), json!({})).await.expect_ok();
    alice.put(&room_path(&room, &format!("redact/{message}/1")), json!({})).await.expect_ok();
    assert_eq!(bob.sync(None).await["rooms"]["join"][&room]["unread_notifications"]["notification_count"], 0);
    server.stop().await;
    let check = server.run(&["store", "check"]);
    assert!(check.status.success(), "{}", String::from_utf8_lossy(&check.stdout));
}

/// Waits until an event is pushed. Other pushes may only update the unread count.
async fn is_pushed(gateway: &mut Gateway, event: &str) -> bool {
    for _ in 0..4 {
        if gateway.next().await.unwrap()["event_id"] == event {
            return true;
        }
    }
    false
}

#[tokio::test]
async fn expensive_keywords_of_one_user_do_not_delay_pushes() {
    let server = Server::builder().config("[egress]\nallow_private_addresses = true\n").start().await;
    let mut gateway = Gateway::start().await.unwrap();
    let (alice, mallory) = (server.register("alice").await, server.register("mallory").await);
    let room = alice.create_room(json!({"preset": "public_chat"})).await;
    mallory.join(&room).await;
    alice.post("/_matrix/client/v3/pushers/set", gateway.pusher("phone")).await.expect_ok();
    mallory.post("/_matrix/client/v3/pushers/set", gateway.pusher("other")).await.expect_ok();
    let patterns = [
        format!("a{}b", "?".repeat(16_000)),
        format!("{}b", "a?".repeat(8_000)),
        format!("*{}b", "a".repeat(16_000)),
    ];
    for (number, pattern) in patterns.iter().enumerate() {
        let path = format!("/_matrix/client/v3/pushrules/global/content/r{number}");
        mallory.put(&path, json!({"actions": ["notify"], "pattern": pattern})).await.expect_ok();
    }
    let message = alice.send_text(&room, &"a".repeat(50_000)).await;
    assert!(is_pushed(&mut gateway, &message).await);
    mallory.sync(None).await;
    let message = mallory.send_text(&room, &"xalice ".repeat(8_000)).await;
    assert!(is_pushed(&mut gateway, &message).await);
}

#[tokio::test]
async fn every_endpoint_handles_valid_and_invalid_requests() {
    let settings = Settings { seed: 1, rounds: 8, time_max: Duration::from_secs(40) };
    let report = endpoints::run(settings).await;
    assert!(report.findings.is_empty(), "{}", report.findings.join("\n\n"));
    assert!(report.accepted > report.requests / 5, "{report:?}");
}
