//! The requests of the Asterisk REST Interface (ARI).

use std::{
    sync::{Arc, Weak},
    time::Duration,
};

use alphorn_egress::Egress;
use alphorn_model::{Entropy, secret};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use futures_util::{FutureExt as _, future::BoxFuture};
use http::{Method, Request, header};
use serde_json::{Value, json};
use tokio::sync::{Mutex, oneshot};
use tokio_tungstenite::{
    client_async_with_config,
    tungstenite::{client::IntoClientRequest as _, protocol::WebSocketConfig},
};

use super::{Call, Reaction, Recording, Speech, call::NO_AUDIO, events::Events};
use crate::{
    provider::{Envelope, Provider, ProviderError},
    texts::Texts,
};

/// The variable of a call that names its application, so that another process can continue the call.
const APPLICATION_VARIABLE: &str = "ALPHORN_APPLICATION";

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
    async fn events(&self, application: Option<&str>) -> Result<Arc<Events>, ProviderError> {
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

    /// Calls a number. Asterisk refuses a second call with the same id, and the first one is then continued.
    pub(crate) async fn dial(
        &self,
        id: &str,
        to: &str,
        recording: &Recording,
    ) -> Result<Call, ProviderError> {
        let (settings, events) = (&self.settings, self.events(None).await?);
        // If no node continues the call after a crash, Asterisk ends it.
        let seconds_max = u64::from(settings.ring_seconds) + 3 * recording.duration().as_secs() + 90;
        let body = json!({
            "endpoint": settings.endpoint.replace("{to}", to).replace("{digits}", to.trim_start_matches('+')),
            "app": events.application, "callerId": settings.caller_id, "timeout": settings.ring_seconds,
            "variables": { APPLICATION_VARIABLE: events.application, "TIMEOUT(absolute)": seconds_max.to_string() },
        });
        let call = Call::new(self.clone(), events, id);
        match self.request(Method::POST, &format!("channels/{id}"), Some(body)).await? {
            Some(_) => Ok(call),
            None => self.resume(id).await?.ok_or_else(|| unavailable("Asterisk did not start the call")),
        }
    }

    /// Returns the call with this id, if it is still under way.
    pub(crate) async fn resume(&self, id: &str) -> Result<Option<Call>, ProviderError> {
        let variable = self.get(&format!("channels/{id}/variable?variable={APPLICATION_VARIABLE}")).await?;
        let Some(application) = variable.as_ref().and_then(|variable| variable["value"].as_str()) else {
            return Ok(None);
        };
        let call = Call::new(self.clone(), self.events(Some(application)).await?, id);
        let channel = self.get(&format!("channels/{id}")).await?;
        Ok(channel.map(|channel| call.in_state(channel["state"].as_str().unwrap_or_default())))
    }

    /// Calls a number, speaks a message that needs no answer, and returns when the call has ended. `ringing` is notified
    /// before that.
    ///
    /// # Errors
    /// If the phone does not ring, or the message cannot be played.
    pub async fn announce(
        &self,
        envelope: &Envelope,
        ringing: Option<oneshot::Sender<()>>,
    ) -> Result<(), ProviderError> {
        let speech = &self.settings.speech;
        let recording = speech.record(speech.language, &envelope.text).await?;
        let mut call = self.dial(&envelope.id, &envelope.to, &recording).await?;
        let conversation = async {
            let is_picked_up = call.wait_for_pickup(ringing).await?;
            if is_picked_up && call.say(&recording, Duration::ZERO).await? == Reaction::NoAudio {
                return Err(unavailable(NO_AUDIO));
            }
            Ok(())
        };
        let result = conversation.await;
        call.hang_up().await;
        result
    }
}

impl Provider for Asterisk {
    fn name(&self) -> &str {
        &self.settings.name
    }

    /// Returns when the phone rings, because the call takes longer than a request may.
    fn send<'a>(&'a self, envelope: &'a Envelope) -> BoxFuture<'a, Result<(), ProviderError>> {
        let (system, envelope, (ringing, rings)) = (self.clone(), envelope.clone(), oneshot::channel());
        async move {
            let call = tokio::spawn(async move { system.announce(&envelope, Some(ringing)).await });
            if rings.await.is_ok() { Ok(()) } else { call.await.map_err(unavailable)? }
        }
        .boxed()
    }

    fn check(&self) -> Option<BoxFuture<'_, Result<(), ProviderError>>> {
        let AsteriskSettings { speech, endpoint, .. } = &*self.settings;
        Some(Box::pin(async move {
            speech.record(speech.language, Texts::of(speech.language).test).await?;
            self.get("asterisk/info?only=status")
                .await?
                .ok_or_else(|| unavailable("ARI is not at this URL"))?;
            let trunk = endpoint.strip_prefix("PJSIP/").filter(|rest| !rest.contains('/'));
            if let Some((_, trunk)) = trunk.and_then(|rest| rest.split_once('@'))
                && self
                    .get(&format!("endpoints/PJSIP/{trunk}"))
                    .await?
                    .is_none_or(|trunk| trunk["state"] == "offline")
            {
                return Err(unavailable("the trunk is unknown or offline"));
            }
            Ok(())
        }))
    }
}
