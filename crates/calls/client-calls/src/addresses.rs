//! Finds the addresses of this machine, for clients of calls. The configuration can override them.

use std::net::{IpAddr, Ipv6Addr, SocketAddr};

/// The maximum number of addresses. Clients try all of them.
const ADDRESSES_MAX: usize = 8;

/// Returns addresses at which other machines may reach this one, or the loopback address on a machine without a
/// network.
pub(crate) fn own_addresses() -> Vec<IpAddr> {
    // Without a list there are no calls, which the log says.
    let interfaces = if_addrs::get_if_addrs().unwrap_or_default();
    choose(interfaces.iter().map(if_addrs::Interface::ip).collect())
}

/// Returns the URLs of the TURN server (RFC 7065): the first address of each family, and the one for TLS.
pub(crate) fn turn_urls(addresses: &[SocketAddr], tls_address: Option<&str>) -> Vec<String> {
    let first = |is_ipv4: bool| addresses.iter().find(|address| address.is_ipv4() == is_ipv4);
    let plain = [true, false].into_iter().filter_map(first);
    plain
        .flat_map(|address| ["udp", "tcp"].map(|transport| format!("turn:{address}?transport={transport}")))
        .chain(tls_address.map(|address| format!("turns:{address}?transport=tcp")))
        .collect()
}

fn choose(addresses: Vec<IpAddr>) -> Vec<IpAddr> {
    let mut chosen: Vec<IpAddr> =
        addresses.iter().copied().filter(is_reachable).take(ADDRESSES_MAX).collect();
    if chosen.is_empty() {
        chosen.extend(addresses.into_iter().filter(|address| address.is_loopback() && address.is_ipv4()));
    }
    chosen
}

fn is_reachable(address: &IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => !address.is_loopback() && !address.is_link_local(),
        IpAddr::V6(address) => *address != Ipv6Addr::LOCALHOST && !address.is_unicast_link_local(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tells_addresses_that_others_can_use() {
        let parse =
            |addresses: &[&str]| addresses.iter().map(|address| address.parse().unwrap()).collect::<Vec<_>>();
        let all = parse(&["127.0.0.1", "192.0.2.7", "169.254.1.1", "::1", "fe80::1", "2001:db8::1"]);
        assert_eq!(choose(all), parse(&["192.0.2.7", "2001:db8::1"]));
        assert_eq!(choose(parse(&["127.0.0.1", "::1"])), parse(&["127.0.0.1"]));
        assert!(!own_addresses().is_empty());
    }
}
