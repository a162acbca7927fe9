//! Glob patterns of push rules: `*` matches any text, `?` matches one character. Texts and patterns are untrusted, so
//! all comparisons for one event share a budget of steps. When it is used up, nothing matches any more. Specification:
//! Client-Server API, "Push Rules", "Conditions" (`event_match`); appendices, "Glob-style matching".

use std::cell::Cell;

/// Maximum number of steps for one event and one user, which take a few milliseconds. Typical messages and rules need a
/// thousandth of it.
const STEPS_MAX: usize = 2_000_000;

/// The remaining number of steps.
pub(super) struct Budget(Cell<usize>);

impl Default for Budget {
    fn default() -> Self {
        Self(Cell::new(STEPS_MAX))
    }
}

impl Budget {
    /// Uses some steps. Returns `None` if fewer are left.
    pub(super) fn spend(&self, steps: usize) -> Option<()> {
        let left = self.0.get().checked_sub(steps);
        self.0.set(left.unwrap_or(0));
        left.map(|_| ())
    }
}

/// The part of a text that a pattern must match.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent {
    /// The whole text.
    Whole,
    /// Whole words: a match starts and ends at word boundaries. Words consist of ASCII letters, digits and `_`.
    Words,
}

/// Whether a text matches a pattern. Both must be lowercase.
pub(super) fn matches(text: &str, pattern: &str, extent: Extent, budget: &Budget) -> bool {
    text == pattern || end_of_match(text, pattern, extent, budget).is_some()
}

fn end_of_match(text: &str, pattern: &str, extent: Extent, budget: &Budget) -> Option<usize> {
    let starts = |start: usize| match extent {
        Extent::Whole => start == 0,
        Extent::Words => is_word_boundary(text, start),
    };
    let ends = |end: usize| match extent {
        Extent::Whole => end == text.len(),
        Extent::Words => is_word_boundary(text, end),
    };
    budget.spend(pattern.len())?;
    let Some((first, rest)) = pattern.split_once('*') else {
        let candidates = if extent == Extent::Whole { Candidates::First } else { Candidates::All };
        let accepts = |start, end| start < end && starts(start) && ends(end);
        return find(text, pattern, 0, candidates, budget, accepts);
    };
    // The leftmost match of each piece leaves the most text for the following pieces.
    let mut at = 0;
    if !first.is_empty() {
        let candidates = if extent == Extent::Whole { Candidates::First } else { Candidates::All };
        at = find(text, first, 0, candidates, budget, |start, _| starts(start))?;
    }
    let (middle, last) = rest.rsplit_once('*').unwrap_or(("", rest));
    for piece in middle.split('*').filter(|piece| !piece.is_empty()) {
        at = find(text, piece, at, Candidates::All, budget, |_, _| true)?;
    }
    match (last, extent) {
        ("", _) => Some(text.len()),
        (_, Extent::Words) => find(text, last, at, Candidates::All, budget, |_, end| ends(end)),
        (_, Extent::Whole) => {
            budget.spend(last.len())?;
            let start = text.char_indices().nth_back(last.chars().count() - 1)?.0;
            (start >= at).then(|| piece_at(text, last, start, budget))?.filter(|end| ends(*end))
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Candidates {
    First,
    All,
}

/// Returns the end of the first accepted match of a piece without `*`.
fn find(
    text: &str,
    piece: &str,
    mut at: usize,
    candidates: Candidates,
    budget: &Budget,
    accepts: impl Fn(usize, usize) -> bool,
) -> Option<usize> {
    let is_plain = !piece.contains('?');
    loop {
        budget.spend(1)?;
        let mut rest = text.get(at..)?;
        if is_plain && candidates == Candidates::All {
            let found = rest.find(piece);
            budget.spend(found.unwrap_or(rest.len()) / 8 + piece.len())?;
            at += found?;
            rest = text.get(at..)?;
        }
        if let Some(end) = piece_at(text, piece, at, budget).filter(|end| accepts(at, *end)) {
            return Some(end);
        }
        at += rest.chars().next().filter(|_| candidates == Candidates::All)?.len_utf8();
    }
}

/// Returns the end of a piece without `*` if it matches at `start`.
fn piece_at(text: &str, piece: &str, start: usize, budget: &Budget) -> Option<usize> {
    let mut characters = text.get(start..)?.chars();
    let mut end = start;
    for expected in piece.chars() {
        budget.spend(1)?;
        let character = characters.next().filter(|character| expected == '?' || *character == expected)?;
        end += character.len_utf8();
    }
    Some(end)
}

/// Whether there is a word boundary at this position.
fn is_word_boundary(text: &str, at: usize) -> bool {
    let is_word = |character: char| character.is_ascii_alphanumeric() || character == '_';
    let before = text.get(..at).and_then(|text| text.chars().next_back());
    let after = text.get(at..).and_then(|text| text.chars().next());
    !(before.is_some_and(is_word) && after.is_some_and(is_word))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn accepts(text: &str, pattern: &str, extent: Extent) -> bool {
        matches(text, pattern, extent, &Budget::default())
    }

    #[test]
    fn words_are_matched_as_the_specification_says() {
        for (text, pattern, expected) in [
            ("foo bar", "foo", true),
            ("foobar", "foo", false),
            ("xfoo foo", "foo", true),
            ("x a a a", "a a", true),
            ("", "", true),
            ("foo", "", false),
            ("foo baré", "bar", true),
            ("foo bar baz", "b?r", true),
            ("foo xbar", "b?r", false),
            ("say foobar!", "foo*", true),
            ("say xfoo bar", "foo*bar", false),
            ("foo and a bard, a bar", "foo*bar", true),
            ("foo_bar", "bar", false),
            ("(ward 3)", "ward ?", true),
            ("anything", "*", true),
            ("no word of it", "*x*", false),
        ] {
            assert_eq!(accepts(text, pattern, Extent::Words), expected, "{text:?} {pattern:?}");
        }
    }

    #[test]
    fn matching_has_a_bound() {
        let text = "a".repeat(16_000);
        for pattern in [
            format!("{}b", "a?".repeat(4_000)),
            format!("*{}b", "a".repeat(8_000)),
            format!("a{}b", "?".repeat(15_999)),
            "*a?".repeat(2_000) + "b",
        ] {
            for extent in [Extent::Whole, Extent::Words] {
                assert!(!accepts(&text, &pattern, extent), "{}", pattern.get(..10).unwrap());
            }
        }
        assert!(!accepts(&"xzz ".repeat(15_000), "zz", Extent::Words));
    }

    /// A reference implementation with a table.
    fn matches_by_definition(text: &str, pattern: &str) -> bool {
        let text: Vec<char> = text.chars().collect();
        let mut row = vec![false; text.len() + 1];
        row[0] = true;
        for expected in pattern.chars() {
            let mut next = vec![false; text.len() + 1];
            next[0] = row[0] && expected == '*';
            for (index, character) in text.iter().enumerate() {
                next[index + 1] = match expected {
                    '*' => row[index + 1] || next[index],
                    '?' => row[index],
                    _ => row[index] && expected == *character,
                };
            }
            row = next;
        }
        row[text.len()]
    }

    proptest! {
        #[test]
        fn whole_texts_match_by_definition(text in "[abé]{0,12}", pattern in "[abé?*]{0,8}") {
            prop_assert_eq!(accepts(&text, &pattern, Extent::Whole), matches_by_definition(&text, &pattern));
        }

        #[test]
        fn words_match_where_a_cut_of_the_text_does(text in "[ab ]{0,10}", pattern in "[ab ?*]{1,6}") {
            let cuts = (0..=text.len()).flat_map(|from| (from..=text.len()).map(move |to| (from, to)));
            let expected = cuts
                .filter(|(from, to)| is_word_boundary(&text, *from) && is_word_boundary(&text, *to))
                .filter(|(from, to)| from < to || pattern.contains('*'))
                .any(|(from, to)| matches_by_definition(&text[from..to], &pattern));
            prop_assert_eq!(accepts(&text, &pattern, Extent::Words), expected);
        }
    }
}
