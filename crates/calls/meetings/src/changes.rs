//! Creating, changing and cancelling meetings. Every request can be repeated.

use std::collections::BTreeSet;

use alphorn_client_calls::rules::RULES_EVENT;
use alphorn_domain::{MemberDetails, MembershipChange};
use alphorn_model::alert::Language;
use alphorn_model::fact::MeetingFact;
use alphorn_model::feature_level::{FOURTH, Feature, THIRD};
use alphorn_model::meeting::{DateException, Meeting, MeetingSchedule, Postponement};
use alphorn_model::text::shorten;
use alphorn_model::{Aggregate, ErrorCode, Fact, OwnedUserId, Refusal, TimestampMs, UserId};
use alphorn_store::Membership;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::json;

use crate::dates::{exceptions_with, only_day, remaining_exceptions};
use crate::queries::Queries as _;
use crate::room::{MEETING_EVENT, RoomOptions, TELEPHONES_EVENT, host_decision, membership};
use crate::schedule::{Times, milliseconds};
use crate::service::{Meetings, is_current, name_of};
use crate::texts::Texts;

const TITLE_CHARS_MAX: usize = 200;
pub(crate) const INVITEES_MAX: usize = 100;

/// The most meetings with a working link that a list shows, and that somebody can be in when they create another one.
pub(crate) const MEETINGS_MAX: usize = 500;

/// How long a link works: without a time, and after the last occurrence.
const UNSCHEDULED_MS: TimestampMs = 30 * AFTERWARDS_MS;
const AFTERWARDS_MS: TimestampMs = 24 * 3_600_000;

/// What hosts decide about a meeting.
#[derive(Debug, Clone, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub(crate) struct MeetingInput {
    /// At most 200 characters. By default, it names the organiser. Everybody with the link can read it.
    title: String,
    /// Whether the title is the subject of e-mails, after which Exchange names the entry. By default true, or unchanged.
    title_in_subject: Option<bool>,
    /// The language of invitations.
    language: Language,
    /// When it takes place. Without a time, its link works for 30 days.
    schedule: Option<MeetingSchedule>,
    /// At most 100 user ids and e-mail addresses.
    pub(crate) invitees: Vec<String>,
    /// Whether telephones can take part. The server and the phone system then hear the call. By default false, or unchanged.
    pub(crate) telephones: Option<bool>,
}

impl MeetingInput {
    pub(crate) fn with_telephones(title: &str, language: Language) -> Self {
        let title = shorten(title, TITLE_CHARS_MAX);
        Self { title, language, title_in_subject: Some(false), telephones: Some(true), ..Self::default() }
    }
}

/// A new meeting.
#[derive(Debug, Clone, Default, Deserialize, JsonSchema)]
pub(crate) struct NewMeeting {
    /// Chosen by the caller. A repeated request with the same id returns the same meeting.
    pub(crate) transaction_id: String,
    #[serde(flatten)]
    pub(crate) input: MeetingInput,
    /// Whether only hosts and presenters speak.
    #[serde(default)]
    pub(crate) town_hall: bool,
    /// The id of the class of its room.
    #[serde(default)]
    pub(crate) class: Option<String>,
    /// How long it lasts, if the server opens it. The organiser's other meetings then cannot prevent it.
    #[serde(skip)]
    pub(crate) lifetime_ms: Option<TimestampMs>,
    #[serde(skip)]
    pub(crate) unlisted: bool,
}

/// Joins the words of a text with single spaces, and removes the characters that change its direction.
pub(crate) fn one_line(text: &str) -> String {
    let text = text.replace(|letter| matches!(letter, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}'), "");
    let words = text.split(|letter: char| letter.is_whitespace() || letter.is_control());
    words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ")
}

/// Returns a user id, or an address as mail programs copy it.
fn parse_invitee(text: &str) -> Result<String, Refusal> {
    let inner =
        text.rsplit_once('<').and_then(|(_, rest)| rest.split_once('>')).map_or(text, |(inner, _)| inner);
    let inner = inner.trim().trim_start_matches("mailto:");
    if UserId::parse(inner).is_ok() {
        return Ok(inner.to_owned());
    }
    let invalid = |_| Refusal::invalid_param(format!("{:?} is no e-mail address", shorten(text, 80)));
    alphorn_mail::parse_address(inner).map(|_| inner.to_lowercase()).map_err(invalid)
}

fn expiry(times: Option<Times>, now: TimestampMs) -> Result<TimestampMs, Refusal> {
    let Some(times) = times else { return Ok(now + UNSCHEDULED_MS) };
    let end =
        milliseconds(&times.end_of(
            &times.final_start().ok_or_else(|| Refusal::invalid_param("all dates would be cancelled"))?,
        ));
    if end <= now {
        return Err(Refusal::invalid_param("the meeting would be in the past"));
    }
    Ok(end + AFTERWARDS_MS)
}

impl Meetings {
    /// Checks and completes what a host has entered.
    async fn check(&self, host: &OwnedUserId, input: MeetingInput) -> Result<MeetingInput, Refusal> {
        let title = one_line(&input.title);
        if title.chars().count() > TITLE_CHARS_MAX {
            return Err(Refusal::invalid_param(format!(
                "the title is longer than {TITLE_CHARS_MAX} characters"
            )));
        }
        if input.invitees.len() > INVITEES_MAX {
            let message =
                format!("a meeting has at most {INVITEES_MAX} invitees: send the link to further people");
            return Err(Refusal::invalid_param(message));
        }
        let invitees =
            input.invitees.iter().map(|text| parse_invitee(text)).collect::<Result<BTreeSet<_>, _>>()?;
        let (host, own) = (host.to_string(), self.engine.server_name().to_string());
        let read = self.engine.read(move |reader| {
            for user in
                invitees.iter().filter(|it| it.starts_with('@') && alphorn_store::server_of(it) == own)
            {
                if reader.account(user)?.is_none_or(|account| account.deactivated || account.guest) {
                    return Err(Refusal::invalid_param(format!("{user} has no account")).into());
                }
            }
            let default = Texts::of(input.language).title.replace("{name}", &name_of(reader, &host)?);
            let title = if title.is_empty() { shorten(&one_line(&default), TITLE_CHARS_MAX) } else { title };
            Ok(MeetingInput { title, invitees: invitees.into_iter().collect(), ..input })
        });
        read.await
    }

    /// Creates a meeting, unless one with this id exists.
    pub(crate) async fn create(
        &self,
        id: &str,
        organiser: &OwnedUserId,
        new: NewMeeting,
    ) -> Result<Meeting, Refusal> {
        self.engine.check_feature(Feature { level: THIRD, path: "Fact.Meeting" }).await?;
        let MeetingInput { title, title_in_subject, language, schedule, invitees, .. } =
            self.check(organiser, new.input.clone()).await?;
        let (wanted, user, now) = (id.to_owned(), organiser.to_string(), self.engine.now_ms());
        let read = self.engine.read(move |reader| {
            Ok((reader.meeting(&wanted)?, reader.meetings_of(&user, now, MEETINGS_MAX)?.len()))
        });
        let meeting = match read.await? {
            (Some(existing), _) => existing,
            (None, MEETINGS_MAX..) if new.lifetime_ms.is_none() => {
                let message = format!("you are in {MEETINGS_MAX} meetings: cancel or leave some of them");
                return Err(Refusal::new(ErrorCode::BadState, message).with_status(409));
            }
            (None, _) => {
                let expires_at = match new.lifetime_ms {
                    Some(lifetime) => now + lifetime,
                    None => expiry(schedule.as_ref().map(Times::of).transpose()?, now)?,
                };
                let options = RoomOptions {
                    class: new.class,
                    town_hall: new.town_hall,
                    telephones: new.input.telephones == Some(true),
                    unlisted: new.unlisted,
                };
                let room = self.create_room(organiser, &title, options).await?;
                let organiser = organiser.to_string();
                let (link_since, sequence, cancelled) = (now, 0, false);
                let meeting = Meeting {
                    room,
                    organiser,
                    title,
                    language,
                    schedule,
                    invitees,
                    link_since,
                    expires_at,
                    sequence,
                    cancelled,
                    title_in_subject: title_in_subject.unwrap_or(true),
                    exceptions: Vec::new(),
                    postponement: None,
                    unlisted: new.unlisted,
                };
                self.save(id, move |before| Ok(before.cloned().unwrap_or_else(|| meeting.clone()))).await?
            }
        };
        if meeting.organiser == organiser.as_str() && meeting.sequence == 0 {
            self.update_room(id, &meeting, organiser).await?;
        }
        Ok(meeting)
    }

    /// Opens the meeting for an occasion, such as an alert, unless it is open. Returns its id and its link.
    ///
    /// # Errors
    /// If nothing can be written now.
    pub async fn open_for(
        &self,
        occasion: &str,
        organiser: &OwnedUserId,
        (title, language): (&str, Language),
        invitees: Vec<String>,
    ) -> Result<(String, String), Refusal> {
        let (id, now) = (self.id_for(occasion), self.engine.now_ms());
        let input = MeetingInput {
            title: shorten(title, TITLE_CHARS_MAX),
            language,
            schedule: None,
            invitees,
            title_in_subject: Some(false),
            telephones: None,
        };
        let created = self.create(&id, organiser, NewMeeting { input, ..NewMeeting::default() }).await?;
        if created.organiser == organiser.as_str() {
            // The link also works for those who cannot be invited to the room.
            self.invite_colleagues(&created, organiser).await;
        }
        let reopen = move |before: Option<&Meeting>| match before
            .cloned()
            .ok_or_else(|| Refusal::internal())?
        {
            meeting if is_current(&meeting, now) => Ok(meeting),
            meeting => {
                Ok(Meeting { link_since: now, expires_at: now + UNSCHEDULED_MS, cancelled: false, ..meeting })
            }
        };
        let meeting = self.save(&id, reopen).await?;
        Ok((id.clone(), self.link_of(&id, &meeting)))
    }

    /// Stores a meeting if it has changed, with the e-mails that follow from that. A change of `sequence` notifies everybody.
    pub(crate) async fn save(
        &self,
        id: &str,
        change: impl Fn(Option<&Meeting>) -> Result<Meeting, Refusal> + Send + Sync + 'static,
    ) -> Result<Meeting, Refusal> {
        let (id, sends_mail) = (id.to_owned(), self.settings.mail.current().is_some());
        let decision = self.engine.decide(Aggregate::Meeting(id.clone()), move |reader| {
            let before = reader.meeting(&id)?;
            let mut meeting = change(before.as_ref())?;
            if reader.feature_level()? < FOURTH {
                (meeting.title_in_subject, meeting.postponement) = (false, None);
            }
            if before.as_ref() == Some(&meeting) {
                return Ok((Vec::new(), meeting));
            }
            let notify = if sends_mail { affected(before.as_ref(), &meeting) } else { Vec::new() };
            let day = before.as_ref().and_then(|before| only_day(before, &meeting));
            meeting.sequence = before.map_or(0, |before| before.sequence + 1);
            Ok((
                vec![Fact::Meeting(MeetingFact::Saved { meeting: Box::new(meeting.clone()), notify, day })],
                meeting,
            ))
        });
        decision.await
    }

    /// Makes the room agree with the meeting.
    pub(crate) async fn update_room(
        &self,
        id: &str,
        meeting: &Meeting,
        host: &OwnedUserId,
    ) -> Result<(), Refusal> {
        let room = &meeting.room;
        self.set_state(room, host, MEETING_EVENT, &json!({ "id": id, "sequence": meeting.sequence })).await?;
        if meeting.cancelled {
            return self.set_state(room, host, RULES_EVENT, &json!({ "ended": true })).await;
        }
        self.set_state(room, host, "m.room.name", &json!({ "name": meeting.title })).await
    }

    /// Invites the colleagues among the invitees to the room, unless a host has removed them. Returns those for whom that
    /// failed, with the reason.
    pub(crate) async fn invite_colleagues(
        &self,
        meeting: &Meeting,
        host: &OwnedUserId,
    ) -> Vec<(String, String)> {
        let mut failures = Vec::new();
        for user in meeting.invitees.iter().filter_map(|invitee| UserId::parse(invitee).ok()) {
            let is_welcome = self
                .member(&meeting.room, &user)
                .await
                .is_ok_and(|(membership, _)| membership != Some(Membership::Ban));
            if is_welcome && let Err(refusal) = self.invite(&meeting.room, host, user.clone()).await {
                failures.push((user.to_string(), refusal.message));
            }
        }
        failures
    }

    /// Returns a meeting that a user is in, or is invited to.
    pub(crate) async fn find(&self, id: &str, user: &OwnedUserId) -> Result<Meeting, Refusal> {
        let (id, user) = (id.to_owned(), user.to_string());
        let read = self.engine.read(move |reader| {
            let Some(meeting) = reader.meeting(&id)? else { return Ok(None) };
            let is_in = matches!(
                membership(reader, &meeting.room, &user)?,
                Some(Membership::Join | Membership::Invite)
            );
            Ok(is_in.then_some(meeting))
        });
        read.await?.ok_or_else(|| Refusal::not_found("meeting not found"))
    }

    /// Returns a meeting of which a user is a host.
    pub async fn find_hosted(&self, id: &str, host: &OwnedUserId) -> Result<Meeting, Refusal> {
        let meeting = self.find(id, host).await?;
        if !self.is_host(&meeting.room, host).await? {
            return Err(Refusal::forbidden("only hosts of the meeting can do this"));
        }
        Ok(meeting)
    }

    /// Applies a change of a host.
    async fn modify(
        &self,
        id: &str,
        host: &OwnedUserId,
        change: impl Fn(Meeting) -> Result<Meeting, Refusal> + Send + Sync + 'static,
    ) -> Result<Meeting, Refusal> {
        let before = self.find_hosted(id, host).await?;
        let meeting =
            self.save(id, move |before| change(before.cloned().ok_or_else(|| Refusal::internal())?)).await?;
        self.update_room(id, &meeting, host).await?;
        let affected =
            before.invitees.iter().filter(|invitee| meeting.cancelled || !meeting.invitees.contains(invitee));
        for target in affected.filter_map(|invitee| UserId::parse(invitee).ok()) {
            // After a cancellation, members keep the chat.
            let has_to_go = match self.member(&meeting.room, &target).await?.0 {
                Some(Membership::Join) => !meeting.cancelled,
                other => other == Some(Membership::Invite),
            };
            if has_to_go && !self.is_host(&meeting.room, &target).await? {
                let kick = MembershipChange::Kick {
                    sender: host.clone(),
                    target,
                    details: MemberDetails::default(),
                };
                self.change_membership(&meeting.room, kick).await?;
            }
        }
        Ok(meeting)
    }

    pub(crate) async fn change(
        &self,
        id: &str,
        host: &OwnedUserId,
        input: MeetingInput,
    ) -> Result<Meeting, Refusal> {
        let (input, now) = (self.check(host, input).await?, self.engine.now_ms());
        // Invalid input must not switch telephones on.
        let stored = self.find_hosted(id, host).await?;
        changed(&stored, &input, now)?;

        let has_new_dial_in = self.switch_telephones(stored, host, input.telephones).await?;
        let change = move |before: Meeting| {
            Ok(Meeting {
                sequence: before.sequence + u32::from(has_new_dial_in),
                ..changed(&before, &input, now)?
            })
        };
        self.modify(id, host, change).await
    }

    /// Returns true if the invitations gain or lose the dial-in number.
    async fn switch_telephones(
        &self,
        meeting: Meeting,
        host: &OwnedUserId,
        allowed: Option<bool>,
    ) -> Result<bool, Refusal> {
        let Some(allowed) = allowed else { return Ok(false) };
        let room = meeting.room.clone();
        if self.engine.read(move |reader| host_decision(reader, &meeting)).await?.unwrap_or(false) == allowed
        {
            return Ok(false);
        }

        self.set_state(&room, host, TELEPHONES_EVENT, &json!({ "allowed": allowed })).await?;
        Ok(self.phone_system().dial_in_number.is_some())
    }

    pub(crate) async fn change_date(
        &self,
        id: &str,
        host: &OwnedUserId,
        date: DateException,
    ) -> Result<Meeting, Refusal> {
        let now = self.engine.now_ms();
        let change = move |mut meeting: Meeting| {
            check_not_cancelled(&meeting)?;
            meeting.exceptions = exceptions_with(&meeting, &date, now)?;
            meeting.expires_at = meeting.expires_at.max(expiry(Times::of_meeting(&meeting)?, 0)?);
            Ok(meeting)
        };
        self.modify(id, host, change).await
    }

    pub(crate) async fn replace_link(&self, id: &str, host: &OwnedUserId) -> Result<Meeting, Refusal> {
        let now = self.engine.now_ms();
        self.modify(id, host, move |before| {
            Ok(Meeting { link_since: now.max(before.link_since + 1), ..before })
        })
        .await
    }

    pub(crate) async fn cancel(&self, id: &str, host: &OwnedUserId) -> Result<Meeting, Refusal> {
        self.modify(id, host, |before| Ok(Meeting { cancelled: true, ..before })).await
    }
}

fn changed(before: &Meeting, input: &MeetingInput, now: TimestampMs) -> Result<Meeting, Refusal> {
    check_not_cancelled(before)?;
    let MeetingInput { title, title_in_subject, language, schedule, invitees, .. } = input.clone();
    let title_in_subject = title_in_subject.unwrap_or(before.title_in_subject);
    let mut after = Meeting { title, title_in_subject, language, schedule, invitees, ..before.clone() };
    after.postponement = postponement(before, &after);
    if after.schedule != before.schedule {
        after.exceptions = remaining_exceptions(before, &after)?;
        after.expires_at = expiry(Times::of_meeting(&after)?, now)?;
    }
    Ok(after)
}

fn check_not_cancelled(meeting: &Meeting) -> Result<(), Refusal> {
    if meeting.cancelled {
        return Err(Refusal::new(ErrorCode::BadState, "the meeting is cancelled").with_status(409));
    }
    Ok(())
}

fn postponement(before: &Meeting, after: &Meeting) -> Option<Postponement> {
    let new = before.schedule.clone().map(|schedule| Postponement { schedule, newcomers: Vec::new() });
    let Postponement { schedule, newcomers } =
        new.or_else(|| before.postponement.clone()).filter(|_| after.schedule.is_none())?;
    let is_new = |invitee: &&String| newcomers.contains(invitee) || !before.invitees.contains(invitee);
    Some(Postponement { schedule, newcomers: after.invitees.iter().filter(is_new).cloned().collect() })
}

/// Returns who needs an e-mail: everybody after a change of the event, and otherwise those who were added or removed.
fn affected(before: Option<&Meeting>, after: &Meeting) -> Vec<String> {
    let event = |it: &Meeting| {
        (
            it.title.clone(),
            it.schedule.clone(),
            it.exceptions.clone(),
            it.title_in_subject,
            it.link_since,
            it.cancelled,
            it.sequence,
        )
    };
    let earlier: BTreeSet<&String> = before.iter().flat_map(|before| &before.invitees).collect();
    let present: BTreeSet<&String> = after.invitees.iter().collect();
    let is_same_event = before.is_some_and(|before| event(before) == event(after));
    (if is_same_event { &earlier ^ &present } else { &earlier | &present }).into_iter().cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invitees_are_accepted_as_people_paste_them() {
        for text in [" Eva@Example.org ", "Keller, Eva <eva@example.org>", "mailto:eva@example.org"] {
            assert_eq!(parse_invitee(text).unwrap(), "eva@example.org");
        }
        assert_eq!(parse_invitee("@eva:example.org").unwrap(), "@eva:example.org");
        for text in ["eva", "eva@example.org\r\nBcc: x@example.org", ""] {
            assert!(parse_invitee(text).is_err(), "{text}");
        }
    }
}
