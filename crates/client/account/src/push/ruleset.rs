//! A user's push rules as clients read and change them. They are stored as the JSON that clients sent, so that unknown
//! fields are preserved. Specification: "Push Rules".

use alphorn_domain::read::{add_legacy_mention_rules, default_ruleset};
use alphorn_engine::{ReadError, unread::MARK_UNREAD};
use alphorn_model::{ErrorCode, RawJson, Refusal, UserId};
use alphorn_store::Reader;
use ruma_common::push::{Action, PushCondition};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// The maximum number of rules of one kind.
const RULES_MAX: usize = 1_000;

/// The maximum size of a rule in bytes.
const RULE_BYTES_MAX: usize = 16_384;

/// The maximum size of all rules of a user in bytes. Each sync reads them.
const RULES_BYTES_MAX: usize = 512 << 10;

/// The maximum length of a rule id in bytes.
const ID_BYTES_MAX: usize = 255;

/// The kinds of rules, in order of priority.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Override,
    Content,
    Room,
    Sender,
    Underride,
}

impl Kind {
    pub(super) fn parse(name: &str) -> Result<Self, Refusal> {
        match name {
            "override" => Ok(Self::Override),
            "content" => Ok(Self::Content),
            "room" => Ok(Self::Room),
            "sender" => Ok(Self::Sender),
            "underride" => Ok(Self::Underride),
            _ => Err(Refusal::invalid_param("invalid kind of push rule")),
        }
    }
}

/// A push rule.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Rule {
    pub(super) rule_id: String,
    pub(super) default: bool,
    pub(super) enabled: bool,
    pub(super) actions: Vec<Value>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    conditions: Option<Vec<Value>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pattern: Option<String>,
}

/// A push rule as sent by a client.
#[derive(Debug, Clone, Deserialize)]
pub(super) struct NewRule {
    actions: Vec<Value>,
    conditions: Option<Vec<Value>>,
    pattern: Option<String>,
}

/// All push rules of a user.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Rules {
    r#override: Vec<Rule>,
    content: Vec<Rule>,
    room: Vec<Rule>,
    sender: Vec<Rule>,
    underride: Vec<Rule>,
}

/// Refuses unknown actions. Specification: "Actions".
pub(super) fn check_actions(actions: &[Value], can_mark_unread: bool) -> Result<(), Refusal> {
    let known = |action: &Value| match action {
        Value::String(name) if name == MARK_UNREAD => can_mark_unread,
        Value::String(name) => matches!(name.as_str(), "notify" | "dont_notify" | "coalesce"),
        Value::Object(tweak) => {
            tweak.get("set_tweak").is_some_and(Value::is_string)
                && serde_json::from_value::<Action>(action.clone()).is_ok()
        }
        _ => false,
    };
    match actions.iter().find(|action| !known(action)) {
        Some(unknown) => Err(Refusal::invalid_param(format!("unknown action {unknown}"))),
        None => Ok(()),
    }
}

impl NewRule {
    /// Checks the fields that a rule of this kind requires and allows.
    pub(super) fn into_rule(
        self,
        kind: Kind,
        rule_id: String,
        can_mark_unread: bool,
    ) -> Result<Rule, Refusal> {
        if rule_id.is_empty() || rule_id.len() > ID_BYTES_MAX || rule_id.contains(['/', '\\']) {
            return Err(Refusal::invalid_param("the rule id must be 1 to 255 bytes without slashes"));
        }
        if rule_id.starts_with('.') {
            return Err(Refusal::invalid_param("rule ids that start with a dot are reserved for the server"));
        }
        check_actions(&self.actions, can_mark_unread)?;
        let (conditions, pattern) = match kind {
            Kind::Override | Kind::Underride => {
                let conditions = self.conditions.unwrap_or_default();
                serde_json::from_value::<Vec<PushCondition>>(Value::Array(conditions.clone()))
                    .map_err(|error| Refusal::bad_json(format!("`conditions`: {error}")))?;
                (Some(conditions), None)
            }
            Kind::Content => {
                let pattern =
                    self.pattern.ok_or_else(|| Refusal::missing_param("missing field `pattern`"))?;
                (None, Some(pattern))
            }
            Kind::Room | Kind::Sender => (None, None),
        };
        let rule =
            Rule { rule_id, default: false, enabled: true, actions: self.actions, conditions, pattern };
        if RawJson::of(&rule).map_or(usize::MAX, |json| json.get().len()) > RULE_BYTES_MAX {
            return Err(Refusal::new(
                ErrorCode::TooLarge,
                format!("the rule exceeds {RULE_BYTES_MAX} bytes"),
            ));
        }
        Ok(rule)
    }
}

impl Rules {
    /// Loads a user's rules: the stored ones, and default rules that were added later.
    pub(super) fn load(
        reader: &Reader<'_>,
        user: &UserId,
        has_legacy_mentions: bool,
    ) -> Result<Self, ReadError> {
        #[derive(Deserialize)]
        struct Content {
            global: Rules,
        }
        let stored = reader.account_datum(user.as_str(), "", "m.push_rules")?;
        let stored = stored.and_then(|content| serde_json::from_str::<Content>(content.get()).ok());
        let defaults = Self::defaults(user, has_legacy_mentions)?;
        let Some(Content { global: mut rules }) = stored else { return Ok(defaults) };
        for kind in [Kind::Override, Kind::Content, Kind::Room, Kind::Sender, Kind::Underride] {
            for rule in defaults.of(kind) {
                if rules.find(kind, &rule.rule_id).is_none() {
                    rules.of_mut(kind).push(rule.clone());
                }
            }
        }
        Ok(rules)
    }

    fn defaults(user: &UserId, has_legacy_mentions: bool) -> Result<Self, ReadError> {
        let mut rules = default_ruleset(user);
        if has_legacy_mentions {
            add_legacy_mention_rules(&mut rules, user);
        }
        serde_json::to_value(rules).and_then(serde_json::from_value).map_err(|error| {
            tracing::error!(%error, "failed to serialise the default push rules");
            Refusal::internal().into()
        })
    }

    /// Returns the content of the account data `m.push_rules`.
    pub(super) fn content(&self) -> Result<RawJson, Refusal> {
        RawJson::of(&json!({ "global": self })).map_err(|error| Refusal::caused_by(&error))
    }

    pub(super) fn of(&self, kind: Kind) -> &[Rule] {
        match kind {
            Kind::Override => &self.r#override,
            Kind::Content => &self.content,
            Kind::Room => &self.room,
            Kind::Sender => &self.sender,
            Kind::Underride => &self.underride,
        }
    }

    fn of_mut(&mut self, kind: Kind) -> &mut Vec<Rule> {
        match kind {
            Kind::Override => &mut self.r#override,
            Kind::Content => &mut self.content,
            Kind::Room => &mut self.room,
            Kind::Sender => &mut self.sender,
            Kind::Underride => &mut self.underride,
        }
    }

    fn find(&self, kind: Kind, rule_id: &str) -> Option<&Rule> {
        self.of(kind).iter().find(|rule| rule.rule_id == rule_id)
    }

    /// Returns a rule, or `M_NOT_FOUND`.
    pub(super) fn get(&self, kind: Kind, rule_id: &str) -> Result<&Rule, Refusal> {
        self.find(kind, rule_id).ok_or_else(not_found)
    }

    /// Returns a rule for changing it, or `M_NOT_FOUND`.
    pub(super) fn get_mut(&mut self, kind: Kind, rule_id: &str) -> Result<&mut Rule, Refusal> {
        self.of_mut(kind).iter_mut().find(|rule| rule.rule_id == rule_id).ok_or_else(not_found)
    }

    /// Removes a rule that the user created.
    pub(super) fn remove(&mut self, kind: Kind, rule_id: &str) -> Result<(), Refusal> {
        if self.get(kind, rule_id)?.default {
            return Err(Refusal::invalid_param("default rules cannot be removed"));
        }
        self.of_mut(kind).retain(|rule| rule.rule_id != rule_id);
        Ok(())
    }

    /// Inserts a rule before or after another one. Otherwise an existing rule keeps its position, and a new one becomes
    /// the first.
    pub(super) fn put(
        &mut self,
        kind: Kind,
        mut rule: Rule,
        before: Option<&str>,
        after: Option<&str>,
    ) -> Result<(), Refusal> {
        let rules = self.of_mut(kind);
        let old = rules.iter().position(|existing| existing.rule_id == rule.rule_id);
        if old.is_none() && rules.len() >= RULES_MAX {
            let message = format!("there are already {RULES_MAX} rules of this kind");
            return Err(Refusal::new(ErrorCode::ResourceLimitExceeded, message));
        }
        if let Some(existing) = old.and_then(|old| rules.get(old)) {
            rule.enabled = existing.enabled;
        }
        let others: Vec<&Rule> = rules.iter().filter(|existing| existing.rule_id != rule.rule_id).collect();
        let neighbour = |rule_id: &str| {
            let found = others.iter().position(|existing| existing.rule_id == rule_id);
            match found {
                Some(_) if rule_id.starts_with('.') => {
                    Err(invalid_position("rules cannot be placed next to default rules"))
                }
                Some(at) => Ok(at),
                None => Err(invalid_position(&format!("before/after rule not found: {rule_id}"))),
            }
        };
        let at = match (before, after, old) {
            (Some(before), ..) => neighbour(before)?,
            (None, Some(after), _) => neighbour(after)? + 1,
            (None, None, Some(old)) => old,
            // `.m.rule.master` disables all other rules, so it must stay first.
            (None, None, None) => {
                others.iter().take_while(|existing| existing.rule_id == ".m.rule.master").count()
            }
        };
        let mut reordered: Vec<Rule> = others.into_iter().cloned().collect();
        reordered.insert(at, rule);
        *rules = reordered;
        if self.content()?.get().len() > RULES_BYTES_MAX {
            let message = format!("the push rules exceed {RULES_BYTES_MAX} bytes in total");
            return Err(Refusal::new(ErrorCode::ResourceLimitExceeded, message));
        }
        Ok(())
    }
}

fn not_found() -> Refusal {
    Refusal::not_found("push rule not found")
}

fn invalid_position(message: &str) -> Refusal {
    Refusal::new(ErrorCode::Unknown, message).with_status(400)
}

#[cfg(test)]
mod tests;
