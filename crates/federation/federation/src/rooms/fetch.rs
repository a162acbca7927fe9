//! Requests for the events of a room. Specification: Server-Server API, "Backfilling and retrieving missing events",
//! "Retrieving events".

use std::time::Duration;

use alphorn_domain::graph::VerifiedEvent;
use alphorn_http::federation::{FederationError, FederationRequest, encode_component};
use alphorn_model::{EventId, OwnedEventId, Refusal, ServerName, TimestampMs};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::json;

use crate::rooms::{Shared, room::Room, verification::RawEvent};

/// The limits of a response with the whole state of a room.
const STATE_TIMEOUT: Duration = Duration::from_secs(180);
const STATE_BYTES_MAX: usize = 256 << 20;
const STRANGER_STATE_BYTES_MAX: usize = 64 << 20;

/// The number of events that one request for history asks for.
pub(crate) const HISTORY_EVENTS: usize = 100;

/// Why events could not be fetched or stored.
#[derive(Debug)]
pub(crate) enum FetchError {
    /// The other server failed.
    Remote(FederationError),
    /// The other server does not provide what is needed.
    Incomplete(&'static str),
    /// This server failed.
    Local(Refusal),
}

impl FetchError {
    /// Returns true if the other server has responded, so that asking for something else can help.
    pub(crate) const fn is_response(&self) -> bool {
        !matches!(
            self,
            Self::Remote(FederationError::Unreachable(..) | FederationError::NotAllowed(_)) | Self::Local(_)
        )
    }
}

impl From<FederationError> for FetchError {
    fn from(error: FederationError) -> Self {
        Self::Remote(error)
    }
}

impl From<Refusal> for FetchError {
    fn from(refusal: Refusal) -> Self {
        Self::Local(refusal)
    }
}

impl From<FetchError> for Refusal {
    fn from(error: FetchError) -> Self {
        match error {
            FetchError::Remote(error) => error.into_refusal(),
            FetchError::Incomplete(what) => {
                Self::new(alphorn_model::ErrorCode::Unknown, what).with_status(502)
            }
            FetchError::Local(refusal) => refusal,
        }
    }
}

/// The events of any response. Each endpoint has some of the fields.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Events {
    #[serde(deserialize_with = "crate::rooms::bounded_list::deserialize")]
    pub(crate) pdus: Vec<RawEvent>,
    #[serde(deserialize_with = "crate::rooms::bounded_list::deserialize")]
    events: Vec<RawEvent>,
    #[serde(deserialize_with = "crate::rooms::bounded_list::deserialize")]
    pub(crate) auth_chain: Vec<RawEvent>,
}

/// The response of `/state_ids`.
#[derive(Deserialize)]
pub(crate) struct StateIds {
    #[serde(deserialize_with = "crate::rooms::bounded_list::deserialize")]
    pub(crate) pdu_ids: Vec<OwnedEventId>,
    #[serde(default, deserialize_with = "crate::rooms::bounded_list::deserialize")]
    pub(crate) auth_chain_ids: Vec<OwnedEventId>,
}

/// Another server, which is asked about a room.
#[derive(Clone, Copy)]
pub(crate) struct Peer<'a> {
    pub(crate) shared: &'a Shared,
    pub(crate) room: &'a Room,
    pub(crate) server: &'a ServerName,
}

impl Peer<'_> {
    /// Returns the path of an endpoint whose first parameter is the room.
    pub(crate) fn path(self, endpoint: &str) -> String {
        format!("/_matrix/federation/{endpoint}/{}", encode_component(&self.room.id))
    }

    /// Raises the limits of a request whose response has the whole state.
    pub(crate) fn for_state(self, request: FederationRequest) -> FederationRequest {
        let is_site = self.shared.is_site(self.server);
        let response_bytes_max = if is_site { STATE_BYTES_MAX } else { STRANGER_STATE_BYTES_MAX };
        FederationRequest { timeout: STATE_TIMEOUT, response_bytes_max, ..request }
    }

    /// Sends a request. `T` must contain events as [`RawEvent`], and no other JSON of any depth.
    pub(crate) async fn request<T: DeserializeOwned + Send + 'static>(
        self,
        request: FederationRequest,
    ) -> Result<T, FetchError> {
        let body = self.shared.federation.fetch_bytes(self.server, request).await?;
        let parsed = self.shared.compute(move || serde_json::from_slice(&body)).await?;
        Ok(parsed
            .map_err(|error| FederationError::InvalidResponse(self.server.to_owned(), error.to_string()))?)
    }

    /// Returns at most `limit` valid events of a response.
    async fn events(
        self,
        request: FederationRequest,
        limit: usize,
    ) -> Result<Vec<VerifiedEvent>, FetchError> {
        let Events { pdus, events, auth_chain } = self.request(request).await?;
        let all = pdus.into_iter().chain(events).chain(auth_chain).take(limit).collect();
        Ok(self.shared.keep_valid(self.room, self.server, all).await?)
    }

    pub(crate) async fn event(self, id: &EventId) -> Result<VerifiedEvent, FetchError> {
        let request =
            FederationRequest::get(format!("/_matrix/federation/v1/event/{}", encode_component(id)));
        let event = self.events(request, 1).await?.pop().filter(|event| event.pdu.event_id == id);
        event.ok_or(FetchError::Incomplete("the other server does not provide a valid copy of an event"))
    }

    pub(crate) async fn auth_chain(self, id: &EventId) -> Result<Vec<VerifiedEvent>, FetchError> {
        let path = format!("{}/{}", self.path("v1/event_auth"), encode_component(id));
        self.events(self.for_state(FederationRequest::get(path)), usize::MAX).await
    }

    fn state_request(self, endpoint: &str, id: &EventId) -> FederationRequest {
        self.for_state(FederationRequest::get(format!(
            "{}?event_id={}",
            self.path(endpoint),
            encode_component(id)
        )))
    }

    pub(crate) async fn state_ids(self, id: &EventId) -> Result<StateIds, FetchError> {
        self.request(self.state_request("v1/state_ids", id)).await
    }

    /// Returns the state before an event and its auth chain, unverified.
    pub(crate) async fn state(self, id: &EventId) -> Result<Events, FetchError> {
        self.request(self.state_request("v1/state", id)).await
    }

    /// Returns events that precede those in `latest`, and follow those in `earliest`.
    pub(crate) async fn missing_events(
        self,
        earliest: &[String],
        latest: &[OwnedEventId],
    ) -> Result<Vec<VerifiedEvent>, FetchError> {
        let body = json!({ "earliest_events": earliest, "latest_events": latest, "limit": HISTORY_EVENTS, "min_depth": 0 });
        self.events(FederationRequest::post(self.path("v1/get_missing_events"), &body), HISTORY_EVENTS).await
    }

    /// Returns the last event that the other server has at a time.
    pub(crate) async fn event_at_time(self, time: TimestampMs) -> Result<OwnedEventId, FetchError> {
        #[derive(Deserialize)]
        struct Found {
            event_id: OwnedEventId,
        }
        let path = format!("{}?ts={time}&dir=b", self.path("v1/timestamp_to_event"));
        Ok(self.request::<Found>(FederationRequest::get(path)).await?.event_id)
    }

    /// Returns the events in `from`, and some that precede them.
    pub(crate) async fn backfill(self, from: &[OwnedEventId]) -> Result<Vec<VerifiedEvent>, FetchError> {
        let from: String = from.iter().map(|id| format!("v={}&", encode_component(id))).collect();
        let path = format!("{}?{from}limit={HISTORY_EVENTS}", self.path("v1/backfill"));
        self.events(FederationRequest::get(path), 2 * HISTORY_EVENTS).await
    }
}
