//! A line of a report, and what the sources of lines share.

use std::collections::BTreeMap;

use alphorn_engine::ReadError;
use alphorn_model::TimestampMs;
use alphorn_store::{AuditEntry, AuditFilter, Reader};
use schemars::JsonSchema;
use serde::Serialize;

/// Most things of one kind that a line counts.
pub(super) const COUNTED_MAX: usize = 10_000;

/// Most records that a line names.
const RECORDS_MAX: usize = 200;

/// The part of a quarter that has passed.
pub(super) struct Period {
    pub(super) quarter: String,
    pub(super) from: TimestampMs,
    /// The first millisecond after it.
    pub(super) until: TimestampMs,
    pub(super) now: TimestampMs,
}

impl Period {
    pub(super) fn contains(&self, time: TimestampMs) -> bool {
        (self.from..self.until).contains(&time)
    }
}

/// What a figure rests on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum Basis {
    /// A program has measured or counted it.
    Measured,
    /// The people in `people` have declared it.
    Declared,
    /// Nobody has checked it.
    Unchecked,
}

/// One statement with its evidence. The texts are in English.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Line {
    /// What the line is about, such as `availability`. Each watcher has a line with that id.
    pub(super) id: &'static str,
    /// What an auditor wants to know: a question, or what a person can declare.
    pub(super) statement: &'static str,
    pub(super) basis: Basis,
    /// What was found, or what was declared.
    pub(super) figure: String,
    /// The numbers of the figure. Names of durations and times end in `_ms`.
    pub(super) values: BTreeMap<String, u64>,
    /// Who or what has found it.
    pub(super) source: &'static str,
    /// The id of the watcher that has measured it.
    pub(super) watcher: Option<String>,
    /// The user ids of those who declared it, whom it is about, or who set up its watcher.
    pub(super) people: Vec<String>,
    /// Where it can be checked. At most 200 are named.
    pub(super) records: Vec<String>,
    /// Whether there were more than 10,000 things to count, so that the numbers are too low.
    pub(super) is_incomplete: bool,
    /// Whether a person can declare it.
    pub(super) is_declarable: bool,
    /// The articles of the framework for which it can matter.
    pub(super) articles: Option<&'static str>,
}

impl Line {
    /// Starts a line that nobody has checked.
    pub(super) fn new(id: &'static str, statement: &'static str, source: &'static str) -> Self {
        Self {
            id,
            statement,
            basis: Basis::Unchecked,
            figure: String::new(),
            values: BTreeMap::new(),
            source,
            watcher: None,
            people: Vec::new(),
            records: Vec::new(),
            is_incomplete: false,
            is_declarable: false,
            articles: None,
        }
    }

    pub(super) fn unchecked(self, why: &str) -> Self {
        Self { figure: why.to_owned(), ..self }
    }

    pub(super) fn measured(self, figure: String) -> Self {
        Self { basis: Basis::Measured, figure, ..self }
    }

    pub(super) fn declared(self, figure: String, by: impl IntoIterator<Item = String>) -> Self {
        let mut people: Vec<_> = by.into_iter().collect();
        people.sort();
        people.dedup();
        Self { basis: Basis::Declared, figure, people, ..self }
    }

    pub(super) fn with<const N: usize>(mut self, values: [(&str, u64); N]) -> Self {
        self.values.extend(values.map(|(name, value)| (name.to_owned(), value)));
        self
    }

    pub(super) fn add_record(&mut self, record: String) {
        if self.records.len() < RECORDS_MAX {
            self.records.push(record);
        }
    }

    /// Returns the actions with this name that were performed in the period, oldest first, and names them as records.
    pub(super) fn actions(
        &mut self,
        reader: &Reader<'_>,
        period: &Period,
        action: &str,
    ) -> Result<Vec<AuditEntry>, ReadError> {
        let (action, from, until) = (Some(action.to_owned()), Some(period.from), Some(period.until));
        let filter = AuditFilter { action, from, until, ..AuditFilter::default() };
        let (mut entries, next) = reader.audit_before(&filter, None, COUNTED_MAX, COUNTED_MAX)?;
        self.is_incomplete |= next.is_some();
        entries.retain(|entry| entry.action.refused.is_none());
        entries.reverse();
        for entry in &entries {
            self.add_record(format!("audit entry {}", entry.entry));
        }
        Ok(entries)
    }
}

/// Counts things.
pub(super) fn count(things: impl IntoIterator) -> u64 {
    things.into_iter().count() as u64
}

/// Returns a number in the details of an entry.
pub(super) fn detail(entry: &AuditEntry, name: &str) -> Option<u64> {
    entry.action.details.get(name)?.as_u64()
}
