//! One application service, and requests to it. Specification: Application Service API, "Homeserver -> Application
//! Service API".

use std::{collections::HashMap, fmt::Write as _, sync::Arc, time::Duration};

use alphorn_egress::{Egress, EgressError};
use alphorn_engine::{Engine, token_hash};
use alphorn_http::Appservice;
use alphorn_model::{ErrorCode, Refusal};
use axum::body::Bytes;
use http::{Method, Request, header};
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::{
    sync::{Notify, Semaphore},
    time::Instant,
};

use crate::queries::StoredAppservice;
use crate::{namespaces::NamespaceSet, registration::Registration};

/// The timeout of a transaction, and so of the client for all requests.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// The timeout of requests for which a client waits.
const QUERY_TIMEOUT: Duration = Duration::from_secs(10);

/// Such requests to one service at the same time. Further ones fail immediately.
const QUERIES_MAX: usize = 32;

/// Pings have their own limit, so that slow queries cannot make a service look unreachable.
const PINGS_MAX: usize = 8;

/// How much of an error response is passed on.
const ERROR_CHARS_MAX: usize = 1_000;

/// Why a request to a service failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema, thiserror::Error)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub(crate) enum Failure {
    /// There is no connection.
    #[error("the application service cannot be reached")]
    Unreachable,
    /// The service did not respond in time.
    #[error("the application service did not respond in time")]
    Timeout,
    /// The service responded with an error.
    #[error("the application service responded with status {status}")]
    Status { status: u16 },
}

/// A failure, with the body of the response if there is one.
pub(crate) struct RequestError {
    pub(crate) failure: Failure,
    body: Bytes,
}

impl From<Failure> for RequestError {
    fn from(failure: Failure) -> Self {
        Self { failure, body: Bytes::new() }
    }
}

impl From<RequestError> for Refusal {
    fn from(RequestError { failure, body }: RequestError) -> Self {
        match failure {
            Failure::Unreachable => Self::new(ErrorCode::ConnectionFailed, failure.to_string()),
            Failure::Timeout => Self::new(ErrorCode::ConnectionTimeout, failure.to_string()),
            Failure::Status { status } => {
                let body: String = String::from_utf8_lossy(&body).chars().take(ERROR_CHARS_MAX).collect();
                Self::new(ErrorCode::BadStatus, failure.to_string()).with("status", status).with("body", body)
            }
        }
    }
}

/// A service as of one record. A change replaces the value.
pub(crate) struct Service {
    pub(crate) stored: StoredAppservice,
    pub(crate) registration: Registration,
    pub(crate) namespaces: Arc<NamespaceSet>,
    /// Descriptions of its protocols, with the time until which they are valid.
    pub(crate) protocols: Mutex<HashMap<String, (Instant, Option<Value>)>>,
    /// Notified when a ping succeeds, so that waiting transactions are sent immediately.
    pub(crate) reached: Notify,
    queries: Semaphore,
    pings: Semaphore,
    egress: Arc<Egress>,
}

impl Service {
    /// Returns `None` if the service was removed, or sealed with another signing key.
    pub(crate) fn open(engine: &Engine, egress: &Arc<Egress>, stored: StoredAppservice) -> Option<Self> {
        let Some(registration) = Registration::open(engine, stored.sealed.as_deref()?) else {
            tracing::error!(service = stored.id, "cannot open the registration of an application service");
            return None;
        };
        Some(Self {
            namespaces: Arc::new(registration.namespaces(engine.server_name()).ok()?),
            stored,
            registration,
            protocols: Mutex::default(),
            reached: Notify::new(),
            queries: Semaphore::new(QUERIES_MAX),
            pings: Semaphore::new(PINGS_MAX),
            egress: Arc::clone(egress),
        })
    }

    pub(crate) fn id(&self) -> &str {
        &self.stored.id
    }

    pub(crate) const fn is_from_file(&self) -> bool {
        self.stored.file_node.is_some()
    }

    /// Returns true if the server sends requests to the service now.
    pub(crate) fn is_listening(&self) -> bool {
        self.registration.url().is_some() && !self.stored.paused
    }

    /// The service as other endpoints see it.
    pub(crate) fn summary(&self) -> Appservice {
        Appservice {
            id: self.stored.id.clone(),
            user: self.namespaces.sender.clone(),
            token_hash: token_hash(&self.registration.as_token),
            rate_limited: self.registration.is_rate_limited(),
            own_accounts_only: !self.is_from_file(),
            namespaces: self.namespaces.clone(),
        }
    }

    async fn request(&self, method: Method, path: &str, body: Bytes) -> Result<Bytes, RequestError> {
        let url = self.registration.url().ok_or(Failure::Unreachable)?;
        let mut request = Request::builder()
            .method(method)
            .uri(format!("{url}{path}"))
            .header(header::AUTHORIZATION, format!("Bearer {}", self.registration.hs_token));
        if !body.is_empty() {
            request = request.header(header::CONTENT_TYPE, "application/json");
        }
        let request = request.body(body).map_err(|_| Failure::Unreachable)?;
        let response = self.egress.exchange(request).await.map_err(|error| {
            tracing::debug!(service = self.id(), %error, "request to an application service failed");
            if matches!(error, EgressError::TimedOut) { Failure::Timeout } else { Failure::Unreachable }
        })?;
        if response.status().is_success() {
            return Ok(response.into_body());
        }
        let failure = Failure::Status { status: response.status().as_u16() };
        Err(RequestError { failure, body: response.into_body() })
    }

    /// Sends a request for which a client waits. `path` follows `/_matrix/app/v1`.
    async fn query(&self, method: Method, path: &str, body: Bytes) -> Result<Bytes, RequestError> {
        let path = format!("/_matrix/app/v1{path}");
        tokio::time::timeout(QUERY_TIMEOUT, self.request(method, &path, body))
            .await
            .map_err(|_| Failure::Timeout)?
    }

    /// Returns the JSON at a path, or `None` if the service has none.
    pub(crate) async fn get(&self, path: &str) -> Option<Value> {
        let _permit = self.queries.try_acquire().ok()?;
        alphorn_model::json::parse(&self.query(Method::GET, path, Bytes::new()).await.ok()?).ok()
    }

    /// Like [`Self::provision`], within the limit for the queries of clients.
    pub(crate) async fn provision_for_client(&self, id: &str) -> bool {
        let Ok(_permit) = self.queries.try_acquire() else { return false };
        self.provision(id).await
    }

    /// Asks the service to create a user or alias. Returns true if it exists now. Specification: "Querying".
    pub(crate) async fn provision(&self, id: &str) -> bool {
        let kind = if id.starts_with('@') { "users" } else { "rooms" };
        self.query(Method::GET, &format!("/{kind}/{}", encode(id)), Bytes::new()).await.is_ok()
    }

    /// Returns how long the service needs to respond, in milliseconds. Specification: "Pinging".
    pub(crate) async fn ping(&self, transaction_id: Option<String>) -> Result<u64, RequestError> {
        let body = transaction_id.map_or_else(|| json!({}), |id| json!({ "transaction_id": id }));
        let _permit = self.pings.try_acquire().map_err(|_| Failure::Timeout)?;
        let start = Instant::now();
        self.query(Method::POST, "/ping", body.to_string().into()).await?;
        self.reached.notify_waiters();
        Ok(u64::try_from(start.elapsed().as_millis()).unwrap_or(u64::MAX))
    }

    /// Sends a transaction. Specification: "Pushing events", "Legacy routes".
    pub(crate) async fn send(&self, id: &str, body: Bytes) -> Result<(), Failure> {
        let path = format!("/transactions/{id}");
        let sent = self.request(Method::PUT, &format!("/_matrix/app/v1{path}"), body.clone()).await;
        match sent.map(drop).map_err(|error| error.failure) {
            Err(failure @ Failure::Status { status: 404 | 405 | 501 }) => {
                self.request(Method::PUT, &path, body).await.map(drop).map_err(|_| failure)
            }
            sent => sent,
        }
    }
}

/// Encodes a segment of a path, or a value in a query.
pub(crate) fn encode(text: &str) -> String {
    let mut encoded = String::with_capacity(text.len());
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte) {
            encoded.push(char::from(byte));
        } else {
            let _infallible = write!(encoded, "%{byte:02X}");
        }
    }
    encoded
}
