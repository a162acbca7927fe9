//! Turns any text into one that reveals nothing about an installation.

use std::cell::RefCell;
use std::collections::HashMap;
use std::io;

use hmac::{Hmac, KeyInit as _, Mac as _};
use memchr::memmem;
use sha2::Sha256;

/// Each search reads the whole program. After this number, further texts are hashed.
const SEARCHES_MAX: usize = 3_000;
/// Only this many occurrences of a beginning are compared.
const OCCURRENCES_MAX: usize = 5_000;
const CLAUSES_MAX: usize = 12;

/// Returns the keyed hash of a name, as it appears in bundles.
#[must_use]
pub fn pseudonym(key: &[u8], name: &str) -> String {
    let Ok(mac) = Hmac::<Sha256>::new_from_slice(key) else { return "#".to_owned() };
    let hash = mac.chain_update(name).finalize().into_bytes();
    format!("#{}", hex::encode(&hash[..6]))
}

/// Lets text pass only if it is a part of the program, which is public, and replaces all other text by keyed hashes.
pub struct Filter {
    key: Vec<u8>,
    program: Vec<u8>,
    /// Where a text occurs in the program.
    occurrences: RefCell<HashMap<String, Vec<usize>>>,
}

impl Filter {
    /// `program` contains the constants of the executable. If it is empty, all text is hashed.
    #[must_use]
    pub fn new(key: Vec<u8>, program: Vec<u8>) -> Self {
        Self { key, program, occurrences: RefCell::default() }
    }

    /// Returns the keyed hash of a name.
    #[must_use]
    pub fn hash(&self, name: &str) -> String {
        pseudonym(&self.key, name)
    }

    /// The length of the longest beginning of `text` that the program contains; 0 if that is shorter than `least`.
    fn known_length(&self, text: &str, least: usize) -> usize {
        let Some(start) = text.get(..least) else { return 0 };
        let mut occurrences = self.occurrences.borrow_mut();
        if !occurrences.contains_key(start) && occurrences.len() < SEARCHES_MAX {
            let found = memmem::find_iter(&self.program, start).take(OCCURRENCES_MAX).collect();
            occurrences.insert(start.to_owned(), found);
        }
        let common = |at: &usize| {
            let rest = self.program.get(*at..).unwrap_or_default();
            rest.iter().zip(text.bytes()).take_while(|(one, other)| **one == *other).count()
        };
        occurrences.get(start).and_then(|found| found.iter().map(common).max()).unwrap_or(0)
    }

    /// Filters an identifier of the code, such as a route or a module, part by part. It is not for values that
    /// people choose: a short name can occur in the program by chance.
    #[must_use]
    pub fn identifier(&self, text: &str, separator: &str) -> String {
        let filter = |part: &str| match part.is_empty() || self.known_length(part, part.len()) == part.len() {
            true => part.to_owned(),
            false => self.hash(part),
        };
        text.split(separator).map(filter).collect::<Vec<_>>().join(separator)
    }

    /// Filters a message or an error. Of each clause, the first words remain if the program contains at least two of them
    /// in this order.
    #[must_use]
    pub fn sentence(&self, text: &str) -> String {
        text.splitn(CLAUSES_MAX, ": ").map(|clause| self.clause(clause)).collect::<Vec<_>>().join(": ")
    }

    fn clause(&self, clause: &str) -> String {
        if is_system_error(clause) {
            return clause.to_owned();
        }
        let word_ends = || clause.match_indices(' ').map(|(at, _)| at).chain([clause.len()]);
        let known = word_ends().nth(1).map_or(0, |two_words| self.known_length(clause, two_words));
        let end = word_ends().take_while(|end| *end <= known).last().unwrap_or(0);
        match clause.split_at(end) {
            (known, "") => known.to_owned(),
            ("", rest) => self.hash(rest),
            (known, rest) => format!("{known} {}", self.hash(rest.trim_start())),
        }
    }
}

/// Returns true for texts of the operating system, such as "No space left on device (os error 28)".
fn is_system_error(text: &str) -> bool {
    let code = text.strip_suffix(')').and_then(|text| text.rsplit_once("(os error ")?.1.parse().ok());
    code.is_some_and(|code| {
        (1..200).contains(&code) && io::Error::from_raw_os_error(code).to_string() == text
    })
}
