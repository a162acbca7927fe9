//! Long polls of `/sync`: connections that wait for a long time, and several users who wait for the same event.

use std::time::Duration;

use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

/// Longer than the time after which the server frees the buffers of a waiting connection.
const LONG_WAIT: Duration = Duration::from_millis(1_500);

const PATIENCE: Duration = Duration::from_secs(20);

const VERSIONS: &str = "GET /_matrix/client/versions HTTP/1.1\r\nhost: a\r\n\r\n";

type Connection = BufReader<TcpStream>;

async fn next_batch(user: &User) -> String {
    user.sync_with(None, "set_presence=offline").await["next_batch"].as_str().unwrap().to_owned()
}

/// Starts a long poll. `rest` follows the path: the version of HTTP, and further headers.
async fn start_poll(server: &Server, user: &User, rest: &str, pipelined: &str) -> Connection {
    let (since, token) = (segment(&next_batch(user).await), &user.access_token);
    let request = format!(
        "GET /_matrix/client/v3/sync?timeout=60000&set_presence=offline&since={since} {rest}\r\nhost: a\r\n\
         authorization: Bearer {token}\r\n\r\n{pipelined}"
    );
    let mut stream = TcpStream::connect(server.address()).await.unwrap();
    stream.write_all(request.as_bytes()).await.unwrap();
    BufReader::new(stream)
}

/// Reads a response with status 200, and returns its head and its body.
async fn read_response(connection: &mut Connection) -> (String, Value) {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        assert!(timeout(PATIENCE, connection.read_line(&mut head)).await.unwrap().unwrap() > 0, "{head}");
    }
    assert!(head.contains(" 200 OK") && head.contains("access-control-allow-origin"), "{head}");
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")).unwrap();
    let mut body = vec![0; length.parse().unwrap()];
    connection.read_exact(&mut body).await.unwrap();
    (head, serde_json::from_slice(&body).unwrap())
}

async fn is_closed(connection: &mut Connection) -> bool {
    timeout(PATIENCE, connection.read_u8()).await.is_ok_and(|byte| byte.is_err())
}

#[tokio::test]
async fn connections_continue_as_usual_after_a_long_wait() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    let mut reused = start_poll(&server, &alice, "HTTP/1.1", "").await;
    let mut pipelined_early = start_poll(&server, &alice, "HTTP/1.1", VERSIONS).await;
    let mut pipelined_late = start_poll(&server, &alice, "HTTP/1.1", "").await;
    let mut closing = start_poll(&server, &alice, "HTTP/1.1\r\nconnection: close", "").await;
    let mut old = start_poll(&server, &alice, "HTTP/1.0", "").await;
    let mut abandoned = start_poll(&server, &alice, "HTTP/1.1", "").await;
    sleep(LONG_WAIT).await;
    pipelined_late.write_all(VERSIONS.as_bytes()).await.unwrap();
    abandoned.shutdown().await.unwrap();
    assert!(is_closed(&mut abandoned).await, "the server notices that the client has gone");

    let event = alice.send_text(&room, "at last").await;
    for connection in [&mut reused, &mut pipelined_early, &mut pipelined_late, &mut closing, &mut old] {
        let (_, sync) = read_response(connection).await;
        assert_eq!(sync["rooms"]["join"][&room]["timeline"]["events"][0]["event_id"], event.as_str());
    }
    reused.write_all(VERSIONS.as_bytes()).await.unwrap();
    for connection in [&mut reused, &mut pipelined_early, &mut pipelined_late] {
        assert!(read_response(connection).await.1["versions"].is_array());
    }
    assert!(is_closed(&mut closing).await && is_closed(&mut old).await);
}

#[tokio::test]
async fn a_small_body_can_arrive_in_parts() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let path = format!("/_matrix/client/v3/profile/{}/displayname", segment(&alice.user_id));
    let mut connection = BufReader::new(TcpStream::connect(server.address()).await.unwrap());
    for split in [0, 5, 20] {
        let body = format!(r#"{{"displayname":"{split:02}"}}"#);
        let (first, rest) = body.split_at(split);
        let start = format!(
            "PUT {path} HTTP/1.1\r\nhost: a\r\nauthorization: Bearer {}\r\ncontent-length: 20\r\n\r\n{first}",
            alice.access_token
        );
        connection.write_all(start.as_bytes()).await.unwrap();
        sleep(Duration::from_millis(200)).await;
        connection.write_all(rest.as_bytes()).await.unwrap();
        read_response(&mut connection).await;
        assert_eq!(alice.get(&path).await.expect_ok().to_string(), body);
    }
}

#[tokio::test]
async fn the_late_rest_of_a_refused_body_is_not_taken_for_a_request() {
    let server = Server::start().await;
    let mut stream = TcpStream::connect(server.address()).await.unwrap();
    let length = VERSIONS.len() + 1;
    let start =
        format!("POST /_matrix/client/v3/sync HTTP/1.1\r\nhost: a\r\ncontent-length: {length}\r\n\r\nx");
    stream.write_all(start.as_bytes()).await.unwrap();
    sleep(LONG_WAIT).await;
    let rest = format!("{VERSIONS}GET /health HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n");
    stream.write_all(rest.as_bytes()).await.unwrap();
    // On a busy machine, the server may have stopped waiting and reset the connection.
    let mut received = Vec::new();
    let _closed = timeout(PATIENCE, stream.read_to_end(&mut received)).await.unwrap();
    let received = String::from_utf8_lossy(&received);
    assert!(!received.contains("versions"), "{received}");
}

#[tokio::test]
async fn a_client_that_has_waited_for_long_gets_a_response_when_the_server_stops() {
    let mut server = Server::start().await;
    let alice = server.register("alice").await;
    let mut connection = start_poll(&server, &alice, "HTTP/1.1", "").await;
    sleep(LONG_WAIT).await;
    server.stop().await;
    let (head, sync) = read_response(&mut connection).await;
    assert!(head.contains("connection: close") && sync["next_batch"].is_string(), "{head}");
}

#[tokio::test]
async fn users_who_receive_the_same_event_get_their_own_details() {
    let server = Server::start().await;
    let (alice, bob, carol) =
        (server.register("alice").await, server.register("bob").await, server.register("carol").await);
    let room = alice.create_room(json!({"preset": "public_chat"})).await;
    bob.join(&room).await;
    carol.join(&room).await;
    let ignored = format!("/_matrix/client/v3/user/{}/account_data/m.ignored_user_list", carol.user_id);
    carol.put(&ignored, json!({"ignored_users": {&alice.user_id: {}}})).await.expect_ok();
    let since = next_batch(&bob).await;
    let event = alice.send_text(&room, "regretted").await;

    let joined = async |user: &User| user.sync(Some(&since)).await["rooms"]["join"][&room].clone();
    let (own, others) = (joined(&alice).await, joined(&bob).await);
    assert!(own["timeline"]["events"][0]["unsigned"]["transaction_id"].is_string());
    assert_eq!(own["unread_notifications"]["notification_count"], 0);
    assert_eq!(others["timeline"]["events"][0]["content"]["body"], "regretted");
    assert!(others["timeline"]["events"][0]["unsigned"]["transaction_id"].is_null());
    assert_eq!(others["unread_notifications"]["notification_count"], 1);
    assert!(!joined(&carol).await.to_string().contains("regretted"));

    let dave = server.register("dave").await;
    dave.join(&room).await;
    let late = dave.sync(None).await;
    let events = late["rooms"]["join"][&room]["timeline"]["events"].as_array().unwrap();
    let before_join = events.iter().find(|found| found["event_id"] == event.as_str()).unwrap();
    assert_eq!(before_join["unsigned"]["membership"], "leave");

    alice.redact(&room, &event).await;
    assert!(!joined(&bob).await.to_string().contains("regretted"));
}

#[tokio::test]
async fn the_presence_of_many_strangers_does_not_displace_that_of_a_colleague() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    bob.join(&alice.create_room(json!({"preset": "public_chat"})).await).await;
    let since = next_batch(&alice).await;
    let go_online = async |user: &User| {
        let path = format!("/_matrix/client/v3/presence/{}/status", user.user_id);
        user.put(&path, json!({"presence": "online", "status_msg": "on the ward"})).await.expect_ok();
    };
    go_online(&bob).await;
    for number in 0..510 {
        go_online(&server.register(&format!("stranger{number}")).await).await;
    }

    let sync = alice.sync_with(Some(&since), "set_presence=offline").await;
    let senders: Vec<_> =
        sync["presence"]["events"].as_array().unwrap().iter().map(|event| event["sender"].as_str()).collect();
    assert_eq!(senders, [Some(bob.user_id.as_str())]);
    let next = alice.sync_with(sync["next_batch"].as_str(), "set_presence=offline").await;
    assert!(next["presence"]["events"][0].is_null(), "{next}");
}

#[tokio::test]
async fn a_client_can_leave_out_the_presence_in_large_rooms_also_after_a_restart() {
    /// More changes than the server examines one by one.
    const OTHERS: usize = 40;

    let mut server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let public = json!({"preset": "public_chat"});
    let (team, everybody) = (alice.create_room(public.clone()).await, alice.create_room(public).await);
    bob.join(&team).await;
    let mut people = vec![bob];
    for number in 0..OTHERS {
        people.push(server.register(&format!("other{number}")).await);
    }
    let go_online = async |people: &[User], status: &str| {
        for person in people {
            let path = format!("/_matrix/client/v3/presence/{}/status", person.user_id);
            person.put(&path, json!({"presence": "online", "status_msg": status})).await.expect_ok();
        }
    };
    let present = async |since: Option<&str>, members_max: usize| {
        let filter = segment(&json!({"io.alphorn.presence_members_max": members_max}).to_string());
        let sync = alice.sync_with(since, &format!("set_presence=offline&filter={filter}")).await;
        let events = sync["presence"]["events"].as_array().into_iter().flatten();
        events.filter(|event| event["sender"] != alice.user_id).count()
    };

    let before_joins = next_batch(&alice).await;
    for person in &people {
        person.join(&everybody).await;
    }
    go_online(&people, "many").await;
    for since in [None, Some(before_joins.as_str())] {
        assert_eq!([present(since, OTHERS + 1).await, present(since, OTHERS + 2).await], [1, OTHERS + 1]);
    }

    let since = next_batch(&alice).await;
    go_online(&people[..3], "few").await;
    assert_eq!(present(Some(&since), 2).await, 1);

    server.stop().await;
    server.start_again().await;
    go_online(&people, "back").await;
    assert_eq!(present(Some(&since), 2).await, 1);
}

#[tokio::test]
async fn only_the_first_sync_is_compressed() {
    let server = Server::start().await;
    let anna = server.register("anna").await;
    let since = anna.sync(None).await["next_batch"].as_str().unwrap().to_owned();
    anna.create_room(json!({})).await;
    for (query, accepted, is_compressed) in
        [("", "gzip, br", true), ("", "identity", false), (&format!("?since={since}"), "gzip", false)]
    {
        let (path, headers) = (format!("/_matrix/client/v3/sync{query}"), [("accept-encoding", accepted)]);
        let response = server.client().send(
            http::Method::GET,
            &path,
            Some(&anna.access_token),
            &headers,
            Vec::new().into(),
        );
        let bytes = response.await.unwrap().bytes;
        assert_eq!(
            (bytes.starts_with(&[0x1f, 0x8b]), bytes.starts_with(b"{")),
            (is_compressed, !is_compressed),
            "{path} {accepted}"
        );
    }
}
