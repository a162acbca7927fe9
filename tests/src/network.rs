//! Simulated machines with their own addresses, whose connections can be blocked. They are network namespaces
//! on a bridge, which requires root and the program `ip`.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU8, Ordering};

/// A MAC address that no machine has. Packets to it are silently lost.
const UNUSED_MAC: &str = "02:00:00:00:fe:fe";
/// The last byte of the host's address.
const HOST: u8 = 254;

/// A simulated network. It is deleted when the value is dropped.
#[derive(Debug)]
pub struct Network {
    /// The first three bytes of all addresses.
    prefix: [u8; 3],
    /// The prefix of all names. Interface names have at most 15 characters.
    name: String,
    machines: u8,
}

impl Network {
    /// Creates a network with a number of machines. Returns `None` without the required rights.
    #[must_use]
    pub fn create(machines: u8) -> Option<Self> {
        static NEXT: AtomicU8 = AtomicU8::new(0);
        let id =
            std::process::id().to_be_bytes()[2..].iter().fold(0, |all, byte| all * 256 + u32::from(*byte));
        let number = NEXT.fetch_add(1, Ordering::Relaxed) % 100;
        let prefix = [10, 100 + number, u8::try_from(id % 250).unwrap_or_default()];
        let network = Self { prefix, name: format!("ad{id}x{number}"), machines };
        // Only this step tells about the rights. A later failure is an error.
        let probe = format!("{}p", network.name);
        if !(ip(&["netns", "add", &probe]) && ip(&["netns", "delete", &probe])) {
            return None;
        }
        assert!(network.build(), "cannot create the network {}", network.name);
        Some(network)
    }

    fn build(&self) -> bool {
        let bridge = self.bridge();
        let mut created = ip(&["link", "add", &bridge, "type", "bridge"])
            && ip(&["addr", "add", &format!("{}/24", self.ip(HOST)), "dev", &bridge])
            && ip(&["link", "set", &bridge, "up"]);
        for machine in 0..self.machines {
            let (space, outside) = (self.space(machine), self.outside(machine));
            created = created
                && ip(&["netns", "add", &space])
                && ip(&["link", "add", &outside, "type", "veth", "peer", "name", "eth0", "netns", &space])
                && ip(&["link", "set", &outside, "master", &bridge, "up"])
                && ip(&["-n", &space, "addr", "add", &format!("{}/24", self.ip(machine + 1)), "dev", "eth0"])
                && ip(&["-n", &space, "link", "set", "eth0", "up"])
                && ip(&["-n", &space, "link", "set", "lo", "up"]);
        }
        created
    }

    fn bridge(&self) -> String {
        format!("{}b", self.name)
    }

    fn space(&self, machine: u8) -> String {
        format!("{}n{machine}", self.name)
    }

    fn outside(&self, machine: u8) -> String {
        format!("{}v{machine}", self.name)
    }

    fn ip(&self, last: u8) -> Ipv4Addr {
        let [first, second, third] = self.prefix;
        Ipv4Addr::new(first, second, third, last)
    }

    /// Returns the address of a port on a machine.
    #[must_use]
    pub fn address(&self, machine: usize, port: u16) -> SocketAddr {
        SocketAddr::new(IpAddr::V4(self.ip(number(machine) + 1)), port)
    }

    /// Returns a command that runs a program on a machine.
    #[must_use]
    pub fn command(&self, machine: usize, program: &Path) -> Command {
        let mut command = Command::new("ip");
        // `ip` executes the program directly, so that both have the same process id.
        command.args(["netns", "exec", &self.space(number(machine))]).arg(program);
        command
    }

    /// Kills all processes on a machine with SIGKILL.
    pub fn kill(&self, machine: usize) {
        let listed = Command::new("ip").args(["netns", "pids", &self.space(number(machine))]).output();
        let listed = listed.map(|output| String::from_utf8_lossy(&output.stdout).into_owned());
        let processes: Vec<_> = listed.iter().flat_map(|listed| listed.split_whitespace()).collect();
        if !processes.is_empty() {
            let mut kill = Command::new("kill");
            // Some may have ended meanwhile.
            let _ = kill.arg("-KILL").args(processes).stderr(Stdio::null()).status();
        }
    }

    /// Blocks packets between two machines. Others can still reach both.
    pub fn block(&self, one: usize, other: usize) {
        for (from, to) in [(one, other), (other, one)] {
            let (space, ip_to) = (self.space(number(from)), self.ip(number(to) + 1).to_string());
            ip(&[
                "-n",
                &space,
                "neigh",
                "replace",
                &ip_to,
                "lladdr",
                UNUSED_MAC,
                "dev",
                "eth0",
                "nud",
                "permanent",
            ]);
        }
    }

    /// Unblocks all connections.
    pub fn unblock(&self) {
        for (from, to) in (0..self.machines).flat_map(|one| (0..self.machines).map(move |other| (one, other)))
        {
            if from != to {
                ip(&["-n", &self.space(from), "neigh", "del", &self.ip(to + 1).to_string(), "dev", "eth0"]);
            }
        }
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        for machine in 0..self.machines {
            ip(&["link", "del", &self.outside(machine)]);
            ip(&["netns", "del", &self.space(machine)]);
        }
        ip(&["link", "del", &self.bridge()]);
    }
}

fn number(machine: usize) -> u8 {
    u8::try_from(machine).unwrap_or(u8::MAX)
}

/// Returns true if the command was successful.
fn ip(arguments: &[&str]) -> bool {
    let mut command = Command::new("ip");
    command.args(arguments).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    command.status().is_ok_and(|status| status.success())
}
