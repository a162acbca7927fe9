//! The data and the expected answers are those of a real Synapse: see tests/clients/migration.

use alphorn_tests::{Server, User, segment, user::room_path};
use serde_json::{Value, json};

use super::commands::{bodies, check_refused, contents, new_server, path, report};

const WHOAMI: &str = "/_matrix/client/v3/account/whoami";
const CONFIG: &str = "
server_name: test.localhost
signing_key: ed25519 a_test YJDBA9Xnr2sVqXD9Vj7XVUnmFZcZrlw8Md7kMW+3XA1
database: {name: sqlite3, args: {database: homeserver.db}}
password_config:
  pepper: a pepper
oidc_providers:
  - {idp_id: staff, issuer: 'https://login.example.org'}
";

struct Synapse {
    folder: tempfile::TempDir,
    config: String,
    sample: Value,
}

impl Synapse {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let (config, sample) = (path(folder.path(), "homeserver.yaml"), include_str!("synapse.json"));
        let synapse = Self { folder, config, sample: serde_json::from_str(sample).unwrap() };
        std::fs::write(&synapse.config, CONFIG).unwrap();
        synapse.change(include_str!("synapse.sql"));
        synapse.change("UPDATE access_tokens SET valid_until_ms = 9000000000000 WHERE valid_until_ms > 0");
        let id = synapse.text("file").rsplit('/').next().unwrap();
        let file =
            synapse.folder.path().join(format!("media_store/local_content/{}/{}", &id[..2], &id[2..4]));
        std::fs::create_dir_all(&file).unwrap();
        std::fs::write(file.join(&id[4..]), "the rota").unwrap();
        synapse
    }

    /// Runs statements in which `$ROOM` is the id of the main room.
    fn change(&self, sql: &str) {
        let database = rusqlite::Connection::open(self.folder.path().join("homeserver.db")).unwrap();
        let sql = sql.replace("$ROOM", self.text("room"));
        database.execute_batch(&format!("PRAGMA synchronous = OFF; BEGIN; {sql}; COMMIT")).unwrap();
    }

    fn text(&self, name: &str) -> &str {
        self.sample[name].as_str().unwrap()
    }

    fn user(&self, server: &Server, name: &str) -> User {
        User::from_login(server.client(), &self.sample[name]).unwrap()
    }

    fn import(&self, server: &Server, options: &[&str]) -> Value {
        report(server, &[&["import", "synapse", &self.config], options].concat())
    }
}

fn contains(found: &Value, expected: &Value) -> bool {
    match (found, expected) {
        (Value::Object(_), Value::Object(fields)) => {
            fields.iter().all(|(key, value)| contains(&found[key], value))
        }
        (Value::Array(found), Value::Array(items)) => {
            found.len() == items.len() && found.iter().zip(items).all(|(found, item)| contains(found, item))
        }
        _ => found == expected,
    }
}

async fn sign_in(server: &Server, password: &str) -> u16 {
    let body = json!({ "type": "m.login.password", "user": "carla", "password": password });
    server.post("/_matrix/client/v3/login", body).await.status.as_u16()
}

#[tokio::test]
async fn clients_continue_as_if_the_server_were_the_same() {
    let (synapse, mut server) = (Synapse::new(), new_server());
    let rehearsal = synapse.import(&server, &["--rehearse"]);
    assert_eq!(contents(&server.data_dir()).len(), 0);
    assert_eq!(synapse.import(&server, &[]), rehearsal);
    assert_eq!(rehearsal["notes"], json!({}));
    server.launch().await.unwrap();

    for answer in synapse.sample["answers"].as_array().unwrap() {
        let (token, path) = (answer["token"].as_str(), answer["path"].as_str().unwrap());
        let response = match &answer["body"] {
            Value::Null => server.client().get(token, path).await.unwrap(),
            body => server.client().json(http::Method::POST, token, path, body).await.unwrap(),
        };
        let found = serde_json::from_slice(&response.bytes)
            .unwrap_or_else(|_| json!(String::from_utf8_lossy(&response.bytes)));
        assert!(
            answer["status"] == response.status.as_u16() && contains(&found, &answer["response"]),
            "{answer}\n{found}"
        );
    }

    let (carla, dirk, room) =
        (synapse.user(&server, "carla"), synapse.user(&server, "dirk"), synapse.text("room"));
    let token = synapse.text("sync_token");
    let sync = carla.sync_with(Some(token), &format!("filter={}", synapse.text("filter"))).await;
    assert_eq!(sync["to_device"]["events"][0]["content"], json!({ "number": 1 }));
    assert!(sync["device_lists"]["changed"].as_array().unwrap().contains(&json!(dirk.user_id)));
    assert_eq!(sync["rooms"]["join"][room]["timeline"]["events"].as_array().unwrap().len(), 3);
    assert!(sync["rooms"]["join"][room]["ephemeral"].to_string().contains(&dirk.user_id));
    let page =
        carla.get(&room_path(room, &format!("messages?dir=b&from={}", segment(token)))).await.expect_ok();
    assert_eq!(page["chunk"][0]["content"]["body"], "See you on the other side");
    let sliding = json!({ "extensions": { "to_device": { "enabled": true, "since": "7" } } });
    carla.post("/_matrix/client/unstable/org.matrix.simplified_msc3575/sync", sliding).await.expect_ok();
    for key in ["first", "fallback"] {
        let claim = json!({ "one_time_keys": { &carla.user_id: { &carla.device_id: "signed_curve25519" } } });
        let claimed = dirk.post("/_matrix/client/v3/keys/claim", claim).await.expect_ok();
        assert!(claimed.to_string().contains(&format!("\"key\":\"{key}\"")), "{claimed}");
    }
    for version in [1, 10, 12] {
        let path = format!("/_matrix/client/v3/directory/room/%23ward{version}:test.localhost");
        dirk.send_text(server.get(&path).await.expect_ok()["room_id"].as_str().unwrap(), "Here").await;
    }
    let refresh = json!({ "refresh_token": synapse.sample["phone"]["refresh_token"] });
    server.post("/_matrix/client/v3/refresh", refresh).await.expect_ok();

    // The second sign-in uses the new hash.
    assert_eq!(sign_in(&server, "Zurich fine cafe").await, 403);
    assert_eq!(sign_in(&server, "Zu\u{308}rich \u{fb01}ne café").await, 200);
    assert_eq!(sign_in(&server, "Zürich fine café").await, 200);
    let log = path(synapse.folder.path(), "log");
    report(&server, &["log", "export", &log]);
    let log = String::from_utf8_lossy(&std::fs::read(log).unwrap()).into_owned();
    assert!(log.contains("$argon2id$") && log.contains("server.import"));
    assert!(!log.contains("a pepper") && !log.contains(&carla.access_token));
    report(&server, &["store", "check"]);
}

#[tokio::test]
async fn a_repeated_import_follows_the_source_and_keeps_what_has_changed_here() {
    let (synapse, mut server) = (Synapse::new(), new_server());
    synapse.import(&server, &[]);
    synapse.change(
        "DELETE FROM devices WHERE device_id = 'PHONE'; DELETE FROM e2e_one_time_keys_json; DELETE FROM device_inbox; \
         UPDATE profiles SET displayname = 'Dr Dirk' WHERE user_id = 'dirk'",
    );
    synapse.import(&server, &[]);
    server.launch().await.unwrap();
    let (carla, dirk) = (synapse.user(&server, "carla"), synapse.user(&server, "dirk"));
    synapse.user(&server, "phone").get(WHOAMI).await.expect_error(401, "M_UNKNOWN_TOKEN");
    let sync = carla.sync(None).await;
    assert_eq!(sync["device_one_time_keys_count"]["signed_curve25519"], 0);
    assert!(!sync.to_string().contains("org.example.waiting"));
    let profile = carla.get(&format!("/_matrix/client/v3/profile/{}", dirk.user_id)).await.expect_ok();
    assert_eq!(profile["displayname"], "Dr Dirk");

    dirk.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();
    carla.send_text(synapse.text("room"), "New here").await;
    check_refused(&server, &["import", "synapse", &synapse.config], "stop the server first");
    assert_eq!(synapse.import(&server, &["--rehearse"])["counts"], json!({}));
    server.stop().await;
    synapse.change("UPDATE access_tokens SET valid_until_ms = 9000000000001 WHERE user_id LIKE '@dirk:%'");
    assert_eq!(synapse.import(&server, &[])["counts"], json!({}));
    server.start_again().await;
    dirk.get(WHOAMI).await.expect_error(401, "M_UNKNOWN_TOKEN");
}

#[tokio::test]
async fn a_server_in_use_keeps_its_key_and_its_accounts() {
    let (synapse, mut server) = (Synapse::new(), Server::start().await);
    let carla = server.register("carla").await;
    server.stop().await;
    check_refused(&server, &["import", "synapse", &synapse.config], "another signing key");
    check_refused(&server, &["import", "synapse", &synapse.config, "--keep-signing-key"], &carla.user_id);
    let other = Server::builder().config("server_name = 'other.localhost'").prepare().unwrap();
    check_refused(&other, &["import", "synapse", &synapse.config], "it cannot change");
    let rooms = server.run(&["room", "list", "--json"]);
    assert_eq!(serde_json::from_slice::<Value>(&rooms.stdout).unwrap()["rooms"], json!([]));
}

/// Returns statements that add an event of Carla to the main room.
fn event(number: u32, kind: &str, more: &str, metadata: &str) -> String {
    format!(
        "INSERT INTO events (stream_ordering, event_id, room_id, outlier) VALUES ({number}, '$e{number}', '$ROOM', 0); \
         INSERT INTO event_json (event_id, internal_metadata, json) VALUES ('$e{number}', '{{{metadata}}}', \
         '{{\"type\":\"{kind}\",\"sender\":\"@carla:test.localhost\",\"room_id\":\"$ROOM\",\"depth\":{number},\
         \"prev_events\":[],\"auth_events\":[],\"origin_server_ts\":9000000000000,{more}}}');"
    )
}

#[test]
fn passwords_and_tokens_that_synapse_refuses_do_not_come_back() {
    let (synapse, server) = (Synapse::new(), new_server());
    synapse.change(
        "CREATE TABLE account_validity (user_id, expiration_ts_ms); \
         INSERT INTO account_validity VALUES ('@carla:test.localhost', 1), ('@dirk:test.localhost', 9000000000000)",
    );
    for (setting, expected) in [
        ("  enabled: only_for_reauth", (false, true, 0)),
        ("  localdb_enabled: false", (false, true, 0)),
        ("matrix_authentication_service: {enabled: true}", (false, false, 0)),
        ("account_validity: {enabled: true}", (true, true, 1)),
    ] {
        std::fs::write(&synapse.config, CONFIG.replace("a pepper", &format!("a pepper\n{setting}"))).unwrap();
        let report = synapse.import(&server, &["--rehearse"]);
        let count = |what: &str| report["counts"][what].as_u64().unwrap_or(0);
        assert_eq!(
            (count("passwords") > 0, count("tokens") > 0, count("locked accounts")),
            expected,
            "{setting}"
        );
        assert_ne!(report["notes"], json!({}));
    }
}

#[tokio::test]
async fn the_server_writes_nothing_to_the_rooms_between_two_imports() {
    let (synapse, mut server) = (Synapse::new(), new_server());
    synapse.import(&server, &[]);
    synapse.change(
        "UPDATE users SET deactivated = 1 WHERE name LIKE '@dirk:%'; UPDATE profiles SET displayname = NULL; \
         INSERT INTO account_data VALUES ('@carla:test.localhost', 'large', 1, json_object('a', hex(zeroblob(300000))), NULL)",
    );
    assert!(synapse.import(&server, &[])["notes"].to_string().contains("too large"));
    server.launch().await.unwrap();
    // Pending changes of memberships would be made right after the start.
    tokio::time::sleep(std::time::Duration::from_millis(300)).await;
    server.stop().await;
    synapse.change(&event(1001, "m.room.message", r#""content":{"body":"Late"}"#, ""));
    assert_eq!(synapse.import(&server, &[])["counts"], json!({ "events": 1 }));
}

#[tokio::test]
async fn unusual_data_is_imported_as_synapse_understood_it() {
    let (synapse, mut server) = (Synapse::new(), new_server());
    let statements = [
        event(1001, "m.room.retention", r#""state_key":"","content":{"max_lifetime":86400000}"#, ""),
        // State resolution has decided against this name.
        event(1002, "m.room.name", r#""state_key":"","content":{"name":"Lost"}"#, ""),
        event(1003, "m.room.message", r#""content":{"body":"Soft-failed"}"#, r#""soft_failed":true"#),
        event(1004, "m.room.message", r#""content":"invalid""#, ""),
        event(1005, "m.room.message", r#""content":{"body":"Recent"}"#, ""),
    ];
    synapse.change(&statements.concat());
    synapse.change(
        "INSERT INTO current_state_events (event_id, room_id, type, state_key, membership) \
         VALUES ('$e1001', '$ROOM', 'm.room.retention', '', NULL), ('$x', '$ROOM', 'm.room.member', '@x:far.example', 'join'); \
         UPDATE event_json SET json = json_set(json, '$.origin_server_ts', 1000) WHERE room_id = '$ROOM'; \
         UPDATE events SET outlier = 1 WHERE room_id = '$ROOM' AND state_key IS NOT NULL; \
         UPDATE access_tokens SET puppets_user_id = '@carla:test.localhost' WHERE user_id = '@dirk:test.localhost'; \
         INSERT INTO user_external_ids VALUES ('oidc-staff', '4711', '@carla:test.localhost'), \
         ('saml', 'x', '@dirk:test.localhost')",
    );
    let first = synapse.import(&server, &[]);
    assert_eq!((&first["counts"]["rooms"], &first["counts"]["external identities"]), (&json!(3), &json!(1)));
    assert!(first["notes"].to_string().contains("Ward 12") && first["notes"].to_string().contains("at saml"));
    let second = synapse.import(&server, &["--with-federated-rooms"]);
    assert_eq!(second["notes"]["Not imported: invalid events"]["examples"], json!(["$e1004"]));

    server.launch().await.unwrap();
    let (carla, room) = (synapse.user(&server, "carla"), synapse.text("room"));
    assert_eq!(carla.state(room, "m.room.name", "").await["name"], "Ward 12");
    assert_eq!(bodies(&carla.messages(room).await), ["Recent"]);
    carla.send_text(room, "After").await;
    synapse.user(&server, "dirk").get(WHOAMI).await.expect_error(401, "M_UNKNOWN_TOKEN");
    report(&server, &["store", "check"]);
}
