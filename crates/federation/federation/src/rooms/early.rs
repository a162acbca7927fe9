//! Shows held messages after a few seconds, while their past is still being fetched.

use std::time::Duration;

use alphorn_model::{OwnedServerName, Refusal, ServerName};
use futures_util::{StreamExt as _, stream};
use tokio::{
    sync::{Mutex, mpsc},
    time::{Instant, sleep_until, timeout},
};

use crate::rooms::{Shared, fetch::Peer};

/// How long a message waits for its past.
pub(crate) const SHOW_AFTER: Duration = Duration::from_secs(5);

/// How long the origin may take to provide the auth events.
const AUTH_TIMEOUT: Duration = Duration::from_secs(10);

/// Most transactions that wait in the queue, and that are processed at once. Others are found when their events are
/// tried again.
const QUEUED_MAX: usize = 1_024;
const CONCURRENT_MAX: usize = 64;

/// The held events of one room in a transaction.
struct Batch {
    show_at: Instant,
    nid: i64,
    origin: OwnedServerName,
    events: Vec<String>,
}

/// The events that this node has just held.
pub(crate) struct WaitingMessages {
    sender: mpsc::Sender<Batch>,
    receiver: Mutex<mpsc::Receiver<Batch>>,
}

impl Default for WaitingMessages {
    fn default() -> Self {
        let (sender, receiver) = mpsc::channel(QUEUED_MAX);
        Self { sender, receiver: Mutex::new(receiver) }
    }
}

impl WaitingMessages {
    pub(crate) fn add(&self, show_at: Instant, nid: i64, origin: &ServerName, events: Vec<String>) {
        if !events.is_empty() {
            let _is_full = self.sender.try_send(Batch { show_at, nid, origin: origin.to_owned(), events });
        }
    }
}

impl Shared {
    pub(crate) async fn show_waiting_messages(&self) {
        let mut receiver = self.waiting.receiver.lock().await;
        let batches = stream::poll_fn(|context| receiver.poll_recv(context));
        let show = |batch: Batch| async move {
            sleep_until(batch.show_at).await;
            if let Err(error) = self.show_early(batch.nid, &batch.origin, batch.events).await {
                tracing::debug!(%error, "could not show held messages");
            }
        };
        batches.for_each_concurrent(CONCURRENT_MAX, show).await;
    }

    /// Shows those of some events that are still held, and are allowed as far as that can be checked.
    pub(crate) async fn show_early(
        &self,
        nid: i64,
        origin: &ServerName,
        ids: Vec<String>,
    ) -> Result<(), Refusal> {
        let Some((room, mut events)) = self.read_held(nid, ids).await? else { return Ok(()) };
        events.retain(|event| event.pdu.state_key.is_none());
        let peer = Peer { shared: self, room: &room, server: origin };
        let hidden =
            peer.unknown(events.iter().map(|event| event.pdu.event_id.clone()).collect::<Vec<_>>()).await?;
        events.retain(|event| hidden.contains(&event.pdu.event_id));
        let _failure = timeout(AUTH_TIMEOUT, peer.store_auth_events(&events)).await;
        self.engine().graph(&room.id).show_early(events).await
    }
}
