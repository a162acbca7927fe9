//! The report of an alert as CSV, with one line for each recipient.

use alphorn_alert_tables::Alert;
use alphorn_engine::ReadError;
use alphorn_model::{TimestampMs, alert::Channel};
use alphorn_store::Reader;
use serde::Serialize;
use serde_json::json;
use time::OffsetDateTime;

use crate::queries::Queries as _;
use crate::{
    audience::{RECIPIENTS_MAX, STAGES},
    csv::{Cell, Csv},
    message::answer_text,
    people::Person,
};

const COLUMNS: [&str; 18] = [
    "alert",
    "drill",
    "raised_at",
    "user_id",
    "name",
    "department",
    "deputy_of",
    "stage",
    "reached_at",
    "answer",
    "answered_at",
    "answered_via",
    "entered_by",
    "remark",
    "chat",
    "email",
    "sms",
    "voice",
];

/// Returns the report of an alert. Missing people come first.
///
/// # Errors
/// If the store fails.
pub fn report_csv(reader: &Reader<'_>, alert: &Alert) -> Result<String, ReadError> {
    let mut csv = Csv::new(COLUMNS);
    for stage in STAGES {
        for recipient in reader.recipients(&alert.id, stage, "", RECIPIENTS_MAX)? {
            let answer = recipient.answer.as_ref();
            let outcome = |channel| name_of(recipient.attempts.get(&channel).map(|(outcome, _)| outcome));
            csv.push([
                Cell::Text(&alert.plan.title),
                Cell::Value(alert.drill.to_string()),
                time(Some(alert.raised_at)),
                Cell::Text(&recipient.user),
                Cell::Text(&Person::of_recipient(reader, &recipient)?.name),
                Cell::Text(&recipient.department),
                Cell::Text(recipient.deputy_of.as_deref().unwrap_or_default()),
                name_of(stage),
                time(recipient.reached_at),
                Cell::Text(answer_text(alert, &recipient).unwrap_or_default()),
                time(answer.map(|answer| answer.at)),
                name_of(answer.map(|answer| answer.way)),
                Cell::Text(answer.and_then(|answer| answer.by.as_deref()).unwrap_or_default()),
                Cell::Text(recipient.remark.as_deref().unwrap_or_default()),
                outcome(Channel::Chat),
                outcome(Channel::Email),
                outcome(Channel::Sms),
                outcome(Channel::Voice),
            ]);
        }
    }
    Ok(csv.finish())
}

/// The name of a value in the API.
fn name_of(value: impl Serialize) -> Cell<'static> {
    Cell::Value(json!(value).as_str().unwrap_or_default().to_owned())
}

fn time(at: Option<TimestampMs>) -> Cell<'static> {
    let at = at.and_then(|at| OffsetDateTime::from_unix_timestamp(i64::try_from(at / 1_000).ok()?).ok());
    let text = at.map(|at| format!("{}T{:02}:{:02}:{:02}Z", at.date(), at.hour(), at.minute(), at.second()));
    Cell::Value(text.unwrap_or_default())
}
