//! Facts about imports from other systems.

use serde::{Deserialize, Serialize};

/// The progress of an import. The aggregate is the one that the same record changes.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ImportFact {
    /// Something was imported. A later import leaves it alone unless it has changed at its source.
    Marked {
        /// What was imported.
        key: String,
        /// A digest of its content, or the id that it has here; `None` if it was removed at its source.
        value: Option<String>,
    },
}
