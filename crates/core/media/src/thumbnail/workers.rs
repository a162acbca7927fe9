//! A pool of workers that decode images, with a limited queue and a time limit.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::ThumbnailError;

/// A flag that tells a running job that its request was cancelled.
#[derive(Debug, Clone, Default)]
pub(crate) struct CancelFlag(Arc<AtomicBool>);

impl CancelFlag {
    pub(crate) fn check(&self) -> Result<(), ThumbnailError> {
        if self.0.load(Ordering::Relaxed) { Err(ThumbnailError::TimedOut) } else { Ok(()) }
    }

    #[cfg(test)]
    pub(crate) fn cancel(&self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Cancels the job when its request is dropped, because of the time limit or because the client has disconnected.
struct CancelOnDrop(CancelFlag);

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        self.0.0.store(true, Ordering::Relaxed);
    }
}

#[derive(Debug, Clone)]
pub(crate) struct Workers {
    queue: Arc<Semaphore>,
    running: Arc<Semaphore>,
    time_max: Duration,
}

impl Workers {
    pub(crate) fn new(workers: usize, queue_max: usize, time_max: Duration) -> Self {
        let workers = workers.clamp(1, Semaphore::MAX_PERMITS / 2);
        let queue_max = queue_max.min(Semaphore::MAX_PERMITS / 2);
        Self {
            queue: Arc::new(Semaphore::new(workers + queue_max)),
            running: Arc::new(Semaphore::new(workers)),
            time_max,
        }
    }

    /// Runs the task within the time limit. If the queue is full, the task is refused immediately, so that a flood of
    /// requests uses no memory.
    pub(crate) async fn run<T, F>(&self, task: impl FnOnce(QueueSlot) -> F) -> Result<T, ThumbnailError>
    where
        F: Future<Output = Result<T, ThumbnailError>>,
    {
        let permit = Arc::clone(&self.queue).try_acquire_owned().map_err(|_| ThumbnailError::Busy)?;
        let cancel = CancelOnDrop(CancelFlag::default());
        let slot = QueueSlot { permit, running: Arc::clone(&self.running), cancel: cancel.0.clone() };
        tokio::time::timeout(self.time_max, task(slot)).await.map_err(|_| ThumbnailError::TimedOut)?
    }
}

/// A slot in the queue.
pub(crate) struct QueueSlot {
    permit: OwnedSemaphorePermit,
    running: Arc<Semaphore>,
    cancel: CancelFlag,
}

impl QueueSlot {
    /// Waits until a worker is free.
    pub(crate) async fn worker(self) -> Result<Worker, ThumbnailError> {
        let running = self.running.acquire_owned().await.map_err(|_| ThumbnailError::Busy)?;
        Ok(Worker { cancel: self.cancel, permits: (self.permit, running) })
    }
}

/// The permission to decode one image.
pub(crate) struct Worker {
    cancel: CancelFlag,
    permits: (OwnedSemaphorePermit, OwnedSemaphorePermit),
}

impl Worker {
    /// Runs a job on a blocking thread. The job holds the permits, so it counts until it has noticed the cancellation,
    /// even if its request has ended.
    pub(crate) async fn decode<T: Send + 'static>(
        self,
        job: impl FnOnce(&CancelFlag) -> Result<T, ThumbnailError> + Send + 'static,
    ) -> Result<T, ThumbnailError> {
        let Self { cancel, permits } = self;
        let joined = tokio::task::spawn_blocking(move || {
            let _permits = permits;
            cancel.check()?;
            job(&cancel)
        });
        match joined.await {
            Ok(result) => result,
            Err(error) => {
                // A decoder panicked on input that it should have refused.
                tracing::error!(%error, "image decoder panicked or was cancelled");
                Err(ThumbnailError::NotAnImage)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    fn workers(workers: usize, queue_max: usize, time_max: Duration) -> Workers {
        Workers::new(workers, queue_max, time_max)
    }

    #[tokio::test]
    async fn requests_are_refused_when_the_queue_is_full() {
        let workers = workers(1, 1, Duration::from_secs(30));
        let (release, wait) = mpsc::channel::<()>();
        let first =
            workers.run(async |slot| slot.worker().await?.decode(move |_| Ok(wait.recv().is_ok())).await);
        let second = workers.run(async |slot| slot.worker().await?.decode(|_| Ok(true)).await);
        let third = async {
            tokio::time::sleep(Duration::from_millis(50)).await;
            let refused = workers.run(async |slot| slot.worker().await?.decode(|_| Ok(true)).await).await;
            release.send(()).unwrap();
            refused
        };
        let (first, second, third) = tokio::join!(first, second, third);
        assert!(matches!((first, second), (Ok(true), Ok(true))));
        assert!(matches!(third, Err(ThumbnailError::Busy)));
        assert!(workers.run(async |slot| slot.worker().await?.decode(|_| Ok(())).await).await.is_ok());
    }

    #[tokio::test]
    async fn slow_jobs_are_cancelled_and_count_until_they_stop() {
        let workers = workers(1, 0, Duration::from_millis(50));
        let (stopped, wait) = mpsc::channel();
        let result = workers
            .run(async |slot| {
                let job = move |cancel: &CancelFlag| {
                    while cancel.check().is_ok() {
                        std::thread::sleep(Duration::from_millis(5));
                    }
                    stopped.send(()).unwrap();
                    Ok(())
                };
                slot.worker().await?.decode(job).await
            })
            .await;
        assert!(matches!(result, Err(ThumbnailError::TimedOut)));
        tokio::task::spawn_blocking(move || wait.recv_timeout(Duration::from_secs(10)).unwrap())
            .await
            .unwrap();
        let mut next_result = Err(ThumbnailError::Busy);
        for _ in 0..100 {
            next_result = workers.run(async |slot| slot.worker().await?.decode(|_| Ok(())).await).await;
            if next_result.is_ok() {
                break;
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        assert!(next_result.is_ok());
    }
}
