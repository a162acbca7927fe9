//! What an administrator has declared about an identity provider or the directory.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::settings::Settings;

/// The setting that maps issuers, and [`DIRECTORY`], to their states.
pub const SETTING: &str = "sign_in_services";
/// Stands for LDAP and SCIM.
pub const DIRECTORY: &str = "directory";

/// The declared state of a sign-in service.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum DeclaredState {
    /// The server judges it itself.
    #[default]
    Working,
    /// It is not asked, and changes no account. Emergency passwords and saved directory passwords work.
    Failed,
    /// Also nothing that it has confirmed before signs anybody in, including saved directory passwords.
    Compromised,
}

impl Settings {
    /// Returns the declared state of an issuer, or of [`DIRECTORY`].
    #[must_use]
    pub fn declared_state(&self, service: &str) -> DeclaredState {
        self.entry(SETTING, service).and_then(|state| serde_json::from_value(state).ok()).unwrap_or_default()
    }

    /// Returns true if a service was declared failed or compromised.
    #[must_use]
    pub fn is_switched_off(&self, service: &str) -> bool {
        self.declared_state(service) != DeclaredState::Working
    }
}
