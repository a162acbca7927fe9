//! How background work alerts the administrators. Alerts are in the same layer as that work, so it cannot call them directly.

use alphorn_model::{Refusal, alert::Language};
use futures_util::future::BoxFuture;

/// Alerts the administrators.
pub trait AdministratorAlerts: Send + Sync + 'static {
    /// The language in which alerts are written.
    fn language(&self) -> Language;

    /// Raises an alert, once for each key.
    fn alert<'a>(&'a self, key: &'a str, title: &'a str, text: &'a str)
    -> BoxFuture<'a, Result<(), Refusal>>;

    /// Ends the alert of a key. Returns false if it is not open.
    fn end<'a>(&'a self, key: &'a str, note: &'a str) -> BoxFuture<'a, Result<bool, Refusal>>;

    /// Sends a chat message, once for each key, and perhaps to the duty officers too.
    fn inform<'a>(
        &'a self,
        key: &'a str,
        text: &'a str,
        with_officers: bool,
    ) -> BoxFuture<'a, Result<(), Refusal>>;
}
