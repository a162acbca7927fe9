//! Summaries and children of rooms that this server is not in. Specification: Server-Server API, "Spaces".

use std::{collections::HashMap, num::NonZeroUsize, sync::Arc, time::Duration};

use alphorn_engine::ReadError;
use alphorn_http::federation::{FederationError, FederationRequest, encode_component};
use alphorn_http::{App, TtlCache};
use alphorn_model::{OwnedRoomId, OwnedServerName, RawJson, Refusal, RoomId, ServerName, TimestampMs, json};
use alphorn_store::{Membership, Reader};
use serde::Deserialize;

use super::children::{self, CHILDREN_MAX, Child};
use crate::summary::RemoteSummary;

/// How many servers are asked for one room, and how long each may take.
const SERVERS_MAX: usize = 3;
const TIMEOUT: Duration = Duration::from_secs(5);

/// The maximum size of a response, and of one that is cached.
const RESPONSE_BYTES_MAX: usize = 1 << 20;
const CACHED_BYTES_MAX: usize = 128 * 1024;

/// The number of cached responses.
const CACHED_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(255);

/// How long a response is used without asking again, and how long it is used while no server can be reached.
const FRESH_MS: u64 = 30_000;
const LIFETIME_MS: u64 = 24 * 60 * 60 * 1_000;

/// How long a response is used for further pages, which continue the traversal of the first.
const PAGING_MS: u64 = 300_000;

/// Most rooms of a join rule that are examined.
const ALLOWED_ROOMS_MAX: usize = 200;

/// A room as another server describes it.
pub(super) struct RemoteRoom {
    pub(super) summary: RemoteSummary,
    pub(super) children: Vec<Child>,
}

impl RemoteRoom {
    /// Returns true if a user, or somebody who is not signed in (`None`), can see the room. The other server has only
    /// checked that some user of this server can.
    pub(super) fn is_visible(&self, reader: &Reader<'_>, user: Option<&str>) -> Result<bool, ReadError> {
        let summary = &self.summary;
        let rule = summary.join_rule.as_deref();
        if summary.world_readable || matches!(rule, None | Some("public" | "knock" | "knock_restricted")) {
            return Ok(true);
        }
        let Some(user) = user else { return Ok(false) };
        match membership(reader, summary.room_id.as_str(), user)? {
            Some(Membership::Invite) => return Ok(true),
            Some(Membership::Ban) => return Ok(false),
            _ => {}
        }
        for allowed in summary.allowed_room_ids.iter().flatten().take(ALLOWED_ROOMS_MAX) {
            if membership(reader, allowed, user)? == Some(Membership::Join) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// Returns the membership of a user in a room.
pub(super) fn membership(
    reader: &Reader<'_>,
    room: &str,
    user: &str,
) -> Result<Option<Membership>, ReadError> {
    let Some(row) = reader.room(room)? else { return Ok(None) };
    Ok(reader.member(row.nid, user)?.map(|member| member.membership))
}

/// Returns the servers that are probably in a room: the last known ones, and the one in its id.
pub(super) fn likely_servers(reader: &Reader<'_>, room: &RoomId) -> Result<Vec<OwnedServerName>, ReadError> {
    let known =
        reader.room(room.as_str())?.map(|row| reader.room_servers(row.nid)).transpose()?.unwrap_or_default();
    let known = known.iter().take(SERVERS_MAX).filter_map(|server| ServerName::parse(server).ok());
    Ok(known.chain(room.server_name().map(ToOwned::to_owned)).collect())
}

/// What another server said about a room and its children.
pub(super) struct RemoteSpace {
    pub(super) room: Arc<RemoteRoom>,
    /// The children that have no children themselves.
    leaves: Vec<Arc<RemoteRoom>>,
    inaccessible: Vec<String>,
    size_bytes: usize,
}

impl RemoteSpace {
    fn parse(body: &[u8], query: &RemoteQuery) -> Option<Self> {
        #[derive(Deserialize)]
        struct Response {
            room: RawJson,
            #[serde(default)]
            children: Vec<RawJson>,
            #[serde(default)]
            inaccessible_children: Vec<String>,
        }
        #[derive(Deserialize)]
        struct Parent {
            #[serde(default)]
            children_state: Vec<RawJson>,
        }
        let response: Response = json::parse(body).ok()?;
        let summary: RemoteSummary = serde_json::from_str(response.room.get()).ok()?;
        let parent: Parent = serde_json::from_str(response.room.get()).ok()?;
        let children = children::of_events(&parent.children_state, query.suggested_only);
        let leaves = RemoteSummary::parse_list(&response.children, CHILDREN_MAX)
            .into_iter()
            .filter(|summary| summary.room_type.as_deref() != Some("m.space"))
            .map(|summary| Arc::new(RemoteRoom { summary, children: Vec::new() }))
            .collect();
        (summary.room_id == query.room).then(|| Self {
            room: Arc::new(RemoteRoom { summary, children }),
            leaves,
            inaccessible: response.inaccessible_children.into_iter().take(CHILDREN_MAX).collect(),
            size_bytes: body.len(),
        })
    }
}

/// What one request has learned from other servers.
#[derive(Clone, Default)]
pub(super) struct RemoteRooms {
    rooms: HashMap<String, Option<Arc<RemoteRoom>>>,
    size_bytes: usize,
}

impl RemoteRooms {
    /// The maximum size of the responses that one request uses.
    const BYTES_MAX: usize = 8 << 20;

    /// Returns `None` if nobody was asked for the room, and `Some(None)` if it is not available.
    pub(super) fn get(&self, room: &str) -> Option<Option<&Arc<RemoteRoom>>> {
        self.rooms.get(room).map(Option::as_ref)
    }

    /// Adds the result of a query.
    pub(super) fn add(&mut self, room: OwnedRoomId, space: Option<&RemoteSpace>) {
        let space = space.filter(|_| self.size_bytes < Self::BYTES_MAX);
        self.rooms.insert(room.to_string(), space.map(|space| Arc::clone(&space.room)));
        let Some(space) = space else { return };
        self.size_bytes += space.size_bytes;
        for leaf in &space.leaves {
            self.rooms.entry(leaf.summary.room_id.to_string()).or_insert_with(|| Some(Arc::clone(leaf)));
        }
        for room in &space.inaccessible {
            self.rooms.entry(room.clone()).or_insert(None);
        }
    }
}

/// A question about a room to other servers.
pub(super) struct RemoteQuery {
    pub(super) room: OwnedRoomId,
    servers: Vec<OwnedServerName>,
    suggested_only: bool,
}

impl RemoteQuery {
    /// Returns `None` if no server can be asked.
    pub(super) fn new(app: &App, room: &str, via: &[OwnedServerName], suggested_only: bool) -> Option<Self> {
        let federation = app.federation()?;
        let mut servers = Vec::new();
        for server in via.iter().filter(|server| *server != app.engine().server_name()) {
            if servers.len() < SERVERS_MAX && federation.is_allowed(server) && !servers.contains(server) {
                servers.push(server.clone());
            }
        }
        let room = RoomId::parse(room).ok().filter(|_| !servers.is_empty())?;
        Some(Self { room, servers, suggested_only })
    }
}

/// The recent responses of other servers.
#[derive(Clone)]
pub(crate) struct RemoteSpaces(Arc<TtlCache<(TimestampMs, Option<Arc<RemoteSpace>>)>>);

impl Default for RemoteSpaces {
    fn default() -> Self {
        Self(Arc::new(TtlCache::new(CACHED_MAX, LIFETIME_MS)))
    }
}

impl RemoteSpaces {
    /// Asks one server after the other for a room. Returns `None` if none of them describes it.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED`.
    pub(super) async fn find(
        &self,
        app: &App,
        query: &RemoteQuery,
        is_further_page: bool,
    ) -> Result<Option<Arc<RemoteSpace>>, Refusal> {
        let Some(federation) = app.federation() else { return Ok(None) };
        let (room, suggested_only) = (encode_component(query.room.as_str()), query.suggested_only);
        let path = format!("/_matrix/federation/v1/hierarchy/{room}?suggested_only={suggested_only}");
        // The servers are part of the key, so that a user cannot plant the response of a lying one for others.
        let (key, now) = (format!("{path} {:?}", query.servers), app.engine().now_ms());
        let (age_ms, cached) = self
            .0
            .with(&key, now, |(at, space)| (now.saturating_sub(*at), space.clone()))
            .unwrap_or((u64::MAX, None));
        if is_further_page && age_ms < PAGING_MS || cached.is_some() && age_ms < FRESH_MS {
            return Ok(cached);
        }
        app.limits().check_caller("remote query")?;
        let request = FederationRequest {
            timeout: TIMEOUT,
            response_bytes_max: RESPONSE_BYTES_MAX,
            ..FederationRequest::get(path)
        };
        let (mut found, mut is_cut_off) = (None, true);
        for server in &query.servers {
            let result = federation.fetch_bytes(server, request.clone()).await;
            is_cut_off &= matches!(result, Err(FederationError::Unreachable(..)));
            found = result.ok().and_then(|body| RemoteSpace::parse(&body, query)).map(Arc::new);
            if found.is_some() {
                break;
            }
        }
        let found = if is_cut_off { cached } else { found };
        if found.as_ref().is_none_or(|space| space.size_bytes <= CACHED_BYTES_MAX) {
            self.0.put(key, (now, found.clone()), now);
        }
        Ok(found)
    }
}
