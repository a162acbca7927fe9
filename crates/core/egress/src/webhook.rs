//! Requests that are signed as Standard Webhooks specifies (<https://www.standardwebhooks.com>).

use base64::{Engine as _, engine::general_purpose::STANDARD};
use bytes::Bytes;
use hmac::{Hmac, KeyInit as _, Mac as _};
use http::{Request, Response, header};
use sha2::Sha256;

use crate::{Egress, EgressError, invalid_request};

/// One attempt to deliver an event.
pub struct SignedWebhook<'a> {
    /// The URL of the receiver.
    pub url: &'a str,
    /// The id of the event, which is the same in all attempts.
    pub id: &'a str,
    /// The time of the attempt, in milliseconds since the Unix epoch.
    pub now_ms: u64,
    /// The request has one signature for each secret, so that a secret can be replaced without a gap.
    pub secrets: &'a [[u8; 32]],
    /// The event, as JSON.
    pub body: &'a str,
}

/// Returns a secret in the form that the libraries of Standard Webhooks expect.
#[must_use]
pub fn format_webhook_secret(secret: &[u8; 32]) -> String {
    format!("whsec_{}", STANDARD.encode(secret))
}

/// Returns the HMAC-SHA256 of a message.
#[must_use]
pub fn hmac_sha256(key: &[u8], message: &[u8]) -> [u8; 32] {
    // HMAC accepts keys of any length.
    Hmac::<Sha256>::new_from_slice(key)
        .map(|mac| mac.chain_update(message).finalize().into_bytes().into())
        .unwrap_or_default()
}

impl Egress {
    /// Signs an event and sends it. Redirects are not followed.
    ///
    /// # Errors
    /// [`EgressError`] if there is no response.
    pub async fn post_webhook(&self, webhook: SignedWebhook<'_>) -> Result<Response<Bytes>, EgressError> {
        let SignedWebhook { url, id, now_ms, secrets, body } = webhook;
        let seconds = now_ms / 1_000;
        let signed = format!("{id}.{seconds}.{body}");
        let signatures: Vec<_> = secrets
            .iter()
            .map(|secret| format!("v1,{}", STANDARD.encode(hmac_sha256(secret, signed.as_bytes()))))
            .collect();
        let request = Request::post(url)
            .header(header::CONTENT_TYPE, "application/json")
            .header("webhook-id", id)
            .header("webhook-timestamp", seconds)
            .header("webhook-signature", signatures.join(" "))
            .body(Bytes::from(body.to_owned()))
            .map_err(invalid_request)?;
        self.exchange(request).await
    }
}
