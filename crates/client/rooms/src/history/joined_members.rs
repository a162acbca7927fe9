//! `GET /_matrix/client/v3/rooms/{roomId}/joined_members`. Specification: Client-Server API, "Getting
//! events for a room".

use alphorn_engine::{ReadError, view::View};
use alphorn_http::{App, Client, JsonResponse, Path, Result};
use alphorn_model::{OwnedRoomId, Refusal};
use alphorn_store::Membership;
use axum::extract::State;
use serde_json::{Map, Value, json};

use crate::access::{self, VisibleRoom};

/// The maximum number of members in a response. Larger rooms need `/members`.
const MEMBERS_MAX: usize = 100_000;

pub(super) async fn joined_members(
    State(app): State<App>,
    client: Client,
    Path(room): Path<OwnedRoomId>,
) -> Result {
    client.require_not_guest()?;
    let joined = access::read_as(&app, &client, move |view| {
        let room = VisibleRoom::open(view, &room)?;
        let is_member = room.visibility.membership_now() == Some(Membership::Join);
        if !is_member && !room.visibility.world_readable() {
            return Err(Refusal::forbidden("you are not a member of this room").into());
        }
        collect(view, room.row.nid)
    })
    .await?;
    JsonResponse::from_value(&json!({ "joined": joined }))
}

fn collect(view: &View<'_>, room: i64) -> Result<Map<String, Value>, ReadError> {
    let mut joined = Map::new();
    for member in view.reader.members_with_membership(room, Membership::Join, MEMBERS_MAX)? {
        let Some(event) = view.state_now(room, "m.room.member", &member.user)? else { continue };
        let content: Map<String, Value> =
            serde_json::from_str(view.content(&event)?.get()).unwrap_or_default();
        let mut profile = Map::new();
        for (field, name) in [("display_name", "displayname"), ("avatar_url", "avatar_url")] {
            let text = content.get(name).filter(|text| text.is_string());
            profile.insert(field.to_owned(), text.cloned().unwrap_or_default());
        }
        joined.insert(member.user, Value::Object(profile));
    }
    Ok(joined)
}
