//! Checks the preconditions of a drill against the store and the cluster.

use alphorn_alert_tables::{StoredSource, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::{Position, TimestampMs, integration::SourceFormat};
use alphorn_store::Reader;

use crate::{
    conditions::{ClusterView, Condition, Unmet},
    drill::Drill,
    host::Host,
    plan::Kind,
    state::{APPROVALS_NEEDED, State},
};

/// Most incidents that are examined. Closed ones stay in the list only until their calls have ended.
const INCIDENTS_MAX: usize = 200;

/// The cluster, or why it cannot be observed.
pub(crate) type Observation = Result<ClusterView, String>;

/// Everything from which the preconditions follow.
pub(crate) struct Situation<'a> {
    pub(crate) host: &'a dyn Host,
    pub(crate) cluster: &'a Observation,
    pub(crate) now: TimestampMs,
}

impl Situation<'_> {
    /// The unmet preconditions of a drill that is yet to be announced.
    pub(crate) fn unmet(
        &self,
        reader: &Reader<'_>,
        state: &State,
        kind: Kind,
    ) -> Result<Vec<Unmet>, ReadError> {
        let mut unmet = Vec::from_iter(missing_approval(reader, state, kind)?);
        match self.cluster {
            Ok(cluster) => unmet.extend(cluster.unmet(kind, &state.plan)),
            Err(why) => unmet.push(Unmet::new(Condition::Nodes, why)),
        }
        let incidents = reader.incidents(false, Position::END, INCIDENTS_MAX)?;
        let has_incident = incidents.iter().any(|incident| incident.closed_at.is_none());
        let has_watcher = reader.alert_sources()?.iter().any(|source| is_live_watcher(source, self.now));
        let on_duty = self.host.duty_officers(reader, state.plan.rota.as_deref(), self.now)?;
        let problems = [
            (
                Condition::Rehearsal,
                !self.host.has_proven_restore(reader, self.now)?,
                "the last rehearsal of a restore has failed, or none has worked within 48 hours",
            ),
            (Condition::Alerts, !reader.alert_timers(1)?.is_empty(), "an alert is open"),
            (Condition::Incidents, has_incident, "an incident is open"),
            (Condition::Judge, !has_watcher, "no watcher has called recently"),
            (Condition::DutyOfficer, on_duty.is_empty(), "there is no duty officer who could be told"),
        ];
        let problems = problems.into_iter().filter(|(_, is_unmet, _)| *is_unmet);
        unmet.extend(problems.map(|(condition, _, detail)| Unmet::new(condition, detail)));
        Ok(unmet)
    }

    /// The unmet preconditions of a drill whose time has come.
    pub(crate) fn unmet_at_start(
        &self,
        reader: &Reader<'_>,
        state: &State,
        drill: &Drill,
    ) -> Result<Vec<Unmet>, ReadError> {
        let mut unmet = self.unmet(reader, state, drill.kind)?;
        let on_duty = self.host.duty_officers(reader, state.plan.rota.as_deref(), self.now)?;
        // The start was decided by the clock of another node, so the notice counts up to the time that it chose.
        let notice_ms = drill.told_at_ms.map(|at| drill.due_ms.saturating_sub(at));
        if notice_ms < Some(state.plan.notice_ms()) || on_duty.iter().any(|user| !drill.told.contains(user)) {
            unmet.push(Unmet::new(Condition::DutyOfficer, "somebody who is on duty was not told in time"));
        }
        Ok(unmet)
    }
}

pub(crate) fn missing_approval(
    reader: &Reader<'_>,
    state: &State,
    kind: Kind,
) -> Result<Option<Unmet>, ReadError> {
    let count = state.approvers(reader, kind)?.len();
    let detail = format!("expected the approval of {APPROVALS_NEEDED} people, found {count}");
    Ok((count < APPROVALS_NEEDED).then(|| Unmet::new(Condition::Approval, detail)))
}

/// Calls are recorded up to a quarter of the heartbeat's interval late.
fn is_live_watcher(stored: &StoredSource, now: TimestampMs) -> bool {
    let timeout_ms = u64::from(stored.source.heartbeat_seconds.unwrap_or(0)) * 1_250;
    stored.source.format == SourceFormat::Watcher
        && stored.called_at.is_some_and(|at| now.saturating_sub(at) <= timeout_ms)
}
