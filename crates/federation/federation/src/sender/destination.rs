//! The task of one server: it sends one transaction at a time until nothing waits. Each attempt builds its transaction
//! again, so a server that is down needs no memory, and receives nothing that was redacted in the meantime.

use std::{
    sync::{Arc, atomic::Ordering::Relaxed},
    time::Duration,
};

use alphorn_engine::token_hash;
use alphorn_http::federation::{FederationError, FederationRequest};
use alphorn_model::{OwnedServerName, Position, RawJson, Refusal, TimestampMs, secret};
use alphorn_store::Lane;
use alphorn_worker::{Backoff, NextRound, Outcome, Worker, clock};
use serde::Serialize;
use tokio::{
    sync::SemaphorePermit,
    time::{Instant, timeout},
};

use crate::sender::{
    access::Access,
    checkpoint::{Cursor, Progress},
    queues::{Ephemeral, Queues},
    transaction::{self, EDUS_MAX, Plan, Transaction},
};

/// The wait after a failure doubles between these limits. A request of the server ends it, but not at once.
const RETRY_MIN: Duration = Duration::from_secs(1);
const SITE_RETRY_MAX: Duration = Duration::from_secs(60);
const RETRY_MAX: Duration = Duration::from_secs(60 * 60);
const RETRY_AFTER_CONTACT: Duration = Duration::from_millis(250);

/// A server that is not a site, and fails for this long, is tried again only when it sends a request.
const ABANDONED_AFTER_MS: TimestampMs = 90 * 86_400_000;

/// A transaction holds what passes in this time, within the limits. The lower one is that of 9.6 kbit/s.
const TRANSACTION_DURATION: Duration = Duration::from_secs(5);
const BYTES_MIN: usize = 6_000;
const BYTES_MAX: usize = 512 << 10;

/// The largest response to a transaction. It has at most an error message for each of 50 events.
const RESPONSE_BYTES_MAX: usize = 512 << 10;

/// Receivers can need some time for 50 events.
const TIMEOUT: Duration = Duration::from_secs(60);

/// If more events wait, the newest one of each room goes first, for a limited number of rooms.
const ORDERED_EVENTS_MAX: u64 = 10_000;
const NEWEST_EVENTS_MAX: usize = 1_000;

/// How long a single entry must cause an internal error before it is set aside.
const INTERNAL_ERROR_DURATION: Duration = Duration::from_secs(10 * 60);

/// Sends until nothing waits for the server.
pub(crate) async fn serve(queues: &Queues, server: &OwnedServerName) {
    let site = queues.sender.federation.site(server);
    let destination = Destination {
        queues,
        server,
        is_site: site.is_some(),
        horizon: Position::START,
        previous_lane: None,
        is_backlogged: false,
        newest: Vec::new(),
        has_examined_backlog: false,
        ahead: queues.repeated,
        was_ahead: false,
        entries_max: EDUS_MAX,
        bytes_max: if site.is_some_and(|site| site.is_slow) { BYTES_MIN } else { BYTES_MAX },
        backoff: Backoff::new(RETRY_MIN, if site.is_some() { SITE_RETRY_MAX } else { RETRY_MAX }),
        retry: None,
        refused_since: None,
    };

    let contact = || async {
        tokio::join!(queues.sender.federation.next_contact(server), clock::sleep(RETRY_AFTER_CONTACT))
    };
    let worker =
        Worker::new("transactions to other servers").on(contact).error_backoff(Backoff::constant(RETRY_MIN));
    worker.run_with(destination, |destination| Box::pin(destination.round())).await;
}

enum Next {
    Continue,
    BackOff(TimestampMs),
}

struct Destination<'a> {
    queues: &'a Queues,
    server: &'a OwnedServerName,
    is_site: bool,
    /// See [`Plan::horizon`].
    horizon: Position,
    previous_lane: Option<Lane>,
    /// Whether entries had to wait since the lanes were last sent completely.
    is_backlogged: bool,
    /// See [`Plan::newest`].
    newest: Vec<Position>,
    has_examined_backlog: bool,
    /// The position up to which new events have gone ahead of repeated ones, and whether the last transaction did so.
    ahead: Position,
    was_ahead: bool,
    entries_max: usize,
    bytes_max: usize,
    backoff: Backoff,
    /// The present pause after a failure, and its end.
    retry: Option<(Duration, clock::Instant)>,
    /// Since when the server refuses a single entry, although it accepts an empty transaction.
    refused_since: Option<clock::Instant>,
}

impl Destination<'_> {
    async fn attempt(&mut self, progress: Progress, last: Position) -> Result<Next, Refusal> {
        let queues = self.queues;
        let permits = if progress.failing_since.is_some() { &queues.retries } else { &queues.transactions };
        let mut permit = if self.is_site { None } else { permits.acquire().await.ok() };
        self.put_new_events_ahead(progress.cursor).await?;
        let plan = self.plan(progress, last);
        let (sender, server, presence) =
            (Arc::clone(&queues.sender), self.server.clone(), plan.ephemeral.presence.clone());
        let build = queues.read(move |reader| {
            transaction::build(&sender, &mut Access::new(reader, &*sender.federation, &server), &plan)
        });
        let transaction = build.await?;
        if transaction.pdus.is_empty() && transaction.edus.is_empty() {
            self.advance(&transaction, progress.failing_since);
            return Ok(Next::Continue);
        }
        let start = Instant::now();
        let sent = match permit.take_if(|_| progress.failing_since.is_none()) {
            Some(permit) => self.send_or_make_way(&transaction, permit).await,
            None => self.send(&transaction).await,
        };
        let Err(error) = sent else {
            if progress.failing_since.is_some() {
                tracing::info!(server = %self.server, "the server accepts transactions again");
            }
            self.confirm(&transaction, start.elapsed());
            self.examine_backlog(&transaction).await?;
            return Ok(Next::Continue);
        };
        if let FederationError::Refused { status: status @ (400 | 413 | 422 | 500), .. } = error {
            if self.isolate(&transaction, status == 500).await {
                return Ok(Next::Continue);
            }
        } else {
            // The link may be slower than it was.
            self.bytes_max = (self.bytes_max.min(transaction.bytes) / 2).max(BYTES_MIN);
            presence.iter().for_each(|user| queues.add_presence(self.server, user));
        }
        let failing_since = progress.failing_since.unwrap_or_else(|| {
            tracing::warn!(server = %self.server, %error, "could not send a transaction, retrying");
            queues.sender.engine.now_ms()
        });
        // The next attempt need not search the other lanes again.
        let (mut cursor, mut before) = (transaction.end, progress.cursor);
        if let Some(lane) = transaction.lane {
            *cursor.lane(lane) = *before.lane(lane);
        }
        queues.update(self.server, Progress { cursor, failing_since: Some(failing_since) });
        Ok(Next::BackOff(failing_since))
    }

    /// Lets new events take turns with those that are repeated after a restore. They follow their keys, and are sent again
    /// in their order.
    async fn put_new_events_ahead(&mut self, cursor: Cursor) -> Result<(), Refusal> {
        let (after, up_to) = (self.ahead, cursor.keys);
        if cursor.events >= self.queues.repeated
            || after >= up_to
            || self.was_ahead
            || !self.newest.is_empty()
        {
            return Ok(());
        }
        let (sender, server) = (Arc::clone(&self.queues.sender), self.server.clone());
        let read = self.queues.read(move |reader| {
            transaction::events_between(&Access::new(reader, &*sender.federation, &server), after, up_to)
        });
        (self.newest, self.ahead) = read.await?;
        Ok(())
    }

    fn plan(&mut self, progress: Progress, last: Position) -> Plan {
        if progress.cursor.confirmed() >= self.horizon {
            (self.horizon, self.is_backlogged) = (last, false);
        }
        if progress.failing_since.is_some() {
            (self.horizon, self.has_examined_backlog) = (last, false);
        }
        // Typing and presence could hide the entry that the server refuses.
        let is_isolating = self.entries_max < EDUS_MAX && progress.cursor.confirmed() < last;
        Plan {
            cursor: progress.cursor,
            horizon: self.horizon,
            // Newer keys take turns with the other lanes, because urgent events may need them.
            keys_up_to: if self.previous_lane == Some(Lane::Keys) { self.horizon } else { last },
            // Without a backlog, overtaking would only leave gaps that the receiver has to fill.
            urgent_up_to: if self.is_backlogged { last } else { Position::START },
            newest: self.newest.clone(),
            ephemeral: if is_isolating {
                Ephemeral::default()
            } else {
                self.queues.take_ephemeral(self.server)
            },
            entries_max: self.entries_max,
            bytes_max: self.bytes_max,
        }
    }

    /// Sends a transaction. If the response takes long, it leaves its place to others, or fails if too many are slow.
    async fn send_or_make_way(
        &self,
        transaction: &Transaction,
        permit: SemaphorePermit<'_>,
    ) -> Result<(), FederationError> {
        let mut sending = Box::pin(self.send(transaction));
        if let Ok(sent) = timeout(TRANSACTION_DURATION, &mut sending).await {
            return sent;
        }
        drop(permit);
        let Ok(_permit) = self.queues.slow_transactions.try_acquire() else {
            return Err(FederationError::Unreachable(
                self.server.clone(),
                "the response is too slow".to_owned(),
            ));
        };
        sending.await
    }

    async fn send(&self, transaction: &Transaction) -> Result<(), FederationError> {
        #[derive(Serialize)]
        struct Body<'a> {
            origin: &'a OwnedServerName,
            origin_server_ts: TimestampMs,
            pdus: &'a [RawJson],
            edus: &'a [RawJson],
        }
        let sender = &self.queues.sender;
        let body = Body {
            origin: sender.engine.server_name(),
            origin_server_ts: sender.engine.now_ms(),
            pdus: &transaction.pdus,
            edus: &transaction.edus,
        };
        // Equal typing or presence can be news again, so receivers must not take it for a repetition.
        let id = if transaction.has_ephemeral || transaction.entries == 0 {
            secret::alphanumeric(sender.engine.entropy(), 22)
        } else {
            let units = transaction.pdus.iter().chain(&transaction.edus).map(|unit| unit.get());
            token_hash(&format!("{:?}{}", transaction.end, units.collect::<String>()))
        };
        let request = FederationRequest::put(format!("/_matrix/federation/v1/send/{id}"), &body);
        let sent = sender
            .federation
            .fetch_bytes(
                self.server,
                FederationRequest { timeout: TIMEOUT, response_bytes_max: RESPONSE_BYTES_MAX, ..request },
            )
            .await;
        let statistics = &sender.statistics;
        if sent.is_ok() {
            statistics.transactions.fetch_add(1, Relaxed);
            statistics.pdus.fetch_add(transaction.pdus.len() as u64, Relaxed);
            statistics.edus.fetch_add(transaction.edus.len() as u64, Relaxed);
        } else {
            statistics.failures.fetch_add(1, Relaxed);
        }
        sent.map(drop)
    }

    /// Moves the cursor past a transaction.
    fn advance(&mut self, transaction: &Transaction, failing_since: Option<TimestampMs>) {
        self.newest.drain(..transaction.newest);
        self.was_ahead = transaction.newest > 0;
        self.is_backlogged |= transaction.is_full;
        self.previous_lane = transaction.lane.or(self.previous_lane);
        self.queues.update(self.server, Progress { cursor: transaction.end, failing_since });
    }

    fn confirm(&mut self, transaction: &Transaction, duration: Duration) {
        self.advance(transaction, None);
        self.forget_failures();
        self.entries_max = (self.entries_max * 2).min(EDUS_MAX);
        if transaction.is_full || duration > TRANSACTION_DURATION {
            let bytes =
                transaction.bytes as u128 * TRANSACTION_DURATION.as_millis() / duration.as_millis().max(1);
            self.bytes_max = usize::try_from(bytes).unwrap_or(BYTES_MAX).clamp(BYTES_MIN, BYTES_MAX);
        }
    }

    /// Finds the newest event of each room once, if the backlog is large. They are sent again in their order.
    async fn examine_backlog(&mut self, confirmed: &Transaction) -> Result<(), Refusal> {
        if !confirmed.is_full || std::mem::replace(&mut self.has_examined_backlog, true) {
            return Ok(());
        }
        let (server, after) = (self.server.to_string(), confirmed.end.events);
        let newest = self.queues.read(move |reader| {
            if reader.outgoing_events_count(&server, after)?.0 <= ORDERED_EVENTS_MAX {
                return Ok(Vec::new());
            }
            Ok(reader.newest_outgoing_events(&server, after, NEWEST_EVENTS_MAX)?)
        });
        for position in newest.await? {
            if !self.newest.contains(&position) {
                self.newest.push(position);
            }
        }
        Ok(())
    }

    /// Halves a refused transaction, or sets its only entry aside. Returns true if the next attempt can follow at once.
    async fn isolate(&mut self, refused: &Transaction, is_internal_error: bool) -> bool {
        self.entries_max = (refused.entries / 2).max(1);
        if refused.entries != 1 || refused.has_ephemeral {
            return refused.entries > 0 && !is_internal_error;
        }
        // A server that refuses everything has another problem, and must not lose anything.
        if self.send(&Transaction::empty(refused.end)).await.is_err() {
            self.refused_since = None;
            return false;
        }
        let needed = if is_internal_error { INTERNAL_ERROR_DURATION } else { RETRY_AFTER_CONTACT };
        if self.refused_since.get_or_insert_with(clock::Instant::now).elapsed() < needed {
            return false;
        }
        tracing::warn!(server = %self.server, lane = ?refused.lane, "setting aside an entry that the server refuses");
        self.queues.sender.statistics.set_aside.fetch_add(1, Relaxed);
        self.advance(refused, None);
        self.forget_failures();
        true
    }

    async fn round(&mut self) -> Outcome {
        let Some((progress, last)) = self.queues.next(self.server) else { return Ok(NextRound::Never) };
        let next = self.attempt(progress, last).await.map_err(|error| format!("{}: {error}", self.server))?;
        Ok(match next {
            Next::Continue => NextRound::Now,
            Next::BackOff(failing_since) => self.back_off(failing_since),
        })
    }

    /// A pause that a request of the server has ended does not double.
    fn back_off(&mut self, failing_since: TimestampMs) -> NextRound {
        if !self.is_site && self.queues.sender.engine.now_ms() > failing_since + ABANDONED_AFTER_MS {
            return NextRound::OnTrigger;
        }

        let now = clock::Instant::now();
        let pause = self
            .retry
            .filter(|(_, end)| now < *end)
            .map_or_else(|| self.backoff.next_pause(), |(pause, _)| pause);
        self.retry = Some((pause, now + pause));
        NextRound::Within(pause)
    }

    fn forget_failures(&mut self) {
        self.backoff.reset();
        (self.retry, self.refused_since) = (None, None);
    }
}
