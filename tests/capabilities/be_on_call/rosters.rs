//! Shifts that are imported from files and subscriptions.

use alphorn_alerts::Zone;
use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::User;
use alphorn_tests::alerts::{ALERTS, number, raise, set_profile, until, wait_for_chat};
use alphorn_tests::mock::Mock;
use serde_json::{Value, json};

use super::{ROTA, hospital, on_call_plan, recipients, run};

const ROSTER: &str = "/_alphorn/v1/alerts/rotas/icu/roster";

fn day(ahead: i64) -> String {
    Zone::named("UTC").unwrap().format(SystemClock.now_ms().saturating_add_signed(ahead * 86_400_000))[..10]
        .to_owned()
}

fn sheet(days: std::ops::Range<i64>, rows: &str) -> Value {
    json!({ "files": [{ "name": "plan.csv", "text": format!("Name;{}\n{rows}", days.map(day).collect::<Vec<_>>().join(";")) }] })
}

async fn remove_layers(officer: &User) {
    officer
        .put(ROTA, json!({ "name": "ICU", "zone": "UTC", "layers": [], "fallback": officer.user_id }))
        .await
        .expect_ok();
}

#[tokio::test]
async fn a_sheet_asks_once_and_decides_whom_an_alert_reaches() {
    let (mut server, providers, officer, [eva, other_eva]) = hospital("").await;
    remove_layers(&officer).await;
    for namesake in [&eva, &other_eva] {
        set_profile(namesake, "displayname", "Eva Roth").await;
    }
    let mut roster = sheet(0..4, "Roth, Eva;D;D;U;D");
    eva.put(ROSTER, roster.clone()).await.expect_status(403);
    let refusal = officer.put(ROSTER, roster.clone()).await.expect_error(400, "M_INVALID_PARAM");
    assert!(
        refusal["error"].as_str().unwrap().contains(r#"the code "U", the name "Roth, Eva""#),
        "{refusal}"
    );
    roster["codes"] =
        json!([{ "code": "D", "on_duty": true, "hours": "0-24" }, { "code": "U", "on_duty": false }]);
    roster["names"] = json!([{ "name": "Roth, Eva", "person": other_eva.user_id }]);
    assert_eq!(
        officer.post(&format!("{ROSTER}/preview"), roster.clone()).await.expect_ok()["uncovered_ms"],
        86_400_000
    );
    other_eva.get(ROTA).await.expect_status(404);
    assert_eq!(officer.put(ROSTER, roster.clone()).await.expect_ok()["added"], 3);
    assert_eq!(officer.put(ROSTER, roster).await.expect_ok()["added"], 0);

    server.kill();
    server.start_again().await;
    wait_for_chat(&officer, "The roster is running out").await;
    let next = officer.put(ROSTER, sheet(3..12, "Roth, Eva;U;D;D;D;D;D;D;D;D")).await.expect_ok();
    assert_eq!(json!([next["added"], next["removed"]]), json!([8, 1]));
    assert_eq!(other_eva.get(ROTA).await.expect_ok()["roster"]["is_running_out"], false);
    raise(&officer, on_call_plan("Bed 4")).await;
    assert_eq!(recipients(&providers, "Bed 4", 1).await, [number(1)]);
    officer.delete(ROSTER).await.expect_ok();
    assert_eq!(officer.get(ROTA).await.expect_ok()["on_duty"], json!([officer.user_id]));
    server.stop().await;
    run(&server, "store check").await;
}

#[tokio::test]
async fn a_subscription_that_fails_keeps_its_last_roster() {
    let (mut server, _providers, officer, [anna, ben]) =
        hospital("[alerts]\nwebhook_internal_hosts = ['127.0.0.1']").await;
    remove_layers(&officer).await;
    let program = Mock::start().await.unwrap();
    let calendar = |name: &str| {
        format!(
            "BEGIN:VCALENDAR\nBEGIN:VEVENT\nSUMMARY:{name}\nDTSTART:20260101T080000Z\nDURATION:P1D\nRRULE:FREQ=DAILY\nEND:VEVENT\nEND:VCALENDAR"
        )
    };
    program.respond_with(move |_| (200, calendar("nurse0")));
    officer.put(ROSTER, json!({ "url": format!("http://{}/hidden.ics", program.address) })).await.expect_ok();
    for (status, body, error, on_duty) in [
        (500, String::new(), "error status", &anna),
        (200, "BEGIN:VCALENDAR\nEND:VCALENDAR".to_owned(), "no shift", &anna),
        (200, calendar("Somebody New"), "Somebody New", &anna),
        (200, calendar("nurse1"), "null", &ben),
    ] {
        program.respond_with(move |_| (status, body.clone()));
        server.kill();
        server.start_again().await;
        until(error, async || {
            officer.get(ROTA).await.expect_ok()["roster"]["error"].to_string().contains(error)
        })
        .await;
        let rota = officer.get(ROTA).await.expect_ok();
        assert!(
            rota["on_duty"] == json!([on_duty.user_id]) && !rota.to_string().contains("hidden"),
            "{rota}"
        );
    }
}

#[tokio::test]
async fn a_year_of_a_hundred_people_fits() {
    let (server, _providers, officer, [_]) = hospital("").await;
    let mut rows = Vec::new();
    for index in 0..100 {
        let user = server.register(&format!("p{index}")).await;
        rows.push(format!("{}{}", user.user_id, [";6-14", ";14-22", ";22-6"][index % 3].repeat(365)));
    }
    assert_eq!(officer.put(ROSTER, sheet(-1..364, &rows.join("\n"))).await.expect_ok()["added"], 36_500);
    remove_layers(&officer).await;
    let list = officer.get(&format!("{ALERTS}/rotas")).await.expect_ok();
    assert!(matches!(list["rotas"][0]["people"].as_array().unwrap().len(), 33 | 34), "{list}");
}

#[tokio::test]
async fn a_new_kind_of_event_alerts_more_people_until_the_planner_answers() {
    let (mut server, _providers, officer, [anna, ben]) =
        hospital("[alerts]\nwebhook_internal_hosts = ['127.0.0.1']").await;
    remove_layers(&officer).await;
    let program = Mock::start().await.unwrap();
    let calendar = |titles: &[&str]| {
        let event = |title| {
            format!(
                "BEGIN:VEVENT\nSUMMARY:{title}\nDTSTART:20260101T080000Z\nDURATION:P1D\nRRULE:FREQ=DAILY\nEND:VEVENT"
            )
        };
        format!("BEGIN:VCALENDAR\n{}\nEND:VCALENDAR", titles.iter().map(event).collect::<Vec<_>>().join("\n"))
    };
    program.respond_with(move |_| (200, calendar(&["On call: nurse0"])));
    officer.put(ROSTER, json!({ "url": format!("http://{}/duty.ics", program.address) })).await.expect_ok();

    program.respond_with(move |_| (200, calendar(&["Vacation: nurse0", "Holiday on call: nurse1"])));
    server.kill();
    server.start_again().await;
    wait_for_chat(&officer, "Holiday on call").await;
    let mut everybody = [&anna.user_id, &ben.user_id, &officer.user_id];
    everybody.sort();
    assert_eq!(officer.get(ROTA).await.expect_ok()["on_duty"], json!(everybody));

    officer
        .put(ROSTER, json!({ "codes": [{ "code": "Holiday on call", "on_duty": true }] }))
        .await
        .expect_ok();
    let rota = officer.get(ROTA).await.expect_ok();
    assert_eq!(json!([rota["on_duty"], rota["roster"]["error"]]), json!([[ben.user_id], null]));
}

#[tokio::test]
async fn the_choices_of_a_planner_serve_the_command_line() {
    let (server, _providers, officer, [_, ben]) = hospital("").await;
    remove_layers(&officer).await;
    let list = |days: &[i64]| {
        days.iter().fold("Date,Name,Stand-in".to_owned(), |text, ahead| {
            format!("{text}\n{},nurse0,nurse1", day(*ahead))
        })
    };
    let columns = json!([{ "index": 1, "role": "left_out" }, { "index": 2, "role": "name" }]);
    let roster = json!({ "files": [{ "name": "a.csv", "text": list(&[0, 1, 2, 3]) }], "layouts": [{ "sheet": "a.csv", "columns": columns }] });
    let result = officer.put(ROSTER, roster).await.expect_ok();
    assert_eq!(result["tonight"]["after"][0]["people"], json!([ben.user_id]));

    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, list(&[1, 2])).unwrap();
    let import = format!("oncall import icu {} --from {}", file.path().display(), officer.user_id);
    let preview = run(&server, &format!("{import} --dry-run")).await;
    for part in ["0 shifts added, 0 removed", "left-out", "Its other days stay"] {
        assert!(preview.contains(part), "{preview}");
    }
    let done = run(&server, &format!("{import} --first-day {} --last-day {}", day(1), day(9))).await;
    assert!(done.contains("0 shifts added, 1 removed"), "{done}");
}
