//! The structure of `hospital.toml`.

use serde::Deserialize;
use serde_json::Value;

use crate::hospital::VISITOR;

#[derive(Deserialize)]
pub(super) struct Content {
    pub(super) people: Vec<Profile>,
    pub(super) physicians: Vec<String>,
    pub(super) signals: Vec<(String, String)>,
    pub(super) settings: Value,
    pub(super) rooms: Vec<Room>,
    pub(super) unread_room: Room,
    pub(super) folder: Value,
    pub(super) templates: Value,
}

#[derive(Deserialize)]
pub(super) struct Profile {
    pub(super) username: String,
    name: String,
    pub(super) department: String,
    pub(super) role: String,
}

impl Profile {
    pub(super) fn display_name(&self) -> String {
        if self.username == VISITOR { self.name.clone() } else { format!("{} (simulated)", self.name) }
    }
}

#[derive(Deserialize)]
pub(super) struct Room {
    pub(super) name: String,
    pub(super) topic: String,
    pub(super) groups: Vec<String>,
    /// Usernames and texts.
    pub(super) messages: Vec<(String, String)>,
    /// How many of them the visitor has read.
    #[serde(default)]
    pub(super) read: usize,
}

pub(super) fn load() -> anyhow::Result<Content> {
    Ok(serde_json::from_value(toml::from_str(include_str!("../hospital.toml"))?)?)
}
