//! Serves a connection: TLS, then HTTP/2 or HTTP/1.1, until the client closes it or the server stops.

use std::future::{Future as _, poll_fn};
use std::net::SocketAddr;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use alphorn_federation::ClientCertificate;
use alphorn_http::PeerAddr;
use axum::body::Body;
use futures_util::future::BoxFuture;
use http::{StatusCode, Version, header};
use hyper::body::Incoming;
use hyper::server::conn::{http1, http2};
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::TlsAcceptor;
use tower::Service as _;

use crate::client_address;
use crate::http_server::body::{IdleTimeoutBody, TrackedBody, discard_body};
use crate::http_server::connection_slot::{Activity, ConnectionSlot};
use crate::http_server::parking::{ParkedRequest, Parking, Placeholder, ResponseFuture};
use crate::http_server::stream::IdleTimeoutStream;
use crate::http_server::{HttpServer, Stream, headers, turn};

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
    stream: impl Stream,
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
    stream: impl Stream,
    peer: SocketAddr,
    tls: Option<TlsAcceptor>,
) {
    // Everything that an idle connection does not need is boxed, because a future has the size of its largest state.
    let outcome = match tls {
        None => http1(slot, stream, peer, false).await,
        Some(acceptor) => match Box::pin(accept_tls(slot, stream, peer, acceptor)).await {
            Some(connection) => connection.await,
            None => return,
        },
    };
    if let Err(error) = outcome {
        tracing::debug!(%error, "a connection ended early");
    }
}

/// Completes the handshake, and returns the future that serves HTTP. `None` if the connection has ended.
async fn accept_tls(
    slot: Arc<ConnectionSlot>,
    stream: impl Stream,
    peer: SocketAddr,
    acceptor: TlsAcceptor,
) -> Option<BoxFuture<'static, hyper::Result<()>>> {
    let handshake_time = first_request_timeout(&slot.server);
    let stream = tokio::time::timeout(handshake_time, acceptor.accept(stream)).await.ok()?;
    let stream = stream.inspect_err(|error| tracing::debug!(%error, "a TLS handshake failed")).ok()?;
    if let Some([certificate, ..]) = stream.get_ref().1.peer_certificates() {
        slot.certificate.get_or_init(|| ClientCertificate(Arc::new(certificate.clone())));
    }
    if stream.get_ref().1.alpn_protocol() == Some(b"h2") {
        return Some(Box::pin(http2(slot, Box::new(stream), peer)));
    }
    let stream = turn::serve_or_return(&slot, stream, peer, handshake_time).await?;
    Some(Box::pin(http1(slot, Box::new(stream), peer, true)))
}

/// Returns how long a client has for its first request.
fn first_request_timeout(server: &HttpServer) -> Duration {
    Duration::from_secs(server.limits.header_timeout_seconds).min(FIRST_REQUEST_TIMEOUT)
}

fn with_timeouts<S>(
    server: &HttpServer,
    stream: S,
    slot: Option<Arc<ConnectionSlot>>,
) -> IdleTimeoutStream<S> {
    let patience = Duration::from_secs(server.limits.stall_timeout_seconds);
    IdleTimeoutStream::new(stream, first_request_timeout(server), patience, slot)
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
    let mut stream = Box::new(with_timeouts(&slot.server, stream, Some(Arc::clone(&slot))));
    let parking = Arc::<Parking>::default();
    loop {
        let serving = Box::pin(http1_until_parked(&slot, stream, peer, encrypted, &parking));
        let Some((request, parked_stream, unread)) = serving.await? else { return Ok(()) };
        stream = parked_stream;
        if !parking.wait(request, &mut stream, unread, || *slot.server.stopping.borrow()).await {
            return Ok(());
        }
    }
}

/// A parked request, its stream, and the bytes that the client has sent after it.
type ParkedConnection<S> = (ParkedRequest, Box<IdleTimeoutStream<S>>, Vec<u8>);

/// Serves requests until the connection ends or is parked.
async fn http1_until_parked<S>(
    slot: &Arc<ConnectionSlot>,
    stream: Box<IdleTimeoutStream<S>>,
    peer: SocketAddr,
    encrypted: bool,
    parking: &Arc<Parking>,
) -> hyper::Result<Option<ParkedConnection<S>>>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let mut builder = http1::Builder::new();
    builder.timer(TokioTimer::new());
    builder.header_read_timeout(Duration::from_secs(slot.server.limits.header_timeout_seconds));
    builder.max_buf_size(HEADERS_BYTES_MAX);
    let service = service_fn(|request| {
        if let Some(response) = parking.take_response() {
            return response;
        }
        let placeholder = Placeholder::of(&request);
        let (handler, activity) = respond(slot, peer, encrypted, request);
        match placeholder {
            Some(placeholder) => Arc::clone(parking).respond_or_park(handler, placeholder, activity),
            None => handler,
        }
    });
    let mut connection = builder.serve_connection(TokioIo::new(stream), service).with_upgrades();
    let (mut stopping, mut is_stopping) = (slot.server.stopping.clone(), false);
    let request = loop {
        let progress = poll_fn(|context| match Pin::new(&mut connection).poll(context) {
            Poll::Ready(outcome) => Poll::Ready(outcome.map(|()| None)),
            Poll::Pending => {
                parking.take_request().map_or(Poll::Pending, |request| Poll::Ready(Ok(Some(request))))
            }
        });
        tokio::select! {
            // The response of a parked request is sent even if the server is stopping.
            biased;
            request = progress => break request?,
            _ = stopping.wait_for(|stopping| *stopping), if !is_stopping => is_stopping = true,
        }
        Pin::new(&mut connection).graceful_shutdown();
    };
    Ok(request.and_then(|request| {
        let parts = connection.into_parts()?;
        Some((request, parts.io.into_inner(), parts.read_buf.to_vec()))
    }))
}

async fn http2<S>(slot: Arc<ConnectionSlot>, stream: S, peer: SocketAddr) -> hyper::Result<()>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let server = Arc::clone(&slot.server);
    let io = TokioIo::new(with_timeouts(&server, stream, None));
    let mut stopping = server.stopping.clone();
    let mut builder = http2::Builder::new(TokioExecutor::new());
    builder.timer(TokioTimer::new());
    builder.max_concurrent_streams(H2_STREAMS_MAX);
    builder.max_header_list_size(u32::try_from(HEADERS_BYTES_MAX).unwrap_or(u32::MAX));
    builder.initial_stream_window_size(H2_STREAM_WINDOW_BYTES);
    // Phones that lose their network do not close connections. Only an unanswered ping shows it.
    builder.keep_alive_interval(H2_PING_INTERVAL).keep_alive_timeout(H2_PING_TIMEOUT);
    let service = service_fn(move |request| respond(&slot, peer, true, request).0);
    let mut connection = pin!(builder.serve_connection(io, service));
    tokio::select! {
        outcome = connection.as_mut() => return outcome,
        _ = stopping.wait_for(|stopping| *stopping) => connection.as_mut().graceful_shutdown(),
    }
    connection.await
}

/// Passes a request to the router, with the address of the client in its extensions.
fn respond(
    slot: &Arc<ConnectionSlot>,
    peer: SocketAddr,
    encrypted: bool,
    request: hyper::Request<Incoming>,
) -> (ResponseFuture, Arc<Activity>) {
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
    if let Some(certificate) = slot.certificate.get() {
        request.extensions_mut().insert(certificate.clone());
    }
    // Clients with `Expect: 100-continue` do not send a refused body.
    let sends_body = !request.headers().contains_key(header::EXPECT);
    let is_http1 = request.version() < Version::HTTP_2;
    let adds_strict_transport = encrypted && !headers::is_to_localhost(request.uri(), request.headers());
    // The router has taken the request before the future is created, which would otherwise keep the memory for it.
    let handler = Box::pin(server.router.clone().call(request));
    let shared_activity = Arc::clone(&activity);
    let response = Box::pin(async move {
        let mut response = handler.await?;
        if response.status() == StatusCode::SWITCHING_PROTOCOLS {
            activity.upgraded();
        }
        // HTTP/2 can reset a single stream, but some clients that are still uploading report that instead of the response.
        let must_read_body = sends_body && (is_http1 || response.status() == StatusCode::PAYLOAD_TOO_LARGE);
        let unread_body = activity.take_unread_body().filter(|_| must_read_body);
        if let Some(unread_body) = unread_body {
            Box::pin(discard_body(unread_body)).await;
        }
        headers::complete(&mut response, server.strict_transport.as_ref().filter(|_| adds_strict_transport));
        Ok(response.map(|body| Body::new(TrackedBody::new(body, activity))))
    });
    (response, shared_activity)
}
