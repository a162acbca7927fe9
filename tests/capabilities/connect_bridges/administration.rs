//! Administrators add, pause and remove services.

use alphorn_tests::wait;
use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

use super::bridge::{API, AS_TOKEN, Bridge, V3, bridged_room, ghost, service};
use crate::admin_api::{ADMIN, administrator};

/// Waits until the state of the first service's transactions has a value.
async fn wait_for_delivery(root: &User, field: &str, expected: Value) {
    let delivery =
        async || root.get(&format!("{API}/services")).await.expect_ok()["services"][0]["delivery"].take();
    wait::for_value(field, delivery, |delivery| delivery[field] == expected).await;
}

#[tokio::test]
async fn an_administrator_adds_pauses_and_removes_a_bridge() {
    let (bridge, server) = (Bridge::start().await, Server::start().await);
    let (root, anna, service) =
        (administrator(&server).await, server.register("anna").await, service(server.client()));
    let (services, irc) = (format!("{API}/services"), format!("{API}/services/irc"));
    let body = json!({"registration": bridge.registration(""), "name": "Libera"});
    anna.post(&services, body.clone()).await.expect_error(403, "M_FORBIDDEN");
    root.post(&services, body).await.expect_ok();
    let room = anna.create_room(json!({"preset": "public_chat"})).await;
    let notice = format!("{API}/rooms/{}", segment(&room));
    assert_eq!(anna.get(&notice).await.expect_ok(), json!({"names": []}));
    service.join(&room).await;
    assert_eq!(anna.get(&notice).await.expect_ok(), json!({"names": ["Libera"]}));
    root.get(&notice).await.expect_error(403, "M_FORBIDDEN");
    let login =
        json!({"type": "m.login.application_service", "identifier": {"type": "m.id.user", "user": "ircbot"}});
    let login = service.post(&format!("{V3}/login"), login).await.expect_ok();
    let session = User::from_login(server.client(), &login).unwrap();
    bridge.next().await.respond(401, json!({})).await;
    wait_for_delivery(&root, "failure", json!({"kind": "status", "status": 401})).await;
    anna.send_text(&room, "running").await;
    bridge.texts_until("running").await;
    wait_for_delivery(&root, "waiting_events", json!(0)).await;

    let whoami = format!("{V3}/account/whoami");
    root.put(&format!("{irc}/paused"), json!({"paused": true})).await.expect_ok();
    anna.send_text(&room, "discarded").await;
    root.delete(&format!("{irc}/backlog")).await.expect_ok();
    anna.send_text(&room, "one").await;
    anna.send_text(&room, "two").await;
    wait_for_delivery(&root, "waiting_events", json!(2)).await;
    bridge.expect_nothing().await;
    service.get(&whoami).await.expect_error(403, "M_FORBIDDEN");
    session.get(&whoami).await.expect_error(403, "M_FORBIDDEN");
    root.put(&format!("{irc}/paused"), json!({"paused": false})).await.expect_ok();
    assert_eq!(bridge.texts_until("two").await, ["one", "two"]);
    session.get(&whoami).await.expect_ok();

    root.delete(&irc).await.expect_ok();
    anna.send_text(&room, "removed").await;
    bridge.expect_nothing().await;
    service.get(&whoami).await.expect_error(401, "M_UNKNOWN_TOKEN");
    session.get(&whoami).await.expect_error(403, "M_FORBIDDEN");
    assert_eq!(anna.get(&notice).await.expect_ok(), json!({"names": []}));
    let audit = root.get(&format!("{ADMIN}/audit?area=bridges")).await.expect_ok();
    let actions: Vec<_> = audit["entries"].as_array().unwrap().iter().map(|entry| &entry["action"]).collect();
    assert_eq!(
        actions,
        ["bridges.remove", "bridges.resume", "bridges.discard_backlog", "bridges.pause", "bridges.register"]
    );
    for file in ["alphorn.db", "alphorn.db-wal"] {
        let bytes = std::fs::read(server.data_dir().join(file)).unwrap();
        assert!(!String::from_utf8_lossy(&bytes).contains(AS_TOKEN));
    }
}

#[tokio::test]
async fn an_administrator_cannot_use_a_bridge_to_read_the_rooms_of_others() {
    let (bridge, server) = (Bridge::start().await, Server::start().await);
    let (root, irene) = (administrator(&server).await, server.register("irc_irene").await);
    let paste =
        async |yaml: String| root.post(&format!("{API}/services"), json!({"registration": yaml})).await;
    let valid = bridge.registration("");
    for invalid in [
        valid.replace("@irc_.*", "@.*"),
        valid.replace("@irc_.*", "@irc_("),
        valid.replace("ircbot", "_hook_1"),
        valid.replace("ircbot", "_alerts"),
        valid.replace("aliases:", "rooms:"),
        valid.replace("http://", "ftp://"),
        valid.replace("\nhs_token", ": [\nhs_token"),
    ] {
        let refusal = paste(invalid).await.expect_error(400, "M_INVALID_PARAM");
        assert!(!refusal.to_string().contains(AS_TOKEN), "{refusal}");
    }
    paste(valid.replace("ircbot", "root")).await.expect_error(409, "IO.ALPHORN.NAME_IN_USE");
    paste(valid.clone()).await.expect_ok();
    paste(valid.replace("id: irc", "id: two").replace("ircbot", "two"))
        .await
        .expect_error(409, "IO.ALPHORN.NAME_IN_USE");

    let (service, private) = (service(server.client()), irene.create_room(json!({})).await);
    service.get(&format!("{V3}/sync?user_id={}", irene.user_id)).await.expect_error(403, "M_FORBIDDEN");
    let login = json!({"type": "m.login.application_service", "identifier": {"type": "m.id.user", "user": "irc_irene"}});
    service.post(&format!("{V3}/login"), login).await.expect_error(403, "M_FORBIDDEN");
    let alias = format!("{V3}/directory/room/%23irc_x:test.localhost");
    service.put(&alias, json!({"room_id": private})).await.expect_error(403, "M_FORBIDDEN");
    let entry = format!("{V3}/directory/list/appservice/n/{}", segment(&private));
    service.put(&entry, json!({"visibility": "public"})).await.expect_error(403, "M_FORBIDDEN");
    irene.send_text(&private, "private").await;
    irene.send_text(&bridged_room(&irene, &service).await, "bridged").await;
    assert_eq!(bridge.texts_until("bridged").await, ["bridged"]);

    let hook = json!({"room_id": private, "settings": {"kind": "incoming", "name": "Monitor"}});
    let hook = irene.post("/_alphorn/v1/integrations/hooks", hook).await.expect_ok();
    let localpart = format!("_hook_{}", hook["id"].as_str().unwrap());
    paste(valid.replace("@irc_.*", "@_hook_.*")).await.expect_ok();
    let register = json!({"type": "m.login.application_service", "username": localpart});
    service.post(&format!("{V3}/register"), register).await.expect_error(400, "M_EXCLUSIVE");
    irene.send_text(&private, "next to a hook").await;
    irene.send_text(&bridged_room(&irene, &service).await, "last").await;
    assert!(!bridge.texts_until("last").await.contains(&"next to a hook".to_owned()));

    paste(valid.replace(AS_TOKEN, "token-of-the-administrator")).await.expect_ok();
    let audit = root.get(&format!("{ADMIN}/audit?area=bridges")).await.expect_ok();
    let replaced: Vec<_> = audit["entries"]
        .as_array()
        .unwrap()
        .iter()
        .map(|entry| &entry["details"]["token_replaced"])
        .collect();
    assert_eq!(replaced[..2], [true, false]);
}

#[tokio::test]
async fn a_generated_registration_works_and_a_file_is_removed_with_its_setting() {
    let bridge = Bridge::start().await;
    let (mut server, mut service) = bridge.server("").await;
    let root = administrator(&server).await;
    let (services, registrations) = (format!("{API}/services"), format!("{API}/registrations"));
    root.delete(&format!("{services}/irc")).await.expect_error(403, "M_FORBIDDEN");
    root.post(&services, json!({"registration": bridge.registration("")}))
        .await
        .expect_error(409, "IO.ALPHORN.NAME_IN_USE");
    let body = json!({"id": "lab", "name": "Lab: \"results\""});
    let created = root.post(&registrations, body.clone()).await.expect_ok();
    root.post(&registrations, body).await.expect_error(409, "IO.ALPHORN.NAME_IN_USE");
    let token =
        created["registration"].as_str().unwrap().lines().find_map(|line| line.strip_prefix("as_token: "));
    service.access_token = serde_json::from_str(token.unwrap()).unwrap();
    ghost(&service, "_lab_analyser").await;

    server.stop().await;
    bridge.config(&bridge.registration("").replace("id: irc", "id: renamed"));
    server.start_again().await;
    let list = root.get(&services).await.expect_ok();
    let names: Vec<_> =
        list["services"].as_array().unwrap().iter().map(|one| json!([one["id"], one["name"]])).collect();
    assert_eq!(names, [json!(["lab", "Lab: \"results\""]), json!(["renamed", "Irc"])]);
    let former =
        bridge.registration("").replace(AS_TOKEN, "token-of-the-administrator").replace("ircbot", "other");
    root.post(&services, json!({"registration": former})).await.expect_error(409, "IO.ALPHORN.NAME_IN_USE");
}

#[tokio::test]
async fn the_document_of_the_api_is_up_to_date() {
    let document = Server::start().await.get(&format!("{API}/openapi.json")).await.expect_ok();
    let document = serde_json::to_string_pretty(&document).unwrap() + "\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/appservices-api.openapi.json");
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(path, &document).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == document, "run this test with ALPHORN_WRITE_DOCS=1");
}
