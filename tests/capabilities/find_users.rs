//! Users find each other, see each other's presence, and prove their identity to other services.

use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

async fn search_users(user: &User, term: &str) -> Vec<String> {
    let body = json!({"search_term": term});
    let response = user.post("/_matrix/client/v3/user_directory/search", body).await.expect_ok();
    let results = response["results"].as_array().cloned().unwrap_or_default();
    results.iter().filter_map(|result| result["user_id"].as_str().map(str::to_owned)).collect()
}

async fn set_display_name(user: &User, name: &str) {
    let path = format!("/_matrix/client/v3/profile/{}/displayname", segment(&user.user_id));
    user.put(&path, json!({"displayname": name})).await.expect_ok();
}

#[tokio::test]
async fn users_in_shared_or_public_rooms_are_found_by_parts_of_their_names() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let hidden = server.register("hidden").await;
    let friend = server.register("friend").await;
    let open = server.register("open").await;
    for (user, display_name) in [(&hidden, "Zoë Hidden"), (&friend, "Zoë Müller"), (&open, "Zoë-Marie")] {
        set_display_name(user, display_name).await;
    }
    assert_eq!(search_users(&alice, "zoë").await, Vec::<String>::new());
    let room = alice.create_room(json!({"preset": "private_chat", "invite": [friend.user_id]})).await;
    friend.join(&room).await;
    let public = open.create_room(json!({"preset": "public_chat"})).await;

    let mut both = search_users(&alice, "ZOË").await;
    both.sort();
    assert_eq!(both, [friend.user_id.as_str(), open.user_id.as_str()]);
    assert_eq!(search_users(&alice, "müll zoë").await, [friend.user_id.as_str()]);
    assert_eq!(search_users(&alice, &friend.user_id).await, [friend.user_id.as_str()]);
    assert_eq!(search_users(&alice, "marie").await, [open.user_id.as_str()]);
    assert_eq!(search_users(&alice, "...").await, Vec::<String>::new());

    open.send_state(&public, "m.room.join_rules", "", json!({"join_rule": "invite"})).await;
    assert_eq!(search_users(&alice, "marie").await, Vec::<String>::new());
    open.send_state(
        &public,
        "m.room.history_visibility",
        "",
        json!({"history_visibility": "world_readable"}),
    )
    .await;
    assert_eq!(search_users(&alice, "marie").await, [open.user_id.as_str()]);
    set_display_name(&open, "Somebody else").await;
    assert_eq!(search_users(&alice, "marie").await, Vec::<String>::new());
    friend.leave(&room).await;
    assert_eq!(search_users(&alice, "müller").await, Vec::<String>::new());

    let search = "/_matrix/client/v3/user_directory/search";
    alice.post(search, json!({})).await.expect_error(400, "M_MISSING_PARAM");
    alice.post(search, json!({"search_term": 1})).await.expect_error(400, "M_BAD_JSON");
    let limited = alice.post(search, json!({"search_term": "somebody", "limit": 0})).await.expect_ok();
    assert_eq!(limited, json!({"results": [], "limited": true}));
}

#[tokio::test]
async fn a_whole_username_finds_a_user_without_a_shared_room() {
    let server = Server::start().await;
    let (alice, hidden) = (server.register("alice").await, server.register("hidden").await);
    let find = async |term: &str| {
        let body = json!({"search_term": term, "io.alphorn.by_username": true});
        let response = alice.post("/_matrix/client/v3/user_directory/search", body).await.expect_ok();
        response["results"][0]["user_id"].clone()
    };

    for term in ["Hidden", "@hidden", &hidden.user_id] {
        assert_eq!(find(term).await, hidden.user_id, "{term}");
    }
    for term in ["hid", "@hidden:elsewhere.example"] {
        assert_eq!(find(term).await, Value::Null, "{term}");
    }
    assert_eq!(search_users(&alice, "hidden").await, Vec::<String>::new());
}

#[tokio::test]
async fn users_who_share_a_room_see_each_others_presence() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let bob = server.register("bob").await;
    let status = |user: &User| format!("/_matrix/client/v3/presence/{}/status", segment(&user.user_id));
    alice.put(&status(&alice), json!({"presence": "online", "status_msg": "here"})).await.expect_ok();
    bob.get(&status(&alice)).await.expect_error(403, "M_FORBIDDEN");

    let room = alice.create_room(json!({"preset": "private_chat", "invite": [bob.user_id]})).await;
    bob.join(&room).await;
    let seen = bob.get(&status(&alice)).await.expect_ok();
    assert_eq!(seen["presence"], "online");
    assert_eq!(seen["status_msg"], "here");
    assert_eq!(seen["currently_active"], true);

    bob.put(&status(&alice), json!({"presence": "offline"})).await.expect_error(403, "M_FORBIDDEN");
    alice.put(&status(&alice), json!({"presence": "asleep"})).await.expect_error(400, "M_BAD_JSON");
    alice.put(&status(&alice), json!({})).await.expect_error(400, "M_MISSING_PARAM");
    let long = json!({"presence": "online", "status_msg": "x".repeat(1_001)});
    alice.put(&status(&alice), long).await.expect_error(400, "M_INVALID_PARAM");

    let mutual = |user: &User| format!("/_matrix/client/v1/mutual_rooms?user_id={}", segment(&user.user_id));
    let rooms = alice.get(&mutual(&bob)).await.expect_ok();
    assert_eq!(rooms, json!({"joined": [room], "count": 1}));
    alice.get(&mutual(&alice)).await.expect_error(400, "M_INVALID_PARAM");
    alice.get("/_matrix/client/v1/mutual_rooms").await.expect_error(400, "M_MISSING_PARAM");
}

#[tokio::test]
async fn activity_changes_presence_unless_the_user_appears_offline() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let bob = server.register("bob").await;
    let status = |user: &User| format!("/_matrix/client/v3/presence/{}/status", segment(&user.user_id));
    let room = alice.create_room(json!({"preset": "private_chat", "invite": [bob.user_id]})).await;
    let hidden = "/_matrix/client/v3/sync?set_presence=offline";
    let since = bob.get(hidden).await.expect_ok()["next_batch"].as_str().unwrap().to_owned();
    bob.join(&room).await;
    // Alice has never synced, so she is offline. Creating the room still counts as activity.
    let sync = bob.get(&format!("{hidden}&since={since}")).await.expect_ok();
    let presence = sync["presence"]["events"].as_array().unwrap().clone();
    let presence = presence.iter().find(|event| event["sender"] == alice.user_id).unwrap();
    assert_eq!(presence["content"]["presence"], "offline");
    assert!(presence["content"]["last_active_ago"].is_u64());

    alice.put(&status(&alice), json!({"presence": "offline"})).await.expect_ok();
    alice.send_text(&room, "nobody is here").await;
    assert_eq!(bob.get(&status(&alice)).await.expect_ok()["presence"], "offline");
    alice.get("/_matrix/client/v3/sync?set_presence=unavailable").await.expect_ok();
    assert_eq!(bob.get(&status(&alice)).await.expect_ok()["presence"], "unavailable");
    alice.send_text(&room, "here I am").await;
    assert_eq!(bob.get(&status(&alice)).await.expect_ok()["presence"], "online");
}

#[tokio::test]
async fn an_openid_token_proves_the_users_identity_to_another_service() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let eve = server.register("eve").await;
    let path = format!("/_matrix/client/v3/user/{}/openid/request_token", segment(&alice.user_id));
    eve.post(&path, json!({})).await.expect_error(403, "M_FORBIDDEN");
    let token: Value = alice.post(&path, json!({})).await.expect_ok();
    let text = token["access_token"].as_str().unwrap();
    let userinfo = |token: &str| format!("/_matrix/federation/v1/openid/userinfo?access_token={token}");
    assert_eq!(server.get(&userinfo(text)).await.expect_ok(), json!({"sub": alice.user_id}));
    server.get(&userinfo("guess")).await.expect_error(401, "M_UNKNOWN_TOKEN");
    // The token cannot be used as an access token.
    let mut stolen = alice.clone();
    stolen.access_token = text.to_owned();
    stolen.get("/_matrix/client/v3/account/whoami").await.expect_error(401, "M_UNKNOWN_TOKEN");
}

#[tokio::test]
async fn the_user_directory_can_include_all_users() {
    let search = "/_matrix/client/v3/user_directory/search";
    for (directory, results) in [("everybody", 1), ("acquainted", 0), ("auto", 0)] {
        let config = format!("[people]\ndirectory = \"{directory}\"\n");
        let server = Server::builder().config(&config).start().await;
        let alice = server.register("alice").await;
        server.register("bruno").await;
        let response = alice.post(search, json!({"search_term": "bru"})).await.expect_ok();
        assert_eq!(response["results"].as_array().unwrap().len(), results, "{directory}: {response}");
    }
}

#[tokio::test]
async fn users_are_found_without_typing_accents() {
    let server = Server::start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({"preset": "public_chat"})).await;
    bob.join(&room).await;
    for (display_name, term) in [
        ("Nguyễn Văn Ánh", "nguyen van a"),
        ("Straße", "strasse"),
        ("İpek", "ipek"),
        ("Søren", "soren"),
        ("Le\u{301}on", "léon"),
        ("山田太郎", "太郎"),
    ] {
        set_display_name(&bob, display_name).await;
        assert_eq!(search_users(&alice, term).await, [bob.user_id.as_str()], "{display_name} by {term}");
    }
}

#[tokio::test]
async fn the_presence_in_a_sync_request_applies_immediately() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let status = format!("/_matrix/client/v3/presence/{}/status", segment(&alice.user_id));
    alice.sync(None).await;
    for state in ["unavailable", "offline"] {
        alice.put(&status, json!({"presence": "online"})).await.expect_ok();
        alice.sync_with(None, &format!("timeout=0&set_presence={state}")).await;
        assert_eq!(alice.get(&status).await.expect_ok()["presence"], state);
    }
}

/// A server of an organisation: everybody is found.
async fn organisation() -> Server {
    Server::builder().config("[people]\ndirectory = \"everybody\"\n").start().await
}

#[tokio::test]
async fn colleagues_are_listed_with_role_and_presence() {
    let server = organisation().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let field = |key: &str| format!("/_matrix/client/v3/profile/{}/io.alphorn.{key}", segment(&bob.user_id));
    bob.put(&field("role"), json!({"io.alphorn.role": "Charge nurse"})).await.expect_ok();
    bob.put(&field("other"), json!({"io.alphorn.other": "not in the list"})).await.expect_ok();
    bob.sync(None).await;
    let page = alice.get("/_alphorn/v1/people").await.expect_ok();
    let people = page["people"].as_array().unwrap();
    assert_eq!(people.len(), 2, "{page}");
    assert_eq!(people[0]["user_id"], alice.user_id);
    assert_eq!(people[1]["profile"], json!({"displayname": "bob", "io.alphorn.role": "Charge nurse"}));
    assert_eq!(people[1]["presence"], "online");
    assert!(page.get("next_batch").is_none());
    let rest = alice.get(&format!("/_alphorn/v1/people?from={}", segment(&alice.user_id))).await.expect_ok();
    assert_eq!(rest["people"].as_array().unwrap().len(), 1);
    server.get("/_alphorn/v1/people").await.expect_error(401, "M_MISSING_TOKEN");

    let open = Server::start().await;
    let eve = open.register("eve").await;
    open.register("stranger").await;
    let page = eve.get("/_alphorn/v1/people").await.expect_ok();
    assert_eq!(page["people"].as_array().unwrap().len(), 1, "where strangers can register: {page}");
}

#[tokio::test]
async fn a_colleague_joins_a_direct_chat_without_accepting_it() {
    let server = organisation().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let direct = json!({"preset": "trusted_private_chat", "is_direct": true, "invite": [bob.user_id]});
    let room = alice.create_room(direct.clone()).await;
    bob.send_text(&room, "I did not have to accept anything").await;
    let chats = format!("/_matrix/client/v3/user/{}/account_data/m.direct", segment(&bob.user_id));
    assert_eq!(bob.get(&chats).await.expect_ok(), json!({ &alice.user_id: [room] }));

    let ignored =
        format!("/_matrix/client/v3/user/{}/account_data/m.ignored_user_list", segment(&bob.user_id));
    bob.put(&ignored, json!({"ignored_users": { &alice.user_id: {} }})).await.expect_ok();
    let unwanted = alice.create_room(direct).await;
    let joined = bob.get("/_matrix/client/v3/joined_rooms").await.expect_ok();
    assert_eq!(joined["joined_rooms"], json!([room]), "{unwanted} has to be accepted");
}

/// Otherwise somebody could fill the other person's list of rooms.
#[tokio::test]
async fn only_a_few_direct_chats_with_the_same_person_open_without_an_invitation() {
    let server = organisation().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let direct = json!({"preset": "trusted_private_chat", "is_direct": true, "invite": [bob.user_id]});
    for _ in 0..8 {
        alice.create_room(direct.clone()).await;
    }
    let sync = bob.sync(None).await;
    let count = |membership: &str| sync["rooms"][membership].as_object().map_or(0, serde_json::Map::len);
    assert_eq!((count("join"), count("invite")), (5, 3));
}

#[tokio::test]
async fn a_device_fetches_only_the_parts_of_the_list_that_have_changed() {
    let server = organisation().await;
    let alice = server.register("alice").await;
    let bob = server.register("bob").await;
    let changes = async |known: &Value| {
        let path = format!("/_alphorn/v1/people/changes?known={}", known.as_str().unwrap());
        alice.get(&path).await.expect_ok()
    };
    let parts = |changes: &Value| changes["parts"].as_object().unwrap().values().cloned().collect::<Vec<_>>();

    let first = changes(&json!("")).await;
    assert_eq!(
        (parts(&first).len(), &first["complete"], &first["presence"]),
        (2, &json!(true), &json!("--"))
    );

    bob.sync(None).await;
    let unchanged = changes(&first["known"]).await;
    let is_bob_first = parts(&first)[0][0]["user_id"] == bob.user_id;
    assert_eq!((&unchanged["parts"], &unchanged["known"]), (&json!({}), &first["known"]));
    assert_eq!(unchanged["presence"], if is_bob_first { "o-" } else { "-o" });

    let phone = format!("/_matrix/client/v3/profile/{}/io.alphorn.phone", segment(&bob.user_id));
    bob.put(&phone, json!({"io.alphorn.phone": "4711"})).await.expect_ok();
    let changed = changes(&first["known"]).await;
    let profile = json!({"displayname": "bob", "io.alphorn.phone": "4711"});
    assert_eq!(parts(&changed), [json!([{"user_id": bob.user_id, "profile": profile}])]);

    let admin = crate::admin_api::administrator(&server).await;
    let before = changes(&changed["known"]).await;
    let lock = format!("/_alphorn/admin/v1/people/{}/lock", segment(&bob.user_id));
    admin.put(&lock, json!({"locked": true})).await.expect_ok();
    assert_eq!(parts(&changes(&before["known"]).await), [json!([])]);

    alice.get("/_alphorn/v1/people/changes?known=abcd").await.expect_error(400, "M_INVALID_PARAM");
}

#[tokio::test]
async fn the_list_of_colleagues_shows_each_change_at_once() {
    let server = organisation().await;
    let alice = server.register("alice").await;
    let people = async || alice.get("/_alphorn/v1/people").await.expect_ok()["people"].take();
    assert!(people().await.get(1).is_none());

    let bob = server.register("bob").await;
    assert_eq!(people().await[1]["profile"], json!({"displayname": "bob"}));

    let role = format!("/_matrix/client/v3/profile/{}/io.alphorn.role", segment(&bob.user_id));
    bob.put(&role, json!({"io.alphorn.role": "Porter"})).await.expect_ok();
    assert_eq!(people().await[1]["profile"]["io.alphorn.role"], "Porter");

    bob.sync(None).await;
    assert_eq!(people().await[1]["presence"], "online");
}
