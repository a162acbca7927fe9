//! Which servers may fetch a file (`docs/decisions/0073`). As for clients, knowing the id is usually enough. The residency
//! of a room also applies to the files that may belong to it.

use alphorn_engine::{Engine, ReadError, member_details, view::EventHead};
use alphorn_http::federation::Federation;
use alphorn_model::{Position, ServerName, json};
use alphorn_store::{MediaRow, Member, Membership, Reader, server_of};
use serde_json::Value;

const RESIDENCY: &str = "io.alphorn.residency";

/// Returns true if a file of this server may go to another server.
pub(crate) fn may_fetch(
    reader: &Reader<'_>,
    federation: &(dyn Federation + 'static),
    file: &MediaRow,
    server: &ServerName,
) -> Result<bool, ReadError> {
    if let Some(room) = reader.media_room(&file.id)? {
        let Some(room) = reader.room(&room)? else { return Ok(false) };
        let takes_part = reader.is_server_in_room(room.nid, server.as_str())?
            || reader.had_member_at(room.nid, server.as_str(), Membership::Invite, Position::END)?;
        // Files of other rooms can be forwarded to rooms with other servers.
        return Ok(federation.has_room_access(reader, room.nid, server)?
            && (takes_part || Engine::residency(reader, room.nid)?.is_empty()));
    }
    let uri = format!("mxc://{}/{}", server_of(&file.user), file.id);
    if member_details(reader, &file.user)?.avatar_url == Some(uri) {
        return Ok(true);
    }
    // The file may be in an encrypted message of any room that its uploader is or was in.
    let labels = federation.site(server).map_or(&[][..], |site| &site.labels);
    let (mut is_restricted, mut shares_room) = (false, false);
    for member in reader.rooms_of(&file.user)? {
        let needed = needed_labels(reader, federation, &member)?;
        if needed.iter().any(|label| !labels.contains(label)) {
            return Ok(false);
        }
        is_restricted |= !needed.is_empty();
        shares_room = shares_room || reader.is_server_in_room(member.room, server.as_str())?;
    }
    Ok(shares_room || !is_restricted)
}

/// Returns the labels that a room demands for the files of a member. The administrators of any room could abuse this to
/// block them. So a residency counts only if the user was joined under it, and this server has its labels.
fn needed_labels(
    reader: &Reader<'_>,
    federation: &(dyn Federation + 'static),
    member: &Member,
) -> Result<Vec<String>, ReadError> {
    let labels = if member.membership == Membership::Join {
        Engine::residency(reader, member.room)?
    } else {
        residency_at_leave(reader, member)?
    };
    Ok(if labels.iter().all(|label| federation.labels().contains(label)) { labels } else { Vec::new() })
}

/// Returns the residency of a room when a user was last joined to it.
fn residency_at_leave(reader: &Reader<'_>, member: &Member) -> Result<Vec<String>, ReadError> {
    if reader.state_position(member.room, RESIDENCY, "")?.is_none() {
        return Ok(Vec::new());
    }
    let mut left_at = member.position;
    for (changed_at, _) in
        reader.state_entry_history(member.room, "m.room.member", &member.user)?.into_iter().rev()
    {
        if reader.membership_at(member.room, &member.user, changed_at)? == Some(Membership::Join) {
            let Some(event) = reader.state_event_at(member.room, RESIDENCY, "", left_at)? else { break };
            let content: Value =
                serde_json::from_str(EventHead::parse(&event)?.content.get()).unwrap_or_default();
            return Ok(json::items(&content, "labels")
                .filter_map(Value::as_str)
                .map(str::to_owned)
                .collect());
        }
        left_at = changed_at;
    }
    Ok(Vec::new())
}
