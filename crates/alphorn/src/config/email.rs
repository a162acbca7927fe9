//! The section `[email]`.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::sections::Secret;

/// The mail server that sends invitations.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Email {
    /// Host name of the mail server. Without it, no e-mail is sent. `public_base_url` has to be set, too.
    pub(crate) server: Option<String>,
    /// `starttls`, `tls` (encrypted from the beginning) or `none`.
    pub(crate) encryption: EmailEncryption,
    /// Port of the mail server. By default 587 with `starttls`, 465 with `tls` and 25 with `none`.
    pub(crate) port: Option<u16>,
    /// Sender, for example `Hospital of Hochmatt <chat@example.org>`.
    pub(crate) sender: Option<String>,
    /// User name, if the mail server requires one.
    pub(crate) user: Option<String>,
    /// Password of `user`.
    pub(crate) password: Option<Secret>,
    /// File with the password, instead of `password`.
    pub(crate) password_file: Option<PathBuf>,
    /// Certificates of the authority that issued the certificate of the mail server, in PEM format, if this machine does
    /// not trust it.
    pub(crate) ca_file: Option<PathBuf>,
    /// Most e-mails of alerts within a minute. By default, there is no limit; with Exchange Online, it is 30.
    pub(crate) max_per_minute: Option<u32>,
    /// Most e-mails of alerts at the same time. By default 10; with Exchange Online, 3.
    pub(crate) max_connections: Option<u16>,
    /// Signs `user` in with OAuth instead of a password, as Exchange Online requires.
    pub(crate) oauth: EmailOAuth,
}

/// This server as an application that may send e-mail.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct EmailOAuth {
    /// The token endpoint, for example `https://login.microsoftonline.com/TENANT-ID/oauth2/v2.0/token`.
    pub(crate) token_url: Option<String>,
    /// The id of the application.
    pub(crate) client_id: Option<String>,
    /// File with the secret of the application.
    pub(crate) client_secret_file: Option<PathBuf>,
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
pub(crate) enum EmailEncryption {
    /// With STARTTLS.
    #[default]
    StartTls,
    /// From the beginning.
    Tls,
    /// Not at all.
    None,
}
