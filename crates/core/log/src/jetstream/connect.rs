//! The connection to the broker.

use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    time::Duration,
};

use async_nats::{Client, ConnectOptions, Event, ReconnectToServer, Server, ServerInfo};

use super::{ClusterError, Connection, Settings, health::Health};

/// The minimum version of the NATS server. Older ones acknowledge two writes with the same precondition
/// (nats-server#4320), lose records when they are killed, or do not support atomic batches.
pub(super) const SERVER_VERSION_MIN: &str = "2.14.4";

/// The interval of pings. An unresponsive server is detected after two of them.
const PING_INTERVAL: Duration = Duration::from_secs(2);

/// How long to wait for a server before the next address is tried.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// The maximum delay between two rounds of the addresses, in milliseconds.
const RECONNECT_DELAY_MS_MAX: u64 = 1_000;

/// Connects to the broker, or keeps trying in the background.
pub(super) async fn connect(settings: &Settings, health: &Health) -> Result<Client, ClusterError> {
    let mut options = connect_options(&settings.connection).await?;
    if !settings.connection.discover {
        options = options.ignore_discovered_servers();
    }
    let health = health.clone();
    let rotation = ServerRotation::default();
    let failures = Arc::clone(&rotation.failures);
    options
        .name(format!("alphorn node {}", settings.node))
        .ping_interval(PING_INTERVAL)
        .connection_timeout(CONNECT_TIMEOUT)
        .request_timeout(Some(CONNECT_TIMEOUT))
        .retry_on_initial_connect()
        .max_reconnects(None)
        .subscription_capacity(1 << 16)
        .reconnect_to_server_callback(move |servers, _| std::future::ready(rotation.next(&servers)))
        .event_callback(move |event| {
            match &event {
                Event::Connected => {
                    failures.store(0, Relaxed);
                    health.set_connected(true);
                }
                Event::Disconnected | Event::Closed => health.set_connected(false),
                _ => {}
            }
            tracing::info!(%event, "NATS connection changed");
            async {}
        })
        .connect(settings.connection.addresses.as_slice())
        .await
        .map_err(|error| ClusterError::Settings(error.to_string()))
}

/// Selects the addresses in rotation, so that an unresponsive server is not tried again immediately. The first
/// connection uses the first address.
#[derive(Default)]
struct ServerRotation {
    next: AtomicUsize,
    /// The number of attempts since the last connection.
    failures: Arc<AtomicUsize>,
}

impl ServerRotation {
    fn next(&self, servers: &[Server]) -> Option<ReconnectToServer> {
        let index = self.next.fetch_add(1, Relaxed);
        let server = servers.get(index.checked_rem(servers.len())?)?;
        // Each address is tried once without delay, and then with increasing delays.
        let rounds = self.failures.fetch_add(1, Relaxed) / servers.len();
        let delay = match u32::try_from(rounds) {
            Ok(0) => Duration::ZERO,
            Ok(rounds) => Duration::from_millis((25_u64 << rounds.min(6)).min(RECONNECT_DELAY_MS_MAX)),
            Err(_) => Duration::from_millis(RECONNECT_DELAY_MS_MAX),
        };
        Some(ReconnectToServer { addr: server.addr.clone(), delay: Some(delay) })
    }
}

pub(super) async fn connect_options(connection: &Connection) -> Result<ConnectOptions, ClusterError> {
    let mut options = ConnectOptions::new();
    if let Some(file) = &connection.credentials {
        options = options
            .credentials_file(file)
            .await
            .map_err(|error| ClusterError::Settings(format!("{}: {error}", file.display())))?;
    }
    if let (Some(user), Some(password)) = (&connection.user, &connection.password) {
        options = options.user_and_password(user.clone(), password.clone());
    }
    if let Some(file) = &connection.authority {
        options = options.add_root_certificates(file.clone()).require_tls(true);
    }
    if let Some((certificate, key)) = &connection.certificate {
        options = options.add_client_certificate(certificate.clone(), key.clone());
    }
    Ok(options)
}

/// Checks the version of the server.
pub(super) fn check_version(server: &ServerInfo) -> Result<(), ClusterError> {
    match (parse_version(&server.version), parse_version(SERVER_VERSION_MIN)) {
        (Some(found), Some(minimum)) if found >= minimum => Ok(()),
        _ => Err(ClusterError::Version { found: server.version.clone() }),
    }
}

/// Earlier versions forget where a stream begins when they replay their write-ahead log (nats-server, pull request 8490).
pub(super) fn keeps_first_sequence(server: &ServerInfo) -> bool {
    parse_version(&server.version) >= Some([2, 15, 0])
}

/// Parses the three numbers of a version, without a suffix.
fn parse_version(version: &str) -> Option<[u32; 3]> {
    let mut parts = version.split(['.', '-', '+']).map(str::parse);
    Some([parts.next()?.ok()?, parts.next()?.ok()?, parts.next()?.ok()?])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_compared_as_numbers() {
        let check_version = |version: &str| {
            check_version(&ServerInfo { version: version.to_owned(), ..ServerInfo::default() })
        };
        assert!(check_version("2.15.1").is_ok());
        assert!(check_version("2.14.4").is_ok());
        assert!(check_version("2.14.10-RC.1").is_ok());
        assert!(check_version("2.9.10").is_err());
        assert!(check_version("2.14.3").is_err());
        assert!(check_version("").is_err());
    }
}
