//! Fetches messages again that a purge of history has removed, when a client pages there (`docs/decisions/0092`).

use alphorn_model::{OwnedEventId, OwnedRoomId, Refusal};

use crate::rooms::{
    Shared,
    backfill::CLIENT_TIMEOUT,
    fetch::{FetchError, Peer},
};

/// Most events that one request names.
const NAMED_EVENTS_MAX: usize = 20;

impl Shared {
    /// Returns when the messages are back, or nobody provides them in time. Clients then do not wait for the same
    /// messages for some minutes, nor for any in a room whose servers are too slow.
    pub(crate) async fn fetch_purged_for_client(&self, id: OwnedRoomId, messages: Vec<OwnedEventId>) {
        let Some(first) = messages.first() else { return };
        let (room_key, first_key) = (format!("{id} purged"), format!("{id} {first}"));
        let now = self.engine().now_ms();
        if [&room_key, &first_key].iter().any(|key| self.slow_holes.with(key, now, |()| ()).is_some()) {
            return;
        }
        let fetch = self.detached(|rooms| async move { rooms.restore_messages(&id, messages).await });
        let failed = match tokio::time::timeout(CLIENT_TIMEOUT, fetch).await {
            Ok(Ok(true)) => return,
            Ok(_) => first_key,
            Err(_) => room_key,
        };
        self.slow_holes.put(failed, (), self.engine().now_ms());
    }

    /// Asks the servers in turn. Returns true if all messages are back.
    async fn restore_messages(&self, id: &OwnedRoomId, messages: Vec<OwnedEventId>) -> Result<bool, Refusal> {
        let _turn = self.backfills.lock(&format!("{id} purged")).await;
        // Another request may have restored some in the meantime.
        let read = self.read_room(id, move |reader, _, stored| {
            let Some(stored) = stored.filter(|stored| stored.is_resident) else { return Ok(None) };
            let mut wanted = Vec::new();
            for message in messages {
                if reader.purged_message(stored.nid, message.as_str())?.is_some() {
                    wanted.push(message);
                }
            }
            Ok(Some((stored.room, wanted)))
        });
        let Some((room, mut wanted)) = read.await? else { return Ok(false) };
        for server in &self.servers_to_ask(id, Vec::new()).await? {
            if self.federation.unreachable_since(server).is_some() && self.is_site(server) {
                continue;
            }
            if let Err(error) = (Peer { shared: self, room: &room, server }).restore_purged(&mut wanted).await
            {
                tracing::info!(room = %id, %server, ?error, "could not fetch purged messages");
            }
        }
        Ok(wanted.is_empty())
    }
}

impl Peer<'_> {
    /// Restores the messages whose content the other server has, and removes them from `wanted`.
    async fn restore_purged(self, wanted: &mut Vec<OwnedEventId>) -> Result<(), FetchError> {
        let mut unasked = wanted.clone();
        while !unasked.is_empty() {
            let named: Vec<_> = unasked.drain(..unasked.len().min(NAMED_EVENTS_MAX)).collect();
            let mut copies = Vec::new();
            for copy in self.backfill(&named).await? {
                let id = copy.pdu.event_id.clone();
                unasked.retain(|other| *other != id);
                if !copy.is_pruned && wanted.contains(&id) {
                    wanted.retain(|other| *other != id);
                    copies.push(copy);
                }
            }
            self.shared.engine().graph(&self.room.id).restore_purged(copies).await?;
        }
        Ok(())
    }
}
