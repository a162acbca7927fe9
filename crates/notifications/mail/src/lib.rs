//! Layer 4: sends invitations by e-mail. Administrators request them, and the store knows which are waiting, so that a
//! restart or an unavailable mail server loses none.

pub mod config;
pub mod form;
mod helo;
mod mailer;
mod oauth;
pub mod quota;
mod replies;
pub mod saved;
mod source;
pub mod start;
mod texts;

use std::{collections::HashMap, sync::Arc, time::Duration};

use alphorn_engine::Engine;
use alphorn_model::{Position, Refusal, TimestampMs};
use alphorn_store::InvitationMail;
use alphorn_worker::{Backoff, NextRound, Worker};

pub use mailer::{Encryption, EventMail, MailError, Mailer, SmtpServer, parse_address};
pub use oauth::OAuthClient;
pub use source::MailSource;
use texts::InvitationText;

/// Invitations that are read at once.
const PAGE: usize = 50;

/// The pause before the server looks for new requests again.
const INTERVAL: Duration = Duration::from_millis(500);

/// The pause after the mail server did not answer.
const RETRY_INTERVAL: Duration = Duration::from_secs(30);

/// The pause before an e-mail that the mail server has deferred is sent again.
const DEFERRED_MS: TimestampMs = 5 * 60_000;

/// Sends invitations until the future is dropped. Only one node of a cluster runs this.
pub async fn send_invitations(engine: Engine, source: Arc<MailSource>) {
    let worker = Worker::new("invitations by e-mail").on(|| engine.next_record()).gather(INTERVAL);
    let worker = worker.error_backoff(Backoff::constant(RETRY_INTERVAL));

    worker
        .run_with((&engine, source, HashMap::new()), |(engine, source, deferred)| {
            Box::pin(async move {
                if source.current().is_none() {
                    return Ok(NextRound::OnTrigger);
                }
                send_waiting(engine, source, deferred).await?;

                let wait_ms = deferred
                    .values()
                    .min()
                    .map(|retry_at| retry_at.saturating_sub(engine.now_ms()).min(DEFERRED_MS));
                Ok(wait_ms.map_or(NextRound::OnTrigger, |ms| NextRound::Within(Duration::from_millis(ms))))
            })
        })
        .await;
}

/// Why no e-mail can be sent now.
#[derive(Debug, thiserror::Error)]
enum SendError {
    #[error("{0}")]
    Refused(#[from] Refusal),
    #[error("{0}")]
    Mail(#[from] MailError),
}

/// Sends all waiting invitations, except those that the mail server has deferred. `deferred`: when to try them again, by
/// position.
async fn send_waiting(
    engine: &Engine,
    source: &MailSource,
    deferred: &mut HashMap<Position, TimestampMs>,
) -> Result<(), SendError> {
    let now = engine.now_ms();
    deferred.retain(|_, retry_at| *retry_at > now);
    let mut after = Position(0);
    let mut is_connected = false;
    loop {
        let page = engine.read(move |reader| Ok(reader.invitation_mails_waiting(after, PAGE)?)).await?;
        for mail in &page {
            if deferred.contains_key(&mail.position) {
                continue;
            }
            let Some(mailer) = source.next_turn().await else { return Ok(()) };
            if !is_connected {
                // Each attempt replaces the invitation, which is useless if the mail server does not answer.
                mailer.check_connection().await?;
                is_connected = true;
            }
            let sent = send_one(engine, &mailer, mail).await;
            if !matches!(sent, Ok(true)) {
                // An e-mail that always fails must not delay the others.
                deferred.insert(mail.position, engine.now_ms().saturating_add(DEFERRED_MS));
            }
            sent?;
        }
        match page.last() {
            Some(last) if page.len() == PAGE => after = last.position,
            _ => return Ok(()),
        }
    }
}

/// Returns false if the mail server wants to receive the e-mail later.
async fn send_one(engine: &Engine, mailer: &Mailer, mail: &InvitationMail) -> Result<bool, SendError> {
    let Some((invitation, address)) = engine.create_mailed_invitation(mail).await? else {
        engine.finish_invitation_mail(mail, None).await?;
        return Ok(true);
    };
    let user = mail.user.clone();
    let (name, organisation) = engine
        .read(move |reader| {
            let name = reader.profile_field(&user, "displayname")?;
            let name: Option<String> = name.and_then(|name| serde_json::from_str(name.get()).ok());
            let organisation = reader.settings()?.get("organisation_name").cloned();
            Ok((name, organisation.and_then(|name| name.as_str().map(str::to_owned))))
        })
        .await?;
    let text = InvitationText::new(&mail.language, name.as_deref(), organisation.as_deref());
    let link = format!("{}/#/invitation/{}", mailer.base_url(), invitation.code);
    let failure = match mailer.send(&address, name.as_deref(), text.subject(), text.body(&link), None).await {
        Ok(()) => None,
        Err(MailError::Deferred(reason)) => {
            tracing::info!(reason, "the mail server deferred an invitation");
            return Ok(false);
        }
        Err(MailError::Refused(reason)) => Some(reason),
        Err(error) => return Err(error.into()),
    };
    engine.finish_invitation_mail(mail, failure).await?;
    Ok(true)
}
