//! Invitations for many people at once: `POST /people/invitations` returns them, for example to print them, and
//! `POST /people/invitation_mails` sends them by e-mail.

use alphorn_engine::DeviceSignOut;
use alphorn_http::{App, Json, Result};
use alphorn_mail::form::{MailServerSettings, SETTING};
use alphorn_mail::saved::Entered;
use alphorn_model::{ErrorCode, OwnedUserId, Refusal};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::change::{Invitation, invitation_life, invitation_response};
use crate::api::{AdminRequest, Empty, local_user};

/// The maximum number of people in one request.
const PEOPLE_MAX: usize = 200;

/// The maximum number of refused e-mails to return, and of waiting ones to count.
const REFUSED_MAX: usize = 100;
const WAITING_COUNTED_MAX: usize = 10_000;

/// The people to invite.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct InvitationsRequest {
    /// The user ids, at most 200.
    user_ids: Vec<String>,
    /// How long the invitations are valid, in milliseconds, at most 90 days. Default: 7 days.
    #[serde(default)]
    expires_in_ms: Option<u64>,
    /// The reason, recorded in the audit log.
    #[serde(default)]
    reason: Option<String>,
}

/// Invitations for several people.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Invitations {
    /// The invitations. People who have a password or whose account is deactivated get none.
    invitations: Vec<Invitation>,
}

pub(super) async fn invite_all(
    call: AdminRequest<(), Empty, InvitationsRequest>,
) -> Result<Json<Invitations>> {
    let admin = call.admin(&call.body.reason)?;
    let AdminRequest { app, body, client, .. } = call;
    if body.user_ids.len() > PEOPLE_MAX {
        return Err(Refusal::invalid_param(format!("`user_ids` has more than {PEOPLE_MAX} entries")).into());
    }
    let life = invitation_life(body.expires_in_ms)?;
    let users =
        body.user_ids.iter().map(|user| local_user(&app, user)).collect::<Result<Vec<OwnedUserId>>>()?;
    let without_password = app.engine().read(move |reader| {
        let mut found = Vec::new();
        for user in users {
            let account = reader.account(user.as_str())?;
            let account = account.ok_or_else(|| Refusal::not_found(format!("there is no account {user}")))?;
            if alphorn_store::AccountKind::WithoutPassword.matches(&account) && !account.locked {
                found.push(user);
            }
        }
        Ok(found)
    });
    let without_password = without_password.await?;
    for user in &without_password {
        client.check_credentials_change(app.engine(), user.as_str()).await?;
    }

    let mut invitations = Vec::new();
    for user in without_password {
        let invitation = admin.renew_invitation(&user, life, DeviceSignOut::Keep).await?;
        invitations.push(invitation_response(app.config().public_base_url.as_ref(), &user, invitation));
    }
    Ok(Json(Invitations { invitations }))
}

/// The people to invite by e-mail.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct InvitationMailsRequest {
    /// The user ids, at most 200.
    user_ids: Vec<String>,
    /// How long the invitations are valid after they were sent, in milliseconds, at most 90 days. Default: 7 days.
    #[serde(default)]
    expires_in_ms: Option<u64>,
    /// The language of the e-mails: `en`, `de`, `fr` or `it`. Default: `en`.
    #[serde(default)]
    language: Option<String>,
    /// The reason, recorded in the audit log.
    #[serde(default)]
    reason: Option<String>,
}

/// The state of invitations by e-mail.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct InvitationMails {
    /// Whether a mail server is configured.
    available: bool,
    /// The number of invitations that wait to be sent, counted up to 10,000.
    waiting: u64,
    /// Up to 100 invitations that the mail server refused, newest first.
    refused: Vec<RefusedMail>,
}

/// An invitation that the mail server refused.
#[derive(Debug, Serialize, JsonSchema)]
struct RefusedMail {
    /// The user id of the invited person.
    user_id: String,
    /// The response of the mail server.
    reason: String,
}

pub(super) async fn mail_state(call: AdminRequest) -> Result<Json<InvitationMails>> {
    state_of_mails(&call.app).await
}

/// Returns true if the configuration has a mail server, or an administrator has entered one that can be used.
fn sends_mail(app: &App) -> bool {
    let is_usable = |sealed: String| Entered::<MailServerSettings>::open(app.engine(), &sealed, "").is_ok();
    app.config().email || app.settings().string(SETTING).is_some_and(is_usable)
}

async fn state_of_mails(app: &App) -> Result<Json<InvitationMails>> {
    let available = sends_mail(app);
    let state = app.engine().read(move |reader| {
        let refused = reader.invitation_mails_failed(REFUSED_MAX)?.into_iter();
        let refused =
            refused.map(|mail| RefusedMail { user_id: mail.user, reason: mail.failure.unwrap_or_default() });
        let waiting = reader.invitation_mails_waiting_count(WAITING_COUNTED_MAX)?;
        Ok(InvitationMails { available, waiting, refused: refused.collect() })
    });
    Ok(Json(state.await?))
}

pub(super) async fn mail_all(
    call: AdminRequest<(), Empty, InvitationMailsRequest>,
) -> Result<Json<InvitationMails>> {
    let admin = call.admin(&call.body.reason)?;
    let AdminRequest { app, body, .. } = call;
    if !sends_mail(&app) {
        return Err(Refusal::forbidden("no mail server is configured").into());
    }
    if body.user_ids.len() > PEOPLE_MAX {
        return Err(Refusal::invalid_param(format!("`user_ids` has more than {PEOPLE_MAX} entries")).into());
    }
    let language = body.language.unwrap_or_else(|| "en".to_owned());
    if !["en", "de", "fr", "it"].contains(&language.as_str()) {
        return Err(Refusal::invalid_param("`language` must be `en`, `de`, `fr` or `it`").into());
    }
    let life = invitation_life(body.expires_in_ms)?;
    for user in &body.user_ids {
        match admin.invite_by_mail(&local_user(&app, user)?, life, &language).await {
            // This person needs no invitation any more, or has no address. The others get theirs.
            Err(refusal)
                if matches!(
                    refusal.code,
                    ErrorCode::Forbidden | ErrorCode::UserDeactivated | ErrorCode::ThreepidNotFound
                ) => {}
            done => done?,
        }
    }
    state_of_mails(&app).await
}
