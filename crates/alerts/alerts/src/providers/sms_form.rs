//! The form with which an administrator enters an SMS gateway.

use std::sync::Arc;

use alphorn_alert_channels::{
    phone_numbers::is_number_prefix,
    provider::Provider,
    sms::{format::BodyFormat, presets::SmsPreset, report::SmsCallback},
};
use alphorn_config::urls::origin;
use alphorn_mail::saved::{Form, authority_of, ensure};
use alphorn_model::{
    Refusal,
    alert::Channel,
    form::{check_line, check_range},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{gateway, slot::ProviderForm};
use crate::config::{self, check::check_gateway};

const PREFIXES_MAX: usize = 100;
const FIELD_CHARS_MAX: usize = 500;

/// An SMS gateway. Its secrets are never returned. Null keeps a stored one, if `preset`, `authority` and the gateway's address stay
/// the same.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub(crate) struct SmsGatewaySettings {
    /// The kind of gateway. Null for one whose request is described here.
    preset: Option<SmsPreset>,
    /// Text messages are sent only to numbers that start with one of these, such as `+417`. The first one names the country of
    /// numbers in national format, unless the configuration does.
    prefixes: Vec<String>,
    /// With a preset: the address of your own gateway. Otherwise a secret: the URL to which each message is sent.
    url: Option<String>,
    /// With a preset: the user name, Twilio's account SID, or Vonage's API key.
    user: String,
    /// With a preset, a secret: the password or token.
    password: Option<String>,
    /// With a preset: the number or name that recipients see.
    sender: String,
    /// A secret: further headers, one on each line.
    headers: Option<String>,
    /// The format of the body.
    format: BodyFormat,
    /// A secret: the body, with the placeholders `{to}`, `{digits}`, `{text}` and `{id}`.
    body: Option<String>,
    /// A text that the response must contain, for gateways that report errors with status 200.
    success_text: String,
    /// A secret: at least 20 random letters and digits, with which the gateway reports. Empty: it does not report.
    callback_token: Option<String>,
    /// Where the gateway reports the sender and the text of a reply.
    reply_fields: Vec<String>,
    /// Where the gateway reports the id and the status of a message.
    receipt_fields: Vec<String>,
    /// The status which means that the phone has received the message.
    delivered_status: String,
    /// Most messages within a minute.
    max_per_minute: Option<u32>,
    /// The certificate of the authority that has signed the gateway's certificate, in PEM format.
    authority: String,
    /// In responses: the beginning of `url`, up to the port.
    origin: String,
    /// In responses: whether it has a `callback_token`.
    has_callback_token: bool,
}

/// What the form results in.
pub(crate) struct GatewayClient {
    provider: Arc<dyn Provider>,
    pub(crate) callback: Option<SmsCallback>,
}

fn text(secret: Option<&String>) -> &str {
    secret.map_or("", String::as_str)
}

impl SmsGatewaySettings {
    /// Returns it as an entry of `alerts.sms_gateways`.
    fn described(&self) -> Result<config::SmsGateway, Refusal> {
        let headers = text(self.headers.as_ref()).lines().map(str::trim).filter(|line| !line.is_empty());
        let entry = json!({
            "name": Self::NAME,
            "preset": self.preset,
            "user": self.user,
            "password": text(self.password.as_ref()),
            "sender": self.sender,
            "max_per_minute": self.max_per_minute,
            "url": text(self.url.as_ref()),
            "headers": headers.collect::<Vec<_>>(),
            "format": self.format,
            "body": text(self.body.as_ref()),
            "success_text": self.success_text,
            "callback_token": self.callback_token,
            "reply_fields": self.reply_fields,
            "receipt_fields": self.receipt_fields,
            "delivered_status": self.delivered_status,
        });
        serde_json::from_value(entry).map_err(|_| Refusal::internal())
    }

    /// Takes the secrets that were left out from the stored form. No other party ever receives them.
    fn keep_secrets(&mut self, stored: &Self) -> Result<(), Refusal> {
        let is_same_address = self.url.as_deref().is_none_or(|url| match self.preset {
            Some(_) => url == text(stored.url.as_ref()),
            None => origin(url).as_ref() == Some(&stored.origin),
        });
        let is_same = is_same_address && self.preset == stored.preset && self.authority == stored.authority;

        if !is_same {
            let is_lost = |new: Option<&String>, old: Option<&String>| new.is_none() && old.is_some();
            ensure(
                self.preset.is_none() || !is_lost(self.password.as_ref(), stored.password.as_ref()),
                "the connection has changed: enter the password again",
            )?;
            return ensure(
                !is_lost(self.callback_token.as_ref(), stored.callback_token.as_ref()),
                "the connection has changed: choose a new `callback_token`, or an empty one",
            );
        }

        for (new, old) in [
            (&mut self.url, &stored.url),
            (&mut self.password, &stored.password),
            (&mut self.headers, &stored.headers),
            (&mut self.body, &stored.body),
            (&mut self.callback_token, &stored.callback_token),
        ] {
            if new.is_none() {
                new.clone_from(old);
            }
        }
        Ok(())
    }

    fn check(&self) -> Result<(), Refusal> {
        check_range("the number of prefixes", self.prefixes.len(), 1..=PREFIXES_MAX)?;
        ensure(
            self.prefixes.iter().all(|prefix| is_number_prefix(prefix)),
            "write the beginnings of the allowed numbers like +417",
        )?;
        ensure(self.max_per_minute != Some(0), "the limit must be greater than 0")?;
        check_line("`user`", &self.user, 0..=FIELD_CHARS_MAX)?;
        check_line("`sender`", &self.sender, 0..=FIELD_CHARS_MAX)?;
        check_line("the password", text(self.password.as_ref()), 0..=FIELD_CHARS_MAX)?;
        ensure(
            self.url.is_none() || !self.origin.is_empty(),
            "write the address like https://sms.example.org, without a user or password before the host",
        )?;

        let mut problems = Vec::new();
        check_gateway(&mut |what, remedy| problems.push(format!("{what}: {remedy}")), &self.described()?);
        ensure(problems.is_empty(), &problems.join("; "))
    }
}

impl Form for SmsGatewaySettings {
    const SETTING: &'static str = "sms_gateway";

    type Client = GatewayClient;

    fn client(&self, base_url: &str) -> Result<GatewayClient, Refusal> {
        let described = self.described()?;
        let provider = gateway::client(&described, base_url, authority_of(&self.authority)?)
            .map_err(|error| Refusal::invalid_param(error.to_string()))?;
        Ok(GatewayClient { provider: Arc::new(provider), callback: gateway::callback(&described) })
    }
}

impl ProviderForm for SmsGatewaySettings {
    const CHANNEL: Channel = Channel::Sms;
    const NAME: &'static str = "Gateway";
    const ACTION: &'static str = "alerts.sms_gateway";

    fn completed(mut self, stored: Option<&Self>) -> Result<Self, Refusal> {
        // Blanks can be part of Kannel's password, but not of a token.
        let token = self.password.as_mut().filter(|_| self.preset != Some(SmsPreset::Kannel));
        let optional = [self.url.as_mut(), self.callback_token.as_mut(), token].into_iter().flatten();
        for pasted in optional.chain([&mut self.user, &mut self.sender, &mut self.authority]) {
            *pasted = String::from(pasted.trim());
        }
        for prefix in &mut self.prefixes {
            prefix.retain(|character| !character.is_whitespace());
        }

        if let Some(stored) = stored {
            self.keep_secrets(stored)?;
        }
        for secret in
            [&mut self.url, &mut self.password, &mut self.headers, &mut self.body, &mut self.callback_token]
        {
            secret.take_if(|secret| secret.is_empty());
        }
        self.origin = self.url.as_deref().and_then(origin).unwrap_or_default();
        self.has_callback_token = self.callback_token.is_some();

        self.check()?;
        Ok(self)
    }

    fn without_secrets(self) -> Self {
        let url = self.preset.and(self.url);
        Self { url, password: None, headers: None, body: None, callback_token: None, ..self }
    }

    fn password(&self) -> Option<&str> {
        self.password.as_deref()
    }

    fn prefixes(&self) -> &[String] {
        &self.prefixes
    }

    fn provider(&self, client: &GatewayClient) -> Arc<dyn Provider> {
        Arc::clone(&client.provider)
    }
}
