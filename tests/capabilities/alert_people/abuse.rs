//! Missing roles, forged answers, link scanners and floods.

use std::{cell::Cell, time::Instant};

use alphorn_tests::alerts::{ALERTS, command, plan, raise, try_raise, until, wait_for_chat};
use alphorn_tests::segment;
use alphorn_tests::user::room_path;
use serde_json::json;

use super::{answer, filled_form, hospital, link_of, reply_to, submit, text_of};
use crate::admin_api::{ADMIN, administrator};

#[tokio::test]
async fn each_role_permits_only_its_own_actions() {
    let (server, _providers, officer, [anna, sender, auditor]) = hospital("").await;
    let root = administrator(&server).await;
    command(&server, "roles nurse1 --sender critical --template fire").await;
    command(&server, "roles nurse2 --auditor").await;
    for id in ["fire", "flood"] {
        officer.put(&format!("{ALERTS}/templates/{id}"), plan(id)).await.expect_ok();
    }
    let alert = raise(&officer, plan("Secret")).await;
    let relayed = format!("{alert}/answers/{}", segment(&anna.user_id));
    for (user, read, write) in
        [(&anna, 404, 404), (&root, 404, 404), (&sender, 404, 404), (&auditor, 200, 403)]
    {
        for body in [
            json!({ "plan": plan("x") }),
            json!({ "template": "flood" }),
            json!({ "template": "fire", "plan": plan("x") }),
        ] {
            try_raise(user, body).await.expect_error(403, "M_FORBIDDEN");
        }
        for part in ["", "/recipients", "/report"] {
            assert_eq!(user.get(&format!("{alert}{part}")).await.status, read);
        }
        user.post(&format!("{alert}/withdraw"), json!({})).await.expect_status(write);
        user.post(&format!("{alert}/escalate"), json!({ "steps_taken": 1 })).await.expect_status(write);
        user.put(&relayed, json!({ "choice": 1, "how": "x" })).await.expect_status(write);
        user.delete(&format!("{ALERTS}/templates/fire")).await.expect_status(403);
    }
    for part in ["", "/roles", "/channels", "/audiences"] {
        anna.get(&format!("{ALERTS}{part}")).await.expect_status(403);
    }
    let everybody = json!({ "audience": [{ "kind": "everybody" }], "template": "fire" });
    sender.post(&format!("{ALERTS}/audiences/preview"), everybody).await.expect_status(403);
    anna.post(&format!("{ALERTS}/channels/sms/test"), json!({})).await.expect_status(403);
    assert_eq!(anna.get(&format!("{ALERTS}/templates")).await.expect_ok()["templates"], json!([]));
    assert_eq!(sender.get(ALERTS).await.expect_ok()["alerts"], json!([]));
    try_raise(&sender, json!({ "template": "fire" })).await.expect_ok();

    // The board would show who is in a private room.
    let mut spying = plan("x");
    spying["steps"][0]["audience"] = json!([{ "kind": "room", "id": anna.create_room(json!({})).await }]);
    try_raise(&officer, json!({ "plan": spying })).await.expect_status(403);
}

#[tokio::test]
async fn permitting_critical_alerts_takes_two_people() {
    let (server, _providers, officer, [anna]) = hospital("").await;
    let root = administrator(&server).await;
    for (user, severity) in [(&anna, "critical"), (&root, "urgent")] {
        let (path, roles) = (
            format!("{ALERTS}/roles/{}", segment(&user.user_id)),
            json!({ "sender": severity, "officer": true }),
        );
        let (confirm, mut plan) = (format!("{path}/confirm"), plan("Fire"));
        plan["severity"] = severity.into();
        officer.put(&path, roles.clone()).await.expect_status(403);
        root.put(&path, roles.clone()).await.expect_ok();
        root.post(&confirm, roles.clone()).await.expect_status(403);
        anna.post(&confirm, roles.clone()).await.expect_status(403);
        officer.post(&confirm, json!({ "sender": "information" })).await.expect_status(409);
        try_raise(user, json!({ "plan": plan })).await.expect_status(403);
        officer.post(&confirm, roles).await.expect_ok();
        try_raise(user, json!({ "plan": plan })).await.expect_ok();
        root.put(&path, json!({})).await.expect_ok();
        try_raise(user, json!({ "plan": plan })).await.expect_status(403);
    }
    assert!(text_of(&root.get(&format!("{ADMIN}/audit")).await).contains("alerts.confirm_roles"));
}

#[tokio::test]
async fn forged_automatic_and_late_answers_do_not_count() {
    let (server, providers, officer, [anna, _ben]) = hospital("").await;
    let alert = raise(&officer, plan("<script>Fire")).await;
    let (link, other) = (link_of(&providers, 0).await, link_of(&providers, 1).await);
    let form = filled_form(&server, &link, 1).await;
    assert!(!text_of(&server.get(&format!("{link}?{form}")).await).contains("<script>"));
    for scanned in ["", "choice=1", "choice=1&digits=", &form.replace("choice=1", "choice=3")] {
        assert_eq!(submit(&server, &link, scanned).await.status, 400);
    }
    let tag = link.len() - 16;
    assert_eq!(submit(&server, &format!("{}{}", &other[..tag], &link[tag..]), &form).await.status, 404);

    let (room, event) = wait_for_chat(&anna, "Fire").await;
    answer(&officer, &alert, 1).await.expect_status(404);
    answer(&anna, &alert, 0).await.expect_status(400);
    anna.post(&room_path(&room, "invite"), json!({ "user_id": officer.user_id })).await.expect_status(403);
    let encryption = json!({ "algorithm": "m.megolm.v1.aes-sha2" });
    anna.put(&room_path(&room, "state/m.room.encryption/"), encryption).await.expect_status(403);
    anna.send(&anna.create_room(json!({})).await, "m.room.message", reply_to(&event, "1")).await;
    assert!(!server.run_async(&["user", "add", "_alerts", "--generate"]).await.status.success());

    officer.post(&format!("{alert}/end"), json!({})).await.expect_ok();
    answer(&anna, &alert, 1).await.expect_status(409);
    assert_eq!(submit(&server, &link, &form).await.status, 409);
    anna.send(&room, "m.room.message", reply_to(&event, "1")).await;
    wait_for_chat(&anna, "no open alert").await;
    assert_eq!(officer.get(&alert).await.expect_ok()["totals"]["handed_over"], 2);
}

#[tokio::test]
async fn a_flood_of_alerts_is_limited_and_does_not_block_a_critical_one() {
    let (_server, providers, officer, [anna]) = hospital("[limits]\nrate_limits = true").await;
    let (start, attempts, accepted) = (Instant::now(), Cell::new(0), Cell::new(0));
    // The flood does not end before the critical alert has arrived.
    let flood = until("the critical alert", async || {
        for _ in 0..100 {
            let response = try_raise(&officer, json!({ "plan": plan("Noise"), "drill": true })).await;
            attempts.set(attempts.get() + 1);
            accepted.set(accepted.get() + u64::from(response.status != 429));
        }
        attempts.get() >= 1_000 && !providers.sms.messages("CRITICAL: Fire").is_empty()
    });
    tokio::join!(flood, async {
        until("the flood", async || attempts.get() >= 100).await;
        officer.post(ALERTS, json!({ "transaction_id": "a", "plan": plan("Fire") })).await.expect_ok();
    });
    // After the burst, one alert a minute is permitted.
    assert!((10..=10 + start.elapsed().as_secs() / 60).contains(&accepted.get()), "{accepted:?}");
    officer.post(ALERTS, json!({ "transaction_id": "a", "plan": plan("Flood") })).await.expect_status(409);
    wait_for_chat(&anna, "CRITICAL: Fire").await;
}
