//! `GET /_matrix/client/v3/rooms/{roomId}/members`. Specification: Client-Server API, "Getting events for
//! a room".

use alphorn_engine::ReadError;
use alphorn_engine::view::{EventHead, View, VisibleEvent};
use alphorn_http::{App, Client, JsonResponse, Path, Query, Result};
use alphorn_model::{OwnedRoomId, Position, Refusal};
use alphorn_store::Membership;
use axum::extract::State;
use serde::Deserialize;

use crate::access::{self, VisibleRoom};

#[derive(Deserialize)]
pub(super) struct Params {
    at: Option<String>,
    membership: Option<String>,
    not_membership: Option<String>,
}

struct MembersQuery {
    at: Option<Position>,
    membership: Option<Membership>,
    not_membership: Option<Membership>,
}

pub(super) async fn members(
    State(app): State<App>,
    client: Client,
    Path(room): Path<OwnedRoomId>,
    Query(params): Query<Params>,
) -> Result {
    let membership = |name: Option<String>| {
        name.map(|name| {
            Membership::parse(&name)
                .ok_or_else(|| Refusal::invalid_param(format!("invalid membership '{name}'")))
        })
        .transpose()
    };
    let at = params.at.filter(|at| !at.is_empty()).map(|at| access::position(&at)).transpose()?;
    let query = MembersQuery {
        at,
        membership: membership(params.membership)?,
        not_membership: membership(params.not_membership)?,
    };
    let response = access::read_as(&app, &client, move |view| {
        let room = VisibleRoom::open(view, &room)?;
        let chunk = access::array(view, &collect(view, &room, &query)?)?;
        Ok(format!("{{\"chunk\":{chunk}}}"))
    })
    .await?;
    Ok(JsonResponse::new(response))
}

fn collect(
    view: &View<'_>,
    room: &VisibleRoom,
    query: &MembersQuery,
) -> Result<Vec<VisibleEvent>, ReadError> {
    let at = query.at.unwrap_or(Position::END).min(room.last_visible);
    let positions = view.state_of_at(room.row.nid, "m.room.member", at)?;
    let mut events = Vec::new();
    for event in view.events_at(positions.into_iter().map(|(_, position)| position))? {
        let membership = membership_of(&event)?;
        let is = |wanted: Option<Membership>| wanted.map(|wanted| membership == Some(wanted));
        if is(query.membership).unwrap_or(true) && !is(query.not_membership).unwrap_or(false) {
            events.push(event);
        }
    }
    Ok(events)
}

/// Returns the membership in a member event. Redactions preserve it.
fn membership_of(event: &VisibleEvent) -> Result<Option<Membership>, ReadError> {
    #[derive(Deserialize)]
    struct Content {
        membership: String,
    }
    let content: Option<Content> = serde_json::from_str(EventHead::parse(event)?.content.get()).ok();
    Ok(content.and_then(|content| Membership::parse(&content.membership)))
}
