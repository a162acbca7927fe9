//! Whether what a hold keeps can ever be read. Without the archive, only members have the keys of an encrypted room.

use alphorn_archive_tables::room_name;
use alphorn_engine::ReadError;
use alphorn_model::Refusal;
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{principal::Principal, queries::Queries as _};

const ROOMS_MAX: usize = 2_000;

/// A room that a hold covers.
#[derive(Debug, Serialize, JsonSchema)]
struct HeldRoom {
    room_id: String,
    /// Its name, or some of its members.
    name: String,
}

/// The rooms of a hold, by how their messages can be read.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub(crate) struct HeldRooms {
    /// A case opens what was sent while they were archived.
    archived: Vec<HeldRoom>,
    /// The export of the hold has their plain text.
    unencrypted: Vec<HeldRoom>,
    /// They are encrypted and not archived, so the hold keeps only ciphertext.
    unreadable: Vec<HeldRoom>,
    /// Whether the hold has more than these 2,000 rooms.
    has_more: bool,
}

impl HeldRooms {
    pub(crate) fn read(reader: &Reader<'_>, hold: &str) -> Result<Self, ReadError> {
        let (mut rooms, mut last) = (Self::default(), 0);
        for _ in 0..ROOMS_MAX {
            let Some((nid, room_id)) = reader.next_held_room(hold, last)? else { break };
            let list = if reader.room_class(nid)?.is_some_and(|stored| !stored.class.archive.is_none()) {
                &mut rooms.archived
            } else if reader.state_event(nid, "m.room.encryption", "")?.is_some() {
                &mut rooms.unreadable
            } else {
                &mut rooms.unencrypted
            };
            list.push(HeldRoom { room_id, name: room_name(reader, nid)? });
            last = nid;
        }
        Ok(Self { has_more: reader.next_held_room(hold, last)?.is_some(), ..rooms })
    }
}

impl Principal {
    pub(crate) async fn held_rooms(&self, id: String) -> Result<HeldRooms, Refusal> {
        self.read(move |this, reader| HeldRooms::read(reader, &this.hold_in_force(reader, &id)?.id)).await
    }
}
