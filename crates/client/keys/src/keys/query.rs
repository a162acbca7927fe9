//! `POST /_matrix/client/v3/keys/query` and `POST /_matrix/federation/v1/user/keys/query`: return the public keys of
//! devices and users. Specification: Client-Server API, "Key management API"; "Cross-signing" for the visibility of keys.

use std::collections::BTreeMap;

use alphorn_engine::{PublicKeys, ReadError};
use alphorn_http::{App, Client, JsonBody, JsonResponse, Result, federation::SignedRequest};
use alphorn_model::{OwnedServerName, RawJson, Refusal, UserId};
use alphorn_store::Reader;
use axum::extract::State;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::{
    remote_query::{self, Devices, FetchedKeys, KEYS_BYTES_MAX},
    user_devices::charge_strangers,
};

/// The maximum number of users in a request. Clients query about 250 at once.
const USERS_MAX: usize = 2_000;

#[derive(Deserialize)]
pub(crate) struct Body {
    device_keys: BTreeMap<String, Vec<String>>,
    #[serde(default)]
    timeout: Value,
}

impl Body {
    fn by_server(self) -> Result<BTreeMap<OwnedServerName, Devices>, Refusal> {
        if self.device_keys.len() > USERS_MAX {
            return Err(Refusal::invalid_param(format!("more than {USERS_MAX} users in one request")));
        }
        let mut by_server = BTreeMap::<_, Devices>::new();
        for (user, devices) in self.device_keys {
            let user = UserId::parse(&user)
                .map_err(|_| Refusal::invalid_param(format!("invalid user id {user:?}")))?;
            by_server.entry(user.server_name().to_owned()).or_default().insert(user, devices);
        }
        Ok(by_server)
    }
}

#[derive(Default, Serialize)]
struct QueryResponse {
    device_keys: BTreeMap<String, Value>,
    master_keys: BTreeMap<String, Value>,
    self_signing_keys: BTreeMap<String, Value>,
    user_signing_keys: BTreeMap<String, Value>,
    failures: BTreeMap<OwnedServerName, Value>,
}

pub(crate) async fn query(
    State(app): State<App>,
    client: Client,
    JsonBody(mut body): JsonBody<Body>,
) -> Result {
    client.remove_strangers(&app, &mut body.device_keys).await?;
    let deadline = remote_query::deadline(body.timeout.as_u64());
    let mut by_server = body.by_server()?;
    let local = by_server.remove(app.engine().server_name()).unwrap_or_default();
    let remote = remote_query::find(&app, by_server, deadline).await?;
    let federation = app.federation().cloned();
    let response = app.engine().read(move |reader| {
        let (mut response, requester) = (QueryResponse::default(), client.user.as_str());
        let mut bytes_left = KEYS_BYTES_MAX;
        for (server, mut keys) in remote {
            let is_site = federation.as_ref().is_some_and(|federation| federation.site(&server).is_some());
            // A server that is not a site leaves half of the remaining space for others.
            let bytes_reserved = bytes_left / 2;
            for (user, devices) in &keys.stored {
                if !is_site {
                    if bytes_left <= bytes_reserved {
                        keys.has_failed = true;
                        break;
                    }
                    let bytes =
                        reader.all_device_keys(user.as_str())?.iter().map(|(_, keys)| keys.get().len()).sum();
                    bytes_left = bytes_left.saturating_sub(bytes);
                }
                response.add(reader, Some(requester), user.as_str(), devices)?;
            }
            for (user, fetched) in keys.fetched {
                response.add_fetched(
                    &PublicKeys::of(reader, user.as_str(), requester)?,
                    user.as_str(),
                    fetched,
                );
            }
            response.failures.extend(keys.has_failed.then(|| (server, remote_query::unreachable_server())));
        }
        for (user, devices) in &local {
            response.add(reader, Some(requester), user.as_str(), devices)?;
        }
        Ok(response)
    });
    JsonResponse::from_value(&response.await?)
}

/// Responds to another server, which learns only about the users of this one.
pub(crate) async fn query_for_server(State(app): State<App>, request: SignedRequest) -> Result {
    let body: Body = request.json(&app).await?;
    let local = body.by_server()?.remove(app.engine().server_name()).unwrap_or_default();
    charge_strangers(&app, &request.origin, local.keys().map(ToString::to_string).collect()).await?;
    let response = app.engine().read(move |reader| {
        let mut response = QueryResponse::default();
        for (user, devices) in &local {
            response.add(reader, None, user.as_str(), devices)?;
        }
        Ok(response)
    });
    let QueryResponse { device_keys, master_keys, self_signing_keys, .. } = response.await?;
    JsonResponse::from_value(
        &json!({ "device_keys": device_keys, "master_keys": master_keys, "self_signing_keys": self_signing_keys }),
    )
}

impl QueryResponse {
    fn add(
        &mut self,
        reader: &Reader<'_>,
        requester: Option<&str>,
        user: &str,
        devices: &[String],
    ) -> Result<(), ReadError> {
        let keys = PublicKeys::of(reader, user, requester.unwrap_or(user))?;
        let by_device = keys.devices(|device| devices.is_empty() || devices.contains(device))?;
        self.device_keys.insert(user.to_owned(), by_device.into());
        for (usage, target, visible) in [
            ("master", &mut self.master_keys, true),
            ("self_signing", &mut self.self_signing_keys, true),
            // Only the user can see whom they have verified.
            ("user_signing", &mut self.user_signing_keys, requester == Some(user)),
        ] {
            if visible && let Some(key) = keys.cross_signing_key(usage)? {
                target.insert(user.to_owned(), key);
            }
        }
        Ok(())
    }

    /// Adds keys that another server returned, with the requester's signatures.
    fn add_fetched(&mut self, stored: &PublicKeys<'_>, user: &str, fetched: FetchedKeys) {
        self.device_keys.insert(user.to_owned(), json!(fetched.devices));
        let signed = |key: RawJson| {
            let key: Map<String, Value> = serde_json::from_str(key.get()).ok()?;
            Some((user.to_owned(), stored.signed(key)))
        };
        self.master_keys.extend(fetched.master.and_then(signed));
        self.self_signing_keys.extend(fetched.self_signing.and_then(signed));
    }
}
