//! What the codes of a roster mean.
//!
//! Lists of words only propose. A code counts as time off without an answer only if it says nothing else, as "Sick leave" does, and
//! if a planner sees that in the preview. "Holiday on call" is a question.

use alphorn_model::rota::ShiftCode;
use alphorn_model::{Refusal, text::fold};
use schemars::JsonSchema;
use serde::Serialize;

use crate::hours::{Timing, format_hours};
use crate::reading::{Context, Entry, Reading};

const ABSENCES: &str = "off free leave vacation sick absent ooo pto cancelled canceled frei ferien urlaub krank abwesend kompensation abgesagt \
    libre repos conge congé vacances malade maladie libero riposo ferie malattia assente";
const QUALIFIERS: &str = "annual day time paid on";
/// These can also be part of the name of a shift.
const DOUBTFUL: &str = "holiday holidays training weiterbildung fortbildung formation absence absences abwesenheit abwesenheiten assenze congés out";
/// These only tell a code from a name.
const DUTIES: &str = "call oncall duty shift early late day night dienst pikett bereitschaft fruh spat tag nacht garde piquet astreinte matin soir \
    nuit turno picchetto reperibilita mattina notte";

fn words(code: &str) -> Vec<String> {
    code.split(|letter: char| !letter.is_alphabetic())
        .filter(|word| !word.is_empty())
        .map(str::to_lowercase)
        .collect()
}

/// Accents count: "ferie" is time off, but "férié" is a public holiday.
fn is_in(word: &str, list: &str) -> bool {
    list.split(' ').any(|known| known == word)
}

/// Returns true if a code says nothing but that somebody is away.
pub(crate) fn is_absence(code: &str) -> bool {
    let mut words = words(code);
    words.retain(|word| !is_in(word, QUALIFIERS));
    ["-", "–", "--", "/"].contains(&code)
        || (!words.is_empty()
            && words.iter().all(|word| is_in(word, ABSENCES))
            && !code.contains(char::is_numeric))
}

pub(crate) fn may_be_absence(code: &str) -> bool {
    // German joins words, as in "Resturlaub".
    words(code).iter().any(|word| {
        is_in(word, ABSENCES) || is_in(word, DOUBTFUL) || word.ends_with("urlaub") || word.ends_with("ferien")
    })
}

pub(crate) fn is_known_code(code: &str) -> bool {
    let is_duty = |word: &String| {
        DUTIES.split(' ').any(|known| word == known || (known.len() > 5 && word.ends_with(known)))
    };
    may_be_absence(code) || words(&fold(code)).iter().any(is_duty)
}

/// Where a meaning comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "RosterAnswer")]
pub enum Answer {
    /// A planner has given it.
    Given,
    /// It follows from the file. Importing confirms it.
    Found,
    /// A planner has to give it.
    Missing,
}

/// A code in the roster.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CodeUse {
    /// What it means. While the answer is missing, this is a proposal.
    pub meaning: ShiftCode,
    /// Where that comes from.
    pub answer: Answer,
    /// Whether it occurs without times.
    pub needs_hours: bool,
    /// How often it occurs.
    pub count: usize,
}

/// Returns whether a new code is on duty, its hours, and whether the file makes that clear.
fn propose(reading: &Reading, code: &str, needs_hours: bool) -> (bool, String, bool) {
    let own = Some(Timing::parse(code)).filter(Timing::has_hours);
    match own.as_ref().or(reading.legend.get(code)).filter(|_| needs_hours) {
        None if is_absence(code) => (false, String::new(), true),
        None if !needs_hours => (true, String::new(), !may_be_absence(code)),
        None if code.is_empty() => (true, "00:00-24:00".to_owned(), true),
        None => (false, String::new(), false),
        Some(timing) => (true, timing.proposal(), !timing.is_ambiguous() && !may_be_absence(&timing.words)),
    }
}

pub(crate) fn code_use(
    context: &Context,
    reading: &Reading,
    code: &str,
    entries: &[&Entry],
) -> Result<CodeUse, Refusal> {
    let needs_hours = entries.iter().any(|entry| entry.periods.is_empty());
    let is_complete = |given: &&ShiftCode| !(needs_hours && given.on_duty && given.hours.trim().is_empty());
    let given = context.roster.codes.iter().filter(|given| given.code == code).find(is_complete);

    let (on_duty, hours, answer) = if let Some(given) = given {
        let invalid = || {
            Refusal::invalid_param(format!(
                "expected hours such as 07:00-15:30 for {code:?}, found \"{:.60}\"",
                given.hours
            ))
        };
        let hours = Timing::parse(&given.hours).as_answer().ok_or_else(invalid)?;
        let lacks_hours = |entry: &&&Entry| {
            given.on_duty
                && entry.periods.is_empty()
                && !hours.iter().any(|(days, _)| days.contains(entry.day))
        };
        if let Some(entry) = entries.iter().find(lacks_hours) {
            return Err(Refusal::invalid_param(format!(
                "{code:?} has no hours for {}",
                entry.day.strftime("%A, %F")
            )));
        }
        (given.on_duty, format_hours(&hours), Answer::Given)
    } else {
        let (on_duty, hours, is_clear) = propose(reading, code, needs_hours);
        let is_confirmed = !context.choices.is_unattended || (!on_duty && context.is_earlier_subscription());
        (on_duty, hours, if is_clear && is_confirmed { Answer::Found } else { Answer::Missing })
    };
    Ok(CodeUse {
        meaning: ShiftCode { code: code.to_owned(), on_duty, hours },
        answer,
        needs_hours,
        count: entries.len(),
    })
}
