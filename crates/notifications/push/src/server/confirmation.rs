//! Notices when an app wakes up after a notification.

use std::time::Duration;

use alphorn_model::TimestampMs;
use alphorn_worker::clock;

use crate::server::{PushServer, peers::PeerMessage};

const RINGS_PER_MESSAGE_MAX: usize = 500;

/// A request of the device within this time after a notification confirms it.
const CONFIRMATION_MS_MAX: TimestampMs = 30_000;
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Confirms the notifications after which the app has woken up and sent a request. Runs until it is dropped.
pub(crate) async fn confirm_rings(server: &PushServer) {
    let statuses = &server.statuses;
    loop {
        statuses.rung.notified().await;
        clock::sleep(CHECK_INTERVAL).await;
        let (now, mut new) = (server.engine().now_ms(), Vec::new());
        let mut rings = std::mem::take(&mut *statuses.rings.lock());
        rings.retain(|channel, ring| {
            let seen =
                server.app.last_seen().get(&ring.user, &ring.device).filter(|seen| seen.at_ms >= ring.at_ms);
            if let Some(seen) = seen {
                statuses.change(channel, |status| status.confirmed_ms = Some(seen.at_ms));
                return false;
            }
            new.extend(std::mem::take(&mut ring.is_new).then(|| ring.clone()));
            now < ring.at_ms.saturating_add(CONFIRMATION_MS_MAX)
        });
        new.chunks(RINGS_PER_MESSAGE_MAX)
            .for_each(|chunk| server.peers.send(|| PeerMessage::Rung(chunk.to_vec())));
        if !rings.is_empty() {
            let mut current = statuses.rings.lock();
            rings.extend(current.drain());
            *current = rings;
            statuses.rung.notify_one();
        }
    }
}
