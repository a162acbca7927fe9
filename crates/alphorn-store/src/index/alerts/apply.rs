//! What follows from the facts of alerts: who is a recipient, and which messages are queued and cancelled.

use alphorn_model::{
    Position,
    alert::{
        Answer, Channel, Closure, DeliveryOutcome, Ending, NEED_HELP, Notice, Plan, Severity, Stage, Step,
    },
    fact::{AlertFact, AlertProgressFact, DeliveryKey, NewRecipient},
    integration::WebhookEvent,
};
use serde_json::json;

use super::{
    check_ins,
    deliveries::{self, Selection},
    providers, recipients, replies, sources,
    state::{self, Alert},
    webhooks::publish,
};
use crate::{
    Result,
    index::{Origin, Write},
};

/// How often the remaining recipients of one alert are released. Somebody who keeps changing their answer causes no
/// more messages than that, and the others then remain alerted.
const STAND_DOWNS_MAX: u8 = 2;

const CHAT: &[Channel] = &[Channel::Chat];
pub(super) const ALL_CHANNELS: &[Channel] = &[Channel::Chat, Channel::Email, Channel::Sms, Channel::Voice];

pub(in crate::index) fn apply_alert(write: &Write<'_>, fact: &AlertFact) -> Result<()> {
    let alert = match (fact, write.reader().alert(write.subject)?) {
        (AlertFact::Raised { sender, plan, drill }, None) => {
            let alert = raise(write, sender, plan, *drill);
            publish(write, WebhookEvent::Raised, &alert, &json!({}))?;
            alert
        }
        (AlertFact::StepTaken { added }, Some(alert)) => take_step(write, alert, added)?,
        (AlertFact::ShortfallReported {}, Some(alert)) => report_shortfall(write, alert)?,
        (AlertFact::Closed(closure), Some(alert)) => close(write, alert, closure)?,
        _ => return Ok(()),
    };
    state::save(write, &alert)
}

fn raise(write: &Write<'_>, sender: &str, plan: &Plan, drill: bool) -> Alert {
    Alert {
        id: write.subject.to_owned(),
        position: write.pos,
        sender: sender.to_owned(),
        plan: plan.clone(),
        drill,
        raised_at: write.time,
        journaled: write.origin != Origin::Log,
        steps_at: Vec::new(),
        reported_at: None,
        recipients: 0,
        answered: 0,
        accepted: 0,
        filled: false,
        stand_downs: 0,
        closure: None,
        closed_position: None,
    }
}

pub(super) const fn uses(step: &Step, channel: Channel) -> bool {
    match channel {
        Channel::Chat => true,
        Channel::Email => step.email,
        Channel::Sms => step.sms,
        Channel::Voice => step.voice,
    }
}

fn take_step(write: &Write<'_>, mut alert: Alert, added: &[NewRecipient]) -> Result<Alert> {
    // The last missing answer can arrive between the decision and its record.
    if !alert.steps_at.is_empty() && alert.is_satisfied() {
        return Ok(alert);
    }
    let Some([step, later @ ..]) = alert.plan.steps.get(alert.next_step_index()..) else { return Ok(alert) };
    for recipient in added {
        alert.recipients += u32::from(recipients::add(write, &alert.id, recipient)?);
    }
    for &channel in ALL_CHANNELS {
        if uses(step, channel) {
            deliveries::queue(write, &alert, Notice::Alert, channel, Selection::Unanswered)?;
        } else if later.iter().any(|step| uses(step, channel)) {
            // People without a device cannot receive the chat message, so they do not wait for the later step.
            deliveries::queue(write, &alert, Notice::Alert, channel, Selection::UnansweredWithoutDevice)?;
        }
    }
    alert.steps_at.push(write.time);
    Ok(alert)
}

fn report_shortfall(write: &Write<'_>, mut alert: Alert) -> Result<Alert> {
    if alert.is_satisfied() {
        return Ok(alert);
    }
    for &channel in if alert.plan.severity == Severity::Information { CHAT } else { ALL_CHANNELS } {
        if channel != Channel::Voice || alert.plan.steps.iter().any(|step| step.voice) {
            deliveries::queue_one(write, &alert, Notice::Shortfall, channel, alert.duty_officer())?;
        }
    }
    alert.reported_at = Some(write.time);
    let details = json!({ "recipients": alert.recipients, "answered": alert.answered });
    publish(write, WebhookEvent::Unanswered, &alert, &details)?;
    Ok(alert)
}

fn close(write: &Write<'_>, mut alert: Alert, closure: &Closure) -> Result<Alert> {
    alert.closure = Some(closure.clone());
    alert.closed_position.get_or_insert(write.pos);
    sources::release_signals(write, &alert.id)?;
    publish(write, WebhookEvent::Closed, &alert, &json!({ "closure": closure }))?;
    for notice in [Notice::Alert, Notice::Confirmation, Notice::Closure] {
        deliveries::cancel(write, &alert.id, notice)?;
    }
    if closure.ending != Ending::Expired {
        deliveries::cancel(write, &alert.id, Notice::Shortfall)?;
    }
    for &channel in if closure.ending == Ending::Withdrawn { ALL_CHANNELS } else { CHAT } {
        deliveries::queue(write, &alert, Notice::Closure, channel, Selection::Tried)?;
    }
    Ok(alert)
}

pub(in crate::index) fn apply_progress(write: &Write<'_>, fact: &AlertProgressFact) -> Result<()> {
    match fact {
        AlertProgressFact::AttemptStarted(key) => deliveries::start_attempt(write, key),
        AlertProgressFact::AttemptEnded(key, outcome) => end_attempt(write, key, *outcome),
        AlertProgressFact::Reached { alert, user, stage } => {
            recipients::update(write, alert, user, |recipient| {
                recipient.stage = recipient.stage.max(Stage::Seen.min(*stage));
            })
        }
        AlertProgressFact::Answered { alert, user, answer, event } => {
            record_answer(write, alert, user, answer, event.unwrap_or(write.pos))
        }
        AlertProgressFact::Remarked { alert, user, text } => {
            recipients::update(write, alert, user, |recipient| recipient.remark = Some(text.clone()))
        }
        AlertProgressFact::HelpAlerted { alert, users } => check_ins::mark_alerted(write, alert, users),
        AlertProgressFact::RepliesProcessed { up_to } => replies::remove(write, *up_to),
        AlertProgressFact::ProviderUsed { channel, provider, sent, failed, error } => {
            providers::record_use(write, (*channel, provider), (*sent, *failed), error.as_deref())
        }
    }
}

fn end_attempt(write: &Write<'_>, key: &DeliveryKey, outcome: DeliveryOutcome) -> Result<()> {
    deliveries::end_attempt(write, key, outcome)?;
    let is_exempt = key.channel != Channel::Chat && matches!(key.notice, Notice::Closure | Notice::Shortfall);
    if is_exempt && outcome == DeliveryOutcome::Sent {
        providers::record_exemption(write, key.channel)?;
    } else if key.channel != Channel::Chat && outcome == DeliveryOutcome::Sent {
        providers::record_source_use(write, key.channel, &key.alert)?;
    }
    if key.notice != Notice::Alert {
        return Ok(());
    }
    recipients::update(write, &key.alert, &key.user, |recipient| {
        recipient.attempts.insert(key.channel, (outcome, write.time));
        if outcome == DeliveryOutcome::Sent {
            recipient.stage = recipient.stage.max(Stage::HandedOver);
        }
    })
}

/// Answers are ordered by the position at which they were given, which does not depend on the clocks of nodes or on when
/// a reply in a room is processed.
fn record_answer(write: &Write<'_>, id: &str, user: &str, answer: &Answer, position: Position) -> Result<()> {
    let reader = write.reader();
    let (Some(mut alert), Some(before)) = (reader.alert(id)?, reader.recipient(id, user)?) else {
        return Ok(());
    };
    // The position of an answer from the emergency journal does not say when it was given.
    if write.origin == Origin::Log
        && (alert.closed_position.is_some_and(|closed| closed < position)
            || before.answer_position >= Some(position))
    {
        return Ok(());
    }
    recipients::update(write, id, user, |recipient| {
        recipient.stage = Stage::Answered;
        recipient.answer_position = Some(position);
        recipient.last_answer_at = Some(answer.at);
        // A repeated answer keeps its first time.
        if recipient.choice() != answer.choice {
            recipient.answer = Some(answer.clone());
        }
    })?;
    if before.choice() != answer.choice {
        publish(write, WebhookEvent::Answered, &alert, &json!({ "user_id": user, "answer": answer }))?;
        if alert.plan.check_in && answer.choice == NEED_HELP {
            check_ins::request_help(write, id, user)?;
        }
    }
    alert.answered += u32::from(before.answer.is_none());
    alert.accepted =
        (alert.accepted + u32::from(answer.choice == 1)).saturating_sub(u32::from(before.choice() == 1));
    if alert.closure.is_none() {
        deliveries::cancel_one(write, id, Notice::Alert, user)?;
        deliveries::cancel_one(write, id, Notice::Filled, user)?;
        deliveries::queue_one(write, &alert, Notice::Confirmation, Channel::Chat, user)?;
        match (alert.plan.needed.is_some() && alert.is_satisfied(), alert.filled) {
            (true, false) if alert.stand_downs < STAND_DOWNS_MAX => stand_down(write, &mut alert)?,
            (false, true) => resume(write, &mut alert)?,
            _ => {}
        }
    }
    state::save(write, &alert)
}

fn stand_down(write: &Write<'_>, alert: &mut Alert) -> Result<()> {
    alert.filled = true;
    alert.stand_downs += 1;
    deliveries::cancel(write, &alert.id, Notice::Alert)?;
    for &channel in ALL_CHANNELS {
        deliveries::queue(write, alert, Notice::Filled, channel, Selection::UnansweredAndTried)?;
    }
    Ok(())
}

/// Alerts the remaining recipients again, because somebody who had accepted has declined.
fn resume(write: &Write<'_>, alert: &mut Alert) -> Result<()> {
    alert.filled = false;
    alert.reported_at = None;
    deliveries::cancel(write, &alert.id, Notice::Filled)?;
    for &channel in ALL_CHANNELS {
        let was_used = alert.plan.steps.iter().take(alert.steps_at.len()).any(|step| uses(step, channel));
        let to = if was_used { Selection::Unanswered } else { Selection::UnansweredAndTried };
        deliveries::queue(write, alert, Notice::Alert, channel, to)?;
    }
    Ok(())
}
