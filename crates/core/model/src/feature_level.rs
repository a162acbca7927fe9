//! Feature levels. Every variant and field of a fact has one, and so has the log. A fact is written only if the log has
//! reached the levels of all its parts. So the previous release can read the log until an upgrade is finalised
//! (`docs/decisions/0081`).

mod search;
#[cfg(test)]
mod tests;

use std::sync::LazyLock;

use serde::Serialize;

use crate::{Fact, Record, fact::LogFact, release};

/// The level of a log that was never raised.
pub const FIRST: u32 = 1;

/// The level of holes, early messages, new signing keys, the trimmed outgoing index, bindings and peeks.
pub const SECOND: u32 = 2;

/// The level of alerts across sites, the backlog of pushes, meetings, and further results of messages and requests.
pub const THIRD: u32 = 3;

/// The level of rehearsed outages, alerts that outlast a change of the clock, and declared failures of sign-in services.
pub const FOURTH: u32 = 4;

/// The level of updated and translated alerts, the all-clear on every channel, and incoming calls.
pub const FIFTH: u32 = 5;

/// The level of version 1.2.
pub const SIXTH: u32 = 6;

/// The level of version 1.3.
pub const SEVENTH: u32 = 7;

/// Lines with a level and the path of a part.
const LIST: &str = include_str!("../feature-levels.txt");

/// A variant or field, with the level that introduced it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Feature {
    /// The level.
    pub level: u32,
    /// `Type.field`, `Type.Variant` or `Type.Variant.field`.
    pub path: &'static str,
}

impl std::fmt::Display for Feature {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "this needs feature level {} ({}), and becomes available when an administrator has run `alphorn upgrade \
             finalise`",
            self.level, self.path
        )
    }
}

static LATER_FEATURES: LazyLock<Vec<Feature>> = LazyLock::new(|| {
    let simulated = Feature { level: release::highest_level(), path: "DirectoryFact.RegistrationTokenSet" };
    let simulated = release::simulates_next().then_some(simulated);
    parse(LIST).filter(|feature| feature.level > FIRST).chain(simulated).collect()
});

fn parse(list: &'static str) -> impl Iterator<Item = Feature> {
    list.lines().filter_map(|line| {
        let (level, path) = line.split_once(' ')?;
        Some(Feature { level: level.parse().ok()?, path })
    })
}

/// Returns a part of a record that a log of this level must not contain.
#[must_use]
pub fn find_unavailable(record: &Record, level: u32) -> Option<Feature> {
    find_in(record, &LATER_FEATURES, level)
}

fn find_in(value: &impl Serialize, features: &[Feature], level: u32) -> Option<Feature> {
    let unavailable: Vec<_> = features.iter().copied().filter(|feature| feature.level > level).collect();
    if unavailable.is_empty() { None } else { search::find(value, &unavailable) }
}

/// Returns the level to which a record raises the log.
#[must_use]
pub fn raised_by(record: &Record) -> Option<u32> {
    record.facts.iter().find_map(|fact| match fact {
        Fact::Log(LogFact::FeatureLevelRaised { level }) => Some(*level),
        _ => None,
    })
}

/// Explains why this program cannot use a log of this level.
#[must_use]
pub fn too_high(level: u32) -> String {
    format!(
        "an upgrade to feature level {level} was finalised, but Alphorn {} supports levels up to {}: install the newer \
         version again, or restore a backup from before the upgrade was finalised",
        release::version(),
        release::highest_level()
    )
}
