//! Limits for shared resources: memory, connections, disk space and the inboxes of devices. Users who exceed
//! a limit receive an error, and others are not affected.

use std::net::SocketAddr;
use std::time::Duration;

use alphorn_tests::user::room_path;
use alphorn_tests::{Client, Server, User};
use http::Method;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};

use crate::admin_api::administrator;

const SETTINGS: &str = "/_alphorn/admin/v1/settings";

async fn send_to_device(
    from: &User,
    to: &User,
    transaction: &str,
    content: Value,
) -> alphorn_tests::Response {
    let path = format!("/_matrix/client/v3/sendToDevice/my.type/{transaction}");
    from.put(&path, json!({"messages": {&to.user_id: {&to.device_id: content}}})).await
}

#[tokio::test]
async fn many_device_messages_do_not_delay_room_events() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({"invite": [&bob.user_id]})).await;
    bob.join(&room).await;
    let mut since = bob.sync(None).await["next_batch"].as_str().unwrap().to_owned();
    for n in 0..40 {
        let content = json!({"n": n, "x": "y".repeat(60_000)});
        send_to_device(&alice, &bob, &format!("t{n}"), content).await.expect_ok();
    }
    let alarm = alice.send_text(&room, "alarm").await;

    let (mut received, mut responses) = (Vec::new(), 0);
    while received.len() < 40 {
        let sync = bob.sync(Some(&since)).await;
        let timeline =
            sync["rooms"]["join"][&room]["timeline"]["events"].as_array().cloned().unwrap_or_default();
        assert_eq!(timeline.iter().any(|event| event["event_id"] == alarm.as_str()), responses == 0);
        let messages = sync["to_device"]["events"].as_array().unwrap();
        assert!(sync.to_string().len() < 1_300_000, "responses must have a limited size");
        received.extend(messages.iter().map(|message| message["content"]["n"].as_u64().unwrap()));
        since = sync["next_batch"].as_str().unwrap().to_owned();
        responses += 1;
        assert!(responses < 10);
    }
    assert_eq!(received, (0..40).collect::<Vec<_>>());
    assert!(bob.sync(Some(&since)).await.get("to_device").is_none());
    let large = json!({"x": "y".repeat(70_000)});
    send_to_device(&alice, &bob, "large", large).await.expect_error(413, "M_TOO_LARGE");
}

#[tokio::test]
async fn write_limits_apply_to_each_user_separately() {
    let limits = "[limits]\nrate_limits = true\nwritten_bytes = { per_second = 100, burst = 100_000 }\n";
    let server = Server::builder().config(limits).start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({})).await;
    let data = |user: &User, event_type: &str| {
        format!("/_matrix/client/v3/user/{}/account_data/{event_type}", user.user_id)
    };
    let large = json!({"x": "y".repeat(30_000)});
    let mut refused = None;
    for n in 0..5 {
        let response = alice.put(&data(&alice, &format!("k{n}")), large.clone()).await;
        if response.status != 200 {
            refused = Some((n, response));
            break;
        }
    }
    let (stored, refused) = refused.unwrap();
    let body = refused.expect_error(429, "M_LIMIT_EXCEEDED");
    assert!(body["retry_after_ms"].as_u64().unwrap() > 0 && refused.header("retry-after").is_some());
    // The refused content was not stored.
    alice.get(&data(&alice, &format!("k{stored}"))).await.expect_error(404, "M_NOT_FOUND");
    bob.put(&data(&bob, "k"), large).await.expect_ok();

    // Messages have a higher limit than account data, and signing out is always possible.
    let mut sent = 0;
    loop {
        let path = room_path(&room, &format!("send/m.room.message/t{sent}"));
        let response = alice.put(&path, json!({"msgtype": "m.text", "body": "x".repeat(3_000)})).await;
        if response.status == 429 {
            break;
        }
        response.expect_ok();
        sent += 1;
        assert!(sent < 50);
    }
    assert!(sent > 0);
    alice.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();
}

#[tokio::test]
async fn account_data_and_files_are_limited_per_user() {
    let limits = "[limits]\nmax_account_data_bytes = 5000\nmax_media_bytes_per_user = 10000\n";
    let server = Server::builder().config(limits).start().await;
    let alice = server.register("alice").await;
    let data =
        |event_type: &str| format!("/_matrix/client/v3/user/{}/account_data/{event_type}", alice.user_id);
    alice.put(&data("a"), json!({"x": "y".repeat(4_000)})).await.expect_ok();
    let more = json!({"x": "y".repeat(2_000)});
    let refused = alice.put(&data("b"), more.clone()).await.expect_error(403, "M_RESOURCE_LIMIT_EXCEEDED");
    assert_eq!(refused["admin_contact"], "https://test.localhost");
    alice.put(&data("a"), json!({})).await.expect_ok();
    alice.put(&data("b"), more).await.expect_ok();

    let upload =
        |bytes: usize| alice.raw(Method::POST, "/_matrix/media/v3/upload", &[], vec![0; bytes].into());
    upload(6_000).await.expect_ok();
    upload(6_000).await.expect_error(403, "M_RESOURCE_LIMIT_EXCEEDED");
    upload(3_000).await.expect_ok();
    let root = administrator(&server).await;
    let details = root.get(SETTINGS).await.expect_ok();
    assert_eq!(details["media_bytes_per_user_max"], 10_000);
    root.raw(Method::PATCH, SETTINGS, &[], r#"{"media_bytes_per_user_max": 20000}"#.into()).await.expect_ok();
    upload(6_000).await.expect_ok();
    let refused = upload(6_000).await.expect_error(403, "M_RESOURCE_LIMIT_EXCEEDED");
    assert_eq!(refused["admin_contact"], "matrix:u/root:test.localhost");
}

/// Opens a connection from another loopback address and sends bytes.
async fn connect_from(source: &str, server: &Server, text: &[u8]) -> TcpStream {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(SocketAddr::new(source.parse().unwrap(), 0)).unwrap();
    let mut stream = socket.connect(server.address()).await.unwrap();
    // The server may have closed the connection already.
    let _unused = stream.write_all(text).await;
    stream
}

/// Reads the start of the response.
async fn read_response(stream: &mut TcpStream) -> String {
    let mut bytes = [0; 4_096];
    let read = tokio::time::timeout(Duration::from_secs(60), stream.read(&mut bytes)).await;
    let length = read.unwrap().unwrap_or(0);
    String::from_utf8_lossy(&bytes[..length]).into_owned()
}

#[tokio::test]
async fn new_clients_can_connect_while_one_network_holds_many_connections() {
    let config = "trusted_proxies = []\n[limits]\nmax_connections = 30\nmax_connections_per_address = 10\n";
    let server = Server::builder().config(config).start().await;
    let head = b"GET /health HTTP/1.1\r\nhost: x\r\nx-a: ";
    let mut open = Vec::new();
    for network in 1..=5 {
        for _ in 0..10 {
            open.push(connect_from(&format!("127.0.1.{network}"), &server, head).await);
        }
    }
    for _ in 0..3 {
        let client = Client::new(server.address()).from_source("127.0.2.1".parse().unwrap());
        assert_eq!(client.get(None, "/health").await.unwrap().status, 200);
    }
}

#[tokio::test]
async fn incomplete_request_bodies_use_limited_memory() {
    let server =
        Server::builder().config("trusted_proxies = []\n[limits]\nmax_receiving_bytes = 1\n").start().await;
    let head = b"POST /_matrix/client/v3/login HTTP/1.1\r\nhost: x\r\ncontent-length: 4000000\r\n\r\n";
    // Without a token, the limit for request bodies is low.
    let long = [&head[..], &b" ".repeat(70_000)].concat();
    assert!(
        read_response(&mut connect_from("127.0.1.1", &server, &long).await).await.contains("M_TOO_LARGE")
    );
    // The bodies of one network are limited in total: new ones replace the oldest.
    let part = [&head[..], &b" ".repeat(60_000)].concat();
    // The first one is the oldest only if the server has begun to read it.
    let first = String::from_utf8_lossy(&part).replace("host:", "expect: 100-continue\r\nhost:");
    let mut open = vec![connect_from("127.0.1.1", &server, first.as_bytes()).await];
    assert!(read_response(&mut open[0]).await.contains("100 Continue"));
    for _ in 0..24 {
        open.push(connect_from("127.0.1.1", &server, &part).await);
    }
    assert!(read_response(&mut open[0]).await.contains("M_LIMIT_EXCEEDED"));
    server.register("alice").await;
}
