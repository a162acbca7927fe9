//! The rules that the web client checks before it encrypts a message. The server only stores them.

use std::collections::BTreeMap;

use alphorn_engine::ReadError;
use alphorn_model::{
    Refusal,
    compliance::Class,
    content_checks::{ContentDetector, ContentRule},
};
use alphorn_store::{CLASSES_MAX, Reader, StoredClass};
use schemars::JsonSchema;
use serde::Serialize;

use crate::principal::{Principal, check_count, check_name, check_text, conflict};
use crate::queries::CONTENT_RULES_MAX;
use crate::queries::Queries as _;
use crate::tables::TableQueries as _;

const WORDS_MAX: usize = 200;
const FORMATS_MAX: usize = 10;
const FORMAT_CHARS_MAX: usize = 40;

/// A format with fewer digits would match years, times and doses.
const FORMAT_DIGITS_MIN: usize = 5;

const ADVICE_CHARS_MAX: usize = 300;

/// Most rooms in a response. The client applies all rules in a room that is missing.
const ROOMS_MAX: usize = 10_000;

/// A content rule in a list.
#[derive(Debug, Serialize, JsonSchema)]
struct ListedContentRule {
    /// The id.
    rule_id: String,
    /// The rule.
    rule: ContentRule,
}

/// What decides which rules apply in a room.
#[derive(Debug, Serialize, JsonSchema)]
struct CheckedRoom {
    /// The id of its class, if it has one.
    class_id: Option<String>,
    /// Whether guests or people of other servers have joined or are invited.
    has_outsiders: bool,
}

/// Everything that a client needs to check messages, also while it is offline.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct ContentRuleSet {
    /// The rules.
    rules: Vec<ListedContentRule>,
    /// The rooms that the caller has joined, by room id; at most 10,000. Empty if there are no rules.
    rooms: BTreeMap<String, CheckedRoom>,
    /// For the id of each class, the ids of the classes that are stricter. Empty if there are no rules.
    stricter_classes: BTreeMap<String, Vec<String>>,
}

/// Returns true if `other` has every protection of `class`, and more.
fn is_stricter(other: &Class, class: &Class) -> bool {
    !class.is_lowered_by(Some(other)) && other.is_lowered_by(Some(class))
}

/// Returns true if a room gets rid of a rule by leaving its class for one that is not stricter.
pub(crate) fn escapes_rule(
    reader: &Reader<'_>,
    old: &StoredClass,
    new_id: Option<&str>,
    new: Option<&Class>,
) -> Result<bool, ReadError> {
    if new.is_some_and(|new| is_stricter(new, &old.class)) {
        return Ok(false);
    }
    let rules = reader.content_rules()?;
    Ok(rules.iter().any(|(_, rule)| rule.applies_in(Some(&old.id)) && !rule.applies_in(new_id)))
}

fn check_format(format: &str) -> Result<(), Refusal> {
    let is_allowed = |sign: char| sign.is_ascii_alphanumeric() || "#? -./".contains(sign);
    let digits = format.chars().filter(|sign| *sign == '#' || sign.is_ascii_digit()).count();
    if format.len() <= FORMAT_CHARS_MAX && digits >= FORMAT_DIGITS_MIN && format.chars().all(is_allowed) {
        return Ok(());
    }
    Err(Refusal::invalid_param(format!(
        "a format must have at least {FORMAT_DIGITS_MIN} digits and at most {FORMAT_CHARS_MAX} characters: `#`, `?`, \
         letters, digits, spaces, hyphens, dots and slashes"
    )))
}

fn check_word(word: &str) -> Result<(), Refusal> {
    check_name("terms", word)?;
    if word.contains(char::is_alphanumeric) {
        return Ok(());
    }
    Err(Refusal::invalid_param("a word must have a letter or digit"))
}

fn check_terms(rule: &ContentRule) -> Result<(), Refusal> {
    let is_format = rule.detector == ContentDetector::NumberFormat;
    if !is_format && rule.detector != ContentDetector::Words {
        return check_count("terms", &rule.terms, 0);
    }
    if rule.terms.is_empty() {
        return Err(Refusal::invalid_param("`terms` must have at least one word or format"));
    }
    check_count("terms", &rule.terms, if is_format { FORMATS_MAX } else { WORDS_MAX })?;
    rule.terms.iter().try_for_each(|term| if is_format { check_format(term) } else { check_word(term) })
}

/// Checks a rule that is saved.
pub(crate) fn check_rule(reader: &Reader<'_>, id: &str, rule: &ContentRule) -> Result<(), ReadError> {
    check_name("name", &rule.name)?;
    check_text("advice", &rule.advice, ADVICE_CHARS_MAX)?;
    check_terms(rule)?;
    let classes = rule.classes.as_deref().unwrap_or_default();
    check_count("classes", classes, CLASSES_MAX)?;
    for class in classes {
        reader.class(class)?.ok_or_else(|| Refusal::not_found("class not found"))?;
    }
    if !rule.without_class && rule.classes.as_ref().is_some_and(Vec::is_empty) {
        return Err(Refusal::invalid_param("the rule must apply to a class, or to rooms without one").into());
    }
    if reader.content_rules()?.iter().filter(|(other, _)| other != id).count() >= CONTENT_RULES_MAX {
        return Err(conflict(format!("there are {CONTENT_RULES_MAX} rules already")).into());
    }
    Ok(())
}

impl Principal {
    /// Returns the rules, and what decides where they apply for the caller.
    pub(crate) async fn content_rules(&self) -> Result<ContentRuleSet, Refusal> {
        self.read(|this, reader| {
            let rules = reader.content_rules()?;
            if rules.is_empty() {
                return Ok(ContentRuleSet::default());
            }
            let classes = reader.classes()?;
            let stricter_than = |stored: &StoredClass| {
                let stricter = classes.iter().filter(|other| is_stricter(&other.class, &stored.class));
                (stored.id.clone(), stricter.map(|other| other.id.clone()).collect::<Vec<_>>())
            };
            let rooms =
                reader.room_audiences(this.person()?, this.engine.server_name().as_str(), ROOMS_MAX)?;
            let rooms = rooms.into_iter().map(|room| {
                (room.room_id, CheckedRoom { class_id: room.class, has_outsiders: room.has_outsiders })
            });
            Ok(ContentRuleSet {
                rules: rules.into_iter().map(|(rule_id, rule)| ListedContentRule { rule_id, rule }).collect(),
                rooms: rooms.collect(),
                stricter_classes: classes.iter().map(stricter_than).collect(),
            })
        })
        .await
    }
}
