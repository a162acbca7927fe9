//! The alert service and its providers, as configured.

use std::sync::Arc;
use std::time::Duration;

use alphorn_alert_channels::mail::{MailProvider, pace};
use alphorn_alert_channels::{
    country::Country,
    phone_numbers::AllowedNumbers,
    provider::{Provider, Route},
    voice::{Asterisk, AsteriskSettings, PhoneSystem, Sip, Speech, Voice},
};
use alphorn_config::Config;
use alphorn_egress::{Destinations, Egress};
use alphorn_emergency_journal::AlertSender;
use alphorn_engine::budget::Rate;
use alphorn_host::control::response;
use alphorn_host::identity::SigningKey;
use alphorn_host::node;
use alphorn_host::node::Node;
use alphorn_http::settings::Settings as LogSettings;
use alphorn_mail::config::Email;
use alphorn_mail::saved::Saved;
use alphorn_mail::start::mailer_of;
use alphorn_meetings::Meetings;
use alphorn_model::SystemEntropy;
use anyhow::Context as _;
use axum::http::StatusCode;
use axum::routing::post;
use axum::{Json, Router, extract::State};
use hkdf::Hkdf;
use sha2::Sha256;
use zeroize::Zeroizing;

use crate::config::AlertsConfig;
use crate::config::voice::audio_url;
use crate::metrics::observe;
use crate::phone_setup;
use crate::provider_setup;
use crate::providers::{gateway, slot::Slot};
use crate::readiness::Readiness;
use crate::rehearsal;
use crate::{Alerts, LinkKey, Settings};
use crate::{copies::Copies, sites::follower::follow_sites};

/// The rate limits of the endpoints.
pub const RATES: [(&str, Rate); 13] = [
    // Critical alerts have a limit of their own, which drills and less serious alerts cannot use up.
    ("alert", Rate { per_second: 1.0 / 60.0, burst: 10.0 }),
    ("critical alert", Rate { per_second: 1.0 / 30.0, burst: 10.0 }),
    ("alert reply", Rate { per_second: 0.02, burst: 20.0 }),
    ("incident", Rate { per_second: 1.0 / 120.0, burst: 5.0 }),
    ("incident report", Rate { per_second: 0.1, burst: 10.0 }),
    ("alert answer", Rate { per_second: 0.5, burst: 50.0 }),
    ("desktop", Rate { per_second: 5.0, burst: 200.0 }),
    ("alert setup", Rate { per_second: 1.0, burst: 60.0 }),
    ("alert speech", Rate { per_second: 0.1, burst: 10.0 }),
    ("alert overview", Rate { per_second: 2.0, burst: 100.0 }),
    ("alert source", Rate { per_second: 5.0, burst: 300.0 }),
    // Each request for a swap notifies a colleague.
    ("rota swap", Rate { per_second: 1.0 / 300.0, burst: 20.0 }),
    ("rota calendar", Rate { per_second: 1.0 / 30.0, burst: 20.0 }),
];

/// The paths of [`control_routes`].
pub(crate) const CONTROL_PATH: &str = "/_alphorn/local/v1/channels";
pub(crate) const READINESS_PATH: &str = "/_alphorn/local/v1/readiness";
pub(crate) const COUNTRY_PATH: &str = "/_alphorn/local/v1/phone_country";
/// The folder in the data directory with the copies of other sites.
const COPIES_FOLDER: &str = "site-copies";
/// The timeout of requests to Asterisk.
const ASTERISK_TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout of requests to webhooks.
const WEBHOOK_TIMEOUT: Duration = Duration::from_secs(15);

/// Creates the alert service, and starts the followers that every node runs.
pub fn start(
    node: &Node,
    key: &SigningKey,
    sender: AlertSender,
    meetings: Meetings,
) -> anyhow::Result<Alerts> {
    let (config, engine) = (&node.config, &node.engine);
    let alerts = config.section::<AlertsConfig>();
    let mail_slot = Slot::new(Saved::follow(node), config.section::<Email>().server.is_some());
    let sms_slot = Slot::new(Saved::follow(node), !alerts.sms_gateways.is_empty());
    let country = Country { configured: alerts.country_code(), settings: LogSettings::follow(engine) };

    let settings = Settings {
        base_url: config.public_base_url.as_deref().unwrap_or_default().trim_end_matches('/').to_owned(),
        language: config.section::<AlertsConfig>().language,
        allows_device_setup: config.section::<AlertsConfig>().allow_device_setup,
        room_version: config.rooms.default_version.as_str().try_into()?,
        link_key: link_key(key)?,
        meetings,
        copies: Copies::open(
            config.data_dir.join(COPIES_FOLDER),
            Zeroizing::new(hex::encode(key.seed.as_slice())),
        ),
        email: mail_slot.added_to(email_route(config)?),
        sms: sms_slot.added_to(sms_route(config)?),
        mail_slot,
        sms_slot,
        sms_prefixes: config.section::<AlertsConfig>().sms_prefixes.clone(),
        sms_callbacks: alerts.sms_gateways.iter().filter_map(gateway::callback).collect(),
        voice: voice(config, &country)?,
        country,
        webhook_egress: webhook_egress(config)?,
    };
    settings.voice.sip.follow(engine);
    let alerts = Alerts::new(engine.with_fallback(), settings, sender)?;
    crate::desktop::start(node, &alerts);
    crate::incoming::start(node, &alerts);
    observe(node, alerts.clone());
    crate::doctor::add_checks(node, &alerts);
    tokio::spawn(node::after_unmute(crate::run_sender(alerts.clone())));
    tokio::spawn(node::after_unmute(follow_sites(alerts.clone())));
    Ok(alerts)
}

/// Starts the followers that need the log, with those of the parts.
pub fn follow(node: &Node, alerts: Alerts, parts: crate::part::Parts) {
    node.start_on_one_node("alerts", move |_| crate::run(alerts.clone(), Arc::clone(&parts)));
}

/// Derives the key for answer links, from which the other keys of alerts are derived.
pub fn link_key(key: &SigningKey) -> anyhow::Result<LinkKey> {
    // All nodes share the signing key, so each of them accepts the links of the others.
    let mut secret = Zeroizing::new([0; 64]);
    let derived =
        Hkdf::<Sha256>::new(None, key.seed.as_ref()).expand(b"alphorn alert links", secret.as_mut());
    derived.ok().context("cannot derive the key for answer links")?;
    Ok(LinkKey::new(&secret))
}

/// Planners choose these URLs, so private addresses need the consent of the operator.
fn webhook_egress(config: &Config) -> anyhow::Result<Egress> {
    let alerts = config.section::<AlertsConfig>();
    let authorities = alerts.webhook_ca_file.as_ref().map(std::fs::read).transpose();
    let authorities = authorities.context("cannot read alerts.webhook_ca_file")?;
    let destinations = Destinations::Public { internal_hosts: alerts.webhook_internal_hosts.clone() };
    Ok(Egress::new(destinations, WEBHOOK_TIMEOUT, authorities.as_deref())?)
}

/// Returns the configured mail servers.
pub fn email_route(config: &Config) -> anyhow::Result<Route> {
    let mut providers: Vec<Arc<dyn Provider>> = Vec::new();
    for (section, email) in config.section::<AlertsConfig>().mail_servers(config) {
        let Some((mailer, host)) = mailer_of(config, section, email)?.zip(email.server.as_ref()) else {
            continue;
        };
        let is_taken = providers.iter().any(|provider| provider.name() == host);
        let name = if is_taken { format!("{host} (2)") } else { host.clone() };
        let mailer = Arc::new(mailer);
        providers.push(Arc::new(MailProvider { host: host.clone(), name, mailer, pace: pace(email) }));
    }
    Ok(Route {
        providers,
        messages_per_day_max: config.section::<AlertsConfig>().max_emails_per_day,
        test_address: None,
    })
}

/// Returns the configured SMS gateways.
pub fn sms_route(config: &Config) -> anyhow::Result<Route> {
    let alerts = config.section::<AlertsConfig>();
    let authorities = alerts.sms_ca_file.as_ref().map(std::fs::read).transpose();
    let authorities = authorities.context("cannot read alerts.sms_ca_file")?;
    let base_url = config.public_base_url.as_deref().unwrap_or_default().trim_end_matches('/');
    let mut providers: Vec<Arc<dyn Provider>> = Vec::new();
    for described in &alerts.sms_gateways {
        providers.push(Arc::new(gateway::client(described, base_url, authorities.as_deref())?));
    }
    Ok(Route {
        providers,
        messages_per_day_max: alerts.max_sms_per_day,
        test_address: alerts.sms_test_number.clone(),
    })
}

/// The requests of `alphorn outage`, and those with which `alphorn doctor` of version 1.0 learns whether alerts would arrive.
pub fn control_routes(alerts: Alerts) -> Router {
    let service = alerts.clone();
    let rehearsals = Router::new()
        .route(rehearsal::cli::CONTROL_PATH, post(rehearsal::cli::respond))
        .route(
            phone_setup::CONTROL_PATH,
            post(async |State(alerts): State<Alerts>, Json(to): Json<String>| {
                response(alerts.test_call(&to).await)
            }),
        )
        .route(
            provider_setup::CONTROL_PATH,
            post(async |State(alerts): State<Alerts>, Json(to): Json<String>| {
                response(alerts.test_saved_provider(&to).await)
            }),
        )
        .route(COUNTRY_PATH, post(async |State(alerts): State<Alerts>| Json(alerts.settings.country_code())))
        .with_state(alerts.clone());
    let readiness = move || async move {
        let engine = service.engine.clone();
        response(engine.read(move |reader| Readiness::read(reader, &service)).await)
    };
    let respond = move || async move {
        alerts.channel_list().await.map(Json).map_err(|_| StatusCode::SERVICE_UNAVAILABLE)
    };
    rehearsals.route(CONTROL_PATH, post(respond)).route(READINESS_PATH, post(readiness))
}

/// Returns the configured phone systems.
pub(crate) fn voice(config: &Config, country: &Country) -> anyhow::Result<Voice> {
    let (voice, audio_url) =
        (&config.section::<AlertsConfig>().voice, audio_url(config).unwrap_or_default().to_owned());
    let authorities = voice.ca_file.as_ref().map(std::fs::read).transpose();
    let authorities = authorities.context("cannot read alerts.voice.ca_file")?;
    let speech = Arc::new(Speech::new(
        voice.speech_command.clone(),
        audio_url,
        config.section::<AlertsConfig>().language,
        &SystemEntropy,
    ));
    let (mut systems, numbers) =
        (Vec::new(), Arc::new(AllowedNumbers::new(&voice.prefixes, &voice.extensions)));
    for system in &voice.asterisk {
        let asterisk = Asterisk::new(AsteriskSettings {
            name: system.name.clone(),
            url: system.url.trim_end_matches('/').to_owned(),
            credentials: format!("{}:{}", system.user, system.password.reveal()),
            endpoint: system.endpoint.clone(),
            caller_id: system.caller_id.clone(),
            ring_seconds: voice.ring_seconds,
            country: country.clone(),
            egress: Egress::new(Destinations::All, ASTERISK_TIMEOUT, authorities.as_deref())?,
            speech: Arc::clone(&speech),
            entropy: Arc::new(SystemEntropy),
        });
        systems.push(PhoneSystem::Asterisk(asterisk, Arc::clone(&numbers)));
    }
    let sip = Arc::new(Sip::new(
        Arc::clone(&speech),
        Duration::from_secs(voice.ring_seconds.into()),
        country.clone(),
    ));
    systems.push(PhoneSystem::Sip(Arc::clone(&sip)));
    let providers = systems.iter().map(|system| Arc::new(system.clone()) as Arc<dyn Provider>).collect();
    let route = Route { providers, messages_per_day_max: voice.max_calls_per_day, test_address: None };
    Ok(Voice { route, systems, speech, sip, default_calls_max: voice.max_concurrent_calls })
}
