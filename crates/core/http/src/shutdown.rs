//! The notification that the server is stopping.

use tokio::sync::watch;

/// Notifies requests with a long poll that the server is stopping.
#[derive(Debug, Clone)]
pub struct Shutdown(watch::Receiver<bool>);

impl Shutdown {
    /// Creates a notification from a channel that changes to `true` when the server stops.
    #[must_use]
    pub const fn new(receiver: watch::Receiver<bool>) -> Self {
        Self(receiver)
    }

    /// Waits until the server is stopping.
    pub async fn stopping(&self) {
        let mut receiver = self.0.clone();
        // If the sender was dropped, the server is not stopping.
        if receiver.wait_for(|stopping| *stopping).await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}
