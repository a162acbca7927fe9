//! Layer 0: types that all packages share: identifiers, facts and records of the log, positions and tokens, errors, and
//! the interfaces through which time, randomness and the log's destination are passed in. No input or output happens
//! here.

pub mod alert;
pub mod approval;
pub mod cap;
pub mod cluster_time;
pub mod compliance;
pub mod content_checks;
pub mod data_map;
pub mod entry;
pub mod error;
pub mod evidence;
pub mod fact;
pub mod feature_level;
pub mod folder;
pub mod form;
pub mod holding;
pub mod hook;
pub mod ids;
pub mod incident;
pub mod integration;
pub mod journal;
pub mod json;
pub mod meeting;
pub mod phone;
pub mod place;
pub mod ports;
pub mod position;
pub mod provisioning;
pub mod reach;
pub mod record;
pub mod relation;
pub mod release;
pub mod review;
pub mod rota;
pub mod secret;
pub mod site_alert;
pub mod source_inbox;
pub mod standing;
pub mod sticky;
pub mod telephone;
pub mod text;
pub mod windows_ids;
pub mod work_profile;

pub use error::{ErrorCode, Refusal};
pub use fact::Fact;
pub use ids::{
    EventId, OwnedDeviceId, OwnedEventId, OwnedRoomAliasId, OwnedRoomId, OwnedServerName, OwnedUserId,
    RoomAliasId, RoomId, RoomVersionId, ServerName, UserId,
};
pub use json::RawJson;
pub use ports::{
    AppendOutcome, ApplyOutcome, Clock, Digest, Entropy, LogEntry, RecordSink, SinkError, SystemClock,
    SystemEntropy,
};
pub use position::{Position, Seq, SyncToken};
pub use record::{Aggregate, Record, RecordId};
pub use relation::Relation;
pub use standing::{Role, Standing};

/// Milliseconds since the Unix epoch.
pub type TimestampMs = u64;

/// The length of a day without a clock change.
pub const DAY_MS: TimestampMs = 24 * 60 * 60 * 1000;
