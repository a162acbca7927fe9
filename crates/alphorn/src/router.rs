//! The router of the complete HTTP API: the packages of layer 4 with their settings, and the web client.

use std::sync::Arc;

use alphorn_alerts::Alerts;
use alphorn_client_calls::Calls;
use alphorn_client_media::LinkPreviews;
use alphorn_client_sync::Connections;
use alphorn_cluster::Members;
use alphorn_engine::{Engine, budget::Rate, supervise};
use alphorn_http::{App, HandlerConfig, RateLimits, Shutdown};
use alphorn_media::MediaRepository;
use alphorn_model::Clock;
use axum::Router;
use tokio::sync::watch;

use crate::appservices::Appservices;
use crate::cluster::SlidingSyncConnections;
use crate::config::{self, Config, PeopleDirectory, RegistrationMode};
use crate::federation::{self, Federation};
use crate::host_stats::HostStats;
use crate::metrics::{Metrics, observe_request, with_metrics};
use crate::{outgoing, proxy_probe};

/// What endpoints use in addition to the engine.
pub(crate) struct Subsystems {
    pub(crate) media: Arc<MediaRepository>,
    pub(crate) evidence: crate::evidence::EvidenceHandle,
    pub(crate) appservices: Appservices,
    pub(crate) calls: Option<Calls>,
    pub(crate) alerts: Alerts,
    pub(crate) federation: Arc<Federation>,
    pub(crate) histories: alphorn_monitoring::HistorySource,
    pub(crate) backups: alphorn_backup::Backups,
    pub(crate) room_journal: alphorn_room_journal::Journal,
    pub(crate) drills: alphorn_self_drill::Drills,
}

/// Creates the router of the API.
pub(crate) fn router(
    config: &Config,
    engine: Engine,
    Subsystems {
        media,
        evidence,
        appservices,
        calls,
        alerts,
        federation,
        histories,
        backups,
        room_journal,
        drills,
    }: Subsystems,
    stopping: watch::Receiver<bool>,
    members: Option<&Members>,
    metrics: Arc<Metrics>,
) -> anyhow::Result<Router> {
    let directory_health = Arc::clone(&metrics.directory);
    let connections = Connections::default();
    if let Some(members) = members {
        let connections = SlidingSyncConnections { connections: connections.clone(), engine: engine.clone() };
        tokio::spawn(alphorn_cluster::replicate_connections(members.cluster(), connections));
    }
    metrics.set_appservices(&appservices.registry);
    let host = HostStats::new(config, engine.clone(), members.cloned(), calls.clone(), Arc::clone(&metrics));
    let machine = Arc::new(host);
    let clock = engine.clock();
    let calls_path = calls.as_ref().map(|_| alphorn_client_calls::SERVICE);
    let nodes = members.map(Members::ready_urls);
    let handler_config = HandlerConfig { nodes, calls_path, ..handler_config(config) };
    let web = alphorn_web::router(members.map(Members::all_urls), config.federation.site_origins());
    let app = App::new(
        engine,
        handler_config,
        rates(config, clock),
        Shutdown::new(stopping),
        appservices.for_endpoints(),
    );
    let federation_routes = federation.start(config, &app, members, &metrics)?;
    let sweep = (app.clone(), Arc::clone(&media));
    tokio::spawn(async move {
        let sweep = || alphorn_client_media::collect_garbage_regularly(sweep.0.clone(), Arc::clone(&sweep.1));
        supervise("unused files", sweep).await;
    });
    let routes = routes(Arc::clone(&media), machine, &connections, calls, outgoing::link_previews(config)?);
    let routes = routes.merge(crate::hooks::start(config, &app, members)?);
    let routes = routes.merge(crate::third_parties::start(config, &app, members)?);
    let routes = routes.merge(crate::moves::start(config, &app, members));
    let federation_routes = crate::backup::refuse_servers_when_muted(
        federation_routes.merge(alphorn_alerts::site_routes(alerts.clone())),
    );
    let routes = routes.merge(appservices.routes()).merge(federation_routes);
    let routes = routes.merge(alphorn_monitoring::routes(histories)).merge(alphorn_backup::routes(backups));
    let routes = routes.merge(alphorn_room_journal::routes(room_journal.clone()));
    let routes = routes.merge(alphorn_cases::routes(Arc::new(room_journal)));
    let push_server = crate::push::start(config, &app, alerts.clone(), members);
    metrics.set_push_server(push_server.statistics());
    let routes = routes.merge(alphorn_push_server::routes(push_server));
    let routes =
        routes.merge(alphorn_alerts::routes(alerts.clone())).merge(alphorn_self_drill::routes(drills));
    let routes = routes.merge(alphorn_holds::routes(Arc::clone(&media))).merge(evidence.routes(&app));
    let routes = routes.merge(crate::remote_data::start(config, &app, media, members)?);
    let routes = routes.merge(alphorn_approvals::routes(alphorn_approvals::Settings {
        base_url: app.config().public_base_url.clone(),
        language: config.alerts.language,
    }));
    let sign_in = crate::sign_in::start(config, &app, members, &alerts)?;
    alerts.connect(&app);
    let routes = routes.merge(alphorn_signin::routes(Arc::clone(&sign_in)));
    let routes = routes.merge(crate::directory::start(config, &app, members, directory_health)?);
    let routes = federation::with_compression(config, routes);
    let routes = match members {
        Some(members) => alphorn_cluster::reject_when_fenced(routes, members.state()),
        None => routes,
    };
    let routes = routes.merge(alphorn_signin::token_routes(sign_in));
    let pages = with_metrics(web.merge(proxy_probe::routes(config.proxy_header)), Arc::clone(&metrics));
    Ok(alphorn_http::with_middleware(routes, app, move |request| observe_request(&metrics, request))
        .merge(pages))
}

/// Returns the routes of all packages of layer 4.
fn routes(
    media: Arc<MediaRepository>,
    host: Arc<HostStats>,
    connections: &Connections,
    calls: Option<Calls>,
    link_previews: Arc<LinkPreviews>,
) -> Router<App> {
    Router::new()
        .merge(alphorn_admin::routes(Arc::clone(&media), host))
        .merge(alphorn_archive::routes(Arc::clone(&media)))
        .merge(alphorn_client_account::routes())
        .merge(alphorn_client_calls::routes(calls))
        .merge(alphorn_client_keys::routes())
        .merge(alphorn_client_media::link_preview_routes(media, link_previews))
        .merge(alphorn_client_rooms::routes())
        .merge(alphorn_privacy::routes())
        .merge(alphorn_client_sync::routes(connections))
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
        web_push_services: config.push.services.clone(),
        upload_bytes_max: config.limits.max_upload_bytes,
        media_bytes_per_user_max: Some(config.limits.max_media_bytes_per_user).filter(|bytes| *bytes > 0),
        anyone_may_publish: config.rooms.anyone_may_publish,
        search_finds_everyone: match config.people.directory {
            PeopleDirectory::Auto => None,
            PeopleDirectory::Everybody => Some(true),
            PeopleDirectory::Acquainted => Some(false),
        },
        country_code: config.alerts.country_code(),
        email: config.email.server.is_some(),
        peeking: config.compatibility.peeking,
        synapse_pagination: config.compatibility.synapse_pagination,
        mark_unread: config.compatibility.mark_unread,
        repeated_joins: config.compatibility.repeated_joins,
        events_follow_sync: config.compatibility.events_follow_sync,
        copy_fallback_keys: config.federation.copy_fallback_keys,
        public_directory_open: !config.rooms.public_directory_requires_auth,
        ..HandlerConfig::default()
    }
}

fn rates(config: &Config, clock: Arc<dyn Clock>) -> RateLimits {
    let limits = &config.limits;
    let times = |rate: config::Rate, times: f64, at_once: f64| Rate {
        per_second: rate.per_second * times,
        burst: f64::from(rate.burst) * at_once,
    };
    let rate = |rate: config::Rate| times(rate, 1.0, 1.0);
    let all = [
        // A single address cannot reach the last two limits.
        ("login", rate(limits.login)),
        ("login of account", times(limits.login, 5.0, 10.0)),
        ("login of network", times(limits.login, 10.0, 10.0)),
        ("sign-in page", Rate { per_second: 50.0, burst: 2_000.0 }),
        ("device request", Rate { per_second: 0.2, burst: 100.0 }),
        ("device code", Rate { per_second: 1.0 / 30.0, burst: 30.0 }),
        ("sign-in code", Rate { per_second: 0.1, burst: 100.0 }),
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
        ("unknown scim token", Rate { per_second: 1.0, burst: 30.0 }),
        ("scim", Rate { per_second: 100.0, burst: 2_000.0 }),
        ("call", Rate { per_second: 0.2, burst: 20.0 }),
        // Critical alerts have a limit of their own, which drills and less serious alerts cannot use up.
        ("alert", Rate { per_second: 1.0 / 60.0, burst: 10.0 }),
        ("critical alert", Rate { per_second: 1.0 / 30.0, burst: 10.0 }),
        ("alert reply", Rate { per_second: 0.02, burst: 20.0 }),
        ("incident", Rate { per_second: 1.0 / 120.0, burst: 5.0 }),
        ("incident report", Rate { per_second: 0.1, burst: 10.0 }),
        ("alert answer", Rate { per_second: 0.5, burst: 50.0 }),
        ("alert setup", Rate { per_second: 1.0, burst: 60.0 }),
        ("alert overview", Rate { per_second: 2.0, burst: 100.0 }),
        ("alert source", Rate { per_second: 5.0, burst: 300.0 }),
        ("hook", Rate { per_second: 1.0, burst: 60.0 }),
        ("hooks of owner", times(limits.message, 1.0, 3.0)),
        ("hook setup by moderator", Rate { per_second: 100.0 / 86_400.0, burst: 100.0 }),
        ("unknown hook", Rate { per_second: 1.0, burst: 60.0 }),
        ("hook setup", Rate { per_second: 0.1, burst: 100.0 }),
        ("hook query", Rate { per_second: 10.0, burst: 300.0 }),
        ("command", Rate { per_second: 0.2, burst: 20.0 }),
        // As in Slack, a service can respond five times to one call.
        ("command response", Rate { per_second: 1.0 / 3_600.0, burst: 5.0 }),
        // Each request for a swap notifies a colleague.
        ("rota swap", Rate { per_second: 1.0 / 300.0, burst: 20.0 }),
        ("rota calendar", Rate { per_second: 1.0 / 30.0, burst: 20.0 }),
        ("appservice query", Rate { per_second: 1.0, burst: 30.0 }),
        ("room bridges", Rate { per_second: 5.0, burst: 200.0 }),
        ("unknown delay", Rate { per_second: 10.0, burst: 1_000.0 }),
        ("compliance query", Rate { per_second: 10.0, burst: 300.0 }),
        ("compliance change", Rate { per_second: 0.2, burst: 100.0 }),
        ("approval query", Rate { per_second: 10.0, burst: 300.0 }),
        ("approval change", Rate { per_second: 0.2, burst: 200.0 }),
        ("link preview", Rate { per_second: 0.2, burst: 30.0 }),
        // Each request for lost history concerns several people.
        ("recovery", Rate { per_second: 1.0 / 600.0, burst: 10.0 }),
    ];
    let all =
        all.into_iter().chain(crate::push::RATES).chain(federation::RATES).chain(alphorn_threepids::RATES);
    let all = all.chain(crate::moves::RATES).chain(alphorn_privacy::RATES);
    RateLimits::new(clock, all.chain(crate::remote_data::RATES).filter(|_| limits.rate_limits))
}
