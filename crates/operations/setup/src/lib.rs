//! The first start: a page asks for what only people can decide, such as the server's name. Its answers are stored in
//! the data directory, and then the server starts.

pub mod answers;
mod apply;
pub mod cli;
mod code;
pub mod control;
mod page;
mod signals;

use std::io::Write as _;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use alphorn_config::{Config, Environment};
use alphorn_host::addresses::{local_addresses, url_of};
use alphorn_host::control::socket::{bind, unbind};
use alphorn_host::data_dir::DataDir;
use alphorn_host::metrics::Metrics;
use alphorn_host::systemd::Systemd;
use alphorn_host::{cluster, identity, os};
use alphorn_listener::http_server;
use alphorn_listener::http_server::HttpServer;
use anyhow::Context as _;
use page::Page;
use rcgen::{CertificateParams, KeyPair};
use rustls_pki_types::PrivateKeyDer;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;

pub use crate::signals::StopSignals;

/// How long the last responses can take.
const DRAIN_TIME: Duration = Duration::from_secs(5);

/// How the setup ended.
#[derive(Debug)]
pub enum Ending {
    /// The server has a name and can start.
    Finished(StopSignals),
    /// A signal stopped the program.
    Stopped,
}

/// Returns true if somebody has to decide the server's name first.
pub fn is_needed(config: &Config) -> anyhow::Result<bool> {
    let is_new = config.server_name.is_none() && !cluster::is_node(config);
    Ok(is_new && identity::is_unnamed(&config.data_dir)?)
}

/// Serves the setup page until it has been completed.
pub fn run(config: &Config, environment: &Environment) -> anyhow::Result<Ending> {
    let folder = Arc::new(DataDir::open_or_create(&config.data_dir)?);
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    let ending = runtime.block_on(serve(config, environment, &folder));
    unbind(&folder);
    // The server opens the same ports and the same directory.
    runtime.shutdown_timeout(Duration::from_secs(1));
    ending
}

async fn serve(config: &Config, environment: &Environment, folder: &Arc<DataDir>) -> anyhow::Result<Ending> {
    let mut signals = StopSignals::listen()?;
    let (stop, stopping) = watch::channel(false);
    let mut sockets = Vec::new();
    for listener in &config.listeners {
        let address: SocketAddr = listener.address.parse()?;
        let socket = http_server::bind(address).await;
        let socket = socket.with_context(|| {
            format!("cannot listen on {address}; is another program using it? see `listeners` in the configuration")
        })?;
        sockets.push((socket, listener.tls));
    }
    let urls = urls(&sockets)?;
    let (page, mut finished) = Page::new(config, Arc::clone(folder), urls);
    let edge = HttpServer::new(page.router(), config, Arc::new(Metrics::new()), stopping)?;
    let control = bind(folder).context("cannot open the socket for local commands")?;
    let (stop_control, control_stopping) = watch::channel(false);
    tokio::spawn(alphorn_host::control::socket::serve(control, page.control_router(), control_stopping));
    let tls = TlsAcceptor::from(Arc::new(temporary_certificate()?));
    for (socket, encrypted) in sockets {
        tokio::spawn(Arc::clone(&edge).accept(socket, encrypted.then(|| tls.clone())));
    }
    announce(&page.instructions())?;
    let systemd = Systemd::connect(environment);
    systemd.notify("READY=1");
    let ending = tokio::select! {
        () = signals.received() => Ending::Stopped,
        () = report_alive(&systemd) => Ending::Stopped,
        outcome = finished.wait_for(|finished| *finished) => {
            outcome.context("the setup page ended early")?;
            Ending::Finished(signals)
        }
    };
    stop.send_replace(true);
    stop_control.send_replace(true);
    // `alphorn setup` prints a generated password only after it has received its response.
    if tokio::time::timeout(DRAIN_TIME, stop_control.closed()).await.is_err() {
        tracing::debug!("a command still had a connection to the setup");
    }
    if !edge.drain(DRAIN_TIME).await {
        tracing::debug!("a browser still had a connection to the setup page");
    }
    Ok(ending)
}

/// Returns the URLs of the page: first for this machine, then for others.
fn urls(sockets: &[(TcpListener, bool)]) -> anyhow::Result<Vec<String>> {
    let (mut here, mut elsewhere) = (Vec::new(), Vec::new());
    for (socket, encrypted) in sockets {
        let address = socket.local_addr()?;
        let ip = address.ip();
        if ip.is_loopback() {
            here.push(url_of(*encrypted, "localhost", address.port()));
        } else if ip.is_unspecified() {
            // A socket for IPv4 does not accept IPv6.
            let all = local_addresses().into_iter().filter(|other| ip.is_ipv6() || other.is_ipv4());
            elsewhere.extend(all.map(|other| url_of(*encrypted, &host(other), address.port())));
        } else {
            elsewhere.push(url_of(*encrypted, &host(ip), address.port()));
        }
    }
    here.extend(elsewhere);
    Ok(here)
}

fn host(ip: IpAddr) -> String {
    match ip {
        IpAddr::V4(ip) => ip.to_string(),
        IpAddr::V6(ip) => format!("[{ip}]"),
    }
}

/// A certificate for the setup page only. The server's authority is created when its name is known.
fn temporary_certificate() -> anyhow::Result<rustls::ServerConfig> {
    let mut names = vec!["localhost".to_owned(), os::host_name()];
    names.extend(local_addresses().iter().map(IpAddr::to_string));
    names.retain(|name| !name.is_empty());
    let key = KeyPair::generate()?;
    let certificate = CertificateParams::new(names)?.self_signed(&key)?;
    let private = PrivateKeyDer::try_from(key.serialize_der())
        .map_err(|reason| anyhow::anyhow!("cannot use the new key: {reason}"))?;
    let builder = rustls::ServerConfig::builder_with_provider(Arc::new(alphorn_egress::tls_provider()));
    let mut config = builder
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(vec![certificate.der().clone()], private)?;
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    Ok(config)
}

fn announce(text: &str) -> anyhow::Result<()> {
    let mut stdout = std::io::stdout().lock();
    let text = format!("{text}Waiting for the setup; press Ctrl-C to stop\n");
    stdout.write_all(text.as_bytes()).and_then(|()| stdout.flush()).context("cannot write to standard output")
}

/// Tells systemd that the program works. Never ends.
async fn report_alive(systemd: &Systemd) {
    let Some(interval) = systemd.watchdog_interval() else { return std::future::pending().await };
    loop {
        systemd.notify("WATCHDOG=1");
        tokio::time::sleep(interval).await;
    }
}
