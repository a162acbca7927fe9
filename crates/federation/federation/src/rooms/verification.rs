//! Verifies received events, on threads that may block, with the keys of their servers. Specification: Server-Server API,
//! "Validating hashes and signatures on received events".

use std::collections::{BTreeMap, BTreeSet, HashMap};

use alphorn_domain::graph::{InvalidEvent, UnverifiedEvent, VerifiedEvent};
use alphorn_http::federation::{KeyQuery, VerifyKey};
use alphorn_model::{OwnedEventId, OwnedServerName, Refusal, ServerName, TimestampMs};
use futures_util::{StreamExt as _, stream};
use serde_json::value::RawValue;

use crate::rooms::{Shared, cores, room::Room};

/// The number of events that a thread verifies before other requests get a turn.
const EVENTS_PER_TURN: usize = 100;

/// Up to this many bytes of events are verified without a change of threads, which would cost more than the verification.
const INLINE_BYTES_MAX: usize = 4_096;

/// Most servers whose keys one turn fetches at the same time.
const KEY_QUERIES_MAX: usize = 32;

/// An event as it was received. Its JSON has not been checked, so that one bad event does not spoil the others.
pub(crate) type RawEvent = Box<RawValue>;

/// An event that is dropped.
#[derive(Debug)]
pub(crate) struct Dropped {
    /// Its id, if the format is valid.
    pub(crate) event_id: Option<OwnedEventId>,
    pub(crate) error: InvalidEvent,
}

type Keys = HashMap<OwnedServerName, BTreeMap<String, VerifyKey>>;

/// The refusal of a request with an invalid event.
pub(crate) fn refusal_for(error: InvalidEvent) -> Refusal {
    match error {
        InvalidEvent::Format(_) => Refusal::bad_json(error.to_string()),
        InvalidEvent::Signature(_) => Refusal::forbidden(error.to_string()),
    }
}

impl Shared {
    /// Verifies the events that `source` has sent. The results have the same order.
    pub(crate) async fn verify_all(
        &self,
        room: &Room,
        source: &ServerName,
        events: Vec<RawEvent>,
    ) -> Result<Vec<Result<VerifiedEvent, Dropped>>, Refusal> {
        let (mut events, mut turns) = (events.into_iter().peekable(), Vec::new());
        while events.peek().is_some() {
            turns.push(self.verify_turn(room, source, events.by_ref().take(EVENTS_PER_TURN).collect()));
        }
        let turns: Vec<_> = stream::iter(turns).buffered(cores()).collect().await;
        Ok(turns.into_iter().collect::<Result<Vec<_>, _>>()?.into_iter().flatten().collect())
    }

    /// Like [`Shared::verify_all`], and leaves out invalid events.
    pub(crate) async fn keep_valid(
        &self,
        room: &Room,
        source: &ServerName,
        events: Vec<RawEvent>,
    ) -> Result<Vec<VerifiedEvent>, Refusal> {
        let results = self.verify_all(room, source, events).await?;
        let mut dropped = results.iter().filter_map(|result| result.as_ref().err());
        if let Some(first) = dropped.next() {
            let count = dropped.count() + 1;
            tracing::warn!(room = %room.id, %source, count, error = %first.error, "dropped invalid events");
        }
        Ok(results.into_iter().flatten().collect())
    }

    /// Verifies a single event.
    pub(crate) async fn verify(
        &self,
        room: &Room,
        source: &ServerName,
        event: UnverifiedEvent,
    ) -> Result<VerifiedEvent, Refusal> {
        let keys = self.fetch_keys(needed_keys(room, [&event]), source).await;
        verify_with(room, &keys, event).map_err(|dropped| refusal_for(dropped.error))
    }

    async fn verify_turn(
        &self,
        room: &Room,
        source: &ServerName,
        events: Vec<RawEvent>,
    ) -> Result<Vec<Result<VerifiedEvent, Dropped>>, Refusal> {
        let (for_parsing, for_verifying) = (room.clone(), room.clone());
        let parse = move |text: &RawEvent| {
            UnverifiedEvent::parse(text, &for_parsing.id, &for_parsing.rules)
                .map_err(|error| Dropped { event_id: None, error })
        };
        let is_small = events.iter().map(|event| event.get().len()).sum::<usize>() <= INLINE_BYTES_MAX;
        let parse_all = move || -> Vec<_> { events.iter().map(parse).collect() };
        let parsed = if is_small { parse_all() } else { self.compute(parse_all).await? };
        let needed = needed_keys(room, parsed.iter().flatten());
        let keys = self.fetch_keys(needed, source).await;
        let verify =
            move || parsed.into_iter().map(|event| verify_with(&for_verifying, &keys, event?)).collect();
        if is_small { Ok(verify()) } else { self.compute(verify).await }
    }

    /// Runs a long computation on one of the threads for verification.
    pub(crate) async fn compute<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Refusal> {
        let _permit = self.verifiers.acquire().await;
        tokio::task::spawn_blocking(work).await.map_err(|error| Refusal::caused_by(&error))
    }

    async fn fetch_keys(&self, needed: NeededKeys, source: &ServerName) -> Keys {
        let mut queries = Vec::new();
        for (server, (ids, valid_at)) in needed {
            queries.push(async move {
                let key_ids: Vec<_> = ids.into_iter().collect();
                let query = KeyQuery { server: &server, key_ids: &key_ids, valid_at, source: Some(source) };
                let keys = self.federation.verify_keys(query).await;
                (server, keys)
            });
        }
        stream::iter(queries).buffer_unordered(KEY_QUERIES_MAX).collect().await
    }
}

/// The ids of keys by server, and when they must be valid.
type NeededKeys = HashMap<OwnedServerName, (BTreeSet<String>, TimestampMs)>;

fn needed_keys<'e>(room: &Room, events: impl IntoIterator<Item = &'e UnverifiedEvent>) -> NeededKeys {
    let mut needed = NeededKeys::new();
    for event in events {
        let signers = event.signers(&room.rules).unwrap_or_default();
        for (server, ids) in signers.into_iter().filter(|(_, ids)| !ids.is_empty()) {
            let (all_ids, valid_at) = needed.entry(server).or_default();
            all_ids.extend(ids);
            *valid_at = signed_at(room, event).max(*valid_at);
        }
    }
    needed
}

/// When the keys of an event must be valid. Room versions before 5 accept expired keys.
fn signed_at(room: &Room, event: &UnverifiedEvent) -> TimestampMs {
    if room.rules.enforce_key_validity { event.pdu().origin_server_ts } else { 0 }
}

fn verify_with(room: &Room, keys: &Keys, event: UnverifiedEvent) -> Result<VerifiedEvent, Dropped> {
    let (event_id, time) = (event.pdu().event_id.clone(), signed_at(room, &event));
    let key = |server: &ServerName, id: &str| {
        keys.get(server)?.get(id).filter(|key| key.valid_until >= time).map(|key| key.key.as_str())
    };
    event.verify(&room.rules, key).map_err(|error| Dropped { event_id: Some(event_id), error })
}
