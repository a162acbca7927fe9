//! The router of the complete HTTP API: the features with their settings, and the web client.

use std::sync::Arc;

use alphorn_alerts::config::AlertsConfig;
use alphorn_backup::start::refuse_servers_when_muted;
use alphorn_client_media::LinkPreviews;
use alphorn_client_sync::Connections;
use alphorn_cluster::Members;
use alphorn_config::{Config, PeopleDirectory, RegistrationMode};
use alphorn_engine::budget::Rate;
use alphorn_federation::config::FederationConfig;
use alphorn_federation::start::with_compression;
use alphorn_host::metrics::http::{observe_request, with_metrics};
use alphorn_host::node::Node;
use alphorn_http::{App, HandlerConfig, RateLimits, Shutdown};
use alphorn_listener::proxy_probe;
use alphorn_mail::config::Email;
use alphorn_model::Clock;
use alphorn_monitoring::HistorySource;
use alphorn_push::server::config::PushConfig;
use anyhow::Context as _;
use axum::Router;
use tokio::sync::watch;

use crate::connections::{AlertAdapter, SlidingSyncConnections};
use crate::features::{self, Features};
use crate::host_stats::HostStats;
use crate::start_document;

/// Creates the router of the API, and starts the features that need it.
pub(crate) fn router(
    node: &Node,
    features: &Features,
    histories: HistorySource,
    stopping: watch::Receiver<bool>,
) -> anyhow::Result<Router> {
    let (config, members, alerts) = (&node.config, node.members.as_ref(), &features.alerts);
    let calls_path = features.calls.as_ref().map(|_| alphorn_client_calls::SERVICE);
    let app = App::new(
        node.engine.clone(),
        HandlerConfig { nodes: members.map(Members::ready_urls), calls_path, ..handler_config(config) },
        rates(config, node.engine.clock()),
        Shutdown::new(stopping),
        features.appservices.for_endpoints(),
    );
    // Other features ask whether the server federates.
    let federation =
        features.federation.start(node, &app)?.merge(alphorn_alerts::site_routes(alerts.clone()));
    let push_server = alphorn_push::server::start::start(node, &app, Box::new(AlertAdapter(alerts.clone())));
    let sign_in = alphorn_signin::start::start(node, &app, Arc::new(alerts.clone()))?;
    let host = HostStats::new(node, features.calls.clone(), Arc::clone(&features.upgrade));
    let approvals = alphorn_approvals::Settings {
        base_url: app.config().public_base_url.clone(),
        language: config.section::<AlertsConfig>().language,
    };
    let routes = [
        client_routes(node, &app)?,
        refuse_servers_when_muted(federation),
        alphorn_account_moves::start::start(node, &app),
        alphorn_admin::routes(Arc::clone(&node.media), Arc::new(host)),
        alphorn_alerts::routes(alerts.clone(), &features.alert_parts),
        alphorn_approvals::routes(approvals),
        features.appservices.routes(),
        alphorn_archive::routes(Arc::clone(&node.media)),
        alphorn_backup::routes(features.backups.clone()),
        alphorn_cases::routes(Arc::new(features.room_journal.clone())),
        alphorn_client_calls::routes(features.calls.clone()),
        alphorn_conferences::routes(Arc::clone(&features.conferences)),
        alphorn_directory::start::start(node, &app)?,
        features.evidence.clone().routes(&app),
        alphorn_holds::routes(Arc::clone(&node.media)),
        alphorn_hooks::start::start(node, &app)?,
        alphorn_leavers::routes(features.meetings.clone()),
        alphorn_meetings::routes(features.meetings.clone()),
        alphorn_monitoring::routes(histories, features.checks.clone()),
        alphorn_privacy::routes(),
        alphorn_push::server::routes(push_server),
        alphorn_room_journal::routes(features.room_journal.clone()),
        alphorn_self_drill::routes(features.drills.clone()),
        alphorn_signin::routes(Arc::clone(&sign_in)),
        alphorn_threepids::start::start(node, &app)?,
    ];
    alerts.connect(&app);
    let routes = start_document::add_route(routes.into_iter().fold(Router::new(), Router::merge), &app);
    let routes = with_compression(config, routes);
    let routes = match members {
        Some(members) => alphorn_cluster::reject_when_fenced(routes, members.state()),
        None => routes,
    };
    let routes = routes.merge(alphorn_signin::token_routes(sign_in));
    let web = alphorn_web::router(
        members.map(Members::all_urls),
        config.section::<FederationConfig>().site_origins(),
    );
    let metrics = Arc::clone(&node.metrics);
    let pages = with_metrics(web.merge(proxy_probe::routes(config.proxy_header)), Arc::clone(&metrics));
    Ok(alphorn_http::with_middleware(routes, app, move |request| observe_request(&metrics, request))
        .merge(pages))
}

/// Returns the routes of the Client-Server API, and starts its tasks.
fn client_routes(node: &Node, app: &App) -> anyhow::Result<Router<App>> {
    let connections = Connections::default();
    if let Some(cluster) = node.cluster.clone() {
        let connections =
            SlidingSyncConnections { connections: connections.clone(), engine: node.engine.clone() };
        tokio::spawn(alphorn_cluster::replicate_connections(cluster, connections));
    }
    tokio::spawn(alphorn_client_media::collect_garbage_regularly(app.clone(), Arc::clone(&node.media)));
    if node.config.compatibility.self_destructing_messages {
        node.start_on_one_node("self-destruction", alphorn_client_rooms::redact_expired_messages);
    }
    // `egress.allow_private_addresses` does not apply: users choose the URLs, and see the responses.
    let previews = LinkPreviews::new(
        node.config.link_previews.internal_hosts.clone(),
        node.trusted_authorities.as_deref(),
    );
    let previews = previews.context("cannot create the HTTP client for link previews")?;
    Ok(alphorn_client_account::routes()
        .merge(alphorn_client_keys::routes())
        .merge(alphorn_client_media::link_preview_routes(Arc::clone(&node.media), Arc::new(previews)))
        .merge(crate::remote_data::start(node, app)?)
        .merge(alphorn_client_rooms::routes())
        .merge(alphorn_client_sync::routes(&connections)))
}

fn handler_config(config: &Config) -> HandlerConfig {
    let limit = |bytes: u64| usize::try_from(bytes).unwrap_or(usize::MAX);
    let registration = &config.registration;
    HandlerConfig {
        public_base_url: config.public_base_url.as_ref().map(|url| url.trim_end_matches('/').to_owned()),
        default_room_version: config.rooms.default_version.clone(),
        registration_open: registration.mode == RegistrationMode::Open,
        registration_tokens: registration.mode == RegistrationMode::Token,
        registration_shared_secret: registration
            .shared_secret
            .as_ref()
            .map(|secret| secret.reveal().to_owned()),
        allow_guests: registration.allow_guests,
        password_length_min: usize::try_from(config.passwords.min_length).unwrap_or(usize::MAX),
        body_bytes_max: limit(config.limits.max_body_bytes),
        body_memory_bytes_max: config.limits.max_receiving_bytes,
        link_previews: config.link_previews.enabled,
        web_push_services: config.section::<PushConfig>().services.clone(),
        upload_bytes_max: config.limits.max_upload_bytes,
        media_bytes_per_user_max: Some(config.limits.max_media_bytes_per_user).filter(|bytes| *bytes > 0),
        anyone_may_publish: config.rooms.anyone_may_publish,
        search_finds_everyone: match config.people.directory {
            PeopleDirectory::Auto => None,
            PeopleDirectory::Everybody => Some(true),
            PeopleDirectory::Acquainted => Some(false),
        },
        country_code: config.section::<AlertsConfig>().country_code(),
        email: config.section::<Email>().server.is_some(),
        peeking: config.compatibility.peeking,
        synapse_pagination: config.compatibility.synapse_pagination,
        mark_unread: config.compatibility.mark_unread,
        repeated_joins: config.compatibility.repeated_joins,
        events_follow_sync: config.compatibility.events_follow_sync,
        copy_fallback_keys: config.section::<FederationConfig>().copy_fallback_keys,
        public_directory_open: !config.rooms.public_directory_requires_auth,
        ..HandlerConfig::default()
    }
}

fn rates(config: &Config, clock: Arc<dyn Clock>) -> RateLimits {
    let limits = &config.limits;
    let times = |rate: alphorn_config::Rate, times: f64, at_once: f64| Rate {
        per_second: rate.per_second * times,
        burst: f64::from(rate.burst) * at_once,
    };
    let rate = |rate: alphorn_config::Rate| times(rate, 1.0, 1.0);
    let all = [
        // A single address cannot reach the last two limits.
        ("login", rate(limits.login)),
        ("login of account", times(limits.login, 5.0, 10.0)),
        ("login of network", times(limits.login, 10.0, 10.0)),
        ("login credit", Rate { per_second: 1.0 / 3_600.0, burst: 1.0 }),
        ("name", times(limits.registration, 5.0, 10.0)),
        ("registration", rate(limits.registration)),
        ("message", rate(limits.message)),
        // A client claims one key for each new session. With these rates, nobody can use up the 50 keys of a device
        // within a weekend.
        ("one-time keys", Rate { per_second: 1.0 / 14_400.0, burst: 20.0 }),
        ("one-time keys for strangers", Rate { per_second: 1.0 / 14_400.0, burst: 10.0 }),
        ("unknown server", Rate { per_second: 1.0 / 60.0, burst: 50.0 }),
        ("upload", rate(limits.upload)),
        ("upload bytes", rate(limits.upload_bytes)),
        ("unfinished upload parts", Rate { per_second: 1.0 / 600.0, burst: 512.0 }),
        ("hooks of owner", times(limits.message, 1.0, 3.0)),
        ("unknown delay", Rate { per_second: 10.0, burst: 1_000.0 }),
        ("compliance query", Rate { per_second: 10.0, burst: 300.0 }),
        ("compliance change", Rate { per_second: 0.2, burst: 100.0 }),
        ("approval query", Rate { per_second: 10.0, burst: 300.0 }),
        ("approval change", Rate { per_second: 0.2, burst: 200.0 }),
        ("link preview", Rate { per_second: 0.2, burst: 30.0 }),
        // Each request for lost history concerns several people.
        ("recovery", Rate { per_second: 1.0 / 600.0, burst: 10.0 }),
    ];
    let of_features = features::RATES.iter().copied().flatten().copied();
    RateLimits::new(clock, all.into_iter().chain(of_features).filter(|_| limits.rate_limits))
}
