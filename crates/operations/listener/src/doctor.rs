//! Checks the server's name, its ports, and the address at which people reach it.

pub mod certificate;
mod proxy;

use std::net::SocketAddr;

use alphorn_config::{Config, Listener, Loaded, Source};
use alphorn_host::control::client;
use alphorn_host::doctor::Finding;
use alphorn_host::doctor::Nature;
use axum::{Json, Router, routing::post};
use serde_json::Value;

use crate::reach::Reach;
use crate::{http_server, reach};

const CONTROL_PATH: &str = "/_alphorn/local/v1/listeners";
const NAME: &str = "name";
const ADDRESS: &str = "address";
/// A request that every running server answers with its name.
const IDENTITY: &str = "/_alphorn/v1/organisation";
const NODES: &str = "/_alphorn/v1/nodes";

/// Checks whether other servers could find one with this name.
pub fn name(name: Option<&str>, has_sites: bool) -> Finding {
    let Some(name) = name else {
        return Finding::problem(NAME, "the server has no name yet", "run `alphorn setup`");
    };
    let host = name.split(':').next().unwrap_or(name);
    let is_domain = host.contains('.') && host.parse::<std::net::IpAddr>().is_err();
    // Sites know each other by their addresses, whatever their names are.
    if is_domain || has_sites {
        return Finding::good(NAME, name);
    }
    let found =
        format!("`{name}` is not a domain, so other servers cannot look it up, and it can never be changed");
    let remedy =
        "if nobody uses it yet, start again with an empty data directory and your organisation's domain";
    Finding::note(NAME, found, remedy)
}

/// Checks whether the public address leads to this server, with a certificate that devices accept.
pub async fn check(config: &Config, name: &str, has_calls: bool) -> Vec<Finding> {
    let Some(url) = &config.public_base_url else {
        let found = "no public address is configured, so links contain the address that each person uses";
        let remedy = "set `public_base_url` to the address that works on all devices";
        return vec![Finding::note(ADDRESS, found, remedy)];
    };
    match reach::get(url, IDENTITY).await {
        Ok(answer) if answer.json_text("server_name").as_deref() == Some(name) => {
            let mut findings = vec![if leads_to_standby(url).await {
                let found = format!("{url} leads to a standby site, where nobody can write");
                Finding::problem(
                    ADDRESS,
                    found,
                    "let it lead to the active site, in DNS or at the load balancer",
                )
            } else {
                Finding::good(ADDRESS, format!("{url} leads to this server"))
            }];
            if url.starts_with("https") {
                findings.push(certificate::judge(config, url, &answer.certificates));
                findings.extend(certificate::days_left(config, url, &answer.certificates));
            } else if ["localhost", "127.0.0.1", "::1"].contains(&alphorn_egress::host_of(url).as_str()) {
                let found = format!("{url} works only on this machine");
                findings.push(Finding::note(
                    "certificate",
                    found,
                    "use an https address, so that others can join",
                ));
            } else {
                let found = format!("{url} is not encrypted: everybody on the network can read passwords");
                findings.push(
                    Finding::warning("certificate", found, "use an https address")
                        .with_runbook("install/certificates.md"),
                );
            }
            findings.extend(proxy::check(config, url, has_calls).await);
            findings
        }
        Ok(_) | Err(Reach::Here | Reach::Elsewhere) => {
            let remedy = "correct the DNS entry, or let the proxy forward all paths to Alphorn";
            vec![Finding::problem(ADDRESS, format!("another server answers at {url}"), remedy)]
        }
        // Some servers cannot reach their own public address although people can, so these two can be accepted.
        Err(Reach::UnknownHost) => {
            let remedy = "add the host name to your DNS, or correct `public_base_url`";
            vec![
                Finding::problem(ADDRESS, format!("the host name of {url} is unknown"), remedy)
                    .of_nature(Nature::Gap),
            ]
        }
        Err(Reach::NoAnswer | Reach::Invalid) => {
            let remedy = "check `listeners`, the port and the firewall, or correct `public_base_url`";
            vec![Finding::problem(ADDRESS, format!("nobody answers at {url}"), remedy).of_nature(Nature::Gap)]
        }
    }
}

async fn leads_to_standby(url: &str) -> bool {
    let Ok(answer) = reach::get(url, NODES).await else { return false };
    let body: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
    let mut nodes = body.get("nodes").and_then(Value::as_array).into_iter().flatten();
    let own = nodes.find(|node| node.get("here") == Some(&Value::Bool(true)));
    own.and_then(|node| node.get("standby")).is_some_and(Value::is_object)
}

/// The request with which `alphorn doctor` learns listeners that are in no file, such as those of `serve --listen`.
pub fn control_routes(loaded: &Loaded) -> Router {
    let is_unwritten =
        matches!(loaded.origins.get("listeners"), Some(Source::Flag(_) | Source::Environment(_)));
    let listeners = is_unwritten.then(|| loaded.config.listeners.clone());
    Router::new().route(CONTROL_PATH, post(move || std::future::ready(Json(listeners.clone()))))
}

async fn unwritten_listeners(config: &Config) -> Option<Vec<Listener>> {
    let stream = client::connect(&config.data_dir).await.ok()??;
    serde_json::from_value(client::post(stream, CONTROL_PATH, Vec::new()).await.ok()?).ok()
}

/// Checks whether somebody listens on the configured ports, or whether a stopped server could.
pub async fn ports(config: &Config, running: bool) -> Vec<Finding> {
    let mut findings = Vec::new();
    for listener in unwritten_listeners(config).await.as_ref().unwrap_or(&config.listeners) {
        let Ok(address) = listener.address.parse::<SocketAddr>() else { continue };
        if address.port() == 0 {
            continue;
        }
        let free = http_server::bind(address).await;
        findings.push(match (free, running) {
            (Ok(_), true) => {
                let remedy = "restart it, so that it uses the current configuration";
                Finding::problem("port", format!("the server does not listen on {address}"), remedy)
            }
            (Err(error), false) => {
                let remedy = "stop the other program, or change `listeners`";
                Finding::problem("port", format!("cannot listen on {address}: {error}"), remedy)
            }
            _ => Finding::good("port", address.to_string()),
        });
    }
    findings
}
