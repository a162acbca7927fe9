//! The drill service: the commands of people and of judges.

use std::{sync::Arc, time::Duration};

use alphorn_alert_tables::prelude::*;
use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, Refusal,
    fact::{Actor, AdministrationFact, AuditAction},
};
use alphorn_store::Reader;
use serde_json::json;
use tokio::sync::watch;

use crate::{
    drill::Drill,
    host::{Host, Machine},
    plan::{Kind, PlanChange},
    protocol::{Assignment, Report, Task},
    situation::{Observation, Situation},
    state::{Right, SETTING, State},
    status::{Readiness, Status},
};

/// How often the coordinator and the executor look at a drill that is in progress.
pub(crate) const STEP_INTERVAL: Duration = Duration::from_secs(1);

/// How often they look otherwise, in addition to each change.
pub(crate) const IDLE_INTERVAL: Duration = Duration::from_secs(30);

/// Most approvals of a kind.
const APPROVALS_MAX: usize = 20;

/// The drill service. Cheap to clone.
#[derive(Clone)]
pub struct Drills {
    pub(crate) engine: Engine,
    pub(crate) host: Arc<dyn Host>,
    /// A single server has none.
    pub(crate) machine: Option<Arc<dyn Machine>>,
    /// Changes with the state.
    pub(crate) changes: watch::Receiver<()>,
}

fn conflict(message: impl Into<String>) -> Refusal {
    Refusal::new(ErrorCode::BadState, message).with_status(409)
}

impl Drills {
    /// Creates the service.
    #[must_use]
    pub fn new(engine: Engine, host: Arc<dyn Host>, machine: Option<Arc<dyn Machine>>) -> Self {
        let changes = engine.changes(|fact| {
            matches!(fact, Fact::Administration(AdministrationFact::SettingsChanged { changes })
                if changes.contains_key(SETTING))
        });
        Self { engine, host, machine, changes }
    }

    pub(crate) async fn state(&self) -> Result<State, Refusal> {
        self.engine.read(State::read).await
    }

    pub(crate) async fn observe(&self) -> Observation {
        match &self.machine {
            Some(machine) => machine.observe().await,
            None => Err("this server is not a cluster".to_owned()),
        }
    }

    /// Changes the state, and adds the entry of the audit log that `change` returns. Without a change, nothing is written.
    pub(crate) async fn change<T: Send + 'static>(
        &self,
        change: impl Fn(&Reader<'_>, &mut State) -> Result<(Option<AuditAction>, T), ReadError>
        + Send
        + Sync
        + 'static,
    ) -> Result<T, Refusal> {
        // A decision without facts is not checked against the log, so it must not rest on outdated tables.
        self.engine.read_barrier().await?;
        let decision = self.engine.decide(Aggregate::Server, move |reader| {
            let old = State::read(reader)?;
            let mut state = old.clone();
            let (action, value) = change(reader, &mut state)?;
            if state == old {
                return Ok((Vec::new(), value));
            }
            let audit = action.map(|action| Fact::Administration(AdministrationFact::Acted(action)));
            Ok((std::iter::once(state.fact()).chain(audit).collect(), value))
        });
        Box::pin(decision).await
    }

    /// Replaces a drill by a later stage of it, unless somebody else has changed it meanwhile.
    pub(crate) async fn advance(&self, old: Drill, new: Drill) -> Result<(), Refusal> {
        let change = self.change(move |_, state| {
            if state.drill.as_ref() == Some(&old) {
                state.drill = Some(new.clone());
            }
            Ok((None, ()))
        });
        change.await
    }

    /// Returns the plan, the approvals and the results, as a person or the command line sees them.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn status(&self, user: Option<String>) -> Result<Status, Refusal> {
        let now = self.engine.now_ms();
        let read = self.engine.read(move |reader| {
            let right = user.map(|user| Right::of(reader, &user)).transpose()?;
            Status::read(reader, right == Some(Right::Approve), now)
        });
        read.await
    }

    /// Checks the preconditions of all kinds.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn readiness(&self) -> Result<Vec<Readiness>, Refusal> {
        let (host, cluster, now) = (Arc::clone(&self.host), self.observe().await, self.engine.now_ms());
        let read = self.engine.read(move |reader| {
            let (state, situation) =
                (State::read(reader)?, Situation { host: &*host, cluster: &cluster, now });
            let of = |kind| Ok(Readiness { kind, unmet: situation.unmet(reader, &state, kind)? });
            Kind::ALL.into_iter().map(of).collect()
        });
        read.await
    }

    /// Changes the plan. Returns true if its terms have changed, so that the approvals were removed.
    ///
    /// # Errors
    /// If the change is invalid, or nothing can be written.
    pub async fn change_plan(&self, change: PlanChange) -> Result<bool, Refusal> {
        let now = self.engine.now_ms();
        let change = self.change(move |reader, state| {
            let plan = state.plan.with(&change)?;
            if let Some(rota) = change.rota.as_ref().and(plan.rota.as_ref()) {
                reader.rota(rota)?.ok_or_else(|| Refusal::not_found("rota not found"))?;
            }
            let removes_approvals = plan.terms != state.plan.terms && !state.approvals.is_empty();
            if removes_approvals {
                state.approvals.clear();
            }
            if (&plan.slot, &plan.zone) != (&state.plan.slot, &state.plan.zone) {
                state.scheduled_until_ms = now + plan.notice_ms();
            }
            let action = AuditAction::new(Actor::command_line(), "drill.plan").with("plan", json!(plan));
            state.plan = plan;
            Ok((Some(action), removes_approvals))
        });
        change.await
    }

    /// Announces a drill, which starts after the notice. Returns its id.
    ///
    /// # Errors
    /// If a precondition is not met, another drill is in progress, or nothing can be written.
    pub async fn request(&self, kind: Kind) -> Result<u64, Refusal> {
        let (host, cluster, now) = (Arc::clone(&self.host), self.observe().await, self.engine.now_ms());
        if let (Kind::ChangeSite, Err(why)) = (kind, &cluster) {
            // A standby site cannot decide anything, and would only report that it is behind.
            return Err(conflict(format!("the drill cannot start: {why}")));
        }
        let change = self.change(move |reader, state| {
            if state.drill.is_some() {
                return Err(conflict("another drill is announced or in progress").into());
            }
            let unmet = Situation { host: &*host, cluster: &cluster, now }.unmet(reader, state, kind)?;
            if !unmet.is_empty() {
                let details: Vec<_> = unmet.into_iter().map(|unmet| unmet.detail).collect();
                return Err(conflict(format!("the drill cannot start: {}", details.join("; "))).into());
            }
            state.drill =
                Some(Drill::new(kind, now + state.plan.notice_ms(), state.plan.limit_ms(kind), now));
            Ok((Some(AuditAction::new(Actor::command_line(), "drill.request").on_target(kind.as_str())), now))
        });
        change.await
    }

    /// Cancels the current drill, or ends its fault. Returns false if there is nothing to stop.
    ///
    /// # Errors
    /// If nothing can be written.
    pub async fn stop(&self, actor: Actor) -> Result<bool, Refusal> {
        let now = self.engine.now_ms();
        let change = self.change(move |_, state| {
            let Some(drill) = &mut state.drill else { return Ok((None, false)) };
            let action = AuditAction::new(actor.clone(), "drill.stop").on_target(drill.kind.as_str());
            Ok((Some(action), drill.stop(now)))
        });
        change.await
    }

    /// Adds a person's approval of the terms that they have seen, or withdraws it with `None`.
    pub(crate) async fn approve(&self, actor: Actor, kind: Kind, terms: Option<u64>) -> Result<(), Refusal> {
        let user = actor.user.as_ref().ok_or_else(|| Refusal::internal())?.to_string();
        let change = self.change(move |reader, state| {
            // Approvals of people who have lost their role are removed here, so that the list cannot grow.
            let mut approvers = state.approvers(reader, kind)?;
            let is_changed = if let Some(terms) = terms {
                Right::Approve.require(reader, &user)?;
                if terms != state.plan.terms {
                    return Err(conflict("the plan has changed: read it again").into());
                }
                approvers.insert(user.clone())
            } else {
                approvers.remove(&user)
            };
            if approvers.len() > APPROVALS_MAX {
                return Err(conflict("enough people have approved this").into());
            }
            if is_changed {
                state.approvals.insert(kind, approvers);
            }
            let name = if terms.is_some() { "drill.approve" } else { "drill.withdraw" };
            Ok((Some(AuditAction::new(actor.clone(), name).on_target(kind.as_str())), ()))
        });
        change.await
    }

    /// Takes the report of a judge, and returns its task.
    pub(crate) async fn hear(&self, source: String, report: Option<Report>) -> Result<Assignment, Refusal> {
        let (now, own) = (self.engine.now_ms(), self.machine.as_ref().map(|machine| machine.node()));
        let has_report = report.is_some();
        let assign = move |state: &mut State| match &mut state.drill {
            Some(drill) => Assignment {
                task: drill.hear(&source, report.as_ref(), now),
                drill: Some(drill.id),
                is_target: own.is_some() && drill.node == own,
            },
            None => Assignment { drill: None, task: Task::Rest, is_target: false },
        };
        if has_report {
            return self.change(move |_, state| Ok((None, assign(state)))).await;
        }
        // A node that lags would tell a judge that is just beginning to rest.
        self.engine.read_barrier().await?;
        Ok(assign(&mut self.state().await?))
    }
}
