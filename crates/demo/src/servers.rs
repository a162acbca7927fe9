//! One server, or three nodes with a log server each, on free loopback ports.
//!
//! The usual ports are never used: a browser stores sessions and keys by address, and those of a real server must not meet
//! those of a demo. The visitor uses the first node, which the tour stops, and the staff use the last.

use std::fs::{self, File};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::Result;
use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpSocket};
use tokio::time::sleep;

use crate::api::Api;
use crate::hospital::SERVER_NAME;
use crate::processes::Processes;
use crate::{nats, secrets};

const CLUSTER_SIZE: usize = 3;
/// The passwords are random, so a cheap hash is enough, and the demo starts sooner.
const PASSWORD_HASH_KIB: u32 = 64;
const START_TIMEOUT: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

struct Machine {
    node: String,
    log_server: String,
    http: SocketAddr,
    log_clients: SocketAddr,
    log_route: SocketAddr,
}

impl Machine {
    fn url(&self) -> String {
        format!("http://localhost:{}", self.http.port())
    }
}

pub(crate) struct Servers {
    processes: Processes,
    alphorn: PathBuf,
    nats: Option<PathBuf>,
    machines: Vec<Machine>,
    dead_proxy: SocketAddr,
}

/// Starts the servers' HTTP proxy, which closes every connection, so that no request reaches another host. The servers would
/// report a closed port as a fault.
async fn start_dead_proxy() -> Result<SocketAddr> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let address = listener.local_addr()?;

    tokio::spawn(async move {
        while let Ok(connection) = listener.accept().await {
            drop(connection);
        }
    });
    Ok(address)
}

fn reserve_port() -> Result<TcpSocket> {
    let socket = TcpSocket::new_v4()?;
    socket.bind((Ipv4Addr::LOCALHOST, 0).into())?;
    Ok(socket)
}

fn plan_machines(count: usize) -> Result<Vec<Machine>> {
    // The ports stay reserved until all are chosen, so that they differ.
    let mut reserved = Vec::new();
    let mut free_address = || anyhow::Ok(reserved.push_mut(reserve_port()?).local_addr()?);

    let machine = |number| {
        Ok(Machine {
            node: format!("node-{number}"),
            log_server: format!("log-server-{number}"),
            http: free_address()?,
            log_clients: free_address()?,
            log_route: free_address()?,
        })
    };
    (1..=count).map(machine).collect()
}

impl Servers {
    /// Starts a cluster with this NATS server, or else a single server, and waits until it is ready.
    pub(crate) async fn start(nats: Option<PathBuf>) -> Result<Self> {
        let alphorn = std::env::current_exe()?;
        let dead_proxy = start_dead_proxy().await?;
        let machines = plan_machines(if nats.is_some() { CLUSTER_SIZE } else { 1 })?;
        let servers = Self { processes: Processes::new(&alphorn)?, alphorn, nats, machines, dead_proxy };
        servers.write_configs()?;

        if servers.is_cluster() {
            servers.machines.iter().try_for_each(|machine| servers.start_log_server(machine))?;
            servers.wait_for(async || servers.run(&["cluster", "init"], "").await).await?;
        }

        servers.machines.iter().try_for_each(|machine| servers.start_node(machine))?;
        for machine in &servers.machines {
            let api = Api::new(machine.http)?;
            servers.wait_for(async || api.check_ready().await).await?;
        }
        Ok(servers)
    }

    pub(crate) const fn is_cluster(&self) -> bool {
        self.nats.is_some()
    }

    pub(crate) fn folder(&self) -> &Path {
        &self.processes.folder
    }

    pub(crate) fn public_url(&self) -> String {
        self.machines[0].url()
    }

    /// Returns a client of the staff's node.
    pub(crate) fn api(&self) -> Result<Api> {
        Api::new(self.last().http)
    }

    /// Runs a command of `alphorn` on the staff's node.
    pub(crate) async fn run(&self, arguments: &[&str], input: &str) -> Result<()> {
        let input_file = self.folder().join("input");
        fs::write(&input_file, input)?;

        let mut command = tokio::process::Command::from(self.command(self.last()));
        let output = command.args(arguments).stdin(File::open(input_file)?).output().await?;
        let complaint = String::from_utf8_lossy(&output.stderr);
        anyhow::ensure!(output.status.success(), "alphorn {}: {}", arguments.join(" "), complaint.trim());
        Ok(())
    }

    pub(crate) fn kill_first_machine(&self) -> Result<()> {
        self.processes.kill(&self.machines[0].node)?;
        self.processes.kill(&self.machines[0].log_server)
    }

    pub(crate) fn restart_first_machine(&self) -> Result<()> {
        self.start_log_server(&self.machines[0])?;
        self.start_node(&self.machines[0])
    }

    /// Returns only if a server ends unexpectedly.
    pub(crate) async fn watch(&self) -> Result<()> {
        loop {
            self.processes.check_running()?;
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn wait_for(&self, attempt: impl AsyncFn() -> Result<()>) -> Result<()> {
        let start = Instant::now();
        loop {
            sleep(POLL_INTERVAL).await;
            self.processes.check_running()?;

            let outcome = attempt().await;
            if outcome.is_ok() || start.elapsed() > START_TIMEOUT {
                return outcome;
            }
        }
    }

    fn last(&self) -> &Machine {
        &self.machines[self.machines.len() - 1]
    }

    /// With `--config`, an installed program does not read `/etc/alphorn`.
    fn command(&self, machine: &Machine) -> Command {
        let mut command = self.processes.command(&self.alphorn);
        command.arg("--config").arg(self.config_file(&machine.node));
        command
    }

    fn start_node(&self, machine: &Machine) -> Result<()> {
        self.processes.spawn(&machine.node, self.command(machine).arg("serve"))
    }

    fn start_log_server(&self, Machine { log_server, .. }: &Machine) -> Result<()> {
        let Some(nats) = &self.nats else { return Ok(()) };
        self.processes
            .spawn(log_server, self.processes.command(nats).arg("--config").arg(self.config_file(log_server)))
    }

    fn config_file(&self, name: &str) -> PathBuf {
        self.folder().join(format!("{name}.conf"))
    }

    fn write_configs(&self) -> Result<()> {
        let secret = secrets::token();
        let routes: Vec<SocketAddr> = self.machines.iter().map(|machine| machine.log_route).collect();
        let mut urls: Vec<String> =
            self.machines.iter().map(|machine| format!("nats://{}", machine.log_clients)).collect();

        for (index, machine) in self.machines.iter().enumerate() {
            let mut config = self.server_config(machine)?;
            if self.is_cluster() {
                let log = nats::config(
                    &machine.log_server,
                    machine.log_clients,
                    machine.log_route,
                    &routes,
                    &secret,
                );
                fs::write(self.config_file(&machine.log_server), format!("{log:#}"))?;

                config["cluster"] = json!({
                    "node": index + 1, "node_url": machine.url(), "secret": secret,
                    "nats": urls, "user": nats::USER, "password": secret,
                });
                // Each node prefers its own log server.
                urls.rotate_left(1);
            }
            fs::write(self.config_file(&machine.node), toml::to_string(&config)?)?;
        }
        Ok(())
    }

    fn server_config(&self, machine: &Machine) -> Result<Value> {
        Ok(json!({
            "server_name": SERVER_NAME,
            "public_base_url": self.public_url(),
            "data_dir": self.folder().join(&machine.node).to_string_lossy(),
            "listeners": [{ "address": machine.http, "tls": false }],
            "calls": { "listen": "127.0.0.1:0" },
            "egress": { "proxy": format!("http://{}", self.dead_proxy) },
            "alerts": { "allow_device_setup": false },
            "passwords": { "memory_kib": PASSWORD_HASH_KIB },
            // All staff sign in at once, from one address.
            "limits": { "rate_limits": false },
        }))
    }
}
