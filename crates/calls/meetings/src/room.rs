//! The room of a meeting.

use alphorn_client_calls::rules::{RULES_EVENT, is_host};
use alphorn_domain::{MemberDetails, MembershipChange, NewEvent, NewRoom, Preset};
use alphorn_engine::{
    ReadError, RoomCommand, check_class_allows_calls, direct_room_class, member_details, view::EventHead,
};
use alphorn_model::meeting::Meeting;
use alphorn_model::{OwnedRoomId, OwnedUserId, RawJson, Refusal, RoomId};
use alphorn_store::{Membership, Reader};
use serde_json::{Value, json};

use crate::service::Meetings;

/// The type of the state event from which clients learn that a meeting has changed.
pub(crate) const MEETING_EVENT: &str = "io.alphorn.meeting";

/// The type of the state event with which hosts allow telephones.
pub(crate) const TELEPHONES_EVENT: &str = "io.alphorn.call.telephones";

/// What differs between the rooms of meetings.
pub(crate) struct RoomOptions {
    pub(crate) class: Option<String>,
    pub(crate) town_hall: bool,
    pub(crate) telephones: bool,
    pub(crate) unlisted: bool,
}

pub(crate) fn raw(content: &Value) -> Result<RawJson, Refusal> {
    RawJson::of(content).map_err(|error| Refusal::caused_by(&error))
}

/// Returns the membership of a user in a room.
pub fn membership(reader: &Reader<'_>, room: &RoomId, user: &str) -> Result<Option<Membership>, ReadError> {
    let Some(room) = reader.room(room.as_str())? else { return Ok(None) };
    Ok(reader.member(room.nid, user)?.map(|member| member.membership))
}

/// Returns whether hosts have changed the join rule, so that nobody else can ask to join.
pub(crate) fn is_locked(reader: &Reader<'_>, room: i64) -> Result<bool, ReadError> {
    let Some(event) = reader.state_event(room, "m.room.join_rules", "")? else { return Ok(true) };
    let content: Value = serde_json::from_str(EventHead::parse(&event)?.content.get()).unwrap_or_default();
    Ok(content["join_rule"] != "knock")
}

/// Returns whether hosts allow telephones. `None` if nobody has decided that.
pub(crate) fn host_decision(reader: &Reader<'_>, meeting: &Meeting) -> Result<Option<bool>, ReadError> {
    let Some(room) = reader.room(meeting.room.as_str())? else { return Ok(None) };
    let Some(event) = reader.state_event(room.nid, TELEPHONES_EVENT, "")? else { return Ok(None) };

    let content: Value = serde_json::from_str(EventHead::parse(&event)?.content.get()).unwrap_or_default();
    Ok(Some(event.redacted_by.is_none() && content["allowed"] == true))
}

impl Meetings {
    /// Creates the room. It gets the stricter one of the chosen class and that of the organiser's department.
    pub(crate) async fn create_room(
        &self,
        organiser: &OwnedUserId,
        title: &str,
        options: RoomOptions,
    ) -> Result<OwnedRoomId, Refusal> {
        let mut room = NewRoom::new(organiser.clone(), self.settings.room_version.clone());
        let user = organiser.to_string();
        let chosen = options.class;
        let read = self.engine.read(move |reader| {
            let profile = member_details(reader, &user)?;
            let class = direct_room_class(reader, chosen.as_deref(), &[user])?;
            if let Some(stored) = reader.classes()?.iter().find(|stored| Some(&stored.id) == class.as_ref()) {
                check_class_allows_calls(&stored.class)?;
            }
            Ok((profile, class))
        });
        (room.creator_profile, room.class) = read.await?;
        room.name = Some(title.to_owned());
        room.preset = Some(Preset::PrivateChat);
        for (event_type, content) in [
            ("m.room.encryption", json!({ "algorithm": "m.megolm.v1.aes-sha2" })),
            ("m.room.join_rules", json!({ "join_rule": "knock" })),
            ("m.room.history_visibility", json!({ "history_visibility": "joined" })),
            (RULES_EVENT, json!({ "mode": if options.town_hall { "presenters" } else { "open" } })),
        ] {
            room.initial_state.push((event_type.to_owned(), String::new(), raw(&content)?));
        }
        if options.telephones {
            room.initial_state.push((
                TELEPHONES_EVENT.to_owned(),
                String::new(),
                raw(&json!({ "allowed": true }))?,
            ));
        }
        if options.unlisted {
            room.creation_content.insert("io.alphorn.phone_call".to_owned(), true.into());
        }

        let events = json!({
            "m.room.encryption": 100,
            "m.room.history_visibility": 100,
            "m.room.power_levels": 50,
            "m.room.server_acl": 100,
            "m.room.tombstone": 150,
            "org.matrix.msc3401.call.member": 0,
        });
        room.power_level_content_override
            .extend([("events".to_owned(), events), ("invite".to_owned(), 50.into())]);
        self.engine.create_room(room).await
    }

    pub(crate) async fn is_host(&self, room: &OwnedRoomId, user: &OwnedUserId) -> Result<bool, Refusal> {
        Ok(is_host(&self.engine.room(room).power_levels().await?, user))
    }

    pub(crate) async fn set_state(
        &self,
        room: &OwnedRoomId,
        sender: &OwnedUserId,
        event_type: &str,
        content: &Value,
    ) -> Result<(), Refusal> {
        let event = NewEvent::new(sender.clone(), event_type, Some(String::new()), raw(content)?);
        self.engine.room(room).execute(RoomCommand::Event(event)).await.map(drop)
    }

    /// Returns the membership and the profile of a user.
    pub(crate) async fn member(
        &self,
        room: &OwnedRoomId,
        user: &OwnedUserId,
    ) -> Result<(Option<Membership>, MemberDetails), Refusal> {
        let (room, user) = (room.clone(), user.to_string());
        self.engine
            .read(move |reader| Ok((membership(reader, &room, &user)?, member_details(reader, &user)?)))
            .await
    }

    /// Invites a user in the name of a host, unless they are in the room or invited.
    pub(crate) async fn invite(
        &self,
        room: &OwnedRoomId,
        host: &OwnedUserId,
        user: OwnedUserId,
    ) -> Result<(), Refusal> {
        let (membership, details) = self.member(room, &user).await?;
        if matches!(membership, Some(Membership::Join | Membership::Invite)) {
            return Ok(());
        }
        self.change_membership(room, MembershipChange::Invite { sender: host.clone(), target: user, details })
            .await
    }

    pub(crate) async fn change_membership(
        &self,
        room: &OwnedRoomId,
        change: MembershipChange,
    ) -> Result<(), Refusal> {
        self.engine.room(room).execute(RoomCommand::Membership(change)).await.map(drop)
    }
}
