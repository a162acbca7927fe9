//! The section `[email]`.

use std::path::PathBuf;

use alphorn_config::urls::is_secure;
use alphorn_config::{Check, Config, Secret, Section};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The mail server that sends invitations and alerts.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Email {
    /// Host name of the mail server. `public_base_url` has to be set, too. The server of `[email]` wins over one that
    /// administrators enter on the page "Channels".
    pub server: Option<String>,
    /// `starttls`, `tls` (encrypted from the beginning) or `none`.
    pub encryption: EmailEncryption,
    /// Port of the mail server. By default 587 with `starttls`, 465 with `tls` and 25 with `none`.
    pub port: Option<u16>,
    /// Sender, for example `Hospital of Hochmatt <chat@example.org>`.
    pub sender: Option<String>,
    /// User name, if the mail server requires one.
    pub user: Option<String>,
    /// Password of `user`.
    pub password: Option<Secret>,
    /// File with the password, instead of `password`.
    pub password_file: Option<PathBuf>,
    /// Certificates of the authority that issued the certificate of the mail server, in PEM format, if this machine does
    /// not trust it.
    pub ca_file: Option<PathBuf>,
    /// Most e-mails of alerts within a minute. By default, there is no limit; with Exchange Online, it is 30.
    pub max_per_minute: Option<u32>,
    /// Most e-mails of alerts at the same time. By default 10; with Exchange Online, 3.
    pub max_connections: Option<u16>,
    /// Signs `user` in with OAuth instead of a password, as Exchange Online requires.
    pub oauth: EmailOAuth,
}

/// This server as an application that may send e-mail.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct EmailOAuth {
    /// The token endpoint, for example `https://login.microsoftonline.com/TENANT-ID/oauth2/v2.0/token`.
    pub(crate) token_url: Option<String>,
    /// The id of the application.
    pub client_id: Option<String>,
    /// File with the secret of the application.
    pub client_secret_file: Option<PathBuf>,
    /// The scope of the token.
    pub(crate) scope: String,
}

impl Default for EmailOAuth {
    fn default() -> Self {
        let scope = "https://outlook.office365.com/.default".to_owned();
        Self { token_url: None, client_id: None, client_secret_file: None, scope }
    }
}

/// How the connection to the mail server is encrypted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
#[value(rename_all = "lower")]
pub enum EmailEncryption {
    /// With STARTTLS.
    #[default]
    StartTls,
    /// From the beginning.
    Tls,
    /// Not at all.
    None,
}

impl Email {
    /// Returns true for a mailbox of Exchange Online, whose limits are known.
    #[must_use]
    pub fn is_exchange_online(&self) -> bool {
        ["smtp.office365.com", "smtp-mail.outlook.com"]
            .iter()
            .any(|host| self.server.as_ref().is_some_and(|own| own.eq_ignore_ascii_case(host)))
    }

    /// Most e-mails within a minute, if that is known.
    #[must_use]
    pub fn per_minute_max(&self) -> Option<u32> {
        self.max_per_minute.or(self.is_exchange_online().then_some(30))
    }
}

impl Section for Email {
    const NAME: &'static str = "email";

    fn check(check: &mut Check<'_>, config: &Config) {
        check_email(check, config, Self::NAME, config.section());
    }
}

/// Validates a section that describes a mail server.
pub fn check_email(check: &mut Check<'_>, config: &Config, section: &str, email: &Email) {
    let key = |name: &str| format!("{section}.{name}");
    let Some(server) = &email.server else { return };
    if server.contains('/') || server.matches(':').count() == 1 {
        check.fail(
            &key("server"),
            "is not a host name",
            "write only the name, and set `port` and `encryption`",
        );
    }
    if config.public_base_url.is_none() {
        let remedy = "set public_base_url: the links in e-mails lead there";
        check.fail(&key("server"), "needs `public_base_url`", remedy);
    }
    if email.sender.is_none() {
        let remedy = "set it to an address such as \"Hospital <chat@example.org>\"";
        check.fail(&key("sender"), "is missing", remedy);
    }
    if email.password.is_some() && email.password_file.is_some() {
        check.fail(
            &key("password_file"),
            format!("contradicts `{section}.password`"),
            "set only one of them",
        );
    }
    let (oauth, has_password) = (&email.oauth, email.password.is_some() || email.password_file.is_some());
    let parts = [oauth.token_url.is_some(), oauth.client_id.is_some(), oauth.client_secret_file.is_some()];
    if parts.contains(&true) {
        if parts.contains(&false) || email.user.is_none() || has_password {
            let remedy = "set `user` to the mailbox, `token_url`, `client_id` and `client_secret_file`, and no password";
            check.fail(&key("oauth"), "is incomplete, or contradicts a password", remedy);
        }
        if !oauth.token_url.as_deref().is_none_or(is_secure) {
            check.fail(&key("oauth.token_url"), "is invalid", "start it with https://");
        }
    } else if email.user.is_some() != has_password {
        check.fail(&key("user"), "must be set together with a password", "set both or none");
    }
    check.positive(&key("max_per_minute"), email.max_per_minute.map_or(1, u64::from));
    check.positive(&key("max_connections"), email.max_connections.map_or(1, u64::from));
    let secret_file = (&key("oauth.client_secret_file"), &oauth.client_secret_file);
    for (key, path) in
        [(&key("password_file"), &email.password_file), (&key("ca_file"), &email.ca_file), secret_file]
    {
        if let Some(path) = path {
            check.file(key, path);
        }
    }
}
