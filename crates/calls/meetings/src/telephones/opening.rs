//! The meetings that the server opens for telephones: the conference of an alert, and a call to one phone.

use alphorn_client_calls::rules::RULES_EVENT;
use alphorn_domain::{MemberDetails, MembershipChange};
use alphorn_engine::direct_room_class;
use alphorn_model::alert::Language;
use alphorn_model::meeting::Meeting;
use alphorn_model::{OwnedUserId, Refusal, TimestampMs, UserId};
use alphorn_store::Membership;
use serde_json::json;

use super::{TELEPHONES_EVENT, forbidden, host_decision, meeting};
use crate::changes::{MeetingInput, NewMeeting};
use crate::guests::{LIFETIME_MS, are_allowed, class_admits_guests};
use crate::service::Meetings;

fn organiser_of(meeting: &Meeting) -> Result<OwnedUserId, Refusal> {
    UserId::parse(&meeting.organiser).map_err(|error| Refusal::caused_by(&error))
}

impl Meetings {
    /// Opens the meeting for an occasion with telephones allowed, unless it exists. Returns its id.
    pub async fn open_conference(
        &self,
        occasion: &str,
        organiser: &OwnedUserId,
        (title, language): (&str, Language),
        lifetime_ms: TimestampMs,
    ) -> Result<String, Refusal> {
        let id = self.id_for(occasion);
        let input = MeetingInput::with_telephones(title, language);

        self.create(
            &id,
            organiser,
            NewMeeting { input, lifetime_ms: Some(lifetime_ms), ..NewMeeting::default() },
        )
        .await?;
        Ok(id)
    }

    /// Allows telephones in the name of the organiser, unless a host has decided that.
    pub async fn allow_telephones_by_default(&self, id: String) -> Result<(), Refusal> {
        let read = self.engine.read(move |reader| {
            let meeting = meeting(reader, &id)?;
            Ok(host_decision(reader, &meeting)?.is_none().then_some(meeting))
        });
        let Some(meeting) = read.await? else { return Ok(()) };

        self.set_state(&meeting.room, &organiser_of(&meeting)?, TELEPHONES_EVENT, &json!({ "allowed": true }))
            .await
    }

    /// Opens the meeting for a call to one telephone, unless it exists.
    pub async fn open_unlisted(
        &self,
        id: &str,
        caller: &OwnedUserId,
        (title, language): (&str, Language),
    ) -> Result<Meeting, Refusal> {
        let user = caller.to_string();
        let is_allowed = self.engine.read(move |reader| {
            let id = direct_room_class(reader, None, &[user])?;
            let class = reader.classes()?.into_iter().find(|stored| Some(&stored.id) == id.as_ref());
            Ok(are_allowed(reader)? && class.is_none_or(|stored| class_admits_guests(&stored.class)))
        });
        if !is_allowed.await? {
            return Err(forbidden());
        }

        let input = MeetingInput::with_telephones(title, language);
        let new =
            NewMeeting { input, lifetime_ms: Some(LIFETIME_MS), unlisted: true, ..NewMeeting::default() };
        self.create(id, caller, new).await
    }

    /// Ends the call of an unlisted meeting, and takes the caller out of its room.
    pub async fn close_unlisted(&self, meeting: &Meeting) -> Result<(), Refusal> {
        let user = organiser_of(meeting)?;
        if self.member(&meeting.room, &user).await?.0 != Some(Membership::Join) {
            return Ok(());
        }

        self.set_state(&meeting.room, &user, RULES_EVENT, &json!({ "ended": true })).await?;
        self.change_membership(
            &meeting.room,
            MembershipChange::Leave { user, details: MemberDetails::default() },
        )
        .await
    }
}
