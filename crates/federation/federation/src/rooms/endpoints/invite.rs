//! `PUT /invite`. Specification: Server-Server API, "Inviting to a room".

use alphorn_domain::{Pdu, graph::UnverifiedEvent};
use alphorn_engine::{budget::Subject, check_invite_permission};
use alphorn_http::{JsonResponse, Path, Result, federation::SignedRequest};
use alphorn_model::{ErrorCode, OwnedRoomId, OwnedUserId, RawJson, Refusal, ServerName, UserId};
use axum::extract::State;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::rooms::{
    Shared, SharedRooms,
    residency_audit::Attempt,
    room::Room,
    verification::{RawEvent, refusal_for},
};

/// The limits of the state that describes a room. Further events are left out.
const STRIPPED_EVENTS_MAX: usize = 20;
const STRIPPED_BYTES_MAX: usize = 64 << 10;

/// The room, and an event id that is ignored: the id follows from the event.
type Target = Path<(OwnedRoomId, String)>;

#[derive(Default, Deserialize)]
struct InviteState {
    #[serde(default)]
    invite_room_state: Vec<RawEvent>,
}

pub(super) async fn invite(
    State(rooms): State<SharedRooms>,
    Path((id, _)): Target,
    request: SignedRequest,
) -> Result {
    #[derive(Deserialize)]
    struct Body {
        room_version: String,
        event: RawEvent,
        #[serde(default)]
        invite_room_state: Vec<RawEvent>,
    }
    let body: Body = request.json(&rooms.app).await?;
    let room = Room::new(id, &body.room_version).map_err(|refusal| {
        Refusal::new(ErrorCode::IncompatibleRoomVersion, refusal.message)
            .with("room_version", body.room_version)
    })?;
    let event = rooms.accept_invite(&room, &request.origin, &body.event, &body.invite_room_state).await?;
    JsonResponse::from_value(&json!({ "event": event }))
}

/// Only rooms of versions 1 and 2, which have the same format, use this.
pub(super) async fn invite_v1(
    State(rooms): State<SharedRooms>,
    Path((id, _)): Target,
    request: SignedRequest,
) -> Result {
    #[derive(Deserialize)]
    struct Body {
        #[serde(default)]
        unsigned: InviteState,
    }
    let (event, body): (RawEvent, Body) = (request.json(&rooms.app).await?, request.json(&rooms.app).await?);
    let event = rooms
        .accept_invite(&Room::new(id, "1")?, &request.origin, &event, &body.unsigned.invite_room_state)
        .await?;
    JsonResponse::from_value(&json!([200, { "event": event }]))
}

/// Converts the state that came with an invite or knock to stripped state. Specification: Client-Server API, "Stripped
/// state".
pub(crate) fn strip_state(events: &[RawEvent], membership: &Pdu) -> Vec<RawJson> {
    #[derive(Serialize, Deserialize)]
    struct Stripped {
        r#type: String,
        state_key: String,
        sender: OwnedUserId,
        #[serde(skip_serializing_if = "Option::is_none")]
        origin_server_ts: Option<u64>,
        content: serde_json::Map<String, serde_json::Value>,
    }
    let mut size_bytes = 0;
    let parse = |event: &RawEvent| alphorn_model::json::parse::<Stripped>(event.get().as_bytes()).ok();
    let others = events
        .iter()
        .take(STRIPPED_EVENTS_MAX)
        .filter_map(parse)
        .filter(|event| !membership.is_state(&event.r#type, &event.state_key));
    let others = others.map(|event| Stripped {
        origin_server_ts: event.origin_server_ts.filter(|_| event.r#type == "m.room.create"),
        ..event
    });
    let fits = |event: &RawJson| {
        size_bytes += event.get().len();
        size_bytes <= STRIPPED_BYTES_MAX
    };
    others.filter_map(|event| RawJson::of(&event).ok()).take_while(fits).collect()
}

impl Shared {
    /// Checks an invite, shows it to the user, and returns it with the signature of this server.
    async fn accept_invite(
        &self,
        room: &Room,
        origin: &ServerName,
        text: &RawEvent,
        state: &[RawEvent],
    ) -> Result<RawJson> {
        let event = UnverifiedEvent::parse(text, &room.id, &room.rules).map_err(refusal_for)?;
        let pdu = event.pdu();
        let invitee = pdu.state_key.as_deref().filter(|_| pdu.membership() == Some("invite"));
        let invitee = invitee
            .and_then(|user| UserId::parse(user).ok())
            .filter(|user| user.server_name() == self.engine().server_name());
        let invitee =
            invitee.ok_or_else(|| Refusal::invalid_param("expected an invite of a user of this server"))?;
        if pdu.sender.server_name() != origin {
            return Err(Refusal::forbidden("the sender does not belong to your server").into());
        }
        // Nothing is signed that the inviting server has not signed.
        self.verify(room, origin, event.clone()).await?;
        self.check_invite(room, origin, invitee).await?;
        let signed = event.countersign(self.engine().signer(), &room.rules).map_err(refusal_for)?;
        let event = self.verify(room, origin, signed).await?;
        let (json, stripped_state) = ((*event.json).clone(), strip_state(state, &event.pdu));
        self.engine().graph(&room.id).set_unverified_membership(&room.version, event, stripped_state).await?;
        Ok(json)
    }

    pub(crate) async fn check_invite(
        &self,
        room: &Room,
        origin: &ServerName,
        invitee: OwnedUserId,
    ) -> Result<()> {
        let is_site = self.is_site(origin);
        if !is_site {
            if !self.options.invites_from_strangers {
                return Err(Refusal::forbidden("this server does not accept invites from yours").into());
            }
            self.app.limits().check("invite from server", Subject::User(origin.to_string()))?;
            self.app.limits().check("invite to user", Subject::User(invitee.to_string()))?;
        }
        let (server, origin) = (origin, origin.to_owned());
        let read = self.read_room(&room.id, move |reader, federation, stored| {
            if let Some(stored) = stored.filter(|stored| stored.is_resident) {
                federation.check_room_access(reader, stored.nid, &origin)?;
            }
            // Only sites learn that an account does not exist.
            if is_site && reader.account(invitee.as_str())?.is_none_or(|account| account.deactivated) {
                return Err(Refusal::forbidden(format!("there is no user {invitee}")).into());
            }
            check_invite_permission(reader, &invitee)
        });
        Ok(self.audit_residency(Attempt::Membership, (&room.id, server), read.await).await?)
    }
}
