//! Facts: immutable, self-contained statements of what happened. All tables are derived from them. Fields may be added
//! with a default; meanings never change, and variants are never removed.

mod account;
mod administration;
mod alert;
mod approval;
mod delayed_event;
mod directory;
mod group;
mod incident;
mod journal;
mod keys;
mod log;
mod mail;
mod media;
mod on_call;
mod recovery;
mod room;

use serde::{Deserialize, Serialize};

pub use account::{AccountFact, FollowUp};
pub use administration::{Actor, AdministrationFact, AuditAction};
pub use alert::{AlertFact, AlertProgressFact, AlertSetupFact, DeliveryKey, NewRecipient};
pub use approval::ApprovalFact;
pub use delayed_event::{DelayedEvent, DelayedEventFact};
pub use directory::DirectoryFact;
pub use group::GroupFact;
pub use incident::{CapFact, IncidentFact};
pub use journal::{EntryHeader, JournalFact};
pub use keys::{KeysFact, ToDeviceMessage};
pub use log::LogFact;
pub use mail::MailFact;
pub use media::MediaFact;
pub use on_call::{RotaFact, SourceFact, WebhookFact};
pub use recovery::{CONSENTS_NEEDED, REQUEST_LIFETIME_MS, RecoveryFact, RecoveryRequest, SealedKeys};
pub use room::{EventFact, Placement, RoomFact, Transaction};

/// A fact, grouped by what it is about.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fact {
    /// About a room (aggregate: the room).
    Room(RoomFact),
    /// About an account (aggregate: the user).
    Account(AccountFact),
    /// About encryption keys and to-device messages (aggregate: the user).
    Keys(KeysFact),
    /// About room aliases, registration tokens and reports (aggregates: alias, server).
    Directory(DirectoryFact),
    /// About an uploaded file (aggregate: the media id).
    Media(MediaFact),
    /// About the log itself (aggregate: the server).
    Log(LogFact),
    /// About administration (aggregate: the one that the record changes, or the server).
    Administration(AdministrationFact),
    /// About history recovery (aggregate: the user). These facts are written only while history recovery is enabled,
    /// because older versions of this program cannot read them.
    Recovery(RecoveryFact),
    /// About delayed events (aggregate: the user). These facts are written only when clients schedule events, because older
    /// versions of this program cannot read them.
    DelayedEvent(DelayedEventFact),
    /// About groups of people (aggregate: the server). These facts are written only when groups are used, because older
    /// versions of this program cannot read them.
    Group(GroupFact),
    /// About approvals (aggregate: the policy, or the list of key officers). These facts are written only when approvals
    /// are used, because older versions of this program cannot read them.
    Approval(ApprovalFact),
    /// About an alert (aggregate: the alert). This and the next two kinds of facts are written only when alerts are used,
    /// because older versions of this program cannot read them.
    Alert(AlertFact),
    /// About messages and answers of alerts (aggregate: the progress of alerts).
    AlertProgress(AlertProgressFact),
    /// About templates, roles, contact details and rooms for alerts (aggregates: server, user).
    AlertSetup(AlertSetupFact),
    /// About entries of the emergency journal (aggregate: the journal).
    Journal(JournalFact),
    /// About an incident. This and the next kind of facts are written only when their feature is used, because older
    /// versions of this program cannot read them.
    Incident(IncidentFact),
    /// About warnings of an authority.
    Cap(CapFact),
    /// About a rota. This and the next two kinds of facts are written only when their feature is used, because older
    /// versions of this program cannot read them.
    Rota(RotaFact),
    /// About a system that raises alerts.
    Source(SourceFact),
    /// About a system that is notified of alerts.
    Webhook(WebhookFact),
    /// About invitations by e-mail (aggregate: the user). These facts are written only when e-mail is configured, because
    /// older versions of this program cannot read them.
    Mail(MailFact),
}
