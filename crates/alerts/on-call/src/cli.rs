//! `alphorn oncall`.

mod roster;

use crate::arguments::{RotaFile, RotaRequest};
use alphorn_alerts::Zone;
use alphorn_config::Config;
use alphorn_host::control::execute;
use alphorn_host::output::Output;
use alphorn_host::show::{items, table, text, timestamp};
use serde_json::Value;

use self::roster::roster;
use crate::control::ControlRequest;

/// `alphorn oncall`
pub fn oncall(config: &Config, output: Output, request: &RotaRequest) -> anyhow::Result<()> {
    let result = execute(config, ControlRequest::Rota { request: request.clone() })?;
    if let Some(problem) = roster::problem(&result) {
        anyhow::bail!(problem);
    }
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
        RotaRequest::Import { options, .. } if options.dry_run => {
            format!("Preview:\n{}Nothing was changed.\n", roster(result))
        }
        RotaRequest::Import { .. } | RotaRequest::Save { rota: RotaFile::Roster(_), .. } => {
            format!("Imported the roster.\n{}", roster(result))
        }
        RotaRequest::Save { .. } => "Saved the rota.\n".to_owned(),
        RotaRequest::Delete(_) => "Deleted the rota.\n".to_owned(),
        RotaRequest::Override { .. } => format!("Added the override {}.\n", text(result, "id")),
        RotaRequest::RemoveOverride { .. } => "Removed the override.\n".to_owned(),
    })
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
