//! The texts of fridges, power supplies and other devices. In doubt, a text is a new problem.

use alphorn_model::text::fold;

use super::message::Message;
use super::report::{Report, State};
use crate::pattern::Pattern;

/// At the start or the end of the subject.
static RECOVERY: Pattern = Pattern::new(concat!(
    r"^\W*((alarm|alert|problem) )?(resolved|recovered|recovery|cleared|ok|normal|all clear|entwarnung|behoben|beendet|resolu|retabli|risolto|",
    r"(back|return(ed)?) to normal|fin d.alarme|fine allarme)( in [^:]*)? ?[-:\])]|",
    r"\b(is |has |has been |ist |wieder )?(resolved|recovered|cleared|restored|ok|(back|return(ed)?) to normal|behoben|aufgehoben|gegangen|",
    r"wieder normal|alarm beendet|resolue?|retablie?|retour a la normale|risolto|rientrato|ripristinat[oa])[^\w?]*$"
));

/// Words with which such a subject can still report a problem.
static DOUBT: Pattern = Pattern::new(concat!(
    r"n['’]t\b|\b(not|no|cannot|never|until|be|but|was|from|previous\w*|press|partial\w*|nicht|kein\w*|aber|war|teilweise|pas|non|mais|ma)\b|",
    r"[,;]|ok ?->"
));

static ALARM: Pattern = Pattern::new(
    r"\b(alarme?|alerte?|allarme|problem|warning|critical|warnung|storung|gekommen|active|triggered)\b",
);

/// Times and measured values.
static VARYING: Pattern = Pattern::new(
    r"\d+:\d\d(:\d\d)?|\d{4}-\d\d-\d\d|\b\d\d?[./]\d\d?[./]20\d\d|-?\d+([.,]\d+)? ?(° ?[cf]?|%)",
);

/// Lines that say which thing is meant.
const NAMES: [&str; 12] = [
    "Device",
    "Sensor",
    "Name",
    "Host",
    "Location",
    "Unit",
    "Gerät",
    "Standort",
    "Appareil",
    "Capteur",
    "Dispositivo",
    "Sensore",
];

fn words(text: &str) -> String {
    text.split(|letter: char| !letter.is_alphanumeric())
        .filter(|word| !word.is_empty())
        .collect::<Vec<_>>()
        .join(" ")
}

pub(super) fn read(message: &Message, sender: &str) -> Report {
    let (title, text) = (message.headline(), message.lines[1..].join("\n"));
    let subject = VARYING.remove(&fold(title));
    // In "Resolved: Server not reachable", the rest is the former problem.
    let is_over = RECOVERY.find(&subject).is_some_and(|found| {
        (subject.starts_with(&found[0]) && !subject.contains("->")) || !DOUBT.matches(&subject)
    });
    let thing = words(&ALARM.remove(&if is_over { RECOVERY.remove(&subject) } else { subject.clone() }));
    let key = format!("{sender} {thing} {:?}", NAMES.map(|name| message.field(name)));
    let state = if is_over { State::VagueRecovery } else { State::Problem };
    Report::new(&key, title, &text, state)
        .with_variant(&format!("{subject} {}", VARYING.remove(&fold(&text))))
}
