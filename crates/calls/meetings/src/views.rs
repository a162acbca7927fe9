//! What people who are in a meeting see of it.

use alphorn_engine::ReadError;
use alphorn_model::alert::Language;
use alphorn_model::meeting::{Meeting, MeetingSchedule};
use alphorn_model::{OwnedUserId, Refusal, TimestampMs};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::{INVITEES_MAX, MEETINGS_MAX};
use crate::dates::{SeriesDate, coming_dates};
use crate::door::Door;
use crate::queries::Queries as _;
use crate::schedule::Occurrence;
use crate::service::{Meetings, name_of};
use crate::telephones::{DialIn, TelephoneAccess};

/// A meeting in a list.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct MeetingSummary {
    id: String,
    room_id: String,
    title: String,
    /// The name of the organiser.
    organiser: String,
    schedule: Option<MeetingSchedule>,
    next: Option<Occurrence>,
    /// The link, which begins with `public_base_url`, or with the server's name.
    link: String,
    /// When the link stops working.
    expires_at: TimestampMs,
    cancelled: bool,
}

/// Your meetings whose links have not expired.
#[derive(Serialize, JsonSchema)]
pub(crate) struct MeetingList {
    meetings: Vec<MeetingSummary>,
    /// Whether this server sends invitations by e-mail.
    sends_mail: bool,
}

/// An invitation that has not reached somebody.
#[derive(Serialize, JsonSchema)]
struct UnsentInvitation {
    invitee: String,
    /// Why it was given up. Null while it waits for the mail server.
    failure: Option<String>,
}

/// A meeting. Only hosts see who is invited.
#[derive(Serialize, JsonSchema)]
pub(crate) struct MeetingDetails {
    meeting: MeetingSummary,
    is_host: bool,
    door: Door,
    telephones: TelephoneAccess,
    dial_in: Option<DialIn>,
    language: Language,
    title_in_subject: bool,
    /// The coming dates of a series.
    dates: Vec<SeriesDate>,
    invitees: Vec<String>,
    unsent: Vec<UnsentInvitation>,
}

impl Meetings {
    fn summary(
        &self,
        reader: &Reader<'_>,
        id: String,
        meeting: &Meeting,
    ) -> Result<MeetingSummary, ReadError> {
        Ok(MeetingSummary {
            room_id: meeting.room.to_string(),
            title: meeting.title.clone(),
            organiser: name_of(reader, &meeting.organiser)?,
            schedule: meeting.schedule.clone(),
            next: Occurrence::next(meeting, self.engine.now_ms()),
            link: self.link_of(&id, meeting),
            expires_at: meeting.expires_at,
            cancelled: meeting.cancelled,
            id,
        })
    }

    pub(crate) async fn list(&self, user: &OwnedUserId) -> Result<MeetingList, Refusal> {
        let (service, user, now) = (self.clone(), user.to_string(), self.engine.now_ms());
        let read = self.engine.read(move |reader| {
            let found = reader.meetings_of(&user, now, MEETINGS_MAX)?.into_iter();
            found.map(|(id, meeting)| service.summary(reader, id, &meeting)).collect()
        });
        Ok(MeetingList { meetings: read.await?, sends_mail: self.settings.mail.current().is_some() })
    }

    /// `refused` has the invitees who could not be invited to the room, with the reason.
    pub(crate) async fn details(
        &self,
        id: String,
        meeting: Meeting,
        user: &OwnedUserId,
        refused: Vec<(String, String)>,
    ) -> Result<MeetingDetails, Refusal> {
        let (service, is_host) = (self.clone(), self.is_host(&meeting.room, user).await?);
        let read = self.engine.read(move |reader| {
            let mails = if is_host { reader.unsent_mails(&id, 2 * INVITEES_MAX)? } else { Vec::new() };
            let unsent = refused.into_iter().map(|(invitee, reason)| (invitee, Some(reason))).chain(mails);
            Ok(MeetingDetails {
                telephones: service.telephone_access(reader, &meeting)?,
                dial_in: service.dial_in(reader, &id, &meeting)?,
                meeting: service.summary(reader, id, &meeting)?,
                is_host,
                door: Door::of(reader, &meeting, service.engine.now_ms())?,
                language: meeting.language,
                title_in_subject: meeting.title_in_subject,
                dates: coming_dates(&meeting, service.engine.now_ms())?,
                invitees: if is_host { meeting.invitees } else { Vec::new() },
                unsent: unsent.map(|(invitee, failure)| UnsentInvitation { invitee, failure }).collect(),
            })
        });
        read.await
    }
}
