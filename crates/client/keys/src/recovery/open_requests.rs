//! `GET …/io.alphorn.recovery/requests`: lists the open requests to which a recovery officer can consent.

use alphorn_engine::{ReadError, recovery_policy};
use alphorn_http::{App, JsonResponse, NonGuestClient, Result};
use alphorn_model::{Refusal, fact::REQUEST_LIFETIME_MS};
use alphorn_store::{Reader, StoredRequest};
use axum::extract::State;
use serde::Serialize;

/// The maximum number of requests in a response, the oldest first.
const REQUESTS_MAX: usize = 200;

#[derive(Serialize)]
struct Response {
    requests: Vec<OpenRequest>,
}

#[derive(Serialize)]
struct OpenRequest {
    user_id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    display_name: Option<String>,
    request_id: String,
    device_id: String,
    created_ts: u64,
    expires_ts: u64,
    sealed_id: String,
    public_key: String,
    /// A proof of the public key, for officers who know the code that the person tells them.
    proof: String,
    /// This officer's share, encrypted for the officer and signed by the person.
    share: String,
    /// The officers who have consented.
    consents: Vec<String>,
}

pub(crate) async fn get(State(app): State<App>, NonGuestClient(client): NonGuestClient) -> Result {
    let (officer, now) = (client.user.to_string(), app.engine().now_ms());
    let requests = app.engine().read(move |reader| {
        if !recovery_policy(reader)?.has_officer(&officer) {
            return Err(Refusal::forbidden("only recovery officers can view requests").into());
        }
        let mut requests = Vec::new();
        for request in reader.open_recovery_requests(now, REQUESTS_MAX)? {
            requests.extend(request_for_officer(reader, &officer, request)?);
        }
        Ok(requests)
    });
    JsonResponse::from_value(&Response { requests: requests.await? })
}

/// Returns the request for this officer, or `None` if the officer has no share of the keys.
fn request_for_officer(
    reader: &Reader<'_>,
    officer: &str,
    stored: StoredRequest,
) -> std::result::Result<Option<OpenRequest>, ReadError> {
    let Some(sealed) = reader.sealed_keys(&stored.user)? else { return Ok(None) };
    let (proof, share) = (stored.request.proofs.get(officer), sealed.sealed.shares.get(officer));
    let (Some(proof), Some(share)) = (proof.cloned(), share.cloned()) else { return Ok(None) };
    let name = reader.profile_field(&stored.user, "displayname")?;
    Ok(Some(OpenRequest {
        display_name: name.and_then(|name| serde_json::from_str(name.get()).ok()),
        request_id: stored.request.id,
        device_id: stored.request.device,
        created_ts: stored.created_at,
        expires_ts: stored.created_at.saturating_add(REQUEST_LIFETIME_MS),
        sealed_id: stored.request.sealed_id,
        public_key: stored.request.public_key,
        proof,
        share,
        consents: stored.consents.into_iter().map(|consent| consent.officer).collect(),
        user_id: stored.user,
    }))
}
