//! Facts about an organisation's directory, which is connected by LDAP or SCIM.

use serde::{Deserialize, Serialize};

use crate::{
    RawJson,
    provisioning::{Assignment, DirectoryGroup, DirectoryPerson, DirectorySource},
};

/// A change that concerns a directory. The aggregate is the server, unless a variant names the user.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProvisioningFact {
    /// An entry was linked to the account, or has changed (aggregate: the user).
    PersonChanged {
        /// The entry.
        person: Box<DirectoryPerson>,
        /// Whether the account is locked because of the entry. Only then does the directory unlock it again.
        holds_lock: bool,
    },
    /// The directory has accepted a password, or is asked about one that may be wrong (aggregate: the user).
    PasswordCached {
        /// The Argon2id hash of the last accepted password and the count of failed binds, sealed.
        sealed_hash: Option<String>,
    },
    /// A group made the user an administrator, or no longer does (aggregate: the user).
    AdminByGroup {
        /// Whether the rights are due to a group.
        granted: bool,
    },
    /// A group was linked to an entry or unlinked, or its rules have changed.
    GroupLinked {
        /// The id of the group.
        group: String,
        /// The entry; `None` if the group was unlinked.
        entry: Option<DirectoryGroup>,
    },
    /// An assignment was made, used or removed (aggregate: the server, or the user who got it).
    Assigned(Assignment),
    /// A token for SCIM was created.
    TokenCreated {
        /// The id of the token.
        id: String,
        /// The name that the administrator chose.
        name: String,
        /// SHA-256 of the token, URL-safe base64.
        token_hash: String,
    },
    /// A token for SCIM was revoked.
    TokenRevoked {
        /// The id of the token.
        id: String,
    },
    /// An administrator requested a run of the LDAP follower.
    RunRequested {},
    /// Many people may be locked or removed. Earlier locks no longer count towards the limit.
    RemovalsConfirmed {
        /// The directory.
        source: DirectorySource,
        /// Identifies what was confirmed.
        fingerprint: String,
    },
    /// A run has ended, or a request was refused.
    Reported {
        /// The directory.
        source: DirectorySource,
        /// What administrators see; `None` if it is unchanged.
        report: Option<RawJson>,
    },
}
