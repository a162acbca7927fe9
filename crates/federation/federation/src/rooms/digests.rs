//! Compares shared rooms with the other sites: after a start, after each outage, and every hour. Missing events are
//! fetched, differing states are resolved, and administrators see what was found.

use std::{
    collections::{BTreeMap, HashMap, VecDeque},
    time::Duration,
};

use alphorn_engine::{ReadError, graph::ServerView};
use alphorn_http::{
    Json, Result as Response,
    federation::{Federation, FederationRequest, SignedRequest},
};
use alphorn_model::{
    EventId, OwnedEventId, OwnedRoomId, OwnedServerName, Refusal, RoomId, ServerName, TimestampMs,
};
use alphorn_store::Reader;
use axum::extract::State;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::rooms::{
    Shared, SharedRooms,
    fetch::{FetchError, Peer},
    room::StoredRoom,
};

/// The endpoint, which only sites can use.
pub(crate) const PATH: &str = "/_matrix/federation/unstable/io.alphorn/digests";

const INTERVAL: Duration = Duration::from_secs(3_600);

/// The time after a start or an outage in which the waiting transactions arrive.
const SETTLE_TIME: Duration = Duration::from_secs(20);

/// How often the connection to a site is looked at.
pub(crate) const CHECK_INTERVAL: Duration = Duration::from_secs(2);

const ROOMS_PER_REQUEST: usize = 50;
const EXTREMITIES_MAX: usize = 50;

/// Most differences that are remembered for a site.
const DIFFERENCES_MAX: usize = 100;

/// A room in which this node found that it differed from another site.
#[derive(Debug, Clone)]
pub(crate) struct Difference {
    /// The room.
    pub(crate) room_id: String,
    /// When it was found.
    pub(crate) found_at: TimestampMs,
    /// The number of the site's forward extremities that were missing here. If it is 0, the states differed.
    pub(crate) missing_events: u64,
    /// Whether the difference is gone.
    pub(crate) is_repaired: bool,
}

/// The latest differences by site, newest first.
#[derive(Default)]
pub(crate) struct Differences(Mutex<HashMap<OwnedServerName, VecDeque<Difference>>>);

/// What a server has of a room.
#[derive(Debug, Serialize, Deserialize)]
struct Digest {
    extremities: Vec<OwnedEventId>,
    /// In a response, and only if the extremities are those of the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    state_hash: Option<String>,
}

/// The request and the response.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Digests {
    rooms: BTreeMap<OwnedRoomId, Digest>,
}

/// Returns the digest of a room that both servers are in, with the hash if the extremities are the expected ones.
fn read_digest(
    reader: &Reader<'_>,
    federation: &(dyn Federation + 'static),
    (stored, site): (Option<StoredRoom>, &ServerName),
    expected: &[OwnedEventId],
) -> Result<Option<Digest>, ReadError> {
    let Some(stored) = stored.filter(|stored| stored.is_resident) else { return Ok(None) };
    if !reader.is_server_in_room(stored.nid, site.as_str())?
        || !federation.has_room_access(reader, stored.nid, site)?
    {
        return Ok(None);
    }
    let ids = reader.extremities(stored.nid)?.into_iter().filter_map(|(id, _)| EventId::parse(id).ok());
    let extremities: Vec<_> = ids.take(EXTREMITIES_MAX).collect();
    let hash = || ServerView::open(reader, &stored.room.id, site)?.state_hash();
    let state_hash = (extremities == expected).then(hash).transpose()?;
    Ok(Some(Digest { extremities, state_hash }))
}

pub(crate) async fn respond(
    State(rooms): State<SharedRooms>,
    request: SignedRequest,
) -> Response<Json<Digests>> {
    if !rooms.is_site(&request.origin) {
        return Err(Refusal::forbidden("only sites can compare rooms").into());
    }
    let mut response = Digests::default();
    for (id, theirs) in request.json::<Digests>(&rooms.app).await?.rooms.into_iter().take(ROOMS_PER_REQUEST) {
        response
            .rooms
            .extend(rooms.digest(&id, &request.origin, theirs.extremities).await?.map(|digest| (id, digest)));
    }
    Ok(Json(response))
}

impl SharedRooms {
    /// Returns the latest differences to a site that this node has found since its start, newest first.
    #[must_use]
    pub(crate) fn differences(&self, site: &ServerName) -> Vec<Difference> {
        self.differences.0.lock().get(site).into_iter().flatten().cloned().collect()
    }

    /// Resolves the state of a room again, together with that of another server if one responds. Returns the number of
    /// entries that changed.
    ///
    /// # Errors
    /// `M_NOT_FOUND` if this server is not in the room, or that nothing can be written now.
    pub(crate) async fn repair(&self, id: &OwnedRoomId) -> Result<usize, Refusal> {
        let stored = self.read_room(id, |_, _, stored| Ok(stored)).await?.filter(|stored| stored.is_resident);
        let room = stored.ok_or_else(|| Refusal::not_found("this server is not in the room"))?.room;
        for server in self.servers_to_ask(id, Vec::new()).await? {
            match (Peer { shared: self, room: &room, server: &server }).repair().await {
                Ok(changed) => return Ok(changed),
                Err(error) => {
                    tracing::info!(room = %id, %server, ?error, "could not get the state of another server");
                }
            }
        }
        self.engine().graph(id).repair(None).await
    }
}

impl Shared {
    async fn digest(
        &self,
        id: &RoomId,
        site: &ServerName,
        expected: Vec<OwnedEventId>,
    ) -> Result<Option<Digest>, Refusal> {
        let site = site.to_owned();
        self.read_room(id, move |reader, federation, stored| {
            read_digest(reader, federation, (stored, &site), &expected)
        })
        .await
    }

    pub(crate) async fn compare_with_sites(&self) {
        futures_util::future::join_all(
            self.federation.sites().iter().map(|site| self.compare_regularly(&site.server)),
        )
        .await;
        std::future::pending::<()>().await;
    }

    async fn compare_regularly(&self, site: &ServerName) {
        let mut due = Instant::now() + SETTLE_TIME;
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            if self.federation.unreachable_since(site).is_some() {
                due = Instant::now() + SETTLE_TIME;
            } else if due <= Instant::now() {
                let result = self.compare_rooms(site).await;
                tracing::debug!(%site, ?result, "compared rooms");
                // Other software does not have the endpoint.
                let is_done = result.as_ref().err().is_none_or(FetchError::is_response);
                due = Instant::now() + if is_done { INTERVAL } else { SETTLE_TIME };
            }
        }
    }

    pub(crate) async fn compare_rooms(&self, site: &ServerName) -> Result<(), FetchError> {
        let mut after = -1;
        loop {
            let name = site.to_string();
            let read = self.engine().read(move |reader| {
                let rooms = reader.rooms_of_server(&name, after, ROOMS_PER_REQUEST)?;
                Ok(rooms.into_iter().filter_map(|nid| reader.room_by_nid(nid).transpose()).collect::<Result<
                    Vec<_>,
                    _,
                >>(
                )?)
            });
            let rows = read.await?;
            let Some(last) = rows.last() else { return Ok(()) };
            after = last.nid;
            let ids = rows.into_iter().filter_map(|row| RoomId::parse(row.room_id).ok()).collect();
            self.compare_some(site, ids).await?;
        }
    }

    /// Compares at most [`ROOMS_PER_REQUEST`] rooms.
    pub(crate) async fn compare_some(
        &self,
        site: &ServerName,
        ids: Vec<OwnedRoomId>,
    ) -> Result<(), FetchError> {
        let mut request = Digests::default();
        for id in ids {
            request.rooms.extend(self.digest(&id, site, Vec::new()).await?.map(|digest| (id, digest)));
        }
        let response: Digests =
            self.federation.fetch(site, FederationRequest::post(PATH.to_owned(), &request)).await?;
        for (id, theirs) in response.rooms.into_iter().filter(|(id, _)| request.rooms.contains_key(id)) {
            match self.compare(&id, site, theirs).await {
                Err(error @ FetchError::Remote(_)) if !error.is_response() => return Err(error),
                Err(error) => tracing::warn!(room = %id, %site, ?error, "could not compare a room"),
                Ok(()) => {}
            }
        }
        Ok(())
    }

    async fn compare(&self, id: &RoomId, site: &ServerName, theirs: Digest) -> Result<(), FetchError> {
        let room = self.resident_room(id, site).await?.room;
        let peer = Peer { shared: self, room: &room, server: site };
        let missing =
            peer.unplaced(theirs.extremities.iter().take(EXTREMITIES_MAX).cloned().collect()).await?;
        let mut events = Vec::new();
        for id in &missing {
            events.push(peer.event(id).await?);
        }
        // Recent events are probably on their way.
        let age_min = TimestampMs::try_from(SETTLE_TIME.as_millis() / 2).unwrap_or(0);
        let is_overdue = events
            .iter()
            .any(|event| event.pdu.origin_server_ts.saturating_add(age_min) < self.engine().now_ms());
        let is_placed =
            events.is_empty() || peer.place_with_gaps(peer.with_contents(events).await?).await?.is_empty();
        if is_overdue || !is_placed {
            self.report(site, id, missing.len(), is_placed);
        }
        let Some(their_hash) = theirs.state_hash else { return Ok(()) };
        let differs = async || {
            let ours =
                self.digest(id, site, theirs.extremities.clone()).await?.and_then(|digest| digest.state_hash);
            Ok::<_, Refusal>(ours.is_some_and(|ours| ours != their_hash))
        };
        if differs().await? {
            let repaired = peer.repair().await;
            self.report(site, id, 0, !differs().await?);
            repaired?;
        }
        Ok(())
    }

    fn report(&self, site: &ServerName, room: &RoomId, missing_events: usize, is_repaired: bool) {
        tracing::warn!(%site, %room, missing_events, is_repaired, "a room differed from another site");
        let (room_id, found_at) = (room.to_string(), self.engine().now_ms());
        let mut differences = self.differences.0.lock();
        let of_site = differences.entry(site.to_owned()).or_default();
        of_site.push_front(Difference {
            room_id,
            found_at,
            missing_events: missing_events as u64,
            is_repaired,
        });
        of_site.truncate(DIFFERENCES_MAX);
    }
}

impl Peer<'_> {
    /// Resolves the current state with the one that the other server has at the deepest forward extremity.
    async fn repair(self) -> Result<usize, FetchError> {
        let read = self.shared.read_room(&self.room.id, |reader, _, stored| {
            let deepest = reader
                .extremities(stored.map_or(-1, |stored| stored.nid))?
                .into_iter()
                .max_by_key(|(_, depth)| *depth);
            Ok(deepest.and_then(|(id, _)| EventId::parse(id).ok()))
        });
        let deepest = read.await?.ok_or(FetchError::Incomplete("the room has no events"))?;
        let reported = self.reported_state(&deepest).await?;
        Ok(self.shared.engine().graph(&self.room.id).repair(Some(reported)).await?)
    }
}
