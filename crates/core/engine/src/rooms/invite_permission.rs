//! Whether a user accepts invites. Specification: Client-Server API, "Invite permission".

use alphorn_model::{ErrorCode, Refusal, UserId};
use alphorn_store::Reader;
use serde::Deserialize;

use crate::ReadError;

/// The account data with which a user blocks invites.
const INVITE_PERMISSION: &str = "m.invite_permission_config";

/// Refuses to invite a user who blocks invites.
///
/// # Errors
/// `M_INVITE_BLOCKED`.
pub fn check(reader: &Reader<'_>, user: &UserId) -> Result<(), ReadError> {
    #[derive(Deserialize)]
    struct Content {
        default_action: Option<String>,
    }
    let stored = reader.account_datum(user.as_str(), "", INVITE_PERMISSION)?;
    let content: Option<Content> = stored.and_then(|stored| serde_json::from_str(stored.get()).ok());
    if content.is_some_and(|content| content.default_action.as_deref() == Some("block")) {
        let message = format!("{user} does not accept invites");
        return Err(Refusal::new(ErrorCode::InviteBlocked, message).into());
    }
    Ok(())
}
