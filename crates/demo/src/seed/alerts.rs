//! The roster, the templates, the emergency folder, and a source with a few signals.

use std::fmt::Write as _;

use alphorn_model::{Clock as _, SystemClock};
use anyhow::Result;
use jiff::{Timestamp, ToSpan as _};
use serde_json::{Value, json};

use super::content::Content;
use crate::api::{ALERTS, Api, entries, string};
use crate::hospital::{APPROVER, user_id};
use crate::secrets;

const ZONE: &str = "Europe/Zurich";
const ROSTER_DAYS: usize = 42;
const SHIFTS: [(&str, &str); 2] = [("Day", "07:00-19:00"), ("Night", "19:00-07:00")];
const ESCALATION_SECONDS: u32 = 600;
const LIFETIME_SECONDS: u32 = 8 * 3_600;
const SIGNAL_REPEAT_SECONDS: u32 = 3_600;

pub(super) async fn create(guide: &Api, content: &Content, groups: &Value) -> Result<()> {
    import_roster(guide, &content.physicians).await?;

    guide.post(format!("{ALERTS}/readiness/templates"), &json!({ "language": "en" })).await?;
    for (id, template) in entries(&content.templates) {
        guide.put(format!("{ALERTS}/templates/{id}"), &complete_template(template.clone(), groups)?).await?;
    }

    for (id, item) in entries(&content.folder) {
        let mut item = item.clone();
        item["audience"] = json!([{ "kind": "everybody" }]);
        guide.put(format!("{ALERTS}/folder/items/{id}"), &item).await?;
    }

    report_signals(guide, &content.signals).await
}

fn complete_template(mut template: Value, groups: &Value) -> Result<Value> {
    let mut audience =
        template.as_object_mut().and_then(|fields| fields.remove("audience")).unwrap_or_default();
    if audience["kind"] == "group" {
        audience["id"] = string(groups, string(&audience, "id")?)?.into();
    }

    template["steps"] = json!([{ "audience": [audience], "wait_seconds": ESCALATION_SECONDS }]);
    template["language"] = "en".into();
    template["lifetime_seconds"] = LIFETIME_SECONDS.into();
    Ok(template)
}

async fn import_roster(guide: &Api, physicians: &[String]) -> Result<()> {
    let today = Timestamp::from_millisecond(SystemClock.now_ms().try_into()?)?.in_tz(ZONE)?.date();
    let days = today.checked_sub(1.week())?.series(1.day()).take(ROSTER_DAYS);
    let shifts = days.flat_map(|day| SHIFTS.map(|(code, _)| (day, code)));

    let mut csv = String::from("Date,Name,Shift\n");
    for ((day, code), name) in shifts.zip(physicians.iter().cycle()) {
        writeln!(csv, "{day},{name},{code}")?;
    }

    let names: Vec<Value> =
        physicians.iter().map(|name| json!({ "name": name, "person": user_id(name) })).collect();
    let roster = json!({
        "files": [{ "name": "physicians.csv", "text": csv }],
        "codes": SHIFTS.map(|(code, hours)| json!({ "code": code, "hours": hours, "on_duty": true })),
        "names": names,
        "rota": {
            "name": "Duty physician", "zone": ZONE, "language": "en", "public": true,
            "fallback": user_id(APPROVER), "layers": [],
        },
    });
    guide.put(format!("{ALERTS}/rotas/physicians/roster"), &roster).await.map(drop)
}

async fn report_signals(guide: &Api, signals: &[(String, String)]) -> Result<()> {
    let settings = json!({
        "name": "Building monitoring (simulated)", "format": "alertmanager",
        "template": "technical-fault", "repeat_seconds": SIGNAL_REPEAT_SECONDS,
    });
    let saved = guide.put(format!("{ALERTS}/sources/building"), &settings).await?;
    let source = guide.with_token(string(&saved, "token")?);

    for (problem, status) in signals {
        let signal = json!({ "status": status, "fingerprint": secrets::sha256(problem), "labels": { "alertname": problem } });
        source.post(format!("{ALERTS}/sources/building/signals"), &json!({ "alerts": [signal] })).await?;
    }
    Ok(())
}
