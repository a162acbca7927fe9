//! The button with which a place calls for help.

use alphorn_alert_tables::{Alert, StoredPlace, prelude::*};
use alphorn_engine::{Engine, ReadError};
use alphorn_model::{Aggregate, Position, Refusal, TimestampMs, alert::Plan, place::PLACE_PREFIX};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    access::duty_officer_of,
    automatic::raising,
    link::{ID_CHARS, short_hash},
    queries::Queries as _,
};

/// Within this time, another press belongs to the same call.
const SAME_CALL_MS: TimestampMs = 2 * 60_000;
const PROGRESS_SHOWN_MS: TimestampMs = 30 * 60_000;

/// How far a call for help has got.
#[derive(Serialize, JsonSchema)]
pub(super) struct HelpProgress {
    recipients: u32,
    /// The first answer of the template, such as "Coming".
    answer: String,
    /// How many have given it.
    accepted: u32,
}

/// The button of a place.
#[derive(Serialize, JsonSchema)]
pub(super) struct HelpButton {
    /// The title of the alert that it raises.
    title: String,
    pub(super) progress: Option<HelpProgress>,
}

impl HelpButton {
    pub(super) fn read(
        reader: &Reader<'_>,
        owner: &str,
        now: TimestampMs,
    ) -> Result<Option<Self>, ReadError> {
        let Some((_, plan)) = plan_of(reader, owner)? else { return Ok(None) };
        let progress =
            last_call(reader, owner, now.saturating_sub(PROGRESS_SHOWN_MS))?.map(|alert| HelpProgress {
                recipients: alert.recipients,
                answer: alert.plan.answers.into_iter().next().unwrap_or_default(),
                accepted: alert.accepted,
            });
        Ok(Some(Self { title: plan.title, progress }))
    }
}

fn last_call(reader: &Reader<'_>, owner: &str, since: TimestampMs) -> Result<Option<Alert>, ReadError> {
    Ok(reader.alerts_from(owner, true, Position::END, 1)?.pop().filter(|alert| alert.raised_at >= since))
}

/// Returns the template of a place, with the place's name in its blanks and in its title.
fn plan_of(reader: &Reader<'_>, owner: &str) -> Result<Option<(StoredPlace, Plan)>, ReadError> {
    let Some(stored) = owner.strip_prefix(PLACE_PREFIX).map_or(Ok(None), |id| reader.place(id))? else {
        return Ok(None);
    };
    let Some(plan) = stored.place.help_template.as_ref().map_or(Ok(None), |id| reader.alert_template(id))?
    else {
        return Ok(None);
    };
    let plan = crate::plan::at_place(plan, &stored.place.name);
    Ok(Some((stored, plan)))
}

pub(crate) async fn call_for_help(
    engine: &Engine,
    owner: String,
    transaction_id: &str,
) -> Result<(), Refusal> {
    let (id, now) = (short_hash(&format!("{owner} {transaction_id}"), ID_CHARS), engine.now_ms());
    let decision = engine.decide(Aggregate::Alert(id.clone()), move |reader| {
        let (stored, mut plan) = plan_of(reader, &owner)?
            .ok_or_else(|| Refusal::forbidden("this computer cannot call for help"))?;
        if reader.alert(&id)?.is_some()
            || last_call(reader, &owner, now.saturating_sub(SAME_CALL_MS))?.is_some()
        {
            return Ok((Vec::new(), ()));
        }
        plan.duty_officer = Some(duty_officer_of(reader, &plan, &stored.saved_by)?);
        Ok((raising(reader, &id, owner.clone(), plan, false, now)?, ()))
    });
    decision.await
}
