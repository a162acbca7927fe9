//! Notifications that consist of named fields.

use alphorn_model::integration::SourceFormat;
use alphorn_model::json::{items, text_at, text_of};
use serde_json::Value;

use super::headlines::{check, prtg_report, prtg_state};
use super::report::{Report, State};
use crate::relaxed_json;

/// Returns the first of some fields. Administrators choose their spelling, and scripts pass on their environment.
fn field(body: &Value, names: &[&str]) -> Option<String> {
    let simple = |name: &str| {
        let name = name.to_lowercase();
        ["notify_", "nagios_", "icinga_"]
            .iter()
            .find_map(|prefix| name.strip_prefix(prefix))
            .unwrap_or(&name)
            .replace(['_', '.', ' '], "")
    };
    let find = |wanted: &&str| text_of(body.as_object()?.iter().find(|(name, _)| simple(name) == *wanted)?.1);
    // A macro without a value stays as it was written.
    names.iter().filter_map(find).find(|text| !(text.starts_with('$') && text.ends_with('$')))
}

fn joined(body: &Value, fields: &[&[&str]], separator: &str) -> String {
    fields.iter().filter_map(|names| field(body, names)).collect::<Vec<_>>().join(separator)
}

/// Forms and URLs have only texts, so systems put JSON into their fields, or all of it into the field `data`.
pub(super) fn unpack(body: &Value) -> Value {
    let parse =
        |value: &Value| value.as_str().filter(|text| text.starts_with('{')).and_then(relaxed_json::parse);
    let fields = body.as_object().into_iter().flatten();
    let fields = fields.map(|(name, value)| (name.clone(), parse(value).unwrap_or_else(|| value.clone())));

    parse(&body["data"]).unwrap_or_else(|| fields.collect())
}

pub(super) fn read(format: SourceFormat, body: &Value) -> Option<Report> {
    match format {
        SourceFormat::Grafana | SourceFormat::Alertmanager => legacy_grafana(body),
        SourceFormat::UptimeKuma => uptime_kuma(&unpack(body)),
        SourceFormat::Prtg => prtg(body),
        SourceFormat::Zabbix => zabbix(body),
        SourceFormat::Checkmk | SourceFormat::Icinga | SourceFormat::Nagios => nagios(body),
        _ => None,
    }
}

fn legacy_grafana(body: &Value) -> Option<Report> {
    let (name, status) = (text_at(body, "/ruleName")?, body["state"].as_str()?);
    let state = match status {
        "ok" => State::Recovery,
        "no_data" => State::NoData,
        "paused" | "pending" => State::Remark,
        _ => State::Problem,
    };
    let values = items(body, "evalMatches").map(|found| joined(found, &[&["metric"], &["value"]], ": "));
    let lines = values
        .chain(text_at(body, "/message").filter(|_| state == State::Problem))
        .chain(text_at(body, "/ruleUrl"));
    Some(
        Report::new(&format!("rule {}", body["ruleId"]), &name, &lines.collect::<Vec<_>>().join("\n"), state)
            .with_variant(status),
    )
}

fn uptime_kuma(body: &Value) -> Option<Report> {
    let Some(status) = body["heartbeat"]["status"].as_u64() else {
        // A test, or a certificate that expires.
        let text = body.get("heartbeat").filter(|heartbeat| heartbeat.is_null()).and(body["msg"].as_str())?;
        return Some(Report::new(
            text,
            text,
            "",
            if text.ends_with(" Testing") { State::Remark } else { State::Problem },
        ));
    };
    let (state, word) = match status {
        0 => (State::Problem, "Down"),
        1 => (State::Recovery, "Up"),
        2 => (State::Remark, "Pending"),
        _ => (State::Remark, "Maintenance"),
    };
    let name = text_at(body, "/monitor/name")?;
    let key = text_at(body, "/monitor/id").unwrap_or_else(|| name.clone());
    // The URL of a monitor can contain a password.
    let host = text_at(body, "/monitor/url")
        .and_then(|url| Some(url.split('/').nth(2)?.rsplit('@').next()?.split('?').next()?.to_owned()));
    let lines =
        text_at(body, "/heartbeat/msg").into_iter().chain(text_at(body, "/monitor/hostname").or(host));
    Some(Report::new(
        &format!("monitor {key}"),
        &format!("{name}: {word}"),
        &lines.collect::<Vec<_>>().join("\n"),
        state,
    ))
}

fn prtg(body: &Value) -> Option<Report> {
    let status = field(body, &["status", "laststatus"])?;
    let name = joined(body, &[&["device", "host"], &["name", "sensor", "shortname"]], " ");
    let key =
        field(body, &["sensorid", "id"]).or_else(|| Some(name.clone()).filter(|name| !name.is_empty()))?;
    let report = prtg_report(
        &key,
        &name,
        &status,
        &joined(body, &[&["lastvalue"], &["message", "lastmessage"], &["group"], &["linksensor"]], "\n"),
    );
    // `%laststatus` is the present state, whatever has triggered the notification.
    let is_up = status.contains(" ended")
        && !status.contains(':')
        && field(body, &["laststatus"]).is_none_or(|last| prtg_state(&last) == State::Recovery);
    Some(if is_up { Report { state: State::Recovery, ..report } } else { report })
}

fn zabbix(body: &Value) -> Option<Report> {
    // Rocket.Chat gets an acknowledgement as a reply without the problem.
    if let Some(text) = text_at(body, "/message/tmid")
        .and(text_at(body, "/message/msg"))
        .filter(|_| body["message"]["attachments"].is_null())
    {
        return Some(Report::new(&text, &text, "", State::Remark));
    }
    let state = match &*field(body, &["eventvalue", "eventstatus", "status"])?.to_lowercase() {
        "0" | "resolved" | "ok" => State::Recovery,
        _ if field(body, &["eventupdatestatus"]).is_some_and(|status| status == "1") => State::Remark,
        _ => State::Problem,
    };
    let title = joined(
        body,
        &[&["hostname", "host"], &["eventname", "triggername", "alertsubject", "subject", "name"]],
        ": ",
    );
    let text = joined(
        body,
        &[&["eventopdata", "itemvalue"], &["eventseverity", "severity"], &["alertmessage", "message"]],
        "\n",
    );
    Some(Report::new(&format!("event {}", field(body, &["eventid"])?), &title, &text, state))
}

fn nagios(body: &Value) -> Option<Report> {
    let host = field(body, &["hostname", "host", "hostdisplayname", "hostalias"])?;
    let (place, status, output) =
        match field(body, &["servicedesc", "servicedisplayname", "servicename", "service"]) {
            Some(service) => (format!("{host}/{service}"), "servicestate", "serviceoutput"),
            None => (host, "hoststate", "hostoutput"),
        };
    let kind = field(body, &["notificationtype", "type"]).unwrap_or_default();
    Some(check(
        &kind,
        &place,
        &field(body, &[status, "state"])?,
        &field(body, &[output, "output"]).unwrap_or_default(),
    ))
}
