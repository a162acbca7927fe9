//! `cargo xtask cluster`, `drill` and `hostile-load`: build and run programs of the tests package.

use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;

use anyhow::{Context, Result, bail};

use crate::checkout::Checkout;

const CLUSTER_USAGE: &str = "\
usage: cargo xtask cluster [--json] [--open] [--debug] [--server-name NAME] [--standby N]

Runs three nodes and three NATS servers on loopback until it is interrupted, then deletes their data.

  --json              print one line of JSON when all are ready: {\"nodes\":[{\"name\":…,\"url\":…,\"pid\":…,\"nats_pid\":…}…]}
  --open              open registration, no limits and fast password hashes, for load and fault tests
  --debug             use a debug build instead of a release build
  --server-name NAME  the server name (default: localhost)
  --standby N         add N nodes of a standby site; SIGUSR1 disconnects the sites, SIGUSR2 reconnects them
";

const DRILL_USAGE: &str = "\
usage: cargo xtask drill NAME [--seed N] [--rounds N] [--direct] [--debug]

Injects a fault into a cluster under load and checks the history that its clients saw. `cargo xtask drill list` shows
the faults. With --direct, clients find a working node by themselves instead of using a load balancer.
";

const HOSTILE_LOAD_USAGE: &str = "\
usage: cargo xtask hostile-load [--minutes N | --seconds N] [--only TEXT] [--slowdown N] [--debug]

Attacks a server in many ways at once, with and without accounts, while six users exchange messages. Fails if a message
takes longer than a second, a user is signed out, the server uses more than 512 MiB of memory, or /ready is wrong.
--slowdown multiplies the pauses between attacks. Ctrl-C ends the attacks early and prints the results.
";

/// A program of the tests package.
struct Tool {
    name: &'static str,
    usage: &'static str,
    needs_nats: bool,
    /// The profile of the server, unless `--debug` is given.
    profile: &'static str,
}

pub(crate) fn cluster(checkout: &Checkout, args: &[String]) -> Result<bool> {
    Tool { name: "cluster", usage: CLUSTER_USAGE, needs_nats: true, profile: "release" }.run(checkout, args)
}

pub(crate) fn drill(checkout: &Checkout, args: &[String]) -> Result<bool> {
    if args.is_empty() {
        print!("{DRILL_USAGE}");
        return Ok(false);
    }
    Tool { name: "drill", usage: DRILL_USAGE, needs_nats: true, profile: "release" }.run(checkout, args)
}

pub(crate) fn hostile_load(checkout: &Checkout, args: &[String]) -> Result<bool> {
    Tool { name: "hostile-load", usage: HOSTILE_LOAD_USAGE, needs_nats: false, profile: "profiling" }
        .run(checkout, args)
}

impl Tool {
    fn run(&self, checkout: &Checkout, args: &[String]) -> Result<bool> {
        if args.iter().any(|arg| arg == "--help" || arg == "-h") {
            print!("{}", self.usage);
            return Ok(true);
        }
        // `drill list` needs no server.
        let servers = match args {
            [only] if only == "list" => None,
            _ => {
                let fetch = || alphorn_nats_server::obtain(&mut |line| eprintln!("{line}"));
                let nats = self.needs_nats.then(fetch).transpose()?;
                let profile = if args.iter().any(|arg| arg == "--debug") { "dev" } else { self.profile };
                Some((nats, server(checkout, profile)?))
            }
        };
        build(checkout, &["--package", "alphorn-tests", "--bin", self.name])?;
        let program = checkout.target_folder()?.join("debug").join(self.name);
        let mut command =
            checkout.command(program.to_str().context("the path of the target folder is not UTF-8")?);
        command.args(args.iter().filter(|arg| *arg != "--debug"));
        if let Some((nats, server)) = servers {
            command.env("ALPHORN_BIN", server);
            command.envs(nats.map(|nats| ("ALPHORN_NATS_SERVER", nats)));
        }
        // The program replaces this process, so that it receives all signals.
        Err(command.exec()).context("cannot run the program")
    }
}

/// Returns the executable of the server: the one in `ALPHORN_BIN`, or a new build.
fn server(checkout: &Checkout, profile: &str) -> Result<PathBuf> {
    if let Some(given) = std::env::var_os("ALPHORN_BIN").filter(|given| !given.is_empty()) {
        return Ok(given.into());
    }
    let folder = if profile == "dev" { "debug" } else { profile };
    build(checkout, &["--package", "alphorn", "--bin", "alphorn", "--profile", profile])?;
    Ok(checkout.target_folder()?.join(folder).join("alphorn"))
}

fn build(checkout: &Checkout, what: &[&str]) -> Result<()> {
    // Cargo prints to standard error. Standard output only contains what the program prints.
    let status = checkout.cargo().args(["build", "--locked"]).args(what).status()?;
    if !status.success() {
        bail!("cargo build {} failed", what.join(" "));
    }
    Ok(())
}
