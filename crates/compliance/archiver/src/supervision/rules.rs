//! Who reviews, and what is selected. Only a file on the archiver's machine says so, never the server.

use std::collections::BTreeMap;

use alphorn_archive_keys::{
    is_encryption_key,
    review::ReviewRequest,
    terms::{Haystack, Term},
};
use alphorn_model::OwnedUserId;
use serde::{Deserialize, Serialize};
use serde_json::Value;

const REVIEWERS_MAX: usize = 20;
const USER_BYTES_MAX: usize = 100;
const WORDS_MAX: usize = 2_000;

/// The longest phrase, and the longest name of a list.
const TEXT_BYTES_MAX: usize = 80;

/// Most matches that reviewers see for one message.
const MATCHES_MAX: usize = 5;

/// The content of `supervision.toml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RulesFile {
    account: String,
    #[serde(default)]
    sample_percent: f64,
    reviewers: BTreeMap<String, String>,
    #[serde(default)]
    word_lists: BTreeMap<String, Vec<String>>,
}

/// An entry of a word list.
#[derive(Clone, Serialize)]
pub(super) struct Phrase {
    list: String,
    phrase: String,
    #[serde(skip)]
    term: Term,
}

/// Rules that were checked.
pub struct Rules {
    /// The supervisor. The archiver refuses keys that were sent to any other account.
    pub(super) account: String,
    pub(super) sample_per_million: u32,
    /// The public keys of the reviewers, by user id.
    pub(super) reviewers: BTreeMap<String, String>,
    phrases: Vec<Phrase>,
}

fn ensure(holds: bool, expected: impl FnOnce() -> String) -> Result<(), String> {
    if holds { Ok(()) } else { Err(format!("expected {}", expected())) }
}

fn is_short_text(text: &str) -> bool {
    (1..=TEXT_BYTES_MAX).contains(&text.len()) && !text.contains(char::is_control)
}

fn check_user(user: &str) -> Result<(), String> {
    ensure(user.len() <= USER_BYTES_MAX && OwnedUserId::try_from(user).is_ok(), || {
        format!("a user id of at most {USER_BYTES_MAX} bytes, such as @name:example.org, found `{user}`")
    })
}

impl RulesFile {
    /// Checks the rules.
    ///
    /// # Errors
    /// What is wrong. The text contains no word of a list.
    pub fn check(self) -> Result<Rules, String> {
        let Self { account, sample_percent, reviewers, word_lists } = self;
        check_user(&account)?;
        ensure((0.0..=100.0).contains(&sample_percent), || "a `sample_percent` from 0 to 100".to_owned())?;
        ensure((1..=REVIEWERS_MAX).contains(&reviewers.len()), || format!("1 to {REVIEWERS_MAX} reviewers"))?;
        for (user, key) in &reviewers {
            check_user(user)?;
            ensure(is_encryption_key(key), || format!("the key that {user} sees on the page Review"))?;
        }
        let mut phrases = Vec::new();
        for (list, entries) in word_lists {
            let expected = || format!("a name and words of 1 to {TEXT_BYTES_MAX} bytes in the list `{list}`");
            ensure(is_short_text(&list), expected)?;
            for phrase in entries {
                let term = Term::parse(&phrase)
                    .filter(|_| is_short_text(&phrase))
                    .ok_or_else(|| format!("expected {}", expected()))?;
                phrases.push(Phrase { list: list.clone(), phrase, term });
            }
        }
        ensure(phrases.len() <= WORDS_MAX, || format!("at most {WORDS_MAX} words and phrases"))?;
        let sample_per_million = (sample_percent * 10_000.0).round() as u32;
        Ok(Rules { account, sample_per_million, reviewers, phrases })
    }
}

impl Rules {
    /// What the server learns of the rules.
    pub(super) fn announcement(&self) -> ReviewRequest {
        ReviewRequest::Announce {
            reviewers: self.reviewers.clone(),
            words: u32::try_from(self.phrases.len()).unwrap_or(u32::MAX),
            sample_per_million: self.sample_per_million,
        }
    }

    /// Returns the first phrases that the content of an event contains.
    pub(super) fn matches(&self, content: &Value) -> Vec<Phrase> {
        let text = Haystack::of(content);
        let found = self.phrases.iter().filter(|phrase| text.contains(&phrase.term));
        found.take(MATCHES_MAX).cloned().collect()
    }
}
