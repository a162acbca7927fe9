//! Hooks: webhooks of rooms, and slash commands. These types are part of the log's format and of the integrations API.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::TimestampMs;

/// The user id of a hook is this text, followed by the id of the hook and the server name.
pub const HOOK_USER_PREFIX: &str = "@_hook_";

/// The accounts of bots have this text in place of an application service, so that nothing treats them as people.
pub const BOT_OWNER: &str = "io.alphorn.bots";

/// What a hook does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum HookKind {
    /// Another system posts messages to a room.
    Incoming,
    /// The messages of a room are sent to another system.
    Outgoing,
    /// People call another system with a slash command.
    Command,
}

impl HookKind {
    /// The name in JSON.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Incoming => "incoming",
            Self::Outgoing => "outgoing",
            Self::Command => "command",
        }
    }
}

/// The settings of a hook.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HookSettings {
    /// What it does. This cannot be changed.
    pub kind: HookKind,
    /// The name under which it writes. For a command, what people type after the slash.
    pub name: String,
    /// Commands: what it does, and what it expects after its name.
    #[serde(default)]
    pub description: String,
    /// Incoming: the message, with placeholders such as `{/event/name}`. If it is empty, the format is recognised.
    #[serde(default)]
    pub template: String,
    /// Incoming: requests need the signature or token of GitHub, GitLab or Jira.
    #[serde(default)]
    pub signed: bool,
    /// Incoming: messages can notify the whole room.
    #[serde(default)]
    pub mention_room: bool,
    /// Incoming: it can post its unencrypted messages to an encrypted room.
    #[serde(default)]
    pub accept_unencrypted: bool,
    /// Outgoing: only messages that start with this text are sent.
    #[serde(default)]
    pub trigger: String,
}

/// A generation of a hook's secrets.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct HookKey {
    /// The public part of what the signing secret is derived from.
    pub salt: String,
    /// The hash of the secret in the URL of an incoming hook.
    pub token_hash: String,
    /// When it ends, if it was replaced.
    pub expires_at: Option<TimestampMs>,
}

/// A hook.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Hook {
    /// The settings.
    pub settings: HookSettings,
    /// The id of its room; empty for a command.
    pub room: String,
    /// The person who last saved it.
    pub owner: String,
    /// The URL of an outgoing hook or command, sealed because it can contain a secret.
    pub sealed_url: String,
    /// The scheme and host of that URL.
    pub origin: String,
    /// The current key, and the one that it replaced.
    pub keys: Vec<HookKey>,
}
