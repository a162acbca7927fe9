//! Repeats the requests of administrative commands.

use std::time::Duration;

use tokio::time::Instant;

/// How often the state is checked while waiting.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Repeats a request until it succeeds or the time is over.
pub(super) async fn retry<T, E, Fut>(timeout: Duration, request: impl Fn() -> Fut) -> Result<T, E>
where
    Fut: Future<Output = Result<T, E>>,
{
    let started = Instant::now();
    loop {
        match request().await {
            Err(_) if started.elapsed() < timeout => {}
            result => return result,
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
