//! The users whom a user ignores. Specification: Client-Server API, "Ignoring Users".

use std::collections::{HashMap, HashSet};

use alphorn_model::alert::is_service;
use alphorn_store::{Reader, StoreError};
use serde::Deserialize;

/// The type of the account data with the list.
pub(crate) const EVENT_TYPE: &str = "m.ignored_user_list";

/// Most users that one user can ignore. Each page of a room's history is compared with all of them.
pub const IGNORED_MAX: usize = 2_000;

/// Reads the users whom a user ignores. Clients write this list, and an invalid one counts as empty.
///
/// # Errors
/// If the store fails.
pub fn ignored_users(reader: &Reader<'_>, user: &str) -> Result<HashSet<String>, StoreError> {
    #[derive(Default, Deserialize)]
    struct Content {
        ignored_users: HashMap<String, serde::de::IgnoredAny>,
    }
    let stored = reader.account_datum(user, "", EVENT_TYPE)?;
    let content: Option<Content> = stored.and_then(|stored| serde_json::from_str(stored.get()).ok());
    let ignored = content.unwrap_or_default().ignored_users.into_keys();
    // Users cannot ignore themselves or alerts.
    Ok(ignored.filter(|ignored| ignored != user && !is_service(ignored, user)).take(IGNORED_MAX).collect())
}
