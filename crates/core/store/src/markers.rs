//! Change markers: the last record that changed a kind of data of one user or room. Readers use them to skip queries whose
//! result cannot have changed.
//!
//! Triggers of the writing connection set the markers, so no statement can forget one, and a marker is set before readers
//! see the change. Keys share a fixed number of markers. A marker can therefore be too high, but never too low.
//! Only insertions into the timeline have no trigger: their record must also update the row of the room.

use std::{
    hash::{DefaultHasher, Hash as _, Hasher as _},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::SeqCst},
    },
};

use alphorn_model::Seq;
use rusqlite::{Connection, functions::FunctionFlags, types::ValueRef};

/// The number of markers of each kind.
const MARKERS_PER_KIND: usize = 16_384;

/// A kind of data.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Kind {
    /// Account data, by user.
    AccountData,
    /// To-device messages, by recipient.
    Inbox,
    /// One-time keys and fallback keys, by user.
    Keys,
    /// Memberships, by user.
    Memberships,
    /// The row and the timeline of a room.
    Room,
    /// State and memberships, by room.
    State,
    /// Receipts, by room.
    Receipts,
    /// Receipts, by user.
    OwnReceipts,
    /// Filters, by user.
    Filters,
    /// Devices, their keys, cross-signing keys and signatures, by user.
    PublicKeys,
    /// Signatures, by signer.
    Signatures,
    /// The row of an event.
    Event,
    /// Relations, by the event that they refer to.
    Relations,
    /// All accounts.
    Accounts,
    /// All profiles.
    Profiles,
    /// The device lists and key signatures of all users.
    DeviceLists,
    /// What other servers receive.
    Outgoing,
    /// All pushers.
    Pushers,
    /// The settings of the server, and the classes of rooms.
    Settings,
}

const KINDS: usize = Kind::Settings as usize + 1;

/// The watched tables, with the column that contains the key. It must be part of the primary key: the row that
/// `INSERT OR REPLACE` deletes runs no trigger.
const WATCHED: &[(Kind, &str, Option<&str>)] = &[
    (Kind::AccountData, "account_data", Some("user")),
    (Kind::Inbox, "to_device", Some("user")),
    (Kind::Keys, "one_time_keys", Some("user")),
    (Kind::Keys, "fallback_keys", Some("user")),
    (Kind::Memberships, "members", Some("user")),
    (Kind::Room, "rooms", Some("nid")),
    (Kind::Room, "timeline", Some("room")),
    (Kind::State, "members", Some("room")),
    (Kind::State, "current_state", Some("room")),
    (Kind::State, "state_history", Some("room")),
    (Kind::State, "entered_rooms", Some("room")),
    (Kind::State, "holes", Some("room")),
    (Kind::State, "history_purges", Some("room")),
    (Kind::Receipts, "receipts", Some("room")),
    (Kind::OwnReceipts, "receipts", Some("user")),
    (Kind::Filters, "filters", Some("user")),
    (Kind::PublicKeys, "devices", Some("user")),
    (Kind::PublicKeys, "device_keys", Some("user")),
    (Kind::PublicKeys, "device_list_changes", Some("user")),
    (Kind::PublicKeys, "cross_signing", Some("user")),
    (Kind::PublicKeys, "key_signatures", Some("target_user")),
    (Kind::Signatures, "key_signatures", Some("signer")),
    (Kind::Event, "events", Some("event_id")),
    (Kind::Relations, "relations", Some("parent")),
    (Kind::Accounts, "accounts", None),
    (Kind::Profiles, "profiles", None),
    (Kind::DeviceLists, "device_list_changes", None),
    (Kind::DeviceLists, "key_signatures", None),
    (Kind::Outgoing, "outgoing", None),
    (Kind::Pushers, "pushers", None),
    (Kind::Settings, "settings", None),
    (Kind::Settings, "classes", None),
    (Kind::Settings, "archive", None),
    (Kind::Settings, "supervisor", None),
];

/// Identifies a marker.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Marker(usize);

impl Marker {
    fn new(kind: usize, key: ValueRef<'_>) -> Self {
        let number = match key {
            ValueRef::Integer(number) => number.cast_unsigned(),
            ValueRef::Text(text) => {
                let mut hasher = DefaultHasher::new();
                text.hash(&mut hasher);
                hasher.finish()
            }
            _ => 0,
        };
        Self(kind * MARKERS_PER_KIND + usize::from(number as u16) % MARKERS_PER_KIND)
    }
}

impl Kind {
    /// The marker for the data of a user.
    pub(crate) fn of_user(self, user: &str) -> Marker {
        Marker::new(self as usize, ValueRef::Text(user.as_bytes()))
    }

    /// The marker for the data of an event.
    pub(crate) fn of_event(self, event_id: &str) -> Marker {
        Marker::new(self as usize, ValueRef::Text(event_id.as_bytes()))
    }

    /// The marker for the data of a room.
    pub(crate) fn of_room(self, nid: i64) -> Marker {
        Marker::new(self as usize, ValueRef::Integer(nid))
    }

    /// The marker of a kind that has no key.
    pub(crate) fn of_server(self) -> Marker {
        Marker::new(self as usize, ValueRef::Null)
    }
}

/// All markers of a store.
pub(crate) struct Markers {
    changed_at: Box<[AtomicU64]>,
    /// The record that the writer is applying.
    applying: AtomicU64,
}

impl Markers {
    /// Creates the markers of a store whose last record is `applied`. Any data may have changed in that record.
    pub(crate) fn new(applied: Seq) -> Self {
        let changed_at = (0..KINDS * MARKERS_PER_KIND).map(|_| AtomicU64::new(applied)).collect();
        Self { changed_at, applying: AtomicU64::new(applied) }
    }

    /// Creates the triggers. They belong to the connection, and end when their table is dropped.
    pub(crate) fn watch(self: &Arc<Self>, connection: &Connection) -> rusqlite::Result<()> {
        let markers = Arc::clone(self);
        connection.create_scalar_function("mark_changed", 2, FunctionFlags::SQLITE_UTF8, move |call| {
            if let Some(marker) = markers.changed_at.get(Marker::new(call.get(0)?, call.get_raw(1)).0) {
                marker.fetch_max(markers.applying.load(SeqCst), SeqCst);
            }
            Ok(true)
        })?;
        for (kind, table, column) in WATCHED {
            let kind = *kind as usize;
            let mark = |row: &str| match column {
                Some(column) => format!("SELECT mark_changed({kind}, {row}.{column});"),
                None => format!("SELECT mark_changed({kind}, NULL);"),
            };
            for (change, body) in
                [("INSERT", mark("new")), ("UPDATE", mark("old") + &mark("new")), ("DELETE", mark("old"))]
            {
                // A record that adds events also moves the head of their room. A trigger would make SQLite copy each page
                // before each insertion.
                if (*table, change) == ("timeline", "INSERT") {
                    continue;
                }
                connection.execute_batch(&format!(
                    "CREATE TEMP TRIGGER IF NOT EXISTS {table}_{kind}_{change} AFTER {change} ON main.{table} \
                     BEGIN {body} END"
                ))?;
            }
        }
        Ok(())
    }

    /// Sets the record to which the following changes belong.
    pub(crate) fn begin_record(&self, seq: Seq) {
        self.applying.store(seq, SeqCst);
    }

    /// Returns true if no record after `seq` has changed the data, including records that are not committed yet.
    pub(crate) fn is_unchanged(&self, marker: Marker, seq: Seq) -> bool {
        self.changed_at(marker) <= seq
    }

    /// Returns a record after which the data has not changed.
    pub(crate) fn changed_at(&self, marker: Marker) -> Seq {
        self.changed_at.get(marker.0).map_or(Seq::MAX, |changed_at| changed_at.load(SeqCst))
    }
}
