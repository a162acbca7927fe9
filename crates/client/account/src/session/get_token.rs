//! `POST /_matrix/client/v1/login/get_token`. Specification: Client-Server API, "Token-based login".

use alphorn_engine::grant_of_device;
use alphorn_http::{App, JsonResponse, NonGuestClient, OptionalJsonBody, PeerAddr, Result};
use alphorn_model::{Refusal, secret};
use axum::extract::State;
use serde_json::{Map, Value, json};

/// The lifetime of a login token. Specification: `POST /login/get_token`, at most a few minutes.
const LOGIN_TOKEN_MS: u64 = 2 * 60 * 1_000;

/// Issues a token with which another device of the same user can sign in once, within a few minutes.
pub(super) async fn post(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    peer: PeerAddr,
    OptionalJsonBody(body): OptionalJsonBody<Map<String, Value>>,
) -> Result {
    // The token would carry the second factor of whichever device the service names.
    if client.appservice.is_some() {
        return Err(Refusal::forbidden("application services cannot create login tokens").into());
    }
    let completed_auth = app.require_user_auth(&client, "POST /login/get_token", &body, peer).await?;
    let engine = app.engine();
    let (id, expires_at) = (secret::alphanumeric(engine.entropy(), 24), engine.now_ms() + LOGIN_TOKEN_MS);
    let grant =
        engine.read(move |reader| grant_of_device(reader, (&client.user, &client.device), id, expires_at));
    let token = grant.await?.to_login_token(engine);
    app.finish_auth(&completed_auth);
    JsonResponse::from_value(&json!({ "login_token": token, "expires_in_ms": LOGIN_TOKEN_MS }))
}
