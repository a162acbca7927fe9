//! A real server process with its own folder, which is killed at the end of the test.

mod clock;
mod config;
mod log;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::time::{Duration, Instant};

use http::Method;
use rustix::process::Signal;
use serde_json::{Value, json};
use tempfile::TempDir;
use thiserror::Error;

use self::config::{base_config, merge};
use crate::binary;
use crate::failure::{expect_response, fail};
use crate::http::{Client, Response};
use crate::ports;
use crate::process::Process;
use crate::user::User;

/// The name of the server under test, which is part of all identifiers.
pub const SERVER_NAME: &str = "test.localhost";
/// The secret for registrations through the admin endpoint.
pub const SHARED_SECRET: &str = "a shared secret for tests only";
/// The password of all users that [`Server::register`] creates.
pub const PASSWORD: &str = "correct horse battery staple";

/// Longest time until the first response after a start.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
/// Longest time from SIGTERM until the process exits.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);
/// Number of attempts with new ports, in case another process uses one in the meantime.
const PORT_ATTEMPTS: u32 = 5;

/// The reason why a server could not be started or stopped.
#[derive(Debug, Error)]
pub enum ServerError {
    /// The executable is missing or cannot be built.
    #[error("{0}")]
    Binary(String),
    /// The configuration from the builder is not valid TOML.
    #[error("invalid test configuration: {0}")]
    Config(#[from] toml::de::Error),
    /// The operating system refused access to a file, port or process.
    #[error("cannot {0}: {1}")]
    System(&'static str, #[source] std::io::Error),
    /// The process exited too early.
    #[error("the server exited with {status}; log:\n{log}")]
    Exited {
        /// The exit status.
        status: String,
        /// The end of its log.
        log: String,
    },
    /// The server did not respond or exit in time.
    #[error("the server was not {state} within {timeout:?}; log:\n{log}")]
    Timeout {
        /// The expected state.
        state: &'static str,
        /// The timeout.
        timeout: Duration,
        /// The end of its log.
        log: String,
    },
}

/// Builder for a server under test.
#[derive(Clone, Debug, Default)]
pub struct ServerBuilder {
    fragments: Vec<String>,
    environment: Vec<(String, String)>,
    binary: Option<PathBuf>,
    home: Option<PathBuf>,
    address: Option<SocketAddr>,
    is_standalone: bool,
    has_moving_clock: bool,
}

impl ServerBuilder {
    /// Uses the log in SQLite even with `ALPHORN_TEST_LOG=jetstream`, for tests of what only a single server does.
    #[must_use]
    pub fn standalone(self) -> Self {
        Self { is_standalone: true, ..self }
    }

    /// Runs `alphorn-moving-clock`, whose time [`Server::advance`] can move.
    #[must_use]
    pub fn moving_clock(self) -> Self {
        Self { has_moving_clock: true, ..self }
    }

    /// Sets the address of the server. Default: a free port on loopback.
    #[must_use]
    pub fn address(self, address: SocketAddr) -> Self {
        Self { address: Some(address), ..self }
    }

    /// Uses another executable than the one that [`binary::alphorn`] finds.
    #[must_use]
    pub fn binary(mut self, path: &Path) -> Self {
        self.binary = Some(path.to_owned());
        self
    }

    /// Stores data, configuration and log in this folder, which is kept after the test. Existing data is used
    /// again.
    #[must_use]
    pub fn home(mut self, path: &Path) -> Self {
        self.home = Some(path.to_owned());
        self
    }

    /// Merges TOML into the configuration. Later values take precedence.
    #[must_use]
    pub fn config(mut self, fragment: &str) -> Self {
        self.fragments.push(fragment.to_owned());
        self
    }

    /// Sets an environment variable of the server.
    #[must_use]
    pub fn env(mut self, name: &str, value: &str) -> Self {
        self.environment.push((name.to_owned(), value.to_owned()));
        self
    }

    /// Starts the server and waits until it responds.
    ///
    /// # Panics
    /// If it does not start. The message contains the end of its log.
    pub async fn start(self) -> Server {
        match self.try_start().await {
            Ok(server) => server,
            Err(error) => fail(&error),
        }
    }

    /// Like [`ServerBuilder::start`], but returns errors.
    ///
    /// # Errors
    /// If the server does not start.
    pub async fn try_start(self) -> Result<Server, ServerError> {
        let is_standalone = self.is_standalone;
        let mut server = self.prepare()?;
        if !is_standalone {
            server.choose_log().await?;
        }
        server.launch().await?;
        Ok(server)
    }

    /// Creates the folder and the configuration without starting the server.
    ///
    /// # Errors
    /// If there is no executable, no folder or no valid configuration.
    pub fn prepare(self) -> Result<Server, ServerError> {
        let binary = match self.binary {
            Some(binary) => binary,
            None if self.has_moving_clock => binary::moving_clock().map_err(ServerError::Binary)?,
            None => binary::alphorn().map_err(ServerError::Binary)?,
        };
        let home = Home::create(self.home).map_err(|error| ServerError::System("create a folder", error))?;
        let mut overlay = toml::Table::new();
        for fragment in &self.fragments {
            merge(&mut overlay, toml::from_str(fragment)?);
        }
        let address = match self.address {
            Some(address) => address,
            None => free_address()?,
        };
        let server = Server {
            client: Client::new(address),
            address,
            binary,
            overlay,
            environment: self.environment,
            process: None,
            home,
        };
        // Commands may be run before the server starts.
        server.write_config()?;
        Ok(server)
    }
}

/// The folder for data, configuration and log.
#[derive(Debug)]
enum Home {
    /// Deleted with the server.
    Temporary(TempDir),
    /// A folder that is kept.
    Persistent(PathBuf),
}

impl Home {
    fn create(path: Option<PathBuf>) -> std::io::Result<Self> {
        match path {
            Some(path) => std::fs::create_dir_all(&path).map(|()| Self::Persistent(path)),
            None => tempfile::Builder::new().prefix("alphorn-test-").tempdir().map(Self::Temporary),
        }
    }

    fn path(&self) -> &Path {
        match self {
            Self::Temporary(home) => home.path(),
            Self::Persistent(path) => path,
        }
    }
}

/// A server process. Dropping the value kills the process and deletes its folder.
#[derive(Debug)]
pub struct Server {
    client: Client,
    address: SocketAddr,
    binary: PathBuf,
    overlay: toml::Table,
    environment: Vec<(String, String)>,
    process: Option<Process>,
    home: Home,
}

impl Server {
    /// Starts a server with the settings of most tests: open registration, no rate limits, and fast password
    /// hashing.
    pub async fn start() -> Self {
        Self::builder().start().await
    }

    /// Returns a builder for other servers than those of [`Server::start`].
    #[must_use]
    pub fn builder() -> ServerBuilder {
        ServerBuilder::default()
    }

    /// Returns the executable.
    #[must_use]
    pub fn binary(&self) -> &Path {
        &self.binary
    }

    /// Uses another executable from the next start on.
    pub fn set_binary(&mut self, path: &Path) {
        self.binary = path.to_owned();
    }

    /// Returns the address of the client-server API (plain HTTP).
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the data folder.
    #[must_use]
    pub fn data_dir(&self) -> PathBuf {
        self.home.path().join("data")
    }

    /// Returns the path of the configuration file.
    #[must_use]
    pub fn config_file(&self) -> PathBuf {
        self.home.path().join("alphorn.toml")
    }

    /// Returns the process id of the running server.
    #[must_use]
    pub fn pid(&self) -> Option<u32> {
        self.process.as_ref().map(Process::pid)
    }

    /// Returns a client for requests without a user.
    #[must_use]
    pub fn client(&self) -> &Client {
        &self.client
    }

    /// Sends a GET request without an access token.
    pub async fn get(&self, path: &str) -> Response {
        expect_response(self.client.get(None, path).await)
    }

    /// Sends a POST request without an access token.
    pub async fn post(&self, path: &str, body: Value) -> Response {
        expect_response(self.client.json(Method::POST, None, path, &body).await)
    }

    /// Registers a user with [`PASSWORD`].
    pub async fn register(&self, name: &str) -> User {
        match register(&self.client, name).await {
            Ok(user) => user,
            Err(error) => fail(&error),
        }
    }

    /// Signs a user in on a new device.
    pub async fn login(&self, name: &str) -> User {
        let body = json!({
            "type": "m.login.password",
            "identifier": {"type": "m.id.user", "user": name},
            "password": PASSWORD,
        });
        let body = self.post("/_matrix/client/v3/login", body).await.expect_ok();
        match User::from_login(&self.client, &body) {
            Some(user) => user,
            None => fail(&format!("login of {name}: incomplete response {body}")),
        }
    }

    /// Runs a command of the executable with this server's configuration, for example `["store", "check"]`,
    /// and waits until it exits.
    pub fn run(&self, arguments: &[&str]) -> Output {
        let output = self.command(arguments).stdin(Stdio::null()).output();
        match output {
            Ok(output) => output,
            Err(error) => fail(&format!("cannot run alphorn {arguments:?}: {error}")),
        }
    }

    /// Like [`Server::run`], but does not block the thread.
    ///
    /// # Panics
    /// If the command cannot be run.
    pub async fn run_async(&self, arguments: &[&str]) -> Output {
        let mut command = self.command(arguments);
        command.stdin(Stdio::null());
        match tokio::task::spawn_blocking(move || command.output()).await {
            Ok(Ok(output)) => output,
            Ok(Err(error)) => fail(&format!("cannot run alphorn {arguments:?}: {error}")),
            Err(error) => fail(&format!("cannot run alphorn {arguments:?}: {error}")),
        }
    }

    /// Kills the server with SIGKILL, and waits until it has exited.
    pub fn kill(&mut self) {
        self.process = None;
    }

    /// Pauses the server with SIGSTOP. It keeps its connections, but does not respond.
    ///
    /// # Panics
    /// If the server is not running.
    pub fn pause(&self) {
        self.signal(Signal::STOP);
    }

    /// Resumes a paused server with SIGCONT.
    ///
    /// # Panics
    /// If the server is not running.
    pub fn resume(&self) {
        self.signal(Signal::CONT);
    }

    fn signal(&self, signal: Signal) {
        let sent = match &self.process {
            Some(process) => process.signal(signal),
            None => Err(std::io::Error::other("the server is not running")),
        };
        if let Err(error) = sent {
            fail(&ServerError::System("send a signal to the server", error));
        }
    }

    /// Stops the server with SIGTERM.
    ///
    /// # Panics
    /// If it does not exit in time, or exits with an error.
    pub async fn stop(&mut self) {
        if let Err(error) = self.try_stop().await {
            fail(&error);
        }
    }

    /// Starts the server again with the same data and address.
    ///
    /// # Panics
    /// If it does not start.
    pub async fn start_again(&mut self) {
        if let Err(error) = self.launch().await {
            fail(&error);
        }
    }

    /// Merges settings into the configuration of the next start.
    pub fn configure(&mut self, settings: toml::Table) {
        merge(&mut self.overlay, settings);
    }

    /// Lets the next start have none of the variables of [`ServerBuilder::env`].
    pub fn clear_environment(&mut self) {
        self.environment.clear();
    }

    /// Returns the name of the server's cluster, if it has one.
    pub fn cluster_name(&self) -> Option<String> {
        Some(self.overlay.get("cluster")?.get("name")?.as_str()?.to_owned())
    }

    /// If the restored data belonged to the cluster with the name `lost`, makes it the log of a new cluster.
    ///
    /// # Errors
    /// If a command fails.
    pub async fn replace_lost_cluster(&mut self, lost: Option<String>) -> Result<(), ServerError> {
        if let Some(name) = lost {
            let name = format!("cluster.name={name}");
            let output = self.run(&["--set", &name, "cluster", "leave", "--without-files"]);
            if !output.status.success() {
                let log = String::from_utf8_lossy(&output.stderr).into_owned();
                return Err(ServerError::Exited { status: output.status.to_string(), log });
            }
        }
        self.choose_log().await
    }

    /// Creates a cluster log for this server if the tests are run with JetStream.
    async fn choose_log(&mut self) -> Result<(), ServerError> {
        let Some(init) = log::init().filter(|_| !self.overlay.contains_key("cluster")) else { return Ok(()) };
        let overlay = log::overlay(self.home.path()).await?;
        merge(&mut self.overlay, overlay);
        self.write_config()?;
        let output = self.run(&init.each_ref().map(String::as_str));
        let errors = String::from_utf8_lossy(&output.stderr).into_owned();
        if output.status.success() || errors.contains("has a log already") {
            return Ok(());
        }
        Err(ServerError::Exited { status: output.status.to_string(), log: errors })
    }

    /// Starts the process without waiting.
    ///
    /// # Errors
    /// If the process cannot be started.
    pub fn spawn(&mut self) -> Result<(), ServerError> {
        self.kill();
        self.write_config()?;
        let log = self.log_file().map_err(|error| ServerError::System("open the log", error))?;
        let stderr = log.try_clone().map_err(|error| ServerError::System("open the log", error))?;
        let mut command = self.command(&["serve"]);
        command.envs(self.environment.iter().map(|(name, value)| (name, value))).stdout(log).stderr(stderr);
        let process = Process::spawn(&mut command);
        self.process = Some(process.map_err(|error| ServerError::System("start the server", error))?);
        Ok(())
    }

    /// Starts the process and waits until it responds. If another process uses the port, a new one is
    /// selected.
    ///
    /// # Errors
    /// If it does not start.
    pub async fn launch(&mut self) -> Result<(), ServerError> {
        let first_start = !self.data_dir().join("alphorn.db").exists();
        for _ in 1..PORT_ATTEMPTS {
            self.spawn()?;
            match self.wait_ready().await {
                Err(ServerError::Exited { log, .. }) if first_start && log.contains("in use") => {
                    self.address = free_address()?;
                    self.client = Client::new(self.address);
                }
                other => return other,
            }
        }
        self.spawn()?;
        self.wait_ready().await
    }

    /// Waits until the server responds to `GET /_matrix/client/versions`.
    ///
    /// # Errors
    /// If the process exits or does not respond in time.
    pub async fn wait_ready(&mut self) -> Result<(), ServerError> {
        let client = self.client.separate().with_response_timeout(Duration::from_secs(2));
        let deadline = Instant::now() + READY_TIMEOUT;
        while Instant::now() < deadline {
            if let Some(status) = self.exit_status() {
                return Err(ServerError::Exited { status, log: self.log_tail() });
            }
            if let Ok(response) = client.get(None, "/_matrix/client/versions").await
                && response.status == 200
            {
                return Ok(());
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        Err(ServerError::Timeout { state: "ready", timeout: READY_TIMEOUT, log: self.log_tail() })
    }

    /// Returns the exit status if the process has exited unexpectedly.
    pub fn exit_status(&mut self) -> Option<String> {
        let status = self.process.as_mut()?.exit_status()?;
        self.process = None;
        Some(status)
    }

    /// Returns the lines of the server's log that contain errors or panics.
    #[must_use]
    pub fn log_errors(&self) -> Vec<String> {
        let text = self.log_text();
        let is_error = |line: &&str| {
            let is_own_error = line.contains(r#""level":"ERROR""#) && line.contains(r#""target":"alphorn"#);
            is_own_error || line.contains("panicked at")
        };
        text.lines().filter(is_error).map(str::to_owned).collect()
    }

    /// Returns the complete log of the server.
    #[must_use]
    pub fn log_text(&self) -> String {
        let log = std::fs::read(self.home.path().join("server.log")).unwrap_or_default();
        String::from_utf8_lossy(&log).into_owned()
    }

    /// Returns the end of the server's log.
    #[must_use]
    pub fn log_tail(&self) -> String {
        let text = self.log_text();
        let lines: Vec<&str> = text.lines().collect();
        lines.iter().skip(lines.len().saturating_sub(40)).copied().collect::<Vec<_>>().join("\n")
    }

    /// Keeps the folder after the test, and returns its path.
    pub fn keep(&mut self) -> PathBuf {
        if let Home::Temporary(home) = &mut self.home {
            home.disable_cleanup(true);
        }
        self.home.path().to_owned()
    }

    /// Like [`Server::stop`], but returns errors.
    ///
    /// # Errors
    /// If the process does not exit in time, or exits with an error.
    pub async fn try_stop(&mut self) -> Result<(), ServerError> {
        let Some(process) = &self.process else { return Ok(()) };
        process.signal(Signal::TERM).map_err(|error| ServerError::System("send SIGTERM", error))?;
        let deadline = Instant::now() + STOP_TIMEOUT;
        while Instant::now() < deadline {
            if let Some(status) = self.exit_status() {
                let success = status == "exit status: 0";
                return if success {
                    Ok(())
                } else {
                    Err(ServerError::Exited { status, log: self.log_tail() })
                };
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        Err(ServerError::Timeout { state: "stopped", timeout: STOP_TIMEOUT, log: self.log_tail() })
    }

    /// Returns a command with this server's configuration. The test's own `ALPHORN_` variables are removed,
    /// because the program would use them as settings.
    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(&self.binary);
        for (name, _) in std::env::vars_os() {
            if name.to_string_lossy().starts_with("ALPHORN_") {
                command.env_remove(name);
            }
        }
        command.args(arguments).arg("--config").arg(self.config_file()).env("MOVING_CLOCK", self.home.path());
        command
    }

    fn log_file(&self) -> std::io::Result<std::fs::File> {
        std::fs::File::options().create(true).append(true).open(self.home.path().join("server.log"))
    }

    fn write_config(&self) -> Result<(), ServerError> {
        let mut table = base_config(self.address, &self.data_dir());
        merge(&mut table, self.overlay.clone());
        std::fs::write(self.config_file(), table.to_string())
            .map_err(|error| ServerError::System("write the configuration", error))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("--- end of the server's log\n{}", self.log_tail());
        }
        self.kill();
    }
}

/// Registers a user with [`PASSWORD`] (`m.login.dummy`).
///
/// # Errors
/// A description of the response, if the registration fails.
pub async fn register(client: &Client, name: &str) -> Result<User, String> {
    let body = json!({"username": name, "password": PASSWORD, "auth": {"type": "m.login.dummy"}});
    let response = client.json(Method::POST, None, "/_matrix/client/v3/register", &body).await;
    let response = response.map_err(|error| format!("registration of {name}: {error}"))?;
    User::from_login(client, &response.json())
        .ok_or_else(|| format!("registration of {name}: {}", response.summary()))
}

fn free_address() -> Result<SocketAddr, ServerError> {
    let found = ports::find_free::<1>().map_err(|error| ServerError::System("find a free port", error))?;
    Ok(found[0])
}
