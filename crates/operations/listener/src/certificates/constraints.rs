//! The names that a private authority may certify. Devices trust all certificates that it signs, so its key must be
//! useless for impersonating other servers on the internet.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use rcgen::{CidrSubnet, GeneralSubtree, NameConstraints};
use serde::{Deserialize, Serialize};

/// Private networks with their prefix lengths. Addresses in them can always be certified, because they may change.
const PRIVATE: [(IpAddr, u8); 9] = [
    (IpAddr::V4(Ipv4Addr::new(10, 0, 0, 0)), 8),
    (IpAddr::V4(Ipv4Addr::new(100, 64, 0, 0)), 10),
    (IpAddr::V4(Ipv4Addr::new(127, 0, 0, 0)), 8),
    (IpAddr::V4(Ipv4Addr::new(169, 254, 0, 0)), 16),
    (IpAddr::V4(Ipv4Addr::new(172, 16, 0, 0)), 12),
    (IpAddr::V4(Ipv4Addr::new(192, 168, 0, 0)), 16),
    (IpAddr::V6(Ipv6Addr::LOCALHOST), 128),
    (IpAddr::V6(Ipv6Addr::new(0xfc00, 0, 0, 0, 0, 0, 0, 0)), 7),
    (IpAddr::V6(Ipv6Addr::new(0xfe80, 0, 0, 0, 0, 0, 0, 0)), 10),
];

/// The names and addresses that an authority may certify: these hosts with their subdomains, these addresses, and all
/// private addresses.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Constraints {
    hosts: BTreeSet<String>,
    addresses: BTreeSet<IpAddr>,
}

fn is_within(address: IpAddr, network: IpAddr, prefix: u8) -> bool {
    let same = |bits: u128, other: u128, width: u32| (bits ^ other) >> (width - u32::from(prefix)) == 0;
    match (address, network) {
        (IpAddr::V4(a), IpAddr::V4(b)) => same(a.to_bits().into(), b.to_bits().into(), 32),
        (IpAddr::V6(a), IpAddr::V6(b)) if prefix > 0 => same(a.to_bits(), b.to_bits(), 128),
        _ => false,
    }
}

fn is_private(address: IpAddr) -> bool {
    PRIVATE.iter().any(|(network, prefix)| is_within(address, *network, *prefix))
}

impl Constraints {
    /// Creates the constraints of an authority for these names and addresses.
    pub(super) fn covering(names: &BTreeSet<String>) -> Self {
        let mut constraints = Self::default();
        for name in names {
            match name.parse::<IpAddr>() {
                Ok(address) if is_private(address) => {}
                Ok(address) => {
                    constraints.addresses.insert(address);
                }
                Err(_) => {
                    constraints.hosts.insert(host(name));
                }
            }
        }
        constraints
    }

    /// Returns true if a name or address may be certified.
    pub(super) fn permit(&self, name: &str) -> bool {
        if let Ok(address) = name.parse::<IpAddr>() {
            return is_private(address) || self.addresses.contains(&address);
        }
        let name = host(name);
        self.hosts.iter().any(|host| {
            name.strip_suffix(host.as_str()).is_some_and(|below| below.is_empty() || below.ends_with('.'))
        })
    }

    /// Returns the constraints for the authority's certificate.
    pub(super) fn extension(&self) -> NameConstraints {
        let hosts = self.hosts.iter().map(|host| GeneralSubtree::DnsName(host.clone()));
        let own = self.addresses.iter().map(|address| match address {
            IpAddr::V4(_) => (*address, 32),
            IpAddr::V6(_) => (*address, 128),
        });
        let networks = PRIVATE.into_iter().chain(own);
        let networks = networks.map(|(network, prefix)| {
            GeneralSubtree::IpAddress(CidrSubnet::from_addr_prefix(network, prefix))
        });
        NameConstraints { permitted_subtrees: hosts.chain(networks).collect(), excluded_subtrees: Vec::new() }
    }
}

/// Normalises a host name for comparison.
fn host(name: &str) -> String {
    name.strip_prefix("*.").unwrap_or(name).trim_end_matches('.').to_ascii_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn own_names_and_private_addresses_may_be_certified_and_no_others() {
        let names = ["chat.example", "localhost", "203.0.113.7", "10.1.2.3"].map(str::to_owned);
        let constraints = Constraints::covering(&names.into());
        for good in ["chat.example", "node1.chat.example", "*.chat.example", "LOCALHOST", "203.0.113.7"] {
            assert!(constraints.permit(good), "{good}");
        }
        for private in
            ["10.200.0.1", "172.31.255.255", "192.168.1.9", "127.0.0.1", "::1", "fd00::1", "fe80::1"]
        {
            assert!(constraints.permit(private), "{private}");
        }
        for other in
            ["example", "badchat.example", "bank.example", "203.0.113.8", "172.32.0.1", "::2", "2001:db8::1"]
        {
            assert!(!constraints.permit(other), "{other}");
        }
    }
}
