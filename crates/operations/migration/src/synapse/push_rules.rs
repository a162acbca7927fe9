//! Converts the rows of Synapse's push rules to the account data `m.push_rules`.

use alphorn_domain::read::default_ruleset;
use alphorn_model::UserId;
use serde_json::{Value, json};

use super::database::Row;
use crate::Result;

const KINDS: [&str; 5] = ["override", "content", "room", "sender", "underride"];

/// Returns a user's rules, given the own rules and changed actions (highest priority first) and the switches.
pub(super) fn convert(user: &UserId, rules: &[Row], switches: &[Row]) -> Result<Value> {
    let defaults = serde_json::to_value(default_ruleset(user))?;
    let mut global = json!({});
    for kind in KINDS {
        // Synapse names a rule `global/KIND/ID`.
        let id_of =
            |row: &Row| row.text("rule_id").strip_prefix(&format!("global/{kind}/")).map(str::to_owned);
        let mut list = defaults[kind].as_array().cloned().unwrap_or_default();
        let mut next = list.iter().take_while(|rule| rule["rule_id"] == ".m.rule.master").count();
        for (id, row) in rules.iter().filter_map(|row| Some((id_of(row)?, row))) {
            let actions = row.value("actions");
            if !actions.is_array() {
                continue;
            }
            if let Some(rule) = list.iter_mut().find(|rule| rule["rule_id"] == id) {
                rule["actions"] = actions;
            } else if let Some(rule) = own_rule(kind, &id, actions, row.value("conditions")) {
                list.insert(next, rule);
                next += 1;
            }
        }
        for (id, row) in switches.iter().filter_map(|row| Some((id_of(row)?, row))) {
            if let Some(rule) = list.iter_mut().find(|rule| rule["rule_id"] == id) {
                rule["enabled"] = row.is_set("enabled").into();
            }
        }
        global[kind] = list.into();
    }
    Ok(json!({ "global": global }))
}

/// Returns `None` for a default rule that only Synapse has.
fn own_rule(kind: &str, id: &str, actions: Value, conditions: Value) -> Option<Value> {
    let mut rule = json!({ "rule_id": id, "default": false, "enabled": true });
    rule["actions"] = actions;
    match kind {
        "content" => rule["pattern"] = conditions[0]["pattern"].as_str()?.into(),
        "override" | "underride" => rule["conditions"] = Some(conditions).filter(Value::is_array)?,
        _ => {}
    }
    (!id.starts_with('.')).then_some(rule)
}
