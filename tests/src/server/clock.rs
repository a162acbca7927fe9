//! Moves the time of a server that was built with [`moving_clock`](super::ServerBuilder::moving_clock).
//! `tests/moving-clock/src/main.rs` describes the other side.

use std::io;
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::UnixStream;

use super::Server;
use crate::failure::fail;
use crate::wait;

impl Server {
    /// Lets time pass in one jump, and waits until all workers have settled. Each timer that has come due fires once. Short pauses
    /// of workers are skipped too, so a few more seconds can pass. For a server that is stopped, only the time moves.
    pub async fn advance(&self, time: Duration) {
        self.move_clock("advance", time).await;
    }

    /// Lets time pass in steps, after each of which the workers settle.
    pub async fn pass(&self, total: Duration, step: Duration) {
        let mut left = total;
        while !left.is_zero() {
            self.advance(step.min(left)).await;
            left = left.saturating_sub(step);
        }
    }

    /// Waits until nothing is left to do without more time or another request. What has not happened then will not happen.
    pub async fn settle(&self) {
        self.advance(Duration::ZERO).await;
    }

    /// Lets time pass second by second until a condition holds. The workers have settled each time that it is examined.
    pub async fn pass_until(&self, what: &str, mut holds: impl AsyncFnMut() -> bool) {
        let mut step = Duration::ZERO;
        let attempt = async || {
            self.advance(std::mem::replace(&mut step, Duration::from_secs(1))).await;
            holds().await
        };
        wait::until(what, attempt).await;
    }

    /// Lets time pass without waiting for the workers, for tests in which one of them hangs.
    pub async fn skip(&self, time: Duration) {
        self.move_clock("skip", time).await;
    }

    /// Returns the time of the server, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn now_ms(&self) -> u64 {
        let since_epoch = std::time::UNIX_EPOCH.elapsed().unwrap_or_default();
        u64::try_from(since_epoch.as_millis()).unwrap_or(u64::MAX) + self.skipped_ms()
    }

    fn skipped_ms(&self) -> u64 {
        let text = std::fs::read_to_string(self.home.path().join("skipped")).unwrap_or_default();
        text.trim().parse().unwrap_or(0)
    }

    async fn move_clock(&self, verb: &str, time: Duration) {
        let moved = match self.process {
            Some(_) => self.ask_clock(&format!("{verb} {}\n", time.as_millis())).await,
            None => std::fs::write(
                self.home.path().join("skipped"),
                (u128::from(self.skipped_ms()) + time.as_millis()).to_string(),
            ),
        };
        if let Err(error) = moved {
            fail(&format!("cannot move the clock (was the server built with `moving_clock()`?): {error}"));
        }
    }

    async fn ask_clock(&self, request: &str) -> io::Result<()> {
        let mut stream = UnixStream::connect(self.home.path().join("socket")).await?;
        stream.write_all(request.as_bytes()).await?;

        let mut response = String::new();
        stream.read_to_string(&mut response).await?;
        response.trim().parse::<u64>().map(drop).map_err(|_| io::Error::other(response))
    }
}
