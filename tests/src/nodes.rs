//! A cluster on loopback with three NATS servers and three nodes. Nodes can be killed, paused, stopped and
//! restarted, alone or together with the NATS server of their machine.
//!
//! ```no_run
//! # async fn example() {
//! use alphorn_tests::nodes::Nodes;
//!
//! let mut nodes = Nodes::start().await;
//! let alice = nodes.register("alice").await; // all nodes know her
//! let room = alice.create_room(serde_json::json!({})).await;
//! nodes.kill_machine(0); // node 0 and nats-server 0
//! let alice = alice.with_client(nodes.client(1));
//! alice.send_text(&room, "after the failure").await;
//! nodes.restart_machine(0).await;
//! # }
//! ```
//!
//! Nodes are identified by their index, starting at 0. Node `i` prefers NATS server `i`. Nodes keep their
//! address and data when they are restarted. Dropping the value kills all processes and deletes their data.

mod builder;
mod failover_client;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use thiserror::Error;

pub use self::builder::NodesBuilder;
pub use self::failover_client::{FailoverClient, FailoverResponse, Failure, NodeSelector, Readiness};
use crate::failure::fail;
use crate::http::Client;
use crate::nats::{Cluster, NatsError};
use crate::server::{self, Server, ServerError};
use crate::tcp_proxy::TcpProxy;
use crate::user::User;

/// The name of the cluster.
pub const CLUSTER: &str = "alphorn";
/// The stream with the log of the cluster.
pub const STREAM: &str = "ALPHORN_alphorn";

/// Longest time until a node is ready.
const READY_TIMEOUT: Duration = Duration::from_secs(180);
/// Response timeout, because a node may be paused.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The reason why the nodes could not be started or changed.
#[derive(Debug, Error)]
pub enum NodesError {
    /// A NATS server failed.
    #[error(transparent)]
    Nats(#[from] NatsError),
    /// A node failed.
    #[error("node {node}: {error}")]
    Node {
        /// The index of the node.
        node: usize,
        /// The error.
        error: ServerError,
    },
    /// `alphorn cluster init` failed.
    #[error("alphorn cluster init: {0}")]
    Init(String),
    /// There is no free port.
    #[error("cannot find a free port: {0}")]
    Ports(#[from] std::io::Error),
    /// A node was not ready in time.
    #[error("node {node} was not ready within {READY_TIMEOUT:?}: {status}; log:\n{log}")]
    Timeout {
        /// The index of the node.
        node: usize,
        /// Its last response.
        status: String,
        /// The end of its log.
        log: String,
    },
}

/// Running nodes and NATS servers.
#[derive(Debug)]
pub struct Nodes {
    /// The NATS servers. They have the same indices as the nodes.
    pub nats: Cluster,
    servers: Vec<Server>,
    /// For each node, the proxies for its connections to the NATS servers, if enabled.
    proxies: Vec<Vec<TcpProxy>>,
}

impl Nodes {
    /// Starts three NATS servers and three nodes with open registration and no rate limits.
    ///
    /// # Panics
    /// If they do not start.
    pub async fn start() -> Self {
        match Self::builder().try_start().await {
            Ok(nodes) => nodes,
            Err(error) => fail(&error),
        }
    }

    /// Returns a builder for other clusters than those of [`Nodes::start`].
    #[must_use]
    pub fn builder() -> NodesBuilder {
        NodesBuilder::default()
    }

    /// Returns the number of nodes, including stopped ones.
    #[must_use]
    pub fn size(&self) -> usize {
        self.servers.len()
    }

    /// Returns a node.
    #[must_use]
    pub fn node(&self, index: usize) -> &Server {
        match self.servers.get(index) {
            Some(server) => server,
            None => fail(&format!("there is no node {index}")),
        }
    }

    /// Returns a mutable reference to a node.
    pub fn node_mut(&mut self, index: usize) -> &mut Server {
        match self.servers.get_mut(index) {
            Some(server) => server,
            None => fail(&format!("there is no node {index}")),
        }
    }

    /// Returns a client of a node with its own connections.
    #[must_use]
    pub fn client(&self, index: usize) -> Client {
        self.node(index).client().separate()
    }

    /// Returns clients of all nodes with their own connections.
    #[must_use]
    pub fn clients(&self) -> Vec<Client> {
        (0..self.size()).map(|index| self.client(index)).collect()
    }

    /// Returns a client that can use all nodes and starts with this one.
    #[must_use]
    pub fn failover_client(&self, first: usize) -> FailoverClient {
        FailoverClient::new(self.clients(), first)
    }

    /// Registers a user on the first node, and waits until all nodes know the account.
    ///
    /// # Panics
    /// If the registration fails, or a node does not know the account in time.
    pub async fn register(&self, name: &str) -> User {
        let user = match server::register(self.node(0).client(), name).await {
            Ok(user) => user,
            Err(error) => fail(&error),
        };
        self.wait_for_all_nodes(&user, "/_matrix/client/v3/account/whoami").await;
        user
    }

    /// Waits until all nodes return status 200 for a GET request of a user.
    ///
    /// # Panics
    /// If a node does not do so within a minute.
    pub async fn wait_for_all_nodes(&self, user: &User, path: &str) {
        for index in 0..self.size() {
            let deadline = Instant::now() + READY_TIMEOUT;
            let client = self.client(index).with_response_timeout(RESPONSE_TIMEOUT);
            loop {
                let response = client.get(Some(&user.access_token), path).await;
                match response {
                    Ok(response) if response.status == 200 => break,
                    Ok(response) if Instant::now() > deadline => {
                        fail(&format!("node {index}: {path}: {}", response.summary()));
                    }
                    Err(error) if Instant::now() > deadline => {
                        fail(&format!("node {index}: {path}: {error}"))
                    }
                    _ => tokio::time::sleep(POLL_INTERVAL).await,
                }
            }
        }
    }

    /// Kills a node with SIGKILL.
    pub fn kill(&mut self, index: usize) {
        self.node_mut(index).kill();
    }

    /// Kills a node and its NATS server with SIGKILL.
    pub fn kill_machine(&mut self, index: usize) {
        self.kill(index);
        self.nats.kill(index);
    }

    /// Blocks the connections between a node and all NATS servers. Clients can still reach it. Requires
    /// [`NodesBuilder::proxies`].
    pub fn block(&self, index: usize) {
        self.proxies.get(index).into_iter().flatten().for_each(TcpProxy::block);
    }

    /// Unblocks the connections of a node.
    pub fn unblock(&self, index: usize) {
        self.proxies.get(index).into_iter().flatten().for_each(TcpProxy::unblock);
    }

    /// Stops a node with SIGTERM.
    ///
    /// # Panics
    /// If it does not exit in time, or exits with an error.
    pub async fn stop(&mut self, index: usize) {
        self.node_mut(index).stop().await;
    }

    /// Starts or restarts a node without waiting.
    ///
    /// # Panics
    /// If the process cannot be started.
    pub fn spawn(&mut self, index: usize) {
        if let Err(error) = self.node_mut(index).spawn() {
            fail(&error);
        }
    }

    /// Starts or restarts a node, and waits until it is ready.
    ///
    /// # Panics
    /// If it does not become ready.
    pub async fn restart(&mut self, index: usize) {
        self.spawn(index);
        self.wait_ready(index).await;
    }

    /// Starts a node and its NATS server, and waits until both are ready.
    ///
    /// # Panics
    /// If they do not become ready.
    pub async fn restart_machine(&mut self, index: usize) {
        self.nats.spawn(index);
        self.spawn(index);
        self.nats.wait_ready().await;
        self.wait_ready(index).await;
    }

    /// Waits until `/ready` of a node returns status 200.
    ///
    /// # Panics
    /// If the node exits, or after the timeout.
    pub async fn wait_ready(&mut self, index: usize) {
        if let Err(error) = self.try_wait_ready(index).await {
            fail(&error);
        }
    }

    /// Waits until all NATS servers and nodes are ready.
    ///
    /// # Panics
    /// If one of them exits, or after the timeout.
    pub async fn wait_all_ready(&mut self) {
        self.nats.wait_ready().await;
        for index in 0..self.size() {
            self.wait_ready(index).await;
        }
    }

    /// Like [`Nodes::wait_ready`], but returns errors.
    ///
    /// # Errors
    /// If the node exits, or after the timeout.
    pub async fn try_wait_ready(&mut self, index: usize) -> Result<(), NodesError> {
        self.try_wait(index, "/ready").await
    }

    /// Waits until `/readable` of a node returns status 200.
    ///
    /// # Errors
    /// If the node exits, or after the timeout.
    pub async fn try_wait_readable(&mut self, index: usize) -> Result<(), NodesError> {
        self.try_wait(index, "/readable").await
    }

    async fn try_wait(&mut self, index: usize, path: &str) -> Result<(), NodesError> {
        let client = self.client(index).with_response_timeout(RESPONSE_TIMEOUT);
        let deadline = Instant::now() + READY_TIMEOUT;
        let mut status = String::from("no response");
        while Instant::now() < deadline {
            let server = self.node_mut(index);
            if let Some(exit_status) = server.exit_status() {
                let error = ServerError::Exited { status: exit_status, log: server.log_tail() };
                return Err(NodesError::Node { node: index, error });
            }
            match client.get(None, path).await {
                Ok(response) if response.status == 200 => return Ok(()),
                Ok(response) => status = response.summary(),
                Err(error) => status = error.to_string(),
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Err(NodesError::Timeout { node: index, status, log: self.node(index).log_tail() })
    }

    /// Runs `alphorn store check` for a node.
    ///
    /// # Errors
    /// The output if the check fails.
    pub fn check_store(&self, index: usize) -> Result<(), String> {
        let output = self.node(index).run(&["store", "check"]);
        if output.status.success() {
            return Ok(());
        }
        let text = [output.stdout, output.stderr].concat();
        Err(format!("store check of node {index}: {}\n{}", output.status, String::from_utf8_lossy(&text)))
    }

    /// Keeps all folders after the test, and returns their paths.
    pub fn keep(&mut self) -> Vec<PathBuf> {
        let mut folders = vec![self.nats.keep()];
        folders.extend(self.servers.iter_mut().map(Server::keep));
        folders
    }
}
