//! Configuration of a cluster under test.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use super::{CLUSTER, Nodes, NodesError};
use crate::nats::{self, ClusterBuilder};
use crate::ports;
use crate::server::{Server, ServerBuilder};
use crate::tcp_proxy::TcpProxy;

/// The shared secret of all nodes.
const SECRET: &str = "the secret of a cluster for tests only";
/// Default number of nodes, one for each NATS server.
const NODES: usize = 3;
/// A NATS server can be healthy before the leader knows that it can take replicas.
const PLACEMENT_TIMEOUT: Duration = Duration::from_secs(30);

/// Builder for a cluster.
#[derive(Clone, Debug)]
pub struct NodesBuilder {
    server: ServerBuilder,
    homes: Vec<(usize, PathBuf)>,
    environments: Vec<(usize, Vec<(String, String)>)>,
    proxies: bool,
    nats: ClusterBuilder,
    nodes: usize,
    site: Option<Site>,
}

/// A standby site.
#[derive(Clone, Debug)]
struct Site {
    name: String,
    /// The JetStream domain of the mirrored site.
    domain: String,
    /// The number of the last node at the other sites.
    after: usize,
}

impl Default for NodesBuilder {
    fn default() -> Self {
        let (server, nats) = (ServerBuilder::default(), ClusterBuilder::default());
        let (homes, environments) = (Vec::new(), Vec::new());
        Self { server, homes, environments, proxies: false, nats, nodes: NODES, site: None }
    }
}

impl NodesBuilder {
    /// Uses another executable than the one that is found automatically.
    #[must_use]
    pub fn binary(self, path: &Path) -> Self {
        Self { server: self.server.binary(path), ..self }
    }

    /// Merges TOML into the configuration of all nodes. Later values take precedence.
    #[must_use]
    pub fn config(self, fragment: &str) -> Self {
        Self { server: self.server.config(fragment), ..self }
    }

    /// Stores data, configuration and log of a node in this folder, for example on a small disk.
    #[must_use]
    pub fn home(mut self, index: usize, folder: &Path) -> Self {
        self.homes.push((index, folder.to_owned()));
        self
    }

    /// Sets environment variables of a node.
    #[must_use]
    pub fn env(mut self, index: usize, variables: &[(&str, String)]) -> Self {
        let variables = variables.iter().map(|(name, value)| ((*name).to_owned(), value.clone()));
        self.environments.push((index, variables.collect()));
        self
    }

    /// Connects nodes to the NATS servers through proxies, which can block the connections
    /// ([`Nodes::block`]).
    #[must_use]
    pub fn proxies(self) -> Self {
        Self { proxies: true, ..self }
    }

    /// Configures the NATS servers.
    #[must_use]
    pub fn nats(self, nats: ClusterBuilder) -> Self {
        Self { nats, ..self }
    }

    /// Sets the number of nodes.
    #[must_use]
    pub fn nodes(self, nodes: usize) -> Self {
        Self { nodes, ..self }
    }

    /// Makes this a standby site, which mirrors the log in another JetStream domain. Its nodes are numbered
    /// after `after`.
    #[must_use]
    pub fn mirrors(self, name: &str, domain: &str, after: usize) -> Self {
        Self { site: Some(Site { name: name.to_owned(), domain: domain.to_owned(), after }), ..self }
    }

    /// Starts everything and waits until it is ready.
    ///
    /// # Errors
    /// If something does not start.
    pub async fn try_start(self) -> Result<Nodes, NodesError> {
        let nats = self.nats.clone().try_start().await?;
        let mut servers = Vec::new();
        let mut proxies = Vec::new();
        for index in 0..self.nodes {
            let [address] = ports::find_free()?;
            // The node prefers its own NATS server.
            let servers_by_preference = (0..nats.size()).map(|step| (index + step) % nats.size());
            let mut urls = Vec::new();
            let mut node_proxies = Vec::new();
            for server in servers_by_preference {
                if self.proxies {
                    let proxy = TcpProxy::start(nats.address(server))?;
                    urls.push(format!("nats://{}", proxy.address()));
                    node_proxies.push(proxy);
                } else {
                    urls.push(nats.url(server));
                }
            }
            servers.push(self.prepare_server(index, address, urls, nats.network().is_some())?);
            proxies.push(node_proxies);
        }
        let mut nodes = Nodes { nats, servers, proxies };
        let replicas = nodes.nats.size().to_string();
        let command = match &self.site {
            None => vec!["cluster", "init", "--replicas", &replicas],
            Some(site) => vec!["cluster", "standby", "--domain", &site.domain, "--replicas", &replicas],
        };
        create_log(nodes.node(0), &command).await?;
        for index in 0..nodes.size() {
            let spawned = nodes.node_mut(index).spawn();
            spawned.map_err(|error| NodesError::Node { node: index, error })?;
        }
        for index in 0..nodes.size() {
            match self.site {
                None => nodes.try_wait_ready(index).await?,
                Some(_) => nodes.try_wait_readable(index).await?,
            }
        }
        Ok(nodes)
    }

    fn prepare_server(
        &self,
        index: usize,
        address: SocketAddr,
        urls: Vec<String>,
        has_network: bool,
    ) -> Result<Server, NodesError> {
        let mut cluster = toml::Table::new();
        let mut set = |key: &str, value: toml::Value| drop(cluster.insert(key.to_owned(), value));
        set("nats", urls.into_iter().map(toml::Value::from).collect::<Vec<_>>().into());
        set("name", CLUSTER.into());
        let number = index + 1 + self.site.as_ref().map_or(0, |site| site.after);
        set("node", i64::try_from(number).unwrap_or(i64::MAX).into());
        if let Some(site) = &self.site {
            set("site", site.name.as_str().into());
        }
        set("secret", SECRET.into());
        set("node_url", format!("http://{address}").into());
        set("user", nats::USER.into());
        set("password", nats::PASSWORD.into());
        if has_network {
            // The simulated machines have other addresses than loopback, but only this host reaches them.
            set("private_network", true.into());
        }
        let mut overlay = toml::Table::new();
        overlay.insert("cluster".to_owned(), cluster.into());
        let mut builder = self.server.clone().address(address).config(&overlay.to_string());
        if let Some((_, home)) = self.homes.iter().rfind(|(node, _)| *node == index) {
            builder = builder.home(home);
        }
        for (_, variables) in self.environments.iter().filter(|(node, _)| *node == index) {
            for (name, value) in variables {
                builder = builder.env(name, value);
            }
        }
        builder.prepare().map_err(|error| NodesError::Node { node: index, error })
    }
}

/// Runs the command that creates the log, as soon as all NATS servers can take a replica.
async fn create_log(node: &Server, command: &[&str]) -> Result<(), NodesError> {
    let started = Instant::now();
    loop {
        let output = node.run(command);
        if output.status.success() {
            return Ok(());
        }
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        if !text.contains("no suitable peers") || started.elapsed() > PLACEMENT_TIMEOUT {
            return Err(NodesError::Init(text));
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
}
