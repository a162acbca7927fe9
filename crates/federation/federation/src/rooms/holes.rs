//! Marks where a timeline lacks events, and fetches them when a client pages there: after a gap that was too large, after
//! a long absence, and where a server did not provide them at first.

use std::{collections::HashSet, num::NonZeroUsize};

use alphorn_domain::graph::{VerifiedEvent, sort_topologically};
use alphorn_engine::{graph::HoleBudget, view::EventHead};
use alphorn_http::TtlCache;
use alphorn_model::{OwnedEventId, OwnedRoomId, Position, Refusal};
use alphorn_store::{Hole, Membership};

use crate::rooms::{
    Shared,
    backfill::{CLIENT_TIMEOUT, MISSING_MAX, SETTING, select_history},
    fetch::{FetchError, HISTORY_EVENTS, Peer},
    room::Room,
};

/// A hole gets another record for this difference of depth. Branches make the number of events larger than that.
const DEPTH_PER_RECORD: u64 = 2_000;

/// The limits of a hole that a site or another server has caused.
const OF_SITE: HoleBudget = HoleBudget { extra_records: 63, open_max: 100 };
const OF_STRANGER: HoleBudget = HoleBudget { extra_records: 7, open_max: 8 };

/// How many slow holes are remembered, and how long clients pass them without waiting.
const SLOW_HOLES_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(4_095);
const SLOW_HOLE_MS: u64 = 5 * 60_000;

/// Most rounds of requests for one page of a client.
const ROUNDS_MAX: usize = 10;

/// Returns the memory of the holes that could not be filled in time.
pub(crate) fn slow_holes() -> TtlCache<()> {
    TtlCache::new(SLOW_HOLES_MAX, SLOW_HOLE_MS)
}

impl Shared {
    /// Returns true if the hole was closed, or has a page of new events. A client passes a hole that is filled too slowly,
    /// or a server could keep it from the history before that.
    pub(crate) async fn fill_hole_for_client(&self, id: OwnedRoomId, position: Position) -> bool {
        let (room, name) = (id.clone(), format!("{id} {}", position.0));
        if self.slow_holes.with(&name, self.engine().now_ms(), |()| ()).is_some() {
            return false;
        }
        let fill = self.detached(|rooms| async move { rooms.fill_hole_at(&room, position).await });
        if let Ok(result) = tokio::time::timeout(CLIENT_TIMEOUT, fill).await {
            return result.unwrap_or(false);
        }
        let servers = self.servers_to_ask(&id, Vec::new()).await.unwrap_or_default();
        let is_link_slow = servers.iter().all(|server| self.is_site(server))
            && servers.iter().any(|server| {
                self.federation.site(server).is_some_and(|site| site.is_slow)
                    && self.federation.unreachable_since(server).is_none()
            });
        if !is_link_slow {
            self.slow_holes.put(name, (), self.engine().now_ms());
        }
        is_link_slow
    }

    async fn fill_hole_at(&self, id: &OwnedRoomId, position: Position) -> Result<bool, Refusal> {
        let Some((_, first)) = self.read_hole(id, position).await? else { return Ok(false) };
        let _turn = self.backfills.lock(&format!("{id} holes")).await;
        for _ in 0..ROUNDS_MAX {
            let Some((room, hole)) = self.read_hole(id, position).await? else { return Ok(true) };
            if usize::try_from(first.edge.0 - hole.edge.0).is_ok_and(|count| count >= HISTORY_EVENTS / 2) {
                return Ok(true);
            }
            if !self.narrow_hole(&room, &hole).await? {
                break;
            }
        }
        Ok(false)
    }

    /// Returns the hole at a position, if it is open and this server is in the room.
    async fn read_hole(&self, id: &OwnedRoomId, position: Position) -> Result<Option<(Room, Hole)>, Refusal> {
        let read = self.read_room(id, move |reader, _, stored| {
            let Some(stored) = stored.filter(|stored| stored.is_resident) else { return Ok(None) };
            let hole = reader.hole_at_or_before(stored.nid, position)?;
            Ok(hole.filter(|hole| hole.position == position).map(|hole| (stored.room, hole)))
        });
        read.await
    }

    /// Asks the servers in turn. Returns false if none has one of the missing events.
    async fn narrow_hole(&self, room: &Room, hole: &Hole) -> Result<bool, Refusal> {
        for server in &self.servers_to_ask(&room.id, Vec::new()).await? {
            if self.federation.unreachable_since(server).is_some() && self.is_site(server) {
                continue;
            }
            match (Peer { shared: self, room, server }).narrow_hole(hole).await {
                Ok(true) => return Ok(true),
                Ok(false) => {}
                Err(error) => tracing::info!(room = %room.id, %server, ?error, "could not fill a hole"),
            }
        }
        Ok(false)
    }
}

impl Peer<'_> {
    /// Opens a hole for those of the previous events that the history lacks. `depth` is that of their successor.
    pub(crate) async fn mark_hole(self, previous: Vec<OwnedEventId>, depth: u64) -> Result<(), Refusal> {
        let missing: Vec<_> = self.unlisted(previous).await?.into_iter().take(MISSING_MAX).collect();
        if missing.is_empty() || !self.is_history_shared_since(u64::MAX).await? {
            return Ok(());
        }
        let read = self.shared.read_room(&self.room.id, |reader, _, stored| {
            let extremities = reader.extremities(stored.map_or(-1, |stored| stored.nid))?;
            Ok(extremities.into_iter().map(|(_, depth)| depth).min().unwrap_or(0))
        });
        let limits = if self.shared.is_site(self.server) { OF_SITE } else { OF_STRANGER };
        let extra_records = (depth.saturating_sub(read.await?) / DEPTH_PER_RECORD).min(limits.extra_records);
        self.shared
            .engine()
            .graph(&self.room.id)
            .open_hole(missing, HoleBudget { extra_records, ..limits })
            .await
    }

    /// Appends history to the timeline, after a hole for what it and its successors lack.
    pub(crate) async fn append_missed(
        self,
        events: Vec<VerifiedEvent>,
        successors: Vec<VerifiedEvent>,
    ) -> Result<(), FetchError> {
        let prepare = async {
            let complete = self.with_contents(events.clone()).await?;
            self.store_auth_events(&complete).await.map(|()| complete)
        };
        let (events, successors) = match prepare.await {
            Ok(events) => (events, successors),
            Err(error) if successors.is_empty() => return Err(error),
            // The hole takes all of them.
            Err(_) => (Vec::new(), successors),
        };
        let have: HashSet<_> = events.iter().map(|event| &event.pdu.event_id).collect();
        let all = || events.iter().chain(&successors);
        let previous = all().flat_map(|event| &event.pdu.prev_events).filter(|id| !have.contains(id));
        let previous: Vec<_> = previous.cloned().collect();
        let depth = all().map(|event| event.pdu.depth).min().unwrap_or(0);
        self.mark_hole(previous, depth).await?;
        self.shared.engine().graph(&self.room.id).add_missed(sort_topologically(events)).await?;
        Ok(())
    }

    /// Returns false if the other server has none of the events that a hole lacks.
    async fn narrow_hole(self, hole: &Hole) -> Result<bool, FetchError> {
        let graph = self.shared.engine().graph(&self.room.id);
        let mut wanted: Vec<_> = self.unlisted(hole.missing.clone()).await?.into_iter().collect();
        let mut events = Vec::new();
        if !wanted.is_empty() {
            let mut response = self.backfill(&wanted).await?;
            self.retain_unlisted(&mut response).await?;
            let (mut selected, _) = select_history(response, &wanted);
            let Some(depth) = selected.iter().map(|event| event.pdu.depth).min() else { return Ok(false) };
            // What precedes the first join belongs before the timeline.
            if depth < self.entry_depth().await? {
                self.fetch_history_to(depth).await?;
                self.retain_unlisted(&mut selected).await?;
            }
            (events, wanted) = select_history(selected, &wanted);
        }
        // The positions of a hole share one visibility, so it ends where that may have been another.
        if let Some(index) = events.iter().position(|event| event.pdu.is_state(SETTING, "")) {
            events.truncate(index);
            wanted.clear();
        }
        if let Some(depth) = events.iter().map(|event| event.pdu.depth).min()
            && !self.is_history_shared_since(depth).await?
        {
            (events, wanted) = (Vec::new(), Vec::new());
        }
        let events = self.with_contents(self.without_removed(events).await?).await?;
        self.store_auth_events(&events).await?;
        let missing = self.unlisted(wanted).await?.into_iter().collect();
        let sites = self.shared.federation.sites().iter().map(|site| site.server.clone());
        let trusted = sites.chain([self.shared.engine().server_name().clone()]).collect();
        graph.fill_hole(hole.clone(), events, missing, trusted).await?;
        Ok(true)
    }

    async fn entry_depth(self) -> Result<u64, Refusal> {
        let read = self.shared.read_room(&self.room.id, |reader, _, stored| {
            Ok(reader
                .entered_room(stored.map_or(-1, |stored| stored.nid))?
                .map_or(0, |entered| entered.depth))
        });
        read.await
    }

    /// Leaves out the events of banned users, who could otherwise evade their ban with old auth events. Of servers that are
    /// not sites, also those of kicked users, and all if the room excludes the server.
    async fn without_removed(self, events: Vec<VerifiedEvent>) -> Result<Vec<VerifiedEvent>, Refusal> {
        let own = self.shared.engine().server_name().clone();
        let read = self.shared.read_room(&self.room.id, move |reader, federation, stored| {
            let (nid, mut allowed) = (stored.map_or(-1, |stored| stored.nid), Vec::new());
            for event in events {
                let (sender, server) = (event.pdu.sender.as_str(), event.pdu.sender.server_name());
                let is_trusted = server == own || federation.site(server).is_some();
                let is_removed = match reader.member(nid, sender)?.map(|member| member.membership) {
                    Some(Membership::Ban) => true,
                    Some(Membership::Leave) if !is_trusted => {
                        let leave = reader.state_event(nid, "m.room.member", sender)?;
                        leave
                            .as_ref()
                            .map(EventHead::parse)
                            .transpose()?
                            .is_some_and(|head| head.sender != sender)
                    }
                    _ => false,
                };
                if !is_removed && (is_trusted || federation.has_room_access(reader, nid, server)?) {
                    allowed.push(event);
                }
            }
            Ok(allowed)
        });
        read.await
    }
}
