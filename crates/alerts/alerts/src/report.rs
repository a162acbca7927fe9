//! The report of an alert as CSV (RFC 4180), with one line for each recipient.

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
    message::answer_text,
    people::Person,
};

/// With the byte order mark, spreadsheets recognise UTF-8.
const HEADER: &str = "\u{feff}alert,drill,raised_at,user_id,name,department,deputy_of,stage,reached_at,answer,\
                      answered_at,answered_via,entered_by,remark,chat,email,sms,voice\r\n";

/// Returns the report of an alert. Missing people come first.
///
/// # Errors
/// If the store fails.
pub fn report_csv(reader: &Reader<'_>, alert: &Alert) -> Result<String, ReadError> {
    let mut csv = HEADER.to_owned();
    for stage in STAGES {
        for recipient in reader.recipients(&alert.id, stage, "", RECIPIENTS_MAX)? {
            let answer = recipient.answer.as_ref();
            let outcome = |channel| name_of(recipient.attempts.get(&channel).map(|(outcome, _)| outcome));
            let cells = [
                cell(&alert.plan.title),
                alert.drill.to_string(),
                time(Some(alert.raised_at)),
                cell(&recipient.user),
                cell(&Person::of_recipient(reader, &recipient)?.name),
                cell(&recipient.department),
                cell(recipient.deputy_of.as_deref().unwrap_or_default()),
                name_of(stage),
                time(recipient.reached_at),
                cell(answer_text(alert, &recipient).unwrap_or_default()),
                time(answer.map(|answer| answer.at)),
                name_of(answer.map(|answer| answer.way)),
                cell(answer.and_then(|answer| answer.by.as_deref()).unwrap_or_default()),
                cell(recipient.remark.as_deref().unwrap_or_default()),
                outcome(Channel::Chat),
                outcome(Channel::Email),
                outcome(Channel::Sms),
                outcome(Channel::Voice),
            ];
            csv.extend([cells.join(",").as_str(), "\r\n"]);
        }
    }
    Ok(csv)
}

/// Quotes a text that people have written. An apostrophe keeps spreadsheets from running it as a formula, also those that
/// split lines at semicolons.
pub fn cell(text: &str) -> String {
    let defuse = |part: &str| {
        let is_formula = part.trim_start_matches([' ', '"']).starts_with(['=', '+', '-', '@']);
        format!("{}{}", if is_formula { "'" } else { "" }, part.replace('"', "\"\""))
    };
    format!("\"{}\"", text.split(';').map(defuse).collect::<Vec<_>>().join(";"))
}

/// The name of a value in the API.
fn name_of(value: impl Serialize) -> String {
    json!(value).as_str().unwrap_or_default().to_owned()
}

fn time(at: Option<TimestampMs>) -> String {
    let at = at.and_then(|at| OffsetDateTime::from_unix_timestamp(i64::try_from(at / 1_000).ok()?).ok());
    at.map(|at| format!("{}T{:02}:{:02}:{:02}Z", at.date(), at.hour(), at.minute(), at.second()))
        .unwrap_or_default()
}
