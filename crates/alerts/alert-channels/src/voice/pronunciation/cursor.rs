//! A position in a line, and the words around it.

use alphorn_model::alert::Language;

use super::vocabulary::Vocabulary;

/// What is spoken, and the rest of the line after what it replaces. `None` if a rule does not match.
pub(super) type Rewrite<'a> = Option<(String, &'a str)>;

pub(super) struct Cursor<'a> {
    pub(super) language: Language,
    pub(super) words: &'static Vocabulary,
    pub(super) before: &'a str,
    pub(super) token: &'a str,
    pub(super) after: &'a str,
    /// `token` and `after` together.
    pub(super) rest: &'a str,
}

impl<'a> Cursor<'a> {
    pub(super) fn new(line: &'a str, position: usize, language: Language) -> Self {
        let (before, rest) = line.split_at(position);
        let (token, after) = split_token(rest);

        Self { language, words: Vocabulary::of(language), before, token, after, rest }
    }

    /// Whether the token names something, as in "ward 4h".
    pub(super) fn is_code(&self) -> bool {
        self.words.takes_code(last_word(self.before))
    }
}

/// Splits off a word, a number such as "3.14" or "14:30", or else one character.
pub(super) fn split_token(text: &str) -> (&str, &str) {
    let continues = |at: usize, next: char| {
        if starts_with_digit(text) {
            next.is_ascii_digit() || (".,:'".contains(next) && starts_with_digit(&text[at + 1..]))
        } else {
            text.starts_with(char::is_alphabetic) && next.is_alphabetic()
        }
    };
    let end = text.char_indices().skip(1).find(|&(at, next)| !continues(at, next));

    text.split_at(end.map_or(text.len(), |(at, _)| at))
}

pub(super) fn next_token(text: &str) -> &str {
    split_token(text.trim_start()).0
}

/// Returns the letters at the end, ignoring spaces.
pub(super) fn last_word(text: &str) -> &str {
    text.trim_end().rsplit(|letter: char| !letter.is_alphabetic()).next().unwrap_or_default()
}

/// Removes a prefix, whatever its case, unless that would split a word.
pub(super) fn strip_word<'a>(text: &'a str, word: &str) -> Option<&'a str> {
    let (start, rest) = text.split_at_checked(word.len())?;
    let splits = word.ends_with(char::is_alphabetic) && rest.starts_with(char::is_alphabetic);

    (!splits && start.to_lowercase() == word.to_lowercase()).then_some(rest)
}

pub(super) fn starts_with_digit(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_digit())
}

pub(super) fn ends_with_digit(text: &str) -> bool {
    text.ends_with(|last: char| last.is_ascii_digit())
}
