//! Rules for abbreviations and capital letters.

use alphorn_model::alert::Language;

use super::{
    cursor::{Cursor, Rewrite, ends_with_digit, last_word, next_token, starts_with_digit, strip_word},
    vocabulary::{ROMAN_NUMERALS, has, pairs},
};

/// Longer words in capitals are left to the voice, which spells those that it cannot pronounce.
const INITIALS_MAX: usize = 3;

/// "z. B.", "bât.", "RDC".
pub(super) fn abbreviation<'a>(at: &Cursor<'a>) -> Rewrite<'a> {
    if !at.token.starts_with(char::is_alphabetic) {
        return None;
    }

    pairs(at.words.abbreviations).find_map(|(pattern, spoken)| {
        let written = pattern.trim_matches('0');
        let rest = strip_word(at.rest, written)?;
        // "CA." and "N." can be initials at the end of a sentence.
        let is_initials = written.ends_with('.') && is_capitals(at.token);
        let is_exact = at.rest.starts_with(written);
        let fits_case = is_exact || (written.starts_with(char::is_lowercase) && !is_initials);

        let has_left = at.before.split_whitespace().next_back().is_some_and(starts_with_digit);
        let has_right = starts_with_digit(rest.trim_start().trim_start_matches('-'));
        let is_ambiguous = match written {
            "no." => !at.is_code(),
            // With a value, it is the prothrombin time.
            "PT" => starts_with_digit(rest.trim_start_matches([' ', '<', '>', '='])),
            _ => false,
        };

        (fits_case
            && !is_ambiguous
            && (has_left || !pattern.starts_with('0'))
            && (has_right || !pattern.ends_with('0')))
        .then(|| (spoken.to_owned(), rest))
    })
}

/// "Ward IV", but not "IV pump". I, V and X can be letters, and stay.
pub(super) fn roman_numeral<'a>(at: &Cursor<'a>) -> Rewrite<'a> {
    let index = ROMAN_NUMERALS.split(' ').position(|numeral| numeral == at.token && numeral.len() > 1)?;
    let has_noun = at.is_code() || has(at.words.floors, last_word(at.before));

    let spoken = match at.language {
        _ if !has_noun && has("iv vi", at.token) && !has(at.words.floors, next_token(at.after)) => {
            return None;
        }
        // Italian voices read an ordinal, which suits "II piano".
        Language::It if !has_noun => at.token.to_owned(),
        _ => (index + 1).to_string(),
    };
    Some((spoken, at.after))
}

/// In English, "A" would be the article and "4S" a plural. The French "Y" would sound like "I".
pub(super) fn single_letter<'a>(at: &Cursor<'a>) -> Rewrite<'a> {
    let is_label = || {
        at.is_code()
            || ends_with_digit(at.before.trim_end())
            || last_word(at.before).ends_with(char::is_lowercase)
    };

    let spoken = match (at.language, at.token) {
        (Language::En, "A") if at.after.starts_with(' ') && !ends_with_digit(at.before) && is_label() => "A-",
        (Language::En, "S") if ends_with_digit(at.before) => "S",
        (Language::Fr, "Y") if is_label() || starts_with_digit(at.after) => "i grec",
        _ => return None,
    };
    Some((spoken.to_owned(), at.after))
}

/// Spells "EHR" as "E.H.R", and leaves shouted words. With spaces instead, "A" would be read as a word.
pub(super) fn capitals<'a>(at: &Cursor<'a>) -> Rewrite<'a> {
    if at.token.len() <= 1 || !at.token.bytes().all(|letter| letter.is_ascii_uppercase()) {
        return None;
    }

    let is_shouted =
        |word: &str| is_capitals(word) && (word.len() > INITIALS_MAX || has(at.words.short_words, word));
    let in_shouting = is_shouted(last_word(at.before)) || is_shouted(next_token(at.after));
    let is_suffix = ends_with_digit(at.before) && has("st nd rd th er re", at.token);
    let is_elided =
        at.after.strip_prefix(['\'', '’']).is_some_and(|rest| rest.starts_with(char::is_uppercase));

    let is_spelt = if at.language == Language::En && at.token == "OR" {
        is_operating_room(at, in_shouting)
    } else {
        let is_word = is_shouted(at.token) || in_shouting || is_elided;
        let is_code = at.token.len() <= INITIALS_MAX && at.after.starts_with(char::is_numeric);
        !is_suffix && (is_code || !is_word || has(at.words.initials, at.token))
    };

    is_spelt.then(|| (at.token.chars().map(String::from).collect::<Vec<_>>().join("."), at.after))
}

/// Tells "FIRE IN OR 2" from "PRESS 1 OR 2" and "RUN OR HIDE".
fn is_operating_room(at: &Cursor<'_>, in_shouting: bool) -> bool {
    if starts_with_digit(at.after.trim_start()) {
        return starts_with_digit(at.after) || !ends_with_digit(at.before.trim_end());
    }

    let joins = at.before.trim_end().ends_with(|last: char| last.is_alphanumeric() || ",/".contains(last))
        && next_token(at.after).starts_with(char::is_alphabetic);
    !in_shouting || !joins || has("the to", last_word(at.before))
}

fn is_capitals(word: &str) -> bool {
    !word.is_empty() && word.chars().all(char::is_uppercase)
}
