//! The requests of the Asterisk REST Interface (ARI).

use std::{
    sync::{Arc, Weak},
    time::Duration,
};

use alphorn_egress::Egress;
use alphorn_model::{Entropy, secret};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use http::{Method, Request, header};
use serde_json::Value;
use tokio::sync::Mutex;
use tokio_tungstenite::{
    client_async_with_config,
    tungstenite::{client::IntoClientRequest as _, protocol::WebSocketConfig},
};

use super::{Speech, events::Events};
use crate::{country::Country, provider::ProviderError};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const EVENT_BYTES_MAX: usize = 64 << 10;

/// The configuration of a phone system.
pub struct AsteriskSettings {
    /// The name that officers see.
    pub name: String,
    /// The URL of ARI, without trailing slash.
    pub url: String,
    /// The user and password of ARI, separated by a colon.
    pub credentials: String,
    /// What is dialled, with the placeholder `{to}` or `{digits}`.
    pub endpoint: String,
    /// The number that people see.
    pub caller_id: String,
    /// How long a phone rings.
    pub ring_seconds: u32,
    /// The country whose emergency numbers are never called.
    pub country: Country,
    /// The HTTP client.
    pub egress: Egress,
    /// Speaks texts.
    pub speech: Arc<Speech>,
    /// Provides the names of applications.
    pub entropy: Arc<dyn Entropy>,
}

/// Asterisk gives an application to the last connection that names it. So each connection has its own name, and those
/// of other processes are used only to continue their calls.
#[derive(Default)]
struct Connections {
    /// The application for new calls. Its connection ends with the last call, so it is never stale.
    own: String,
    all: Vec<Weak<Events>>,
}

/// A phone system. Cheap to clone.
#[derive(Clone)]
pub struct Asterisk {
    pub(super) settings: Arc<AsteriskSettings>,
    connections: Arc<Mutex<Connections>>,
}

pub(super) fn unavailable(error: impl std::fmt::Display) -> ProviderError {
    ProviderError::Unavailable(error.to_string())
}

impl Asterisk {
    /// Creates the client. It connects when it is used.
    #[must_use]
    pub fn new(settings: AsteriskSettings) -> Self {
        Self { settings: Arc::new(settings), connections: Arc::default() }
    }

    fn authorization(&self) -> String {
        format!("Basic {}", STANDARD.encode(&self.settings.credentials))
    }

    /// Sends a request. `None` if its subject does not exist, or is in the wrong state.
    pub(super) async fn request(
        &self,
        method: Method,
        path: &str,
        body: Option<Value>,
    ) -> Result<Option<Value>, ProviderError> {
        let mut request = Request::builder().method(method).uri(format!("{}/{path}", self.settings.url));
        if body.is_some() {
            request = request.header(header::CONTENT_TYPE, "application/json");
        }
        let body = body.map(|body| body.to_string()).unwrap_or_default().into();
        let request =
            request.header(header::AUTHORIZATION, self.authorization()).body(body).map_err(unavailable)?;
        let response = Box::pin(self.settings.egress.exchange(request)).await.map_err(unavailable)?;
        match response.status().as_u16() {
            200..300 => Ok(Some(alphorn_model::json::parse(response.body()).unwrap_or_default())),
            404 | 409 | 412 => Ok(None),
            status => Err(unavailable(format!("Asterisk responded with status {status}"))),
        }
    }

    pub(super) async fn get(&self, path: &str) -> Result<Option<Value>, ProviderError> {
        self.request(Method::GET, path, None).await
    }

    async fn connect(&self, application: String) -> Result<Arc<Events>, ProviderError> {
        let name: String = form_urlencoded::byte_serialize(application.as_bytes()).collect();
        let url = format!("{}/events?app={name}", self.settings.url);
        let mut request = url.replacen("http", "ws", 1).into_client_request().map_err(unavailable)?;
        request
            .headers_mut()
            .insert(header::AUTHORIZATION, self.authorization().parse().map_err(unavailable)?);
        let stream = self.settings.egress.open(&url).await.map_err(unavailable)?;
        let limits = WebSocketConfig::default()
            .max_message_size(Some(EVENT_BYTES_MAX))
            .max_frame_size(Some(EVENT_BYTES_MAX));
        let (socket, _) =
            client_async_with_config(request, stream, Some(limits)).await.map_err(unavailable)?;
        Ok(Arc::new(Events::start(application, socket)))
    }

    /// Returns the connection for an application, or that for new calls.
    pub(super) async fn events(&self, application: Option<&str>) -> Result<Arc<Events>, ProviderError> {
        let find = Box::pin(async {
            let mut connections = self.connections.lock().await;
            connections.all.retain(|events| events.upgrade().is_some_and(|events| events.is_open()));
            let name = application.unwrap_or(&connections.own);
            let mut open = connections.all.iter().filter_map(Weak::upgrade);
            if let Some(events) = open.find(|events| events.application == name) {
                return Ok(events);
            }
            let new = || format!("alphorn-{}", secret::alphanumeric(&*self.settings.entropy, 12));
            let events = self.connect(application.map_or_else(new, str::to_owned)).await?;
            connections.all.push(Arc::downgrade(&events));
            if application.is_none() {
                connections.own.clone_from(&events.application);
            }
            Ok(events)
        });
        tokio::time::timeout(CONNECT_TIMEOUT, find).await.map_err(|_| unavailable("the request timed out"))?
    }
}
