//! Invites by e-mail address or phone number. Specification: Client-Server API, "Third-party invites".

use alphorn_http::{App, ThirdParties};
use alphorn_model::{ErrorCode, Refusal};

/// Returns what handles third-party invites.
pub(crate) fn third_parties(app: &App) -> Result<&dyn ThirdParties, Refusal> {
    let message = "inviting by e-mail address or phone number is not supported";
    app.third_parties().ok_or_else(|| Refusal::new(ErrorCode::ThreepidDenied, message))
}
