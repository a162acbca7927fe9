//! Formats the results of the commands as readable text.

use alphorn_host::show::{is, items, table, text, timestamp};
use serde_json::Value;

pub(super) fn created_user(result: &Value) -> String {
    let kind = if is(result, "admin") { "administrator" } else { "account" };
    format!("Created the {kind} {}.\n{}", text(result, "user_id"), password_line(result))
}

pub(super) fn new_password(result: &Value) -> String {
    format!("Changed the password of {}.\n{}", text(result, "user_id"), password_line(result))
}

fn password_line(result: &Value) -> String {
    result.get("password").map(|_| format!("Password: {}\n", text(result, "password"))).unwrap_or_default()
}

pub(super) fn deactivated(result: &Value) -> String {
    format!("Deactivated {}.\n", text(result, "user_id"))
}

pub(super) fn admin_rights(result: &Value) -> String {
    let verb = if is(result, "admin") { "is now an administrator" } else { "is no longer an administrator" };
    format!("{} {verb}.\n", text(result, "user_id"))
}

pub(super) fn users(result: &Value) -> String {
    let row = |user: &Value| {
        let flags: Vec<&str> = ["admin", "guest", "deactivated", "locked", "suspended"]
            .into_iter()
            .filter(|flag| is(user, flag))
            .collect();
        [text(user, "user_id"), timestamp(user, "created_at_ms"), flags.join(" ")]
    };
    table(["USER", "CREATED", "STATUS"], items(result, "users").map(row).collect())
}

pub(super) fn created_token(result: &Value) -> String {
    format!("{}\n", text(result, "token"))
}

pub(super) fn tokens(result: &Value) -> String {
    let row = |token: &Value| {
        let allowed = match token.get("uses_allowed") {
            None | Some(Value::Null) => "unlimited".to_owned(),
            Some(number) => number.to_string(),
        };
        [text(token, "token"), text(token, "used"), allowed, timestamp(token, "expires_at_ms")]
    };
    table(["TOKEN", "USED", "ALLOWED", "EXPIRES"], items(result, "tokens").map(row).collect())
}

pub(super) fn groups(result: &Value) -> String {
    let row = |group: &Value| [text(group, "group_id"), text(group, "members"), text(group, "name")];
    table(["GROUP", "MEMBERS", "NAME"], items(result, "groups").map(row).collect())
}

pub(super) fn group_members(result: &Value) -> String {
    format!("Members of {}: {}\n", text(result, "name"), text(result, "members"))
}

pub(super) fn rooms(result: &Value) -> String {
    let row = |room: &Value| {
        [
            text(room, "room_id"),
            text(room, "version"),
            text(room, "joined"),
            text(room, "canonical_alias"),
            text(room, "name"),
        ]
    };
    table(["ROOM", "VERSION", "JOINED", "ALIAS", "NAME"], items(result, "rooms").map(row).collect())
}

pub(super) fn room(result: &Value) -> String {
    let mut page = String::new();
    for (label, field) in [
        ("id", "room_id"),
        ("name", "name"),
        ("topic", "topic"),
        ("alias", "canonical_alias"),
        ("version", "version"),
        ("join rule", "join_rule"),
        ("history", "history_visibility"),
        ("encryption", "encryption"),
        ("public", "public"),
        ("joined", "joined"),
        ("invited", "invited"),
    ] {
        page.push_str(&format!("{label:<11} {}\n", text(result, field)));
    }
    page.push_str(&format!("{:<11} {}\n", "created", timestamp(result, "created_at_ms")));
    for alias in items(result, "aliases").filter_map(Value::as_str) {
        page.push_str(&format!("{:<11} {alias}\n", "other alias"));
    }
    if let Some(Value::Object(memberships)) = result.get("members") {
        for (membership, users) in memberships {
            for user in users.as_array().into_iter().flatten().filter_map(Value::as_str) {
                page.push_str(&format!("{membership:<11} {user}\n"));
            }
        }
    }
    page
}

/// The result of verifying the audit log.
pub(super) fn verified_audit(result: &Value) -> String {
    let up_to = result.get("up_to").and_then(Value::as_u64).unwrap_or(0);
    let hash = result.get("hash").and_then(Value::as_str).unwrap_or_default();
    format!(
        "The audit log is valid up to entry {up_to}.\n{up_to}:{hash}\n\
         Store this line in another place. `alphorn audit verify --expect` compares the audit log with it.\n"
    )
}
