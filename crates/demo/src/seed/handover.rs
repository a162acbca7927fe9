//! A fridge that the night shift has taken on, and that waits for the visitor to take it over.

use std::time::Duration;

use anyhow::{Context as _, Result};
use serde_json::json;

use crate::api::{ALERTS, Api, items, string};
use crate::hospital::{APPROVER, CHARGE_NURSE, Person, VISITOR, user_id};

const SOURCE_NAME: &str = "Fridges (simulated)";
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const POLLS_MAX: usize = 1_200;
const WAIT_SECONDS: u32 = 600;
const LIFETIME_SECONDS: u32 = 8 * 3_600;

pub(super) async fn create(guide: &Api, staff: &[Person]) -> Result<()> {
    let nurse = &staff
        .iter()
        .find(|person| person.username == CHARGE_NURSE)
        .context("the charge nurse is missing")?
        .api;
    put_on_duty(guide, CHARGE_NURSE).await?;
    report_fridge(guide).await?;

    let problem = wait_for_problem(nurse).await?;
    nurse.post(format!("{ALERTS}/problems/{problem}/take"), &json!({})).await?;
    let note = json!({ "text": "I have moved the insulin to Ward 4A. The technician comes at ten." });
    nurse.put(format!("{ALERTS}/rotas/fridges/note"), &note).await?;

    put_on_duty(guide, VISITOR).await
}

async fn put_on_duty(guide: &Api, username: &str) -> Result<()> {
    let layer = json!({
        "name": "Always", "people": [user_id(username)], "first_day": "2020-01-06", "weekdays": [1, 2, 3, 4, 5, 6, 7],
        "from": "07:00", "to": "07:00", "shifts_per_turn": 1,
    });
    let rota = json!({ "name": "Medicine fridges", "zone": "Europe/Zurich", "layers": [layer], "fallback": user_id(APPROVER) });

    guide.put(format!("{ALERTS}/rotas/fridges"), &rota).await.map(drop)
}

async fn report_fridge(guide: &Api) -> Result<()> {
    let template = json!({
        "severity": "information", "title": "{Device}", "answers": ["I'll handle it", "I can't"], "lifetime_seconds": LIFETIME_SECONDS,
        "steps": [{ "audience": [{ "kind": "on_call", "id": "fridges" }], "wait_seconds": WAIT_SECONDS }],
    });
    guide.put(format!("{ALERTS}/templates/fridge"), &template).await?;

    let settings = json!({ "name": SOURCE_NAME, "format": "alertmanager", "template": "fridge", "repeat_seconds": LIFETIME_SECONDS });
    let saved = guide.put(format!("{ALERTS}/sources/fridges"), &settings).await?;

    let signal = json!({ "status": "firing", "labels": { "alertname": "Fridge of Ward 4B is too warm" } });
    let source = guide.with_token(string(&saved, "token")?);
    source.post(format!("{ALERTS}/sources/fridges/signals"), &json!({ "alerts": [signal] })).await.map(drop)
}

/// Returns the id of the fridge's alert.
async fn wait_for_problem(nurse: &Api) -> Result<String> {
    for _ in 0..POLLS_MAX {
        let list = nurse.get(format!("{ALERTS}/problems")).await?;
        let fridge = items(&list["problems"]).iter().find(|problem| problem["source"] == SOURCE_NAME);
        if let Some(id) = fridge.and_then(|problem| problem["alert"].as_str()) {
            return Ok(id.to_owned());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    anyhow::bail!("the fridge has raised no alert")
}
