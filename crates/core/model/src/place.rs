//! Places: computers and phones that receive alerts for the people near them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// As the recipient or sender of an alert, a place is named by this prefix and its id.
pub const PLACE_PREFIX: &str = "place:";

/// A place, such as the desk of a ward.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Place {
    /// Its name.
    pub name: String,
    /// Alerts to this department reach it.
    #[serde(default)]
    pub department: String,
    /// Alerts to this site reach it.
    #[serde(default)]
    pub site: String,
    /// The template with which people there can call for help.
    #[serde(default)]
    pub help_template: Option<String>,
    /// The extension or number of its phone. A key on that phone answers for the place.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<String>,
}

/// Returns true if a recipient or sender is a place.
#[must_use]
pub fn is_place(id: &str) -> bool {
    id.starts_with(PLACE_PREFIX)
}
