//! The coordinator announces drills, checks their preconditions, ends stages that last too long, and publishes results. Each
//! step follows from the log, so another node continues if a drill hits this one.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use alphorn_model::{
    Refusal,
    fact::{Actor, AuditAction},
};
use alphorn_worker::{Backoff, NextRound, Worker};
use serde_json::{Value, json};

use crate::{
    drill::{Drill, Outcome, Stage},
    plan::Kind,
    service::{Drills, IDLE_INTERVAL, STEP_INTERVAL},
    situation::{Situation, missing_approval},
    state::{RESULT, State},
    texts,
};

/// Most duty officers who are told. If more are on duty, no drill starts.
const DUTY_OFFICERS_MAX: usize = 100;

impl Drills {
    /// Runs the coordinator until the future is dropped. Only one node at a time should.
    pub async fn coordinate(self) {
        let round = || async { Ok(NextRound::Within(self.step().await?)) };
        Worker::new("coordination of drills")
            .on_change(&self.changes)
            .error_backoff(Backoff::constant(STEP_INTERVAL))
            .run(round)
            .await;
    }

    /// Returns the time until the next step.
    async fn step(&self) -> Result<Duration, Refusal> {
        let (state, now) = (self.state().await?, self.engine.now_ms());
        let Some(drill) = state.drill.clone() else { return self.follow_schedule(&state).await };
        let mut next = drill.clone();
        // Only a node of the active site runs the coordinator.
        if let Some(machine) = &self.machine {
            next.notice_active_site(&machine.site(), now);
        }
        next.expire(now);
        match drill.stage {
            _ if next != drill => self.advance(drill, next).await?,
            Stage::Requested => self.announce(state, drill).await?,
            Stage::Announced if now >= drill.due_ms => self.call_judge(drill).await?,
            Stage::Ready if drill.kind == Kind::ChangeSite => self.permit_site_change(drill).await?,
            Stage::Finished => self.publish(state, drill).await?,
            _ => {}
        }
        Ok(STEP_INTERVAL)
    }

    async fn follow_schedule(&self, state: &State) -> Result<Duration, Refusal> {
        let now = self.engine.now_ms();
        let Some(slot @ (kind, at)) = state.next_slot(now) else { return Ok(IDLE_INTERVAL) };
        let remaining_ms = at.saturating_sub(state.plan.notice_ms()).saturating_sub(now);
        if remaining_ms > 0 {
            return Ok(IDLE_INTERVAL.min(Duration::from_millis(remaining_ms)));
        }
        let change = self.change(move |reader, state| {
            if state.drill.is_none() && state.next_slot(now) == Some(slot) {
                let mut drill = Drill::new(kind, at, state.plan.limit_ms(kind), now);
                // The other preconditions may hold when the time has come.
                if let Some(unmet) = missing_approval(reader, state, kind)? {
                    drill.skip(vec![unmet], now);
                }
                (state.drill, state.scheduled_until_ms) = (Some(drill), at);
            }
            Ok((Some(AuditAction::new(Actor::server(), "drill.request").on_target(kind.as_str())), ()))
        });
        change.await.map(|()| STEP_INTERVAL)
    }

    /// Tells those who are on duty now, and those who will be at the time of the drill.
    async fn announce(&self, state: State, drill: Drill) -> Result<(), Refusal> {
        let (host, rota, now) = (Arc::clone(&self.host), state.plan.rota.clone(), self.engine.now_ms());
        let due_ms = drill.due_ms.max(now + state.plan.notice_ms());
        let read = self.engine.read(move |reader| {
            let mut people = BTreeSet::new();
            for at in [now, due_ms] {
                people.extend(host.duty_officers(reader, rota.as_deref(), at)?);
            }
            Ok(people)
        });
        let told: Vec<_> = read.await?.into_iter().take(DUTY_OFFICERS_MAX).collect();
        let text = texts::announcement(drill.kind, due_ms, &state.plan, self.host.language());
        for user in &told {
            self.host.tell(user, &format!("drill {}", drill.id), &text).await?;
        }
        let now = self.engine.now_ms();
        let mut announced = drill.clone();
        (announced.told, announced.told_at_ms) = (told, Some(now));
        announced.due_ms = due_ms.max(now + state.plan.notice_ms());
        announced.enter(Stage::Announced, now);
        self.advance(drill, announced).await
    }

    /// Checks the preconditions, chooses the node, and asks for a judge.
    async fn call_judge(&self, drill: Drill) -> Result<(), Refusal> {
        let (host, cluster, now) = (Arc::clone(&self.host), self.observe().await, self.engine.now_ms());
        let change = self.change(move |reader, state| {
            if state.drill.as_ref() != Some(&drill) {
                return Ok((None, ()));
            }
            let situation = Situation { host: &*host, cluster: &cluster, now };
            let (unmet, mut drill) = (situation.unmet_at_start(reader, state, &drill)?, drill.clone());
            if unmet.is_empty() {
                let count = state.counts.get(&drill.kind).copied().unwrap_or(0);
                drill.node = cluster.as_ref().ok().and_then(|cluster| cluster.target(drill.kind, count));
                drill.limit_ms = state.plan.limit_ms(drill.kind);
                drill.enter(Stage::AwaitingJudge, now);
            } else {
                drill.skip(unmet, now);
            }
            state.drill = Some(drill);
            Ok((None, ()))
        });
        change.await
    }

    /// Checks the preconditions again while the judge writes, and lets `alphorn drill promote` continue.
    async fn permit_site_change(&self, drill: Drill) -> Result<(), Refusal> {
        let (host, cluster, now) = (Arc::clone(&self.host), self.observe().await, self.engine.now_ms());
        let run = self.engine.record_prefix().to_owned();
        let change = self.change(move |reader, state| {
            if state.drill.as_ref() != Some(&drill) {
                return Ok((None, ()));
            }
            let situation = Situation { host: &*host, cluster: &cluster, now };
            let (unmet, mut drill) = (situation.unmet_at_start(reader, state, &drill)?, drill.clone());
            let sites = cluster.as_ref().ok().and_then(|view| Some((&view.site, view.standby_site().ok()?)));
            let mut action = None;
            if let Some((from, to)) = sites.filter(|_| unmet.is_empty()) {
                drill.site_change = Some(state.sites.next_change(from, to));
                drill.start = Some((now, run.clone()));
                drill.enter(Stage::Running, now);
                let start = AuditAction::new(Actor::server(), "drill.start").on_target(drill.kind.as_str());
                action = Some(start.with("site", to));
            } else {
                drill.skip(unmet, now);
            }
            state.drill = Some(drill);
            Ok((action, ()))
        });
        change.await
    }

    /// Opens the incident and sends the message before it records the result, so that a crash loses neither.
    async fn publish(&self, state: State, drill: Drill) -> Result<(), Refusal> {
        let (result, language) = (drill.result(), self.host.language());
        let (key, text) =
            (format!("drill-{}", drill.id), texts::result_sentence(&result, &state.plan, language));
        if result.outcome == Outcome::Failed {
            let title = texts::incident_title(language);
            self.host.open_incident(&key, title, &text, state.plan.rota.as_deref()).await?;
        }
        match self.send_to_room(&state, &drill, &key, &text).await {
            Err(error) if error.code.status() >= 429 => return Err(error),
            Err(error) => tracing::warn!(%error, "could not publish the result of a drill in its room"),
            Ok(()) => {}
        }
        tracing::info!(kind = drill.kind.as_str(), outcome = ?result.outcome, result.pause_ms, "a drill has ended");
        let mut action = AuditAction::new(Actor::server(), RESULT).on_target(drill.kind.as_str());
        if let Value::Object(details) = json!(result) {
            action.details = details;
        }
        let change = self.change(move |_, state| {
            if state.drill.take_if(|current| *current == drill).is_some() && drill.start.is_some() {
                *state.counts.entry(drill.kind).or_default() += 1;
                state.sites.record(&result);
            }
            Ok((Some(action.clone()), ()))
        });
        change.await
    }

    async fn send_to_room(&self, state: &State, drill: &Drill, key: &str, text: &str) -> Result<(), Refusal> {
        let room = self.host.open_room(state.room.clone(), texts::room_name(self.host.language())).await?;
        let opened = room.clone();
        let change = self.change(move |reader, state| {
            state.room = Some(opened.clone());
            let mut approvers = Vec::new();
            for kind in state.approvals.keys() {
                approvers.extend(state.approvers(reader, *kind)?);
            }
            Ok((None, approvers))
        });
        let people: BTreeSet<_> = change.await?.into_iter().chain(drill.told.iter().cloned()).collect();
        self.host.publish(&room, &Vec::from_iter(people), key, text).await
    }
}
