//! The ids under which the archive stores further keys of a Megolm session. The first key has the id of the session.

use crate::sessions::token_hash;

/// How often a key that starts earlier can replace an entry.
pub const REPLACEMENTS_MAX: usize = 8;

/// The id of the entry of a sender who was not the first to send a key of this session.
#[must_use]
pub fn further_sender_id(session: &str, sender: &str) -> String {
    format!("{session}|{}", token_hash(sender))
}

/// The ids of the keys that an entry had before, oldest first. They are kept because the owner of a session can sign a false
/// key, and the archiver cannot compare it with a sealed one.
pub fn replaced_ids(entry_id: &str) -> impl Iterator<Item = String> {
    (0..REPLACEMENTS_MAX).map(move |number| format!("{entry_id}@{number}"))
}
