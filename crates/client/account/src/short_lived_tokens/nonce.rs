//! Nonces for registration with a shared secret. They are signed instead of stored, so that requests without
//! authentication use no memory. Only used nonces are stored until they expire, and using one requires the secret.

use std::{num::NonZeroUsize, sync::OnceLock};

use alphorn_engine::Engine;
use alphorn_http::TtlCache;
use alphorn_model::{TimestampMs, secret};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;

/// The lifetime of a nonce.
const NONCE_MS: u64 = 60 * 1_000;

/// The maximum number of used nonces to remember: far more than passwords can be hashed within a nonce's lifetime.
const USED_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(9_999);

/// The nonces of this node.
pub(crate) struct Nonces {
    key: OnceLock<[u8; 32]>,
    used: TtlCache<()>,
}

impl Default for Nonces {
    fn default() -> Self {
        Self { key: OnceLock::new(), used: TtlCache::new(USED_MAX, NONCE_MS) }
    }
}

impl Nonces {
    /// Creates a nonce.
    pub(crate) fn issue(&self, engine: &Engine) -> String {
        let body = format!("{}.{}", engine.now_ms(), secret::alphanumeric(engine.entropy(), 20));
        let signature = self.sign(engine, &body);
        format!("{body}.{signature}")
    }

    /// Returns true if a nonce was issued by this node, has not expired and has not been used.
    pub(crate) fn is_valid(&self, engine: &Engine, nonce: &str) -> bool {
        let Some((body, signature)) = nonce.rsplit_once('.') else { return false };
        let issued = body.split_once('.').and_then(|(time, _)| time.parse::<TimestampMs>().ok());
        let now = engine.now_ms();
        let is_current = issued.is_some_and(|issued| issued <= now && now - issued < NONCE_MS);
        let is_authentic: bool =
            subtle::ConstantTimeEq::ct_eq(self.sign(engine, body).as_bytes(), signature.as_bytes()).into();
        is_current && is_authentic && self.used.with(nonce, now, |()| ()).is_none()
    }

    /// Marks a nonce as used. Returns false if it is not valid any more.
    pub(crate) fn mark_used(&self, engine: &Engine, nonce: &str) -> bool {
        let is_valid = self.is_valid(engine, nonce);
        if is_valid {
            self.used.put(nonce.to_owned(), (), engine.now_ms());
        }
        is_valid
    }

    fn sign(&self, engine: &Engine, body: &str) -> String {
        let key = self.key.get_or_init(|| {
            let mut key = [0; 32];
            engine.entropy().fill(&mut key);
            key
        });
        // HMAC accepts keys of any length, so this never fails.
        Hmac::<Sha256>::new_from_slice(key).map_or_else(
            |_| String::new(),
            |mut mac| {
                mac.update(body.as_bytes());
                URL_SAFE_NO_PAD.encode(mac.finalize().into_bytes())
            },
        )
    }
}
