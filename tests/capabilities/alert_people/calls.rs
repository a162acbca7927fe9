//! Phone calls. `alert-drill asterisk` makes them through a real Asterisk.

use alphorn_tests::alerts::ari::{self, PhoneSystem, SPEECH_COMMAND};
use alphorn_tests::alerts::asterisk::voice_plan;
use alphorn_tests::alerts::{ALERTS, number, raise, set_profile, try_raise, until, wait_for_chat};
use alphorn_tests::{Server, User};
use serde_json::json;

use super::{answer, hospital, text_of};

/// The preferred phone system does not exist.
fn config(phones: &PhoneSystem, further: &str) -> String {
    let systems = ari::config("dead", ([127, 0, 0, 1], 1).into()) + &ari::config("second", phones.address);
    let voice = "prefixes = ['+4179']\nring_seconds = 300\naudio_url = 'https://chat.example.org'";
    format!("[alerts.voice]\n{voice}\n{SPEECH_COMMAND}\n{further}\n{systems}")
}

/// Waits for a playback of a call, and returns what it says.
async fn listen(server: &Server, phones: &PhoneSystem, call: usize, playback: usize) -> String {
    until("speech", async || phones.calls()[call].playbacks.len() > playback).await;
    let path = phones.calls()[call].playbacks[playback].1.replace("sound:https://chat.example.org", "");
    text_of(&server.get(&path).await).rsplit('\0').next().unwrap().trim().to_owned()
}

async fn pick_up(server: &Server, phones: &PhoneSystem, call: usize) -> String {
    phones.wait_for(call, "Ringing").await;
    phones.report(call, "Up", json!({ "type": "StasisStart" }));
    listen(server, phones, call, 0).await
}

fn press(phones: &PhoneSystem, call: usize, key: &str) {
    phones.report(call, "Up", json!({ "type": "ChannelDtmfReceived", "digit": key }));
}

fn hang_up(phones: &PhoneSystem, call: usize) {
    phones.report(call, "Ended", json!({ "type": "ChannelDestroyed", "cause": 16 }));
}

async fn wait_until_idle(officer: &User) {
    let path = format!("{ALERTS}/channels");
    until("an empty outbox", async || officer.get(&path).await.expect_ok()["channels"][2]["waiting"] == 0)
        .await;
}

#[tokio::test]
async fn only_a_key_answers_a_call_and_a_call_continues_after_a_crash() {
    let phones = PhoneSystem::start().await;
    let (mut server, _providers, officer, [_anna, ben]) =
        hospital(&config(&phones, "max_concurrent_calls = 1")).await;
    let alert = raise(&officer, voice_plan("Fire")).await;
    assert_eq!(
        pick_up(&server, &phones, 0).await,
        "en CRITICAL: Fire; From: officer; Coming: press 1! Cannot come: press 2!"
    );
    assert_eq!(phones.calls().len(), 1);
    hang_up(&phones, 0);

    pick_up(&server, &phones, 1).await;
    server.kill();
    server.start_again().await;
    assert!(listen(&server, &phones, 1, 1).await.contains("(repeated): Fire"));
    press(&phones, 1, "7");
    assert!(listen(&server, &phones, 1, 2).await.contains("Fire"));
    assert_eq!(officer.get(&alert).await.expect_ok()["totals"]["seen"], 1);
    press(&phones, 1, "2");
    assert_eq!(listen(&server, &phones, 1, 3).await, "en Your answer was recorded: Cannot come;");
    hang_up(&phones, 1);
    wait_for_chat(&ben, "Your answer: Cannot come").await;
    let totals = officer.get(&alert).await.expect_ok()["totals"].clone();
    assert_eq!([&totals["handed_over"], &totals["answered"]], [1, 1]);

    officer.post(&format!("{alert}/withdraw"), json!({})).await.expect_ok();
    for call in [2, 3] {
        assert!(pick_up(&server, &phones, call).await.starts_with("en WITHDRAWN: Fire"));
        hang_up(&phones, call);
    }
    wait_until_idle(&officer).await;
    let dialled: Vec<_> = phones.calls().into_iter().map(|call| call.endpoint).collect();
    assert_eq!(dialled, [0, 1, 0, 1].map(|index| format!("PJSIP/{}@trunk", number(index))));
    assert_eq!(server.get(&format!("{ALERTS}/channels/voice/speech/guess.wav")).await.status, 404);
    assert!(["ari-secret", "+4179", "Fire"].iter().all(|secret| !server.log_text().contains(secret)));
}

#[tokio::test]
async fn a_drill_leaves_lines_and_budget_to_critical_calls_and_an_answer_stops_the_ringing() {
    let phones = PhoneSystem::start().await;
    let config = config(&phones, "max_concurrent_calls = 2\nmax_calls_per_day = 6");
    let (server, _providers, officer, [_, _, _, abroad]) = hospital(&config).await;
    set_profile(&abroad, "phone", "+88213000000").await;
    let (mut drill, mut fire) = (voice_plan("Brand"), voice_plan("Fire"));
    drill["language"] = "de".into();
    let drill = try_raise(&officer, json!({ "plan": drill, "drill": true })).await.expect_ok();
    phones.wait_for(0, "Ringing").await;
    fire["steps"][0]["audience"] = json!([{ "kind": "person", "id": officer.user_id }]);
    let fire = raise(&officer, fire).await;
    assert!(phones.wait_for(1, "Ringing").await.endpoint.contains(&number(9_999_999)));
    answer(&officer, &fire, 1).await.expect_ok();
    phones.wait_for(1, "Ended").await;
    for call in [0, 2] {
        assert!(pick_up(&server, &phones, call).await.starts_with("de ÜBUNG - KRITISCH: Brand"));
        hang_up(&phones, call);
    }
    wait_until_idle(&officer).await;
    assert_eq!(phones.calls().len(), 3);
    let report = text_of(&officer.get(&format!("{ALERTS}/{}/report", drill["id"].as_str().unwrap())).await);
    assert!(report.contains("over_budget") && report.contains("no_address"), "{report}");
    wait_for_chat(&officer, "cannot be sent through this provider: dead (PBX)").await;
}

#[tokio::test]
async fn a_critical_call_interrupts_a_drill_on_the_same_phone() {
    let phones = PhoneSystem::start().await;
    let (server, _providers, officer, [_anna]) = hospital(&config(&phones, "")).await;
    try_raise(&officer, json!({ "plan": voice_plan("Exercise"), "drill": true })).await.expect_ok();
    phones.wait_for(0, "Ringing").await;
    raise(&officer, voice_plan("Fire")).await;
    assert!(pick_up(&server, &phones, 1).await.starts_with("en CRITICAL: Fire"));
    assert_eq!(phones.calls()[0].state, "Ended");
    hang_up(&phones, 1);
    assert!(pick_up(&server, &phones, 2).await.starts_with("en DRILL"));
}

#[tokio::test]
async fn officers_test_calls_and_learn_of_a_call_without_speech() {
    let phones = PhoneSystem::start().await;
    let (server, _providers, officer, [_anna]) = hospital(&config(&phones, "")).await;
    let status = officer.post(&format!("{ALERTS}/channels/voice/test"), json!({})).await.expect_ok();
    assert_eq!([0, 1].map(|index| status["providers"][index]["error"].is_null()), [false, true]);
    assert!(pick_up(&server, &phones, 0).await.starts_with("en TEST"));
    raise(&officer, voice_plan("Fire")).await;
    pick_up(&server, &phones, 1).await;
    let playback = json!({ "id": phones.calls()[1].playbacks[0].0, "state": "failed" });
    phones.report(1, "Up", json!({ "type": "PlaybackFinished", "playback": playback }));
    wait_for_chat(&officer, "cannot be sent through this provider: second (PBX)").await;
    wait_until_idle(&officer).await;
    assert_eq!(phones.calls().len(), 2);
}
