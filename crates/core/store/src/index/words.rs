//! Splits texts into words, for searching messages, users and rooms. Words are compared after
//! [`alphorn_model::text::fold_for_search`].
//!
//! Scripts such as Chinese, Japanese and Thai have no spaces between words. Any part of such a text is found by its
//! pairs of adjacent characters. A dictionary would find less, and could never change, because all nodes must derive
//! the same words.
//!
//! Apostrophes and hyphens separate words, but people also leave them out. So "N'Diaye" has the words "n" and "diaye",
//! and also the [`Joined`] one "ndiaye". Likewise, "Müller" has "muller" and "mueller".

use alphorn_model::text::{fold_for_search, fold_with_transcribed_umlauts, is_in_word, is_joiner, is_mark};

/// Most words of one name.
const WORDS_MAX: usize = 16;

/// Most search words of one name.
const NAME_WORDS_MAX: usize = 64;

/// Most search words of one spelling of a name, without the joined ones.
const SPELLING_WORDS_MAX: usize = 32;

/// Most characters of one word.
const CHARS_MAX: usize = 64;

/// A part of a folded text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Run<'a> {
    /// A word between whitespace or punctuation. An emoji is a word, too.
    Word(&'a str),
    /// Text in a script without spaces: each character with its combining marks.
    Unspaced(Vec<&'a str>),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Gap,
    Word,
    Unspaced,
    Emoji,
}

const fn is_unspaced(letter: char) -> bool {
    matches!(
        letter,
        // Thai, Lao, Myanmar, Khmer, kana, bopomofo and Chinese characters.
        '\u{e01}'..='\u{eff}'
            | '\u{1000}'..='\u{109f}'
            | '\u{1780}'..='\u{17ff}'
            | '\u{3005}'..='\u{3007}'
            | '\u{3041}'..='\u{312f}'
            | '\u{31f0}'..='\u{31ff}'
            | '\u{3400}'..='\u{4dbf}'
            | '\u{4e00}'..='\u{9fff}'
            | '\u{aa60}'..='\u{aa7f}'
            | '\u{f900}'..='\u{faff}'
            | '\u{20000}'..='\u{3ffff}'
    )
}

const fn is_emoji(letter: char) -> bool {
    matches!(letter, '\u{2600}'..='\u{27bf}' | '\u{2b00}'..='\u{2bff}' | '\u{1f000}'..='\u{1f3fa}' | '\u{1f400}'..='\u{1faff}')
}

fn kind(letter: char) -> Kind {
    if is_in_word(letter) {
        if is_unspaced(letter) { Kind::Unspaced } else { Kind::Word }
    } else if is_emoji(letter) {
        Kind::Emoji
    } else {
        Kind::Gap
    }
}

/// Returns the runs of a folded text, in order.
pub(super) fn runs(text: &str) -> Vec<Run<'_>> {
    let mut runs = Vec::new();
    let mut letters = text.char_indices().map(|(at, letter)| (at, kind(letter))).peekable();
    while let Some((start, kind)) = letters.next() {
        while kind != Kind::Emoji && letters.next_if(|(_, next)| *next == kind).is_some() {}
        let end = letters.peek().map_or(text.len(), |(at, _)| *at);
        let part = text.get(start..end).unwrap_or_default();
        match kind {
            Kind::Gap => {}
            Kind::Word | Kind::Emoji => runs.push(Run::Word(clip(part))),
            Kind::Unspaced => runs.push(Run::Unspaced(letters_of(part))),
        }
    }
    runs
}

/// Truncates a word.
fn clip(word: &str) -> &str {
    let end = word.char_indices().nth(CHARS_MAX).map_or(word.len(), |(at, _)| at);
    word.get(..end).unwrap_or(word)
}

/// Returns the characters of a text, each with its combining marks.
fn letters_of(text: &str) -> Vec<&str> {
    let starts = text.char_indices().filter(|(at, letter)| *at == 0 || !is_mark(*letter)).map(|(at, _)| at);
    let starts: Vec<usize> = starts.chain([text.len()]).collect();
    starts.windows(2).filter_map(|pair| text.get(*pair.first()?..*pair.last()?)).collect()
}

/// Returns the folded text, and again with transcribed umlauts if it has any.
pub(super) fn spellings(text: &str) -> impl Iterator<Item = String> + use<> {
    [Some(fold_for_search(text)), fold_with_transcribed_umlauts(text)].into_iter().flatten()
}

/// A folded text without some of the gaps between its words.
pub(super) struct Joined {
    pub(super) text: String,
    /// The offsets at which a gap was removed.
    seams: Vec<usize>,
}

impl Joined {
    /// Removes the apostrophes and hyphens within words.
    pub(super) fn compounds(text: &str) -> Self {
        Self::new(text, is_joiner)
    }

    fn new(text: &str, is_gap: impl Fn(char) -> bool) -> Self {
        let mut joined = Self { text: String::with_capacity(text.len()), seams: Vec::new() };
        let mut gap = String::new();
        for letter in text.chars() {
            if is_gap(letter) {
                gap.push(letter);
                continue;
            }

            if !gap.is_empty()
                && joined.text.chars().next_back().is_some_and(|last| joins(last, &gap, letter))
            {
                joined.seams.push(joined.text.len());
            } else {
                joined.text.push_str(&gap);
            }
            gap.clear();
            joined.text.push(letter);
        }
        joined
    }

    /// Returns true if a gap was removed.
    pub(super) fn has_seams(&self) -> bool {
        !self.seams.is_empty()
    }

    /// Returns the joined words without their first parts: "l'anti-age" has "antiage". The last part is a word anyway.
    pub(super) fn tails(&self) -> impl Iterator<Item = &str> {
        self.seams.iter().rev().skip(1).rev().take(WORDS_MAX).filter_map(|seam| {
            let rest = clip(self.text.get(*seam..)?);
            rest.split(|letter| kind(letter) != Kind::Word).next()
        })
    }
}

/// Whether the gap between two letters can be left out. "10'000" is "10000", but the dose "1-0-1" is not "101".
fn joins(before: char, gap: &str, after: char) -> bool {
    let is_in_number = before.is_ascii_digit() && after.is_ascii_digit();
    kind(before) == Kind::Word && kind(after) == Kind::Word && (!is_in_number || gap == "'")
}

/// Returns the words of a search for users or rooms. Each is compared with the start of the words from [`name_words`].
#[must_use]
pub fn words(text: &str) -> Vec<String> {
    let text = Joined::compounds(&fold_for_search(text)).text;
    let words = runs(&text).into_iter().take(WORDS_MAX).map(|run| match run {
        Run::Word(word) => word.to_owned(),
        Run::Unspaced(letters) => letters.into_iter().take(CHARS_MAX).collect(),
    });
    sorted(words.collect())
}

/// Returns the words by which a user or room with this name can be found. They are also joined across all gaps, so that
/// "jean-pierre", which [`words`] joins, finds "Jean Pierre".
pub(super) fn name_words(name: &str) -> Vec<String> {
    let mut words = Vec::new();
    for text in spellings(name) {
        let joined = Joined::new(&text, |letter| kind(letter) == Kind::Gap);
        let whole = runs(&joined.text).into_iter().take(WORDS_MAX).filter_map(|run| match run {
            Run::Word(word) => Some(word),
            Run::Unspaced(_) => None,
        });

        for word in separate_words(&text).into_iter().chain(whole.chain(joined.tails()).map(str::to_owned)) {
            if words.len() < NAME_WORDS_MAX && !words.contains(&word) {
                words.push(word);
            }
        }
    }
    sorted(words)
}

/// Returns the words of a folded name. In scripts without spaces, a word can start at any character.
fn separate_words(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    for run in runs(text).into_iter().take(WORDS_MAX) {
        match run {
            Run::Word(word) => words.push(word.to_owned()),
            Run::Unspaced(letters) => {
                let letters = letters.get(..CHARS_MAX.min(letters.len())).unwrap_or_default();
                words.extend((0..letters.len()).filter_map(|start| Some(letters.get(start..)?.concat())));
            }
        }
    }
    words.truncate(SPELLING_WORDS_MAX);
    words
}

fn sorted(mut words: Vec<String>) -> Vec<String> {
    words.sort_unstable();
    words.dedup();
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_are_split_into_words_and_unspaced_runs() {
        let text = fold_for_search("Röntgen 第3章, การ👍👍🏽");
        let runs = runs(&text);
        let expected = [
            Run::Word("rontgen"),
            Run::Unspaced(vec!["第"]),
            Run::Word("3"),
            Run::Unspaced(vec!["章"]),
            Run::Unspaced(vec!["ก", "า", "ร"]),
            Run::Word("👍"),
            Run::Word("👍"),
        ];
        assert_eq!(runs, expected);
    }

    #[test]
    fn names_are_found_by_prefixes_of_their_words() {
        for (name, typed) in [
            ("山田太郎", "太郎"),
            ("Jean-Luc", "jean luc"),
            ("O'Neill", "o'neil"),
            ("Van der Berg", "der berg"),
            ("สมชาย ใจดี", "ใจ"),
            ("김철수", "김철"),
        ] {
            let name_words = name_words(name);
            let found =
                words(typed).iter().all(|typed| name_words.iter().any(|word| word.starts_with(typed)));
            assert!(found, "{name} by {typed}: {name_words:?}");
        }
        assert!(name_words(&"東京".repeat(500)).len() <= NAME_WORDS_MAX);
    }

    #[test]
    fn punctuation_alone_is_no_word() {
        for signs in ["", " ", "\"", "*", ":)", "\0", "--", "()"] {
            assert!(words(signs).is_empty(), "{signs:?}");
        }
    }
}
