//! Delivers notifications. Each pusher for which something waits has a task, so an unreachable gateway delays no other.

use std::{sync::Arc, time::Duration};

use alphorn_egress::Egress;
use alphorn_engine::{Engine, push::is_listed_service};
use alphorn_worker::{activity, clock, clock::Instant};
use futures_util::{StreamExt as _, stream::FuturesUnordered};
use parking_lot::Mutex;
use tokio::{
    sync::{Notify, Semaphore},
    task::JoinSet,
};

use crate::{
    AGE_MS_MAX, RETRY_INTERVAL, Settings,
    lanes::{Kind, Lanes},
    notification::{LogRange, Notification, PusherKey, Transport, is_still_valid, present_body, read_again},
    queues::{Entry, Failure, Queues, Step},
    request,
    unconfirmed::BatchRef,
};

/// Ranges that are read at the same time. Thousands of them must not crowd out other reads.
const READS_MAX: usize = 2;

/// How often the reading of a range is tried.
const READ_ATTEMPTS: usize = 12;

/// What the tasks share.
pub(crate) struct Sender {
    /// Notified when a pusher gets a queue.
    pub(crate) queued: Notify,
    pub(crate) engine: Engine,
    pub(crate) queues: Mutex<Queues>,
    egress: Arc<Egress>,
    lanes: Lanes,
    reads: Semaphore,
    settings: Settings,
}

/// The queues of all pushers, with their tasks. They end when this value is dropped, because another node may take over.
pub(crate) struct Deliveries {
    pub(crate) sender: Arc<Sender>,
    tasks: Mutex<JoinSet<()>>,
}

impl Deliveries {
    pub(crate) fn new(engine: Engine, egress: Arc<Egress>, settings: Settings) -> Self {
        let (queues, reads) = (Mutex::new(Queues::new(settings.queue_bytes_max)), Semaphore::new(READS_MAX));
        let sender = Sender {
            engine,
            queues,
            egress,
            lanes: Lanes::default(),
            reads,
            settings,
            queued: Notify::new(),
        };
        Self { sender: Arc::new(sender), tasks: Mutex::default() }
    }

    /// Adds a notification to the queue of its pusher.
    pub(crate) fn send(&self, notification: Notification, batch: &BatchRef) {
        let key = notification.key.clone();
        let needs_task = self.sender.queues.lock().put(notification, batch, Instant::now());
        if needs_task {
            self.start(key);
        }
    }

    /// Starts the task of a pusher.
    pub(crate) fn start(&self, key: PusherKey) {
        self.sender.queued.notify_one();

        let mut tasks = self.tasks.lock();
        while tasks.try_join_next().is_some() {}
        tasks.spawn(Arc::clone(&self.sender).run(key));
    }
}

impl Sender {
    async fn run(self: Arc<Self>, key: PusherKey) {
        let mut attempts = FuturesUnordered::new();
        loop {
            let step = self.queues.lock().next(&key, Instant::now());
            match step {
                Step::Send(entry, is_failing) => attempts.push(self.attempt(*entry, is_failing)),
                Step::Read(range) => Box::pin(self.restore(&key, range)).await,
                Step::Wait(changed, until) => {
                    let pause = until.map_or(Duration::MAX, |until| until - Instant::now());
                    tokio::select! {
                        Some(()) = attempts.next() => {}
                        () = changed.notified() => {}
                        () = clock::sleep(pause) => {}
                    }
                }
                Step::End => return,
            }
        }
    }

    async fn restore(&self, key: &PusherKey, range: LogRange) {
        for _ in 0..READ_ATTEMPTS {
            let turn = self.reads.acquire().await;
            if let Ok(notifications) =
                read_again(&self.engine, self.settings.alerts, key.clone(), range).await
            {
                return self.queues.lock().restore(key, range, notifications);
            }
            drop(turn);
            clock::sleep(RETRY_INTERVAL).await;
        }
        self.settings.statistics.count_drop("", "the notifications that a device has missed cannot be read");
        self.queues.lock().restore(key, range, Vec::new());
    }

    async fn attempt(&self, entry: Entry, is_failing: bool) {
        let _working = activity::working();
        let kind = match entry.round {
            0 if is_failing => Kind::AfterFailure,
            0 => Kind::New,
            _ => Kind::Repetition,
        };
        let notification = &entry.notification;
        let (key, gateway) = (notification.key.clone(), notification.gateway.clone());
        let result = Box::pin(self.deliver(notification, kind)).await;
        if !self.queues.lock().finish(&key, entry, result, Instant::now()) {
            self.settings.statistics.count_drop(&gateway, "the gateway refuses it, and accepts others");
        }
    }

    async fn deliver(&self, notification: &Notification, kind: Kind) -> Result<(), Failure> {
        let (Settings { statistics, web_push_services, .. }, gateway) =
            (&self.settings, &notification.gateway);
        if self.engine.now_ms().saturating_sub(notification.time_ms) > AGE_MS_MAX {
            statistics.count_drop(gateway, "the gateway has failed for a day");
            return Ok(());
        }
        if matches!(notification.transport, Transport::WebPush(_))
            && !is_listed_service(&notification.url, web_push_services)
        {
            statistics.count_drop(gateway, "the service is not in `push.services`");
            return Ok(());
        }
        if !is_still_valid(&self.engine, self.settings.alerts, notification).await {
            return Ok(());
        }
        let present =
            Notification { body: present_body(&self.engine, notification).await, ..notification.clone() };
        let send = || request::send(&self.engine, &self.egress, &present);
        let result = self.lanes.run(&notification.url, kind, send).await;
        match &result {
            Ok(()) => statistics.count_success(gateway),
            Err(failure) => statistics.count_failure(gateway, &failure.cause.error),
        }
        result
    }
}
