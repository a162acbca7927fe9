//! Claims keys of other servers' users. While a site cannot be reached, the fallback keys that it has copied to this server
//! are returned instead. Specification: Server-Server API, "End-to-End Encryption".

use std::{collections::BTreeMap, time::Duration};

use alphorn_engine::budget::Subject;
use alphorn_http::App;
use alphorn_model::{RawJson, Refusal, ServerName, ids::ID_BYTES_MAX};
use serde_json::{Value, json};
use tokio::time::{Instant, timeout_at};

use super::{ClaimedKeys, Claims};
use crate::keys::{bundle::check_key, remote_lists::copies_fallback_keys, remote_query};

/// The rate limit for claiming one-time keys of one remote device, for each account. The device need not exist, so these
/// buckets are separate from those of local devices.
const ACCOUNT_LIMIT: &str = "remote one-time keys";

/// How long a client waits for a server that failed last time, if there are copies.
const CUT_OFF_TIMEOUT: Duration = Duration::from_millis(500);

/// The keys of one server's users.
#[derive(Default)]
pub(super) struct RemoteKeys {
    pub(super) keys: BTreeMap<String, ClaimedKeys>,
    /// Whether devices have no key because the server did not respond.
    pub(super) has_failed: bool,
}

pub(super) async fn claim(
    app: &App,
    claimer: &str,
    server: &ServerName,
    mut claims: Claims,
    mut deadline: Instant,
) -> Result<RemoteKeys, Refusal> {
    let Some(federation) = app.federation() else {
        return Ok(RemoteKeys { has_failed: true, ..RemoteKeys::default() });
    };
    for devices in claims.values_mut() {
        devices.retain(|device, algorithm| device.len().max(algorithm.len()) <= ID_BYTES_MAX);
    }
    let mut copies =
        if copies_fallback_keys(app, server) { copies(app, claims.clone()).await? } else { Vec::new() };
    let mut found = RemoteKeys::default();
    // Another server cannot tell the accounts of this one apart, so their budgets apply here.
    let subject = |owner: &str, device: &str| Subject::Device {
        owner: owner.to_owned(),
        device: device.to_owned(),
        by: Some(claimer.to_owned()),
    };
    for (owner, devices) in &mut claims {
        devices.retain(|device, _| app.limits().check(ACCOUNT_LIMIT, subject(owner, device)).is_ok());
    }
    let over_budget = copies.extract_if(.., |(owner, device, _)| {
        claims.get(owner).is_none_or(|devices| !devices.contains_key(device))
    });
    for (user, device, key) in over_budget {
        found.keys.entry(user).or_default().insert(device, key);
    }
    let requested: usize = claims.values().map(BTreeMap::len).sum();
    if requested == 0 {
        return Ok(found);
    }
    if !copies.is_empty() && federation.unreachable_since(server).is_some() {
        deadline = deadline.min(Instant::now() + CUT_OFF_TIMEOUT);
    }
    let request = remote_query::request(&**federation, server, "claim", &json!({ "one_time_keys": claims }));
    let outcome = if remote_query::may_ask(app, &**federation, server, requested) {
        timeout_at(deadline, federation.fetch::<Value>(server, request)).await.map(Result::ok)
    } else {
        Ok(None)
    };
    if let Ok(Some(response)) = &outcome {
        copies = valid_keys(&claims, &response["one_time_keys"]);
    } else {
        found.has_failed = copies.len() < requested;
    }
    for (user, device, key) in copies {
        found.keys.entry(user).or_default().insert(device, key);
    }
    // An attempt without a result is free, unless the server may have handed out keys after the client stopped waiting.
    if outcome.is_ok() || federation.unreachable_since(server).is_some() {
        for (owner, devices) in &claims {
            let received = found.keys.get(owner).filter(|_| matches!(outcome, Ok(Some(_))));
            for device in
                devices.keys().filter(|device| received.is_none_or(|keys| !keys.contains_key(*device)))
            {
                app.limits().refund(ACCOUNT_LIMIT, &subject(owner, device), 1.0);
            }
        }
    }
    Ok(found)
}

/// A user, a device, and one key by its id.
type DeviceKey = (String, String, BTreeMap<String, RawJson>);

async fn copies(app: &App, claims: Claims) -> Result<Vec<DeviceKey>, Refusal> {
    let copies = app.engine().read(move |reader| {
        let mut copies = Vec::new();
        for (user, devices) in claims {
            for (device, algorithm) in devices {
                let copy = reader.fallback_key(&user, &device, &algorithm)?;
                copies.extend(copy.map(|copy| (user.clone(), device, BTreeMap::from([(copy.id, copy.key)]))));
            }
        }
        Ok(copies)
    });
    copies.await
}

/// Returns the keys of a response that were requested and are valid.
fn valid_keys(claims: &Claims, response: &Value) -> Vec<DeviceKey> {
    let requested =
        claims.iter().flat_map(|(user, devices)| devices.iter().map(move |device| (user, device)));
    let keys = requested.filter_map(|(user, (device, algorithm))| {
        let mut keys = response[user][device].as_object()?.iter();
        let (id, key) =
            keys.find(|(id, _)| id.split_once(':').is_some_and(|(found, _)| found == algorithm))?;
        let key = RawJson::of(key).ok().filter(|key| check_key(id, key).is_ok())?;
        Some((user.clone(), device.clone(), BTreeMap::from([(id.clone(), key)])))
    });
    keys.collect()
}
