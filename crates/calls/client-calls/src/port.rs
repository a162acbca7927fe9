//! The port of calls. Passes what arrives by UDP, TCP and TLS to the SFU or the TURN server, and sends their packets.

use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use alphorn_sfu::{Route, SendDatagram, Sfu};
use alphorn_turn::{Action, ClientAddress, Framing, Turn, is_for_turn, is_relayed};
use tokio::net::UdpSocket;
use tokio::sync::{mpsc, oneshot};

/// The time and the number of packets within which a stream has to prove that it belongs to a user.
pub(crate) const AUTHENTICATION_TIMEOUT: Duration = Duration::from_secs(10);
const UNAUTHENTICATED_PACKETS_MAX: u32 = 16;

/// A stream is closed if more of its packets are dropped in a second, as invalid or above the budget of its user. They
/// would delay those of others in the media thread's queue.
const DROPPED_PACKETS_MAX: u64 = 100;

/// A TCP or TLS connection, which another task reads and writes. Dropping this closes it.
pub(crate) struct Stream {
    framing: Framing,
    outgoing: mpsc::Sender<Vec<u8>>,
    authenticated: Option<oneshot::Sender<()>>,
    opened_at: Instant,
    unauthenticated_packets: u32,
    dropped_packets: u64,
}

impl Stream {
    pub(crate) fn new(
        framing: Framing,
        outgoing: mpsc::Sender<Vec<u8>>,
        authenticated: oneshot::Sender<()>,
    ) -> Self {
        let authenticated = Some(authenticated);
        Self {
            framing,
            outgoing,
            authenticated,
            opened_at: Instant::now(),
            unauthenticated_packets: 0,
            dropped_packets: 0,
        }
    }
}

/// Counters and sizes of the port.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PortStatistics {
    /// Open TCP and TLS connections.
    pub streams: usize,
    /// Current allocations of the TURN server.
    pub allocations: usize,
    /// Packets that the TURN server dropped, because they were invalid, forbidden or above a limit.
    pub turn_packets_dropped: u64,
    /// Packets that were dropped because a socket or a connection was too slow.
    pub packets_unsent: u64,
}

/// Sockets for both families need IPv4 addresses in their IPv6 form.
fn in_family(mut address: SocketAddr, is_ipv6: bool) -> SocketAddr {
    if let (IpAddr::V4(ip), true) = (address.ip(), is_ipv6) {
        address.set_ip(ip.to_ipv6_mapped().into());
    }
    address
}

/// Returns the function with which all threads of the SFU send to clients that need neither TURN nor TCP.
pub(crate) fn direct_sender(socket: &std::net::UdpSocket) -> std::io::Result<SendDatagram> {
    let (socket, is_ipv6) = (socket.try_clone()?, socket.local_addr()?.is_ipv6());
    Ok(Arc::new(move |route, contents| match route {
        Route::Udp(address) if !is_relayed(address) => {
            socket.send_to(contents, in_family(address, is_ipv6)).is_ok()
        }
        _ => false,
    }))
}

pub(crate) struct Port<'a> {
    socket: &'a UdpSocket,
    is_ipv6: bool,
    pub(crate) turn: Turn,
    streams: HashMap<SocketAddr, Stream>,
    statistics: PortStatistics,
}

impl<'a> Port<'a> {
    pub(crate) fn new(socket: &'a UdpSocket, turn: Turn) -> Self {
        let is_ipv6 = socket.local_addr().is_ok_and(|address| address.is_ipv6());
        Self { socket, is_ipv6, turn, streams: HashMap::new(), statistics: PortStatistics::default() }
    }

    pub(crate) fn statistics(&self) -> PortStatistics {
        PortStatistics {
            streams: self.streams.len(),
            allocations: self.turn.allocation_count(),
            ..self.statistics
        }
    }

    pub(crate) fn receive_datagram(
        &mut self,
        sfu: &mut Sfu,
        now: Instant,
        source: SocketAddr,
        datagram: &[u8],
    ) {
        if is_relayed(source) {
            // The sender pretends to be a client of the TURN server.
            self.statistics.turn_packets_dropped += 1;
        } else if is_for_turn(datagram) {
            self.pass_to_turn(sfu, now, ClientAddress::Udp(source), datagram);
        } else {
            sfu.receive(now, source, datagram);
        }
    }

    /// Adds a stream. Returns false if one from the same address is still open.
    pub(crate) fn open_stream(&mut self, sfu: &mut Sfu, peer: SocketAddr, stream: Stream) -> bool {
        if self.streams.get(&peer).is_some_and(|other| !other.outgoing.is_closed()) {
            return false;
        }
        self.close_stream(sfu, peer);
        self.streams.insert(peer, stream);
        true
    }

    pub(crate) fn receive_from_stream(
        &mut self,
        sfu: &mut Sfu,
        now: Instant,
        peer: SocketAddr,
        packet: &[u8],
    ) {
        let dropped_before = sfu.datagrams_dropped() + self.statistics.turn_packets_dropped;
        match self.streams.get(&peer).map(|stream| stream.framing) {
            Some(Framing::Ice) => sfu.receive_from_client(now, Route::Tcp(peer), packet),
            Some(Framing::Turn) => self.pass_to_turn(sfu, now, ClientAddress::Stream(peer), packet),
            None => return,
        }
        let is_in_use = self.is_in_use(sfu, peer);
        let Some(stream) = self.streams.get_mut(&peer) else { return };
        if let Some(authenticated) = stream.authenticated.take_if(|_| is_in_use) {
            let _closed = authenticated.send(());
        }
        stream.unauthenticated_packets += u32::from(!is_in_use);
        stream.dropped_packets +=
            sfu.datagrams_dropped() + self.statistics.turn_packets_dropped - dropped_before;
        if stream.unauthenticated_packets > UNAUTHENTICATED_PACKETS_MAX
            || stream.dropped_packets > DROPPED_PACKETS_MAX
        {
            self.close_stream(sfu, peer);
        }
    }

    /// Sends a packet of the SFU.
    pub(crate) fn send_media(&mut self, route: Route, contents: Vec<u8>) {
        match route {
            Route::Udp(address) if is_relayed(address) => {
                if let Some((client, packet)) = self.turn.wrap_media(address, &contents) {
                    self.send(client, packet);
                }
            }
            Route::Udp(address) => self.send(ClientAddress::Udp(address), contents),
            // The SFU may still know the address of a closed connection, which another client has now.
            Route::Tcp(address) if self.streams.get(&address).is_none_or(|it| it.framing != Framing::Ice) => {
            }
            Route::Tcp(address) => self.send(ClientAddress::Stream(address), contents),
        }
    }

    /// Removes expired allocations, and closes streams that have neither an allocation nor a participant.
    pub(crate) fn expire(&mut self, sfu: &mut Sfu, now: Instant) {
        self.turn.expire(now);
        self.streams.values_mut().for_each(|stream| stream.dropped_packets = 0);
        let unused = self.streams.iter().filter(|(peer, stream)| {
            let is_due = now >= stream.opened_at + AUTHENTICATION_TIMEOUT;
            stream.outgoing.is_closed() || (is_due && !self.is_in_use(sfu, **peer))
        });
        for peer in unused.map(|(peer, _)| *peer).collect::<Vec<_>>() {
            self.close_stream(sfu, peer);
        }
    }

    fn is_in_use(&self, sfu: &Sfu, peer: SocketAddr) -> bool {
        sfu.knows(Route::Tcp(peer)) || self.turn.knows(ClientAddress::Stream(peer))
    }

    fn close_stream(&mut self, sfu: &mut Sfu, peer: SocketAddr) {
        self.streams.remove(&peer);
        self.turn.release(ClientAddress::Stream(peer));
        sfu.forget_route(Route::Tcp(peer));
    }

    fn pass_to_turn(&mut self, sfu: &mut Sfu, now: Instant, client: ClientAddress, packet: &[u8]) {
        match self.turn.receive(now, client, packet) {
            Some(Action::Send(receiver, packet)) => self.send(receiver, packet),
            Some(Action::PassToMediaServer(source, contents)) => {
                sfu.receive_from_client(now, Route::Udp(source), contents);
            }
            None => self.statistics.turn_packets_dropped += 1,
        }
    }

    /// If a buffer is full, the packet is dropped, as it could be anywhere in the network.
    fn send(&mut self, client: ClientAddress, packet: Vec<u8>) {
        let is_sent = match client {
            ClientAddress::Stream(peer) => {
                self.streams.get(&peer).is_some_and(|stream| stream.outgoing.try_send(packet).is_ok())
            }
            ClientAddress::Udp(address) => {
                self.socket.try_send_to(&packet, in_family(address, self.is_ipv6)).is_ok()
            }
        };
        self.statistics.packets_unsent += u64::from(!is_sent);
    }
}
