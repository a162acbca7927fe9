//! Matches messages against the patterns of rules. Each wildcard tries each position once, so no pattern is slow.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use alphorn_model::source_inbox::MessagePattern;

use super::tokens::{Kind, Token, Wording, split};

/// What the names of a pattern stand for in a message.
pub(super) type Names<'a> = BTreeMap<&'a str, &'a [Token]>;

#[derive(Debug, PartialEq)]
enum Part {
    Literal(String),
    /// `#`
    Number,
    /// `*`
    Anything,
    /// `{name}`: some text within a line.
    Name(String),
}

/// A pattern that is ready for use.
#[derive(Debug, PartialEq)]
pub(super) struct Matcher {
    subject: Vec<Part>,
    text: Vec<Part>,
}

impl Matcher {
    pub(super) fn new(pattern: &MessagePattern) -> Self {
        Self { subject: parts(&pattern.subject), text: parts(&pattern.text) }
    }

    fn parts(&self) -> impl Iterator<Item = &Part> {
        self.subject.iter().chain(&self.text)
    }

    pub(super) fn names(&self) -> BTreeSet<&String> {
        self.parts().filter_map(|part| if let Part::Name(name) = part { Some(name) } else { None }).collect()
    }

    pub(super) fn wildcard_count(&self) -> usize {
        self.parts().filter(|part| matches!(part, Part::Anything | Part::Name(_))).count()
    }

    pub(super) fn has_literal(&self) -> bool {
        self.parts().any(|part| matches!(part, Part::Literal(text) if text != "\n"))
    }

    pub(super) fn has_stray_brace(&self) -> bool {
        self.parts().any(|part| matches!(part, Part::Literal(text) if text == "{" || text == "}"))
    }

    pub(super) fn reads_text(&self) -> bool {
        self.text != [Part::Anything]
    }

    pub(super) fn find<'a>(&'a self, wording: &'a Wording) -> Option<Names<'a>> {
        self.find_with(wording, Names::new())
    }

    /// Matches a message in which some names have to be the given ones.
    pub(super) fn find_with<'a>(&'a self, wording: &'a Wording, mut names: Names<'a>) -> Option<Names<'a>> {
        let mut fits = |parts, tokens| matches(parts, tokens, &mut names, &mut HashSet::new());
        let is_match = fits(&self.subject, wording.subject_tokens())
            && (!self.reads_text() || fits(&self.text, wording.text_tokens()));

        is_match.then_some(names)
    }
}

fn parts(pattern: &str) -> Vec<Part> {
    let tokens = split(pattern);
    let texts: Vec<_> = tokens.iter().map(|token| token.text.as_str()).collect();
    let mut rest = texts.as_slice();
    let mut parts = Vec::new();

    loop {
        let (part, after) = match rest {
            [] => return parts,
            ["{", name, "}", after @ ..] => (Part::Name((*name).to_owned()), after),
            ["*", after @ ..] => (Part::Anything, after),
            ["#", after @ ..] => (Part::Number, after),
            [text, after @ ..] => (Part::Literal((*text).to_owned()), after),
        };
        parts.push(part);
        rest = after;
    }
}

/// The numbers of parts and tokens that were left after a wildcard, in attempts so far.
type Attempts = HashSet<(usize, usize)>;

fn matches<'a>(
    parts: &'a [Part],
    mut tokens: &'a [Token],
    names: &mut Names<'a>,
    attempts: &mut Attempts,
) -> bool {
    for (index, part) in parts.iter().enumerate() {
        let after = &parts[index + 1..];
        let rest = match (part, tokens) {
            (Part::Literal(text), [first, rest @ ..]) if first.text == *text => Some(rest),
            (Part::Number, [first, rest @ ..]) if first.is_reading() || first.kind == Kind::Number => {
                Some(rest)
            }
            (Part::Anything, _) => return matches_wildcard(None, after, tokens, names, attempts),
            (Part::Name(name), _) => match names.get(name.as_str()) {
                Some(known) => tokens.strip_prefix(*known),
                None => return matches_wildcard(Some(name), after, tokens, names, attempts),
            },
            _ => None,
        };

        let Some(rest) = rest else { return false };
        tokens = rest;
    }
    tokens.is_empty()
}

/// Lets a wildcard stand for as few tokens as possible.
fn matches_wildcard<'a>(
    name: Option<&'a str>,
    after: &'a [Part],
    tokens: &'a [Token],
    names: &mut Names<'a>,
    attempts: &mut Attempts,
) -> bool {
    for length in usize::from(name.is_some())..=tokens.len() {
        let (taken, rest) = tokens.split_at(length);
        let leaves_line = name.is_some() && taken.last().is_some_and(|last| last.kind == Kind::LineBreak);
        if leaves_line || !attempts.insert((after.len(), rest.len())) {
            break;
        }

        names.extend(name.map(|name| (name, taken)));
        if matches(after, rest, names, attempts) {
            return true;
        }
    }

    names.retain(|other, _| Some(*other) != name);
    false
}
