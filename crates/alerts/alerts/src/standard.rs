//! What a new server brings: templates for the usual emergencies, and the test alert.

use alphorn_engine::Engine;
use alphorn_model::{
    Aggregate, Fact, Refusal,
    alert::{Language, Plan, Severity, Step, Target},
    fact::{Actor, AlertSetupFact, AuditAction},
};

use crate::queries::Queries as _;
use crate::{
    commands::{audit, conflict},
    plan::TEMPLATES_MAX,
    texts::StandardAlerts,
};

const HOUR_SECONDS: u32 = 3_600;

/// An alert to everybody by chat and e-mail. Its second step adds text messages.
fn plan(severity: Severity, language: Language, words: &[&str], wait_seconds: u32) -> Plan {
    let mut words = words.iter().map(|text| text.replace('<', "{").replace('>', "}"));
    let is_critical = severity == Severity::Critical;
    let first = Step {
        audience: vec![Target::Everybody],
        deputies: false,
        email: true,
        sms: is_critical,
        voice: false,
        wait_seconds,
    };
    let second = Step { audience: Vec::new(), email: false, sms: true, voice: is_critical, ..first };
    Plan {
        severity,
        title: words.next().unwrap_or_default(),
        text: words.next().unwrap_or_default(),
        language,
        answers: words.collect(),
        needed: None,
        steps: vec![first, second],
        duty_officer: None,
        lifetime_seconds: 8 * HOUR_SECONDS,
        check_in: false,
    }
}

/// The test alert. It stays open for a day, so that all shifts can answer.
pub(crate) fn test_plan(language: Language) -> Plan {
    let test = plan(Severity::Urgent, language, &StandardAlerts::of(language).test, HOUR_SECONDS);
    Plan { lifetime_seconds: 24 * HOUR_SECONDS, ..test }
}

/// The test that rehearses an outage. Like an emergency, it uses text messages at once, and calls after five minutes.
pub(crate) fn rehearsal_plan(language: Language) -> Plan {
    let mut plan = test_plan(language);
    if let [first, second] = plan.steps.as_mut_slice() {
        (first.sms, first.wait_seconds, second.sms, second.voice) = (true, 300, false, true);
    }
    plan
}

fn templates(language: Language) -> [(String, Plan); 4] {
    let texts = StandardAlerts::of(language);
    let check_in = |words| Plan { check_in: true, ..plan(Severity::Critical, language, words, 300) };
    [
        ("evacuation", check_in(&texts.evacuation)),
        ("it-outage", plan(Severity::Urgent, language, &texts.it_outage, 900)),
        ("staff-call-in", plan(Severity::Urgent, language, &texts.staff_call_in, 300)),
        ("safety-check", check_in(&texts.safety_check)),
    ]
    .map(|(name, plan)| (format!("{name}-{}", language.code()), plan))
}

/// Adds the standard templates of a language. Those that exist stay as they are.
///
/// # Errors
/// If there are too many templates, or nothing can be written now.
pub async fn add_standard_templates(
    engine: &Engine,
    actor: Actor,
    language: Language,
) -> Result<(), Refusal> {
    let decision = engine.decide(Aggregate::Server, move |reader| {
        let (existing, mut facts) = (reader.alert_templates(TEMPLATES_MAX)?, Vec::new());
        let mut new = Vec::from(templates(language));
        new.retain(|(id, _)| existing.iter().all(|(other, _)| other != id));
        if existing.len() + new.len() > TEMPLATES_MAX {
            return Err(conflict("there are too many templates: delete some of them").into());
        }
        for (id, plan) in new {
            let action = AuditAction::new(actor.clone(), "alerts.save_template").on_target(&id);
            facts.extend([
                Fact::AlertSetup(AlertSetupFact::TemplateChanged { id, plan: Some(Box::new(plan)) }),
                audit(action),
            ]);
        }
        Ok((facts, ()))
    });
    decision.await
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::{check, check_id, fill_blanks};

    #[test]
    fn all_are_valid_and_have_one_blank() {
        for language in [Language::En, Language::De, Language::Fr, Language::It] {
            check(&test_plan(language)).unwrap();
            for (id, plan) in templates(language) {
                check_id(&id).and_then(|()| check(&plan)).unwrap();
                let mut blanks = std::collections::BTreeSet::new();
                fill_blanks(&(plan.title + &plan.text), |name| blanks.replace(name.to_owned()));
                assert_eq!(blanks.len(), 1, "{id}");
            }
        }
    }
}
