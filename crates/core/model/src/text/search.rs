//! How searches compare text. The web client does the same (`web/src/model/folding.ts`), and the tests of both read
//! `tests/search-examples.json`. Indexes contain the results, so a change needs a new format version of the store.

use std::{collections::HashMap, sync::LazyLock};

use icu_properties::{CodePointSetData, props::DefaultIgnorableCodePoint};

use super::{decompose, fold};

/// What people type for letters, apostrophes and hyphens that Unicode's normalisation leaves as they are.
/// `web/scripts/plainCharacters.mjs` generates the table from CLDR.
static PLAIN: LazyLock<HashMap<char, &'static str>> = LazyLock::new(|| {
    let table: HashMap<&str, &str> =
        serde_json::from_str(include_str!("plain_characters.json")).unwrap_or_default();
    table.into_iter().flat_map(|(plain, others)| others.chars().map(move |other| (other, plain))).collect()
});

/// Like [`fold`], but also gives all apostrophes and all hyphens one form, and covers more letters: "L’Œuvre" becomes
/// "l'oeuvre".
#[must_use]
pub fn fold_for_search(text: &str) -> String {
    if text.is_ascii() {
        return text.to_ascii_lowercase().replace('`', "'");
    }

    // Normalising takes "´" apart, and reveals letters of the table, so that applies before and after it.
    replace_by_plain(&fold(&replace_by_plain(text)))
}

/// Returns the folded text with "ue" for "ü", as people type it without umlauts; `None` if it has none.
#[must_use]
pub fn fold_with_transcribed_umlauts(text: &str) -> Option<String> {
    let decomposed =
        Some(decompose(text)).filter(|decomposed| decomposed.contains('\u{308}'))?.to_lowercase();
    let transcribed =
        decomposed.replace("a\u{308}", "ae").replace("o\u{308}", "oe").replace("u\u{308}", "ue");
    (transcribed != decomposed).then(|| fold_for_search(&transcribed))
}

/// Whether a character is any kind of apostrophe or hyphen. These both separate and join the parts of a word.
#[must_use]
pub fn is_joiner(character: char) -> bool {
    matches!(character, '\'' | '-') || matches!(PLAIN.get(&character), Some(&("'" | "-")))
}

/// Whether a character is not displayed, such as a soft hyphen.
#[must_use]
pub fn is_ignorable(character: char) -> bool {
    CodePointSetData::new::<DefaultIgnorableCodePoint>().contains(character)
}

fn replace_by_plain(text: &str) -> String {
    let mut replaced = String::with_capacity(text.len());
    for character in text.chars().filter(|character| !is_ignorable(*character)) {
        match PLAIN.get(&character) {
            Some(plain) => replaced.push_str(plain),
            None => replaced.push(character),
        }
    }
    replaced
}
