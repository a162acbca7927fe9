//! Under which id the archive stores a key. Every member can pass on the key that they received, and a case opens a
//! message only with the key that its own sender sent. So the keys of different senders never replace each other.

use alphorn_archive_keys::{Receipt, SealedKey};
use alphorn_engine::{ReadError, token_hash};
use alphorn_store::Reader;

/// Returns who sent the key that is stored under the id of a session.
pub(crate) fn first_sender(
    reader: &Reader<'_>,
    room: &str,
    session: &str,
) -> Result<Option<String>, ReadError> {
    let entry = reader.sealed_key(room, session)?;
    let sealed = entry.and_then(|entry| serde_json::from_str::<SealedKey>(entry.get()).ok());
    let receipt =
        sealed.and_then(|sealed| serde_json::from_str::<Receipt>(&sealed.session_data.receipt.text).ok());
    Ok(receipt.map(|receipt| receipt.sender))
}

/// The id of a sender's entry: that of the session for its first sender, and a longer one for the others.
pub(crate) fn entry_id(session: &str, sender: &str, first_sender: Option<&str>) -> String {
    if first_sender.is_none_or(|first| first == sender) {
        return session.to_owned();
    }
    format!("{session}|{}", token_hash(sender))
}
