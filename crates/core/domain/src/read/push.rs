//! Push rules: decides whether an event notifies a user. Specification: Client-Server API, "Push Rules".

mod event;
mod glob;

use std::collections::BTreeMap;
use std::ops::RangeBounds as _;
use std::sync::LazyLock;

use alphorn_model::{OwnedRoomId, UserId};
use js_int::{Int, UInt};
use ruma_common::power_levels::NotificationPowerLevels;
use ruma_common::push::{
    Action, AnyPushRuleRef, PushCondition, PushConditionPowerLevelsCtx, PushConditionRoomCtx, Ruleset, Tweak,
};
use ruma_common::room_version_rules::{AuthorizationRules, RoomPowerLevelsRules};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use crate::RoomState;
use event::{BODY, Property};
use glob::{Budget, Extent, matches};

pub use event::PushEvent;

/// The notice that a member has passed keys on. Devices send it by themselves, so no rule makes it notify anybody.
pub const KEYS_SHARED: &str = "io.alphorn.keyring.shared";

/// The default rules that the specification lacks. Apps apply the rules again after decrypting, so without these they would
/// silence what the server has pushed.
static FURTHER_RULES: LazyLock<Ruleset> = LazyLock::new(|| {
    let (loud, notify) = (json!(["notify", { "set_tweak": "sound", "value": "default" }]), json!(["notify"]));
    let is = |key: &str, value: &str| json!({ "kind": "event_property_is", "key": key, "value": value });
    let rule = |id: String, conditions: Value, actions: &Value| {
        parse_rule(
            json!({ "rule_id": id, "default": true, "enabled": true, "conditions": conditions, "actions": actions }),
        )
    };
    let mut rules = Ruleset::new();
    for priority in ["urgent", "critical"] {
        let conditions = json!([
            is(r"content.io\.alphorn\.priority", priority),
            { "kind": "event_match", "key": "type", "pattern": "m.room.*" },
            { "kind": "sender_notification_permission", "key": "room" },
        ]);
        rules.override_.extend(rule(format!(".io.alphorn.rule.{priority}"), conditions, &loud));
    }
    let ring = json!(["notify", { "set_tweak": "sound", "value": "ring" }]);
    for kind in
        ["m.rtc.notification", "org.matrix.msc4075.rtc.notification", "org.matrix.msc4075.call.notify"]
    {
        rules.underride.extend(rule(format!(".io.alphorn.rule.{kind}"), json!([is("type", kind)]), &ring));
    }
    // MSC3930.
    let id = |name: &str| format!(".org.matrix.msc3930.rule.poll_{name}");
    let poll = |name: &str| is("type", &format!("org.matrix.msc3381.poll.{name}"));
    rules.override_.extend(rule(id("response"), json!([poll("response")]), &json!([])));
    for name in ["start", "end"] {
        let is_direct = json!([{ "kind": "room_member_count", "is": "2" }, poll(name)]);
        rules.underride.extend(rule(id(&format!("{name}_one_to_one")), is_direct, &loud));
        rules.underride.extend(rule(id(name), json!([poll(name)]), &notify));
    }
    rules
});

/// The default rules of new users.
#[must_use]
pub fn default_ruleset(user: &UserId) -> Ruleset {
    let mut rules = Ruleset::server_default(user);
    rules.override_.extend(FURTHER_RULES.override_.iter().cloned());
    rules.underride.extend(FURTHER_RULES.underride.iter().cloned());
    rules
}

/// Adds the default rules that search messages without `m.mentions` for names, unless they exist. The specification had
/// them until version 1.16.
pub fn add_legacy_mention_rules(rules: &mut Ruleset, user: &UserId) {
    let highlight = json!({ "set_tweak": "highlight" });
    let loud = json!(["notify", { "set_tweak": "sound", "value": "default" }, highlight]);
    let rule = |id: &str, field: &str, value: Value, actions: &Value| json!({ "rule_id": id, "default": true, "enabled": true, field: value, "actions": actions });
    let [display_name, user_name, room] = LEGACY_MENTION_RULES;
    let to_room = json!([
        { "kind": "event_match", "key": BODY, "pattern": "@room" },
        { "kind": "sender_notification_permission", "key": "room" },
    ]);
    let overrides = [
        rule(display_name, "conditions", json!([{ "kind": "contains_display_name" }]), &loud),
        rule(room, "conditions", to_room, &json!(["notify", highlight])),
    ];
    rules.override_.extend(overrides.into_iter().filter_map(parse_rule));
    rules.content.extend(parse_rule(rule(user_name, "pattern", user.localpart().into(), &loud)));
}

/// Parses a user's rules from the account data `m.push_rules`. Rules that cannot be parsed never match, and do not
/// affect the others. Missing server rules, and all rules of a user without this account data, are the default ones.
#[must_use]
pub fn read_ruleset(user: &UserId, content: Option<&RawValue>) -> Ruleset {
    #[derive(Deserialize)]
    struct Content {
        global: BTreeMap<String, Vec<Value>>,
    }
    let defaults = default_ruleset(user);
    let Some(content) = content.and_then(|content| serde_json::from_str::<Content>(content.get()).ok())
    else {
        return defaults;
    };
    let mut rules = Ruleset::new();
    for (kind, list) in content.global {
        match kind.as_str() {
            "override" => rules.override_.extend(list.into_iter().filter_map(parse_rule)),
            "content" => rules.content.extend(list.into_iter().filter_map(parse_rule)),
            "room" => rules.room.extend(list.into_iter().filter_map(parse_rule)),
            "sender" => rules.sender.extend(list.into_iter().filter_map(parse_rule)),
            "underride" => rules.underride.extend(list.into_iter().filter_map(parse_rule)),
            _ => {}
        }
    }
    // Existing rules are not replaced.
    rules.override_.extend(defaults.override_);
    rules.content.extend(defaults.content);
    rules.underride.extend(defaults.underride);
    rules
}

fn parse_rule<T: DeserializeOwned>(rule: Value) -> Option<T> {
    serde_json::from_value(rule).ok()
}

/// What the rules depend on besides the event. It is prepared once per room, and then adjusted for one user after
/// another.
#[derive(Debug, Clone)]
pub struct PushContext(PushConditionRoomCtx);

impl PushContext {
    /// Creates the context of a room with `member_count` joined members.
    #[must_use]
    pub fn new(state: &RoomState, member_count: u64, user: &UserId) -> Self {
        let room_id: OwnedRoomId = state.room_id().to_owned();
        let count = UInt::new_saturating(member_count);
        let context = PushConditionRoomCtx::new(room_id, count, user.to_owned(), String::new());
        Self(match power_levels(state) {
            Some(levels) => context.with_power_levels(levels),
            None => context,
        })
    }

    /// Creates the context of another server's room, of which only an invite or a knock is known.
    #[must_use]
    pub fn without_state(room_id: OwnedRoomId, user: &UserId) -> Self {
        Self(PushConditionRoomCtx::new(room_id, UInt::MIN, user.to_owned(), String::new()))
    }

    /// Returns true if a user has the power level to notify the whole room.
    #[must_use]
    pub fn may_notify_room(&self, sender: &str) -> bool {
        UserId::parse(sender).ok().zip(self.0.power_levels.as_ref()).is_some_and(|(sender, levels)| {
            levels.has_sender_notification_permission(&sender, &"room".into())
        })
    }

    /// Adjusts the context for another user, who has this display name in the room.
    pub fn for_user(&mut self, user: &UserId, display_name: &str) {
        self.0.user_id = user.to_owned();
        display_name.clone_into(&mut self.0.user_display_name);
    }
}

fn power_levels(state: &RoomState) -> Option<PushConditionPowerLevelsCtx> {
    let power = state.power_levels()?;
    let rules: &AuthorizationRules = &state.rules().authorization;
    let mut notifications = NotificationPowerLevels::new();
    if let Some(level) = power.notifications.get("room") {
        notifications.room = integer(*level);
    }
    Some(PushConditionPowerLevelsCtx::new(
        power.users.iter().map(|(user, level)| (user.clone(), integer(*level))).collect(),
        integer(power.users_default),
        notifications,
        RoomPowerLevelsRules::new(rules, power.creators.iter().cloned()),
    ))
}

/// Power levels come from canonical JSON, so none is out of range.
fn integer(level: i64) -> Int {
    Int::new_saturating(level)
}

/// The outcome of the rules.
#[derive(Debug, Clone, Default)]
pub struct PushOutcome {
    /// Whether the user is notified.
    pub notify: bool,
    /// Whether the event is highlighted.
    pub highlight: bool,
    /// The tweaks for pushers (`sound`, `highlight`).
    pub tweaks: Vec<Tweak>,
    /// The actions of the matching rule.
    pub actions: Vec<Action>,
}

/// Applies a user's rules to an event. The first matching rule decides. The cost is limited, whatever the event and the
/// rules are.
#[must_use]
pub fn push_outcome(rules: &Ruleset, event: &PushEvent, context: &PushContext) -> PushOutcome {
    let matcher = RuleMatcher { event, context: &context.0, budget: Budget::default() };
    if event.text("sender") == Some(context.0.user_id.as_str()) || event.text("type") == Some(KEYS_SHARED) {
        return PushOutcome::default();
    }
    let Some(rule) = rules.iter().find(|rule| matcher.matches_rule(*rule)) else {
        return PushOutcome::default();
    };
    let actions = rule.actions();
    PushOutcome {
        notify: actions.iter().any(Action::should_notify),
        highlight: actions.iter().any(Action::is_highlight),
        tweaks: actions
            .iter()
            .filter_map(|action| match action {
                Action::SetTweak(tweak) => Some(tweak.clone()),
                _ => None,
            })
            .collect(),
        actions: actions.to_vec(),
    }
}

/// Rules that search the text for mentions. Specification: "User and room mentions".
const LEGACY_MENTION_RULES: [&str; 3] =
    [".m.rule.contains_display_name", ".m.rule.contains_user_name", ".m.rule.roomnotif"];

/// Matches one event against the rules of one user.
struct RuleMatcher<'a> {
    event: &'a PushEvent,
    context: &'a PushConditionRoomCtx,
    budget: Budget,
}

impl RuleMatcher<'_> {
    fn matches_rule(&self, rule: AnyPushRuleRef<'_>) -> bool {
        if !rule.enabled() || (self.event.has_mentions && LEGACY_MENTION_RULES.contains(&rule.rule_id())) {
            return false;
        }
        match rule {
            AnyPushRuleRef::Override(rule) | AnyPushRuleRef::Underride(rule) => {
                rule.conditions.iter().all(|condition| self.matches_condition(condition))
            }
            AnyPushRuleRef::Content(rule) => self.matches_text(BODY, &rule.pattern),
            AnyPushRuleRef::Room(rule) => rule.rule_id == self.context.room_id,
            AnyPushRuleRef::Sender(rule) => self.event.text("sender") == Some(rule.rule_id.as_str()),
            _ => false,
        }
    }

    fn matches_condition(&self, condition: &PushCondition) -> bool {
        match condition {
            PushCondition::EventMatch(data) => self.matches_text(&data.key, &data.pattern),
            #[expect(deprecated, reason = "rooms without `m.mentions` need it")]
            PushCondition::ContainsDisplayName => {
                let name = self.context.user_display_name.to_lowercase();
                !name.is_empty() && self.event.text(BODY).is_some() && self.has_name(&name)
            }
            PushCondition::RoomMemberCount(data) => data.is.contains(&self.context.member_count),
            PushCondition::SenderNotificationPermission(data) => {
                let sender = self.event.text("sender").and_then(|sender| UserId::parse(sender).ok());
                let levels = self.context.power_levels.as_ref();
                sender.zip(levels).is_some_and(|(sender, levels)| {
                    levels.has_sender_notification_permission(&sender, &data.key)
                })
            }
            PushCondition::EventPropertyIs(data) => {
                matches!(self.event.get(&data.key), Some(Property::Scalar(value)) if *value == data.value)
            }
            PushCondition::EventPropertyContains(data) => {
                matches!(self.event.get(&data.key), Some(Property::List(values)) if values.contains(&data.value))
            }
            _ => false,
        }
    }

    /// Whether a message contains a name as whole words. Wildcard characters in names have no special meaning.
    fn has_name(&self, name: &str) -> bool {
        const WILDCARDS: [char; 2] = ['*', '?'];
        if !name.contains(WILDCARDS) {
            return matches(&self.event.body, name, Extent::Words, &self.budget);
        }
        let (body, name) = (self.event.body.replace(WILDCARDS, "\0"), name.replace(WILDCARDS, "\0"));
        matches(&body, &name, Extent::Words, &self.budget)
    }

    /// Whether a property of the event matches a pattern: the body of a message by whole words, other properties
    /// completely.
    fn matches_text(&self, key: &str, pattern: &str) -> bool {
        if key == BODY {
            let pattern = pattern.to_lowercase();
            return self.event.text(BODY).is_some()
                && matches(&self.event.body, &pattern, Extent::Words, &self.budget);
        }
        let text = if key == "room_id" { Some(self.context.room_id.as_str()) } else { self.event.text(key) };
        let Some(text) = text else { return false };
        // Most conditions compare an event type, a room id or a user id.
        if text.is_ascii() && !pattern.contains(['*', '?']) {
            return text.eq_ignore_ascii_case(pattern);
        }
        self.budget.spend(text.len()).is_some()
            && matches(&text.to_lowercase(), &pattern.to_lowercase(), Extent::Whole, &self.budget)
    }
}
