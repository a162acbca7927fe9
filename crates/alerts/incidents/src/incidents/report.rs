//! The closing report of an incident.

use alphorn_alert_tables::Incident;
use alphorn_alert_tables::{Alert, Recipient, prelude::*};
use alphorn_alerts::{
    access::Access,
    audience::{RECIPIENTS_MAX, STAGES},
    message::{answer_text, closure_lines},
    queries::Queries as _,
    texts::Texts,
};
use alphorn_alerts::{
    commands::conflict,
    csv::{Cell, Csv},
    people::Person,
    principal::Principal,
    schedule::format_utc,
};
use alphorn_engine::ReadError;
use alphorn_model::{Refusal, TimestampMs, alert::Stage, text::escape_markup};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{
    heading,
    views::{IncidentContent, content},
};
use crate::texts::IncidentTexts;

const STYLE: &str = "body{font:15px/1.4 system-ui,sans-serif;max-width:70em;margin:2em auto;padding:0 1em}\
                     table{width:100%;border-collapse:collapse;table-layout:fixed}th:nth-child(3){width:34%}\
                     td,th{padding:.4em;border-bottom:1px solid #bbb;text-align:left;vertical-align:top;\
                     white-space:pre-wrap;overflow-wrap:anywhere}tr{break-inside:avoid}";

/// The format of a report.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReportFormat {
    /// A page for reading and printing.
    Html,
    /// A table.
    Csv,
    /// The same content as in the API.
    Json,
}

/// A heading, and rows with time, kind, text, person and author.
type Section = (&'static str, Vec<[String; 5]>);

/// Returns the report of a closed incident without its last line, which [`super::ReportKey::sign`] adds.
///
/// # Errors
/// If the person cannot see the incident, or it is open.
pub async fn report(principal: &Principal, id: String, format: ReportFormat) -> Result<String, Refusal> {
    let server = principal.engine.server_name().to_string();
    let read = principal.read(move |reader, context| {
        let (incident, _) = context.access.visible_incident(reader, &id)?;
        if incident.closed_at.is_none() {
            return Err(conflict("the incident is still open").into());
        }
        let content = content(reader, &incident, u32::MAX, incident.entries)?;
        let texts = IncidentTexts::of(incident.opening.template.language);
let alert = reader.alert(incident.opening.alert.as_deref().unwrap_or_default())?;
let alert = alert.map(|alert| alert_rows(reader, &context.access, &alert, texts)).transpose()?;

let mut sections = Vec::from(sections(&incident, &content, &server));
let mut content = json!(content);
if let Some(rows) = alert {
let object = |[time, kind, text, person, by]: &[String; 5]| json!({ "time_utc": time, "kind": kind, "text": text, "person": person, "entered_by": by });
content["alert"] = rows.iter().map(object).collect();
sections.push((texts.alert, rows));
}
Ok(match format {
ReportFormat::Html => html(&incident, sections),
ReportFormat::Csv => csv(sections),
ReportFormat::Json => format!("{{\"server\": {}, \"report\": {content:#}\n", json!(server)),
})
});
    read.await
}

fn time(at: TimestampMs) -> String {
    format_utc(at, "%Y-%m-%d %H:%M:%S")
}

fn row(at: Option<TimestampMs>, kind: &str, text: &str, people: [Option<&Person>; 2]) -> [String; 5] {
    let [person, by] =
        people.map(|one| one.map(|one| format!("{} ({})", one.name, one.user_id)).unwrap_or_default());
    [at.map(time).unwrap_or_default(), kind.to_owned(), text.to_owned(), person, by]
}

fn sections(incident: &Incident, content: &IncidentContent, server: &str) -> [Section; 4] {
    let texts = IncidentTexts::of(incident.opening.template.language);
    let title = format!("{} ({server}, {})", heading(&incident.opening), incident.id);
    let opened =
        row(Some(incident.opened_at), texts.opened, &title, [None, Some(&content.incident.opened_by)]);
    let roles = content.roles.iter().map(|role| {
        let kind = if role.holder.is_some() { texts.role_assigned } else { texts.role_vacant };
        row(None, kind, &role.name, [role.holder.as_ref(), None])
    });
    let tasks = content.checklist.iter().map(|task| {
        let kind = if task.done_at.is_some() { texts.task_done } else { texts.task_open };
        row(task.done_at, kind, &task.text, [task.owner.as_ref(), None])
    });
    let timeline = content.timeline.iter().map(|entry| {
        let text =
            entry.sent_at.map_or_else(|| entry.text.clone(), |at| format!("[{}] {}", time(at), entry.text));
        row(Some(entry.at), entry.kind.label(texts), &text, [entry.person.as_ref(), entry.by.as_ref()])
    });
    [
        (texts.report, [opened].into_iter().chain(timeline.clone().next_back()).collect()),
        (texts.roles, roles.collect()),
        (texts.checklist, tasks.collect()),
        (texts.timeline, timeline.collect()),
    ]
}

/// The course of the alert that has opened the incident. Only those who can see its board get the names.
fn alert_rows(
    reader: &Reader<'_>,
    access: &Access,
    alert: &Alert,
    texts: &IncidentTexts,
) -> Result<Vec<[String; 5]>, ReadError> {
    let words = Texts::of(alert.plan.language);
    let text = format!("{}\n{}", alert.plan.title, alert.plan.text);
    let mut rows = vec![row(
        Some(alert.raised_at),
        texts.alert,
        &text,
        [None, Some(&Person::sender_of(reader, alert)?)],
    )];

    for update in &alert.updates {
        let by = Person::find_optional(reader, update.by.as_deref())?;
        rows.push(row(Some(update.at), texts.update, &update.content.text, [None, by.as_ref()]));
    }
    if let Some(closure) = &alert.closure {
        let by = Person::find_optional(reader, closure.by.as_deref())?;
        rows.push(row(Some(closure.at), closure_lines(words, alert).0, &closure.note, [None, by.as_ref()]));
    }
    rows.push(row(None, words.answered, &alert.answered.to_string(), [None, None]));
    rows.push(row(
        None,
        texts.no_answer,
        &alert.recipients.saturating_sub(alert.answered).to_string(),
        [None, None],
    ));

    if access.can_see_all_alerts() || access.can_manage(alert) {
        for stage in STAGES {
            for recipient in reader.recipients(&alert.id, stage, "", RECIPIENTS_MAX)? {
                let answer = recipient.answer.as_ref();
                let by = Person::find_optional(reader, answer.and_then(|answer| answer.by.as_deref()))?;
                let kind = answer_text(alert, &recipient).unwrap_or(texts.no_answer);
                let people = [Some(&Person::of_recipient(reader, &recipient)?), by.as_ref()];
                let cause = (stage < Stage::OnDevice).then_some(texts.not_reached);
                rows.push(row(
                    answer.map(|answer| answer.at),
                    kind,
                    recipient.remark.as_deref().or(cause).unwrap_or_default(),
                    people,
                ));
                rows.extend(help_rows(reader, &recipient, texts)?);
            }
        }
    }
    Ok(rows)
}

/// A person's last call for help and who took it over, even if they have changed their answer since.
fn help_rows(
    reader: &Reader<'_>,
    recipient: &Recipient,
    texts: &IncidentTexts,
) -> Result<Vec<[String; 5]>, ReadError> {
    let Some(id) = &recipient.help_alert else { return Ok(Vec::new()) };
    let person = Person::of_recipient(reader, recipient)?;
    let called_at = reader.alert(id)?.map(|call| call.raised_at);
    let mut rows = vec![row(called_at, texts.help_called, "", [Some(&person), None])];

    if let Some(helper) = &recipient.helper {
        let taken_at =
            reader.recipient(id, helper)?.and_then(|officer| officer.answer).map(|answer| answer.at);
        rows.push(row(
            taken_at,
            texts.help_taken_over,
            "",
            [Some(&person), Some(&Person::find(reader, helper)?)],
        ));
    }
    Ok(rows)
}

fn csv(sections: Vec<Section>) -> String {
    let mut csv = Csv::new(["section", "time_utc", "kind", "text", "person", "entered_by"]);
    for (section, rows) in sections {
        for [time, kind, text, person, by] in rows {
            let [kind, text, person, by] = [&kind, &text, &person, &by].map(|text| Cell::Text(text));
            csv.push([Cell::Text(section), Cell::Value(time), kind, text, person, by]);
        }
    }
    csv.finish()
}

fn html(incident: &Incident, sections: Vec<Section>) -> String {
    let (texts, title) =
        (IncidentTexts::of(incident.opening.template.language), escape_markup(&heading(&incident.opening)));
    let mut html = format!(
        "<!doctype html>\n<html lang=\"{}\"><meta charset=\"utf-8\"><title>{title}</title>\n\
         <style>{STYLE}</style>\n<h1>{title}</h1>\n",
        texts.language_tag
    );
    for (name, rows) in sections {
        html.extend([
            "<h2>",
            name,
            "</h2>\n<table><thead><tr><th>",
            &texts.columns.join("<th>"),
            "</thead>\n",
        ]);
        for row in rows {
            html.extend(["<tr><td>", &row.map(|text| escape_markup(&text)).join("<td>"), "</tr>\n"]);
        }
        html.push_str("</table>\n");
    }
    html + "</html>\n"
}
