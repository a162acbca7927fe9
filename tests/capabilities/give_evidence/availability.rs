//! Availability comes from the real watcher, and a second program recomputes it from the raw probes.

use std::path::Path;
use std::process::Command;

use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::alerts::{ALERTS, Providers, officer, plan, until, watcher};
use alphorn_tests::{Server, User};
use serde_json::{Value, json};

use super::{API, DAY_MS, evidence, line, run};

const SCRIPT: &str = include_str!("../../../packaging/evidence/availability.py");

fn is_confirmed_by_python(report: &str, probes: &Path) -> bool {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), report).unwrap();
    let output = Command::new("python3").args(["-c", SCRIPT]).arg(file.path()).arg(probes).output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    println!("{text}");
    assert!(text.contains("unknown_ms"), "{}", String::from_utf8_lossy(&output.stderr));
    output.status.success()
}

/// Writes probes around the last midnight within the previous quarter, and returns its name.
fn write_earlier_probes(current: &Value, folder: &Path) -> String {
    let (year, number) = current["quarter"].as_str().unwrap().split_once('-').unwrap();
    let index = year.parse::<usize>().unwrap() * 4 + number.parse::<usize>().unwrap() - 2;
    let (year, number) = (index / 4, index % 4 + 1);
    let (midnight, last_day) = (current["from_ms"].as_u64().unwrap() - DAY_MS, [31, 30, 30, 31][number - 1]);
    let write = |day: u32, probes: &[(i64, &str)]| {
        let line =
            |(at, result): &(i64, &str)| format!("{} 15000 {result}\n", midnight.saturating_add_signed(*at));
        let path = folder.join(format!("{year}-{:02}-{day}.log", number * 3));
        std::fs::write(path, probes.iter().map(line).collect::<String>()).unwrap();
    };
    std::fs::create_dir(folder).unwrap();
    write(last_day - 1, &[(-10_000, "up"), (-4_000, "up")]);
    let outage = [
        (3_000, "down"),
        (5_000, "do"),
        (8_000, "down"),
        (12_000, "up"),
        (15_000, "refused"),
        (20_000, "up"),
    ];
    write(last_day, &[&outage[..], &[(100_000, "down"), (105_000, "up")]].concat());
    format!("{year}-{number}")
}

async fn values(auditor: &User, quarter: &str) -> Value {
    line(&auditor.get(&format!("{API}/quarters/{quarter}")).await.expect_ok(), "availability")["values"]
        .clone()
}

fn raw_probes(folder: &Path) -> String {
    let files = std::fs::read_dir(folder).unwrap();
    files.map(|file| std::fs::read_to_string(file.unwrap().path()).unwrap()).collect()
}

fn perfect_hour(hour_ms: u64) -> Value {
    json!({
        "hour_ms": hour_ms, "until_ms": hour_ms + 3_600_000, "probes": 720, "available_ms": 3_600_000,
        "unavailable_ms": 0, "outages": 0,
    })
}

async fn watcher_token(server: &Server) -> String {
    let officer = officer(server).await;
    officer.put(&format!("{ALERTS}/templates/it"), plan("IT")).await.expect_ok();
    let source = json!({
        "name": "Watcher", "template": "it", "format": "watcher", "heartbeat_seconds": 3_600, "repeat_seconds": 3_600,
    });
    let saved = officer.put(&format!("{ALERTS}/sources/watcher"), source).await.expect_ok();
    saved["token"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn availability_is_what_the_watcher_has_probed_and_unknown_without_it() {
    let mut server = super::start("[alerts]\nsms_prefixes = ['+41']").await;
    let (token, aude) = (watcher_token(&server).await, super::auditor(&server).await);
    let (before, home, own) =
        (evidence(&server).await, tempfile::tempdir().unwrap(), Providers::start().await);
    let period_ms = before["until_ms"].as_u64().unwrap() - before["from_ms"].as_u64().unwrap();
    assert_eq!(line(&before, "availability")["values"], json!({ "unknown_ms": period_ms }));

    let (folder, current) = (home.path().join("probes"), before["quarter"].as_str().unwrap());
    let previous = write_earlier_probes(&before, &folder);
    watcher::configure(
        home.path(),
        &own,
        &token,
        &[server.address()],
        server.address(),
        "interval_seconds = 1\n",
    );
    let mut watcher = watcher::start(&server, home.path()).await;
    let number = async |name: &str| values(&aude, current).await[name].as_u64().unwrap_or(0);
    until("the first sums", async || number("probes").await > 0).await;
    let earlier = values(&aude, &previous).await;
    let names = ["available_ms", "unavailable_ms", "outages", "probes", "available_millipercent"];
    assert_eq!(names.map(|name| earlier[name].as_u64().unwrap()), [16_000, 14_000, 2, 9, 0]);

    // The server learns of its outage afterwards.
    let failures = || raw_probes(&folder).matches("down").count();
    let failures_before = failures();
    server.kill();
    until("failed probes", async || failures() >= failures_before + 2).await;
    server.start_again().await;
    until("the outage", async || number("outages").await > 0).await;
    watcher.kill().await.unwrap();
    let unknown_ms = number("unknown_ms").await;
    until("more unknown time", async || number("unknown_ms").await > unknown_ms).await;

    // The watcher's token cannot remove an outage, and no other token reports anything.
    let sum = perfect_hour(before["from_ms"].as_u64().unwrap() - DAY_MS);
    let (path, mut sender) = (format!("{API}/watchers/watcher/probes"), aude.clone());
    assert_ne!(sender.post(&path, json!({ "sums": [sum] })).await.status, 200);
    sender.access_token = token;
    sender.post(&path, json!({ "sums": [sum] })).await.expect_ok();

    // Nor can it claim the future.
    let hour_ms = (SystemClock.now_ms() + 300_000) / 3_600_000 * 3_600_000;
    sender.post(&path, json!({ "sums": [perfect_hour(hour_ms)] })).await.expect_ok();
    assert_eq!(line(&evidence(&server).await, "availability")["people"], json!(["@officer:test.localhost"]));

    assert!(is_confirmed_by_python(&run(&server, "--json evidence").await, &folder));
    let report = run(&server, &format!("--json evidence --quarter {previous}")).await;
    assert!(is_confirmed_by_python(&report, &folder));
    let forged = report.replace("\"unavailable_ms\": 14000", "\"unavailable_ms\": 0");
    assert!(!is_confirmed_by_python(&forged, &folder));
    super::check_store(&mut server).await;
}
