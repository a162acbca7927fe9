//! Whom an alert would miss without the Internet: the prediction, and the report of a rehearsal.

pub mod cli;

use std::time::Duration;

use alphorn_alert_tables::{Alert, Recipient, SiteLink, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::alert::{AnswerWay, Channel, DeliveryOutcome, Stage, Target};
use alphorn_model::fact::{Actor, AuditAction};
use alphorn_model::reach::{Cause, Obstacle};
use alphorn_model::{Aggregate, Refusal, TimestampMs};
use alphorn_store::{AuditEntry, AuditFilter, Reader};
use alphorn_worker::NextRound;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::queries::{Queries as _, sites::SiteQueries as _};
use crate::{
    audience::{RECIPIENTS_MAX, resolve_with_places},
    commands::audit,
    entry::newcomers::{Judge, Prospect},
    locations,
    people::Person,
    reach::Reach,
    service::Alerts,
    test_alerts::REHEARSAL_ACTION,
};

const RESULT_ACTION: &str = "alerts.rehearsal_result";
/// After this time, or at the end of the alert, the result goes into the audit log.
const DURATION_MS: TimestampMs = 3_600_000;
/// More rehearsals than can run at the same time.
const RECENT_MAX: usize = 10;

/// Somebody for whom nothing rings without the Internet.
#[derive(Serialize, Deserialize, JsonSchema)]
pub(crate) struct MissedPerson {
    #[serde(flatten)]
    pub(crate) person: Person,
    /// Why, for each channel that can ring.
    pub(crate) obstacles: Vec<Obstacle>,
}

/// Whom an alert reaches without the Internet.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
pub(crate) struct OutageReach {
    pub(crate) people: u32,
    /// In a rehearsal: their phone has rung, a gateway in the house has taken their text message, or a device that can ring has
    /// confirmed the alert.
    pub(crate) reached: u32,
    /// In a rehearsal: those of `missed` for whom a message or call is still to come.
    pub(crate) waiting: u32,
    /// In a rehearsal: those of `reached` whose message only a gateway, a shared phone or perhaps a voicemail has taken.
    #[serde(default)]
    pub(crate) unconfirmed: u32,
    /// All who are not reached.
    pub(crate) missed: Vec<MissedPerson>,
}

impl OutageReach {
    pub(crate) fn predict(reader: &Reader<'_>, alerts: &Alerts) -> Result<Self, ReadError> {
        let people =
            Vec::from_iter(resolve_with_places(reader, &[Target::Everybody], alerts.engine.now_ms())?);
        let inside = locations::inside_ids(&locations::services(reader, &alerts.settings, &people)?);
        let (reach, mut all) = (alerts.reach(reader)?.without_internet(inside), Self::default());
        for user in &people {
            all.add(reader, user, reach.why_silent(reader, user)?)?;
        }
        Ok(all)
    }

    fn add(
        &mut self,
        reader: &Reader<'_>,
        user: &str,
        silence: Option<Vec<Obstacle>>,
    ) -> Result<(), ReadError> {
        self.people += 1;
        self.reached += u32::from(silence.is_none());
        if let Some(obstacles) = silence {
            self.waiting += u32::from(obstacles.iter().any(|obstacle| obstacle.cause == Cause::Queued));
            self.missed.push(MissedPerson { person: Person::find(reader, user)?, obstacles });
        }
        Ok(())
    }
}

/// The report of a rehearsal.
#[derive(Serialize, Deserialize, JsonSchema)]
pub(crate) struct Rehearsal {
    pub(crate) alert_id: String,
    pub(crate) sent_at: TimestampMs,
    /// How many have answered, in any way.
    pub(crate) answered: u32,
    /// The ids of the providers and push gateways that it has used.
    pub(crate) inside: Vec<String>,
    /// The server name of the site that has counted as cut off. Its people are included.
    #[serde(default)]
    pub(crate) cut_off: Option<String>,
    /// How many have no device.
    #[serde(default)]
    pub(crate) outside: u32,
    /// Those of `outside` who qualify as newcomers, and whose text message a gateway in the house has taken.
    #[serde(default)]
    pub(crate) could_be_let_in: u32,
    #[serde(flatten)]
    pub(crate) reach: OutageReach,
}

impl Rehearsal {
    pub(crate) fn last(reader: &Reader<'_>, alerts: &Alerts) -> Result<Option<Self>, ReadError> {
        let id = started(reader, 1)?.pop().and_then(|entry| entry.action.target).unwrap_or_default();
        reader.alert(&id)?.map(|alert| Self::of(reader, alerts, &alert)).transpose()
    }

    fn of(reader: &Reader<'_>, alerts: &Alerts, alert: &Alert) -> Result<Self, ReadError> {
        let inside = alert.inside.clone().unwrap_or_default();
        let (offline, mut reach) =
            (alerts.reach(reader)?.without_internet(inside.clone()), OutageReach::default());
        let judge = Judge::new(reader, alerts)?;
        let mut outside = 0;
        let mut could_be_let_in = 0;
        for stage in [Stage::Waiting, Stage::HandedOver, Stage::OnDevice, Stage::Seen, Stage::Answered] {
            for recipient in reader.recipients(&alert.id, stage, "", RECIPIENTS_MAX)? {
                let silence = why_missed(reader, &offline, alert, &recipient)?;
                reach.unconfirmed +=
                    u32::from(silence.is_none() && is_unconfirmed(reader, &offline, alert, &recipient)?);
                reach.add(reader, &recipient.user, silence)?;

                // The people of another site have their devices there.
                if reader.account(&recipient.user)?.is_some() {
                    let prospect = judge.prospect(&recipient.user)?;
                    let has_text =
                        matches!(recipient.attempts.get(&Channel::Sms), Some((DeliveryOutcome::Sent, _)));
                    outside += u32::from(prospect != Prospect::Inside);
                    could_be_let_in += u32::from(has_text && matches!(prospect, Prospect::ByText(_)));
                }
            }
        }
        // The people of a site that is cut off become recipients a moment later.
        let is_pending = |link: &SiteLink| {
            alert.cut_off.as_ref() == Some(&link.site) && link.stand_in.is_none_or(|done| done.steps == 0)
        };
        reach.waiting +=
            u32::from(alert.closure.is_none() && reader.site_links(&alert.id)?.iter().any(is_pending));
        Ok(Self {
            cut_off: alert.cut_off.clone(),
            alert_id: alert.id.clone(),
            sent_at: alert.raised_at,
            answered: alert.answered,
            inside,
            outside,
            could_be_let_in,
            reach,
        })
    }
}

/// Returns true if somebody counts as reached only because a gateway, a voicemail or a colleague has taken the message.
fn is_unconfirmed(
    reader: &Reader<'_>,
    offline: &Reach,
    alert: &Alert,
    recipient: &Recipient,
) -> Result<bool, ReadError> {
    let way = recipient.answer.as_ref().map(|answer| answer.way);
    let has_reply = way == Some(AnswerWay::Sms);
    // Without an app, only a delivery receipt can have confirmed it.
    let has_receipt = recipient.stage == Stage::OnDevice && reader.devices(&recipient.user)?.is_empty();

    let mut without = recipient.clone();
    without.attempts.retain(|channel, (outcome, _)| match channel {
        Channel::Sms => has_reply || has_receipt,
        _ => {
            way == Some(AnswerWay::Voice)
                || !matches!(outcome, DeliveryOutcome::Unconfirmed | DeliveryOutcome::SharedPhone)
        }
    });
    Ok(without.attempts.len() < recipient.attempts.len()
        && why_missed(reader, offline, alert, &without)?.is_some())
}

/// An answer alone does not count: the app may have happened to be open.
fn why_missed(
    reader: &Reader<'_>,
    offline: &Reach,
    alert: &Alert,
    recipient: &Recipient,
) -> Result<Option<Vec<Obstacle>>, ReadError> {
    let (is_confirmed, mut obstacles) = (recipient.stage >= Stage::OnDevice, Vec::new());
    // The computer may have been switched off since.
    if is_confirmed
        && !recipient.is_sound_blocked
        && offline.had_desktop(reader, &recipient.user, alert.raised_at)?
    {
        return Ok(None);
    }
    for channel in
        offline.channels_of(&recipient.user).into_iter().filter(|channel| *channel != Channel::Email)
    {
        let outcome = recipient
            .attempts
            .get(&channel)
            .filter(|_| channel != Channel::Chat)
            .map(|(outcome, _)| *outcome);
        let cause = match outcome {
            Some(
                DeliveryOutcome::Sent
                | DeliveryOutcome::NoAnswer
                | DeliveryOutcome::Unconfirmed
                | DeliveryOutcome::SharedPhone,
            ) => return Ok(None),
            Some(DeliveryOutcome::NeedsInternet) => Cause::NeedsInternet,
            Some(DeliveryOutcome::OverBudget) => Cause::OverBudget,
            Some(DeliveryOutcome::NotConfigured) => Cause::NotConfigured,
            Some(DeliveryOutcome::NoAddress) => {
                offline.cause(reader, &recipient.user, channel)?.unwrap_or(Cause::NoAddress)
            }
            Some(DeliveryOutcome::Refused | DeliveryOutcome::Undelivered | DeliveryOutcome::Busy) => {
                Cause::Undelivered
            }
            Some(DeliveryOutcome::Retrying | DeliveryOutcome::Expired) => Cause::ProviderFailing,
            Some(DeliveryOutcome::Throttled) | None => {
                match offline.cause(reader, &recipient.user, channel)? {
                    Some(cause) => cause,
                    None if channel == Channel::Chat && is_confirmed => return Ok(None),
                    None if channel == Channel::Chat
                        || !reader
                            .pending_channels(&alert.id, &recipient.user)?
                            .contains(&(channel as u8)) =>
                    {
                        Cause::Undelivered
                    }
                    None => Cause::Queued,
                }
            }
        };
        obstacles.push(Obstacle { channel, cause });
    }
    Ok(Some(obstacles))
}

fn started(reader: &Reader<'_>, limit: usize) -> Result<Vec<AuditEntry>, ReadError> {
    let filter = AuditFilter { action: Some(REHEARSAL_ACTION.to_owned()), ..AuditFilter::default() };
    Ok(reader.audit_before(&filter, None, limit, limit)?.0)
}

/// Writes the result of each rehearsal to the audit log, from which the auditors' evidence is made.
pub(crate) async fn record_results(alerts: &Alerts) -> Result<NextRound, Refusal> {
    let running = alerts.read(|reader| {
        let mut running = Vec::new();
        for id in started(reader, RECENT_MAX)?.into_iter().filter_map(|entry| entry.action.target) {
            if !reader.was_audited(&id, RESULT_ACTION)? {
                running.extend(reader.alert(&id)?);
            }
        }
        Ok(running)
    });
    let (running, now) = (running.await?, alerts.engine.now_ms());
    let next_round =
        if running.is_empty() { NextRound::OnTrigger } else { NextRound::Within(Duration::from_secs(60)) };
    for alert in
        running.into_iter().filter(|alert| alert.closure.is_some() || alert.raised_at + DURATION_MS <= now)
    {
        let service = alerts.clone();
        let decision = alerts.engine.decide(Aggregate::Alert(alert.id.clone()), move |reader| {
            let Rehearsal { answered, inside, reach, .. } = Rehearsal::of(reader, &service, &alert)?;
            let action =
                AuditAction::new(Actor::server(), RESULT_ACTION).on_target(&alert.id).with("inside", inside);
            let action =
                action.with("people", reach.people).with("reached", reach.reached).with("answered", answered);
            let action = action.with("unconfirmed", reach.unconfirmed);
            Ok((Vec::from_iter((!reader.was_audited(&alert.id, RESULT_ACTION)?).then(|| audit(action))), ()))
        });
        decision.await?;
    }
    Ok(next_round)
}
