//! After a server was restored from a backup, clients have newer data than the server. They must not lose
//! anything that was written since.

use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

const SLIDING: &str = "/_matrix/client/unstable/org.matrix.simplified_msc3575/sync";

/// A backup, and the name of the cluster that it was made of.
struct Backup {
    folder: tempfile::TempDir,
    cluster: Option<String>,
}

/// A restored server, and the backup.
struct Restored {
    server: Server,
    backup: Backup,
}

fn check_success(output: &std::process::Output) {
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

fn backup(server: &Server) -> Backup {
    let folder = tempfile::tempdir().unwrap();
    check_success(&server.run(&["backup", folder.path().join("one").to_str().unwrap()]));
    Backup { folder, cluster: server.cluster_name() }
}

/// Restores the backup on a new server with the same address.
async fn restore(mut server: Server, backup: Backup) -> Restored {
    let address = server.address();
    server.stop().await;
    drop(server);
    let mut server = Server::builder().address(address).prepare().unwrap();
    check_success(&server.run(&["restore", backup.folder.path().join("one").to_str().unwrap()]));
    check_success(&server.run(&["store", "check"]));
    server.replace_lost_cluster(backup.cluster.clone()).await.unwrap();
    server.launch().await.unwrap();
    Restored { server, backup }
}

fn bodies(sync: &Value, room: &str) -> Vec<String> {
    let events = sync["rooms"]["join"][room]["timeline"]["events"].as_array().cloned().unwrap_or_default();
    events.iter().filter_map(|event| event["content"]["body"].as_str()).map(str::to_owned).collect()
}

fn token(sync: &Value) -> String {
    sync["next_batch"].as_str().unwrap().to_owned()
}

async fn send_to_device(from: &User, to: &User, number: usize) {
    let path =
        format!("/_matrix/client/v3/sendToDevice/m.test/{}", alphorn_tests::user::new_transaction_id());
    let message = json!({ "messages": { &to.user_id: { &to.device_id: { "number": number } } } });
    from.put(&path, message).await.expect_ok();
}

fn account_data(user: &User, event_type: &str) -> String {
    format!("/_matrix/client/v3/user/{}/account_data/{event_type}", segment(&user.user_id))
}

#[tokio::test]
async fn clients_with_newer_data_than_the_backup_receive_all_later_events() {
    let server = Server::start().await;
    let (anna, ben) = (server.register("anna").await, server.register("ben").await);
    let room = ben.create_room(json!({ "name": "ward", "invite": [anna.user_id] })).await;
    anna.join(&room).await;
    anna.put(&account_data(&anna, "m.test"), json!({ "original": true })).await.expect_ok();
    let early = token(&anna.sync(None).await);
    let backup = backup(&server);
    for number in 0..30 {
        ben.send_text(&room, &format!("lost {number}")).await;
    }
    ben.send_state(&room, "m.room.name", "", json!({ "name": "lost" })).await;
    anna.put(&account_data(&anna, "m.test"), json!({ "original": false })).await.expect_ok();
    send_to_device(&ben, &anna, 99).await;
    let since = token(&anna.sync(Some(&early)).await);
    let extensions = json!({ "to_device": { "enabled": true } });
    let sliding = anna.post(SLIDING, json!({ "extensions": extensions })).await.expect_ok();

    let Restored { server, backup } = restore(server, backup).await;
    let fresh: Vec<_> = (0..9).map(|number| format!("fresh {number}")).collect();
    for text in &fresh {
        ben.send_text(&room, text).await;
    }
    for number in 0..3 {
        send_to_device(&ben, &anna, number).await;
    }
    // The sliding sync connection starts again, and returns messages to the device even before earlier ones
    // are acknowledged.
    let path = format!("{SLIDING}?pos={}", segment(sliding["pos"].as_str().unwrap()));
    anna.post(&path, json!({})).await.expect_error(400, "M_UNKNOWN_POS");
    let mut extensions = extensions;
    extensions["to_device"]["since"] = sliding["extensions"]["to_device"]["next_batch"].clone();
    let restarted = anna.post(SLIDING, json!({ "extensions": extensions })).await.expect_ok();
    assert_eq!(
        restarted["extensions"]["to_device"]["events"].as_array().map(Vec::len),
        Some(3),
        "{restarted}"
    );

    let sync = anna.sync(Some(&since)).await;
    assert_eq!(bodies(&sync, &room), fresh);
    let numbers: Vec<_> = sync["to_device"]["events"].as_array().unwrap().iter().collect();
    assert_eq!(numbers.len(), 3, "{numbers:?}");
    // State from lost records is corrected.
    let state = sync["rooms"]["join"][&room]["state"]["events"].as_array().unwrap();
    assert!(state.iter().any(|event| event["content"]["name"] == "ward"), "{state:?}");
    let data = sync["account_data"]["events"].as_array().unwrap();
    assert!(data.iter().any(|event| event["content"] == json!({ "original": true })), "{data:?}");
    let changed = sync["device_lists"]["changed"].as_array().unwrap();
    assert!(changed.contains(&json!(ben.user_id)) && changed.contains(&json!(anna.user_id)), "{changed:?}");
    // A client that last synced before the backup needs no corrections.
    let sync = anna.sync(Some(&early)).await;
    assert_eq!(bodies(&sync, &room), fresh);
    assert_eq!(sync["rooms"]["join"][&room]["state"]["events"], json!([]));

    // Restoring the same backup again must not make tokens valid that were issued in between.
    let between = token(&anna.sync(Some(&since)).await);
    let Restored { server, .. } = restore(server, backup).await;
    for text in &fresh {
        ben.send_text(&room, text).await;
    }
    for since in [&since, &between] {
        let sync = anna.sync(Some(since)).await;
        let timeline = &sync["rooms"]["join"][&room]["timeline"];
        assert!(bodies(&sync, &room).ends_with(&fresh), "{timeline}");
    }
    drop(server);
}

#[tokio::test]
async fn devices_that_signed_in_after_the_backup_keep_their_data() {
    let server = Server::start().await;
    let (anna, ben) = (server.register("anna").await, server.register("ben").await);
    let old = server.login("anna").await;
    let names: Vec<_> = (0..3).map(|number| format!("signed_curve25519:A{number}")).collect();
    let keys: serde_json::Map<_, _> =
        names.iter().map(|name| (name.clone(), json!({ "key": name, "signatures": {} }))).collect();
    let fallback = json!({ "signed_curve25519:F": { "key": "F", "fallback": true, "signatures": {} } });
    let upload = json!({ "one_time_keys": keys, "fallback_keys": fallback });
    anna.post("/_matrix/client/v3/keys/upload", upload).await.expect_ok();
    let algorithm = json!({ "algorithm": "m.megolm_backup.v1.curve25519-aes-sha2", "auth_data": {} });
    let versions = "/_matrix/client/v3/room_keys/version";
    let existing = anna.post(versions, algorithm.clone()).await.expect_ok();
    let backup = backup(&server);
    let new = server.login("anna").await;
    let carla = server.register("carla").await;
    let lost = anna.post(versions, algorithm.clone()).await.expect_ok();
    let claim = json!({ "one_time_keys": { &anna.user_id: { &anna.device_id: "signed_curve25519" } } });
    let claimed = async || {
        let response = ben.post("/_matrix/client/v3/keys/claim", claim.clone()).await.expect_ok();
        response["one_time_keys"][&anna.user_id][&anna.device_id].to_string()
    };
    assert!(claimed().await.contains("signed_curve25519:A"));

    let Restored { server, .. } = restore(server, backup).await;
    let whoami = "/_matrix/client/v3/account/whoami";
    for user in [&new, &carla] {
        let refused = user.get(whoami).await.expect_error(401, "M_UNKNOWN_TOKEN");
        assert_eq!(refused["soft_logout"], true);
    }
    // Devices that signed out before, and unknown tokens, receive a normal logout, so that clients delete
    // their data.
    old.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();
    let login = json!({ "user_id": old.user_id, "access_token": "nonsense", "device_id": "X" });
    for user in [&old, &User::from_login(server.client(), &login).unwrap()] {
        let refused = user.get(whoami).await.expect_error(401, "M_UNKNOWN_TOKEN");
        assert_eq!(refused["soft_logout"], false);
    }
    // One-time keys may have been claimed already, so only the fallback key is used.
    assert_eq!(anna.sync(None).await["device_one_time_keys_count"]["signed_curve25519"], 0);
    assert!(claimed().await.contains("signed_curve25519:F"));
    // The version of a key backup that clients know is not reused.
    assert_eq!(anna.get(versions).await.expect_ok()["version"], existing["version"]);
    let next = anna.post(versions, algorithm).await.expect_ok();
    assert_ne!(next["version"], lost["version"]);
}
