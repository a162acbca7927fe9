//! The terms that cases and supervision look for. In doubt a term matches, because people rely on "nothing found".

use alphorn_model::text::{fold, is_in_word, spellings};
use serde_json::Value;

/// Fields whose values are no text that people read.
const TECHNICAL_FIELDS: [&str; 9] =
    ["msgtype", "format", "url", "file", "info", "kind", "m.mentions", "rel_type", "event_id"];

/// The digit zero of Arabic, Persian, and the scripts of South and Southeast Asia.
const ZEROS: [u32; 16] = [
    0x660, 0x6f0, 0x966, 0x9e6, 0xa66, 0xae6, 0xb66, 0xbe6, 0xc66, 0xce6, 0xd66, 0xe50, 0xed0, 0xf20, 0x1040,
    0x17e0,
];

/// What precedes a letter or digit.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Gap {
    None,
    /// Punctuation, or another place where a word can begin.
    Boundary,
    Space,
}

/// The letters and digits of a text.
#[derive(Clone)]
struct Letters {
    text: String,
    /// One for each byte, and one for the end.
    gaps: Vec<Gap>,
}

/// Scripts without spaces between words. Korean has spaces, but attaches particles to its words.
const fn is_unspaced(letter: char) -> bool {
    matches!(letter, '\u{e00}'..='\u{109f}' | '\u{1780}'..='\u{17ff}' | '\u{2e80}'..='\u{9fff}' | '\u{ac00}'..='\u{d7af}' | '\u{20000}'..='\u{3ffff}')
}

fn with_latin_digit(letter: char) -> char {
    if letter.is_ascii() {
        return letter;
    }
    ZEROS
        .iter()
        .find_map(|zero| char::from_digit(u32::from(letter).checked_sub(*zero)?, 10))
        .unwrap_or(letter)
}

impl Letters {
    fn of(folded: &str) -> Self {
        let (mut text, mut gaps, mut gap, mut last) = (String::new(), Vec::new(), Gap::Space, ' ');
        for letter in folded.chars().map(with_latin_digit) {
            // U+02BC is an apostrophe that counts as a letter.
            if !is_in_word(letter) || letter == '\u{2bc}' {
                gap = gap.max(if letter.is_whitespace() { Gap::Space } else { Gap::Boundary });
                continue;
            }
            if is_unspaced(letter) || is_unspaced(last) || letter.is_ascii_digit() != last.is_ascii_digit() {
                gap = gap.max(Gap::Boundary);
            }
            text.push(letter);
            gaps.push(gap);
            gaps.resize(text.len(), Gap::None);
            (gap, last) = (Gap::None, letter);
        }
        gaps.push(Gap::Space);
        Self { text, gaps }
    }

    /// Returns true if `part` stands at `start`. Only a number can have further spaces.
    fn has_at(&self, start: usize, part: &Self) -> bool {
        let mut gaps = self.gaps[start..].iter().zip(&part.gaps);
        self.text.as_bytes()[start..].starts_with(part.text.as_bytes())
            && (part.text.contains(|letter: char| letter.is_ascii_digit())
                || gaps.all(|(found, wanted)| *found != Gap::Space || *wanted != Gap::None))
    }

    /// `parts` are those between the asterisks of a term.
    fn contains(&self, parts: &[Self]) -> bool {
        if !parts.iter().all(|part| self.text.contains(&part.text)) {
            return false;
        }
        // Where the next part can begin.
        let mut starts: Vec<bool> = self.gaps.iter().map(|gap| *gap != Gap::None).collect();
        for (index, part) in parts.iter().enumerate() {
            let (mut ends, mut is_open) = (vec![false; starts.len()], false);
            for (at, is_start) in starts.into_iter().enumerate() {
                if (is_start || is_open) && self.has_at(at, part) {
                    ends[at + part.text.len()] = true;
                }
                is_open = index > 0
                    && (is_start || is_open)
                    && (self.gaps[at] != Gap::Space || (is_start && parts[index - 1].text.is_empty()));
            }
            starts = ends;
        }
        starts.iter().zip(&self.gaps).any(|(is_end, gap)| *is_end && *gap != Gap::None)
    }
}

/// A word, phrase, number or symbol. An asterisk stands for any part of a word.
#[derive(Clone)]
pub struct Term(Pattern);

#[derive(Clone)]
enum Pattern {
    /// The parts of each spelling.
    Words(Vec<Vec<Letters>>),
    Symbols(String),
}

impl Term {
    /// Returns `None` if there is nothing to look for.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let folded = fold(text);
        if Letters::of(&folded).text.is_empty() {
            let symbols =
                folded.trim_matches(|letter: char| letter.is_whitespace() || "*\"".contains(letter));
            return (!symbols.is_empty()).then(|| Self(Pattern::Symbols(symbols.to_owned())));
        }
        let parts = |spelling: &String| spelling.split('*').map(Letters::of).collect();
        Some(Self(Pattern::Words(spellings(text).iter().map(parts).collect())))
    }
}

/// Texts in which terms are looked for.
#[derive(Default)]
pub struct Haystack(Vec<(String, Letters)>);

/// Removes the tags of HTML, so that they do not split a word.
fn without_tags(html: &str) -> String {
    let mut parts = html.split('<');
    let first = parts.next().unwrap_or_default();
    [first].into_iter().chain(parts.map(|part| part.split_once('>').map_or(part, |(_, text)| text))).collect()
}

impl Haystack {
    /// All texts in the content of an event, including the new content of an edit.
    #[must_use]
    pub fn of(content: &Value) -> Self {
        let mut haystack = Self::default();
        haystack.add_field("", content);
        haystack
    }

    /// Adds a text.
    pub fn add(&mut self, text: &str) {
        for spelling in spellings(text) {
            let letters = Letters::of(&spelling);
            self.0.push((spelling, letters));
        }
    }

    /// The parser of JSON limits the depth.
    fn add_field(&mut self, field: &str, value: &Value) {
        match value {
            Value::String(_) | Value::Object(_) if TECHNICAL_FIELDS.contains(&field) => {}
            Value::String(text) => {
                self.add(text);
                // Not everything between angle brackets is a tag, so both forms are searched.
                if field == "formatted_body" {
                    self.add(&without_tags(text));
                }
            }
            Value::Array(values) => values.iter().for_each(|value| self.add_field(field, value)),
            Value::Object(fields) => fields.iter().for_each(|(field, value)| self.add_field(field, value)),
            _ => {}
        }
    }

    /// Returns true if one of the texts contains a term.
    #[must_use]
    pub fn contains(&self, term: &Term) -> bool {
        self.0.iter().any(|(folded, letters)| match &term.0 {
            Pattern::Words(spellings) => spellings.iter().any(|parts| letters.contains(parts)),
            Pattern::Symbols(symbols) => folded.contains(symbols),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terms_match_however_people_write_them() {
        for (text, found, missed) in [
            (
                "Das ist Insiderhandel!",
                "*handel|*handel*|insider*|in*del|ist insider*|is* *handel",
                "handel|insider|das*handel",
            ),
            ("Johan delivered it", "johan|joh* delivered", "*handel*"),
            ("这是内幕交易吗", "内幕|*交易*|内幕 交易", "幕易"),
            ("내부거래를 했다 ซื้อหุ้นวันนี้", "내부거래|หุ้น", "외부"),
            (
                "IBAN CH93 0076 2011 6238 5295 7.",
                "CH9300762011623852957|ch93-0076|*3852957",
                "CH9300762011623852958",
            ),
            ("GB29NWBK60161331926819", "GB29 NWBK 6016 1331 9268 19", "6016"),
            ("CHF1’250’000.00", "1250000|1,250,000|1 250 000|١٢٥٠٠٠٠", "125000"),
            ("Herr Müller, Frau Schaefer", "mueller|MULLER|Schäfer", "miller"),
            ("Deal 🚀 now ❤️", "🚀|*🚀*|❤|deal now", "💰"),
            ("by e-mail, risk-free", "email|risk free", "free risk"),
        ] {
            let has = |term| Haystack::of(&text.into()).contains(&Term::parse(term).unwrap());
            found.split('|').for_each(|term| assert!(has(term), "{term} in {text}"));
            missed.split('|').for_each(|term| assert!(!has(term), "{term} not in {text}"));
        }
        assert!(["", " * ", "**", "\u{200b}"].iter().all(|term| Term::parse(term).is_none()));
    }
}
