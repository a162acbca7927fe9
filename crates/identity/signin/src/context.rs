//! What the endpoints of the OAuth 2.0 API and the pages know about a request.

use std::{net::IpAddr, sync::Arc};

use alphorn_engine::{Engine, budget::Subject};
use alphorn_http::{ApiError, App, PeerAddr};
use alphorn_model::{ErrorCode, Refusal, alert::Language};
use axum::extract::FromRequestParts;
use http::{HeaderMap, header, request::Parts};

use crate::{SignIn, form::Fields};

/// A request to a server that offers the OAuth 2.0 API. Other servers refuse it as unrecognised.
pub(crate) struct Context {
    pub(crate) app: App,
    pub(crate) service: Arc<SignIn>,
    pub(crate) address: IpAddr,
    /// The public origin.
    pub(crate) public: String,
    /// The origin of the request if it is one of the nodes', and otherwise the public one.
    pub(crate) origin: String,
    /// The host that the request names. Nothing but the browser that has sent it may be led there.
    pub(crate) host: Option<String>,
    pub(crate) query: Fields,
    pub(crate) headers: HeaderMap,
}

pub(crate) fn host_of<'a>(headers: &'a HeaderMap, uri: &'a http::Uri) -> Option<&'a str> {
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok());
    host.or_else(|| uri.authority().map(|authority| authority.as_str()))
}

impl FromRequestParts<App> for Context {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, ApiError> {
        // `routes` adds a layer that sets it.
        let service: Arc<SignIn> = parts.extensions.get().cloned().ok_or_else(|| Refusal::internal())?;
        let public = service.settings.origin.clone().ok_or_else(|| {
            Refusal::new(
                ErrorCode::Unrecognized,
                "this server does not offer the OAuth 2.0 API and its pages; see `public_base_url`",
            )
        })?;
        let Ok(peer) = PeerAddr::from_request_parts(parts, app).await;
        let host = host_of(&parts.headers, &parts.uri);
        let own = service.origins().into_iter().find(|origin| origin.split("://").nth(1) == host);
        Ok(Self {
            app: app.clone(),
            address: peer.ip(),
            origin: own.unwrap_or_else(|| public.clone()),
            host: host.map(str::to_owned),
            query: Fields::parse(parts.uri.query().unwrap_or_default().as_bytes()),
            headers: parts.headers.clone(),
            public,
            service,
        })
    }
}

impl Context {
    pub(crate) fn engine(&self) -> &Engine {
        self.app.engine()
    }

    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// The issuer of this server's tokens.
    pub(crate) fn issuer(&self) -> String {
        format!("{}/", self.public)
    }

    /// Charges the network of the request for an action.
    pub(crate) fn limit(&self, action: &str) -> Result<(), Refusal> {
        self.app.limits().check(action, Subject::address(self.address)).map_err(|error| error.0)
    }

    /// The language that the client or the browser prefers.
    pub(crate) fn language(&self) -> Language {
        let wanted = self.query.text("ui_locales").split(' ');
        let accepted = self.header("accept-language").unwrap_or_default().split(',');
        wanted.chain(accepted).find_map(Language::from_tag).unwrap_or_default()
    }

    /// The name of the organisation, or else of the server.
    pub(crate) fn organisation(&self) -> String {
        self.app
            .settings()
            .string("organisation_name")
            .unwrap_or_else(|| self.engine().server_name().to_string())
    }
}
