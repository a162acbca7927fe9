//! Standby sites to which this site connects, so that it needs no inbound port. For joining, only the direction of TCP is reversed:
//! this machine opens the connection, and is the server on it. Afterwards, its log servers connect as leaf nodes.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use alphorn_listener::http_server::{self, HttpServer};
use alphorn_log::jetstream::shared_values::SharedValues;
use anyhow::Context as _;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;

use crate::MACHINE_PORT;
use crate::client::{RequestError, post_on};
use crate::files::Dialled;
use crate::token::{Fingerprint, waiting_machines};

/// The shared value with the standby sites to which this one connects.
const DIALLED: &str = "dialled-sites";
const OFFER_INTERVAL: Duration = Duration::from_secs(2);
const WAIT_TIMEOUT: Duration = Duration::from_secs(60);

/// Returns the standby sites to which this one connects, and the revision of that list.
pub(crate) async fn read(values: &SharedValues<'_>) -> anyhow::Result<(Dialled, u64)> {
    let (text, revision) = values.get(DIALLED).await?.unwrap_or_else(|| ("{}".to_owned(), 0));
    Ok((serde_json::from_str(&text)?, revision))
}

/// Stores the address of a standby site, or removes it. Returns true if that is a change.
pub(crate) async fn set(
    values: &SharedValues<'_>,
    site: &str,
    address: Option<IpAddr>,
) -> anyhow::Result<bool> {
    let (before, revision) = read(values).await?;
    let mut sites = before.clone();
    sites.retain(|name, known| name != site && Some(*known) != address);
    sites.extend(address.map(|address| (site.to_owned(), address)));
    if sites == before {
        return Ok(false);
    }

    let stored = values.replace(DIALLED, &serde_json::to_string(&sites)?, revision).await?;
    stored.map(|_| true).context("another site joined at the same time: try again")
}

/// Connects to the machines that have a token and wait. Never ends.
pub(crate) async fn offer_joining(data_dir: PathBuf, server: Arc<HttpServer>, tls: TlsAcceptor) {
    loop {
        tokio::time::sleep(OFFER_INTERVAL).await;
        for address in waiting_machines(&data_dir) {
            let peer = SocketAddr::new(address, MACHINE_PORT);
            if let Ok(Ok(stream)) = tokio::time::timeout(OFFER_INTERVAL, TcpStream::connect(peer)).await {
                server.serve(stream, peer, tls.clone());
            }
        }
    }
}

/// Waits until a machine of the cluster connects, and sends it a request.
pub(crate) async fn post_when_dialled<T: DeserializeOwned>(
    (machine, authority): (IpAddr, Fingerprint),
    path: &str,
    body: &(impl Serialize + Sync),
) -> anyhow::Result<T> {
    let any =
        if machine.is_ipv4() { IpAddr::V4(Ipv4Addr::UNSPECIFIED) } else { Ipv6Addr::UNSPECIFIED.into() };
    let listener = http_server::bind((any, MACHINE_PORT).into()).await?;

    let attempts = async {
        loop {
            let (stream, _) = listener.accept().await?;
            match post_on(stream, machine, authority, None, path, body).await {
                // Anybody on the Internet may try this port.
                Err(RequestError::Unreachable(..) | RequestError::OtherCluster(_)) => {}
                outcome => return Ok(outcome?),
            }
        }
    };
    tokio::time::timeout(WAIT_TIMEOUT, attempts).await.with_context(|| {
        format!(
            "the other site has not connected: check that {machine} is its address, that the token is new and was created with this \
             machine's address after `--at`, and that the firewalls let that site reach port {MACHINE_PORT} here"
        )
    })?
}
