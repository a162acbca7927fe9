//! What every source knows without teaching: the fixed subjects of some programs, and status labels such as "OK:".
//!
//! Both only say which problem a message would be the counterpart of. Other wordings are taught, and not added here.

use std::sync::LazyLock;

use alphorn_model::{
    source_inbox::{MessagePattern, RuleMeaning, SourceRule},
    text::fold,
};

use super::{
    rule::Rule,
    tokens::{tokens, words},
};
use crate::pattern::Pattern;

/// The id under which a status label ends a problem.
pub(super) const LABEL_RULE: &str = "standard:label";

/// The id, the subject of a problem, and that of its end.
const PROGRAMS: [(&str, &str, &str); 5] = [
    ("standard:apcupsd", "{name} Power Failure !!!", "{name} Power has returned"),
    ("standard:apc", "{name}: On battery power in response to *", "{name}: No longer on battery power."),
    ("standard:nut", "UPS {name} on battery", "UPS {name} on line power"),
    ("standard:monit-process", "monit alert -- Does not exist {name}", "monit alert -- Exists {name}"),
    ("standard:monit-test", "monit alert -- {test} failed {name}", "monit alert -- {test} succeeded {name}"),
];

pub(super) static RULES: LazyLock<Vec<Rule>> =
    LazyLock::new(|| standard_rules().map(|(id, rule)| Rule::new(id, &rule)).collect());

/// At the start or the end of a subject. "Recovery - " can be a room, and "Normal-" a part of a word.
static END_LABEL: Pattern = Pattern::new(concat!(
    r"^\W*((alarm|alert|problem) )?((resolved|recovered|cleared|ok|all clear|entwarnung|behoben|beendet|resolu|retabli|risolto|",
    r"(back|return(ed)?) to normal|fin d.alarme|fine allarme)( in \d[^:]*)?( ?[:\])]| - )|(recovery|normal) ?[:\])])|",
    r"\b(is |has |has been |ist |wieder )?(resolved|recovered|cleared|restored|ok|(back|return(ed)?) to normal|behoben|aufgehoben|gegangen|",
    r"wieder normal|alarm beendet|resolue?|retablie?|retour a la normale|risolto|rientrato|ripristinat[oa])[^\w?]*$"
));

/// A change of state, in which the label is not the new one.
static TRANSITION: Pattern = Pattern::new(r"^\W*(ok|normal)\W*(>|→)|\b(auf|in) \w+ gegangen");

const ALARM_LABELS: [&str; 13] = [
    "alarm",
    "alarme",
    "alert",
    "alerte",
    "allarme",
    "problem",
    "warning",
    "critical",
    "warnung",
    "storung",
    "gekommen",
    "active",
    "triggered",
];

/// The built-in rules, with their ids.
pub fn standard_rules() -> impl Iterator<Item = (&'static str, SourceRule)> {
    let pattern = |subject: &str| MessagePattern { subject: subject.to_owned(), text: "*".to_owned() };

    PROGRAMS.into_iter().map(move |(id, problem, end)| {
        let problem = Some(pattern(problem));
        (
            id,
            SourceRule {
                meaning: RuleMeaning::Ends,
                pattern: pattern(end),
                problem,
                sender: None,
                expected_seconds: None,
            },
        )
    })
}

pub(super) fn is_alarm_label(word: &str) -> bool {
    ALARM_LABELS.contains(&word)
}

/// Returns the other words of a line that has a label such as "OK:".
pub(super) fn after_end_label(line: &str) -> Option<Vec<String>> {
    let line = fold(line);
    let has_label = END_LABEL.matches(&line) && !TRANSITION.matches(&line);

    has_label.then(|| words(&tokens(&END_LABEL.remove(&line))).map(str::to_owned).collect())
}
