//! What the new site asks the old one: `POST /_matrix/federation/unstable/io.alphorn/move`. Every request can be repeated.
//! `M_NOT_FOUND` means that the old account does not move to the new one, or no longer does.

use std::collections::BTreeMap;

use alphorn_model::{OwnedRoomId, OwnedUserId, RawJson, Seq};
use serde::{Deserialize, Serialize};

use crate::state::KeysCursor;

pub(crate) const PATH: &str = "/_matrix/federation/unstable/io.alphorn/move";

/// The most rooms in a page.
pub(crate) const ROOMS_PER_PAGE: usize = 10;

/// The most keys in a page.
pub(crate) const KEYS_PER_PAGE: usize = 200;

/// A page ends when it has this size, so that it passes a slow link in time.
pub(crate) const PAGE_BYTES: usize = 64 << 10;

#[derive(Serialize, Deserialize)]
pub(crate) struct Request {
    pub(crate) from: OwnedUserId,
    pub(crate) to: OwnedUserId,
    pub(crate) action: Action,
}

#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Action {
    /// Says that the new account has agreed.
    Start,
    /// Returns a [`RoomsPage`].
    Rooms { after: String },
    /// Invites the new account, and returns a [`Handover`].
    HandOver { room: OwnedRoomId },
    /// Returns a [`Profile`].
    Profile,
    /// Returns a [`DataPage`].
    Data { after: Seq },
    /// Returns a [`KeysPage`].
    Keys { cursor: Option<KeysCursor> },
    /// Says that everything is copied.
    Finish,
}

/// The rooms that can be handed over, in the order of their ids.
#[derive(Serialize, Deserialize)]
pub(crate) struct RoomsPage {
    pub(crate) rooms: Vec<OwnedRoomId>,
    pub(crate) next: Option<String>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Handover {
    pub(crate) may_join: bool,
}

pub(crate) type Profile = BTreeMap<String, RawJson>;

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct DataEntry {
    pub(crate) room: Option<OwnedRoomId>,
    pub(crate) kind: String,
    pub(crate) content: RawJson,
}

/// Account data, in the order in which it was set.
#[derive(Serialize, Deserialize)]
pub(crate) struct DataPage {
    pub(crate) entries: Vec<DataEntry>,
    pub(crate) next: Option<Seq>,
}

/// The description of a key backup.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct BackupHead {
    pub(crate) algorithm: String,
    pub(crate) auth_data: RawJson,
    /// The description of the recovery key as `key`, and the backup's key, encrypted with it, as `secret`.
    pub(crate) storage: RawJson,
}

/// Encrypted keys, as room, session and data.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct KeysPage {
    /// Set in the first page of a backup. It replaces what was copied before.
    pub(crate) head: Option<BackupHead>,
    pub(crate) sessions: Vec<(String, String, RawJson)>,
    pub(crate) next: Option<KeysCursor>,
}
