//! The outbox of alerts: messages that still have to be sent. A person has at most one of each kind per alert and
//! channel, so that reminders do not pile up while a provider is down.

use std::collections::HashMap;

use alphorn_model::feature_level::{FIFTH, THIRD};
use alphorn_model::{
    Position, TimestampMs,
    alert::{Channel, DeliveryOutcome, Notice},
    fact::DeliveryKey,
    place::PLACE_PREFIX,
};
use alphorn_store::{
    Origin, Reader, Result, Write,
    sql::{from_json, to_json},
};

use super::priority::Priority;
use super::setup::SetupQueries as _;
use super::state::Alert;
use super::state::AlertQueries as _;

pub(super) const ALL_CHANNELS: &[Channel] = &[Channel::Chat, Channel::Email, Channel::Sms, Channel::Voice];

/// The channels for the link of a meeting. One that opens by itself uses SMS only if its alert does.
pub(super) fn meeting_channels(alert: &Alert) -> &'static [Channel] {
    if alert.plan.conference && !alert.plan.uses(Channel::Sms) {
        &[Channel::Chat]
    } else {
        &[Channel::Chat, Channel::Sms]
    }
}

/// Most alerts of one rank that take turns.
const TURNS_MAX: usize = 16;

/// How often, and after what time, somebody who has not taken the call about a serious alert is called again.
const RECALLS_MAX: u32 = 2;
const RECALL_PAUSE_MS: TimestampMs = 120_000;

/// A missed call raises `failures` to the next multiple of this, so that busy lines and errors use up no further calls.
/// A message expires long before it has failed that often.
const FAILURES_PER_RECALL: u32 = 100_000;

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
    /// Grows with each attempt that has failed.
    pub failures: u32,
    /// Its rank.
    pub priority: Priority,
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
    /// Those who have answered or missed their release, and may have received the alert on the channel.
    UnreleasedAndTried,
    /// Those who may have received the alert on the channel.
    Tried,
}

fn key_parameters(key: &DeliveryKey) -> Result<(&str, &str, u8, String, i64)> {
    Ok((&key.alert, &key.user, key.channel as u8, to_json(&key.notice)?, key.cause.0))
}

/// Queries about the messages that wait.
#[easy_ext::ext(DeliveryQueries)]
pub impl Reader<'_> {
    /// Returns at most `limit` messages that are due on a channel, most important first, and `each_max` of one rank.
    fn due_deliveries(
        &self,
        channel: Channel,
        now: TimestampMs,
        limit: usize,
        each_max: usize,
    ) -> Result<Vec<Delivery>> {
        let mut due = Vec::new();
        for (priority, _) in Priority::STORED {
            if due.len() < limit {
                due.extend(due_of_rank(self, channel, priority, now, each_max.min(limit - due.len()))?);
            }
        }
        Ok(due)
    }

    /// Returns how many updates and ends of an alert still have to be sent.
    fn pending_follow_ups(&self, alert: &str) -> Result<u32> {
        let sql = "SELECT count(*) FROM alert_deliveries WHERE alert = ?1 AND notice IN (?2, ?3)";
        let parameters = (alert, to_json(&Notice::Update)?, to_json(&Notice::Closure)?);
        Ok(self.one(sql, parameters, |row| row.get(0))?.unwrap_or(0))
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

/// Returns the due messages of one rank. Their alerts take turns, so that a large one does not hold up a later one.
fn due_of_rank(
    reader: &Reader<'_>,
    channel: Channel,
    priority: Priority,
    now: TimestampMs,
    limit: usize,
) -> Result<Vec<Delivery>> {
    let page = |condition: &str, value: i64| {
        let sql = format!(
            "SELECT alert, user, notice, cause, queued_at, in_doubt, failures FROM alert_deliveries \
             INDEXED BY alert_deliveries_due WHERE channel = ?1 AND priority = ?2 AND {condition} \
             ORDER BY due, cause LIMIT ?4"
        );
        reader.all(&sql, (channel as u8, priority.stored(), value, limit), |row| {
            let key = DeliveryKey {
                alert: row.get(0)?,
                user: row.get(1)?,
                channel,
                notice: from_json(row, 2)?,
                cause: Position(row.get(3)?),
            };
            Ok(Delivery {
                key,
                queued_at: row.get(4)?,
                in_doubt: row.get(5)?,
                failures: row.get(6)?,
                priority,
            })
        })
    };
    let mut due: Vec<Delivery> = page("due <= ?3", now.cast_signed())?;

    // While the messages of one cause run on beyond a page, skip to the new messages of the next cause.
    for pages in 1..TURNS_MAX {
        let [.., before, last] = due.as_slice() else { break };
        if due.len() < pages * limit || before.key.cause != last.key.cause {
            break;
        }
        let mut next = page("due = 0 AND cause > ?3", last.key.cause.0)?;
        next.retain(|new| due.iter().take(limit).all(|known| known.key != new.key));
        due.extend(next);
    }

    let mut counts = HashMap::new();
    let mut turn_of =
        |alert: &String| *counts.entry(alert.clone()).and_modify(|count| *count += 1).or_insert(0);
    let mut turns = Vec::from_iter(due.into_iter().map(|delivery| (turn_of(&delivery.key.alert), delivery)));
    turns.sort_by_key(|(turn, _)| *turn);
    Ok(turns.into_iter().take(limit).map(|(_, delivery)| delivery).collect())
}

fn priority(write: &Write<'_>, alert: &Alert, notice: Notice) -> Result<u8> {
    Ok(Priority::of(alert, notice, write.feature_level()?).stored())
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
        Selection::UnreleasedAndTried => {
            "(choice != 0 OR recipient ->> '$.knows_release' = 0) AND tried & (1 << ?2)"
        }
        Selection::Tried => "tried & (1 << ?2)",
    };

    // News follow an alert that this site has sent in place of another one.
    let is_delivered_here = match (channel, notice) {
        (Channel::Chat, _) | (_, Notice::Alert) => "remote = 0",
        _ => "(remote = 0 OR tried & (1 << ?2))",
    };
    let places = match channel {
        Channel::Voice => format!(
            "OR user IN (SELECT '{PLACE_PREFIX}' || id FROM alert_places WHERE place ->> 'number' != '')"
        ),
        _ => String::new(),
    };
    // A reminder by e-mail, text message or call waits behind first attempts and news.
    let can_remind = notice == Notice::Alert && channel != Channel::Chat && write.feature_level()? >= FIFTH;
    let is_reminder = if can_remind { "(tried >> ?2) & 1" } else { "0" };
    let news = priority(write, alert, Notice::Update)?;
    let renewal = match notice {
        // The waiting message may be under way, so this is another one. It has all updates since `queued_at`.
        Notice::Update => "cause = ?4, due = 0, failures = 0, in_doubt = 0",
        // Everybody gets a first attempt before anybody gets another.
        _ if write.feature_level()? >= FIFTH => "queued_at = ?6, due = min(due, 1)",
        _ => "queued_at = ?6, due = 0",
    };

    write.run(
        &format!(
            "INSERT INTO alert_deliveries (alert, user, channel, notice, cause, priority, queued_at, due) \
             SELECT ?1, user, ?2, ?3, ?4, iif({is_reminder}, {news}, ?5), ?6, {is_reminder} \
             FROM alert_recipients r WHERE alert = ?1 AND {is_delivered_here} AND {condition} \
             AND (instr(user, '{PLACE_PREFIX}') != 1 {places}) \
             ON CONFLICT DO UPDATE SET {renewal}"
        ),
        (
            &alert.id,
            channel as u8,
            to_json(&notice)?,
            cause(write).0,
            priority(write, alert, notice)?,
            write.time,
        ),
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
    if let Some(id) = user.strip_prefix(PLACE_PREFIX) {
        let has_phone = write.reader().place(id)?.is_some_and(|stored| stored.place.number.is_some());
        if channel != Channel::Voice || !has_phone {
            return Ok(());
        }
    }

    // This channel may have carried none of the updates.
    let first_update = alert.updates.first().filter(|_| notice == Notice::Update);
    let queued_at = first_update.map_or(write.time, |update| update.at);
    write.run(
        "INSERT OR REPLACE INTO alert_deliveries (alert, user, channel, notice, cause, priority, queued_at) \
         VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
        (
            &alert.id,
            user,
            channel as u8,
            to_json(&notice)?,
            cause(write).0,
            priority(write, alert, notice)?,
            queued_at,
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

/// Returns the channels on which a person may have received an alert.
pub(super) fn tried_channels(write: &Write<'_>, alert: &str, user: &str) -> Result<Vec<Channel>> {
    let sql = "SELECT iif(remote, tried & ~1, tried) FROM alert_recipients WHERE alert = ?1 AND user = ?2";
    let tried: u8 = write.reader().one(sql, (alert, user), |row| row.get(0))?.unwrap_or(0);
    Ok(ALL_CHANNELS.iter().copied().filter(|channel| tried & (1 << *channel as u8) != 0).collect())
}

/// Returns how often a waiting message has failed; `None` if it is no longer needed.
pub(super) fn failures(write: &Write<'_>, key: &DeliveryKey) -> Result<Option<u32>> {
    let sql = format!("SELECT failures FROM alert_deliveries WHERE {BY_KEY}");
    write.reader().one(&sql, key_parameters(key)?, |row| row.get(0))
}

/// Returns the rank with which a missed call is made again, if it is.
fn recall_priority(write: &Write<'_>, key: &DeliveryKey, outcome: DeliveryOutcome) -> Result<Option<u8>> {
    let is_missed = match outcome {
        DeliveryOutcome::NoAnswer => key.notice != Notice::Filled,
        DeliveryOutcome::Unconfirmed => key.notice == Notice::Alert,
        _ => false,
    };
    if !is_missed || failures(write, key)?.is_none_or(|count| count / FAILURES_PER_RECALL >= RECALLS_MAX) {
        return Ok(None);
    }

    let ranks_as = if key.notice == Notice::Alert { Notice::Update } else { key.notice };
    write
        .reader()
        .alert(&key.alert)?
        .filter(Alert::is_serious)
        .map(|alert| priority(write, &alert, ranks_as))
        .transpose()
}

/// Removes a message, or postpones it: by 2 to 64 seconds after a failure, and for longer after a missed call.
pub(super) fn end_attempt(write: &Write<'_>, key: &DeliveryKey, outcome: DeliveryOutcome) -> Result<()> {
    let change = match outcome {
        DeliveryOutcome::Retrying | DeliveryOutcome::Busy => {
            &format!("failures = failures + 1, due = ?6 + (2000 << min(failures % {FAILURES_PER_RECALL}, 5))")
        }
        DeliveryOutcome::Throttled => "due = ?6 + max(2000, min(64000, (?6 - queued_at) / 4))",
        _ if let Some(rank) = recall_priority(write, key, outcome)? => &format!(
            "failures = (failures / {FAILURES_PER_RECALL} + 1) * {FAILURES_PER_RECALL}, \
                 due = ?6 + {RECALL_PAUSE_MS}, priority = {rank}"
        ),
        _ => {
            return write
                .run(&format!("DELETE FROM alert_deliveries WHERE {BY_KEY}"), key_parameters(key)?)
                .map(drop);
        }
    };

    let (alert, user, channel, notice, cause) = key_parameters(key)?;
    let sql = format!("UPDATE alert_deliveries SET in_doubt = 0, {change} WHERE {BY_KEY}");
    write.run(&sql, (alert, user, channel, notice, cause, write.time)).map(drop)
}

/// Returns the closest outcome that programs of a feature level know.
#[must_use]
pub const fn outcome_at_level(outcome: DeliveryOutcome, level: u32) -> DeliveryOutcome {
    match outcome {
        DeliveryOutcome::Throttled if level < THIRD => DeliveryOutcome::Retrying,
        DeliveryOutcome::Busy if level < FIFTH => DeliveryOutcome::Retrying,
        _ if level < FIFTH && outcome.is_handed_over() => DeliveryOutcome::Sent,
        known => known,
    }
}
