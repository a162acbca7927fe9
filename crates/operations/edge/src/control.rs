//! Adds and removes the edges of this site.

use std::net::Ipv4Addr;

use alphorn_config::Config;
use alphorn_engine::Engine;
use alphorn_federation::config::host_and_port;
use alphorn_federation::organisation::{EDGES_SETTING, Organisation, check_finalised, edges};
use alphorn_federation::pinning::PinnedKey;
use alphorn_host::control::Operation;
use alphorn_host::{identity, setting_maps};
use alphorn_model::Refusal;
use alphorn_model::fact::{Actor, AuditAction};
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::route::Route;

const EDGES_MAX: usize = 4;

/// A request to the server.
#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "operation", rename_all = "snake_case", deny_unknown_fields)]
pub enum ControlRequest {
    /// Adds an edge, and returns the routes of all sites.
    EdgeAdd {
        /// Its host, perhaps with a port.
        address: String,
    },
    /// Removes an edge.
    EdgeRemove {
        /// Its host, perhaps with a port.
        address: String,
    },
}

impl Operation for ControlRequest {
    fn handle<'a>(self, engine: &'a Engine, config: &'a Config) -> BoxFuture<'a, Result<Value, Refusal>> {
        match self {
            Self::EdgeAdd { address } => add(engine, config, address).boxed(),
            Self::EdgeRemove { address } => remove(engine, address).boxed(),
        }
    }
}

fn own_route(config: &Config) -> Result<Route, Refusal> {
    let key = identity::existing_signing_key(&config.data_dir).map_err(|error| Refusal::caused_by(&error))?;
    let key = PinnedKey::derive(key.ok_or_else(|| Refusal::internal())?.seed.as_slice());
    let key = key.map_err(|error| Refusal::caused_by(&error))?;

    let route = config.public_base_url.as_deref().and_then(|url| Route::of(url, &key.fingerprint));
    let message = "an edge tells sites apart by their names: set `public_base_url` to https:// and a host name, not an IP address";
    route.ok_or_else(|| Refusal::forbidden(message))
}

/// Accepts a host, an IP address or a URL. The port is that of the public address, unless it has one.
fn with_port(text: &str, port: u16) -> Result<String, Refusal> {
    let text = text.trim().trim_start_matches("https://").trim_end_matches('/').to_ascii_lowercase();
    let is_partial = |host: &str| {
        host.chars().all(|c| c.is_ascii_digit() || c == '.') && host.parse::<Ipv4Addr>().is_err()
    };
    let spellings = [format!("{text}:{port}"), format!("[{text}]:{port}")];
    let mut valid = [text.clone()]
        .into_iter()
        .chain(spellings)
        .filter(|address| host_and_port(address).is_some_and(|(host, _)| !is_partial(&host)));
    valid.next().ok_or_else(|| {
        Refusal::invalid_param(format!("expected the host name or IP address of the edge, found `{text}`"))
    })
}

async fn add(engine: &Engine, config: &Config, address: String) -> Result<Value, Refusal> {
    check_finalised(engine).await?;
    let own = own_route(config)?;
    let address = with_port(&address, own.port)?;
    if host_and_port(&address).is_some_and(|(host, _)| host == own.host) {
        let message = format!(
            "inside, {} leads to this server: name the edge by its IP address, or by a name of its own",
            own.host
        );
        return Err(Refusal::invalid_param(message));
    }

    let (known, organisation) =
        engine.read(|reader| Ok((edges(reader)?, Organisation::read(reader)?))).await?;
    if !known.contains(&address) {
        if known.len() >= EDGES_MAX {
            return Err(Refusal::forbidden(format!(
                "a site has at most {EDGES_MAX} edges: remove one of {}",
                known.join(", ")
            )));
        }
        let action = AuditAction::new(Actor::command_line(), "edges.add");
        setting_maps::change(engine, EDGES_SETTING, (address.clone(), Some(json!({}))), action).await?;
    }

    let others = organisation.current().filter(|(_, member)| member.fingerprint != own.fingerprint);
    let others = others.filter_map(|(_, member)| Route::of(member.urls.first()?, &member.fingerprint));
    let routes = Vec::from_iter([own.clone()].into_iter().chain(others).map(|route| route.to_string()));
    Ok(json!({ "address": address, "host": own.host, "routes": routes }))
}

async fn remove(engine: &Engine, address: String) -> Result<Value, Refusal> {
    let known = engine.read(edges).await?;
    let is_meant = |edge: &&String| {
        host_and_port(edge).is_some_and(|(_, port)| with_port(&address, port).ok().as_ref() == Some(edge))
    };
    let edge = known.iter().find(is_meant).ok_or_else(|| match known.as_slice() {
        [] => Refusal::not_found("this site has no edge"),
        _ => Refusal::not_found(format!("expected one of {}, found `{address}`", known.join(", "))),
    })?;

    let action = AuditAction::new(Actor::command_line(), "edges.remove");
    setting_maps::change(engine, EDGES_SETTING, (edge.clone(), None), action).await?;
    Ok(json!({ "address": edge }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edge_is_named_as_people_write_it() {
        for (written, meant) in [
            ("203.0.113.20", "203.0.113.20:443"),
            (" https://Edge.Example/ ", "edge.example:443"),
            ("edge.example:8448", "edge.example:8448"),
            ("2001:db8::1", "[2001:db8::1]:443"),
        ] {
            assert_eq!(with_port(written, 443).unwrap(), meant);
        }
        assert!(with_port("two words", 443).is_err() && with_port("203.0.113", 443).is_err());
    }
}
