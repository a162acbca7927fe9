//! Alerts reach people by chat, e-mail and SMS, and are answered from any Matrix client or by link. The tests judge what
//! arrives there.

mod abuse;
mod calls;
mod channels;
mod crisis;
mod desktops;
mod gateways;
mod mail_servers;
mod offline;
mod outage;
mod reach;
mod readiness;
mod saved_providers;
mod text_replies;

use alphorn_tests::alerts::{
    ALERTS, Providers, chat_messages, command, number, nurse, officer, plan, raise, set_profile, try_raise,
    until, wait_for_chat,
};
use alphorn_tests::user::room_path;
use alphorn_tests::{Response, Server, ServerBuilder, User, segment};
use futures_util::future::join_all;
use http::Method;
use serde_json::{Value, json};

/// Starts a server with providers, an officer and nurses.
async fn hospital<const N: usize>(config: &str) -> (Server, Providers, User, [User; N]) {
    hospital_on(Server::builder(), config).await
}

async fn hospital_on<const N: usize>(
    builder: ServerBuilder,
    config: &str,
) -> (Server, Providers, User, [User; N]) {
    let providers = Providers::start().await;
    let server = builder.config(&providers.config).config(config).start().await;
    let nurses = join_all((0..N).map(|index| nurse(&server, index))).await;
    let officer = officer(&server).await;
    (server, providers, officer, nurses.try_into().ok().unwrap())
}

/// The numbers that have received a text, sorted.
fn numbers(providers: &Providers, text: &str) -> Vec<String> {
    let mut numbers: Vec<_> = providers.sms.messages(text).into_iter().map(|sms| sms.to).collect();
    numbers.sort();
    numbers
}

/// Waits for the answer link of a nurse, and returns its path.
pub(crate) async fn link_of(providers: &Providers, index: usize) -> String {
    let find = || providers.sms.messages("/_alphorn/a/").into_iter().find(|sms| sms.to == number(index));
    until("a link", async || find().is_some()).await;
    find().unwrap().text.split_once("https://chat.example.org").unwrap().1.to_owned()
}

fn text_of(response: &Response) -> String {
    String::from_utf8_lossy(&response.bytes).into_owned()
}

/// The form that a person submits after reading the page of a link.
pub(crate) async fn filled_form(server: &Server, link: &str, choice: u8) -> String {
    format!("choice={choice}&digits={}", &text_of(&server.get(link).await).split_once("<b>").unwrap().1[..2])
}

pub(crate) async fn submit(server: &Server, link: &str, form: &str) -> Response {
    let headers = [("content-type", "application/x-www-form-urlencoded")];
    server.client().send(Method::POST, link, None, &headers, form.to_owned().into()).await.unwrap()
}

async fn answer(user: &User, alert: &str, choice: u8) -> Response {
    user.put(&format!("{alert}/answer"), json!({ "choice": choice })).await
}

fn reply_to(event: &str, body: &str) -> Value {
    json!({ "msgtype": "m.text", "body": body, "m.relates_to": { "m.in_reply_to": { "event_id": event } } })
}

#[tokio::test]
async fn an_alert_arrives_on_all_channels_and_is_answered_in_every_way() {
    let (server, providers, officer, [anna, ben, cleo, dora, emil]) = hospital("").await;
    officer.put(&format!("{ALERTS}/templates/code-team"), plan("Code team to {room}")).await.expect_ok();
    let send = "send code-team --from officer --fill room=401 --transaction-id once --json";
    let sent = command(&server, send).await;
    assert_eq!(command(&server, send).await, sent);
    let id = serde_json::from_str::<Value>(&sent).unwrap()["id"].as_str().unwrap().to_owned();
    let (alert, headline) = (format!("{ALERTS}/{id}"), "CRITICAL: Code team to 401");
    until("all messages", async || {
        providers.smtp.mails().len() == 5 && numbers(&providers, headline).len() == 5
    })
    .await;
    assert!(providers.smtp.mails()[0].text.contains(&format!("Subject: {headline}")));

    let (room, _) = wait_for_chat(&anna, "1 Coming\n2 Cannot come").await;
    anna.send_text(&room, "2").await;
    anna.send_text(&room, "coming").await;
    let (room, event) = wait_for_chat(&ben, headline).await;
    let relation = json!({ "m.relates_to": { "rel_type": "m.annotation", "event_id": event, "key": "2️⃣" } });
    until("a prepared reaction", async || {
        ben.messages(&room).await.iter().any(|event| event["content"] == relation)
    })
    .await;
    ben.send(&room, "m.reaction", relation).await;
    let link = link_of(&providers, 2).await;
    let page = submit(&server, &link, &filled_form(&server, &link, 1).await).await;
    assert!(text_of(&page).contains("Your answer: Coming"), "{}", page.summary());
    let relayed = json!({ "choice": 1, "how": "by phone" });
    officer.put(&format!("{alert}/answers/{}", segment(&dora.user_id)), relayed).await.expect_ok();
    for (user, text) in
        [(&anna, "Coming"), (&ben, "Cannot come"), (&cleo, "Coming"), (&dora, "Coming\nEntered by")]
    {
        wait_for_chat(user, &format!("Your answer: {text}")).await;
    }

    // Neither reading nor a remark is an answer.
    let (room, event) = wait_for_chat(&emil, headline).await;
    emil.post(&room_path(&room, &format!("receipt/m.read/{}", segment(&event))), json!({})).await.expect_ok();
    until("seen", async || officer.get(&alert).await.expect_ok()["totals"]["seen"] == 1).await;
    emil.send_text(&room, "=2 minutes").await;
    wait_for_chat(&emil, "as a remark").await;
    let report = format!("{alert}/report");
    until("the remark", async || text_of(&officer.get(&report).await).contains("\"'=2 minutes\"")).await;
    assert_eq!(officer.get(&alert).await.expect_ok()["answer_counts"], json!([3, 1]));
    let missing = officer.get(&format!("{alert}/recipients?status=no_answer")).await.expect_ok();
    assert_eq!(missing["recipients"][0]["person"]["user_id"], emil.user_id);
    assert_eq!(command(&server, &format!("report {id}")).await.lines().count(), 6);
    assert!(command(&server, &format!("board {id}")).await.contains("Ward"));

    command(&server, &format!("withdraw {id} --from officer --note Mistake")).await;
    wait_for_chat(&anna, "WITHDRAWN: Code team to 401\nDisregard this alert.\nMistake").await;
    until("withdrawals", async || {
        providers.smtp.mails().len() == 10 && numbers(&providers, "WITHDRAWN").len() == 5
    })
    .await;
    assert!(command(&server, "list").await.contains("withdrawn"));
    for secret in [link.as_str(), "Code team", "+4179", alphorn_tests::sms::API_KEY] {
        assert!(!server.log_text().contains(secret), "{secret}");
    }
    assert!(server.run_async(&["store", "check"]).await.status.success());
}

#[tokio::test]
async fn missing_people_are_chased_then_their_deputies_and_then_the_duty_officer() {
    let (_server, providers, officer, [anna, ben, deputy, chief]) = hospital("").await;
    for user in [&deputy, &chief] {
        set_profile(user, "department", "Office").await;
    }
    set_profile(&chief, "role", "Chief").await;
    ben.put(&format!("{ALERTS}/contact"), json!({ "deputy": deputy.user_id })).await.expect_ok();
    let mut plan = plan("Fire");
    plan["steps"] = json!([
        { "audience": plan["steps"][0]["audience"], "wait_seconds": 3_600 },
        { "sms": true, "deputies": true, "wait_seconds": 1 },
        { "sms": true, "audience": [{ "kind": "role", "id": "Chief" }], "wait_seconds": 1 },
    ]);
    let alert = raise(&officer, plan).await;
    answer(&anna, &alert, 2).await.expect_ok();
    officer.post(&format!("{alert}/escalate"), json!({ "steps_taken": 1 })).await.expect_ok();

    wait_for_chat(&deputy, "You are the deputy of: nurse1").await;
    wait_for_chat(&officer, "ANSWERS MISSING: Fire\nAnswered: 1/4").await;
    let expected = [1, 2, 3, 9_999_999].map(number);
    until("text messages", async || expected.iter().all(|to| numbers(&providers, "Fire").contains(to))).await;
    assert!(!numbers(&providers, "").contains(&number(0)), "somebody was chased after answering");
}

#[tokio::test]
async fn refusals_escalate_at_once_and_the_rest_stand_down_when_enough_are_coming() {
    let (_server, providers, officer, [anna, ben, cleo]) = hospital("").await;
    let mut plan = plan("Night shift");
    plan["needed"] = 1.into();
    let first = json!({ "audience": [{ "kind": "person", "id": anna.user_id }], "wait_seconds": 3_600 });
    plan["steps"] = json!([first, plan["steps"][0]]);
    let alert = raise(&officer, plan).await;
    answer(&anna, &alert, 2).await.expect_ok();
    until("the second step", async || numbers(&providers, "Night shift") == [1, 2].map(number)).await;
    answer(&ben, &alert, 1).await.expect_ok();
    wait_for_chat(&cleo, "NO LONGER NEEDED").await;
    until("standing down", async || numbers(&providers, "NO LONGER NEEDED") == [number(2)]).await;
    assert!(officer.get(&alert).await.expect_ok()["next_step_at"].is_null());

    // The alert continues if somebody takes their answer back.
    answer(&ben, &alert, 2).await.expect_ok();
    until("the alert again", async || numbers(&providers, "(repeated): Night") == [number(2)]).await;
    for choice in [1, 2, 1, 2, 1] {
        answer(&ben, &alert, choice).await.expect_ok();
    }
    assert_eq!(officer.get(&alert).await.expect_ok()["alert"]["filled"], false);
    answer(&ben, &alert, 2).await.expect_ok();
    answer(&cleo, &alert, 2).await.expect_ok();
    wait_for_chat(&officer, "Coming: 0/1").await;
}

#[tokio::test]
async fn a_digit_is_never_applied_to_the_wrong_alert() {
    let (_server, _providers, officer, [anna]) = hospital("").await;
    let (fire, flood) = (raise(&officer, plan("Fire")).await, raise(&officer, plan("Flood")).await);
    let (room, event) = wait_for_chat(&anna, "Fire").await;
    anna.send_text(&room, "2").await;
    wait_for_chat(&anna, "reply function").await;
    anna.send(&room, "m.room.message", reply_to(&event, "> Fire\n\n1")).await;
    wait_for_chat(&anna, "Fire\nYour answer: Coming").await;
    assert_eq!(officer.get(&flood).await.expect_ok()["answer_counts"], json!([0, 0]));

    // A digit that comes too late for one alert does not change the answer to an older one.
    officer.post(&format!("{flood}/end"), json!({})).await.expect_ok();
    let late = anna.send_text(&room, "2").await;
    until("a hint", async || chat_messages(&anna, "reply function").await.len() == 2).await;
    assert_eq!(officer.get(&fire).await.expect_ok()["answer_counts"], json!([1, 0]));

    // Nor does an edit answer an alert that was raised after the edited message.
    let storm = raise(&officer, plan("Storm")).await;
    let mut edit = json!({ "msgtype": "m.text", "body": "1" });
    edit["m.new_content"] = edit.clone();
    edit["m.relates_to"] = json!({ "rel_type": "m.replace", "event_id": late });
    anna.send(&room, "m.room.message", edit).await;
    until("a hint", async || chat_messages(&anna, "reply function").await.len() == 3).await;
    assert_eq!(officer.get(&storm).await.expect_ok()["answer_counts"], json!([0, 0]));
}

#[tokio::test]
async fn drills_say_so_first_and_reach_people_who_left_the_room_or_ignore_the_service() {
    let (server, providers, officer, [anna, ben]) = hospital("").await;
    let mut drill = plan("Brand");
    drill["language"] = "de".into();
    try_raise(&officer, json!({ "plan": drill, "drill": true })).await.expect_ok();
    let (room, _) = wait_for_chat(&anna, "ÜBUNG - KRITISCH: Brand").await;
    link_of(&providers, 0).await;
    assert!(providers.sms.messages("").iter().all(|sms| sms.text.starts_with("ÜBUNG")));

    anna.leave(&room).await;
    let ignored =
        format!("/_matrix/client/v3/user/{}/account_data/m.ignored_user_list", segment(&anna.user_id));
    anna.put(&ignored, json!({ "ignored_users": { "@_alerts:test.localhost": {} } })).await.expect_ok();
    let added = server.run_async(&["group", "add", "--create", "Team", "nurse0"]).await;
    assert!(added.status.success(), "{added:?}");
    let group = officer.get(&format!("{ALERTS}/audiences")).await.expect_ok()["groups"][0]["id"].clone();
    let room = officer.create_room(json!({ "preset": "public_chat" })).await;
    ben.join(&room).await;
    set_profile(&ben, "site", "Seeburg").await;
    set_profile(&anna, "site", "Hochmatt").await;
    assert_eq!(
        officer.get(&format!("{ALERTS}/audiences")).await.expect_ok()["sites"],
        json!(["Hochmatt", "Seeburg"])
    );
    for (target, user, count) in [
        (json!({ "kind": "group", "id": group }), &anna, 1),
        (json!({ "kind": "site", "id": "Seeburg" }), &ben, 1),
        (json!({ "kind": "room", "id": room }), &ben, 2),
        (json!({ "kind": "everybody" }), &officer, 3),
    ] {
        let mut plan = plan(&format!("To {count}"));
        plan["steps"][0]["audience"] = json!([target]);
        assert_eq!(
            officer.get(&raise(&officer, plan).await).await.expect_ok()["totals"]["recipients"],
            count
        );
        wait_for_chat(user, &format!("To {count}")).await;
    }
}

#[tokio::test]
async fn the_document_of_the_api_is_up_to_date() {
    let document = Server::start().await.get(&format!("{ALERTS}/openapi.json")).await.expect_ok();
    let document = serde_json::to_string_pretty(&document).unwrap() + "\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/alerts-api.openapi.json");
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(path, &document).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == document, "run this test with ALPHORN_WRITE_DOCS=1");
}
