//! The services of this machine, if systemd runs them.

use std::path::Path;
use std::process::Command;

use anyhow::Context as _;

use crate::installed;

/// The service of the node.
pub const NODE: &str = "alphorn";
/// The service of the log server.
pub const LOG_SERVER: &str = "alphorn-log";

/// Who starts and stops the services.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Services {
    /// systemd, on request of this program.
    Systemd,
    /// Somebody else, for example in a container.
    Manual,
}

impl Services {
    /// Finds out who starts and stops the services of this machine.
    pub fn find() -> Self {
        let runs = Path::new("/run/systemd/system").exists();
        let can = runs && rustix::process::geteuid().is_root() && installed::is_installed();
        let knows = || Command::new("systemctl").args(["cat", LOG_SERVER]).output();
        if can && knows().is_ok_and(|output| output.status.success()) { Self::Systemd } else { Self::Manual }
    }

    /// Runs `systemctl`.
    pub fn run(self, arguments: &[&str]) -> anyhow::Result<()> {
        if self == Self::Manual {
            return Ok(());
        }
        let output = Command::new("systemctl").args(arguments).output().context("cannot run systemctl")?;
        let error = String::from_utf8_lossy(&output.stderr);
        anyhow::ensure!(
            output.status.success(),
            "systemctl {} failed: {}",
            arguments.join(" "),
            error.trim()
        );
        Ok(())
    }

    /// Starts a service now and after every start of the machine.
    pub fn start(self, service: &str) -> anyhow::Result<()> {
        self.run(&["enable", "--quiet", "--now", service])
    }

    /// Stops a service.
    pub fn stop(self, service: &str) -> anyhow::Result<()> {
        self.run(&["stop", service])
    }

    /// Stops a service, and does not start it again with the machine.
    pub fn disable(self, service: &str) -> anyhow::Result<()> {
        self.run(&["disable", "--quiet", "--now", service])
    }
}
