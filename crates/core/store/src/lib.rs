//! Layer 1: the tables that every node derives from the log, in one SQLite database. Each subject has a file in
//! `index/`. Features add tables ([`TableSet`]) and queries ([`sql`]) of their own. The database also has a table with the
//! records of the log: on a single server this table is the log, and in a cluster it is the node's copy.
//!
//! The [`Writer`] writes, record by record in the order of the log, and a [`Compaction`] removes what has no effect any more.
//! All other tables can be rebuilt from the `log`
//! table.

mod apply;
mod body;
mod cache;
mod compaction;
mod connection;
mod damage;
mod deadline;
mod digest;
mod gaps;
mod held;
mod horizon;
pub mod index;
mod initial_load;
pub mod maintenance;
mod markers;
mod migration;
mod outlier_cache;
mod overlay;
mod pool;
pub mod progress;
mod query_cache;
mod reader;
mod rebuild;
mod schema;
mod scrub;
pub mod sql;
mod table_set;
mod transaction_filter;
mod turn;
mod write;
mod writer;

pub use compaction::{Compaction, CompactionLimit};
pub use held::{Held, Holder, UNKNOWN_HOLDER};
pub use index::access_keys::AccessKey;
pub use index::exposure::{PRIVATE_PREFIX, SEEN_PREFIX};
pub use index::{
    account_data::AccountDataRow,
    accounts::{Account, AccountKind},
    appservices::instance_id,
    archive::ArchiveSetup,
    audit::{AuditCheck, AuditEntry, AuditFilter},
    backups::{Backup, BackupAside, BackupSession},
    changes::Changes,
    classes::{CLASSES_MAX, Disposal, StoredClass},
    delayed_events::{DelayedEventStatus, FailedEvent, ScheduledEvent},
    device_lists::DeviceLists,
    devices::{Device, OpenIdToken, TokenOwner},
    directory::{RegistrationToken, ReportRow},
    entered_rooms::{EnteredRoom, StagedChange},
    epochs::Epoch,
    file_references::files_of,
    graph::GraphEvent,
    groups::{Group, GroupRoomChange},
    history_purges::{HistoryPurge, HistoryRow, PurgeStatus, PurgedPage},
    holdings::{Holding, Orphans},
    holds::{MediaRemoval, OriginalEvent, StoredHold},
    holes::Hole,
    hooks::{HookGroup, StoredHook},
    invitation_mails::InvitationMail,
    invitations::Invitation,
    keys::{ClaimableKey, KeySignature},
    media::{MediaRow, MediaTotal},
    members::{ListedRoom, Member, Membership},
    outgoing::{Lane, Outgoing, OutgoingItem},
    privacy::{Erasure, KeepRules, PersonEntry},
    provisioning::{LinkedGroup, LinkedPerson, ScimToken},
    pushers::{PushRoute, StoredPusher},
    receipts::StoredReceipt,
    recovery::{Consent, EndReason, StoredRequest, StoredSealedKeys},
    relations::{AnnotationQuery, Relation, RelationQuery, ThreadSummary},
    remote_devices::RemoteDeviceList,
    remote_people::{RemoteName, SitePerson},
    retention::{Lifetimes, RoomLifetime},
    room_servers::server_of,
    rooms::{Purge, RoomMark, RoomRow},
    search::{SearchKey, SearchTerm},
    shutdowns::Shutdown,
    sign_in::StoredGrant,
    state_lines::StateRef,
    sticky_events::{StickyRow, StickyUsage},
    timeline::{StoredEvent, TimelineEntry, TimelinePage},
    to_device::{QueuedMessage, QueuedMessages},
    words::words,
};
pub use overlay::Overlay;
pub use pool::Store;
pub use reader::{FollowerBatch, Reader};
pub use schema::layout::format_version;
pub use scrub::{Scrub, ScrubCursor};
pub use table_set::{Schema, TableSet, register_table_sets};
pub use write::{Origin, Write};
pub use writer::{Observer, Writer};

/// An error of the store.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// SQLite returned an error.
    #[error("database: {0}")]
    Sqlite(#[source] rusqlite::Error),
    /// A number is larger than the store supports.
    #[error("a number is out of range")]
    NumberOutOfRange,
    /// A read exceeded its time limit.
    #[error("the read timed out")]
    Timeout,
    /// A record is damaged or has a newer format.
    #[error("record {seq} of the log cannot be read: {why}")]
    Record {
        /// The record.
        seq: u64,
        /// The reason.
        why: String,
    },
    /// The disk has lost or changed a part of the database.
    #[error("{0}")]
    Damaged(String),
    /// The log has a feature level that this program does not support.
    #[error("{}", alphorn_model::feature_level::too_high(*level))]
    Newer {
        /// The level of the log.
        level: u32,
    },
    /// The program has not called [`register_table_sets`].
    #[error("the program has not registered the tables of its features")]
    TablesUnregistered,
    /// A file could not be read or written.
    #[error("file: {0}")]
    Io(#[from] std::io::Error),
    /// A derived table contradicts the log.
    #[error("the store is inconsistent: {0}; run `alphorn store rebuild`")]
    Inconsistent(String),
}

impl From<rusqlite::Error> for StoreError {
    fn from(error: rusqlite::Error) -> Self {
        match error {
            // Of all parameters of statements, only unsigned numbers can fail to convert.
            rusqlite::Error::ToSqlConversionFailure(_) => Self::NumberOutOfRange,
            // Only the deadline interrupts statements.
            error if error.sqlite_error_code() == Some(rusqlite::ErrorCode::OperationInterrupted) => {
                Self::Timeout
            }
            error => Self::Sqlite(error),
        }
    }
}

/// The result of store functions.
pub type Result<T> = std::result::Result<T, StoreError>;
