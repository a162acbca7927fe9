//! The code that protects the setup page. Only who can read the terminal or the service's log knows it.

use alphorn_model::{Entropy, secret};
use sha2::{Digest as _, Sha256};

/// Twelve letters and digits have 60 bits: too many to try.
const LETTERS: usize = 12;
const GROUP: usize = 4;
/// Letters and digits that nobody confuses.
const ALPHABET: &str = "ABCDEFGHJKLMNPQRSTUVWXYZ23456789";

/// A code, as `ABCD-EFGH-JKLM`.
#[derive(Clone)]
pub(super) struct Code(String);

impl Code {
    pub(super) fn new(entropy: &dyn Entropy) -> Self {
        let mut letters = String::new();
        while letters.len() < LETTERS {
            let random = secret::alphanumeric(entropy, 4 * LETTERS);
            letters.extend(random.chars().filter(|letter| ALPHABET.contains(*letter)));
        }
        let mut text = String::new();
        for (index, letter) in letters.chars().take(LETTERS).enumerate() {
            if index > 0 && index % GROUP == 0 {
                text.push('-');
            }
            text.push(letter);
        }
        Self(text)
    }

    pub(super) fn text(&self) -> &str {
        &self.0
    }

    /// Compares hashes, so that the time says nothing about the code. Case and hyphens do not matter.
    pub(super) fn matches(&self, typed: &str) -> bool {
        digest(&self.0) == digest(typed)
    }
}

fn digest(text: &str) -> [u8; 32] {
    let letters: String = text.chars().filter(char::is_ascii_alphanumeric).collect();
    Sha256::digest(letters.to_ascii_uppercase()).into()
}

#[cfg(test)]
mod tests {
    use alphorn_model::SystemEntropy;

    use super::Code;

    #[test]
    fn code_can_be_typed_in_any_case_and_without_hyphens() {
        let code = Code::new(&SystemEntropy);
        assert_eq!(code.text().len(), 14);
        assert!(code.matches(code.text()));
        assert!(code.matches(&code.text().replace('-', " ").to_lowercase()));
        assert!(!code.matches(""));
        assert!(!code.matches(&code.text()[..13]));
        assert!(!code.matches(Code::new(&SystemEntropy).text()));
    }
}
