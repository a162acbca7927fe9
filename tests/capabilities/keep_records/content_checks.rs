//! The rules that the web client checks before it sends, and the blocks and reasons that it reports.

use alphorn_tests::{Response, User, alerts::until, segment, user::room_path};
use serde_json::{Value, json};

use super::{API, Office, change, confirm, preview};

fn save(id: &str, rule: &Value) -> Value {
    json!({ "save_content_rule": { "rule_id": id, "rule": rule } })
}

fn patient_rule() -> Value {
    json!({
        "name": "Patient numbers", "detector": "number_format", "terms": ["P-#######"], "classes": ["daily"],
        "without_class": true, "only_with_outsiders": false, "action": "ask_reason", "advice": "",
    })
}

fn with(mut value: Value, changes: &Value) -> Value {
    value.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
    value
}

async fn add_classes(office: &Office) {
    for (id, invitees) in [("daily", "anyone"), ("social", "anyone"), ("care", "local")] {
        let class =
            json!({ "save_class": { "class_id": id, "class": { "name": id, "invitees": invitees } } });
        change(&office.rita, &class).await.expect_ok();
    }
}

async fn rules(user: &User) -> Value {
    user.get(&format!("{API}/content-rules")).await.expect_ok()
}

async fn report(user: &User, id: &str, check: &Value) -> Response {
    user.put(&format!("{API}/content-checks/{id}"), check.clone()).await
}

fn block_in(room: &str) -> Value {
    json!({ "rule_id": "patients", "room_id": room, "outcome": "blocked", "reason": "", "checked_at_ms": 5 })
}

#[tokio::test]
async fn one_person_tightens_a_rule_and_two_weaken_it() {
    let office = Office::open().await;
    add_classes(&office).await;
    let (rita, rule) = (&office.rita, patient_rule());
    change(&office.root, &save("patients", &rule)).await.expect_error(403, "M_FORBIDDEN");
    for invalid in [
        json!({ "terms": ["(#+)+#####"] }),
        json!({ "terms": ["P-####"] }),
        json!({ "terms": [] }),
        json!({ "detector": "iban" }),
        json!({ "detector": "words", "terms": ["*"] }),
        json!({ "classes": [], "without_class": false }),
        json!({ "advice": "a".repeat(301) }),
    ] {
        change(rita, &save("patients", &with(patient_rule(), &invalid)))
            .await
            .expect_error(400, "M_INVALID_PARAM");
    }
    let unknown_class = with(patient_rule(), &json!({ "classes": ["unknown"] }));
    change(rita, &save("patients", &unknown_class)).await.expect_error(404, "M_NOT_FOUND");
    assert_eq!(change(rita, &save("patients", &rule)).await.expect_ok()["proposal_id"], Value::Null);

    for (changes, is_weaker) in [
        (json!({ "name": "Other", "advice": "Ask" }), false),
        (json!({ "action": "block", "classes": null, "terms": ["#########", "P-#######"] }), false),
        (json!({ "action": "warn" }), true),
        (json!({ "terms": ["Q-#######"] }), true),
        (json!({ "detector": "words" }), true),
        (json!({ "classes": ["care"] }), true),
        (json!({ "without_class": false }), true),
        (json!({ "only_with_outsiders": true }), true),
    ] {
        let result = preview(rita, &save("patients", &with(patient_rule(), &changes))).await;
        assert_eq!(result["needs_second_person"], is_weaker, "{changes}");
    }
    // A room cannot leave a rule behind by taking another class, unless that is stricter.
    let room = office.root.create_room(json!({ "io.alphorn.class": "daily" })).await;
    for (class, is_weaker) in [("social", true), ("care", false)] {
        let classify = json!({ "classify_room": { "room_id": room, "class_id": class } });
        assert_eq!(preview(&office.root, &classify).await["needs_second_person"], is_weaker, "{class}");
    }

    let proposal = change(rita, &save("patients", &Value::Null)).await.expect_ok();
    confirm(rita, &proposal).await.expect_error(403, "M_FORBIDDEN");
    assert_eq!(rules(&office.root).await["rules"], json!([{ "rule_id": "patients", "rule": rule }]));
    confirm(&office.remo, &proposal).await.expect_ok();
    assert_eq!(rules(&office.root).await, json!({ "rules": [], "rooms": {}, "stricter_classes": {} }));
    let log = office.log();
    for action in ["save", "propose_remove", "remove"] {
        assert!(log.contains(&format!("\"content_rules.{action}\"")), "the audit log lacks {action}");
    }
}

#[tokio::test]
async fn a_client_learns_the_class_and_the_outsiders_of_its_own_rooms() {
    let config = "[registration]\nmode = \"open\"\nallow_guests = true";
    let office = Office::with(config).await;
    add_classes(&office).await;
    change(&office.rita, &save("patients", &patient_rule())).await.expect_ok();
    let anna = &office.root;
    let guest = office.server.post("/_matrix/client/v3/register?kind=guest", json!({})).await.expect_ok();
    let guest = User::from_login(office.server.client(), &guest).unwrap();
    office.remo.create_room(json!({})).await;
    let care = anna.create_room(json!({ "io.alphorn.class": "care", "invite": [office.remo.user_id] })).await;
    let open = anna.create_room(json!({ "preset": "private_chat", "invite": [guest.user_id] })).await;
    let expected = |has_outsiders: bool| {
        json!({
            &care: { "class_id": "care", "has_outsiders": false },
            &open: { "class_id": null, "has_outsiders": has_outsiders },
        })
    };
    let set = rules(anna).await;
    assert_eq!(set["rooms"], expected(true));
    assert_eq!(set["stricter_classes"], json!({ "care": [], "daily": ["care"], "social": ["care"] }));
    guest.join(&open).await;
    assert_eq!(rules(anna).await["rooms"], expected(true));
    guest.get(&format!("{API}/content-rules")).await.expect_error(403, "M_GUEST_ACCESS_FORBIDDEN");
    anna.post(&room_path(&open, "kick"), json!({ "user_id": guest.user_id })).await.expect_ok();
    assert_eq!(rules(anna).await["rooms"], expected(false));
}

#[tokio::test]
async fn blocks_and_reasons_are_recorded_within_a_budget_and_erased() {
    let mut office = Office::open().await;
    add_classes(&office).await;
    change(&office.rita, &save("patients", &patient_rule())).await.expect_ok();
    let anna = office.server.register("anna").await;
    let room = anna.create_room(json!({ "name": "Ward 4" })).await;
    let block = block_in(&room);
    let reason =
        with(block.clone(), &json!({ "outcome": "reason_given", "reason": "The planted lab asked" }));
    report(&office.remo, "a", &block).await.expect_error(404, "M_NOT_FOUND");
    for invalid in
        [json!({ "outcome": "blocked" }), json!({ "reason": "" }), json!({ "reason": "a".repeat(301) })]
    {
        report(&anna, "a", &with(reason.clone(), &invalid)).await.expect_error(400, "M_INVALID_PARAM");
    }
    // The server does not store what a client adds.
    report(&anna, "first", &with(reason.clone(), &json!({ "text": "P-1234567" }))).await.expect_ok();
    for number in 1..100 {
        report(&anna, &number.to_string(), &block).await.expect_ok();
    }
    office.crash().await;
    let refusal = report(&anna, "100", &block).await.expect_error(429, "M_LIMIT_EXCEEDED");
    assert!(refusal["retry_after_ms"].as_u64().unwrap() > 20 * 3_600_000);
    report(&anna, "first", &reason).await.expect_ok();
    let other = office.remo.create_room(json!({})).await;
    report(&office.remo, "first", &block_in(&other)).await.expect_ok();

    let list = format!("{API}/content-checks");
    for user in [&anna, &office.root] {
        user.get(&list).await.expect_error(403, "M_FORBIDDEN");
    }
    let (mut path, mut sizes) = (list.clone(), Vec::new());
    let oldest = loop {
        let page = office.rita.get(&path).await.expect_ok();
        sizes.push(page["checks"].as_array().unwrap().len());
        let Some(next) = page["next"].as_i64() else { break page["checks"][0].clone() };
        path = format!("{list}?before={next}");
    };
    assert_eq!(sizes, [50, 50, 1]);
    let expected = json!({ "user_id": anna.user_id, "rule_name": "Patient numbers", "room_name": "Ward 4", "check": reason });
    assert_eq!(with(oldest.clone(), &expected), oldest);
    assert!(office.log().contains("planted") && !office.log().contains("P-1234567"));

    let summary = format!("/_alphorn/v1/privacy/people/{}", segment(&anna.user_id));
    let summary = anna.get(&summary).await.expect_ok();
    let category = summary["categories"].as_array().unwrap().iter().find(|one| one["id"] == "content_checks");
    assert_eq!(category.unwrap()["entries"], 100);
    office.run(&["person", "erase", "anna", "--yes", "--reason", "Request 17"]);
    let is_erased = async || office.rita.get(&path).await.expect_ok()["checks"][0]["check"]["reason"] == "";
    until("the reason is erased", is_erased).await;
    assert!(!office.log().contains("planted"));
    office.check_store().await;
}
