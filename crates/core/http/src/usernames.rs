//! Validation of usernames and passwords. Specification: appendices, "User Identifiers".

use alphorn_model::{
    ErrorCode, OwnedUserId, Refusal, UserId,
    ids::{ID_BYTES_MAX, is_valid_localpart},
    secret,
    text::normalize_password,
};

use crate::{App, Result};

/// The length of a generated username.
const GENERATED_USERNAME_CHARS: usize = 12;

fn invalid(message: &str) -> Refusal {
    Refusal::new(ErrorCode::InvalidUsername, message)
}

/// Returns the user id for a requested username. Upper-case letters are converted, and spaces around the name are
/// removed, because the keyboards of phones add them.
///
/// # Errors
/// `M_INVALID_USERNAME`.
pub fn parse_username(app: &App, username: &str) -> Result<OwnedUserId> {
    // Other invalid characters are refused, not corrected.
    let localpart = username.trim_matches(' ').to_ascii_lowercase();
    if !is_valid_localpart(&localpart) {
        return Err(invalid("a username can contain only a-z, 0-9 and ._=-/+").into());
    }
    if localpart.starts_with('_') {
        return Err(
            invalid("usernames that start with an underscore are reserved for application services").into()
        );
    }
    parse(app, &localpart)
}

/// Returns the user id for a username requested by an application service, which can start with an underscore.
///
/// # Errors
/// `M_INVALID_USERNAME`.
pub fn parse_appservice_username(app: &App, username: &str) -> Result<OwnedUserId> {
    if !is_valid_localpart(username) {
        return Err(invalid("a username can contain only a-z, 0-9 and ._=-/+").into());
    }
    parse(app, username)
}

fn parse(app: &App, localpart: &str) -> Result<OwnedUserId> {
    let id = format!("@{localpart}:{}", app.engine().server_name());
    if id.len() > ID_BYTES_MAX {
        return Err(invalid("username too long").into());
    }
    UserId::parse(id).map_err(|_| invalid("invalid username").into())
}

/// Generates a random user id.
///
/// # Errors
/// `M_INVALID_USERNAME` if the server name leaves no space for a username.
pub fn generate_user_id(app: &App) -> Result<OwnedUserId> {
    let localpart =
        secret::alphanumeric(app.engine().entropy(), GENERATED_USERNAME_CHARS).to_ascii_lowercase();
    parse(app, &localpart)
}

/// Returns true if an application service reserves a username.
#[must_use]
pub fn is_reserved(app: &App, user: &OwnedUserId) -> bool {
    app.appservices().is_reserved(user.as_str(), None)
}

/// Refuses usernames that are taken or reserved by an application service.
///
/// # Errors
/// `M_EXCLUSIVE`, `M_USER_IN_USE`.
pub async fn check_available(app: &App, user: &OwnedUserId) -> Result<()> {
    if is_reserved(app, user) {
        let refusal = Refusal::new(ErrorCode::Exclusive, "username reserved by an application service");
        return Err(refusal.into());
    }
    let name = user.to_string();
    if app.engine().read(move |reader| Ok(reader.account(&name)?.is_some())).await? {
        return Err(Refusal::new(ErrorCode::UserInUse, "username already taken").into());
    }
    Ok(())
}

/// Refuses passwords that are too short.
///
/// # Errors
/// `M_WEAK_PASSWORD`.
pub fn check_password(app: &App, password: &str) -> Result<()> {
    let length_min = app.config().password_length_min;
    if normalize_password(password).chars().count() < length_min {
        let message = format!("the password must have at least {length_min} characters");
        return Err(Refusal::new(ErrorCode::WeakPassword, message).into());
    }
    Ok(())
}
