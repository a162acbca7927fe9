//! Fetches the history from before this server joined a room, when a client scrolls there. Specification: Server-Server
//! API, "Backfilling and retrieving missing events".

use std::time::Duration;

use alphorn_domain::graph::{VerifiedEvent, sort_topologically};
use alphorn_engine::{graph::Backfill, view::EventHead};
use alphorn_http::federation::FederationError;
use alphorn_model::{OwnedEventId, OwnedRoomId, OwnedServerName, Position, Refusal};

use crate::rooms::{
    Shared,
    fetch::{FetchError, Peer},
    room::Room,
};

/// How long a client waits. The backfill continues afterwards.
pub(crate) const CLIENT_TIMEOUT: Duration = Duration::from_secs(15);

/// The size after which a backfill takes no further events.
const BACKFILL_BYTES_MAX: usize = 1 << 20;

/// Most events before the known history that are remembered.
pub(crate) const MISSING_MAX: usize = 50;

/// A time after all events: the largest integer of canonical JSON.
const LATEST: u64 = (1 << 53) - 1;

pub(crate) const SETTING: &str = "m.room.history_visibility";

/// Returns the events of a response that are wanted or precede wanted ones, newest first, and the events before those.
pub(crate) fn select_history(
    response: Vec<VerifiedEvent>,
    wanted: &[OwnedEventId],
) -> (Vec<VerifiedEvent>, Vec<OwnedEventId>) {
    let (mut selected, mut size_bytes, mut wanted) = (Vec::new(), 0, wanted.to_vec());
    for event in sort_topologically(response).into_iter().rev() {
        if size_bytes < BACKFILL_BYTES_MAX && wanted.contains(&event.pdu.event_id) {
            wanted.retain(|id| *id != event.pdu.event_id && !event.pdu.prev_events.contains(id));
            wanted.extend(event.pdu.prev_events.iter().cloned());
            size_bytes += event.json.get().len();
            selected.push(event);
        }
    }
    (selected, wanted.split_off(wanted.len().saturating_sub(MISSING_MAX)))
}

/// Where the known history of a room ends.
struct HistoryEnd {
    room: Room,
    missing: Vec<OwnedEventId>,
    /// The oldest known visibility setting, if there is one.
    setting: Option<VerifiedEvent>,
    /// The first event of the timeline.
    oldest: Option<VerifiedEvent>,
}

impl Shared {
    /// Returns true if the history has grown.
    pub(crate) async fn backfill_for_client(&self, id: OwnedRoomId) -> bool {
        let backfill = self.detached(|rooms| async move { rooms.backfill_room(&id).await });
        tokio::time::timeout(CLIENT_TIMEOUT, backfill).await.map_or(true, |result| result.unwrap_or(false))
    }

    /// Returns true if the history has grown or is complete. Another request can have completed it since the caller looked.
    pub(crate) async fn backfill_room(&self, id: &OwnedRoomId) -> Result<bool, Refusal> {
        let Some(before) = self.history_end(id).await? else {
            return self
                .read_room(id, |_, _, stored| Ok(stored.is_some_and(|stored| stored.is_resident)))
                .await;
        };
        let _turn = self.backfills.lock(id.as_str()).await;
        if self.history_end(id).await?.is_none_or(|end| end.missing != before.missing) {
            return Ok(true);
        }
        let (servers, mut is_lost) = (self.servers_to_ask(id, Vec::new()).await?, true);
        for server in &servers {
            let peer = Peer { shared: self, room: &before.room, server };
            match peer.extend_history(&before, None).await {
                Ok(true) => return Ok(true),
                Ok(false) => {}
                Err(error) => {
                    tracing::info!(room = %id, %server, ?error, "could not backfill");
                    // The events may still come from a site that is cut off, or that does not know of the join yet.
                    let is_absent = matches!(
                        error,
                        FetchError::Remote(FederationError::Refused { status: 400 | 404, .. })
                    );
                    is_lost &= is_absent || matches!(peer.is_worth_asking(server), Ok(false));
                }
            }
        }
        let is_reachable = |server: &OwnedServerName| self.federation.unreachable_since(server).is_none();
        for server in &servers {
            if is_lost && is_reachable(server) {
                match (Peer { shared: self, room: &before.room, server }).step_over(&before).await {
                    Ok(true) => return Ok(true),
                    Ok(false) => {}
                    Err(error) => {
                        tracing::info!(room = %id, %server, ?error, "could not find earlier history");
                    }
                }
            }
        }
        Ok(false)
    }

    async fn history_end(&self, id: &OwnedRoomId) -> Result<Option<HistoryEnd>, Refusal> {
        let read = self.read_room(id, |reader, _, stored| {
            let Some(stored) = stored.filter(|stored| stored.is_resident) else { return Ok(None) };
            let Some(entered) =
                reader.entered_room(stored.nid)?.filter(|entered| !entered.missing.is_empty())
            else {
                return Ok(None);
            };
            let oldest = reader.state_entry_history(stored.nid, SETTING, "")?.into_iter().next();
            let oldest = oldest
                .filter(|(from, _)| *from <= entered.position)
                .map_or(Position::START, |(_, event)| event);
            let first = reader.timeline_forwards(stored.nid, Position::EARLIEST, Position::END, 1)?.next();
            let [setting, oldest] = [reader.event_at(oldest)?, first.transpose()?].map(|event| {
                event
                    .and_then(|event| VerifiedEvent::trusted(event.event_id, &stored.room.id, event.pdu).ok())
            });
            Ok(Some(HistoryEnd { room: stored.room, missing: entered.missing, setting, oldest }))
        });
        read.await
    }
}

impl Peer<'_> {
    /// Continues the history before events that nobody provides, for example because the only server that had them went
    /// back to a backup. They stay missing, so that servers are asked for them again.
    async fn step_over(self, end: &HistoryEnd) -> Result<bool, FetchError> {
        let Some(oldest) = end.oldest.as_ref().filter(|oldest| !oldest.pdu.prev_events.is_empty()) else {
            return Ok(false);
        };
        // The clocks of the servers can be wrong.
        for time in [oldest.pdu.origin_server_ts.min(LATEST), LATEST] {
            let near = match self.event_at_time(time).await {
                Err(error) if error.is_response() => continue,
                near => near?,
            };
            let mut events = self.backfill(&[near]).await?;
            events.retain(|event| event.pdu.depth < oldest.pdu.depth);
            self.retain_unlisted(&mut events).await?;
            if let Some(start) = events.into_iter().max_by_key(|event| event.pdu.depth) {
                return self.extend_history(end, Some(start.pdu.event_id.clone())).await;
            }
        }
        Ok(false)
    }

    /// Backfills from the missing events, and from `start`. Returns false if the other server has none of them.
    async fn extend_history(self, end: &HistoryEnd, start: Option<OwnedEventId>) -> Result<bool, FetchError> {
        let wanted: Vec<_> = end.missing.iter().cloned().chain(start).collect();
        let (events, missing) = select_history(self.backfill(&wanted).await?, &wanted);
        let events = self.with_contents(events).await?;
        let Some(oldest) = events.last() else { return Ok(false) };
        let visibility = self.setting_before(oldest, &events, end).await?;
        self.store_auth_events(&events).await?;
        let backfill = Backfill { requested: end.missing.clone(), events, missing, visibility };
        self.shared.engine().graph(&self.room.id).backfill(backfill).await?;
        Ok(true)
    }

    /// Returns the visibility setting before the oldest of some events, and stores it.
    async fn setting_before(
        self,
        oldest: &VerifiedEvent,
        events: &[VerifiedEvent],
        end: &HistoryEnd,
    ) -> Result<Option<OwnedEventId>, FetchError> {
        let Some(known) = end.setting.as_ref().filter(|_| !oldest.pdu.prev_events.is_empty()) else {
            return Ok(None);
        };
        if events.iter().all(|event| !event.pdu.is_state(SETTING, "")) && known.pdu.depth < oldest.pdu.depth {
            return Ok(Some(known.pdu.event_id.clone()));
        }
        let mut state = self.state(&oldest.pdu.event_id).await?.pdus;
        state.retain(|event| {
            serde_json::from_str::<EventHead<'_>>(event.get())
                .is_ok_and(|head| head.event_type == SETTING && head.state_key.as_deref() == Some(""))
        });
        if state.is_empty() {
            return Ok(None);
        }
        let setting = self.shared.keep_valid(self.room, self.server, state).await?.pop();
        let setting = setting.ok_or(FetchError::Incomplete("the visibility of the history is unknown"))?;
        self.store_outliers(vec![setting.clone()]).await?;
        Ok(Some(setting.pdu.event_id.clone()))
    }
}
