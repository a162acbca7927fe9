//! The only way to and from the phone system. Whatever addresses its messages name, all requests go to the system itself.

use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    time::Duration,
};

use alphorn_egress::{Egress, Stream};
use futures_util::StreamExt as _;
use rsipstack::{
    sip::Transport,
    transport::{
        SipAddr, SipConnection, TransportEvent, TransportLayer,
        channel::ChannelConnection,
        stream::{SipCodec, SipCodecType},
        udp::UdpConnection,
    },
};
use tokio::{
    io::AsyncWriteExt as _,
    net::{TcpStream, UdpSocket},
    sync::mpsc,
};
use tokio_rustls::TlsConnector;
use tokio_util::{codec::FramedRead, sync::CancellationToken};

use crate::account::{SipAccount, SipError, SipTransport};

/// Keeps firewalls from forgetting the connection.
const PING_INTERVAL: Duration = Duration::from_secs(30);
const OUTGOING_MAX: usize = 512;

pub(crate) struct Link {
    pub(crate) layer: TransportLayer,
    pub(crate) local: SocketAddr,
    pub(crate) remote: IpAddr,
}

pub(crate) async fn open(
    account: &SipAccount,
    egress: &Egress,
    closed: &CancellationToken,
) -> Result<Link, SipError> {
    let mut layer = TransportLayer::new(closed.clone());
    let (local, remote) = match account.transport {
        SipTransport::Udp => open_udp(account, egress, &layer, closed).await?,
        SipTransport::Tcp | SipTransport::Tls => open_stream(account, egress, &mut layer, closed).await?,
    };
    layer.outbound.get_or_insert(SipAddr { r#type: Some(Transport::Udp), addr: remote.into() });
    Ok(Link { layer, local, remote: remote.ip() })
}

async fn open_udp(
    account: &SipAccount,
    egress: &Egress,
    layer: &TransportLayer,
    closed: &CancellationToken,
) -> Result<(SocketAddr, SocketAddr), SipError> {
    let addresses = egress.resolve(&account.host, account.port).await.map_err(SipError::connection)?;
    let remote = addresses.iter().copied().min_by_key(SocketAddr::is_ipv6).ok_or(SipError::Silent)?;
    let bind = async {
        let any: IpAddr =
            if remote.is_ipv6() { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::UNSPECIFIED.into() };
        let probe = UdpSocket::bind((any, 0)).await?;
        probe.connect(remote).await?;
        let socket = UdpSocket::bind((probe.local_addr()?.ip(), account.local_port)).await?;
        std::io::Result::Ok((socket.local_addr()?, socket))
    };
    let (local, socket) = bind.await.map_err(SipError::connection)?;
    layer.set_whitelist(move |ip| std::future::ready(addresses.iter().any(|address| address.ip() == ip)));
    layer.add_transport(
        UdpConnection::from_socket(std::sync::Arc::new(socket), None, Some(closed.clone())).await?.into(),
    );
    Ok((local, remote))
}

/// The library's own streams would bypass this server's resolver and certificate authorities.
async fn open_stream(
    account: &SipAccount,
    egress: &Egress,
    layer: &mut TransportLayer,
    closed: &CancellationToken,
) -> Result<(SocketAddr, SocketAddr), SipError> {
    let tcp = egress.open_tcp(&account.host, account.port).await.map_err(SipError::connection)?;
    let (local, remote) =
        (tcp.local_addr().map_err(SipError::connection)?, tcp.peer_addr().map_err(SipError::connection)?);
    let tcp = TcpStream::from_std(tcp).map_err(SipError::connection)?;
    let (stream, transport): (Box<dyn Stream>, _) = if account.transport == SipTransport::Tls {
        let name = account.host.clone().try_into().map_err(SipError::connection)?;
        (
            Box::new(
                TlsConnector::from(egress.tls_config())
                    .connect(name, tcp)
                    .await
                    .map_err(SipError::connection)?,
            ),
            Transport::Tls,
        )
    } else {
        (Box::new(tcp), Transport::Tcp)
    };
    #[expect(clippy::disallowed_methods, reason = "the library demands it, and empties it at once")]
    let (incoming, received) = mpsc::unbounded_channel();
    let (sent, mut outgoing) = mpsc::channel(OUTGOING_MAX);
    // A channel has one address, which is both its key and what `Via` names.
    let address = SipAddr { r#type: Some(transport), addr: local.into() };
    let connection: SipConnection =
        ChannelConnection::create_connection_bounded(received, sent, address.clone(), None).await?.into();
    layer.add_connection(connection.clone());
    layer.outbound = Some(address.clone());
    let relay = async move {
        let (mut frames, mut ping) =
            (FramedRead::new(stream, SipCodec::new()), tokio::time::interval(PING_INTERVAL));
        ping.reset();
        loop {
            let bytes = tokio::select! {
                frame = frames.next() => {
                    if let SipCodecType::Message(message) = frame?.ok()? {
                        incoming.send(TransportEvent::Incoming(message, connection.clone(), address.clone())).ok()?;
                    }
                    continue;
                }
                event = outgoing.recv() => match event? {
                    TransportEvent::Incoming(message, ..) => message.to_bytes(),
                    _ => return Some(()),
                },
                _ = ping.tick() => b"\r\n\r\n".to_vec(),
            };
            frames.get_mut().write_all(&bytes).await.ok()?;
            frames.get_mut().flush().await.ok()?;
        }
    };
    let closed = closed.clone();
    tokio::spawn(async move {
        let _closes = closed.clone().drop_guard();
        closed.run_until_cancelled(relay).await;
    });
    Ok((local, remote))
}
