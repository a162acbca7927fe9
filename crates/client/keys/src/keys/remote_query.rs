//! Finds the keys of other servers' users for a client. Lists of users who share a room are stored; for others, the
//! request is passed on. Specification: Server-Server API, "End-to-End Encryption".

use std::{
    collections::BTreeMap,
    sync::atomic::{AtomicUsize, Ordering::Relaxed},
    time::Duration,
};

use alphorn_engine::budget::Caller;
use alphorn_http::{
    App,
    federation::{Federation, FederationRequest},
};
use alphorn_model::{OwnedServerName, OwnedUserId, Position, RawJson, Refusal, ServerName};
use futures_util::{StreamExt as _, TryStreamExt as _, future::join_all, stream};
use serde_json::{Value, json};
use tokio::time::{Instant, timeout, timeout_at};

use super::{
    cross_signing::Usage,
    remote_lists::{self, DEVICES_MAX, RefreshError},
};

/// How long other servers may take, unless the client says otherwise, and the limits for that.
const TIMEOUT_MS: u64 = 10_000;
const TIMEOUT_MS_MIN: u64 = 1_000;
const TIMEOUT_MS_MAX: u64 = 60_000;

/// Most servers that are asked at a time for one request, and most lists that are fetched from one of them.
pub(super) const CONCURRENT_SERVERS_MAX: usize = 32;
const CONCURRENT_LISTS_MAX: usize = 8;

/// The size of the response of a server that is not a site, and of the keys of all such servers for one request.
const RESPONSE_BYTES_MAX: usize = 1 << 20;
pub(super) const KEYS_BYTES_MAX: usize = 16 << 20;

/// This many users or devices in a request count as a further request, except on a slow link, where each does.
const ENTRIES_PER_QUERY: usize = 20;

/// If the ids of a user's requested devices are longer in total, the server is asked for all devices.
const DEVICE_IDS_BYTES_MAX: usize = 256;

/// How long the response waits for lists to be marked as stale.
const MARK_TIMEOUT: Duration = Duration::from_secs(1);

/// The requested devices by user. An empty list means all.
pub(super) type Devices = BTreeMap<OwnedUserId, Vec<String>>;

/// The keys of a user that were passed through.
pub(super) struct FetchedKeys {
    pub(super) devices: BTreeMap<String, RawJson>,
    pub(super) master: Option<RawJson>,
    pub(super) self_signing: Option<RawJson>,
}

impl FetchedKeys {
    fn size_bytes(&self) -> usize {
        self.devices.values().chain(&self.master).chain(&self.self_signing).map(|keys| keys.get().len()).sum()
    }
}

/// Where the keys of a server's users are.
#[derive(Default)]
pub(super) struct ServerKeys {
    pub(super) stored: Devices,
    pub(super) fetched: Vec<(OwnedUserId, FetchedKeys)>,
    /// Whether the keys of some users are missing.
    pub(super) has_failed: bool,
}

/// Returns until when a client waits for other servers.
pub(super) fn deadline(timeout_ms: Option<u64>) -> Instant {
    Instant::now()
        + Duration::from_millis(timeout_ms.unwrap_or(TIMEOUT_MS).clamp(TIMEOUT_MS_MIN, TIMEOUT_MS_MAX))
}

/// Returns the entry in `failures` for another server.
pub(super) fn unreachable_server() -> Value {
    json!({ "errcode": "M_CONNECTION_FAILED", "error": "the server cannot be reached", "status": 503 })
}

/// Charges the client for a request to a server about a number of users or devices. Returns false if it is over its limit.
pub(super) fn may_ask(
    app: &App,
    federation: &(dyn Federation + 'static),
    server: &ServerName,
    entries: usize,
) -> bool {
    let is_slow = federation.site(server).is_some_and(|site| site.is_slow);
    let queries = 1 + if is_slow { entries } else { entries / ENTRIES_PER_QUERY };
    let amount = f64::from(u32::try_from(queries).unwrap_or(u32::MAX));
    Caller::current().is_none_or(|caller| {
        app.limits().check_amount("remote query", &caller.subject(), amount, 1.0).is_ok()
    })
}

/// Creates the request for an endpoint below `/user/keys`.
pub(super) fn request(
    federation: &(dyn Federation + 'static),
    server: &ServerName,
    endpoint: &str,
    body: &Value,
) -> FederationRequest {
    let mut request = FederationRequest::post(format!("/_matrix/federation/v1/user/keys/{endpoint}"), body);
    if federation.site(server).is_none() {
        request.response_bytes_max = RESPONSE_BYTES_MAX;
    }
    request
}

pub(super) async fn find(
    app: &App,
    by_server: BTreeMap<OwnedServerName, Devices>,
    deadline: Instant,
) -> Result<Vec<(OwnedServerName, ServerKeys)>, Refusal> {
    let fetched_bytes = &AtomicUsize::new(0);
    let of_server = |(server, users): (OwnedServerName, Devices)| async move {
        let keys = match app.federation().filter(|federation| federation.is_allowed(&server)) {
            Some(federation) => {
                let mut keys = Box::pin(find_on_server(app, &**federation, &server, users, deadline)).await?;
                let bytes: usize = keys.fetched.iter().map(|(_, keys)| keys.size_bytes()).sum();
                if bytes > 0
                    && federation.site(&server).is_none()
                    && fetched_bytes.fetch_add(bytes, Relaxed) + bytes > KEYS_BYTES_MAX
                {
                    (keys.fetched, keys.has_failed) = (Vec::new(), true);
                }
                keys
            }
            None => ServerKeys { has_failed: true, ..ServerKeys::default() },
        };
        Ok((server, keys))
    };
    stream::iter(by_server).map(of_server).buffer_unordered(CONCURRENT_SERVERS_MAX).try_collect().await
}

/// What the store knows of a user's list.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ListState {
    Current,
    Outdated,
    Missing,
    /// The user shares no room with this server.
    NotFollowed,
}

async fn list_states(app: &App, users: Vec<OwnedUserId>) -> Result<Vec<(OwnedUserId, ListState)>, Refusal> {
    let inner = app.clone();
    let states = app.engine().read(move |reader| {
        let mut states = Vec::new();
        for user in users {
            let list = reader.remote_device_list(user.as_str())?;
            let state = if remote_lists::is_current(&inner, reader, user.as_str(), list)? {
                ListState::Current
            } else if !remote_lists::shares_room(&inner, reader, user.as_str(), Position::END)? {
                ListState::NotFollowed
            } else if list.fetched_after > 0 {
                ListState::Outdated
            } else {
                ListState::Missing
            };
            states.push((user, state));
        }
        Ok(states)
    });
    states.await
}

async fn find_on_server(
    app: &App,
    federation: &(dyn Federation + 'static),
    server: &ServerName,
    mut users: Devices,
    deadline: Instant,
) -> Result<ServerKeys, Refusal> {
    let is_cut_off = federation.unreachable_since(server).is_some();
    let (mut strangers, mut behind, mut wanted) = (Devices::new(), Vec::new(), Vec::new());
    for (user, state) in list_states(app, users.keys().cloned().collect()).await? {
        match state {
            ListState::Current => {}
            ListState::NotFollowed => strangers.extend(users.remove_entry(&user)),
            ListState::Outdated if is_cut_off => behind.push(user),
            ListState::Outdated | ListState::Missing => {
                wanted.push(user.clone());
                behind.push(user);
            }
        }
    }
    let is_limited =
        !(wanted.is_empty() && strangers.is_empty() || may_ask(app, federation, server, strangers.len()));
    if is_limited {
        wanted.clear();
    }
    // What the store has is returned without delay, also if the lists of other users are missing.
    let deadline = if is_cut_off { deadline.min(Instant::now() + MARK_TIMEOUT) } else { deadline };
    let refreshes = stream::iter(wanted)
        .map(|user| async move { remote_lists::refresh(app, federation, &user).await })
        .buffer_unordered(CONCURRENT_LISTS_MAX)
        .any(|result| std::future::ready(result == Err(RefreshError::Unreachable)));
    let passed_on = async {
        if is_limited && !strangers.is_empty() { None } else { pass_on(federation, server, &strangers).await }
    };
    let (_, fetched) = tokio::join!(timeout_at(deadline, refreshes), timeout_at(deadline, passed_on));
    let fetched = fetched.ok().flatten();
    let (mut has_failed, mut marks) = (fetched.is_none(), Vec::new());
    let states = if behind.is_empty() { Vec::new() } else { list_states(app, behind).await? };
    for (user, state) in states.into_iter().filter(|(_, state)| *state != ListState::Current) {
        if state != ListState::Outdated {
            users.remove(&user);
            has_failed = true;
        }
        // The client is notified when the list arrives.
        marks.push(remote_lists::request_refresh(app, user.into()));
    }
    let _best_effort = timeout(MARK_TIMEOUT, join_all(marks)).await;
    Ok(ServerKeys { stored: users, fetched: fetched.unwrap_or_default(), has_failed })
}

/// Asks a server for the keys of users, and returns the valid ones. `None` if the request failed.
async fn pass_on(
    federation: &(dyn Federation + 'static),
    server: &ServerName,
    users: &Devices,
) -> Option<Vec<(OwnedUserId, FetchedKeys)>> {
    if users.is_empty() {
        return Some(Vec::new());
    }
    let is_short =
        |devices: &[String]| devices.iter().map(|id| id.len() + 3).sum::<usize>() <= DEVICE_IDS_BYTES_MAX;
    let asked: BTreeMap<_, &[String]> = users
        .iter()
        .map(|(user, devices)| (user, if is_short(devices) { &devices[..] } else { &[] }))
        .collect();
    let request = request(federation, server, "query", &json!({ "device_keys": asked }));
    let response: Value = federation.fetch(server, request).await.ok()?;
    let keys_of = |user: &str, wanted: &[String]| {
        let devices = response["device_keys"][user].as_object().into_iter().flatten();
        let devices = devices.filter(|(device, _)| wanted.is_empty() || wanted.contains(device));
        let devices = devices.take(DEVICES_MAX).filter_map(|(device, keys)| {
            let name = keys["unsigned"]["device_display_name"].as_str();
            Some((device.clone(), remote_lists::valid_device_keys(user, device, keys, name)?))
        });
        FetchedKeys {
            devices: devices.collect(),
            master: remote_lists::valid_signing_key(user, Usage::Master, &response["master_keys"][user]),
            self_signing: remote_lists::valid_signing_key(
                user,
                Usage::SelfSigning,
                &response["self_signing_keys"][user],
            ),
        }
    };
    Some(users.iter().map(|(user, wanted)| (user.clone(), keys_of(user.as_str(), wanted))).collect())
}
