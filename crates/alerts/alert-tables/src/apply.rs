//! What follows from the facts of alerts: who is a recipient, and which messages are queued and cancelled.

use alphorn_model::{
    Position, TimestampMs,
    alert::{Answer, AnswerWay, Channel, Closure, DeliveryOutcome, Ending, Notice, Plan, Severity, Stage},
    fact::{AlertFact, AlertProgressFact, DeliveryKey, NewRecipient},
    feature_level::SIXTH,
    integration::WebhookEvent,
    place::is_place,
};
use alphorn_store::{Origin, Result, Write};
use serde_json::json;

use super::{
    additions,
    answers::{count_answer, follow_demand},
    check_ins,
    deliveries::{self, ALL_CHANNELS, Selection, meeting_channels},
    follow_ups,
    problem::Custody,
    providers, recipients, replies, signals, sites,
    state::{self, Alert, StoredUpdate},
    webhooks::publish,
};
use crate::prelude::*;
use crate::receipts;

/// How many replies of a recipient are recognised when they are reported again.
const REPLIES_MAX: usize = 16;

/// A gateway can report a failure this long before its own response is on the log.
const EARLY_RECEIPT_MS: TimestampMs = 30_000;

const CHAT: &[Channel] = &[Channel::Chat];

pub(crate) fn apply_alert(write: &Write<'_>, fact: &AlertFact) -> Result<()> {
    let alert = match (fact, write.reader().alert(write.subject)?) {
        (AlertFact::Raised { sender, plan, drill }, None) => {
            let mut alert = raise(write, sender, plan, *drill);
            let needs_taker = alert.source().is_some() && !plan.check_in && write.feature_level()? >= SIXTH;
            alert.custody = needs_taker.then(Custody::default);
            publish(write, WebhookEvent::Raised, &alert, &json!({}))?;
            alert
        }
        (AlertFact::StepTaken { added }, Some(alert)) => take_step(write, alert, added)?,
        (AlertFact::RecipientsAdded { added }, Some(alert)) => {
            let step = alert.last_step_index();
            return additions::add_recipients(write, alert, step, added);
        }
        (AlertFact::TakenOver(successor), Some(alert)) if alert.closure.is_none() => {
            return take_over(write, alert, successor);
        }
        (AlertFact::ShortfallReported {}, Some(alert)) => report_shortfall(write, alert)?,
        (AlertFact::Closed(closure), Some(alert)) => close(write, alert, closure)?,
        (AlertFact::OriginReported { sender_name, filled }, Some(mut alert)) => {
            (alert.sender_name, alert.filled_at_origin) = (Some(sender_name.clone()), *filled);
            follow_demand(write, &mut alert)?;
            alert
        }
        (AlertFact::MeetingOpened { meeting }, Some(mut alert)) if alert.meeting.is_none() => {
            alert.meeting = Some((meeting.clone(), 0));
            for &channel in meeting_channels(&alert) {
                deliveries::queue(write, &alert, Notice::Meeting, channel, Selection::Answered)?;
            }
            alert
        }
        (AlertFact::InternetExcluded { inside, cut_off }, Some(alert)) if alert.drill => {
            Alert { inside: Some(inside.clone()), cut_off: cut_off.clone(), ..alert }
        }
        (AlertFact::Updated { update, by }, Some(mut alert)) => {
            let update =
                StoredUpdate { content: update.clone(), by: by.clone(), at: write.time, is_location: false };
            follow_ups::add_update(write, &mut alert, update)?;
            alert
        }
        (AlertFact::WordsRecorded { audio }, Some(alert)) => {
            write.run("INSERT OR IGNORE INTO alert_recordings VALUES (?1, ?2)", (&alert.id, audio))?;
            Alert { has_recording: true, ..alert }
        }
        (AlertFact::ClockChanged {}, Some(mut alert)) if alert.closure.is_none() => {
            // After a jump backwards, the next step and the next attempts would wait until the old time returns.
            alert.steps_at.iter_mut().for_each(|at| *at = write.time.min(*at));
            deliveries::restart(write, &alert.id)?;
            Alert { restarted_at: Some(write.time), ..alert }
        }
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
        awaited_sites: 0,
        sender_name: None,
        filled_at_origin: false,
        meeting: None,
        inside: None,
        cut_off: None,
        restarted_at: None,
        updates: Vec::new(),
        untold: 0,
        has_recording: false,
        helps: None,
        custody: None,
    }
}

fn take_step(write: &Write<'_>, mut alert: Alert, added: &[NewRecipient]) -> Result<Alert> {
    // The last missing answer can arrive between the decision and its record. Another site may still lack answers.
    let is_demanded = alert.origin().is_some() && !alert.filled;
    if !alert.steps_at.is_empty() && alert.is_satisfied() && !is_demanded {
        return Ok(alert);
    }
    let Some([step, later @ ..]) = alert.plan.steps.get(alert.next_step_index()..) else { return Ok(alert) };
    alert.awaited_sites += sites::add(write, &alert, step)?;
    for recipient in added {
        alert.recipients += u32::from(additions::add(write, &alert, recipient, alert.next_step_index())?);
    }
    if let Some(custody) = &mut alert.custody {
        // The devices of places ring, but usually nobody answers there.
        custody.ask(added.iter().map(|new| new.user.clone()).filter(|user| !is_place(user)).collect());
    }
    for &channel in ALL_CHANNELS {
        if step.uses(channel) {
            deliveries::queue(write, &alert, Notice::Alert, channel, Selection::Unanswered)?;
        } else if later.iter().any(|step| step.uses(channel)) {
            // People without a device cannot receive the chat message, so they do not wait for the later step.
            deliveries::queue(write, &alert, Notice::Alert, channel, Selection::UnansweredWithoutDevice)?;
        }
    }
    alert.steps_at.push(write.time);
    Ok(alert)
}

/// Taking a problem over is accepting it. The answers of other alerts can mean anything, so there she is asked.
fn take_over(write: &Write<'_>, mut alert: Alert, successor: &NewRecipient) -> Result<()> {
    let is_new = additions::add(write, &alert, successor, alert.last_step_index())?;
    alert.recipients += u32::from(is_new);

    let recipient = write.reader().recipient(&alert.id, &successor.user)?;
    if let Some((custody, before)) = alert.custody.as_mut().zip(recipient) {
        custody.relieve();
        let answer = Answer { choice: 1, way: AnswerWay::App, at: write.time, by: None };
        return count_answer(write, alert, &before, &answer, write.pos);
    }

    if is_new {
        deliveries::queue_one(write, &alert, Notice::Alert, Channel::Chat, &successor.user)?;
    }
    state::save(write, &alert)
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
    signals::end_alert(write, &alert)?;
    publish(write, WebhookEvent::Closed, &alert, &json!({ "closure": closure }))?;
    sites::reactivate(write, &alert.id)?;
    for notice in [Notice::Alert, Notice::Confirmation, Notice::Closure, Notice::Hint] {
        deliveries::cancel(write, &alert.id, notice)?;
    }
    if closure.ending != Ending::Expired {
        deliveries::cancel(write, &alert.id, Notice::Shortfall)?;
    }
    if closure.ending == Ending::Withdrawn {
        deliveries::cancel(write, &alert.id, Notice::Meeting)?;
    }
    if alert.is_end_announced(write.feature_level()?) {
        deliveries::cancel(write, &alert.id, Notice::Update)?;
        follow_ups::queue(write, &alert, Notice::Closure)?;
    } else {
        deliveries::queue(write, &alert, Notice::Closure, Channel::Chat, Selection::Tried)?;
    }
    Ok(alert)
}

pub(crate) fn apply_progress(write: &Write<'_>, fact: &AlertProgressFact) -> Result<()> {
    match fact {
        AlertProgressFact::AttemptStarted(key) => {
            follow_ups::catch_up(write, key)?;
            deliveries::start_attempt(write, key)
        }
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
            check_ins::pass_on(write, alert, user, text)?;
            recipients::update(write, alert, user, |recipient| recipient.remark = Some(text.clone()))
        }
        AlertProgressFact::ReplyNoted { alert, user, key, sent_at, needs_hint } => {
            note_reply(write, (alert, user), key, *sent_at, *needs_hint)
        }
        AlertProgressFact::SoundReported { alert, user, is_blocked } => {
            recipients::update(write, alert, user, |recipient| recipient.is_sound_blocked = *is_blocked)
        }
        AlertProgressFact::CalledBack { alert, user } => follow_ups::add_phone(write, alert, user),
        AlertProgressFact::TextDelivered { provider } => receipts::record_delivery(write, provider),
        AlertProgressFact::TextLost { provider, alert, user, resend } => {
            receipts::record_loss(write, provider, (alert, user), *resend)
        }
        AlertProgressFact::PartDelivered { alert, user, message, part, count } => {
            receipts::record_part(write, (alert, user), (message, part), *count)
        }
        AlertProgressFact::SiteReported(report) => sites::apply_report(write, report),
        AlertProgressFact::StoodIn(stand_in) => sites::apply_stand_in(write, stand_in),
        AlertProgressFact::SiteFailed { alert, site, problem, detail, is_final } => {
            sites::apply_failure(write, (alert, site), (*problem, detail), *is_final)
        }
        AlertProgressFact::HelpAlerted { alert, users } => check_ins::mark_alerted(write, alert, users),
        AlertProgressFact::RepliesProcessed { up_to } => replies::remove(write, *up_to),
        AlertProgressFact::ProviderUsed { channel, provider, sent, failed, error } => {
            providers::record_use(write, (*channel, provider), (*sent, *failed), error.as_deref())
        }
    }
}

fn end_attempt(write: &Write<'_>, key: &DeliveryKey, outcome: DeliveryOutcome) -> Result<()> {
    follow_ups::note_outcome(write, key, outcome)?;
    follow_ups::note_release(write, key, outcome)?;
    deliveries::end_attempt(write, key, outcome)?;

    // A rehearsal must not use up the budget of real alerts.
    let is_exempt = key.channel != Channel::Chat
        && (providers::needs_no_budget(key.notice)
            || write.reader().alert(&key.alert)?.is_some_and(|alert| alert.inside.is_some()));
    // One call serves all who share a phone.
    let has_cost = outcome.is_handed_over() && outcome != DeliveryOutcome::SharedPhone;
    if is_exempt && has_cost {
        // From this level on, calls report their own exemption.
        if key.channel != Channel::Voice || write.feature_level()? < alphorn_model::feature_level::FIFTH {
            providers::record_exemption(write, key.channel)?;
        }
    } else if key.channel != Channel::Chat && has_cost {
        providers::record_source_use(write, key.channel, &key.alert)?;
    }
    if key.notice == Notice::Meeting
        && outcome.is_given_up()
        && let Some(mut alert) = write.reader().alert(&key.alert)?
    {
        alert.meeting.iter_mut().for_each(|(_, unsent)| *unsent += 1);
        state::save(write, &alert)?;
    }
    if key.notice != Notice::Alert {
        return Ok(());
    }
    recipients::update(write, &key.alert, &key.user, |recipient| {
        let has_failed_already = recipient.attempts.get(&key.channel).is_some_and(|(last, at)| {
            *last == DeliveryOutcome::Undelivered && write.time.abs_diff(*at) < EARLY_RECEIPT_MS
        });
        if !(has_failed_already && outcome == DeliveryOutcome::Sent) {
            recipient.attempts.insert(key.channel, (outcome, write.time));
        }
        if outcome.is_handed_over() {
            recipient.stage = recipient.stage.max(Stage::HandedOver);
        }
    })
}

fn note_reply(
    write: &Write<'_>,
    (id, user): (&str, &str),
    key: &str,
    sent_at: Option<TimestampMs>,
    needs_hint: bool,
) -> Result<()> {
    let mut is_first_hint = false;
    recipients::update(write, id, user, |recipient| {
        recipient.replies.insert(0, key.to_owned());
        recipient.replies.truncate(REPLIES_MAX);
        recipient.replied_at = recipient.replied_at.max(sent_at);
        is_first_hint = needs_hint && !recipient.has_hint;
        recipient.has_hint |= needs_hint;
    })?;
    match write.reader().alert(id)?.filter(|alert| is_first_hint && alert.closure.is_none()) {
        Some(alert) => deliveries::queue_one(write, &alert, Notice::Hint, Channel::Sms, user),
        None => Ok(()),
    }
}

/// Answers are ordered by the position at which they were given, which does not depend on the clocks of nodes or on when
/// a reply in a room is processed.
fn record_answer(write: &Write<'_>, id: &str, user: &str, answer: &Answer, position: Position) -> Result<()> {
    let reader = write.reader();
    let (Some(alert), Some(before)) = (reader.alert(id)?, reader.recipient(id, user)?) else {
        return Ok(());
    };
    // The position of an answer from the emergency journal does not say when it was given.
    if write.origin == Origin::Log
        && (alert.closed_position.is_some_and(|closed| closed < position)
            || before.answer_position >= Some(position))
    {
        return Ok(());
    }
    if let Some(remote) = &before.remote {
        sites::relay(write, id, &remote.site, user)?;
    }
    count_answer(write, alert, &before, answer, position)
}
