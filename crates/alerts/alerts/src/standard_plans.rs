//! The content of the standard templates and the test alert.

use alphorn_model::form::fill_blanks;
use alphorn_model::{
    alert::{Language, Plan, Severity, Step, Target},
    feature_level::FIFTH,
    incident::{IncidentTemplate, RoleTemplate, TaskTemplate},
};

use crate::{
    plan::blanks,
    texts::{StandardAlerts, StandardIncidents},
};

pub(crate) const LANGUAGES: [Language; 4] = [Language::En, Language::De, Language::Fr, Language::It];
const HOUR_SECONDS: u32 = 3_600;

/// An alert to everybody, as feature level 4 has it. Unedited templates are recognised by this.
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
        translations: Vec::new(),
        pronunciations: Vec::new(),
        silent: false,
        incident: None,
        conference: false,
    }
}

/// Returns a plan in all languages, whose first step uses whatever rings.
fn completed(language: Language, basic: impl Fn(Language) -> Plan) -> Plan {
    let mut plan = basic(language);
    let blank = blanks(&plan).first().map(|name| format!("{{{name}}}"));
    let rename = |text: &str| fill_blanks(text, |_| blank.clone());

    let others = LANGUAGES.into_iter().filter(|other| *other != language).map(basic);
    plan.translations = others
        .map(|other| Plan { title: rename(&other.title), text: rename(&other.text), ..other }.into())
        .collect();
    for step in &mut plan.steps {
        step.sms = !plan.silent;
        step.voice = !plan.silent;
    }
    plan
}

/// The test alert. It stays open for a day, so that all shifts can answer. A rehearsal of an outage sends texts and calls at once,
/// and another test only to those who have not answered after an hour.
pub(crate) fn test_plan(language: Language, is_rehearsal: bool, level: u32) -> Plan {
    let mut test = completed(language, |language| {
        plan(Severity::Urgent, language, &StandardAlerts::of(language).test, HOUR_SECONDS)
    });
    for (step, rings) in test.steps.iter_mut().zip([is_rehearsal, !is_rehearsal]) {
        step.sms = rings;
        step.voice = rings;
    }
    test.translations.retain(|_| level >= FIFTH);
    Plan { lifetime_seconds: 24 * HOUR_SECONDS, ..test }
}

fn basic_templates(language: Language) -> [(&'static str, Plan); 5] {
    let texts = StandardAlerts::of(language);
    let check_in = |words| Plan { check_in: true, ..plan(Severity::Critical, language, words, 300) };
    [
        ("evacuation", check_in(&texts.evacuation)),
        ("it-outage", plan(Severity::Urgent, language, &texts.it_outage, 900)),
        ("staff-call-in", plan(Severity::Urgent, language, &texts.staff_call_in, 300)),
        ("safety-check", check_in(&texts.safety_check)),
        ("lockdown", Plan { silent: true, ..check_in(&texts.lockdown) }),
    ]
}

/// Returns the templates of a language that a feature level can store, with their ids.
pub(crate) fn templates(language: Language, level: u32) -> Vec<(String, Plan)> {
    let template = |(index, (name, basic)): (usize, (&str, Plan))| {
        let id = format!("{name}-{}", language.code());
        if level < FIFTH {
            return (!basic.silent).then_some((id, basic));
        }
        let incident = incidents(language).into_iter().map(|(id, _)| id).find(|other| *other == id);
        Some((
            id,
            Plan { incident, ..completed(language, |language| basic_templates(language)[index].1.clone()) },
        ))
    };
    basic_templates(language).into_iter().enumerate().filter_map(template).collect()
}

/// Returns the templates of all languages.
pub(crate) fn all() -> impl Iterator<Item = Plan> {
    LANGUAGES.into_iter().flat_map(|language| templates(language, FIFTH)).map(|(_, plan)| plan)
}

/// Returns the templates of incidents. One with the id of an alert's template opens with that alert.
pub(crate) fn incidents(language: Language) -> [(String, IncidentTemplate); 3] {
    let texts = StandardIncidents::of(language);
    let all: [(&str, &[&str]); 3] = [
        ("evacuation", &texts.evacuation),
        ("it-outage", &texts.it_outage),
        ("power-failure", &texts.power_failure),
    ];

    all.map(|(id, words)| {
        let mut words = words.iter().copied().map(str::to_owned);
        let template = IncidentTemplate {
            name: words.next().unwrap_or_default(),
            severity: Severity::Urgent,
            language,
            roles: vec![RoleTemplate { name: texts.lead.to_owned(), rota: None }],
            checklist: words.map(|text| TaskTemplate { text, role: 0 }).collect(),
            update_seconds: HOUR_SECONDS / 2,
        };
        (format!("{id}-{}", language.code()), template)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::{check, check_id};

    #[test]
    fn the_checklist_of_an_it_outage_names_the_way_to_let_people_in() {
        let (_, outage) = incidents(Language::En).into_iter().find(|(id, _)| id == "it-outage-en").unwrap();
        assert_eq!(outage.name, "IT outage");
        assert!(outage.checklist.iter().any(|task| task.text.ends_with("Invitations > Let people in")));
    }

    #[test]
    fn all_are_valid_and_have_one_blank() {
        for language in LANGUAGES {
            check(&test_plan(language, true, FIFTH)).unwrap();
            for (id, plan) in [templates(language, FIFTH - 1), templates(language, FIFTH)].concat() {
                check_id(&id).and_then(|()| check(&plan)).unwrap();
                assert_eq!(blanks(&plan).len(), 1, "{id}");
            }
        }
    }
}
