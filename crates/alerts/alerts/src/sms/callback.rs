//! Replies to text messages and delivery receipts, which gateways report with a request to this server.

use std::sync::atomic::Ordering;

use alphorn_alert_channels::sms::report::SmsReport;
use alphorn_alert_tables::Alert;
use alphorn_engine::budget::{Caller, Subject};
use alphorn_http::{App, RawBody, Result, bearer_token};
use alphorn_model::{DAY_MS, ErrorCode, Refusal, phone};
use axum::{
    Extension,
    extract::{FromRequest as _, Request, State},
    response::{IntoResponse as _, Response},
};
use http::header;

use crate::{
    health::warn_officers,
    link::token_hash,
    service::{Alerts, Settings},
    sms::replies,
    texts::{DeliveryTexts, PhoneTexts, Texts},
};

const BODY_BYTES_MAX: usize = 16 << 10;

/// Returns true if people can reply to a text message. Any gateway may send it, so all of them have to report replies.
pub(crate) fn takes_replies(settings: &Settings) -> bool {
    let callbacks = settings.sms_callbacks();
    let reporting = callbacks.iter().filter(|callback| callback.reply.is_some() && !callback.is_one_way);
    reporting.count() >= settings.sms.current().count()
}

/// The line of a text message that offers a reply.
pub(crate) fn reply_prompt(settings: &Settings, alert: &Alert, user: &str) -> String {
    let (code, language) = (settings.link_key.reply_code(&alert.id, user), alert.plan.language);
    let answers: Vec<_> =
        (1..).zip(&alert.plan.answers).map(|(digit, answer)| format!("{code}{digit} = {answer}")).collect();
    Texts::of(language).labelled(PhoneTexts::of(language).or_reply, &answers.join(", "))
}

/// Reports that mean nothing succeed, too, so that the gateway does not repeat them. The response has no text, because some
/// gateways send it to the phone.
pub(crate) async fn receive(
    State(app): State<App>,
    Extension(alerts): Extension<Alerts>,
    request: Request,
) -> Result<Response> {
    let ((parts, body), settings) = (request.into_parts(), &alerts.settings);
    let hash = bearer_token(&parts).map(|token| token_hash(&token));
    let callbacks = settings.sms_callbacks();
    let callback = callbacks.iter().find(|callback| Some(token_hash(&callback.token)) == hash);
    let Some(callback) = callback else {
        if !callbacks.is_empty() {
            Box::pin(warn_of_refusal(&alerts)).await;
        }
        return Err(Refusal::new(ErrorCode::UnknownToken, "unknown token").into());
    };
    Caller::identify("SMS gateways");
    let query = parts.uri.query().unwrap_or_default().to_owned();
    let RawBody(body) = RawBody::from_request(Request::from_parts(parts, body), &app).await?;
    if body.len() > BODY_BYTES_MAX {
        return Err(Refusal::new(ErrorCode::TooLarge, "request too large").into());
    }
    match callback.parse(&query, &body) {
        Some(SmsReport::Receipt(receipt)) => {
            crate::sms::receipts::record(&alerts, callback.provider.clone(), receipt).await?;
        }
        Some(SmsReport::Reply(reply)) => {
            // Many gateways omit the plus sign.
            let parse = |text: &str| phone::parse(text, settings.country_code()).ok();
            let from =
                parse(&reply.from).or_else(|| parse(&format!("+{}", reply.from.trim()))).unwrap_or_default();
            app.limits().check("alert reply", Subject::User(from.clone()))?;
            Box::pin(replies::receive(&alerts, from, reply)).await?;
        }
        None => {}
    }
    Ok(if callback.expects_xml() {
        ([(header::CONTENT_TYPE, "text/xml")], "<Response/>").into_response()
    } else {
        "".into_response()
    })
}

/// Strangers can cause this, so officers are warned at most once a day.
async fn warn_of_refusal(alerts: &Alerts) {
    let day = alerts.engine.now_ms() / DAY_MS;
    if alerts.callback_refused_on.swap(day, Ordering::Relaxed) == day {
        return;
    }
    tracing::warn!("refused a report of an SMS gateway: its `callback_token` is missing or wrong");
    let text = DeliveryTexts::of(alerts.settings.language).callback_refused;
    if let Err(error) = warn_officers(alerts, &format!("callback {day}"), text).await {
        tracing::warn!(%error, "could not warn the officers of a refused report");
    }
}
