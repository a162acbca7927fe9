//! A site joins a room whose state is stored in several parts.

use alphorn_tests::{User, alerts::until, sites::Sites, user::room_path};
use futures_util::future::join_all;
use serde_json::{Value, json};

use super::rooms::{has_membership, join_via, state_ids};
use crate::purge_history::check_store;

/// Returns the numbers of joined and invited members.
async fn counts(user: &User, room: &str) -> (Value, Value) {
    let mut summary = user.sync(None).await["rooms"]["join"][room]["summary"].take();
    (summary["m.joined_member_count"].take(), summary["m.invited_member_count"].take())
}

#[tokio::test]
async fn a_site_gets_the_whole_state_of_a_large_room_and_counts_its_members() {
    let mut sites = Sites::start(2).await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let room = anna.create_room(json!({ "preset": "public_chat" })).await;
    for round in 0..26 {
        let keys: Vec<_> = (0..20).map(|number| format!("{round}.{number}")).collect();
        join_all(keys.iter().map(|key| anna.send_state(&room, "org.example.bed", key, json!({})))).await;
    }
    let mut others = Vec::new();
    for name in ["carla", "dora", "emil", "fritz", "gina"] {
        let user = sites[0].register(name).await;
        anna.invite(&room, &user.user_id).await;
        others.push(user);
    }
    for user in &others[..3] {
        user.join(&room).await;
    }

    join_via(&ben, "join", &room, 0).await.expect_ok();
    assert_eq!(state_ids(&ben, &room).await, state_ids(&anna, &room).await);
    assert_eq!(counts(&ben, &room).await, (json!(5), json!(2)));
    let search = json!({ "search_term": "emil" });
    let found = ben.post("/_matrix/client/v3/user_directory/search", search).await.expect_ok();
    assert_eq!(found["results"][0]["user_id"], others[2].user_id);

    // A site gets events as long as one of its members is counted.
    for user in [&anna, &others[0], &others[1]] {
        user.leave(&room).await;
        has_membership(&ben, &room, user, "leave").await;
    }
    let event = ben.send_text(&room, "still here").await;
    let path = room_path(&room, &format!("event/{}", alphorn_tests::segment(&event)));
    until("the last member gets it", async || others[2].get(&path).await.status == 200).await;

    // A second join replaces the state.
    ben.leave(&room).await;
    has_membership(&others[2], &room, &ben, "leave").await;
    for user in [&others[0], &others[3], &others[4]] {
        user.join(&room).await;
    }
    join_via(&ben, "join", &room, 0).await.expect_ok();
    assert_eq!(state_ids(&ben, &room).await, state_ids(&others[2], &room).await);
    assert_eq!(counts(&ben, &room).await, (json!(5), json!(0)));
    check_store(&mut sites[1]).await;
}
