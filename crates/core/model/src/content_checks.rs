//! The rules that the web client checks before it encrypts a message, and what it reports about them
//! (`docs/reference/content-rules.md`). These types are part of the log's format and of the compliance API.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::TimestampMs;

/// What a rule looks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ContentDetector {
    /// Numbers of payment cards with a valid check digit.
    CardNumber,
    /// IBANs with valid check digits.
    Iban,
    /// Swiss social security numbers with a valid check digit.
    AhvNumber,
    /// Numbers in one of the rule's formats, in which `#` stands for a digit and `?` for a letter.
    NumberFormat,
    /// One of the rule's words or phrases.
    Words,
    /// A message that is forwarded out of the rule's rooms: to a room with outsiders, or to one whose class is neither the
    /// same nor stricter.
    Forwarding,
}

/// What the client does if a rule matches. Later variants are stricter.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ContentAction {
    /// It asks whether to send. Nothing is recorded.
    Warn,
    /// It sends only with a reason, which is recorded.
    AskReason,
    /// It does not send, and that is recorded.
    Block,
}

/// A rule about what people send.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ContentRule {
    /// The name that people see if it matches.
    pub name: String,
    /// What it looks for.
    pub detector: ContentDetector,
    /// The formats or words, if the detector needs any.
    #[serde(default)]
    pub terms: Vec<String>,
    /// The ids of the classes in whose rooms it applies. Null: all classes, including later ones.
    #[serde(default)]
    pub classes: Option<Vec<String>>,
    /// Whether it applies in rooms without a class.
    pub without_class: bool,
    /// Whether it applies only if outsiders receive the message: guests, or people of other servers.
    #[serde(default)]
    pub only_with_outsiders: bool,
    /// What the client does if it matches.
    pub action: ContentAction,
    /// Tells people what to do instead. It can be empty.
    #[serde(default)]
    pub advice: String,
}

impl ContentRule {
    /// Returns true if the rule applies in the rooms of a class, or in those without one.
    #[must_use]
    pub fn applies_in(&self, class: Option<&str>) -> bool {
        class.map_or(self.without_class, |class| {
            self.classes.as_ref().is_none_or(|ids| ids.iter().any(|id| id == class))
        })
    }

    /// Returns true if some message would be treated less strictly when `other` replaces this rule.
    #[must_use]
    pub fn is_weakened_by(&self, other: Option<&Self>) -> bool {
        let Some(other) = other else { return true };
        let keeps_classes = match &self.classes {
            Some(ids) => ids.iter().all(|id| other.applies_in(Some(id))),
            None => other.classes.is_none(),
        };
        other.detector != self.detector
            || other.action < self.action
            || !keeps_classes
            || (self.without_class && !other.without_class)
            || (other.only_with_outsiders && !self.only_with_outsiders)
            || !self.terms.iter().all(|term| other.terms.contains(term))
    }
}

/// How a check ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ContentCheckOutcome {
    /// The person gave a reason, and sent the message.
    ReasonGiven,
    /// The client did not send the message.
    Blocked,
}

/// What a client reports about a check. It never contains the text that matched.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ContentCheck {
    /// The id of the rule.
    pub rule_id: String,
    /// The room to which the person wanted to send.
    pub room_id: String,
    /// How it ended.
    pub outcome: ContentCheckOutcome,
    /// The person's reason. It is empty for a block, and after an erasure.
    #[serde(default)]
    pub reason: String,
    /// When it happened according to the client, which may have been offline, in milliseconds since the Unix epoch.
    pub checked_at_ms: TimestampMs,
}
