//! Finds flaws in JSON text in a single pass, without recursion or allocation. Text with invalid syntax is accepted.

use super::Flaw;

/// The key with which `serde_json` marks a string that it parses as JSON.
const RESERVED_KEY: &str = "$serde_json::private::RawValue";

/// Some parsers round larger numbers to infinity, and others do not.
const NUMBER_MAX: f64 = 1e308;

/// A shorter number without an exponent is always in range.
const DIGITS_SAFE: usize = 300;

/// A flaw and its position in the text.
pub(super) struct LocatedFlaw {
    pub(super) flaw: Flaw,
    pub(super) start: usize,
    pub(super) end: usize,
}

/// Iterates over the flaws of a text, in order. They do not overlap.
pub(super) struct Flaws<'a> {
    text: &'a [u8],
    at: usize,
    depth: usize,
    depth_max: usize,
    values: usize,
    /// The start of the string that contains the current position.
    string: Option<usize>,
}

impl<'a> Flaws<'a> {
    pub(super) const fn new(text: &'a [u8], depth_max: usize) -> Self {
        Self { text, at: 0, depth: 0, depth_max, values: 1, string: None }
    }

    /// An upper bound for the number of values so far: it also counts some keys.
    pub(super) const fn values(&self) -> usize {
        self.values
    }

    fn rest(&self) -> &'a [u8] {
        self.text.get(self.at..).unwrap_or_default()
    }

    fn locate(&self, flaw: Flaw, start: usize) -> LocatedFlaw {
        LocatedFlaw { flaw, start, end: self.at.min(self.text.len()) }
    }

    /// Continues to the end of the string that began at `start`.
    fn finish_string(&mut self, start: usize) -> Option<LocatedFlaw> {
        loop {
            let Some(next) = memchr::memchr2(b'"', b'\\', self.rest()) else {
                self.at = self.text.len();
                self.string = None;
                return None;
            };
            self.at += next;
            if self.text.get(self.at) == Some(&b'"') {
                self.at += 1;
                self.string = None;
                return self.is_reserved_key(start).then(|| self.locate(Flaw::ReservedKey, start));
            }
            let escape = self.at;
            let unit = escaped_unit(self.rest());
            self.at += if unit.is_some() { 6 } else { 2 };
            let is_pair = match unit {
                Some(0xD800..=0xDBFF) => matches!(escaped_unit(self.rest()), Some(0xDC00..=0xDFFF)),
                Some(0xDC00..=0xDFFF) => false,
                _ => continue,
            };
            if !is_pair {
                return Some(self.locate(Flaw::Surrogate, escape));
            }
            self.at += 6;
        }
    }

    fn is_reserved_key(&self, start: usize) -> bool {
        let string = self.text.get(start..self.at).unwrap_or_default();
        string.len() >= RESERVED_KEY.len() + 2
            && matches!(string.get(1), Some(b'$' | b'\\'))
            && self.rest().iter().find(|byte| !byte.is_ascii_whitespace()) == Some(&b':')
            && serde_json::from_slice::<String>(string).is_ok_and(|key| key == RESERVED_KEY)
    }

    fn number(&mut self) -> Option<LocatedFlaw> {
        let start = self.at;
        let is_part = |byte: &u8| matches!(byte, b'0'..=b'9' | b'+' | b'-' | b'.' | b'e' | b'E');
        let length = self.rest().iter().take_while(|byte| is_part(byte)).count();
        let digits = self.rest().get(..length).unwrap_or_default();
        self.at += length;
        if length < DIGITS_SAFE && !digits.iter().any(|byte| matches!(byte, b'e' | b'E')) {
            return None;
        }
        let number: Option<f64> = std::str::from_utf8(digits).ok().and_then(|digits| digits.parse().ok());
        number.is_some_and(|number| number.abs() > NUMBER_MAX).then(|| self.locate(Flaw::Number, start))
    }

    /// Enters an object or array, or skips one that is nested too deeply.
    fn open(&mut self) -> Option<LocatedFlaw> {
        let start = self.at;
        self.at += 1;
        self.values += 1;
        if self.depth < self.depth_max {
            self.depth += 1;
            return None;
        }
        let mut open = 1_usize;
        while let Some(byte) = self.text.get(self.at).filter(|_| open > 0) {
            self.at += 1;
            match byte {
                b'[' | b'{' => open += 1,
                b']' | b'}' => open -= 1,
                b'"' => self.skip_string(),
                _ => {}
            }
        }
        Some(self.locate(Flaw::Depth, start))
    }

    fn skip_string(&mut self) {
        while let Some(byte) = self.text.get(self.at) {
            self.at += if *byte == b'\\' { 2 } else { 1 };
            if *byte == b'"' {
                return;
            }
        }
    }
}

impl Iterator for Flaws<'_> {
    type Item = LocatedFlaw;

    fn next(&mut self) -> Option<LocatedFlaw> {
        if let Some(start) = self.string
            && let Some(flaw) = self.finish_string(start)
        {
            return Some(flaw);
        }
        while let Some(byte) = self.text.get(self.at) {
            let flaw = match byte {
                b'"' => {
                    let start = self.at;
                    self.at += 1;
                    self.string = Some(start);
                    self.finish_string(start)
                }
                b'[' | b'{' => self.open(),
                b'-' | b'0'..=b'9' => self.number(),
                other => {
                    match other {
                        b']' | b'}' => self.depth = self.depth.saturating_sub(1),
                        b',' => self.values += 1,
                        _ => {}
                    }
                    self.at += 1;
                    None
                }
            };
            if flaw.is_some() {
                return flaw;
            }
        }
        None
    }
}

/// The UTF-16 code unit of an escape sequence at the beginning of `text`.
fn escaped_unit(text: &[u8]) -> Option<u16> {
    let digits = text.strip_prefix(b"\\u")?.get(..4)?;
    digits.iter().try_fold(0_u16, |unit, digit| {
        let digit = char::from(*digit).to_digit(16)?;
        Some(unit << 4 | u16::try_from(digit).ok()?)
    })
}
