//! A user's push rules and ignored users.

use std::{
    collections::HashSet,
    sync::{Arc, atomic::Ordering},
};

use alphorn_domain::read::{PushContext, PushOutcome, add_legacy_mention_rules, push_outcome, read_ruleset};
use alphorn_model::{OwnedUserId, Seq};
use alphorn_store::Reader;
use ruma_common::push::{Action, PushCondition, Ruleset};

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
    fn read(
        reader: &Reader<'_>,
        user: &OwnedUserId,
        version: PreferencesVersion,
        has_legacy_mentions: bool,
    ) -> Result<Self, ReadError> {
        let stored = reader.account_datum(user.as_str(), "", "m.push_rules")?;
        let mut rules = read_ruleset(user, stored.as_deref());
        if has_legacy_mentions {
            add_legacy_mention_rules(&mut rules, user);
        }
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

    /// Returns true if an event cannot notify the user under any rule, because it is a redaction, or from the user or from
    /// somebody they ignore.
    pub(super) fn never_notifies(&self, event: &PushCandidate) -> bool {
        event.redacts || self.is_own(event) || self.ignored.contains(&event.sender)
    }

    /// Returns true if the user has switched off all notifications, or those of a room. Clients name that rule after the room.
    pub(super) fn mutes(&self, room_id: &str) -> bool {
        self.rules.override_.iter().any(|rule| {
            rule.enabled
                && [".m.rule.master", room_id].contains(&rule.rule_id.as_str())
                && !rule.actions.iter().any(Action::should_notify)
        })
    }

    pub(super) fn accepts_room_mentions(&self) -> bool {
        self.rules.override_.iter().any(|rule| {
            rule.enabled
                && rule.rule_id.as_str() == ".m.rule.is_room_mention"
                && rule.actions.iter().any(Action::should_notify)
        })
    }

    pub(super) fn outcome(&self, event: &PushCandidate, context: &PushContext) -> PushOutcome {
        push_outcome(&self.rules, &event.event, context)
    }
}

impl UnreadCounts {
    /// Adds the rules that search messages for names to the default ones, from now on.
    pub fn enable_legacy_mentions(&self) {
        self.legacy_mentions.store(true, Ordering::Relaxed);
        self.preferences.lock().clear();
    }

    /// Returns true if the default rules search messages for names.
    #[must_use]
    pub fn has_legacy_mentions(&self) -> bool {
        self.legacy_mentions.load(Ordering::Relaxed)
    }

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
        let preferences = Arc::new(PushPreferences::read(reader, user, version, self.has_legacy_mentions())?);
        self.preferences.lock().put(user.to_string(), Arc::clone(&preferences));
        Ok(preferences)
    }

    /// Returns true if a user has switched off all notifications, or those of a room.
    pub(crate) fn mutes(
        &self,
        reader: &Reader<'_>,
        user: &OwnedUserId,
        room_id: &str,
    ) -> Result<bool, ReadError> {
        Ok(self.preferences(reader, user)?.mutes(room_id))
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
