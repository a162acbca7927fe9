//! What many members of a room do at once reaches the others in few responses, and nothing of it is lost.

use std::collections::BTreeSet;

use alphorn_tests::user::room_path;
use alphorn_tests::{Server, User, segment};
use futures_util::future::join_all;
use serde_json::{Map, Value, json};

const CLIENT: &str = "/_matrix/client/v3";

/// It is longer than the client of the tests waits, so a poll that is not woken fails its test.
const WAIT: &str = "timeout=120000";

/// Registers people with the secret of a browser, which spares the server the derivation.
async fn people(server: &Server, count: usize) -> Vec<User> {
    let secret = &format!("$alphorn1${}$secret", "0".repeat(32));
    let register = async |number| {
        let body = json!({"username": format!("person{number}"), "password": secret, "auth": {"type": "m.login.dummy"}});
        User::from_login(server.client(), &server.post(&format!("{CLIENT}/register"), body).await.expect_ok())
            .unwrap()
    };
    join_all((0..count).map(register)).await
}

/// Returns a room, and a message of its first member.
async fn room_with(members: &[User]) -> (String, String) {
    let room = members[0].create_room(json!({"preset": "public_chat"})).await;
    join_all(members[1..].iter().map(|member| member.join(&room))).await;
    let message = members[0].send_text(&room, "The network is down").await;
    (room, message)
}

async fn read(user: &User, room: &str, kind: &str, event: &str) {
    user.post(&room_path(room, &format!("receipt/{kind}/{}", segment(event))), json!({})).await.expect_ok();
}

async fn upload_keys(user: &User, key: &str) {
    let keys = json!({"user_id": user.user_id, "device_id": user.device_id, "algorithms": [], "keys": {"ed25519:D": key}, "signatures": {}});
    user.post(&format!("{CLIENT}/keys/upload"), json!({"device_keys": keys})).await.expect_ok();
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Returns each kind of news in a response, with the user whom it is about.
fn news(sync: &Value, room: &str) -> BTreeSet<(String, String)> {
    let pair =
        |kind: &Value, user: &Value| (kind.as_str().unwrap().to_owned(), user.as_str().unwrap().to_owned());
    let room = &sync["rooms"]["join"][room];
    let events = items(&room["timeline"]["events"]).chain(items(&sync["presence"]["events"]));
    let mut news: BTreeSet<_> = events.map(|event| pair(&event["type"], &event["sender"])).collect();
    news.extend(items(&sync["device_lists"]["changed"]).map(|user| pair(&json!("devices"), user)));

    for event in items(&room["ephemeral"]["events"]).filter(|event| event["type"] == "m.receipt") {
        for (kind, users) in
            event["content"].as_object().unwrap().values().flat_map(|kinds| kinds.as_object().unwrap())
        {
            news.extend(users.as_object().unwrap().keys().map(|user| (kind.clone(), user.clone())));
        }
    }
    news
}

#[tokio::test]
async fn what_a_crowd_does_arrives_whole_and_in_few_responses() {
    let server = Server::start().await;
    let mut members = people(&server, 61).await;
    let stranger = members.pop().unwrap();
    let (room, message) = room_with(&members).await;
    let (watcher, crowd) = members[1..].split_first().unwrap();
    let kinds = ["m.read", "m.reaction", "m.presence", "devices", "io.alphorn.keyring.shared"];
    let expected: BTreeSet<_> =
        crowd.iter().flat_map(|one| kinds.map(|kind| (kind.to_owned(), one.user_id.clone()))).collect();

    let mut sync = watcher.sync(None).await;
    let mut received = BTreeSet::new();
    let mut responses = 0;
    let watching = async {
        while !received.is_superset(&expected) {
            sync = watcher.sync_with(sync["next_batch"].as_str(), WAIT).await;
            received.extend(news(&sync, &room));
            responses += 1;
        }
    };
    let acting = async {
        stranger.sync(None).await;
        upload_keys(&stranger, "key").await;
        for member in crowd {
            member.sync(None).await;
            upload_keys(member, "key").await;
            read(member, &room, "m.read.private", &message).await;
            read(member, &room, "m.read", &message).await;
            let reaction =
                json!({"m.relates_to": {"rel_type": "m.annotation", "event_id": message, "key": "👍"}});
            member.send(&room, "m.reaction", reaction).await;
            member.send(&room, "io.alphorn.keyring.shared", json!({"user_id": stranger.user_id})).await;
        }
    };
    tokio::join!(watching, acting);

    assert_eq!(received, expected);
    assert!(responses < crowd.len() / 2, "{responses} responses");
}

#[tokio::test]
async fn one_response_has_the_read_marks_of_a_whole_large_room() {
    let server = Server::start().await;
    let members = people(&server, 510).await;
    let (room, message) = room_with(&members).await;
    let before = members[0].sync(None).await;

    join_all(members.iter().map(|member| read(member, &room, "m.read", &message))).await;

    let sync = members[0].sync_with(before["next_batch"].as_str(), WAIT).await;
    assert_eq!(news(&sync, &room).len(), members.len());
}

#[tokio::test]
async fn a_client_that_was_away_gets_no_more_events_than_it_asks_for() {
    let server = Server::start().await;
    let members = people(&server, 12).await;
    let (room, _) = room_with(&members).await;
    let before = members[0].sync(None).await;

    join_all(members.iter().map(|member| member.send_text(&room, "Here"))).await;

    let sync = members[0].sync_with(before["next_batch"].as_str(), WAIT).await;
    let timeline = &sync["rooms"]["join"][&room]["timeline"];
    assert_eq!((items(&timeline["events"]).count(), &timeline["limited"]), (10, &json!(true)));
}

#[tokio::test]
async fn keys_that_others_have_queried_are_never_outdated() {
    let server = Server::start().await;
    let [anna, ben] = &people(&server, 2).await[..] else { panic!() };
    let query = async || {
        let response =
            ben.post(&format!("{CLIENT}/keys/query"), json!({"device_keys": {&anna.user_id: []}})).await;
        response.expect_ok()["device_keys"][&anna.user_id][&anna.device_id].take()
    };

    for key in ["first", "second"] {
        upload_keys(anna, key).await;
        assert_eq!(query().await["keys"]["ed25519:D"], key);
    }
    anna.put(&format!("{CLIENT}/devices/{}", anna.device_id), json!({"display_name": "Ward"}))
        .await
        .expect_ok();
    assert_eq!(query().await["unsigned"]["device_display_name"], "Ward");
    anna.post(&format!("{CLIENT}/logout"), json!({})).await.expect_ok();
    assert_eq!(query().await, Value::Null);
}

#[tokio::test]
async fn one_request_claims_the_keys_of_a_room_of_thousands() {
    let server = Server::start().await;
    let [anna, ben] = &people(&server, 2).await[..] else { panic!() };
    anna.post(&format!("{CLIENT}/keys/upload"), json!({"one_time_keys": {"curve:1": "key"}}))
        .await
        .expect_ok();

    let devices = (0..6_000).map(|number| number.to_string()).chain([anna.device_id.clone()]);
    let devices: Map<_, _> = devices.map(|device| (device, json!("curve"))).collect();
    let claimed =
        ben.post(&format!("{CLIENT}/keys/claim"), json!({"one_time_keys": {&anna.user_id: devices}})).await;
    assert_eq!(
        claimed.expect_ok()["one_time_keys"][&anna.user_id],
        json!({&anna.device_id: {"curve:1": "key"}})
    );
}
