//! The requests, responses and reports of common SMS gateways.

use std::time::Duration;

use base64::{Engine as _, engine::general_purpose::STANDARD};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::sms::format::is_gsm;
use crate::{
    provider::ProviderError,
    sms::{
        format::BodyFormat,
        report::{CALLBACK_PATH, ReceiptFields, SmsCallback},
    },
};

/// A kind of gateway.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum SmsPreset {
    /// Kannel's smsbox.
    Kannel,
    /// Twilio's Programmable Messaging.
    Twilio,
    /// Vonage's SMS API.
    Vonage,
    /// A modem box of SMSEagle, with its API v2.
    SmsEagle,
}

/// An account at a gateway.
pub struct SmsAccount<'a> {
    /// The address of the gateway, without a path.
    pub origin: &'a str,
    /// The user name, account id or API key.
    pub user: &'a str,
    /// The password or secret.
    pub password: &'a str,
    /// The number or name that recipients see.
    pub sender: &'a str,
    /// The URL of this server, and the token with which the gateway reports.
    pub callback: Option<(&'a str, &'a str)>,
}

/// How a message is handed to a gateway.
pub struct SmsRequest {
    /// The pattern of the URL.
    pub url: String,
    /// Further headers.
    pub headers: Vec<(String, String)>,
    /// The format of the body.
    pub format: BodyFormat,
    /// The pattern of the body.
    pub body: String,
}

fn escape(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect()
}

fn is_messaging_service(sender: &str) -> bool {
    sender.starts_with("MG") && sender.len() == 34
}

impl SmsPreset {
    /// The usual time for one part in the gateway's own queue. Kannel orders its queue by priority, and Vonage refuses what is too fast.
    pub fn part_time(self, sender: &str) -> Duration {
        Duration::from_millis(match self {
            Self::Twilio if sender.starts_with("+1") => 1_000,
            Self::Twilio => 100,
            Self::SmsEagle => 2_000,
            Self::Kannel | Self::Vonage => 0,
        })
    }

    /// The address of a gateway that is the same for everybody.
    #[must_use]
    pub const fn origin(self) -> Option<&'static str> {
        match self {
            Self::Twilio => Some("https://api.twilio.com"),
            Self::Vonage => Some("https://rest.nexmo.com"),
            Self::Kannel | Self::SmsEagle => None,
        }
    }

    /// Returns the request for an account.
    #[must_use]
    pub fn request(self, account: &SmsAccount<'_>) -> SmsRequest {
        let origin = account.origin.trim_end_matches('/');
        let [user, password, sender] = [account.user, account.password, account.sender].map(escape);
        let receipts = |parameter: &str, more: &str| {
            let url =
                |(base, token)| escape(&format!("{base}{CALLBACK_PATH}?access_token={token}{more}&id="));
            account
                .callback
                .map(|callback| format!("&{parameter}={}{{id}}", url(callback)))
                .unwrap_or_default()
        };
        let (path, header, format, body) = match self {
            Self::Kannel => {
                // The mask asks for "delivered", "not delivered" and "refused by the SMSC".
                let query =
                    format!("username={user}&password={password}&from={sender}&to={{to}}&text={{text}}");
                let urgency = "priority={urgent}&validity={valid_minutes}";
                let reports = receipts("dlr-mask=19&dlr-url", "&status=%d");
                let path =
                    format!("/cgi-bin/sendsms?{query}&{urgency}&charset=UTF-8&coding={{encoding}}{reports}");
                (path, None, BodyFormat::Query, String::new())
            }
            Self::Twilio => {
                let credentials =
                    format!("Basic {}", STANDARD.encode(format!("{}:{}", account.user, account.password)));
                let from = if is_messaging_service(&sender) { "MessagingServiceSid" } else { "From" };
                let body = format!(
                    "To={{to}}&{from}={sender}&Body={{text}}&ValidityPeriod={{valid_seconds}}{}",
                    receipts("StatusCallback", "")
                );
                (
                    format!("/2010-04-01/Accounts/{user}/Messages.json"),
                    Some(("Authorization", credentials)),
                    BodyFormat::Form,
                    body,
                )
            }
            Self::Vonage => {
                let from = sender.trim_start_matches("%2B");
                // Each part has a receipt of its own, which repeats the reference.
                let message =
                    "to={digits}&text={text}&ttl={valid_seconds}000&type={encoding}&client-ref={id}-{parts}";
                (
                    "/sms/json".to_owned(),
                    None,
                    BodyFormat::Form,
                    format!("api_key={user}&api_secret={password}&from={from}&{message}"),
                )
            }
            Self::SmsEagle => {
                let body = r#"{"to":["{to}"],"text":"{text}","encoding":"{encoding}"}"#.to_owned();
                (
                    "/api/v2/messages/sms".to_owned(),
                    Some(("access-token", account.password.to_owned())),
                    BodyFormat::Json,
                    body,
                )
            }
        };
        let headers = header.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
        SmsRequest { url: format!("{origin}{path}"), headers, format, body }
    }

    /// Returns how the gateway reports.
    #[must_use]
    pub fn callback(self, provider: String, token: String, sender: &str) -> SmsCallback {
        let (reply, receipt) = match self {
            Self::Kannel => (["from", "text"], Some(["id", "status", "1"])),
            Self::Twilio => (["From", "Body"], Some(["id", "MessageStatus", "delivered"])),
            Self::Vonage => (["msisdn", "text"], Some(["client-ref", "status", "delivered"])),
            Self::SmsEagle => (["sender", "text"], None),
        };
        let failures: &[_] = if self == Self::Kannel { &["2", "16"] } else { &[] };
        let receipt = receipt.map(|fields| {
            let [id, status, delivered] = fields.map(str::to_owned);
            ReceiptFields { id, status, delivered, failures }
        });
        // A modem always sends with its own number.
        let is_one_way =
            self != Self::SmsEagle && sender.contains(char::is_alphabetic) && !is_messaging_service(sender);
        SmsCallback { provider, is_one_way, token, reply: Some(reply.map(str::to_owned)), receipt }
    }

    /// The gateway's name for the encoding that a text needs.
    pub(crate) fn encoding_of(self, text: &str) -> &'static str {
        let [gsm, unicode] = match self {
            Self::Kannel => ["0", "2"],
            Self::Vonage => ["text", "unicode"],
            Self::Twilio | Self::SmsEagle => ["standard", "unicode"],
        };
        if is_gsm(text) { gsm } else { unicode }
    }

    /// Returns what a response means, unless its status says so. Errors quote only codes, because texts can contain secrets.
    pub fn judge(self, status: u16, body: &[u8]) -> Option<Result<(), ProviderError>> {
        let json: Value = alphorn_model::json::parse(body).unwrap_or_default();
        let unknown =
            || ProviderError::Unavailable("the response of the gateway is not understood".to_owned());
        Some(match (self, status) {
            (Self::Kannel, 200..300)
                if body.starts_with(b"0: ") || body.starts_with(b"3: ") || body.starts_with(b"Sent") =>
            {
                Ok(())
            }
            (Self::Kannel, 200..300) => Err(unknown()),
            (Self::Twilio, 400) => {
                let code = json["code"].as_u64()?;
                let error = format!("Twilio's error {code}");
                // These concern the sender.
                let is_about_account = matches!(code, 21_212 | 21_603 | 21_606 | 21_659 | 21_660);
                Err(if is_about_account {
                    ProviderError::Unavailable(error)
                } else {
                    ProviderError::Refused(error)
                })
            }
            (Self::Vonage, 200..300) => {
                let Some(parts) = json["messages"].as_array().filter(|parts| !parts.is_empty()) else {
                    return Some(Err(unknown()));
                };
                let codes = parts.iter().map(|part| {
                    part["status"].as_str().and_then(|code| code.parse().ok()).unwrap_or(u8::MAX)
                });
                let error = |code| format!("Vonage's status {code}");
                match codes.into_iter().find(|code| *code != 0) {
                    None => Ok(()),
                    Some(1) => Err(ProviderError::Deferred(error(1), None)),
                    Some(code @ (3 | 6 | 7 | 29 | 33)) => Err(ProviderError::Refused(error(code))),
                    Some(code) => Err(ProviderError::Unavailable(error(code))),
                }
            }
            (Self::SmsEagle, 200..300) => {
                match json[0]["status"].as_str().map(str::to_ascii_lowercase).as_deref() {
                    Some("queued") => Ok(()),
                    Some("rejected") => {
                        Err(ProviderError::Refused("the gateway has rejected the message".to_owned()))
                    }
                    _ => Err(unknown()),
                }
            }
            _ => return None,
        })
    }
}
