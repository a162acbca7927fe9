//! The extension for sticky events (MSC4480).

use std::time::Duration;

use alphorn_tests::Server;
use serde_json::json;

use super::{Connection, list};
use crate::send_sticky_events::{ids, stick};

const NAME: &str = "org.matrix.msc4354.sticky_events";

/// Returns the sticky events of a room in the next response.
async fn next(connection: &mut Connection<'_>, room: &str) -> Vec<String> {
    let response = connection.next().await;
    let extension = &response["extensions"][NAME];
    connection.body["extensions"][NAME]["since"] = extension["next_batch"].clone();
    ids(&extension["rooms"][room])
}

#[tokio::test]
async fn they_arrive_in_pages_also_for_rooms_outside_the_window() {
    let server = Server::start().await;
    let anna = server.register("anna").await;
    let room = anna.create_room(json!({})).await;
    let sent = [stick(&anna, &room).await, stick(&anna, &room).await, stick(&anna, &room).await];
    anna.create_room(json!({})).await;
    let body = json!({"lists": {"all": list(0, 1)}, "extensions": {NAME: {"enabled": true, "limit": 2}}});
    let mut connection = Connection::new(&anna, body);
    assert_eq!(next(&mut connection, &room).await, sent[..2]);
    assert_eq!(next(&mut connection, &room).await, sent[2..]);
    assert!(next(&mut connection, &room).await.is_empty());
    connection.body["extensions"][NAME]["since"] = "invalid".into();
    connection.send(Duration::ZERO).await.expect_error(400, "M_INVALID_PARAM");
}

#[tokio::test]
async fn subscribers_receive_those_that_are_not_in_the_timeline_while_they_are_members() {
    let server = Server::start().await;
    let (anna, beat) = (server.register("anna").await, server.register("beat").await);
    let room = anna.create_room(json!({"preset": "public_chat"})).await;
    let earlier = stick(&anna, &room).await;
    beat.join(&room).await;
    let mut connection = Connection::new(&beat, json!({"extensions": {NAME: {"enabled": true}}}));
    assert!(next(&mut connection, &room).await.is_empty());
    connection.body["room_subscriptions"] = json!({&room: {"timeline_limit": 1, "required_state": []}});
    assert_eq!(next(&mut connection, &room).await, [earlier]);
    let in_gap = stick(&anna, &room).await;
    stick(&anna, &room).await;
    assert_eq!(next(&mut connection, &room).await, [in_gap]);
    beat.leave(&room).await;
    let secret = stick(&anna, &room).await;
    assert!(!connection.next().await.to_string().contains(&secret));
}
