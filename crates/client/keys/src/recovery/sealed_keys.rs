//! `GET`, `PUT` and `DELETE …/io.alphorn.recovery/sealed_keys`: a person's secret keys, encrypted by a client so that
//! two recovery officers together can decrypt them.

use std::collections::BTreeMap;

use alphorn_http::{App, JsonBody, JsonResponse, NonGuestClient, Result, empty_object};
use alphorn_model::{Refusal, fact::SealedKeys};
use axum::extract::State;
use serde::{Deserialize, Serialize};

#[derive(Deserialize)]
pub(crate) struct Body {
    id: String,
    master_key: String,
    #[serde(default)]
    backup_version: Option<String>,
    keys: String,
    shares: BTreeMap<String, String>,
}

/// The information for the person. The keys themselves are only returned for a request to which officers have
/// consented.
#[derive(Serialize)]
struct Response {
    id: String,
    created_ts: u64,
    master_key: String,
    backup_version: Option<String>,
    officers: Vec<String>,
}

pub(crate) async fn get(State(app): State<App>, NonGuestClient(client): NonGuestClient) -> Result {
    let user = client.user.to_string();
    let stored = app.engine().read(move |reader| Ok(reader.sealed_keys(&user)?)).await?;
    let stored = stored.ok_or_else(|| Refusal::not_found("sealed keys not found"))?;
    JsonResponse::from_value(&Response {
        id: stored.sealed.id,
        created_ts: stored.created_at,
        master_key: stored.sealed.master_key,
        backup_version: stored.sealed.backup_version,
        officers: stored.sealed.shares.into_keys().collect(),
    })
}

pub(crate) async fn put(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    let Body { id, master_key, backup_version, keys, shares } = body;
    let sealed = SealedKeys { id, master_key, backup_version, keys, shares };
    app.engine().recovery(&client.user, &client.device).seal_keys(sealed).await?;
    empty_object()
}

pub(crate) async fn delete(State(app): State<App>, NonGuestClient(client): NonGuestClient) -> Result {
    app.engine().recovery(&client.user, &client.device).remove_sealed_keys().await?;
    empty_object()
}
