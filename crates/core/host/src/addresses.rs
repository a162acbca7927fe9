//! The addresses at which other machines reach this one.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, UdpSocket};

/// All IPv4 addresses of this machine, as the kernel lists them.
const ADDRESSES_V4: &str = "/proc/self/net/fib_trie";

/// Returns the addresses that face other machines: first those of the routes to elsewhere, then all others.
pub fn local_addresses() -> Vec<IpAddr> {
    let mut addresses = outward_addresses();
    // Closed networks often have no route to elsewhere.
    let listed = std::fs::read_to_string(ADDRESSES_V4).unwrap_or_default();
    for address in addresses_in(&listed) {
        if !addresses.contains(&IpAddr::V4(address)) {
            addresses.push(IpAddr::V4(address));
        }
    }
    addresses
}

/// Returns the addresses from which this machine sends to other networks. Connecting a datagram socket sends nothing: it
/// only asks for the route.
pub fn outward_addresses() -> Vec<IpAddr> {
    let routes = [
        (IpAddr::V4(Ipv4Addr::UNSPECIFIED), IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1))),
        (IpAddr::V6(Ipv6Addr::UNSPECIFIED), IpAddr::V6(Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 1))),
    ];
    let address = |(from, to): (IpAddr, IpAddr)| -> Option<IpAddr> {
        let socket = UdpSocket::bind((from, 0)).ok()?;
        socket.connect((to, 9)).ok()?;
        Some(socket.local_addr().ok()?.ip()).filter(|ip| !ip.is_unspecified() && !ip.is_loopback())
    };
    routes.into_iter().filter_map(address).collect()
}

/// Parses the kernel's routing table: an address of this machine is followed by a line with `host LOCAL`.
fn addresses_in(table: &str) -> Vec<Ipv4Addr> {
    let mut addresses = Vec::new();
    let mut last = None;
    for line in table.lines() {
        if let Some((_, address)) = line.split_once("|-- ") {
            last = address.trim().parse::<Ipv4Addr>().ok();
        } else if line.contains("/32 host LOCAL")
            && let Some(address) = last
            && !address.is_loopback()
            && !address.is_link_local()
            && !addresses.contains(&address)
        {
            addresses.push(address);
        }
    }
    addresses
}

/// Returns a URL without the port that browsers assume.
pub fn url_of(encrypted: bool, host: &str, port: u16) -> String {
    match (encrypted, port) {
        (true, 443) => format!("https://{host}"),
        (false, 80) => format!("http://{host}"),
        (true, _) => format!("https://{host}:{port}"),
        (false, _) => format!("http://{host}:{port}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn routing_table_lists_own_addresses_once() {
        let table = "\
Local:
  +-- 0.0.0.0/0 3 0 5
     |-- 0.0.0.0
        /0 universe UNICAST
     +-- 127.0.0.0/8 2 0 2
           |-- 127.0.0.1
              /32 host LOCAL
     |-- 192.168.1.0
        /24 link UNICAST
     |-- 192.168.1.20
        /32 host LOCAL
     |-- 192.168.1.255
        /32 link BROADCAST
     |-- 192.168.1.20
        /32 host LOCAL";
        assert_eq!(addresses_in(table), [Ipv4Addr::new(192, 168, 1, 20)]);
    }

    #[test]
    fn usual_ports_are_left_out() {
        assert_eq!(url_of(true, "chat.example", 443), "https://chat.example");
        assert_eq!(url_of(true, "chat.example", 8448), "https://chat.example:8448");
        assert_eq!(url_of(false, "localhost", 80), "http://localhost");
    }
}
