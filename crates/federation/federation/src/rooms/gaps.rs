//! Places received events, and closes the gaps before them. Missing events are fetched and placed first. Only if there
//! are too many, or they are from before this server joined, is another server asked for the state at the edge of the gap,
//! and the timeline gets a hole.

use std::collections::{HashMap, HashSet};

use alphorn_domain::graph::{VerifiedEvent, sort_topologically};
use alphorn_engine::graph::{Arrival, ReportedState, Verdict};
use alphorn_model::{EventId, OwnedEventId, Refusal, ServerName};

use crate::rooms::{
    Shared,
    fetch::{FetchError, HISTORY_EVENTS, Peer},
    room::Room,
};

/// Most events that are fetched for one gap, from a site and from another server.
const SITE_GAP_EVENTS_MAX: usize = 50_000;
const STRANGER_GAP_EVENTS_MAX: usize = 1_000;

/// The size that a gap may have for each of these events.
const GAP_BYTES_PER_EVENT: usize = 2_048;

/// Most events at the edge of one gap for which states are fetched.
const EDGE_EVENTS_MAX: usize = 20;

/// Servers return at least this many missing events if they have them, whatever their own limit is.
const FULL_RESPONSE_EVENTS_MIN: usize = 10;

/// Most events that a request names as the ends of a gap.
const ENDS_MAX: usize = 20;

/// How long after the start of its outage events wait for a site that may have their past.
pub(crate) const SITE_WAIT_MS: u64 = 3_600_000;

/// The events that have been fetched for a gap.
struct Gap {
    /// The forward extremities of this server, and the depth at which it joined.
    earliest: Vec<String>,
    entry_depth: u64,
    events_max: usize,
    /// Events whose previous events may still be needed.
    frontier: Vec<VerifiedEvent>,
    missing: HashMap<OwnedEventId, VerifiedEvent>,
    size_bytes: usize,
}

impl Shared {
    /// Places events. Returns a verdict for each.
    pub(crate) async fn place(&self, room: &Room, arrivals: Vec<Arrival>) -> Result<Vec<Verdict>, Refusal> {
        let changes_guests =
            arrivals.iter().any(|arrival| arrival.event.pdu.is_state("m.room.guest_access", ""));
        let events = arrivals.iter().map(|arrival| &arrival.event);
        let invites: Vec<_> = events.filter(|event| self.local_invitee(event).is_some()).cloned().collect();
        let graph = self.engine().graph(&room.id);
        let verdicts = match arrivals.iter().all(|arrival| arrival.states.is_empty()) {
            true => graph.receive(arrivals).await?,
            false => Box::pin(self.with_checked_invites(room, graph.receive(arrivals))).await?,
        };
        for invite in &invites {
            Box::pin(self.decline_if_refused(room, invite)).await?;
        }
        if changes_guests {
            self.engine().room(&room.id).remove_guests_if_forbidden().await;
        }
        Ok(verdicts)
    }

    /// Places events, and returns those that lack earlier ones.
    pub(crate) async fn place_or_return(
        &self,
        room: &Room,
        events: Vec<VerifiedEvent>,
    ) -> Result<Vec<VerifiedEvent>, Refusal> {
        let verdicts = self.place(room, events.iter().cloned().map(Arrival::from).collect()).await?;
        let mut unplaced = Vec::new();
        for (event, verdict) in events.into_iter().zip(verdicts) {
            match verdict {
                Verdict::Accepted => {}
                Verdict::Rejected(reason) | Verdict::SoftFailed(reason) => {
                    tracing::info!(room = %room.id, event = %event.pdu.event_id, reason, "a received event is not shown");
                }
                Verdict::MissingPrevious(_) | Verdict::MissingAuth(_) => unplaced.push(event),
            }
        }
        Ok(unplaced)
    }
}

impl Peer<'_> {
    /// Places events in order, and fetches what they lack. Returns those that could not be placed.
    pub(crate) async fn place_with_gaps(
        self,
        mut events: Vec<VerifiedEvent>,
    ) -> Result<Vec<VerifiedEvent>, Refusal> {
        let _turn = self.shared.fills.lock(&format!("{} {}", self.room.id, self.server)).await;
        let (mut failed, mut failed_ids) = (Vec::new(), HashSet::new());
        loop {
            let mut unplaced = self.shared.place_or_return(self.room, events).await?.into_iter();
            let mut is_reachable = true;
            for event in unplaced.by_ref() {
                if is_reachable && !event.pdu.prev_events.iter().any(|id| failed_ids.contains(id)) {
                    match self.fill(&event).await {
                        Ok(()) => break,
                        Err(FetchError::Local(refusal)) => return Err(refusal),
                        Err(error) => {
                            tracing::info!(room = %self.room.id, server = %self.server, ?error, "could not fetch missing events");
                            is_reachable = error.is_response();
                        }
                    }
                }
                failed_ids.insert(event.pdu.event_id.clone());
                failed.push(event);
            }
            events = unplaced.collect();
            if events.is_empty() {
                return Ok(failed);
            }
        }
    }

    /// Fetches what an event lacks, and places everything.
    async fn fill(self, event: &VerifiedEvent) -> Result<(), FetchError> {
        let (missing, entry_depth) = self.missing_before(event).await?;
        // Otherwise a server could make up any state, just by withholding the previous event.
        let withheld = event.pdu.prev_events.iter().filter(|id| !missing.contains_key(*id)).cloned();
        if !self.unknown(withheld.collect::<Vec<_>>()).await?.is_empty() {
            return Err(FetchError::Incomplete("the other server does not provide the previous events"));
        }
        let (newer, older) = missing.into_values().partition(|event| event.pdu.depth >= entry_depth);
        match Box::pin(self.add_side_branches(older)).await {
            Err(error) if !error.is_response() => return Err(error),
            Err(error) => {
                tracing::info!(room = %self.room.id, ?error, "could not fetch a branch that the join does not follow");
            }
            Ok(()) => {}
        }
        let events = sort_topologically(self.with_contents(newer).await?);
        let (mut rest, mut edges) = (&events[..], 0);
        while !rest.is_empty() {
            let arrivals = rest.iter().take(HISTORY_EVENTS).cloned().map(Arrival::from).collect();
            let verdicts = self.shared.place(self.room, arrivals).await?;
            let placed = verdicts.iter().take_while(|verdict| verdict.is_final()).count();
            rest = rest.get(placed..).unwrap_or_default();
            let Some((edge, later)) = rest.split_first().filter(|_| placed < verdicts.len()) else {
                continue;
            };
            (rest, edges) = (later, edges + 1);
            match self.place_at_edge(edge).await {
                Err(error) if !error.is_response() || edges >= EDGE_EVENTS_MAX => return Err(error),
                _ if edges >= EDGE_EVENTS_MAX => break,
                // The next event asks for the state at this one.
                _ => {}
            }
        }
        self.place_at_edge(event).await
    }

    /// Returns true if a server is a site that can be reached, and fails if events should wait for it.
    pub(crate) fn is_worth_asking(self, server: &ServerName) -> Result<bool, FetchError> {
        match self.shared.federation.unreachable_since(server) {
            _ if !self.shared.is_site(server) => Ok(false),
            None => Ok(true),
            Some(since) if since.saturating_add(SITE_WAIT_MS) < self.shared.engine().now_ms() => Ok(false),
            Some(_) => Err(FetchError::Incomplete("a site that may have the events is cut off")),
        }
    }

    /// Places an event with its auth events, and with the states at those previous events that are not placed.
    async fn place_at_edge(self, event: &VerifiedEvent) -> Result<(), FetchError> {
        let mut arrival = Arrival::from(event.clone());
        // Each of the two reasons can occur once.
        for _ in 0..3 {
            match self.shared.place(self.room, vec![arrival.clone()]).await?.pop() {
                Some(Verdict::MissingPrevious(previous)) => {
                    for id in &previous {
                        arrival.states.push(self.state_for(event, id).await?);
                    }
                    self.mark_hole(previous, event.pdu.depth).await?;
                }
                Some(Verdict::MissingAuth(_)) => self.store_auth_events(std::slice::from_ref(event)).await?,
                _ => return Ok(()),
            }
        }
        Err(FetchError::Incomplete("an event cannot be placed"))
    }

    /// Returns the state at a previous event. A server that only passes an event on could report a state that makes it
    /// or its successors fail, so the sender's server is asked first, unless the one that passes it on is a site.
    async fn state_for(self, event: &VerifiedEvent, previous: &EventId) -> Result<ReportedState, FetchError> {
        let server = event.pdu.sender.server_name();
        if server != self.server
            && server != self.shared.engine().server_name()
            && !self.shared.is_site(self.server)
            && let Ok(state) = (Peer { server, ..self }).reported_state(previous).await
        {
            return Ok(state);
        }
        self.reported_state(previous).await
    }

    /// Fetches the events between the known ones and an event. Also returns the depth at which this server joined.
    async fn missing_before(
        self,
        event: &VerifiedEvent,
    ) -> Result<(HashMap<OwnedEventId, VerifiedEvent>, u64), FetchError> {
        let (earliest, entry_depth) = self.known_ends().await?;
        let is_site = self.shared.is_site(self.server);
        let events_max = if is_site { SITE_GAP_EVENTS_MAX } else { STRANGER_GAP_EVENTS_MAX };
        let (frontier, missing) = (vec![event.clone()], HashMap::new());
        let mut gap = Gap { earliest, entry_depth, events_max, frontier, missing, size_bytes: 0 };
        self.narrow(&mut gap).await?;
        if is_site && !self.wanted(&mut gap).await?.is_empty() {
            self.narrow_with_other_sites(&mut gap).await?;
        }
        Ok((gap.missing, entry_depth))
    }

    /// A site that has just joined lacks the events before its join. Without them the join could not be placed, and its
    /// first messages would be soft-failed. So the other sites are asked, and waited for if they are cut off.
    async fn narrow_with_other_sites(self, gap: &mut Gap) -> Result<(), FetchError> {
        let mut failure = None;
        for server in &self.shared.servers_to_ask(&self.room.id, Vec::new()).await? {
            match self.is_worth_asking(server) {
                _ if **server == *self.server => {}
                Ok(true) => failure = (Peer { server, ..self }).narrow(gap).await.err().or(failure),
                Ok(false) => {}
                Err(error) => failure = Some(error),
            }
        }
        match failure {
            Some(error) if !self.wanted(gap).await?.is_empty() => Err(error),
            _ => Ok(()),
        }
    }

    /// Returns the events to fetch next, and keeps only their successors in the frontier. Empty if the gap is closed, or
    /// too large.
    async fn wanted(self, gap: &mut Gap) -> Result<HashSet<OwnedEventId>, Refusal> {
        if gap.missing.len() >= gap.events_max || gap.size_bytes >= gap.events_max * GAP_BYTES_PER_EVENT {
            return Ok(HashSet::new());
        }
        let previous = gap.frontier.iter().flat_map(|event| &event.pdu.prev_events);
        let previous = previous.filter(|id| !gap.missing.contains_key(*id)).cloned().collect();
        let wanted = self.unplaced(previous).await?;
        gap.frontier.retain(|event| event.pdu.prev_events.iter().any(|id| wanted.contains(id)));
        Ok(wanted)
    }

    /// Fetches as much of a gap as the other server has.
    async fn narrow(self, gap: &mut Gap) -> Result<(), FetchError> {
        loop {
            let mut wanted = self.wanted(gap).await?;
            if wanted.is_empty() {
                break;
            }
            let Gap { earliest, entry_depth, frontier, missing, size_bytes, .. } = gap;
            let latest: Vec<_> =
                frontier.iter().take(ENDS_MAX).map(|event| event.pdu.event_id.clone()).collect();
            let response = match self.missing_events(earliest, &latest).await {
                Err(error) if error.is_response() => break,
                response => response?,
            };
            let useful =
                self.unplaced(response.iter().map(|event| event.pdu.event_id.clone()).collect()).await?;
            let (count, is_last) = (missing.len(), response.len() < FULL_RESPONSE_EVENTS_MIN);
            // Only events that really precede this one are taken.
            for event in sort_topologically(response).into_iter().rev() {
                let id = event.pdu.event_id.clone();
                if wanted.contains(&id) && useful.contains(&id) && !missing.contains_key(&id) {
                    wanted.extend(event.pdu.prev_events.iter().cloned());
                    *size_bytes += event.json.get().len();
                    frontier.extend((event.pdu.depth >= *entry_depth).then(|| event.clone()));
                    missing.insert(id, event);
                }
            }
            if missing.len() == count || is_last {
                break;
            }
        }
        Ok(())
    }

    /// Returns the forward extremities, and the depth at which this server joined.
    async fn known_ends(self) -> Result<(Vec<String>, u64), Refusal> {
        let read = self.shared.read_room(&self.room.id, |reader, _, stored| {
            let nid = stored.map_or(-1, |stored| stored.nid);
            let extremities = reader.extremities(nid)?.into_iter().map(|(id, _)| id).collect();
            Ok((extremities, reader.entered_room(nid)?.map_or(0, |entered| entered.depth)))
        });
        read.await
    }

    /// Returns those of the events at which the state is unknown.
    pub(crate) async fn unplaced(self, ids: Vec<OwnedEventId>) -> Result<HashSet<OwnedEventId>, Refusal> {
        let read = self.shared.engine().read(move |reader| {
            let mut unplaced = HashSet::new();
            for id in ids {
                if reader.state_before_event(id.as_str())?.is_none() {
                    unplaced.insert(id);
                }
            }
            Ok(unplaced)
        });
        read.await
    }
}
