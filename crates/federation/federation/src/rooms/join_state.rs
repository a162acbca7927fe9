//! Verifies and stores the state that a join returns, in parts (`docs/decisions/0098`). While one part is stored, the next is
//! verified on all cores. Only these two are in memory as parsed events.

use std::{
    borrow::Cow,
    collections::{BTreeMap, HashMap, HashSet},
};

use alphorn_domain::{
    graph::{StateKey, VerifiedEvent, sort_topologically},
    server_access::{RESIDENCY, residency_labels},
};
use alphorn_engine::graph::Verdict;
use alphorn_model::{EventId, OwnedEventId};
use bytes::Bytes;
use futures_util::future::join;
use serde::Deserialize;
use serde_json::{Value, value::RawValue};

use crate::rooms::{
    backfill::SETTING,
    fetch::{FetchError, Peer},
    verification::RawEvent,
};

/// The limits of a part. Between them, it has half as many events as those before it together.
const PART_EVENTS_MIN: usize = 500;
const PART_EVENTS_MAX: usize = 12_000;
const PART_BYTES_MAX: usize = 12 << 20;

pub(crate) const CREATE: &str = "m.room.create";

/// An event of the response that has not been verified.
struct Entry {
    /// A slice of the response.
    text: Bytes,
    /// Events usually have a higher rank than their auth events.
    rank: u64,
    is_state: bool,
}

/// The response of `send_join`.
pub(crate) struct JoinResponse {
    /// The events of the state and of its auth chain, by rank.
    entries: Vec<Entry>,
    pub(crate) event: Option<RawEvent>,
    pub(crate) members_omitted: bool,
}

impl JoinResponse {
    /// Finds the events in a response, without copying them. Version 1 of the endpoint has a list around its response.
    pub(crate) fn parse(body: &Bytes, is_version_1: bool) -> serde_json::Result<Self> {
        #[derive(Deserialize)]
        struct Fields<'a> {
            #[serde(borrow, deserialize_with = "crate::rooms::bounded_list::deserialize")]
            state: Vec<&'a RawValue>,
            #[serde(borrow, default, deserialize_with = "crate::rooms::bounded_list::deserialize")]
            auth_chain: Vec<&'a RawValue>,
            event: Option<RawEvent>,
            #[serde(default)]
            members_omitted: bool,
        }
        let Fields { state, mut auth_chain, event, members_omitted } = match is_version_1 {
            true => serde_json::from_slice::<(u16, Fields<'_>)>(body)?.1,
            false => serde_json::from_slice(body)?,
        };
        let in_state: HashSet<_> = state.iter().map(|event| event.get()).collect();
        auth_chain.retain(|event| !in_state.contains(event.get()));
        let entry = |text: &str, is_state: bool| Entry {
            text: body.slice_ref(text.as_bytes()),
            rank: rank(text),
            is_state,
        };
        let mut entries: Vec<_> = auth_chain.iter().map(|event| entry(event.get(), false)).collect();
        entries.extend(state.iter().map(|event| entry(event.get(), true)));
        entries.sort_by_key(|entry| entry.rank);
        Ok(Self { entries, event, members_omitted })
    }
}

/// Returns the depth of an event. A residency comes first, so that a server which it excludes stores nothing.
fn rank(event: &str) -> u64 {
    #[derive(Deserialize)]
    struct Head<'a> {
        #[serde(rename = "type", borrow)]
        event_type: Cow<'a, str>,
        depth: u64,
    }
    match serde_json::from_str::<Head<'_>>(event) {
        Ok(head) if head.event_type != CREATE && head.event_type != RESIDENCY => head.depth,
        _ => 0,
    }
}

/// Splits events into parts. Storing a part changes most pages of the indexes, so the parts grow with them.
fn into_parts(entries: Vec<Entry>) -> Vec<Vec<Entry>> {
    let (mut entries, mut parts, mut earlier) = (entries.into_iter().peekable(), Vec::new(), 0_usize);
    while entries.peek().is_some() {
        let (mut part, mut size_bytes) = (Vec::new(), 0);
        let count_max = (earlier / 2).clamp(PART_EVENTS_MIN, PART_EVENTS_MAX);
        while let Some(entry) = entries.next_if(|_| part.len() < count_max && size_bytes < PART_BYTES_MAX) {
            size_bytes += entry.text.len();
            part.push(entry);
        }
        earlier += part.len();
        parts.push(part);
    }
    parts
}

/// Moves the memberships that no other event names as auth event to the end, sorted by id. The indexes are sorted by id, too,
/// so the commit of a record changes a few of their pages instead of one for each event.
fn sort_for_indexes(events: Vec<VerifiedEvent>) -> Vec<VerifiedEvent> {
    let named: HashSet<&OwnedEventId> = events.iter().flat_map(|event| &event.pdu.auth_events).collect();
    let (mut last, mut first): (Vec<_>, Vec<_>) = events
        .iter()
        .cloned()
        .partition(|event| event.pdu.membership().is_some() && !named.contains(&event.pdu.event_id));
    last.sort_by(|one, other| one.pdu.event_id.as_str().cmp(other.pdu.event_id.as_str()));
    first.append(&mut last);
    first
}

/// Verified events.
#[derive(Default)]
struct Part {
    /// All of them, each after its auth events.
    events: Vec<VerifiedEvent>,
    /// Those that belong to the state.
    state: Vec<VerifiedEvent>,
}

/// The state before a join, without the events that are invalid or rejected.
#[derive(Default)]
pub(crate) struct JoinState {
    pub(crate) entries: BTreeMap<StateKey, OwnedEventId>,
    /// The creation event and the history visibility.
    settings: Vec<VerifiedEvent>,
}

impl JoinState {
    /// Returns the content of the creation event or of the history visibility.
    pub(crate) fn content(&self, event_type: &str) -> Option<&RawValue> {
        let event = self.settings.iter().find(|event| event.pdu.is_state(event_type, ""))?;
        Some(&*event.pdu.content)
    }

    fn insert(&mut self, event: VerifiedEvent) -> Result<(), FetchError> {
        let Some(key) = event.pdu.key() else { return Ok(()) };
        match self.entries.insert(key, event.pdu.event_id.clone()) {
            Some(other) if other != event.pdu.event_id => {
                return Err(FetchError::Incomplete("the state of the room has two events for one entry"));
            }
            None if event.pdu.is_state(CREATE, "") || event.pdu.is_state(SETTING, "") => {
                self.settings.push(event);
            }
            _ => {}
        }
        Ok(())
    }
}

impl Peer<'_> {
    /// Verifies and stores the events of a response.
    pub(crate) async fn store_state(
        self,
        join_id: &EventId,
        response: JoinResponse,
    ) -> Result<JoinState, FetchError> {
        let (mut state, mut deferred, mut verified) =
            (JoinState::default(), Part::default(), Part::default());
        for (number, entries) in into_parts(response.entries).into_iter().enumerate() {
            // The first members name a room without a name, so they keep their order.
            let verify = Box::pin(self.verify_part(join_id, entries, number == 0));
            let (next, stored) =
                join(verify, Box::pin(self.store_part(verified, &mut state, &mut deferred))).await;
            stored?;
            verified = next?;
        }
        self.store_part(verified, &mut state, &mut deferred).await?;
        // The sender of an event chooses its depth, so its auth events can have been in a later part.
        let events = std::mem::take(&mut deferred.events);
        deferred.events = self.shared.compute(move || sort_topologically(events)).await?;
        self.store_part(deferred, &mut state, &mut Part::default()).await?;
        Ok(state)
    }

    async fn verify_part(
        self,
        join_id: &EventId,
        entries: Vec<Entry>,
        keeps_order: bool,
    ) -> Result<Part, FetchError> {
        let copy = move || {
            let of = |is_state: bool| -> Vec<RawEvent> {
                let entries = entries.iter().filter(|entry| entry.is_state == is_state);
                entries.filter_map(|entry| serde_json::from_slice(&entry.text).ok()).collect()
            };
            (of(true), of(false))
        };
        let (state, auth_chain) = self.shared.compute(copy).await?;
        let mut state = self.shared.keep_valid(self.room, self.server, state).await?;
        state.retain(|event| event.pdu.event_id != join_id);
        for residency in state.iter().filter(|event| event.pdu.is_state(RESIDENCY, "")) {
            let content: Value = serde_json::from_str(residency.pdu.content.get()).unwrap_or_default();
            self.shared.check_own_labels(residency_labels(&content))?;
        }
        let mut events = self.shared.keep_valid(self.room, self.server, auth_chain).await?;
        events.extend(state.iter().cloned());
        let sort = move || {
            let events = sort_topologically(events);
            if keeps_order { events } else { sort_for_indexes(events) }
        };
        Ok(Part { events: self.shared.compute(sort).await?, state })
    }

    /// Stores events, and adds the accepted ones to `state`. Those whose auth events are missing are added to `deferred`.
    async fn store_part(
        self,
        part: Part,
        state: &mut JoinState,
        deferred: &mut Part,
    ) -> Result<(), FetchError> {
        let verdicts = self.shared.engine().graph(&self.room.id).add_outliers(part.events.clone()).await?;
        let mut by_id = HashMap::new();
        for (event, verdict) in part.events.iter().zip(&verdicts) {
            by_id.insert(&event.pdu.event_id, verdict);
            if !verdict.is_final() {
                deferred.events.push(event.clone());
            }
        }
        for event in part.state {
            match by_id.get(&event.pdu.event_id).copied() {
                Some(Verdict::Accepted) => state.insert(event)?,
                Some(verdict) if !verdict.is_final() => deferred.state.push(event),
                _ => {}
            }
        }
        Ok(())
    }
}
