//! `POST /_alphorn/v1/rooms/{roomId}/entitlements`: says which messages a member was entitled to when they were sent.
//! Clients ask before they pass on a message key (`docs/decisions/0111-members-repair-missing-keys.md`).

use std::collections::BTreeMap;

use alphorn_domain::read::HistoryVisibility;
use alphorn_engine::{
    ReadError,
    view::{EventHead, View},
};
use alphorn_http::{App, Client, Json, JsonBody, Path, Result};
use alphorn_model::{OwnedRoomId, OwnedUserId, Position, Refusal};
use alphorn_store::Membership;
use axum::extract::State;
use serde::{Deserialize, Serialize};

use crate::access::{self, VisibleRoom};

const EVENTS_MAX: usize = 200;
/// How many of a member's latest membership events are searched for the invite.
const MEMBERSHIP_EVENTS_MAX: usize = 20;

#[derive(Deserialize)]
pub(crate) struct Body {
    user_id: OwnedUserId,
    event_ids: Vec<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
enum Entitlement {
    /// The user was among the recipients.
    Recipient,
    /// The user came later, and the room shares its history.
    SharedHistory,
    None,
}

#[derive(Default, Serialize)]
pub(crate) struct Entitlements {
    /// Events that the caller cannot see are missing.
    events: BTreeMap<String, Entitlement>,
    /// Who invited the user, if the user is the caller.
    #[serde(skip_serializing_if = "Option::is_none")]
    invited_by: Option<String>,
}

pub(crate) async fn post(
    State(app): State<App>,
    client: Client,
    Path(room): Path<OwnedRoomId>,
    JsonBody(body): JsonBody<Body>,
) -> Result<Json<Entitlements>> {
    if body.event_ids.len() > EVENTS_MAX {
        return Err(Refusal::invalid_param(format!("`event_ids` has more than {EVENTS_MAX} entries")).into());
    }
    let response = access::read_as(&app, &client, move |view| {
        // An author who has left may be the only one with a key.
        let (room, user) = (VisibleRoom::open_for_state(view, &room)?.row.nid, body.user_id.as_str());
        // A key also opens the later messages of its session, so former members get none.
        let is_member = view.reader.membership_at(room, user, Position::END)? == Some(Membership::Join);
        let mut response = Entitlements::default();
        for id in body.event_ids {
            let Some(event) = view.reader.event(&id)?.filter(|event| event.room == room) else { continue };
            if view.is_visible(room, event.position)? {
                let found = is_member.then(|| entitlement(view, room, user, event.position)).transpose()?;
                response.events.insert(id, found.unwrap_or(Entitlement::None));
            }
        }
        if user == view.user() {
            response.invited_by = inviter(view, room)?;
        }
        Ok(response)
    });
    Ok(Json(response.await?))
}

fn entitlement(view: &View<'_>, room: i64, user: &str, at: Position) -> Result<Entitlement, ReadError> {
    let setting = view.reader.state_event_at(room, "m.room.history_visibility", "", at)?;
    let setting = setting.as_ref().map(EventHead::parse).transpose()?;
    let visibility = HistoryVisibility::from_content(setting.map(|setting| setting.content));
    Ok(match (view.reader.membership_at(room, user, at)?, visibility) {
        (Some(Membership::Join), _) => Entitlement::Recipient,
        (_, HistoryVisibility::Joined) => Entitlement::None,
        (Some(Membership::Invite), _) => Entitlement::Recipient,
        (_, HistoryVisibility::Invited) => Entitlement::None,
        (_, HistoryVisibility::Shared | HistoryVisibility::WorldReadable) => Entitlement::SharedHistory,
    })
}

/// Returns the sender of the invite with which the caller's membership began.
fn inviter(view: &View<'_>, room: i64) -> Result<Option<String>, ReadError> {
    let history = view.reader.state_entry_history(room, "m.room.member", view.user())?;
    for (from, event) in history.into_iter().rev().take(MEMBERSHIP_EVENTS_MAX) {
        match (view.reader.membership_at(room, view.user(), from)?, view.reader.event_at(event)?) {
            (Some(Membership::Join), _) => {}
            (Some(Membership::Invite), Some(event)) => {
                return Ok(Some(EventHead::parse(&event)?.sender.into_owned()));
            }
            _ => break,
        }
    }
    Ok(None)
}
