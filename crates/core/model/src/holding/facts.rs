//! Which holdings each kind of fact can change.
//!
//! The matches have no wildcard, so a new kind of fact does not compile until it is declared here. Ask of it: does it give
//! somebody a secret or a destination, make somebody the only one who can manage something, or name somebody?

#![deny(clippy::wildcard_enum_match_arm)]

use super::{HAND_OVER, HoldingKind as Kind};
use crate::{
    Fact,
    fact::{self, AuditAction},
};

/// The kinds whose id is the account that they concern.
const OF_ACCOUNT: &[Kind] =
    &[Kind::Invitation, Kind::SignInCode, Kind::Password, Kind::Administrator, Kind::Bot, Kind::Deputy];

/// The part of the register that a fact can change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Affected<'a> {
    /// The kinds.
    pub kinds: &'static [Kind],
    /// The id of the thing.
    pub id: &'a str,
    /// Whether `id` is a user whose state or roles may have changed, which concerns all that they hold.
    pub changes_standing: bool,
}

impl<'a> Affected<'a> {
    const NOTHING: Self = Self::things(&[], "");

    const fn things(kinds: &'static [Kind], id: &'a str) -> Self {
        Self { kinds, id, changes_standing: false }
    }

    const fn account(user: &'a str) -> Self {
        Self { kinds: OF_ACCOUNT, id: user, changes_standing: true }
    }

    /// `subject` is the id of the record's aggregate.
    #[must_use]
    pub fn by(fact: &'a Fact, subject: &'a str) -> Self {
        match fact {
            Fact::Account(fact) => of_account(fact, subject),
            Fact::Administration(fact) => of_administration(fact),
            Fact::Alert(fact) => of_alert(fact),
            Fact::AlertProgress(fact) => of_alert_progress(fact),
            Fact::AlertSetup(fact) => of_alert_setup(fact, subject),
            Fact::Approval(fact) => of_approval(fact, subject),
            Fact::Appservice(fact) => of_appservice(fact),
            Fact::Archive(fact) => of_archive(fact),
            Fact::Cap(fact) => of_cap(fact, subject),
            Fact::Compliance(fact) => of_compliance(fact),
            Fact::DelayedEvent(fact) => of_delayed_event(fact),
            Fact::Directory(fact) => of_directory(fact),
            Fact::Evidence(fact) => of_evidence(fact),
            Fact::Group(fact) => of_group(fact),
            Fact::Hook(fact) => of_hook(fact),
            Fact::Identity(fact) => of_identity(fact),
            Fact::Import(fact) => of_import(fact),
            Fact::Incident(fact) => of_incident(fact),
            Fact::Journal(fact) => of_journal(fact),
            Fact::Keys(fact) => of_keys(fact),
            Fact::Log(fact) => of_log(fact),
            Fact::Mail(fact) => of_mail(fact, subject),
            Fact::Media(fact) => of_media(fact),
            Fact::Meeting(fact) => of_meeting(fact, subject),
            Fact::Privacy(fact) => of_privacy(fact),
            Fact::Provisioning(fact) => of_provisioning(fact),
            Fact::Push(fact) => of_push(fact),
            Fact::Recovery(fact) => of_recovery(fact),
            Fact::RemoteKeys(fact) => of_remote_keys(fact),
            Fact::Room(fact) => of_room(fact, subject),
            Fact::Rota(fact) => of_rota(fact, subject),
            Fact::ServerKeys(fact) => of_server_keys(fact),
            Fact::SignIn(fact) => of_sign_in(fact, subject),
            Fact::Source(fact) => of_source(fact, subject),
            Fact::Webhook(fact) => of_webhook(fact),
        }
    }
}

fn of_action(action: &AuditAction) -> Affected<'_> {
    let target = action.target.as_deref().unwrap_or_default();
    match action.action.as_str() {
        // No other fact says who has received the token.
        "hooks.bot_token" => Affected::things(&[Kind::Bot], target),
        HAND_OVER => {
            let (name, id) = target.split_once(':').unwrap_or_default();
            let all: &'static [Kind] = &Kind::ALL;
            let kind = all.iter().find(|kind| kind.as_str() == name);
            Affected::things(kind.map(std::slice::from_ref).unwrap_or_default(), id)
        }
        _ => Affected::NOTHING,
    }
}

const fn of_account<'a>(fact: &fact::AccountFact, subject: &'a str) -> Affected<'a> {
    use fact::AccountFact as F;
    match fact {
        F::Registered { .. }
        | F::Deactivated { .. }
        | F::Reactivated { .. }
        | F::AdminChanged { .. }
        | F::LockChanged { .. }
        | F::SuspensionChanged { .. }
        | F::GuestUpgraded { .. } => Affected::account(subject),
        F::PasswordChanged { .. } | F::InvitationSet { .. } | F::InvitationEnded { .. } => {
            Affected::things(&[Kind::Invitation, Kind::Password], subject)
        }
        F::AccessKeyAdded { .. }
        | F::AccessKeyRemoved { .. }
        | F::AccountDataSet { .. }
        | F::BindingChanged { .. }
        | F::Confined { .. }
        | F::DeviceCreated { .. }
        | F::DeviceDeleted { .. }
        | F::DeviceRenamed { .. }
        | F::FieldImported { .. }
        | F::FilterStored { .. }
        | F::FollowedUp { .. }
        | F::InviteDequeued { .. }
        | F::InviteQueued { .. }
        | F::OpenIdIssued { .. }
        | F::PeekChanged { .. }
        | F::ProfileChanged { .. }
        | F::PusherRemoved { .. }
        | F::PusherSet { .. }
        | F::ReceiptMoved { .. }
        | F::RoomForgotten { .. }
        | F::ThreepidChanged { .. }
        | F::TokenIssued { .. }
        | F::TokensRevoked { .. } => Affected::NOTHING,
    }
}

fn of_administration(fact: &fact::AdministrationFact) -> Affected<'_> {
    use fact::AdministrationFact as F;
    match fact {
        F::Acted(action) => of_action(action),
        F::SettingsChanged { .. } => Affected::NOTHING,
    }
}

const fn of_alert(fact: &fact::AlertFact) -> Affected<'_> {
    use fact::AlertFact as F;
    match fact {
        F::ClockChanged { .. }
        | F::Closed { .. }
        | F::InternetExcluded { .. }
        | F::MeetingOpened { .. }
        | F::OriginReported { .. }
        | F::Raised { .. }
        | F::ShortfallReported { .. }
        | F::StepTaken { .. }
        | F::RecipientsAdded { .. }
        | F::TakenOver { .. }
        | F::Updated { .. }
        | F::WordsRecorded { .. } => Affected::NOTHING,
    }
}

const fn of_alert_progress(fact: &fact::AlertProgressFact) -> Affected<'_> {
    use fact::AlertProgressFact as F;
    match fact {
        F::Answered { .. }
        | F::AttemptEnded { .. }
        | F::AttemptStarted { .. }
        | F::CalledBack { .. }
        | F::HelpAlerted { .. }
        | F::PartDelivered { .. }
        | F::ProviderUsed { .. }
        | F::Reached { .. }
        | F::Remarked { .. }
        | F::RepliesProcessed { .. }
        | F::ReplyNoted { .. }
        | F::SiteFailed { .. }
        | F::SiteReported { .. }
        | F::StoodIn { .. }
        | F::SoundReported { .. }
        | F::TextDelivered { .. }
        | F::TextLost { .. } => Affected::NOTHING,
    }
}

fn of_alert_setup<'a>(fact: &'a fact::AlertSetupFact, subject: &'a str) -> Affected<'a> {
    use fact::AlertSetupFact as F;
    match fact {
        F::RolesChanged { .. } => Affected::account(subject),
        F::ContactChanged { .. } => Affected::things(&[Kind::Deputy], subject),
        F::TemplateChanged { id, .. } => Affected::things(&[Kind::Template], id),
        F::PlaceChanged { id, .. } | F::PlaceLinked { id, .. } => Affected::things(&[Kind::PlaceLink], id),
        F::EntryChanged { .. }
        | F::FolderChanged { .. }
        | F::FolderCopied { .. }
        | F::RoomAssigned { .. } => Affected::NOTHING,
    }
}

const fn of_approval<'a>(fact: &fact::ApprovalFact, subject: &'a str) -> Affected<'a> {
    use fact::ApprovalFact as F;
    match fact {
        F::Enacted { .. } | F::Suspended { .. } => Affected::things(&[Kind::Policy], subject),
        F::Advanced { .. }
        | F::Decided { .. }
        | F::KeyConfirmed { .. }
        | F::ProposalChanged { .. }
        | F::Requested { .. } => Affected::NOTHING,
    }
}

fn of_appservice(fact: &fact::AppserviceFact) -> Affected<'_> {
    use fact::AppserviceFact as F;
    match fact {
        F::Registered { id, .. } | F::Removed { id } => Affected::things(&[Kind::Bridge], id),
        F::BacklogDiscarded { .. } | F::PauseChanged { .. } | F::RoomListed { .. } => Affected::NOTHING,
    }
}

const fn of_archive(fact: &fact::ArchiveFact) -> Affected<'_> {
    use fact::ArchiveFact as F;
    match fact {
        F::ArchiverSeen { .. }
        | F::Checked { .. }
        | F::EarlierMessagesCounted { .. }
        | F::Installed { .. }
        | F::KeyReplaced { .. }
        | F::MessagesRead { .. }
        | F::MessagesSelected { .. }
        | F::ReviewDecided { .. }
        | F::ReviewRulesChanged { .. }
        | F::ShareProved { .. }
        | F::SupervisorInstalled { .. } => Affected::NOTHING,
    }
}

const fn of_cap<'a>(fact: &fact::CapFact, subject: &'a str) -> Affected<'a> {
    use fact::CapFact as F;
    match fact {
        F::Saved { .. } | F::Deleted { .. } => Affected::things(&[Kind::CapSource], subject),
        F::FeedChecked { .. } | F::Processed { .. } | F::Received { .. } | F::StateChanged { .. } => {
            Affected::NOTHING
        }
    }
}

const fn of_compliance(fact: &fact::ComplianceFact) -> Affected<'_> {
    use fact::ComplianceFact as F;
    match fact {
        F::CaseAdvanced { .. }
        | F::CaseRequested { .. }
        | F::ChangeProposed { .. }
        | F::ClassSaved { .. }
        | F::ContentCheckRecorded { .. }
        | F::ContentRuleSaved { .. }
        | F::DisposalResumed { .. }
        | F::DisposalStopped { .. }
        | F::HoldPlaced { .. }
        | F::HoldReleased { .. }
        | F::KeptEventsDestroyed { .. }
        | F::ProposalEnded { .. }
        | F::ProtectionChecked { .. }
        | F::RolesChanged { .. }
        | F::RoomClassified { .. }
        | F::SegmentDisposed { .. }
        | F::SegmentStamped { .. }
        | F::SegmentWritten { .. } => Affected::NOTHING,
    }
}

const fn of_delayed_event(fact: &fact::DelayedEventFact) -> Affected<'_> {
    use fact::DelayedEventFact as F;
    match fact {
        F::ContentExpired { .. } | F::Ended { .. } | F::Restarted { .. } | F::Scheduled { .. } => {
            Affected::NOTHING
        }
    }
}

fn of_directory(fact: &fact::DirectoryFact) -> Affected<'_> {
    use fact::DirectoryFact as F;
    match fact {
        F::RegistrationTokenSet { token, .. }
        | F::RegistrationTokenRemoved { token }
        | F::RegistrationTokenUsed { token } => Affected::things(&[Kind::RegistrationToken], token),
        F::AliasRemoved { .. }
        | F::AliasSet { .. }
        | F::PeopleCopied { .. }
        | F::ReportReopened { .. }
        | F::ReportResolved { .. }
        | F::Reported { .. } => Affected::NOTHING,
    }
}

const fn of_evidence(fact: &fact::EvidenceFact) -> Affected<'_> {
    use fact::EvidenceFact as F;
    match fact {
        F::AccessDecided { .. }
        | F::AccessReviewCompleted { .. }
        | F::DeadlineReminded { .. }
        | F::Declared { .. }
        | F::IncidentAssessed { .. }
        | F::ProbesReported { .. }
        | F::ReportSent { .. }
        | F::SignInsFailed { .. } => Affected::NOTHING,
    }
}

const fn of_group(fact: &fact::GroupFact) -> Affected<'_> {
    use fact::GroupFact as F;
    match fact {
        F::Created { .. }
        | F::Deleted { .. }
        | F::MembersChanged { .. }
        | F::Renamed { .. }
        | F::RoomAdded { .. }
        | F::RoomRemoved { .. }
        | F::RoomReplaced { .. }
        | F::RoomUpdated { .. } => Affected::NOTHING,
    }
}

fn of_hook(fact: &fact::HookFact) -> Affected<'_> {
    use fact::HookFact as F;
    match fact {
        F::Saved { id, .. } | F::Deleted(id) => Affected::things(&[Kind::Command, Kind::RoomHook], id),
        F::Advanced { .. } | F::GroupShown { .. } | F::Used { .. } => Affected::NOTHING,
    }
}

const fn of_identity(fact: &fact::IdentityFact) -> Affected<'_> {
    use fact::IdentityFact as F;
    match fact {
        F::Linked { .. } | F::Unlinked { .. } => Affected::NOTHING,
    }
}

const fn of_import(fact: &fact::ImportFact) -> Affected<'_> {
    use fact::ImportFact as F;
    match fact {
        F::Marked { .. } => Affected::NOTHING,
    }
}

const fn of_incident(fact: &fact::IncidentFact) -> Affected<'_> {
    use fact::IncidentFact as F;
    match fact {
        F::Admitted { .. }
        | F::Changed { .. }
        | F::Finished { .. }
        | F::Opened { .. }
        | F::Reminded { .. }
        | F::RoomAssigned { .. }
        | F::TemplateChanged { .. } => Affected::NOTHING,
    }
}

const fn of_journal(fact: &fact::JournalFact) -> Affected<'_> {
    use fact::JournalFact as F;
    match fact {
        F::EntryBegan { .. } | F::Truncated { .. } => Affected::NOTHING,
    }
}

const fn of_keys(fact: &fact::KeysFact) -> Affected<'_> {
    use fact::KeysFact as F;
    match fact {
        F::BackupCreated { .. }
        | F::BackupDeleted { .. }
        | F::BackupKeysDeleted { .. }
        | F::BackupKeysStored { .. }
        | F::BackupReinstated { .. }
        | F::BackupSetAside { .. }
        | F::BackupUpdated { .. }
        | F::CrossSigningUploaded { .. }
        | F::DehydratedDeviceSet { .. }
        | F::DeviceKeysUploaded { .. }
        | F::DeviceListChanged { .. }
        | F::FallbackKeyUsed { .. }
        | F::FallbackKeysUploaded { .. }
        | F::OneTimeKeyClaimed { .. }
        | F::OneTimeKeysUploaded { .. }
        | F::SignatureUploaded { .. }
        | F::ToDeviceReceived { .. }
        | F::ToDeviceSent { .. } => Affected::NOTHING,
    }
}

const fn of_log(fact: &fact::LogFact) -> Affected<'_> {
    use fact::LogFact as F;
    match fact {
        F::AuthenticationBegan { .. }
        | F::EpochBegan { .. }
        | F::FeatureLevelRaised { .. }
        | F::OutgoingTrimmed { .. }
        | F::WritingResumed { .. } => Affected::NOTHING,
    }
}

const fn of_mail<'a>(fact: &fact::MailFact, subject: &'a str) -> Affected<'a> {
    use fact::MailFact as F;
    match fact {
        F::InvitationRequested { .. } => Affected::things(&[Kind::Invitation], subject),
        F::InvitationDone { .. } | F::InvitationFailed { .. } => Affected::NOTHING,
    }
}

const fn of_media(fact: &fact::MediaFact) -> Affected<'_> {
    use fact::MediaFact as F;
    match fact {
        F::Adopted { .. }
        | F::Cached { .. }
        | F::Hidden { .. }
        | F::QuarantineChanged { .. }
        | F::Removed { .. }
        | F::Reserved { .. }
        | F::RoomNamed { .. }
        | F::Uploaded { .. } => Affected::NOTHING,
    }
}

const fn of_meeting<'a>(fact: &fact::MeetingFact, subject: &'a str) -> Affected<'a> {
    use fact::MeetingFact as F;
    match fact {
        F::Saved { .. } => Affected::things(&[Kind::Meeting], subject),
        F::Mailed { .. } | F::TelephoneAdded { .. } | F::TelephoneChanged { .. } => Affected::NOTHING,
    }
}

const fn of_privacy(fact: &fact::PrivacyFact) -> Affected<'_> {
    use fact::PrivacyFact as F;
    match fact {
        F::ContentErased { .. }
        | F::ErasureEnded { .. }
        | F::ErasureRequested { .. }
        | F::SearchCompacted { .. } => Affected::NOTHING,
    }
}

fn of_provisioning(fact: &fact::ProvisioningFact) -> Affected<'_> {
    use fact::ProvisioningFact as F;
    match fact {
        F::TokenCreated { id, .. } | F::TokenRevoked { id } => Affected::things(&[Kind::ScimToken], id),
        F::AdminByGroup { .. }
        | F::Assigned { .. }
        | F::GroupLinked { .. }
        | F::PasswordCached { .. }
        | F::PersonChanged { .. }
        | F::RemovalsConfirmed { .. }
        | F::Reported { .. }
        | F::RunRequested { .. } => Affected::NOTHING,
    }
}

const fn of_push(fact: &fact::PushFact) -> Affected<'_> {
    use fact::PushFact as F;
    match fact {
        F::CaughtUp { .. } | F::Delayed { .. } => Affected::NOTHING,
    }
}

const fn of_recovery(fact: &fact::RecoveryFact) -> Affected<'_> {
    use fact::RecoveryFact as F;
    match fact {
        F::KeysSealed { .. }
        | F::OfficerKeyPublished { .. }
        | F::RequestConsented { .. }
        | F::RequestMade { .. }
        | F::RequestRefused { .. }
        | F::RequestWithdrawn { .. }
        | F::SealedKeysRemoved { .. } => Affected::NOTHING,
    }
}

const fn of_remote_keys(fact: &fact::RemoteKeysFact) -> Affected<'_> {
    use fact::RemoteKeysFact as F;
    match fact {
        F::DeviceRemoved { .. }
        | F::ListBecameStale { .. }
        | F::ListUpdated { .. }
        | F::MessagesArrived { .. }
        | F::MessagesQueued { .. } => Affected::NOTHING,
    }
}

const fn of_room<'a>(fact: &fact::RoomFact, subject: &'a str) -> Affected<'a> {
    use fact::RoomFact as F;
    match fact {
        F::ClosureChanged { .. }
        | F::PurgeBegan { .. }
        | F::Entered { .. }
        | F::StagedStateApplied { .. } => Affected::things(&[Kind::Room], subject),
        // The store follows the leaders and members of rooms itself.
        F::DirectoryVisibility { .. }
        | F::Event { .. }
        | F::Expired { .. }
        | F::HistoryExtended { .. }
        | F::HistoryPurgeBegan { .. }
        | F::HistoryPurged { .. }
        | F::HoleNarrowed { .. }
        | F::HoleOpened { .. }
        | F::Opened { .. }
        | F::PurgeEnded { .. }
        | F::ShutdownBegan { .. }
        | F::ShutdownEnded { .. }
        | F::StateResolved { .. }
        | F::StateStaged { .. } => Affected::NOTHING,
    }
}

const fn of_rota<'a>(fact: &fact::RotaFact, subject: &'a str) -> Affected<'a> {
    use fact::RotaFact as F;
    match fact {
        F::Saved { .. } | F::Deleted { .. } | F::RosterRemoved { .. } | F::RosterSaved { .. } => {
            Affected::things(&[Kind::Rota], subject)
        }
        F::ChatSaved { .. }
        | F::DutyAnnounced { .. }
        | F::HandoverChanged { .. }
        | F::FeedChanged { .. }
        | F::MessageQueued { .. }
        | F::MessagesSent { .. }
        | F::NoteChanged { .. }
        | F::OverrideAdded { .. }
        | F::OverrideRemoved { .. }
        | F::ShiftsImported { .. }
        | F::SubscriptionChecked { .. }
        | F::SwapAsked { .. }
        | F::SwapClosed { .. } => Affected::NOTHING,
    }
}

const fn of_server_keys(fact: &fact::ServerKeysFact) -> Affected<'_> {
    use fact::ServerKeysFact as F;
    match fact {
        F::Rotated { .. } | F::Seen { .. } => Affected::NOTHING,
    }
}

const fn of_sign_in<'a>(fact: &fact::SignInFact, subject: &'a str) -> Affected<'a> {
    use fact::SignInFact as F;
    match fact {
        F::FactorSet { .. } | F::FactorRemoved { .. } => Affected::things(&[Kind::SignInCode], subject),
        F::CodeUsed { .. }
        | F::ConfirmationUsed { .. }
        | F::RefreshRepeated { .. }
        | F::RequestDecided { .. }
        | F::SessionGranted { .. }
        | F::SessionRefreshed { .. } => Affected::NOTHING,
    }
}

const fn of_source<'a>(fact: &fact::SourceFact, subject: &'a str) -> Affected<'a> {
    use fact::SourceFact as F;
    match fact {
        F::Saved { .. } | F::Deleted { .. } => Affected::things(&[Kind::Source, Kind::Watcher], subject),
        F::Called { .. }
        | F::MessageReceived { .. }
        | F::Paused { .. }
        | F::RequestRead { .. }
        | F::RequestRefused { .. }
        | F::RoutineReceived { .. }
        | F::RuleDeleted { .. }
        | F::RuleSaved { .. }
        | F::SignalReceived { .. }
        | F::SignalResolved { .. }
        | F::SignalsAlerted { .. } => Affected::NOTHING,
    }
}

fn of_webhook(fact: &fact::WebhookFact) -> Affected<'_> {
    use fact::WebhookFact as F;
    match fact {
        F::Saved { id, .. } | F::Deleted(id) => Affected::things(&[Kind::Webhook], id),
        F::Attempted { .. } | F::TestRequested { .. } => Affected::NOTHING,
    }
}
