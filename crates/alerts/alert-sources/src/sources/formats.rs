//! The formats in which sources report problems. Texts that are too long are cut, because a refusal would lose an alert.

use alphorn_alerts::{
    link::short_hash,
    plan::{TEXT_CHARS_MAX, TITLE_CHARS_MAX},
    texts::Texts,
};
use alphorn_model::{
    Refusal,
    alert::Language,
    integration::{Mapping, Signal, SourceFormat},
    json::text_at,
};
use alphorn_payloads::{
    Body,
    monitoring::{self, REPORTS_MAX, Report, State, prtg_state},
    notification_text,
};
use serde_json::Value;

use super::shorten;
use crate::texts::SourceTexts;

/// The start of a signal's key, which all variants of a problem share.
pub(super) const PROBLEM_KEY_CHARS: usize = 16;

/// What a request says about one problem.
#[derive(Debug, Clone)]
pub struct Update {
    /// The problem.
    pub signal: Signal,
    /// Its state.
    pub state: State,
    /// Whether the request has the format of its source.
    pub is_recognised: bool,
}

impl Update {
    fn new(
        Report { key, variant, mut title, mut text, state }: Report,
        is_recognised: bool,
        language: Language,
    ) -> Self {
        let texts = SourceTexts::of(language);
        let label = (state == State::NoData)
            .then_some(texts.no_data)
            .or((!is_recognised).then_some(texts.unreadable));
        if let Some(label) = label {
            title = Texts::of(language).labelled(label, &title);
        }
        if title.chars().count() > TITLE_CHARS_MAX {
            text = format!("{title}\n{text}");
        }
        let title = shorten(&title.replace(char::is_control, " "), TITLE_CHARS_MAX);
        let text =
            shorten(&text.replace(|letter: char| letter.is_control() && letter != '\n', " "), TEXT_CHARS_MAX);
        let mut key = short_hash(&key, 2 * PROBLEM_KEY_CHARS);
        if !variant.is_empty() {
            key.replace_range(PROBLEM_KEY_CHARS.., &short_hash(&variant, PROBLEM_KEY_CHARS));
        }
        Self { signal: Signal { key, title, text }, state, is_recognised }
    }
}

/// A problem that is only a text, whose first line is its title.
fn of_text(text: &str) -> Option<Report> {
    let (title, rest) = text.split_once('\n').unwrap_or((text, ""));
    (!text.is_empty()).then(|| Report::new(text, title, rest, State::Problem))
}

/// Returns what the request of a source says. If it does not have the format, its text is a problem.
///
/// # Errors
/// If it contains nothing to read.
pub fn parse_updates(
    format: SourceFormat,
    mapping: &Mapping,
    body: &Body,
    language: Language,
) -> Result<Vec<Update>, Refusal> {
    let message = || of_text(&notification_text(&body.json));
    let reports = match format {
        SourceFormat::Heartbeat | SourceFormat::Watcher => Some(Vec::new()),
        SourceFormat::Json => mapped(mapping, &body.json),
        SourceFormat::Slack => monitoring::read(format, body).or_else(|| Some(vec![message()?])),
        SourceFormat::Email => {
            monitoring::read(format, body).or_else(|| Some(vec![monitoring::read_text(body)?]))
        }
        _ => monitoring::read(format, body),
    };
    if let Some(reports) = reports {
        return Ok(reports.into_iter().map(|report| Update::new(report, true, language)).collect());
    }
    let report = match format {
        SourceFormat::Alertmanager | SourceFormat::Slack | SourceFormat::Json => {
            message().or_else(|| of_text(&body.readable_text()))
        }
        // Its administrator may have changed the wording.
        _ => monitoring::read_text(body),
    };
    Ok(vec![Update::new(
        report.ok_or_else(|| Refusal::bad_json("the request contains no text"))?,
        false,
        language,
    )])
}

/// `resolved` can list alternatives. One of PRTG's wordings stands for all of them.
fn is_resolved(status: &str, resolved: &str) -> bool {
    let is_prtg = |text: &str| text.contains(':') && text.ends_with(')');
    status == resolved
        || resolved.split('|').any(|value| value.trim().eq_ignore_ascii_case(status))
        || ((is_prtg(resolved) || is_prtg(status))
            && [status, resolved].map(prtg_state) == [State::Recovery; 2])
}

/// A list is several problems, unless the mapping leads into it.
fn mapped(mapping: &Mapping, body: &Value) -> Option<Vec<Report>> {
    let report = |body: &Value| {
        let title = text_at(body, &mapping.title);
        let key = text_at(body, &mapping.key).or_else(|| title.clone())?;
        let is_over =
            text_at(body, &mapping.status).is_some_and(|status| is_resolved(&status, &mapping.resolved));
        let text = text_at(body, &mapping.text).unwrap_or_default();
        Some(Report::new(
            &key,
            title.as_ref().unwrap_or(&key),
            &text,
            if is_over { State::Recovery } else { State::Problem },
        ))
    };
    let list = body.as_array().filter(|list| (1..=REPORTS_MAX).contains(&list.len()));
    report(body).map(|report| vec![report]).or_else(|| list?.iter().map(report).collect())
}
