//! The parts of a request: its token, the id in its path, and its body.

use alphorn_engine::{
    budget::{Caller, Subject},
    token_hash,
};
use alphorn_http::declarations::DIRECTORY;
use alphorn_http::{App, JsonBody, Path, PeerAddr};
use alphorn_model::Refusal;
use axum::extract::{FromRequest, FromRequestParts, Request};
use http::{header, request::Parts};
use serde_json::{Map, Value};

use super::error::{Result, ScimError};
use crate::service::Directory;

/// The path of all endpoints.
pub(crate) const BASE: &str = "/_alphorn/scim/v2";

/// The name under which directories are charged for requests, reads and writes. No user id looks like it.
const CALLER: &str = "scim";

/// A request with a valid token.
pub(super) struct Call {
    pub(super) directory: Directory,
    /// The URL of all endpoints.
    pub(super) base: String,
}

impl FromRequestParts<App> for Call {
    type Rejection = ScimError;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self> {
        let unknown = || ScimError::new(401, "missing or unknown token");
        let header =
            parts.headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()?.split_once(' '));
        let (_, token) =
            header.filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer")).ok_or_else(unknown)?;
        let hash = token_hash(token.trim());
        let find = |hash: String| app.engine().read(move |reader| Ok(reader.scim_token(&hash)?));
        if find(hash.clone()).await?.is_none() {
            let Ok(peer) = PeerAddr::from_request_parts(parts, app).await;
            app.limits().check("unknown scim token", Subject::address(peer.ip()))?;
        }
        // The token, or the previous request of a directory, may be on another node only.
        app.engine().read_barrier().await?;
        find(hash).await?.ok_or_else(unknown)?;
        if app.settings().is_switched_off(DIRECTORY) {
            return Err(ScimError::new(
                503,
                "an administrator has declared the directory failed or compromised",
            ));
        }
        Caller::identify(CALLER);
        app.limits().check("scim", Subject::User(CALLER.to_owned()))?;
        // `routes` adds a layer that sets it.
        let directory: Directory = parts.extensions.get().cloned().ok_or_else(|| Refusal::internal())?;
        Ok(Self { base: format!("{}{BASE}", directory.base_url()), directory })
    }
}

/// The id in the path.
pub(super) struct Id(pub(super) String);

impl FromRequestParts<App> for Id {
    type Rejection = ScimError;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self> {
        Ok(Self(Path::from_request_parts(parts, app).await?.0))
    }
}

/// A JSON object.
pub(super) struct Body(pub(super) Map<String, Value>);

impl FromRequest<App> for Body {
    type Rejection = ScimError;

    async fn from_request(request: Request, app: &App) -> Result<Self> {
        Ok(Self(JsonBody::from_request(request, app).await?.0))
    }
}
