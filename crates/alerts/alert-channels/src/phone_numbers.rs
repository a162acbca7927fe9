//! Which numbers a phone system may call. People enter their own numbers, so nothing is allowed by default.

use alphorn_model::phone::{self, PhoneError};

/// Phone systems put these through to emergency services or the resuscitation team, whatever their extensions are.
const EMERGENCY_NUMBERS: [&str; 16] = [
    "000", "15", "17", "18", "110", "112", "113", "115", "117", "118", "144", "145", "999", "1414", "2222",
    "911",
];

/// Further ones, by country code. Elsewhere, they are ordinary extensions.
const NATIONAL_EMERGENCY_NUMBERS: [(u16, &[&str]); 11] = [
    (1, &["988"]),
    (32, &["100", "101"]),
    (33, &["114", "119", "191", "196", "197"]),
    (34, &["061", "062", "080", "085", "091", "092"]),
    (39, &["114", "1515", "1530"]),
    (41, &["140", "142", "143", "147", "1415"]),
    (43, &["122", "128", "133", "140", "141", "142", "147"]),
    (44, &["101", "111"]),
    (49, &["19222", "116117"]),
    (61, &["106"]),
    (64, &["111"]),
];

/// What phone systems usually take for an outside line.
const OUTSIDE_DIGITS: [&str; 3] = ["0", "9", "00"];
const COUNTRY_CODE_DIGITS_MAX: usize = 3;

/// Returns true if a number reaches an emergency service: alone, behind the digit for an outside line, or behind a country code.
/// `outside_prefix` is what the phone system takes for the plus sign.
pub fn is_emergency_number(number: &str, country_code: Option<u16>, outside_prefix: &str) -> bool {
    let national = NATIONAL_EMERGENCY_NUMBERS.iter().filter(|(code, _)| Some(*code) == country_code);
    let all = EMERGENCY_NUMBERS.iter().chain(national.flat_map(|(_, numbers)| *numbers));

    all.filter_map(|emergency| number.strip_suffix(emergency)).any(|start| match start.strip_prefix('+') {
        Some(code) => code.len() <= COUNTRY_CODE_DIGITS_MAX,
        // 9000 is a usual extension, and an emergency call only in Australia.
        None if number == "9000" => country_code == Some(61),
        None => OUTSIDE_DIGITS.contains(&start) || outside_prefix.starts_with(start),
    })
}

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

/// A set of extensions and outside numbers.
#[derive(Clone)]
pub struct AllowedNumbers {
    prefixes: Vec<String>,
    ranges: Vec<[String; 2]>,
}

impl AllowedNumbers {
    /// Reads a list that has both ranges and beginnings of outside numbers.
    pub fn of(entries: &[String]) -> Self {
        let (prefixes, ranges): (Vec<_>, Vec<_>) =
            entries.iter().cloned().partition(|entry| is_number_prefix(entry));
        Self::new(&prefixes, &ranges)
    }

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
        self.prefixes.iter().any(|prefix| number.starts_with(prefix)) || self.ranges.iter().any(is_within)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn emergency_services_are_recognised_however_they_are_reached() {
        for number in ["117", "0112", "9911", "15", "2222", "+41144", "143", "8144"] {
            assert!(is_emergency_number(number, Some(41), "800"), "{number}");
        }
        for number in ["471", "4112", "4115", "9000", "122", "+41795550112"] {
            assert!(!is_emergency_number(number, Some(41), "800"), "{number}");
        }
    }

    #[test]
    fn a_range_allows_only_extensions_of_its_length() {
        let allowed =
            AllowedNumbers::new(&["+4179".to_owned()], &["4000 – 4799", "1xx", "81"].map(String::from));
        assert!(["4000", "4799", "199", "81", "+41795550102"].iter().all(|number| allowed.contains(number)));
        assert!(
            !["4800", "47", "40000", "810", "+41445550102"].iter().any(|number| allowed.contains(number))
        );
        assert!(
            ["4999-4000", "40-4999", "4x1x", "+41", "", "1234567"]
                .iter()
                .all(|range| parse_range(range).is_none())
        );
    }
}
