//! Web Push: encryption (RFC 8291), the server's identity (RFC 8292), and the activation of pushers (MSC4174).

use alphorn_model::TimestampMs;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::{Value, json};
use web_push_native::{
    Auth,
    p256::{
        PublicKey,
        ecdsa::{Signature, SigningKey, signature::Signer as _},
    },
};

use super::pusher::Pusher;
use crate::Engine;

/// How long an activation token is valid.
pub const ACTIVATION_MS_MAX: TimestampMs = 5 * 60_000;

/// The purpose for which the authentication secret of a pusher is sealed.
pub const AUTH_PURPOSE: &str = "web push auth";

/// The longest text whose encrypted form has at most 4,096 bytes, which all push services accept.
const PLAINTEXT_BYTES_MAX: usize = 3_993;

const HOUR_S: u64 = 3_600;

/// The keys with which messages for one subscription are encrypted.
#[derive(Clone)]
pub struct WebPushKeys {
    public: PublicKey,
    auth: Auth,
}

impl WebPushKeys {
    /// Parses the keys as a client sends them; `None` if one is invalid.
    #[must_use]
    pub fn parse(public: &str, auth: &str) -> Option<Self> {
        let decode = |text: &str| URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok();
        let auth: [u8; 16] = decode(auth)?.try_into().ok()?;
        Some(Self { public: PublicKey::from_sec1_bytes(&decode(public)?).ok()?, auth })
    }

    /// Returns the keys of a stored pusher.
    #[must_use]
    pub fn of(engine: &Engine, pusher: &Pusher) -> Option<Self> {
        let auth = engine.signer().secrets().open(AUTH_PURPOSE, pusher.data.get("auth")?.as_str()?)?;
        Self::parse(&pusher.pushkey, str::from_utf8(&auth).ok()?)
    }

    /// Encrypts a message in the encoding `aes128gcm`.
    #[must_use]
    pub fn encrypt(&self, message: &str) -> Option<Vec<u8>> {
        web_push_native::encrypt(message.into(), &self.public, &self.auth).ok()
    }
}

/// Returns the token that activates a pusher. It changes whenever the pusher is set.
#[must_use]
pub fn activation_token(engine: &Engine, pusher: &Pusher) -> String {
    let purpose = format!("web push activation {} {} {}", pusher.position.0, pusher.user, pusher.url());
    URL_SAFE_NO_PAD.encode(*engine.signer().secrets().derive(&purpose))
}

/// Returns true for an `https` URL whose authority is in a list. Entries that start with `*.` match all subdomains.
#[must_use]
pub fn is_listed_service(url: &str, services: &[String]) -> bool {
    let Some(authority) = authority_of(url) else { return false };
    let authority = authority.to_ascii_lowercase();
    services.iter().any(|service| match service.strip_prefix('*') {
        Some(suffix) => suffix.starts_with('.') && authority.ends_with(suffix),
        None => authority == *service,
    })
}

fn authority_of(url: &str) -> Option<&str> {
    let authority = url.strip_prefix("https://")?.split('/').next()?;
    authority.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-:".contains(&byte)).then_some(authority)
}

/// About one seed in four billion is not a valid key.
fn vapid_key(engine: &Engine) -> Option<&SigningKey> {
    let derive = |attempt: u8| {
        SigningKey::from_slice(&*engine.signer().secrets().derive(&format!("vapid {attempt}"))).ok()
    };
    engine.0.vapid_key.get_or_init(|| (0..4).find_map(derive)).as_ref()
}

/// Returns the public key with which browsers restrict their subscriptions to this server.
#[must_use]
pub fn vapid_public_key(engine: &Engine) -> Option<String> {
    vapid_key(engine).map(encode_public_key)
}

fn encode_public_key(key: &SigningKey) -> String {
    URL_SAFE_NO_PAD.encode(key.verifying_key().to_sec1_point(false).as_bytes())
}

/// Returns the header `Authorization` for a subscription. It stays the same for an hour, so that services can cache it.
#[must_use]
pub fn vapid_authorization(engine: &Engine, url: &str) -> Option<String> {
    let key = vapid_key(engine)?;
    let claims = json!({
        "aud": format!("https://{}", authority_of(url)?),
        "exp": (engine.now_ms() / 1_000 / HOUR_S + 12) * HOUR_S,
        "sub": format!("https://{}", engine.server_name()),
    });
    let header = URL_SAFE_NO_PAD.encode(r#"{"typ":"JWT","alg":"ES256"}"#);
    let signed = format!("{header}.{}", URL_SAFE_NO_PAD.encode(claims.to_string()));
    let signature: Signature = key.try_sign(signed.as_bytes()).ok()?;
    Some(format!(
        "vapid t={signed}.{}, k={}",
        URL_SAFE_NO_PAD.encode(signature.to_bytes()),
        encode_public_key(key)
    ))
}

/// Returns the JSON of a Web Push message, without the fields that do not fit.
pub(super) fn web_push_body(mut fields: Value) -> String {
    for optional in ["content", "room_alias", "room_name", "sender_display_name", "devices"] {
        let body = fields.to_string();
        if body.len() <= PLAINTEXT_BYTES_MAX {
            return body;
        }
        fields.as_object_mut().and_then(|fields| fields.remove(optional));
    }
    fields.to_string()
}
