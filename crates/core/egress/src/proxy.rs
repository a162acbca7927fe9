//! An HTTP proxy for outgoing requests. RFC 9110, section 9.3.6 (`CONNECT`).

use std::net::IpAddr;

use base64::{Engine as _, engine::general_purpose::STANDARD};
use http::{HeaderValue, Uri};
use ipnet::IpNet;
use percent_encoding::percent_decode_str;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpStream,
};

use crate::EgressError;
use crate::{Resolver, connect_to_any};

/// Most bytes of the response to `CONNECT`.
const HEAD_BYTES_MAX: usize = 16 << 10;

/// A proxy.
pub struct Proxy {
    host: String,
    port: u16,
    pub(crate) authorization: Option<HeaderValue>,
    exceptions: Vec<String>,
    trusted_hosts: Vec<String>,
}

impl Proxy {
    /// Parses a URL such as `http://user:password@proxy.example.org:3128`. `exceptions` are reached directly, like this
    /// machine. The proxy looks up `trusted_hosts` itself, also if a user has chosen them.
    ///
    /// # Errors
    /// If the URL is invalid.
    pub fn new(url: &str, exceptions: Vec<String>, trusted_hosts: Vec<String>) -> Result<Self, EgressError> {
        let (scheme, rest) = url.trim().split_once("://").unwrap_or(("http", url.trim()));
        if !scheme.eq_ignore_ascii_case("http") {
            return Err(EgressError::Url("expected a proxy that starts with http://"));
        }
        // Passwords are often written without escapes.
        let (credentials, address) =
            rest.rsplit_once('@').map_or((None, rest), |(left, right)| (Some(left), right));
        let uri: Uri =
            format!("http://{address}").parse().map_err(|_| EgressError::Url("it cannot be parsed"))?;
        let host = uri.host().filter(|host| !host.is_empty()).ok_or(EgressError::Url("it has no host"))?;
        let authorization = credentials.and_then(|credentials| {
            let encoded = STANDARD.encode(percent_decode_str(credentials).collect::<Vec<_>>());
            HeaderValue::from_str(&format!("Basic {encoded}")).ok()
        });
        let (host, port) = (host.trim_matches(['[', ']']).to_owned(), uri.port_u16().unwrap_or(80));
        Ok(Self { host, port, authorization, exceptions, trusted_hosts })
    }

    pub(crate) fn is_exception(&self, host: &str) -> bool {
        let own = ["localhost", "127.0.0.0/8", "::1"].into_iter();
        own.chain(self.exceptions.iter().map(String::as_str)).any(|pattern| matches(pattern, host))
    }

    /// Returns true if the proxy may look up a host that a user has chosen. For others, it gets an address that was checked.
    #[must_use]
    pub fn resolves(&self, host: &str) -> bool {
        host.parse::<IpAddr>().is_err() && self.trusted_hosts.iter().any(|pattern| matches(pattern, host))
    }

    /// Connects to the proxy itself.
    ///
    /// # Errors
    /// If it cannot be reached.
    pub async fn connect(&self) -> Result<TcpStream, EgressError> {
        let stream =
            async { connect_to_any(&Resolver::default().resolve(&self.host, self.port, true).await?).await }
                .await;
        stream.map_err(|error| EgressError::Proxy(format!("cannot be reached: {error}")))
    }

    /// Opens a tunnel to a name or address.
    ///
    /// # Errors
    /// If the proxy cannot be reached, or refuses.
    pub async fn tunnel(&self, host: &str, port: u16) -> Result<TcpStream, EgressError> {
        let broken = |error: std::io::Error| EgressError::Proxy(format!("closed the connection: {error}"));
        let (mut stream, authority) = (self.connect().await?, authority(host, port));
        let credentials = self.authorization.as_ref().and_then(|value| value.to_str().ok());
        let credentials =
            credentials.map(|value| format!("Proxy-Authorization: {value}\r\n")).unwrap_or_default();
        let request = format!("CONNECT {authority} HTTP/1.1\r\nHost: {authority}\r\n{credentials}\r\n");
        stream.write_all(request.as_bytes()).await.map_err(broken)?;
        // What follows the head belongs to the tunnel.
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") && !head.ends_with(b"\n\n") && head.len() < HEAD_BYTES_MAX {
            head.push(stream.read_u8().await.map_err(broken)?);
        }
        match String::from_utf8_lossy(&head).split_whitespace().nth(1).and_then(|status| status.parse().ok())
        {
            Some(200..300) => Ok(stream),
            Some(status) => Err(refusal(status)),
            None => Err(EgressError::Proxy("does not speak HTTP".to_owned())),
        }
    }
}

pub(crate) fn refusal(status: u16) -> EgressError {
    EgressError::Proxy(match status {
        401 | 407 => format!("wants other credentials (status {status})"),
        _ => format!("refused the connection (status {status})"),
    })
}

pub(crate) fn authority(host: &str, port: u16) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

/// Returns true if a pattern includes a host: a name with its subdomains, an address, or a network.
fn matches(pattern: &str, host: &str) -> bool {
    let pattern = pattern.trim().trim_start_matches(['*', '.']).trim_matches(['[', ']']).to_ascii_lowercase();
    if let Ok(address) = host.parse::<IpAddr>() {
        return pattern.parse() == Ok(address)
            || pattern.parse::<IpNet>().is_ok_and(|network| network.contains(&address));
    }
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    host.strip_suffix(&pattern).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
}

#[cfg(test)]
mod tests {
    use super::Proxy;

    #[test]
    fn exceptions_are_whole_names_with_subdomains_or_networks() {
        let exceptions = ["*.Intra.example.org", "10.0.0.0/8", "fd00::1"].map(str::to_owned);
        let proxy = Proxy::new("proxy:3128", exceptions.into(), Vec::new()).unwrap();
        for host in
            ["intra.example.org", "sms.intra.example.org.", "10.1.2.3", "fd00::1", "localhost", "127.0.0.2"]
        {
            assert!(proxy.is_exception(host), "{host}");
        }
        for host in ["notintra.example.org", "intra.example.org.evil.test", "11.0.0.1", "example.org"] {
            assert!(!proxy.is_exception(host), "{host}");
        }
    }

    #[test]
    fn passwords_work_with_and_without_escapes() {
        for url in ["http://corp%5Canna:p%40ss%2F@proxy:8080/", r"http://corp\anna:p@ss/@proxy:8080"] {
            let proxy = Proxy::new(url, Vec::new(), Vec::new()).unwrap();
            assert_eq!((proxy.host.as_str(), proxy.port), ("proxy", 8080));
            assert_eq!(proxy.authorization.unwrap(), "Basic Y29ycFxhbm5hOnBAc3Mv");
        }
        assert!(Proxy::new("socks5://proxy:1080", Vec::new(), Vec::new()).is_err());
    }
}
