//! Regular expressions in constants.

use std::{ops::Range, sync::OnceLock};

use regex_lite::{Captures, Regex};

/// A regular expression that is compiled on first use. An invalid one matches nothing, which the tests notice.
pub(crate) struct Pattern(&'static str, OnceLock<Option<Regex>>);

impl Pattern {
    pub(crate) const fn new(source: &'static str) -> Self {
        Self(source, OnceLock::new())
    }

    fn regex(&self) -> Option<&Regex> {
        self.1.get_or_init(|| Regex::new(self.0).ok()).as_ref()
    }

    pub(crate) fn find<'a>(&self, text: &'a str) -> Option<Captures<'a>> {
        self.regex()?.captures(text)
    }

    pub(crate) fn ranges(&self, text: &str) -> Vec<Range<usize>> {
        self.regex().into_iter().flat_map(|regex| regex.find_iter(text)).map(|found| found.range()).collect()
    }

    pub(crate) fn matches(&self, text: &str) -> bool {
        self.regex().is_some_and(|regex| regex.is_match(text))
    }

    pub(crate) fn remove(&self, text: &str) -> String {
        self.replace(text, "")
    }

    pub(crate) fn replace(&self, text: &str, by: &str) -> String {
        self.regex().map_or(text.into(), |regex| regex.replace_all(text, by)).into_owned()
    }
}

pub(crate) fn group<'a>(found: &Captures<'a>, name: &str) -> &'a str {
    found.name(name).map_or("", |part| part.as_str().trim())
}
