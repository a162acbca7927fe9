//! People encrypt for the devices of other sites, also while these are cut off.

use alphorn_tests::{User, alerts::until, sites::Sites};
use serde_json::{Value, json};

use super::outages::{ephemeral, mark_read, shared_room};

const KEYS: &str = "/_matrix/client/v3/keys";

pub(super) async fn upload_keys(user: &User) {
    let device_keys = json!({
        "user_id": user.user_id, "device_id": user.device_id, "algorithms": [], "signatures": {},
        "keys": {format!("ed25519:{}", user.device_id): "identity"},
    });
    let body = json!({
        "device_keys": device_keys,
        "one_time_keys": {"signed_curve25519:once": {"key": "once"}},
        "fallback_keys": {"signed_curve25519:old": {"key": "old", "fallback": true}},
    });
    user.post(&format!("{KEYS}/upload"), body).await.expect_ok();
}

pub(super) async fn query(user: &User, owner: &User) -> Value {
    user.post(&format!("{KEYS}/query"), json!({"device_keys": {&owner.user_id: []}})).await.expect_ok()
}

async fn devices(user: &User, owner: &User) -> Vec<String> {
    let response = query(user, owner).await;
    assert_eq!(response["failures"], json!({}));
    response["device_keys"][&owner.user_id].as_object().unwrap().keys().cloned().collect()
}

/// Returns the ids of the claimed keys, and the number of failures.
async fn claim(user: &User, owner: &User) -> (Vec<String>, usize) {
    let body = json!({"one_time_keys": {&owner.user_id: {&owner.device_id: "signed_curve25519"}}});
    let response = user.post(&format!("{KEYS}/claim"), body).await.expect_ok();
    let keys = response["one_time_keys"][&owner.user_id][&owner.device_id].as_object();
    (
        keys.into_iter().flat_map(|keys| keys.keys().cloned()).collect(),
        response["failures"].as_object().unwrap().len(),
    )
}

/// Waits until a sync reports a change of a user's devices.
async fn wait_for_change(user: &User, since: &Value, owner: &User) {
    let has_changed =
        |body: &Value| body["device_lists"]["changed"].to_string().contains(&owner.user_id).then_some(());
    user.sync_until(since["next_batch"].as_str(), has_changed).await;
}

#[tokio::test]
async fn device_lists_and_fallback_keys_are_available_during_a_cut() {
    let sites = Sites::builder(3).site_config(2, "federation.copy_fallback_keys = false").start().await;
    let (anna, ben, carl) =
        (sites[0].register("anna").await, sites[1].register("ben").await, sites[2].register("carl").await);
    upload_keys(&ben).await;
    upload_keys(&carl).await;
    assert_eq!(devices(&anna, &ben).await, [ben.device_id.as_str()], "without a shared room");
    let encrypted = json!([{"type": "m.room.encryption", "content": {"algorithm": "m.megolm.v1.aes-sha2"}}]);
    shared_room(&anna, &ben, encrypted.clone()).await;
    shared_room(&anna, &carl, encrypted).await;
    assert_eq!(devices(&anna, &carl).await, [carl.device_id.as_str()]);
    assert_eq!(claim(&anna, &ben).await, (vec!["signed_curve25519:once".to_owned()], 0));
    let rotated = json!({"fallback_keys": {"signed_curve25519:new": {"key": "new", "fallback": true}}});
    ben.post(&format!("{KEYS}/upload"), rotated).await.expect_ok();

    // Nobody has asked for Ben's list since he joined.
    until("the list and the new key are copied", async || {
        sites.cut(0, 1);
        let is_copied = claim(&anna, &ben).await == (vec!["signed_curve25519:new".to_owned()], 0);
        if !is_copied {
            sites.heal(0, 1);
            tokio::time::sleep(std::time::Duration::from_millis(500)).await;
        }
        is_copied
    })
    .await;
    sites.cut(0, 2);
    assert_eq!(claim(&anna, &carl).await, (Vec::new(), 1));
    let phone = sites[1].login("ben").await;
    upload_keys(&phone).await;
    assert_eq!(devices(&anna, &ben).await, [ben.device_id.as_str()]);
    assert_eq!(claim(&anna, &phone).await, (Vec::new(), 1));

    let since = anna.sync(None).await;
    sites.heal(0, 1);
    wait_for_change(&anna, &since, &ben).await;
    until("the phone is known", async || devices(&anna, &ben).await.len() == 2).await;
    let since = anna.sync(None).await;
    ben.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();
    wait_for_change(&anna, &since, &ben).await;
    until("the old device is gone", async || devices(&anna, &ben).await == [phone.device_id.as_str()]).await;
}

#[tokio::test]
async fn a_join_announces_devices_without_keys() {
    let sites = Sites::builder(2).config("metrics.enabled = true").start().await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    for _ in 0..4 {
        sites[1].login("ben").await;
    }
    shared_room(&anna, &ben, json!([])).await;
    until("an update of each of the five devices has arrived", async || {
        let metrics = String::from_utf8(sites[1].get("/metrics").await.bytes.to_vec()).unwrap();
        let sent = metrics.lines().find_map(|line| line.strip_prefix("alphorn_federation_edus_sent_total "));
        sent.unwrap().parse::<u64>().unwrap() >= 5
    })
    .await;
}

#[tokio::test]
async fn a_forged_or_missed_update_does_not_stay_in_a_device_list() {
    let sites = Sites::builder(2).with_peer().start().await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    upload_keys(&ben).await;
    let room = shared_room(&anna, &ben, json!([])).await;
    // A receipt follows the update that the join causes. A to-device message could overtake it.
    let message = ben.send_text(&room, "hello").await;
    mark_read(&ben, &room, "m.read", &message).await;
    until("the link is idle", async || ephemeral(&anna, &room).await.contains(&message)).await;
    let list = format!("/_matrix/federation/v1/user/devices/{}", ben.user_id);
    let stream_id = sites.peer(1).get(&list).await.expect_ok()["stream_id"].as_u64().unwrap();
    sites.peer(0).get(&list).await.expect_error(400, "M_INVALID_PARAM");
    let send = async |origin: &str, device: &str, previous: u64| {
        let keys = json!({"user_id": ben.user_id, "device_id": device, "keys": {}});
        let content = json!({
            "user_id": ben.user_id, "device_id": device, "keys": keys, "stream_id": previous + 1, "prev_id": [previous],
        });
        let edus = json!([{"edu_type": "m.device_list_update", "content": content}]);
        let body = json!({"origin": origin, "origin_server_ts": 1, "pdus": [], "edus": edus});
        sites
            .peer_named(0, origin)
            .put(&format!("/_matrix/federation/v1/send/{device}"), body)
            .await
            .expect_ok();
    };
    assert_eq!(devices(&anna, &ben).await, [ben.device_id.as_str()]);

    send("peer.test", "forged", stream_id).await;
    assert_eq!(devices(&anna, &ben).await, [ben.device_id.as_str()]);
    let keys = json!({"device_keys": {&ben.user_id: []}});
    let passed_on = sites.peer(0).post("/_matrix/federation/v1/user/keys/query", keys).await.expect_ok();
    assert_eq!(passed_on["device_keys"], json!({}));

    send("site1.test", "next", stream_id).await;
    assert_eq!(devices(&anna, &ben).await, [ben.device_id.as_str(), "next"]);
    let since = anna.sync(None).await;
    send("site1.test", "after-a-gap", stream_id + 5).await;
    wait_for_change(&anna, &since, &ben).await;
    sites.cut(0, 1);
    assert_eq!(devices(&anna, &ben).await, [ben.device_id.as_str()]);
}

#[tokio::test]
async fn an_account_can_neither_drain_the_keys_of_another_site_nor_fill_its_slow_link() {
    let sites = Sites::builder(2).slow_links().config("limits.rate_limits = true").start().await;
    let (anna, ben) = (sites[0].register("anna").await, sites[1].register("ben").await);
    let keys: serde_json::Map<_, _> =
        (0..50).map(|n| (format!("signed_curve25519:{n}"), json!({"key": "once"}))).collect();
    ben.post(&format!("{KEYS}/upload"), json!({"one_time_keys": keys})).await.expect_ok();
    let claims = async |count: usize| {
        let mut claimed = 0;
        for _ in 0..count {
            claimed += claim(&anna, &ben).await.0.len();
        }
        claimed
    };
    assert_eq!(claims(12).await, 10, "the budget of strangers");
    shared_room(&anna, &ben, json!([])).await;
    assert_eq!(claims(12).await, 10, "the rest of the account's budget");

    sites.cut(0, 1);
    let body = json!({"messages": {&ben.user_id: {"any": {"text": "x".repeat(60_000)}}}});
    for n in 0..9 {
        let response = anna.put(&format!("/_matrix/client/v3/sendToDevice/flood/{n}"), body.clone()).await;
        assert_eq!(response.status, if n < 8 { 200 } else { 429 }, "{n}");
    }
}

#[tokio::test]
async fn another_server_cannot_respond_to_a_slash_command() {
    let sites = Sites::builder(1).with_peer().start().await;
    let anna = sites[0].register("anna").await;
    let edus = ["io.alphorn.command_response", "ordinary"].map(|kind| {
        let messages = json!({&anna.user_id: {"*": {}}});
        let content =
            json!({"sender": "@_hook_x:peer.test", "type": kind, "message_id": kind, "messages": messages});
        json!({"edu_type": "m.direct_to_device", "content": content})
    });
    let body = json!({"origin": "peer.test", "origin_server_ts": 1, "pdus": [], "edus": edus});
    sites.peer(0).put("/_matrix/federation/v1/send/1", body).await.expect_ok();
    let received = json!([{"sender": "@_hook_x:peer.test", "type": "ordinary", "content": {}}]);
    assert_eq!(anna.sync(None).await["to_device"]["events"], received);
}
