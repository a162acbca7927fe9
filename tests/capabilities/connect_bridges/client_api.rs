//! What services can do, and what the server asks them.

use alphorn_tests::user::room_path;
use alphorn_tests::{Server, segment};
use serde_json::{Value, json};

use super::bridge::{AS_TOKEN, Bridge, V3, bridged_room, ghost, service, user_id};
use crate::admin_api::{ADMIN, administrator};

#[tokio::test]
async fn a_bridge_controls_its_namespaces_and_nothing_else() {
    let bridge = Bridge::start().await;
    let (server, service) = bridge.server("").await;
    let anna = server.register("anna").await;
    let register = |name: &str| json!({"type": "m.login.application_service", "username": name});
    let in_query = format!("{V3}/register?access_token={AS_TOKEN}");
    let ghost =
        server.post(&in_query, register("irc_bob")).await.expect_ok()["user_id"].as_str().unwrap().to_owned();
    server.post(&in_query, register("carla")).await.expect_error(400, "M_EXCLUSIVE");
    server.get(&format!("{V3}/register/available?username=irc_eve")).await.expect_error(400, "M_EXCLUSIVE");
    anna.post(&format!("{V3}/createRoom"), json!({"room_alias_name": "irc_x"}))
        .await
        .expect_error(400, "M_EXCLUSIVE");
    let whoami = async |query: String| service.get(&format!("{V3}/account/whoami?{query}")).await;
    assert_eq!(whoami(String::new()).await.expect_ok()["user_id"], user_id("ircbot"));
    whoami(format!("user_id={}", anna.user_id)).await.expect_error(403, "M_FORBIDDEN");
    whoami(format!("user_id={ghost}&device_id=NONE")).await.expect_error(400, "M_UNKNOWN_DEVICE");
    let device = format!("{V3}/devices/ONE?user_id={ghost}");
    service.put(&device, json!({})).await.expect_status(201);
    assert_eq!(whoami(format!("user_id={ghost}&device_id=ONE")).await.expect_ok()["device_id"], "ONE");
    service.delete(&device).await.expect_ok();
    for key in ["A".repeat(43), "B".repeat(42) + "A"] {
        let master = json!({"master_key": {"user_id": ghost, "usage": ["master"], "keys": {format!("ed25519:{key}"): key}}});
        service.post(&format!("{V3}/keys/device_signing/upload?user_id={ghost}"), master).await.expect_ok();
    }

    let room = bridged_room(&anna, &service).await;
    for (sender, is_honoured) in [(&service, true), (&anna, false)] {
        let message = json!({"msgtype": "m.text", "body": "old"});
        sender.put(&room_path(&room, "send/m.room.message/1?ts=1000"), message).await.expect_ok();
        let events = anna.messages(&room).await;
        let event = events
            .iter()
            .find(|event| event["content"]["body"] == "old" && event["sender"] == sender.user_id);
        assert_eq!(event.unwrap()["origin_server_ts"] == 1000, is_honoured);
    }
    for time in [5_000, 3_000, 4_000] {
        service.put(&room_path(&room, &format!("send/x/{time}?ts={time}")), json!({})).await.expect_ok();
    }
    for (query, expected) in
        [("0&dir=f", 1_000), ("3001&dir=f", 4_000), ("3999&dir=b", 3_000), ("9000&dir=b", 5_000)]
    {
        let path = format!("/_matrix/client/v1/rooms/{}/timestamp_to_event?ts={query}", segment(&room));
        assert_eq!(anna.get(&path).await.expect_ok()["origin_server_ts"], expected, "{query}");
    }
}

#[tokio::test]
async fn a_file_without_a_url_acts_as_people_but_not_as_an_administrator() {
    let bridge = Bridge::start().await;
    let yaml = format!(
        "id: puppet\nurl:\nas_token: {AS_TOKEN}\nhs_token: none\nsender_localpart: Random\nrate_limited: false\n\
         namespaces:\n  users:\n  - regex: '@.*:test\\.localhost'\n    exclusive: false\n"
    );
    let server = Server::builder().config(&bridge.config(&yaml)).start().await;
    let (root, puppet) = (administrator(&server).await, service(server.client()));
    let whoami = puppet.get(&format!("{V3}/account/whoami?user_id={}", root.user_id)).await.expect_ok();
    assert_eq!(whoami["user_id"], root.user_id);
    puppet.get(&format!("{ADMIN}/people?user_id={}", root.user_id)).await.expect_error(403, "M_FORBIDDEN");
    let login = json!({"type": "m.login.application_service", "identifier": {"type": "m.id.user", "user": root.user_id}});
    puppet.post(&format!("{V3}/login"), login).await.expect_error(403, "M_FORBIDDEN");
    let as_root = format!("user_id={}&device_id={}", root.user_id, root.device_id);
    for (path, body) in [
        ("v3/account/password", json!({"new_password": "chosen by the bridge 123"})),
        ("v3/account/deactivate", json!({})),
        ("v3/delete_devices", json!({"devices": [root.device_id]})),
        ("v1/login/get_token", json!({})),
    ] {
        puppet
            .post(&format!("/_matrix/client/{path}?{as_root}"), body)
            .await
            .expect_error(403, "M_FORBIDDEN");
    }
    for (key, status) in [("A".repeat(43), 200), ("B".repeat(42) + "A", 403)] {
        let master = json!({"master_key": {"user_id": root.user_id, "usage": ["master"], "keys": {format!("ed25519:{key}"): key}}});
        puppet
            .post(&format!("{V3}/keys/device_signing/upload?{as_root}"), master)
            .await
            .expect_status(status);
    }
    puppet
        .post("/_matrix/client/v1/appservice/puppet/ping", json!({}))
        .await
        .expect_error(400, "M_URL_NOT_SET");
}

#[tokio::test]
async fn rate_limits_apply_only_to_the_users_of_a_bridge_that_asks_for_them() {
    for (line, is_limited) in [("rate_limited: false", false), ("", true)] {
        let bridge = Bridge::start().await;
        let limits = "[limits]\nrate_limits = true\nmessage = { per_second = 0.001, burst = 2 }";
        let server =
            Server::builder().config(&bridge.config(&bridge.registration(line))).config(limits).start().await;
        let service = service(server.client());
        let ghost = ghost(&service, "irc_bob").await;
        let mut statuses = Vec::new();
        for _ in 0..3 {
            service.create_room(json!({})).await;
            statuses.push(
                service.post(&format!("{V3}/createRoom?user_id={ghost}"), json!({})).await.status.as_u16(),
            );
        }
        assert_eq!(statuses, [200, 200, if is_limited { 429 } else { 200 }]);
    }
}

#[tokio::test]
async fn a_bridge_is_asked_about_unknown_aliases_and_users_and_can_ping_itself() {
    let bridge = Bridge::start().await;
    let (server, service) = bridge.server("").await;
    let anna = server.register("anna").await;
    let alias = "%23irc_ward%3Atest.localhost";
    server.get(&format!("{V3}/directory/room/{alias}")).await.expect_error(404, "M_NOT_FOUND");
    let create = async {
        let query = bridge.next_query().await;
        assert_eq!(query.path, format!("/_matrix/app/v1/rooms/{alias}"));
        service.get(&format!("{V3}/directory/room/{alias}")).await.expect_error(404, "M_NOT_FOUND");
        let room = service.create_room(json!({"preset": "public_chat", "room_alias_name": "irc_ward"})).await;
        query.respond(200, json!({})).await;
        room
    };
    let join = format!("{V3}/join/{alias}");
    let (joined, room) = tokio::join!(anna.post(&join, json!({})), create);
    assert_eq!(joined.expect_ok()["room_id"], room);

    let direct = anna.create_room(json!({"is_direct": true, "invite": [user_id("irc_new")]})).await;
    let query = bridge.next_query().await;
    assert_eq!(query.path, "/_matrix/app/v1/users/%40irc_new%3Atest.localhost");
    query.respond(404, json!({})).await;
    assert_eq!(anna.state(&direct, "m.room.member", &user_id("irc_new")).await["membership"], "invite");

    let ping = "/_matrix/client/v1/appservice/irc/ping";
    anna.post(ping, json!({})).await.expect_error(403, "M_FORBIDDEN");
    let respond = async |status| {
        let request = bridge.next_query().await;
        assert_eq!(
            (request.path.as_str(), &request.body),
            ("/_matrix/app/v1/ping", &json!({"transaction_id": "t"}))
        );
        request.respond(status, json!({})).await;
    };
    let (pong, ()) = tokio::join!(service.post(ping, json!({"transaction_id": "t"})), respond(200));
    assert!(pong.expect_ok()["duration_ms"].is_u64());
    let (pong, ()) = tokio::join!(service.post(ping, json!({"transaction_id": "t"})), respond(403));
    assert_eq!(pong.expect_error(502, "M_BAD_STATUS")["status"], 403);
    drop(bridge);
    service.post(ping, json!({})).await.expect_error(502, "M_CONNECTION_FAILED");
}

#[tokio::test]
async fn people_find_the_networks_locations_and_rooms_of_a_bridge() {
    let bridge = Bridge::start().await;
    let (server, service) = bridge.server("").await;
    let anna = server.register("anna").await;
    let ask = async |path: &str, expected: &str, response: Value| {
        let respond = async {
            let query = bridge.next_query().await;
            assert_eq!(query.path, format!("/_matrix/app/v1/thirdparty/{expected}"));
            query.respond(200, response).await;
        };
        let path = format!("{V3}/thirdparty/{path}");
        tokio::join!(anna.get(&path), respond).0.expect_ok()
    };
    let protocols = ask("protocols", "protocol/irc", json!({"instances": [{"network_id": "libera"}]})).await;
    let instance = &protocols["irc"]["instances"][0]["instance_id"];
    assert_eq!(anna.get(&format!("{V3}/thirdparty/protocol/irc")).await.expect_ok(), protocols["irc"]);
    let locations =
        json!([{"alias": "#irc_a:test.localhost", "protocol": "irc", "fields": {"channel": "#a"}}]);
    let by_channel =
        ask("location/irc?channel=%23a&access_token=x", "location/irc?channel=%23a", locations.clone());
    assert_eq!(by_channel.await, locations);
    let user = "user?userid=%40irc_bob%3Atest.localhost";
    assert_eq!(ask(user, user, json!([5])).await, json!([]));

    let (own, bridged) =
        (anna.create_room(json!({"visibility": "public"})).await, service.create_room(json!({})).await);
    let entry = format!("{V3}/directory/list/appservice/libera/{}", segment(&bridged));
    anna.put(&entry, json!({"visibility": "public"})).await.expect_error(403, "M_FORBIDDEN");
    service.put(&entry, json!({"visibility": "public"})).await.expect_ok();
    let list = async |body: Value| -> Value {
        let page = anna.post(&format!("{V3}/publicRooms"), body).await.expect_ok();
        page["chunk"].as_array().unwrap().iter().map(|room| room["room_id"].clone()).collect()
    };
    assert_eq!(list(json!({})).await, json!([own]));
    assert_eq!(list(json!({"third_party_instance_id": instance})).await, json!([bridged]));
    assert_eq!(list(json!({"include_all_networks": true})).await, json!([own, bridged]));
    service.put(&entry, json!({"visibility": "private"})).await.expect_ok();
    assert_eq!(list(json!({"include_all_networks": true})).await, json!([own]));
}

#[tokio::test]
async fn a_bridge_does_not_have_the_roles_of_the_people_for_whom_it_acts() {
    let bridge = Bridge::start().await;
    let everybody = "  - regex: '@.*'\n    exclusive: false\n  aliases:";
    let registration = bridge.registration("").replace("  aliases:", everybody);
    let server = Server::builder().config(&bridge.config(&registration)).start().await;
    let (service, rita) = (service(server.client()), server.register("rita").await);
    assert!(server.run_async(&["role", "set", "rita", "--records-manager"]).await.status.success());
    let as_rita = async |path: &str| service.get(&format!("{path}?user_id={}", rita.user_id)).await;
    as_rita(&format!("{V3}/account/whoami")).await.expect_ok();
    let file = format!("/_alphorn/v1/privacy/people/{}/file", rita.user_id);
    for path in ["/_alphorn/v1/compliance/holds", &file] {
        rita.get(path).await.expect_ok();
        as_rita(path).await.expect_error(403, "M_FORBIDDEN");
    }
}
