//! The section `[hooks]`.

use std::path::PathBuf;

use alphorn_config::Section;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Creators;

/// Webhooks of rooms and slash commands: see docs/integrations/index.md.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct HooksConfig {
    /// Who can let other systems post to a room: its `moderators`, or only those of them who are `administrators`.
    pub(crate) incoming: Creators,
    /// Who can have the messages of a room sent to other systems: `moderators` or `administrators`.
    pub(crate) outgoing: Creators,
    /// Hosts with private addresses that outgoing hooks and commands can reach, for example `["tools.example.org"]`.
    pub(crate) internal_hosts: Vec<String>,
    /// PEM file with additional certificate authorities that are trusted for outgoing hooks and commands.
    pub(crate) ca_file: Option<PathBuf>,
}

impl Default for HooksConfig {
    fn default() -> Self {
        Self {
            incoming: Creators::Moderators,
            outgoing: Creators::Administrators,
            internal_hosts: Vec::new(),
            ca_file: None,
        }
    }
}

impl Section for HooksConfig {
    const NAME: &'static str = "hooks";
}
