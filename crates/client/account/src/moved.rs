//! Accounts that have moved to another site (`docs/decisions/0077`). Only `alphorn-account-moves` sets their data.

use alphorn_engine::ReadError;
use alphorn_model::Refusal;
use alphorn_store::Reader;

/// The profile field with the new user id. The name of the one with the address of its web client starts with this, too.
pub(crate) const MOVED_TO: &str = "io.alphorn.moved_to";
const MOVED_TO_URL: &str = "io.alphorn.moved_to_url";

/// How the types of account data about moves start.
pub(crate) const DATA_PREFIX: &str = "io.alphorn.move.";

fn text(reader: &Reader<'_>, user: &str, key: &str) -> Result<Option<String>, ReadError> {
    Ok(reader.profile_field(user, key)?.and_then(|value| serde_json::from_str(value.get()).ok()))
}

pub(crate) fn has_moved(reader: &Reader<'_>, user: &str) -> Result<bool, ReadError> {
    Ok(text(reader, user, MOVED_TO)?.is_some())
}

/// Refuses a new session of an account that has moved, and names the new account.
pub(crate) fn check_has_not_moved(reader: &Reader<'_>, user: &str) -> Result<(), ReadError> {
    let Some(to) = text(reader, user, MOVED_TO)? else { return Ok(()) };
    let url = text(reader, user, MOVED_TO_URL)?;
    let place = url.as_ref().map(|url| format!(" at {url}")).unwrap_or_default();
    let refusal = Refusal::forbidden(format!("this account has moved: sign in as {to}{place}"));
    Err(refusal.with("io.alphorn.reason", "moved").with(MOVED_TO, to).with(MOVED_TO_URL, url).into())
}
