//! Serves a connection: TLS, then HTTP/2 or HTTP/1.1, until the client closes it or the server stops.

use std::convert::Infallible;
use std::future::Future;
use std::net::SocketAddr;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;

use alphorn_http::PeerAddr;
use axum::body::Body;
use axum::response::Response;
use http::{StatusCode, Version, header};
use hyper::body::Incoming;
use hyper::server::conn::{http1, http2};
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;
use tower::ServiceExt as _;

use super::body::{IdleTimeoutBody, TrackedBody, discard_body};
use super::connection_slot::{Activity, ConnectionSlot};
use super::stream::IdleTimeoutStream;
use super::{HttpServer, headers, turn};
use crate::client_address;

/// Maximum size of request headers. Access tokens, filters in queries and cookies of proxies are much shorter.
const HEADERS_BYTES_MAX: usize = 64 * 1024;
const FIRST_REQUEST_TIMEOUT: Duration = Duration::from_secs(20);
const H2_STREAMS_MAX: u32 = 128;
const H2_STREAM_WINDOW_BYTES: u32 = 256 * 1024;
const H2_PING_INTERVAL: Duration = Duration::from_secs(60);
const H2_PING_TIMEOUT: Duration = Duration::from_secs(20);

/// Serves a connection until it ends, or must be closed to free its resources.
pub(super) async fn serve(
    slot: Arc<ConnectionSlot>,
    stream: TcpStream,
    peer: SocketAddr,
    tls: Option<TlsAcceptor>,
) {
    let metrics = Arc::clone(&slot.server.metrics);
    let _counted = metrics.track_connection();
    tokio::select! {
        () = serve_stream(Arc::clone(&slot), stream, peer, tls) => {}
        () = slot.revoked() => tracing::debug!("closing a connection to free its resources"),
    }
}

async fn serve_stream(
    slot: Arc<ConnectionSlot>,
    stream: TcpStream,
    peer: SocketAddr,
    tls: Option<TlsAcceptor>,
) {
    if let Err(error) = stream.set_nodelay(true) {
        tracing::debug!(%error, "a connection was closed immediately");
        return;
    }
    let handshake_time = first_request_timeout(&slot.server);
    let outcome = match tls {
        None => http1(slot, stream, peer, false).await,
        Some(acceptor) => match tokio::time::timeout(handshake_time, acceptor.accept(stream)).await {
            Err(_) => return,
            Ok(Err(error)) => {
                tracing::debug!(%error, "a TLS handshake failed");
                return;
            }
            Ok(Ok(stream)) if stream.get_ref().1.alpn_protocol() == Some(b"h2") => {
                Box::pin(http2(slot, stream, peer)).await
            }
            Ok(Ok(stream)) => {
                match Box::pin(turn::serve_or_return(&slot, stream, peer, handshake_time)).await {
                    Some(stream) => Box::pin(http1(slot, stream, peer, true)).await,
                    None => return,
                }
            }
        },
    };
    if let Err(error) = outcome {
        tracing::debug!(%error, "a connection ended early");
    }
}

/// Returns how long a client has for its first request.
fn first_request_timeout(server: &HttpServer) -> Duration {
    Duration::from_secs(server.limits.header_timeout_seconds).min(FIRST_REQUEST_TIMEOUT)
}

fn with_timeouts<S>(
    server: &HttpServer,
    stream: S,
    slot: Option<Arc<ConnectionSlot>>,
) -> TokioIo<IdleTimeoutStream<S>> {
    let patience = Duration::from_secs(server.limits.stall_timeout_seconds);
    TokioIo::new(IdleTimeoutStream::new(stream, first_request_timeout(server), patience, slot))
}

async fn http1<S>(
    slot: Arc<ConnectionSlot>,
    stream: S,
    peer: SocketAddr,
    encrypted: bool,
) -> hyper::Result<()>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let server = Arc::clone(&slot.server);
    let io = with_timeouts(&server, stream, Some(Arc::clone(&slot)));
    let mut stopping = server.stopping.clone();
    let mut builder = http1::Builder::new();
    builder.timer(TokioTimer::new());
    builder.header_read_timeout(Duration::from_secs(server.limits.header_timeout_seconds));
    builder.max_buf_size(HEADERS_BYTES_MAX);
    let service = service_fn(move |request| respond(&slot, peer, encrypted, request));
    let mut connection = pin!(builder.serve_connection(io, service).with_upgrades());
    tokio::select! {
        outcome = connection.as_mut() => return outcome,
        _ = stopping.wait_for(|stopping| *stopping) => connection.as_mut().graceful_shutdown(),
    }
    connection.await
}

async fn http2<S>(slot: Arc<ConnectionSlot>, stream: S, peer: SocketAddr) -> hyper::Result<()>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let server = Arc::clone(&slot.server);
    let io = with_timeouts(&server, stream, None);
    let mut stopping = server.stopping.clone();
    let mut builder = http2::Builder::new(TokioExecutor::new());
    builder.timer(TokioTimer::new());
    builder.max_concurrent_streams(H2_STREAMS_MAX);
    builder.max_header_list_size(u32::try_from(HEADERS_BYTES_MAX).unwrap_or(u32::MAX));
    builder.initial_stream_window_size(H2_STREAM_WINDOW_BYTES);
    // Phones that lose their network do not close connections. Only an unanswered ping shows it.
    builder.keep_alive_interval(H2_PING_INTERVAL).keep_alive_timeout(H2_PING_TIMEOUT);
    let service = service_fn(move |request| respond(&slot, peer, true, request));
    let mut connection = pin!(builder.serve_connection(io, service));
    tokio::select! {
        outcome = connection.as_mut() => return outcome,
        _ = stopping.wait_for(|stopping| *stopping) => connection.as_mut().graceful_shutdown(),
    }
    connection.await
}

type ResponseFuture = Pin<Box<dyn Future<Output = Result<Response, Infallible>> + Send>>;

/// Passes a request to the router, with the address of the client in its extensions.
fn respond(
    slot: &Arc<ConnectionSlot>,
    peer: SocketAddr,
    encrypted: bool,
    request: hyper::Request<Incoming>,
) -> ResponseFuture {
    slot.headers_received();
    let server = Arc::clone(&slot.server);
    let activity = Arc::new(Activity::new(Arc::clone(slot)));
    let stall = Duration::from_secs(server.limits.stall_timeout_seconds);
    let mut request = request.map(|body| Body::new(IdleTimeoutBody::new(body, stall, Arc::clone(&activity))));
    let client = client_address::client_address(
        peer.ip(),
        request.headers(),
        &server.trusted_proxies,
        server.proxy_header,
    );
    request.extensions_mut().insert(PeerAddr(SocketAddr::new(client, peer.port())));
    // Clients with `Expect: 100-continue` do not send a refused body, and HTTP/2 can close a single stream.
    let must_read_body =
        request.version() < Version::HTTP_2 && !request.headers().contains_key(header::EXPECT);
    let adds_strict_transport = encrypted && !headers::is_to_localhost(request.uri(), request.headers());
    Box::pin(async move {
        let mut response = server.router.clone().oneshot(request).await?;
        if response.status() == StatusCode::SWITCHING_PROTOCOLS {
            activity.upgraded();
        }
        let unread_body = activity.take_unread_body().filter(|_| must_read_body);
        if let Some(unread_body) = unread_body {
            discard_body(unread_body).await;
        }
        headers::complete(&mut response, server.strict_transport.as_ref().filter(|_| adds_strict_transport));
        Ok(response.map(|body| Body::new(TrackedBody::new(body, activity))))
    })
}
