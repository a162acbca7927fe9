//! The settings from the configuration file, and the state that all endpoints share.

use std::{num::NonZeroUsize, sync::Arc};

use alphorn_egress::Egress;
use alphorn_http::TtlCache;
use alphorn_mail::MailSource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// For how long the link in an e-mail works, and then the validation.
pub(crate) const VALIDATION_MS: u64 = 60 * 60_000;

const ATTEMPTS_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(9_999);

/// An e-mail to one person.
pub struct Mail {
    /// The recipient.
    pub address: String,
    /// The subject.
    pub subject: String,
    /// The text.
    pub body: String,
}

/// Whether open registration has a step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Requirement {
    /// It is not offered.
    #[default]
    Off,
    /// Clients can leave it out.
    Optional,
    /// Nobody registers without it.
    Required,
}

/// How e-mail addresses are validated, and what for.
pub struct EmailSettings {
    /// The URL at which people reach this server, without trailing slash.
    pub base_url: String,
    /// Sends the e-mails.
    pub mail: MailSource,
    /// The domains of the addresses that can be added; empty for all.
    pub domains: Vec<String>,
    /// Whether open registration asks for an address.
    pub registration: Requirement,
    /// Whether passwords can be reset.
    pub password_reset: bool,
    /// Whether the link opens a page with a button, or validates at once.
    pub confirm_with_button: bool,
    /// Whether the deprecated `POST /account/3pid` works without user-interactive authentication.
    pub add_without_password: bool,
}

impl EmailSettings {
    /// Returns true if a mail server is set up now.
    pub(crate) fn can_send(&self) -> bool {
        self.mail.current().is_some()
    }

    /// Sends an e-mail, and returns false if no mail server has accepted it.
    pub(crate) async fn send(&self, Mail { address, subject, body }: Mail) -> bool {
        let Some(mailer) = self.mail.current() else {
            tracing::warn!("could not send a validation e-mail, because no mail server is set up");
            return false;
        };
        let sent = Box::pin(mailer.send(&address, None, subject, body, None)).await;
        sent.inspect_err(|error| tracing::warn!(%error, "could not send a validation e-mail")).is_ok()
    }
}

/// An identity server that the administrator trusts.
pub struct IdentityServer {
    /// The host, perhaps with a port or with `:*` for all ports.
    pub name: String,
    /// Sends the requests.
    pub egress: Egress,
}

/// A service that verifies captchas as reCAPTCHA does.
pub struct Captcha {
    /// Whether open registration asks for one.
    pub registration: Requirement,
    /// The key for clients.
    pub public_key: String,
    /// The secret of this server.
    pub secret: String,
    /// Where solutions are verified.
    pub verify_url: String,
    /// Sends the requests.
    pub egress: Egress,
}

/// What is enabled. By default, nothing is.
#[derive(Default)]
pub struct Settings {
    /// The validation of e-mail addresses.
    pub email: Option<EmailSettings>,
    /// The only identity servers to which requests are sent.
    pub identity_servers: Vec<IdentityServer>,
    /// The captcha.
    pub captcha: Option<Captcha>,
}

/// Third-party identifiers, and the services that prove them.
pub struct Threepids {
    pub(crate) settings: Settings,
    /// The highest `send_attempt` for which this node has sent an e-mail, by session.
    pub(crate) attempts: TtlCache<u64>,
}

impl Threepids {
    /// Creates the service.
    #[must_use]
    pub fn new(settings: Settings) -> Arc<Self> {
        Arc::new(Self { settings, attempts: TtlCache::new(ATTEMPTS_MAX, VALIDATION_MS) })
    }
}
