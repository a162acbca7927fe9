//! Users' text: its Unicode normalisation, so that it matches whatever keyboard it was typed on, and its escaping.

mod search;

use std::{borrow::Cow, iter};

use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};
use icu_properties::{CodePointMapData, props::GeneralCategory};

pub use search::{fold_for_search, fold_with_transcribed_umlauts, is_ignorable, is_joiner};

const NFC: ComposingNormalizerBorrowed<'static> = ComposingNormalizerBorrowed::new_nfc();
const NFKC: ComposingNormalizerBorrowed<'static> = ComposingNormalizerBorrowed::new_nfkc();
const NFD: DecomposingNormalizerBorrowed<'static> = DecomposingNormalizerBorrowed::new_nfd();
const NFKD: DecomposingNormalizerBorrowed<'static> = DecomposingNormalizerBorrowed::new_nfkd();

/// Escapes text for HTML and XML, between tags or in double quotes.
#[must_use]
pub fn escape_markup(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

/// Normalises a password before it is hashed, to Unicode's NFKC. Some keyboards send a letter and its accent as one
/// character, others as two. RFC 8265 (`OpaqueString`) demands such a normalisation; Synapse uses NFKC, too.
#[must_use]
pub fn normalize_password(password: &str) -> Cow<'_, str> {
    if password.is_ascii() { Cow::Borrowed(password) } else { NFKC.normalize(password) }
}

/// Separates letters from their accents (Unicode's NFD), as some keyboards send them.
#[must_use]
pub fn decompose(text: &str) -> String {
    if text.is_ascii() { text.to_owned() } else { NFD.normalize(text).into_owned() }
}

/// Normalises a username or user id: removes what phone keyboards add, such as capitals, surrounding spaces, invisible
/// characters and full-width letters.
#[must_use]
pub fn normalize_user_name(name: &str) -> String {
    let name: String = NFKC.normalize(name).chars().filter(|character| !is_invisible(*character)).collect();
    name.trim().to_lowercase()
}

/// Normalises text for comparing it: removes case, accents, vowel points and invisible characters. It decides which names
/// are the same, so it must not change. Searches use [`fold_for_search`].
#[must_use]
pub fn fold(text: &str) -> String {
    if text.is_ascii() {
        return text.to_ascii_lowercase();
    }
    let characters = NFKD
        .normalize_iter(text.chars())
        .filter(|character| !is_accent(*character) && !is_invisible(*character));
    let folded: String = characters.flat_map(char::to_lowercase).flat_map(transliterate).collect();
    // Combines Hangul syllables and voiced kana into single characters again.
    NFC.normalize(&folded).into_owned()
}

/// Returns a text without case and accents, and again with "ue" for "ü" if it has umlauts.
#[must_use]
pub fn spellings(text: &str) -> Vec<String> {
    let mut spellings = vec![fold(text), fold(&decompose(text).replace('\u{308}', "e"))];
    spellings.dedup();
    spellings
}

/// Cuts a text to a number of characters.
#[must_use]
pub fn shorten(text: &str, chars_max: usize) -> String {
    let text = text.trim();
    match text.chars().nth(chars_max) {
        None => text.to_owned(),
        Some(_) if chars_max == 0 => String::new(),
        Some(_) => text.chars().take(chars_max - 1).chain(['…']).collect(),
    }
}

/// Whether a character is part of a word: letters, digits, and combining marks.
#[must_use]
pub fn is_in_word(character: char) -> bool {
    character.is_alphanumeric() || (!character.is_ascii() && is_mark(character))
}

/// Whether a character is a combining mark.
#[must_use]
pub fn is_mark(character: char) -> bool {
    let category = CodePointMapData::<GeneralCategory>::new().get(character);
    matches!(
        category,
        GeneralCategory::NonspacingMark | GeneralCategory::SpacingMark | GeneralCategory::EnclosingMark
    )
}

/// Accents of Latin, Greek and Cyrillic letters, and the vowel points of Hebrew and Arabic. Marks of other scripts are
/// as significant as letters.
const fn is_accent(character: char) -> bool {
    matches!(
        character,
        '\u{300}'..='\u{36f}'
            | '\u{591}'..='\u{5bd}'
            | '\u{5bf}'
            | '\u{5c1}'..='\u{5c2}'
            | '\u{5c4}'..='\u{5c5}'
            | '\u{5c7}'
            | '\u{64b}'..='\u{65f}'
            | '\u{670}'
            | '\u{1ab0}'..='\u{1aff}'
            | '\u{1dc0}'..='\u{1dff}'
            | '\u{20d0}'..='\u{20ff}'
    )
}

/// Characters that only control how others are displayed: joiners, direction marks, soft hyphens, variation selectors,
/// and the stroke that lengthens Arabic letters.
const fn is_invisible(character: char) -> bool {
    matches!(
        character,
        '\u{ad}' | '\u{640}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}'
            | '\u{fe00}'..='\u{fe0f}' | '\u{feff}'
    )
}

/// Replaces lowercase letters that Unicode does not decompose with what people type on keyboards without them.
fn transliterate(character: char) -> impl Iterator<Item = char> {
    let (first, second) = match character {
        'ß' => ('s', Some('s')),
        'æ' => ('a', Some('e')),
        'œ' => ('o', Some('e')),
        'þ' => ('t', Some('h')),
        'ø' => ('o', None),
        'đ' | 'ð' => ('d', None),
        'ł' => ('l', None),
        'ħ' => ('h', None),
        'ŧ' => ('t', None),
        'ı' => ('i', None),
        'ς' => ('σ', None),
        // Persian and Arabic keyboards have different characters that look the same.
        'ى' | 'ی' => ('ي', None),
        'ک' => ('ك', None),
        other => (other, None),
    };
    iter::once(first).chain(second)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_match_on_every_keyboard() {
        assert_eq!(normalize_password("Zu\u{308}rich"), "Zürich");
        assert_eq!(normalize_password("Zürich"), "Zürich");
        assert_eq!(normalize_password("a b"), "a b");
        assert_ne!(normalize_password("Zürich"), normalize_password("zürich"));
        assert_ne!(normalize_password("Zürich"), normalize_password("Zurich"));
    }

    #[test]
    fn usernames_typed_on_phones_are_normalised() {
        for typed in ["Anna", "anna ", "\u{a0}anna", "ａｎｎａ", "\u{200e}anna", "ANNA"] {
            assert_eq!(normalize_user_name(typed), "anna", "{typed:?}");
        }
        assert_eq!(normalize_user_name(" @Anna:Example.org "), "@anna:example.org");
    }

    #[test]
    fn searches_ignore_case_and_accents() {
        for (written, typed) in [
            ("Straße", "STRASSE"),
            ("İpek", "ipek"),
            ("Søren", "soren"),
            ("Nguyễn Văn Ánh", "nguyen van anh"),
            ("Zu\u{308}rich", "zürich"),
            ("Ёлка", "елка"),
            ("ΟΔΟΣ", "οδός"),
            ("שָׁלוֹם", "שלום"),
            ("مُحَمَّد", "محمد"),
            ("علی", "علي"),
            ("ｶﾞｲﾄﾞ", "ガイド"),
            ("می\u{200c}خواهم", "میخواهم"),
            ("Łódź", "lodz"),
        ] {
            assert_eq!(fold(written), fold(typed), "{written} and {typed}");
        }
    }

    #[test]
    fn distinct_letters_stay_distinct() {
        for (one, other) in [("が", "か"), ("कि", "की"), ("ที่", "ทิ"), ("한", "하"), ("o", "0")]
        {
            assert_ne!(fold(one), fold(other));
        }
    }
}
