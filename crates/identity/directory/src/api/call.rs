//! Calls of administrators.

use alphorn_engine::Admin;
use alphorn_http::{ApiError, App, Client, Path, Result};
use alphorn_model::{Refusal, fact::Actor};
use axum::extract::FromRequestParts;
use http::request::Parts;
use serde::de::DeserializeOwned;

use crate::service::Directory;

const REASON_BYTES_MAX: usize = 1_000;

/// A request of an administrator, and the parameters of its path.
pub(super) struct Call<P = ()> {
    pub(super) directory: Directory,
    pub(super) path: P,
    actor: Actor,
}

impl<P> Call<P> {
    /// The actions of the administrator, with a reason for the audit log.
    pub(super) fn admin(&self, reason: Option<String>) -> Result<Admin> {
        if reason.as_ref().is_some_and(|reason| reason.len() > REASON_BYTES_MAX) {
            return Err(Refusal::invalid_param(format!("`reason` exceeds {REASON_BYTES_MAX} bytes")).into());
        }
        Ok(self.directory.engine().admin(self.actor.clone()).with_reason(reason))
    }
}

impl<P: DeserializeOwned + Send> FromRequestParts<App> for Call<P> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self> {
        let client = Client::from_request_parts(parts, app).await?;
        client.require_admin()?;
        let Path(path) = Path::from_request_parts(parts, app).await?;
        // `routes` adds a layer that sets it.
        let directory = parts.extensions.get().cloned().ok_or_else(Refusal::internal)?;
        Ok(Self { directory, path, actor: Actor::person(client.user.clone(), &client.device) })
    }
}
