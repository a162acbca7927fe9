//! Checks sites: regularly, so that a cut is noticed without traffic, and on an administrator's request.

use std::time::{Duration, Instant};

use alphorn_domain::Signer;
use alphorn_engine::Engine;
use alphorn_http::federation::{FederationError, FederationRequest};
use alphorn_model::{RawJson, ServerName};
use serde::Serialize;

use crate::{
    client::Client,
    connection::Route,
    health::{CLOCK_ERROR_MS, CLOCK_WARNING_MS, Health},
    keys::{
        KeyRing,
        document::{self, KeyDocument},
    },
    settings::SiteSettings,
};

/// Responds to signed requests with an empty object.
pub(crate) const PING_PATH: &str = "/_matrix/federation/unstable/io.alphorn/ping";

const PROBE_TIMEOUT: Duration = Duration::from_secs(10);

/// The longest pause while a site is down, and the shortest one.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);
const PAUSE_MIN: Duration = Duration::from_millis(500);

/// How often the published keys of a site are compared with the table.
const KEY_CHECK_INTERVAL: Duration = Duration::from_hours(1);

/// Administrators are warned this long before the certificate of this site expires.
pub(crate) const EXPIRY_WARNING_MS: u64 = 30 * 24 * 3_600_000;

fn get(path: &str) -> FederationRequest {
    let request = FederationRequest::get(path.to_owned());
    FederationRequest { timeout: PROBE_TIMEOUT, response_bytes_max: document::BYTES_MAX, ..request }
}

/// Checks that a site accepts the signatures of this server.
async fn ping(client: &Client, signer: &Signer, server: &ServerName) -> Result<(), String> {
    match client.fetch_json(signer, server, get(PING_PATH)).await {
        Err(error @ FederationError::Refused { status: 401 | 403, .. }) => {
            Err(format!("{error}; check the entry for {} in its table of sites", signer.server_name()))
        }
        // Other servers than Alphorn lack the endpoint.
        Err(error) if !error.is_unsupported() => Err(error.to_string()),
        _ => Ok(()),
    }
}

/// Checks that a key of the table has signed the keys of a site, and returns its document.
async fn check_keys(client: &Client, signer: &Signer, entry: &SiteSettings) -> Result<RawJson, String> {
    let server = &entry.site.server;
    let text =
        client.fetch_json(signer, server, get(document::PATH)).await.map_err(|error| error.to_string())?;
    let document = KeyDocument::verify(server, text, client.clock.now_ms()).ok_or_else(|| {
        format!("the server at these addresses publishes no valid keys for the name {server}")
    })?;
    let is_endorsed = document::is_endorsed(document.text.get(), server, &entry.keys);
    match document.keys.iter().find(|key| !key.is_old && !is_endorsed) {
        Some(key) => Err(format!(
            "{server} signs with the key \"{}\" = \"{}\", which is not in the table of sites; ask its administrator",
            key.id, key.key
        )),
        None => Ok(document.text),
    }
}

/// Probes a site without end.
pub(crate) async fn watch_site(client: &Client, engine: &Engine, keys: &KeyRing, entry: &SiteSettings) {
    let server = &entry.site.server;
    let (peer, interval) = (client.peer(server), Duration::from_secs(client.settings.probe_seconds));
    let (mut previous, mut keys_checked_at) = (Health::default(), None::<Instant>);
    loop {
        let (contact, failure) = (peer.contact.notified(), peer.failure.notified());
        let signer = engine.signer();
        let mut outcome = ping(client, signer, server).await;
        if outcome.is_ok() && keys_checked_at.is_none_or(|at| at.elapsed() > KEY_CHECK_INTERVAL) {
            match check_keys(client, signer, entry).await {
                Ok(text) => keys.accept(server, text, false).await,
                Err(problem) => outcome = Err(problem),
            }
            keys_checked_at = Some(Instant::now());
        }
        let current = {
            let mut health = peer.health.lock();
            health.problem = outcome.err();
            let since =
                health.problem_since.or(health.unreachable_since).unwrap_or_else(|| client.clock.now_ms());
            health.problem_since = health.problem.is_some().then_some(since);
            health.clone()
        };
        log_changes(server, &previous, &current);
        previous = current;
        tokio::time::sleep(PAUSE_MIN).await;
        if previous.is_up() {
            drop(tokio::time::timeout(interval.saturating_sub(PAUSE_MIN), failure).await);
        } else {
            keys_checked_at = None;
            // The certificate may have expired, and have been replaced since. The maintenance reports a failure.
            drop(client.site_tls.as_ref().map(|tls| tls.reload()));
            // A site that responds sends probes of its own, which must not cause more probes.
            let contact = async {
                match previous.unreachable_since {
                    Some(_) => contact.await,
                    None => peer.failure.notified().await,
                }
            };
            drop(tokio::time::timeout(interval.min(RETRY_INTERVAL), contact).await);
        }
    }
}

fn log_changes(site: &ServerName, previous: &Health, current: &Health) {
    match &current.problem {
        Some(problem) if previous.problem != current.problem => {
            tracing::warn!(%site, problem, "a site is cut off");
        }
        None if previous.problem.is_some() => tracing::info!(%site, "a site is reachable again"),
        _ => {}
    }
    let level = |health: &Health| {
        let skew_ms = health.clock_skew_ms.unwrap_or(0).unsigned_abs();
        u8::from(skew_ms >= CLOCK_WARNING_MS) + u8::from(skew_ms >= CLOCK_ERROR_MS)
    };
    let ahead_seconds = current.clock_skew_ms.unwrap_or(0) / 1_000;
    match level(current) {
        level_now if level_now <= level(previous) => {}
        1 => tracing::warn!(%site, ahead_seconds, "the clock of a site differs from that of this server"),
        _ => {
            tracing::error!(%site, ahead_seconds, "the clock of a site differs by minutes: synchronise both");
        }
    }
}

/// One result of [`check_site`].
#[derive(Debug, Serialize)]
pub struct CheckStep {
    /// What was checked.
    pub subject: &'static str,
    /// Whether it works.
    pub is_ok: bool,
    /// What was found.
    pub message: String,
}

/// Checks the connection to a site, both sides' trust and labels, and the clocks. `None` if the server is not a site.
pub async fn check_site(client: &Client, signer: &Signer, server: &ServerName) -> Option<Vec<CheckStep>> {
    let entry = client.settings.site(server)?;
    let mut steps = Vec::new();
    let mut add = |subject, outcome: Result<String, String>| {
        let is_ok = outcome.is_ok();
        steps.push(CheckStep { subject, is_ok, message: outcome.unwrap_or_else(|problem| problem) });
        is_ok
    };
    if let Some(tls) = client.site_tls.as_ref().filter(|_| entry.has_mutual_tls) {
        let now = client.clock.now_ms();
        let outcome = tls.check_own_certificate(now).map_err(|error| error.to_string()).and_then(|()| {
            let later = tls.check_own_certificate(now + EXPIRY_WARNING_MS);
            later.map_err(|_| "the certificate of this site expires within 30 days".to_owned())
        });
        add("certificate", outcome.map(|()| "the certificate of this site is valid".to_owned()));
    }
    let mut is_connected = false;
    let mut outcomes = Vec::new();
    for target in client.route_of(entry).targets {
        let is_configured = entry.fingerprint.is_none() && entry.addresses.contains(&target);
        let route = Route { targets: vec![target], ..client.route_of(entry) };
        let outcome =
            async { client.connector_of(entry)?.connect(&route, &[], entry.site.is_slow).await }.await;
        is_connected |= outcome.is_ok();
        outcomes
            .push((outcome.map(|open| format!("{} has a valid certificate", open.address)), is_configured));
    }
    for (outcome, is_configured) in outcomes {
        // A site states all its addresses, although firewalls may be meant to block some.
        let is_spare = is_connected && !is_configured;
        add(
            "connection",
            outcome.or_else(|why| {
                if is_spare { Ok(format!("another address serves, because {why}")) } else { Err(why) }
            }),
        );
    }
    if is_connected {
        let keys = check_keys(client, signer, entry).await;
        add("key", keys.map(|_| "a key in the table has signed the keys of the site".to_owned()));
        let accepted = ping(client, signer, server).await;
        if add("trust", accepted.map(|()| "the site does not refuse the requests of this server".to_owned()))
        {
            add("labels", crate::labels::compare(client, signer, entry).await);
        }
    }
    if let Some(skew_ms) = client.health(server).clock_skew_ms {
        let message = format!("the clocks differ by {} seconds", skew_ms.abs() / 1_000);
        add("clock", if skew_ms.unsigned_abs() < CLOCK_WARNING_MS { Ok(message) } else { Err(message) });
    }
    Some(steps)
}
