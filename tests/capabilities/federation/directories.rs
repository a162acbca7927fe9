//! People find the people and rooms of other sites, and listen to their calls.

use alphorn_tests::alerts::{set_profile, until};
use alphorn_tests::{User, segment, sites::Sites, user::room_path};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::{Value, json};

use super::files::download;
use crate::admin_api::{ADMIN, administrator};

const V3: &str = "/_matrix/client/v3";

fn profile_path(user: &User) -> String {
    format!("{V3}/profile/{}", segment(&user.user_id))
}

async fn set_field(user: &User, key: &str, value: &str) {
    user.put(&format!("{}/{key}", profile_path(user)), json!({ key: value })).await.expect_ok();
}

/// Returns a field of each object in a list.
fn column(list: &Value, field: &str) -> Vec<String> {
    list.as_array()
        .unwrap()
        .iter()
        .map(|entry| entry[field].as_str().unwrap_or_default().to_owned())
        .collect()
}

/// Returns the names that a search finds.
async fn search(user: &User, term: &str) -> Vec<String> {
    let found = user.post(&format!("{V3}/user_directory/search"), json!({"search_term": term})).await;
    column(&found.expect_ok()["results"], "display_name")
}

#[tokio::test]
async fn the_people_of_all_sites_are_in_one_directory_also_during_a_cut() {
    let mut sites = Sites::builder(2).config("people.directory = 'everybody'").start().await;
    let (root, anna) = (administrator(&sites[0]).await, sites[0].register("anna").await);
    let ben = administrator(&sites[1]).await;
    let avatar = anna.upload("image/png", "portrait").await;
    set_field(&anna, "avatar_url", &avatar).await;
    set_profile(&anna, "department", "Radiology").await;
    set_profile(&anna, "phone", "4711").await;
    set_field(&anna, "displayname", "Anna Zürcher").await;
    until("the name is copied", async || search(&ben, "zurch ann").await == ["Anna Zürcher"]).await;
    let copy = format!("{ADMIN}/media/{}", segment(avatar.trim_start_matches("mxc://")));
    until("the avatar is copied", async || ben.get(&copy).await.status == 200).await;
    let phone = format!("{}/io.alphorn.phone", profile_path(&anna));
    assert_eq!(ben.get(&phone).await.expect_ok(), json!({"io.alphorn.phone": "4711"}));
    ben.get(&format!("{V3}/profile/@nobody:site0.test")).await.expect_error(404, "M_NOT_FOUND");

    sites.cut(0, 1);
    sites[1].kill();
    sites[1].start_again().await;
    let own = ben.get("/_alphorn/v1/people").await.expect_ok();
    let others = ben.get(&format!("/_alphorn/v1/people?from={}", own["next_batch"].as_str().unwrap())).await;
    let mut profile =
        json!({"displayname": "Anna Zürcher", "avatar_url": avatar, "io.alphorn.department": "Radiology"});
    assert_eq!(ben.get(&profile_path(&anna)).await.expect_ok(), profile);
    profile["io.alphorn.site"] = json!("site0.test");
    assert_eq!(others.expect_ok()["people"][0]["profile"], profile);
    assert_eq!(download(&ben, &avatar).await.bytes, "portrait");

    root.put(&format!("{ADMIN}/people/{}/lock", segment(&anna.user_id)), json!({"locked": true}))
        .await
        .expect_ok();
    sites.heal(0, 1);
    until("the leaver disappears", async || search(&ben, "anna").await.is_empty()).await;
    let peer = sites.peer_named(0, "site1.test");
    let page = peer
        .get("/_matrix/federation/unstable/io.alphorn/people?since=4096.of-another-log")
        .await
        .expect_ok();
    assert_eq!((&page["restarted"], &page["people"][&anna.user_id]), (&json!(true), &Value::Null));
}

/// The first site cannot use the token that a user of the second one presents to it for anything else.
async fn check_audience(sites: &Sites, user: &User, room: &str) {
    let request = async |audience: String| {
        let path = format!("{V3}/user/{}/openid/request_token", segment(&user.user_id));
        user.post(&path, json!({"io.alphorn.audience": audience})).await.expect_ok()
    };
    let present = async |site: usize, token: &Value| {
        let body = json!({"room": room, "openid_token": token, "device_id": "A"});
        sites[site].post("/_alphorn/v1/calls/sfu/get", body).await
    };
    let token = request(format!("call site0.test {room}")).await;
    present(0, &token).await.expect_ok();
    present(1, &token).await.expect_status(401);
    let text = token["access_token"].as_str().unwrap();
    let userinfo = format!("/_matrix/federation/v1/openid/userinfo?access_token={text}");
    sites[1].get(&userinfo).await.expect_error(401, "M_UNKNOWN_TOKEN");
    for audience in [format!("call site2.test {room}"), "call site0.test !other".to_owned()] {
        present(0, &request(audience).await).await.expect_status(401);
    }
}

#[tokio::test]
async fn members_on_other_servers_are_found_by_names_that_one_can_see_and_may_listen() {
    let config =
        "people.directory = 'acquainted'\npublic_base_url = 'http://localhost'\ncalls.listen = '127.0.0.1:0'";
    let sites = Sites::builder(2).config(config).start().await;
    let anna = sites[0].register("anna").await;
    let (ben, eve) = (sites[1].register("ben").await, sites[1].register("eve").await);
    set_field(&anna, "displayname", "Anna Zürcher").await;
    set_profile(&anna, "phone", "4711").await;
    assert_eq!(ben.get(&profile_path(&anna)).await.expect_ok(), json!({"displayname": "Anna Zürcher"}));
    let room = anna.create_room(json!({"preset": "private_chat"})).await;
    anna.send_state(
        &room,
        "m.room.member",
        &anna.user_id,
        json!({"membership": "join", "displayname": "Owl"}),
    )
    .await;
    anna.invite(&room, &ben.user_id).await;
    ben.join(&room).await;
    assert_eq!(search(&ben, "owl").await, ["Owl"]);
    assert_eq!((search(&eve, "owl").await, search(&eve, "anna").await), (vec![], vec![]));

    let request_token = async |user: &User| {
        let path = format!("{V3}/user/{}/openid/request_token", segment(&user.user_id));
        let token = user.post(&path, json!({})).await.expect_ok();
        sites[0]
            .post(
                "/_alphorn/v1/calls/sfu/get",
                json!({"room": room, "openid_token": token, "device_id": "A"}),
            )
            .await
    };
    request_token(&eve).await.expect_error(401, "M_UNAUTHORIZED");
    let mut validate = String::new();
    for (user, can_publish) in [(&anna, true), (&ben, false)] {
        let jwt = request_token(user).await.expect_ok()["jwt"].as_str().unwrap().to_owned();
        let claims = URL_SAFE_NO_PAD.decode(jwt.split('.').nth(1).unwrap()).unwrap();
        assert_eq!(serde_json::from_slice::<Value>(&claims).unwrap()["video"]["canPublish"], can_publish);
        validate = format!("/_alphorn/v1/calls/rtc/validate?access_token={jwt}");
        assert_eq!(sites[0].get(&validate).await.status, 200);
    }
    check_audience(&sites, &ben, &room).await;
    anna.post(&room_path(&room, "kick"), json!({"user_id": ben.user_id})).await.expect_ok();
    assert_eq!(sites[0].get(&validate).await.status, 401);
    until("the name disappears with the room", async || search(&ben, "owl").await.is_empty()).await;
}

#[tokio::test]
async fn rooms_of_other_sites_are_found_unless_their_residency_forbids_it() {
    let sites = Sites::builder(2).labels(0, &["ch"]).start().await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let publish = async |name: &str, state: Value| {
        anna.create_room(
            json!({"name": name, "room_alias_name": name, "visibility": "public", "initial_state": state}),
        )
        .await
    };
    let cafeteria = publish("cafeteria", json!([])).await;
    let ward =
        publish("ward", json!([{"type": "io.alphorn.residency", "content": {"labels": ["ch"]}}])).await;
    let private = anna.create_room(json!({"preset": "private_chat"})).await;

    let found = ben.get(&format!("{V3}/directory/room/%23cafeteria:site0.test")).await.expect_ok();
    assert_eq!(found, json!({"room_id": cafeteria, "servers": ["site0.test"]}));
    ben.get(&format!("{V3}/directory/room/%23ward:site0.test")).await.expect_error(404, "M_NOT_FOUND");
    let directory = format!("{V3}/publicRooms?server=site0.test");
    assert_eq!(column(&ben.get(&directory).await.expect_ok()["chunk"], "name"), ["cafeteria"]);
    for (term, count) in [("cafe", 1), ("ward", 0), ("other", 0)] {
        let found = ben.post(&directory, json!({"filter": {"generic_search_term": term}})).await.expect_ok();
        assert_eq!(column(&found["chunk"], "name").len(), count, "{term}");
    }

    let space = json!({"preset": "public_chat", "creation_content": {"type": "m.space"}});
    let (root, branch) = (ben.create_room(space.clone()).await, anna.create_room(space).await);
    for child in [&cafeteria, &ward, &private] {
        anna.send_state(&branch, "m.space.child", child, json!({"via": ["site0.test"], "order": "a"})).await;
    }
    anna.send_state(&branch, "m.space.child", &root, json!({"via": ["site1.test"]})).await;
    ben.send_state(&root, "m.space.child", &branch, json!({"via": ["stranger.test", "site0.test"]})).await;
    let hierarchy = format!("/_matrix/client/v1/rooms/{}/hierarchy", segment(&root));
    let expected = [root.as_str(), &branch, &cafeteria];
    assert_eq!(column(&ben.get(&hierarchy).await.expect_ok()["rooms"], "room_id"), expected);
    let summary = ben.get("/_matrix/client/v1/room_summary/%23cafeteria:site0.test").await.expect_ok();
    assert_eq!((&summary["name"], &summary["membership"]), (&json!("cafeteria"), &json!("leave")));
    for hidden in [&ward, &private] {
        let path = format!("/_matrix/client/v1/room_summary/{}?via=site0.test", segment(hidden));
        ben.get(&path).await.expect_error(404, "M_NOT_FOUND");
    }

    let canonical = room_path(&root, "state/m.room.canonical_alias");
    ben.put(&canonical, json!({"alias": "#cafeteria:site0.test"})).await.expect_error(400, "M_BAD_ALIAS");
    ben.join("#cafeteria:site0.test").await;
    ben.put(&format!("{V3}/directory/room/%23lunch:site1.test"), json!({"room_id": cafeteria}))
        .await
        .expect_ok();
    anna.send_state(&cafeteria, "m.room.canonical_alias", "", json!({"alt_aliases": ["#lunch:site1.test"]}))
        .await;

    sites.cut(0, 1);
    assert_eq!(column(&ben.get(&hierarchy).await.expect_ok()["rooms"], "room_id"), expected);
    ben.get(&directory).await.expect_error(502, "M_UNKNOWN");
}
