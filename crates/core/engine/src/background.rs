//! Periodic background work: typing and presence timeouts, account follow-ups, device lists, closed rooms.

use std::time::Duration;

use alphorn_store::Membership;

use crate::{Engine, Topic, supervise};

/// How often typing notifications are checked for expiry.
const TYPING_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Presence is checked at every tenth of these checks.
const TYPING_CHECKS_PER_PRESENCE_CHECK: u32 = 10;

/// The number of users whose rooms are read at once.
const USERS_PER_READ: usize = 16;

impl Engine {
    /// Runs all background tasks until the future is dropped. The program calls this once.
    pub async fn run_background_tasks(self) {
        tokio::join!(
            supervise("presence", || self.expire_ephemeral_state()),
            supervise("follow-ups", || self.propagate_account_changes()),
            supervise("device lists", || self.notify_of_device_list_changes()),
            supervise("closed rooms", || self.empty_closed_rooms()),
        );
    }

    async fn expire_ephemeral_state(&self) {
        let mut checks = 0_u32;
        let mut interval = tokio::time::interval(TYPING_CHECK_INTERVAL);
        interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            interval.tick().await;
            let now = self.now_ms();
            self.ephemeral().expire_typing(now);
            checks = checks.wrapping_add(1);
            if checks.is_multiple_of(TYPING_CHECKS_PER_PRESENCE_CHECK) {
                for users in self.ephemeral().update_presence(now).chunks(USERS_PER_READ) {
                    self.queue_presence(users.to_vec()).await;
                }
            }
            self.0.presence_queue.flush(self.notifier(), self.now_ms());
        }
    }

    /// Notifies everybody who shares a room with a user that the user's presence has changed. A busy node does so later.
    pub async fn notify_rooms_of(&self, user: String) {
        self.queue_presence(vec![user]).await;
        self.0.presence_queue.flush(self.notifier(), self.now_ms());
    }

    async fn queue_presence(&self, users: Vec<String>) {
        let topics = self.read_short(move |reader| {
            let mut topics = Vec::new();
            for user in &users {
                let rooms = reader.room_ids_with_membership(user, Membership::Join)?;
                topics.extend(rooms.iter().map(|room| Topic::room(room)));
                topics.extend(rooms.is_empty().then(|| Topic::user(user)));
            }
            Ok(topics)
        });
        match topics.await {
            Ok(topics) => self.0.presence_queue.add(topics),
            Err(error) => tracing::warn!(%error, "could not notify users who share a room"),
        }
    }
}
