//! The stored device lists of other servers' users: validating them, fetching them, and knowing whether they are current.
//! Specification: Server-Server API, "Device Management".

use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv4Addr},
};

use alphorn_engine::{FALLBACK_KEYS, ReadError, budget::Caller};
use alphorn_http::{
    App,
    federation::{Federation, FederationError, FederationRequest, encode_component},
};
use alphorn_model::{
    Aggregate, Fact, OwnedUserId, Position, RawJson, Refusal, Seq, ServerName, UserId,
    fact::{KeysFact, RemoteKeysFact},
    ids::ID_BYTES_MAX,
};
use alphorn_store::{Reader, RemoteDeviceList, StoreError};
use ruma_common::{CanonicalJsonObject, CanonicalJsonValue};
use serde::Deserialize;
use serde_json::Value;

use super::{
    bundle::{DEVICE_KEYS_BYTES_MAX, check_key},
    cross_signing::{CrossSigningKey, Usage},
};
use crate::signed_json;

/// Most devices of a remote user, and the size of their list.
pub(super) const DEVICES_MAX: usize = 1_000;
const LIST_BYTES_MAX: usize = 2 << 20;

/// The longest display name of a device, in characters.
const NAME_CHARS_MAX: usize = 255;

/// The largest stream id that the store can hold.
pub(super) const STREAM_ID_MAX: u64 = i64::MAX.cast_unsigned();

/// Returns true if a remote user and this server have been in a room together since a position.
pub(super) fn shares_room(
    app: &App,
    reader: &Reader<'_>,
    user: &str,
    since: Position,
) -> Result<bool, StoreError> {
    Ok(!reader.rooms_shared_with_server(user, app.engine().server_name().as_str(), since, 1)?.is_empty())
}

/// Returns true if no change of a list is missing. Servers send changes only while they share a room with the user.
pub(super) fn is_current(
    app: &App,
    reader: &Reader<'_>,
    user: &str,
    list: RemoteDeviceList,
) -> Result<bool, StoreError> {
    Ok(!list.is_stale
        && list.fetched_after > 0
        && shares_room(app, reader, user, Position::end_of(list.fetched_after))?)
}

/// Returns true if this server exchanges fallback keys with another one.
pub(super) fn copies_fallback_keys(app: &App, server: &ServerName) -> bool {
    app.config().copy_fallback_keys
        && app.federation().is_some_and(|federation| federation.site(server).is_some())
}

/// Returns the keys of a device as they are stored, with its name. `None` if they are invalid or of another device.
pub(super) fn valid_device_keys(
    user: &str,
    device: &str,
    keys: &Value,
    name: Option<&str>,
) -> Option<RawJson> {
    let mut keys = signed_json::parse(&RawJson::of(keys).ok()?, "keys").ok()?;
    let is_absent_or = |field, expected| keys.get(field).is_none_or(|found| found.as_str() == Some(expected));
    if device.len() > ID_BYTES_MAX || !is_absent_or("user_id", user) || !is_absent_or("device_id", device) {
        return None;
    }
    let name = name.map(|name| CanonicalJsonValue::String(name.chars().take(NAME_CHARS_MAX).collect()));
    let unsigned: CanonicalJsonObject =
        name.map(|name| ("device_display_name".to_owned(), name)).into_iter().collect();
    keys.insert("unsigned".to_owned(), CanonicalJsonValue::Object(unsigned));
    signed_json::to_raw(&keys).ok().filter(|keys| keys.get().len() <= DEVICE_KEYS_BYTES_MAX)
}

/// Returns a cross-signing key if it is valid.
pub(super) fn valid_signing_key(user: &str, usage: Usage, key: &Value) -> Option<RawJson> {
    CrossSigningKey::check(&RawJson::of(key).ok()?, usage, user).ok()?.to_raw().ok()
}

/// Returns the fact that stores the fields `master_key` and `self_signing_key` of an object, if one of them is new.
pub(super) fn signing_keys_fact(
    reader: &Reader<'_>,
    user: &str,
    object: &Value,
) -> Result<Option<Fact>, StoreError> {
    let new_key = |usage: Usage| {
        let stored = reader.cross_signing_key(user, usage.as_str())?;
        let key = valid_signing_key(user, usage, &object[usage.field()]);
        Ok::<_, StoreError>(key.filter(|key| !is_same(Some(key), stored.as_ref())))
    };
    let (master, self_signing) = (new_key(Usage::Master)?, new_key(Usage::SelfSigning)?);
    let is_new = master.is_some() || self_signing.is_some();
    Ok(is_new.then_some(Fact::Keys(KeysFact::CrossSigningUploaded {
        master,
        self_signing,
        user_signing: None,
    })))
}

/// Returns the fact that stores the fallback key in an object of keys by id, if it is valid and new.
pub(super) fn fallback_key_fact(
    reader: &Reader<'_>,
    user: &str,
    device: &str,
    keys: &Value,
) -> Result<Option<Fact>, StoreError> {
    const ALGORITHM: &str = "signed_curve25519";
    let mut keys = keys.as_object().into_iter().flatten();
    let found = keys.find(|(id, _)| id.split_once(':').is_some_and(|(algorithm, _)| algorithm == ALGORITHM));
    let Some((id, Ok(key))) = found.map(|(id, key)| (id, RawJson::of(key))) else { return Ok(None) };
    let stored = reader.fallback_key(user, device, ALGORITHM)?;
    if check_key(id, &key).is_err()
        || stored.is_some_and(|stored| stored.id == *id && stored.key.get() == key.get())
    {
        return Ok(None);
    }
    let keys = BTreeMap::from([(id.clone(), key)]);
    Ok(Some(Fact::Keys(KeysFact::FallbackKeysUploaded { device: device.to_owned(), keys })))
}

pub(super) fn is_same(one: Option<&RawJson>, other: Option<&RawJson>) -> bool {
    one.map(|keys| keys.get()) == other.map(|keys| keys.get())
}

/// Returns the fact that sets the keys of a device, or removes it.
pub(super) fn device_fact(device: String, keys: Option<RawJson>) -> Fact {
    match keys {
        Some(keys) => Fact::Keys(KeysFact::DeviceKeysUploaded { device, keys }),
        None => Fact::RemoteKeys(RemoteKeysFact::DeviceRemoved { device }),
    }
}

/// Why a list was not refreshed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum RefreshError {
    /// The server did not respond, so other requests would fail, too.
    Unreachable,
    Failed,
}

#[derive(Deserialize)]
struct FetchedList {
    user_id: OwnedUserId,
    stream_id: u64,
    devices: Vec<Value>,
    #[serde(flatten)]
    signing_keys: Value,
}

async fn fetch_list(
    federation: &(dyn Federation + 'static),
    user: &UserId,
) -> Result<FetchedList, RefreshError> {
    let server = user.server_name();
    let request =
        FederationRequest::get(format!("/_matrix/federation/v1/user/devices/{}", encode_component(user)));
    let request = FederationRequest { response_bytes_max: LIST_BYTES_MAX, ..request };
    let fetched: FetchedList = federation.fetch(server, request).await.map_err(|error| {
        tracing::debug!(%error, "could not fetch a device list");
        if matches!(error, FederationError::Unreachable(..)) {
            RefreshError::Unreachable
        } else {
            RefreshError::Failed
        }
    })?;
    if fetched.user_id != user || fetched.stream_id > STREAM_ID_MAX {
        return Err(RefreshError::Failed);
    }
    Ok(fetched)
}

/// Fetches the cross-signing keys of a user whose list is not stored. The client that needs them is charged.
pub(super) async fn refresh_signing_keys(
    app: &App,
    federation: &(dyn Federation + 'static),
    user: &UserId,
) -> Result<(), RefreshError> {
    let FetchedList { user_id, signing_keys, .. } = fetch_list(federation, user).await?;
    let decide = move |reader: &Reader<'_>| {
        Ok((Vec::from_iter(signing_keys_fact(reader, user_id.as_str(), &signing_keys)?), ()))
    };
    app.engine().decide(Aggregate::User(user.to_string()), decide).await.map_err(|_| RefreshError::Failed)
}

/// Fetches the whole list of a user, and stores what differs.
pub(super) async fn refresh(
    app: &App,
    federation: &(dyn Federation + 'static),
    user: &UserId,
) -> Result<(), RefreshError> {
    let (server, before) = (user.server_name(), app.engine().notifier().applied());
    let fetched = fetch_list(federation, user).await?;
    let has_fallback_keys = copies_fallback_keys(app, server);
    let address = federation.last_address(server).unwrap_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED));
    // The list is charged to the server that decides its size, and not to the client that asked for it.
    let store = Caller::scope(address, async {
        Caller::identify(server.as_str());
        if federation.site(server).is_some() {
            Caller::exempt_from_rate_limits();
        }
        let decide = move |reader: &Reader<'_>| Ok((fetched.facts(reader, before, has_fallback_keys)?, ()));
        app.engine().decide(Aggregate::User(user.to_string()), decide).await
    });
    store.await.map_err(|_| RefreshError::Failed)
}

impl FetchedList {
    /// `before` is the last record before the request.
    fn facts(
        &self,
        reader: &Reader<'_>,
        before: Seq,
        has_fallback_keys: bool,
    ) -> Result<Vec<Fact>, ReadError> {
        let user = self.user_id.as_str();
        let list = reader.remote_device_list(user)?;
        let is_overtaken = list.changed_in > before;
        if is_overtaken && !list.is_stale {
            return Ok(Vec::new());
        }
        let mut stored: BTreeMap<_, _> = reader.all_device_keys(user)?.into_iter().collect();
        let mut facts = Vec::new();
        for entry in self.devices.iter().take(DEVICES_MAX) {
            let Some(device) = entry["device_id"].as_str() else { continue };
            let name = entry["device_display_name"].as_str();
            let Some(keys) = valid_device_keys(user, device, &entry["keys"], name) else { continue };
            if !is_same(stored.remove(device).as_ref(), Some(&keys)) {
                facts.push(device_fact(device.to_owned(), Some(keys)));
            }
            if has_fallback_keys {
                facts.extend(fallback_key_fact(reader, user, device, &entry[FALLBACK_KEYS])?);
            }
        }
        facts.extend(stored.into_keys().map(|device| device_fact(device, None)));
        facts.extend(signing_keys_fact(reader, user, &self.signing_keys)?);
        if !facts.is_empty() || list.is_stale {
            facts.push(Fact::Keys(KeysFact::DeviceListChanged {}));
        }
        let updated = RemoteKeysFact::ListUpdated { stream_id: self.stream_id, fetched_after: Some(before) };
        facts.push(Fact::RemoteKeys(updated));
        // The response may lack the change that arrived during the request.
        facts.extend(is_overtaken.then_some(Fact::RemoteKeys(RemoteKeysFact::ListBecameStale {})));
        Ok(facts)
    }
}

/// Marks a list as stale unless it is current, so that it is fetched in the background.
pub(super) async fn request_refresh(app: &App, user: String) -> Result<(), Refusal> {
    let (inner, aggregate) = (app.clone(), Aggregate::User(user.clone()));
    let decide = move |reader: &Reader<'_>| {
        let list = reader.remote_device_list(&user)?;
        let is_needed = !list.is_stale && !is_current(&inner, reader, &user, list)?;
        Ok((Vec::from_iter(is_needed.then_some(Fact::RemoteKeys(RemoteKeysFact::ListBecameStale {}))), ()))
    };
    app.engine().decide(aggregate, decide).await
}
