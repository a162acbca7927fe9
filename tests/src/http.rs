//! A small HTTP/1.1 client with persistent connections, for tests and the load generator.

use std::fmt::Write as _;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use http::header::{AUTHORIZATION, CONTENT_TYPE, HOST, HeaderMap};
use http::{Method, Request, StatusCode};
use http_body_util::{BodyExt, Full};
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper_util::rt::TokioIo;
use serde_json::Value;
use thiserror::Error;
use tokio::net::TcpSocket;

/// Default response timeout, including long polls.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(90);
/// Maximum number of idle connections of a client.
const IDLE_MAX: usize = 64;

/// The reason why a request has no response. The server may have executed it.
#[derive(Debug, Error)]
pub enum HttpError {
    /// The connection could not be opened, so nothing was sent.
    #[error("cannot connect: {0}")]
    Connect(#[source] std::io::Error),
    /// The connection was lost before the response was complete.
    #[error("connection lost: {0}")]
    ConnectionLost(#[source] hyper::Error),
    /// The response did not arrive in time.
    #[error("no response within {0:?}")]
    Timeout(Duration),
    /// The request is not valid HTTP, for example because of a space in the path.
    #[error("cannot build the request: {0}")]
    Build(#[source] http::Error),
}

/// A client for one server address. Clones share its connections.
#[derive(Clone, Debug)]
pub struct Client {
    address: SocketAddr,
    source: Option<IpAddr>,
    response_timeout: Duration,
    idle: Arc<Mutex<Vec<SendRequest<Full<Bytes>>>>>,
}

impl Client {
    /// Creates a client for the server at `address`.
    #[must_use]
    pub fn new(address: SocketAddr) -> Self {
        Self { address, source: None, response_timeout: RESPONSE_TIMEOUT, idle: Arc::default() }
    }

    /// Returns a client for the same server with its own connections.
    #[must_use]
    pub fn separate(&self) -> Self {
        Self { idle: Arc::default(), ..self.clone() }
    }

    /// Connects from this local address. On loopback, all addresses in 127.0.0.0/8 are available.
    #[must_use]
    pub fn from_source(self, source: IpAddr) -> Self {
        Self { source: Some(source), idle: Arc::default(), ..self }
    }

    /// Sets the response timeout.
    #[must_use]
    pub fn with_response_timeout(self, response_timeout: Duration) -> Self {
        Self { response_timeout, ..self }
    }

    /// Returns the address of the server.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Sends a request without a body.
    ///
    /// # Errors
    /// If there is no complete response. Its status does not matter.
    pub async fn get(&self, token: Option<&str>, path: &str) -> Result<Response, HttpError> {
        self.send(Method::GET, path, token, &[], Bytes::new()).await
    }

    /// Sends a JSON body.
    ///
    /// # Errors
    /// See [`Client::get`].
    pub async fn json(
        &self,
        method: Method,
        token: Option<&str>,
        path: &str,
        body: &Value,
    ) -> Result<Response, HttpError> {
        let headers = [(CONTENT_TYPE.as_str(), "application/json")];
        self.send(method, path, token, &headers, Bytes::from(body.to_string())).await
    }

    /// Sends a request. `path` can contain a query, and `token` is an access token.
    ///
    /// # Errors
    /// See [`Client::get`].
    pub async fn send(
        &self,
        method: Method,
        path: &str,
        token: Option<&str>,
        headers: &[(&str, &str)],
        body: Bytes,
    ) -> Result<Response, HttpError> {
        let request_line = format!("{method} {path}");
        let mut request = Request::builder().method(method).uri(path).header(HOST, self.address.to_string());
        if let Some(token) = token {
            request = request.header(AUTHORIZATION, format!("Bearer {token}"));
        }
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let request = request.body(Full::new(body)).map_err(HttpError::Build)?;
        tokio::time::timeout(self.response_timeout, self.exchange(request, request_line))
            .await
            .unwrap_or(Err(HttpError::Timeout(self.response_timeout)))
    }

    /// Sends a request, if possible on an idle connection. If the server has closed that connection and
    /// nothing was sent, the request is repeated on another one. All other errors are returned.
    async fn exchange(
        &self,
        request: Request<Full<Bytes>>,
        request_line: String,
    ) -> Result<Response, HttpError> {
        let mut request = request;
        while let Some(mut connection) = self.take_idle() {
            if connection.ready().await.is_err() {
                continue;
            }
            match connection.try_send_request(request).await {
                Ok(response) => return self.read(connection, response, request_line).await,
                Err(mut failed) => match failed.take_message() {
                    Some(unsent) => request = unsent,
                    None => return Err(HttpError::ConnectionLost(failed.into_error())),
                },
            }
        }
        let mut connection = self.connect().await?;
        let response = connection.send_request(request).await.map_err(HttpError::ConnectionLost)?;
        self.read(connection, response, request_line).await
    }

    async fn read(
        &self,
        connection: SendRequest<Full<Bytes>>,
        response: http::Response<hyper::body::Incoming>,
        request_line: String,
    ) -> Result<Response, HttpError> {
        let (head, body) = response.into_parts();
        let bytes = body.collect().await.map_err(HttpError::ConnectionLost)?.to_bytes();
        let mut idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        if idle.len() < IDLE_MAX && !connection.is_closed() {
            idle.push(connection);
        }
        Ok(Response { request_line, status: head.status, headers: head.headers, bytes })
    }

    fn take_idle(&self) -> Option<SendRequest<Full<Bytes>>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner).pop()
    }

    async fn connect(&self) -> Result<SendRequest<Full<Bytes>>, HttpError> {
        let socket = if self.address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() };
        let socket = socket.map_err(HttpError::Connect)?;
        if let Some(source) = self.source {
            socket.bind(SocketAddr::new(source, 0)).map_err(HttpError::Connect)?;
        }
        let stream = socket.connect(self.address).await.map_err(HttpError::Connect)?;
        stream.set_nodelay(true).map_err(HttpError::Connect)?;
        let (sender, connection) =
            handshake(TokioIo::new(stream)).await.map_err(HttpError::ConnectionLost)?;
        // The task ends when the sender is dropped or the server closes the connection. The pending request
        // receives its errors.
        tokio::spawn(connection);
        Ok(sender)
    }
}

/// A complete response.
#[derive(Clone, Debug)]
pub struct Response {
    /// Method and path of the request, for error messages.
    pub request_line: String,
    /// The status code.
    pub status: StatusCode,
    /// The headers.
    pub headers: HeaderMap,
    /// The body.
    pub bytes: Bytes,
}

impl Response {
    /// Returns the body as JSON, or `null` if it is not valid JSON.
    #[must_use]
    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.bytes).unwrap_or(Value::Null)
    }

    /// Returns a header as a string.
    #[must_use]
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).and_then(|value| value.to_str().ok())
    }

    /// Returns the JSON body. Fails the test if the status is not 200.
    #[track_caller]
    pub fn expect_ok(&self) -> Value {
        self.expect_status(200)
    }

    /// Returns the JSON body. Fails the test if the response has another status.
    #[track_caller]
    pub fn expect_status(&self, status: u16) -> Value {
        if self.status.as_u16() != status {
            panic!("{}: expected {status}, received {}", self.request_line, self.summary());
        }
        match serde_json::from_slice(&self.bytes) {
            Ok(value) => value,
            Err(_) if self.bytes.is_empty() => Value::Null,
            Err(error) => panic!("{}: the body is not JSON ({error}): {}", self.request_line, self.summary()),
        }
    }

    /// Returns the body of an error response. Fails the test unless it has this status and errcode, and an
    /// error message.
    ///
    /// Client-server API, "Standard error response".
    #[track_caller]
    pub fn expect_error(&self, status: u16, errcode: &str) -> Value {
        let body = self.json();
        if self.status.as_u16() != status || body["errcode"] != errcode {
            panic!("{}: expected {status} {errcode}, received {}", self.request_line, self.summary());
        }
        if !body["error"].is_string() {
            panic!("{}: the error has no message: {}", self.request_line, self.summary());
        }
        body
    }

    /// Returns the status and the start of the body.
    #[must_use]
    pub fn summary(&self) -> String {
        let text = String::from_utf8_lossy(&self.bytes);
        let short: String = text.chars().take(600).collect();
        format!("{} {short}", self.status.as_u16())
    }
}

/// Percent-encodes a path segment or query value.
#[must_use]
pub fn segment(text: &str) -> String {
    let mut encoded = String::with_capacity(text.len());
    for byte in text.bytes() {
        match byte {
            b'A'..=b'Z' | b'a'..=b'z' | b'0'..=b'9' | b'-' | b'.' | b'_' | b'~' => {
                encoded.push(char::from(byte));
            }
            // Writing to a String cannot fail.
            _ => drop(write!(encoded, "%{byte:02X}")),
        }
    }
    encoded
}

#[cfg(test)]
mod tests {
    use super::segment;

    #[test]
    fn reserved_characters_are_encoded() {
        assert_eq!(segment("#a b/ü:x"), "%23a%20b%2F%C3%BC%3Ax");
        assert_eq!(segment("Az09-._~"), "Az09-._~");
    }
}
