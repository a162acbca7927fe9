//! The files of an export.

use serde::{Deserialize, Serialize};

/// The version of the format.
pub(super) const FORMAT: u32 = 1;
/// This file is written last, so an export without it is incomplete.
pub(super) const MANIFEST: &str = "alphorn-export.json";
pub(super) const SIGNING_KEY: &str = "signing.key";
pub(super) const ACCOUNTS: &str = "accounts.jsonl";
pub(super) const CONTENTS: &str = "account-contents.jsonl";
pub(super) const SCIM_USERS: &str = "scim-users.jsonl";
pub(super) const ROOMS: &str = "rooms.jsonl";
pub(super) const GROUPS: &str = "groups.jsonl";
pub(super) const FILES: &str = "media.jsonl";

#[derive(Serialize, Deserialize)]
pub(super) struct Manifest {
    pub(super) format: u32,
    pub(super) server_name: String,
}

/// The file with the events of the room in a line of [`ROOMS`], which are counted from 1.
pub(super) fn events_of(line: usize) -> String {
    format!("rooms/{line}.jsonl")
}

pub(super) fn content_of(media_id: &str) -> String {
    format!("media/{media_id}")
}
