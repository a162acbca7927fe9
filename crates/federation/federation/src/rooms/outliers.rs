//! Fetches and stores events that are needed only as auth events or as part of a state.

use std::collections::HashSet;

use alphorn_domain::graph::{VerifiedEvent, auth_event_ids, sort_topologically};
use alphorn_engine::graph::{ReportedState, Verdict};
use alphorn_model::{EventId, OwnedEventId};

use crate::rooms::fetch::{FetchError, Peer};

/// Most events that are fetched one by one. For more, one request asks for the whole state or auth chain.
const SINGLE_EVENTS_MAX: usize = 20;

/// Most requests for the auth events of one set of events.
const AUTH_REQUESTS_MAX: usize = 200;

impl Peer<'_> {
    /// Returns those of the events that are not stored, or were not checked.
    pub(crate) async fn unknown(
        self,
        ids: impl IntoIterator<Item = OwnedEventId>,
    ) -> Result<Vec<OwnedEventId>, FetchError> {
        let ids: HashSet<_> = ids.into_iter().collect();
        let read = self.shared.engine().read(move |reader| {
            let mut unknown = Vec::new();
            for id in ids {
                if !reader.is_event_checked(id.as_str())? {
                    unknown.push(id);
                }
            }
            Ok(unknown)
        });
        Ok(read.await?)
    }

    /// Returns the unknown auth events of `events`, recursively. Those in `events` are not fetched again.
    async fn fetch_auth_events(self, events: &[VerifiedEvent]) -> Result<Vec<VerifiedEvent>, FetchError> {
        let rules = &self.room.rules;
        let mut have: HashSet<_> = events.iter().map(|event| event.pdu.event_id.clone()).collect();
        let mut wanted: Vec<_> = events.iter().flat_map(|event| auth_event_ids(rules, &event.pdu)).collect();
        let (mut fetched, mut requests) = (Vec::new(), 0);
        while !wanted.is_empty() {
            wanted.retain(|id| !have.contains(id));
            for id in self.unknown(std::mem::take(&mut wanted)).await? {
                if have.contains(&id) {
                    continue;
                }
                requests += 1;
                if requests > AUTH_REQUESTS_MAX {
                    return Err(FetchError::Incomplete("too many auth events are missing"));
                }
                let mut new = vec![self.event(&id).await?];
                if requests > SINGLE_EVENTS_MAX {
                    new.extend(self.auth_chain(&id).await?);
                }
                for event in new.into_iter().filter(|event| have.insert(event.pdu.event_id.clone())) {
                    wanted.extend(auth_event_ids(rules, &event.pdu));
                    fetched.push(event);
                }
            }
        }
        Ok(fetched)
    }

    /// Stores events as outliers, with all their auth events.
    pub(crate) async fn store_outliers(self, mut events: Vec<VerifiedEvent>) -> Result<(), FetchError> {
        events.extend(self.fetch_auth_events(&events).await?);
        let verdicts =
            self.shared.engine().graph(&self.room.id).add_outliers(sort_topologically(events)).await?;
        match verdicts.iter().all(Verdict::is_final) {
            true => Ok(()),
            false => Err(FetchError::Incomplete("auth events depend on each other")),
        }
    }

    /// Stores the auth events of `events` as outliers.
    pub(crate) async fn store_auth_events(self, events: &[VerifiedEvent]) -> Result<(), FetchError> {
        let needed: HashSet<_> =
            events.iter().flat_map(|event| auth_event_ids(&self.room.rules, &event.pdu)).collect();
        let mut auth = self.fetch_auth_events(events).await?;
        auth.extend(events.iter().filter(|event| needed.contains(&event.pdu.event_id)).cloned());
        self.store_outliers(auth).await
    }

    /// Asks for the state before an event, and stores that event and all of the state. A state with a missing event is
    /// not used, because other servers would resolve it differently.
    pub(crate) async fn reported_state(self, id: &EventId) -> Result<ReportedState, FetchError> {
        let ids = self.state_ids(id).await?;
        let required = || ids.pdu_ids.iter().cloned().chain([id.to_owned()]);
        let mut events = Vec::new();
        let mut unknown = self.unknown(required().chain(ids.auth_chain_ids.clone())).await?;
        if unknown.len() > SINGLE_EVENTS_MAX {
            let response = self.state(id).await?;
            let all = response.auth_chain.into_iter().chain(response.pdus).collect();
            events = self.shared.keep_valid(self.room, self.server, all).await?;
        }
        let have: HashSet<_> = events.iter().map(|event| event.pdu.event_id.clone()).collect();
        let required: HashSet<_> = required().collect();
        unknown.retain(|id| required.contains(id) && !have.contains(id));
        if unknown.len() > SINGLE_EVENTS_MAX {
            return Err(FetchError::Incomplete("the other server does not provide all events of a state"));
        }
        for id in unknown {
            events.push(self.event(&id).await?);
        }
        self.store_outliers(events).await?;
        Ok(ReportedState { event_id: id.to_owned(), state: ids.pdu_ids.into() })
    }
}
