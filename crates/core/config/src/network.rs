//! Networks as operators write them.

use std::net::IpAddr;

/// A block of addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Network {
    address: IpAddr,
    prefix_bits: u8,
}

/// The error for an invalid network.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` is not a valid address or network")]
pub struct InvalidNetwork(String);

/// Parses a network such as `10.0.0.0/8` or `::1/128`, or a single address.
pub fn parse_network(text: &str) -> Result<Network, InvalidNetwork> {
    let bad = || InvalidNetwork(text.to_owned());
    let (address, prefix) =
        text.split_once('/').map_or((text, None), |(address, prefix)| (address, Some(prefix)));
    let address: IpAddr = address.parse().map_err(|_| bad())?;
    let most = if address.is_ipv4() { 32 } else { 128 };
    let prefix_bits = prefix.map_or(Ok(most), str::parse).map_err(|_| bad())?;
    if prefix_bits > most {
        return Err(bad());
    }
    Ok(Network { address, prefix_bits })
}

impl Network {
    /// Returns true if an address is in this block. IPv4-mapped IPv6 addresses count as IPv4.
    pub fn contains(self, address: IpAddr) -> bool {
        let bits = u32::from(self.prefix_bits);
        match (self.address, address.to_canonical()) {
            (IpAddr::V4(network), IpAddr::V4(address)) => {
                (u32::from(network) ^ u32::from(address)).checked_shr(32 - bits).unwrap_or(0) == 0
            }
            (IpAddr::V6(network), IpAddr::V6(address)) => {
                (u128::from(network) ^ u128::from(address)).checked_shr(128 - bits).unwrap_or(0) == 0
            }
            _ => false,
        }
    }
}
