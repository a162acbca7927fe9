//! What workers need of the engine, and its own workers: typing and presence timeouts, account follow-ups, device lists, closed rooms.

use std::time::Duration;

use alphorn_model::Fact;
use alphorn_store::Membership;
use alphorn_worker::{
    Backoff, NextRound, Worker,
    clock::{self, Instant},
    supervise,
};
use futures_util::FutureExt as _;
use tokio::sync::watch;

use crate::{Engine, Topic};

/// How often typing notifications are checked for expiry.
const TYPING_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// How often presence is checked for expiry.
const PRESENCE_CHECK_INTERVAL: Duration = Duration::from_secs(10);

/// The pause before a node tries again to catch up.
const CATCH_UP_PAUSE: Duration = Duration::from_secs(1);

/// The number of users whose rooms are read at once.
const USERS_PER_READ: usize = 16;

impl Engine {
    /// A trigger of workers: returns a channel that changes with each fact of a kind, for as long as the engine runs.
    #[must_use]
    pub fn changes(&self, is_trigger: fn(&Fact) -> bool) -> watch::Receiver<()> {
        let (sender, receiver) = watch::channel(());
        self.notifier().add_record_hook(move |record| {
            if record.facts.iter().any(is_trigger) {
                sender.send_replace(());
            }
        });
        receiver
    }

    /// A trigger of workers: returns a future that resolves when a record is applied after this call.
    pub fn next_record(&self) -> impl Future<Output = ()> + Send + use<'_> {
        self.notifier().wait_applied_after(self.notifier().applied())
    }

    /// The same after a delay, for workers that are in no hurry.
    pub fn after_next_record(&self, delay: Duration) -> impl Future<Output = ()> + Send + use<'_> {
        self.next_record().then(move |()| clock::sleep(delay))
    }

    /// A trigger of workers: returns a future that resolves when typing or presence changes after this call.
    pub fn next_ephemeral_change(&self) -> impl Future<Output = ()> + Send + use<'_> {
        self.ephemeral().wait_changed_after(self.ephemeral().position())
    }

    /// Waits until a node that takes over the lease of a worker knows everything that the previous one did.
    pub async fn catch_up(&self, worker: &'static str) {
        let worker = Worker::new(worker).error_backoff(Backoff::constant(CATCH_UP_PAUSE));
        worker.until_ok(|| async { Ok(self.read_barrier().await?) }).await;
    }

    /// Runs all background tasks until the future is dropped. The program calls this once.
    pub async fn run_background_tasks(self) {
        tokio::join!(
            self.expire_ephemeral_state(),
            self.propagate_account_changes(),
            supervise("device lists", || self.notify_of_device_list_changes()),
            self.empty_closed_rooms(),
        );
    }

    async fn expire_ephemeral_state(&self) {
        let worker =
            Worker::new("presence").on(|| self.next_ephemeral_change()).gather(TYPING_CHECK_INTERVAL);
        worker
            .run_with((self, Instant::now(), 0), |(engine, presence_at, position)| {
                Box::pin(async move {
                    engine.ephemeral().expire_typing(engine.now_ms());
                    if Instant::now() >= *presence_at {
                        *presence_at = Instant::now() + PRESENCE_CHECK_INTERVAL;
                        for users in
                            engine.ephemeral().update_presence(engine.now_ms()).chunks(USERS_PER_READ)
                        {
                            engine.queue_presence(users.to_vec()).await;
                        }
                    }
                    engine.0.presence_queue.flush(engine.notifier(), engine.now_ms());

                    // The topics of a change are queued shortly after it.
                    let has_changed = std::mem::replace(position, engine.ephemeral().position()) != *position;
                    let is_busy = has_changed
                        || engine.ephemeral().is_anybody_typing()
                        || !engine.0.presence_queue.is_empty();
                    Ok(NextRound::Within(if is_busy {
                        TYPING_CHECK_INTERVAL
                    } else {
                        *presence_at - Instant::now()
                    }))
                })
            })
            .await;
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
