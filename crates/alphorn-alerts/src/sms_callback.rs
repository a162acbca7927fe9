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
use serde_json::Value;

use crate::{
    answers,
    link::{ID_CHARS, token_hash},
    people::{address, parse_phone_number},
    service::{Alerts, Settings},
    texts::{PhoneTexts, Texts},
};

pub(crate) const PATH: &str = "/_alphorn/v1/alerts/channels/sms/callback";

const BODY_BYTES_MAX: usize = 16 << 10;

/// Most recipients whose codes are compared with a reply. One of 256 recipients of open alerts is a candidate.
const CANDIDATES_MAX: usize = 2_000;

/// How a gateway reports. A field is a JSON pointer, or the name of a parameter of the query or of a form.
pub struct SmsCallback {
    /// Authenticates the gateway.
    pub token: String,
    /// The fields with the sender and the text of a reply.
    pub reply: Option<[String; 2]>,
    /// The fields with the id and the status of a message, and the status which means that the phone has it.
    pub receipt: Option<[String; 3]>,
}

/// What a gateway reports.
#[derive(Debug)]
pub enum SmsReport {
    /// Somebody sent the number of an answer.
    Reply {
        /// The sender, in international format.
        from: String,
        /// The reply code, followed by the digit of the answer.
        number: u32,
    },
    /// The message with this id has reached the phone.
    Receipt(String),
}

impl SmsCallback {
    /// Returns what a request reports, if that matters.
    #[must_use]
    pub fn parse(&self, query: &str, body: &[u8], country_code: Option<u16>) -> Option<SmsReport> {
        let json: Option<Value> = alphorn_model::json::parse(body).ok();
        let field = |name: &str| {
            if name.starts_with('/') {
                let value = json.as_ref()?.pointer(name)?;
                return Some(value.as_str().map_or_else(|| value.to_string(), str::to_owned));
            }
            // A text within JSON must not pass for a parameter.
            let form = form_urlencoded::parse(if json.is_some() { &[] } else { body });
            Some(
                form_urlencoded::parse(query.as_bytes())
                    .chain(form)
                    .find(|(key, _)| key == name)?
                    .1
                    .into_owned(),
            )
        };
        if let Some([id, status, delivered]) = &self.receipt
            && field(status).as_ref() == Some(delivered)
            && let Some(id) = field(id)
        {
            return Some(SmsReport::Receipt(id));
        }
        let [from, text] = self.reply.as_ref()?;
        let (from, text) = (field(from)?, field(text)?.replace(char::is_whitespace, ""));
        let from = parse_phone_number(&from, country_code)
            .or_else(|| parse_phone_number(&format!("+{from}"), None))?;
        Some(SmsReport::Reply { from, number: text.trim_end_matches(['.', '!']).parse().ok()? })
    }
}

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
    match callback.parse(&query, &body, settings.country_code) {
        Some(SmsReport::Receipt(id)) => record_receipt(&alerts, id).await?,
        Some(SmsReport::Reply { from, number }) => {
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
