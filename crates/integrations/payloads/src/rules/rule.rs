//! A rule that is ready for use, and what makes one invalid.

use alphorn_model::{
    Refusal,
    form::{check_line, check_range},
    source_inbox::{MessagePattern, RuleMeaning, SourceRule},
};

use super::{
    patterns::{Matcher, Names},
    tokens::Wording,
};

const SUBJECT_CHARS_MAX: usize = 1_000;
const TEXT_CHARS_MAX: usize = 3_000;
const SENDER_CHARS_MAX: usize = 254;
const WILDCARDS_MAX: usize = 30;
const EXPECTED_SECONDS_MAX: u32 = 32 * 24 * 3_600;

/// A rule that is ready for use.
#[derive(Debug)]
pub struct Rule {
    pub(super) id: String,
    pub(super) meaning: RuleMeaning,
    pub(super) pattern: Matcher,
    pub(super) problem: Option<Matcher>,
    sender: Option<String>,
}

impl Rule {
    /// Prepares a rule.
    #[must_use]
    pub fn new(id: &str, rule: &SourceRule) -> Self {
        Self {
            id: id.to_owned(),
            meaning: rule.meaning,
            pattern: Matcher::new(&rule.pattern),
            problem: rule.problem.as_ref().map(Matcher::new),
            sender: rule.sender.clone(),
        }
    }

    pub(super) fn applies_to(&self, sender: &str) -> bool {
        self.sender.as_ref().is_none_or(|own| own.eq_ignore_ascii_case(sender))
    }

    /// Returns the names in a message that is a problem which this rule ends.
    pub(super) fn find_problem<'a>(&'a self, wording: &'a Wording) -> Option<Names<'a>> {
        let names = self.problem.as_ref().filter(|problem| problem.has_literal())?.find(wording)?;
        self.pattern.find(wording).is_none().then_some(names)
    }
}

fn require(condition: bool, message: &'static str) -> Result<(), Refusal> {
    if condition { Ok(()) } else { Err(Refusal::invalid_param(message)) }
}

fn check_pattern(pattern: &MessagePattern) -> Result<Matcher, Refusal> {
    check_line("the subject of a pattern", &pattern.subject, 1..=SUBJECT_CHARS_MAX)?;
    check_line("the text of a pattern", &pattern.text.replace('\n', " "), 0..=TEXT_CHARS_MAX)?;

    let matcher = Matcher::new(pattern);
    require(!matcher.has_stray_brace(), "expected one word between braces, such as {name}")?;
    require(matcher.wildcard_count() <= WILDCARDS_MAX, "a pattern can have at most 30 asterisks and names")?;
    Ok(matcher)
}

/// Checks a rule that a person has written.
///
/// # Errors
/// If it is too large or incomplete, or would obviously silence alarms.
pub fn check_rule(rule: &SourceRule) -> Result<(), Refusal> {
    let pattern = check_pattern(&rule.pattern)?;
    require(
        rule.meaning == RuleMeaning::Raises || pattern.has_literal(),
        "this pattern fits every message: keep a word of the example",
    )?;

    require(
        rule.problem.is_some() == (rule.meaning == RuleMeaning::Ends),
        "expected `problem` in a rule that ends one, and in no other",
    )?;
    if let Some(problem) = &rule.problem {
        let problem = check_pattern(problem)?;
        require(problem != pattern, "the patterns of a problem and of its end must differ")?;
        require(problem.names() == pattern.names(), "both patterns must have the same names in braces")?;
    }

    if let Some(sender) = &rule.sender {
        check_line("the sender", sender, 1..=SENDER_CHARS_MAX)?;
    }
    if let Some(seconds) = rule.expected_seconds {
        require(rule.meaning == RuleMeaning::Routine, "only routine messages can be expected")?;
        check_range("`expected_seconds`", seconds, 2..=EXPECTED_SECONDS_MAX)?;
    }
    Ok(())
}
