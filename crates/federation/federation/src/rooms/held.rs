//! Tries again to place events whose past could not be fetched when they arrived.

use std::{collections::HashMap, time::Duration};

use alphorn_domain::graph::{VerifiedEvent, sort_topologically};
use alphorn_model::{OwnedServerName, Refusal, RoomId, ServerName};
use tokio::{sync::watch, time::Instant};

use crate::rooms::{
    Shared,
    early::SHOW_AFTER,
    fetch::Peer,
    room::{Room, StoredRoom},
};

/// The first pause between the attempts for a room and origin. It doubles while they fail.
const PAUSE_MIN: Duration = Duration::from_secs(5);

/// The number of servers that one attempt asks.
const SERVERS_PER_ATTEMPT: usize = 3;

/// The limits for one kind of origin. Each kind has its own loop, so that strangers cannot delay sites.
struct Limits {
    is_for_sites: bool,
    pause_max: Duration,
    /// How long one server may take for one attempt.
    timeout: Duration,
}

const SITES: Limits =
    Limits { is_for_sites: true, pause_max: Duration::from_secs(60), timeout: Duration::from_secs(1_800) };
const STRANGERS: Limits =
    Limits { is_for_sites: false, pause_max: Duration::from_secs(3_600), timeout: Duration::from_secs(60) };

impl Shared {
    pub(crate) async fn place_held_events(&self) {
        tokio::join!(
            self.retry(&SITES, self.joined.subscribe()),
            self.retry(&STRANGERS, self.joined.subscribe())
        );
    }

    async fn retry(&self, limits: &Limits, mut joined: watch::Receiver<()>) {
        // When each room and origin is due, and its last pause.
        let mut schedule: HashMap<(i64, String), (Instant, Duration)> = HashMap::new();
        let mut is_first_round = true;
        loop {
            let has_joined = tokio::time::timeout(PAUSE_MIN, joined.changed()).await.is_ok();
            // The transaction that brought new events has only just asked for their past, unless a join was in progress.
            let first_due =
                Instant::now() + if has_joined || is_first_round { Duration::ZERO } else { PAUSE_MIN };
            is_first_round = false;
            let (mut key, mut earlier) = ((-1, String::new()), std::mem::take(&mut schedule));
            while let Ok(Some(next)) =
                self.engine().read(move |reader| Ok(reader.next_held((key.0, &key.1))?)).await
            {
                key = next.clone();
                let origin = ServerName::parse(&next.1).ok();
                let Some(origin) = origin.filter(|origin| self.is_site(origin) == limits.is_for_sites) else {
                    continue;
                };
                let (mut due, mut pause) = earlier.remove(&next).unwrap_or((first_due, PAUSE_MIN));
                if due <= Instant::now() {
                    if let Err(error) = self.attempt(next.0, origin, limits.timeout).await {
                        tracing::debug!(%error, "could not place held events");
                    }
                    (due, pause) = (Instant::now() + pause, (pause * 2).min(limits.pause_max));
                }
                schedule.insert(next, (due, pause));
            }
        }
    }

    /// Places the events that an origin has sent in a room, as far as possible.
    async fn attempt(&self, nid: i64, origin: OwnedServerName, timeout: Duration) -> Result<(), Refusal> {
        let name = origin.to_string();
        let since = self.engine().now_ms().saturating_sub(SHOW_AFTER.as_secs() * 1_000);
        let read = self.engine().read(move |reader| {
            Ok((reader.held_events(nid, &name)?, reader.hidden_held_events(nid, &name, since)?))
        });
        let (ids, overdue) = read.await?;
        // After a restart, or if the state has changed, they were not shown in time.
        self.waiting.add(Instant::now(), nid, &origin, overdue);
        let Some((room, mut events)) = self.read_held(nid, ids).await? else { return Ok(()) };
        for server in self.servers_to_ask(&room.id, vec![origin]).await?.iter().take(SERVERS_PER_ATTEMPT) {
            let placing = Peer { shared: self, room: &room, server }.place_with_gaps(events.clone());
            if let Ok(unplaced) = tokio::time::timeout(timeout, placing).await {
                events = unplaced?;
            }
            if events.is_empty() {
                break;
            }
        }
        Ok(())
    }

    /// Returns events of a room that this server is in.
    pub(crate) async fn read_held(
        &self,
        nid: i64,
        ids: Vec<String>,
    ) -> Result<Option<(Room, Vec<VerifiedEvent>)>, Refusal> {
        let own = self.engine().server_name().clone();
        let read = self.engine().read(move |reader| {
            let id = reader.room_by_nid(nid)?.and_then(|row| RoomId::parse(row.room_id).ok());
            let stored = id.map(|id| StoredRoom::read(reader, &own, &id)).transpose()?.flatten();
            let Some(StoredRoom { room, is_resident: true, .. }) = stored else { return Ok(None) };
            let mut events = Vec::new();
            for event_id in ids {
                let found = reader.graph_event(&event_id)?.map(|found| found.event);
                events.extend(
                    found.and_then(|event| VerifiedEvent::trusted(event.event_id, &room.id, event.pdu).ok()),
                );
            }
            Ok(Some((room, sort_topologically(events))))
        });
        read.await
    }
}
