//! The place in a channel for the provider that an administrator enters.

use std::sync::Arc;

use alphorn_alert_channels::{
    mail::{MailProvider, pace},
    provider::{Envelope, Pace, Provider, ProviderError, Route},
};
use alphorn_mail::form::MailServerSettings;
use alphorn_mail::saved::{Entered, Form, Saved};
use alphorn_model::{Refusal, alert::Channel, phone};
use futures_util::future::BoxFuture;

/// The form of a channel's provider.
pub(crate) trait ProviderForm: Form + Clone {
    const CHANNEL: Channel;

    /// The name that officers see.
    const NAME: &'static str;

    /// The name of its changes in the audit log.
    const ACTION: &'static str;

    /// Completes its secrets from the stored form, and checks it.
    fn completed(self, stored: Option<&Self>) -> Result<Self, Refusal>;

    /// Returns it as administrators see it.
    fn without_secrets(self) -> Self;

    fn password(&self) -> Option<&str>;

    /// The beginnings of the numbers that it may send to.
    fn prefixes(&self) -> &[String] {
        &[]
    }

    /// The country of the first prefix that has one.
    fn country_code(&self) -> Option<u16> {
        self.prefixes().iter().find_map(|prefix| phone::country_code_of(prefix))
    }

    fn provider(&self, client: &Self::Client) -> Arc<dyn Provider>;
}

impl ProviderForm for MailServerSettings {
    const CHANNEL: Channel = Channel::Email;
    const NAME: &'static str = "Mail";
    const ACTION: &'static str = "alerts.mail_server";

    fn completed(self, stored: Option<&Self>) -> Result<Self, Refusal> {
        self.checked(stored)
    }

    fn without_secrets(self) -> Self {
        Self { password: None, ..self }
    }

    fn password(&self) -> Option<&str> {
        self.password.as_deref()
    }

    fn provider(&self, client: &Self::Client) -> Arc<dyn Provider> {
        Arc::new(MailProvider {
            host: self.server.clone(),
            name: Self::NAME.to_owned(),
            mailer: Arc::clone(client),
            pace: pace(&self.limits()),
        })
    }
}

/// A provider that stands for whatever is saved at the moment.
pub(crate) struct Slot<F: ProviderForm> {
    /// What is saved, even if the file wins.
    pub(crate) saved: Saved<F>,
    /// Whether the configuration has such a provider.
    pub(crate) is_in_file: bool,
}

impl<F: ProviderForm> Slot<F> {
    pub(crate) fn new(saved: Saved<F>, is_in_file: bool) -> Arc<Self> {
        Arc::new(Self { saved, is_in_file })
    }

    /// Makes it the first provider of a route, unless the file wins.
    pub(crate) fn added_to(self: &Arc<Self>, mut route: Route) -> Route {
        if !self.is_in_file {
            route.providers.insert(0, Arc::<Self>::clone(self));
        }
        route
    }

    /// Returns what is saved, unless the file wins.
    pub(crate) fn in_force(&self) -> Option<Arc<Entered<F>>> {
        if self.is_in_file { None } else { self.saved.current() }
    }

    pub(crate) fn provider(&self) -> Option<Arc<dyn Provider>> {
        self.in_force().map(|entered| entered.form.provider(&entered.client))
    }
}

type Request<'a> = BoxFuture<'a, Result<(), ProviderError>>;

async fn run(request: Option<Request<'_>>) -> Result<(), ProviderError> {
    request.ok_or_else(|| ProviderError::Unavailable("the provider was removed".to_owned()))?.await
}

impl<F: ProviderForm> Provider for Slot<F> {
    fn name(&self) -> &str {
        F::NAME
    }

    fn host(&self) -> String {
        self.provider().map(|provider| provider.host()).unwrap_or_default()
    }

    fn is_set_up(&self) -> bool {
        self.in_force().is_some()
    }

    fn pace(&self) -> Pace {
        self.provider().map(|provider| provider.pace()).unwrap_or_default()
    }

    fn send<'a>(&'a self, envelope: &'a Envelope) -> Request<'a> {
        let provider = self.provider();
        Box::pin(async move {
            let request = provider.as_ref().map(|provider| provider.send(envelope));
            run(request).await
        })
    }

    fn reconnect(&self, error: Option<&str>) -> Option<Request<'_>> {
        let provider = self.provider().filter(|provider| provider.reconnect(error).is_some())?;
        Some(Box::pin(async move { run(provider.reconnect(None)).await }))
    }

    fn check(&self) -> Option<Request<'_>> {
        let provider = self.provider().filter(|provider| provider.check().is_some())?;
        Some(Box::pin(async move { run(provider.check()).await }))
    }
}
