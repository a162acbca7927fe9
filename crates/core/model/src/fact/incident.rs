//! Facts about incidents and about warnings of authorities.

use serde::{Deserialize, Serialize};

use crate::{
    OwnedRoomId,
    cap::{CapSource, Warning, WarningState},
    incident::{Entry, IncidentTemplate, Opening},
    integration::SourceGrant,
};

/// What happened in an incident. The aggregate is the incident, unless stated otherwise.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum IncidentFact {
    /// The template with this id was saved or deleted (aggregate: the server).
    TemplateChanged(String, Option<Box<IncidentTemplate>>),
    /// The incident was opened, and these people have to join its room.
    Opened(Box<Opening>, Vec<String>),
    /// Its room was created.
    RoomAssigned(OwnedRoomId),
    /// This person has joined the room, or cannot join it.
    Admitted(String),
    /// An entry was added to the timeline, with a transaction id of its author.
    Changed(Box<Entry>, String),
    /// People were reminded that an update is due.
    Reminded {},
    /// The incident is closed, and all its calls have ended.
    Finished {},
}

/// What happened to a CAP source, which is the aggregate, unless stated otherwise.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CapFact {
    /// The source was created or changed.
    Saved(Box<CapSource>, SourceGrant),
    /// The source was deleted, with its warnings. Their alerts stay open.
    Deleted {},
    /// The feed has started to fail for this reason, or works again.
    FeedChecked(Option<String>),
    /// A message was received, which replaces or cancels those with these ids. They may arrive later.
    Received(Box<Warning>, Vec<String>),
    /// The warning with this id has a new state.
    StateChanged(String, WarningState),
    /// Everything that follows from this state of the warning with this id was done (any aggregate).
    Processed(String, WarningState),
}
