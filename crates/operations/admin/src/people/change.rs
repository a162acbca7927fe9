//! Changes of accounts by administrators.

use alphorn_engine::{DeviceSignOut, InvitationCode, NewAccount};
use alphorn_http::{Json, Result, usernames};
use alphorn_model::{OwnedUserId, Refusal};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::show::{PersonState, state_of};
use crate::api::{AdminRequest, Empty, Reason, local_user};

/// How long an invitation is valid, by default and at most.
const INVITATION_MS: u64 = 7 * 24 * 3_600 * 1_000;
const INVITATION_MS_MAX: u64 = 90 * 24 * 3_600 * 1_000;

/// The maximum length of a display name in bytes.
const NAME_BYTES_MAX: usize = 255;

/// A new account.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewPerson {
    /// The username, the part of the user id before the colon: `a-z`, digits and `._=-/+`.
    username: String,
    /// The initial display name. Default: the username.
    #[serde(default)]
    display_name: Option<String>,
    /// Whether the account is an administrator.
    #[serde(default)]
    administrator: bool,
    /// How long the invitation is valid, in milliseconds, at most 90 days. Default: 7 days.
    #[serde(default)]
    expires_in_ms: Option<u64>,
    /// The reason, recorded in the audit log.
    #[serde(default)]
    reason: Option<String>,
}

/// An invitation to an account. Send it to its owner as a link or QR code. The code cannot be retrieved later.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Invitation {
    /// The user id of the account.
    user_id: String,
    /// The code, with which somebody can set the account's password and sign in once.
    code: String,
    /// The time of expiry, in milliseconds since the Unix epoch.
    expires_at_ms: u64,
    /// The URL at which clients reach the server, if configured.
    base_url: Option<String>,
    /// The link for the person, if `base_url` is configured: `<base_url>/#/invitation/<code>`. Browsers do not send the
    /// part after `#` to servers, so the code does not appear in their logs.
    link: Option<String>,
}

pub(super) fn invitation_response(
    base_url: Option<&String>,
    user: &OwnedUserId,
    invitation: InvitationCode,
) -> Invitation {
    Invitation {
        user_id: user.to_string(),
        link: base_url.map(|url| format!("{url}/#/invitation/{}", invitation.code)),
        base_url: base_url.cloned(),
        code: invitation.code,
        expires_at_ms: invitation.expires_at,
    }
}

pub(super) fn invitation_life(wanted: Option<u64>) -> Result<u64> {
    let life = wanted.unwrap_or(INVITATION_MS);
    if (60_000..=INVITATION_MS_MAX).contains(&life) {
        return Ok(life);
    }
    Err(Refusal::invalid_param("`expires_in_ms` must be between one minute and 90 days").into())
}

pub(super) async fn invite(call: AdminRequest<(), Empty, NewPerson>) -> Result<Json<Invitation>> {
    let admin = call.admin(&call.body.reason)?;
    let AdminRequest { app, body, .. } = call;
    let user = usernames::parse_username(&app, &body.username)?;
    let life = invitation_life(body.expires_in_ms)?;
    if body.display_name.as_ref().is_some_and(|name| name.len() > NAME_BYTES_MAX) {
        let message = format!("`display_name` exceeds {NAME_BYTES_MAX} bytes");
        return Err(Refusal::invalid_param(message).into());
    }
    usernames::check_available(&app, &user).await?;
    let display_name = body.display_name.filter(|name| !name.trim().is_empty());
    let account = NewAccount { admin: body.administrator, display_name, ..NewAccount::default() };
    let invitation = admin.invite(&user, account, life).await?;
    Ok(Json(invitation_response(app.config().public_base_url.as_ref(), &user, invitation)))
}

/// An invitation to an existing account.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewInvitation {
    /// How long the invitation is valid, in milliseconds, at most 90 days. Default: 7 days.
    #[serde(default)]
    expires_in_ms: Option<u64>,
    /// Whether accepting the invitation signs out all devices of the account.
    #[serde(default)]
    log_out: bool,
    /// Confirms that the person may lose encrypted history (`history.lost_by_sign_out` of the person). Otherwise the
    /// server refuses such a request with `IO.ALPHORN.HISTORY_LOSS`.
    #[serde(default)]
    accept_history_loss: bool,
    /// The reason, recorded in the audit log.
    #[serde(default)]
    reason: Option<String>,
}

pub(super) async fn renew_invitation(
    call: AdminRequest<String, Empty, NewInvitation>,
) -> Result<Json<Invitation>> {
    let (user, admin) = (local_user(&call.app, &call.path)?, call.admin(&call.body.reason)?);
    call.client.check_credentials_change(call.app.engine(), user.as_str()).await?;
    let AdminRequest { app, body, .. } = call;
    let sign_out = sign_out(body.log_out, body.accept_history_loss);
    let life = invitation_life(body.expires_in_ms)?;
    check_own_password(&app, &user).await?;
    let invitation = admin.renew_invitation(&user, life, sign_out).await?;
    Ok(Json(invitation_response(app.config().public_base_url.as_ref(), &user, invitation)))
}

pub(super) async fn withdraw_invitation(
    call: AdminRequest<String, Empty, Reason>,
) -> Result<Json<PersonState>> {
    let user = local_user(&call.app, &call.path)?;
    call.admin(&call.body.reason)?.withdraw_invitation(&user).await?;
    respond(&call.app, user).await
}

/// Whether to lock an account.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Lock {
    /// `true` to lock the account, `false` to unlock it.
    locked: bool,
    /// The reason, recorded in the audit log.
    #[serde(default)]
    reason: Option<String>,
}

pub(super) async fn lock(call: AdminRequest<String, Empty, Lock>) -> Result<Json<PersonState>> {
    let user = local_user(&call.app, &call.path)?;
    call.admin(&call.body.reason)?.set_locked(&user, call.body.locked).await?;
    respond(&call.app, user).await
}

/// Whether to suspend an account.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Suspension {
    /// `true` to suspend the account, `false` to end the suspension.
    suspended: bool,
    /// The reason, recorded in the audit log.
    #[serde(default)]
    reason: Option<String>,
}

pub(super) async fn suspend(call: AdminRequest<String, Empty, Suspension>) -> Result<Json<PersonState>> {
    let user = local_user(&call.app, &call.path)?;
    call.admin(&call.body.reason)?.set_suspended(&user, call.body.suspended).await?;
    respond(&call.app, user).await
}

/// A new password.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewPassword {
    /// The password.
    password: String,
    /// Whether to sign out all devices of the person. Default: `false`.
    #[serde(default)]
    log_out: bool,
    /// Confirms that the person may lose encrypted history (`history.lost_by_sign_out` of the person). Otherwise the
    /// server refuses such a request with `IO.ALPHORN.HISTORY_LOSS`.
    #[serde(default)]
    accept_history_loss: bool,
    /// The reason, recorded in the audit log.
    #[serde(default)]
    reason: Option<String>,
}

/// Refuses to give access to an account whose password a directory checks. Administrators can have a second password.
async fn check_own_password(app: &alphorn_http::App, user: &alphorn_model::UserId) -> Result<()> {
    let name = user.to_string();
    let account = app.engine().read(move |reader| Ok(reader.account(&name)?)).await?;
    if account.is_some_and(|account| !account.admin && app.password_directory(&account).is_some()) {
        return Err(Refusal::forbidden("the directory checks the password of this account").into());
    }
    Ok(())
}

fn sign_out(log_out: bool, accept_history_loss: bool) -> DeviceSignOut {
    if log_out { DeviceSignOut::All { accept_history_loss } } else { DeviceSignOut::Keep }
}

pub(super) async fn set_password(
    call: AdminRequest<String, Empty, NewPassword>,
) -> Result<Json<PersonState>> {
    let (user, admin) = (local_user(&call.app, &call.path)?, call.admin(&call.body.reason)?);
    call.client.check_credentials_change(call.app.engine(), user.as_str()).await?;
    let AdminRequest { app, body, .. } = call;
    let sign_out = sign_out(body.log_out, body.accept_history_loss);
    usernames::check_password(&app, &body.password)?;
    check_own_password(&app, &user).await?;
    admin.set_password(&user, body.password, sign_out).await?;
    respond(&app, user).await
}

/// Whether a person is an administrator of the server.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Rights {
    /// `true` to grant administrator rights, `false` to revoke them.
    administrator: bool,
    /// The reason, recorded in the audit log.
    #[serde(default)]
    reason: Option<String>,
}

pub(super) async fn set_administrator(
    call: AdminRequest<String, Empty, Rights>,
) -> Result<Json<PersonState>> {
    let user = local_user(&call.app, &call.path)?;
    call.admin(&call.body.reason)?.set_admin(&user, call.body.administrator).await?;
    respond(&call.app, user).await
}

/// The devices that were signed out.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct LoggedOut {
    /// The number of devices.
    devices: usize,
}

pub(super) async fn log_out(call: AdminRequest<String, Empty, Reason>) -> Result<Json<LoggedOut>> {
    let user = local_user(&call.app, &call.path)?;
    Ok(Json(LoggedOut { devices: call.admin(&call.body.reason)?.sign_out(&user, None).await? }))
}

pub(super) async fn log_out_device(
    call: AdminRequest<(String, String), Empty, Reason>,
) -> Result<Json<LoggedOut>> {
    let admin = call.admin(&call.body.reason)?;
    let (user, device) = call.path;
    let user = local_user(&call.app, &user)?;
    Ok(Json(LoggedOut { devices: admin.sign_out(&user, Some(device)).await? }))
}

/// The deactivation of an account.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Deactivation {
    /// Whether to hide the person's messages from users who join later.
    #[serde(default)]
    erase: bool,
    /// The reason, recorded in the audit log.
    #[serde(default)]
    reason: Option<String>,
}

pub(super) async fn deactivate(call: AdminRequest<String, Empty, Deactivation>) -> Result<Json<PersonState>> {
    let user = local_user(&call.app, &call.path)?;
    call.admin(&call.body.reason)?.deactivate(&user, call.body.erase).await?;
    respond(&call.app, user).await
}

/// Returns the current state of the account.
async fn respond(app: &alphorn_http::App, user: OwnedUserId) -> Result<Json<PersonState>> {
    let now = app.engine().now_ms();
    let state = app.engine().read(move |reader| {
        let account = reader.account(user.as_str())?;
        state_of(reader, account.ok_or_else(|| Refusal::not_found("account not found"))?, now)
    });
    Ok(Json(state.await?))
}
