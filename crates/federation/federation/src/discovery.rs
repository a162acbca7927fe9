//! Finds servers that are not in the table of sites. Specification: Server-Server API, "Resolving server names".

use std::time::Duration;

use alphorn_model::{OwnedServerName, ServerName, json};
use bytes::Bytes;
use http::{HeaderMap, Request, Uri, header};
use http_body_util::{BodyExt as _, Limited};
use serde::Deserialize;

use crate::{
    connection::{Connector, Route},
    dns,
    settings::bare_host,
};

const DEFAULT_PORT: u16 = 8448;
const WELL_KNOWN_TIMEOUT: Duration = Duration::from_secs(6);
const WELL_KNOWN_BYTES_MAX: usize = 16 * 1024;
const REDIRECTS_MAX: usize = 5;

/// How long results are cached.
const LIFETIME_MIN: Duration = Duration::from_mins(5);
const LIFETIME_DEFAULT: Duration = Duration::from_hours(24);
const LIFETIME_MAX: Duration = Duration::from_hours(48);
const LIFETIME_WITHOUT_DELEGATION: Duration = Duration::from_hours(1);

/// Returns the route to a server, and how long it can be used.
pub(crate) async fn discover(connector: &Connector, server: &ServerName) -> (Route, Duration) {
    if is_explicit(server) {
        return (direct_route(server, DEFAULT_PORT), LIFETIME_MAX);
    }
    if alphorn_egress::check_unmuted().is_err() {
        return (direct_route(server, DEFAULT_PORT), Duration::ZERO);
    }
    let delegation = tokio::time::timeout(WELL_KNOWN_TIMEOUT, well_known(connector, server)).await;
    let (name, lifetime) =
        delegation.ok().flatten().unwrap_or_else(|| (server.to_owned(), LIFETIME_WITHOUT_DELEGATION));
    let mut route = direct_route(&name, DEFAULT_PORT);
    if is_explicit(&name) {
        return (route, lifetime);
    }
    let name_servers = dns::name_servers();
    let [current, deprecated] = ["_matrix-fed", "_matrix"].map(|service| format!("{service}._tcp.{name}"));
    let found = tokio::join!(dns::service(&current, &name_servers), dns::service(&deprecated, &name_servers));
    if let Some(targets) = [found.0, found.1].into_iter().flatten().find(|targets| !targets.is_empty()) {
        route.targets = targets;
    }
    (route, lifetime.min(LIFETIME_WITHOUT_DELEGATION))
}

fn is_explicit(name: &ServerName) -> bool {
    name.is_ip_literal() || name.port().is_some()
}

fn direct_route(name: &ServerName, default_port: u16) -> Route {
    let host = bare_host(name).to_owned();
    Route {
        targets: vec![(host.clone(), name.port().unwrap_or(default_port))],
        certificate_name: host,
        authority: name.to_string(),
    }
}

/// Returns the server to which a name delegates, and how long that is valid.
async fn well_known(connector: &Connector, server: &ServerName) -> Option<(OwnedServerName, Duration)> {
    #[derive(Deserialize)]
    struct Delegation {
        #[serde(rename = "m.server")]
        server: OwnedServerName,
    }
    let mut url = format!("https://{server}/.well-known/matrix/server");
    for _ in 0..=REDIRECTS_MAX {
        let uri = url.parse::<Uri>().ok().filter(|uri| uri.scheme_str() == Some("https"))?;
        let route = direct_route(&ServerName::parse(uri.authority()?.as_str()).ok()?, 443);
        let mut connection = connector.connect(&route, &[], false).await.ok()?;
        let response = connection.send(Request::get(uri).body(Bytes::new()).ok()?).await.ok()?;
        let (head, body) = response.into_parts();
        if head.status == 200 {
            let body = Limited::new(body, WELL_KNOWN_BYTES_MAX).collect().await.ok()?.to_bytes();
            return Some((json::parse::<Delegation>(&body).ok()?.server, lifetime(&head.headers)));
        }
        let location = head.headers.get(header::LOCATION).filter(|_| head.status.is_redirection())?;
        url = alphorn_egress::resolve_reference(&url, location.to_str().ok()?)?;
    }
    None
}

fn lifetime(headers: &HeaderMap) -> Duration {
    let text = headers.get(header::CACHE_CONTROL).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let seconds = text.to_ascii_lowercase().split(',').find_map(|directive| match directive.trim() {
        "no-store" | "no-cache" => Some(0),
        other => other.strip_prefix("max-age=")?.parse().ok(),
    });
    seconds.map_or(LIFETIME_DEFAULT, Duration::from_secs).clamp(LIFETIME_MIN, LIFETIME_MAX)
}
