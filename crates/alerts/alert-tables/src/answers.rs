//! What follows from an answer: the totals, and the release of the others when enough people have accepted.

use alphorn_model::{
    Position,
    alert::{Answer, AnswerWay, Channel, NEED_HELP, Notice, Stage},
    feature_level::FIFTH,
    integration::WebhookEvent,
};
use alphorn_store::{Result, Write};
use serde_json::json;

use super::{
    check_ins,
    deliveries::{self, ALL_CHANNELS, Selection, meeting_channels},
    recipients::{self, Recipient},
    state::{self, Alert},
    webhooks::publish,
};

/// How often the remaining recipients of one alert are released. Somebody who keeps changing their answer causes no
/// more messages than that, and the others then remain alerted.
const STAND_DOWNS_MAX: u8 = 2;

/// Makes an answer the one that counts.
pub(super) fn count_answer(
    write: &Write<'_>,
    mut alert: Alert,
    before: &Recipient,
    answer: &Answer,
    position: Position,
) -> Result<()> {
    let (id, user) = (&alert.id.clone(), before.user.as_str());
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
            if answer.way == AnswerWay::Sms && before.remote.is_none() && write.feature_level()? >= FIFTH {
                check_ins::tell_status(write, &alert, user, &[Channel::Sms])?;
            }
        }
        check_ins::announce_helper(write, &alert)?;
    }
    if let Some(custody) = &mut alert.custody {
        let was_taken = custody.is_taken();
        custody.answer(user, answer.choice == 1);
        // The duty officer may believe that somebody has it.
        if was_taken && !custody.is_taken() {
            alert.reported_at = None;
        }
    }
    alert.answered += u32::from(before.answer.is_none());
    alert.accepted =
        (alert.accepted + u32::from(answer.choice == 1)).saturating_sub(u32::from(before.choice() == 1));
    if before.is_alerted_here {
        deliveries::cancel_one(write, id, Notice::Alert, user)?;
    }
    if alert.closure.is_none() && before.remote.is_none() {
        // A rehearsal has to show whether the phones ring, also of those who happen to have the app open.
        if alert.inside.is_none() || write.feature_level()? < FIFTH {
            deliveries::cancel_one(write, id, Notice::Alert, user)?;
        }
        for notice in [Notice::Filled, Notice::Hint] {
            deliveries::cancel_one(write, id, notice, user)?;
        }
        deliveries::queue_one(write, &alert, Notice::Confirmation, Channel::Chat, user)?;
        for &channel in
            meeting_channels(&alert).iter().filter(|_| alert.meeting.is_some() && before.answer.is_none())
        {
            deliveries::queue_one(write, &alert, Notice::Meeting, channel, user)?;
        }
    }
    follow_demand(write, &mut alert)?;
    state::save(write, &alert)
}

/// Releases the remaining recipients when enough people have accepted, and alerts them again when that changes.
pub(super) fn follow_demand(write: &Write<'_>, alert: &mut Alert) -> Result<()> {
    let has_quota = alert.plan.needed.is_some() || alert.is_relieved();
    match (has_quota && alert.is_satisfied(), alert.filled) {
        _ if alert.closure.is_some() => Ok(()),
        (true, false) if alert.stand_downs < STAND_DOWNS_MAX => stand_down(write, alert),
        (false, true) => resume(write, alert),
        _ => Ok(()),
    }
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
        let was_used = alert.plan.steps.iter().take(alert.steps_at.len()).any(|step| step.uses(channel));
        let to = if was_used { Selection::Unanswered } else { Selection::UnansweredAndTried };
        deliveries::queue(write, alert, Notice::Alert, channel, to)?;
    }
    Ok(())
}
