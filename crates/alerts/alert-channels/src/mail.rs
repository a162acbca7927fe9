//! A mail server as a provider.

use std::sync::Arc;

use alphorn_mail::{MailError, Mailer, config::Email};
use futures_util::{FutureExt as _, TryFutureExt as _, future::BoxFuture};

use crate::provider::{Envelope, Pace, Provider, ProviderError};

/// What a mailbox of Exchange Online allows.
const EXCHANGE_CONNECTIONS_MAX: u16 = 3;

/// A mail server.
pub struct MailProvider {
    /// Its host.
    pub host: String,
    /// The name that officers see.
    pub name: String,
    /// Its client.
    pub mailer: Arc<Mailer>,
    /// Its limits.
    pub pace: Pace,
}

impl Provider for MailProvider {
    fn host(&self) -> String {
        self.host.clone()
    }

    fn name(&self) -> &str {
        &self.name
    }

    fn send<'a>(&'a self, envelope: &'a Envelope) -> BoxFuture<'a, Result<(), ProviderError>> {
        async move {
            let Envelope { id, to, subject, text, .. } = envelope;
            if envelope.is_urgent {
                alphorn_mail::quota::make_way_for_alert();
            }
            let result = self.mailer.send(to, None, subject.clone(), text.clone(), Some(id)).await;
            // A refused connection looks like the refusal of one e-mail, but means that the provider fails. A mail server that
            // asks to wait gets no further connection.
            if matches!(result, Err(MailError::Refused(_))) {
                self.mailer.check_connection().await?;
            }
            result
        }
        .map_err(provider_error)
        .boxed()
    }

    fn pace(&self) -> Pace {
        self.pace
    }

    fn check(&self) -> Option<BoxFuture<'_, Result<(), ProviderError>>> {
        Some(self.mailer.check().map_err(provider_error).boxed())
    }
}

/// Returns how fast a mail server takes e-mail.
#[must_use]
pub fn pace(email: &Email) -> Pace {
    Pace {
        parallel_max: email
            .max_connections
            .or(email.is_exchange_online().then_some(EXCHANGE_CONNECTIONS_MAX)),
        per_minute_max: email.per_minute_max(),
        ..Pace::default()
    }
}

fn provider_error(error: MailError) -> ProviderError {
    match error {
        MailError::Refused(reason) => ProviderError::Refused(reason),
        MailError::Deferred(reason) => ProviderError::Deferred(reason, None),
        MailError::Unavailable(reason) if reason.contains("STARTTLS is not supported") => {
            ProviderError::Unavailable(
                "the mail server does not offer STARTTLS: check `encryption` and `port`".to_owned(),
            )
        }
        MailError::Unavailable(reason) | MailError::Settings(reason) => ProviderError::Unavailable(reason),
    }
}
