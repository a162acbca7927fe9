//! A private network that connects the test systems.

use std::process::Command;
use std::sync::atomic::{AtomicU8, Ordering};

use anyhow::{Context as _, Result, ensure};

use super::machine::Machine;

/// A network between the systems. It is deleted with this value.
pub(super) struct Bridge(String);

impl Bridge {
    pub(super) fn create() -> Result<Self> {
        // The kernel deletes the links of ended systems only after a while, so their names cannot be used again.
        static COUNT: AtomicU8 = AtomicU8::new(0);
        let count = COUNT.fetch_add(1, Ordering::Relaxed);
        // Names of interfaces are short.
        let bridge = Self(format!("alp{}-{count}", std::process::id() % 100_000));
        host(&["ip", "link", "add", &bridge.0, "type", "bridge"])?;
        host(&["ip", "link", "set", &bridge.0, "up"])?;
        Ok(bridge)
    }

    /// Connects a system, with an address that ends with `number`.
    pub(super) fn connect(&self, machine: &Machine, number: u8) -> Result<()> {
        let (process, outside) = (machine.process().to_string(), format!("{}n{number}", self.0));
        host(&["ip", "link", "add", &outside, "type", "veth", "peer", "name", "eth0", "netns", &process])?;
        host(&["ip", "link", "set", &outside, "master", &self.0, "up"])?;
        let inside = |arguments: &[&str]| {
            host(&[&["nsenter", "--net", "--target", &process, "ip"], arguments].concat())
        };
        inside(&["addr", "add", &format!("{}/24", address(number)), "dev", "eth0"])?;
        inside(&["link", "set", "eth0", "up"])
    }
}

impl Drop for Bridge {
    fn drop(&mut self) {
        if let Err(error) = host(&["ip", "link", "del", &self.0]) {
            eprintln!("warning: {error:#}");
        }
    }
}

/// The address of the system with this number.
pub(super) fn address(number: u8) -> String {
    format!("10.20.0.{number}")
}

fn host(command: &[&str]) -> Result<()> {
    let (program, arguments) = command.split_first().context("no command")?;
    let output =
        Command::new(program).args(arguments).output().with_context(|| format!("cannot run {program}"))?;
    let error = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{} failed: {}", command.join(" "), error.trim());
    Ok(())
}
