//! What drills need from the other parts of the program.

use std::time::Duration;

use alphorn_engine::ReadError;
use alphorn_model::{OwnedRoomId, Refusal, TimestampMs, alert::Language};
use alphorn_store::Reader;
use futures_util::future::BoxFuture;

use crate::{conditions::ClusterView, plan::Kind};

/// Alerts and backups.
pub trait Host: Send + Sync + 'static {
    /// The language of messages.
    fn language(&self) -> Language;

    /// Returns who is on duty in a rota. Without one, these are the officers.
    ///
    /// # Errors
    /// If the store fails.
    fn duty_officers(
        &self,
        reader: &Reader<'_>,
        rota: Option<&str>,
        at: TimestampMs,
    ) -> Result<Vec<String>, ReadError>;

    /// Returns true if the last rehearsal of a restore has worked, and is recent.
    ///
    /// # Errors
    /// If the store fails.
    fn has_proven_restore(&self, reader: &Reader<'_>, now: TimestampMs) -> Result<bool, ReadError>;

    /// Checks that a token belongs to a source of alerts that is a watcher.
    ///
    /// # Errors
    /// If it does not.
    fn check_watcher(&self, reader: &Reader<'_>, source: &str, token: &str) -> Result<(), ReadError>;

    /// Sends a message to a person, once for each key.
    fn tell<'a>(&'a self, user: &'a str, key: &'a str, text: &'a str) -> BoxFuture<'a, Result<(), Refusal>>;

    /// Returns `known` if the server can still write there, and otherwise a new room with this name.
    fn open_room<'a>(
        &'a self,
        known: Option<OwnedRoomId>,
        name: &'a str,
    ) -> BoxFuture<'a, Result<OwnedRoomId, Refusal>>;

    /// Sends a message to that room, once for each key. Those of `people` who were never in it join first.
    fn publish<'a>(
        &'a self,
        room: &'a OwnedRoomId,
        people: &'a [String],
        key: &'a str,
        text: &'a str,
    ) -> BoxFuture<'a, Result<(), Refusal>>;

    /// Opens an incident for the duty officer, once for each id.
    fn open_incident<'a>(
        &'a self,
        id: &'a str,
        title: &'a str,
        text: &'a str,
        rota: Option<&'a str>,
    ) -> BoxFuture<'a, Result<(), Refusal>>;
}

/// The machine of this node, in its cluster. Errors are sentences for operators.
pub trait Machine: Send + Sync + 'static {
    /// The number of the node.
    fn node(&self) -> u32;

    /// The name of its site. The first site has none.
    fn site(&self) -> String;

    /// Observes the cluster.
    fn observe(&self) -> BoxFuture<'_, Result<ClusterView, String>>;

    /// Takes the lease `maintenance` for a drill.
    fn begin_turn(&self) -> BoxFuture<'_, Result<(), String>>;

    /// Returns that lease if a drill holds it for this node. It fails until node and log server are up to date.
    fn end_turn(&self) -> BoxFuture<'_, Result<(), String>>;

    /// Injects a fault that ends this process. A log server stays down for at most `duration`.
    ///
    /// # Errors
    /// If nothing was stopped.
    fn inject(&self, kind: Kind, duration: Duration) -> Result<(), String>;

    /// Returns true while the log server is kept down.
    fn has_fault(&self) -> bool;

    /// Lets the log server start before that time is over.
    fn undo_fault(&self);
}
