//! The executor injects the fault into its own machine, and reports its return. It holds the lease `maintenance` from before
//! the fault until node and log server are up to date again, whatever happens to the drill meanwhile.

use std::{sync::Arc, time::Duration};

use alphorn_model::{
    Refusal,
    fact::{Actor, AuditAction},
};
use alphorn_worker::{NextRound, Worker};

use crate::{
    conditions::{Condition, Unmet},
    drill::{Drill, Stage},
    host::Machine,
    plan::Kind,
    service::{Drills, IDLE_INTERVAL, STEP_INTERVAL},
    situation::Situation,
};

async fn end_turn(machine: &dyn Machine) -> Result<(), Refusal> {
    machine.end_turn().await.map_err(|why| Refusal::writes_unavailable(&why))
}

impl Drills {
    /// Runs the executor until the future is dropped. Every node of a cluster does.
    pub async fn execute(self) {
        let Some(machine) = &self.machine else { return };
        let worker = Worker::new("drills").on_change(&self.changes);

        // The previous run of this node may have ended in a drill.
        worker
            .run_with((&self, machine, true), |(drills, machine, may_hold_turn)| {
                Box::pin(async move {
                    let step = drills.execute_step(&***machine, may_hold_turn).await;
                    if let Err(error) = &step {
                        tracing::debug!(%error, "the drill on this node waits");
                    }
                    Ok(NextRound::Within(if *may_hold_turn || step.is_err() {
                        STEP_INTERVAL
                    } else {
                        IDLE_INTERVAL
                    }))
                })
            })
            .await;
    }

    async fn execute_step(&self, machine: &dyn Machine, may_hold_turn: &mut bool) -> Result<(), Refusal> {
        if *may_hold_turn {
            self.engine.read_barrier().await?;
        }
        match self.state().await?.drill.filter(|drill| drill.node == Some(machine.node())) {
            Some(drill) if drill.stage == Stage::Ready => {
                *may_hold_turn = true;
                self.begin(machine, drill).await
            }
            Some(drill) if drill.stage == Stage::Running => {
                let mut next = drill.clone();
                if drill.start.as_ref().is_some_and(|(_, run)| run == self.engine.record_prefix()) {
                    // Every fault ends this process.
                    let unmet =
                        Unmet::new(Condition::Restart, "the node could not inject the fault: see its log");
                    next.skip(vec![unmet], self.engine.now_ms());
                } else if machine.has_fault() {
                    return Ok(());
                } else {
                    end_turn(machine).await?;
                    next.enter(Stage::Judging, self.engine.now_ms());
                }
                self.advance(drill, next).await
            }
            _ if *may_hold_turn => {
                machine.undo_fault();
                end_turn(machine).await?;
                *may_hold_turn = false;
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Checks everything again, and injects the fault. It returns only if it does not.
    async fn begin(&self, machine: &dyn Machine, drill: Drill) -> Result<(), Refusal> {
        let (kind, duration) = (drill.kind, Duration::from_millis(drill.limit_ms));
        let cluster = machine.observe().await;
        let obstacle = match &cluster {
            Ok(cluster) if kind == Kind::KillLeader && cluster.leader != drill.node => {
                Some(Unmet::new(Condition::Replicas, "the leader has just changed"))
            }
            _ => machine.begin_turn().await.err().map(|why| Unmet::new(Condition::Maintenance, why)),
        };
        let (host, now) = (Arc::clone(&self.host), self.engine.now_ms());
        let run = self.engine.record_prefix().to_owned();
        let starts = self.change(move |reader, state| {
            // A drill that was stopped meanwhile does not start. One that is late ends here, too.
            let Some(mut drill) = state.drill.clone().filter(|current| *current == drill) else {
                return Ok((None, false));
            };
            drill.expire(now);
            if drill.stage == Stage::Ready {
                let situation = Situation { host: &*host, cluster: &cluster, now };
                let mut unmet = situation.unmet_at_start(reader, state, &drill)?;
                unmet.extend(obstacle.clone().filter(|_| unmet.is_empty()));
                if unmet.is_empty() {
                    drill.start = Some((now, run.clone()));
                    drill.enter(Stage::Running, now);
                } else {
                    drill.skip(unmet, now);
                }
            }
            let starts = drill.stage == Stage::Running;
            let action = AuditAction::new(Actor::server(), "drill.start").on_target(kind.as_str());
            let action = starts.then(|| action.with("node", drill.node));
            state.drill = Some(drill);
            Ok((action, starts))
        });
        if starts.await? {
            tracing::warn!(kind = kind.as_str(), "a drill injects its fault into this machine");
            match machine.inject(kind, duration) {
                Ok(()) => std::future::pending::<()>().await,
                Err(error) => tracing::error!(error, "could not inject the fault of a drill"),
            }
        }
        Ok(())
    }
}
