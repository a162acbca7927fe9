//! Which numbers a phone system may call. People enter their own numbers, so nothing is allowed by default.

use alphorn_model::phone::{self, PhoneError};

/// Phone systems put these through to the emergency services, whatever their extensions are.
const EMERGENCY_NUMBERS: [&str; 2] = ["112", "911"];

/// Returns true for the beginning of an outside number, such as `+4179`.
pub fn is_number_prefix(text: &str) -> bool {
    text.strip_prefix('+').is_some_and(|rest| rest.bytes().all(|byte| byte.is_ascii_digit()))
}

/// Returns an extension, or a number in international format.
pub fn parse_number(text: &str, country_code: Option<u16>) -> Result<String, PhoneError> {
    phone::extension(text).map_or_else(|| phone::parse(text, country_code), Ok)
}

/// Returns the first and the last extension of `4000-4999`, `4xxx` or `4711`.
pub fn parse_range(text: &str) -> Option<[String; 2]> {
    let (first, last) = text.split_once(['-', '–']).unwrap_or((text, text));
    let end = |text: &str, digit| {
        let start = text.trim().trim_end_matches(['x', 'X']);
        let digits = start.to_owned() + &str::repeat(digit, text.trim().len() - start.len());
        phone::extension(&digits).filter(|extension| *extension == digits)
    };
    Some([end(first, "0")?, end(last, "9")?])
        .filter(|[first, last]| first.len() == last.len() && first <= last)
}

/// The numbers that a phone system may call.
#[derive(Clone)]
pub struct AllowedNumbers {
    prefixes: Vec<String>,
    ranges: Vec<[String; 2]>,
}

impl AllowedNumbers {
    /// Invalid ranges are left out.
    pub fn new(prefixes: &[String], extensions: &[String]) -> Self {
        Self {
            prefixes: prefixes.to_vec(),
            ranges: extensions.iter().filter_map(|range| parse_range(range)).collect(),
        }
    }

    /// `number` is a result of [`parse_number`].
    pub fn contains(&self, number: &str) -> bool {
        let is_within = |[first, last]: &[String; 2]| {
            first.len() == number.len() && (first.as_str()..=last.as_str()).contains(&number)
        };
        self.prefixes.iter().any(|prefix| number.starts_with(prefix))
            || (self.ranges.iter().any(is_within) && !EMERGENCY_NUMBERS.contains(&number))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_range_allows_only_extensions_of_its_length() {
        let allowed =
            AllowedNumbers::new(&["+4179".to_owned()], &["4000 – 4799", "1xx", "81"].map(String::from));
        assert!(["4000", "4799", "199", "81", "+41795550102"].iter().all(|number| allowed.contains(number)));
        assert!(
            !["4800", "47", "40000", "112", "810", "+41445550102"]
                .iter()
                .any(|number| allowed.contains(number))
        );
        assert!(
            ["4999-4000", "40-4999", "4x1x", "+41", "", "1234567"]
                .iter()
                .all(|range| parse_range(range).is_none())
        );
    }
}
