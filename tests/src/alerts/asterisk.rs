//! Calls through a real Asterisk, by SIP and RTP, to phones that record what they hear. `tests/asterisk` describes them.

use std::path::Path;

use serde_json::{Value, json};
use tokio::process::Command;

use super::{
    ALERTS, ari, command, number, nurse, officer, on_channel, plan, raise, try_raise, until, wait_for_chat,
};
use crate::{Server, User, ports};

/// A critical alert to the department `Ward`, by chat and call.
#[must_use]
pub fn voice_plan(title: &str) -> Value {
    let mut plan = plan(title);
    plan["steps"] =
        json!([{ "audience": plan["steps"][0]["audience"], "voice": true, "wait_seconds": 3_600 }]);
    plan
}

/// The loudness of each 20 ms of a WAV file.
fn loudness(file: &[u8]) -> Vec<f64> {
    let rate = u32::from_le_bytes(file[24..28].try_into().unwrap()) as usize;
    let level = |sample: &[u8; 2]| f64::from(i16::from_le_bytes(*sample)).abs();
    file[44..].as_chunks().0.chunks(rate / 50).map(|frame| frame.iter().map(level).sum()).collect()
}

fn correlation(one: &[f64], other: &[f64]) -> f64 {
    let covariance = |a: &[f64], b: &[f64]| {
        a.iter().zip(b).map(|(a, b)| a * b).sum::<f64>()
            - a.iter().sum::<f64>() * b.iter().sum::<f64>() / a.len() as f64
    };
    covariance(one, other) / (covariance(one, one) * covariance(other, other)).sqrt().max(1.0)
}

/// Returns true if a recording contains a German text, as eSpeak NG speaks it.
async fn contains(recording: &Path, text: &str) -> bool {
    let spoken =
        Command::new("espeak-ng").args(["-v", "de", "-s", "150", "--stdout", text]).output().await.unwrap();
    let (spoken, heard) = (loudness(&spoken.stdout), loudness(&std::fs::read(recording).unwrap()));
    let best = heard.windows(spoken.len()).map(|part| correlation(part, &spoken)).fold(0.0, f64::max);
    eprintln!("{}: correlation {best:.2} with \"{text}\"", recording.file_name().unwrap().display());
    best > 0.8
}

/// The outcomes of the calls that have ended, ordered by user id.
async fn outcomes(officer: &User, alert: &str) -> Vec<String> {
    let page = officer.get(&format!("{alert}/recipients")).await.expect_ok();
    let mut recipients = page["recipients"].as_array().unwrap().clone();
    recipients.sort_by_key(|one| one["person"]["user_id"].to_string());
    let calls = recipients.iter().filter_map(|one| on_channel(&one["attempts"], "voice", "outcome"));
    calls.map(str::to_owned).collect()
}

/// Calls a person, a voicemail, a busy phone and an unknown number, and kills the server during a further call.
pub async fn drill() {
    let ([http, sip, own], home) = (ports::find_free().unwrap(), tempfile::tempdir().unwrap());
    let mut script = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/asterisk/run"));
    script.arg(home.path()).args([http, sip].map(|address| address.port().to_string()));
    let (_asterisk, file) =
        (script.kill_on_drop(true).spawn().unwrap(), |name| home.path().join("calls").join(name));
    let read = |name| std::fs::read_to_string(file(name)).unwrap_or_default();
    until("Asterisk", async || read("log").contains("Asterisk Ready")).await;
    let config = format!(
        "[alerts.voice]\nprefixes = ['+4179']\naudio_url = 'http://{own}'\n{}",
        ari::config("pbx", http)
    );
    let mut server = Server::builder().address(own).config(&config).start().await;
    let nurses = futures_util::future::join_all((0..4).map(|index| nurse(&server, index))).await;
    let (officer, channels) = (officer(&server).await, format!("{ALERTS}/channels"));
    let status = async || officer.get(&channels).await.expect_ok()["channels"][2].clone();
    until("the first check", async || !status().await["providers"][0]["checked_at"].is_null()).await;
    assert_eq!(status().await["providers"][0]["error"], Value::Null);

    let mut plan = voice_plan("Brand im Labor");
    (plan["language"], plan["answers"]) = (json!("de"), json!(["Ja", "Nein"]));
    let alert = try_raise(&officer, json!({ "plan": plan, "drill": true })).await.expect_ok();
    let alert = format!("{ALERTS}/{}", alert["id"].as_str().unwrap());
    until("four calls", async || outcomes(&officer, &alert).await.len() == 4).await;
    assert_eq!(outcomes(&officer, &alert).await, ["sent", "unconfirmed", "busy", "refused"]);
    until("another call to the busy phone", async || read("started").matches(&number(2)).count() > 1).await;
    until("the recordings", async || [0, 1].iter().all(|index| read("ended").contains(&number(*index))))
        .await;
    let (board, status) = (officer.get(&alert).await.expect_ok(), status().await);
    assert_eq!(
        [&board["totals"]["handed_over"], &board["answer_counts"][1], &status["sent"]],
        [3, 1, 2],
        "{status}"
    );
    wait_for_chat(&nurses[0], "Ihre Antwort: Nein").await;
    for (name, text, expected) in [
        ("person.wav", "ÜBUNG - KRITISCH: Brand im Labor;", true),
        ("person.wav", "KRITISCH: Wasser in der Apotheke;", false),
        ("confirmation.wav", "ÜBUNG - Ihre Antwort wurde erfasst: Nein;", true),
        ("voicemail.wav", "Nein: Drücken Sie die Taste 2!", true),
    ] {
        assert_eq!(contains(&file(name), text).await, expected);
    }

    let (slow, mut plan) = (nurse(&server, 4).await, voice_plan("Flood"));
    plan["steps"][0]["audience"] = json!([{ "kind": "person", "id": slow.user_id }]);
    raise(&officer, plan).await;
    until("the call", async || file("slow.wav").exists()).await;
    server.kill();
    server.start_again().await;
    wait_for_chat(&slow, "Your answer: Coming").await;
    assert_eq!(read("started").matches(&number(4)).count(), 1, "the call was repeated");
    eprint!("{}", command(&server, &format!("test --call {}", number(1))).await);
}
