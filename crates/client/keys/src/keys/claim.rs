//! `POST /_matrix/client/v3/keys/claim`: claims one-time keys for new encrypted sessions.
//! Specification: Client-Server API, "One-time and fallback keys".
//!
//! The keys of each user are claimed by a decision on that account, so that no key is returned twice. If a claim is
//! repeated because its response was lost, it returns another key. [`KeyBudget`] limits how many keys of a device one
//! account can claim, so that others find some, too.

mod budget;
mod remote;

use std::collections::BTreeMap;

use alphorn_engine::{ReadError, budget::Caller};
use alphorn_http::{App, Client, JsonBody, JsonResponse, Result, federation::SignedRequest};
use alphorn_model::{Aggregate, Fact, OwnedServerName, RawJson, Refusal, UserId, fact::KeysFact};
use alphorn_store::Reader;
use axum::extract::State;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use self::budget::{Claimer, KeyBudget};
use super::{
    remote_query::{self, CONCURRENT_SERVERS_MAX},
    user_devices::charge_strangers,
};

/// The maximum number of devices in a request. Clients claim those of a whole room at once.
const DEVICES_MAX: usize = 30_000;
/// The maximum number of users whose keys are claimed concurrently for one request.
const CONCURRENT_CLAIMS_MAX: usize = 32;

/// Algorithms by device.
type ClaimRequest = BTreeMap<String, String>;
/// Keys by device and `algorithm:key_id`.
type ClaimedKeys = BTreeMap<String, BTreeMap<String, RawJson>>;
/// Requests by user.
type Claims = BTreeMap<String, ClaimRequest>;

#[derive(Deserialize)]
pub(crate) struct Body {
    one_time_keys: Claims,
    #[serde(default)]
    timeout: Value,
}

impl Body {
    fn by_server(self) -> Result<BTreeMap<OwnedServerName, Claims>, Refusal> {
        if self.one_time_keys.values().map(|devices| devices.len().max(1)).sum::<usize>() > DEVICES_MAX {
            return Err(Refusal::invalid_param(format!("more than {DEVICES_MAX} devices in one request")));
        }
        let mut by_server = BTreeMap::<_, Claims>::new();
        for (user, requested) in self.one_time_keys {
            let parsed = UserId::parse(&user)
                .map_err(|_| Refusal::invalid_param(format!("invalid user id {user:?}")))?;
            by_server.entry(parsed.server_name().to_owned()).or_default().insert(user, requested);
        }
        Ok(by_server)
    }
}

#[derive(Default, Serialize)]
struct ClaimResponse {
    one_time_keys: BTreeMap<String, ClaimedKeys>,
    failures: BTreeMap<OwnedServerName, Value>,
}

pub(crate) async fn claim(
    State(app): State<App>,
    client: Client,
    JsonBody(mut body): JsonBody<Body>,
) -> Result {
    client.remove_strangers(&app, &mut body.one_time_keys).await?;
    let deadline = remote_query::deadline(body.timeout.as_u64());
    let mut by_server = body.by_server()?;
    let local = by_server.remove(app.engine().server_name()).unwrap_or_default();
    let (app, user) = (&app, client.user.as_str());
    let one_time_keys = claim_local(app, &Claimer::User(user.to_owned()), local).await?;
    let mut response = ClaimResponse { one_time_keys, ..ClaimResponse::default() };
    let of_server = |(server, claims): (OwnedServerName, Claims)| async move {
        Box::pin(remote::claim(app, user, &server, claims, deadline)).await.map(|found| (server, found))
    };
    let remote = stream::iter(by_server).map(of_server).buffer_unordered(CONCURRENT_SERVERS_MAX);
    for (server, found) in remote.try_collect::<Vec<_>>().await? {
        response.one_time_keys.extend(found.keys);
        response.failures.extend(found.has_failed.then(|| (server, remote_query::unreachable_server())));
    }
    JsonResponse::from_value(&response)
}

/// `POST /_matrix/federation/v1/user/keys/claim`: responds to another server, with keys of the users of this one.
pub(crate) async fn claim_for_server(State(app): State<App>, request: SignedRequest) -> Result {
    let body: Body = request.json(&app).await?;
    let local = body.by_server()?.remove(app.engine().server_name()).unwrap_or_default();
    charge_strangers(&app, &request.origin, local.keys().cloned().collect()).await?;
    let is_site = app.federation().is_some_and(|federation| federation.site(&request.origin).is_some());
    let origin = request.origin.to_string();
    let claimer = if is_site { Claimer::Site(origin) } else { Claimer::Server(origin) };
    // The new scope lacks the exemption of sites from rate limits, which would include the budgets of devices.
    let network = Caller::current().ok_or_else(|| Refusal::internal())?.network();
    let claimed = Caller::scope(network, async {
        Caller::identify(request.origin.as_str());
        claim_local(&app, &claimer, local).await
    });
    JsonResponse::from_value(&json!({ "one_time_keys": claimed.await? }))
}

async fn claim_local(
    app: &App,
    claimer: &Claimer,
    claims: Claims,
) -> Result<BTreeMap<String, ClaimedKeys>, Refusal> {
    let claimed: Vec<(String, ClaimedKeys)> = stream::iter(claims)
        .map(|(user, requested)| claim_keys_of(app, claimer, user, requested))
        .buffer_unordered(CONCURRENT_CLAIMS_MAX)
        .try_collect()
        .await?;
    Ok(claimed.into_iter().filter(|(_, claimed)| !claimed.is_empty()).collect())
}

async fn claim_keys_of(
    app: &App,
    claimer: &Claimer,
    user: String,
    requested: ClaimRequest,
) -> std::result::Result<(String, ClaimedKeys), Refusal> {
    let (app_clone, claimer, owner) = (app.clone(), claimer.clone(), user.clone());
    let decide =
        move |reader: &Reader<'_>| claim_available_keys(reader, &app_clone, &claimer, &owner, &requested);
    let (claimed, budget) = app.engine().decide_short(Aggregate::User(user.clone()), decide).await?;
    budget.keep();
    Ok((user, claimed))
}

fn claim_available_keys(
    reader: &Reader<'_>,
    app: &App,
    claimer: &Claimer,
    user: &str,
    requested: &ClaimRequest,
) -> std::result::Result<(Vec<Fact>, (ClaimedKeys, KeyBudget)), ReadError> {
    let (mut facts, mut claimed) = (Vec::new(), ClaimedKeys::new());
    let mut budget = KeyBudget::new(reader, app, claimer, user)?;
    for (device, algorithm) in requested {
        let Some(claimable) = budget.key(reader, device, algorithm)? else { continue };
        let device = device.clone();
        match (claimable.fallback, claimable.used) {
            (false, _) => {
                let (device, key) = (device.clone(), claimable.id.clone());
                facts.push(Fact::Keys(KeysFact::OneTimeKeyClaimed { device, key }));
            }
            (true, false) => {
                let (device, algorithm) = (device.clone(), algorithm.clone());
                facts.push(Fact::Keys(KeysFact::FallbackKeyUsed { device, algorithm }));
            }
            (true, true) => {}
        }
        claimed.insert(device, BTreeMap::from([(claimable.id, claimable.key)]));
    }
    Ok((facts, (claimed, budget)))
}
