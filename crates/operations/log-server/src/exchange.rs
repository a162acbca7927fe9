//! What machines of a cluster ask each other over HTTPS: whether one may join, and how far its log server was.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use alphorn_cluster::Machines;
use alphorn_config::{Config, SETUP_FILE};
use alphorn_host::data_dir::{ACME_FILE, read_text};
use alphorn_host::metrics::Metrics;
use alphorn_http::PeerAddr;
use alphorn_listener::certificates::Certificates;
use alphorn_listener::http_server;
use alphorn_listener::http_server::HttpServer;
use alphorn_model::{Clock as _, SystemClock, TimestampMs};
use anyhow::Context as _;
use axum::extract::{DefaultBodyLimit, State as Extract};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use axum::routing::post;
use axum::{Json, Router};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;

use crate::client::ErrorBody;
use crate::files::Dialled;
use crate::files::LocalCluster;
use crate::site::{self, Site};
use crate::state::{State, bearer};
use crate::token::{Permission, permission, redeem};
use crate::{MACHINE_PORT, outward};

pub(crate) const JOIN: &str = "/_alphorn/cluster/v1/join";
pub(crate) const HELLO: &str = "/_alphorn/cluster/v1/hello";
const BODY_BYTES_MAX: usize = 16 * 1024;
/// A wrong token also costs time.
const WRONG_TOKEN_DELAY: Duration = Duration::from_secs(1);
/// Certificates, sync tokens and message times depend on the clock.
pub(crate) const CLOCK_SKEW_MS_MAX: u64 = 30_000;
/// Files that all machines share: settings, the organisation's certificate, and the authority that devices trust.
pub(crate) const SHARED_FILES: [&str; 8] = [
    SETUP_FILE,
    ACME_FILE,
    "tls/own.pem",
    "tls/own.key",
    "tls/ca.pem",
    "tls/ca.key",
    "tls/ca.json",
    "authority.secret",
];

/// A request of a machine to join.
#[derive(Serialize, Deserialize)]
pub(crate) struct JoinRequest {
    pub(crate) secret: String,
    pub(crate) version: String,
    pub(crate) now_ms: TimestampMs,
    pub(crate) address: IpAddr,
    pub(crate) log_server: String,
    pub(crate) server_name: Option<String>,
}

/// Everything that a joining machine needs.
#[derive(Serialize, Deserialize)]
pub(crate) struct Welcome {
    pub(crate) server_name: String,
    pub(crate) cluster: LocalCluster,
    /// Files of the data directory with their content.
    pub(crate) files: BTreeMap<String, String>,
}

/// A message of one machine to another.
#[derive(Serialize, Deserialize)]
pub(crate) struct Hello {
    pub(crate) node: u32,
    pub(crate) log_server: String,
    /// The count in the data folder of the log server; 0 to change nothing.
    pub(crate) mark: u64,
}

/// The response to [`Hello`].
#[derive(Serialize, Deserialize)]
pub(crate) struct HelloResponse {
    /// The highest count that this machine has ever received.
    pub(crate) highest_mark: u64,
    /// Whether the log server was removed from the cluster.
    pub(crate) is_removed: bool,
    pub(crate) version: String,
    pub(crate) now_ms: TimestampMs,
    /// The site of this machine, and the addresses of its machines. Standby sites ask for them.
    #[serde(default)]
    pub(crate) site: String,
    #[serde(default)]
    pub(crate) addresses: Vec<IpAddr>,
}

/// Accepts requests of other machines until the service stops.
pub(super) async fn listen(
    state: &Arc<State>,
    certificates: &Arc<Certificates>,
    stopping: watch::Receiver<bool>,
) -> anyhow::Result<()> {
    let cluster = state.cluster();
    let own = cluster.own().context("this machine does not belong to the cluster any more")?;
    let address = SocketAddr::new(own.address, MACHINE_PORT);
    let socket = http_server::bind(address).await.with_context(|| {
        format!("cannot listen on {address}: this address must belong to this machine, and no other program may use the port")
    })?;
    let router = Router::new()
        .route(JOIN, post(join))
        .route(HELLO, post(hello))
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
        .with_state(Arc::clone(state));
    // No proxy is between the machines.
    let config = Config { trusted_proxies: Vec::new(), ..state.config.clone() };
    let server = HttpServer::new(router, &config, Arc::new(Metrics::new()), stopping)?;
    let tls = TlsAcceptor::from(Arc::new(certificates.tls_config()?));
    tokio::spawn(outward::offer_joining(state.config.data_dir.clone(), Arc::clone(&server), tls.clone()));
    tokio::spawn(server.accept(socket, Some(tls)));
    Ok(())
}

fn refuse(status: StatusCode, why: impl Into<String>) -> Response {
    (status, Json(ErrorBody { error: why.into() })).into_response()
}

async fn hello(
    Extract(state): Extract<Arc<State>>,
    headers: HeaderMap,
    Json(hello): Json<Hello>,
) -> Response {
    let cluster = state.cluster();
    let presented =
        headers.get("authorization").and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
    // Hashes are compared, so that the time reveals nothing.
    let is_machine = bearer(&cluster.credentials).is_ok_and(|expected| {
        presented.is_some_and(|presented| Sha256::digest(presented) == Sha256::digest(&expected))
    });
    if !is_machine {
        return refuse(StatusCode::FORBIDDEN, "only machines of the cluster can ask this");
    }
    let is_known = cluster.machines.list.iter().any(|machine| machine.log_server == hello.log_server);
    // A machine with a higher number has just joined, and this one has not read the list since.
    let is_removed = !is_known && hello.node <= cluster.machines.last_node();
    let highest = if is_known { state.marks.remember(&hello.log_server, hello.mark) } else { Ok(0) };
    match highest {
        Ok(highest_mark) => {
            let version = alphorn_model::release::version().to_owned();
            let (site, addresses) = (cluster.site_name().to_owned(), cluster.machine_addresses());
            let now_ms = SystemClock.now_ms();
            Json(HelloResponse { highest_mark, is_removed, version, now_ms, site, addresses }).into_response()
        }
        Err(error) => {
            tracing::error!(error = format!("{error:#}"), "cannot answer another machine");
            refuse(StatusCode::INTERNAL_SERVER_ERROR, format!("{error:#}"))
        }
    }
}

async fn join(
    Extract(state): Extract<Arc<State>>,
    client: PeerAddr,
    Json(request): Json<JoinRequest>,
) -> Response {
    if !state.attempts.lock().may_try(client.ip(), Instant::now()) {
        return refuse(StatusCode::TOO_MANY_REQUESTS, "too many wrong tokens: try again in a minute");
    }
    let Some(permission) = permission(&state.config.data_dir, &request.secret) else {
        state.attempts.lock().wrong(client.ip(), Instant::now());
        tracing::warn!(address = %client.ip(), "somebody tried to join the cluster with a wrong token");
        tokio::time::sleep(WRONG_TOKEN_DELAY).await;
        let why = "the token is wrong, has expired, or was used; create another one with `alphorn cluster token` on the \
                   machine whose address you use";
        return refuse(StatusCode::FORBIDDEN, why);
    };
    match admit(&state, &permission, request).await {
        Ok(welcome) => Json(welcome).into_response(),
        Err(error) => refuse(StatusCode::CONFLICT, format!("{error:#}")),
    }
}

async fn admit(state: &State, permission: &Permission, request: JoinRequest) -> anyhow::Result<Welcome> {
    let data_dir = &state.config.data_dir;
    let server_name = read_text(&data_dir.join("server_name"))?.context("this server has no name")?;
    let server_name = server_name.trim().to_owned();
    check(&request, &server_name)?;
    let mut files = BTreeMap::new();
    for name in SHARED_FILES {
        files.extend(read_text(&data_dir.join(name))?.map(|content| (name.to_owned(), content)));
    }
    let cluster = match &permission.standby {
        Some(name) => admit_site(state, name, permission.dial, request).await?,
        None => admit_machine(state, permission.replaces, request).await?,
    };
    Ok(Welcome { server_name, cluster, files })
}

/// Adds a machine to this site, and returns the cluster as that machine sees it.
async fn admit_machine(
    state: &State,
    replaces: Option<u32>,
    request: JoinRequest,
) -> anyhow::Result<LocalCluster> {
    let manager = state.manager().await?;
    manager.wait_for_replicas(replaces).await;
    let (mut machines, revision) = manager.machines().await?.context("the cluster has no log yet")?;
    let behind = manager.servers_behind(&machines, replaces).await?;
    anyhow::ensure!(
        behind.is_empty(),
        "no machine can join while the log is incomplete on {}: wait until `alphorn cluster status` shows that all are up \
         to date",
        behind.join(", ")
    );
    let node = machines.add(request.address, request.log_server, replaces)?;
    // From here on, the token is used, even if the response is lost.
    anyhow::ensure!(redeem(&state.config.data_dir, &request.secret), "the token was used in the meantime");
    let stored = manager.replace(&machines, revision).await?;
    anyhow::ensure!(stored, "another machine joined at the same time: try again with a new token");
    tracing::info!(node, address = %request.address, "a machine joined the cluster");
    state.update(machines.clone())?;
    Ok(LocalCluster { node, machines, ..state.cluster() })
}

/// Lets a machine start a standby site, and returns the cluster as that machine sees it.
async fn admit_site(
    state: &State,
    name: &str,
    dial: Option<IpAddr>,
    request: JoinRequest,
) -> anyhow::Result<LocalCluster> {
    let (manager, own) = (state.manager().await?, state.cluster());
    site::check_new(&manager, own.site.as_ref(), name).await?;
    let site = Site {
        name: name.to_owned(),
        number: site::assign_number(&manager, own.site.as_ref(), name).await?,
        parent: own.site_name().to_owned(),
        parent_addresses: if dial.is_some() { Vec::new() } else { own.machine_addresses() },
        dialled_at: dial,
    };
    let node = site.first_node()?;
    anyhow::ensure!(redeem(&state.config.data_dir, &request.secret), "the token was used in the meantime");
    outward::set(&manager.cluster().shared_values(), name, dial).await?;
    tracing::info!(site = name, address = %request.address, "a standby site joined");
    let machines = Machines::starting_at(node, request.address, request.log_server);
    Ok(LocalCluster {
        node,
        credentials: own.credentials.for_new_site(),
        machines,
        site: Some(site),
        dialled: Dialled::new(),
    })
}

fn check(request: &JoinRequest, server_name: &str) -> anyhow::Result<()> {
    let own = alphorn_model::release::version();
    anyhow::ensure!(
        request.version == own,
        "the joining machine has version {} of Alphorn, and this one has {own}: install the same version on both; \
         after an upgrade, also run `systemctl restart alphorn-log`",
        request.version
    );
    let skew_ms = SystemClock.now_ms().abs_diff(request.now_ms);
    anyhow::ensure!(
        skew_ms <= CLOCK_SKEW_MS_MAX,
        "the clocks of the two machines differ by {} seconds: synchronise them, for example with systemd-timesyncd",
        skew_ms / 1000
    );
    if let Some(name) = &request.server_name {
        anyhow::ensure!(
            name == server_name,
            "the joining machine is configured as {name}, but this server is {server_name}: correct `server_name` in its \
             configuration"
        );
    }
    Ok(())
}
