//! The section `[alerts]`.

pub(crate) mod check;
pub(crate) mod voice;

use std::path::PathBuf;

use alphorn_alert_channels::sms::{format::BodyFormat, presets::SmsPreset};
use alphorn_config::{Check, Config, Secret, Section};
use alphorn_mail::config::{Email, check_email};
use alphorn_model::alert::Language;
use alphorn_model::phone;
use check::check_alerts;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use voice::Voice;

/// Alerts: see docs/alerts/index.md.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AlertsConfig {
    /// The language of texts that belong to no alert, such as the name of the alert chat.
    pub language: Language,
    /// Most e-mails for alerts within 24 hours. The second half is reserved for critical alerts.
    pub(crate) max_emails_per_day: u32,
    /// Most text messages within 24 hours. The second half is reserved for critical alerts.
    pub(crate) max_sms_per_day: u32,
    /// Text messages are sent only to numbers that start with one of these, for example `["+417", "+491"]`. Required with
    /// a gateway, because people enter their own numbers.
    pub sms_prefixes: Vec<String>,
    /// The country of phone numbers in national format, for example `41`. By default, it is that of `sms_prefixes`, if they
    /// have only one, or else that of the first prefix of the SMS gateway that was last saved on the page "Channels".
    pub country_code: Option<u16>,
    /// A number that receives a test message from each gateway that was not used for an hour.
    pub(crate) sms_test_number: Option<String>,
    /// PEM file with additional certificate authorities that are trusted for the SMS gateways of this file.
    pub(crate) sms_ca_file: Option<PathBuf>,
    /// Hosts with private addresses to which outgoing webhooks can be sent, for example `["tickets.example.org"]`.
    pub(crate) webhook_internal_hosts: Vec<String>,
    /// PEM file with additional certificate authorities that are trusted for outgoing webhooks.
    pub(crate) webhook_ca_file: Option<PathBuf>,
    /// Whether administrators can enter a mail server, an SMS gateway and a phone system, and open the port for e-mail, in the
    /// web client or through the API. Existing connections stay, and can be removed.
    pub(crate) allow_device_setup: bool,
    /// SMS gateways with an HTTP API, in the order of preference. Without any, administrators can enter one on the page "Channels".
    pub(crate) sms_gateways: Vec<SmsGateway>,
    /// A second mail server, which sends alerts if that of `[email]` fails.
    pub(crate) fallback_email: Email,
    /// Phone calls: see docs/alerts/connect-a-phone-system.md.
    pub(crate) voice: Voice,
}

impl AlertsConfig {
    /// The sections that describe a mail server, with their names.
    pub(crate) fn mail_servers<'a>(&'a self, config: &'a Config) -> [(&'static str, &'a Email); 2] {
        [(Email::NAME, config.section()), ("alerts.fallback_email", &self.fallback_email)]
    }

    /// The country of phone numbers in national format.
    pub fn country_code(&self) -> Option<u16> {
        self.country_code.or_else(|| only_country(self.sms_prefixes.iter().chain(&self.voice.prefixes)))
    }
}

/// Returns the country code of the beginnings of numbers, if all have the same.
fn only_country<'a>(prefixes: impl Iterator<Item = &'a String>) -> Option<u16> {
    let mut codes = prefixes.map(|prefix| phone::country_code_of(prefix));
    let first = codes.next()?;
    first.filter(|_| codes.all(|code| code == first))
}

impl Default for AlertsConfig {
    fn default() -> Self {
        Self {
            language: Language::default(),
            max_emails_per_day: 200_000,
            max_sms_per_day: 20_000,
            sms_prefixes: Vec::new(),
            country_code: None,
            sms_test_number: None,
            sms_ca_file: None,
            webhook_internal_hosts: Vec::new(),
            webhook_ca_file: None,
            allow_device_setup: true,
            sms_gateways: Vec::new(),
            fallback_email: Email::default(),
            voice: Voice::default(),
        }
    }
}

/// An SMS gateway.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SmsGateway {
    /// The name that officers see.
    pub(crate) name: String,
    /// The kind of gateway. It replaces `format`, `body` and the fields of reports: see docs/reference/channels.md.
    #[serde(default)]
    pub(crate) preset: Option<SmsPreset>,
    /// With a preset: the user name, Twilio's account SID, or Vonage's API key.
    #[serde(default)]
    pub(crate) user: String,
    /// With a preset: the password, secret or token.
    #[serde(default)]
    pub(crate) password: Secret,
    /// With a preset: the number or name that recipients see.
    #[serde(default)]
    pub(crate) sender: String,
    /// Most messages within a minute. By default, there is no limit.
    #[serde(default)]
    pub(crate) max_per_minute: Option<u32>,
    /// The URL to which each message is sent. It can contain the same placeholders as `body`. With a preset, it is the address of
    /// the gateway without a path, and only needed for your own.
    #[serde(default)]
    pub(crate) url: Secret,
    /// Further headers, for example `["Authorization: Bearer ..."]`.
    #[serde(default)]
    pub(crate) headers: Vec<Secret>,
    /// The format of the body, which determines how values are escaped.
    #[serde(default)]
    pub(crate) format: BodyFormat,
    /// The body, with the placeholders `{to}` (`+41795550102`), `{digits}` (the same without `+`), `{text}` and `{id}`.
    #[serde(default)]
    pub(crate) body: Secret,
    /// A text that the response must contain, for gateways that report errors with status 200.
    #[serde(default)]
    pub(crate) success_text: String,
    /// A random text of at least 20 characters, with which the gateway reports replies and delivery receipts.
    #[serde(default)]
    pub(crate) callback_token: Option<Secret>,
    /// Where the gateway reports the sender and the text of a reply: two names of parameters, or JSON pointers.
    #[serde(default)]
    pub(crate) reply_fields: Vec<String>,
    /// Where the gateway reports the `{id}` and the status of a message: two names of parameters, or JSON pointers.
    #[serde(default)]
    pub(crate) receipt_fields: Vec<String>,
    /// The status which means that the phone has received the message, for example `delivered`.
    #[serde(default)]
    pub(crate) delivered_status: String,
}

/// Splits a header into name and value. `None` if it is invalid.
pub(crate) fn parse_header(header: &Secret) -> Option<(String, String)> {
    let (name, value) = header.reveal().split_once(':')?;
    let is_valid = http::HeaderName::try_from(name).is_ok() && http::HeaderValue::try_from(value).is_ok();
    is_valid.then(|| (name.to_owned(), value.trim().to_owned()))
}

impl Section for AlertsConfig {
    const NAME: &'static str = "alerts";

    fn check(check: &mut Check<'_>, config: &Config) {
        check_email(check, config, "alerts.fallback_email", &config.section::<Self>().fallback_email);
        check_alerts(check, config);
        voice::check_voice(check, config);
    }
}
