//! The way to the phone system. Whatever addresses its messages name, all requests go to the system itself.
//!
//! New requests take the current link. One that stays silent is retired, and the next request opens another, for which the other
//! addresses of the system come first. Calls keep the link on which they began, so retiring it does not disturb them.

use std::{
    io,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    sync::{Arc, Weak},
    time::Duration,
};

use alphorn_egress::{Stream, connect_to_any};
use futures_util::future::select_ok;
use tokio::{
    net::{TcpSocket, TcpStream, UdpSocket},
    time::{Instant, sleep, timeout},
};
use tokio_rustls::TlsConnector;
use tokio_util::sync::CancellationToken;

use crate::{
    account::{SipError, SipTransport},
    agent::Agent,
    dialog::Dialog,
    link::Link,
    timers::RESPONSE_TIMEOUT,
    transaction::Transaction,
    transport::{Port, stream_flow},
};

/// How long an address may be silent before the next one is asked as well, and how long all may be.
const NEXT_ADDRESS_DELAY: Duration = Duration::from_millis(400);
const PROBE_TIMEOUT: Duration = Duration::from_secs(3);
/// The trunk with the previous settings may still have the port.
const BIND_PATIENCE: Duration = Duration::from_secs(3);
const BIND_INTERVAL: Duration = Duration::from_millis(50);
const CONNECT_ATTEMPTS_MAX: u32 = 3;
const ADDRESSES_AGE_MAX: Duration = Duration::from_secs(30);

impl Agent {
    /// Returns the current link, or opens one.
    pub(crate) async fn link(self: &Arc<Self>) -> Result<Arc<Link>, SipError> {
        let asked_at = Instant::now();
        let mut failure = self.links.failure.lock().await;
        self.check_open()?;
        let previous = self.links.current.lock().clone();
        if let Some(link) = previous.clone().filter(|link| link.is_usable()) {
            return Ok(link);
        }
        if let Some((_, error)) = failure.clone().filter(|(at, _)| *at > asked_at) {
            return Err(error);
        }

        let result =
            timeout(RESPONSE_TIMEOUT, Box::pin(self.open(previous))).await.unwrap_or(Err(SipError::Silent));
        let link = result.inspect_err(|error| *failure = Some((Instant::now(), error.clone())))?;
        *self.links.current.lock() = Some(Arc::clone(&link));
        Ok(link)
    }

    /// Returns true if the system is now reached at another address than that of a link that was silent.
    pub(crate) async fn fails_over(self: &Arc<Self>, silent: &Link) -> bool {
        let has_others = self.router.senders.lock().len() > 1;
        has_others && self.link().await.is_ok_and(|link| link.flow.remote != silent.flow.remote)
    }

    /// A node that only listens must also notice when the system moves.
    pub(crate) async fn refresh_addresses(&self) {
        let is_due = self.links.resolved_at.lock().is_some_and(|at| at.elapsed() > ADDRESSES_AGE_MAX);
        if is_due {
            let _the_old_ones_stay = timeout(RESPONSE_TIMEOUT, self.resolve()).await;
        }
    }

    async fn resolve(&self) -> Result<Vec<SocketAddr>, SipError> {
        *self.links.resolved_at.lock() = Some(Instant::now());
        let addresses =
            self.egress.resolve(&self.account.host, self.account.port).await.map_err(SipError::connection)?;

        let in_use = self
            .links
            .current
            .lock()
            .as_ref()
            .map(|link| link.flow.remote)
            .filter(|one| !addresses.contains(one));
        *self.router.senders.lock() = addresses.iter().chain(&in_use).map(SocketAddr::ip).collect();
        Ok(addresses)
    }

    async fn open(self: &Arc<Self>, previous: Option<Arc<Link>>) -> Result<Arc<Link>, SipError> {
        let mut addresses = self.resolve().await?;
        addresses.sort_by_key(SocketAddr::is_ipv6);
        let silent = previous.as_ref().filter(|link| link.is_retired());
        if let Some(index) = silent.and_then(|link| addresses.iter().position(|one| *one == link.flow.remote))
        {
            addresses.rotate_left(index + 1);
        }

        let link = match self.account.transport {
            SipTransport::Udp => self.choose_udp(&addresses).await,
            SipTransport::Tcp | SipTransport::Tls => self.open_stream(&addresses).await,
        };
        link.map_err(SipError::connection)
    }

    /// Takes the first address that responds. Some systems ignore `OPTIONS`, so the first one serves if none does.
    async fn choose_udp(self: &Arc<Self>, addresses: &[SocketAddr]) -> io::Result<Arc<Link>> {
        let mut links = Vec::new();
        let mut error = io::ErrorKind::AddrNotAvailable.into();
        for remote in addresses {
            match self.open_udp(*remote).await {
                Ok(link) => links.push(link),
                Err(cause) => error = cause,
            }
        }

        if links.len() > 1 {
            let mut probes = Vec::new();
            for (link, rank) in links.iter().zip(0..) {
                probes.push(Box::pin(probe(Dialog::with_system(self, link), NEXT_ADDRESS_DELAY * rank)));
            }
            if let Ok(Ok((link, _))) = timeout(PROBE_TIMEOUT, select_ok(probes)).await {
                return Ok(link);
            }
        }
        links.into_iter().next().ok_or(error)
    }

    async fn open_udp(self: &Arc<Self>, remote: SocketAddr) -> io::Result<Arc<Link>> {
        let any: IpAddr =
            if remote.is_ipv6() { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::UNSPECIFIED.into() };
        let route = UdpSocket::bind((any, 0)).await?;
        route.connect(remote).await?;

        let port = self.shared_port(route.local_addr()?.ip()).await?;
        Ok(Link::new(port.flow_to(remote), port.address, Some(port)))
    }

    async fn open_stream(self: &Arc<Self>, addresses: &[SocketAddr]) -> io::Result<Arc<Link>> {
        let mut attempts = 0;
        let (tcp, port) = loop {
            attempts += 1;
            let tcp = connect_to_any(addresses).await?.into_std()?;
            match self.port_for(&tcp).await {
                // Another connection has the same port by chance. Most systems do without a listener.
                Err(_) if self.account.local_port == 0 && attempts < CONNECT_ATTEMPTS_MAX => {}
                Err(_) if self.account.local_port == 0 => break (tcp, None),
                port => break (tcp, port?),
            }
        };
        let source = tcp.local_addr()?;
        let remote = tcp.peer_addr()?;
        tcp.set_nodelay(true)?;

        let mut stream: Box<dyn Stream> = Box::new(TcpStream::from_std(tcp)?);
        if self.account.transport == SipTransport::Tls {
            let name = self.account.host.clone().try_into().map_err(io::Error::other)?;
            let config = self.egress.tls_config_with_pins().map_err(io::Error::other)?;
            stream = Box::new(TlsConnector::from(config).connect(name, stream).await?);
        }

        let (flow, serve) = stream_flow(Arc::downgrade(&self.router), stream, remote);
        tokio::spawn(serve);
        Ok(Link::new(flow, port.as_ref().map_or(source, |port| port.address), port))
    }

    /// Listens for the connections that the system opens itself.
    async fn port_for(self: &Arc<Self>, tcp: &std::net::TcpStream) -> io::Result<Option<Arc<Port>>> {
        match (self.account.transport, self.account.local_port) {
            // This side has no certificate with which it could accept them.
            (SipTransport::Tls, _) => Ok(None),
            // With the connection's own port in the contact, most systems reuse the connection, which passes firewalls.
            (_, 0) => {
                TcpSocket::from_std_stream(tcp.try_clone()?).set_reuseaddr(true)?;
                Ok(Some(Arc::new(self.open_port(tcp.local_addr()?).await?)))
            }
            _ => Ok(Some(self.shared_port(tcp.local_addr()?.ip()).await?)),
        }
    }

    async fn open_port(&self, address: SocketAddr) -> io::Result<Port> {
        let closed =
            if self.account.local_port == 0 { CancellationToken::new() } else { self.closed.child_token() };
        Port::open(&self.router, self.account.transport, address, closed).await
    }

    /// Returns the port that all links from one local address share.
    async fn shared_port(self: &Arc<Self>, ip: IpAddr) -> io::Result<Arc<Port>> {
        self.links.ports.lock().retain(|port| port.strong_count() > 0);
        if let Some(port) =
            self.links.ports.lock().iter().filter_map(Weak::upgrade).find(|port| port.address.ip() == ip)
        {
            return Ok(port);
        }

        let address = SocketAddr::new(ip, self.account.local_port);
        let deadline = Instant::now() + BIND_PATIENCE;
        let port = loop {
            match self.open_port(address).await {
                Ok(port) => break Arc::new(port),
                Err(error) if error.kind() == io::ErrorKind::AddrInUse && Instant::now() < deadline => {
                    sleep(BIND_INTERVAL).await;
                }
                Err(error) => return Err(io::Error::other(format!("cannot listen at {address}: {error}"))),
            }
        };
        self.links.ports.lock().push(Arc::downgrade(&port));
        Ok(port)
    }
}

async fn probe(dialog: Dialog, delay: Duration) -> Result<Arc<Link>, SipError> {
    sleep(delay).await;
    match Transaction::start(&dialog, dialog.request("OPTIONS")).finish().await?.status() {
        status @ 503 => Err(SipError::Status(status)),
        _ => Ok(dialog.link),
    }
}

impl Dialog {
    /// Replaces a lost connection, if that is possible.
    pub(crate) async fn reconnect(&mut self) {
        if self.flow.lost.is_cancelled()
            && let Ok(link) = self.agent.link().await
        {
            self.flow = link.flow.clone();
        }
    }

    pub(crate) async fn hang_up(mut self) {
        self.reconnect().await;
        let _the_phone_hears_silence = self.exchange("BYE", |bye| bye).await;
    }
}
