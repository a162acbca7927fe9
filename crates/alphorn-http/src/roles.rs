//! The callers of APIs for people with roles.

use alphorn_engine::budget::Subject;
use axum::extract::FromRequestParts;
use http::request::Parts;

use crate::{ApiError, App, Client, NonGuestClient, Result};

/// A client that can have roles: neither a guest nor an application service.
#[derive(Debug, Clone)]
pub struct PersonClient(pub Client);

impl FromRequestParts<App> for PersonClient {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self> {
        let NonGuestClient(client) = NonGuestClient::from_request_parts(parts, app).await?;
        client.require_not_appservice()?;
        Ok(Self(client))
    }
}

impl App {
    /// Counts a request towards the rate limits that the compliance APIs share. Changes and costly queries have the lower one.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED` with the time to wait.
    pub fn limit_compliance_request(&self, client: &Client, is_cheap: bool) -> Result<()> {
        let action = if is_cheap { "compliance query" } else { "compliance change" };
        self.limits().check(action, Subject::User(client.user.to_string()))
    }
}
