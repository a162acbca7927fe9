//! The page behind an answer link. It needs no account, no script and no second request, so it works on any phone.
//!
//! Scanners of mail systems open links and even submit forms. So opening the page proves nothing, and an answer needs two
//! digits that a person types.

use alphorn_alert_tables::{Alert, Recipient, prelude::*};
use alphorn_engine::budget::{Caller, Subject};
use alphorn_http::{App, Path, RawBody};
use alphorn_model::{
    ErrorCode, Refusal, TimestampMs,
    alert::{Answer, AnswerWay, Severity},
    text::escape_markup,
};
use axum::{
    Extension,
    extract::State,
    response::{Html, IntoResponse as _, Response},
};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use http::{StatusCode, header};
use sha2::{Digest as _, Sha256};

use crate::queries::Queries as _;
use crate::{
    access::unknown_alert,
    answers,
    message::{answer_text, closure_lines, headline, severity_label},
    people::is_active,
    service::Alerts,
    texts::Texts,
};
use crate::{
    check_ins::record_location,
    message::{current_text, help_status},
    people::Person,
    plan::NOTE_CHARS_MAX,
    texts::{DeliveryTexts, HelpTexts},
};

const STYLE: &str = include_str!("link_page.css");

/// How long after the end of an alert its links still say that it has ended.
const GRACE_MS: TimestampMs = 24 * 3_600_000;

/// What the page of one link shows.
struct View {
    alert: Alert,
    recipient: Recipient,
    /// Several people can share a phone or a mailbox.
    name: String,
    /// The text with its updates.
    text: String,
    /// How a call for help stands.
    help: Option<String>,
}

pub(crate) async fn show(Extension(alerts): Extension<Alerts>, Path(token): Path<String>) -> Response {
    respond(&alerts, &token, StatusCode::OK).await
}

pub(crate) async fn submit(
    State(app): State<App>,
    Extension(alerts): Extension<Alerts>,
    Path(token): Path<String>,
    RawBody(body): RawBody,
) -> Response {
    let result = answer(&app, &alerts, &token, &body).await;
    respond(&alerts, &token, result.map_or_else(|refusal| status_of(&refusal), |()| StatusCode::OK)).await
}

async fn answer(app: &App, alerts: &Alerts, token: &str, form: &[u8]) -> Result<(), Refusal> {
    let View { alert, recipient, .. } = find(alerts, token).await?;
    // The link has its own limit: its holder must not be able to keep the person from answering in other ways.
    let subject = Subject::User(format!("{} {}", alert.id, recipient.user));
    let charge = || app.limits().check("alert answer", subject).map_err(|error| error.0);
    if let Some((_, text)) = form_urlencoded::parse(form).find(|(key, _)| key == "location") {
        charge()?;
        return record_location(alerts, alert.id, recipient.user, &text).await;
    }

    let field =
        |name: &str| form_urlencoded::parse(form).find(|(key, _)| key == name)?.1.trim().parse::<u8>().ok();
    let choice = field("choice").filter(|_| field("digits") == Some(digits(token)));
    let choice = choice.ok_or_else(|| Refusal::invalid_param("wrong digits"))?;
    charge()?;
    let answer = Answer { choice, way: AnswerWay::Link, at: alerts.engine.now_ms(), by: None };
    answers::record(&alerts.engine, &alert.id, &recipient.user, answer, Vec::new()).await
}

async fn find(alerts: &Alerts, token: &str) -> Result<View, Refusal> {
    let (id, handle) = alerts.settings.link_key.verify(token).ok_or_else(unknown_alert)?;
    // A genuine link does not share the budgets of unauthenticated clients, which strangers can use up.
    Caller::identify(&format!("link {id} {handle}"));
    let (id, handle, now) = (id.to_owned(), handle.to_owned(), alerts.engine.now_ms());
    let read = alerts.engine.read(move |reader| {
        let found = reader.alert(&id)?.zip(reader.recipient_by_handle(&id, &handle)?);
        // The link is genuine, so another node has sent it, and this one has not applied the record yet.
        let (alert, recipient) = found.ok_or_else(Refusal::node_behind)?;
        let end = alert.closure.as_ref().map_or(alert.expires_at(), |closure| closure.at);
        if now > end.saturating_add(GRACE_MS)
            || !(recipient.is_alerted_here || is_active(reader, &recipient.user)?)
        {
            return Err(unknown_alert().into());
        }

        let alert = reader.translate(alert, &recipient.user)?;
        Ok(View {
            name: Person::of_recipient(reader, &recipient)?.name,
            text: current_text(reader, &alert)?,
            help: help_status(reader, &alert, &recipient)?,
            alert,
            recipient,
        })
    });
    read.await
}

/// The number that has to be typed. It is not a secret.
fn digits(token: &str) -> u8 {
    10 + Sha256::digest(token).first().map_or(0, |byte| byte % 90)
}

fn status_of(refusal: &Refusal) -> StatusCode {
    StatusCode::from_u16(refusal.status.unwrap_or(refusal.code.status())).unwrap_or(StatusCode::BAD_REQUEST)
}

async fn respond(alerts: &Alerts, token: &str, status: StatusCode) -> Response {
    let view = match find(alerts, token).await {
        Ok(found) => found,
        Err(refusal) => {
            let texts = Texts::of(alerts.settings.language);
            let text = if refusal.code == ErrorCode::NotFound { texts.invalid_link } else { texts.try_again };
            return page(status_of(&refusal), texts, &format!("<h1>{text}</h1>"));
        }
    };
    let alert = &view.alert;
    let texts = Texts::of(alert.plan.language);
    if alert.is_open(alerts.engine.now_ms()) {
        return page(status, texts, &form(&view, digits(token), !status.is_success()));
    }
    let (label, lines) = closure_lines(texts, alert);
    page(
        status,
        texts,
        &format!(
            "<h1>{}</h1><p>{}</p>",
            escape_markup(&headline(alert, label)),
            escape_markup(&lines.join("\n"))
        ),
    )
}

fn form(View { alert, recipient, name, text, help }: &View, digits: u8, has_failed: bool) -> String {
    let (plan, texts) = (&alert.plan, Texts::of(alert.plan.language));
    let class = match plan.severity {
        _ if alert.drill => "drill",
        Severity::Critical => "critical",
        _ => "",
    };
    let title = escape_markup(&headline(alert, severity_label(texts, plan.severity)));
    let mut html = format!(r#"<h1 class="{class}">{title}</h1><p>{}</p>"#, escape_markup(text));
    html += &format!(
        "<p>{}</p>",
        escape_markup(&texts.labelled(DeliveryTexts::of(plan.language).addressee, name))
    );
    if has_failed {
        html += &format!(r#"<p role="alert">{}</p>"#, texts.not_recorded);
    } else if let Some(answer) = answer_text(alert, recipient) {
        html += &format!(
            r#"<p role="status">✓ {}</p>"#,
            escape_markup(&texts.labelled(texts.your_answer, answer))
        );
    } else if alert.filled {
        html += &format!(r#"<p role="status">{}</p>"#, texts.filled_text);
    }
    if let Some(status) = help {
        let HelpTexts { ask_where, send_location, passed_on, .. } = HelpTexts::of(plan.language);
        let known =
            recipient.remark.iter().map(|text| format!("<p>✓ {}\n{passed_on}</p>", escape_markup(text)));
        let input = format!(r#"<input name="location" maxlength="{NOTE_CHARS_MAX}" required>"#);
        html += &format!("<p>{}</p>{}", escape_markup(status), String::from_iter(known));
        html += &format!(
            r#"<form method="post"><label>{ask_where}{input}</label><button>{send_location}</button></form>"#
        );
    }
    html += r#"<form method="post">"#;
    for (number, answer) in (1..).zip(&plan.answers) {
        let input = format!(r#"<input type="radio" name="choice" value="{number}" required>"#);
        html += &format!(r#"<label class="answer">{input} {}</label>"#, escape_markup(answer));
    }
    let prompt = texts.labelled(texts.type_digits, &format!("<b>{digits}</b>"));
    let input = r#"<input name="digits" inputmode="numeric" maxlength="2" autocomplete="off" required>"#;
    html + &format!("<label>{prompt}{input}</label><button>{}</button></form>", texts.send_answer)
}

fn page(status: StatusCode, texts: &Texts, body: &str) -> Response {
    let policy = format!(
        "default-src 'none'; style-src 'sha256-{}'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'",
        STANDARD.encode(Sha256::digest(STYLE))
    );
    let html = format!(
        "<!doctype html><html lang=\"{}\"><meta charset=\"utf-8\"><meta name=\"robots\" content=\"noindex\">\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\
         <title>{}</title><style>{STYLE}</style><main>{body}</main></html>",
        texts.code, texts.service
    );
    let headers =
        [(header::CONTENT_SECURITY_POLICY, policy.as_str()), (header::REFERRER_POLICY, "no-referrer")];
    (status, headers, Html(html)).into_response()
}
