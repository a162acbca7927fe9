//! Requests of an administrator on the same machine. The command line sends them to the running server, or executes
//! them itself if no server runs.

pub(crate) mod backup;
mod handle;
pub(crate) mod person;
pub(crate) mod room_journal;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::cli::{
    AlertRequest, CapRequest, ClassRequest, HoldRequest, IncidentRequest, RoleRequest, RotaRequest,
    SourceRequest, WebhookRequest,
};
use crate::setup::answers::Answers;
pub(crate) use handle::{check_account, handle};

/// One page of a list.
pub(crate) const PAGE: usize = 1000;

/// A request to the server.
#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "operation", rename_all = "snake_case", deny_unknown_fields)]
pub(crate) enum ControlRequest {
    /// Creates an account.
    UserAdd {
        /// The username or user id.
        name: String,
        /// The password.
        password: String,
        /// Whether the account is an administrator.
        admin: bool,
    },
    /// Changes the password of an account.
    UserPasswd {
        /// The username or user id.
        name: String,
        /// The new password.
        password: String,
        /// Whether all devices are signed out.
        #[serde(default)]
        log_out: bool,
        /// Whether they are signed out even if encrypted history is lost.
        #[serde(default)]
        accept_history_loss: bool,
    },
    /// Deactivates an account.
    UserDeactivate {
        /// The username or user id.
        name: String,
    },
    /// Lists accounts.
    UserList {
        /// The last user id of the previous page.
        after: String,
    },
    /// Grants or revokes administrator rights.
    UserAdmin {
        /// The username or user id.
        name: String,
        /// Whether the account becomes an administrator.
        admin: bool,
    },
    /// Removes the key officers of approvals.
    ResetOfficers,
    /// Shows, exports or erases the data of a person.
    Person {
        /// What is requested.
        request: person::PersonRequest,
    },
    /// Lists groups of people.
    GroupList {
        /// The last group of the previous page.
        after: String,
    },
    /// Adds people to a group, and removes others.
    GroupMembers {
        /// The name of the group.
        group: String,
        /// The usernames or user ids of new members.
        add: Vec<String>,
        /// The usernames or user ids of members to remove.
        remove: Vec<String>,
        /// Create the group if it does not exist.
        create: bool,
    },
    /// Records the result of `alphorn alert test` for one provider.
    ProviderTested {
        /// Its channel.
        channel: alphorn_model::alert::Channel,
        /// Its name.
        provider: String,
        /// Why it did not accept the message.
        error: Option<String>,
    },
    /// Sends, shows or ends alerts, or sets roles.
    Alert {
        /// What is requested.
        request: AlertRequest,
    },
    /// Shows or changes rotas.
    Rota {
        /// What is requested.
        request: RotaRequest,
    },
    /// Shows or changes incidents.
    Incident {
        /// What is requested.
        request: IncidentRequest,
    },
    /// Shows or changes CAP sources and warnings.
    Cap {
        /// What is requested.
        request: CapRequest,
    },
    /// Shows or changes sources.
    Source {
        /// What is requested.
        request: SourceRequest,
    },
    /// Shows or changes webhooks.
    Webhook {
        /// What is requested.
        request: WebhookRequest,
    },
    /// Shows or changes the roles of records managers and privacy officers.
    Role {
        /// What is requested.
        request: RoleRequest,
    },
    /// Shows or changes legal holds.
    Hold {
        /// What is requested.
        request: HoldRequest,
    },
    /// Shows or changes classes of rooms.
    Class {
        /// What is requested.
        request: ClassRequest,
    },
    /// Installs the sealed archive, or shows it.
    Archive {
        /// What is requested.
        request: crate::cli::ArchiveRequest,
    },
    /// Creates a registration token.
    TokenAdd {
        /// The token; generated if `None`.
        token: Option<String>,
        /// The number of accounts that can be created with it; unlimited if `None`.
        uses: Option<u64>,
        /// The validity in milliseconds; it never expires if `None`.
        expires_in_ms: Option<u64>,
    },
    /// Lists registration tokens.
    TokenList {
        /// The last token of the previous page.
        after: String,
    },
    /// Deletes a registration token.
    TokenRemove {
        /// The token.
        token: String,
    },
    /// Verifies a part of the audit log.
    AuditVerify {
        /// The last verified entry.
        after: u64,
        /// Its hash, from the previous response.
        hash: Option<String>,
    },
    /// Returns the hash of an entry of the audit log.
    AuditHash {
        /// The entry.
        entry: u64,
    },
    /// Names the organisation.
    OrganisationName {
        /// Its name.
        name: String,
    },
    /// Returns where the setup page is.
    SetupInstructions,
    /// Sets up a new server.
    SetUp {
        /// All answers.
        answers: Box<Answers>,
    },
    /// Lists rooms.
    RoomList {
        /// The last room of the previous page.
        after: i64,
    },
    /// Returns the details of a room.
    RoomShow {
        /// The room id or alias.
        room: String,
    },
    /// Replaces the signing key.
    RotateKey {
        /// Whether the new key signs at once.
        is_immediate: bool,
    },
    /// Lets people write in shared rooms after a restore.
    ResumeWriting,
    /// Returns the state of the other sites.
    FederationStatus,
    /// Resolves the state of a shared room again.
    RoomRepair {
        /// The room id.
        room: String,
    },
}

/// Why a request was refused.
#[derive(Clone, Debug, Serialize, Deserialize, thiserror::Error)]
#[error("{error}")]
pub(crate) struct ControlError {
    /// The Matrix error code.
    pub(crate) errcode: String,
    /// A message for the administrator.
    pub(crate) error: String,
}

impl From<alphorn_model::Refusal> for ControlError {
    fn from(refusal: alphorn_model::Refusal) -> Self {
        Self { errcode: refusal.code.as_str().to_owned(), error: refusal.message }
    }
}

/// The result of a request.
pub(crate) type Outcome = Result<Value, ControlError>;
