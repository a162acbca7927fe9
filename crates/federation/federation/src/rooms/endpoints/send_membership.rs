//! `PUT /send_join`, `PUT /send_knock` and `PUT /send_leave`. This server places the event, and sends it to the others.
//! Specification: Server-Server API, "Joining Rooms", "Restricted rooms", "Knocking upon a room", "Leaving Rooms
//! (Rejecting Invites)".

use alphorn_domain::graph::{UnverifiedEvent, VerifiedEvent};
use alphorn_engine::graph::{ServerView, StateResponse};
use alphorn_http::{JsonResponse, Path, Query, Result, empty_object, federation::SignedRequest};
use alphorn_model::{OwnedRoomId, RawJson, Refusal, UserId, json::text_at};
use alphorn_store::Membership;
use axum::extract::State;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::state::pdus;
use crate::rooms::{
    Shared, SharedRooms,
    fetch::Peer,
    room::Room,
    verification::{RawEvent, refusal_for},
};

/// The room, and an event id that is ignored: the id follows from the event.
type Target = Path<(OwnedRoomId, String)>;

#[derive(Deserialize)]
pub(super) struct JoinParams {
    #[serde(default)]
    omit_members: bool,
}

#[derive(Serialize)]
struct JoinResponse {
    origin: String,
    event: RawJson,
    state: Vec<RawJson>,
    auth_chain: Vec<RawJson>,
    members_omitted: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    servers_in_room: Vec<String>,
}

pub(super) async fn send_join(
    State(rooms): State<SharedRooms>,
    Path((id, _)): Target,
    Query(params): Query<JoinParams>,
    request: SignedRequest,
) -> Result {
    JsonResponse::from_value(&join(&rooms, &id, request, params.omit_members).await?)
}

pub(super) async fn send_join_v1(
    State(rooms): State<SharedRooms>,
    Path((id, _)): Target,
    request: SignedRequest,
) -> Result {
    JsonResponse::from_value(&(200, join(&rooms, &id, request, false).await?))
}

pub(super) async fn send_knock(
    State(rooms): State<SharedRooms>,
    Path((id, _)): Target,
    request: SignedRequest,
) -> Result {
    rooms.accept_membership(&id, &request, Membership::Knock).await?;
    let read =
        rooms.engine().read(move |reader| ServerView::open(reader, &id, &request.origin)?.description(None));
    JsonResponse::from_value(&json!({ "knock_room_state": read.await? }))
}

pub(super) async fn send_leave(
    State(rooms): State<SharedRooms>,
    Path((id, _)): Target,
    request: SignedRequest,
) -> Result {
    rooms.accept_membership(&id, &request, Membership::Leave).await?;
    empty_object()
}

pub(super) async fn send_leave_v1(
    State(rooms): State<SharedRooms>,
    Path((id, _)): Target,
    request: SignedRequest,
) -> Result {
    rooms.accept_membership(&id, &request, Membership::Leave).await?;
    JsonResponse::from_value(&json!([200, {}]))
}

async fn join(
    rooms: &SharedRooms,
    id: &OwnedRoomId,
    request: SignedRequest,
    omit_members: bool,
) -> Result<JoinResponse> {
    let event = rooms.accept_membership(id, &request, Membership::Join).await?;
    let (own, origin) = (rooms.engine().server_name().to_string(), request.origin.to_string());
    let _permit = request.wait_for(rooms.state_responses.acquire()).await?;
    let read = rooms.read_for_member(id, request.origin, move |reader, stored, view| {
        let state = view.state_before(&event.pdu.event_id, !omit_members)?;
        let StateResponse { state, auth_chain } =
            state.ok_or_else(|| Refusal::forbidden("the join is outdated"))?;
        let servers = reader.room_servers(stored.nid)?;
        Ok(JoinResponse {
            origin: own,
            event: (*event.json).clone(),
            state: pdus(state),
            auth_chain: pdus(auth_chain),
            members_omitted: omit_members,
            servers_in_room: servers
                .iter()
                .filter(|server| omit_members && **server != origin)
                .cloned()
                .collect(),
        })
    });
    Ok(read.await?)
}

impl Shared {
    /// Checks and places the event with which a user of the origin gets a membership.
    async fn accept_membership(
        &self,
        id: &OwnedRoomId,
        request: &SignedRequest,
        membership: Membership,
    ) -> Result<VerifiedEvent> {
        let room = self.resident_room(id, &request.origin).await?.room;
        let text: RawEvent = request.json(&self.app).await?;
        let mut event = UnverifiedEvent::parse(&text, id, &room.rules).map_err(refusal_for)?;
        let pdu = event.pdu();
        if pdu.sender.server_name() != request.origin {
            return Err(Refusal::forbidden("the sender does not belong to your server").into());
        }
        if !pdu.is_state("m.room.member", pdu.sender.as_str())
            || pdu.membership() != Some(membership.as_str())
        {
            let message = format!(
                "expected an event with which the sender gets the membership `{}`",
                membership.as_str()
            );
            return Err(Refusal::invalid_param(message).into());
        }
        if membership != Membership::Leave {
            // This refuses what the rules of a room do not cover: closed rooms, and the conditions of restricted ones.
            self.engine().room(id).template(pdu.sender.clone(), membership).await?;
        }
        if membership == Membership::Join
            && room.rules.authorization.restricted_join_rule
            && self.is_authoriser(&event)
        {
            event = event.countersign(self.engine().signer(), &room.rules).map_err(refusal_for)?;
        }
        let event = self.verify(&room, &request.origin, event).await?;
        let event = self.with_policy_signature(&room, event).await?;
        self.await_previous(&room, request, &event).await?;
        self.submit_event(&room, event.clone(), None).await?;
        Ok(event)
    }

    fn is_authoriser(&self, join: &UnverifiedEvent) -> bool {
        let content: Value = serde_json::from_str(join.pdu().content.get()).unwrap_or_default();
        let user =
            text_at(&content, "/join_authorised_via_users_server").and_then(|user| UserId::parse(user).ok());
        user.is_some_and(|user| user.server_name() == self.engine().server_name())
    }

    /// Waits until this node has the previous events. Another node of the cluster may have made the template.
    async fn await_previous(
        &self,
        room: &Room,
        request: &SignedRequest,
        event: &VerifiedEvent,
    ) -> Result<(), Refusal> {
        let peer = Peer { shared: self, room, server: &request.origin };
        match peer.unplaced(event.pdu.prev_events.clone()).await?.is_empty() {
            true => Ok(()),
            false => self.engine().read_barrier().await,
        }
    }
}
