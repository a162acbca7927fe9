//! Facts: immutable, self-contained statements of what happened. All tables are derived from them. Fields may be added
//! with a default; meanings never change, and variants are never removed. Each variant and field has a
//! [feature level](crate::feature_level).

mod account;
mod administration;
mod alert;
mod approval;
mod appservice;
mod archive;
mod compliance;
mod delayed_event;
mod directory;
mod evidence;
mod graph;
mod group;
mod hook;
mod identity;
mod import;
mod incident;
mod journal;
mod keys;
mod log;
mod mail;
mod media;
mod meeting;
mod on_call;
mod privacy;
mod provisioning;
mod push;
mod recovery;
mod remote_keys;
mod room;
mod room_journal;
mod server_keys;
mod sign_in;

use serde::{Deserialize, Serialize};

pub use account::{AccessKeyKind, AccountFact, FollowUp};
pub use administration::{Actor, AdministrationFact, AuditAction};
pub use alert::{AlertFact, AlertProgressFact, AlertSetupFact, DeliveryKey, NewRecipient};
pub use approval::ApprovalFact;
pub use appservice::AppserviceFact;
pub use archive::{ArchiveFact, KeyGap};
pub use compliance::ComplianceFact;
pub use delayed_event::{DelayedEvent, DelayedEventError, DelayedEventFact};
pub use directory::{DirectoryFact, PeopleChanges};
pub use evidence::EvidenceFact;
pub use graph::{GraphDetails, StateBefore, StateChange};
pub use group::GroupFact;
pub use hook::HookFact;
pub use identity::IdentityFact;
pub use import::ImportFact;
pub use incident::{CapFact, IncidentFact};
pub use journal::{EntryHeader, JournalFact};
pub use keys::{KeysFact, ToDeviceMessage};
pub use log::LogFact;
pub use mail::MailFact;
pub use media::MediaFact;
pub use meeting::MeetingFact;
pub use on_call::{RotaFact, SourceFact, WebhookFact};
pub use privacy::PrivacyFact;
pub use provisioning::ProvisioningFact;
pub use push::{GatewayFailure, PushFact};
pub use recovery::{CONSENTS_NEEDED, REQUEST_LIFETIME_MS, RecoveryFact, RecoveryRequest, SealedKeys};
pub use remote_keys::RemoteKeysFact;
pub use room::{EventFact, Placement, RoomFact, Transaction};
pub use room_journal::{JOURNAL_SETTING, JournalPart, JournalSegment};
pub use server_keys::{OwnKey, ServerKey, ServerKeysFact};
pub use sign_in::{Authentication, Factor, FactorKind, GrantedSession, ProviderSession, SignInFact};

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
    /// About encryption across servers (aggregate: the user). These facts are written only when federation is enabled,
    /// because older versions of this program cannot read them.
    RemoteKeys(RemoteKeysFact),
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
    /// About a directory that provides people and groups (aggregates: user, server). These facts are written only when
    /// LDAP or SCIM is used, because older versions of this program cannot read them.
    Provisioning(ProvisioningFact),
    /// About approvals (aggregate: the policy, or the list of key officers). These facts are written only when approvals
    /// are used, because older versions of this program cannot read them.
    Approval(ApprovalFact),
    /// About application services (aggregate: the server). These facts are written only when services are registered,
    /// because older versions of this program cannot read them.
    Appservice(AppserviceFact),
    /// About the signing keys of other servers. These facts are written only with federation, because older versions of
    /// this program cannot read them.
    ServerKeys(ServerKeysFact),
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
    /// About webhooks of rooms and slash commands (aggregate: the hooks of a room). These facts are written only when hooks
    /// are used, because older versions of this program cannot read them.
    Hook(HookFact),
    /// About second factors, codes and OAuth sessions (aggregate: the user). These facts are written only when their
    /// feature is used, because older versions of this program cannot read them.
    SignIn(SignInFact),
    /// About invitations by e-mail (aggregate: the user). These facts are written only when e-mail is configured, because
    /// older versions of this program cannot read them.
    Mail(MailFact),
    /// About imports from other systems. These facts are written only by imports, because older versions of this program
    /// cannot read them.
    Import(ImportFact),
    /// About what auditors get as evidence: probes, failed sign-ins, declarations, access reviews and deadlines.
    Evidence(EvidenceFact),
    /// About the erasure of a person (aggregate: the user).
    Privacy(PrivacyFact),
    /// About external identities (aggregate: the user). This and the following kinds of facts are written only when their
    /// feature is used, because older versions of this program cannot read them.
    Identity(IdentityFact),
    /// About the sealed archive.
    Archive(ArchiveFact),
    /// About legal holds, classes of rooms, and the roles that manage them.
    Compliance(ComplianceFact),
    /// About notifications that wait for a push gateway (aggregate: the server).
    Push(PushFact),
    /// About a meeting (aggregate: the meeting).
    Meeting(MeetingFact),
}
