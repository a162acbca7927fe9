//! Facts about legal holds, classes of rooms, and the roles that manage them.

use serde::{Deserialize, Serialize};

use super::JournalSegment;
use crate::{
    Seq, TimestampMs,
    approval::{Jws, State},
    compliance::{Class, ComplianceChange, ComplianceRoles, Hold},
    content_checks::{ContentCheck, ContentRule},
};

/// A fact about holds or classes. The aggregate is the server, unless a variant names another.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ComplianceFact {
    /// The roles of a person changed (aggregate: the user).
    RolesChanged {
        /// The new roles.
        roles: ComplianceRoles,
    },
    /// A hold was placed. It applies to all later records.
    HoldPlaced {
        /// Its id.
        id: String,
        /// What it keeps.
        hold: Hold,
        /// The records manager; `None` for the command line.
        by: Option<String>,
    },
    /// A hold was released.
    HoldReleased {
        /// Its id.
        id: String,
    },
    /// After a release, the next kept events of a room were examined, and those that no hold covers were destroyed.
    KeptEventsDestroyed {
        /// The room id.
        room: String,
    },
    /// The removal of a file was decided against the holds and classes up to a record (aggregate: the media id). If they
    /// have protected more since then, the record of this fact is void.
    ProtectionChecked {
        /// The last record that extended what holds and classes protect.
        seq: Seq,
    },
    /// The journal's target has a segment. Its events may now expire.
    SegmentWritten {
        /// The segment.
        segment: JournalSegment,
    },
    /// The journal's target has a timestamp for the head of a segment.
    SegmentStamped {
        /// The number of the segment.
        number: u64,
    },
    /// Nothing keeps a segment of the journal any more. The fact is written before the deletion, and again after it.
    SegmentDisposed {
        /// The number of the segment.
        number: u64,
        /// Whether the target has deleted it.
        is_deleted: bool,
    },
    /// A class was created or changed.
    ClassSaved {
        /// Its id.
        id: String,
        /// Its rules.
        class: Class,
        /// Until this time, expired messages of its rooms are only hidden.
        destroy_from: TimestampMs,
    },
    /// A room got another class (aggregate: the server, or the room when it is created).
    RoomClassified {
        /// The room id.
        room: String,
        /// The id of the class, if it has one now.
        class: Option<String>,
        /// Until this time, expired messages of the room are only hidden.
        destroy_from: TimestampMs,
    },
    /// A content rule was created, changed or removed.
    ContentRuleSaved {
        /// Its id.
        id: String,
        /// The rule; `None` if it was removed.
        rule: Option<ContentRule>,
    },
    /// A client reported a block or a reason (aggregate: the user).
    ContentCheckRecorded {
        /// The id that the client chose, so that it can repeat the report.
        id: String,
        /// The name of the rule, unless the rule had been removed.
        rule_name: Option<String>,
        /// The report.
        check: ContentCheck,
    },
    /// A change waits for a second person. It replaces an earlier proposal with the same subject.
    ChangeProposed {
        /// The id of the proposal.
        id: String,
        /// The change.
        change: ComplianceChange,
        /// The user who proposed it.
        by: String,
    },
    /// A proposal was confirmed, withdrawn, rejected or superseded.
    ProposalEnded {
        /// Its id.
        id: String,
    },
    /// A reviewer asked to open a part of the archive.
    CaseRequested {
        /// The id of the case.
        id: String,
        /// The reviewer.
        by: String,
        /// From this time on, nobody can approve the case or download its bundle.
        expires_at: TimestampMs,
        /// The signed rooms, period and reason.
        request: Jws,
    },
    /// Somebody approved, rejected or closed a case.
    CaseAdvanced {
        /// The id of the case.
        id: String,
        /// The signed decision; `None` if the case was closed.
        decision: Option<Jws>,
        /// The new state.
        state: State,
    },
    /// The lifetimes of classes destroyed an unusual share of all messages, and destroy no more until somebody confirms.
    DisposalStopped {
        /// The number of messages before that day's disposal.
        messages: u64,
    },
    /// A records manager let the disposal continue for a day.
    DisposalResumed {},
}
