//! Queries: each reads a consistent snapshot of the store, in a fair order and with a time limit.

use std::time::{Duration, Instant};

use alphorn_model::{Refusal, Seq};
use alphorn_store::{Reader, StoreError};
use futures_util::future::BoxFuture;
use tokio::time::timeout;

use crate::{
    Engine, ReadError,
    budget::{Caller, Rate, Subject},
    erased::Erased,
    fair_queue::{FairQueue, Turn},
};

/// Longest duration of one read of a request.
pub(crate) const READ_TIMEOUT: Duration = Duration::from_secs(15);

/// Longest duration of one read of the server's background tasks, which examine many rows at once.
const BACKGROUND_READ_TIMEOUT: Duration = Duration::from_secs(60);

/// How long a client's token can be ahead of this node before the node asks the log whether it is behind.
const AHEAD_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a request waits for this node if it is behind.
const BEHIND_TIMEOUT: Duration = Duration::from_secs(20);

/// Longest duration of a read on a thread of the runtime. It is then repeated on a thread that may block. This is longer
/// than a time slice of the kernel, or a busy machine would repeat every read that it has preempted.
const INLINE_TIMEOUT: Duration = Duration::from_millis(5);

/// The time that one subject can spend in such reads, in microseconds. Other requests wait for them.
pub(crate) const INLINE_TIME_US: Rate = Rate { per_second: 100_000.0, burst: 10_000.0 };

/// What is taken from that time while a read runs, so that a subject occupies only one thread of the runtime.
const INLINE_DEPOSIT_US: f64 = 1e6;

/// A query on a snapshot.
pub type Query = dyn FnOnce(&Reader<'_>) -> Result<Erased, ReadError> + Send;

impl Engine {
    /// Reads from one consistent snapshot, on a thread that may block. Reads of different callers ([`Caller::reader`])
    /// share the server fairly.
    ///
    /// # Errors
    /// The closure's refusal, or `M_LIMIT_EXCEEDED` if the read takes too long or the same account has too many reads
    /// waiting. If the store fails or the closure panics, the error is logged and refused as an internal error.
    pub async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Reader<'_>) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<T, Refusal> {
        self.read_erased(erase(read)).await?.downcast()
    }

    fn read_erased(&self, read: Box<Query>) -> BoxFuture<'_, Result<Erased, Refusal>> {
        let subject = Caller::reader();
        if let Some(fallback) = self.fallback().filter(|fallback| !fallback.is_empty()) {
            return Box::pin(self.read_fallback(fallback, subject, read));
        }
        let timeout = if subject == Subject::Server { BACKGROUND_READ_TIMEOUT } else { READ_TIMEOUT };
        self.read_in_turn(&self.0.read_queue, subject, timeout, read)
    }

    /// Like [`Engine::read`], for a read that usually takes less time than passing it to another thread. It is tried on
    /// this thread first, so `read` can be interrupted and called again, and must have no effect unless it succeeds.
    ///
    /// # Errors
    /// Those of [`Engine::read`].
    pub async fn read_short<T: Send + 'static>(
        &self,
        read: impl Fn(&Reader<'_>) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<T, Refusal> {
        if let Some(result) = self.read_inline(&read) {
            return result;
        }
        self.read(read).await
    }

    /// Reads on this thread. `None` if the caller has to wait for a turn, has used up its time, or needs longer.
    pub(crate) fn read_inline<T>(
        &self,
        read: &dyn Fn(&Reader<'_>) -> Result<T, ReadError>,
    ) -> Option<Result<T, Refusal>> {
        if self.fallback().is_some() {
            return None;
        }
        let (subject, now) = (Caller::reader(), self.now_ms());
        let turn = self.0.read_queue.try_turn(subject.clone())?;
        self.0.inline_read_time.take(&subject, INLINE_DEPOSIT_US, 0.0, now).ok()?;
        let start = Instant::now();
        let result = self.0.store.read_at(now, INLINE_TIMEOUT, read);
        let used_us = start.elapsed().as_secs_f64() * 1e6;
        drop(turn);
        self.0.inline_read_time.put_back(&subject, INLINE_DEPOSIT_US - used_us, now);
        match result {
            Err(ReadError::Store(StoreError::Timeout)) => None,
            result => Some(result.map_err(ReadError::into_refusal)),
        }
    }

    /// Checks that the store can be read. The check does not wait for the reads of clients.
    ///
    /// # Errors
    /// Why the store cannot be read.
    pub async fn check_reads(&self) -> Result<(), Refusal> {
        let read: Box<Query> = Box::new(|reader| Ok(Erased::new(reader.applied()?)));
        self.read_in_turn(&self.0.read_queue, Subject::Probes, READ_TIMEOUT, read).await.map(drop)
    }

    /// Reads while an aggregate is locked. These reads have a queue of their own, in which the aggregate is the subject
    /// and not the caller: others may wait for the same lock, and must not wait for all other reads of the caller.
    pub(crate) async fn read_locked<T: Send + 'static>(
        &self,
        key: &str,
        read: impl FnOnce(&Reader<'_>) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<T, Refusal> {
        let (queue, subject) = (&self.0.locked_read_queue, Subject::User(key.to_owned()));
        self.read_in_turn(queue, subject, READ_TIMEOUT, erase(read)).await?.downcast()
    }

    fn read_in_turn<'a>(
        &self,
        queue: &'a FairQueue,
        subject: Subject,
        timeout: Duration,
        read: Box<Query>,
    ) -> BoxFuture<'a, Result<Erased, Refusal>> {
        let (store, clock) = (self.0.store.clone(), self.clock());
        let work = move || store.read_at(clock.now_ms(), timeout, read);
        Box::pin(async move { queue.run_blocking(subject, work).await?.map_err(ReadError::into_refusal) })
    }

    /// Waits for permission to process an image. Accounts share the capacity fairly.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED` if too many images of the same account are waiting.
    pub async fn wait_for_image_turn(&self) -> Result<Turn, Refusal> {
        self.0.image_queue.wait_for_turn(Caller::reader()).await
    }

    /// Waits for permission to parse a large request body. Accounts share the capacity fairly.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED` if too many bodies of the same account are waiting.
    pub async fn wait_for_body_turn(&self) -> Result<Turn, Refusal> {
        self.0.body_queue.wait_for_turn(Caller::reader()).await
    }

    /// Waits until this node has applied everything that any node had committed when this was called.
    ///
    /// # Errors
    /// `IO.ALPHORN.NODE_BEHIND` if that is unknown or takes too long.
    pub async fn read_barrier(&self) -> Result<(), Refusal> {
        self.0.log.barrier().await.map_err(|error| {
            tracing::debug!(%error, "read barrier failed");
            Refusal::node_behind()
        })
    }

    /// Waits until this node has applied the record in a client's token, which another node may have issued. If the log
    /// does not contain that record, the token is from before the store was restored from a backup.
    ///
    /// # Errors
    /// If this node remains behind the log. Clients should then use another one.
    pub async fn wait_for_record(&self, seq: Seq) -> Result<(), Refusal> {
        // Boxed, so that waiting requests do not keep its memory.
        if seq <= self.notifier().applied() { Ok(()) } else { self.wait_while_behind(seq).await }
    }

    fn wait_while_behind(&self, seq: Seq) -> BoxFuture<'_, Result<(), Refusal>> {
        Box::pin(async move {
            let applied = || self.notifier().wait_applied_after(seq - 1);
            if timeout(AHEAD_TIMEOUT, applied()).await.is_ok() {
                return Ok(());
            }

            // A node whose NATS server is frozen notices only after some seconds that it is behind, so the log itself is asked.
            if !self.is_behind() && self.read_barrier().await.is_ok() {
                return Ok(());
            }

            timeout(BEHIND_TIMEOUT, applied()).await.map(drop).map_err(|_| Refusal::node_behind())
        })
    }

    /// Returns true if this node is known to lack records of the log.
    #[must_use]
    pub fn is_behind(&self) -> bool {
        self.0.log.is_behind()
    }
}

pub(crate) fn erase<T: Send + 'static>(
    read: impl FnOnce(&Reader<'_>) -> Result<T, ReadError> + Send + 'static,
) -> Box<Query> {
    Box::new(move |reader| read(reader).map(Erased::new))
}
