//! Rotas, overrides, swaps and calendars.

use alphorn_alerts::Zone;
use alphorn_model::{Clock as _, SystemClock};
use alphorn_tests::alerts::{ALERTS, number, plan, raise, wait_for_chat};
use serde_json::{Value, json};

use super::{ROTA, hospital, on_call_plan, recipients, rota, run};

/// A time in UTC, some hours from now.
fn time(hours: i64) -> String {
    let instant = SystemClock.now_ms().saturating_add_signed(hours * 3_600_000);
    Zone::named("UTC").unwrap().format(instant).replace(' ', "T") + ":00Z"
}

fn period(start: i64, end: i64) -> Value {
    json!({ "start": time(start), "end": time(end) })
}

#[tokio::test]
async fn each_step_reaches_whoever_is_on_duty_then_and_never_nobody() {
    let (mut server, providers, officer, [anna, ben, cleo]) = hospital("").await;
    wait_for_chat(&anna, "You are now on duty: ICU").await;
    let mut steps = on_call_plan("First");
    steps["steps"] = json!([steps["steps"][0], steps["steps"][0]]);
    let alert = raise(&officer, steps).await;
    assert_eq!(recipients(&providers, "First", 1).await, [number(0)]);

    let note = json!({ "text": "Bed 4 is unstable" });
    let refusal = cleo.put(&format!("{ROTA}/note"), note.clone()).await.expect_error(403, "M_FORBIDDEN");
    assert_eq!(refusal["error"], "this needs a person who is on duty");
    anna.put(&format!("{ROTA}/note"), note).await.expect_ok();
    run(&server, &format!("oncall override icu nurse1 {} {} --from officer", time(-1), time(2))).await;
    server.kill();
    server.start_again().await;
    wait_for_chat(&ben, "Bed 4 is unstable").await;
    assert!(run(&server, "oncall now").await.contains("nurse1"));
    officer.post(&format!("{alert}/escalate"), json!({ "steps_taken": 1 })).await.expect_ok();
    assert_eq!(recipients(&providers, "First", 2).await, [number(0), number(1)]);

    for (leaver, next) in [("nurse1", number(2)), ("nurse2", "+41799999999".to_owned())] {
        run(&server, &format!("user deactivate {leaver}")).await;
        raise(&officer, on_call_plan(&format!("Without {leaver}"))).await;
        assert_eq!(recipients(&providers, &format!("Without {leaver}"), 1).await, [next]);
    }
    officer.delete(ROTA).await.expect_status(409);
    officer.put(&format!("{ALERTS}/templates/it"), plan("IT")).await.expect_ok();
    run(&server, "oncall delete icu --from officer").await;
    wait_for_chat(&anna, "This rota was deleted").await;
    server.stop().await;
    run(&server, "store check").await;
}

#[tokio::test]
async fn a_swap_needs_consent_and_appears_in_the_calendar() {
    let (server, _providers, officer, [anna, stranger, cleo]) = hospital("").await;
    let (give, take) = (period(24, 30), period(48, 54));
    officer
        .put(&format!("{ROTA}/overrides/o"), json!({ "period": take, "person": cleo.user_id }))
        .await
        .expect_ok();
    let feed = cleo.post(&format!("{ALERTS}/calendar"), json!({})).await.expect_ok();
    let feed = feed["path"].as_str().unwrap();
    let lines = async |prefix: &str| -> Vec<String> {
        let text = String::from_utf8(server.get(feed).await.bytes.to_vec()).unwrap();
        text.split("\r\n").filter_map(|line| line.strip_prefix(prefix)).map(str::to_owned).collect()
    };
    let start = |period: &Value| [period["start"].as_str().unwrap().replace(['-', ':'], "")];
    let id = lines("UID:").await;

    let (swap, second) = (format!("{ROTA}/swaps/s"), format!("{ROTA}/swaps/t"));
    anna.put(&swap, json!({ "to": stranger.user_id, "give": give })).await.expect_status(400);
    cleo.put(&swap, json!({ "to": anna.user_id, "give": give })).await.expect_status(409);
    for path in [&swap, &swap, &second] {
        anna.put(path, json!({ "to": cleo.user_id, "give": give, "take": take })).await.expect_ok();
    }
    wait_for_chat(&cleo, "Swap request: ICU").await;
    assert_eq!(lines("DTSTART:").await, start(&take));
    for (user, status) in [(&anna, 403), (&officer, 403), (&stranger, 404), (&cleo, 200), (&cleo, 200)] {
        user.post(&format!("{swap}/accept"), json!({})).await.expect_status(status);
    }
    wait_for_chat(&anna, "Swap accepted").await;
    assert_eq!(lines("DTSTART:").await, start(&give));
    cleo.post(&format!("{second}/accept"), json!({})).await.expect_status(409);
    cleo.delete(&second).await.expect_ok();
    wait_for_chat(&anna, "will not take place").await;

    run(&server, "oncall remove-override icu s --from officer").await;
    assert_eq!(lines("UID:").await, id);
    cleo.delete(&format!("{ALERTS}/calendar")).await.expect_ok();
    server.get(feed).await.expect_status(404);
}

#[tokio::test]
async fn only_planners_write_rotas_and_handovers_follow_the_clock_on_the_wall() {
    let (server, _providers, officer, [anna, admin, cleo]) = hospital("").await;
    run(&server, "user admin nurse1").await;
    let mut rules = rota(&anna, &cleo);
    for user in [&anna, &admin] {
        user.put(ROTA, rules.clone()).await.expect_status(403);
        user.delete(ROTA).await.expect_status(403);
        let change = json!({ "period": period(1, 2), "person": user.user_id });
        user.put(&format!("{ROTA}/overrides/o"), change).await.expect_status(403);
    }
    assert_eq!(admin.get(&format!("{ALERTS}/rotas")).await.expect_ok()["rotas"], json!([]));
    for (pointer, value) in [
        ("/zone", json!("Europe/Atlantis")),
        ("/fallback", json!("")),
        ("/layers/0/people", json!([])),
        ("/layers/0/weekdays", json!([0])),
        ("/layers/0/from", json!("24:00")),
        ("/layers/0/first_day", json!("9999-12-31")),
        ("/layers/0/shifts_per_turn", json!(0)),
    ] {
        let mut invalid = rules.clone();
        *invalid.pointer_mut(pointer).unwrap() = value;
        officer.put(ROTA, invalid).await.expect_error(400, "M_INVALID_PARAM");
    }

    rules["public"] = true.into();
    rules["layers"][0]["from"] = "02:30".into();
    let preview = officer.post(&format!("{ROTA}/preview"), rules.clone()).await.expect_ok();
    assert_eq!(preview["affected"], json!([anna.user_id, cleo.user_id]));
    let file = server.config_file().with_file_name("rota.json");
    std::fs::write(&file, rules.to_string()).unwrap();
    run(&server, &format!("oncall save icu {} --from officer", file.display())).await;
    wait_for_chat(&cleo, "Your shifts have changed").await;
    assert_eq!(admin.get(&format!("{ALERTS}/rotas")).await.expect_ok()["rotas"][0]["name"], "ICU");
    admin.get(ROTA).await.expect_status(404);
    for (day, utc) in [("2024-03-30", "01:30"), ("2024-03-31", "01:00"), ("2024-10-27", "00:30")] {
        let schedule = anna.get(&format!("{ROTA}?from={day}&days=1")).await.expect_ok();
        let start = schedule["shifts"][1]["period"]["start"].as_u64().unwrap();
        assert_eq!(Zone::named("UTC").unwrap().format(start), format!("{day} {utc}"));
    }
    assert!(run(&server, "oncall shifts icu --start 2024-03-31").await.contains("2024-03-31 03:00"));
    assert!(run(&server, "oncall shifts icu --start 2024-03-30 --days 1").await.contains("2024-03-31 03:00"));
}
