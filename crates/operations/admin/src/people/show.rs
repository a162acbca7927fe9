//! `GET /people/{user_id}`, and the information that lists show about a person.

use alphorn_engine::{HistoryBackup, ReadError, history_backup};
use alphorn_http::{App, Json, Result};
use alphorn_model::{
    Refusal,
    work_profile::{DEPARTMENT, EMAIL},
};
use alphorn_store::{Account, Reader};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use crate::api::{AdminRequest, local_user};

/// The maximum number of rooms to count.
const ROOMS_COUNTED_MAX: u64 = 10_000;

/// A person, as in lists.
#[derive(Debug, Default, Serialize, JsonSchema)]
#[schemars(rename = "Person")]
pub(crate) struct PersonState {
    /// The user id.
    user_id: String,
    /// The display name.
    display_name: Option<String>,
    /// The `mxc:` URI of the avatar.
    avatar_url: Option<String>,
    /// The department.
    department: Option<String>,
    /// The e-mail address that colleagues see.
    email: Option<String>,
    /// Whether the account is an administrator of the server.
    administrator: bool,
    /// Whether it is a guest account.
    guest: bool,
    /// Whether the account is locked and can only sign out.
    locked: bool,
    /// Whether the account is suspended and can only read and leave rooms.
    suspended: bool,
    /// Whether the account is deactivated.
    deactivated: bool,
    /// Whether erasure was requested with the deactivation.
    erased: bool,
    /// Whether the account has a password. Without a password or an invitation, nobody can sign in.
    has_password: bool,
    /// The time when the open invitation expires, in milliseconds since the Unix epoch, or null if there is none.
    invitation_expires_at_ms: Option<u64>,
    /// The application service that owns the account.
    application_service: Option<String>,
    /// The time of creation, in milliseconds since the Unix epoch.
    created_at_ms: u64,
}

/// All information about a person.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct PersonDetails {
    /// The information shown in lists.
    person: PersonState,
    /// The devices that are signed in.
    devices: Vec<PersonDevice>,
    /// Whether the person could still read encrypted messages after all devices were signed out.
    history: PersonHistory,
    /// The number of joined rooms, counted up to 10,000.
    joined_rooms: u64,
    /// The groups to which the person belongs.
    groups: Vec<PersonGroup>,
    /// The pushers.
    pushers: Vec<PersonPusher>,
    /// E-mail addresses and phone numbers.
    contacts: Vec<PersonContact>,
    /// The number of files that the person uploaded.
    media_files: u64,
    /// The total size of these files in bytes.
    media_bytes: u64,
}

/// What a new device of the person could use to read encrypted history. The server has none of the keys.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct PersonHistory {
    /// The number of devices that are signed in.
    devices: usize,
    /// Whether the person has set up a recovery key.
    recovery_key: bool,
    /// The version of the key backup, or null if there is none.
    key_backup_version: Option<String>,
    /// The number of keys in the key backup.
    key_backup_keys: u64,
    /// Whether two recovery officers together can restore the person's keys.
    recovery_officers: bool,
    /// Whether a password unlocks the person's keys: the one that they last used in the web client.
    password: bool,
    /// The number of passkeys that unlock them.
    passkeys: usize,
    /// Whether signing out all devices would lose the encrypted history if the person has forgotten their password,
    /// because neither a recovery key nor recovery officers can open a key backup.
    lost_by_sign_out: bool,
}

impl From<HistoryBackup> for PersonHistory {
    fn from(found: HistoryBackup) -> Self {
        Self {
            devices: found.devices,
            recovery_key: found.recovery_key,
            key_backup_version: found.key_backup_version.map(|version| version.to_string()),
            key_backup_keys: found.key_backup_keys,
            recovery_officers: found.officers_open_backup,
            password: found.password_lock,
            passkeys: found.passkey_locks,
            lost_by_sign_out: found.lost_by_sign_out(),
        }
    }
}

/// A device that is signed in.
#[derive(Debug, Serialize, JsonSchema)]
struct PersonDevice {
    /// The id.
    device_id: String,
    /// The display name of the device.
    display_name: Option<String>,
    /// The time of the sign-in, in milliseconds since the Unix epoch.
    created_at_ms: u64,
    /// The time when this node last received a request from the device, in milliseconds since the Unix epoch. It is not
    /// preserved when the node restarts.
    last_seen_at_ms: Option<u64>,
    /// The IP address of that request.
    last_seen_address: Option<String>,
    /// The user agent of that request.
    last_seen_agent: Option<String>,
    /// Whether the device has uploaded encryption keys.
    has_keys: bool,
}

/// A group to which a person belongs.
#[derive(Debug, Serialize, JsonSchema)]
struct PersonGroup {
    /// The id.
    group_id: String,
    /// The name.
    name: String,
}

/// A pusher. Its key is secret and not included.
#[derive(Debug, Serialize, JsonSchema)]
struct PersonPusher {
    /// The application's id.
    app_id: String,
    /// The display name of the application.
    app_display_name: Option<String>,
    /// The display name of the device.
    device_display_name: Option<String>,
    /// `http` or `email`.
    kind: Option<String>,
}

/// An e-mail address or phone number.
#[derive(Debug, Serialize, JsonSchema)]
struct PersonContact {
    /// `email` or `msisdn`.
    medium: String,
    /// The address or phone number.
    address: String,
}

impl PersonState {
    /// A member of a group whose account is at another site. One whom that site no longer lists counts as locked.
    pub(crate) fn of_other_site(
        reader: &Reader<'_>,
        user_id: String,
    ) -> std::result::Result<Self, ReadError> {
        let profile = reader.site_person(&user_id)?.map(|person| person.profile);
        let text = |key: &str| profile.as_ref()?.get(key).cloned();
        Ok(Self {
            display_name: text("displayname"),
            avatar_url: text("avatar_url"),
            department: text(DEPARTMENT),
            locked: profile.is_none(),
            has_password: true,
            user_id,
            ..Self::default()
        })
    }
}

/// Returns the information that lists show about an account.
pub(crate) fn state_of(
    reader: &Reader<'_>,
    account: Account,
    now: u64,
) -> std::result::Result<PersonState, ReadError> {
    let text = |key: &str| -> std::result::Result<Option<String>, ReadError> {
        let value = reader.profile_field(&account.user, key)?;
        Ok(value.and_then(|value| serde_json::from_str(value.get()).ok()))
    };
    let invitation = reader.invitation(&account.user)?.filter(|found| found.expires_at > now);
    Ok(PersonState {
        display_name: text("displayname")?,
        avatar_url: text("avatar_url")?,
        department: text(DEPARTMENT)?,
        email: text(EMAIL)?,
        administrator: account.admin,
        guest: account.guest,
        locked: account.locked,
        suspended: account.suspended,
        deactivated: account.deactivated,
        erased: account.erased,
        has_password: account.password_hash.is_some() || account.has_directory_password,
        invitation_expires_at_ms: invitation.map(|found| found.expires_at),
        application_service: account.appservice,
        created_at_ms: account.created_at,
        user_id: account.user,
    })
}

pub(super) async fn show(call: AdminRequest<String>) -> Result<Json<PersonDetails>> {
    let user = local_user(&call.app, &call.path)?.to_string();
    let now = call.app.engine().now_ms();
    let mut details = call.app.engine().read(move |reader| details(reader, &user, now)).await?;
    for device in &mut details.devices {
        add_last_seen(&call.app, &details.person.user_id, device);
    }
    Ok(Json(details))
}

fn add_last_seen(app: &App, user: &str, device: &mut PersonDevice) {
    if let Some(last_seen) = app.last_seen().get(user, &device.device_id) {
        device.last_seen_at_ms = Some(last_seen.at_ms);
        device.last_seen_address = Some(last_seen.address);
        device.last_seen_agent = Some(last_seen.agent).filter(|agent| !agent.is_empty());
    }
}

fn details(reader: &Reader<'_>, user: &str, now: u64) -> std::result::Result<PersonDetails, ReadError> {
    let account = reader.account(user)?.ok_or_else(|| Refusal::not_found("account not found"))?;
    let mut devices = Vec::new();
    for device in reader.devices(user)? {
        devices.push(PersonDevice {
            has_keys: reader.device_keys(user, &device.device)?.is_some(),
            device_id: device.device,
            display_name: device.display_name,
            created_at_ms: device.created_at,
            last_seen_at_ms: None,
            last_seen_address: None,
            last_seen_agent: None,
        });
    }
    let pushers =
        reader.pushers(user)?.into_iter().map(|(app_id, _, pusher, _)| pusher_of(app_id, pusher.get()));
    let contacts = reader.threepids(user)?.into_iter();
    let media = reader.media_total(user)?;
    let groups = reader.groups_of(user)?.into_iter();
    Ok(PersonDetails {
        person: state_of(reader, account, now)?,
        history: history_backup(reader, user)?.into(),
        devices,
        joined_rooms: reader.joined_count(user, ROOMS_COUNTED_MAX)?,
        groups: groups.map(|group| PersonGroup { group_id: group.id, name: group.name }).collect(),
        pushers: pushers.collect(),
        contacts: contacts.map(|(medium, address, ..)| PersonContact { medium, address }).collect(),
        media_files: media.as_ref().map_or(0, |total| total.files),
        media_bytes: media.as_ref().map_or(0, |total| total.bytes),
    })
}

fn pusher_of(app_id: String, pusher: &str) -> PersonPusher {
    let pusher: Value = serde_json::from_str(pusher).unwrap_or_default();
    let text = |key: &str| pusher.get(key).and_then(Value::as_str).map(str::to_owned);
    PersonPusher {
        app_id,
        app_display_name: text("app_display_name"),
        device_display_name: text("device_display_name"),
        kind: text("kind"),
    }
}
