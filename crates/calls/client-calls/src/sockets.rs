//! Opens the port of calls for UDP and TCP.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};

use tokio::net::{TcpListener, TcpSocket};

/// The size of the UDP socket's buffers.
const UDP_BUFFER_BYTES: usize = 4 << 20;

/// The size of a TCP connection's send buffer. A larger one would turn congestion into seconds of delay.
const TCP_BUFFER_BYTES: u32 = 128 << 10;
const TCP_BACKLOG: u32 = 1_024;

/// How often the system may choose a port, until it is free for TCP as well.
const PORT_ATTEMPTS: usize = 10;

/// Opens both sockets. If only the TCP port is in use, calls work without it.
pub(crate) fn open(address: SocketAddr) -> io::Result<(UdpSocket, Option<TcpListener>)> {
    let mut attempts = if address.port() == 0 { PORT_ATTEMPTS } else { 1 };
    loop {
        let udp = open_udp(address)?;
        attempts -= 1;
        match open_tcp(udp.local_addr()?) {
            Ok(tcp) => return Ok((udp, Some(tcp))),
            Err(error) if attempts == 0 => {
                tracing::warn!(%error, %address, "calls cannot use TCP; see `calls.listen` in the configuration");
                return Ok((udp, None));
            }
            Err(_) => {}
        }
    }
}

/// Listens for IPv4 and IPv6, or only for IPv4 on machines without IPv6.
fn open_udp(address: SocketAddr) -> io::Result<UdpSocket> {
    let socket = UdpSocket::bind(address).or_else(|error| match address {
        SocketAddr::V6(v6) if v6.ip().is_unspecified() && error.kind() != io::ErrorKind::AddrInUse => {
            UdpSocket::bind((Ipv4Addr::UNSPECIFIED, v6.port()))
        }
        _ => Err(error),
    })?;
    socket.set_nonblocking(true)?;
    let options = socket2::SockRef::from(&socket);
    // The system may limit the size of buffers.
    options.set_recv_buffer_size(UDP_BUFFER_BYTES)?;
    options.set_send_buffer_size(UDP_BUFFER_BYTES)?;
    Ok(socket)
}

fn open_tcp(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    socket.set_send_buffer_size(TCP_BUFFER_BYTES)?;
    socket.bind(address)?;
    socket.listen(TCP_BACKLOG)
}
