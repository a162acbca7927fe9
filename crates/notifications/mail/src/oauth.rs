//! Access tokens for mail servers that accept no passwords, such as Exchange Online. RFC 6749, section 4.4.

use std::time::Duration;

use alphorn_egress::{Destinations, Egress, EgressError};
use alphorn_model::text::shorten;
use http::{Request, header};
use serde_json::Value;

/// The lifetime of a token whose response states none.
const LIFETIME_S: u64 = 600;

const TOKEN_TIMEOUT: Duration = Duration::from_secs(8);
const ERROR_CHARS_MAX: usize = 160;

/// This server as a client of an OAuth provider.
pub struct OAuthClient {
    /// The URL of the token endpoint.
    pub token_url: String,
    /// The id of this server at the provider.
    pub client_id: String,
    /// Its secret.
    pub client_secret: String,
    /// The scope to request.
    pub scope: String,
    /// Sends the requests.
    pub egress: Egress,
}

impl OAuthClient {
    /// Only operators and administrators choose the token endpoint, and it may be in the local network.
    pub(crate) fn egress(trusted_ca: Option<&[u8]>) -> Result<Egress, EgressError> {
        Egress::new(Destinations::All, TOKEN_TIMEOUT, trusted_ca)
    }

    /// Returns a new token and its lifetime.
    pub(crate) async fn fetch_token(&self) -> Result<(String, Duration), String> {
        let form = form_urlencoded::Serializer::new(String::new())
            .append_pair("grant_type", "client_credentials")
            .append_pair("client_id", &self.client_id)
            .append_pair("client_secret", &self.client_secret)
            .append_pair("scope", &self.scope)
            .finish();
        let request =
            Request::post(&self.token_url).header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
        let request = request.body(form.into()).map_err(|error| error.to_string())?;
        let response = self.egress.exchange(request).await.map_err(|error| error.to_string())?;
        let body: Value = alphorn_model::json::parse(response.body()).unwrap_or_default();
        let text = |name: &str| body[name].as_str().unwrap_or_default();
        if text("access_token").is_empty() {
            let error = format!(
                "status {}, {} {}",
                response.status().as_u16(),
                text("error"),
                text("error_description")
            );
            return Err(shorten(
                &error.replace(&self.client_secret, "…").replace(char::is_control, " "),
                ERROR_CHARS_MAX,
            ));
        }
        let lifetime_s = body["expires_in"].as_u64().or_else(|| text("expires_in").parse().ok());
        Ok((
            text("access_token").to_owned(),
            Duration::from_secs(lifetime_s.unwrap_or(LIFETIME_S).min(86_400)),
        ))
    }
}
