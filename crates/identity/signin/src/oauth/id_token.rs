//! ID tokens. The specification has none, but older versions of Element ask for the scope `openid` and fail without one.

use alphorn_http::Json;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use ed25519_dalek::{Signer as _, SigningKey};
use serde_json::{Value, json};

use crate::context::Context;

const KEY_ID: &str = "1";
const LIFETIME_SECONDS: u64 = 3_600;

fn key(context: &Context) -> SigningKey {
    SigningKey::from_bytes(&context.service.derive("ID token key", &[]))
}

pub(super) async fn keys(context: Context) -> Json<Value> {
    let public = URL_SAFE_NO_PAD.encode(key(&context).verifying_key().as_bytes());
    Json(
        json!({ "keys": [{ "kty": "OKP", "crv": "Ed25519", "use": "sig", "alg": "EdDSA", "kid": KEY_ID, "x": public }] }),
    )
}

pub(super) fn issue(context: &Context, user: &str, client_id: &str, nonce: Option<&str>) -> String {
    let now = context.engine().now_ms() / 1_000;
    let mut claims = json!({ "iss": context.issuer(), "sub": user, "aud": client_id, "iat": now, "exp": now + LIFETIME_SECONDS });
    if let Some(nonce) = nonce {
        claims["nonce"] = nonce.into();
    }
    let parts = [json!({ "alg": "EdDSA", "kid": KEY_ID }), claims];
    let input = parts.map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    format!("{input}.{}", URL_SAFE_NO_PAD.encode(key(context).sign(input.as_bytes()).to_bytes()))
}
