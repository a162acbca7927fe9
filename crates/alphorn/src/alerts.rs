//! The alert service and its providers, as configured.

use std::sync::Arc;
use std::time::Duration;

use alphorn_alerts::voice::{Asterisk, AsteriskSettings, Speech, Voice};
use alphorn_alerts::{
    Alerts, Envelope, LinkKey, Pace, Provider, ProviderError, ReceiptFields, Route, Settings, SmsAccount,
    SmsCallback, SmsGateway, SmsRequest,
};
use alphorn_egress::{Destinations, Egress};
use alphorn_engine::{AlertSender, Engine};
use alphorn_mail::{MailError, Mailer};
use alphorn_model::SystemEntropy;
use anyhow::Context as _;
use axum::{Json, Router, http::StatusCode, routing::post};
use futures_util::future::BoxFuture;
use futures_util::{FutureExt as _, TryFutureExt as _};
use hkdf::Hkdf;
use sha2::Sha256;
use zeroize::Zeroizing;

use crate::config::{self, Config, parse_header};
use crate::identity::SigningKey;
use crate::mail::{self, mailer_of};

/// The path of [`control_routes`].
pub(crate) const CONTROL_PATH: &str = "/_alphorn/local/v1/channels";

/// The timeout of requests to SMS gateways.
const SMS_TIMEOUT: Duration = Duration::from_secs(10);

/// The timeout of requests to Asterisk.
const ASTERISK_TIMEOUT: Duration = Duration::from_secs(10);

/// The timeout of requests to webhooks.
const WEBHOOK_TIMEOUT: Duration = Duration::from_secs(15);

/// Creates the alert service.
pub(crate) fn service(
    config: &Config,
    key: &SigningKey,
    engine: &Engine,
    sender: AlertSender,
) -> anyhow::Result<Alerts> {
    let settings = Settings {
        base_url: config.public_base_url.as_deref().unwrap_or_default().trim_end_matches('/').to_owned(),
        language: config.alerts.language,
        room_version: config.rooms.default_version.as_str().try_into()?,
        link_key: link_key(key)?,
        email: email_route(config)?,
        sms: sms_route(config)?,
        sms_prefixes: config.alerts.sms_prefixes.clone(),
        sms_callbacks: sms_callbacks(config),
        voice: voice(config)?,
        country_code: config.alerts.country_code(),
        webhook_egress: webhook_egress(config)?,
    };
    Ok(Alerts::new(engine.with_journal(), settings, sender)?)
}

/// Derives the key for answer links, from which the other keys of alerts are derived.
pub(crate) fn link_key(key: &SigningKey) -> anyhow::Result<LinkKey> {
    // All nodes share the signing key, so each of them accepts the links of the others.
    let mut secret = Zeroizing::new([0; 64]);
    let derived =
        Hkdf::<Sha256>::new(None, key.seed.as_ref()).expand(b"alphorn alert links", secret.as_mut());
    derived.ok().context("cannot derive the key for answer links")?;
    Ok(LinkKey::new(&secret))
}

/// Planners choose these URLs, so private addresses need the consent of the operator.
fn webhook_egress(Config { alerts, .. }: &Config) -> anyhow::Result<Egress> {
    let authorities = alerts.webhook_ca_file.as_ref().map(std::fs::read).transpose();
    let authorities = authorities.context("cannot read alerts.webhook_ca_file")?;
    let destinations = Destinations::Public { internal_hosts: alerts.webhook_internal_hosts.clone() };
    Ok(Egress::new(destinations, WEBHOOK_TIMEOUT, authorities.as_deref())?)
}

/// Returns the configured mail servers.
pub(crate) fn email_route(config: &Config) -> anyhow::Result<Route> {
    let mut providers: Vec<Arc<dyn Provider>> = Vec::new();
    for (section, email) in config.mail_servers() {
        let Some((mailer, host)) = mailer_of(config, section, email)?.zip(email.server.as_ref()) else {
            continue;
        };
        let is_taken = providers.iter().any(|provider| provider.name() == host);
        let name = if is_taken { format!("{host} (2)") } else { host.clone() };
        providers.push(Arc::new(MailProvider { name, mailer, pace: mail::pace(email) }));
    }
    Ok(Route { providers, messages_per_day_max: config.alerts.max_emails_per_day, test_address: None })
}

/// Returns the configured SMS gateways.
pub(crate) fn sms_route(config: &Config) -> anyhow::Result<Route> {
    let alerts = &config.alerts;
    let authorities = alerts.sms_ca_file.as_ref().map(std::fs::read).transpose();
    let authorities = authorities.context("cannot read alerts.sms_ca_file")?;
    let mut providers: Vec<Arc<dyn Provider>> = Vec::new();
    for gateway in &alerts.sms_gateways {
        let SmsRequest { url, mut headers, format, body } = sms_request(config, gateway);
        headers.extend(gateway.headers.iter().filter_map(parse_header));
        providers.push(Arc::new(SmsGateway {
            name: gateway.name.clone(),
            url,
            headers,
            format,
            body,
            preset: gateway.preset,
            pace: Pace { parallel_max: None, per_minute_max: gateway.max_per_minute },
            success_text: gateway.success_text.clone(),
            // Only the operator chooses these addresses, and gateways are often in the local network.
            egress: Arc::new(Egress::new(Destinations::All, SMS_TIMEOUT, authorities.as_deref())?),
        }));
    }
    Ok(Route {
        providers,
        messages_per_day_max: alerts.max_sms_per_day,
        test_address: alerts.sms_test_number.clone(),
    })
}

fn sms_request(config: &Config, gateway: &config::SmsGateway) -> SmsRequest {
    let (url, body) = (gateway.url.reveal(), gateway.body.reveal().to_owned());
    let Some(preset) = gateway.preset else {
        return SmsRequest { url: url.to_owned(), headers: Vec::new(), format: gateway.format, body };
    };
    let base_url = config.public_base_url.as_deref().unwrap_or_default().trim_end_matches('/');
    preset.request(&SmsAccount {
        origin: preset.origin().filter(|_| url.is_empty()).unwrap_or(url),
        user: &gateway.user,
        password: gateway.password.reveal(),
        sender: &gateway.sender,
        callback: gateway.callback_token.as_ref().map(|token| (base_url, token.reveal())),
    })
}

fn sms_callbacks(config: &Config) -> Vec<SmsCallback> {
    let callbacks = config.alerts.sms_gateways.iter().filter_map(|gateway| {
        let token = gateway.callback_token.as_ref()?.reveal().to_owned();
        if let Some(preset) = gateway.preset {
            return Some(preset.callback(token));
        }
        let receipt = <[String; 2]>::try_from(gateway.receipt_fields.clone()).ok();
        let receipt = receipt.map(|[id, status]| ReceiptFields {
            id,
            status,
            delivered: gateway.delivered_status.clone(),
            failures: &[],
        });
        Some(SmsCallback { token, reply: gateway.reply_fields.clone().try_into().ok(), receipt })
    });
    callbacks.collect()
}

/// The request with which `alphorn doctor` learns the state of the channels.
pub(crate) fn control_routes(alerts: Alerts) -> Router {
    let respond = move || async move {
        alerts.channel_list().await.map(Json).map_err(|_| StatusCode::SERVICE_UNAVAILABLE)
    };
    Router::new().route(CONTROL_PATH, post(respond))
}

/// Returns the configured phone systems.
pub(crate) fn voice(config: &Config) -> anyhow::Result<Voice> {
    let (voice, audio_url) = (&config.alerts.voice, config.audio_url().unwrap_or_default().to_owned());
    let authorities = voice.ca_file.as_ref().map(std::fs::read).transpose();
    let authorities = authorities.context("cannot read alerts.voice.ca_file")?;
    let speech = Arc::new(Speech::new(
        voice.speech_command.clone(),
        audio_url,
        config.alerts.language,
        &SystemEntropy,
    ));
    let mut systems = Vec::new();
    for system in &voice.asterisk {
        systems.push(Asterisk::new(AsteriskSettings {
            name: system.name.clone(),
            url: system.url.trim_end_matches('/').to_owned(),
            credentials: format!("{}:{}", system.user, system.password.reveal()),
            endpoint: system.endpoint.clone(),
            caller_id: system.caller_id.clone(),
            ring_seconds: voice.ring_seconds,
            egress: Egress::new(Destinations::All, ASTERISK_TIMEOUT, authorities.as_deref())?,
            speech: Arc::clone(&speech),
            entropy: Arc::new(SystemEntropy),
        }));
    }
    let providers = systems.iter().map(|system| Arc::new(system.clone()) as Arc<dyn Provider>).collect();
    let route = Route { providers, messages_per_day_max: voice.max_calls_per_day, test_address: None };
    Ok(Voice {
        route,
        systems,
        speech,
        prefixes: voice.prefixes.clone(),
        calls_max: voice.max_concurrent_calls,
    })
}

struct MailProvider {
    name: String,
    mailer: Mailer,
    pace: Pace,
}

impl Provider for MailProvider {
    fn name(&self) -> &str {
        &self.name
    }

    fn send<'a>(&'a self, envelope: &'a Envelope) -> BoxFuture<'a, Result<(), ProviderError>> {
        async move {
            let Envelope { id, to, subject, text } = envelope;
            let result = self.mailer.send(to, None, subject.clone(), text.clone(), Some(id)).await;
            // A refused connection looks like the refusal of one e-mail, but means that the provider fails. A mail server that
            // asks to wait gets no further connection.
            if matches!(result, Err(MailError::Refused(_))) {
                self.mailer.check_connection().await?;
            }
            result
        }
        .map_err(provider_error)
        .boxed()
    }

    fn pace(&self) -> Pace {
        self.pace
    }

    fn check(&self) -> Option<BoxFuture<'_, Result<(), ProviderError>>> {
        Some(self.mailer.check().map_err(provider_error).boxed())
    }
}

fn provider_error(error: MailError) -> ProviderError {
    match error {
        MailError::Refused(reason) => ProviderError::Refused(reason),
        MailError::Deferred(reason) => ProviderError::Deferred(reason, None),
        MailError::Unavailable(reason) if reason.contains("STARTTLS is not supported") => {
            ProviderError::Unavailable(
                "the mail server does not offer STARTTLS: check `encryption` and `port`".to_owned(),
            )
        }
        MailError::Unavailable(reason) | MailError::Settings(reason) => ProviderError::Unavailable(reason),
    }
}
