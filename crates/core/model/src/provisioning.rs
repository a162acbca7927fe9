//! People and groups that an organisation's directory provides, by LDAP or SCIM.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// How a directory is connected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum DirectorySource {
    /// The server reads the directory.
    Ldap,
    /// The directory sends its changes.
    Scim,
}

impl DirectorySource {
    /// The name, which is also the issuer of its identities.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Ldap => "ldap",
            Self::Scim => "scim",
        }
    }
}

/// What a directory says about a person.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PersonStatus {
    /// The person can work.
    Active,
    /// The person is disabled.
    Disabled,
    /// The directory no longer has the person.
    Gone,
}

/// The entry of a person in a directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DirectoryPerson {
    /// The directory.
    pub source: DirectorySource,
    /// The permanent id of the entry.
    pub subject: String,
    /// The username in the directory, which can change.
    pub name: String,
    /// The status.
    pub status: PersonStatus,
    /// SCIM's `externalId`, or the LDAP attribute by which an OpenID provider knows the person.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_id: Option<String>,
    /// The OpenID provider at which `external_id` is linked to the account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub issuer: Option<String>,
    /// The fields of the profile, by their keys.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub fields: BTreeMap<String, String>,
    /// The attributes of the SCIM resource.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    pub attributes: Map<String, Value>,
}

/// The entry of a group in a directory, and what follows from belonging to it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DirectoryGroup {
    /// The directory.
    pub source: DirectorySource,
    /// The permanent id of the entry.
    pub subject: String,
    /// SCIM's `externalId`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_id: Option<String>,
    /// Whether people stay when the directory removes them from the group.
    #[serde(default)]
    pub only_adds: bool,
    /// Whether members are administrators of the server.
    #[serde(default)]
    pub grants_admin: bool,
}

/// The kind of an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum EntryKind {
    /// A person.
    Person,
    /// A group.
    Group,
}

impl EntryKind {
    /// The name.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Person => "person",
            Self::Group => "group",
        }
    }
}

/// An administrator's decision which account or group a new entry of a directory gets. It is used once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Assignment {
    /// The directory.
    pub source: DirectorySource,
    /// The kind of the entry.
    pub kind: EntryKind,
    /// The username or the name of the group in the directory. Case does not matter.
    pub name: String,
    /// A user id or the id of a group. If there is no account with the user id, it is created. Empty: the assignment is
    /// removed.
    pub target: String,
    /// When it is removed if it was not used. The server sets this.
    #[serde(default)]
    pub expires_at_ms: u64,
}
