//! The content of rooms in responses, and when rooms are included.

use std::time::{Duration, Instant};

use alphorn_tests::{Server, segment, user::room_path};
use serde_json::{Value, json};

use super::{Connection, list, room_ids, state_of, timeline_of};

const TIMEOUT: Duration = Duration::from_secs(120);

#[tokio::test]
async fn a_new_room_is_sent_completely_and_then_incrementally() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let mut connection = Connection::with_list(&alice);
    let response = connection.next().await;
    assert_eq!((response["lists"]["all"]["count"].clone(), room_ids(&response).len()), (json!(0), 0));

    let encryption = json!({"type": "m.room.encryption", "content": {"algorithm": "m.megolm.v1.aes-sha2"}});
    let room = alice.create_room(json!({"name": "Hut", "initial_state": [encryption]})).await;
    let response = connection.wait(TIMEOUT).await;
    assert_eq!(response["lists"]["all"]["count"], 1);
    let details = &response["rooms"][&room];
    assert_eq!(details["initial"], true);
    assert_eq!((&details["name"], &details["joined_count"]), (&json!("Hut"), &json!(1)));
    assert_eq!((timeline_of(details).len(), &details["limited"]), (1, &json!(true)));
    // All requested state is included, although the timeline has only one event.
    let me = format!("m.room.member {}", alice.user_id);
    assert_eq!(state_of(details), ["m.room.create ", "m.room.encryption ", &me, "m.room.name "]);

    let first = alice.send_text(&room, "one").await;
    let details = connection.next().await["rooms"][&room].clone();
    assert_eq!((details["initial"].clone(), timeline_of(&details)), (Value::Null, vec![first]));
    assert_eq!(
        (&details["limited"], &details["num_live"], &details["name"]),
        (&json!(false), &json!(1), &Value::Null)
    );
    assert_eq!(state_of(&details), Vec::<String>::new());

    alice.send_state(&room, "m.room.name", "", json!({"name": "Cabin"})).await;
    alice.send_state(&room, "m.room.join_rules", "", json!({"join_rule": "public"})).await;
    let details = connection.next().await["rooms"][&room].clone();
    // Two events with a timeline limit of one leave a gap, after which clients discard the members that they
    // know.
    assert_eq!(
        (&details["name"], state_of(&details)),
        (&json!("Cabin"), vec![me, "m.room.name ".to_owned()])
    );
    assert_eq!(details["limited"], true);
    alice.send_state(&room, "m.room.name", "", json!({})).await;
    let details = connection.next().await["rooms"][&room].clone();
    assert_eq!(details.get("name"), Some(&Value::Null));
    assert_eq!(room_ids(&connection.next().await), Vec::<&str>::new());
}

#[tokio::test]
async fn an_invited_user_joins_and_leaves_a_room() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({"name": "Hut", "preset": "private_chat"})).await;
    let (mut bob_sync, mut alice_sync) = (Connection::with_list(&bob), Connection::with_list(&alice));
    bob_sync.next().await;
    alice_sync.next().await;

    alice.invite(&room, &bob.user_id).await;
    let details = bob_sync.wait(TIMEOUT).await["rooms"][&room].clone();
    assert_eq!((&details["name"], &details["initial"]), (&json!("Hut"), &json!(true)));
    let stripped = details["invite_state"].as_array().unwrap();
    let member = stripped.iter().find(|event| event["state_key"] == bob.user_id.as_str()).unwrap();
    assert_eq!(member["content"]["membership"], "invite");
    assert!(stripped.iter().all(|event| event.get("event_id").is_none()));
    assert_eq!((details.get("timeline"), details.get("required_state")), (None, None));
    let details = alice_sync.next().await["rooms"][&room].clone();
    assert_eq!((&details["invited_count"], &details["bump_stamp"]), (&json!(1), &Value::Null));

    bob.join(&room).await;
    let details = bob_sync.wait(TIMEOUT).await["rooms"][&room].clone();
    assert_eq!((&details["initial"], details.get("invite_state")), (&json!(true), None));
    let me = format!("m.room.member {}", bob.user_id);
    assert_eq!(state_of(&details), ["m.room.create ", &me, "m.room.name "]);
    assert_eq!((&details["joined_count"], timeline_of(&details).len()), (&json!(2), 1));

    bob.leave(&room).await;
    let response = bob_sync.wait(TIMEOUT).await;
    let details = &response["rooms"][&room];
    let own = &details["required_state"][0];
    assert_eq!((&own["content"]["membership"], &own["state_key"]), (&json!("leave"), &json!(bob.user_id)));
    alice.send_text(&room, "he is gone").await;
    let response = bob_sync.next().await;
    assert_eq!((room_ids(&response).len(), &response["lists"]["all"]["count"]), (0, &json!(0)));
    let response = Connection::with_list(&bob).next().await;
    assert_eq!((room_ids(&response).len(), &response["lists"]["all"]["count"]), (0, &json!(0)));
}

#[tokio::test]
async fn a_declined_invite_is_reported_once() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let mut connection = Connection::with_list(&bob);
    connection.next().await;
    let room = alice.create_room(json!({"preset": "private_chat", "invite": [bob.user_id]})).await;
    assert_eq!(room_ids(&connection.next().await), [room.as_str()]);
    bob.leave(&room).await;
    bob.post(&room_path(&room, "forget"), json!({})).await.expect_ok();
    let details = connection.next().await["rooms"][&room].clone();
    assert_eq!(state_of(&details), [format!("m.room.member {}", bob.user_id)]);
    assert_eq!(details["required_state"][0]["content"]["membership"], "leave");
    assert_eq!(details.get("invite_state"), None);
    assert_eq!(room_ids(&connection.next().await).len(), 0);
}

#[tokio::test]
async fn kicked_users_see_the_kick_but_nothing_after_it() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({"preset": "public_chat"})).await;
    bob.join(&room).await;
    let before = alice.send_text(&room, "before").await;
    alice.post(&room_path(&room, "kick"), json!({"user_id": bob.user_id})).await.expect_ok();
    let after = alice.send_text(&room, "after").await;

    let mut connection = Connection::new(
        &bob,
        json!({ "lists": { "all": list(19, 10) }, "room_subscriptions": { (room.as_str()): list(0, 10) } }),
    );
    let response = connection.next().await;
    assert_eq!(response["lists"]["all"]["count"], 1);
    let details = &response["rooms"][&room];
    assert_eq!(details["membership"], "leave");
    let timeline = timeline_of(details);
    assert!(timeline.contains(&before) && !timeline.contains(&after), "{details}");
    assert_eq!(room_ids(&connection.next().await).len(), 0);
    let eve = server.register("eve").await;
    let subscriptions =
        json!({ "room_subscriptions": { (room.as_str()): list(0, 10), "nonsense": list(0, 1) } });
    assert_eq!(room_ids(&Connection::new(&eve, subscriptions).next().await).len(), 0);
}

#[tokio::test]
async fn subscribing_to_a_room_immediately_returns_a_longer_timeline() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({"name": "Hut"})).await;
    let mut sent = Vec::new();
    for count in 0..5 {
        sent.push(alice.send_text(&room, &count.to_string()).await);
    }
    let mut connection = Connection::with_list(&alice);
    let response = connection.next().await;
    assert_eq!(timeline_of(&response["rooms"][&room]), sent[4..]);

    connection.body["room_subscriptions"] = json!({ (room.as_str()): list(0, 3) });
    let started = Instant::now();
    let details = connection.wait(TIMEOUT).await["rooms"][&room].clone();
    assert!(started.elapsed() < TIMEOUT / 2, "the response took {:?}", started.elapsed());
    assert_eq!(timeline_of(&details), sent[2..]);
    assert_eq!((&details["unstable_expanded_timeline"], &details["limited"]), (&json!(true), &json!(true)));
    assert_eq!((&details["initial"], &details["num_live"]), (&Value::Null, &json!(0)));
    // Earlier messages follow without a gap or duplicates.
    let path = format!("messages?dir=b&limit=2&from={}", details["prev_batch"].as_str().unwrap());
    let older = alice.get(&room_path(&room, &path)).await.expect_ok();
    let ids: Vec<_> = older["chunk"].as_array().unwrap().iter().map(|event| &event["event_id"]).collect();
    assert_eq!(ids, [&json!(sent[1]), &json!(sent[0])]);
    // Subscribing again returns nothing new, unless more state is requested.
    connection.body["room_subscriptions"] = json!({});
    assert_eq!(room_ids(&connection.next().await).len(), 0);
    connection.body["room_subscriptions"] = json!({ (room.as_str()): list(0, 3) });
    assert_eq!(room_ids(&connection.next().await).len(), 0);
    let mut more = list(0, 3);
    more["required_state"].as_array_mut().unwrap().push(json!(["m.room.power_levels", ""]));
    connection.body["room_subscriptions"] = json!({ (room.as_str()): more });
    assert_eq!(state_of(&connection.next().await["rooms"][&room]), ["m.room.power_levels "]);
}

#[tokio::test]
async fn members_are_included_when_the_timeline_needs_them() {
    let server = Server::start().await;
    let (alice, bob, carol) =
        (server.register("alice").await, server.register("bob").await, server.register("carol").await);
    let room = alice.create_room(json!({"preset": "public_chat"})).await;
    bob.join(&room).await;
    carol.join(&room).await;
    alice.send_text(&room, "one").await;
    let mut connection = Connection::with_list(&bob);
    let members = |room: &Value| -> Vec<String> {
        state_of(room)
            .iter()
            .filter_map(|entry| entry.strip_prefix("m.room.member "))
            .map(str::to_owned)
            .collect()
    };
    let details = connection.next().await["rooms"][&room].clone();
    assert_eq!(members(&details), [alice.user_id.clone(), bob.user_id.clone()]);
    let heroes: Vec<_> = details["heroes"].as_array().unwrap().iter().map(|hero| &hero["user_id"]).collect();
    assert_eq!(heroes, [&json!(alice.user_id), &json!(carol.user_id)]);
    alice.send_text(&room, "two").await;
    assert_eq!(members(&connection.next().await["rooms"][&room]), Vec::<String>::new());
    carol.send_text(&room, "three").await;
    assert_eq!(members(&connection.next().await["rooms"][&room]), std::slice::from_ref(&carol.user_id));
    carol.send_text(&room, "four").await;
    assert_eq!(members(&connection.next().await["rooms"][&room]), Vec::<String>::new());
    // All membership changes are included, even those in a gap of the timeline.
    let dave = server.register("dave").await;
    dave.join(&room).await;
    assert_eq!(members(&connection.next().await["rooms"][&room]), std::slice::from_ref(&dave.user_id));
    dave.leave(&room).await;
    carol.send_text(&room, "five").await;
    let details = connection.next().await["rooms"][&room].clone();
    let both = vec![carol.user_id.clone(), dave.user_id.clone()];
    assert_eq!((members(&details), &details["limited"]), (both.clone(), &json!(true)));
    // The same applies after subscribing, and the longer timeline still has a gap before it.
    connection.body["room_subscriptions"] = json!({ (room.as_str()): list(0, 2) });
    let details = connection.next().await["rooms"][&room].clone();
    assert_eq!((members(&details), &details["limited"]), (both, &json!(true)));
}

#[tokio::test]
async fn messages_move_a_room_up_but_reactions_do_not() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({"preset": "public_chat"})).await;
    bob.join(&room).await;
    let mut connection = Connection::with_list(&bob);
    let before = connection.next().await["rooms"][&room]["bump_stamp"].as_u64().unwrap();
    let message = alice.send_text(&room, "hello").await;
    let details = connection.next().await["rooms"][&room].clone();
    assert!(details["bump_stamp"].as_u64().unwrap() > before);
    assert_eq!((&details["notification_count"], &details["highlight_count"]), (&json!(1), &json!(0)));
    let relation = json!({"rel_type": "m.annotation", "event_id": message, "key": "👍"});
    alice.send(&room, "m.reaction", json!({"m.relates_to": relation})).await;
    assert_eq!(connection.next().await["rooms"][&room].get("bump_stamp"), None);
    // A receipt from another device updates the counts.
    bob.post(&room_path(&room, &format!("receipt/m.read/{message}")), json!({})).await.expect_ok();
    let details = connection.next().await["rooms"][&room].clone();
    assert_eq!((&details["notification_count"], details.get("timeline")), (&json!(0), None));
}

#[tokio::test]
async fn messages_before_joining_are_included_only_if_visible() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let hidden = json!({"type": "m.room.history_visibility", "content": {"history_visibility": "joined"}});
    let room = alice.create_room(json!({"preset": "public_chat", "initial_state": [hidden]})).await;
    let secret = alice.send_text(&room, "before bob joined").await;
    bob.join(&room).await;
    let open = alice.send_text(&room, "welcome").await;
    let mut connection = Connection::new(&bob, json!({ "lists": { "all": list(19, 50) } }));
    let timeline = timeline_of(&connection.next().await["rooms"][&room]);
    assert!(timeline.contains(&open) && !timeline.contains(&secret), "{timeline:?}");
}

#[tokio::test]
async fn messages_and_invites_of_ignored_users_are_hidden() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let eve = server.register("eve").await;
    let room = alice.create_room(json!({"preset": "public_chat"})).await;
    bob.join(&room).await;
    eve.join(&room).await;
    let path = format!("/_matrix/client/v3/user/{}/account_data/m.ignored_user_list", segment(&bob.user_id));
    bob.put(&path, json!({"ignored_users": { eve.user_id.as_str(): {} }})).await.expect_ok();
    let since = bob.sync(None).await["next_batch"].as_str().unwrap().to_owned();
    let visible = alice.send_text(&room, "dear bob").await;
    let hidden = eve.send_text(&room, "bob!").await;
    let renamed = eve
        .send_state(&room, "m.room.member", &eve.user_id, json!({"membership": "join", "displayname": "E"}))
        .await;
    let invitation = eve.create_room(json!({"invite": [bob.user_id]})).await;
    let response = Connection::new(&bob, json!({ "lists": { "all": list(19, 10) } })).next().await;
    assert_eq!((&response["lists"]["all"]["count"], room_ids(&response)), (&json!(1), vec![room.as_str()]));
    let timeline = timeline_of(&response["rooms"][&room]);
    assert!(timeline.contains(&visible) && timeline.contains(&renamed) && !timeline.contains(&hidden));
    for sync in [bob.sync(None).await, bob.sync(Some(&since)).await] {
        assert_eq!(sync["rooms"]["invite"].get(&invitation), None);
        let events = sync["rooms"]["join"][&room]["timeline"]["events"].to_string();
        assert!(events.contains(&visible) && !events.contains(&hidden), "{events}");
    }

    // Later messages are visible again, and clients that start a new sync also receive the hidden ones.
    let since = bob.sync(None).await["next_batch"].as_str().unwrap().to_owned();
    let mut connection = Connection::new(&bob, json!({ "lists": { "all": list(19, 10) } }));
    connection.next().await;
    bob.put(&path, json!({"ignored_users": {}})).await.expect_ok();
    let later = eve.send_text(&room, "bob?").await;
    let sync = bob.sync(Some(&since)).await;
    let events = sync["rooms"]["join"][&room]["timeline"]["events"].to_string();
    assert!(events.contains(&later) && !events.contains(&hidden), "{events}");
    assert_eq!(timeline_of(&connection.next().await["rooms"][&room]), [later.as_str()]);

    let initial = bob.sync(None).await;
    let events = initial["rooms"]["join"][&room]["timeline"]["events"].to_string();
    assert!([&visible, &hidden, &later].iter().all(|event| events.contains(*event)), "{events}");
    assert!(initial["rooms"]["invite"].get(&invitation).is_some(), "{initial}");
    let response = Connection::new(&bob, json!({ "lists": { "all": list(19, 10) } })).next().await;
    let timeline = timeline_of(&response["rooms"][&room]);
    assert!([&visible, &hidden, &later].iter().all(|event| timeline.contains(event)), "{timeline:?}");
    assert_eq!(response["lists"]["all"]["count"], 2, "the invite must be included");
}
