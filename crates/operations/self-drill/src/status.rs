//! What people see of drills.

use alphorn_engine::ReadError;
use alphorn_model::TimestampMs;
use alphorn_store::{AuditFilter, Reader};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    conditions::Unmet,
    drill::{DrillResult, SiteChange, Stage},
    plan::{Kind, Plan},
    sites::SiteStatus,
    state::{APPROVALS_NEEDED, RESULT, State},
};

/// The most results in a status: those of a year.
const RESULTS_MAX: usize = 60;

/// A kind of drill, with its approvals.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct KindStatus {
    /// The fault.
    pub kind: Kind,
    /// Twice this pause ends a drill.
    pub usual_pause_ms: u64,
    /// The user ids of those whose approval counts. Two are needed.
    pub approved_by: Vec<String>,
}

/// The next drill of the schedule.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct NextDrill {
    /// The fault.
    pub kind: Kind,
    /// The time.
    pub at_ms: TimestampMs,
}

/// The drill that is announced or in progress.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct CurrentDrill {
    /// The id, which its result will have.
    pub id: u64,
    /// The fault.
    pub kind: Kind,
    /// How far it is.
    pub stage: Stage,
    /// When it starts.
    pub due_ms: TimestampMs,
    /// The node that it hits, once that is chosen.
    pub node: Option<u32>,
    /// The direction of a change of site, once the operator may promote the standby site.
    pub site_change: Option<SiteChange>,
}

/// The plan, the approvals and the results.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct Status {
    /// The plan.
    pub plan: Plan,
    /// All kinds.
    pub kinds: Vec<KindStatus>,
    /// The next drill of the schedule that is not announced yet.
    pub next: Option<NextDrill>,
    /// The drill that is announced or in progress.
    pub current: Option<CurrentDrill>,
    /// The latest results, newest first.
    pub results: Vec<DrillResult>,
    /// Whether the change of site and back is due.
    pub sites: SiteStatus,
    /// Whether the caller can approve drills.
    pub can_approve: bool,
}

/// Whether a kind of drill could be announced now.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct Readiness {
    /// The fault.
    pub kind: Kind,
    /// The preconditions that do not hold.
    pub unmet: Vec<Unmet>,
}

impl Status {
    pub(crate) fn read(reader: &Reader<'_>, can_approve: bool, now: TimestampMs) -> Result<Self, ReadError> {
        let state = State::read(reader)?;
        let mut kinds = Vec::new();
        for kind in Kind::ALL {
            let approved_by = state.approvers(reader, kind)?.into_iter().collect();
            kinds.push(KindStatus { kind, usual_pause_ms: state.plan.usual_pause_ms(kind), approved_by });
        }
        let filter = AuditFilter { action: Some(RESULT.to_owned()), ..AuditFilter::default() };
        let entries = reader.audit_before(&filter, None, RESULTS_MAX, RESULTS_MAX)?.0.into_iter();
        let results =
            entries.filter_map(|entry| serde_json::from_value(Value::Object(entry.action.details)).ok());
        let is_approved = state.approvers(reader, Kind::ChangeSite)?.len() >= APPROVALS_NEEDED;
        Ok(Self {
            kinds,
            sites: state.sites.status(is_approved, now),
            next: state.next_slot(now).map(|(kind, at_ms)| NextDrill { kind, at_ms }),
            current: state.drill.map(|drill| CurrentDrill {
                id: drill.id,
                kind: drill.kind,
                stage: drill.stage,
                due_ms: drill.due_ms,
                node: drill.node,
                site_change: drill.site_change,
            }),
            results: results.collect(),
            can_approve,
            plan: state.plan,
        })
    }
}
