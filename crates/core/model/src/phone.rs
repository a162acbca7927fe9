//! Phone numbers as people and spreadsheets write them. The numbering plans are those of the package `phonenumber`. Its parser
//! is not used, because it turns letters into digits and refuses the ranges that are newer than its data.

#[cfg(test)]
mod tests;

use phonenumber::{Metadata, metadata::DATABASE};

use crate::text::fold;

/// Shorter numbers are extensions within an organisation.
const DIGITS_MIN: usize = 7;

/// The limit of E.164.
const DIGITS_MAX: usize = 15;

/// A number with fewer digits is not taken for an international one that has lost its plus sign.
const DIGITS_WITHOUT_PLUS_MIN: usize = 11;

/// Why a text is not a number that can be dialled.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum PhoneError {
    /// It is something else.
    #[error("this is not a phone number")]
    NoNumber,
    /// It is written like `4.18E+10`.
    #[error("a spreadsheet has rounded this number: format its column as text")]
    Rounded,
    /// It has several parts.
    #[error("expected one phone number, without an extension")]
    Several,
    /// It is in national format, and the country is unknown.
    #[error("the country code is missing: write the number like +41 79 555 01 02")]
    NoCountry,
    /// No number of its country has this length.
    #[error("this phone number has too few or too many digits")]
    Length,
}

/// Returns the country code with which an international number or its prefix starts.
#[must_use]
pub fn country_code_of(number: &str) -> Option<u16> {
    let digits = number.trim_start_matches('+');
    let mut codes = (1..=3).filter_map(|length| digits.get(..length)?.parse().ok());
    codes.find(|code| !digits.starts_with('0') && !plans(*code).is_empty())
}

/// Converts a number into the format of E.164. `country_code` applies to numbers in national format.
///
/// # Errors
/// If it cannot be dialled.
pub fn parse(text: &str, country_code: Option<u16>) -> Result<String, PhoneError> {
    dial(&clean(text)?, country_code)
}

/// Returns a number as colleagues should see it: as it was written, unless it has lost its beginning. Extensions are accepted.
///
/// # Errors
/// If nobody could dial it.
pub fn for_profile(text: &str, country_code: Option<u16>) -> Result<String, PhoneError> {
    let text = clean(text)?;
    let main = text.split(['x', ',', '#', '*']).next().unwrap_or_default();
    let digits = digits_of(main);
    if digits.len() < DIGITS_MIN && !text.starts_with('+') {
        return Ok(text);
    }
    match dial(main, country_code) {
        Ok(number) if !text.starts_with('+') && !digits.starts_with('0') => {
            Ok(format!("{number}{}", text.get(main.trim_end().len()..).unwrap_or_default()))
        }
        Err(PhoneError::NoCountry) if digits.starts_with('0') && digits.len() < DIGITS_MAX => Ok(text),
        result => result.map(|_| text.clone()),
    }
}

/// Returns the digits of an extension: a short number within the organisation.
#[must_use]
pub fn extension(text: &str) -> Option<String> {
    let digits: String =
        clean(text).ok()?.chars().filter(|character| !" -/().".contains(*character)).collect();
    ((2..DIGITS_MIN).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit()))
        .then_some(digits)
}

fn plans(country_code: u16) -> Vec<&'static Metadata> {
    DATABASE.by_code(&country_code).unwrap_or_default()
}

fn digits_of(text: &str) -> String {
    text.chars().filter(char::is_ascii_digit).collect()
}

fn plain_character(character: char) -> char {
    match character {
        '\u{2010}'..='\u{2015}' | '\u{2212}' => '-',
        // Arabic and Persian digits.
        '\u{660}'..='\u{669}' | '\u{6f0}'..='\u{6f9}' => {
            char::from_digit(u32::from(character) % 16, 10).unwrap_or(' ')
        }
        '\''
        | '’'
        | '"'
        | '·'
        | '\u{200b}'..='\u{200f}'
        | '\u{202a}'..='\u{202e}'
        | '\u{2066}'..='\u{2069}' => ' ',
        _ if character.is_whitespace() => ' ',
        _ => character,
    }
}

/// Removes what surrounds a number: invisible marks, labels such as `tel:`, and the quotes of spreadsheets.
fn clean(text: &str) -> Result<String, PhoneError> {
    let text: String = fold(text).chars().map(plain_character).collect();
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let start = text.find(|c: char| c.is_ascii_digit() || c == '+').ok_or(PhoneError::NoNumber)?;
    let (label, rest) = text.split_at(start);
    let number = rest.trim_end_matches(|c: char| !c.is_ascii_digit());
    let number =
        match number.split_once('e').filter(|(_, power)| power.trim_start_matches('+').parse::<u8>().is_ok())
        {
            Some((mantissa, power)) if !mantissa.ends_with(' ') => without_exponent(mantissa, power)?,
            _ => without_decimals(number).to_owned(),
        };
    let number = ["extension", "ext.", "ext", "durchwahl", "poste", "int."]
        .iter()
        .fold(number, |text, word| text.replace(word, "x"));
    if number.is_empty() || !number.chars().all(|c| c.is_ascii_digit() || " +-/().*#,;x".contains(c)) {
        return Err(PhoneError::NoNumber);
    }
    Ok(if label.ends_with('(') && number.contains(')') { format!("({number}") } else { number })
}

fn without_decimals(number: &str) -> &str {
    let whole = number.split_once(['.', ',']).filter(|(whole, decimals)| {
        matches!(*decimals, "0" | "00")
            && (whole.len() > DIGITS_MIN + 1 || (3..DIGITS_MIN).contains(&whole.len()))
            && whole.bytes().all(|byte| byte.is_ascii_digit())
    });
    whole.map_or(number, |(whole, _)| whole)
}

/// Returns the digits of `4.1795550102E+10`, if all of them are there.
fn without_exponent(mantissa: &str, power: &str) -> Result<String, PhoneError> {
    let digits = digits_of(mantissa);
    let is_complete = power.trim_start_matches('+').parse() == Ok(digits.len().saturating_sub(1));
    if is_complete { Ok(digits) } else { Err(PhoneError::Rounded) }
}

fn dial(text: &str, country_code: Option<u16>) -> Result<String, PhoneError> {
    let compact: String = text.chars().filter(|character| !" -/().".contains(*character)).collect();
    let digits = compact.trim_start_matches('+');
    if !digits.bytes().all(|byte| byte.is_ascii_digit()) || digits.len() > DIGITS_MAX + 3 {
        return Err(PhoneError::Several);
    }
    let abroad = if country_code == Some(1) && digits.starts_with("011") { "011" } else { "00" };
    if let Some(rest) = digits.strip_prefix(abroad).or_else(|| compact.starts_with('+').then_some(digits)) {
        return international(rest).map(|(number, _)| number);
    }
    let at_home = country_code.ok_or(PhoneError::NoCountry).and_then(|code| national(code, digits));
    if digits.starts_with('0') {
        return at_home.map(|(number, _)| number);
    }
    // A spreadsheet has removed the zero or the plus sign. Only a number of a known range can be told from a damaged one.
    let without_plus = international(digits).ok().filter(|_| digits.len() >= DIGITS_WITHOUT_PLUS_MIN);
    let mut readings = [at_home.clone().ok(), without_plus];
    if country_code_of(digits) == country_code {
        readings.reverse();
    }
    let known = readings.into_iter().flatten().find(|(_, is_known)| *is_known);
    known.map(|(number, _)| number).ok_or(at_home.err().unwrap_or(PhoneError::NoCountry))
}

fn international(digits: &str) -> Result<(String, bool), PhoneError> {
    let code = country_code_of(digits).ok_or(PhoneError::NoCountry)?;
    national(code, digits.get(code.to_string().len()..).unwrap_or_default())
}

/// Returns a number of a country, with or without its trunk prefix, and whether its range is known.
fn national(code: u16, digits: &str) -> Result<(String, bool), PhoneError> {
    let plans = plans(code);
    let kinds = || {
        plans.iter().flat_map(|plan| [plan.descriptors().mobile(), plan.descriptors().fixed_line()]).flatten()
    };
    let is_possible = |digits: &&str| {
        let length = digits.len() + code.to_string().len();
        (DIGITS_MIN + 1..=DIGITS_MAX).contains(&length)
            && kinds().any(|kind| {
                kind.possible_length().iter().any(|possible| usize::from(*possible) == digits.len())
            })
    };
    let trunk = plans.iter().find_map(|plan| plan.national_prefix());
    // No number begins with a trunk prefix of 0, or with another one that is followed by a whole number.
    let is_whole = |digits: &&str| {
        let rest = trunk.and_then(|prefix| digits.strip_prefix(prefix));
        is_possible(digits) && rest.is_none_or(|rest| trunk != Some("0") && !is_possible(&rest))
    };
    let without_trunk = trunk.and_then(|prefix| digits.strip_prefix(prefix));
    let digits = without_trunk.into_iter().chain([digits]).find(is_whole).ok_or(PhoneError::Length)?;
    let is_known =
        kinds().any(|kind| kind.national_number().find(digits).is_some_and(|found| found.as_str() == digits));
    Ok((format!("+{code}{digits}"), is_known))
}
