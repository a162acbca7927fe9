//! Facts of an account: registration, devices and their tokens, profile, account data, receipts.

use serde::{Deserialize, Serialize};

use crate::{OwnedEventId, OwnedRoomId, Position, RawJson, TimestampMs};

/// Work in a user's rooms that follows from a change of the account.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FollowUp {
    /// Update the member events after a change of the display name or avatar. Specification: "Events on Change of
    /// Profile Information".
    ShowProfile,
    /// Leave all rooms after deactivation. Specification: "Account deactivation".
    LeaveRooms,
}

/// A change of an account. The aggregate is the user, so facts do not repeat the user id.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AccountFact {
    /// The account was created.
    Registered {
        /// Argon2id hash in PHC format; `None` if the account has no password.
        password_hash: Option<String>,
        /// Whether the user is a server administrator.
        #[serde(default)]
        admin: bool,
        /// Whether it is a guest account.
        #[serde(default)]
        guest: bool,
        /// The id of the application service that owns the account.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        appservice: Option<String>,
    },
    /// A guest account became a regular account with a password. Specification: "Guest Access".
    GuestUpgraded {
        /// Argon2id hash in PHC format.
        password_hash: String,
    },
    /// The account can do nothing but take part in the call and chat of one room. It is in the record that registers it.
    Confined {
        /// The room.
        room: OwnedRoomId,
        /// When the account has to be deactivated at the latest.
        until: TimestampMs,
    },
    /// The password was changed or removed. This ends an open invitation.
    PasswordChanged {
        /// Argon2id hash in PHC format.
        password_hash: Option<String>,
    },
    /// The account was deactivated: its password, devices, tokens, keys and profile were deleted.
    Deactivated {
        /// Whether the user requested erasure.
        erase: bool,
    },
    /// A deactivated account was reactivated with a new password.
    Reactivated {
        /// Argon2id hash in PHC format.
        password_hash: Option<String>,
    },
    /// Administrator rights were granted or revoked.
    AdminChanged {
        /// Whether the user is a server administrator now.
        admin: bool,
    },
    /// The account was locked or unlocked. Locking ends an open invitation. Specification: "Account locking".
    LockChanged {
        /// Whether the account is locked now.
        locked: bool,
    },
    /// The account was suspended or unsuspended. Specification: "Account suspension".
    SuspensionChanged {
        /// Whether the account is suspended now.
        suspended: bool,
    },
    /// A profile field was set or removed. Specification: "Profiles".
    ProfileChanged {
        /// `displayname`, `avatar_url`, `m.tz`, ...
        key: String,
        /// The JSON value; `None` if the field was removed.
        value: Option<RawJson>,
    },
    /// An administrator imported a profile field. Later imports rely on this value, because users can change their profile.
    FieldImported {
        /// The key of the profile field.
        key: String,
        /// The text in the list.
        value: String,
    },
    /// A device was created, or signed in again with the same id.
    DeviceCreated {
        /// The device id.
        device: String,
        /// The display name.
        display_name: Option<String>,
    },
    /// A device was renamed.
    DeviceRenamed {
        /// The device id.
        device: String,
        /// The display name.
        display_name: Option<String>,
    },
    /// A device was deleted, with its tokens, keys and to-device messages.
    DeviceDeleted {
        /// The device id.
        device: String,
    },
    /// An access token was issued for a device. Hashes are SHA-256 in URL-safe base64.
    TokenIssued {
        /// The device id.
        device: String,
        /// Hash of the access token.
        token_hash: String,
        /// When the access token expires.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        expires_at: Option<TimestampMs>,
        /// Hash of the refresh token that was issued with it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        refresh_hash: Option<String>,
        /// Hash of the refresh token that was used. The old pair of tokens becomes invalid when the new pair is used
        /// for the first time.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        replaces_refresh: Option<String>,
    },
    /// Access tokens and refresh tokens were revoked.
    TokensRevoked {
        /// Hashes of access and refresh tokens.
        hashes: Vec<String>,
    },
    /// Account data was set. Specification: "Client Config".
    AccountDataSet {
        /// The room; `None` for global account data.
        room: Option<OwnedRoomId>,
        /// `m.direct`, `m.push_rules`, `m.tag`, `m.fully_read`, ...
        kind: String,
        /// The content; `{}` if it was deleted.
        content: RawJson,
    },
    /// A filter was uploaded. Specification: "Filtering".
    FilterStored {
        /// The device id.
        filter: String,
        /// The definition.
        definition: RawJson,
    },
    /// A read receipt moved. Specification: "Receipts".
    ReceiptMoved {
        /// The room.
        room: OwnedRoomId,
        /// `m.read` or `m.read.private`.
        kind: String,
        /// `main` or the id of the thread root; `None` for an unthreaded receipt.
        thread: Option<String>,
        /// The last event that was read.
        event: OwnedEventId,
        /// When the receipt was sent.
        ts: TimestampMs,
    },
    /// The user forgot a room that they had left.
    RoomForgotten {
        /// The room.
        room: OwnedRoomId,
    },
    /// A pusher was set. Specification: "Push Notifications".
    PusherSet {
        /// The application id.
        app_id: String,
        /// The push key.
        pushkey: String,
        /// The pusher as the client sent it.
        pusher: RawJson,
        /// The device that set it.
        device: String,
    },
    /// A pusher was removed.
    PusherRemoved {
        /// The application id.
        app_id: String,
        /// The push key.
        pushkey: String,
    },
    /// A program received an access key.
    AccessKeyAdded {
        /// The SHA-256 hash of its random secret.
        hash: String,
        /// What it allows.
        kind: AccessKeyKind,
        /// The name by which the person recognises it.
        name: String,
    },
    /// An access key was revoked.
    AccessKeyRemoved {
        /// Its hash.
        hash: String,
    },
    /// An OpenID token was issued. Specification: "OpenID".
    OpenIdIssued {
        /// SHA-256 of the token.
        token_hash: String,
        /// When it expires.
        expires_at: TimestampMs,
        /// The device that requested it. Older tokens have none.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        device: Option<String>,
    },
    /// Follow-up work in rooms was completed for all changes up to a position.
    FollowedUp {
        /// The kind of work.
        what: FollowUp,
        /// The position of the last change that it covers.
        // Existing logs contain this name.
        #[serde(rename = "upto")]
        up_to: Position,
    },
    /// An invitation to the account was created: its code can be used once to set the password. It replaces an earlier
    /// invitation.
    InvitationSet {
        /// SHA-256 of the code, URL-safe base64.
        code_hash: String,
        /// When it expires.
        expires_at: TimestampMs,
        /// Whether using it signs out existing devices.
        #[serde(default)]
        log_out: bool,
    },
    /// The invitation was used or revoked.
    InvitationEnded {},
    /// A third-party identifier was added or removed.
    ThreepidChanged {
        /// `email` or `msisdn`.
        medium: String,
        /// The address.
        address: String,
        /// When it was validated; `None` if it was removed.
        validated_at: Option<TimestampMs>,
    },
    /// An identity server has published a third-party identifier of the account, or no longer does.
    BindingChanged {
        /// `email` or `msisdn`.
        medium: String,
        /// The address.
        address: String,
        /// The host of the identity server, perhaps with a port.
        id_server: String,
        /// Whether it is bound now.
        bound: bool,
    },
    /// An invite by address waits until the inviter's server turns it into an invite of this account.
    InviteQueued {
        /// A hash that identifies it.
        id: String,
        /// The room id.
        room: String,
        /// What the identity server has signed, sealed.
        claim: String,
    },
    /// An invite by address no longer waits.
    InviteDequeued {
        /// The hash that identifies it.
        id: String,
    },
    /// A device began or ceased to follow a room without joining it. Specification: MSC2753.
    PeekChanged {
        /// The device id.
        device: String,
        /// The room.
        room: OwnedRoomId,
        /// Whether it follows the room now.
        peeking: bool,
    },
}

/// What an access key allows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AccessKeyKind {
    /// Receiving and answering the person's alerts in the desktop program.
    Desktop,
    /// Signing in instead of the password.
    AppPassword,
}
