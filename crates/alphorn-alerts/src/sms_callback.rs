//! Replies to text messages and delivery receipts, which gateways report with a request to this server.

use alphorn_engine::budget::{Caller, Subject};
use alphorn_http::{App, RawBody, Result, bearer_token};
use alphorn_model::{
    ErrorCode, Refusal,
    alert::{Answer, AnswerWay, Channel, Stage},
    fact::{AlertProgressFact, DeliveryKey},
};
use alphorn_store::Alert;
use axum::{
    Extension,
    extract::{FromRequest as _, Request, State},
};

use crate::{
    answers,
    link::{ID_CHARS, token_hash},
    people::{address, parse_phone_number},
    service::{Alerts, Settings},
    sms_report::SmsReport,
    texts::{PhoneTexts, Texts},
};

pub(crate) const PATH: &str = "/_alphorn/v1/alerts/channels/sms/callback";

const BODY_BYTES_MAX: usize = 16 << 10;

/// Most recipients whose codes are compared with a reply. One of 256 recipients of open alerts is a candidate.
const CANDIDATES_MAX: usize = 2_000;

/// The lines of a text message that offer a reply. Any gateway may send it, so all of them have to report replies.
pub(crate) fn reply_prompt(settings: &Settings, alert: &Alert, key: &DeliveryKey) -> String {
    let reporting = settings.sms_callbacks.iter().filter(|callback| callback.reply.is_some()).count();
    if key.channel != Channel::Sms || reporting < settings.sms.providers.len() {
        return String::new();
    }
    let (code, language) = (settings.link_key.reply_code(&alert.id, &key.user), alert.plan.language);
    let answers: Vec<_> =
        (1..).zip(&alert.plan.answers).map(|(digit, answer)| format!("{code}{digit} = {answer}")).collect();
    Texts::of(language).labelled(PhoneTexts::of(language).or_reply, &answers.join(", "))
}

/// Reports that mean nothing succeed, too, so that the gateway does not repeat them. The response is empty, because some
/// gateways send it to the phone.
pub(crate) async fn receive(
    State(app): State<App>,
    Extension(alerts): Extension<Alerts>,
    request: Request,
) -> Result<&'static str> {
    let ((parts, body), settings) = (request.into_parts(), &alerts.settings);
    let hash = bearer_token(&parts).map(|token| token_hash(&token));
    let callback = settings.sms_callbacks.iter().find(|callback| Some(token_hash(&callback.token)) == hash);
    let callback = callback.ok_or_else(|| Refusal::new(ErrorCode::UnknownToken, "unknown token"))?;
    Caller::identify("SMS gateways");
    let query = parts.uri.query().unwrap_or_default().to_owned();
    let RawBody(body) = RawBody::from_request(Request::from_parts(parts, body), &app).await?;
    if body.len() > BODY_BYTES_MAX {
        return Err(Refusal::new(ErrorCode::TooLarge, "request too large").into());
    }
    match callback.parse(&query, &body) {
        Some(SmsReport::Receipt(id)) => record_receipt(&alerts, id).await?,
        Some(SmsReport::Reply { from, number }) => {
            // Many gateways omit the plus sign.
            let parse = |text: &str| parse_phone_number(text, settings.country_code);
            let Some(from) = parse(&from).or_else(|| parse(&format!("+{from}"))) else { return Ok("") };
            app.limits().check("alert reply", Subject::User(from.clone()))?;
            record_reply(&alerts, from, number).await?;
        }
        None => {}
    }
    Ok("")
}

async fn record_receipt(alerts: &Alerts, id: String) -> Result<(), Refusal> {
    let now = alerts.engine.now_ms();
    let read = alerts.engine.read(move |reader| {
        let Some((alert, handle)) = id.get(..ID_CHARS).zip(id.get(ID_CHARS..2 * ID_CHARS)) else {
            return Ok(None);
        };
        let (found, stage) =
            (reader.alert(alert)?.zip(reader.recipient_by_handle(alert, handle)?), Stage::OnDevice);
        let news = found.filter(|(alert, recipient)| alert.is_open(now) && recipient.stage < stage);
        Ok(news.map(|(alert, recipient)| AlertProgressFact::Reached {
            alert: alert.id,
            user: recipient.user,
            stage,
        }))
    });
    alerts.record(read.await?.into_iter().collect()).await
}

async fn record_reply(alerts: &Alerts, from: String, number: u32) -> Result<(), Refusal> {
    let (settings, code) = (alerts.settings.clone(), number / 10);
    let read = alerts.engine.read(move |reader| {
        for (alert, user) in
            reader.open_recipients_by_handle(&format!("{:02x}", code % 256), CANDIDATES_MAX)?
        {
            if settings.link_key.reply_code(&alert, &user) == code
                && address(reader, &settings, &user, Channel::Sms)?.as_ref() == Some(&from)
            {
                return Ok(Some((alert, user)));
            }
        }
        Ok(None)
    });
    let Some((alert, user)) = read.await? else {
        return if alerts.engine.is_behind() { Err(Refusal::node_behind()) } else { Ok(()) };
    };
    let answer =
        Answer { choice: (number % 10) as u8, way: AnswerWay::Sms, at: alerts.engine.now_ms(), by: None };
    match answers::record(&alerts.engine, &alert, &user, answer, Vec::new()).await {
        Err(refusal) if matches!(refusal.code, ErrorCode::BadState | ErrorCode::InvalidParam) => Ok(()),
        result => result,
    }
}
