//! Facts of the server as a whole: room aliases, registration tokens, reports, the people of other sites.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{OwnedEventId, OwnedRoomAliasId, OwnedRoomId, OwnedServerName, OwnedUserId, TimestampMs};

/// A page of changes in the people of a site. Sites exchange it in this form.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct PeopleChanges {
    /// The profile fields of each person; `None` if the person is no longer listed.
    pub people: BTreeMap<OwnedUserId, Option<BTreeMap<String, String>>>,
    /// The token for the next page.
    pub next_batch: String,
    /// Whether the list starts again. People whom it does not mention until it is complete are no longer listed.
    pub restarted: bool,
    /// Whether there are no further changes.
    pub complete: bool,
}

/// A change of aliases, registration tokens, reports or the people of other sites.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DirectoryFact {
    /// An alias was pointed to a room (aggregate: the alias).
    AliasSet {
        /// The alias.
        alias: OwnedRoomAliasId,
        /// The room.
        room: OwnedRoomId,
        /// The user who created it.
        creator: OwnedUserId,
    },
    /// An alias was removed (aggregate: the alias).
    AliasRemoved {
        /// The alias.
        alias: OwnedRoomAliasId,
    },
    /// A registration token was created or changed.
    RegistrationTokenSet {
        /// The token. Administrators can list tokens, so it is not a user's secret.
        token: String,
        /// How many registrations it allows; `None` if unlimited.
        uses_allowed: Option<u64>,
        /// When it expires; `None` if never.
        expires_at: Option<TimestampMs>,
    },
    /// A registration token was removed.
    RegistrationTokenRemoved {
        /// The token.
        token: String,
    },
    /// A registration token was used for one registration.
    RegistrationTokenUsed {
        /// The token.
        token: String,
    },
    /// Changes in the people of another site were copied (aggregate: the server).
    PeopleCopied {
        /// The site.
        server: OwnedServerName,
        /// The changes.
        changes: PeopleChanges,
    },
    /// A user reported an event, a room or a user.
    Reported {
        /// The report id.
        id: String,
        /// The user who sent the report.
        reporter: OwnedUserId,
        /// The room.
        room: Option<OwnedRoomId>,
        /// The event.
        event: Option<OwnedEventId>,
        /// The user.
        user: Option<OwnedUserId>,
        /// The reason that the reporter gave.
        reason: Option<String>,
        /// -100 (most offensive) to 0.
        score: Option<i64>,
    },
    /// An administrator resolved a report.
    ReportResolved {
        /// The report id.
        id: String,
        /// The administrator.
        by: OwnedUserId,
        /// The administrator's note about the outcome.
        note: Option<String>,
    },
    /// A resolved report was reopened.
    ReportReopened {
        /// The report id.
        id: String,
    },
}
