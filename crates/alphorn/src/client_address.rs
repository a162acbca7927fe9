//! Determines the address of the client: that of the connection, or the one that a trusted proxy reports.

use std::net::{IpAddr, Ipv6Addr, SocketAddr};

use http::{HeaderMap, HeaderValue};

use crate::config::ProxyHeader;

/// A block of addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Network {
    address: IpAddr,
    prefix_bits: u8,
}

/// The error for an invalid network.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` is not a valid address or network")]
pub(crate) struct InvalidNetwork(String);

/// Parses a network such as `10.0.0.0/8` or `::1/128`, or a single address.
pub(crate) fn parse_network(text: &str) -> Result<Network, InvalidNetwork> {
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
    pub(crate) fn contains(self, address: IpAddr) -> bool {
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

/// Returns the address of the client. Proxies append it to a header, which is therefore read from the right, as long as
/// the last address is a trusted proxy. Clients can forge everything to the left of that. An invalid address ends the
/// search.
pub(crate) fn client_address(
    peer: IpAddr,
    headers: &HeaderMap,
    trusted: &[Network],
    header: ProxyHeader,
) -> IpAddr {
    let is_trusted = |address: IpAddr| trusted.iter().any(|network| network.contains(address));
    let mut client = peer.to_canonical();
    // A client can send such a header with any bytes. The entries are split all the same.
    let lines = headers.get_all(header.name()).iter().rev().map(HeaderValue::as_bytes);
    for hop in lines.flat_map(|line| line.rsplit(|byte| *byte == b',')) {
        if !is_trusted(client) {
            break;
        }
        let hop = std::str::from_utf8(hop).ok();
        let address = match header {
            ProxyHeader::XForwardedFor => hop,
            ProxyHeader::Forwarded => hop.and_then(forwarded_for),
        };
        match address.and_then(parse_hop) {
            Some(address) => client = address,
            None => break,
        }
    }
    client
}

/// Returns the `for` parameter of one element of a `Forwarded` header. Specification: RFC 7239, section 4.
fn forwarded_for(element: &str) -> Option<&str> {
    element.split(';').find_map(|pair| {
        let (name, value) = pair.split_once('=')?;
        name.trim().eq_ignore_ascii_case("for").then_some(value)
    })
}

/// Parses an address in the formats that proxies use: with or without port, IPv6 with or without brackets, and possibly
/// in quotes.
fn parse_hop(text: &str) -> Option<IpAddr> {
    let text = text.trim();
    let text = text.strip_prefix('"').and_then(|text| text.strip_suffix('"')).unwrap_or(text).trim();
    let in_brackets = || text.strip_prefix('[')?.strip_suffix(']')?.parse::<Ipv6Addr>().ok().map(IpAddr::V6);
    let with_port = || text.parse::<SocketAddr>().ok().map(|address| address.ip());
    let address = text.parse::<IpAddr>().ok().or_else(in_brackets).or_else(with_port)?;
    Some(address.to_canonical())
}

#[cfg(test)]
mod tests;
