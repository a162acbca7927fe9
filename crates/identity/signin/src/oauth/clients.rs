//! Clients and their scopes. A client id contains the client's metadata, so a registration stores nothing.
//! Specification: Client-Server API, "Client registration", "Scope".

use alphorn_engine::token_hash;
use alphorn_http::{Json, RawBody};
use axum::response::{IntoResponse as _, Response};
use http::StatusCode;
use serde::{Deserialize, Serialize};
use serde_json::json;
use url::Url;

use super::error::OAuthError;
use crate::{context::Context, flow::Access, form::clean, settings::WEB_CLIENT};

pub(super) const CODE_GRANT: &str = "authorization_code";
pub(super) const REFRESH_GRANT: &str = "refresh_token";
pub(super) const DEVICE_GRANT: &str = "urn:ietf:params:oauth:grant-type:device_code";
pub(super) const GRANT_TYPES: [&str; 3] = [CODE_GRANT, REFRESH_GRANT, DEVICE_GRANT];

/// The prefixes of scopes: of the specification, and of MSC2967.
const SCOPE_PREFIXES: [&str; 2] = ["urn:matrix:client:", "urn:matrix:org.matrix.msc2967.client:"];

const PURPOSE: &str = "OAuth client";
const METADATA_BYTES_MAX: usize = 32 * 1024;
pub(super) const URI_BYTES_MAX: usize = 512;
const ALL_URIS_BYTES_MAX: usize = 2_048;

#[derive(Deserialize)]
struct Metadata {
    client_uri: String,
    client_name: Option<String>,
    redirect_uris: Option<Vec<String>>,
    grant_types: Option<Vec<String>>,
    application_type: Option<String>,
    token_endpoint_auth_method: Option<String>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Client {
    pub(super) name: String,
    pub(super) redirect_uris: Vec<String>,
    pub(super) is_native: bool,
    pub(super) has_device_grant: bool,
}

fn invalid(description: &str) -> OAuthError {
    OAuthError::new("invalid_client_metadata", description)
}

fn has_credentials(url: &Url) -> bool {
    !url.username().is_empty() || url.password().is_some()
}

fn is_loopback(url: &Url) -> bool {
    url.scheme() == "http" && matches!(url.host_str(), Some("localhost" | "127.0.0.1" | "[::1]"))
}

/// Specification: "Redirect URI validation".
fn is_valid_redirect(uri: &str, client_host: &str, is_native: bool) -> bool {
    let Ok(url) = Url::parse(uri) else { return false };
    if uri.len() > URI_BYTES_MAX || url.fragment().is_some() || has_credentials(&url) {
        return false;
    }
    let is_within = |host: &str| host == client_host || host.ends_with(&format!(".{client_host}"));
    match url.scheme() {
        "https" => url.host_str().is_some_and(is_within),
        // The specification wants no port here, but desktop apps register the one on which they listen.
        "http" => is_native && is_loopback(&url),
        // The dot keeps out schemes such as `javascript`.
        scheme => {
            let host = scheme.rsplit('.').collect::<Vec<_>>().join(".");
            is_native && scheme.contains('.') && !url.has_authority() && is_within(&host)
        }
    }
}

impl Client {
    /// The built-in web client. Its redirect URIs depend on the nodes.
    pub(super) fn web() -> Self {
        Self {
            name: "Alphorn".to_owned(),
            redirect_uris: Vec::new(),
            is_native: false,
            has_device_grant: true,
        }
    }

    pub(super) fn from_metadata(body: &[u8]) -> Result<Self, OAuthError> {
        if body.len() > METADATA_BYTES_MAX {
            return Err(invalid("the metadata is too large"));
        }
        let metadata: Metadata = alphorn_http::parse_json(body).map_err(|error| invalid(&error.0.message))?;
        let url = Url::parse(&metadata.client_uri)
            .ok()
            .filter(|url| url.scheme() == "https" && !has_credentials(url));
        let host = url
            .as_ref()
            .and_then(Url::host_str)
            .ok_or_else(|| invalid("`client_uri` must be an https URL"))?;
        let is_native = match metadata.application_type.as_deref() {
            None | Some("web") => false,
            Some("native") => true,
            Some(_) => return Err(invalid("`application_type` must be `web` or `native`")),
        };
        if metadata.token_endpoint_auth_method.is_some_and(|method| method != "none") {
            return Err(invalid("`token_endpoint_auth_method` must be `none`"));
        }
        let has_device_grant = metadata.grant_types.iter().flatten().any(|grant| grant == DEVICE_GRANT);
        let redirect_uris = metadata.redirect_uris.unwrap_or_default();
        if redirect_uris.iter().map(String::len).sum::<usize>() > ALL_URIS_BYTES_MAX
            || (redirect_uris.is_empty() && !has_device_grant)
            || !redirect_uris.iter().all(|uri| is_valid_redirect(uri, host, is_native))
        {
            let description = "`redirect_uris` must be few, and belong to the host of `client_uri`";
            return Err(OAuthError::new("invalid_redirect_uri", description));
        }
        let name = metadata.client_name.filter(|name| !name.trim().is_empty());
        Ok(Self {
            name: clean(name.as_deref().unwrap_or(host), 60),
            redirect_uris,
            is_native,
            has_device_grant,
        })
    }

    pub(super) fn find(context: &Context, id: &str) -> Result<Self, OAuthError> {
        if id == WEB_CLIENT {
            let redirect_uris =
                context.web_client_origins().iter().map(|origin| format!("{origin}/")).collect();
            return Ok(Self { redirect_uris, ..Self::web() });
        }
        context.engine().open(PURPOSE, id).ok_or_else(|| OAuthError::new("invalid_client", "unknown client"))
    }

    /// Compares exactly, except for the port of a native client on loopback (RFC 8252, section 7.3).
    pub(super) fn has_redirect(&self, uri: &str) -> bool {
        let without_port = |uri: &str| {
            let mut url = Url::parse(uri).ok().filter(|url| self.is_native && is_loopback(url))?;
            url.set_port(None).ok()?;
            Some(url)
        };
        let loopback = without_port(uri).filter(|_| uri.len() <= URI_BYTES_MAX);
        self.redirect_uris
            .iter()
            .any(|known| known == uri || (loopback.is_some() && without_port(known) == loopback))
    }

    /// Parses a scope. It must ask for the whole API and for one device; other parts are not granted.
    pub(super) fn access(&self, client_id: &str, scope: &str) -> Result<Access, OAuthError> {
        let mut parts: Vec<&str> = scope
            .split(' ')
            .filter_map(|token| SCOPE_PREFIXES.iter().find_map(|prefix| token.strip_prefix(prefix)))
            .filter(|part| *part == "api:*" || part.starts_with("device:"))
            .collect();
        parts.sort_unstable();
        parts.dedup();
        let is_valid = |device: &&str| {
            let is_allowed = |byte: u8| byte.is_ascii_graphic() && byte != b'"' && byte != b'\\';
            (1..=255).contains(&device.len()) && device.bytes().all(is_allowed)
        };
        let device = match parts.as_slice() {
            ["api:*", device] => device.strip_prefix("device:").filter(is_valid),
            _ => None,
        };
        let invalid =
            || OAuthError::new("invalid_scope", "the scope must contain the API and exactly one device");
        Ok(Access {
            client: token_hash(client_id),
            name: self.name.clone(),
            device: device.ok_or_else(invalid)?.to_owned(),
            unstable: scope.contains(SCOPE_PREFIXES[1]),
            openid: scope.split(' ').any(|token| token == "openid"),
            nonce: None,
        })
    }
}

impl Access {
    /// The scope that is granted, in the client's spelling.
    pub(super) fn scope(&self) -> String {
        let [stable, unstable] = SCOPE_PREFIXES;
        let prefix = if self.unstable { unstable } else { stable };
        format!("{}{prefix}api:* {prefix}device:{}", if self.openid { "openid " } else { "" }, self.device)
    }
}

/// `POST /oauth2/register` (RFC 7591).
pub(super) async fn register(context: Context, RawBody(body): RawBody) -> Result<Response, OAuthError> {
    let client = Client::from_metadata(&body)?;
    let grants: Vec<_> =
        GRANT_TYPES.into_iter().filter(|grant| client.has_device_grant || *grant != DEVICE_GRANT).collect();
    let response = json!({
        "client_id": context.service.seal_repeatably(PURPOSE, "", &client),
        "client_name": client.name,
        "redirect_uris": client.redirect_uris,
        "application_type": if client.is_native { "native" } else { "web" },
        "grant_types": grants,
        "response_types": ["code"],
        "token_endpoint_auth_method": "none",
        "id_token_signed_response_alg": "EdDSA",
    });
    Ok((StatusCode::CREATED, Json(response)).into_response())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_redirect_stays_with_its_client() {
        // Whether it is valid for a web client, and for a native one.
        for (uri, web, native) in [
            ("https://example.org/done", true, true),
            ("https://app.example.org/done?x=1", true, true),
            ("https://notexample.org/done", false, false),
            ("https://example.org.other.test/", false, false),
            ("https://example.org/#done", false, false),
            ("https://user@example.org/", false, false),
            ("http://example.org/", false, false),
            ("http://localhost/done", false, true),
            ("http://localhost:8080/done", false, true),
            ("org.example.app:/done", false, true),
            ("org.example.app://done", false, false),
            ("org.other:/done", false, false),
            ("javascript:alert(1)", false, false),
        ] {
            assert_eq!(
                [false, true].map(|is_native| is_valid_redirect(uri, "example.org", is_native)),
                [web, native],
                "{uri}"
            );
        }
    }
}
