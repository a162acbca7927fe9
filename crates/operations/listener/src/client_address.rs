//! Determines the address of the client: that of the connection, or the one that a trusted proxy reports.

#[cfg(test)]
mod tests;

use std::net::{IpAddr, Ipv6Addr, SocketAddr};

use alphorn_config::ProxyHeader;
use alphorn_config::network::Network;
use http::{HeaderMap, HeaderValue};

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
