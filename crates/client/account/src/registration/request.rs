//! The account that a client requests, and the response to a registration.
//! Specification: Client-Server API, "Account registration".

use alphorn_engine::NewSession;
use alphorn_http::{App, JsonResponse, Result, login_response};
use alphorn_model::{OwnedUserId, Refusal};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::devices::shorten_name;

/// The maximum length of a username, password and device id in bytes.
const TEXT_BYTES_MAX: usize = 1_024;

/// The requested account and session. The UIAA session stores it, so that later requests can omit it.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct RegistrationRequest {
    pub(super) username: Option<String>,
    pub(super) password: Option<String>,
    pub(super) device_id: Option<String>,
    pub(super) initial_device_display_name: Option<String>,
    pub(super) inhibit_login: Option<bool>,
    pub(super) refresh_token: Option<bool>,
    /// The access token of the guest account that becomes a regular account.
    pub(super) guest_access_token: Option<String>,
}

impl RegistrationRequest {
    /// Refuses fields that are too long, and shortens the name of the device.
    pub(super) fn check(self) -> Result<Self> {
        let too_long = |text: &Option<String>| text.as_ref().is_some_and(|text| text.len() > TEXT_BYTES_MAX);
        if too_long(&self.guest_access_token)
            || too_long(&self.username)
            || too_long(&self.password)
            || too_long(&self.device_id)
        {
            let message = format!("names and passwords must not exceed {TEXT_BYTES_MAX} bytes");
            return Err(Refusal::invalid_param(message).into());
        }
        let initial_device_display_name = self.initial_device_display_name.as_deref().map(shorten_name);
        Ok(Self { initial_device_display_name, ..self })
    }

    /// Takes missing fields from an earlier request.
    pub(super) fn or(self, earlier: Self) -> Self {
        Self {
            username: self.username.or(earlier.username),
            password: self.password.or(earlier.password),
            device_id: self.device_id.or(earlier.device_id),
            initial_device_display_name: self
                .initial_device_display_name
                .or(earlier.initial_device_display_name),
            inhibit_login: self.inhibit_login.or(earlier.inhibit_login),
            refresh_token: self.refresh_token.or(earlier.refresh_token),
            guest_access_token: self.guest_access_token.or(earlier.guest_access_token),
        }
    }

    pub(super) fn session(&self) -> NewSession {
        NewSession {
            device: self.device_id.clone(),
            display_name: self.initial_device_display_name.clone(),
            refreshable: self.refresh_token == Some(true),
        }
    }
}

/// Returns the response for a new account.
pub(super) async fn registration_response(
    app: &App,
    user: &OwnedUserId,
    session: NewSession,
    inhibit_login: bool,
) -> Result {
    if inhibit_login {
        return JsonResponse::from_value(&json!({ "user_id": user }));
    }
    let session = app.engine().account(user).create_session(session).await?;
    JsonResponse::from_value(&login_response(user, &session))
}
