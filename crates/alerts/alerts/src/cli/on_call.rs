//! `alphorn oncall`, `alphorn source` and `alphorn webhook`.

use crate::arguments::on_call::{RotaFile, RotaRequest, SourceRequest, WebhookRequest};
use alphorn_config::Config;
use alphorn_host::control::execute;
use alphorn_host::output::Output;
use alphorn_host::show::{items, table, text, timestamp};
use serde_json::Value;

use crate::Zone;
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

/// `alphorn webhook`
pub fn webhook(config: &Config, output: Output, request: &WebhookRequest) -> anyhow::Result<()> {
    let result = execute(config, ControlRequest::Webhook { request: request.clone() })?;
    output.print(&result, |result| match request {
        WebhookRequest::List => {
            let rows = items(result, "webhooks").map(|status| {
                let [id, waiting, expired, error] =
                    ["id", "waiting", "expired", "error"].map(|field| text(status, field));
                [
                    id,
                    text(&status["webhook"], "url"),
                    timestamp(status, "attempted_at"),
                    waiting,
                    expired,
                    error,
                ]
            });
            table(["ID", "HOST", "LAST ATTEMPT", "WAITING", "GIVEN UP", "ERROR"], rows.collect())
        }
        WebhookRequest::Test(_) => {
            "Queued a test event. `alphorn webhook list` shows the result.\n".to_owned()
        }
        WebhookRequest::Delete(_) => "Deleted the webhook.\n".to_owned(),
    })
}

/// `alphorn source`
pub fn source(config: &Config, output: Output, request: &SourceRequest) -> anyhow::Result<()> {
    let result = execute(config, ControlRequest::Source { request: request.clone() })?;
    output.print(&result, |result| match request {
        SourceRequest::List => {
            let rows = items(result, "sources").map(|status| {
                let [format, template] = ["format", "template"].map(|field| text(&status["source"], field));
                [text(status, "id"), format, template, timestamp(status, "called_at"), text(status, "silent")]
            });
            table(["ID", "FORMAT", "TEMPLATE", "LAST CALL", "SILENT"], rows.collect())
        }
        SourceRequest::Save { change, .. } => format!(
            "Saved the source.\nURL:   {}/_alphorn/v1/alerts/sources/{}/signals\n{}Token: {}\n",
            config.public_base_url.as_deref().unwrap_or_default().trim_end_matches('/'),
            change.id,
            result["mailbox"]
                .as_str()
                .map(|name| format!("E-mail: {name}@alphorn.internal\n"))
                .unwrap_or_default(),
            result["token"].as_str().unwrap_or("(unchanged)")
        ),
        SourceRequest::Mail { off: true, .. } => "The server receives no e-mails.\n".to_owned(),
        SourceRequest::Mail { listen, .. } => {
            format!("Saved. `alphorn doctor` says whether the server listens on {listen}.\n")
        }
        SourceRequest::Delete(_) => "Deleted the source.\n".to_owned(),
    })
}
