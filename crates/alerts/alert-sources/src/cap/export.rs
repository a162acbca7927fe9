//! Alerts as CAP messages, and the Atom feed (RFC 4287) that contains them. Neither lists recipients or answers.

use alphorn_alert_tables::{Alert, prelude::*};
use alphorn_alerts::{
    access::{needs, require},
    commands::conflict,
    principal::Principal,
    schedule::format_utc,
    texts::Texts,
};
use alphorn_model::{
    Position, Refusal, TimestampMs,
    alert::{Closure, Ending, SERVICE_LOCALPART, Severity},
    cap::CAP_PREFIX,
    text::escape_markup,
};

use crate::texts::SourceTexts;

const DECLARATION: &str = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";

/// Most open alerts in the feed, and most closed ones.
const FEED_ALERTS_MAX: usize = 200;

/// CAP forbids `Z`.
fn time(at: TimestampMs) -> String {
    format_utc(at, "%Y-%m-%dT%H:%M:%S-00:00")
}

/// Writes the elements that have a text, without the characters that XML forbids.
fn elements(elements: &[(&str, &str)]) -> String {
    let is_forbidden = |c: char| (c.is_control() && c != '\n') || matches!(c, '\u{fffe}' | '\u{ffff}');
    let mut xml = String::new();
    for &(name, text) in elements.iter().filter(|(_, text)| !text.is_empty()) {
        xml.extend(["<", name, ">", &escape_markup(&text.replace(is_forbidden, " ")), "</", name, ">\n"]);
    }
    xml
}

/// An alert that expires needs no cancellation.
fn cancellation(alert: &Alert) -> Option<&Closure> {
    alert.closure.as_ref().filter(|closure| closure.ending != Ending::Expired)
}

fn identifier(alert: &Alert, closure: Option<&Closure>) -> String {
    let suffix = closure
        .map_or("", |closure| if closure.ending == Ending::Withdrawn { ".withdrawn" } else { ".ended" });
    format!("{}{suffix}", alert.id)
}

fn headline(alert: &Alert) -> String {
    let texts = Texts::of(alert.plan.language);
    if alert.drill { texts.labelled(texts.drill, &alert.plan.title) } else { alert.plan.title.clone() }
}

fn message(server: &str, alert: &Alert, closure: Option<&Closure>) -> String {
    let sender = format!("alerts@{server}");
    let references = closure.map(|_| format!("{sender},{},{}", alert.id, time(alert.raised_at)));
    let header = elements(&[
        ("identifier", &identifier(alert, closure)),
        ("sender", &sender),
        ("sent", &time(closure.map_or(alert.raised_at, |closure| closure.at))),
        ("status", if alert.drill { "Exercise" } else { "Actual" }),
        ("msgType", if closure.is_some() { "Cancel" } else { "Alert" }),
        ("scope", "Restricted"),
        ("restriction", "Not for publication without the consent of the sender"),
        ("note", closure.map_or("", |closure| &closure.note)),
        ("references", &references.unwrap_or_default()),
    ]);
    let (urgency, severity) = match alert.plan.severity {
        Severity::Information => ("Unknown", "Minor"),
        Severity::Urgent => ("Expected", "Moderate"),
        Severity::Critical => ("Immediate", "Severe"),
    };
    let info = elements(&[
        ("language", SourceTexts::of(alert.plan.language).language_tag),
        ("category", "Other"),
        ("event", &alert.plan.title),
        ("urgency", if closure.is_some() { "Past" } else { urgency }),
        ("severity", severity),
        ("certainty", "Unknown"),
        ("expires", &time(alert.expires_at())),
        ("senderName", server),
        ("headline", &headline(alert)),
        ("instruction", if closure.is_some() { "" } else { &alert.plan.text }),
    ]);
    format!(
        "<alert xmlns=\"urn:oasis:names:tc:emergency:cap:1.2\">\n{header}<info>\n{info}</info>\n</alert>\n"
    )
}

/// Returns an alert as a CAP file, or the file that cancels it.
///
/// # Errors
/// If the person cannot see the alert, or it has no cancellation.
pub async fn export(principal: &Principal, id: String, cancel: bool) -> Result<String, Refusal> {
    let alert = principal.read(move |reader, context| context.access.visible_alert(reader, &id)).await?;
    let closure = cancel
        .then(|| cancellation(&alert).ok_or_else(|| conflict("the alert was neither ended nor withdrawn")));
    Ok(format!(
        "{DECLARATION}{}",
        message(principal.engine.server_name().as_str(), &alert, closure.transpose()?)
    ))
}

/// Returns a feed with the open alerts, and the cancellations of recent ones.
///
/// # Errors
/// If the person is neither officer nor auditor.
pub async fn atom_feed(principal: &Principal) -> Result<String, Refusal> {
    let read = principal.read(|reader, context| {
        require(context.access.can_see_all_alerts(), needs::OFFICER_OR_AUDITOR)?;
        let mut alerts = reader.alerts(false, Position::END, FEED_ALERTS_MAX)?;
        alerts.retain(|alert| cancellation(alert).is_some());
        alerts.extend(reader.alerts(true, Position::END, FEED_ALERTS_MAX)?);
        Ok(alerts)
    });
    let (mut alerts, server) = (read.await?, principal.engine.server_name().as_str());
    // Two servers that read each other must not pass a warning back and forth, and requests for help name people.
    let service = format!("@{SERVICE_LOCALPART}:{server}");
    alerts.retain(|alert| !alert.sender.starts_with(CAP_PREFIX) && alert.sender != service);
    let updated = |alert: &Alert| cancellation(alert).map_or(alert.raised_at, |closure| closure.at);
    alerts.sort_by_key(|alert| std::cmp::Reverse(updated(alert)));
    let base = format!("https://{server}/_alphorn/v1/alerts/cap/feed");
    let header =
        elements(&[("id", &base), ("title", server), ("updated", &time(alerts.first().map_or(0, updated)))]);
    let author = elements(&[("name", server)]);
    let mut feed = format!(
        "{DECLARATION}<feed xmlns=\"http://www.w3.org/2005/Atom\">\n{header}<author>{author}</author>\n"
    );
    for alert in &alerts {
        let id = format!("{base}#{}", identifier(alert, cancellation(alert)));
        let header =
            elements(&[("id", &id), ("title", &headline(alert)), ("updated", &time(updated(alert)))]);
        let content = message(server, alert, cancellation(alert));
        feed.extend([
            "<entry>\n",
            &header,
            "<content type=\"text/xml\">\n",
            &content,
            "</content>\n</entry>\n",
        ]);
    }
    Ok(feed + "</feed>\n")
}
