//! A restored server is mute until an operator has checked it: it opens no connection, so that it cannot notify people
//! or other systems. This is a property of the whole process, so that no client can be forgotten.

use std::sync::LazyLock;

use tokio::sync::watch;

use crate::EgressError;

static MUTED: LazyLock<watch::Sender<bool>> = LazyLock::new(|| watch::Sender::new(false));

/// Forbids or allows new connections of this process.
pub fn set_muted(muted: bool) {
    MUTED.send_replace(muted);
}

/// Checks that this process may open connections and look up names.
///
/// # Errors
/// [`EgressError::Muted`].
pub fn check_unmuted() -> Result<(), EgressError> {
    if *MUTED.borrow() { Err(EgressError::Muted) } else { Ok(()) }
}

/// Waits until this process may open connections.
pub async fn wait_until_unmuted() {
    // The sender is never dropped.
    let _unused = MUTED.subscribe().wait_for(|muted| !muted).await.is_ok();
}
