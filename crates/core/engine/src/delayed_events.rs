//! Delayed events: clients schedule them, and one node at a time sends those that are due. Specification: MSC4140.
//!
//! Participants of a call schedule the event that removes them, and restart its delay every few seconds. The log contains
//! only the first restart; the nodes exchange the others without it. After a start of the program, or when another node
//! takes over, the whole delay of such an event starts again: it may be sent late, but never early.

mod failed;

use std::{collections::HashMap, time::Duration};

use alphorn_domain::NewEvent;
use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedUserId, Refusal, TimestampMs,
    fact::{DelayedEvent, DelayedEventFact, Transaction},
};
use alphorn_store::{DelayedEventStatus, ScheduledEvent};
use alphorn_worker::{Backoff, NextRound, Outcome, Worker};

use crate::{AccountHandle, Engine, ReadError, RoomCommand, call_membership::ends_call};

pub(crate) use failed::failure_fact;

/// The longest delay in milliseconds.
pub const DELAY_MS_MAX: TimestampMs = 7 * 24 * 60 * 60 * 1_000;

/// Most scheduled events of one user.
pub const DELAYED_EVENTS_MAX: usize = 50;

/// The shortest time between two rounds.
const INTERVAL: Duration = Duration::from_millis(500);

/// The longest wait for a scheduled event. The clock may be set in the meantime.
const WAIT_MS_MAX: TimestampMs = 10_000;

/// Events that are read at once.
const PAGE: usize = 200;

/// The pauses before the server tries again to send an event: if nothing can be written now, and after other temporary errors.
const WRITE_RETRY_MS: TimestampMs = 1_000;
const RETRY_MS: TimestampMs = 60_000;

/// What a client can do with a delayed event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DelayedEventAction {
    /// Send it now.
    Send,
    /// Never send it, or dismiss it after it has failed.
    Cancel,
    /// Restart its delay.
    Restart,
}

fn not_found() -> Refusal {
    Refusal::not_found("delayed event not found")
}

impl AccountHandle<'_> {
    /// Schedules an event and returns its id. A repeated transaction returns the same id.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED` if the user has too many scheduled events, or that nothing can be written now.
    pub async fn schedule_event(self, event: DelayedEvent) -> Result<String, Refusal> {
        let user = self.user().to_string();
        self.engine()
            .decide(Aggregate::User(user.clone()), move |reader| {
                if let Some(transaction) = &event.transaction
                    && let Some(id) =
                        reader.delayed_event_of_transaction(&user, &event.device, transaction)?
                {
                    return Ok((Vec::new(), id));
                }
                if reader.delayed_events_of(&user, DELAYED_EVENTS_MAX)?.len() >= DELAYED_EVENTS_MAX {
                    let refusal = Refusal::new(ErrorCode::LimitExceeded, "too many delayed events");
                    return Err(refusal.with("retry_after_ms", 60_000).into());
                }
                let fact = DelayedEventFact::Scheduled(event.clone());
                Ok((vec![Fact::DelayedEvent(fact)], event.id.clone()))
            })
            .await
    }
}

impl Engine {
    /// Sends, cancels or restarts a delayed event. `user` is `None` for clients without a session, which only know the id.
    ///
    /// # Errors
    /// `M_NOT_FOUND`, also if the event was already sent or cancelled, or the reason why it cannot be sent.
    pub async fn change_delayed_event(
        &self,
        user: Option<&str>,
        id: &str,
        action: DelayedEventAction,
    ) -> Result<(), Refusal> {
        let key = id.to_owned();
        let status = self.read(move |reader| Ok(reader.delayed_event(&key)?)).await?.ok_or_else(not_found)?;
        let owner = match &status {
            DelayedEventStatus::Scheduled(scheduled) => &scheduled.user,
            DelayedEventStatus::Ended { user, .. } => user,
        };
        if user.is_some_and(|user| user != owner) {
            return Err(not_found());
        }
        match (status, action) {
            (DelayedEventStatus::Scheduled(scheduled), DelayedEventAction::Send) => {
                self.send_delayed_event(&scheduled).await
            }
            (DelayedEventStatus::Scheduled(scheduled), DelayedEventAction::Cancel) => {
                let is_sent = self.end_delayed_event(&scheduled.user, id, false).await?;
                if is_sent { Err(not_found()) } else { Ok(()) }
            }
            // Whoever had the device knows the id, and must not be able to hide what happened.
            (DelayedEventStatus::Ended { user: owner, has_failed: true, .. }, DelayedEventAction::Cancel)
                if user.is_some() =>
            {
                self.end_delayed_event(&owner, id, false).await.map(drop)
            }
            (DelayedEventStatus::Scheduled(scheduled), DelayedEventAction::Restart) => {
                self.restart_delay(&scheduled).await
            }
            (DelayedEventStatus::Ended { sent: true, .. }, DelayedEventAction::Send)
            | (DelayedEventStatus::Ended { sent: false, .. }, DelayedEventAction::Cancel) => Ok(()),
            // Clients then schedule a new event. Any other error ends their call.
            (DelayedEventStatus::Ended { .. }, _) => Err(not_found()),
        }
    }

    async fn restart_delay(&self, scheduled: &ScheduledEvent) -> Result<(), Refusal> {
        let event = &scheduled.event;
        self.ephemeral().restart_delay(&event.id, event.delay_ms, self.now_ms());
        if scheduled.restarted {
            return Ok(());
        }
        let fact = DelayedEventFact::Restarted { id: event.id.clone() };
        self.append_facts(Aggregate::User(scheduled.user.clone()), vec![Fact::DelayedEvent(fact)]).await?;
        Ok(())
    }

    /// Sends the event as its user. Because its id is the transaction id, the room accepts it only once.
    async fn send_delayed_event(&self, scheduled: &ScheduledEvent) -> Result<(), Refusal> {
        let DelayedEvent { id, device, room, event_type, state_key, content, .. } = &scheduled.event;
        let user =
            OwnedUserId::try_from(scheduled.user.clone()).map_err(|error| Refusal::caused_by(&error))?;
        // Participants must disappear from calls even if their account was locked meanwhile.
        if !ends_call(event_type, content) {
            self.check_account_may_send(&scheduled.user).await?;
            self.check_device_may_send(scheduled).await?;
        }
        let transaction = Transaction { user: user.clone(), device: device.clone(), id: id.clone() };
        let event = NewEvent::new(user.clone(), event_type.clone(), state_key.clone(), content.clone());
        let event =
            NewEvent { transaction: Some(transaction), sticky_ms: scheduled.event.sticky_ms, ..event };
        let target = self.room(room).execute(RoomCommand::Event(event)).await?.event_id;

        let is_cancelled = !self.end_delayed_event(&scheduled.user, id, true).await?;
        if !is_cancelled || state_key.is_some() || ends_call(event_type, content) {
            return Ok(());
        }

        // The room and the user decide separately. Its author has been told that the message is cancelled.
        let further = serde_json::Map::new();
        let deletion = RoomCommand::Redact { sender: user, target, reason: None, further, transaction: None };
        self.room(room).execute(deletion).await?;
        Err(not_found())
    }

    /// Refuses events of accounts that were locked, suspended or deactivated after they scheduled them.
    async fn check_account_may_send(&self, user: &str) -> Result<(), Refusal> {
        let user = user.to_owned();
        let account = self.read(move |reader| Ok(reader.account(&user)?)).await?;
        if account.is_some_and(|account| account.locked || account.suspended || account.deactivated) {
            return Err(Refusal::new(ErrorCode::UserSuspended, "the account cannot send events"));
        }
        Ok(())
    }

    /// Refuses state events of devices that have signed out. Clients do not show them, so nobody would cancel a thief's.
    async fn check_device_may_send(&self, scheduled: &ScheduledEvent) -> Result<(), Refusal> {
        let (user, device) = (scheduled.user.clone(), scheduled.event.device.clone());
        // Application services have no device.
        let needs_device = scheduled.event.state_key.is_some() && !device.is_empty();
        if needs_device && self.read(move |reader| Ok(reader.device(&user, &device)?)).await?.is_none() {
            return Err(Refusal::forbidden("the device that scheduled this event has signed out"));
        }
        Ok(())
    }

    /// Ends an event that is scheduled or has failed, and removes its content. Returns whether it has ended as sent, which
    /// another caller may have decided first.
    async fn end_delayed_event(&self, user: &str, id: &str, sent: bool) -> Result<bool, Refusal> {
        let id = id.to_owned();
        self.ephemeral().forget_delay(&id);
        self.decide(Aggregate::User(user.to_owned()), move |reader| -> Result<_, ReadError> {
            Ok(match reader.delayed_event(&id)? {
                None => (Vec::new(), sent),
                Some(DelayedEventStatus::Ended { sent, has_failed: false, .. }) => (Vec::new(), sent),
                Some(_) => {
                    let fact = DelayedEventFact::Ended { id: id.clone(), sent, error: None };
                    (vec![Fact::DelayedEvent(fact)], sent)
                }
            })
        })
        .await
    }

    /// Sends delayed events when they are due, until the future is dropped. Only one node of a cluster runs this.
    pub async fn run_delayed_events(self) {
        let worker = Worker::new("delayed events")
            .on(|| self.next_record())
            .gather(INTERVAL)
            .error_backoff(Backoff::constant(INTERVAL));
        let state = (&self, self.now_ms(), HashMap::new());
        tokio::join!(
            worker.run_with(state, |(engine, start, retries)| Box::pin(
                engine.send_due_events(*start, retries)
            )),
            self.run_expiry_of_failed_events(),
        );
    }

    /// `retries`: when to try again to send events, by id.
    async fn send_due_events(
        &self,
        start: TimestampMs,
        retries: &mut HashMap<String, TimestampMs>,
    ) -> Outcome {
        let now = self.now_ms();
        retries.retain(|_, retry_at| *retry_at > now);
        let mut after = (0, String::new());
        loop {
            let from = after.clone();
            let page = self.read(move |reader| Ok(reader.delayed_events_due(now, &from, PAGE)?)).await?;
            for scheduled in page.iter().filter(|scheduled| self.is_due(scheduled, start, now)) {
                let id = &scheduled.event.id;
                if !retries.contains_key(id)
                    && let Some(pause) = self.send_or_fail(scheduled).await
                {
                    retries.insert(id.clone(), self.now_ms().saturating_add(pause));
                }
            }
            match page.last() {
                Some(last) if page.len() == PAGE => after = (last.due(), last.event.id.clone()),
                _ => break,
            }
        }

        // A restart makes an event later than the store says, never earlier.
        let first = self
            .read(|reader| Ok(reader.delayed_events_due(TimestampMs::MAX >> 1, &(0, String::new()), 1)?));
        let wait_ms =
            first.await?.first().map(|first| first.due().saturating_sub(self.now_ms()).min(WAIT_MS_MAX));
        Ok(wait_ms
            .map_or(NextRound::OnTrigger, |ms| NextRound::Within(Duration::from_millis(ms).max(INTERVAL))))
    }

    /// `start`: when this node began to send delayed events. It may not know of restarts before that time.
    fn is_due(&self, scheduled: &ScheduledEvent, start: TimestampMs, now: TimestampMs) -> bool {
        let delay_start =
            match (self.ephemeral().delay_restarted_at(&scheduled.event.id), scheduled.restarted) {
                (Some(restart), _) => restart.max(start).max(scheduled.scheduled_at),
                (None, true) => start.max(scheduled.scheduled_at),
                (None, false) => scheduled.scheduled_at,
            };
        delay_start.saturating_add(scheduled.event.delay_ms) <= now
    }

    /// Sends an event, and lets it fail if the room will never accept it. Returns the pause before the next attempt, if one is
    /// necessary. A failure must not delay the events of others.
    async fn send_or_fail(&self, scheduled: &ScheduledEvent) -> Option<TimestampMs> {
        let refusal = self.send_delayed_event(scheduled).await.err()?;
        let room = &scheduled.event.room;
        if let Some(pause) = retry_pause(&refusal) {
            tracing::warn!(%room, %refusal, "could not send a delayed event");
            return Some(pause);
        }
        tracing::info!(%room, %refusal, "a delayed event was refused");
        self.fail_delayed_event(scheduled, refusal).await.err().map(|_| WRITE_RETRY_MS)
    }
}

/// Returns the pause after which the same event may be accepted, or `None` if the refusal is final.
fn retry_pause(refusal: &Refusal) -> Option<TimestampMs> {
    if matches!(refusal.code, ErrorCode::WritesUnavailable | ErrorCode::NodeBehind) {
        return Some(WRITE_RETRY_MS);
    }
    let status = refusal.status.unwrap_or_else(|| refusal.code.status());
    (status == 429 || status >= 500).then_some(RETRY_MS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_final_refusals_drop_an_event() {
        let pause = |code| retry_pause(&Refusal::new(code, ""));
        assert_eq!(pause(ErrorCode::WritesUnavailable), Some(WRITE_RETRY_MS));
        assert_eq!(pause(ErrorCode::LimitExceeded), Some(RETRY_MS));
        assert_eq!(retry_pause(&Refusal::internal()), Some(RETRY_MS));
        assert_eq!(pause(ErrorCode::Forbidden), None);
        assert_eq!(retry_pause(&Refusal::new(ErrorCode::Unknown, "").with_status(400)), None);
    }
}
