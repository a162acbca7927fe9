//! Decides which addresses untrusted users can make this server connect to. Only public ones are allowed, because the
//! URL of a push gateway could otherwise reach this machine or its network (server-side request forgery).

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The servers to which requests can go.
#[derive(Debug, Clone)]
pub enum Destinations {
    /// All, including those in the network of this machine.
    All,
    /// Those with a public address, and these hosts.
    Public {
        /// Names or addresses of hosts that can have private addresses.
        internal_hosts: Vec<String>,
    },
}

impl Destinations {
    /// Returns true if requests can go to this address of a host.
    #[must_use]
    pub fn include(&self, host: &str, address: IpAddr) -> bool {
        is_public(address) || self.trusts(host)
    }

    /// Returns true if requests can go to any address of a host.
    #[must_use]
    pub fn trusts(&self, host: &str) -> bool {
        match self {
            Self::All => true,
            Self::Public { internal_hosts } => {
                internal_hosts.iter().any(|internal| internal.eq_ignore_ascii_case(host))
            }
        }
    }
}

/// Whether an address is publicly reachable.
#[must_use]
pub fn is_public(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(v4) => is_public_v4(v4),
        IpAddr::V6(v6) => v6.to_ipv4_mapped().map_or_else(|| is_public_v6(v6), is_public_v4),
    }
}

fn is_public_v4(address: Ipv4Addr) -> bool {
    let [a, b, c, _] = address.octets();
    let shared = a == 100 && (64..128).contains(&b);
    let special = a == 192 && b == 0 && (c == 0 || c == 2);
    let benchmark = a == 198 && (b == 18 || b == 19);
    !(address.is_private()
        || address.is_loopback()
        || address.is_link_local()
        || address.is_broadcast()
        || address.is_documentation()
        || address.is_multicast()
        || shared
        || special
        || benchmark
        || a == 0
        || a >= 240)
}

fn is_public_v6(address: Ipv6Addr) -> bool {
    let [first, second, ..] = address.segments();
    let unique_local = first & 0xfe00 == 0xfc00;
    let link_local = first & 0xffc0 == 0xfe80;
    let site_local = first & 0xffc0 == 0xfec0;
    let documentation = first == 0x2001 && second == 0x0db8;
    // Translation prefixes contain IPv4 addresses, which may be private.
    let translated =
        first == 0x0064 && second == 0xff9b || first == 0x2002 || (first == 0x2001 && second == 0);
    !(address.is_loopback()
        || address.is_unspecified()
        || address.is_multicast()
        || unique_local
        || link_local
        || site_local
        || documentation
        || translated)
}

#[cfg(test)]
mod tests {
    use super::{Destinations, is_public};

    #[test]
    fn only_listed_hosts_can_have_private_addresses() {
        let destinations = Destinations::Public { internal_hosts: vec!["Intranet.example.org".to_owned()] };
        let (private, public) = ("10.0.0.1".parse().unwrap(), "1.1.1.1".parse().unwrap());
        assert!(destinations.include("intranet.example.org", private));
        assert!(!destinations.include("example.org", private));
        assert!(!destinations.include("10.0.0.1", private));
        assert!(destinations.include("example.org", public));
        assert!(Destinations::All.include("example.org", private));
    }

    #[test]
    fn private_addresses_are_recognised() {
        for (address, public) in [
            ("1.1.1.1", true),
            ("127.0.0.1", false),
            ("10.1.2.3", false),
            ("172.20.0.1", false),
            ("192.168.1.1", false),
            ("169.254.169.254", false),
            ("100.64.0.1", false),
            ("0.0.0.0", false),
            ("255.255.255.255", false),
            ("2606:4700::1111", true),
            ("::1", false),
            ("fd00::1", false),
            ("fe80::1", false),
            ("::ffff:127.0.0.1", false),
            ("64:ff9b::7f00:1", false),
            ("2002:7f00:1::", false),
        ] {
            assert_eq!(is_public(address.parse().unwrap()), public, "{address}");
        }
    }
}
