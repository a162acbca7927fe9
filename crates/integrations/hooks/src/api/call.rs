//! Calls of the integrations API.

use alphorn_http::{ApiError, App, NonGuestClient, Path, Result};
use alphorn_model::Refusal;
use axum::extract::FromRequestParts;
use http::{Method, request::Parts};
use serde::de::DeserializeOwned;

use crate::{service::Hooks, setup::Principal};

/// The path of all endpoints.
pub(super) const BASE: &str = "/_alphorn/v1/integrations";

/// A caller who is signed in, and the parameters of the path.
pub(super) struct Call<P>(pub(super) Principal, pub(super) P);

impl<P: DeserializeOwned + Send> FromRequestParts<App> for Call<P> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self> {
        let NonGuestClient(client) = NonGuestClient::from_request_parts(parts, app).await?;
        let Path(path) = Path::from_request_parts(parts, app).await?;
        // `routes` adds a layer that sets it.
        let hooks: Hooks = parts.extensions.get().cloned().ok_or_else(Refusal::internal)?;
        // Commands and messages have limits of their own.
        let is_setup =
            parts.method != Method::GET && !parts.uri.path().starts_with(&format!("{BASE}/rooms/"));
        // Each change stays in the audit log, and every account moderates the rooms that it creates.
        let action = if !is_setup {
            "hook query"
        } else if client.admin || parts.method == Method::DELETE {
            "hook setup"
        } else {
            "hook setup by moderator"
        };
        hooks.check_rate(action, client.user.as_str())?;
        if parts.method != Method::GET {
            client.require_not_suspended()?;
            // Permissions must not rest on outdated tables.
            app.engine().read_barrier().await?;
        }
        Ok(Self(Principal { hooks, client }, path))
    }
}
