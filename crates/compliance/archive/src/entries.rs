//! Under which id the archive stores a key. Every member can pass on the key that they received, and a case opens a
//! message only with the key that its own sender sent. So the keys of different senders never replace each other.

use alphorn_archive_keys::{Receipt, SealedKey};
use alphorn_archive_tables::prelude::*;
use alphorn_engine::{
    ReadError,
    sealed_entries::{further_sender_id, replaced_ids},
};
use alphorn_store::Reader;
use serde_json::Value;

use crate::queries::Queries as _;

/// Returns the user to whom a session belongs, as far as sealed keys or earlier messages tell.
pub(crate) fn known_owner(
    reader: &Reader<'_>,
    room_id: &str,
    session: &str,
) -> Result<Option<String>, ReadError> {
    if let Some(sender) = first_sender(reader, room_id, session)? {
        return Ok(Some(sender));
    }
    let Some(first) = reader.earlier_gaps(room_id, session, 0, 1)?.pop() else { return Ok(None) };
    let event = reader.event_at(first)?.and_then(|event| serde_json::from_str::<Value>(event.pdu.get()).ok());
    Ok(event.and_then(|event| event["sender"].as_str().map(str::to_owned)))
}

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
    further_sender_id(session, sender)
}

/// Returns the id under which the present key of an entry is kept when it is replaced. `None` after too many replacements.
pub(crate) fn next_replaced_id(
    reader: &Reader<'_>,
    room: &str,
    entry_id: &str,
) -> Result<Option<String>, ReadError> {
    for id in replaced_ids(entry_id) {
        if reader.sealed_key(room, &id)?.is_none() {
            return Ok(Some(id));
        }
    }
    Ok(None)
}
