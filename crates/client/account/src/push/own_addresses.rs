//! Recognises topics of this server's own push server in the addresses of pushers.

use alphorn_engine::push::topic_of_url;
use alphorn_http::App;
use http::{HeaderMap, Uri, header};

/// The authorities under which a client may know this server.
pub(super) struct OwnAddresses(Vec<String>);

impl OwnAddresses {
    /// Includes the host of the request. A client that forges it only misdirects its own notifications.
    pub(super) fn new(app: &App, headers: &HeaderMap, uri: &Uri) -> Self {
        let config = app.config();
        let nodes = config.nodes.as_ref().map(|nodes| nodes.borrow().clone()).unwrap_or_default();
        let urls = nodes.iter().chain(&config.public_base_url).filter_map(|url| url.split('/').nth(2));
        let host = headers.get(header::HOST).and_then(|host| host.to_str().ok());
        let authority = uri.authority().map(|authority| authority.as_str());
        Self(urls.chain(host).chain(authority).map(normalise).collect())
    }

    /// Returns the topic of a URL that leads to this server.
    pub(super) fn topic<'a>(&self, url: &'a str) -> Option<&'a str> {
        topic_of_url(url)
            .filter(|(authority, _)| self.0.contains(&normalise(authority)))
            .map(|(_, topic)| topic)
    }
}

fn normalise(authority: &str) -> String {
    authority.strip_suffix(":443").unwrap_or(authority).to_ascii_lowercase()
}
