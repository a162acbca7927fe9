//! `POST /_matrix/client/v3/keys/query` and `POST /_matrix/federation/v1/user/keys/query`: return the public keys of
//! devices and users. Specification: Client-Server API, "Key management API"; "Cross-signing" for the visibility of keys.

use std::collections::{BTreeMap, HashSet};

use alphorn_engine::{PublicKeys, ReadError};
use alphorn_http::{App, Client, JsonBody, JsonResponse, Result, federation::SignedRequest};
use alphorn_model::{OwnedServerName, RawJson, Refusal, UserId};
use alphorn_store::Reader;
use axum::{Extension, extract::State};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::{
    remote_query::{self, Devices, FetchedKeys, KEYS_BYTES_MAX},
    shared_keys::{SharedKeys, UserKeys},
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
    device_keys: BTreeMap<String, RawJson>,
    master_keys: BTreeMap<String, RawJson>,
    self_signing_keys: BTreeMap<String, RawJson>,
    user_signing_keys: BTreeMap<String, Value>,
    failures: BTreeMap<OwnedServerName, Value>,
}

pub(crate) async fn query(
    State(app): State<App>,
    client: Client,
    Extension(shared): Extension<SharedKeys>,
    JsonBody(mut body): JsonBody<Body>,
) -> Result {
    client.remove_strangers(&app, &mut body.device_keys).await?;
    let deadline = remote_query::deadline(body.timeout.as_u64());
    let mut by_server = body.by_server()?;
    let local = by_server.remove(app.engine().server_name()).unwrap_or_default();
    if by_server.is_empty() {
        let response = app.engine().read_short(move |reader| {
            let mut response = QueryResponse::default();
            response.add_local(reader, &shared, client.user.as_str(), &local)?;
            Ok(response)
        });
        return JsonResponse::from_value(&response.await?);
    }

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
                )?;
            }
            response.failures.extend(keys.has_failed.then(|| (server, remote_query::unreachable_server())));
        }
        response.add_local(reader, &shared, requester, &local)?;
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
    fn add_local(
        &mut self,
        reader: &Reader<'_>,
        shared: &SharedKeys,
        requester: &str,
        local: &Devices,
    ) -> Result<(), ReadError> {
        let signed: HashSet<_> = reader.users_signed_by(requester)?.into_iter().collect();
        for (user, devices) in local {
            reader.check_time()?;
            if devices.is_empty() && user != requester && !signed.contains(user.as_str()) {
                self.insert(user.as_str(), shared.get(reader, user.as_str())?);
            } else {
                self.add(reader, Some(requester), user.as_str(), devices)?;
            }
        }
        Ok(())
    }

    fn add(
        &mut self,
        reader: &Reader<'_>,
        requester: Option<&str>,
        user: &str,
        devices: &[String],
    ) -> Result<(), ReadError> {
        let keys = match requester == Some(user) {
            true => PublicKeys::for_owner(reader, user)?,
            false => PublicKeys::of(reader, user, requester.unwrap_or(user))?,
        };
        self.insert(user, UserKeys::read(&keys, devices)?);
        // Only the user can see whom they have verified.
        if requester == Some(user) {
            self.user_signing_keys
                .extend(keys.cross_signing_key("user_signing")?.map(|key| (user.to_owned(), key)));
        }
        Ok(())
    }

    /// Adds keys that another server returned, with the requester's signatures.
    fn add_fetched(
        &mut self,
        stored: &PublicKeys<'_>,
        user: &str,
        fetched: FetchedKeys,
    ) -> Result<(), ReadError> {
        let signed = |key: RawJson| {
            serde_json::from_str::<Map<String, Value>>(key.get()).ok().map(|key| stored.signed(key))
        };
        let keys = UserKeys::new(
            &json!(fetched.devices),
            fetched.master.and_then(signed),
            fetched.self_signing.and_then(signed),
        )?;
        self.insert(user, keys);
        Ok(())
    }

    fn insert(&mut self, user: &str, keys: UserKeys) {
        self.device_keys.insert(user.to_owned(), keys.devices);
        self.master_keys.extend(keys.master.map(|key| (user.to_owned(), key)));
        self.self_signing_keys.extend(keys.self_signing.map(|key| (user.to_owned(), key)));
    }
}
