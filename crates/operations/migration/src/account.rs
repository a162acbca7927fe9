//! An account as imports and exports transfer it: a list of items, each of which is added, changed or removed alone.

use alphorn_engine::{BcryptHash, Engine};
use alphorn_model::{
    Fact, OwnedEventId, OwnedRoomId, OwnedUserId, Position, RawJson, TimestampMs,
    fact::{AccountFact, FollowUp, IdentityFact, KeysFact, ProvisioningFact},
    provisioning::DirectoryPerson,
};
use serde::{Deserialize, Serialize};

/// An account.
#[derive(Serialize, Deserialize)]
pub(crate) struct Account {
    pub(crate) user_id: OwnedUserId,
    pub(crate) created_at: TimestampMs,
    pub(crate) guest: bool,
    pub(crate) appservice: Option<String>,
    /// Devices precede their tokens and keys.
    pub(crate) items: Vec<Item>,
}

/// A part of an account.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Item {
    Password { hash: String, pepper: String },
    Admin {},
    Locked {},
    Suspended {},
    Deactivated { erased: bool },
    Profile { key: String, value: RawJson },
    Address { medium: String, address: String, validated_at: TimestampMs },
    Identity { issuer: String, subject: String },
    DirectoryEntry { entry: Box<DirectoryPerson>, holds_lock: bool, admin_by_group: bool },
    Device { device: String, name: Option<String> },
    DehydratedDevice { device: String, data: RawJson },
    Token(Token),
    DeviceKeys { device: String, keys: RawJson },
    OneTimeKey { device: String, id: String, key: RawJson },
    FallbackKey { device: String, id: String, key: RawJson, used: bool },
    CrossSigningKey { usage: String, key: RawJson },
    Signature { user: OwnedUserId, key: String, signing_key: String, signature: String },
    Backup { version: u64, algorithm: String, auth_data: RawJson },
    AccountData { room: Option<OwnedRoomId>, kind: String, content: RawJson },
    Filter { id: String, definition: RawJson },
    Pusher { app_id: String, pushkey: String, device: String, pusher: RawJson },
}

/// The hashes of an access token and its refresh token.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Token {
    pub(crate) device: String,
    pub(crate) access_hash: String,
    pub(crate) expires_at: Option<TimestampMs>,
    pub(crate) refresh_hash: Option<String>,
    pub(crate) replaces_refresh: Option<String>,
}

/// Data of an account that can be large, or that refers to rooms and other accounts.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Contents {
    Receipts { user_id: OwnedUserId, receipts: Vec<Receipt>, forgotten: Vec<OwnedRoomId> },
    BackupSessions { user_id: OwnedUserId, version: u64, sessions: Vec<(String, String, RawJson)> },
    Inbox { user_id: OwnedUserId, device: String, messages: Vec<DeviceMessage> },
}

/// A read receipt.
#[derive(Serialize, Deserialize)]
pub(crate) struct Receipt {
    pub(crate) room: OwnedRoomId,
    pub(crate) kind: String,
    pub(crate) thread: Option<String>,
    pub(crate) event: OwnedEventId,
    pub(crate) ts: TimestampMs,
}

/// A message that waits for a device.
#[derive(Serialize, Deserialize)]
pub(crate) struct DeviceMessage {
    pub(crate) sender: OwnedUserId,
    #[serde(rename = "type")]
    pub(crate) kind: String,
    pub(crate) content: RawJson,
}

/// Limits a number to what the store can hold. A record that a cluster's nodes cannot apply would stop them all.
pub(crate) fn storable(number: u64) -> u64 {
    number.min(1 << 53)
}

/// Cancels follow-up work that the previous facts of the same record would cause.
pub(crate) const fn without_follow_up(what: FollowUp) -> Fact {
    Fact::Account(AccountFact::FollowedUp { what, up_to: Position::END })
}

impl Item {
    /// Returns what identifies the item in its account. The first word says what it is, for reports.
    pub(crate) fn key(&self) -> (&'static str, Vec<String>) {
        let key = |what, parts: &[&str]| (what, parts.iter().map(|part| (*part).to_owned()).collect());
        match self {
            Self::Password { .. } => key("passwords", &[]),
            Self::Admin {} => key("administrators", &[]),
            Self::Locked {} => key("locked accounts", &[]),
            Self::Suspended {} => key("suspended accounts", &[]),
            Self::Deactivated { .. } => key("deactivated accounts", &[]),
            Self::Profile { key: name, .. } => key("profile fields", &[name]),
            Self::Address { medium, address, .. } => key("addresses", &[medium, address]),
            Self::Identity { issuer, subject } => key("external identities", &[issuer, subject]),
            Self::DirectoryEntry { .. } => key("entries of directories", &[]),
            Self::Device { device, .. } => key("devices", &[device]),
            Self::DehydratedDevice { device, .. } => key("dehydrated devices", &[device]),
            Self::Token(token) => {
                key("tokens", &[&token.access_hash, token.refresh_hash.as_deref().unwrap_or_default()])
            }
            Self::DeviceKeys { device, .. } => key("device keys", &[device]),
            Self::OneTimeKey { device, id, .. } => key("one-time keys", &[device, id]),
            Self::FallbackKey { device, id, .. } => key("fallback keys", &[device, id]),
            Self::CrossSigningKey { usage, .. } => key("cross-signing keys", &[usage]),
            Self::Signature { user, key: target, signing_key, .. } => {
                key("key signatures", &[user.as_str(), target, signing_key])
            }
            Self::Backup { version, .. } => key("key backups", &[&version.to_string()]),
            Self::AccountData { room, kind, .. } => {
                key("account data", &[room.as_ref().map_or("", |room| room.as_str()), kind])
            }
            Self::Filter { id, .. } => key("filters", &[id]),
            Self::Pusher { app_id, pushkey, .. } => key("pushers", &[app_id, pushkey]),
        }
    }

    /// Returns the device with which the item disappears.
    pub(crate) fn device(&self) -> Option<&str> {
        match self {
            Self::Token(Token { device, .. })
            | Self::Device { device, .. }
            | Self::DeviceKeys { device, .. }
            | Self::OneTimeKey { device, .. }
            | Self::FallbackKey { device, .. }
            | Self::Pusher { device, .. } => Some(device),
            _ => None,
        }
    }

    /// Returns the facts that add or change the item.
    pub(crate) fn into_facts(self, engine: &Engine) -> Vec<Fact> {
        let fact = match self {
            Self::Password { hash, pepper } => AccountFact::PasswordChanged {
                password_hash: Some(BcryptHash { hash: &hash, pepper }.seal(engine)),
            },
            Self::Admin {} => AccountFact::AdminChanged { admin: true },
            Self::Locked {} => AccountFact::LockChanged { locked: true },
            Self::Suspended {} => AccountFact::SuspensionChanged { suspended: true },
            // The rooms bring their own membership events. One that this server wrote would end the room's import.
            Self::Deactivated { erased } => {
                let deactivated = Fact::Account(AccountFact::Deactivated { erase: erased });
                return vec![deactivated, without_follow_up(FollowUp::LeaveRooms)];
            }
            Self::Profile { key, value } => {
                let changed = Fact::Account(AccountFact::ProfileChanged { key, value: Some(value) });
                return vec![changed, without_follow_up(FollowUp::ShowProfile)];
            }
            Self::Address { medium, address, validated_at } => {
                AccountFact::ThreepidChanged { medium, address, validated_at: Some(storable(validated_at)) }
            }
            Self::Identity { issuer, subject } => {
                return vec![Fact::Identity(IdentityFact::Linked { issuer, subject })];
            }
            Self::DirectoryEntry { entry, holds_lock, admin_by_group } => {
                return vec![
                    Fact::Provisioning(ProvisioningFact::PersonChanged { person: entry, holds_lock }),
                    Fact::Provisioning(ProvisioningFact::AdminByGroup { granted: admin_by_group }),
                ];
            }
            Self::Device { device, name } => AccountFact::DeviceCreated { device, display_name: name },
            Self::Token(token) => AccountFact::TokenIssued {
                device: token.device,
                token_hash: token.access_hash,
                expires_at: token.expires_at.map(storable),
                refresh_hash: token.refresh_hash,
                replaces_refresh: token.replaces_refresh,
            },
            Self::AccountData { room, kind, content } => AccountFact::AccountDataSet { room, kind, content },
            Self::Filter { id, definition } => AccountFact::FilterStored { filter: id, definition },
            Self::Pusher { app_id, pushkey, device, pusher } => {
                AccountFact::PusherSet { app_id, pushkey, pusher, device }
            }
            keys => return keys.into_key_facts().into_iter().map(Fact::Keys).collect(),
        };
        vec![Fact::Account(fact)]
    }

    fn into_key_facts(self) -> Vec<KeysFact> {
        match self {
            Self::DehydratedDevice { device, data } => {
                vec![KeysFact::DehydratedDeviceSet { device: Some(device), data: Some(data) }]
            }
            Self::DeviceKeys { device, keys } => vec![KeysFact::DeviceKeysUploaded { device, keys }],
            Self::OneTimeKey { device, id, key } => {
                vec![KeysFact::OneTimeKeysUploaded { device, keys: [(id, key)].into() }]
            }
            Self::FallbackKey { device, id, key, used } => {
                let algorithm = id.split(':').next().unwrap_or_default().to_owned();
                let used = used.then(|| KeysFact::FallbackKeyUsed { device: device.clone(), algorithm });
                let uploaded = KeysFact::FallbackKeysUploaded { device, keys: [(id, key)].into() };
                std::iter::once(uploaded).chain(used).collect()
            }
            Self::CrossSigningKey { usage, key } => {
                let [master, self_signing, user_signing] = ["master", "self_signing", "user_signing"]
                    .map(|name| (name == usage).then(|| key.clone()));
                vec![KeysFact::CrossSigningUploaded { master, self_signing, user_signing }]
            }
            Self::Signature { user, key, signing_key, signature } => {
                vec![KeysFact::SignatureUploaded {
                    target_user: user,
                    target_key: key,
                    signing_key,
                    signature,
                }]
            }
            Self::Backup { version, algorithm, auth_data } => vec![
                KeysFact::BackupCreated {
                    version: storable(version),
                    algorithm,
                    auth_data: auth_data.clone(),
                },
                KeysFact::BackupUpdated { version: storable(version), auth_data },
            ],
            _ => Vec::new(),
        }
    }
}

/// Returns the fact that removes an item that its source no longer has, by its [`Item::key`]. Some items are only ever
/// replaced, or disappear with their device.
pub(crate) fn removal(what: &str, parts: &[String]) -> Option<Fact> {
    let fact = match (what, parts) {
        ("passwords", []) => AccountFact::PasswordChanged { password_hash: None },
        ("administrators", []) => AccountFact::AdminChanged { admin: false },
        ("locked accounts", []) => AccountFact::LockChanged { locked: false },
        ("suspended accounts", []) => AccountFact::SuspensionChanged { suspended: false },
        ("deactivated accounts", []) => AccountFact::Reactivated { password_hash: None },
        ("profile fields", [key]) => AccountFact::ProfileChanged { key: key.clone(), value: None },
        ("addresses", [medium, address]) => AccountFact::ThreepidChanged {
            medium: medium.clone(),
            address: address.clone(),
            validated_at: None,
        },
        ("devices", [device]) => AccountFact::DeviceDeleted { device: device.clone() },
        ("tokens", hashes) => AccountFact::TokensRevoked { hashes: hashes.to_vec() },
        ("account data", [room, kind]) => AccountFact::AccountDataSet {
            room: room.as_str().try_into().ok(),
            kind: kind.clone(),
            content: RawJson::from_text("{}".to_owned()).ok()?,
        },
        ("pushers", [app_id, pushkey]) => {
            AccountFact::PusherRemoved { app_id: app_id.clone(), pushkey: pushkey.clone() }
        }
        ("external identities", [issuer, subject]) => {
            return Some(Fact::Identity(IdentityFact::Unlinked {
                issuer: issuer.clone(),
                subject: subject.clone(),
            }));
        }
        ("dehydrated devices", _) => {
            return Some(Fact::Keys(KeysFact::DehydratedDeviceSet { device: None, data: None }));
        }
        ("one-time keys", [device, key]) => {
            return Some(Fact::Keys(KeysFact::OneTimeKeyClaimed {
                device: device.clone(),
                key: key.clone(),
            }));
        }
        ("key backups", [version]) => {
            return Some(Fact::Keys(KeysFact::BackupDeleted { version: storable(version.parse().ok()?) }));
        }
        _ => return None,
    };
    Some(Fact::Account(fact))
}
