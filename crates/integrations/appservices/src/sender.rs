//! Sends transactions: one follower for each service, with one transaction at a time. The log is the queue, so a service
//! that is down needs no memory. Specification: Application Service API, "Pushing events".

use std::{
    sync::{Arc, atomic::Ordering::Relaxed},
    time::Duration,
};

use alphorn_engine::Engine;
use alphorn_http::Namespaces as _;
use alphorn_model::{Aggregate, Fact, Refusal, Seq, SyncToken, fact::KeysFact};
use alphorn_worker::{Backoff, CursorError, NextRound, Worker, clock::Instant};
use futures_util::future::join_all;
use tokio::task::{AbortHandle, JoinSet};

use crate::{
    cursor::{Mark, Progress},
    ephemeral,
    registry::Registry,
    service::{Failure, Service},
    transaction::{self, Transaction},
};

/// The wait after a failed transaction, which doubles with each failure.
const RETRY_MIN: Duration = Duration::from_millis(250);
const RETRY_MAX: Duration = Duration::from_secs(30);

/// The wait after the store or the cursor failed.
const RESTART_DELAY: Duration = Duration::from_secs(2);

/// When the cursor is saved after a confirmed transaction, and after records that do not concern the service.
const SAVE_CONFIRMED_DELAY: Duration = Duration::from_millis(250);
const SAVE_SKIPPED_DELAY: Duration = Duration::from_secs(30);

/// The shortest time between two transactions with typing and presence.
const EPHEMERAL_INTERVAL: Duration = Duration::from_millis(200);

/// A follower without a cursor does not go back further. The service has probably received older records.
const START_AGE_MS_MAX: u64 = 60 * 60_000;

/// Sends transactions to all services until it is dropped. In a cluster, one node at a time runs this.
pub async fn send_transactions(registry: Arc<Registry>) {
    let mut changes = registry.changes.clone();
    let (mut tasks, mut running) = (JoinSet::new(), Vec::<(Arc<Service>, AbortHandle)>::new());
    loop {
        changes.mark_unchanged();
        running
            .extract_if(.., |(service, _)| !registry.is_current(service))
            .for_each(|(_, task)| task.abort());
        while tasks.try_join_next().is_some() {}
        for service in registry.services() {
            let is_running = running.iter().any(|(known, _)| Arc::ptr_eq(known, &service));
            if service.registration.url().is_some() && !is_running {
                let (registry, followed) = (Arc::clone(&registry), Arc::clone(&service));
                let task = async move { follow(&registry, &followed).await };
                running.push((service, tasks.spawn(task)));
            }
        }
        if changes.changed().await.is_err() {
            return;
        }
    }
}

async fn follow(registry: &Registry, service: &Arc<Service>) {
    let engine = &registry.engine;
    let worker = Worker::new("application services")
        .on(|| engine.next_record())
        .error_backoff(Backoff::constant(RESTART_DELAY));
    let worker = if service.registration.receives_ephemeral() {
        worker.on(|| engine.next_ephemeral_change())
    } else {
        worker
    };
    // Bridges ping when they start.
    let worker = worker.backoff(Backoff::new(RETRY_MIN, RETRY_MAX)).retry_on(|| service.reached.notified());

    // After an error, the follower begins again at the saved cursor.
    worker
        .run_with((registry, service, None), |(registry, service, previous)| {
            Box::pin(async move {
                if !registry.is_current(service) {
                    return Ok(NextRound::Never);
                }
                let mut follower = match previous.take() {
                    Some(follower) => follower,
                    None => Follower::start(registry, service).await?,
                };
                let next = follower.round().await.map_err(|error| format!("{}: {error}", service.id()))?;
                *previous = Some(follower);
                Ok(next)
            })
        })
        .await;
}

/// Returns where a follower continues.
pub(crate) async fn resume(
    engine: &Engine,
    service: &Service,
    saved: Option<Progress>,
) -> Result<Progress, Refusal> {
    let (epoch, since) = (engine.epochs().current(), service.stored.since);
    let contact_ms = saved.as_ref().and_then(|saved| saved.contact_ms);
    let starting = |confirmed| Progress { epoch, since, confirmed, contact_ms, ..Progress::default() };
    match saved {
        Some(saved) if saved.epoch == epoch && saved.since == since => return Ok(saved),
        Some(saved) if saved.epoch == epoch => return Ok(starting(Mark::after(since))),
        Some(saved) if saved.since == since => {
            let token = SyncToken {
                epoch: saved.epoch,
                seq: Seq::MAX,
                node: 0,
                ephemeral: 0,
                inbox: None,
                sticky: None,
            };
            let last_common = engine.epochs().translate(token).seq;
            if (since..Seq::MAX).contains(&last_common) {
                return Ok(starting(saved.confirmed.min(Mark::after(last_common))));
            }
        }
        _ => {}
    }
    let oldest_ms = engine.now_ms().saturating_sub(START_AGE_MS_MAX);
    let start = engine.read(move |reader| {
        let start = reader.epochs()?.iter().map(|epoch| epoch.first).fold(since, Seq::max);
        let is_recent = reader.record(start)?.is_some_and(|record| record.time >= oldest_ms);
        Ok(if is_recent { start } else { reader.applied()? })
    });
    Ok(starting(Mark::after(start.await?)))
}

struct Follower<'a> {
    registry: &'a Registry,
    service: &'a Arc<Service>,
    progress: Progress,
    revision: u64,
    /// When `progress` must be saved, if it has changed.
    save_at: Option<Instant>,
    ephemeral_position: u64,
    next_ephemeral: Instant,
}

impl<'a> Follower<'a> {
    async fn start(registry: &'a Registry, service: &'a Arc<Service>) -> Result<Self, CursorError> {
        let (saved, revision) = Progress::load(&*registry.cursors, service.id()).await?;
        // The previous follower may have known a later registration or epoch.
        registry.engine.read_barrier().await?;
        let mut follower = Self {
            registry,
            service,
            progress: resume(&registry.engine, service, saved).await?,
            revision,
            save_at: None,
            ephemeral_position: registry.engine.ephemeral().position(),
            next_ephemeral: Instant::now(),
        };
        follower.save().await?;
        Ok(follower)
    }

    async fn round(&mut self) -> Result<NextRound, CursorError> {
        if self.save_at.is_some_and(|at| at <= Instant::now()) {
            self.save().await?;
        }
        if self.ephemeral_due_at().is_some_and(|at| at <= Instant::now()) {
            self.send_ephemeral().await?;
        }

        let needed = self.progress.pending.map_or(self.progress.confirmed.seq, Mark::last_seq);
        if self.registry.engine.notifier().applied() >= needed.max(1) {
            return self.send_next().await;
        }

        let due_at = self.save_at.into_iter().chain(self.ephemeral_due_at()).min();
        Ok(due_at.map_or(NextRound::OnTrigger, |at| NextRound::Within(at - Instant::now())))
    }

    /// When typing and presence are sent next, if they have changed.
    fn ephemeral_due_at(&self) -> Option<Instant> {
        let is_wanted = self.service.registration.receives_ephemeral() && self.service.is_listening();
        let has_changed = self.registry.engine.ephemeral().position() > self.ephemeral_position;
        (is_wanted && has_changed && self.progress.failure.is_none()).then_some(self.next_ephemeral)
    }

    fn check_current(&self) -> Result<(), CursorError> {
        if self.registry.is_current(self.service) {
            Ok(())
        } else {
            Err("the registration has changed".into())
        }
    }

    async fn save(&mut self) -> Result<(), CursorError> {
        self.check_current()?;
        let (key, value) = (Progress::key(self.service.id()), serde_json::to_string(&self.progress)?);
        self.revision = self.registry.cursors.save(&key, value, self.revision).await?;
        self.save_at = None;
        Ok(())
    }

    /// Moves the cursor, and saves it within `delay`.
    fn advance(&mut self, end: Mark, delay: Duration) {
        (self.progress.confirmed, self.progress.pending, self.progress.failure) = (end, None, None);
        let deadline = Instant::now() + delay;
        self.save_at = Some(self.save_at.map_or(deadline, |earlier| earlier.min(deadline)));
    }

    /// Makes one attempt. Each builds the transaction again, so that it lacks what was deleted in the meantime.
    async fn send_next(&mut self) -> Result<NextRound, CursorError> {
        let (engine, service) = (&self.registry.engine, Arc::clone(self.service));
        let (start, pending, now_ms) = (self.progress.confirmed, self.progress.pending, engine.now_ms());
        let build =
            engine.read_short(move |reader| transaction::build(reader, &service, start, pending, now_ms));
        let (transaction, end) = build.await?;
        if transaction.is_empty() {
            self.advance(end, SAVE_SKIPPED_DELAY);
            return Ok(NextRound::Now);
        }
        if self.service.stored.paused {
            self.save().await?;
            // Resuming the service starts another follower.
            return Ok(NextRound::Never);
        }
        if pending.is_none() {
            self.progress.pending = Some(end);
            self.save().await?;
            join_all(transaction.unknown_users.iter().map(|user| self.service.provision(user))).await;
        }
        // Some services accept only digits.
        let id = format!("{}{:012}{:06}", self.progress.epoch, end.seq, end.item);
        match self.send(&id, &transaction).await? {
            Ok(()) => {
                if self.progress.failure.is_some() {
                    tracing::info!(
                        service = self.service.id(),
                        "application service accepts transactions again"
                    );
                }
                self.progress.contact_ms = Some(engine.now_ms());
                self.advance(end, SAVE_CONFIRMED_DELAY);
                self.empty_inboxes(transaction).await;
                Ok(NextRound::Now)
            }
            Err(failure) => self.back_off(failure).await,
        }
    }

    async fn send(&self, id: &str, transaction: &Transaction) -> Result<Result<(), Failure>, CursorError> {
        self.check_current()?;
        let sent = self.service.send(id, serde_json::to_vec(transaction)?.into()).await;
        let counter =
            if sent.is_ok() { &self.registry.transactions_sent } else { &self.registry.transactions_failed };
        counter.fetch_add(1, Relaxed);
        Ok(sent)
    }

    async fn back_off(&mut self, failure: Failure) -> Result<NextRound, CursorError> {
        if self.progress.failure.replace(failure) != Some(failure) {
            tracing::warn!(service = self.service.id(), %failure, "could not send a transaction, retrying");
            self.save().await?;
        }
        Ok(NextRound::BackOff)
    }

    /// Deletes delivered to-device messages of devices that never sync.
    async fn empty_inboxes(&self, transaction: Transaction) {
        for ((user, device), up_to) in transaction.inboxes {
            if self.service.namespaces.reserves(&user) {
                let fact = Fact::Keys(KeysFact::ToDeviceReceived { device, up_to });
                if let Err(error) = self.registry.engine.append_facts(Aggregate::User(user), vec![fact]).await
                {
                    // They are deleted with the next message.
                    tracing::debug!(%error, "could not delete delivered to-device messages");
                    return;
                }
            }
        }
    }

    async fn send_ephemeral(&mut self) -> Result<(), CursorError> {
        let (engine, service) = (&self.registry.engine, Arc::clone(self.service));
        let since = std::mem::replace(&mut self.ephemeral_position, engine.ephemeral().position());
        let inner = engine.clone();
        let transaction =
            engine.read(move |reader| ephemeral::build(&inner, reader, &service, since)).await?;
        let id = format!("0{:010}{}", engine.ephemeral().node_run(), self.ephemeral_position);
        let has_failed = !transaction.is_empty() && self.send(&id, &transaction).await?.is_err();
        self.next_ephemeral = Instant::now() + if has_failed { RETRY_MAX } else { EPHEMERAL_INTERVAL };
        Ok(())
    }
}
