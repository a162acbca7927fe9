//! Which site gets the connections for a host name. A route has nothing secret.

use std::fmt;
use std::str::FromStr;

use alphorn_federation::config::host_and_port;
use alphorn_federation::pinning::is_fingerprint;

const HTTPS_PORT: u16 = 443;

/// A public address, and the site that may serve it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Route {
    pub(crate) host: String,
    pub(crate) port: u16,
    /// That of the site's key.
    pub(crate) fingerprint: String,
}

impl Route {
    /// Returns the route of a site. Browsers name only a host in their handshake, and never an IP address.
    pub(crate) fn of(url: &str, fingerprint: &str) -> Option<Self> {
        let url = url.parse::<http::Uri>().ok().filter(|url| url.scheme_str() == Some("https"))?;
        format!("{}:{}={fingerprint}", url.host()?, url.port_u16().unwrap_or(HTTPS_PORT)).parse().ok()
    }
}

impl fmt::Display for Route {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}:{}={}", self.host, self.port, self.fingerprint)
    }
}

impl FromStr for Route {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parse = || {
            let (address, fingerprint) =
                text.trim().split_once('=').filter(|(_, end)| is_fingerprint(end))?;
            let (host, port) =
                host_and_port(address).filter(|(host, _)| host.parse::<std::net::IpAddr>().is_err())?;
            Some(Self {
                host: host.trim_end_matches('.').to_ascii_lowercase(),
                port,
                fingerprint: fingerprint.to_owned(),
            })
        };
        parse().ok_or("expected HOST:PORT=FINGERPRINT, as `alphorn edge add` prints it at a site")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_encrypted_address_with_a_name_has_a_route() {
        let fingerprint = "a".repeat(48);
        let route = |url| Route::of(url, &fingerprint).map(|route| (route.host, route.port));

        assert_eq!(route("https://Chat.Example./"), Some(("chat.example".to_owned(), 443)));
        assert_eq!(route("https://chat.example:8448"), Some(("chat.example".to_owned(), 8448)));
        assert_eq!(
            ["http://chat.example", "https://10.0.0.1", "https://[::1]:8448"].map(route),
            [None, None, None]
        );
    }
}
