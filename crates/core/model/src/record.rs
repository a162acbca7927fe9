//! Records: the units that are appended to the log.

use serde::{Deserialize, Serialize};

use crate::{Fact, Seq, TimestampMs};

/// The version of the record format that this program writes. Records with a newer version are refused.
pub const RECORD_VERSION: u16 = 1;

/// The permanent id of a record. A retry after an ambiguous response has the same id.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct RecordId(pub String);

/// What a record belongs to, and the unit of compare-and-set.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize, PartialOrd, Ord)]
#[serde(rename_all = "snake_case")]
pub enum Aggregate {
    /// A room, by its id.
    Room(String),
    /// An account with its devices, keys and account data, by its user id.
    User(String),
    /// A room alias.
    Alias(String),
    /// An uploaded file, by its media id.
    Media(String),
    /// The server: registration tokens, reports.
    Server,
    /// A cluster node, by its number: its heartbeats.
    Node(u32),
    /// An approval policy with its requests, or the list of key officers with the confirmed keys, by its id.
    Approvals(String),
    /// The hooks of a room, by its id, or the slash commands if that is empty.
    Hooks(String),
    /// The signing keys of all other servers. These records have no precondition.
    ServerKeys,
    /// An alert, by its id.
    Alert(String),
    /// Messages and answers of all alerts. These records have no precondition, and do not conflict with steps.
    AlertProgress,
    /// The transfer of emergency journals to the log.
    Journal,
    /// An incident, by its id.
    Incident(String),
    /// A CAP source with its warnings, by its id.
    CapSource(String),
    /// A rota with its overrides and swaps, by its id.
    Rota(String),
    /// A source of alerts with its signals, by its id.
    Source(String),
    /// A meeting, by its id.
    Meeting(String),
    /// The telephones of all meetings, which share the lines.
    Telephones,
}

impl Aggregate {
    /// The name of the variant.
    #[must_use]
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::Room(_) => "room",
            Self::User(_) => "user",
            Self::Alias(_) => "alias",
            Self::Media(_) => "media",
            Self::Server => "server",
            Self::Node(_) => "node",
            Self::Approvals(_) => "approvals",
            Self::Hooks(_) => "hooks",
            Self::ServerKeys => "server_keys",
            Self::Alert(_) => "alert",
            Self::AlertProgress => "alert_progress",
            Self::Journal => "journal",
            Self::Incident(_) => "incident",
            Self::CapSource(_) => "cap_source",
            Self::Rota(_) => "rota",
            Self::Source(_) => "source",
            Self::Meeting(_) => "meeting",
            Self::Telephones => "telephones",
        }
    }

    /// A unique string, used as a key in the store (and as the subject in a cluster).
    #[must_use]
    pub fn key(&self) -> String {
        match self {
            Self::Room(id) => format!("r{id}"),
            Self::User(id) => format!("u{id}"),
            Self::Alias(id) => format!("a{id}"),
            Self::Media(id) => format!("m{id}"),
            Self::Server => "s".to_owned(),
            Self::Node(number) => format!("n{number}"),
            Self::Approvals(id) => format!("v{id}"),
            Self::Hooks(id) => format!("h{id}"),
            Self::ServerKeys => "k".to_owned(),
            Self::Alert(id) => format!("l{id}"),
            Self::AlertProgress => "p".to_owned(),
            Self::Journal => "j".to_owned(),
            Self::Incident(id) => format!("i{id}"),
            Self::CapSource(id) => format!("c{id}"),
            Self::Rota(id) => format!("o{id}"),
            Self::Source(id) => format!("w{id}"),
            Self::Meeting(id) => format!("g{id}"),
            Self::Telephones => "t".to_owned(),
        }
    }
}

/// One or more facts of one aggregate, appended together or not at all.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Record {
    /// [`RECORD_VERSION`] of the writer.
    pub v: u16,
    /// The id of this record.
    pub id: RecordId,
    /// The aggregate that the facts belong to.
    pub aggregate: Aggregate,
    /// The precondition: the sequence number of the aggregate's previous record (0 if there is none), against which the
    /// facts were decided. `None` if the facts need no precondition. Every store checks it again when it applies the
    /// record, so a record that lost a race is void on all nodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prev: Option<Seq>,
    /// The number of the node that wrote the record.
    pub node: u32,
    /// When it was written, by the clock of that node.
    pub time: TimestampMs,
    /// The facts.
    pub facts: Vec<Fact>,
}
