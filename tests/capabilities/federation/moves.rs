//! Accounts move from one site to another.

use alphorn_tests::alerts::until;
use alphorn_tests::server::PASSWORD;
use alphorn_tests::{
    Response, Server, User, segment,
    sites::{Peer, Sites},
    user::room_path,
};
use serde_json::{Value, json};

use super::rooms::texts;
use crate::admin_api::{ADMIN, administrator};

const API: &str = "/_alphorn/v1/moves";
const V3: &str = "/_matrix/client/v3";
const FOR_SITES: &str = "/_matrix/federation/unstable/io.alphorn/move";

/// Names the other account, and confirms that with the password.
async fn consent(user: &User, side: &str, other: &User) -> Response {
    let (path, mut body) = (format!("{API}/{side}"), json!({"user_id": other.user_id}));
    let session = user.put(&path, body.clone()).await.expect_status(401)["session"].take();
    let identifier = json!({"type": "m.id.user", "user": user.user_id});
    body["auth"] = json!({"type": "m.login.password", "identifier": identifier, "password": PASSWORD, "session": session});
    user.put(&path, body).await
}

async fn reaches(user: &User, side: &str, stage: &str) -> Value {
    let status = async || user.get(&format!("{API}/status")).await.expect_ok()[side].take();
    until(stage, async || status().await["stage"] == stage).await;
    status().await
}

fn data_path(user: &User, rest: &str) -> String {
    format!("{V3}/user/{}/{rest}", segment(&user.user_id))
}

async fn log_in(server: &Server, password: &str) -> Response {
    server
        .post(
            &format!("{V3}/login"),
            json!({"type": "m.login.password", "user": "anna", "password": password}),
        )
        .await
}

/// Returns the entries of the audit log whose action starts in a way, oldest first.
pub(super) async fn audited(admin: &User, start: &str) -> Vec<Value> {
    let page = admin.get(&format!("{ADMIN}/audit")).await.expect_ok();
    let entries = page["entries"].as_array().unwrap().iter().rev();
    entries.filter(|entry| entry["action"].as_str().unwrap().starts_with(start)).cloned().collect()
}

/// Creates a key backup with keys for rooms, and returns its version.
async fn back_up(user: &User, rooms: &[&str], keys: usize) -> String {
    let body = json!({"algorithm": "m.megolm_backup.v1.curve25519-aes-sha2", "auth_data": {"public_key": user.user_id}});
    let created = user.post(&format!("{V3}/room_keys/version"), body).await.expect_ok();
    let version = created["version"].as_str().unwrap().to_owned();
    let key =
        json!({"first_message_index": 0, "forwarded_count": 0, "is_verified": true, "session_data": {}});
    let sessions: Value = (0..keys).map(|number| (format!("s{number}"), key.clone())).collect();
    let rooms: Value = rooms.iter().map(|room| (*room, json!({"sessions": sessions}))).collect();
    user.put(&format!("{V3}/room_keys/keys?version={version}"), json!({"rooms": rooms})).await.expect_ok();
    version
}

async fn store_settings(old: &User, new: &User, ward: &str, labelled: &str) {
    for (user, rest, content) in [
        (old, "account_data/m.direct".to_owned(), json!({"@ben:site0.test": [ward]})),
        (new, "account_data/m.direct".to_owned(), json!({"@ben:site0.test": ["!own:site1.test"]})),
        (old, "account_data/m.secret_storage.default_key".to_owned(), json!({"key": "old"})),
        (old, "account_data/m.secret_storage.key.old".to_owned(), json!({"algorithm": "a"})),
        (old, "account_data/m.megolm_backup.v1".to_owned(), json!({"encrypted": {"old": {"mac": "m"}}})),
        (old, format!("rooms/{}/tags/m.favourite", segment(ward)), json!({})),
        (old, format!("rooms/{}/tags/u.secret", segment(labelled)), json!({})),
    ] {
        user.put(&data_path(user, &rest), content).await.expect_ok();
    }
    old.put(&format!("{V3}/pushrules/global/content/fire"), json!({"pattern": "fire", "actions": []}))
        .await
        .expect_ok();
    let name = format!("{V3}/profile/{}/displayname", segment(&old.user_id));
    old.put(&name, json!({"displayname": "Anna Meier"})).await.expect_ok();
}

async fn check_settings(new: &User, ward: &str, labelled: &str) {
    let data = async |rest: &str| new.get(&data_path(new, rest)).await.json();
    assert_eq!(data("account_data/m.direct").await["@ben:site0.test"], json!([ward, "!own:site1.test"]));
    assert_eq!(data(&format!("rooms/{}/tags", segment(ward))).await["tags"], json!({"m.favourite": {}}));
    assert_eq!(data(&format!("rooms/{}/tags", segment(labelled))).await["tags"], json!({}));
    assert_eq!(data("account_data/m.secret_storage.default_key").await["errcode"], "M_NOT_FOUND");
    let storage = json!({"key": {"algorithm": "a"}, "secret": {"mac": "m"}});
    assert_eq!(data("account_data/io.alphorn.move.backup_key").await, storage);
    let rules = new.get(&format!("{V3}/pushrules/")).await.expect_ok().to_string();
    assert!(
        rules.contains("fire") && rules.contains(&new.user_id) && !rules.contains("site0.test"),
        "{rules}"
    );
    let keys = new.get(&format!("{V3}/room_keys/keys?version=0")).await.expect_ok();
    assert_eq!(keys["rooms"].as_object().unwrap().keys().collect::<Vec<_>>(), [ward]);
}

#[tokio::test]
async fn an_account_moves_with_its_rooms_rights_settings_and_keys() {
    let sites = Sites::builder(2).labels(0, &["ch"]).config("people.directory = 'everybody'").start().await;
    let (old, ben, new) =
        tokio::join!(sites[0].register("anna"), sites[0].register("ben"), sites[1].register("anna"));
    let carl = sites[1].register("carl").await;
    let ward = old.create_room(json!({"room_version": "12", "invite": [ben.user_id, carl.user_id]})).await;
    tokio::join!(ben.join(&ward), carl.join(&ward));
    old.send_text(&ward, "before").await;
    let labelled = old.create_room(json!({})).await;
    old.send_state(&labelled, "io.alphorn.residency", "", json!({"labels": ["ch"]})).await;
    let with_levels = async |levels: Value| {
        let room =
            ben.create_room(json!({"invite": [old.user_id], "power_level_content_override": levels})).await;
        old.join(&room).await;
        room
    };
    let closed = with_levels(json!({"invite": 50})).await;
    let moderated = with_levels(json!({"users": {&old.user_id: 50}})).await;
    store_settings(&old, &new, &ward, &labelled).await;
    back_up(&old, &[&ward, &labelled], 250).await;
    let own_backup = back_up(&new, &[], 0).await;

    let preview = old.get(&format!("{API}/preview?to={}", segment(&new.user_id))).await.expect_ok();
    for (room, obstacle, losses) in [
        (&ward, json!(null), json!(["creator"])),
        (&labelled, json!("residency"), json!([])),
        (&closed, json!("no_invites"), json!([])),
        (&moderated, json!(null), json!(["rights"])),
    ] {
        let expected = json!({"room_id": room, "obstacle": obstacle, "losses": losses});
        assert!(preview["rooms"].as_array().unwrap().contains(&expected), "{expected} {preview}");
    }
    consent(&old, "departure", &new).await.expect_ok();
    consent(&new, "arrival", &old).await.expect_ok();

    let arrival = reaches(&new, "arrival", "done").await;
    assert_eq!([&arrival["rooms_joined"], &arrival["rooms_failed"], &arrival["keys"]], [2, 0, 250]);
    check_settings(&new, &ward, &labelled).await;
    assert_eq!(new.get(&format!("{V3}/room_keys/version")).await.expect_ok()["version"], own_backup);
    assert_eq!(new.state(&moderated, "m.room.member", &new.user_id).await["displayname"], "Anna Meier");
    until("the history arrives", async || texts(&new, &ward).await == ["before"]).await;
    let upgrade = async || new.post(&room_path(&ward, "upgrade"), json!({"new_version": "12"})).await;
    until("the new account can become the creator", async || {
        upgrade().await.json()["replacement_room"].is_string()
    })
    .await;

    assert_eq!(
        log_in(&sites[0], PASSWORD).await.expect_error(403, "M_FORBIDDEN")["io.alphorn.moved_to"],
        new.user_id
    );
    assert!(log_in(&sites[0], "wrong").await.json().get("io.alphorn.moved_to").is_none());
    for colleague in [&ben, &carl] {
        let profile = colleague.get(&format!("{V3}/profile/{}", segment(&old.user_id))).await.expect_ok();
        assert_eq!(profile["io.alphorn.moved_to"], new.user_id);
    }
    assert!(!ben.get("/_alphorn/v1/people").await.expect_ok().to_string().contains(&old.user_id));
    old.send_text(&closed, "still here").await;
    let root = administrator(&sites[0]).await;
    let account = format!("{API}/users/{}", segment(&old.user_id));
    assert_eq!(root.get(&format!("{account}/status")).await.expect_ok()["departure"]["stage"], "moved");
    ben.get(&format!("{account}/status")).await.expect_status(403);
    root.post(&format!("{account}/cancel"), json!({})).await.expect_ok();
    log_in(&sites[0], PASSWORD).await.expect_ok();
    let actions: Vec<_> =
        audited(&root, "people.move").await.iter().map(|entry| entry["action"].clone()).collect();
    assert_eq!(actions, ["people.move_offer", "people.move_start", "people.move_out", "people.move_cancel"]);
}

/// The new site cannot have its account invited again to a room from which it was removed.
async fn check_removal_is_final(site: &Peer, old: &User, new: &User) {
    let room = old.create_room(json!({})).await;
    let request = json!({"from": old.user_id, "to": new.user_id, "action": {"hand_over": {"room": room}}});
    let may_join = async || site.post(FOR_SITES, request.clone()).await.json()["may_join"].take();
    until("the new account is invited", async || may_join().await == true).await;
    old.post(&room_path(&room, "kick"), json!({"user_id": new.user_id})).await.expect_ok();
    assert_eq!(may_join().await, false);
}

#[tokio::test]
async fn nothing_moves_without_the_consent_of_both_accounts_and_sites() {
    let builder = Sites::builder(2).with_peer().site_config(1, "federation.account_moves = false");
    let sites = builder.start().await;
    let (old, new) = tokio::join!(sites[0].register("anna"), sites[1].register("anna"));
    let refusal = new.put(&format!("{API}/arrival"), json!({"user_id": old.user_id})).await;
    assert_eq!(refusal.expect_error(403, "M_FORBIDDEN")["io.alphorn.reason"], "moves_disabled");
    let stranger = json!({"user_id": "@anna:elsewhere.test"});
    old.put(&format!("{API}/departure"), stranger).await.expect_error(403, "M_FORBIDDEN");
    let (site, other) = (sites.peer_named(0, &Sites::name(1)), sites.peer(0));
    let request = |to: &str, action: &str| json!({"from": old.user_id, "to": to, "action": action});
    let ask = async |action| site.post(FOR_SITES, request(&new.user_id, action)).await;

    // An access token is not enough.
    old.put(&format!("{API}/departure"), json!({"user_id": new.user_id})).await.expect_status(401);
    old.put(&data_path(&old, "account_data/io.alphorn.move.departure"), json!({})).await.expect_status(405);
    let field = format!("{V3}/profile/{}/io.alphorn.moved_to", segment(&old.user_id));
    old.put(&field, json!({"io.alphorn.moved_to": new.user_id})).await.expect_error(403, "M_FORBIDDEN");
    ask("start").await.expect_error(404, "M_NOT_FOUND");

    consent(&old, "departure", &new).await.expect_ok();
    old.post(&format!("{API}/users/{}/cancel", segment(&old.user_id)), json!({})).await.expect_status(403);
    for action in ["profile", "finish"] {
        ask(action).await.expect_error(404, "M_NOT_FOUND");
    }
    site.post(FOR_SITES, request("@eve:site1.test", "start")).await.expect_error(404, "M_NOT_FOUND");
    other.post(FOR_SITES, request(&new.user_id, "start")).await.expect_error(404, "M_NOT_FOUND");
    ask("start").await.expect_ok();
    assert_eq!(ask("profile").await.expect_ok()["displayname"], "anna");
    check_removal_is_final(&site, &old, &new).await;

    let (root, person) =
        (administrator(&sites[0]).await, format!("{ADMIN}/people/{}", segment(&old.user_id)));
    root.put(&format!("{person}/password"), json!({"password": "no longer stolen"})).await.expect_ok();
    for action in ["profile", "finish"] {
        ask(action).await.expect_error(404, "M_NOT_FOUND");
    }

    let document = serde_json::to_string_pretty(
        &old.client().get(None, &format!("{API}/openapi.json")).await.unwrap().json(),
    );
    let (document, path) = (
        document.unwrap() + "\n",
        concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/moves-api.openapi.json"),
    );
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(path, &document).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == document, "run this test with ALPHORN_WRITE_DOCS=1");
}

#[tokio::test]
async fn a_move_survives_a_cut_and_crashes_and_the_old_account_leaves_in_the_end() {
    let mut sites = Sites::builder(2).config("federation.account_move_days = 0").start().await;
    let (old, ben, new) =
        tokio::join!(sites[0].register("anna"), sites[0].register("ben"), sites[1].register("anna"));
    let mut rooms = Vec::new();
    for _ in 0..12 {
        rooms.push(old.create_room(json!({"room_version": "10", "preset": "public_chat"})).await);
    }
    ben.join(&rooms[0]).await;
    let refusal = consent(&new, "arrival", &old).await;
    assert_eq!(refusal.expect_error(403, "M_FORBIDDEN")["io.alphorn.reason"], "not_offered");
    consent(&old, "departure", &new).await.expect_ok();
    consent(&new, "arrival", &old).await.expect_ok();
    sites.cut(0, 1);
    for site in [0, 1] {
        sites[site].kill();
        sites[site].start_again().await;
    }
    sites.heal(0, 1);

    assert_eq!(reaches(&new, "arrival", "done").await["rooms_joined"], 12);
    for room in &rooms {
        let level = async || new.state(room, "m.room.power_levels", "").await["users"][&new.user_id].take();
        until("the new account has the rights", async || level().await == 100).await;
    }
    let membership = async || ben.state(&rooms[0], "m.room.member", &old.user_id).await["membership"].take();
    until("the old account leaves", async || membership().await == "leave").await;
    old.get(&format!("{V3}/account/whoami")).await.expect_status(401);
    assert_eq!(
        log_in(&sites[0], PASSWORD).await.expect_error(403, "M_FORBIDDEN")["io.alphorn.moved_to"],
        new.user_id
    );
}
