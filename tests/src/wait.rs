//! The one way to wait for a state of a server. To prove that something does not happen, use [`Server::settle`](crate::Server::settle).

use std::fmt::Display;
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::failure::fail;

/// Only a hang takes this long, also on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(120);

/// The pause between attempts doubles between these.
const PAUSE_MIN: Duration = Duration::from_millis(10);
const PAUSE_MAX: Duration = Duration::from_millis(100);

/// Repeats an attempt until it succeeds, and returns its value. A wait that fails names the last error.
pub async fn eventually<T, E: Display>(what: &str, mut attempt: impl AsyncFnMut() -> Result<T, E>) -> T {
    let start = Instant::now();
    let mut pause = PAUSE_MIN;
    loop {
        match attempt().await {
            Ok(value) => return value,
            Err(last) if start.elapsed() > TIMEOUT => {
                fail(&format!("timed out: {what}; the last attempt found {last}"))
            }
            Err(_) => {}
        }
        tokio::time::sleep(pause).await;
        pause = PAUSE_MAX.min(2 * pause);
    }
}

/// Waits until a condition holds.
pub async fn until(what: &str, mut holds: impl AsyncFnMut() -> bool) {
    eventually(what, async || holds().await.then_some(()).ok_or("that it does not hold")).await;
}

/// Reads a value until it is as expected, and returns it.
pub async fn for_value(
    what: &str,
    mut read: impl AsyncFnMut() -> Value,
    is_expected: impl Fn(&Value) -> bool,
) -> Value {
    let attempt = async || {
        let value = read().await;
        if is_expected(&value) { Ok(value) } else { Err(value) }
    };
    eventually(what, attempt).await
}
