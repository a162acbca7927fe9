//! Delays a user's syncs until the responses to their joins are sent. When a join returns, clients prepare for the
//! room; SyTest and bots rely on receiving the response before a sync that contains the room, as with Synapse. In a
//! cluster this holds for requests to the same node.

use std::{collections::HashMap, sync::Arc, time::Duration};

use alphorn_model::{OwnedUserId, UserId};
use axum::Extension;
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::response::JsonResponse;

/// The longest time that a sync waits for the response to a join.
const JOIN_WAIT_MAX: Duration = Duration::from_secs(1);

/// The time between writing the response into the connection's buffer and answering a sync that waited for it.
const RESPONSE_HEAD_START: Duration = Duration::from_millis(2);

/// The number of joins in progress, by user.
#[derive(Debug, Clone, Default)]
pub struct PendingJoins(Arc<Mutex<HashMap<OwnedUserId, watch::Sender<usize>>>>);

/// A join whose response has not been sent yet. It is stored in the response's extensions and dropped when the response
/// is written.
#[derive(Clone)]
pub struct PendingJoin {
    _guard: Arc<JoinGuard>,
}

/// The response to a request by which a user joins a room.
pub type JoinResponse = (Extension<PendingJoin>, JsonResponse);

struct JoinGuard {
    joins: PendingJoins,
    user: OwnedUserId,
}

impl Drop for JoinGuard {
    fn drop(&mut self) {
        let mut joins = self.joins.0.lock();
        let Some(count) = joins.get(&self.user) else { return };
        count.send_modify(|count| *count = count.saturating_sub(1));
        if *count.borrow() == 0 {
            joins.remove(&self.user);
        }
    }
}

impl PendingJoins {
    /// Starts a join. Until the returned value is dropped, the user's syncs do not return.
    #[must_use]
    pub fn start(&self, user: &UserId) -> PendingJoin {
        self.0.lock().entry(user.to_owned()).or_default().send_modify(|count| *count += 1);
        PendingJoin { _guard: Arc::new(JoinGuard { joins: self.clone(), user: user.to_owned() }) }
    }

    /// Waits until the responses to the user's joins are sent, if any are in progress.
    pub async fn wait_until_sent(&self, user: &UserId) {
        let Some(mut count) = self.0.lock().get(user).map(watch::Sender::subscribe) else {
            return;
        };
        // If the sender was dropped, all joins are finished.
        drop(tokio::time::timeout(JOIN_WAIT_MAX, count.wait_for(|count| *count == 0)).await);
        tokio::time::sleep(RESPONSE_HEAD_START).await;
    }
}
