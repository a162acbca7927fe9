//! The emergency folder: plans, checklists and numbers that devices store in advance.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::alert::Target;

/// How the text of an item is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum FolderItemKind {
    /// As it is written.
    Plan,
    /// Each line is a step.
    Checklist,
    /// Each line has a name and a phone number.
    Numbers,
}

/// A PDF or a picture.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FolderFile {
    /// The `mxc` URI of the upload.
    pub url: String,
    /// Its file name.
    pub name: String,
}

/// An item of the emergency folder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FolderItem {
    /// How its text is shown.
    pub kind: FolderItemKind,
    /// Its title.
    pub title: String,
    /// Its text, which can be empty if there is a file.
    #[serde(default)]
    pub text: String,
    /// Its file.
    #[serde(default)]
    pub file: Option<FolderFile>,
    /// Whose devices store it: everybody, or sites, departments, roles and groups.
    pub audience: Vec<Target>,
}

/// Why a device cannot show the folder without a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum OfflineProblem {
    /// It does not trust the server's certificate.
    Certificate,
    /// The browser does not store the application, as in some private windows.
    Browser,
    /// It has no free space.
    Storage,
}

/// What a device has of the folder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FolderCopy {
    /// The version that it has stored completely.
    pub version: Option<String>,
    /// Why it cannot show it without a server.
    pub problem: Option<OfflineProblem>,
}
