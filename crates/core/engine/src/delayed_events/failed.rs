//! Scheduled messages that were not sent although their author wanted it (`docs/decisions/0176`).
//!
//! Such a message stays listed with its error until she dismisses it, for a month at most. Its content stays no longer
//! than it would have in the room. Reads hide what has expired, and a worker removes it.

use std::time::Duration;

use alphorn_model::{
    Aggregate, Fact, Refusal, TimestampMs,
    fact::{DelayedEvent, DelayedEventError, DelayedEventFact},
    feature_level,
    text::shorten,
};
use alphorn_store::{DelayedEventStatus, FailedEvent, Reader, ScheduledEvent};
use alphorn_worker::{NextRound, Outcome, Worker};

use super::PAGE;
use crate::{AccountHandle, Engine, ReadError, call_membership::ends_call};

/// How long a failed message is listed.
const LISTED_MS: TimestampMs = 30 * 24 * 60 * 60 * 1_000;

/// How often failed messages are examined while there are any. The lifetime of a room can change at any time.
const EXPIRY_INTERVAL: Duration = Duration::from_mins(10);

const ERROR_CHARS_MAX: usize = 300;

const EMPTY_CONTENT: &str = "{}";

/// What has reached the end of its lifetime.
enum Expired {
    Content,
    Entry,
}

/// Returns the fact for an event that has failed. Only messages are kept for their author: clients show
/// neither state events nor those that end a call.
pub(crate) fn failure_fact(
    reader: &Reader<'_>,
    event: &DelayedEvent,
    reason: &Refusal,
) -> Result<Fact, ReadError> {
    let is_message = event.state_key.is_none() && !ends_call(&event.event_type, &event.content);
    let is_kept = is_message && reader.feature_level()? >= feature_level::SEVENTH;

    let error = is_kept.then(|| DelayedEventError {
        errcode: reason.code.as_str().to_owned(),
        error: shorten(&reason.message, ERROR_CHARS_MAX),
    });
    Ok(Fact::DelayedEvent(DelayedEventFact::Ended { id: event.id.clone(), sent: false, error }))
}

/// Both lifetimes start when the message was due, or at its failure if that was later.
fn expired(
    reader: &Reader<'_>,
    failed: &FailedEvent,
    now: TimestampMs,
) -> Result<Option<Expired>, ReadError> {
    let event = &failed.scheduled.event;
    let age = now.saturating_sub(failed.failed_at.max(failed.scheduled.due()));
    if age >= LISTED_MS {
        return Ok(Some(Expired::Entry));
    }

    let Some(room) = reader.room(event.room.as_str())? else { return Ok(None) };
    let has_expired = reader.message_lifetime(&room)?.is_some_and(|lifetime| age >= lifetime);
    Ok((has_expired && event.content.get() != EMPTY_CONTENT).then_some(Expired::Content))
}

impl AccountHandle<'_> {
    /// Returns the user's failed messages, each with true if its content has expired and must not be shown.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn failed_events(self) -> Result<Vec<(FailedEvent, bool)>, Refusal> {
        let (user, now) = (self.user().to_string(), self.engine().now_ms());
        let read = self.engine().read(move |reader| {
            let mut listed = Vec::new();
            for failed in reader.failed_events_of(&user)? {
                match expired(reader, &failed, now)? {
                    None => listed.push((failed, false)),
                    Some(Expired::Content) => listed.push((failed, true)),
                    Some(Expired::Entry) => {}
                }
            }
            Ok(listed)
        });
        read.await
    }
}

impl Engine {
    /// Ends a refused event, unless it has ended in the meantime.
    pub(super) async fn fail_delayed_event(
        &self,
        scheduled: &ScheduledEvent,
        reason: Refusal,
    ) -> Result<(), Refusal> {
        let id = scheduled.event.id.clone();
        self.ephemeral().forget_delay(&id);
        self.decide(Aggregate::User(scheduled.user.clone()), move |reader| -> Result<_, ReadError> {
            let Some(DelayedEventStatus::Scheduled(scheduled)) = reader.delayed_event(&id)? else {
                return Ok((Vec::new(), ()));
            };
            Ok((vec![failure_fact(reader, &scheduled.event, &reason)?], ()))
        })
        .await
    }

    /// Removes what has expired of failed messages, until the future is dropped.
    pub(super) async fn run_expiry_of_failed_events(&self) {
        let failures = self.changes(|fact| {
            matches!(fact, Fact::DelayedEvent(DelayedEventFact::Ended { error: Some(_), .. }))
        });
        let worker = Worker::new("expiry of unsent messages").on_change(&failures);
        worker
            .run_with((self, String::new()), |(engine, after)| Box::pin(engine.expire_failed_events(after)))
            .await;
    }

    /// Examines one page. `after` is the last id of the previous page, or empty at the start of a pass.
    async fn expire_failed_events(&self, after: &mut String) -> Outcome {
        let (from, now) = (after.clone(), self.now_ms());
        let read = self.read(move |reader| {
            let page = reader.failed_events_after(&from, PAGE)?.into_iter();
            page.map(|failed| Ok((expired(reader, &failed, now)?, failed.scheduled)))
                .collect::<Result<Vec<_>, ReadError>>()
        });
        let page = read.await?;

        for (expired, ScheduledEvent { user, event, .. }) in &page {
            match expired {
                Some(Expired::Entry) => {
                    self.end_delayed_event(user, &event.id, false).await?;
                }
                Some(Expired::Content) => {
                    let fact = Fact::DelayedEvent(DelayedEventFact::ContentExpired { id: event.id.clone() });
                    self.append_facts(Aggregate::User(user.clone()), vec![fact]).await?;
                }
                None => {}
            }
        }

        let previous = std::mem::take(after);
        Ok(match page.last() {
            Some((_, last)) if page.len() == PAGE => {
                after.clone_from(&last.event.id);
                NextRound::Now
            }
            None if previous.is_empty() => NextRound::OnTrigger,
            _ => NextRound::After(EXPIRY_INTERVAL),
        })
    }
}
