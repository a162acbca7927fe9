//! Administrators import people from a list, and invite them.

use alphorn_tests::server::SERVER_NAME;
use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

use crate::admin_api::{ADMIN, administrator};
use crate::manage_groups::settled;

async fn import(root: &User, people: &Value, dry_run: bool) -> Value {
    let request = json!({"people": people, "dry_run": dry_run, "with_rooms": true});
    root.post(&format!("{ADMIN}/people/import"), request).await.expect_ok()
}

fn column(result: &Value, key: &str) -> Vec<Value> {
    result["people"].as_array().unwrap().iter().map(|person| person[key].clone()).collect()
}

#[tokio::test]
async fn a_list_is_previewed_imported_and_changes_nothing_the_second_time() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let people = json!([
        {"username": "n.frei", "suggested": true, "display_name": "Nadia Frei", "department": "Ward 4B",
         "role": "charge nurse", "phone": "+41 44 555 01 02", "email": "nadia@example.org",
         "groups": ["Ward 4B", "Bed coordination"]},
        {"username": "b.luethi", "suggested": true, "display_name": "Beat Lüthi", "department": "Technical services",
         "groups": ["Technical services", "bed coordination"]},
    ]);
    let preview = import(&root, &people, true).await;
    assert_eq!(column(&preview, "effect"), ["created", "created"]);
    assert_eq!(preview["new_groups"], json!(["Bed coordination", "Technical services", "Ward 4B"]));
    root.get(&format!("{ADMIN}/people/{}", segment(&format!("@n.frei:{SERVER_NAME}"))))
        .await
        .expect_error(404, "M_NOT_FOUND");

    assert_eq!(import(&root, &people, false).await, preview);
    let again = import(&root, &people, true).await;
    assert_eq!(column(&again, "effect"), ["unchanged", "unchanged"]);
    assert_eq!(again["new_groups"], json!([]));
    for group in group_ids(&root).await {
        settled(&root, &group).await;
    }
    let records = async || root.get(&format!("{ADMIN}/storage")).await.expect_ok()["records"].clone();
    let before = records().await;
    import(&root, &people, false).await;
    assert_eq!(records().await, before);
    assert!(server.log_errors().is_empty());
    let profile = format!("/_matrix/client/v3/profile/{}", segment(&format!("@n.frei:{SERVER_NAME}")));
    let profile = root.get(&profile).await.expect_ok();
    assert_eq!(
        (&profile["displayname"], &profile["io.alphorn.email"]),
        (&json!("Nadia Frei"), &json!("nadia@example.org"))
    );

    // Nadia changes the department: she leaves the room of the former one.
    let moved = json!([{"username": "n.frei", "display_name": "Nadia Frei", "department": "Pharmacy", "groups": ["Pharmacy"]}]);
    let preview = import(&root, &moved, true).await;
    assert_eq!(preview["people"][0]["changes"], json!(["department", "groups"]));
    import(&root, &moved, false).await;
    let person = root.get(&format!("{ADMIN}/people/{}", segment(&format!("@n.frei:{SERVER_NAME}")))).await;
    let groups = person.expect_ok()["groups"].clone();
    assert_eq!(
        groups.as_array().unwrap().iter().map(|group| &group["name"]).collect::<Vec<_>>(),
        ["Bed coordination", "Pharmacy"]
    );
}

async fn group_ids(root: &User) -> Vec<String> {
    let page = root.get(&format!("{ADMIN}/groups?limit=200")).await.expect_ok();
    let groups = page["entries"].as_array().unwrap().iter();
    groups.map(|group| group["group_id"].as_str().unwrap().to_owned()).collect()
}

#[tokio::test]
async fn people_with_the_same_name_get_different_usernames() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    server.register("a.meier").await;
    let person = |email: &str, skip: usize| json!({"username": "a.meier", "suggested": true, "skip": skip, "display_name": "Anna Meier", "email": email});
    // The existing account belongs to somebody else, and the two people of the list have different addresses.
    let people = json!([person("anna@example.org", 0), person("meier@example.org", 1)]);
    let names = column(&import(&root, &people, true).await, "username");
    assert_eq!(names, ["a.meier2", "a.meier3"]);
    let chosen =
        |name: &Value, email: &str| json!({"username": name, "display_name": "Anna Meier", "email": email});
    let people = json!([chosen(&names[0], "anna@example.org"), chosen(&names[1], "meier@example.org")]);
    import(&root, &people, false).await;
    let reversed = json!([person("meier@example.org", 0), person("anna@example.org", 0)]);
    let imported = import(&root, &reversed, true).await;
    assert_eq!(column(&imported, "username"), ["a.meier3", "a.meier2"]);
    assert_eq!(column(&imported, "effect"), ["unchanged", "unchanged"]);
}

#[tokio::test]
async fn the_preview_says_why_a_person_cannot_be_imported() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let alice = server.register("alice").await;
    let deactivate = format!("{ADMIN}/people/{}/deactivate", segment(&alice.user_id));
    root.post(&deactivate, json!({})).await.expect_ok();
    let people = json!([
        {"username": "ok", "display_name": "Fine"},
        {"username": "ben", "display_name": " "},
        {"username": "b en", "display_name": "Ben"},
        {"username": "alice", "display_name": "Alice"},
        {"username": "ben", "display_name": "Ben", "phone": "none"},
        {"username": "ben", "display_name": "Ben", "email": "ben"},
    ]);
    let expected = [
        Value::Null,
        json!("invalid_name"),
        json!("invalid_username"),
        json!("former_person"),
        json!("invalid_phone"),
        json!("invalid_email"),
    ];
    assert_eq!(column(&import(&root, &people, true).await, "problem"), expected);
    // The others are imported.
    assert_eq!(column(&import(&root, &people, false).await, "problem"), expected);
    let path = format!("{ADMIN}/people?kind=without_password");
    assert_eq!(root.get(&path).await.expect_ok()["entries"].as_array().unwrap().len(), 1);
    let many = vec![json!({"username": "x", "display_name": "X"}); 201];
    let request = json!({"people": many});
    root.post(&format!("{ADMIN}/people/import"), request).await.expect_error(400, "M_INVALID_PARAM");
}

#[tokio::test]
async fn three_hundred_people_are_imported_and_join_their_rooms_although_the_server_is_killed() {
    let mut server = Server::start().await;
    let root = administrator(&server).await;
    let departments = ["Ward 4B", "Pharmacy", "Radiology"];
    let people: Vec<Value> = (0..300)
        .map(|number| {
            let department = departments[number % departments.len()];
            json!({"username": format!("person{number}"), "display_name": format!("Person {number}"),
                "department": department, "groups": ["Everybody", department]})
        })
        .collect();
    for part in people.chunks(100) {
        import(&root, &json!(part), false).await;
    }
    server.kill();
    server.start_again().await;
    for group in group_ids(&root).await {
        let details = settled(&root, &group).await;
        let (members, room) = (details["group"]["members"].as_u64().unwrap(), &details["rooms"][0]);
        assert_eq!(members, if details["group"]["name"] == "Everybody" { 300 } else { 100 });
        // The administrator created the rooms.
        assert_eq!(room["joined"], members + 1, "{details}");
    }

    let users: Vec<String> = (0..200).map(|number| format!("@person{number}:{SERVER_NAME}")).collect();
    let invitations = format!("{ADMIN}/people/invitations");
    let invited = root.post(&invitations, json!({"user_ids": users})).await.expect_ok();
    let invited = invited["invitations"].as_array().unwrap();
    assert_eq!(invited.len(), 200);
    let accept = json!({"code": invited[7]["code"], "password": "correct horse battery"});
    let session = server.post("/_alphorn/v1/invitation/accept", accept).await.expect_ok();
    let person = User::from_login(server.client(), &session).unwrap();
    let rooms = person.get("/_matrix/client/v3/joined_rooms").await.expect_ok();
    assert_eq!(rooms["joined_rooms"].as_array().unwrap().len(), 2);
    // Who has a password gets no further invitation.
    let again = json!({"user_ids": [person.user_id]});
    assert_eq!(root.post(&invitations, again).await.expect_ok()["invitations"], json!([]));
}

#[tokio::test]
async fn an_import_does_not_trust_profiles_and_does_not_bring_back_people_who_left() {
    let server = Server::start().await;
    let (root, eva) = (administrator(&server).await, server.register("eva").await);
    let profile = format!("/_matrix/client/v3/profile/{}", segment(&eva.user_id));
    let person = format!("{ADMIN}/people/{}", segment(&eva.user_id));
    let list = |department: &str, confirmed: bool| {
        json!([{"username": "eva", "suggested": true, "confirmed": confirmed, "display_name": "Eva Roth",
            "department": department, "groups": [department]}])
    };
    eva.put(&format!("{profile}/displayname"), json!({"displayname": "Eva Roth"})).await.expect_ok();
    assert_eq!(
        column(&import(&root, &list("Personnel", false), false).await, "problem"),
        ["unconfirmed_account"]
    );
    assert_eq!(column(&import(&root, &list("Personnel", true), false).await, "username"), ["eva"]);

    eva.put(&format!("{profile}/displayname"), json!({"displayname": "Evi"})).await.expect_ok();
    eva.delete(&format!("{profile}/io.alphorn.department")).await.expect_ok();
    import(&root, &list("Kitchen", false), false).await;
    let groups = root.get(&person).await.expect_ok()["groups"].clone();
    assert_eq!((&groups[0]["name"], &groups[1]), (&json!("Kitchen"), &Value::Null));

    root.post(&format!("{person}/deactivate"), json!({})).await.expect_ok();
    assert_eq!(column(&import(&root, &list("Kitchen", true), false).await, "problem"), ["former_person"]);
    let namesake = json!([{"username": "eva", "suggested": true, "display_name": "Eva Weiss"}]);
    assert_eq!(column(&import(&root, &namesake, false).await, "username"), ["eva2"]);
}

#[tokio::test]
async fn a_corrected_email_address_ends_the_invitation() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let list = |email: &str| json!([{"username": "eva", "display_name": "Eva Roth", "email": email}]);
    let users = column(&import(&root, &list("wrong@example.org"), false).await, "user_id");
    let invited =
        root.post(&format!("{ADMIN}/people/invitations"), json!({"user_ids": users})).await.expect_ok();
    let check = async || {
        server.post("/_alphorn/v1/invitation", json!({"code": invited["invitations"][0]["code"]})).await
    };
    check().await.expect_ok();
    import(&root, &list("eva@example.org"), false).await;
    assert_ne!(check().await.status, 200);
}

#[tokio::test]
async fn the_preview_shows_a_phone_number_as_it_is_stored() {
    let server = Server::start().await;
    let people = json!([{"username": "ben", "display_name": "Ben", "phone": "41795550102"}]);
    let preview = import(&administrator(&server).await, &people, true).await;
    assert_eq!(preview["people"][0]["phone"], "+41795550102");
}
