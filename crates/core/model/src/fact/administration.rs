//! Facts of administration: the audit log, and settings that can be changed at run time.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::OwnedUserId;

/// Who performed an administrative action, and how.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Actor {
    /// `person`: an administrator's account; `command_line`: somebody on the server's machine; `script`: a client that
    /// knows the secret for registration with a shared secret, or a source of alerts.
    pub via: String,
    /// The account, if it is a person.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<OwnedUserId>,
    /// The device of that account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device: Option<String>,
}

impl Actor {
    /// An administrator on one of their devices.
    #[must_use]
    pub fn person(user: OwnedUserId, device: &str) -> Self {
        let device = Some(device.to_owned()).filter(|device| !device.is_empty());
        Self { via: "person".to_owned(), user: Some(user), device }
    }

    /// The command line on the server's machine.
    #[must_use]
    pub fn command_line() -> Self {
        Self { via: "command_line".to_owned(), user: None, device: None }
    }

    /// The server by itself, because a time has come.
    #[must_use]
    pub fn server() -> Self {
        Self { via: "server".to_owned(), user: None, device: None }
    }

    /// A client that knows the secret for registration with a shared secret, or a source of alerts.
    #[must_use]
    pub fn script() -> Self {
        Self { via: "script".to_owned(), user: None, device: None }
    }
}

/// An entry of the audit log. It never contains a secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditAction {
    /// The action, as `<area>.<verb>`: `people.lock`, `rooms.close`, ...
    pub action: String,
    /// Who performed it.
    pub actor: Actor,
    /// What it was applied to: a user id, a room id, ...
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub target: Option<String>,
    /// The reason that the administrator gave.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Further details.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    pub details: Map<String, Value>,
    /// The error code if the action was refused; `None` if it was performed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<String>,
}

impl AuditAction {
    /// Creates an action without a target.
    #[must_use]
    pub fn new(actor: Actor, action: &str) -> Self {
        Self {
            action: action.to_owned(),
            actor,
            target: None,
            reason: None,
            details: Map::new(),
            refused: None,
        }
    }

    /// Sets the target.
    #[must_use]
    pub fn on_target(mut self, target: impl Into<String>) -> Self {
        self.target = Some(target.into());
        self
    }

    /// Sets the reason, unless it is blank.
    #[must_use]
    pub fn with_reason(mut self, reason: Option<String>) -> Self {
        self.reason = reason.filter(|reason| !reason.trim().is_empty());
        self
    }

    /// Adds a detail.
    #[must_use]
    pub fn with(mut self, key: &str, value: impl Into<Value>) -> Self {
        self.details.insert(key.to_owned(), value.into());
        self
    }

    /// The part of the action before the dot.
    #[must_use]
    pub fn area(&self) -> &str {
        self.action.split('.').next().unwrap_or_default()
    }
}

/// A fact of administration. The aggregate is the one that the same record changes.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AdministrationFact {
    /// An administrator performed an action, or was refused.
    Acted(AuditAction),
    /// Run-time settings were changed (aggregate: the server). `null` resets a setting to its configured value.
    SettingsChanged {
        /// The new values, by the names of the settings.
        changes: Map<String, Value>,
    },
}
