//! `alphorn edge`

use std::net::IpAddr;
use std::path::Path;

use alphorn_config::Config;
use alphorn_host::control::execute;
use alphorn_host::data_dir::{read_text, write_file};
use alphorn_host::output::Output;
use alphorn_host::services::{self, Services};
use alphorn_host::show::{items, text};
use alphorn_host::{identity, logging, os};
use clap::{Args, Subcommand};
use serde_json::{Value, json};

use crate::control::ControlRequest;
use crate::relay;
use crate::route::Route;

const SERVICE: &str = "alphorn-edge";
/// The service reads its arguments from this file.
const ENVIRONMENT_FILE: &str = "/etc/alphorn/edge.env";
const INSTALLED_DATA_DIR: &str = "/var/lib/alphorn";

/// `alphorn edge`
#[derive(Debug, Subcommand)]
pub enum EdgeCommand {
    /// Let this site connect to an edge, and print the command that starts that edge.
    Add {
        /// IP address or host name of the rented machine.
        address: String,
    },
    /// Stop connecting to an edge.
    Remove {
        /// IP address or host name of the rented machine.
        address: String,
    },
    /// Turn this machine into an edge. With systemd, it runs from now on; otherwise, until you stop it.
    Start(EdgeOptions),
    /// Run an edge until it is stopped.
    Serve(EdgeOptions),
}

/// What an edge needs to know.
#[derive(Debug, Args)]
pub struct EdgeOptions {
    /// A public address with the fingerprint of its site, as `alphorn edge add` prints it.
    #[arg(required = true, value_name = "HOST:PORT=FINGERPRINT")]
    routes: Vec<Route>,
    /// Listen only on this address of the machine.
    #[arg(long, value_name = "IP")]
    listen: Option<IpAddr>,
}

impl EdgeCommand {
    /// Returns true if it runs on the edge, which has no configuration.
    #[must_use]
    pub const fn is_standalone(&self) -> bool {
        matches!(self, Self::Start(_) | Self::Serve(_))
    }

    /// Runs the command.
    pub fn run(&self, config: &Config, output: Output) -> anyhow::Result<()> {
        match self {
            Self::Add { address } => output
                .print(&execute(config, ControlRequest::EdgeAdd { address: address.clone() })?, instructions),
            Self::Remove { address } => {
                let removed = execute(config, ControlRequest::EdgeRemove { address: address.clone() })?;
                output.print(&removed, |removed| {
                    format!("This site no longer connects to {}.\n", text(removed, "address"))
                })
            }
            Self::Start(options) if Services::find() == Services::Systemd => options.install(output),
            Self::Start(options) | Self::Serve(options) => options.serve(config),
        }
    }
}

fn instructions(added: &Value) -> String {
    let routes = Vec::from_iter(items(added, "routes").filter_map(Value::as_str));
    let others = if routes.len() > 1 {
        "It also has routes for the other sites. Each connects after its own `alphorn edge add`.\n"
    } else {
        ""
    };
    format!(
        "This site now tries to connect to {}, and keeps its other edges. Unless that edge runs with these routes already, run this there:\n  alphorn edge start {}\n\
         {others}Then let {} lead to the edge in the public DNS. `alphorn doctor` shows whether the tunnel is open.\n",
        text(added, "address"),
        routes.join(" "),
        text(added, "host"),
    )
}

impl EdgeOptions {
    fn check(&self) -> anyhow::Result<()> {
        for (index, route) in self.routes.iter().enumerate() {
            let is_shared = self
                .routes
                .iter()
                .take(index)
                .any(|other| other.host == route.host && other.fingerprint != route.fingerprint);
            anyhow::ensure!(!is_shared, "two sites have the host name {}: each needs its own", route.host);
        }
        Ok(())
    }

    fn serve(&self, config: &Config) -> anyhow::Result<()> {
        self.check()?;
        os::configure_allocator();
        logging::start(&config.log)?;
        os::raise_file_limit();

        let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
        runtime.block_on(relay::run(self.routes.clone(), self.listen))
    }

    fn install(&self, output: Output) -> anyhow::Result<()> {
        self.check()?;
        let services = Services::Systemd;
        // The package has started a server, whose setup page anybody on the Internet could reach.
        if identity::is_unnamed(Path::new(INSTALLED_DATA_DIR))? {
            services.disable(services::NODE)?;
        }

        let listen = self.listen.map(|address| format!("--listen={address}"));
        let arguments = Vec::from_iter(self.routes.iter().map(Route::to_string).chain(listen)).join(" ");
        let before = read_text(Path::new(ENVIRONMENT_FILE))?.unwrap_or_default();
        let before = before
            .trim_start_matches("ARGUMENTS=")
            .split_whitespace()
            .filter_map(|word| word.parse::<Route>().ok());
        let dropped = Vec::from_iter(
            before
                .filter(|old| self.routes.iter().all(|new| new.host != old.host))
                .map(|old| old.to_string()),
        );
        write_file(Path::new(ENVIRONMENT_FILE), format!("ARGUMENTS={arguments}\n").as_bytes(), 0o644)?;
        services.stop(SERVICE)?;
        services.start(SERVICE)?;

        output.print(&json!({ "service": SERVICE, "dropped": dropped }), |_| {
            let warnings = dropped.iter().map(|route| format!("It no longer serves {route}. If that is wrong, add it to the command.\n"));
            format!(
                "The edge was started. `journalctl --unit {SERVICE}` shows which sites have connected, or why it has stopped.\n{}",
                String::from_iter(warnings)
            )
        })
    }
}
