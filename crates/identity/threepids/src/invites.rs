//! Invites the owner of an e-mail address or phone number. Specification: Client-Server API, "Third-party invites".

use alphorn_domain::{MembershipChange, NewEvent, server_access::RESIDENCY};
use alphorn_engine::{RoomCommand, budget::Subject, member_details};
use alphorn_http::{App, Result, ThirdPartyInvite};
use alphorn_model::{ErrorCode, OwnedRoomId, OwnedUserId, RawJson, Refusal};
use serde_json::{Value, json};

use crate::{bindings::TEXT_BYTES_MAX, identity_server::Connection, room, settings::Threepids};

/// What the identity server is told about the room for its e-mail: the field, and the state that it comes from.
const ROOM_DETAILS: [(&str, &str, &str); 4] = [
    ("room_name", "m.room.name", "name"),
    ("room_alias", "m.room.canonical_alias", "alias"),
    ("room_join_rules", "m.room.join_rules", "join_rule"),
    ("room_type", "m.room.create", "type"),
];

impl Threepids {
    /// Returns the identity server of a valid invite.
    pub(crate) fn server_of_invite<'a>(&'a self, invite: &'a ThirdPartyInvite) -> Result<Connection<'a>> {
        if self.settings.identity_servers.is_empty() {
            let message = "inviting by e-mail address or phone number is not enabled on this server";
            return Err(Refusal::new(ErrorCode::ThreepidDenied, message).into());
        }
        let ThirdPartyInvite { id_server, id_access_token, medium, address } = invite;
        if [id_server, id_access_token, medium, address].iter().any(|field| field.is_empty()) {
            return Err(Refusal::missing_param(
                "missing `id_server`, `id_access_token`, `medium` or `address`",
            )
            .into());
        }
        if !["email", "msisdn"].contains(&medium.as_str()) || address.len() > TEXT_BYTES_MAX {
            return Err(Refusal::invalid_param("invalid `medium` or `address`").into());
        }
        self.identity_server(id_server)
    }

    pub(crate) async fn send_invite(
        &self,
        app: &App,
        sender: &OwnedUserId,
        room_id: &OwnedRoomId,
        invite: &ThirdPartyInvite,
    ) -> Result<()> {
        let (server, engine) = (self.server_of_invite(invite)?, app.engine());
        let mut request = describe(app, sender.clone(), room_id.clone()).await?;
        app.limits().check("identity server", Subject::User(sender.to_string()))?;
        let command = if let Some(target) = server.look_up(invite).await? {
            let name = target.to_string();
            let details = engine.read(move |reader| member_details(reader, &name)).await?;
            RoomCommand::Membership(MembershipChange::Invite { sender: sender.clone(), target, details })
        } else {
            request["medium"] = invite.medium.as_str().into();
            request["address"] = invite.address.as_str().into();
            let (token, content) = server.store_invite(&invite.id_access_token, &request).await?;
            let content = RawJson::of(&content).map_err(|error| Refusal::caused_by(&error))?;
            RoomCommand::Event(NewEvent::new(sender.clone(), room::INVITE, Some(token), content))
        };
        engine.room(room_id).execute(command).await?;
        Ok(())
    }
}

/// Returns what the identity server is told about the sender and the room, if the sender may invite.
async fn describe(app: &App, sender: OwnedUserId, room_id: OwnedRoomId) -> Result<Value, Refusal> {
    app.engine().read_barrier().await?;
    let read = app.engine().read(move |reader| {
        let row = room::open_for_inviter(reader, &room_id, &sender)?;
        if room::state(reader, &row, RESIDENCY)?.as_object().is_some_and(|content| !content.is_empty()) {
            let message = "the residency of this room does not allow telling an identity server about it";
            return Err(Refusal::new(ErrorCode::ThreepidDenied, message).into());
        }
        let mut request = json!({ "room_id": room_id, "sender": sender });
        if let Some(name) = member_details(reader, sender.as_str())?.displayname {
            request["sender_display_name"] = name.into();
        }
        for (field, event_type, key) in ROOM_DETAILS {
            if let Some(text) = room::state(reader, &row, event_type)?[key].as_str() {
                request[field] = text.into();
            }
        }
        Ok(request)
    });
    read.await
}
