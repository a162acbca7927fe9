//! Usernames and passwords in requests of the command line.

use alphorn_config::Passwords;
use alphorn_model::{ErrorCode, OwnedUserId, Refusal, ServerName, UserId};

/// Parses a username or user id.
pub fn user_id(server: &ServerName, name: &str) -> Result<OwnedUserId, Refusal> {
    let refuse = |why: String| Refusal::new(ErrorCode::InvalidUsername, why);
    let text = if name.starts_with('@') { name.to_owned() } else { format!("@{name}:{server}") };
    let user =
        UserId::parse(text.as_str()).map_err(|_| refuse(format!("`{name}` is not a valid username")))?;
    if user.server_name() != server {
        return Err(refuse(format!("{user} belongs to another server than {server}")));
    }
    Ok(user)
}

/// Parses the name of a new account, for which the grammar is stricter. Specification: appendices, "User Identifiers".
pub fn new_user_id(server: &ServerName, name: &str) -> Result<OwnedUserId, Refusal> {
    let user = user_id(server, name)?;
    let allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"._=-/+".contains(&byte);
    if user.localpart().is_empty() || !user.localpart().bytes().all(allowed) {
        let why = format!("`{}` must consist of the characters a-z 0-9 . _ = - / +", user.localpart());
        return Err(Refusal::new(ErrorCode::InvalidUsername, why));
    }
    Ok(user)
}

/// Checks that a new password is long enough.
pub fn check_length(passwords: &Passwords, password: &str) -> Result<(), Refusal> {
    let least = usize::try_from(passwords.min_length).unwrap_or(usize::MAX);
    if password.chars().count() < least {
        return Err(Refusal::new(
            ErrorCode::WeakPassword,
            format!("the password must have at least {least} characters"),
        ));
    }
    Ok(())
}

/// Returns the user id of an account that can be created.
pub fn check_account(
    server: &ServerName,
    passwords: &Passwords,
    name: &str,
    password: &str,
) -> Result<OwnedUserId, Refusal> {
    let user = new_user_id(server, name.trim())?;
    check_length(passwords, password)?;
    Ok(user)
}
