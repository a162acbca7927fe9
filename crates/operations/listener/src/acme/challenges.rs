//! Answers HTTP challenges (RFC 8555, section 8.3). The response depends only on the token and the account key, so any
//! node can answer the challenges of the others.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use anyhow::Context as _;
use axum::Router;
use axum::extract::Path;
use axum::response::Redirect;
use axum::routing::get;
use http::{StatusCode, Uri};
use tokio::net::TcpListener;

use crate::http_server;
use crate::http_server::HttpServer;

const TOKEN_BYTES_MAX: usize = 256;

/// The route for challenges of the account with this thumbprint.
pub(super) fn routes(thumbprint: String) -> Router {
    let respond = move |Path(token): Path<String>| async move {
        // The response repeats the token, so it must not contain markup.
        let is_base64 = token.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
        if is_base64 && token.len() <= TOKEN_BYTES_MAX {
            Ok(format!("{token}.{thumbprint}"))
        } else {
            Err(StatusCode::NOT_FOUND)
        }
    };
    Router::new().route("/.well-known/acme-challenge/{token}", get(respond))
}

/// Redirects all other pages to the encrypted address.
pub(super) fn with_redirect(routes: Router, base_url: &str) -> Router {
    let base_url = base_url.trim().trim_end_matches('/').to_owned();
    routes.fallback(get(move |uri: Uri| async move {
        let path: String =
            uri.path().trim_start_matches('/').chars().filter(char::is_ascii_graphic).collect();
        Redirect::temporary(&format!("{base_url}/{path}"))
    }))
}

/// The unencrypted port to which the authority connects.
pub struct Listener {
    address: SocketAddr,
    server: Arc<HttpServer>,
    is_open: bool,
}

impl Listener {
    /// Creates a listener that is not open yet.
    pub const fn new(address: SocketAddr, server: Arc<HttpServer>) -> Self {
        Self { address, server, is_open: false }
    }

    /// Starts to accept connections, unless that has succeeded before.
    pub async fn open(&mut self) -> anyhow::Result<()> {
        if !self.is_open {
            let failure = || format!("cannot listen on {} for the authority's challenges", self.address);
            let socket = bind(self.address).await.with_context(failure)?;
            tokio::spawn(Arc::clone(&self.server).accept(socket, None));
            self.is_open = true;
        }
        Ok(())
    }
}

/// Opens the socket. On machines without IPv6, `[::]` means all IPv4 addresses.
async fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    match http_server::bind(address).await {
        Err(_) if address.is_ipv6() && address.ip().is_unspecified() => {
            http_server::bind((Ipv4Addr::UNSPECIFIED, address.port()).into()).await
        }
        result => result,
    }
}
