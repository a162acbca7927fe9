//! `GET /_matrix/client/v3/login`. Specification: Client-Server API, "Login".

use alphorn_http::{App, JsonResponse, Result};
use axum::extract::State;
use serde_json::json;

/// Lists the supported types of login.
pub(super) async fn get(State(app): State<App>) -> Result {
    let mut flows = Vec::new();
    if app.sign_in_rules().is_none_or(|rules| rules.offers_passwords()) {
        flows.push(json!({ "type": "m.login.password" }));
    }
    if app.sign_in_rules().is_some_and(|rules| rules.offers_oauth()) {
        flows.push(json!({
            "type": "m.login.sso",
            "oauth_aware_preferred": true,
            "org.matrix.msc3824.delegated_oidc_compatibility": true,
        }));
    }
    if app.sign_in_rules().is_some_and(|rules| rules.offers_cas()) {
        flows.push(json!({ "type": "m.login.cas" }));
    }
    flows.push(json!({ "type": "m.login.token", "get_login_token": true }));
    flows.push(json!({ "type": "m.login.application_service" }));
    JsonResponse::from_value(&json!({ "flows": flows }))
}
