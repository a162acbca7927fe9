//! `GET /_matrix/client/v1/auth_metadata`. Specification: Client-Server API, "Server metadata discovery".

use alphorn_http::{Json, Registration};
use serde_json::{Value, json};

use super::clients::GRANT_TYPES;
use crate::{context::Context, settings::PasswordMode};

const ACTIONS: [&str; 9] = [
    "org.matrix.profile",
    "org.matrix.devices_list",
    "org.matrix.device_view",
    "org.matrix.device_delete",
    "org.matrix.account_deactivate",
    "org.matrix.cross_signing_reset",
    // The names of MSC4191 before it was accepted.
    "org.matrix.sessions_list",
    "org.matrix.session_view",
    "org.matrix.session_end",
];

impl Context {
    /// Returns true if people can create an account with a password.
    pub(crate) fn offers_registration(&self) -> bool {
        // The pages have neither a captcha nor a step for an e-mail address.
        let is_plain = self.app.open_registration_flows().contains(&vec![alphorn_http::Stage::Dummy]);
        self.app.registration() != Registration::Closed
            && (is_plain || self.app.registration() == Registration::Token)
            && self.service.settings.passwords != PasswordMode::Off
    }
}

pub(super) async fn get(context: Context) -> Json<Value> {
    let url = |path: &str| format!("{}{path}", context.public);
    let prompts: &[&str] = if context.offers_registration() { &["login", "create"] } else { &["login"] };
    Json(json!({
        "issuer": context.issuer(),
        "authorization_endpoint": url("/oauth2/authorize"),
        "token_endpoint": url("/oauth2/token"),
        "revocation_endpoint": url("/oauth2/revoke"),
        "registration_endpoint": url("/oauth2/register"),
        "device_authorization_endpoint": url("/oauth2/device"),
        "jwks_uri": url("/oauth2/keys"),
        "account_management_uri": url("/account"),
        "account_management_actions_supported": ACTIONS,
        "response_types_supported": ["code"],
        "response_modes_supported": ["query", "fragment"],
        "grant_types_supported": GRANT_TYPES,
        "code_challenge_methods_supported": ["S256"],
        "prompt_values_supported": prompts,
        "token_endpoint_auth_methods_supported": ["none"],
        "revocation_endpoint_auth_methods_supported": ["none"],
        "subject_types_supported": ["public"],
        "id_token_signing_alg_values_supported": ["EdDSA"],
        "ui_locales_supported": ["en", "de", "fr", "it"],
    }))
}

/// The first form of discovery (MSC2965).
pub(super) async fn issuer(context: Context) -> Json<Value> {
    Json(json!({ "issuer": context.issuer() }))
}
