//! The data map: which personal data each kind of fact holds, why, for how long, and who receives it. Person files,
//! erasures and the register of GDPR Art. 30 are derived from it (`docs/decisions/0085`).

mod categories;
mod declarations;
#[cfg(test)]
mod tests;

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

pub use self::categories::{Category, Description};
pub use self::declarations::DECLARATIONS;
use crate::{
    Aggregate, Fact, TimestampMs,
    fact::{AdministrationFact, AuditAction, EventFact, RoomFact},
};

/// The path that names the user of the record's aggregate.
const OWNER: &str = "@";

/// The path that names the whole value of a fact.
const WHOLE: &str = ".";

/// The areas of the audit log whose entries belong to the files of the people whom they name. Those of legal holds
/// and their proposals are not among them.
const AREAS_OF_TARGETS: [&str; 8] =
    ["alerts", "directory", "groups", "media", "people", "privacy", "recovery", "rooms"];

/// What one kind of fact holds. Each list contains paths in the fact's JSON, separated by spaces. The parts of a path
/// are separated by `/`, and `*` stands for all elements of an array.
#[derive(Debug, Clone, Copy)]
pub struct Declaration {
    /// The two names with which the fact's JSON starts, such as `account.registered`.
    pub kind: &'static str,
    /// The category; `None` if the fact holds no personal data.
    pub category: Option<Category>,
    /// The user ids of the people in whose files the fact is. If it is empty, the fact is in nobody's file.
    pub people: &'static str,
    /// What a person file shows. Secrets, and what belongs to other people, are not listed.
    pub shown: &'static str,
    /// What an erasure removes.
    pub erased: &'static str,
}

/// A person in whose file a fact is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DataSubject {
    /// The user id.
    pub user: String,
    /// The category of the fact.
    pub category: Category,
    /// Whether an erasure removes something from the fact.
    pub is_erasable: bool,
}

/// What a restore needs to know to repeat an erasure.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct KnownErasure {
    /// The user id.
    pub user_id: String,
    /// When the account was created. After a restore, another person can have the same user id.
    pub account_created_at_ms: TimestampMs,
    /// When the erasure was complete.
    pub completed_at_ms: Option<TimestampMs>,
}

impl Declaration {
    /// Returns the declaration for the two names with which a fact's JSON starts.
    #[must_use]
    pub fn find(group: &str, name: &str) -> Option<&'static Self> {
        let is_kind =
            |kind: &str| kind.strip_prefix(group).and_then(|rest| rest.strip_prefix('.')) == Some(name);
        DECLARATIONS.iter().find(|declaration| is_kind(declaration.kind))
    }

    /// Returns the declaration of a fact.
    #[must_use]
    pub fn of(fact: &Fact) -> Option<&'static Self> {
        // Serialising ends with an error when the buffer is full, so large facts cost no more than small ones.
        let mut start = [0; 80];
        drop(serde_json::to_writer(&mut start[..], fact));
        let mut names = start.split(|byte| *byte == b'"').skip(1).step_by(2).map(str::from_utf8);
        Self::find(names.next()?.ok()?, names.next()?.ok()?)
    }

    /// Returns the declaration of a fact in JSON, and the fact's fields.
    #[must_use]
    pub fn of_json(fact: &mut Value) -> Option<(&'static Self, &mut Value)> {
        let (group, inner) = fact.as_object_mut()?.iter_mut().next()?;
        let (name, fields) = inner.as_object_mut()?.iter_mut().next()?;
        Some((Self::find(group, name)?, fields))
    }

    /// Returns what the file of `user` shows of a fact's fields.
    #[must_use]
    pub fn show(&self, fields: &Value, user: &str) -> Map<String, Value> {
        let mut shown = Map::new();
        for path in self.shown.split_whitespace() {
            // The last name of a path is unique within its declaration.
            let is_name = |part: &&str| part.starts_with(|first: char| first.is_ascii_alphabetic());
            let name = path.rsplit('/').find(is_name).unwrap_or("value");
            if let Some(value) = select(fields, path).into_iter().find(|value| !value.is_null()) {
                shown.insert(name.to_owned(), value.clone());
            }
        }
        match self.kind {
            "room.event" => hide_other_member(&mut shown, user),
            "account.account_data_set" if is_secret_storage(&shown) => drop(shown.remove("content")),
            // Somebody else may have written the message that was copied.
            "incident.changed" if shown.get("kind").is_some_and(|kind| kind == "message") => {
                shown.remove("text");
            }
            "group.members_changed" => {
                let is_added = select(fields, "added/*").into_iter().any(|added| added == user);
                shown.insert("is_member".to_owned(), is_added.into());
            }
            _ => {}
        }
        shown
    }

    /// Replaces the personal content in a fact's fields by empty values of the same type. Returns true if there was any.
    /// The store removes the content of events, by the rules of redactions.
    pub fn erase(&self, fields: &mut Value) -> bool {
        // The address of a picture is random, and tables are derived from it. The picture itself is deleted.
        if self.kind == "account.profile_changed" && fields["key"] == "avatar_url" {
            return false;
        }
        let (is_receipt, mut changed) = (self.kind == "account.receipt_moved", false);
        for path in self.erased.split_whitespace() {
            let Some(value) = fields.pointer_mut(&format!("/{path}")) else { continue };
            let empty = match value {
                Value::Null | Value::Bool(_) => continue,
                Value::Number(_) => 0.into(),
                // Ids have to stay valid.
                Value::String(_) if is_receipt && path == "room" => "!erased:invalid".into(),
                Value::String(_) if is_receipt && path == "event" => "$erased".into(),
                Value::String(_) => "".into(),
                Value::Array(_) => Value::Array(Vec::new()),
                Value::Object(_) => Value::Object(Map::new()),
            };
            changed |= *value != empty;
            *value = empty;
        }
        changed
    }
}

/// Returns the values at a path.
fn select<'a>(fields: &'a Value, path: &str) -> Vec<&'a Value> {
    let step = |value: &'a Value, part: &str| -> Vec<&'a Value> {
        match value {
            Value::Array(items) if part == "*" => items.iter().collect(),
            Value::Array(items) => {
                part.parse().ok().and_then(|at: usize| items.get(at)).into_iter().collect()
            }
            other => other.get(part).into_iter().collect(),
        }
    };
    let parts = path.split('/').filter(|part| *part != WHOLE);
    parts.fold(vec![fields], |values, part| values.into_iter().flat_map(|value| step(value, part)).collect())
}

/// An invite contains the name and picture of the invited person.
fn hide_other_member(event: &mut Map<String, Value>, user: &str) {
    let is_member = event.get("type").is_some_and(|kind| kind == "m.room.member");
    if is_member
        && event.get("state_key").is_some_and(|key| key != user)
        && let Some(Value::Object(content)) = event.get_mut("content")
    {
        content.retain(|key, _| key == "membership" || key == "reason");
    }
}

/// Encrypted keys could be attacked by guessing their passphrase. Specification: "Secrets".
fn is_secret_storage(data: &Map<String, Value>) -> bool {
    data.get("kind").and_then(Value::as_str).is_some_and(|kind| kind.starts_with("m.secret_storage.key."))
        || data.get("content").is_some_and(|content| content.get("encrypted").is_some())
}

/// Returns the people in whose files a fact is. An erasure does not change the result.
#[must_use]
pub fn subjects_of(aggregate: &Aggregate, fact: &Fact) -> Vec<DataSubject> {
    match fact {
        Fact::Room(RoomFact::Event(event)) => return subjects_of_event(event),
        Fact::Administration(AdministrationFact::Acted(action)) => return subjects_of_action(action),
        _ => {}
    }
    let Some(declaration) = Declaration::of(fact) else { return Vec::new() };
    let Some(category) = declaration.category else { return Vec::new() };
    let is_erasable = !declaration.erased.is_empty();
    let subject = |user: &str| DataSubject { user: user.to_owned(), category, is_erasable };
    match (declaration.people, aggregate) {
        (OWNER, Aggregate::User(user)) => vec![subject(user)],
        (OWNER | "", _) => Vec::new(),
        (paths, _) => {
            let mut json = serde_json::to_value(fact).unwrap_or_default();
            let Some((_, fields)) = Declaration::of_json(&mut json) else { return Vec::new() };
            let users = paths.split_whitespace().flat_map(|path| select(fields, path));
            users.filter_map(Value::as_str).map(subject).collect()
        }
    }
}

fn subjects_of_event(event: &EventFact) -> Vec<DataSubject> {
    #[derive(Deserialize)]
    struct Head<'a> {
        #[serde(rename = "type", borrow)]
        kind: Cow<'a, str>,
        sender: String,
        state_key: Option<String>,
    }
    let Ok(Head { kind, sender, state_key }) = serde_json::from_str(event.pdu.get()) else {
        return Vec::new();
    };
    let subject =
        |user, category| DataSubject { user, category, is_erasable: category != Category::RoomSettings };
    match state_key {
        None => vec![subject(sender, Category::Messages)],
        Some(member) if kind == "m.room.member" && member != sender => {
            vec![subject(sender, Category::Rooms), subject(member, Category::Rooms)]
        }
        // The sender's membership, call or live location.
        Some(key) if key.contains(&sender) => vec![subject(sender, Category::Rooms)],
        Some(_) => vec![subject(sender, Category::RoomSettings)],
    }
}

fn subjects_of_action(action: &AuditAction) -> Vec<DataSubject> {
    let mut users: Vec<&str> = action.actor.user.iter().map(|user| user.as_str()).collect();
    if AREAS_OF_TARGETS.contains(&action.area()) {
        let details =
            action.details.values().flat_map(|detail| select(detail, "*").into_iter().chain([detail]));
        let named = action.target.as_deref().into_iter().chain(details.filter_map(Value::as_str));
        users.extend(named.filter(|name| name.starts_with('@')));
    }
    let category = Category::Administration;
    users
        .into_iter()
        .map(|user| DataSubject { user: user.to_owned(), category, is_erasable: false })
        .collect()
}
