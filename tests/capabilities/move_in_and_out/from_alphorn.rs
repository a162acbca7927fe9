//! Exports, and their import into another server.

use std::path::Path;

use alphorn_tests::{Server, User, segment, user::room_path};
use serde_json::{Value, json};

use super::commands::{bodies, check_refused, contents, new_server, path, report};
use crate::admin_api::{ADMIN, administrator};

/// Returns a room with a thread, a reaction, an edit, a file and a deleted message.
async fn talk(anna: &User, ben: &User) -> String {
    let room = anna
        .create_room(json!({ "name": "Ward 4", "preset": "public_chat", "room_alias_name": "ward" }))
        .await;
    ben.join(&room).await;
    let root = anna.send_text(&room, "Who is on cal?").await;
    let new = json!({ "msgtype": "m.text", "body": "Who is <on> call?" });
    let relation = |kind: &str| json!({ "rel_type": kind, "event_id": root, "key": "👍" });
    let edit = json!({ "msgtype": "m.text", "body": "*", "m.new_content": new, "m.relates_to": relation("m.replace") });
    anna.send(&room, "m.room.message", edit).await;
    let reply = json!({ "msgtype": "m.text", "body": "I am", "m.relates_to": relation("m.thread") });
    ben.send(&room, "m.room.message", reply).await;
    ben.send(&room, "m.reaction", json!({ "m.relates_to": relation("m.annotation") })).await;
    ben.post(&room_path(&room, &format!("receipt/m.read/{}", segment(&root))), json!({})).await.expect_ok();
    let url = anna.upload("text/plain", "the rota").await;
    anna.send(&room, "m.room.message", json!({ "msgtype": "m.file", "body": "rota.txt", "url": url })).await;
    ben.redact(&room, &ben.send_text(&room, "a deleted secret").await).await;
    room
}

#[tokio::test]
async fn the_export_of_an_imported_export_is_equal() {
    let (old, folder) = (Server::start().await, tempfile::tempdir().unwrap());
    let (anna, ben) = (old.register("anna").await, old.register("ben").await);
    let room = talk(&anna, &ben).await;
    let message = json!({ "messages": { &ben.user_id: { &ben.device_id: { "number": 1 } } } });
    anna.put("/_matrix/client/v3/sendToDevice/m.test/1", message).await.expect_ok();
    let setting = format!("/_matrix/client/v3/user/{}/account_data/m.test", anna.user_id);
    anna.raw(http::Method::PUT, &setting, &[], "{\n\"on\": true\n}".into()).await.expect_ok();
    let (one, two) = (path(folder.path(), "one"), path(folder.path(), "two"));
    report(&old, &["export", &one]);
    let exported = contents(Path::new(&one));
    assert!(exported.values().any(|text| text == "the rota"));
    assert!(
        !exported.values().any(|text| text.contains("deleted secret") || text.contains(&anna.access_token))
    );

    let mut new = new_server();
    assert_eq!(report(&new, &["import", "alphorn", &one])["counts"]["read receipts"], 1);
    assert_eq!(report(&new, &["import", "alphorn", &one])["counts"], json!({}));
    report(&new, &["export", &two]);
    assert_eq!(contents(Path::new(&two)), exported);

    new.launch().await.unwrap();
    let moved = ben.with_client(new.client().clone());
    assert_eq!(bodies(&moved.messages(&room).await), bodies(&ben.messages(&room).await));
    assert_eq!(moved.sync(None).await["to_device"]["events"][0]["content"]["number"], 1);
    assert_eq!(new.login("anna").await.get(&setting).await.expect_ok()["on"], true);
    moved.send_text(&room, "Here").await;

    std::fs::remove_file(format!("{two}/alphorn-export.json")).unwrap();
    check_refused(&new_server(), &["import", "alphorn", &two], "not a complete export");
}

#[tokio::test]
async fn a_password_that_browsers_derive_survives_the_move() {
    let old = Server::start().await;
    let folder = tempfile::tempdir().unwrap();
    let export = path(folder.path(), "export");
    let output = old.run(&["user", "add", "carla", "--generate", "--json"]);
    let added: Value = serde_json::from_slice(&output.stdout).unwrap();
    report(&old, &["export", &export]);
    assert!(contents(Path::new(&export)).values().any(|text| text.contains("$alphorn1")));

    let mut new = new_server();
    report(&new, &["import", "alphorn", &export]);
    new.launch().await.unwrap();

    let body = json!({ "type": "m.login.password", "user": "carla", "password": added["password"] });
    new.post("/_matrix/client/v3/login", body).await.expect_ok();
}

#[tokio::test]
async fn an_export_names_the_holds_that_it_leaves_behind() {
    let (server, folder) = (Server::start().await, tempfile::tempdir().unwrap());
    server.register("anna").await;
    report(&server, &["hold", "place", "Case 17", "--person", "anna"]);
    let exported = report(&server, &["export", &path(folder.path(), "export")]).to_string();
    assert!(exported.contains("Not exported: legal holds") && exported.contains("Case 17"), "{exported}");
}

/// Sends a request of a directory with a new token.
async fn scim(root: &User, method: http::Method, path: &str, body: Value) -> Value {
    let created = root
        .post(&format!("{ADMIN}/directory/tokens"), json!({ "name": format!("{method} {}", &path[..6]) }))
        .await
        .expect_ok();
    let path = format!("/_alphorn/scim/v2{path}");
    let response = root.client().json(method, created["token"].as_str(), &path, &body).await.unwrap();
    assert!(response.status.is_success(), "{}", response.json());
    response.json()
}

#[tokio::test]
async fn groups_and_the_links_to_a_directory_move_too() {
    let (old, folder) = (Server::start().await, tempfile::tempdir().unwrap());
    let (root, ben) = (administrator(&old).await, old.register("ben").await);
    let anna =
        scim(&root, http::Method::POST, "/Users", json!({ "userName": "anna", "active": false })).await;
    let ward = json!({ "displayName": "Ward", "members": [{ "value": anna["id"] }] });
    let ward = scim(&root, http::Method::POST, "/Groups", ward).await;
    let night = root.post(&format!("{ADMIN}/groups"), json!({ "name": "Night" })).await.expect_ok();
    let night = format!("{ADMIN}/groups/{}", night["group"]["group_id"].as_str().unwrap());
    let room = root.create_room(json!({})).await;
    root.put(&format!("{night}/rooms/{}", segment(&room)), json!({})).await.expect_ok();
    root.post(&format!("{night}/members"), json!({ "add": [&ben.user_id] })).await.expect_ok();
    let mut sync = ben.sync(None).await;
    for _ in 0..500 {
        if sync["rooms"]["join"][&room].is_object() {
            break;
        }
        tokio::time::sleep(std::time::Duration::from_millis(20)).await;
        sync = ben.sync(None).await;
    }
    ben.leave(&room).await;
    let (one, two) = (path(folder.path(), "one"), path(folder.path(), "two"));
    report(&old, &["export", &one]);

    let mut new = new_server();
    assert_eq!(report(&new, &["import", "alphorn", &one])["counts"]["groups"], 2);
    assert_eq!(report(&new, &["import", "alphorn", &one])["counts"], json!({}));
    new.launch().await.unwrap();
    let root = root.with_client(new.client().clone());
    let moved =
        scim(&root, http::Method::GET, &format!("/Groups/{}", ward["id"].as_str().unwrap()), json!({})).await;
    assert_eq!(moved["members"][0]["value"], anna["id"]);
    // Ben, who has left the room of his group, is not brought back.
    report(&new, &["export", &two]);
    let exported = contents(Path::new(&one));
    assert!(exported["groups.jsonl"].contains(&room) && exported["groups.jsonl"].contains(&ben.user_id));
    assert_eq!(contents(Path::new(&two)), exported);
    let path = format!("/Users/{}", anna["id"].as_str().unwrap());
    scim(&root, http::Method::PUT, &path, json!({ "userName": "anna", "active": true })).await;
    let person = root.get(&format!("{ADMIN}/people/{}", segment("@anna:test.localhost"))).await.expect_ok();
    assert_eq!(person["person"]["locked"], false);
}

#[tokio::test]
async fn an_export_in_slacks_format_has_threads_reactions_and_files() {
    let (old, folder) = (Server::start().await, tempfile::tempdir().unwrap());
    let (anna, ben) = (old.register("anna").await, old.register("ben").await);
    let room = talk(&anna, &ben).await;
    anna.send(&room, "m.room.encrypted", json!({ "algorithm": "m.megolm.v1.aes-sha2", "ciphertext": "x" }))
        .await;
    let archive = path(folder.path(), "slack.zip");
    let exported = report(&old, &["export", "--format", "slack", &archive]);
    assert!(exported["notes"].to_string().contains("encrypted messages"));

    let mut new = Server::start().await;
    let anna = new.register("anna").await;
    new.stop().await;
    let list = path(folder.path(), "people.csv");
    std::fs::write(&list, "anna,anna").unwrap();
    assert_eq!(report(&new, &["import", "slack", &archive, "--people", &list])["counts"]["files"], 1);
    new.start_again().await;
    let sync = anna.sync(None).await;
    let (room, _) = sync["rooms"]["join"]
        .as_object()
        .unwrap()
        .iter()
        .find(|(_, room)| room.to_string().contains("I am"))
        .unwrap();
    let events = anna.messages(room).await;
    assert_eq!(bodies(&events), ["Who is <on> call?", "I am", "rota.txt"]);
    let relations: Vec<_> =
        events.iter().filter_map(|event| event["content"]["m.relates_to"]["rel_type"].as_str()).collect();
    assert_eq!(relations, ["m.thread", "m.annotation"]);
}
