//! A kill during a join leaves the whole room or nothing of it, and the join can be repeated.

use std::time::Duration;

use alphorn_tests::{
    Server, User, segment,
    sites::{PEER_NAME, Sites, SitesBuilder},
    user::room_path,
};
use http::Method;
use rand::RngExt as _;
use rusqlite::{Connection, OpenFlags};
use serde_json::json;

use super::network::{Network, seeded};
use crate::{
    federation::{
        forged_events::Member,
        rooms::{has_membership, has_same_state, join_via, state_ids},
    },
    purge_history::check_store,
};

/// With their long names, these members need three records.
const MEMBERS: usize = 200;

/// Lets further users of the peer join its room.
async fn add_members(eve: &Member, anna: &User, prefix: &str) {
    let state = anna.get(&room_path(&eve.room, "state")).await.expect_ok();
    let auth_events = ["m.room.create", "m.room.power_levels", "m.room.join_rules"].map(|kind| {
        &state.as_array().unwrap().iter().find(|event| event["type"] == kind).unwrap()["event_id"]
    });
    let mut previous = anna.send_text(&eve.room, "welcome").await;
    let name = (0..30).map(|word| format!("w{word}")).collect::<Vec<_>>().join(" ");
    let mut events = Vec::new();
    for number in 0..MEMBERS {
        let user = format!("@{prefix}{number}:{PEER_NAME}");
        let fields = json!({
            "type": "m.room.member", "sender": user, "state_key": user, "auth_events": auth_events,
            "content": {"membership": "join", "displayname": name},
        });
        let (id, event) = eve.event(&previous, "", &fields);
        previous = id;
        events.push(event);
    }
    for events in events.chunks(50) {
        eve.send(&events.iter().collect::<Vec<_>>()).await;
    }
}

fn open_store(server: &Server) -> Connection {
    Connection::open_with_flags(server.data_dir().join("alphorn.db"), OpenFlags::SQLITE_OPEN_READ_ONLY)
        .unwrap()
}

/// Checks that the peer cannot read a room of the second site whose join is incomplete, although it has members there.
async fn check_hidden_from_servers(sites: &Sites, room: &str) {
    let path = format!("/_matrix/federation/v1/get_missing_events/{}", segment(room));
    let response = sites.peer(1).post(&path, json!({"earliest_events": [], "latest_events": []})).await;
    let sql = "SELECT EXISTS (SELECT 1 FROM staged_state)";
    if open_store(&sites[1]).query_row(sql, [], |row| row.get::<_, bool>(0)).unwrap() {
        assert_eq!(response.json()["error"], "your server is not in this room");
    }
}

/// Kills a server when a join has added rows to a table, or has ended, and starts it again. No API shows how far a join is.
async fn kill_during_join(server: &mut Server, user: &User, room: &str, table: &str, rows: i64) {
    let store = open_store(server);
    let sql = format!("SELECT count(*) FROM {table}");
    let count = || store.query_row(&sql, [], |row| row.get::<_, i64>(0)).unwrap();
    let before = count();
    let progress = async {
        while count() < before + rows {
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
    };
    let (path, body) =
        (format!("/_matrix/client/v3/join/{}?via={}", segment(room), Sites::name(0)), json!({}));
    // The network can make an attempt fail.
    let mut join = Box::pin(alphorn_tests::alerts::until("the join ends", async || {
        let response = user.client().json(Method::POST, Some(&user.access_token), &path, &body).await;
        response.is_ok_and(|response| response.status == 200)
    }));
    tokio::select! {
        () = progress => {}
        () = &mut join => {}
    }
    server.kill();
    println!("killed after {} rows of {table}", count() - before);
    drop(store);
    server.start_again().await;
}

/// Returns the number of the peer's members that a user can see, if the room is visible.
async fn visible_members(user: &User, room: &str) -> Option<usize> {
    let state = user.get(&room_path(room, "state")).await.json();
    let keys = state.as_array()?.iter().filter_map(|event| event["state_key"].as_str());
    Some(keys.filter(|key| key.ends_with(PEER_NAME)).count())
}

/// Checks that nobody sees a part of a room that has grown to `whole` members of the peer. Returns true if `ben` has joined.
async fn check_whole_or_none([ben, outsider]: [&User; 2], room: &str, prefix: &str, whole: usize) -> bool {
    let summary = ben.sync(None).await["rooms"]["join"][room]["summary"].clone();
    let is_joined = !summary.is_null();
    for user in [ben, outsider] {
        let visible = visible_members(user, room).await;
        if is_joined {
            assert_eq!(visible, Some(whole));
            assert_eq!(summary["m.joined_member_count"], whole + 2);
        } else {
            assert!(
                visible.is_none_or(|count| count == whole - MEMBERS),
                "{visible:?} of {whole} members are visible"
            );
        }
        let found =
            user.post("/_matrix/client/v3/user_directory/search", json!({"search_term": prefix})).await;
        assert_eq!(found.expect_ok()["results"] != json!([]), is_joined);
    }
    is_joined
}

#[tokio::test]
async fn a_kill_during_a_join_leaves_the_whole_room_or_none() {
    let mut random = seeded();
    let (mut sites, network) = Network::start(2, SitesBuilder::with_peer, &mut random).await;
    let (anna, ben, outsider) =
        (sites[0].register("anna").await, sites[1].register("ben").await, sites[1].register("carl").await);
    let eve = Member::join(&sites, &anna).await;
    let room = &eve.room;
    anna.send_state(room, "m.room.history_visibility", "", json!({"history_visibility": "world_readable"}))
        .await;

    // The second time, the server has the state from before it left.
    for (prefix, whole) in [("first", 1 + MEMBERS), ("second", 1 + 2 * MEMBERS)] {
        add_members(&eve, &anna, prefix).await;
        network.start_faults();
        // While the events are stored or staged, and then while they become current.
        for table in [["unlisted_events", "staged_state"][random.random_range(0..2)], "current_state"] {
            kill_during_join(&mut sites[1], &ben, room, table, random.random_range(1..120)).await;
            if check_whole_or_none([&ben, &outsider], room, prefix, whole).await {
                break;
            }
            check_hidden_from_servers(&sites, room).await;
        }
        network.end_faults();
        join_via(&ben, "join", room, 0).await.expect_ok();
        assert!(check_whole_or_none([&ben, &outsider], room, prefix, whole).await);
        // A repeated join can have forked the room. The next event has both branches as its past.
        anna.send_state(room, "m.room.topic", "", json!({"topic": prefix})).await;
        has_same_state(&anna, &ben, room).await;
        assert_eq!(state_ids(&outsider, room).await, state_ids(&anna, room).await);
        ben.leave(room).await;
        has_membership(&anna, room, &ben, "leave").await;
    }
    check_store(&mut sites[1]).await;
}
