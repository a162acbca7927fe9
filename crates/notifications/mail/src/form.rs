//! The form with which an administrator enters the mail server.

use std::net::IpAddr;
use std::sync::Arc;

use alphorn_config::urls::is_secure;
use alphorn_model::Refusal;
use alphorn_model::form::check_line;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::config::{Email, EmailEncryption, EmailOAuth};
use crate::mailer::{Mailer, SmtpServer};
use crate::oauth::OAuthClient;
use crate::saved::{Form, authority_of, ensure};

/// The name of the setting.
pub const SETTING: &str = "mail_server";

const FIELD_CHARS_MAX: usize = 500;

/// A mail server.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct MailServerSettings {
    /// Its name or IP address.
    pub server: String,
    /// How the connection is encrypted.
    pub encryption: EmailEncryption,
    /// By default 587 with `starttls`, 465 with `tls` and 25 with `none`.
    pub port: Option<u16>,
    /// For example `Hospital of Hochmatt <chat@example.org>`.
    pub sender: String,
    /// The user name, if the mail server requires one.
    pub user: String,
    /// The password of `user`, or with OAuth the secret of the application. It is never returned. Null keeps the stored one, if
    /// `server`, `port`, `encryption`, `authority` and `token_url` stay the same.
    pub password: Option<String>,
    /// The certificate of the authority that has signed the mail server's certificate, in PEM format.
    pub authority: String,
    /// With OAuth: the token endpoint.
    pub token_url: String,
    /// With OAuth: the id of the application.
    pub client_id: String,
    /// With OAuth: the scope of the token. Empty: that of Exchange Online.
    pub scope: String,
    /// Most e-mails of alerts within a minute. By default, there is no limit; with Exchange Online, it is 30.
    pub max_per_minute: Option<u32>,
    /// Most e-mails of alerts at the same time. By default 10; with Exchange Online, 3.
    pub max_connections: Option<u16>,
}

impl MailServerSettings {
    /// Returns the section `[email]` as far as it describes the limits of this mail server.
    #[must_use]
    pub fn limits(&self) -> Email {
        Email {
            server: Some(self.server.clone()),
            max_per_minute: self.max_per_minute,
            max_connections: self.max_connections,
            ..Email::default()
        }
    }

    /// Returns true if both would hand their password to the same party, protected in the same way.
    #[must_use]
    pub fn has_destination_of(&self, other: &Self) -> bool {
        self.server.eq_ignore_ascii_case(&other.server)
            && (self.port, self.encryption) == (other.port, other.encryption)
            && (&self.authority, &self.token_url) == (&other.authority, &other.token_url)
    }

    /// Removes the blanks that come with pasting, takes the password from the stored form if it may, and checks everything.
    ///
    /// # Errors
    /// If the form is invalid.
    pub fn checked(mut self, stored: Option<&Self>) -> Result<Self, Refusal> {
        for (name, text) in [
            ("`server`", &mut self.server),
            ("`sender`", &mut self.sender),
            ("`user`", &mut self.user),
            ("`token_url`", &mut self.token_url),
            ("`client_id`", &mut self.client_id),
            ("`scope`", &mut self.scope),
        ] {
            *text = String::from(text.trim());
            check_line(name, text, 0..=FIELD_CHARS_MAX)?;
        }
        // Blanks can be part of a password, but not of a secret of OAuth.
        let secret = self.password.as_mut().filter(|_| !self.token_url.is_empty());
        for text in secret.into_iter().chain([&mut self.authority]) {
            *text = String::from(text.trim());
        }

        let is_name = self.server.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte));
        ensure(
            !self.server.is_empty() && (is_name || self.server.parse::<IpAddr>().is_ok()),
            "write the mail server like smtp.example.org, without a port",
        )?;
        ensure(
            self.port != Some(0) && self.max_per_minute != Some(0) && self.max_connections != Some(0),
            "the port and the limits must be greater than 0",
        )?;
        if !(self.token_url.is_empty() && self.client_id.is_empty()) {
            ensure(is_secure(&self.token_url), "the token endpoint must start with https://")?;
            ensure(
                !self.client_id.is_empty() && !self.user.is_empty(),
                "OAuth needs the id of the application, and the mailbox as the user",
            )?;
        }

        let stored = stored.filter(|stored| stored.password.is_some());
        if let Some(stored) = stored.filter(|_| self.password.is_none() && !self.user.is_empty()) {
            ensure(self.has_destination_of(stored), "the connection has changed: enter the password again")?;
            self.password.clone_from(&stored.password);
        }
        self.password = self.password.filter(|password| !password.is_empty());
        ensure(self.user.is_empty() == self.password.is_none(), "enter both user and password, or neither")?;
        check_line("the password", self.password.as_deref().unwrap_or_default(), 0..=FIELD_CHARS_MAX)?;
        Ok(self)
    }
}

impl Form for MailServerSettings {
    const SETTING: &'static str = SETTING;

    type Client = Arc<Mailer>;

    fn client(&self, base_url: &str) -> Result<Arc<Mailer>, Refusal> {
        let invalid = |error: &dyn std::error::Error| Refusal::invalid_param(error.to_string());
        let authority = authority_of(&self.authority)?;

        let mut credentials = self.password.clone().map(|password| (self.user.clone(), password));
        let mut oauth = None;
        if let Some((user, client_secret)) = credentials.take_if(|_| !self.token_url.is_empty()) {
            let client = OAuthClient {
                token_url: self.token_url.clone(),
                client_id: self.client_id.clone(),
                client_secret,
                scope: if self.scope.is_empty() { EmailOAuth::default().scope } else { self.scope.clone() },
                egress: OAuthClient::egress(authority).map_err(|error| invalid(&error))?,
            };
            oauth = Some((user, Arc::new(client)));
        }

        let mailer = Mailer::new(SmtpServer {
            host: self.server.clone(),
            port: self.port,
            encryption: self.encryption.into(),
            credentials,
            oauth,
            trusted_ca: authority.map(<[u8]>::to_vec),
            sender: self.sender.clone(),
            base_url: base_url.to_owned(),
        });
        mailer.map(Arc::new).map_err(|error| invalid(&error))
    }
}
