//! Sends invitations, changes and cancellations. An e-mail stays in the outbox until its result is on the log.

use std::time::Duration;

use alphorn_engine::ReadError;
use alphorn_mail::{EventMail, MailError, Mailer, parse_address};
use alphorn_model::fact::MeetingFact;
use alphorn_model::meeting::{Meeting, Recurrence};
use alphorn_model::{Aggregate, Fact, Refusal, text::shorten, work_profile::EMAIL};
use alphorn_store::Reader;
use tokio::sync::watch;
use tokio::time::timeout;

use crate::calendar::Event;
use crate::changes::one_line;
use crate::queries::Queries as _;
use crate::schedule::Times;
use crate::service::{Meetings, name_of};
use crate::texts::Texts;

const PAGE: usize = 50;
const RETRY_INTERVAL: Duration = Duration::from_secs(30);
const REASON_CHARS_MAX: usize = 300;

/// Returns the address of an invitee, or the one in the profile of a user.
fn address_of(reader: &Reader<'_>, invitee: &str) -> Result<Option<String>, ReadError> {
    if !invitee.starts_with('@') {
        return Ok(Some(invitee.to_owned()));
    }
    let address =
        reader.profile_field(invitee, EMAIL)?.and_then(|value| serde_json::from_str(value.get()).ok());
    Ok(address.filter(|address: &String| parse_address(address).is_ok()))
}

/// Sends e-mails until the future is dropped. `changes` changes when a meeting is saved.
pub(crate) async fn send_mails(meetings: Meetings, mut changes: watch::Receiver<()>) {
    let Some(mailer) = &meetings.settings.mailer else { return std::future::pending().await };
    loop {
        changes.mark_unchanged();
        match meetings.send_waiting(mailer).await {
            Ok(true) => drop(changes.changed().await),
            Ok(false) => drop(timeout(RETRY_INTERVAL, changes.changed()).await),
            Err(error) => {
                tracing::warn!(%error, "could not send invitations to meetings, retrying");
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
        }
    }
}

impl Meetings {
    /// Returns false if the mail server has deferred an e-mail.
    async fn send_waiting(&self, mailer: &Mailer) -> anyhow::Result<bool> {
        let (mut after, mut is_complete) = ((String::new(), String::new()), true);
        loop {
            let page = self.engine.read(move |reader| Ok(reader.waiting_mails(&after, PAGE)?)).await?;
            for (id, invitee) in &page {
                is_complete &= self.send_one(mailer, id, invitee).await?;
            }
            let Some(last) = page.into_iter().next_back() else { return Ok(is_complete) };
            after = last;
        }
    }

    async fn send_one(&self, mailer: &Mailer, id: &str, invitee: &str) -> anyhow::Result<bool> {
        let (service, key) = (self.clone(), (id.to_owned(), invitee.to_owned()));
        let read = self.engine.read(move |reader| {
            let (id, invitee) = key;
            let meeting = reader.meeting(&id)?.ok_or_else(|| Refusal::internal())?;
            let is_cancelled = meeting.cancelled || !meeting.invitees.contains(&invitee);
            let Some(address) = address_of(reader, &invitee)? else { return Ok((meeting, None)) };
            let mail = service.compose(reader, &id, &meeting, Some(&address), is_cancelled)?;
            Ok((meeting, Some((address, mail))))
        });
        let (meeting, mail) = read.await?;
        let failure = match mail {
            // A colleague without an address has the invitation to the room.
            None => None,
            Some(_) if self.engine.now_ms() >= meeting.expires_at => Some("the meeting was over".to_owned()),
            Some((address, mail)) => match mailer.send_event(&address, mail).await {
                Ok(()) => None,
                Err(MailError::Deferred(_)) => return Ok(false),
                Err(MailError::Refused(reason)) => Some(shorten(&reason, REASON_CHARS_MAX)),
                Err(error) => return Err(error.into()),
            },
        };
        let fact = MeetingFact::Mailed { invitee: invitee.to_owned(), sequence: meeting.sequence, failure };
        self.engine.append_facts(Aggregate::Meeting(id.to_owned()), vec![Fact::Meeting(fact)]).await?;
        Ok(true)
    }

    /// Writes the e-mail to an attendee, or without one the file. The subject lacks the title, which can name a patient.
    pub(crate) fn compose(
        &self,
        reader: &Reader<'_>,
        id: &str,
        meeting: &Meeting,
        attendee: Option<&str>,
        is_cancelled: bool,
    ) -> Result<EventMail, ReadError> {
        let (texts, link, server) =
            (Texts::of(meeting.language), self.link_of(id, meeting), self.engine.server_name());
        let (name, reply_to) =
            (one_line(&name_of(reader, &meeting.organiser)?), address_of(reader, &meeting.organiser)?);
        let times = meeting.schedule.as_ref().map(Times::of).transpose()?;
        let mut lines = vec![meeting.title.clone()];
        lines.extend(times.as_ref().map(|times| describe(times, texts)));
        lines.push(if is_cancelled {
            texts.cancelled.to_owned()
        } else {
            format!("{}\r\n{link}", texts.join)
        });
        let subject = match meeting.sequence {
            _ if is_cancelled => texts.cancellation,
            0 => texts.invitation,
            _ => texts.change,
        };
        let fallback = format!("noreply@{}", server.host());
        let sender = self.settings.mailer.as_ref().map_or(&*fallback, Mailer::sender_address);
        let event = times.map(|times| Event {
            meeting,
            times,
            uid: format!("{id}@{server}"),
            link: &link,
            organiser_name: &name,
            organiser_address: reply_to.as_deref().unwrap_or(sender),
            attendee,
            is_cancelled,
        });
        Ok(EventMail {
            id: self.derive(&format!("mail {id} {} {attendee:?}", meeting.sequence), 32),
            subject: subject.replace("{name}", &name),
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
