//! A server passes on a message without its content if it has never had that, or if it thinks that the receiver must not
//! read it. Synapse does so with messages from before its own join. A stored event is never replaced, so other servers are
//! asked first.

use std::{
    collections::{BTreeMap, HashSet},
    sync::Arc,
};

use alphorn_domain::graph::{VerifiedEvent, can_redact};
use alphorn_http::federation::FederationError;
use alphorn_model::{OwnedEventId, OwnedServerName, Refusal};

use crate::rooms::{
    fetch::{FetchError, Peer},
    gaps::SITE_WAIT_MS,
};

/// Most other servers that are asked, and most requests to each.
const SERVERS_MAX: usize = 4;
const REQUESTS_MAX: usize = 50;

/// Most messages that are fetched one by one, and most that a request for history names.
const SINGLE_EVENTS_MAX: usize = 5;
const NAMED_EVENTS_MAX: usize = 20;

/// The messages that lack their content, each with its index and its sender's server.
type Lacking = BTreeMap<OwnedEventId, (usize, OwnedServerName)>;

impl Peer<'_> {
    /// Replaces the messages that arrived without content by their originals. Fails if one of them must wait for the site
    /// of its sender.
    pub(crate) async fn with_contents(
        self,
        mut events: Vec<VerifiedEvent>,
    ) -> Result<Vec<VerifiedEvent>, FetchError> {
        let mut lacking = self.lacking_content(&events).await?;
        if lacking.is_empty() {
            return Ok(events);
        }
        let senders: HashSet<_> = lacking.values().map(|(_, server)| server.clone()).collect();
        let servers = self.shared.servers_to_ask(&self.room.id, senders.iter().cloned().collect()).await?;
        let mut awaited = Vec::new();
        let is_reachable =
            |server: &OwnedServerName| self.shared.federation.unreachable_since(server).is_none();
        let others: Vec<_> =
            servers.into_iter().filter(|server| server != self.server && is_reachable(server)).collect();
        for server in others.into_iter().take(SERVERS_MAX) {
            let peer = Peer { server: &server, ..self };
            match peer.fetch_contents(&mut lacking, &mut events).await {
                Err(error @ FetchError::Local(_)) => return Err(error),
                Err(FetchError::Remote(FederationError::Refused { status: 403, .. }))
                    if peer.may_lack_our_join().await? =>
                {
                    awaited.push(server);
                }
                _ => {}
            }
        }
        for (_, server) in lacking.values() {
            self.is_worth_asking(server)?;
            if awaited.contains(server) {
                return Err(FetchError::Incomplete(
                    "a site that has the contents does not know of the join yet",
                ));
            }
        }
        Ok(events)
    }

    /// Finds the empty messages that the other server only passes on, and that no known event redacts.
    async fn lacking_content(self, events: &[VerifiedEvent]) -> Result<Lacking, Refusal> {
        let mut candidates = Lacking::new();
        for (index, event) in events.iter().enumerate() {
            let (pdu, server) = (&event.pdu, event.pdu.sender.server_name());
            let is_message = pdu.state_key.is_none() && pdu.type_str() != "m.room.redaction";
            if event.is_pruned && is_message && server != self.server {
                candidates.insert(pdu.event_id.clone(), (index, server.to_owned()));
            }
        }
        if candidates.is_empty() {
            return Ok(candidates);
        }
        let redactions = events.iter().filter(|event| event.pdu.type_str() == "m.room.redaction");
        let redactions: Vec<_> = redactions.map(|event| Arc::clone(&event.pdu)).collect();
        let room = self.room.clone();
        let read = self.shared.read_room(&self.room.id, move |reader, _, stored| {
            let (nid, mut lacking) = (stored.map_or(-1, |stored| stored.nid), Lacking::new());
            let mut rights = Vec::new();
            for kind in ["m.room.create", "m.room.power_levels"] {
                let found = reader.state_event(nid, kind, "")?;
                let found =
                    found.and_then(|found| VerifiedEvent::trusted(found.event_id, &room.id, found.pdu).ok());
                rights.extend(found.map(|found| found.pdu));
            }
            for redaction in &redactions {
                if let Some(target) = &redaction.redacts
                    && candidates.get(target).is_some_and(|(_, server)| {
                        server == redaction.sender.server_name()
                            || can_redact(&room.rules, redaction, &rights)
                    })
                {
                    candidates.remove(target);
                }
            }
            for (id, entry) in candidates {
                if !reader.has_pending_redaction(nid, id.as_str(), entry.1.as_str())?
                    && reader.redaction_of(id.as_str())?.is_none()
                {
                    lacking.insert(id, entry);
                }
            }
            Ok(lacking)
        });
        read.await
    }

    /// Takes the originals that the other server has. If it withholds one of its own, nobody else is asked for that.
    async fn fetch_contents(
        self,
        lacking: &mut Lacking,
        events: &mut [VerifiedEvent],
    ) -> Result<(), FetchError> {
        let mut wanted: Vec<_> = lacking.keys().cloned().collect();
        for _ in 0..REQUESTS_MAX {
            let count = wanted.len();
            let copies = match wanted.last() {
                None => break,
                Some(id) if count <= SINGLE_EVENTS_MAX => match self.event(id).await {
                    Err(FetchError::Remote(FederationError::Refused { status: 404, .. })) => Vec::new(),
                    copy => vec![copy?],
                },
                Some(_) => {
                    self.backfill(wanted.get(count.saturating_sub(NAMED_EVENTS_MAX)..).unwrap_or_default())
                        .await?
                }
            };
            for copy in copies {
                let id = copy.pdu.event_id.clone();
                wanted.retain(|other| *other != id);
                if (!copy.is_pruned || copy.pdu.sender.server_name() == self.server)
                    && let Some(event) = lacking.remove(&id).and_then(|(index, _)| events.get_mut(index))
                {
                    *event = copy;
                }
            }
            if wanted.len() == count {
                wanted.truncate(count.saturating_sub(if count <= SINGLE_EVENTS_MAX {
                    1
                } else {
                    NAMED_EVENTS_MAX
                }));
            }
        }
        Ok(())
    }

    /// Returns true if the other server is a site in the room, and this server has only just joined.
    async fn may_lack_our_join(self) -> Result<bool, Refusal> {
        let (server, now) = (self.server.to_owned(), self.shared.engine().now_ms());
        let read = self.shared.read_room(&self.room.id, move |reader, federation, stored| {
            let Some(stored) = stored.filter(|_| federation.site(&server).is_some()) else {
                return Ok(false);
            };
            let is_new =
                reader.room_by_nid(stored.nid)?.is_some_and(|row| row.created_at + SITE_WAIT_MS > now);
            Ok(is_new && reader.is_server_in_room(stored.nid, server.as_str())?)
        });
        read.await
    }
}
