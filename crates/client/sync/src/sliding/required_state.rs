//! The state of a room that a client requests: pairs of event type and state key, with `*` for any value, `$ME` for the
//! user, and `$LAZY` for the members that the timeline refers to. MSC4186, "Room config changes".

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

/// Matches any event type or state key.
const ANY: &str = "*";

/// The event type with an entry for each member.
pub(super) const MEMBER: &str = "m.room.member";

/// A set of state events, described by patterns.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(super) struct RequiredState {
    /// State keys by event type.
    kinds: BTreeMap<String, BTreeSet<String>>,
    /// Whether members that the timeline refers to are included.
    lazy: bool,
}

/// How to find the state events that a set of patterns describes.
pub(super) enum Lookup<'a> {
    /// The whole state.
    All {
        /// Whether members are included.
        members: bool,
    },
    /// All events of a type.
    OfType(&'a str),
    /// One event.
    Event(&'a str, &'a str),
}

impl RequiredState {
    /// Creates a set from the pairs of a request.
    pub(super) fn new(pairs: impl IntoIterator<Item = (String, String)>, user: &str) -> Self {
        let mut state = Self::default();
        for (event_type, key) in pairs {
            match key.as_str() {
                "$LAZY" if event_type == MEMBER => state.lazy = true,
                // `$LAZY` only applies to members.
                "$LAZY" => {}
                "$ME" => state.add(event_type, user.to_owned()),
                _ => state.add(event_type, key),
            }
        }
        // `*` includes all members unless they are loaded lazily.
        if !state.lazy && state.has(ANY, ANY) {
            state.add(MEMBER.to_owned(), ANY.to_owned());
        }
        state.normalize();
        state
    }

    fn add(&mut self, event_type: String, key: String) {
        self.kinds.entry(event_type).or_default().insert(key);
    }

    fn has(&self, event_type: &str, key: &str) -> bool {
        self.kinds.get(event_type).is_some_and(|keys| keys.contains(key))
    }

    /// If all members are included anyway, none are loaded lazily.
    fn normalize(&mut self) {
        self.lazy &= !self.has(MEMBER, ANY);
    }

    /// Adds the patterns of another set.
    pub(super) fn merge(&mut self, other: &Self) {
        for (event_type, keys) in &other.kinds {
            self.kinds.entry(event_type.clone()).or_default().extend(keys.iter().cloned());
        }
        self.lazy |= other.lazy;
        self.normalize();
    }

    /// Returns true if members are loaded lazily.
    pub(super) const fn is_lazy(&self) -> bool {
        self.lazy
    }

    /// Returns true if a state event is described, except for lazily loaded members.
    pub(super) fn matches(&self, event_type: &str, key: &str) -> bool {
        let of_type = self.kinds.get(event_type).is_some_and(|keys| keys.contains(ANY) || keys.contains(key));
        of_type
            || self.kinds.get(ANY).is_some_and(|keys| {
                // All members are only included if `new` has added them explicitly.
                keys.contains(key) || (keys.contains(ANY) && event_type != MEMBER)
            })
    }

    /// Returns the patterns that `before` does not cover, or `None` if there are none.
    pub(super) fn difference(&self, before: &Self) -> Option<Self> {
        let mut added = Self::default();
        for (event_type, keys) in &self.kinds {
            for key in keys {
                let covered = before.has(event_type, key)
                    || before.has(event_type, ANY)
                    || before.has(ANY, key)
                    || (event_type != MEMBER && before.has(ANY, ANY));
                if !covered {
                    added.add(event_type.clone(), key.clone());
                }
            }
        }
        (!added.kinds.is_empty()).then_some(added)
    }

    /// Returns how to find all described events, except for lazily loaded members.
    pub(super) fn lookups(&self) -> Vec<Lookup<'_>> {
        let Some(any) = self.kinds.get(ANY) else {
            return self
                .kinds
                .iter()
                .flat_map(|(event_type, keys)| Self::lookups_of(event_type, keys))
                .collect();
        };
        let mut lookups = Vec::new();
        let named = self.kinds.get(MEMBER);
        let members = named.is_some_and(|keys| keys.contains(ANY));
        if !members {
            let keys = any.iter().chain(named.into_iter().flatten()).filter(|key| *key != ANY);
            lookups.extend(keys.map(|key| Lookup::Event(MEMBER, key)));
        }
        lookups.push(Lookup::All { members });
        lookups
    }

    fn lookups_of<'a>(event_type: &'a str, keys: &'a BTreeSet<String>) -> Vec<Lookup<'a>> {
        if keys.contains(ANY) {
            vec![Lookup::OfType(event_type)]
        } else {
            keys.iter().map(|key| Lookup::Event(event_type, key)).collect()
        }
    }

    /// Returns the approximate size in bytes.
    pub(super) fn size_bytes(&self) -> usize {
        self.kinds
            .iter()
            .map(|(event_type, keys)| {
                64 + event_type.len() + keys.iter().map(|key| 32 + key.len()).sum::<usize>()
            })
            .sum()
    }
}

#[cfg(test)]
mod tests;
