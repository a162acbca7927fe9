//! Adds the standard templates, and renews those that nobody has edited.

use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Aggregate, Fact, Refusal,
    alert::{Language, Plan},
    fact::{Actor, AlertSetupFact, AuditAction, IncidentFact},
    feature_level::{FIFTH, FOURTH},
};
use alphorn_store::Reader;
use alphorn_worker::NextRound;

use crate::{
    automatic::{NextRecord, advance},
    commands::{audit, conflict},
    follower::{Trigger, follow},
    plan::TEMPLATES_MAX,
    queries::Queries as _,
    service::Alerts,
    standard_plans::{LANGUAGES, incidents, templates},
};

const SAVE_ACTION: &str = "alerts.save_template";
const RENEW_ACTION: &str = "alerts.renew_template";

/// Adds the standard templates of alerts and incidents in a language. Those that exist stay as they are.
///
/// # Errors
/// If there are too many templates, or nothing can be written now.
pub async fn add_standard_templates(
    engine: &Engine,
    actor: Actor,
    language: Language,
) -> Result<(), Refusal> {
    let decision = engine.decide(Aggregate::Server, move |reader| {
        let existing = reader.alert_templates(TEMPLATES_MAX)?;
        let mut new = templates(language, reader.feature_level()?);
        new.retain(|(id, _)| existing.iter().all(|(other, _)| other != id));
        if existing.len() + new.len() > TEMPLATES_MAX {
            return Err(conflict("there are too many templates: delete some of them").into());
        }

        let mut facts = missing_incidents(reader, &actor, language)?;
        for (id, plan) in new {
            facts.extend(saving(AuditAction::new(actor.clone(), SAVE_ACTION), id, plan));
        }
        Ok((facts, ()))
    });
    decision.await
}

fn saving(action: AuditAction, id: String, plan: Plan) -> [Fact; 2] {
    let action = action.on_target(&id);
    [Fact::AlertSetup(AlertSetupFact::TemplateChanged { id, plan: Some(Box::new(plan)) }), audit(action)]
}

fn missing_incidents(reader: &Reader<'_>, actor: &Actor, language: Language) -> Result<Vec<Fact>, ReadError> {
    let existing = reader.incident_templates()?;
    let missing =
        incidents(language).into_iter().filter(|(id, _)| existing.iter().all(|(other, _)| other != id));

    let facts = missing.flat_map(|(id, template)| {
        let action = AuditAction::new(actor.clone(), SAVE_ACTION).on_target(format!("incident:{id}"));
        [Fact::Incident(IncidentFact::TemplateChanged(id, Some(Box::new(template)))), audit(action)]
    });
    Ok(facts.collect())
}

/// Renews the unedited templates of an earlier release once the upgrade is finalised. Runs until the future is dropped.
pub(crate) async fn renew(alerts: &Alerts) {
    let round = || async {
        Ok(if advance(alerts, next_renewal).await? { NextRound::Now } else { NextRound::OnTrigger })
    };
    follow(alerts, "standard templates", Trigger::On(&alerts.level_changes), round).await;
}

fn next_renewal(reader: &Reader<'_>) -> Result<NextRecord, ReadError> {
    if reader.feature_level()? < FIFTH {
        return Ok(None);
    }

    for language in LANGUAGES {
        for ((id, earlier), (_, current)) in
            templates(language, FOURTH).into_iter().zip(templates(language, FIFTH))
        {
            if reader.alert_template(&id)? == Some(earlier) && !reader.was_audited(&id, RENEW_ACTION)? {
                let mut facts = missing_incidents(reader, &Actor::server(), language)?;
                facts.extend(saving(AuditAction::new(Actor::server(), RENEW_ACTION), id, current));
                return Ok(Some((Aggregate::Server, facts)));
            }
        }
    }
    Ok(None)
}
