//! A cluster of NATS servers with JetStream on loopback.
//!
//! ```no_run
//! # async fn example() {
//! use alphorn_tests::nats::Cluster;
//!
//! let mut cluster = Cluster::start(3).await;
//! let addresses = cluster.urls(); // for the client, with `cluster.credentials()`
//! let leader = cluster.meta_leader().await.unwrap();
//! cluster.kill(leader);
//! cluster.wait_ready().await; // the others have elected a new leader
//! cluster.restart(leader).await;
//! # }
//! ```
//!
//! Servers are identified by their index, starting at 0. They keep their ports, names and disks when they are
//! restarted. Acknowledged messages are flushed to disk, as in production (docs/install/own-nats.md). The servers are
//! killed when the value is dropped, and also if the test process crashes.

mod builder;
mod certificates;
mod config;
mod monitor;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use rustix::process::Signal;
use tempfile::TempDir;
use thiserror::Error;

pub use self::builder::ClusterBuilder;
use self::certificates::Files;
use self::monitor::Monitor;
use crate::failure::fail;
use crate::network::Network;
use crate::process::Process;

/// The user of the account with JetStream.
pub const USER: &str = "alphorn";
/// The password of [`USER`].
pub const PASSWORD: &str = "the log's password for tests only";
/// The user of the system account, which can change leaders and remove servers.
pub const SYSTEM_USER: &str = "operator";
/// The password of [`SYSTEM_USER`].
pub const SYSTEM_PASSWORD: &str = "the operator's password for tests only";

/// Longest time until a cluster or server is ready. An election takes 4 to 9 seconds.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
/// Longest time from SIGTERM until the process exits.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The reason why a cluster could not be started or changed.
#[derive(Debug, Error)]
pub enum NatsError {
    /// There is no `nats-server` executable.
    #[error(transparent)]
    Binary(#[from] alphorn_nats_server::NatsServerError),
    /// Certificates could not be created.
    #[error("cannot create certificates: {0}")]
    Certificates(#[from] rcgen::Error),
    /// The operating system refused access to a file, port or process.
    #[error("cannot {0}: {1}")]
    System(&'static str, #[source] std::io::Error),
    /// A server exited unexpectedly.
    #[error("nats-server {name} exited with {status}; log:\n{log}")]
    Exited {
        /// The server's name.
        name: String,
        /// The exit status.
        status: String,
        /// The end of its log.
        log: String,
    },
    /// Something did not happen in time.
    #[error("{expectation} within {timeout:?}; logs:\n{log}")]
    Timeout {
        /// What was expected.
        expectation: String,
        /// The timeout.
        timeout: Duration,
        /// The ends of all logs.
        log: String,
    },
}

/// A server: its persistent settings, and its process while it is running.
#[derive(Debug)]
struct Member {
    name: String,
    client: SocketAddr,
    routes: SocketAddr,
    leaf: SocketAddr,
    monitor: Monitor,
    folder: PathBuf,
    store: PathBuf,
    process: Option<Process>,
}

/// Connected NATS servers. Dropping the value kills them and deletes their data.
#[derive(Debug)]
pub struct Cluster {
    binary: PathBuf,
    members: Vec<Member>,
    layout: ClusterBuilder,
    files: Option<Files>,
    home: TempDir,
}

impl Cluster {
    /// Starts a number of servers (usually 1 or 3) without TLS, and waits until they have a leader.
    ///
    /// # Panics
    /// If they do not start. The message contains the ends of their logs.
    pub async fn start(servers: usize) -> Self {
        Self::builder().servers(servers).start().await
    }

    /// Returns a builder for other clusters than those of [`Cluster::start`].
    #[must_use]
    pub fn builder() -> ClusterBuilder {
        ClusterBuilder::default()
    }

    /// Returns the number of servers, including stopped ones.
    #[must_use]
    pub fn size(&self) -> usize {
        self.members.len()
    }

    /// Returns the client URLs of all servers: `nats://127.0.0.1:PORT`, or `tls://…`.
    #[must_use]
    pub fn urls(&self) -> Vec<String> {
        (0..self.size()).map(|index| self.url(index)).collect()
    }

    /// Returns the client URL of a server.
    #[must_use]
    pub fn url(&self, index: usize) -> String {
        let scheme = if self.files.is_some() { "tls" } else { "nats" };
        format!("{scheme}://{}", self.member(index).client)
    }

    /// Returns the client address of a server.
    #[must_use]
    pub fn address(&self, index: usize) -> SocketAddr {
        self.member(index).client
    }

    /// Returns the address for the servers of another site.
    #[must_use]
    pub fn leaf_address(&self, index: usize) -> SocketAddr {
        self.member(index).leaf
    }

    /// Returns user and password for clients: [`USER`] and [`PASSWORD`].
    #[must_use]
    pub fn credentials(&self) -> (&'static str, &'static str) {
        (USER, PASSWORD)
    }

    /// Returns the CA certificate for clients (PEM), if the cluster uses TLS.
    #[must_use]
    pub fn ca_file(&self) -> Option<&Path> {
        self.files.as_ref().map(|files| files.authority.as_path())
    }

    /// Returns the name of a server.
    #[must_use]
    pub fn name(&self, index: usize) -> &str {
        &self.member(index).name
    }

    /// Returns the index of the server with this name.
    #[must_use]
    pub fn index_of(&self, name: &str) -> Option<usize> {
        self.members.iter().position(|member| member.name == name)
    }

    /// Returns the process id of a running server.
    #[must_use]
    pub fn pid(&self, index: usize) -> Option<u32> {
        self.member(index).process.as_ref().map(Process::pid)
    }

    /// Returns the folder with the streams of a server.
    #[must_use]
    pub fn store_dir(&self, index: usize) -> &Path {
        &self.member(index).store
    }

    /// Kills a server with SIGKILL, even if it is paused, and waits until it has exited.
    pub fn kill(&mut self, index: usize) {
        self.member_mut(index).process = None;
    }

    /// Kills all servers at the same time with SIGKILL.
    pub fn kill_all(&mut self) {
        for process in self.members.iter().filter_map(|member| member.process.as_ref()) {
            // An error means that the process has already exited.
            let _ = process.signal(Signal::KILL);
        }
        (0..self.size()).for_each(|index| self.kill(index));
    }

    /// Stops a server with SIGTERM, so that it hands over leadership, and waits until it has exited.
    ///
    /// # Panics
    /// If the process does not exit in time.
    pub async fn terminate(&mut self, index: usize) {
        self.signal(index, Signal::TERM);
        let deadline = Instant::now() + STOP_TIMEOUT;
        while self.member_mut(index).exit_status().is_none() {
            if Instant::now() > deadline {
                fail(&self.timeout_error(format!("{} did not exit", self.name(index)), STOP_TIMEOUT));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Pauses a server with SIGSTOP. It keeps its connections, but does not respond.
    ///
    /// # Panics
    /// If the server is not running.
    pub fn pause(&mut self, index: usize) {
        self.signal(index, Signal::STOP);
        if let Some(process) = &mut self.member_mut(index).process {
            process.paused = true;
        }
    }

    /// Resumes a paused server with SIGCONT.
    ///
    /// # Panics
    /// If the server is not running.
    pub fn resume(&mut self, index: usize) {
        self.signal(index, Signal::CONT);
        if let Some(process) = &mut self.member_mut(index).process {
            process.paused = false;
        }
    }

    /// Returns the simulated network, if each server has its own machine.
    #[must_use]
    pub fn network(&self) -> Option<&Network> {
        self.layout.network.as_deref()
    }

    /// Starts or restarts a server with the same ports and disk, and waits until it has caught up. This
    /// requires a quorum. Otherwise, use [`Cluster::spawn`] for several servers and then
    /// [`Cluster::wait_ready`].
    ///
    /// # Panics
    /// If the server does not start.
    pub async fn restart(&mut self, index: usize) {
        self.spawn(index);
        self.wait_ready().await;
    }

    /// Like [`Cluster::restart`], but without waiting.
    ///
    /// # Panics
    /// If the process cannot be started.
    pub fn spawn(&mut self, index: usize) {
        if let Err(error) = self.try_spawn(index) {
            fail(&error);
        }
    }

    /// Adds a server to replace a lost one, and returns its index. This does not work for a single server,
    /// which is not configured as part of a cluster.
    ///
    /// # Panics
    /// If the server does not start.
    pub async fn add_server(&mut self) -> usize {
        let index = self.size();
        let written = self.layout.prepare_server(index, self.home.path()).and_then(|member| {
            self.members.push(member);
            // The new server announces itself to the others. Their new configuration applies after a restart.
            self.layout.write_configs(&self.members, self.files.as_ref())
        });
        if let Err(error) = written {
            fail(&NatsError::System("prepare a server", error));
        }
        self.restart(index).await;
        index
    }

    /// Kills a server and deletes its streams.
    ///
    /// # Panics
    /// If they cannot be deleted.
    pub fn wipe(&mut self, index: usize) {
        self.kill(index);
        let store = self.member(index).store.join("jetstream");
        if let Err(error) = std::fs::remove_dir_all(&store) {
            fail(&NatsError::System("delete a server's streams", error));
        }
    }

    /// Waits until all servers that are neither stopped nor paused are healthy, have a leader, and form a
    /// quorum.
    ///
    /// # Panics
    /// If a server exits, or after the timeout.
    pub async fn wait_ready(&mut self) {
        if let Err(error) = self.try_wait_ready().await {
            fail(&error);
        }
    }

    /// Returns the leader of the cluster's metadata group, if there is one.
    ///
    /// A leader that has lost the connection to the others may be returned for up to 10 seconds.
    pub async fn meta_leader(&self) -> Option<usize> {
        self.meta().await.map(|(leader, _)| leader)
    }

    /// Returns the leader of a stream, if there is one.
    pub async fn stream_leader(&self, stream: &str) -> Option<usize> {
        for index in self.available() {
            let member = self.member(index);
            if member.monitor.stream_leader(stream).await.is_some_and(|leader| leader == member.name) {
                return Some(index);
            }
        }
        None
    }

    /// Waits until a stream has a leader, and returns it.
    ///
    /// # Panics
    /// If there is no leader in time.
    pub async fn wait_stream_leader(&self, stream: &str) -> usize {
        let deadline = Instant::now() + READY_TIMEOUT;
        while Instant::now() < deadline {
            if let Some(leader) = self.stream_leader(stream).await {
                return leader;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        fail(&self.timeout_error(format!("stream {stream} has no leader"), READY_TIMEOUT))
    }

    /// Returns the end of a server's log.
    #[must_use]
    pub fn log_tail(&self, index: usize) -> String {
        self.member(index).log_tail()
    }

    /// Keeps configurations, logs and streams after the test, and returns their folder.
    pub fn keep(&mut self) -> PathBuf {
        self.home.disable_cleanup(true);
        self.home.path().to_owned()
    }

    fn try_spawn(&mut self, index: usize) -> Result<(), NatsError> {
        let mut command = match &self.layout.network {
            None => Command::new(&self.binary),
            Some(network) => network.command(index, &self.binary),
        };
        let member = self.member_mut(index);
        member.process = None;
        let mut start = || {
            let log = std::fs::File::options().create(true).append(true).open(member.log_file())?;
            command.arg("--config").arg(member.config_file()).stdout(log.try_clone()?).stderr(log);
            Process::spawn(&mut command)
        };
        member.process = Some(start().map_err(|error| NatsError::System("start nats-server", error))?);
        Ok(())
    }

    async fn try_wait_ready(&mut self) -> Result<(), NatsError> {
        let deadline = Instant::now() + READY_TIMEOUT;
        while Instant::now() < deadline {
            for member in &mut self.members {
                if let Some(status) = member.exit_status() {
                    return Err(NatsError::Exited {
                        name: member.name.clone(),
                        status,
                        log: member.log_tail(),
                    });
                }
            }
            if self.all_healthy().await && self.has_quorum().await {
                return Ok(());
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Err(self.timeout_error("the cluster is not ready".to_owned(), READY_TIMEOUT))
    }

    /// Returns the leader and the size of a quorum.
    async fn meta(&self) -> Option<(usize, u64)> {
        for index in self.available() {
            let member = self.member(index);
            if let Some(meta) = member.monitor.meta().await
                && meta.leader == member.name
            {
                return Some((index, meta.quorum));
            }
        }
        None
    }

    /// Returns true if there is a leader and a quorum.
    async fn has_quorum(&self) -> bool {
        let available = u64::try_from(self.available().len()).unwrap_or_default();
        self.size() == 1 || self.meta().await.is_some_and(|(_, quorum)| available >= quorum)
    }

    async fn all_healthy(&self) -> bool {
        for index in self.available() {
            if !self.member(index).monitor.is_healthy().await {
                return false;
            }
        }
        true
    }

    /// Returns the servers that are neither stopped nor paused.
    fn available(&self) -> Vec<usize> {
        let available = |member: &Member| member.process.as_ref().is_some_and(|process| !process.paused);
        self.members
            .iter()
            .enumerate()
            .filter(|(_, member)| available(member))
            .map(|(index, _)| index)
            .collect()
    }

    fn signal(&self, index: usize, signal: Signal) {
        let sent = match &self.member(index).process {
            Some(process) => process.signal(signal),
            None => Err(std::io::Error::other("the server is not running")),
        };
        if let Err(error) = sent {
            fail(&NatsError::System("send a signal to nats-server", error));
        }
    }

    fn timeout_error(&self, expectation: String, timeout: Duration) -> NatsError {
        NatsError::Timeout { expectation, timeout, log: self.logs() }
    }

    fn logs(&self) -> String {
        let log = |member: &Member| format!("--- {}\n{}", member.name, member.log_tail());
        self.members.iter().map(log).collect::<Vec<_>>().join("\n")
    }

    fn member(&self, index: usize) -> &Member {
        match self.members.get(index) {
            Some(member) => member,
            None => fail(&format!("there is no server {index} (servers: {})", self.size())),
        }
    }

    fn member_mut(&mut self, index: usize) -> &mut Member {
        let size = self.size();
        match self.members.get_mut(index) {
            Some(member) => member,
            None => fail(&format!("there is no server {index} (servers: {size})")),
        }
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("--- end of the NATS servers' logs\n{}", self.logs());
        }
        self.kill_all();
    }
}

impl Member {
    fn config_file(&self) -> PathBuf {
        self.folder.join("nats.conf")
    }

    fn log_file(&self) -> PathBuf {
        self.folder.join("nats.log")
    }

    fn log_tail(&self) -> String {
        let log = std::fs::read(self.log_file()).unwrap_or_default();
        let text = String::from_utf8_lossy(&log);
        let lines: Vec<&str> = text.lines().collect();
        lines.iter().skip(lines.len().saturating_sub(20)).copied().collect::<Vec<_>>().join("\n")
    }

    /// Returns the exit status if the process has exited unexpectedly.
    fn exit_status(&mut self) -> Option<String> {
        let status = self.process.as_mut()?.exit_status()?;
        self.process = None;
        Some(status)
    }
}
