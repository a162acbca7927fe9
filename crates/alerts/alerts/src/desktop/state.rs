//! All that a desktop program shows.

use std::sync::atomic::Ordering::Relaxed;

use alphorn_alert_tables::{Alert, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::{
    ErrorCode, Refusal, TimestampMs,
    alert::{Ending, Severity},
    fact::AccessKeyKind,
    place::{PLACE_PREFIX, is_place},
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use super::{calls::RingingCall, help::HelpButton, notices::DesktopNotice};
use crate::{
    desktop_hub::Hub,
    people::{Person, is_active},
    queries::Queries as _,
};

const ALERTS_MAX: usize = 10;
const RECENT_ALERTS_MAX: usize = 20;
const WITHDRAWAL_SHOWN_MS: TimestampMs = 15 * 60_000;

/// Returns the person or place to which a link belongs.
pub(crate) fn owner_of(reader: &Reader<'_>, hash: &str) -> Result<String, ReadError> {
    if let Some(stored) = reader.place_with_link(hash)? {
        return Ok(format!("{PLACE_PREFIX}{}", stored.id));
    }
    match reader.access_key(AccessKeyKind::Desktop, hash)? {
        Some(key) if is_active(reader, &key.user)? => Ok(key.user),
        _ => Err(Refusal::new(ErrorCode::UnknownToken, "this computer is not paired").into()),
    }
}

/// An alert that waits for an answer, or that was withdrawn.
#[derive(Serialize, JsonSchema)]
struct DesktopAlert {
    id: String,
    severity: Severity,
    drill: bool,
    title: String,
    /// With its updates. After a withdrawal, its reason.
    text: String,
    answers: Vec<String>,
    /// The name of the sender.
    sender: String,
    /// It increases with each reminder and update.
    round: usize,
    withdrawn: bool,
    /// When it was sent, in milliseconds since the Unix epoch.
    raised_at: TimestampMs,
    /// Whether it must make no sound.
    silent: bool,
}

impl DesktopAlert {
    fn of(reader: &Reader<'_>, alert: Alert) -> Result<Self, ReadError> {
        let text = crate::message::current_text(reader, &alert)?;
        Ok(Self {
            raised_at: alert.raised_at,
            silent: alert.plan.silent,
            sender: Person::sender_of(reader, &alert)?.name,
            id: alert.id,
            severity: alert.plan.severity,
            drill: alert.drill,
            title: alert.plan.title,
            withdrawn: alert.closure.is_some(),
            text: alert.closure.map_or(text, |closure| closure.note),
            answers: alert.plan.answers,
            round: alert.steps_at.len() + alert.updates.len(),
        })
    }
}

/// What a desktop program shows.
#[derive(Serialize, JsonSchema)]
pub(crate) struct DesktopState {
    /// The name of the person or place.
    name: String,
    is_place: bool,
    /// The most serious one first, and drills after real ones.
    alerts: Vec<DesktopAlert>,
    /// News about alerts that were answered or have ended.
    notices: Vec<DesktopNotice>,
    call: Option<RingingCall>,
    help: Option<HelpButton>,
    /// Whether this node has lost the others, so that another one may know more.
    is_cut_off: bool,
}

impl DesktopState {
    pub(crate) fn read(
        reader: &Reader<'_>,
        hub: &Hub,
        hash: &str,
        now: TimestampMs,
    ) -> Result<Self, ReadError> {
        let (owner, mut shown) = (owner_of(reader, hash)?, Vec::new());
        for alert in reader.open_alerts_to(&owner, 5 * ALERTS_MAX)? {
            if !alert.filled
                && reader.recipient(&alert.id, &owner)?.is_some_and(|recipient| recipient.answer.is_none())
            {
                shown.push(alert);
            }
        }
        shown.sort_by_key(|alert| (alert.plan.severity == Severity::Information, alert.drill));
        shown.truncate(ALERTS_MAX);
        // An alert that waits for an answer goes first anyway.
        if shown.iter().all(|alert| alert.plan.severity != Severity::Critical) {
            let is_news = |alert: &Alert| {
                alert.closure.as_ref().is_some_and(|closure| {
                    closure.ending == Ending::Withdrawn && now < closure.at + WITHDRAWAL_SHOWN_MS
                })
            };
            shown.extend(reader.recent_alerts_to(&owner, RECENT_ALERTS_MAX)?.into_iter().filter(is_news));
        }
        let call = RingingCall::read(reader, &owner, now)?;
        Ok(Self {
            name: Person::find(reader, &owner)?.name,
            is_place: is_place(&owner),
            alerts: shown
                .into_iter()
                .map(|alert| DesktopAlert::of(reader, reader.translate(alert, &owner)?))
                .collect::<Result<_, _>>()?,
            notices: DesktopNotice::read(reader, &owner, now)?,
            call,
            help: HelpButton::read(reader, &owner, now)?,
            is_cut_off: hub.is_cut_off.load(Relaxed),
        })
    }

    /// Returns true if it can change without anybody waking its request.
    pub(crate) fn is_changing(&self) -> bool {
        self.call.is_some()
            || self.notices.iter().any(DesktopNotice::is_help)
            || self.help.as_ref().is_some_and(|help| help.progress.is_some())
    }
}
