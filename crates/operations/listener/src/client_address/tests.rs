//! Networks and forwarded addresses.

use std::net::IpAddr;

use alphorn_config::ProxyHeader;
use alphorn_config::network::parse_network;
use http::{HeaderMap, HeaderValue};

use crate::client_address::client_address;

fn ip(text: &str) -> IpAddr {
    text.parse().unwrap()
}

#[test]
fn networks_contain_their_addresses_only() {
    let ten = parse_network("10.0.0.0/8").unwrap();
    assert!(ten.contains(ip("10.200.3.4")));
    assert!(ten.contains(ip("::ffff:10.1.1.1")));
    assert!(!ten.contains(ip("11.0.0.1")));
    assert!(!ten.contains(ip("::1")));
    assert!(parse_network("0.0.0.0/0").unwrap().contains(ip("192.0.2.1")));
    assert!(parse_network("::1").unwrap().contains(ip("::1")));
    assert!(!parse_network("::1").unwrap().contains(ip("::2")));
}

#[test]
fn invalid_networks_are_refused() {
    for text in ["", "10.0.0.0/33", "10.0.0/8", "::/129", "localhost", "10.0.0.0/-1", "10.0.0.0/"] {
        assert!(parse_network(text).is_err(), "{text}");
    }
}

fn client(peer: &str, lines: &[&[u8]], header: ProxyHeader) -> IpAddr {
    let trusted = [parse_network("127.0.0.0/8").unwrap(), parse_network("10.0.0.0/8").unwrap()];
    let name = if header == ProxyHeader::Forwarded { "forwarded" } else { "x-forwarded-for" };
    let mut headers = HeaderMap::new();
    for line in lines {
        headers.append(name, HeaderValue::from_bytes(line).unwrap());
    }
    client_address(ip(peer), &headers, &trusted, header)
}

#[test]
fn only_headers_of_trusted_proxies_are_used() {
    let lines: &[&[u8]] = &[b"6.6.6.6, 198.51.100.7", b"10.0.0.9"];
    assert_eq!(client("127.0.0.1", lines, ProxyHeader::XForwardedFor), ip("198.51.100.7"));
    assert_eq!(client("203.0.113.5", lines, ProxyHeader::XForwardedFor), ip("203.0.113.5"));
    // The other header can come from anybody.
    let mut headers = HeaderMap::new();
    headers.append("forwarded", "for=6.6.6.6".parse().unwrap());
    let trusted = [parse_network("127.0.0.0/8").unwrap()];
    let found = client_address(ip("127.0.0.1"), &headers, &trusted, ProxyHeader::XForwardedFor);
    assert_eq!(found, ip("127.0.0.1"));
}

#[test]
fn all_address_formats_of_proxies_are_parsed() {
    for (hop, address) in [
        ("203.0.113.9", "203.0.113.9"),
        ("203.0.113.9:51234", "203.0.113.9"),
        ("2001:db8::9", "2001:db8::9"),
        ("[2001:db8::9]", "2001:db8::9"),
        ("[2001:db8::9]:51234", "2001:db8::9"),
        ("::ffff:203.0.113.9", "203.0.113.9"),
        ("[::ffff:203.0.113.9]:1", "203.0.113.9"),
        ("\"203.0.113.9:80\"", "203.0.113.9"),
        ("\"[2001:db8::9]:80\"", "2001:db8::9"),
        ("  203.0.113.9\t", "203.0.113.9"),
    ] {
        let line = format!("6.6.6.6, {hop}");
        assert_eq!(client("127.0.0.1", &[line.as_bytes()], ProxyHeader::XForwardedFor), ip(address), "{hop}");
        let line = format!("for=6.6.6.6, proto=https;For={hop};by=10.0.0.1");
        assert_eq!(client("127.0.0.1", &[line.as_bytes()], ProxyHeader::Forwarded), ip(address), "{hop}");
    }
}

#[test]
fn an_invalid_address_ends_the_search() {
    for hop in
        ["unknown", "", "_hidden", "203.0.113.9:", "203.0.113.9:99999", "[2001:db8::9", "203.0.113", "unix:"]
    {
        let line = format!("6.6.6.6, {hop}");
        assert_eq!(
            client("127.0.0.1", &[line.as_bytes()], ProxyHeader::XForwardedFor),
            ip("127.0.0.1"),
            "{hop}"
        );
        let line = format!("6.6.6.6, {hop}, 10.0.0.3");
        assert_eq!(
            client("127.0.0.1", &[line.as_bytes()], ProxyHeader::XForwardedFor),
            ip("10.0.0.3"),
            "{hop}"
        );
    }
}

#[test]
fn invalid_bytes_of_a_client_do_not_hide_its_address() {
    for lie in [&b"\xe9"[..], b"\xff\xfe", b"127.0.0.1\xc3", b"\"", b"for=\"127.0.0.1"] {
        let line = [lie, b", 203.0.113.9"].concat();
        assert_eq!(client("127.0.0.1", &[&line], ProxyHeader::XForwardedFor), ip("203.0.113.9"));
        assert_eq!(
            client("127.0.0.1", &[lie, b"203.0.113.9"], ProxyHeader::XForwardedFor),
            ip("203.0.113.9")
        );
        let line = [lie, b", for=203.0.113.9"].concat();
        assert_eq!(client("127.0.0.1", &[&line], ProxyHeader::Forwarded), ip("203.0.113.9"));
    }
}
