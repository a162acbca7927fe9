//! Authorization requests and their responses, and their counterpart in the legacy API. Specification: Client-Server API,
//! "Authorisation code flow", "Client login via SSO".

use alphorn_engine::{Engine, Grant};
use serde::{Deserialize, Serialize};
use url::Url;

use super::{
    clients::{Client, URI_BYTES_MAX},
    error::OAuthError,
};
use crate::{
    context::Context,
    flow::{Access, Authorization},
    form::encode,
    settings::WEB_CLIENT,
};

pub(super) const CODE_PURPOSE: &str = "authorization code";

/// The request has to fit into a cookie.
const STATE_BYTES_MAX: usize = 512;
const NONCE_BYTES_MAX: usize = 128;

/// SHA-256 in base64.
const CHALLENGE_CHARS: usize = 43;

/// How the schemes start with which browsers open web addresses. The list cannot be complete, so the consent page also
/// shows the address.
const BROWSER_SCHEMES: [&str; 7] =
    ["microsoft-edge", "googlechrome", "x-safari-", "firefox", "opera-", "intent", "android-app"];

/// The content of an authorization code.
#[derive(Serialize, Deserialize)]
pub(super) struct Code {
    pub(super) grant: Grant,
    pub(super) access: Access,
    pub(super) redirect_uri: String,
    pub(super) challenge: String,
}

/// Checks the request. Errors are shown on a page and never redirected: anybody can register a redirect URI, so that
/// would be an open redirect (RFC 9700, section 4.11.2).
pub(crate) fn parse(context: &Context) -> Result<Authorization, String> {
    let (query, describe) = (&context.query, |error: OAuthError| format!("{}: {}", error.0, error.1));
    let invalid = |what: &str| Err(format!("invalid_request: {what}"));
    let client_id = query.text("client_id");
    let client = Client::find(context, client_id).map_err(describe)?;
    if !client.has_redirect(query.text("redirect_uri")) {
        return invalid("`redirect_uri` is not registered");
    }
    if Url::parse(query.text("redirect_uri")).is_ok_and(|url| wraps_web_address(&url)) {
        return invalid("`redirect_uri` opens a web address in another browser");
    }
    if query.text("response_type") != "code" {
        return invalid("`response_type` must be `code`");
    }
    if query.text("code_challenge_method") != "S256" || query.text("code_challenge").len() != CHALLENGE_CHARS
    {
        return invalid("PKCE with S256 is required");
    }
    if query.text("state").len() > STATE_BYTES_MAX || query.text("nonce").len() > NONCE_BYTES_MAX {
        return invalid("`state` or `nonce` is too long");
    }
    let is_web_client = client_id == WEB_CLIENT;
    // The web client removes a code from the address bar only if it comes with a state.
    if is_web_client && query.text("state").is_empty() {
        return invalid("`state` is required");
    }
    let in_fragment = match query.get("response_mode") {
        Some("fragment") => true,
        None | Some("query") => is_web_client,
        Some(_) => return invalid("`response_mode` must be `query` or `fragment`"),
    };
    let access = client.access(client_id, query.text("scope")).map_err(describe)?;
    Ok(Authorization {
        access: Access { nonce: query.get("nonce").map(str::to_owned), ..access },
        redirect_uri: query.text("redirect_uri").to_owned(),
        state: query.get("state").map(str::to_owned),
        in_fragment,
        challenge: query.text("code_challenge").to_owned(),
        is_web_client,
        asks_again: query.text("prompt").split(' ').any(|prompt| prompt == "login"),
    })
}

/// Returns the URL that hands a grant to the client, or tells it that the user has refused.
pub(crate) fn response_url(engine: &Engine, request: &Authorization, grant: Option<Grant>) -> Option<String> {
    let code = grant.map(|grant| {
        let Authorization { access, redirect_uri, challenge, .. } = request.clone();
        engine.seal(CODE_PURPOSE, &Code { grant, access, redirect_uri, challenge })
    });
    let mut fields = Vec::from_iter(request.state.as_deref().map(|state| ("state", state)));
    fields.push(code.as_deref().map_or(("error", "access_denied"), |code| ("code", code)));
    let mut url = Url::parse(&request.redirect_uri).ok()?;
    if request.in_fragment {
        url.set_fragment(Some(&encode(&fields)));
    } else {
        url.query_pairs_mut().extend_pairs(fields);
    }
    Some(url.into())
}

/// Returns true if a URL looks like that of an app, but makes a browser open a web address.
fn wraps_web_address(url: &Url) -> bool {
    let (scheme, text) = (url.scheme(), url.as_str().to_ascii_lowercase());
    !matches!(scheme, "http" | "https")
        && (BROWSER_SCHEMES.iter().any(|prefix| scheme.starts_with(prefix))
            || ["http:", "https:", "http%", "https%"].iter().any(|inner| text.contains(inner)))
}

/// Returns the URL at which a client of the legacy API waits, unless a browser would treat it as content, or it
/// hides a web address.
pub(crate) fn legacy_redirect(text: &str) -> Option<String> {
    let url = Url::parse(text).ok()?;
    let is_content =
        ["javascript", "vbscript", "data", "blob", "file", "about", "filesystem"].contains(&url.scheme());
    let has_credentials = !url.username().is_empty() || url.password().is_some();
    let is_misleading = has_credentials || wraps_web_address(&url);
    (!is_content && !is_misleading && url.as_str().len() <= 2 * URI_BYTES_MAX).then(|| url.into())
}

/// Returns the URL that hands a login token to a client of the legacy API.
pub(crate) fn login_token_url(engine: &Engine, redirect: &str, grant: &Grant) -> Option<String> {
    let mut url = Url::parse(redirect).ok()?;
    let kept: Vec<_> = url.query_pairs().into_owned().filter(|(name, _)| name != "loginToken").collect();
    url.query_pairs_mut().clear().extend_pairs(kept).append_pair("loginToken", &grant.to_login_token(engine));
    Some(url.into())
}

/// Returns who receives what is sent to a URL: its host, or for an app the URL without its query.
pub(crate) fn recipient(uri: &str) -> String {
    match Url::parse(uri) {
        Ok(url) if matches!(url.scheme(), "http" | "https") => url.host_str().unwrap_or_default().to_owned(),
        Ok(url) => url.as_str().split(['?', '#']).next().unwrap_or_default().to_owned(),
        Err(_) => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_legacy_redirect_neither_is_content_nor_hides_an_address() {
        for uri in ["https://app.example.org/", "element://connect"] {
            assert_eq!(legacy_redirect(uri).as_deref(), Some(uri));
        }
        for uri in [
            "",
            "data:text/html,x",
            "JavaScript:x",
            "https://bank.example@other.test/",
            "app://open?to=https%3A%2F%2Fother.test",
        ] {
            assert_eq!(legacy_redirect(uri), None, "{uri}");
        }
    }

    #[test]
    fn people_are_told_the_host_or_the_app_that_signs_in() {
        assert_eq!(recipient("https://app.example.org:8443/done?state=1"), "app.example.org");
        assert_eq!(recipient("org.example.app:/done?from=bank.example"), "org.example.app:/done");
    }
}
