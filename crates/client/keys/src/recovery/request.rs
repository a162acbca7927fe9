//! `GET`, `POST` and `DELETE …/io.alphorn.recovery/request`: a person requests the keys of encrypted history from the
//! recovery officers. The state of the request is visible on all devices, and each of them can withdraw it.

use std::collections::BTreeMap;

use alphorn_engine::budget::Subject;
use alphorn_http::{App, JsonBody, JsonResponse, NonGuestClient, Result, empty_object};
use alphorn_model::{
    Refusal,
    fact::{REQUEST_LIFETIME_MS, RecoveryRequest},
};
use alphorn_store::{EndReason, StoredRequest};
use axum::extract::State;
use serde::{Deserialize, Serialize};

#[derive(Deserialize)]
pub(crate) struct Body {
    request_id: String,
    sealed_id: String,
    public_key: String,
    proofs: BTreeMap<String, String>,
}

#[derive(Serialize)]
struct Response {
    request_id: String,
    device_id: String,
    sealed_id: String,
    created_ts: u64,
    expires_ts: u64,
    state: &'static str,
    officers: Vec<String>,
    consents: Vec<Consent>,
    #[serde(skip_serializing_if = "Option::is_none")]
    refused_by: Option<String>,
    /// The encrypted keys, only for the device that made the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    keys: Option<String>,
}

#[derive(Serialize)]
struct Consent {
    user_id: String,
    ts: u64,
    /// The share, encrypted for the device that made the request, and only sent to it.
    #[serde(skip_serializing_if = "Option::is_none")]
    share: Option<String>,
}

pub(crate) async fn get(State(app): State<App>, NonGuestClient(client): NonGuestClient) -> Result {
    let (user, device, now) = (client.user.to_string(), client.device.clone(), app.engine().now_ms());
    let stored = app.engine().read(move |reader| {
        let Some(request) = reader.recovery_request(&user)? else {
            return Err(Refusal::not_found("recovery request not found").into());
        };
        let sealed =
            reader.sealed_keys(&user)?.filter(|sealed| sealed.sealed.id == request.request.sealed_id);
        let usable = request.is_usable(now) && request.request.device == device;
        let keys = sealed.filter(|_| usable).map(|sealed| sealed.sealed.keys);
        Ok(response(request, keys, now))
    });
    JsonResponse::from_value(&stored.await?)
}

fn response(stored: StoredRequest, keys: Option<String>, now: u64) -> Response {
    let (state, refused_by) = match &stored.ended {
        Some((EndReason::Withdrawn, _)) => ("withdrawn", None),
        Some((EndReason::Refused(officer), _)) => ("refused", Some(officer.clone())),
        Some((EndReason::Outdated, _)) => ("outdated", None),
        None if stored.opened_at.is_some() => ("opened", None),
        None if stored.is_open(now) => ("open", None),
        None => ("expired", None),
    };
    let consents = stored.consents.into_iter().map(|consent| Consent {
        user_id: consent.officer,
        ts: consent.at,
        share: keys.is_some().then_some(consent.share),
    });
    Response {
        request_id: stored.request.id,
        device_id: stored.request.device,
        sealed_id: stored.request.sealed_id,
        created_ts: stored.created_at,
        expires_ts: stored.opened_at.unwrap_or(stored.created_at).saturating_add(REQUEST_LIFETIME_MS),
        state,
        officers: stored.request.proofs.into_keys().collect(),
        consents: consents.collect(),
        refused_by,
        keys,
    }
}

pub(crate) async fn post(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    client.require_not_suspended()?;
    app.limits().check("recovery", Subject::User(client.user.to_string()))?;
    let request = RecoveryRequest {
        id: body.request_id,
        device: client.device.clone(),
        sealed_id: body.sealed_id,
        public_key: body.public_key,
        proofs: body.proofs,
    };
    app.engine().recovery(&client.user, &client.device).request(request).await?;
    empty_object()
}

pub(crate) async fn delete(State(app): State<App>, NonGuestClient(client): NonGuestClient) -> Result {
    app.engine().recovery(&client.user, &client.device).withdraw_request().await?;
    empty_object()
}
