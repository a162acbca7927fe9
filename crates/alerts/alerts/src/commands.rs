//! Raising, escalating and closing alerts. The API and the command line use the same commands, and each is written to the
//! audit log in the same record as its effect.

use std::collections::BTreeMap;

use alphorn_alert_tables::prelude::*;
use alphorn_engine::{Engine, ReadError};
use alphorn_model::form::check_line;
use alphorn_model::{
    Aggregate, ErrorCode, Fact, Position, Refusal, TimestampMs,
    alert::{Closure, Ending, Plan, Severity, Step, Target},
    fact::{Actor, AdministrationFact, AlertFact, AuditAction},
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::queries::Queries as _;
use crate::{
    access::{Access, needs, require},
    audience::{FirstSteps, check_target},
    chaser::next_steps,
    link::{ID_CHARS, short_hash},
    plan::{self, NOTE_CHARS_MAX},
};

/// Most open alerts of one sender. Critical alerts are counted separately, so that others cannot block them.
pub const OPEN_ALERTS_MAX: usize = 25;

/// The lifetime of an alert that the sender sends only to themselves.
const TRIAL_SECONDS: u32 = 600;

/// After this many further rounds of a check-in, people can start the next one only after [`ROUND_PAUSE_MS`].
const IMMEDIATE_ROUNDS_MAX: usize = 10;
const ROUND_PAUSE_MS: TimestampMs = 10 * 60_000;

/// A new alert.
#[derive(Debug, Clone, Default, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAlert {
    /// Chosen by the sender. A repeated request with the same id returns the same alert, on any node.
    pub transaction_id: String,
    /// The id of a template.
    #[serde(default)]
    pub template: Option<String>,
    /// The values for the blanks of the template.
    #[serde(default)]
    pub values: BTreeMap<String, String>,
    /// The complete alert. It replaces the content of the template.
    #[serde(default)]
    pub plan: Option<Plan>,
    /// Whether it is a drill. Every message then starts with that word.
    #[serde(default)]
    pub drill: bool,
    /// Whether it is sent only to the sender, as a drill on all its channels.
    #[serde(default)]
    pub only_me: bool,
}

/// The fact that writes an action to the audit log.
pub const fn audit(action: AuditAction) -> Fact {
    Fact::Administration(AdministrationFact::Acted(action))
}

/// The refusal of a request that does not fit the state of an alert.
pub fn conflict(message: &str) -> Refusal {
    Refusal::new(ErrorCode::BadState, message).with_status(409)
}

/// Checks a plan that a person has written. What it shares with `template` was checked when that was saved.
pub(crate) fn check_plan(
    reader: &Reader<'_>,
    user: &str,
    plan: &Plan,
    template: Option<&Plan>,
) -> Result<(), ReadError> {
    plan::check(plan)?;
    for target in plan::targets(plan) {
        if !template.into_iter().flat_map(plan::targets).any(|known| known == target) {
            check_target(reader, user, target)?;
        }
    }
    if let Some(id) = &plan.incident
        && template.is_none_or(|template| template.incident != plan.incident)
    {
        let incident = reader.incident_templates()?.into_iter().find(|(other, _)| other == id);
        let (_, incident) =
            incident.ok_or_else(|| Refusal::invalid_param("unknown template of incidents"))?;
        let access = Access::of(reader, user)?;
        require(access.can_edit_templates() || access.can_send(incident.severity, None), needs::AUTHOR)?;
    }
    if let Some(officer) = &plan.duty_officer
        && template.is_none_or(|template| template.duty_officer != plan.duty_officer)
        && !Access::of(reader, officer)?.roles.officer
    {
        return Err(Refusal::invalid_param("the duty officer must have the role of an officer").into());
    }
    Ok(())
}

impl NewAlert {
    /// The id of the alert that this request creates.
    pub fn id(&self, sender: &str) -> String {
        short_hash(&format!("{sender} {}", self.transaction_id), ID_CHARS)
    }

    pub(crate) const fn is_drill(&self) -> bool {
        self.drill || self.only_me
    }

    /// Returns the plan that is sent, if the sender is permitted to.
    pub fn resolve(&self, reader: &Reader<'_>, access: &Access) -> Result<Plan, ReadError> {
        require(access.roles.sender.is_some(), needs::SENDER)?;
        let template = match &self.template {
            Some(id) => {
                let template =
                    reader.alert_template(id)?.ok_or_else(|| Refusal::not_found("template not found"))?;
                require(access.can_send(template.severity, Some(id)), needs::TEMPLATE_SENDER)?;
                Some(template)
            }
            None => None,
        };
        let mut plan = match (&self.plan, &template) {
            (Some(plan), _) => {
                require(access.can_send(plan.severity, None), needs::FREE_SENDER).map(|()| plan.clone())?
            }
            (None, Some(template)) => plan::fill(template.clone(), &self.values)?,
            (None, None) => return Err(Refusal::missing_param("expected `template` or `plan`").into()),
        };
        if self.plan.is_some() {
            // A client that knows no translations passes them on, whatever it has changed.
            let before = template.iter().cloned().chain(crate::standard_plans::all());
            before.for_each(|before| plan::drop_outdated_translations(&mut plan, &before));
        }
        // Its sender can answer "need help" for anybody, and so alert the officers with a title of their choice.
        if plan.check_in && self.plan.is_some() && !self.only_me && !access.can_send(Severity::Critical, None)
        {
            let message = "only people who can send critical alerts can write a check-in: use a template";
            return Err(Refusal::forbidden(message).into());
        }
        check_plan(reader, &access.user, &plan, template.as_ref())?;
        access.check_sites(&plan)?;
        // An outdated template must not prevent an alert. The sender replaces an officer who has left.
        if let Some(officer) = &plan.duty_officer
            && !Access::of(reader, officer)?.roles.officer
        {
            plan.duty_officer = None;
        }
        Ok(if self.only_me { trial(plan, &access.user) } else { plan })
    }
}

fn trial(plan: Plan, sender: &str) -> Plan {
    let step = Step {
        audience: vec![Target::Person(sender.to_owned())],
        deputies: false,
        email: plan.steps.iter().any(|step| step.email),
        sms: plan.steps.iter().any(|step| step.sms),
        voice: plan.steps.iter().any(|step| step.voice),
        wait_seconds: TRIAL_SECONDS / 2,
    };
    Plan {
        steps: vec![step],
        needed: None,
        duty_officer: None,
        lifetime_seconds: TRIAL_SECONDS,
        check_in: false,
        incident: None,
        conference: false,
        ..plan
    }
}

/// Returns true for real critical alerts, for which a part of every budget is reserved.
pub(crate) fn is_emergency(plan: &Plan, drill: bool) -> bool {
    plan.severity == Severity::Critical && !drill
}

/// Raises an alert in the name of `sender`, and returns its id.
///
/// # Errors
/// If the sender lacks permission, the alert is invalid, or nothing can be written now.
pub async fn raise(engine: &Engine, actor: Actor, sender: String, new: NewAlert) -> Result<String, Refusal> {
    check_line("`transaction_id`", &new.transaction_id, 1..=128)?;
    let (id, drill, now) = (new.id(&sender), new.is_drill(), engine.now_ms());
    let decision = engine.decide(Aggregate::Alert(id.clone()), move |reader| {
        let plan = new.resolve(reader, &Access::of(reader, &sender)?)?;
        if let Some(existing) = reader.alert(&id)? {
            if (&existing.sender, &existing.plan, existing.drill) != (&sender, &plan, drill) {
                return Err(conflict("another alert was sent with this transaction id").into());
            }
            return Ok((Vec::new(), id.clone()));
        }
        if new.drill && !new.only_me && !plan.silent {
            crate::lockdown::check_drill(reader, now)?;
        }

        let mut open = reader.alerts_from(&sender, true, Position::END, 4 * OPEN_ALERTS_MAX)?;
        open.retain(|alert| is_emergency(&alert.plan, alert.drill) == is_emergency(&plan, drill));
        if open.len() >= OPEN_ALERTS_MAX {
            return Err(conflict("you have too many open alerts: end some of them").into());
        }
        let first = FirstSteps::resolve(reader, &sender, &plan, now)?.checked()?;
        let action = AuditAction::new(actor.clone(), "alerts.raise").on_target(&id);
        let action = action
            .with("sender", sender.as_str())
            .with("recipients", first.people.len())
            .with("drill", drill);
        let mut facts =
            vec![Fact::Alert(AlertFact::Raised { sender: sender.clone(), plan: Box::new(plan), drill })];
        facts.extend(first.into_facts(reader)?);
        facts.push(audit(action));
        Ok((facts, id.clone()))
    });
    decision.await
}

/// Ends or withdraws an alert in the name of `user`. An alert that has ended can still be withdrawn.
///
/// # Errors
/// If the user lacks permission, or nothing can be written now.
pub async fn close(
    engine: &Engine,
    actor: Actor,
    user: String,
    id: String,
    ending: Ending,
    note: String,
) -> Result<(), Refusal> {
    check_line("the note", &note, 0..=NOTE_CHARS_MAX)?;
    let withdraws = ending == Ending::Withdrawn;
    let action =
        AuditAction::new(actor, if withdraws { "alerts.withdraw" } else { "alerts.end" }).on_target(&id);
    let closure = Closure { ending, at: engine.now_ms(), by: Some(user.clone()), note };
    let decision = engine.decide(Aggregate::Alert(id.clone()), move |reader| {
        let alert = Access::of(reader, &user)?.managed_alert(reader, &id)?;
        if alert.closure.is_some_and(|earlier| !withdraws || earlier.ending == Ending::Withdrawn) {
            return Ok((Vec::new(), ()));
        }
        Ok((vec![Fact::Alert(AlertFact::Closed(closure.clone())), audit(action.clone())], ()))
    });
    decision.await
}

/// Takes the next step now, unless more than `steps_taken` were taken already.
pub(crate) async fn escalate(
    engine: &Engine,
    actor: Actor,
    user: String,
    id: String,
    steps_taken: usize,
) -> Result<(), Refusal> {
    let (action, now) = (AuditAction::new(actor, "alerts.escalate").on_target(&id), engine.now_ms());
    let decision = engine.decide(Aggregate::Alert(id.clone()), move |reader| {
        let alert = Access::of(reader, &user)?.managed_alert(reader, &id)?;
        if alert.steps_at.len() + usize::from(alert.reported_at.is_some() && !alert.plan.check_in)
            > steps_taken
        {
            return Ok((Vec::new(), ()));
        }
        if !alert.is_open(now) || alert.next_step_at().is_none() {
            return Err(conflict("the alert has no next step").into());
        }
        if alert.steps_at.len() >= alert.plan.steps.len() + IMMEDIATE_ROUNDS_MAX
            && alert.steps_at.last().is_some_and(|last| now.abs_diff(*last) < ROUND_PAUSE_MS)
        {
            return Err(
                conflict("the check-in has had many rounds: wait ten minutes for the next one").into()
            );
        }
        let steps = next_steps(reader, &alert, now)?.into_iter().map(Fact::Alert);
        Ok((steps.chain([audit(action.clone())]).collect(), ()))
    });
    decision.await
}
