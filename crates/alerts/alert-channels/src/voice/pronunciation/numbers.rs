//! Rules for numbers, and for the signs around them.

use alphorn_model::alert::Language;

use super::{
    cursor::{
        Cursor, Rewrite, ends_with_digit, last_word, next_token, split_token, starts_with_digit, strip_word,
    },
    vocabulary::{BLOOD_WORDS, FRENCH_ORDINALS, GERMAN_ORDINAL_NOUNS, GERMAN_ORDINALS, has, pairs},
};

const MINUS_SIGN: char = '\u{2212}';
const DASHES: [char; 10] = [
    '-', '\u{2010}', '\u{2011}', '\u{2012}', '\u{2013}', '\u{2014}', '\u{2015}', '\u{fe63}', '\u{ff0d}',
    MINUS_SIGN,
];

/// Longer numbers without a unit can be parts of a phone number.
const RANGE_DIGITS_MAX: usize = 3;

const GROUP_DIGITS: usize = 3;
const HOURS_MAX: u8 = 24;

/// "14h30", "14.30 Uhr", "ore 14.30". Without such a word, "3.14" can be a room.
pub(super) fn time<'a>(at: &Cursor<'a>) -> Rewrite<'a> {
    let (hours, minutes) = at.token.split_once([':', '.']).unwrap_or((at.token, ""));
    let hours = hours.parse::<u8>().ok().filter(|hours| *hours <= HOURS_MAX && !at.is_code())?;
    let after = at.after.trim_start();

    let (word, minutes, rest) = match at.language {
        Language::Fr if minutes.is_empty() => {
            let (minutes, rest) = split_token(strip_word(after, "h")?);
            (" heures ", minutes, rest)
        }
        Language::De => (" Uhr ", minutes, strip_word(after, "Uhr")?),
        Language::It if has("ore alle dalle le", last_word(at.before)) => (" e ", minutes, at.after),
        Language::En if has("am pm", next_token(after)) => (":", minutes, at.after),
        _ => return None,
    };

    let spoken = match (minutes.as_bytes(), at.language) {
        (b"00", Language::En | Language::It) => hours.to_string(),
        (b"00", _) => format!("{hours}{}", word.trim_end()),
        ([b'0'..=b'5', b'0'..=b'9'], _) => format!("{hours}{word}{minutes}"),
        _ => return None,
    };
    Some((spoken, rest))
}

/// "3. OG", "2e étage", "2° piano". English voices need no help.
pub(super) fn ordinal<'a>(at: &Cursor<'a>) -> Rewrite<'a> {
    let index = at.token.parse::<usize>().ok()?.checked_sub(1)?;
    let (suffix, rest) = split_token(at.after);
    let is_floor = has(at.words.floors, next_token(rest));
    if at.before.ends_with(char::is_alphabetic) {
        return None;
    }

    let spoken = match (at.language, suffix) {
        (Language::De, ".") if !at.is_code() => {
            GERMAN_ORDINALS.split_whitespace().nth(index)?.to_owned() + german_ending(at.before, rest)?
        }
        (Language::Fr, "re" | "ere" | "ʳᵉ") if index == 0 => "première".to_owned(),
        (Language::Fr, "nd" | "nde") if index == 1 => format!("seco{suffix}"),
        (Language::Fr, "E" | "°") if !is_floor => return None,
        (Language::Fr, "e" | "E") if at.is_code() && (!is_floor || has_own_number(rest)) => return None,
        (Language::Fr, _) if has("e è ème eme ième ieme ᵉ ᵉʳ °", suffix) && !starts_with_digit(rest) =>
        {
            let word = FRENCH_ORDINALS.split_whitespace().nth(index);
            word.map_or_else(|| format!("{}ème", at.token), str::to_owned)
        }
        // Keyboards have the degree sign, but voices know only the ordinal indicator.
        (Language::It, "°" | "o") => {
            let counts = is_floor || has("il al del dal nel sul di piano", last_word(at.before));
            let is_measure = has("di a", last_word(at.before)) && !has("grado livello", next_token(rest));
            let has_noun = has("reparto padiglione turno grado allarme", next_token(rest));
            ((counts || has_noun) && !is_measure && unit(at, at.after).is_none())
                .then(|| format!("{}º", at.token))?
        }
        (Language::It, "a" | "^") if has("la alla della dalla nella", last_word(at.before)) => {
            format!("{}ª", at.token)
        }
        _ => return None,
    };
    Some((spoken, rest))
}

/// Whether a text starts like "étage 3".
fn has_own_number(text: &str) -> bool {
    starts_with_digit(split_token(text.trim_start()).1.trim_start().trim_start_matches(DASHES))
}

/// `None` if the full stop can be the end of a sentence.
fn german_ending(before: &str, rest: &str) -> Option<&'static str> {
    let article = last_word(before);
    if has("im am zum zur vom beim dem den des", article) {
        return Some("en");
    }

    // In "2. und 3. OG", both numbers belong to the noun.
    let joint = rest.trim_start();
    let second =
        ["und", "bis", "oder", "-", "–", "/", "+", ","].iter().find_map(|word| joint.strip_prefix(word));
    let noun = second.and_then(|second| split_token(second.trim_start()).1.strip_prefix('.')).unwrap_or(rest);
    let (ending, _) = GERMAN_ORDINAL_NOUNS.iter().find(|(_, nouns)| has(nouns, next_token(noun)))?;

    match *ending {
        "e" if has("der", article) => Some("en"),
        _ if has("der die das ins", article) => Some("e"),
        _ => (article.is_empty() || !has_own_number(noun)).then_some(ending),
    }
}

/// Returns the forms of the unit at the start of a text, and the rest.
fn unit<'a>(at: &Cursor<'_>, text: &'a str) -> Option<(&'static str, &'a str)> {
    pairs(at.words.units).find_map(|(written, forms)| {
        let rest = text.trim_start().strip_prefix(written)?;
        (!rest.starts_with(|next: char| next.is_alphanumeric() || "'’".contains(next)))
            .then_some((forms, rest))
    })
}

/// "5 min", "20 °C".
pub(super) fn quantity<'a>(at: &Cursor<'a>) -> Rewrite<'a> {
    if !starts_with_digit(at.token) || at.token.contains(':') {
        return None;
    }

    let (forms, rest) = unit(at, at.after)?;
    let is_letter = next_token(at.after).len() == 1;
    if is_letter && (at.is_code() || at.before.ends_with(char::is_alphabetic)) {
        return None;
    }

    let (one, many) = forms.split_once('/').unzip();
    let one = one.filter(|_| at.token == "1").map(str::to_owned);
    Some((one.unwrap_or_else(|| format!("{} {}", at.token, many.unwrap_or(forms))), rest))
}

/// Some voices would read "044 123" and "CO2 800" as thousands.
pub(super) fn digit_group<'a>(at: &Cursor<'a>) -> Rewrite<'a> {
    let (next, _) = split_token(at.after.strip_prefix(' ').filter(|next| starts_with_digit(next))?);
    let is_separate = at.token.starts_with('0') || at.is_code() || at.before.ends_with(char::is_alphabetic);

    (starts_with_digit(at.token) && next.len() == GROUP_DIGITS && is_separate)
        .then(|| (format!("{},", at.token), at.after))
}

/// The dash in "2-4" and "8h-12h", but not in dates and phone numbers.
pub(super) fn range<'a>(at: &Cursor<'a>) -> Rewrite<'a> {
    let (high, tail) = split_token(at.rest.strip_prefix(DASHES)?.trim_start());
    let start = at.before.trim_end();
    let head = start.trim_end_matches(|last: char| last.is_ascii_digit() || ".,:h".contains(last));
    let low = &start[head.len()..];
    let is_spaced = start.len() < at.before.len();
    let is_chain = head.ends_with(DASHES) || tail.strip_prefix(DASHES).is_some_and(starts_with_digit);
    if !starts_with_digit(low)
        || !starts_with_digit(high)
        || is_chain
        || is_spaced == starts_with_digit(at.after)
    {
        return None;
    }

    let value = |number: &str| number.replace(',', ".").parse::<f64>().ok();
    let ascends = value(low).zip(value(high)).is_some_and(|(low, high)| low < high);
    let has_unit = unit(at, tail).is_some()
        || has("% ° minutes minuten minuti hours stunden heures ore", next_token(tail));
    let is_time = (low.contains(':') && high.contains(':'))
        || (low.contains('h') && tail.starts_with('h'))
        || has("uhr", next_token(tail));
    let is_phone = low.starts_with('0') && low != "0"
        || high.len() > RANGE_DIGITS_MAX
        || ends_with_digit(head.trim_end());
    let noun = last_word(head.trim_end_matches([' ', '.', ':']));
    let is_code = head.ends_with(char::is_alphabetic)
        || has(at.words.addresses, noun)
        || (is_spaced && (at.words.takes_code(noun) || has(at.words.floors, noun)));
    let is_several = has(at.words.plurals, noun) || !(is_spaced || is_phone);

    if !is_code && (is_time || (ascends && (has_unit || is_several))) {
        return Some((at.words.to.to_owned(), at.after));
    }

    // French voices would join "20-2" to twenty-two.
    (!is_spaced && !is_phone).then(|| (at.words.dash.to_owned(), at.after))
}

/// The dash in "-20", "niveau-1" and "étage - 2", but not in "COVID-19" or "3e étage - 2 blessés".
pub(super) fn minus<'a>(at: &Cursor<'a>) -> Rewrite<'a> {
    let (number, tail) = split_token(at.rest.strip_prefix(DASHES)?.trim_start());
    if !starts_with_digit(number) || ends_with_digit(at.before) {
        return None;
    }

    let start = at.before.trim_end_matches(|last: char| last.is_whitespace() || ".:".contains(last));
    let previous = last_word(start);
    let earlier = start.strip_suffix(previous)?.split_whitespace().next_back().unwrap_or_default();
    let is_numbered =
        starts_with_digit(earlier) && has(". ° º st nd rd th e er ème eme", split_token(earlier).1);
    let is_floor = has(at.words.floors, previous) && number.len() == 1;
    let is_degrees = tail
        .trim_start()
        .strip_prefix(['°', '℃'])
        .is_some_and(|rest| !has(at.words.floors, next_token(rest)))
        || has("degrees grad degrés gradi", next_token(tail));

    let next = next_token(tail.trim_start_matches(DASHES));
    let may_count = next.starts_with(char::is_alphabetic)
        && !at.words.takes_code(next)
        && !has("and is und ist et est du e è", next);
    let is_attached = starts_with_digit(at.after);
    let is_free = !at.before.ends_with(|last: char| last.is_alphanumeric() || "%°)".contains(last));
    // English and German have compounds such as "level-1 trauma".
    let is_signed_floor = is_attached && matches!(at.language, Language::Fr | Language::It);
    // Unlike "à l'étage", "au niveau" is incomplete without a number.
    let needs_number = has("level ebene niveau livello", previous)
        && is_free
        && (earlier.is_empty() || has(at.words.links, earlier));

    let is_sign = at.token.starts_with(MINUS_SIGN)
        || (is_attached && is_free && !ends_with_digit(at.before.trim_end_matches('.')))
        || (has(at.words.links, previous)
            && is_free
            && !matches!(previous, "A" | "E")
            && (is_degrees || (number.len() == 1 && !may_count)))
        || (is_floor && !is_numbered && (is_signed_floor || needs_number || !may_count));
    let may_be_sign = is_degrees || (is_floor && !(is_numbered && may_count));

    let word = if is_sign { at.words.minus } else { may_be_sign.then_some(at.words.dash)? };
    Some((word.to_owned(), at.after))
}

/// The dash in "AB-", but not in "A- und B-Bau".
pub(super) fn blood_group<'a>(at: &Cursor<'a>) -> Rewrite<'a> {
    let rest = at.rest.strip_prefix(DASHES).filter(|rest| !rest.starts_with(char::is_alphanumeric))?;
    let mut words = at.before.rsplit(|letter: char| !letter.is_alphanumeric());
    let is_group = match words.next()? {
        "O" | "AB" | "Rh" => true,
        "A" | "B" | "0" => {
            words.next().into_iter().chain([next_token(rest)]).any(|word| has(BLOOD_WORDS, word))
        }
        _ => false,
    };

    is_group.then(|| (at.words.minus.to_owned(), rest))
}

/// Symbols that a voice drops or reads in another language.
pub(super) fn symbol<'a>(at: &Cursor<'a>) -> Rewrite<'a> {
    if at.token.starts_with(|first: char| first.is_alphanumeric() || first.is_whitespace()) {
        return None;
    }

    let is_date = split_token(at.after).1.starts_with('/')
        || at.before.trim_end_matches(char::is_numeric).ends_with('/');
    if at.token == "/" && is_date {
        return None;
    }

    pairs(at.words.symbols).find_map(|(pattern, spoken)| {
        let written = pattern.trim_matches('0');
        let rest = at.rest.strip_prefix(written)?;
        let has_left = ends_with_digit(at.before.trim_end());
        let has_right =
            starts_with_digit(rest.trim_start().trim_start_matches(DASHES).trim_start_matches('+'));

        ((has_left || !pattern.starts_with('0')) && (has_right || !pattern.ends_with('0')))
            .then(|| (spoken.to_owned(), rest))
    })
}
