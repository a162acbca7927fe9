//! Free ports that the system does not assign to other processes while a server is stopped.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::ops::Range;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU16, Ordering};

use rand::RngExt as _;
use tokio::net::TcpSocket;

/// Below the range of ports for outgoing connections. Otherwise, a client that repeatedly connects to a
/// stopped server could be assigned the server's port and connect to itself.
const RANGE: Range<u16> = 12_000..32_000;

/// Returns different free ports on loopback. Each port is returned only once by a process.
pub(crate) fn find_free<const COUNT: usize>() -> std::io::Result<[SocketAddr; COUNT]> {
    // Processes start at random ports, so that they rarely use the same ones.
    static NEXT: LazyLock<AtomicU16> = LazyLock::new(|| AtomicU16::new(rand::rng().random_range(RANGE)));
    let next_port = |port: u16| Some(if port + 1 < RANGE.end { port + 1 } else { RANGE.start });
    let mut found = Vec::new();
    for _ in RANGE {
        if found.len() == COUNT {
            break;
        }
        let port = NEXT.try_update(Ordering::Relaxed, Ordering::Relaxed, next_port).unwrap_or_default();
        let address = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), port);
        if is_free(address)? {
            found.push(address);
        }
    }
    found.try_into().map_err(|_| std::io::Error::other("too few free ports"))
}

/// Binds without listening. A process that another test starts at this moment holds a copy of the socket for a while,
/// and a listening one would keep the caller from using the port.
fn is_free(address: SocketAddr) -> std::io::Result<bool> {
    let socket = TcpSocket::new_v4()?;
    socket.set_reuseaddr(true)?;
    Ok(socket.bind(address).is_ok())
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn found_ports_are_different_and_free() {
        let ports: Vec<SocketAddr> = (0..10).flat_map(|_| find_free::<3>().unwrap()).collect();
        assert_eq!(ports.iter().collect::<HashSet<_>>().len(), 30);
        for port in ports {
            assert!(RANGE.contains(&port.port()));
            let _listener = TcpListener::bind(port).unwrap();
            assert!(!is_free(port).unwrap());
        }
    }
}
