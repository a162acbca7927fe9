//! Imports chat systems that are not Matrix servers. Their exports are read completely before anything is written, and
//! then each channel becomes a room.

mod emoji;
mod message;
mod model;
mod people;
mod replay;
mod room;
mod staging;
mod text;

use std::collections::BTreeMap;

use alphorn_model::{Aggregate, Fact, OwnedRoomId, OwnedUserId, RawJson, fact::AccountFact};
use serde_json::{Map, Value, json};

use crate::{Result, Target, account::Receipt, archive::Archive};

pub(crate) use emoji::short_name;
pub(crate) use message::{Attachment, Card, Message, Reaction};
pub use model::WorkspaceOptions;
pub(crate) use model::{Channel, ChannelKind, Person, Status, Workspace};
use replay::Replay;
use room::ImportedRoom;
pub(crate) use staging::Staging;
pub(crate) use text::Dialect;

/// What the members of imported rooms need in their accounts.
#[derive(Default)]
struct MemberData {
    receipts: Vec<Receipt>,
    /// Direct chats with the other person.
    directs: Vec<(OwnedUserId, OwnedRoomId)>,
}

/// Imports people, channels and messages. The files of messages are in `archive`.
pub(crate) async fn import(
    target: &mut Target<'_>,
    workspace: &Workspace,
    archive: &Archive,
    options: &WorkspaceOptions,
) -> Result<()> {
    let people = people::import(target, workspace, options).await?;
    let mut channels: Vec<&Channel> = workspace.channels.values().collect();
    // Rooms refer to their space, and room lists are sorted by the position in the log.
    channels.sort_by_key(|channel| (channel.kind != ChannelKind::Space, workspace.last_time_us(&channel.id)));
    let mut spaces: BTreeMap<&str, ImportedRoom> = BTreeMap::new();
    let mut members: BTreeMap<OwnedUserId, MemberData> = BTreeMap::new();
    for channel in channels {
        let replay = Replay { workspace, archive, source: &options.source, people: &people, channel };
        let space = channel.space.as_deref().and_then(|space| spaces.get_mut(space));
        let Some(mut room) = replay.open(target, space.as_ref().map(|space| space.id())).await? else {
            continue;
        };
        replay.send_messages(target, &mut room).await?;
        room.writer.flush(target).await?;
        if let Some(space) = space {
            let (id, content) = (room.id().as_str(), json!({ "via": [target.engine.server_name()] }));
            space.set_state_once(target, "m.space.child", id, &content).await?;
        }
        if channel.kind == ChannelKind::Space {
            spaces.insert(&channel.id, room);
        } else if !room.writer.is_in_use {
            note_members(target, &room, channel, &mut members)?;
        }
    }
    for space in spaces.values_mut() {
        space.writer.flush(target).await?;
    }
    for (user, data) in members {
        target.put_receipts(&user, data.receipts, Vec::new()).await?;
        add_directs(target, &user, data.directs).await?;
    }
    Ok(())
}

/// Nobody should find years of history unread.
fn note_members(
    target: &Target<'_>,
    room: &ImportedRoom,
    channel: &Channel,
    members: &mut BTreeMap<OwnedUserId, MemberData>,
) -> Result<()> {
    let Some(latest) = room.writer.latest_event(target)? else { return Ok(()) };
    let joined = room.joined();
    for user in &joined {
        let data = members.entry(user.clone()).or_default();
        let (kind, event, ts) =
            ("m.read.private".to_owned(), latest.event_id.clone(), target.engine.now_ms());
        data.receipts.push(Receipt { room: room.id().clone(), kind, thread: None, event, ts });
        if channel.kind == ChannelKind::Direct && channel.members.len() == 2 {
            let other = room.members().find(|other| *other != user);
            data.directs.extend(other.map(|other| (other.clone(), room.id().clone())));
        }
    }
    Ok(())
}

async fn add_directs(
    target: &mut Target<'_>,
    user: &OwnedUserId,
    new: Vec<(OwnedUserId, OwnedRoomId)>,
) -> Result<()> {
    let stored = target.read(|reader| reader.account_datum(user.as_str(), "", "m.direct"))?;
    let mut directs: Map<String, Value> =
        stored.and_then(|stored| serde_json::from_str(stored.get()).ok()).unwrap_or_default();
    let mut is_changed = false;
    for (other, room) in new {
        if let Some(rooms) = directs.entry(other.as_str()).or_insert_with(|| json!([])).as_array_mut()
            && !rooms.iter().any(|known| known == room.as_str())
        {
            rooms.push(room.as_str().into());
            is_changed = true;
        }
    }
    if is_changed {
        let set = AccountFact::AccountDataSet {
            room: None,
            kind: "m.direct".to_owned(),
            content: RawJson::of(&directs)?,
        };
        target.append(Aggregate::User(user.to_string()), vec![Fact::Account(set)]).await?;
    }
    Ok(())
}
