//! Merges entries of the emergency journal with what other nodes have decided about the same alerts. Each record and each
//! step counts once, recipients add up, the latest answer counts, and a withdrawal wins.

use alphorn_model::{
    Aggregate, Fact, Position, Record, TimestampMs,
    alert::{DeliveryOutcome, Ending, Notice},
    fact::{AdministrationFact, AlertFact, AlertProgressFact, DeliveryKey, EntryHeader, JournalFact},
};
use alphorn_store::{Origin, Reader, Result, Write, index::audit, sql::to_json};

use super::{additions::add_recipients, apply::apply_alert, apply::apply_progress, deliveries};
use crate::follow_ups::{catch_up, is_withdrawn};
use crate::prelude::*;

/// How long messages and steps wait for the next part of a journal.
const TRUNCATED_WAIT_MS: TimestampMs = 5_000;

/// Queries about the records that were applied.
#[easy_ext::ext(RecordQueries)]
pub impl Reader<'_> {
    /// Returns true if a record about alerts is on the log, itself or as an entry of the emergency journal.
    fn has_alert_record(&self, id: &str) -> Result<bool> {
        Ok(self.one("SELECT 1 FROM alert_records WHERE id = ?1", [id], |_| Ok(()))?.is_some())
    }
}

/// Notes the id of a record about alerts. Returns false if it was applied before.
pub(crate) fn note_record(write: &Write<'_>, id: &str) -> Result<bool> {
    Ok(write.run("INSERT OR IGNORE INTO alert_records VALUES (?1)", [id])? == 1)
}

/// Applies a record of the log that contains entries.
pub(crate) fn apply_journal(mut write: Write<'_>, record: &Record) -> Result<()> {
    write.origin = Origin::Journal;
    let mut entry = None;
    for (index, fact) in record.facts.iter().enumerate() {
        write.pos = Position::new(write.seq, index);
        match (fact, entry) {
            (Fact::Journal(JournalFact::EntryBegan(header)), _) => {
                entry = note_record(&write, &header.id)?.then_some(header);
                if let Some(alert) = entry.and_then(|header| header.alert.clone()) {
                    write.touch(&Aggregate::Alert(alert))?;
                }
            }
            (Fact::Journal(JournalFact::Truncated { alerts }), _) => {
                for alert in alerts {
                    let until = (alert, write.time.saturating_add(TRUNCATED_WAIT_MS));
                    write.run("UPDATE alerts SET due = max(due, ?2) WHERE id = ?1", until)?;
                    write.run("UPDATE alert_deliveries SET due = max(due, ?2) WHERE alert = ?1", until)?;
                }
            }
            (Fact::Administration(AdministrationFact::Acted(action)), Some(_)) => {
                audit::append(&write, action)?;
            }
            (fact, Some(header)) => merge(write, header, fact)?,
            (_, None) => {}
        }
    }
    Ok(())
}

/// Applies one fact of an entry, with the time of the entry.
pub(crate) fn merge<'a>(mut write: Write<'a>, header: &'a EntryHeader, fact: &Fact) -> Result<()> {
    (write.time, write.node) = (header.time, header.node);
    write.subject = header.alert.as_deref().unwrap_or_default();
    match fact {
        Fact::Alert(fact) => merge_alert(&write, header.steps_taken, fact),
        Fact::AlertProgress(fact) => merge_progress(&write, fact),
        _ => Ok(()),
    }
}

fn merge_alert(write: &Write<'_>, steps_taken: usize, fact: &AlertFact) -> Result<()> {
    let Some(alert) = write.reader().alert(write.subject)? else { return apply_alert(write, fact) };
    let is_closed = alert.closure.is_some();
    match fact {
        AlertFact::StepTaken { added }
            if is_closed
                || alert.steps_at.len() > steps_taken
                || (steps_taken > 0 && alert.is_satisfied()) =>
        {
            add_recipients(write, alert, steps_taken, added)
        }
        AlertFact::ShortfallReported {} if is_closed || alert.reported_at.is_some() => Ok(()),
        AlertFact::Closed(closure)
            if is_withdrawn(&alert) || (is_closed && closure.ending != Ending::Withdrawn) =>
        {
            Ok(())
        }
        _ => apply_alert(write, fact),
    }
}

fn merge_progress(write: &Write<'_>, fact: &AlertProgressFact) -> Result<()> {
    match fact {
        AlertProgressFact::AttemptStarted(key) => {
            if key.notice == Notice::Alert {
                note_alerted(write, key)?;
            }
            apply_progress(write, &AlertProgressFact::AttemptStarted(local_key(write, key)?))
        }
        AlertProgressFact::AttemptEnded(key, outcome) => {
            if write.origin == Origin::Journal && is_superseded(write, key, *outcome)? {
                return Ok(());
            }
            apply_progress(write, &AlertProgressFact::AttemptEnded(local_key(write, key)?, *outcome))
        }
        AlertProgressFact::Answered { alert, user, answer, .. } => {
            let before = write.reader().recipient(alert, user)?.unwrap_or_default();
            let is_latest = (before.last_answer_at, before.choice()) < (Some(answer.at), answer.choice);
            if is_latest { apply_progress(write, fact) } else { Ok(()) }
        }
        _ => apply_progress(write, fact),
    }
}

/// Notes that a person may have received an alert. If other nodes have called it off in the meantime, the person learns that.
fn note_alerted(write: &Write<'_>, key: &DeliveryKey) -> Result<()> {
    let reader = write.reader();
    let (Some(alert), Some(recipient)) =
        (reader.alert(&key.alert)?, reader.recipient(&key.alert, &key.user)?)
    else {
        return Ok(());
    };
    catch_up(write, &local_key(write, key)?)?;
    deliveries::mark_tried(write, key)?;
    if alert.is_end_announced(write.feature_level()?) {
        deliveries::queue_one(write, &alert, Notice::Closure, key.channel, &key.user)?;
    } else if alert.filled && alert.closure.is_none() && recipient.answer.is_none() {
        deliveries::queue_one(write, &alert, Notice::Filled, key.channel, &key.user)?;
    }
    Ok(())
}

/// Returns true if a result does not settle its message: the node had no provider, or other nodes sent the alert later.
fn is_superseded(write: &Write<'_>, key: &DeliveryKey, outcome: DeliveryOutcome) -> Result<bool> {
    let recipient = write.reader().recipient(&key.alert, &key.user)?.unwrap_or_default();
    let last = recipient.attempts.get(&key.channel);
    Ok(outcome == DeliveryOutcome::NotConfigured
        || last.is_some_and(|(outcome, at)| *outcome == DeliveryOutcome::Sent && *at > write.time))
}

/// Returns the key of the same message in these tables. Its cause differs if the log, too, has the step that queued it.
fn local_key(write: &Write<'_>, key: &DeliveryKey) -> Result<DeliveryKey> {
    // The report of a lost update or end belongs to no message that waits.
    // An update with another cause is a later one.
    if key.notice == Notice::Update || (key.cause == Position::START && key.notice == Notice::Closure) {
        return Ok(key.clone());
    }

    let sql = "SELECT cause FROM alert_deliveries \
               WHERE alert = ?1 AND user = ?2 AND channel = ?3 AND notice = ?4 AND queued_at <= ?5";
    let parameters = (&key.alert, &key.user, key.channel as u8, to_json(&key.notice)?, write.time);
    let cause = write.reader().one(sql, parameters, |row| row.get(0))?;
    Ok(DeliveryKey { cause: cause.map_or(key.cause, Position), ..key.clone() })
}
