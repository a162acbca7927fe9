//! Invitations by e-mail. The code of an invitation is created only when its e-mail is sent, so that it is neither in the
//! log nor in the store. If the server stops before it notes that the e-mail was sent, the person receives another one, and
//! the newest link works.

use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedUserId, Refusal, TimestampMs,
    fact::{AccountFact, MailFact},
    work_profile::EMAIL,
};
use alphorn_store::{AccountKind, InvitationMail, Reader};

use crate::{Admin, Engine, InvitationCode, ReadError, accounts::find_active_account, token_hash};

/// Longest response of a mail server that is stored, in characters.
const REASON_CHARS_MAX: usize = 300;

impl Admin {
    /// Requests that a person without a password is invited by e-mail.
    ///
    /// # Errors
    /// `M_NOT_FOUND` for an unknown account, `M_USER_DEACTIVATED`, `M_FORBIDDEN` if the person has a password,
    /// `M_THREEPID_NOT_FOUND` without an e-mail address, or that nothing can be written now.
    pub async fn invite_by_mail(
        &self,
        user: &OwnedUserId,
        lifetime_ms: TimestampMs,
        language: &str,
    ) -> Result<(), Refusal> {
        let (name, language) = (user.to_string(), language.to_owned());
        let action = self.action("people.mail_invitation").on_target(user.as_str());
        self.execute(Aggregate::User(name.clone()), action, move |reader| {
            let account = find_active_account(reader, &name)?;
            if !AccountKind::WithoutPassword.matches(&account) || account.locked {
                return Err(Refusal::forbidden("this account needs no invitation").into());
            }
            if email_of(reader, &name)?.is_none() {
                let message = "this person has no e-mail address";
                return Err(Refusal::new(ErrorCode::ThreepidNotFound, message).into());
            }
            let fact = MailFact::InvitationRequested { lifetime_ms, language: language.clone() };
            Ok((vec![Fact::Mail(fact)], ()))
        })
        .await
    }
}

impl Engine {
    /// Creates the invitation for an e-mail that is about to be sent, and returns it with the address. `None` if it is no
    /// longer necessary.
    ///
    /// # Errors
    /// That nothing can be written now.
    pub async fn create_mailed_invitation(
        &self,
        mail: &InvitationMail,
    ) -> Result<Option<(InvitationCode, String)>, Refusal> {
        let code = InvitationCode::generate(self, mail.lifetime_ms);
        let set = AccountFact::InvitationSet {
            code_hash: token_hash(&code.code),
            expires_at: code.expires_at,
            log_out: false,
        };
        let (user, position) = (mail.user.clone(), mail.position);
        let address = self
            .decide(Aggregate::User(user.clone()), move |reader| {
                let is_waiting =
                    reader.invitation_mail(&user)?.is_some_and(|found| found.position == position);
                let account = reader.account(&user)?;
                let needs_invitation = account
                    .is_some_and(|account| AccountKind::WithoutPassword.matches(&account) && !account.locked);
                let address = email_of(reader, &user)?.filter(|_| is_waiting && needs_invitation);
                let facts = address.iter().map(|_| Fact::Account(set.clone())).collect();
                Ok((facts, address))
            })
            .await?;
        Ok(address.map(|address| (code, address)))
    }

    /// Notes that an e-mail was sent or is no longer necessary, or why the mail server refused it.
    ///
    /// # Errors
    /// That nothing can be written now.
    pub async fn finish_invitation_mail(
        &self,
        mail: &InvitationMail,
        failure: Option<String>,
    ) -> Result<(), Refusal> {
        let up_to = mail.position;
        let fact = match failure {
            None => MailFact::InvitationDone { up_to },
            Some(reason) => {
                let reason = reason.chars().take(REASON_CHARS_MAX).collect();
                MailFact::InvitationFailed { up_to, reason }
            }
        };
        self.append_facts(Aggregate::User(mail.user.clone()), vec![Fact::Mail(fact)]).await?;
        Ok(())
    }
}

fn email_of(reader: &Reader<'_>, user: &str) -> Result<Option<String>, ReadError> {
    let stored = reader.profile_field(user, EMAIL)?;
    let address: Option<String> = stored.and_then(|value| serde_json::from_str(value.get()).ok());
    Ok(address.filter(|address| !address.is_empty()))
}
