//! Test alerts to everybody: sent at once, or every four weeks.

use std::sync::Arc;
use std::time::Duration;

use alphorn_alert_tables::{Alert, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::{
    Aggregate, ErrorCode, Fact, Position, Refusal, TimestampMs,
    alert::Target,
    fact::{Actor, AdministrationFact, AuditAction},
};
use alphorn_model::{
    fact::AlertFact,
    feature_level::{FOURTH, Feature},
};
use alphorn_store::{AuditFilter, Reader};
use alphorn_worker::{Backoff, NextRound, Worker};
use serde_json::{Map, json};

use crate::{
    access::officers,
    automatic::raising,
    commands::audit,
    link::{ID_CHARS, short_hash},
    service::Alerts,
    standard_plans::test_plan,
};
use crate::{audience::resolve, locations};

/// The server's setting with the time of the first regular test.
const SETTING: &str = "alert_tests_from_ms";
/// The setting that says whether the regular tests are rehearsals of an outage.
const REHEARSAL_SETTING: &str = "alert_tests_without_internet";
/// The audit action of a rehearsal.
pub(crate) const REHEARSAL_ACTION: &str = "alerts.rehearse_outage";
const ACTION: &str = "alerts.test_everybody";
const HOUR_MS: TimestampMs = 3_600_000;
/// Tests keep their weekday and hour.
pub(crate) const PERIOD_MS: TimestampMs = 28 * 24 * HOUR_MS;
/// A test that the server has missed by more is left out: it might ring at night.
const DELAY_MS_MAX: TimestampMs = 3 * HOUR_MS;
/// Requests within this time are the same test.
const REPEAT_MS: TimestampMs = 10 * 60_000;
/// A rehearsal is repeated as soon as a gap is closed, so only a double click is the same one.
const REHEARSAL_REPEAT_MS: TimestampMs = 2_000;
const CHECK_INTERVAL: Duration = Duration::from_secs(60);
/// The open and the closed alerts that are searched for drills.
const ALERTS_MAX: usize = 100;

pub(crate) fn first_at(reader: &Reader<'_>) -> Result<Option<TimestampMs>, ReadError> {
    Ok(reader.settings()?.get(SETTING).and_then(serde_json::Value::as_u64))
}

pub(crate) fn are_rehearsals(reader: &Reader<'_>) -> Result<bool, ReadError> {
    Ok(reader.settings()?.contains_key(REHEARSAL_SETTING))
}

/// Returns the first regular time after `now`.
pub(crate) fn next_at(first_at: TimestampMs, now: TimestampMs) -> TimestampMs {
    now.checked_sub(first_at).map_or(first_at, |elapsed| now - elapsed % PERIOD_MS + PERIOD_MS)
}

fn due_at(first_at: TimestampMs, now: TimestampMs) -> Option<TimestampMs> {
    Some(now.checked_sub(first_at)? % PERIOD_MS)
        .filter(|delay| *delay <= DELAY_MS_MAX)
        .map(|delay| now - delay)
}

/// Returns the last tests and drills to everybody, newest first.
pub(crate) fn latest(reader: &Reader<'_>) -> Result<Vec<Alert>, ReadError> {
    let mut alerts =
        [reader.alerts(true, Position::END, ALERTS_MAX)?, reader.alerts(false, Position::END, ALERTS_MAX)?]
            .concat();
    let filter = AuditFilter { action: Some(ACTION.to_owned()), ..AuditFilter::default() };
    for id in reader.audit_before(&filter, None, 2, 2)?.0.into_iter().filter_map(|entry| entry.action.target)
    {
        alerts.extend(reader.alert(&id)?);
    }
    alerts.retain(|alert| {
        alert.drill && alert.plan.steps.first().is_some_and(|step| step.audience.contains(&Target::Everybody))
    });
    alerts.sort_by_key(|alert| std::cmp::Reverse(alert.position));
    alerts.dedup_by_key(|alert| alert.position);
    Ok(alerts)
}

impl Alerts {
    /// Sends a test to everybody, and returns its id. A rehearsal can also go to a site that counts as cut off.
    pub(crate) async fn send_test(
        &self,
        actor: Actor,
        is_rehearsal: bool,
        cut_off: Option<String>,
    ) -> Result<String, Refusal> {
        if let Some(site) = cut_off.as_ref().filter(|site| self.settings.copies.of(site).is_none()) {
            return Err(Refusal::invalid_param(format!(
                "this site has no copy of {site:.255}: see `alphorn federation status`"
            )));
        }

        let (now, service) = (self.engine.now_ms(), self.user.to_string());
        let tests = self.read(latest).await?;
        let is_repeated = |test: &Alert| {
            test.sender == service
                && test.inside.is_some() == is_rehearsal
                && test.cut_off == cut_off
                && test.is_open(now)
                && now.abs_diff(test.raised_at) < if is_rehearsal { REHEARSAL_REPEAT_MS } else { REPEAT_MS }
        };
        match tests.into_iter().find(is_repeated) {
            Some(test) => Ok(test.id),
            None => {
                self.raise_test(
                    actor,
                    format!("{} {is_rehearsal} {cut_off:?}", now / 1_000),
                    (is_rehearsal, cut_off),
                )
                .await
            }
        }
    }

    /// Raises the test with a key, unless it exists.
    async fn raise_test(
        &self,
        actor: Actor,
        key: String,
        (is_rehearsal, cut_off): (bool, Option<String>),
    ) -> Result<String, Refusal> {
        if is_rehearsal {
            alphorn_egress::learn_addresses(&locations::hosts(&self.settings)).await;
        }
        let settings = Arc::clone(&self.settings);
        let (id, sender) = (short_hash(&format!("test {key}"), ID_CHARS), self.user.to_string());
        let (language, now, engine) =
            (self.settings.language, self.engine.now_ms(), self.engine.without_fallback());
        let decision = engine.decide(Aggregate::Alert(id.clone()), move |reader| {
            if reader.alert(&id)?.is_some() {
                return Ok((Vec::new(), id.clone()));
            }
            crate::lockdown::check_drill(reader, now)?;

            let mut plan = test_plan(language, is_rehearsal, reader.feature_level()?);
            plan.steps
                .iter_mut()
                .take(1)
                .for_each(|step| step.audience.extend(cut_off.clone().map(Target::Remote)));
            let substitutes = [officers(reader)?, reader.administrators(1)?].concat();
            plan.duty_officer =
                actor.user.as_ref().map(ToString::to_string).or(substitutes.into_iter().next());
            let mut facts = raising(reader, &id, sender.clone(), plan, true, now)?;
            if is_rehearsal {
                let people = Vec::from_iter(resolve(reader, &[Target::Everybody], now)?);
                let inside = locations::inside_ids(&locations::services(reader, &settings, &people)?);
                facts.push(Fact::Alert(AlertFact::InternetExcluded { inside, cut_off: cut_off.clone() }));
                facts.push(audit(AuditAction::new(actor.clone(), REHEARSAL_ACTION).on_target(&id)));
            }
            facts.push(audit(AuditAction::new(actor.clone(), ACTION).on_target(&id)));
            Ok((facts, id.clone()))
        });
        decision.await
    }

    /// Starts or stops the regular tests.
    pub(crate) async fn schedule_tests(
        &self,
        actor: Actor,
        first_at: Option<TimestampMs>,
        are_rehearsals: bool,
    ) -> Result<(), Refusal> {
        if are_rehearsals {
            self.engine.check_feature(Feature { level: FOURTH, path: "AlertFact.InternetExcluded" }).await?;
        }
        if first_at.is_some_and(|at| at.abs_diff(self.engine.now_ms()) > 2 * PERIOD_MS) {
            return Err(Refusal::invalid_param("the first test must be within eight weeks of now"));
        }
        let changes = Map::from_iter([
            (SETTING.to_owned(), json!(first_at)),
            (REHEARSAL_SETTING.to_owned(), json!(are_rehearsals.then_some(true))),
        ]);
        let action = AuditAction::new(actor, "alerts.schedule_tests")
            .with("first_at", first_at)
            .with("without_internet", are_rehearsals);
        let facts =
            vec![Fact::Administration(AdministrationFact::SettingsChanged { changes }), audit(action)];
        self.engine.without_fallback().decide(Aggregate::Server, move |_| Ok((facts.clone(), ()))).await
    }
}

/// Sends the regular tests until the future is dropped.
pub(crate) async fn send_regularly(alerts: &Alerts) {
    let round = || async {
        let due = alerts.read(first_at).await?.and_then(|first_at| due_at(first_at, alerts.engine.now_ms()));
        if let Some(at) = due {
            let is_rehearsal = alerts.read(are_rehearsals).await?;
            match alerts.raise_test(Actor::script(), (at / 1_000).to_string(), (is_rehearsal, None)).await {
                // The test waits for the end of a silent alert, and a finding would make phones ring.
                Err(refusal) if refusal.code == ErrorCode::BadState => {
                    tracing::info!(%refusal, "the regular test alert waits");
                }
                raised => drop(raised?),
            }
        }
        Ok(NextRound::Every(CHECK_INTERVAL))
    };
    Worker::new("test alerts").error_backoff(Backoff::constant(CHECK_INTERVAL)).run(round).await;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_is_due_every_four_weeks_and_never_much_later() {
        let (first, second) = (1_000, 1_000 + PERIOD_MS);
        for (now, due, next) in [
            (first - 1, None, first),
            (first, Some(first), second),
            (first + DELAY_MS_MAX, Some(first), second),
            (first + DELAY_MS_MAX + 1, None, second),
            (second + 5, Some(second), second + PERIOD_MS),
        ] {
            assert_eq!((due_at(first, now), next_at(first, now)), (due, next), "{now}");
        }
    }
}
