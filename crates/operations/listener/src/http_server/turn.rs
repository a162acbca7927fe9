//! Passes TURN over TLS to the media server. It shares the port of HTTPS, which is all that some firewalls let through.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::AsyncBufReadExt as _;
use tokio_rustls::server::TlsStream;

use crate::http_server::Stream;
use crate::http_server::connection_slot::{Activity, ConnectionSlot};

/// Serves the connection if it is TURN, whose first byte is 0. Returns it unread if it is HTTP.
pub(super) async fn serve_or_return<S: Stream>(
    slot: &Arc<ConnectionSlot>,
    mut stream: TlsStream<S>,
    peer: SocketAddr,
    first_byte_timeout: Duration,
) -> Option<TlsStream<S>> {
    let Some(calls) = slot.server.calls.get() else { return Some(stream) };
    let serve = async {
        let start = tokio::time::timeout(first_byte_timeout, stream.fill_buf()).await.ok()?.ok()?;
        if start.first() != Some(&0) {
            return Some(stream);
        }
        // Until the client is authenticated, the connection counts as idle and is among the first to be closed.
        let activity = Activity::new(Arc::clone(slot));
        calls.serve_stream(stream, peer, || activity.request_received(None)).await;
        None
    };
    let mut stopping = slot.server.stopping.clone();
    tokio::select! {
        stream = serve => stream,
        _ = stopping.wait_for(|stopping| *stopping) => None,
    }
}
