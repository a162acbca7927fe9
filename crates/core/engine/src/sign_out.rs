//! Signing out devices that may be in the wrong hands, together with what they have prepared on the server.

use std::collections::BTreeSet;

use alphorn_model::{
    Aggregate, ErrorCode, Fact, RawJson, Refusal,
    fact::{AccessKeyKind, AccountFact, KeysFact},
};
use alphorn_store::Reader;
use serde_json::Value;

use crate::{
    AccountHandle, ReadError,
    call_membership::ends_call,
    delayed_events::{DELAYED_EVENTS_MAX, failure_fact},
    push::Pusher,
};

/// Returns the facts of [`session_end_facts`], and those that end the user's alert topic. It belongs to no device, so any
/// of them may have its link. The topic also ends without a device if `is_selected` accepts an empty id, and so do
/// all access keys.
///
/// # Errors
/// If the store fails.
pub fn sign_out_facts(
    reader: &Reader<'_>,
    user: &str,
    is_selected: impl Fn(&str) -> bool,
) -> Result<Vec<Fact>, ReadError> {
    let mut facts = session_end_facts(reader, user, &is_selected)?;
    if is_selected("")
        || facts.iter().any(|fact| matches!(fact, Fact::Account(AccountFact::DeviceDeleted { .. })))
    {
        let topics = Pusher::of_user(reader, user)?.into_iter().filter(|pusher| pusher.device.is_empty());
        facts.extend(topics.map(|Pusher { app_id, pushkey, .. }| {
            Fact::Account(AccountFact::PusherRemoved { app_id, pushkey })
        }));
    }
    if is_selected("") {
        for kind in [AccessKeyKind::Desktop, AccessKeyKind::AppPassword] {
            let keys = reader.access_keys(kind, user)?.into_iter();
            facts.extend(keys.map(|key| Fact::Account(AccountFact::AccessKeyRemoved { hash: key.hash })));
        }
    }
    Ok(facts)
}

/// Returns the facts that sign out the selected devices of a user and cancel their delayed events. `is_selected` also
/// receives the ids of devices that have signed out themselves and left delayed events.
///
/// A dehydrated device that the user's identity has signed ends only if it is selected by its id. It is no session, and
/// the keys of unread messages wait in it.
///
/// # Errors
/// If the store fails.
pub fn session_end_facts(
    reader: &Reader<'_>,
    user: &str,
    is_selected: impl Fn(&str) -> bool,
) -> Result<Vec<Fact>, ReadError> {
    let devices =
        reader.devices(user)?.into_iter().map(|found| found.device).filter(|device| is_selected(device));
    let mut facts: Vec<_> =
        devices.map(|device| Fact::Account(AccountFact::DeviceDeleted { device })).collect();
    if !facts.is_empty() {
        facts.push(Fact::Keys(KeysFact::DeviceListChanged {}));
    }
    if let Some((device, _)) = reader.dehydrated_device(user)?
        && is_selected(&device)
        && !(is_selected("") && names_own_identity(reader, user, &device)?)
    {
        facts.push(Fact::Keys(KeysFact::DehydratedDeviceSet { device: None, data: None }));
    }
    let events =
        reader.delayed_events_of(user, DELAYED_EVENTS_MAX)?.into_iter().map(|scheduled| scheduled.event);
    let cancelled =
        events.filter(|event| is_selected(&event.device) && !ends_call(&event.event_type, &event.content));
    let reason =
        Refusal::new(ErrorCode::UnknownToken, "the device that scheduled this message was signed out");
    for event in cancelled {
        facts.push(failure_fact(reader, &event, &reason)?);
    }
    Ok(facts)
}

/// Returns true if a device has a signature in the name of the user's self-signing key. Senders verify it.
fn names_own_identity(reader: &Reader<'_>, user: &str, device: &str) -> Result<bool, ReadError> {
    let parse = |raw: Option<RawJson>| raw.and_then(|raw| serde_json::from_str::<Value>(raw.get()).ok());
    let (device, identity) =
        (parse(reader.device_keys(user, device)?), parse(reader.cross_signing_key(user, "self_signing")?));
    let signature = || {
        let key_id = identity.as_ref()?.get("keys")?.as_object()?.keys().next()?;
        device.as_ref()?.get("signatures")?.get(user)?.get(key_id)
    };
    Ok(signature().is_some())
}

impl AccountHandle<'_> {
    /// Deletes devices with their tokens, keys, messages and delayed events.
    ///
    /// # Errors
    /// That nothing can be written now.
    pub async fn delete_devices(self, devices: Vec<String>) -> Result<(), Refusal> {
        let (user, devices) = (self.user().to_string(), BTreeSet::from_iter(devices));
        self.engine()
            .decide(Aggregate::User(user.clone()), move |reader| {
                Ok((sign_out_facts(reader, &user, |device| devices.contains(device))?, ()))
            })
            .await
    }
}
