//! Requests about person files and erasure.

use serde::{Deserialize, Serialize};

/// A request of `alphorn person`. Names are usernames or user ids.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum PersonRequest {
    Summary { name: String },
    File { name: String, from: Option<String> },
    Preview { name: String },
    Erase { name: String, reason: String },
    Erasures { from: Option<i64> },
}
