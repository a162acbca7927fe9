//! The outbox of alerts: messages that still have to be sent. A person has at most one of each kind per alert and
//! channel, so that reminders do not pile up while a provider is down.

use alphorn_model::{
    Position, TimestampMs,
    alert::{Channel, DeliveryOutcome, Ending, Notice, Severity, Step},
    fact::DeliveryKey,
    place::{PLACE_PREFIX, is_place},
};
use alphorn_store::{
    Origin, Reader, Result, Write,
    sql::{from_json, to_json},
};

use super::state::Alert;

pub(super) const ALL_CHANNELS: &[Channel] = &[Channel::Chat, Channel::Email, Channel::Sms, Channel::Voice];

pub(super) const MEETING_CHANNELS: [Channel; 2] = [Channel::Chat, Channel::Sms];

pub(super) const fn uses(step: &Step, channel: Channel) -> bool {
    match channel {
        Channel::Chat => true,
        Channel::Email => step.email,
        Channel::Sms => step.sms,
        Channel::Voice => step.voice,
    }
}

/// The priority of messages that can wait for all others. The highest is 0.
const LOWEST_PRIORITY: u8 = 8;
const LOWEST_URGENT_PRIORITY: u8 = 3;

/// Alerts with at most this many recipients overtake larger ones of the same severity.
const SMALL_AUDIENCE_MAX: u32 = 100;

const BY_KEY: &str = "alert = ?1 AND user = ?2 AND channel = ?3 AND notice = ?4 AND cause = ?5";

/// A message that has to be sent.
#[derive(Debug, Clone)]
pub struct Delivery {
    /// Identifies it.
    pub key: DeliveryKey,
    /// When it was queued.
    pub queued_at: TimestampMs,
    /// Whether an attempt has started and has no result, so that the person may already have the message.
    pub in_doubt: bool,
    /// Whether an attempt has failed.
    pub has_failed: bool,
    /// Whether it belongs to a real alert that is urgent or critical.
    pub is_urgent: bool,
}

/// Selects recipients of an alert.
#[derive(Clone, Copy)]
pub(super) enum Selection {
    /// Those who have answered.
    Answered,
    /// Those who have not answered.
    Unanswered,
    /// Those who have not answered and are not signed in anywhere.
    UnansweredWithoutDevice,
    /// Those who have not answered and may have received the alert on the channel.
    UnansweredAndTried,
    /// Those who may have received the alert on the channel.
    Tried,
}

fn key_parameters(key: &DeliveryKey) -> Result<(&str, &str, u8, String, i64)> {
    Ok((&key.alert, &key.user, key.channel as u8, to_json(&key.notice)?, key.cause.0))
}

/// Queries about the messages that wait.
#[easy_ext::ext(DeliveryQueries)]
pub impl Reader<'_> {
    /// Returns at most `limit` messages that are due on a channel, most important first.
    fn due_deliveries(&self, channel: Channel, now: TimestampMs, limit: usize) -> Result<Vec<Delivery>> {
        let sql = "SELECT alert, user, notice, cause, queued_at, in_doubt, failures > 0 FROM alert_deliveries \
                   INDEXED BY alert_deliveries_due WHERE channel = ?1 AND priority = ?2 AND due <= ?3 \
                   ORDER BY due, cause LIMIT ?4";
        let mut due = Vec::new();
        for priority in 0..=LOWEST_PRIORITY {
            due.extend(self.all(sql, (channel as u8, priority, now, limit - due.len()), |row| {
                let (notice, cause) = (from_json(row, 2)?, Position(row.get(3)?));
                let key = DeliveryKey { alert: row.get(0)?, user: row.get(1)?, channel, notice, cause };
                Ok(Delivery {
                    key,
                    queued_at: row.get(4)?,
                    in_doubt: row.get(5)?,
                    has_failed: row.get(6)?,
                    is_urgent: priority <= LOWEST_URGENT_PRIORITY,
                })
            })?);
        }
        Ok(due)
    }

    /// Returns true if a message still has to be sent.
    fn is_delivery_pending(&self, key: &DeliveryKey) -> Result<bool> {
        let sql = format!("SELECT 1 FROM alert_deliveries WHERE {BY_KEY}");
        Ok(self.one(&sql, key_parameters(key)?, |_| Ok(()))?.is_some())
    }

    /// Returns the channels on which an alert still has to be sent to a person, as their numbers.
    fn pending_channels(&self, alert: &str, user: &str) -> Result<Vec<u8>> {
        let sql = "SELECT channel FROM alert_deliveries WHERE alert = ?1 AND user = ?2 AND notice = ?3";
        self.all(sql, (alert, user, to_json(&Notice::Alert)?), |row| row.get(0))
    }
}

fn priority(alert: &Alert, notice: Notice) -> u8 {
    let class = match alert.plan.severity {
        _ if alert.drill => 3,
        Severity::Critical => 0,
        Severity::Urgent => 1,
        Severity::Information => 2,
    };
    let is_withdrawn = alert.closure.as_ref().is_some_and(|closure| closure.ending == Ending::Withdrawn);
    match notice {
        Notice::Confirmation => LOWEST_PRIORITY,
        Notice::Closure if !is_withdrawn => LOWEST_PRIORITY,
        Notice::Shortfall => class * 2,
        _ => class * 2 + u8::from(alert.recipients > SMALL_AUDIENCE_MAX),
    }
}

/// The cause of new messages, which is part of their ids. A fact from the emergency journal has another position on each
/// node, so its time and node identify it instead.
fn cause(write: &Write<'_>) -> Position {
    if write.origin == Origin::Log { write.pos } else { Position::new(write.time, write.node as usize) }
}

/// Queues a message for recipients. If the same kind of message already waits, that one is due now and lives longer.
pub(super) fn queue(
    write: &Write<'_>,
    alert: &Alert,
    notice: Notice,
    channel: Channel,
    to: Selection,
) -> Result<()> {
    let condition = match to {
        Selection::Answered => "choice != 0",
        Selection::Unanswered => "choice = 0",
        Selection::UnansweredWithoutDevice => {
            "choice = 0 AND NOT EXISTS (SELECT 1 FROM devices WHERE user = r.user)"
        }
        Selection::UnansweredAndTried => "choice = 0 AND tried & (1 << ?2)",
        Selection::Tried => "tried & (1 << ?2)",
    };
    write.run(
        &format!(
            "INSERT INTO alert_deliveries (alert, user, channel, notice, cause, priority, queued_at) \
             SELECT ?1, user, ?2, ?3, ?4, ?5, ?6 FROM alert_recipients r WHERE alert = ?1 AND remote = 0 AND {condition} \
             AND instr(user, '{PLACE_PREFIX}') != 1 \
             ON CONFLICT DO UPDATE SET queued_at = ?6, due = 0"
        ),
        (&alert.id, channel as u8, to_json(&notice)?, cause(write).0, priority(alert, notice), write.time),
    )?;
    Ok(())
}

/// Queues a message for one person.
pub(super) fn queue_one(
    write: &Write<'_>,
    alert: &Alert,
    notice: Notice,
    channel: Channel,
    user: &str,
) -> Result<()> {
    // The desktop program fetches what a place has to know.
    if is_place(user) {
        return Ok(());
    }
    write.run(
        "INSERT OR REPLACE INTO alert_deliveries (alert, user, channel, notice, cause, priority, queued_at) \
         VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
        (
            &alert.id,
            user,
            channel as u8,
            to_json(&notice)?,
            cause(write).0,
            priority(alert, notice),
            write.time,
        ),
    )?;
    Ok(())
}

/// Treats the messages of an alert as if they had just been queued.
pub(super) fn restart(write: &Write<'_>, alert: &str) -> Result<()> {
    write
        .run("UPDATE alert_deliveries SET queued_at = ?2, due = 0 WHERE alert = ?1", (alert, write.time))
        .map(drop)
}

/// Cancels all messages of one kind.
pub(super) fn cancel(write: &Write<'_>, alert: &str, notice: Notice) -> Result<()> {
    write.run("DELETE FROM alert_deliveries WHERE alert = ?1 AND notice = ?2", (alert, to_json(&notice)?))?;
    Ok(())
}

/// Cancels the messages of one kind to one person.
pub(super) fn cancel_one(write: &Write<'_>, alert: &str, notice: Notice, user: &str) -> Result<()> {
    let sql = "DELETE FROM alert_deliveries WHERE alert = ?1 AND user = ?2 AND notice = ?3";
    write.run(sql, (alert, user, to_json(&notice)?))?;
    Ok(())
}

pub(super) fn start_attempt(write: &Write<'_>, key: &DeliveryKey) -> Result<()> {
    let sql = format!("UPDATE alert_deliveries SET in_doubt = 1 WHERE {BY_KEY}");
    if write.run(&sql, key_parameters(key)?)? == 1 {
        mark_tried(write, key)?;
    }
    Ok(())
}

/// Notes that a person may have received a message on its channel.
pub(super) fn mark_tried(write: &Write<'_>, key: &DeliveryKey) -> Result<()> {
    let sql = "UPDATE alert_recipients SET tried = tried | (1 << ?3) WHERE alert = ?1 AND user = ?2";
    write.run(sql, (&key.alert, &key.user, key.channel as u8)).map(drop)
}

/// Removes a message, or postpones it by 2 to 64 seconds.
pub(super) fn end_attempt(write: &Write<'_>, key: &DeliveryKey, outcome: DeliveryOutcome) -> Result<()> {
    let (alert, user, channel, notice, cause) = key_parameters(key)?;
    if outcome == DeliveryOutcome::Retrying {
        let sql = format!(
            "UPDATE alert_deliveries SET in_doubt = 0, failures = failures + 1, \
             due = ?6 + (2000 << min(failures, 5)) WHERE {BY_KEY}"
        );
        write.run(&sql, (alert, user, channel, notice, cause, write.time))?;
    } else if outcome == DeliveryOutcome::Throttled {
        let sql = format!(
            "UPDATE alert_deliveries SET in_doubt = 0, due = ?6 + max(2000, min(64000, (?6 - queued_at) / 4)) WHERE {BY_KEY}"
        );
        write.run(&sql, (alert, user, channel, notice, cause, write.time))?;
    } else {
        write.run(
            &format!("DELETE FROM alert_deliveries WHERE {BY_KEY}"),
            (alert, user, channel, notice, cause),
        )?;
    }
    Ok(())
}
