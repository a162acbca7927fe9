//! `alphorn site`: lets sites join the organisation, and removes them.

use std::time::Duration;

use alphorn_config::Config;
use alphorn_host::control::client::ask_server;
use alphorn_host::control::socket::PATH;
use alphorn_host::output::Output;
use alphorn_host::show::{items, text};
use clap::Subcommand;
use serde_json::{Value, json};

use crate::control::ControlRequest;
use crate::organisation::joining::{Description, Token};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How often the server is asked whether it has restarted, and whether the sites reach each other.
const RESTART_POLLS: usize = 360;
const LINK_POLLS: usize = 90;

/// `alphorn site`
#[derive(Debug, Subcommand)]
pub enum SiteCommand {
    /// Create a token with which another server becomes a site of this organisation.
    ///
    /// Sites share people, rotas and templates, and can alert each other. The server restarts itself before its first invitation,
    /// and whenever a site joins.
    Invite(Description),
    /// Join the organisation that has created a token. The server then restarts itself.
    Join {
        /// Token that `alphorn site invite` printed at the other site.
        token: Token,
        /// This site.
        #[command(flatten)]
        description: Description,
    },
    /// Tell the other sites of a new name, address, public address, label or node of this one. All sites then restart themselves.
    Update(Description),
    /// Stop trusting a site that has joined with a token. Run it at each remaining site.
    Remove {
        /// Name or server name of the site.
        server: String,
    },
}

impl SiteCommand {
    /// Runs the command.
    pub fn run(&self, config: &Config, output: Output) -> anyhow::Result<()> {
        match self {
            Self::Invite(description) => invite(config, output, description.clone()),
            Self::Join { token, description } => join(config, output, token.clone(), description.clone()),
            Self::Update(description) => {
                ask(config, &ControlRequest::SiteUpdate { description: description.clone() })?;
                wait_for_restart(config)?;
                output.print(&json!({}), |_| {
                    "The other sites learn of the change at their next contact with this one.\n".to_owned()
                })
            }
            Self::Remove { server } => {
                ask(config, &ControlRequest::SiteRemove { server: server.trim().to_owned() })?;
                wait_for_restart(config)?;
                output.print(&json!({ "server": server }), |_| {
                    format!("This site no longer trusts {server}. Run the same command at each other site.\n")
                })
            }
        }
    }
}

fn ask(config: &Config, request: &ControlRequest) -> anyhow::Result<Value> {
    ask_server(&config.data_dir, PATH, request)
}

/// Asks for the state of the sites until it fulfils a condition. Otherwise returns the last one, if the server has responded.
fn poll(config: &Config, polls: usize, is_done: impl Fn(&Value) -> bool) -> Result<Value, Option<Value>> {
    let mut last = None;
    for _ in 0..polls {
        match ask(config, &ControlRequest::FederationStatus) {
            Ok(status) if is_done(&status) => return Ok(status),
            Ok(status) => last = Some(status),
            Err(_) => {}
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    Err(last)
}

fn wait_for_restart(config: &Config) -> anyhow::Result<()> {
    let restarted = poll(config, RESTART_POLLS, |status| status["awaits_restart"] == false);
    anyhow::ensure!(
        restarted.is_ok(),
        "the change is stored, but the server has not started again: see its log"
    );
    Ok(())
}

fn invite(config: &Config, output: Output, description: Description) -> anyhow::Result<()> {
    let token: Token = serde_json::from_value(ask(config, &ControlRequest::SiteInvite { description })?)?;
    wait_for_restart(config)?;

    output.print(&json!({ "token": token.encode(), "addresses": token.addresses }), |_| {
        format!(
            "The other site must reach {}. Run this there within an hour, and keep it secret until then:\n  alphorn site join {}\n",
            token.addresses.join(" or "),
            token.encode()
        )
    })
}

fn is_linked(site: &Value) -> bool {
    site["unreachable_since"].is_null() && site["reaches_this_site"] == true
}

fn join(config: &Config, output: Output, token: Token, description: Description) -> anyhow::Result<()> {
    ask(config, &ControlRequest::SiteJoin { token, description })?;
    wait_for_restart(config)?;

    let status = poll(config, LINK_POLLS, |status| items(status, "sites").all(is_linked));
    let status = status.unwrap_or_else(Option::unwrap_or_default);
    output.print(&json!({ "sites": status["sites"] }), |status| {
        let line = |site: &Value| {
            let state = match site {
                _ if is_linked(site) => "both directions work".to_owned(),
                _ if site["unreachable_since"].is_u64() => {
                    format!("this site does not reach it: {}", text(site, "last_error"))
                }
                _ => "it does not reach this site yet: check the firewalls, and run `alphorn doctor` there"
                    .to_owned(),
            };
            format!("  {}: {state}\n", text(site, "server"))
        };
        format!(
            "This site has joined the organisation.\n{}",
            String::from_iter(items(status, "sites").map(line))
        )
    })
}
