//! What a session that began with an app password cannot do.

use alphorn_model::Refusal;
use alphorn_store::Reader;

use crate::{ReadError, Requester};

/// Checks that a session may replace the password or the locks of its own account.
///
/// # Errors
/// `M_FORBIDDEN` if it goes back to an app password.
pub fn check_may_change_credentials(reader: &Reader<'_>, requester: &Requester) -> Result<(), ReadError> {
    let granted = reader.granted_session(requester.user.as_str(), &requester.device)?;
    if granted.is_some_and(|granted| granted.session.authentication.app_password) {
        let message = "an app password cannot change how its account signs in or unlocks: sign in with your own password";
        return Err(Refusal::forbidden(message).into());
    }
    Ok(())
}

/// Checks that a session may replace secret storage, or delete keys from a backup for good.
///
/// # Errors
/// `M_FORBIDDEN` for an app password of an account with a keyring. Bots have none, and manage their own keys.
pub fn check_may_destroy_keys(reader: &Reader<'_>, requester: &Requester) -> Result<(), ReadError> {
    match reader.account_datum(requester.user.as_str(), "", "io.alphorn.keyring.secrets")? {
        Some(_) => check_may_change_credentials(reader, requester),
        None => Ok(()),
    }
}
