//! What incidents consist of. These types are part of the log's format and of the alerts API.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    TimestampMs,
    alert::{Language, Severity},
};

/// A prepared kind of incident.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct IncidentTemplate {
    /// The name, such as "Power failure".
    pub name: String,
    /// The severity of the alerts that call the roles.
    pub severity: Severity,
    /// The language of these alerts, of reminders and of the report.
    #[serde(default)]
    pub language: Language,
    /// The roles. The first one leads the incident.
    pub roles: Vec<RoleTemplate>,
    /// The tasks with which the checklist starts.
    pub checklist: Vec<TaskTemplate>,
    /// The time until the first update is due.
    pub update_seconds: u32,
}

/// A role that has to be filled.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RoleTemplate {
    /// The name.
    pub name: String,
    /// The id of the rota that is called. Without one, the person who opens the incident has the role.
    pub rota: Option<String>,
}

/// A prepared task.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TaskTemplate {
    /// What has to be done.
    pub text: String,
    /// The role that owns it, counted from 0.
    pub role: usize,
}

/// What somebody does in an incident. Roles and tasks are counted from 0.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case", tag = "kind")]
pub enum IncidentChange {
    /// Reports the situation.
    Update {
        /// The situation.
        text: String,
        /// The time until the next update is due.
        next_seconds: u32,
    },
    /// Adds a note to the timeline.
    Note {
        /// The note.
        text: String,
    },
    /// Copies a message of the incident's room to the timeline.
    Message {
        /// The id of the message.
        event_id: String,
        /// Its text. The server cannot compare it with the encrypted message.
        text: String,
    },
    /// Adds a task, which the lead owns at first.
    AddTask {
        /// What has to be done.
        text: String,
    },
    /// Marks a task as done, or as open again.
    CheckTask {
        /// The task.
        task: usize,
        /// Whether it is done.
        done: bool,
    },
    /// Gives a task to a person, who joins the room.
    AssignTask {
        /// The task.
        task: usize,
        /// The user id.
        user: String,
    },
    /// Gives a role to a person, who joins the room.
    AssignRole {
        /// The role.
        role: usize,
        /// The user id. Without one, the role is vacant.
        user: Option<String>,
    },
    /// Closes the incident for good.
    Close {
        /// The summary for the report.
        text: String,
    },
}

/// An entry of the timeline.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Entry {
    /// What was done.
    pub change: IncidentChange,
    /// Who did it; `None` if it follows from the answer to a call.
    pub by: Option<String>,
    /// When it was done.
    pub at: TimestampMs,
    /// The sender and time of a copied message.
    pub original: Option<(String, TimestampMs)>,
}

/// How an incident began.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Opening {
    /// What happened.
    pub title: String,
    /// The template as it was then.
    pub template: IncidentTemplate,
    /// Who opened it.
    pub by: String,
    /// Whether it is a drill.
    pub drill: bool,
    /// The id of the alert that has opened it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub alert: Option<String>,
}
