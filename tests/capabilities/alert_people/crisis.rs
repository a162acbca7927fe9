//! One crisis from the alert to the all-clear. `tests/clients/delivery` does the same with phones and at random.

use alphorn_tests::alerts::{
    ALERTS, chat_messages, command, number, plan, raise, set_profile, try_raise, until, wait_for_chat,
};
use alphorn_tests::sms::SmsGateway;
use alphorn_tests::{User, segment};
use serde_json::{Value, json};

use super::{answer, hospital, link_of, numbers, submit, text_of};
use crate::admin_api::administrator;

async fn send_standard(officer: &User, template: &str) -> String {
    officer.post(&format!("{ALERTS}/readiness/templates"), json!({ "language": "en" })).await.expect_ok();
    let raised = try_raise(officer, json!({ "template": template, "values": { "place": "B7" } })).await;
    format!("{ALERTS}/{}", raised.expect_ok()["id"].as_str().unwrap())
}

async fn inbox_entry(user: &User, title: &str) -> Value {
    let inbox = user.get(&format!("{ALERTS}/inbox")).await.expect_ok();
    let mut entries = inbox["entries"].as_array().unwrap().iter();
    entries.find(|entry| entry["alert"]["title"].as_str().unwrap().starts_with(title)).unwrap().clone()
}

#[tokio::test]
async fn the_update_and_the_all_clear_go_wherever_the_alert_went_in_each_language() {
    let (server, providers, officer, [anna, claire]) = hospital("").await;
    set_profile(&claire, "language", "fr-CH").await;
    let alert = send_standard(&officer, "evacuation-en").await;
    until("the texts", async || numbers(&providers, "B7").len() == 3).await;
    assert_eq!(numbers(&providers, "Quittez"), [number(1)]);

    let (room, _) = wait_for_chat(&claire, "1 Je suis dehors").await;
    claire.send_text(&room, "Je suis dehors").await;
    until("her answer", async || officer.get(&alert).await.expect_ok()["answer_counts"][0] == 1).await;

    let updates = format!("{alert}/updates");
    let french = json!([{ "language": "fr", "text": "Sortie nord" }]);
    let update = json!({ "transaction_id": "1", "text": "North exit", "translations": french });
    anna.post(&updates, update.clone()).await.expect_status(404);
    officer.post(&updates, update.clone()).await.expect_ok();
    officer.post(&updates, update).await.expect_ok();
    until("the update", async || numbers(&providers, "Sortie nord") == [number(1)]).await;
    wait_for_chat(&anna, "UPDATE: Evacuate B7\nNorth exit").await;
    assert_eq!(inbox_entry(&claire, "Évacuation").await["alert"]["updates"].as_array().unwrap().len(), 1);

    command(&server, &format!("update {} Hurry --from officer", alert.rsplit('/').next().unwrap())).await;
    let page = text_of(&server.get(&link_of(&providers, 0).await).await);
    assert!(page.contains("UPDATE: North exit\nUPDATE: Hurry"), "{page}");

    officer.post(&format!("{alert}/end"), json!({ "note": "Come back" })).await.expect_ok();
    until("the all-clear", async || numbers(&providers, "Come back").len() == 3).await;
    officer.post(&updates, json!({ "transaction_id": "2", "text": "Late" })).await.expect_status(409);
}

#[tokio::test]
async fn the_officers_learn_where_help_is_needed_and_one_report_covers_alert_and_incident() {
    let (server, providers, officer, [anna]) = hospital("").await;
    let alert = send_standard(&officer, "evacuation-en").await;
    let link = link_of(&providers, 0).await;
    answer(&anna, &alert, 2).await.expect_ok();
    wait_for_chat(&officer, "Help needed").await;

    let (room, _) = wait_for_chat(&anna, "Where are you?").await;
    anna.send_text(&room, "Stairs").await;
    wait_for_chat(&officer, "nurse0: Stairs").await;
    assert_eq!(submit(&server, &link, "location=Roof").await.status, 200);
    wait_for_chat(&officer, "nurse0: Roof").await;

    let call = inbox_entry(&officer, "Help needed").await["alert"]["id"].clone();
    answer(&officer, &format!("{ALERTS}/{}", call.as_str().unwrap()), 1).await.expect_ok();
    until("the helper", async || numbers(&providers, "officer has taken over") == [number(0)]).await;
    assert_eq!(inbox_entry(&anna, "Evacuate").await["helper"]["name"], "officer");
    let row = officer.get(&format!("{alert}/recipients?user_id={}", segment(&anna.user_id))).await;
    assert_eq!(row.expect_ok()["recipients"][0]["helper"]["name"], "officer");

    until("the incident", async || officer.get(&alert).await.expect_ok()["incident"].is_string()).await;
    let id = officer.get(&alert).await.expect_ok()["incident"].as_str().unwrap().to_owned();
    server.run_async(&["incident", "close", &id, "Over", "--from", "officer"]).await;
    let report = String::from_utf8(server.run_async(&["incident", "report", &id]).await.stdout).unwrap();
    for expected in [
        "Call the fire brigade",
        "I need help<td>Roof<td>nurse0",
        "No answer<td>Not reached<td>officer",
        "Call for help taken over<td><td>nurse0",
    ] {
        assert!(report.contains(expected), "{expected} in {report}");
    }
}

#[tokio::test]
async fn an_all_clear_that_a_gateway_loses_goes_by_another_channel_or_shows_on_the_board() {
    const TOKEN: &str = "a-callback-token-for-tests";
    let gateway = SmsGateway::start().await.unwrap();
    let receipts = "receipt_fields = ['id', 'status']\ndelivered_status = 'delivered'";
    let config = format!("{}callback_token = '{TOKEN}'\n{receipts}", gateway.config("only"));
    let (server, providers, officer, [_anna, ben]) = hospital(&config).await;
    set_profile(&ben, "email", "").await;

    let mut fire = plan("Fire");
    fire["steps"][0]["email"] = false.into();
    let alert = raise(&officer, fire).await;
    until("the alert", async || gateway.messages("Fire").len() == 2).await;
    officer.post(&format!("{alert}/end"), json!({})).await.expect_ok();
    until("the all-clear", async || gateway.messages("ENDED").len() == 2).await;

    for sms in gateway.messages("ENDED") {
        let path = format!("{ALERTS}/channels/sms/callback?access_token={TOKEN}");
        submit(&server, &path, &format!("id={}&status=failed", sms.id)).await;
    }
    until("the e-mail", async || providers.smtp.mails().iter().any(|mail| mail.text.contains("ENDED"))).await;
    until("the board", async || officer.get(&alert).await.expect_ok()["untold"] == 1).await;
    let untold = officer.get(&format!("{alert}/recipients?untold=true")).await.expect_ok();
    assert_eq!(untold["recipients"][0]["person"]["user_id"], ben.user_id);
}

#[tokio::test]
async fn readiness_names_a_template_that_leaves_a_phone_out() {
    let (_server, _providers, officer, [_anna]) = hospital("").await;
    let mut quiet = plan("Quiet");
    for (sms, left_out) in [(false, 1), (true, 0)] {
        quiet["steps"][0]["sms"] = sms.into();
        officer.put(&format!("{ALERTS}/templates/quiet"), quiet.clone()).await.expect_ok();

        let state = officer.get(&format!("{ALERTS}/readiness")).await.expect_ok();
        assert_eq!(state["template_runs"][0]["left_out"], left_out);
        assert_eq!(state["gaps"].as_array().unwrap().contains(&json!("template_channels")), !sms);
    }
}

#[tokio::test]
async fn a_lockdown_is_silent_and_a_reworded_template_loses_the_standard_translations() {
    let (_server, _providers, officer, [anna]) = hospital("").await;
    let alert = send_standard(&officer, "lockdown-en").await;
    answer(&anna, &alert, 2).await.expect_ok();
    wait_for_chat(&officer, "Help needed").await;
    for message in chat_messages(&officer, "Lockdown").await {
        assert_eq!(message["content"]["io.alphorn.alert"]["silent"], true, "{message}");
    }

    let first = async || {
        officer.get(&format!("{ALERTS}/templates")).await.expect_ok()["templates"][0]["plan"].clone()
    };
    let mut evacuation = first().await;
    assert_eq!(evacuation["translations"].as_array().unwrap().len(), 3);
    evacuation["text"] = "Stay on the ward.".into();
    officer.put(&format!("{ALERTS}/templates/evacuation-en"), evacuation.clone()).await.expect_ok();
    assert_eq!(first().await["translations"], Value::Null);

    evacuation["text"] = "Leave now.".into();
    officer
        .put(&format!("{ALERTS}/templates/evacuation-en?translations_checked=true"), evacuation)
        .await
        .expect_ok();
    assert_eq!(first().await["translations"].as_array().unwrap().len(), 3);
}

#[tokio::test]
async fn drills_wait_for_the_end_of_a_lockdown_and_senders_of_real_alerts_are_warned() {
    let (_server, _providers, officer, [_anna]) = hospital("").await;
    let lockdown = send_standard(&officer, "lockdown-en").await;
    let drill = json!({ "plan": plan("Drill"), "drill": true });

    try_raise(&officer, drill.clone()).await.expect_status(409);
    for test in ["test", "rehearsal"] {
        officer.post(&format!("{ALERTS}/readiness/{test}"), json!({})).await.expect_status(409);
    }

    let preview = officer
        .post(&format!("{ALERTS}/audiences/preview"), json!({ "audience": [{ "kind": "everybody" }] }))
        .await;
    assert_eq!(preview.expect_ok()["during_lockdown"], true);
    raise(&officer, plan("Fire")).await;

    officer.post(&format!("{lockdown}/end"), json!({})).await.expect_ok();
    try_raise(&officer, drill).await.expect_ok();
}

#[tokio::test]
async fn an_imported_person_who_never_signs_in_is_alerted_in_their_language() {
    let (server, providers, officer, []) = hospital("").await;
    let root = administrator(&server).await;
    let claire =
        json!({ "username": "claire", "display_name": "Claire", "phone": number(7), "language": "fr" });
    root.post("/_alphorn/admin/v1/people/import", json!({ "people": [claire] })).await.expect_ok();

    send_standard(&officer, "evacuation-en").await;
    until("her text message", async || numbers(&providers, "Quittez") == [number(7)]).await;
}

#[tokio::test]
async fn an_end_says_that_a_newer_alert_is_still_in_force() {
    let (_server, providers, officer, [_anna]) = hospital("").await;
    let first = raise(&officer, plan("Fire")).await;
    let second = raise(&officer, plan("Smoke")).await;
    until("both", async || ["Fire", "Smoke"].iter().all(|title| numbers(&providers, title).len() == 1)).await;

    officer.post(&format!("{first}/withdraw"), json!({})).await.expect_ok();
    until("the withdrawal", async || numbers(&providers, "WITHDRAWN: Fire").len() == 1).await;
    officer.post(&format!("{second}/end"), json!({})).await.expect_ok();
    until("the all-clear", async || numbers(&providers, "ENDED: Smoke").len() == 1).await;

    let warnings = providers.sms.messages("still in force");
    assert!(matches!(&warnings[..], [only] if only.text.contains("Fire")));
}

#[tokio::test]
async fn readiness_names_a_lockdown_that_no_device_would_show() {
    let (_server, _providers, officer, []) = hospital("").await;
    set_profile(&officer, "phone", &number(9)).await;
    officer.post(&format!("{ALERTS}/readiness/templates"), json!({ "language": "en" })).await.expect_ok();

    let state = officer.get(&format!("{ALERTS}/readiness")).await.expect_ok();
    let runs = state["template_runs"].as_array().unwrap();
    let gaps = Vec::from_iter(runs.iter().filter(|run| run["reaches_few"] == true).map(|run| &run["id"]));
    assert_eq!(gaps, ["lockdown-en"], "{state}");
}
