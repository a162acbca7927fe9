//! The successor takes over what is open, or the fallback learns that she has not.

use alphorn_tests::alerts::{ALERTS, chat_messages, plan, raise, wait_for_chat};
use alphorn_tests::{Server, User};
use serde_json::{Value, json};

use super::problems::{HOUR, answer, problems, ward, zabbix};
use super::sources::report;
use super::{ROTA, add_source, rota, run};

const NOT_TAKEN: &str = "Nobody has taken over the open items: ICU";

/// Anna has a problem and leaves a note, and then Ben is on duty.
async fn after_handover() -> (Server, User, [User; 2]) {
    let (server, officer, [anna, ben]) = ward().await;
    let token = add_source(&server, "ups", "--format zabbix").await;
    report(&server, "ups", &token, zabbix(1, "ups1", "On battery", "High", 1)).await;
    answer(&anna, "On battery", 1).await;
    anna.put(&format!("{ROTA}/note"), json!({ "text": "The electrician comes at nine." })).await.expect_ok();

    let mut question = plan("Is a bed free?");
    question["steps"][0]["audience"] = json!([{ "kind": "on_call", "id": "icu" }]);
    raise(&officer, question).await;
    answer(&anna, "Is a bed free?", 1).await;

    officer.put(ROTA, rota(&ben, &officer)).await.expect_ok();
    wait_for_chat(&ben, "Open alert: ups1: On battery").await;
    (server, officer, [anna, ben])
}

pub(super) async fn duty(user: &User) -> Value {
    user.get(&format!("{ALERTS}/duties")).await.expect_ok()["duties"][0].take()
}

#[tokio::test]
async fn one_press_moves_problems_and_alerts_to_the_successor() {
    let (mut server, officer, [anna, ben]) = after_handover().await;
    let waiting = duty(&ben).await;
    assert_eq!(waiting["note"]["text"], "The electrician comes at nine.");
    assert_eq!(waiting["alerts"][1]["taken_by"][0]["user_id"], anna.user_id);

    anna.post(&format!("{ROTA}/handover"), json!({})).await.expect_status(404);
    ben.post(&format!("{ROTA}/handover"), json!({})).await.expect_ok();

    assert_eq!(problems(&officer).await, [format!("ups1: On battery taken {}", ben.user_id)]);
    assert_eq!(duty(&ben).await["handed_over_at"], Value::Null);
    answer(&ben, "Is a bed free?", 1).await;
    server.advance(HOUR / 3).await;
    assert!(chat_messages(&officer, NOT_TAKEN).await.is_empty());

    // Anna has gone home, so her answer no longer holds the problem.
    answer(&ben, "On battery", 2).await;
    wait_for_chat(&officer, "ANSWERS MISSING: ups1: On battery").await;
    server.stop().await;
    run(&server, "store check").await;
}

#[tokio::test]
async fn the_fallback_is_told_once_if_nobody_takes_over() {
    let (server, officer, _) = after_handover().await;

    server.advance(HOUR / 5).await;
    assert!(chat_messages(&officer, NOT_TAKEN).await.is_empty());
    server.pass(HOUR / 2, HOUR / 10).await;

    let told = chat_messages(&officer, NOT_TAKEN).await;
    assert_eq!(told.len(), 1);
    assert!(told[0].to_string().contains("ups1: On battery"));
}

#[tokio::test]
async fn an_import_shows_the_override_that_contradicts_it() {
    let (server, officer, [anna, ben]) = ward().await;
    let day = jiff::Timestamp::from_millisecond(server.now_ms().try_into().unwrap()).unwrap() + 72 * HOUR;
    let day = day.strftime("%F");
    let period = json!({ "start": format!("{day}T08:00"), "end": format!("{day}T17:00") });
    let swap = json!({ "period": period, "person": ben.user_id, "replaces": anna.user_id });
    officer.put(&format!("{ROTA}/overrides/swap"), swap).await.expect_ok();

    for (name, count) in [("nurse0", 1), ("nurse1", 0)] {
        let file =
            json!({ "name": "plan.csv", "text": format!("Name,Start,End\n{name},{day} 08:00,{day} 17:00") });
        let preview =
            officer.post(&format!("{ROTA}/roster/preview"), json!({ "files": [file] })).await.expect_ok();
        assert_eq!(preview["contradictions"].as_array().unwrap().len(), count, "{preview}");
    }
}
