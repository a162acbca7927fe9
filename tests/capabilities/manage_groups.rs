//! Administrators put people into groups, whose rooms they join by belonging to them.

use std::time::{Duration, Instant};

use alphorn_tests::wait;
use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

use crate::admin_api::{ADMIN, administrator};

/// Creates a group with a room, and returns the ids of both.
pub(crate) async fn create_group(root: &User, name: &str) -> (String, String) {
    let created = root.post(&format!("{ADMIN}/groups"), json!({"name": name, "with_room": true})).await;
    let created = created.expect_ok();
    let id = created["group"]["group_id"].as_str().unwrap().to_owned();
    (id, created["rooms"][0]["room_id"].as_str().unwrap().to_owned())
}

pub(crate) async fn change_members(root: &User, group: &str, add: &[&User], remove: &[&User]) {
    let ids = |users: &[&User]| users.iter().map(|user| user.user_id.clone()).collect::<Vec<_>>();
    let changes = json!({"add": ids(add), "remove": ids(remove)});
    root.post(&format!("{ADMIN}/groups/{group}/members"), changes).await.expect_ok();
}

/// Waits until everybody has joined and left the rooms of a group, and returns the group.
pub(crate) async fn settled(root: &User, group: &str) -> Value {
    let end = Instant::now() + Duration::from_secs(60);
    loop {
        let details = root.get(&format!("{ADMIN}/groups/{group}")).await.expect_ok();
        if details["rooms"].as_array().unwrap().iter().all(|room| room["pending"] == 0) {
            return details;
        }
        assert!(Instant::now() < end, "{details}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

async fn joined_rooms(user: &User) -> Vec<String> {
    let rooms = user.get("/_matrix/client/v3/joined_rooms").await.expect_ok();
    let mut rooms: Vec<String> = serde_json::from_value(rooms["joined_rooms"].clone()).unwrap();
    rooms.sort();
    rooms
}

async fn wait_for_rooms(user: &User, expected: &[&String]) {
    let mut expected: Vec<String> = expected.iter().map(|room| (*room).clone()).collect();
    expected.sort();
    let expected = json!(expected);
    wait::for_value(
        &expected.to_string(),
        async || json!(joined_rooms(user).await),
        |rooms| *rooms == expected,
    )
    .await;
}

#[tokio::test]
async fn members_of_a_group_are_in_its_rooms_as_long_as_they_belong_to_it() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let (alice, ben) = (server.register("alice").await, server.register("ben").await);
    let own = root.create_room(json!({"name": "Own", "preset": "public_chat"})).await;
    ben.join(&own).await;
    let (ward, ward_room) = create_group(&root, "Ward 4B").await;
    let (night, night_room) = create_group(&root, "Night shift").await;
    for room in [&own, &night_room] {
        let path = format!("{ADMIN}/groups/{ward}/rooms/{}", segment(room));
        root.put(&path, json!({})).await.expect_ok();
    }
    change_members(&root, &ward, &[&alice, &ben], &[]).await;
    change_members(&root, &night, &[&alice], &[]).await;
    let details = settled(&root, &ward).await;
    assert_eq!((&details["group"]["name"], &details["group"]["members"]), (&json!("Ward 4B"), &json!(2)));
    wait_for_rooms(&alice, &[&own, &ward_room, &night_room]).await;
    wait_for_rooms(&ben, &[&own, &ward_room, &night_room]).await;
    assert_eq!(alice.state(&ward_room, "m.room.encryption", "").await["algorithm"], "m.megolm.v1.aes-sha2");
    let person = root.get(&format!("{ADMIN}/people/{}", segment(&alice.user_id))).await.expect_ok();
    assert_eq!(person["groups"][0]["name"], "Night shift");

    // Alice stays in the room of the other group, and Ben in the room that he had joined himself.
    change_members(&root, &ward, &[], &[&alice, &ben]).await;
    wait_for_rooms(&alice, &[&night_room]).await;
    wait_for_rooms(&ben, &[&own]).await;
    root.delete(&format!("{ADMIN}/groups/{night}")).await.expect_ok();
    wait_for_rooms(&alice, &[]).await;
    root.get(&format!("{ADMIN}/groups/{night}")).await.expect_error(404, "M_NOT_FOUND");
    assert!(server.log_errors().is_empty());
}

#[tokio::test]
async fn a_room_is_joined_and_left_when_it_is_added_to_a_group_and_removed() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let (alice, ben) = (server.register("alice").await, server.register("ben").await);
    let (group, first) = create_group(&root, "Pharmacy").await;
    change_members(&root, &group, &[&alice, &ben], &[]).await;
    wait_for_rooms(&ben, &[&first]).await;
    // Whoever leaves a room stays out of it until a group adds it again.
    ben.leave(&first).await;
    let second = root.create_room(json!({"name": "Stock"})).await;
    let path = format!("{ADMIN}/groups/{group}/rooms/{}", segment(&second));
    root.put(&path, json!({})).await.expect_ok();
    wait_for_rooms(&alice, &[&first, &second]).await;
    wait_for_rooms(&ben, &[&second]).await;
    root.delete(&path).await.expect_ok();
    wait_for_rooms(&alice, &[&first]).await;
    wait_for_rooms(&ben, &[]).await;

    // Administrators cannot reach rooms to which they cannot invite people.
    let private = alice.create_room(json!({"name": "Private"})).await;
    let path = format!("{ADMIN}/groups/{group}/rooms/{}", segment(&private));
    root.put(&path, json!({})).await.expect_error(403, "M_FORBIDDEN");
    let audit = root.get(&format!("{ADMIN}/audit?area=groups")).await.expect_ok();
    let entry = &audit["entries"][0];
    assert_eq!((&entry["action"], &entry["refused"]), (&json!("groups.add_room"), &json!("M_FORBIDDEN")));

    // Auditors cannot list groups, so each entry names its own.
    for entry in audit["entries"].as_array().unwrap() {
        assert!(entry["details"]["name"].is_string(), "{entry}");
    }
}

#[tokio::test]
async fn groups_can_be_listed_renamed_and_searched() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let groups = format!("{ADMIN}/groups");
    for name in ["Radiology", "cardiology", "Écho"] {
        root.post(&groups, json!({"name": name})).await.expect_ok();
    }
    root.post(&groups, json!({"name": "ECHO "})).await.expect_error(409, "IO.ALPHORN.NAME_IN_USE");
    root.post(&groups, json!({"name": " "})).await.expect_error(400, "M_INVALID_PARAM");
    let mut names = Vec::new();
    let mut from = String::new();
    for _ in 0..3 {
        let page = root.get(&format!("{groups}?limit=1&from={from}")).await.expect_ok();
        names.push(page["entries"][0]["name"].clone());
        from = page["next"].as_str().unwrap_or_default().to_owned();
    }
    assert_eq!((names, from.as_str()), (vec![json!("cardiology"), json!("Écho"), json!("Radiology")], ""));
    let found = root.get(&format!("{groups}?search=ec")).await.expect_ok();
    let id = found["entries"][0]["group_id"].as_str().unwrap();
    root.put(&format!("{groups}/{id}"), json!({"name": "Radiology"}))
        .await
        .expect_error(409, "IO.ALPHORN.NAME_IN_USE");
    let renamed = root.put(&format!("{groups}/{id}"), json!({"name": "Échographie"})).await.expect_ok();
    assert_eq!(renamed["group"]["name"], "Échographie");

    root.post(&groups, json!({"name": "L’équipe de nuit"})).await.expect_ok();
    for typed in ["l'equipe", "lequipe", "nuit"] {
        let found = root.get(&format!("{groups}?search={typed}")).await.expect_ok();
        assert_eq!(found["entries"].as_array().map(Vec::len), Some(1), "{typed}");
    }
}

#[tokio::test]
async fn whoever_leaves_the_organisation_leaves_groups_and_rooms() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let (alice, ben) = (server.register("alice").await, server.register("ben").await);
    let (group, room) = create_group(&root, "IT").await;
    change_members(&root, &group, &[&alice, &ben], &[]).await;
    wait_for_rooms(&alice, &[&room]).await;
    let event = alice.send_text(&room, "The password of the printer is on the printer.").await;
    let path = format!("{ADMIN}/people/{}/deactivate", segment(&alice.user_id));
    root.post(&path, json!({})).await.expect_ok();
    alice.get("/_matrix/client/v3/joined_rooms").await.expect_error(401, "M_UNKNOWN_TOKEN");
    let details = settled(&root, &group).await;
    assert_eq!((&details["group"]["members"], &details["rooms"][0]["joined"]), (&json!(1), &json!(2)));
    wait_for_rooms(&ben, &[&room]).await;
    assert!(ben.messages(&room).await.iter().any(|message| message["event_id"] == event));
    let change = json!({"add": [alice.user_id]});
    let members = format!("{ADMIN}/groups/{group}/members");
    root.post(&members, change).await.expect_error(403, "M_USER_DEACTIVATED");
}

#[tokio::test]
async fn the_command_line_changes_groups() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let alice = server.register("alice").await;
    let (group, room) = create_group(&root, "IT").await;
    let run = |arguments: &[&str]| {
        let output = server.run(arguments);
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8_lossy(&output.stdout).into_owned()
    };
    assert_eq!(run(&["group", "add", "it", "alice", "root"]), "Members of IT: 2\n");
    wait_for_rooms(&alice, &[&room]).await;
    assert!(run(&["group", "list"]).contains(&group));
    assert_eq!(run(&["group", "remove", "IT", "alice"]), "Members of IT: 1\n");
    wait_for_rooms(&alice, &[]).await;
    assert!(!server.run(&["group", "remove", "unknown", "alice"]).status.success());
    assert!(!server.run(&["group", "add", "TI", "alice"]).status.success());
    assert_eq!(run(&["group", "add", "--create", "TI", "alice"]), "Members of TI: 1\n");
}

#[tokio::test]
async fn a_new_group_does_not_use_a_room_that_somebody_else_has_named() {
    let server = Server::start().await;
    let (root, mallory) = (administrator(&server).await, server.register("mallory").await);
    let chat = root.create_room(json!({"preset": "trusted_private_chat", "invite": [mallory.user_id]})).await;
    mallory.join(&chat).await;
    mallory.send_state(&chat, "m.room.name", "", json!({"name": "Board"})).await;
    assert_ne!(create_group(&root, "Board").await.1, chat);
    let own = root.create_room(json!({"name": "Kitchen"})).await;
    assert_eq!(create_group(&root, "Kitchen").await.1, own);
}

#[tokio::test]
async fn former_members_leave_rooms_that_they_rejoined_or_that_were_upgraded() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let (alice, ben) = (server.register("alice").await, server.register("ben").await);
    let (group, old) = create_group(&root, "Personnel").await;
    change_members(&root, &group, &[&alice], &[]).await;
    settled(&root, &group).await;
    alice.leave(&old).await;
    let upgrade = format!("/_matrix/client/v3/rooms/{}/upgrade", segment(&old));
    let upgraded = root.post(&upgrade, json!({"new_version": "12"})).await.expect_ok();
    let new = upgraded["replacement_room"].as_str().unwrap().to_owned();
    for room in [&old, &new] {
        root.invite(room, &alice.user_id).await;
        alice.join(room).await;
    }
    change_members(&root, &group, &[&ben], &[&alice]).await;
    wait_for_rooms(&alice, &[]).await;
    wait_for_rooms(&ben, &[&old, &new]).await;
}
