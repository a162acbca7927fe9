//! Incoming hooks.

use alphorn_tests::{Server, User, segment, user::room_path};
use serde_json::{Value, json};

use super::{API, encrypt, hmac, hook_path, messages, path_of, post, room_api, status, texts};
use crate::admin_api::{ADMIN, administrator};

fn input(room: &str, mut settings: Value) -> Value {
    (settings["kind"], settings["name"]) = (json!("incoming"), json!("Monitor"));
    json!({ "room_id": room, "settings": settings })
}

/// Creates a hook. Returns the response, and the path to post to.
async fn create(user: &User, room: &str, settings: Value) -> (Value, String) {
    let created = user.post(&format!("{API}/hooks"), input(room, settings)).await.expect_ok();
    let path = path_of(created["url"].as_str().unwrap());
    (created, path)
}

fn notification(status: &str, instances: &[&str], since: &str) -> String {
    let alert = |instance| json!({ "status": status, "labels": { "alertname": "Disk", "instance": instance }, "startsAt": since });
    json!({ "groupKey": "{}:{}", "status": status, "alerts": Vec::from_iter(instances.iter().map(alert)) })
        .to_string()
}

#[tokio::test]
async fn an_acknowledged_message_survives_a_crash_and_a_retry_posts_once() {
    let mut server = Server::start().await;
    let anna = server.register("anna").await;
    let room = anna.create_room(json!({})).await;
    let (_, path) = create(&anna, &room, json!({})).await;
    let (retry, body) = ([("idempotency-key", "7")], r#"{"text":"*Backup* <b>done</b> <!channel>"}"#);
    assert_eq!(post(server.client(), &path, &retry, body).await.bytes, "ok");
    assert_eq!(
        post(server.client(), &path, &[], &notification("firing", &["db1"], "8:00")).await.status,
        200
    );
    server.kill();
    assert!(server.run(&["store", "rebuild"]).status.success());
    server.start_again().await;
    let (client, posted) = (server.client(), messages(&anna, &room).await);
    assert_eq!(
        posted[0]["content"]["formatted_body"],
        "<strong>Backup</strong> &lt;b&gt;done&lt;/b&gt; @room"
    );
    assert_eq!(posted[0]["content"]["m.mentions"], json!({}));
    assert_eq!(
        anna.state(&room, "m.room.member", posted[0]["sender"].as_str().unwrap()).await["displayname"],
        "Monitor"
    );
    assert_eq!(post(client, &path, &retry, body).await.bytes, "ok");
    assert_eq!(post(client, &path, &[], "payload=%7B%22text%22%3A%22A+form%22%7D").await.bytes, "ok");
    let card = json!({ "type": "AdaptiveCard", "body": [{ "type": "TextBlock", "text": "A card" }] });
    assert_eq!(post(client, &path, &[], &card.to_string()).await.status, 202);
    assert_eq!(texts(&anna, &room).await[2..], ["A form", "A card"]);

    // The last outage began without the end of the previous one being reported.
    for (state, instances, since) in [
        ("firing", &["db1"][..], "8:00"),
        ("firing", &["db1", "db2"], "8:00"),
        ("resolved", &["db1", "db2"], "8:00"),
        ("resolved", &["db1", "db2"], "8:00"),
        ("firing", &["db1"], "9:00"),
        ("firing", &["db1"], "10:00"),
    ] {
        assert_eq!(post(client, &path, &[], &notification(state, instances, since)).await.status, 200);
    }
    let later = messages(&anna, &room).await.split_off(4);
    let edited: Vec<_> =
        later.iter().map(|event| event["content"]["m.relates_to"]["event_id"].as_str()).collect();
    assert_eq!(edited, [posted[1]["event_id"].as_str(), posted[1]["event_id"].as_str(), None, None]);
    assert_eq!(later[1]["content"]["m.new_content"]["body"], "✅ Resolved\n✅ Disk · db1\n✅ Disk · db2");
}

#[tokio::test]
async fn forged_replayed_and_revoked_requests_post_nothing() {
    let server = Server::start().await;
    let (anna, client) = (server.register("anna").await, server.client());
    let room = anna.create_room(json!({})).await;
    let (created, path) = create(&anna, &room, json!({ "signed": true })).await;
    let secret = created["signing_secret"].as_str().unwrap();
    let body = r#"{"action":"opened","sender":{"login":"ben"},"issue":{"number":7,"title":"Lift"}}"#;
    let signature = format!("sha256={}", hex::encode(hmac(secret.as_bytes(), body)));
    let github =
        |id| [("x-github-event", "issues"), ("x-github-delivery", id), ("x-hub-signature-256", &*signature)];
    post(client, &path, &[], r#"{"text":"Unsigned"}"#).await.expect_status(403);
    post(client, &path, &github("1"), &body.replace("Lift", "Forged")).await.expect_status(403);
    post(client, &path, &[("x-gitlab-token", "wrong")], r#"{"text":"Forged"}"#).await.expect_status(403);
    post(client, &format!("{path}x"), &github("1"), body).await.expect_status(404);
    assert!(status(&anna, &room).await["error"].as_str().unwrap().contains("signature"));
    for id in ["1", "1", "2"] {
        assert_eq!(post(client, &path, &github(id), body).await.status, 200);
    }
    assert_eq!(texts(&anna, &room).await, ["ben opened issue #7 Lift"]);
    assert_eq!(status(&anna, &room).await["error"], Value::Null);

    let replace = async |hours: u32| {
        anna.post(&format!("{}/secrets", hook_path(&created)), json!({ "overlap_hours": hours }))
            .await
            .expect_ok()
    };
    let send = async |secrets: &Value| {
        let token = [("x-gitlab-token", secrets["signing_secret"].as_str().unwrap())];
        post(client, &path_of(secrets["url"].as_str().unwrap()), &token, r#"{"text":"Hello"}"#)
            .await
            .status
            .as_u16()
    };
    let second = replace(24).await;
    assert_eq!([send(&created).await, send(&second).await], [200, 200]);
    let third = replace(0).await;
    assert_eq!([send(&created).await, send(&second).await, send(&third).await], [404, 404, 200]);
    let mut everything =
        anna.get(&room_api(&room, "hooks")).await.expect_ok().to_string() + &server.log_text();
    for file in ["alphorn.db", "alphorn.db-wal"] {
        everything +=
            &String::from_utf8_lossy(&std::fs::read(server.data_dir().join(file)).unwrap_or_default());
    }
    assert!(!everything.contains(secret) && !everything.contains(path.rsplit('/').next().unwrap()));
    anna.delete(&hook_path(&created)).await.expect_ok();
    assert_eq!(send(&third).await, 404);
    assert_eq!(anna.messages(&room).await[0]["content"]["membership"], "leave");
}

#[tokio::test]
async fn the_room_decides_who_adds_hooks_and_what_they_may_do() {
    let server = Server::start().await;
    let (anna, ben, client) = (server.register("anna").await, server.register("ben").await, server.client());
    let announcements =
        json!({ "preset": "public_chat", "power_level_content_override": { "events_default": 20 } });
    let (room, hooks) = (anna.create_room(announcements).await, format!("{API}/hooks"));
    let (created, path) = create(&anna, &room, json!({ "mention_room": true })).await;
    ben.get(&room_api(&room, "hooks")).await.expect_status(403);
    ben.join(&room).await;
    assert_eq!(status(&ben, &room).await["settings"]["name"], "Monitor");
    ben.post(&hooks, input(&room, json!({}))).await.expect_status(403);
    ben.put(&hook_path(&created), input(&room, json!({}))).await.expect_status(403);
    ben.post(&format!("{}/secrets", hook_path(&created)), json!({ "overlap_hours": 1 }))
        .await
        .expect_status(403);
    ben.delete(&hook_path(&created)).await.expect_status(403);
    ben.get(&hooks).await.expect_status(403);

    let send = async |body: &str| post(client, &path, &[], body).await.status.as_u16();
    assert_eq!(send(r#"{"text":"<!here>"}"#).await, 200);
    let message = messages(&anna, &room).await.remove(0);
    assert_eq!(message["content"]["m.mentions"]["room"], true);
    assert_eq!(
        anna.state(&room, "m.room.power_levels", "").await["users"][message["sender"].as_str().unwrap()],
        50
    );
    assert_eq!(send(r#"{"lift":{"name":"B"}}"#).await, 200);
    assert_eq!(status(&anna, &room).await["example"], json!([["/lift/name", "B"]]));
    anna.post(&room_path(&room, "kick"), json!({ "user_id": message["sender"] })).await.expect_ok();
    assert_eq!(
        (send(r#"{"text":"Removed"}"#).await, &status(&anna, &room).await["obstacle"]),
        (403, &json!("removed"))
    );
    anna.put(&hook_path(&created), input(&room, json!({ "template": "Lift {/lift/name}" })))
        .await
        .expect_ok();
    assert_eq!(send(r#"{"lift":{"name":"C"}}"#).await, 200);

    encrypt(&anna, &room).await;
    assert_eq!(send(r#"{"text":"Not accepted"}"#).await, 400);
    assert_eq!(send(r#"{"lift":{"name":"Not accepted"}}"#).await, 403);
    anna.post(&hooks, input(&room, json!({}))).await.expect_status(409);
    anna.put(&hook_path(&created), input(&room, json!({ "accept_unencrypted": true }))).await.expect_ok();
    assert_eq!(send(r#"{"text":"Accepted"}"#).await, 200);
    assert_eq!(texts(&anna, &room).await, ["@room", "lift/name: B", "Lift C", "Accepted"]);
    let root = administrator(&server).await;
    assert_eq!(root.get(&hooks).await.expect_ok()["hooks"][0]["room_id"], room);
    root.delete(&hook_path(&created)).await.expect_ok();
    assert_eq!(send(r#"{"text":"Deleted"}"#).await, 404);
}

#[tokio::test]
async fn a_hook_stops_with_its_owner_until_another_moderator_takes_it_over() {
    let server = Server::start().await;
    let (root, eve) = (administrator(&server).await, server.register("eve").await);
    let powers = json!({ "users": { &eve.user_id: 50 } });
    let room =
        root.create_room(json!({ "preset": "public_chat", "power_level_content_override": powers })).await;
    eve.join(&room).await;
    let (created, path) = create(&eve, &room, json!({})).await;
    let send = async || post(server.client(), &path, &[], r#"{"text":"Hello"}"#).await.status.as_u16();
    for (endpoint, field) in [("lock", "locked"), ("suspension", "suspended")] {
        let endpoint = format!("{ADMIN}/people/{}/{endpoint}", segment(&eve.user_id));
        for (is_set, expected) in [(true, 403), (false, 200)] {
            root.put(&endpoint, json!({ field: is_set })).await.expect_ok();
            assert_eq!(send().await, expected, "{field}");
        }
    }
    eve.leave(&room).await;
    assert_eq!(send().await, 200);
    root.post(&room_path(&room, "ban"), json!({ "user_id": eve.user_id })).await.expect_ok();
    assert_eq!((send().await, &status(&root, &room).await["obstacle"]), (403, &json!("owner_left")));
    root.put(&hook_path(&created), input(&room, json!({}))).await.expect_ok();
    assert_eq!(send().await, 200);
    assert_eq!(texts(&root, &room).await.len(), 4);
}

#[tokio::test]
async fn a_flood_of_one_hook_does_not_stop_another_and_more_hooks_do_not_multiply_it() {
    let config = "[limits]\nrate_limits = true\nmessage = { per_second = 0.01, burst = 40 }";
    let server = Server::builder().config(config).start().await;
    let (anna, client) = (server.register("anna").await, server.client());
    let room = anna.create_room(json!({})).await;
    let ((created, noisy), (_, quiet), (_, third)) = (
        create(&anna, &room, json!({})).await,
        create(&anna, &room, json!({})).await,
        create(&anna, &room, json!({})).await,
    );
    let flood = async |path: &str| {
        let mut accepted = 0;
        while post(client, path, &[("x-github-event", "status")], "{}").await.status == 200 {
            accepted += 1;
            assert!(accepted < 500);
        }
        accepted
    };
    let first = flood(&noisy).await;
    assert!(first >= 60);

    let long = |quotes| {
        json!({ "text": "\"".repeat(quotes), "attachments": [{ "text": "*\"*".repeat(6_000) }] }).to_string()
    };
    assert_eq!(post(client, &quiet, &[], &long(20_000)).await.status, 200);
    post(client, &quiet, &[], &long(21_000)).await.expect_error(413, "M_TOO_LARGE");
    let outage = notification("firing", &["db"; 3_000], "8:00");
    assert_eq!(
        (outage.len().div_ceil(64 << 10), post(client, &quiet, &[], &outage).await.status.as_u16()),
        (4, 200)
    );
    // The owner's hooks share 120 requests, of which the large ones took 7.
    assert_eq!(first + flood(&third).await, 113);

    // Changes fill the audit log, so a moderator who has used up theirs waits for minutes. Deleting remains possible.
    let secrets = format!("{}/secrets", hook_path(&created));
    for _ in 3..100 {
        anna.post(&secrets, json!({ "overlap_hours": 999 })).await.expect_status(400);
    }
    let refused = anna.post(&secrets, json!({ "overlap_hours": 1 })).await;
    assert!(refused.json()["retry_after_ms"].as_u64().unwrap() > 600_000);
    anna.delete(&hook_path(&created)).await.expect_ok();
}
