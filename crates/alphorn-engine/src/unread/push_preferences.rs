//! A user's push rules and ignored users.

use std::{collections::HashSet, sync::Arc};

use alphorn_domain::read::{PushContext, PushOutcome, push_outcome, read_ruleset};
use alphorn_model::{OwnedUserId, Seq};
use alphorn_store::Reader;
use ruma_common::push::{PushCondition, Ruleset};

use super::{PushCandidate, UnreadCounts};
use crate::{ReadError, ignored};

/// The records that set the preferences. After a change, unread events are counted again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct PreferencesVersion {
    rules: Seq,
    ignored: Seq,
}

pub(super) struct PushPreferences {
    pub(super) version: PreferencesVersion,
    user: OwnedUserId,
    rules: Arc<Ruleset>,
    /// Whether the user has rules that search texts, which can take long.
    pub(super) has_patterns: bool,
    ignored: HashSet<String>,
}

fn has_patterns(rules: &Ruleset) -> bool {
    let is_pattern = |condition: &PushCondition| match condition {
        // Clients mute a room with this condition.
        PushCondition::EventMatch(data) => data.key != "room_id" || data.pattern.contains(['*', '?']),
        _ => true,
    };
    let mut conditional = rules.override_.iter().chain(&rules.underride);
    rules.content.iter().any(|rule| !rule.default)
        || conditional.any(|rule| !rule.default && rule.conditions.iter().any(is_pattern))
}

impl PushPreferences {
    fn read(reader: &Reader<'_>, user: &OwnedUserId, version: PreferencesVersion) -> Result<Self, ReadError> {
        let stored = reader.account_datum(user.as_str(), "", "m.push_rules")?;
        let rules = read_ruleset(user, stored.as_deref());
        Ok(Self {
            version,
            user: user.clone(),
            has_patterns: has_patterns(&rules),
            rules: Arc::new(rules),
            ignored: ignored::ignored_users(reader, user.as_str())?,
        })
    }

    /// Returns true if the user sent the event.
    pub(super) fn is_own(&self, event: &PushCandidate) -> bool {
        event.sender == self.user.as_str()
    }

    /// Returns true if an event cannot notify the user under any rule, because it is from the user or from somebody
    /// they ignore.
    pub(super) fn never_notifies(&self, event: &PushCandidate) -> bool {
        self.is_own(event) || self.ignored.contains(&event.sender)
    }

    pub(super) fn outcome(&self, event: &PushCandidate, context: &PushContext) -> PushOutcome {
        push_outcome(&self.rules, &event.event, context)
    }
}

impl UnreadCounts {
    /// Returns the preferences of a user, from the cache if they have not changed.
    pub(super) fn preferences(
        &self,
        reader: &Reader<'_>,
        user: &OwnedUserId,
    ) -> Result<Arc<PushPreferences>, ReadError> {
        let version = PreferencesVersion {
            rules: reader.account_datum_seq(user.as_str(), "", "m.push_rules")?,
            ignored: reader.account_datum_seq(user.as_str(), "", ignored::EVENT_TYPE)?,
        };
        if let Some(cached) = self.preferences.lock().get(user.as_str())
            && cached.version == version
        {
            return Ok(Arc::clone(cached));
        }
        let preferences = Arc::new(PushPreferences::read(reader, user, version)?);
        self.preferences.lock().put(user.to_string(), Arc::clone(&preferences));
        Ok(preferences)
    }

    /// Returns a user's push rules as the server applies them, and the record that set them.
    ///
    /// # Errors
    /// If the store fails.
    pub fn push_rules(
        &self,
        reader: &Reader<'_>,
        user: &OwnedUserId,
    ) -> Result<(Seq, Arc<Ruleset>), ReadError> {
        let preferences = self.preferences(reader, user)?;
        Ok((preferences.version.rules, Arc::clone(&preferences.rules)))
    }
}
