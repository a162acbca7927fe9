//! Updates and the end of an alert. They go wherever the alert went, and by other channels if that fails.

use std::collections::BTreeMap;

use alphorn_model::{Position, integration::WebhookEvent};
use alphorn_model::{
    TimestampMs,
    alert::{Channel, DeliveryOutcome, Ending, Notice},
    fact::DeliveryKey,
    feature_level::FIFTH,
    place::is_place,
};
use alphorn_store::{Result, Write};
use serde_json::json;

use crate::deliveries::{self, ALL_CHANNELS, Selection};
use crate::prelude::*;
use crate::recipients;
use crate::state::{self, Alert, StoredUpdate};
use crate::webhooks::publish;

/// A provider gets this many further attempts before other channels are tried.
const RETRIES_MAX: u32 = 2;

/// A message can be written this long before its attempt is on the log, and then lacks a newer update.
const COMPOSING_MS_MAX: TimestampMs = 2_000;

/// Queues an update or the end.
pub(super) fn queue(write: &Write<'_>, alert: &Alert, notice: Notice) -> Result<()> {
    for &channel in ALL_CHANNELS {
        // For those who were told that they are no longer needed, it has ended already.
        let are_released = alert.filled && channel != Channel::Chat && !is_withdrawn(alert);
        let to = if are_released { Selection::UnreleasedAndTried } else { Selection::Tried };
        deliveries::queue(write, alert, notice, channel, to)?;
    }
    Ok(())
}

pub(super) fn is_withdrawn(alert: &Alert) -> bool {
    alert.closure.as_ref().is_some_and(|closure| closure.ending == Ending::Withdrawn)
}

/// Adds an update, unless the alert has it. After the end, it is only kept for the report.
pub(super) fn add_update(write: &Write<'_>, alert: &mut Alert, update: StoredUpdate) -> Result<()> {
    if alert.updates.iter().any(|known| known.content == update.content && known.by == update.by) {
        return Ok(());
    }
    publish(write, WebhookEvent::Updated, alert, &json!({ "update": update.content, "by": update.by }))?;
    alert.updates.push(update);
    if alert.closure.is_none() { queue(write, alert, Notice::Update) } else { Ok(()) }
}

/// Queues an update that has overtaken the first attempt on a channel.
pub(super) fn catch_up(write: &Write<'_>, key: &DeliveryKey) -> Result<()> {
    let Some(alert) = write.reader().alert(&key.alert)? else { return Ok(()) };
    let is_overtaken = alert.updates.last().is_some_and(|last| write.time < last.at + COMPOSING_MS_MAX);

    if is_overtaken
        && key.notice == Notice::Alert
        && deliveries::failures(write, key)?.is_some()
        && !deliveries::tried_channels(write, &key.alert, &key.user)?.contains(&key.channel)
    {
        deliveries::queue_one(write, &alert, Notice::Update, key.channel, &key.user)?;
    }
    Ok(())
}

/// Notes whether an update or the end has reached a person outside the app. The message must still be in the outbox,
/// unless a gateway reports that it has lost it.
pub(super) fn note_outcome(write: &Write<'_>, key: &DeliveryKey, outcome: DeliveryOutcome) -> Result<()> {
    let is_follow_up = key.channel != Channel::Chat && matches!(key.notice, Notice::Update | Notice::Closure);
    if !is_follow_up || outcome == DeliveryOutcome::Throttled || write.feature_level()? < FIFTH {
        return Ok(());
    }
    let is_lost = key.cause == Position::START;
    let Some(failures) = deliveries::failures(write, key)?.or(is_lost.then_some(0)) else { return Ok(()) };
    let Some(mut alert) = write.reader().alert(&key.alert)? else { return Ok(()) };

    let number =
        alert.updates.len() + usize::from(alert.closure.is_some()) + usize::from(is_withdrawn(&alert));
    let mut is_untold = false;
    recipients::update(write, &key.alert, &key.user, |recipient| {
        recipient.follow_up.take_if(|(known, _)| *known != number);
        let (_, outcomes) = recipient.follow_up.get_or_insert_with(|| (number, BTreeMap::new()));
        // The report of a loss can overtake the gateway's own response.
        if outcomes.get(&key.channel) != Some(&DeliveryOutcome::Undelivered) {
            outcomes.insert(key.channel, outcome);
        }

        is_untold = !outcomes.values().any(|outcome| has_told(*outcome, &key.user));
        alert.untold = (alert.untold + u32::from(is_untold)).saturating_sub(u32::from(recipient.is_untold));
        recipient.is_untold = is_untold;
    })?;
    state::save(write, &alert)?;

    if is_lost && outcome == DeliveryOutcome::Retrying {
        return deliveries::queue_one(write, &alert, key.notice, key.channel, &key.user);
    }
    let may_recover =
        matches!(outcome, DeliveryOutcome::Retrying | DeliveryOutcome::Busy) && failures < RETRIES_MAX;
    if is_untold && !may_recover && alert.is_serious() {
        try_other_channels(write, &alert, key)
    } else {
        Ok(())
    }
}

/// A key at a shared phone tells a place. It proves nothing about a person, who may have left.
fn has_told(outcome: DeliveryOutcome, user: &str) -> bool {
    outcome == DeliveryOutcome::Sent || (outcome == DeliveryOutcome::SharedPhone && is_place(user))
}

/// Notes that somebody was not told that they are no longer needed, so that updates and the end still go to them.
pub(super) fn note_release(write: &Write<'_>, key: &DeliveryKey, outcome: DeliveryOutcome) -> Result<()> {
    let is_release = key.notice == Notice::Filled && key.channel != Channel::Chat;
    if !is_release || write.feature_level()? < FIFTH {
        return Ok(());
    }
    recipients::update(write, &key.alert, &key.user, |recipient| {
        let was_told = recipient.knows_release == Some(true);
        recipient.knows_release = Some(was_told || has_told(outcome, &key.user));
    })
}

/// Each channel is added once, because it counts as tried from then on.
fn try_other_channels(write: &Write<'_>, alert: &Alert, key: &DeliveryKey) -> Result<()> {
    // Nobody is woken for the end of an alert that has not reached them.
    let recipient = write.reader().recipient(&key.alert, &key.user)?.unwrap_or_default();
    let was_missed =
        recipient.attempts.get(&key.channel).is_some_and(|(outcome, _)| !outcome.is_handed_over());
    if was_missed && recipient.answer.is_none() {
        return Ok(());
    }

    let tried = deliveries::tried_channels(write, &key.alert, &key.user)?;
    for &channel in ALL_CHANNELS.iter().filter(|channel| !tried.contains(channel)) {
        if !alert.plan.silent || alert.plan.uses(channel) {
            deliveries::mark_tried(write, &DeliveryKey { channel, ..key.clone() })?;
            deliveries::queue_one(write, alert, key.notice, channel, &key.user)?;
        }
    }
    Ok(())
}

/// Lets what follows an alert reach a person by phone too, unless it is silent.
pub(super) fn add_phone(write: &Write<'_>, alert: &str, user: &str) -> Result<()> {
    let Some(alert) = write.reader().alert(alert)?.filter(|alert| !alert.plan.silent) else { return Ok(()) };
    let key = DeliveryKey {
        alert: alert.id,
        user: user.to_owned(),
        channel: Channel::Voice,
        notice: Notice::Alert,
        cause: write.pos,
    };
    deliveries::mark_tried(write, &key)
}
