//! Sends invitations, changes and cancellations. An e-mail stays in the outbox until its result is on the log.

use std::time::Duration;

use alphorn_engine::ReadError;
use alphorn_mail::{EventMail, MailError, Mailer, parse_address};
use alphorn_model::fact::MeetingFact;
use alphorn_model::meeting::{Meeting, MeetingSchedule, Recurrence};
use alphorn_model::{Aggregate, Fact, Refusal, text::shorten, work_profile::EMAIL};
use alphorn_store::Reader;
use alphorn_worker::{Backoff, NextRound, Worker};
use jiff::civil::Date;
use tokio::sync::watch;

use crate::calendar::Event;
use crate::changes::one_line;
use crate::dates::moved_days;
use crate::queries::Queries as _;
use crate::schedule::Times;
use crate::service::{Meetings, name_of};
use crate::texts::Texts;

const PAGE: usize = 50;
const RETRY_INTERVAL: Duration = Duration::from_secs(30);
const REASON_CHARS_MAX: usize = 300;

/// What an e-mail or a file is about.
#[derive(Clone, Copy, Default)]
pub(crate) struct Notice<'a> {
    /// The address of the recipient. A file has none.
    attendee: Option<&'a str>,
    is_uninvited: bool,
    /// The time that has to leave the recipient's calendar, because the meeting has none now.
    postponed: Option<&'a MeetingSchedule>,
    /// The day of a series, if it is only about that date.
    day: Option<Date>,
}

/// Returns the address of an invitee, or the one in the profile of a user.
fn address_of(reader: &Reader<'_>, invitee: &str) -> Result<Option<String>, ReadError> {
    if !invitee.starts_with('@') {
        return Ok(Some(invitee.to_owned()));
    }
    let address =
        reader.profile_field(invitee, EMAIL)?.and_then(|value| serde_json::from_str(value.get()).ok());
    Ok(address.filter(|address: &String| parse_address(address).is_ok()))
}

/// Sends e-mails until the future is dropped. `changes` changes when a meeting or the mail server is saved.
pub(crate) async fn send_mails(meetings: Meetings, changes: watch::Receiver<()>) {
    let round = || async {
        Ok(if meetings.settings.mail.current().is_none() || meetings.send_waiting().await? {
            NextRound::OnTrigger
        } else {
            NextRound::Within(RETRY_INTERVAL)
        })
    };
    let worker = Worker::new("invitations to meetings").on_change(&changes);
    worker.error_backoff(Backoff::constant(RETRY_INTERVAL)).run(round).await;
}

impl Meetings {
    /// Returns false if the mail server has deferred an e-mail, or was removed.
    async fn send_waiting(&self) -> anyhow::Result<bool> {
        let (mut after, mut is_complete) = ((String::new(), String::new()), true);
        loop {
            let page = self.engine.read(move |reader| Ok(reader.waiting_mails(&after, PAGE)?)).await?;
            for (id, invitee) in &page {
                is_complete &= self.send_one(id, invitee).await?;
            }
            let Some(last) = page.into_iter().next_back() else { return Ok(is_complete) };
            after = last;
        }
    }

    async fn send_one(&self, id: &str, invitee: &str) -> anyhow::Result<bool> {
        let (service, key) = (self.clone(), (id.to_owned(), invitee.to_owned()));
        let read = self.engine.read(move |reader| {
            let (id, invitee) = key;
            let meeting = reader.meeting(&id)?.ok_or_else(|| Refusal::internal())?;
            // A colleague without an address has the invitation to the room.
            let address = address_of(reader, &invitee)?.unwrap_or_default();
            let mails = if address.is_empty() || reader.has_left(&invitee)? {
                Vec::new()
            } else {
                service.mails_to(reader, &id, &meeting, &invitee, &address)?
            };
            Ok((meeting, address, mails))
        });
        let (meeting, address, mails) = read.await?;
        let mut failure = None;
        for mail in mails {
            if self.engine.now_ms() >= meeting.expires_at {
                failure = Some("the meeting was over".to_owned());
                break;
            }
            let Some(mailer) = self.settings.mail.next_turn().await else { return Ok(false) };
            match mailer.send_event(&address, mail).await {
                Ok(()) => {}
                Err(MailError::Deferred(_)) => return Ok(false),
                Err(MailError::Refused(reason)) => failure = Some(shorten(&reason, REASON_CHARS_MAX)),
                Err(error) => return Err(error.into()),
            }
        }
        let fact = MeetingFact::Mailed { invitee: invitee.to_owned(), sequence: meeting.sequence, failure };
        self.engine.append_facts(Aggregate::Meeting(id.to_owned()), vec![Fact::Meeting(fact)]).await?;
        Ok(true)
    }

    /// Returns the e-mails that make the calendar of an invitee agree with the meeting.
    fn mails_to(
        &self,
        reader: &Reader<'_>,
        id: &str,
        meeting: &Meeting,
        invitee: &String,
        address: &str,
    ) -> Result<Vec<EventMail>, ReadError> {
        let is_uninvited = !meeting.invitees.contains(invitee);
        // One person can be named by their account or by their address.
        for other in &meeting.invitees {
            if is_uninvited
                && address_of(reader, other)?.is_some_and(|other| other.eq_ignore_ascii_case(address))
            {
                return Ok(Vec::new());
            }
        }
        let postponed =
            meeting.postponement.as_ref().filter(|it| !it.newcomers.contains(invitee)).map(|it| &it.schedule);
        let mut days = vec![reader.day_of_mail(id, invitee)?.and_then(|day| day.parse().ok())];
        if let Some(times) =
            Times::of_meeting(meeting)?.filter(|_| days == [None] && !is_uninvited && !meeting.cancelled)
        {
            days.extend(moved_days(&times, self.engine.now_ms()).map(Some));
        }
        let notices =
            days.into_iter().map(|day| Notice { attendee: Some(address), is_uninvited, postponed, day });
        notices.map(|notice| self.compose(reader, id, meeting, notice)).collect()
    }

    /// Writes the e-mail to an attendee, or without one the file.
    pub(crate) fn compose(
        &self,
        reader: &Reader<'_>,
        id: &str,
        meeting: &Meeting,
        Notice { attendee, is_uninvited, postponed, day }: Notice<'_>,
    ) -> Result<EventMail, ReadError> {
        let (texts, link, server) =
            (Texts::of(meeting.language), self.link_of(id, meeting), self.engine.server_name());
        let (name, reply_to) =
            (one_line(&name_of(reader, &meeting.organiser)?), address_of(reader, &meeting.organiser)?);
        let times = Times::of_meeting(meeting)?.or(postponed.map(Times::of).transpose()?);
        let is_over = meeting.cancelled || is_uninvited;
        let is_cancelled = is_over
            || postponed.is_some()
            || times.as_ref().zip(day).is_some_and(|(times, day)| times.start_of(day).is_none());
        let mut lines = vec![meeting.title.clone()];
        if let Some(times) = &times {
            lines.extend(day.is_none().then(|| describe(times, texts)));
            let days = times
                .coming_days(self.engine.now_ms())
                .filter(|one| !is_over && day.is_none_or(|day| day == *one));
            lines.extend(days.filter_map(|day| describe_exception(times, day, texts)));
        }
        lines.extend(postponed.filter(|_| !is_over).map(|_| texts.postponed.to_owned()));
        lines.push(if is_over { texts.cancelled.to_owned() } else { format!("{}\r\n{link}", texts.join) });
        let dial_in = self.dial_in(reader, id, meeting)?.filter(|_| !is_over).map(|it| it.describe(texts));
        lines.extend(dial_in.clone());
        // Exchange names the entry after the subject. But mail servers log subjects, and a title can name a patient.
        let subject = match (meeting.title_in_subject, is_cancelled, meeting.sequence) {
            (true, true, _) => texts.cancelled_subject.replace("{title}", &meeting.title),
            (true, false, _) => meeting.title.clone(),
            (false, true, _) => texts.cancellation.replace("{name}", &name),
            (false, false, 0) => texts.invitation.replace("{name}", &name),
            (false, false, _) => texts.change.replace("{name}", &name),
        };
        let fallback = format!("noreply@{}", server.host());
        let mailer = self.settings.mail.current();
        let sender = mailer.as_deref().map_or(&*fallback, Mailer::sender_address);
        let event = times.map(|times| Event {
            meeting,
            times,
            uid: format!("{id}@{server}"),
            link: &link,
            dial_in,
            organiser_name: &name,
            organiser_address: reply_to.as_deref().unwrap_or(sender),
            attendee,
            is_cancelled,
            day,
        });
        Ok(EventMail {
            id: self.derive(&format!("mail {id} {} {attendee:?} {day:?}", meeting.sequence), 32),
            subject,
            text: lines.join("\r\n\r\n") + "\r\n",
            calendar: event.map(|event| (event.method(), event.write(self.engine.now_ms()))),
            reply_to,
        })
    }
}

fn describe(times: &Times, texts: &Texts) -> String {
    let Times { first, last, recurrence, .. } = times;
    let (day, end, zone) =
        (first.strftime(texts.day_format), times.end_of(first), first.time_zone().iana_name());
    let time =
        format!("{day}, {}–{} ({})", first.strftime("%H:%M"), end.strftime("%H:%M"), zone.unwrap_or("UTC"));
    let series = match recurrence {
        Recurrence::Once => return time,
        Recurrence::Daily => texts.daily,
        Recurrence::Weekdays => texts.weekdays,
        Recurrence::Weekly => texts.weekly,
    };
    format!("{time}\r\n{}", series.replace("{day}", &last.strftime(texts.day_format).to_string()))
}

fn describe_exception(times: &Times, day: Date, texts: &Texts) -> Option<String> {
    let zone = times.first.time_zone().iana_name().unwrap_or("UTC");
    let text = times.exceptions.get(&day)?.map_or_else(
        || texts.date_cancelled.to_owned(),
        |start| {
            texts.date_moved.replace(
                "{time}",
                &format!("{}, {} ({zone})", start.strftime(texts.day_format), start.strftime("%H:%M")),
            )
        },
    );
    Some(text.replace("{day}", &day.strftime(texts.day_format).to_string()))
}
