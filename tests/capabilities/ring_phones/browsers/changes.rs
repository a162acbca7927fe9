//! The notifications of the web client follow edits, deletions, erasures and lifetimes.

use alphorn_tests::{Server, User, alerts::until, gateway::Gateway, phone::Phone, user::room_path};
use serde_json::{Value, json};

use super::{SUBSCRIPTION, acknowledge, activate, hello, receive, set, web_pusher};
use crate::back_up_continuously::result_of;
use crate::ring_phones::{FAR_FUTURE_MS, chat, mute, room_of, set_quiet_hours};

const WEB_CLIENT: &str = "io.alphorn.web";
const DELETED: &str = "io.alphorn.deleted";
const SILENT: &str = "io.alphorn.silent";
const PRIORITY: &str = "io.alphorn.priority";

/// Alice writes to Bob, whose browser has an active subscription.
struct Ward {
    server: Server,
    alice: User,
    bob: User,
    room: String,
    browser: Phone,
    uaid: Value,
}

impl Ward {
    async fn start(app_id: &str) -> Self {
        let server = Server::builder().config("[egress]\nallow_private_addresses = true\n").start().await;
        let (alice, bob, room) = chat(&server).await;

        let (mut browser, uaid) = hello(&server, &json!("")).await;
        browser.send(json!({"messageType": "register", "channelID": SUBSCRIPTION})).await;
        let mut pusher = web_pusher(browser.next().await["pushEndpoint"].as_str().unwrap());
        pusher["app_id"] = app_id.into();
        set(&bob, pusher).await.expect_status(201);
        activate(&bob, receive(&mut browser).await).await.expect_ok();

        Self { server, alice, bob, room, browser, uaid }
    }

    async fn next(&mut self) -> Value {
        acknowledge(&mut self.browser).await
    }

    async fn push_text(&mut self, body: &str) -> String {
        self.push(json!({"msgtype": "m.text", "body": body})).await
    }

    /// Sends a message, and waits for its push.
    async fn push(&mut self, content: Value) -> String {
        let event = self.alice.send(&self.room, "m.room.message", content).await;
        assert_eq!(receive(&mut self.browser).await["event_id"], event);
        event
    }

    async fn edit(&self, message: &str, body: &str) -> String {
        self.alice.send(&self.room, "m.room.message", edit_of(message, body)).await
    }

    async fn read(&self, event: &str) {
        self.bob
            .post(&room_path(&self.room, &format!("receipt/m.read/{event}")), json!({}))
            .await
            .expect_ok();
    }

    /// Pushes arrive in order, so none is on its way if that of a new message in another room is next.
    async fn expect_no_push(&mut self) {
        let carol =
            self.server.register(&format!("carol{}", alphorn_tests::user::new_transaction_id())).await;
        let other = room_of(&carol, &self.bob).await;
        let marker = carol.send(&other, "m.room.message", urgent("marker")).await;
        let push = receive(&mut self.browser).await;
        assert_eq!(push["event_id"], marker, "{push}");
    }

    /// Disconnects the browser while something happens.
    async fn away<T>(mut self, meanwhile: impl AsyncFnOnce(&User, &str) -> T) -> (Self, T) {
        drop(self.browser);
        let result = meanwhile(&self.alice, &self.room).await;
        self.browser = hello(&self.server, &self.uaid).await.0;
        (self, result)
    }
}

fn edit_of(message: &str, body: &str) -> Value {
    json!({
        "msgtype": "m.text", "body": format!("* {body}"),
        "m.new_content": {"msgtype": "m.text", "body": body},
        "m.relates_to": {"rel_type": "m.replace", "event_id": message},
    })
}

fn urgent(body: &str) -> Value {
    json!({"msgtype": "m.text", "body": body, PRIORITY: "urgent"})
}

fn assert_corrects(push: &Value, message: &str, body: &str) {
    assert_eq!(push["event_id"], message, "{push}");
    assert_eq!(push["content"]["m.new_content"]["body"], body, "{push}");
    assert!(push["io.alphorn.edited_at"].as_u64() >= Some(push["io.alphorn.at"].as_u64().unwrap()), "{push}");
}

fn assert_withdraws(push: &Value, message: &str) {
    assert_eq!(
        (&push["event_id"], &push[DELETED], &push[SILENT]),
        (&json!(message), &json!(true), &json!(true))
    );
    assert!(push["content"].is_null() && !push.to_string().contains("alice"), "{push}");
}

#[tokio::test]
async fn a_correction_notifies_like_its_message_but_is_not_urgent_again() {
    let mut ward = Ward::start(WEB_CLIENT).await;
    let dose = ward.push(urgent("25000 IU")).await;
    ward.read(&dose).await;

    ward.edit(&dose, "2500 IU").await;
    let push = ward.next().await;
    assert_corrects(&push, &dose, "2500 IU");
    assert_eq!((&push[PRIORITY], &push[SILENT]), (&Value::Null, &json!(false)));

    // Only the author can correct a message, and nobody is notified of her own.
    let mallory = ward.server.register("mallory").await;
    mallory.join(&ward.room).await;
    mallory.send(&ward.room, "m.room.message", edit_of(&dose, "forged")).await;
    let own = ward.bob.send_text(&ward.room, "given").await;
    ward.bob.send(&ward.room, "m.room.message", edit_of(&own, "not given")).await;
    ward.expect_no_push().await;

    let mut encrypted = json!({"algorithm": "m.megolm.v1.aes-sha2", "ciphertext": "old"});
    let secret = ward.alice.send(&ward.room, "m.room.encrypted", encrypted.clone()).await;
    assert_eq!(ward.next().await["content"]["ciphertext"], "old");
    encrypted["ciphertext"] = "new".into();
    encrypted["m.relates_to"] = json!({"rel_type": "m.replace", "event_id": secret});
    ward.alice.send(&ward.room, "m.room.encrypted", encrypted).await;
    let push = ward.next().await;
    assert_eq!((&push["event_id"], &push["content"]["ciphertext"]), (&json!(secret), &json!("new")));

    mute(&ward.bob, &ward.room).await;
    ward.edit(&dose, "250 IU").await;
    ward.expect_no_push().await;
}

#[tokio::test]
async fn in_quiet_hours_only_a_notification_that_is_shown_is_corrected() {
    let mut ward = Ward::start(WEB_CLIENT).await;
    let dose = ward.push_text("5 mg").await;
    set_quiet_hours(&ward.bob, json!({"until": FAR_FUTURE_MS})).await;

    let unpushed = ward.alice.send_text(&ward.room, "bed 4").await;
    ward.edit(&unpushed, "bed 7").await;
    ward.alice.redact(&ward.room, &unpushed).await;
    ward.expect_no_push().await;

    for body in ["0.5 mg", "0.05 mg"] {
        ward.edit(&dose, body).await;
        let push = ward.next().await;
        assert_corrects(&push, &dose, body);
        assert_eq!(push[SILENT], true);
    }
    ward.alice.redact(&ward.room, &dose).await;
    assert_withdraws(&ward.next().await, &dose);
}

#[tokio::test]
async fn a_deletion_is_pushed_only_while_the_notification_is_shown() {
    let mut ward = Ward::start(WEB_CLIENT).await;
    let (replaced, shown) = (ward.push_text("first").await, ward.push_text("malignant").await);
    ward.alice.redact(&ward.room, &shown).await;
    assert_withdraws(&ward.next().await, &shown);

    ward.alice.redact(&ward.room, &replaced).await;
    ward.expect_no_push().await;

    let seen = ward.push_text("seen").await;
    ward.read(&seen).await;
    ward.alice.redact(&ward.room, &seen).await;
    ward.expect_no_push().await;

    // The notification is that of the correction of an earlier message, which was read.
    let (dose, later) = (ward.push_text("5 mg").await, ward.push_text("later").await);
    ward.read(&later).await;
    ward.edit(&dose, "0.5 mg").await;
    assert_corrects(&ward.next().await, &dose, "0.5 mg");
    let mistake = ward.edit(&dose, "50 mg").await;
    assert_corrects(&ward.next().await, &dose, "50 mg");

    ward.alice.redact(&ward.room, &mistake).await;
    assert_corrects(&ward.next().await, &dose, "0.5 mg");
    ward.alice.redact(&ward.room, &dose).await;
    assert_withdraws(&ward.next().await, &dose);
}

#[tokio::test]
async fn an_erasure_costs_one_push_for_each_room() {
    let mut ward = Ward::start(WEB_CLIENT).await;
    let mut last = String::new();
    for number in 0..12 {
        last = ward.push_text(&format!("diagnosis {number}")).await;
    }

    result_of(&ward.server, "person erase alice --yes --reason 17").await;

    assert_withdraws(&ward.next().await, &last);
    let is_complete =
        async || result_of(&ward.server, "person erasures").await["erasures"][0]["state"] == "complete";
    until("the end of the erasure", is_complete).await;
    ward.expect_no_push().await;
}

#[tokio::test]
async fn a_browser_that_was_away_learns_the_present_form() {
    let ward = Ward::start(WEB_CLIENT).await;
    let (mut ward, dose) = ward
        .away(async |alice, room| {
            let dose = alice.send(room, "m.room.message", urgent("25000 IU")).await;
            alice.send(room, "m.room.message", edit_of(&dose, "2500 IU")).await;
            dose
        })
        .await;
    let push = receive(&mut ward.browser).await;
    assert_corrects(&push, &dose, "2500 IU");
    assert!(push[PRIORITY] == "urgent" && !push.to_string().contains("25000 IU"), "{push}");

    let (mut ward, _) = ward
        .away(async |alice, room| alice.send(room, "m.room.message", edit_of(&dose, "250 IU")).await)
        .await;
    let push = receive(&mut ward.browser).await;
    assert_corrects(&push, &dose, "250 IU");
    assert_eq!(push[PRIORITY], Value::Null);

    // The message that would have replaced the notification was never shown.
    let shown = ward.push_text("malignant").await;
    let (mut ward, ()) = ward
        .away(async |alice, room| {
            let missed = alice.send_text(room, "missed").await;
            for message in [&shown, &missed] {
                alice.redact(room, message).await;
            }
        })
        .await;
    assert_withdraws(&receive(&mut ward.browser).await, &shown);
    ward.expect_no_push().await;
}

#[tokio::test]
async fn a_push_says_when_its_message_expires() {
    const LIFETIME_MS: u64 = 86_400_000;
    let mut ward = Ward::start(WEB_CLIENT).await;
    ward.alice.send_text(&ward.room, "lasting").await;
    assert_eq!(ward.next().await["io.alphorn.expires_at"], Value::Null);

    ward.alice.send_state(&ward.room, "m.room.retention", "", json!({"max_lifetime": LIFETIME_MS})).await;
    let dose = ward.alice.send_text(&ward.room, "5 mg").await;
    let push = ward.next().await;
    assert!(
        push["io.alphorn.expires_at"].as_u64().unwrap()
            >= push["io.alphorn.at"].as_u64().unwrap() + LIFETIME_MS
    );

    ward.edit(&dose, "0.5 mg").await;
    assert_eq!(ward.next().await["io.alphorn.expires_at"], push["io.alphorn.expires_at"]);
}

#[tokio::test]
async fn other_apps_get_neither_corrections_nor_deletions_but_their_count() {
    let mut other = Ward::start("org.example.app").await;
    let dose = other.push_text("5 mg").await;
    other.edit(&dose, "0.5 mg").await;
    other.alice.redact(&other.room, &dose).await;
    other.expect_no_push().await;

    let (mut ward, mut gateway) = (Ward::start(WEB_CLIENT).await, Gateway::start().await.unwrap());
    set(&ward.bob, gateway.pusher("phone")).await.expect_ok();
    let dose = ward.push_text("5 mg").await;
    let push = gateway.next().await.unwrap();
    assert!(push["event_id"] == dose && !push.to_string().contains("io.alphorn"), "{push}");

    ward.edit(&dose, "0.5 mg").await;
    assert_eq!(ward.next().await["counts"]["unread"], 1);
    ward.alice.redact(&ward.room, &dose).await;
    let push = gateway.next().await.unwrap();
    assert_eq!((&push["event_id"], &push["counts"]["unread"]), (&Value::Null, &json!(0)));
}
