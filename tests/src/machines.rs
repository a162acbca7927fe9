//! Simulated machines that run Alphorn like administrators do: each has its own address and disk, its commands, a node
//! and a log server. They are network namespaces, which require root and the program `ip`.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::{Duration, Instant};

use serde_json::Value;
use tempfile::TempDir;

use crate::binary;
use crate::failure::fail;
use crate::http::Client;
use crate::network::Network;
use crate::process::Process;

/// The port of the node's unencrypted listener.
const PORT: u16 = 8008;
const READY_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Machines on one network. Dropping the value ends all their processes.
#[derive(Debug)]
pub struct Machines {
    network: Network,
    binary: PathBuf,
    nats_server: PathBuf,
    disks: Vec<TempDir>,
    processes: Vec<Vec<Process>>,
}

impl Machines {
    /// Creates machines with empty disks. Returns `None` without the required rights.
    ///
    /// # Panics
    /// If a program is missing.
    #[must_use]
    pub fn create(count: u8) -> Option<Self> {
        let network = Network::create(count)?;
        let binary = binary::alphorn().unwrap_or_else(|error| fail(&error));
        let nats_server = alphorn_nats_server::find().unwrap_or_else(|error| fail(&error));
        let disks = (0..count).map(|_| disk()).collect();
        let processes = (0..count).map(|_| Vec::new()).collect();
        Some(Self { network, binary, nats_server, disks, processes })
    }

    /// Uses another program for later commands.
    pub fn set_binary(&mut self, path: &Path) {
        path.clone_into(&mut self.binary);
    }

    /// The machine whose log server leads, according to `alphorn cluster status --json`.
    #[must_use]
    pub fn leader(&self, status: &Value) -> Option<usize> {
        let replica = status["replicas"].as_array()?.iter().find(|replica| replica["leads"] == true)?;
        let all = status["machines"].as_array()?;
        let address =
            all.iter().find(|machine| machine["log_server"] == replica["name"])?["address"].as_str()?;
        (0..self.disks.len()).find(|machine| self.address(*machine).ip().to_string() == address)
    }

    fn disk(&self, machine: usize) -> &Path {
        match self.disks.get(machine) {
            Some(disk) => disk.path(),
            None => fail(&format!("there is no machine {machine}")),
        }
    }

    /// The data directory of a machine.
    #[must_use]
    pub fn data_dir(&self, machine: usize) -> PathBuf {
        self.disk(machine).join("data")
    }

    /// The address of a machine.
    #[must_use]
    pub fn address(&self, machine: usize) -> SocketAddr {
        self.network.address(machine, PORT)
    }

    /// The network between the machines.
    #[must_use]
    pub const fn network(&self) -> &Network {
        &self.network
    }

    /// A client of a machine's node.
    #[must_use]
    pub fn client(&self, machine: usize) -> Client {
        Client::new(self.address(machine)).with_response_timeout(Duration::from_secs(10))
    }

    /// Replaces the disk of a machine by an empty one.
    pub fn replace_disk(&mut self, machine: usize) {
        self.kill(machine);
        if let Some(old) = self.disks.get_mut(machine) {
            *old = disk();
        }
    }

    /// Runs a command on a machine, and waits until it ends.
    ///
    /// # Panics
    /// If it cannot be run.
    #[must_use]
    pub fn run(&self, machine: usize, arguments: &[&str]) -> Output {
        match self.command(machine, arguments).stdin(Stdio::null()).output() {
            Ok(output) => output,
            Err(error) => fail(&format!("cannot run alphorn {arguments:?}: {error}")),
        }
    }

    /// Runs a command on a machine, and returns the JSON that it prints.
    ///
    /// # Panics
    /// If it fails.
    pub fn run_json(&self, machine: usize, arguments: &[&str]) -> Value {
        let output = self.run(machine, &[arguments, &["--json"]].concat());
        let errors = String::from_utf8_lossy(&output.stderr);
        if !output.status.success() {
            fail(&format!("alphorn {arguments:?} on machine {machine}: {errors}\n{}", self.logs()));
        }
        serde_json::from_slice(&output.stdout).unwrap_or_else(|error| fail(&error))
    }

    /// Starts `alphorn` with these arguments, until the machine is killed. Its log is on the machine's disk.
    ///
    /// # Panics
    /// If it cannot be started.
    pub fn start(&mut self, machine: usize, arguments: &[&str]) {
        let file = self.disk(machine).join("log");
        let log = std::fs::File::options().create(true).append(true).open(file);
        let log = log.unwrap_or_else(|error| fail(&error));
        let mut command = self.command(machine, arguments);
        command.stdout(Stdio::null()).stderr(log);
        let process = Process::spawn(&mut command).unwrap_or_else(|error| fail(&error));
        if let Some(processes) = self.processes.get_mut(machine) {
            processes.push(process);
        }
    }

    /// Waits until the node of a machine can write.
    ///
    /// # Panics
    /// If it is not ready in time.
    pub async fn wait_ready(&self, machine: usize) {
        let (client, end) = (self.client(machine), Instant::now() + READY_TIMEOUT);
        loop {
            let response = client.get(None, "/ready").await;
            if response.as_ref().is_ok_and(|response| response.status == 200) {
                return;
            }
            if Instant::now() > end {
                fail(&format!("machine {machine} is not ready: {response:?}\n{}", self.logs()));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Kills all processes of a machine with SIGKILL, like a power failure.
    pub fn kill(&mut self, machine: usize) {
        self.network.kill(machine);
        if let Some(processes) = self.processes.get_mut(machine) {
            processes.clear();
        }
    }

    /// The log of a machine.
    #[must_use]
    pub fn log(&self, machine: usize) -> String {
        let log = std::fs::read(self.disk(machine).join("log")).unwrap_or_default();
        String::from_utf8_lossy(&log).into_owned()
    }

    /// The ends of all logs.
    #[must_use]
    pub fn logs(&self) -> String {
        let tail = |machine| {
            let log = self.log(machine);
            let lines: Vec<_> = log.lines().collect();
            let end =
                lines.iter().skip(lines.len().saturating_sub(40)).copied().collect::<Vec<_>>().join("\n");
            format!("--- machine {machine}\n{end}\n")
        };
        (0..self.disks.len()).map(tail).collect()
    }

    fn command(&self, machine: usize, arguments: &[&str]) -> std::process::Command {
        let configuration = self.disk(machine).join("alphorn.toml");
        let text = format!(
            "data_dir = {:?}\nlisteners = [{{ address = \"{}\", tls = false }}]\nregistration.mode = \"open\"\n\
             limits.rate_limits = false\npasswords = {{ memory_kib = 64, iterations = 1 }}\ncluster.leave_seconds = 0\n",
            self.data_dir(machine),
            self.address(machine),
        );
        // A program that has just been started could read the file while it is written again.
        if !configuration.exists()
            && let Err(error) = std::fs::write(&configuration, text)
        {
            fail(&error);
        }
        let mut command = self.network.command(machine, &self.binary);
        command.args(arguments).arg("--config").arg(configuration);
        for (name, _) in
            std::env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("ALPHORN_"))
        {
            command.env_remove(name);
        }
        command.env("ALPHORN_NATS_SERVER", &self.nats_server);
        command
    }
}

impl Drop for Machines {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{}", self.logs());
        }
        for machine in 0..self.disks.len() {
            self.kill(machine);
        }
    }
}

fn disk() -> TempDir {
    let disk = tempfile::Builder::new().prefix("alphorn-machine-").tempdir();
    disk.unwrap_or_else(|error| fail(&error))
}
