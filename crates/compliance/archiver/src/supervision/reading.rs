//! Decrypts one event, and derives the key with which reviewers decrypt it too.

use std::io;

use alphorn_archive_keys::{MEGOLM, MessageKey, message_index, review::RoomEvent};
use serde::Serialize;
use serde_json::Value;

use super::keys::KeyStore;

/// Why the archiver cannot read an event.
#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Problem {
    /// Its sender has not sent the supervisor a key for it.
    NoKey,
    /// It has an unknown format, or its key does not open it.
    Damaged,
}

/// An event in clear.
pub(super) struct Reading {
    /// Whether it is a message, and not a reaction or a signal of a program.
    pub(super) is_message: bool,
    pub(super) content: Value,
    /// `None` if the event is not encrypted.
    pub(super) key: Option<MessageKey>,
}

/// The result of reading an event.
pub(super) type Outcome = Result<Reading, Problem>;

const MESSAGE: &str = "m.room.message";

pub(super) fn read(keys: &mut KeyStore, room_id: &str, event: &RoomEvent) -> io::Result<Outcome> {
    let Ok(content) = serde_json::from_str::<Value>(&event.content) else { return Ok(Err(Problem::Damaged)) };
    if event.kind != "m.room.encrypted" {
        return Ok(Ok(Reading { is_message: event.kind == MESSAGE, content, key: None }));
    }
    let ciphertext = content["ciphertext"].as_str().unwrap_or_default();
    let (Some(session_id), Some(index)) = (content["session_id"].as_str(), message_index(ciphertext)) else {
        return Ok(Err(Problem::Damaged));
    };
    if content["algorithm"] != MEGOLM {
        return Ok(Err(Problem::Damaged));
    }
    let key = keys.find(&event.sender, room_id, session_id)?.filter(|key| key.first_index() <= index);
    let Some(mut key) = key else { return Ok(Err(Problem::NoKey)) };
    let (Ok(decrypted), Some(message_key)) = (key.decrypt(room_id, ciphertext), key.message_key(ciphertext))
    else {
        return Ok(Err(Problem::Damaged));
    };
    let (is_message, content) = (decrypted.event["type"] == MESSAGE, decrypted.event["content"].clone());
    Ok(Ok(Reading { is_message, content, key: Some(message_key) }))
}
