//! Gives names and codes their meaning, and lists those that have none yet.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_model::rota::{Period, Roster, ShiftCode};
use alphorn_model::{Refusal, text::fold};
use schemars::JsonSchema;
use serde::Serialize;

use crate::grid::ROW_MARK;
use crate::hours::{format_hours, split_hours};
use crate::people::Colleague;
use crate::reading::{Context, Entry, Reading};

/// Longer shifts are stored in parts, so that a query for one instant reads few rows.
pub const SHIFT_MS_MAX: u64 = 8 * 24 * 3_600_000;

const NAMES_MAX: usize = 500;
const CODES_MAX: usize = 200;

const ABSENCES: &str = "off free leave holiday holidays vacation sick absent training ooo pto cancelled canceled frei ferien urlaub krank abwesend \
    kompensation weiterbildung fortbildung abgesagt libre repos conge vacances malade maladie formation libero riposo ferie malattia assente";
const DUTIES: &str = "call oncall duty shift early late day night dienst pikett bereitschaft fruh spat tag nacht garde piquet astreinte matin soir \
    nuit turno picchetto reperibilita mattina notte";

fn has_word(code: &str, list: &str) -> bool {
    fold(code)
        .split(|letter: char| !letter.is_alphabetic())
        .any(|word| list.split(' ').any(|known| word == known || (known.len() > 5 && word.ends_with(known))))
}

pub(crate) fn is_known_code(code: &str) -> bool {
    has_word(code, ABSENCES) || has_word(code, DUTIES)
}

/// Where a meaning comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "RosterAnswer")]
pub enum Answer {
    /// A planner has given it.
    Given,
    /// It follows from the file.
    Found,
    /// A planner has to give it.
    Missing,
}

/// A code in the roster.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CodeUse {
    /// What it means.
    pub meaning: ShiftCode,
    /// Where that comes from.
    pub answer: Answer,
    /// Whether it occurs without times.
    pub needs_hours: bool,
    /// How often it occurs.
    pub count: usize,
}

/// A name in the roster.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct NameUse {
    /// The name, with its row if several rows have it.
    pub name: String,
    /// The user id. Null if the shifts are left out.
    pub person: Option<String>,
    /// Where that comes from.
    pub answer: Answer,
    /// Whom it can mean.
    pub candidates: Vec<Colleague>,
}

/// The shifts of a roster.
pub struct Plan {
    /// Start and end of each, by user id.
    pub shifts: BTreeMap<String, BTreeSet<(u64, u64)>>,
    /// The codes, except those of people who are left out.
    pub codes: Vec<CodeUse>,
    /// The names.
    pub names: Vec<NameUse>,
}

fn name_use(context: &Context, roster: &Roster, name: &str) -> NameUse {
    let people = &context.people;
    let mut candidates = people.candidates(name);
    let given = roster.names.iter().find(|given| {
        given.name == name && given.person.as_ref().is_none_or(|user| people.by_id(user).is_some())
    });
    let (person, answer) = match (given, &candidates[..]) {
        (Some(given), _) => (given.person.clone(), Answer::Given),
        (None, [only]) if people.is_whole_name(name) && !name.contains(ROW_MARK) => {
            (Some(only.user_id.clone()), Answer::Found)
        }
        _ => (None, Answer::Missing),
    };
    let other = person.as_ref().filter(|user| candidates.iter().all(|one| one.user_id != **user));
    candidates.extend(other.and_then(|user| people.by_id(user)).cloned());
    NameUse { name: name.to_owned(), person, answer, candidates }
}

fn code_use(reading: &Reading, roster: &Roster, code: &str, entries: &[&Entry]) -> Result<CodeUse, Refusal> {
    let needs_hours = entries.iter().any(|entry| entry.periods.is_empty());
    let given = roster
        .codes
        .iter()
        .find(|given| given.code == code && !(needs_hours && given.on_duty && given.hours.trim().is_empty()));
    let (on_duty, hours, answer) = match (given, reading.legend.get(code)) {
        (Some(given), _) => match split_hours(&given.hours) {
            (rest, hours) if rest.is_empty() => (given.on_duty, format_hours(&hours), Answer::Given),
            _ => {
                return Err(Refusal::invalid_param(format!(
                    "expected hours such as 07:00-15:30 for {code:?}, found \"{:.40}\"",
                    given.hours
                )));
            }
        },
        _ if has_word(code, ABSENCES) || ["-", "–", "--", "/"].contains(&code) => {
            (false, String::new(), Answer::Found)
        }
        _ if !needs_hours => (true, String::new(), Answer::Found),
        (_, Some(hours)) => (true, format_hours(hours), Answer::Found),
        _ if code.is_empty() => (true, "00:00-24:00".to_owned(), Answer::Found),
        _ => (false, String::new(), Answer::Missing),
    };
    Ok(CodeUse {
        meaning: ShiftCode { code: code.to_owned(), on_duty, hours },
        answer,
        needs_hours,
        count: entries.len(),
    })
}

impl Plan {
    /// Applies the answers in `roster`, of which the first counts. Shifts that lack one are left out.
    ///
    /// # Errors
    /// If hours are invalid, or there are too many names or codes.
    pub fn new(context: &Context, reading: &Reading, roster: &Roster) -> Result<Self, Refusal> {
        let (mut names, mut by_code) = (BTreeMap::new(), BTreeMap::<_, Vec<_>>::new());
        for entry in &reading.entries {
            let name = names.entry(&entry.name).or_insert_with(|| name_use(context, roster, &entry.name));
            if name.person.is_some() || name.answer == Answer::Missing {
                by_code.entry(&entry.code).or_default().push(entry);
            }
            if names.len() > NAMES_MAX || by_code.len() > CODES_MAX {
                return Err(Refusal::invalid_param(format!(
                    "the roster has more than {NAMES_MAX} names or {CODES_MAX} codes"
                )));
            }
        }
        let (mut shifts, mut codes, last) =
            (BTreeMap::<_, BTreeSet<_>>::new(), Vec::new(), context.whole_day(*context.days().end()).end);
        for (code, entries) in by_code {
            let used = code_use(reading, roster, code, &entries)?;
            let hours = split_hours(&used.meaning.hours).1;
            for entry in entries.iter().filter(|_| used.meaning.on_duty) {
                let Some(person) = &names[&entry.name].person else { continue };
                let usual = hours
                    .iter()
                    .filter(|_| entry.periods.is_empty())
                    .map(|hours| context.period(entry.day, *hours));
                for Period { start, end } in entry.periods.iter().copied().chain(usual) {
                    let parts = (start..end.min(last))
                        .step_by(SHIFT_MS_MAX as usize)
                        .map(|start| (start, end.min(start + SHIFT_MS_MAX)));
                    shifts.entry(person.clone()).or_default().extend(parts.take(200));
                }
            }
            codes.push(used);
        }
        Ok(Self { shifts, codes, names: names.into_values().collect() })
    }

    /// Names what a planner has to say, if anything.
    #[must_use]
    pub fn questions(&self) -> Option<String> {
        let codes = self
            .codes
            .iter()
            .filter(|code| code.answer == Answer::Missing)
            .map(|code| format!("the code {:?}", code.meaning.code));
        let names = self
            .names
            .iter()
            .filter(|name| name.answer == Answer::Missing)
            .map(|name| format!("the name {:?}", name.name));
        let open: Vec<_> = codes.chain(names).take(20).collect();
        (!open.is_empty()).then(|| format!("it is not clear what is meant by {}", open.join(", ")))
    }

    /// Returns the answers for the next file. Rows can change places, so answers about a row are not among them.
    #[must_use]
    pub fn answers(&self, Roster { codes, mut names, subscription }: Roster) -> Roster {
        let mut seen = BTreeSet::new();
        let all = self.codes.iter().map(|code| code.meaning.clone()).chain(codes);
        let codes = all
            .filter(|code| code.code.len() + code.hours.len() < 400 && seen.insert(code.code.clone()))
            .take(CODES_MAX)
            .collect();
        seen.clear();
        names.retain(|name| {
            !name.name.contains(ROW_MARK) && name.name.len() < 1_000 && seen.insert(name.name.clone())
        });
        names.truncate(NAMES_MAX);
        Roster { codes, names, subscription }
    }
}
