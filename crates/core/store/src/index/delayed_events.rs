//! Delayed events. The outcome of those that were sent or cancelled is kept for some time, so that clients can repeat their
//! requests. A message that has failed keeps its content and its error until it ends once more.

use alphorn_model::{
    Position, TimestampMs,
    fact::{DelayedEvent, DelayedEventError, DelayedEventFact},
};
use rusqlite::Row;

use super::{Write, retention};
use crate::{
    Reader, Result, StoreError,
    sql::{from_json, to_json},
};

/// How long outcomes are kept.
const OUTCOME_LIFETIME_MS: TimestampMs = 7 * 24 * 60 * 60 * 1_000;

/// Most outcomes of one user.
const OUTCOMES_MAX: usize = 200;

/// Most failed messages of one user. A further one replaces the oldest.
const FAILED_MAX: usize = 100;

const COLUMNS: &str = "user, event, scheduled_at, restarted";

/// An event that was neither sent nor cancelled yet.
#[derive(Debug, Clone)]
pub struct ScheduledEvent {
    /// The sender.
    pub user: String,
    /// The event.
    pub event: DelayedEvent,
    /// When the delay started, according to the log.
    pub scheduled_at: TimestampMs,
    /// Whether the client has restarted the delay. It then does so regularly.
    pub restarted: bool,
}

impl ScheduledEvent {
    /// When the event is due, according to the log.
    #[must_use]
    pub const fn due(&self) -> TimestampMs {
        self.scheduled_at.saturating_add(self.event.delay_ms)
    }
}

/// A message that was not sent, and that its author has not dismissed.
#[derive(Debug, Clone)]
pub struct FailedEvent {
    /// The message. Its content is empty after the lifetime of its room.
    pub scheduled: ScheduledEvent,
    /// When it has failed.
    pub failed_at: TimestampMs,
    /// Why it has failed.
    pub error: DelayedEventError,
}

/// The status of a delayed event.
#[derive(Debug, Clone)]
pub enum DelayedEventStatus {
    /// The event is scheduled.
    Scheduled(Box<ScheduledEvent>),
    /// The event was sent or cancelled.
    Ended {
        /// The sender.
        user: String,
        /// Whether it was sent.
        sent: bool,
        /// Whether it is a [`FailedEvent`].
        has_failed: bool,
    },
}

type Columns = (String, String, TimestampMs, bool);

fn columns(row: &Row<'_>) -> rusqlite::Result<Columns> {
    Ok((row.get(0)?, row.get(1)?, row.get(2)?, row.get(3)?))
}

fn parse((user, event, scheduled_at, restarted): Columns) -> Result<ScheduledEvent> {
    let event = serde_json::from_str(&event)
        .map_err(|error| StoreError::Inconsistent(format!("a delayed event does not parse: {error}")))?;
    Ok(ScheduledEvent { user, event, scheduled_at, restarted })
}

impl Reader<'_> {
    /// The status of a delayed event; `None` if the id is unknown.
    pub fn delayed_event(&self, id: &str) -> Result<Option<DelayedEventStatus>> {
        let sql = format!(
            "SELECT {COLUMNS}, ended_at IS NOT NULL, sent, error IS NOT NULL FROM delayed_events WHERE id = ?1"
        );
        let found = self
            .one(&sql, [id], |row| Ok((columns(row)?, row.get::<_, bool>(4)?, row.get(5)?, row.get(6)?)))?;
        let Some((columns, has_ended, sent, has_failed)) = found else { return Ok(None) };
        if has_ended {
            return Ok(Some(DelayedEventStatus::Ended { user: columns.0, sent, has_failed }));
        }
        Ok(Some(DelayedEventStatus::Scheduled(Box::new(parse(columns)?))))
    }

    /// The id of the event that a client scheduled with a transaction.
    pub fn delayed_event_of_transaction(
        &self,
        user: &str,
        device: &str,
        transaction: &str,
    ) -> Result<Option<String>> {
        let sql = "SELECT id FROM delayed_events WHERE user = ?1 AND device = ?2 AND txn = ?3";
        self.one(sql, (user, device, transaction), |row| row.get(0))
    }

    /// The scheduled events of a user, the earliest first, at most `limit`.
    pub fn delayed_events_of(&self, user: &str, limit: usize) -> Result<Vec<ScheduledEvent>> {
        let sql = format!(
            "SELECT {COLUMNS} FROM delayed_events WHERE user = ?1 AND ended_at IS NULL ORDER BY due LIMIT ?2"
        );
        self.all(&sql, (user, limit), columns)?.into_iter().map(parse).collect()
    }

    /// The failed messages of a user, in the order in which they were due.
    pub fn failed_events_of(&self, user: &str) -> Result<Vec<FailedEvent>> {
        self.failed_events("INDEXED BY delayed_events_by_user WHERE user = ?1", "due", (user, FAILED_MAX))
    }

    /// The failed messages of all users after an id, ordered by id, at most `limit`.
    pub fn failed_events_after(&self, id: &str, limit: usize) -> Result<Vec<FailedEvent>> {
        self.failed_events("INDEXED BY delayed_events_failed WHERE id > ?1", "id", (id, limit))
    }

    fn failed_events(&self, selection: &str, order: &str, params: (&str, usize)) -> Result<Vec<FailedEvent>> {
        let sql = format!(
            "SELECT {COLUMNS}, ended_at, error FROM delayed_events {selection} AND error IS NOT NULL \
             ORDER BY {order} LIMIT ?2"
        );
        let rows = self.all(&sql, params, |row| Ok((columns(row)?, row.get(4)?, from_json(row, 5)?)))?;
        rows.into_iter()
            .map(|(columns, failed_at, error)| {
                Ok(FailedEvent { scheduled: parse(columns)?, failed_at, error })
            })
            .collect()
    }

    /// Events that are due according to the log, ordered by time and id, at most `limit`. `after`: the last one of the previous
    /// page.
    pub fn delayed_events_due(
        &self,
        now: TimestampMs,
        after: &(TimestampMs, String),
        limit: usize,
    ) -> Result<Vec<ScheduledEvent>> {
        let sql = format!(
            "SELECT {COLUMNS} FROM delayed_events INDEXED BY delayed_events_due \
             WHERE ended_at IS NULL AND due <= ?1 AND (due, id) > (?2, ?3) ORDER BY due, id LIMIT ?4"
        );
        self.all(&sql, (now, after.0, &after.1, limit), columns)?.into_iter().map(parse).collect()
    }
}

pub(super) fn apply(write: &Write<'_>, fact: &DelayedEventFact) -> Result<()> {
    match fact {
        DelayedEventFact::Scheduled(event) => {
            let text = serde_json::to_string(event)
                .map_err(|error| StoreError::Inconsistent(format!("a delayed event is not JSON: {error}")))?;
            write.run(
                "INSERT OR REPLACE INTO delayed_events VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, 0, NULL, 0, ?8, NULL)",
                (
                    &event.id,
                    write.subject,
                    &event.device,
                    &event.transaction,
                    text,
                    write.time,
                    write.time.saturating_add(event.delay_ms),
                    write.pos.0,
                ),
            )?;
        }
        DelayedEventFact::Restarted { id } => {
            write.run(
                "UPDATE delayed_events SET restarted = 1, due = ?3 + due - scheduled_at, scheduled_at = ?3 \
                 WHERE id = ?1 AND user = ?2 AND ended_at IS NULL",
                (id, write.subject, write.time),
            )?;
        }
        DelayedEventFact::Ended { id, sent, error: None } => end(write, id, *sent)?,
        DelayedEventFact::Ended { id, error: Some(error), .. } => fail(write, id, error)?,
        DelayedEventFact::ContentExpired { id } => {
            remove_contents(write, Some(id))?;
            write.run(
                "UPDATE delayed_events SET event = json_set(event, '$.content', json_object()) \
                 WHERE id = ?1 AND user = ?2 AND event != ''",
                (id, write.subject),
            )?;
        }
    }
    Ok(())
}

/// Leaves only the outcome of a scheduled or failed event, and deletes the user's old outcomes.
fn end(write: &Write<'_>, id: &str, sent: bool) -> Result<()> {
    remove_contents(write, Some(id))?;
    write.run(
        "UPDATE delayed_events SET event = '', error = NULL, ended_at = ?3, sent = ?4 \
         WHERE id = ?1 AND user = ?2 AND event != ''",
        (id, write.subject, write.time, sent),
    )?;

    write.run(
        "DELETE FROM delayed_events WHERE user = ?1 AND event = '' AND (ended_at < ?2 OR id NOT IN \
         (SELECT id FROM delayed_events WHERE user = ?1 AND event = '' ORDER BY ended_at DESC, id LIMIT ?3))",
        (write.subject, write.time.saturating_sub(OUTCOME_LIFETIME_MS), OUTCOMES_MAX),
    )?;
    Ok(())
}

fn fail(write: &Write<'_>, id: &str, error: &DelayedEventError) -> Result<()> {
    write.run(
        "UPDATE delayed_events SET ended_at = ?3, error = ?4 WHERE id = ?1 AND user = ?2 AND ended_at IS NULL",
        (id, write.subject, write.time, to_json(error)?),
    )?;

    let sql = "SELECT id FROM delayed_events INDEXED BY delayed_events_by_user WHERE user = ?1 AND error IS NOT NULL \
               ORDER BY ended_at DESC, pos DESC LIMIT -1 OFFSET ?2";
    let surplus: Vec<String> = write.reader().all(sql, (write.subject, FAILED_MAX), |row| row.get(0))?;
    surplus.iter().try_for_each(|id| end(write, id, false))
}

/// Removes the content of one or all scheduled and failed events of the user from the log. Otherwise, it would outlast
/// the lifetime of the message.
pub(super) fn remove_contents(write: &Write<'_>, id: Option<&str>) -> Result<()> {
    let sql = "SELECT pos FROM delayed_events WHERE user = ?1 AND event != '' AND id = coalesce(?2, id)";
    for pos in write.reader().all(sql, (write.subject, id), |row| Ok(Position(row.get(0)?)))? {
        retention::rewrite_record(write.connection, pos.seq(), |record| {
            let content =
                record.pointer_mut(&format!("/facts/{}/delayed_event/scheduled/content", pos.index()));
            content
                .and_then(|content| content.as_object_mut())
                .is_some_and(|content| !std::mem::take(content).is_empty())
        })?;
    }
    Ok(())
}
