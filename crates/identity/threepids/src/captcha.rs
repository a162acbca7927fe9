//! Verifies the solution of a captcha. Specification: Client-Server API, "Google ReCaptcha".

use std::net::IpAddr;

use alphorn_http::{Result, federation::encode_component};
use alphorn_model::{ErrorCode, Refusal, json};
use http::{Request, header};
use serde_json::Value;

use crate::settings::Captcha;

const RESPONSE_BYTES_MAX: usize = 8_192;

impl Captcha {
    pub(crate) async fn verify(&self, response: &str, address: IpAddr) -> Result<bool> {
        if response.is_empty() || response.len() > RESPONSE_BYTES_MAX {
            return Ok(false);
        }
        let [secret, response, address] =
            [&self.secret, response, &address.to_string()].map(encode_component);
        let request = Request::post(&self.verify_url)
            .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
            .body(format!("secret={secret}&response={response}&remoteip={address}").into())
            .map_err(|error| Refusal::caused_by(&error))?;
        let verdict = self.egress.exchange(request).await.map_err(|error| {
            tracing::warn!(%error, "the captcha service cannot be reached");
            Refusal::new(ErrorCode::ConnectionFailed, "the captcha service cannot be reached")
        })?;
        Ok(json::parse::<Value>(verdict.body()).is_ok_and(|verdict| verdict["success"] == true))
    }
}
