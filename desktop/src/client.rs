//! Requests to the server. Each node is tried directly and through the proxy, because either can be what an outage takes away.

use std::{
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed},
    },
    thread::sleep,
    time::{Duration, UNIX_EPOCH},
};

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use ureq::{
    Agent, Proxy,
    tls::{Certificate, PemItem, RootCerts, TlsConfig},
};

use crate::{
    protocol::{Failure, State, Sync},
    settings::{Link, Machine},
};

/// The server responds to a waiting request after 20 seconds.
const WAITING_TIMEOUT: Duration = Duration::from_secs(25);
const TIMEOUT: Duration = Duration::from_secs(10);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
const RETRY_PAUSE: Duration = Duration::from_secs(2);
const RESPONSE_BYTES_MAX: u64 = 1 << 20;
const NODES_MAX: usize = 20;

/// The time by this computer's clock.
pub fn now_ms() -> i64 {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as i64
}

/// Returns the direct way, and the one through the proxy if there is one.
pub fn agents(machine: &Machine) -> Result<Vec<Agent>, String> {
    let mut roots = machine.authority.as_deref().map_or(Ok(Vec::new()), authorities)?;
    roots.extend(
        rustls_native_certs::load_native_certs()
            .certs
            .iter()
            .map(|root| Certificate::from_der(root).to_owned()),
    );
    let roots = RootCerts::from(roots);
    #[expect(
        deprecated,
        reason = "the server uses ring too, and the other provider needs more tools to build"
    )]
    let _it_may_be_installed = rustls::crypto::ring::default_provider().install_default();
    let proxy = machine
        .proxy
        .as_deref()
        .map(Proxy::new)
        .transpose()
        .map_err(|_| "PROXY is not a URL such as http://proxy:3128")?;
    let agent = |proxy| {
        let tls = TlsConfig::builder().root_certs(roots.clone()).build();
        let config =
            Agent::config_builder().tls_config(tls).proxy(proxy).http_status_as_error(false).max_redirects(0);
        config
            .timeout_resolve(Some(CONNECT_TIMEOUT))
            .timeout_connect(Some(CONNECT_TIMEOUT))
            .build()
            .new_agent()
    };
    Ok([None].into_iter().chain(proxy.or_else(Proxy::try_from_env).map(Some)).map(agent).collect())
}

fn authorities(file: &str) -> Result<Vec<Certificate<'static>>, String> {
    let bytes = std::fs::read(file).map_err(|error| format!("cannot read {file}: {error}"))?;
    let items = ureq::tls::parse_pem(bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes))
        .map_while(Result::ok);
    let mut all = Vec::from_iter(
        items.filter_map(|item| if let PemItem::Certificate(found) = item { Some(found) } else { None }),
    );
    if all.is_empty() {
        all.push(Certificate::from_der(&bytes).to_owned());
    }
    Ok(all)
}

pub struct Client {
    agents: Vec<Agent>,
    link: Mutex<Link>,
    /// Counts through the combinations of address and agent.
    route: AtomicUsize,
    pub is_stopped: AtomicBool,
}

impl Client {
    pub fn new(agents: Vec<Agent>, link: Link) -> Self {
        Self {
            agents,
            link: Mutex::new(link),
            route: AtomicUsize::new(0),
            is_stopped: AtomicBool::new(false),
        }
    }

    pub fn link(&self) -> MutexGuard<'_, Link> {
        self.link.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn post<T: DeserializeOwned>(
        &self,
        route: usize,
        path: &str,
        body: &Value,
        timeout: Duration,
    ) -> Result<T, Failure> {
        let Link { server, secret, nodes } = self.link().clone();
        let base = (route / self.agents.len() % (nodes.len() + 1))
            .checked_sub(1)
            .map_or(&server, |index| &nodes[index]);
        let unreachable = |cause: &dyn std::fmt::Display| Failure::Unreachable(format!("{base}: {cause}"));
        let request =
            self.agents[route % self.agents.len()].post(format!("{base}/_alphorn/v1/alerts/desktop/{path}"));
        let request = request
            .config()
            .timeout_global(Some(timeout))
            .build()
            .header("Authorization", format!("Bearer {secret}"));
        let mut response = request
            .content_type("application/json")
            .send(body.to_string())
            .map_err(|error| unreachable(&error))?;
        let bytes = response
            .body_mut()
            .with_config()
            .limit(RESPONSE_BYTES_MAX)
            .read_to_vec()
            .map_err(|error| unreachable(&error))?;
        // The page of a proxy or a hotel's network is not the server's verdict.
        let body: Value = serde_json::from_slice(&bytes).unwrap_or_default();
        match (response.status().as_u16(), body["errcode"].as_str().and(body["error"].as_str())) {
            (200, _) if body.is_object() => serde_json::from_value(body).map_err(|error| unreachable(&error)),
            (401, Some(_)) => Err(Failure::Unpaired),
            (400 | 403 | 404 | 409, Some(reason)) => Err(Failure::Refused(reason.to_owned())),
            (_, Some(reason)) => Err(unreachable(&reason)),
            (status, None) => {
                Err(unreachable(&format!("something other than Alphorn responded with status {status}")))
            }
        }
    }

    /// Tries each route once, from the one that worked last. A node that lags behind can refuse what another one accepts.
    fn post_anywhere<T: DeserializeOwned>(&self, path: &str, body: &Value) -> Result<T, Failure> {
        let (first, count) = (self.route.load(Relaxed), self.agents.len() * (self.link().nodes.len() + 1));
        let mut failures = Vec::new();
        for route in first..first + count {
            match self.post(route, path, body, TIMEOUT) {
                Ok(response) => {
                    self.route.store(route % count, Relaxed);
                    return Ok(response);
                }
                Err(failure) => failures.push(failure),
            }
        }
        Err(failures
            .into_iter()
            .min_by_key(|failure| matches!(failure, Failure::Unreachable(_)))
            .unwrap_or(Failure::Unpaired))
    }

    /// Repeats a request until the server has decided, or `is_wanted` ends it.
    pub fn send(&self, path: &str, body: &Value, is_wanted: impl Fn() -> bool) -> Result<(), Failure> {
        loop {
            match self.post_anywhere::<Value>(path, body) {
                Err(Failure::Unreachable(_)) if is_wanted() => sleep(RETRY_PAUSE),
                result => return result.map(drop),
            }
        }
    }

    /// Reports each state and each failure, until the client is stopped. `abilities` is what each request tells the server.
    pub fn follow(&self, abilities: impl Fn() -> Value, report: impl Fn(Result<State, Failure>)) {
        let (mut known, mut refusals) = (None, 0_u32);
        loop {
            let waited = known.take().and_then(|known: String| {
                let route = self.route.load(Relaxed);
                let mut body = abilities();
                body["known"] = json!(known);

                let sync: Option<Sync> = self.post(route, "sync", &body, WAITING_TIMEOUT).ok();
                let usable = sync.filter(|sync| !sync.state.is_cut_off || sync.version != known);
                if usable.is_none() {
                    self.route.store(route + self.agents.len(), Relaxed);
                }
                usable
            });
            let result = waited.map_or_else(|| self.post_anywhere("sync", &abilities()), Ok);
            if self.is_stopped.load(Relaxed) {
                return;
            }
            refusals = if matches!(result, Err(Failure::Unpaired)) { refusals + 1 } else { 0 };
            report(result.map(|Sync { version, state, nodes, now }| {
                self.learn(nodes);
                known = Some(version);
                State { clock_offset_ms: now.map_or(0, |now| now.saturating_sub(now_ms())), ..state }
            }));
            // A pairing takes minutes at most.
            sleep(match (&known, refusals) {
                (Some(_), _) => Duration::from_millis(100),
                (None, ..150) => RETRY_PAUSE,
                (None, _) => 15 * RETRY_PAUSE,
            });
        }
    }

    /// Nodes that are down are missing in the list, and may be the only ones that are up after the next start.
    fn learn(&self, nodes: Vec<String>) {
        let mut link = self.link();
        for node in nodes.iter().map(|node| node.trim_end_matches('/').to_owned()) {
            if node != link.server
                && !link.nodes.contains(&node)
                && (node.starts_with("https://") || link.server.starts_with("http://"))
            {
                link.nodes.push(node);
            }
        }
        let excess = link.nodes.len().saturating_sub(NODES_MAX);
        link.nodes.drain(..excess);
    }
}
