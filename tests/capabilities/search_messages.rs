//! Searching messages: terms, order, visibility and context.

use alphorn_tests::{Server, User};
use serde_json::{Value, json};

use crate::delete_messages::{edit, users_in_a_room};
use crate::purge_history::check_store;

const SEARCH: &str = "/_matrix/client/v3/search";

pub(crate) async fn search(user: &User, criteria: Value) -> Value {
    let body = json!({ "search_categories": { "room_events": criteria } });
    user.post(SEARCH, body).await.expect_ok()["search_categories"]["room_events"].clone()
}

fn bodies(response: &Value) -> Vec<String> {
    let results = response["results"].as_array().unwrap();
    results
        .iter()
        .map(|result| result["result"]["content"]["body"].as_str().unwrap_or("").to_owned())
        .collect()
}

#[tokio::test]
async fn users_find_only_messages_that_they_may_read() {
    let server = Server::start().await;
    let (alice, bob, eve) =
        (server.register("alice").await, server.register("bob").await, server.register("eve").await);
    let room = alice.create_room(json!({ "preset": "public_chat", "name": "Käse" })).await;
    bob.join(&room).await;
    for body in ["Gruyère is a cheese", "cheese", "bread", "cheese, cheese and bread and butter"] {
        alice.send_text(&room, body).await;
    }
    let redacted = alice.send_text(&room, "cheese regretted").await;
    alice.redact(&room, &redacted).await;

    let recent = search(&bob, json!({ "search_term": "CHEESE", "order_by": "recent" })).await;
    assert_eq!(bodies(&recent), ["cheese, cheese and bread and butter", "cheese", "Gruyère is a cheese"]);
    assert_eq!(recent["highlights"], json!(["cheese"]));
    assert_eq!(bodies(&search(&bob, json!({ "search_term": "cheese" })).await)[0], "cheese");
    assert_eq!(bodies(&search(&bob, json!({ "search_term": "gruyere cheese" })).await).len(), 1);
    let named = search(&bob, json!({ "search_term": "käse", "keys": ["content.name"] })).await;
    assert_eq!(named["count"], 1);
    assert_eq!(search(&eve, json!({ "search_term": "cheese" })).await["count"], 0);
    bob.leave(&room).await;
    alice.send_text(&room, "cheese after bob").await;
    assert_eq!(bodies(&search(&bob, json!({ "search_term": "cheese" })).await).len(), 3);
}

#[tokio::test]
async fn results_have_pages_and_context() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    for number in 0..5 {
        alice.send_text(&room, &format!("needle {number}")).await;
        alice.send_text(&room, "hay").await;
    }
    let criteria = json!({
        "search_term": "needle", "order_by": "recent", "filter": { "limit": 3 },
        "event_context": { "before_limit": 1, "after_limit": 1, "include_profile": true },
        "groupings": { "group_by": [{ "key": "room_id" }] },
    });
    let first = search(&alice, criteria.clone()).await;
    assert_eq!(bodies(&first), ["needle 4", "needle 3", "needle 2"]);
    let context = &first["results"][1]["context"];
    assert_eq!(context["events_before"][0]["content"]["body"], "hay");
    assert_eq!(context["events_after"][0]["content"]["body"], "hay");
    assert_eq!(context["profile_info"][&alice.user_id]["displayname"], "alice");
    assert_eq!(first["groups"]["room_id"][&room]["results"].as_array().map(Vec::len), Some(3));
    let next = first["next_batch"].as_str().unwrap();
    let body = json!({ "search_categories": { "room_events": criteria } });
    let second = alice.post(&format!("{SEARCH}?next_batch={next}"), body).await.expect_ok();
    let second = &second["search_categories"]["room_events"];
    assert_eq!(bodies(second), ["needle 1", "needle 0"]);
    assert!(second.get("next_batch").is_none());
}

#[tokio::test]
async fn search_ignores_case_accents_and_word_boundaries() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    for (text, term) in [
        ("バッタと鈴虫", "鈴虫"),
        ("การประชุมวันจันทร์", "ประชุม"),
        ("Protokoll der Sitzung", "PROTOK"),
        ("Röntgenbild der Straße", "ro\u{308}ntgen strasse"),
        ("Zimmer 3.14", "3.14"),
    ] {
        let event = alice.send_text(&room, text).await;
        let response = search(&alice, json!({ "search_term": term })).await;
        assert_eq!((bodies(&response), &response["count"]), (vec![text.to_owned()], &json!(1)), "{term}");
        alice.redact(&room, &event).await;
        assert_eq!(search(&alice, json!({ "search_term": term })).await["count"], 0, "{term}");
    }
}

#[tokio::test]
async fn every_page_contains_the_total_number_of_results() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    for number in 0..7 {
        alice.send_text(&room, &format!("needle {number}")).await;
    }
    for order in ["recent", "rank"] {
        let criteria = json!({ "search_term": "needle", "order_by": order, "filter": { "limit": 3 } });
        let body = json!({ "search_categories": { "room_events": criteria } });
        let (mut path, mut sizes) = (SEARCH.to_owned(), Vec::new());
        loop {
            let response = alice.post(&path, body.clone()).await.expect_ok();
            let page = &response["search_categories"]["room_events"];
            assert_eq!(page["count"], 7, "{order}");
            sizes.push(bodies(page).len());
            let Some(next) = page["next_batch"].as_str() else { break };
            path = format!("{SEARCH}?next_batch={next}");
        }
        assert_eq!(sizes, [3, 3, 1], "{order}");
    }
    // Clients that were written for Synapse expect a token after every full page.
    let criteria = json!({ "search_term": "needle", "order_by": "recent", "filter": { "limit": 7 } });
    let all = search(&alice, criteria.clone()).await;
    let path = format!("{SEARCH}?next_batch={}", all["next_batch"].as_str().unwrap());
    let body = json!({ "search_categories": { "room_events": criteria } });
    let last = &alice.post(&path, body).await.expect_ok()["search_categories"]["room_events"];
    assert_eq!((&last["results"], &last["count"]), (&json!([]), &json!(7)));
    assert!(last.get("next_batch").is_none());
}

#[tokio::test]
async fn invalid_searches_are_refused_and_special_characters_are_harmless() {
    let server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    alice.send_text(&room, "hello").await;
    for (criteria, code) in [
        (json!({ "search_term": 5 }), "M_BAD_JSON"),
        (json!({}), "M_MISSING_PARAM"),
        (json!({ "search_term": "x", "order_by": "size" }), "M_INVALID_PARAM"),
        (json!({ "search_term": "x", "keys": ["content.url"] }), "M_INVALID_PARAM"),
        (json!({ "search_term": "x".repeat(2000) }), "M_INVALID_PARAM"),
    ] {
        let body = json!({ "search_categories": { "room_events": criteria } });
        alice.post(SEARCH, body).await.expect_error(400, code);
    }
    for term in ["", "\"", "* OR NEAR(", "hello\" OR \"", "' ; DROP TABLE search"] {
        let response = search(&alice, json!({ "search_term": term })).await;
        assert!(response["results"].is_array(), "{term}");
    }
}

#[tokio::test]
async fn messages_are_found_and_deleted_before_and_after_they_are_indexed() {
    let mut server = Server::start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({})).await;
    let mut events = Vec::new();
    for number in 0..300 {
        let word = if number % 140 < 2 { "cheese" } else { "bread" };
        events.push(alice.send_text(&room, &format!("{word} {number}")).await);
    }
    alice.redact(&room, &events[1]).await;
    alice.redact(&room, &events[281]).await;
    let found = search(&alice, json!({ "search_term": "cheese", "order_by": "recent" })).await;
    assert_eq!(bodies(&found), ["cheese 280", "cheese 141", "cheese 140", "cheese 0"]);
    server.stop().await;
    let check = server.run(&["store", "check"]);
    assert!(check.status.success(), "{check:?}");
}

/// Returns the ids of the events that a term finds.
pub(crate) async fn hits(user: &User, term: &str) -> Vec<String> {
    let found = search(user, json!({ "search_term": term })).await;
    let results = found["results"].as_array().unwrap();
    assert_eq!(found["count"], results.len());
    results.iter().map(|hit| hit["result"]["event_id"].as_str().unwrap().to_owned()).collect()
}

#[tokio::test]
async fn a_message_is_found_once_by_the_words_of_its_latest_edit() {
    let mut server = Server::start().await;
    let (alice, bob, room) = users_in_a_room(&server).await;
    let send = async |user: &User, content| user.send(&room, "m.room.message", content).await;
    let message = alice.send_text(&room, "Lunch has peanuts").await;
    let finds_only = async |word: &str| {
        for term in ["peanuts", "cashews", "almonds", "forged", "fallback"] {
            let expected = Vec::from_iter((term == word).then(|| message.clone()));
            assert_eq!(hits(&bob, term).await, expected, "{term}");
        }
        assert_eq!(hits(&bob, "lunch").await.len(), usize::from(!word.is_empty()));
    };

    let first = send(&alice, edit(&message, "Lunch has cashews")).await;
    let mut content = edit(&message, "Lunch has almonds");
    content["body"] = json!("* fallback");
    let second = send(&alice, content).await;
    send(&bob, edit(&message, "Lunch is forged")).await;
    send(&alice, edit(&second, "Lunch is forged")).await;
    finds_only("almonds").await;

    let found = search(&bob, json!({ "search_term": "almonds" })).await;
    assert_eq!(found["results"][0]["result"]["unsigned"]["m.relations"]["m.replace"]["event_id"], second);
    assert_eq!(found["highlights"], json!(["almonds"]));

    for (deleted, remaining) in [(&second, "cashews"), (&first, "peanuts")] {
        alice.redact(&room, deleted).await;
        finds_only(remaining).await;
    }
    send(&alice, edit(&message, "Lunch has almonds")).await;
    alice.redact(&room, &message).await;
    finds_only("").await;
    check_store(&mut server).await;
}

#[tokio::test]
async fn a_former_member_finds_the_last_form_that_they_may_read() {
    let server = Server::start().await;
    let (alice, bob, room) = users_in_a_room(&server).await;
    let message = alice.send_text(&room, "peanuts").await;
    bob.leave(&room).await;
    alice.send(&room, "m.room.message", edit(&message, "almonds")).await;

    assert_eq!((hits(&bob, "peanuts").await, hits(&bob, "almonds").await), (vec![message], vec![]));
}

#[tokio::test]
async fn pages_have_each_edited_message_once() {
    let server = Server::start().await;
    let (alice, bob, room) = users_in_a_room(&server).await;
    let (old, new) = (alice.send_text(&room, "needle").await, alice.send_text(&room, "needle").await);
    alice.send(&room, "m.room.message", edit(&old, "needle again")).await;

    let criteria = json!({ "search_term": "needle", "order_by": "recent", "filter": { "limit": 1 } });
    let (mut path, mut ids) = (SEARCH.to_owned(), Vec::new());
    for _ in 0..3 {
        let body = json!({ "search_categories": { "room_events": criteria } });
        let page = bob.post(&path, body).await.expect_ok()["search_categories"]["room_events"].take();
        ids.extend(page["results"].as_array().unwrap().iter().map(|hit| hit["result"]["event_id"].clone()));
        path = format!("{SEARCH}?next_batch={}", page["next_batch"].as_str().unwrap_or_default());
    }
    assert_eq!(ids, [old, new]);
}
