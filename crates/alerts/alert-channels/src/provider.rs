//! Providers: the mail servers and SMS gateways to which messages are handed over.

use std::{sync::Arc, time::Duration};

use alphorn_model::{Entropy, alert::Language, secret};
use futures_util::future::BoxFuture;

use crate::texts::Texts;

/// How long a provider can take for one message before the next provider is tried.
const TIMEOUT: Duration = Duration::from_secs(10);

/// A message for a provider.
#[derive(Clone, Default)]
pub struct Envelope {
    /// The same for all attempts to send this message, so that repetitions can be recognised.
    pub id: String,
    /// The e-mail address or phone number.
    pub to: String,
    /// The subject of an e-mail.
    pub subject: String,
    /// The text.
    pub text: String,
    /// Whether it goes before others.
    pub is_urgent: bool,
    /// How long its alert still lasts.
    pub lifetime: Option<Duration>,
}

/// Why a provider has not accepted a message.
#[derive(Debug, Clone, thiserror::Error)]
pub enum ProviderError {
    /// It does not work at the moment.
    #[error("{0}")]
    Unavailable(String),
    /// It works, and wants to receive this message later, perhaps after a stated time.
    #[error("{0}")]
    Deferred(String, Option<Duration>),
    /// It works, and refuses this message permanently.
    #[error("{0}")]
    Refused(String),
}

/// How fast a provider takes messages.
#[derive(Debug, Clone, Copy, Default)]
pub struct Pace {
    /// Most messages at the same time.
    pub parallel_max: Option<u16>,
    /// Most messages within a minute.
    pub per_minute_max: Option<u32>,
    /// If it accepts everything into a queue of its own: how long each part of a text message takes there.
    pub part_time: Duration,
    /// Whether it may feed a modem of unknown speed. Urgent messages pass its queue, but others can expire there.
    pub may_be_modem: bool,
}

impl Pace {
    /// Most messages within a minute that are not urgent. A quarter of the limit is reserved.
    #[must_use]
    pub fn spare_per_minute_max(self) -> Option<u32> {
        self.per_minute_max.map(|most| most - most / 4)
    }
}

/// A mail server or SMS gateway.
pub trait Provider: Send + Sync + 'static {
    /// The name that officers see. It is unique within the channel.
    fn name(&self) -> &str;

    /// The host that it connects to.
    fn host(&self) -> String;

    /// Hands a message over.
    fn send<'a>(&'a self, envelope: &'a Envelope) -> BoxFuture<'a, Result<(), ProviderError>>;

    /// False while an administrator has not entered it.
    fn is_set_up(&self) -> bool {
        true
    }

    /// Its known limits. It can also ask to wait.
    fn pace(&self) -> Pace {
        Pace::default()
    }

    /// Tests whether it can be reached, unless its last error says more than that it cannot.
    fn reconnect(&self, _error: Option<&str>) -> Option<BoxFuture<'_, Result<(), ProviderError>>> {
        None
    }

    /// Tests the provider without sending a message, if that is possible.
    fn check(&self) -> Option<BoxFuture<'_, Result<(), ProviderError>>> {
        None
    }
}

/// The providers of a channel, and its budget.
pub struct Route {
    /// The providers, in the order of preference.
    pub providers: Vec<Arc<dyn Provider>>,
    /// Most messages within 24 hours.
    pub messages_per_day_max: u32,
    /// Receives the hourly test message of each provider.
    pub test_address: Option<String>,
}

impl Route {
    /// The providers that are set up now.
    pub fn current(&self) -> impl Iterator<Item = &Arc<dyn Provider>> {
        self.providers.iter().filter(|provider| provider.is_set_up())
    }

    /// Returns true if it has a provider.
    pub fn is_set_up(&self) -> bool {
        self.current().next().is_some()
    }
}

/// Limits the time of a request to a provider.
pub async fn with_timeout(request: BoxFuture<'_, Result<(), ProviderError>>) -> Result<(), ProviderError> {
    let timed_out = |_| Err(ProviderError::Unavailable("the request timed out".to_owned()));
    tokio::time::timeout(TIMEOUT, request).await.unwrap_or_else(timed_out)
}

/// How the ids of test messages begin.
pub const TEST_ID_START: &str = "test";

/// Returns the message with which a provider is tested.
pub fn test_message(entropy: &dyn Entropy, language: Language, to: &str) -> Envelope {
    let text = Texts::of(language).test.to_owned();
    let id = format!("{TEST_ID_START}{}", secret::alphanumeric(entropy, 28));
    Envelope { id, to: to.to_owned(), subject: text.clone(), text, ..Envelope::default() }
}
