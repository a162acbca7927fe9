//! `alphorn oncall`.

use crate::arguments::{RotaFile, RotaRequest};
use alphorn_alerts::Zone;
use alphorn_config::Config;
use alphorn_host::control::execute;
use alphorn_host::output::Output;
use alphorn_host::show::{items, table, text, timestamp};
use serde_json::Value;

use crate::control::ControlRequest;

/// `alphorn oncall`
pub fn oncall(config: &Config, output: Output, request: &RotaRequest) -> anyhow::Result<()> {
    let result = execute(config, ControlRequest::Rota { request: request.clone() })?;
    output.print(&result, |result| match request {
        RotaRequest::Now => {
            let row = |duty| {
                let people: Vec<_> = items(duty, "people").map(|person| text(person, "name")).collect();
                [
                    text(duty, "id"),
                    text(duty, "name"),
                    people.join(", "),
                    timestamp(duty, "until"),
                    text(duty, "gap"),
                ]
            };
            table(["ID", "ROTA", "ON DUTY", "UNTIL", "FALLBACK"], items(result, "rotas").map(row).collect())
        }
        RotaRequest::Shifts { .. } => shifts(result),
        RotaRequest::Export { .. } => format!("{result:#}\n"),
        RotaRequest::Import { options, .. } if options.dry_run => roster(result) + "Nothing was changed.\n",
        RotaRequest::Import { .. } | RotaRequest::Save { rota: RotaFile::Roster(_), .. } => {
            format!("Imported the roster.\n{}", roster(result))
        }
        RotaRequest::Save { .. } => "Saved the rota.\n".to_owned(),
        RotaRequest::Delete(_) => "Deleted the rota.\n".to_owned(),
        RotaRequest::Override { .. } => format!("Added the override {}.\n", text(result, "id")),
        RotaRequest::RemoveOverride { .. } => "Removed the override.\n".to_owned(),
    })
}

fn roster(result: &Value) -> String {
    let zone = Zone::named(&text(result, "zone")).ok();
    let period = |period: &Value| {
        ["start", "end"].map(|bound| {
            zone.as_ref().zip(period[bound].as_u64()).map(|(zone, at)| zone.format(at)).unwrap_or_default()
        })
    };
    let codes = items(result, "codes").map(|code| {
        let meaning = match code["meaning"]["hours"].as_str() {
            _ if code["answer"] == "missing" => "unknown: use --code",
            _ if code["meaning"]["on_duty"] == false => "off",
            hours => hours.filter(|hours| !hours.is_empty()).unwrap_or("as in the file"),
        };
        [text(&code["meaning"], "code"), text(code, "count"), meaning.to_owned()]
    });
    let names = items(result, "names").map(|name| {
        let candidates: Vec<_> = items(name, "candidates").map(|person| text(person, "user_id")).collect();
        [
            text(name, "name"),
            if name["answer"] == "missing" {
                format!("unclear: use --person {}", candidates.join(" or "))
            } else {
                text(name, "person")
            },
        ]
    });
    let skipped: String = items(result, "skipped")
        .filter_map(Value::as_str)
        .flat_map(|what| ["Not understood: ", what, "\n"])
        .collect();
    format!(
        "{}: {} shifts added, {} removed\n\n{}\n{}\n{}{skipped}",
        period(&result["period"]).join(" to "),
        result["added"],
        result["removed"],
        table(["CODE", "ENTRIES", "HOURS"], codes.collect()),
        table(["NAME", "ACCOUNT"], names.collect()),
        table(["UNCOVERED FROM", "UNTIL"], items(result, "gaps").map(period).collect()),
    )
}

fn shifts(result: &Value) -> String {
    let zone_name = text(&result["rota"], "zone");
    let zone = Zone::named(&zone_name).ok();
    let time = |of: &Value, bound: &str| {
        zone.as_ref().zip(of["period"][bound].as_u64()).map(|(zone, at)| zone.format(at)).unwrap_or_default()
    };
    let name = |user: &Value| text(&result["names"], user.as_str().unwrap_or_default());
    let shifts = items(result, "shifts").map(|shift| {
        let people: Vec<_> = items(shift, "people").map(name).collect();
        [time(shift, "start"), time(shift, "end"), people.join(", "), text(shift, "gap")]
    });
    let overrides = items(result, "overrides").map(|change| {
        [
            text(change, "id"),
            time(change, "start"),
            time(change, "end"),
            name(&change["person"]),
            name(&change["replaces"]),
        ]
    });
    format!(
        "{} ({zone_name})\n\n{}\n{}",
        text(&result["rota"], "name"),
        table(["START", "END", "ON DUTY", "FALLBACK"], shifts.collect()),
        table(["OVERRIDE", "START", "END", "PERSON", "REPLACES"], overrides.collect())
    )
}
