//! Sending e-mail, as configured.

use std::fs;

use alphorn_mail::{Encryption, Mailer, SmtpServer};
use anyhow::Context as _;

use crate::config::{Config, Email, EmailEncryption, Secret};

impl From<EmailEncryption> for Encryption {
    fn from(encryption: EmailEncryption) -> Self {
        match encryption {
            EmailEncryption::StartTls => Self::StartTls,
            EmailEncryption::Tls => Self::Tls,
            EmailEncryption::None => Self::None,
        }
    }
}

/// Creates the mailer. `None` if no mail server is configured.
pub(crate) fn mailer(config: &Config) -> anyhow::Result<Option<Mailer>> {
    mailer_of(config, "email", &config.email)
}

/// Creates the mailer that a section of the configuration describes.
pub(crate) fn mailer_of(config: &Config, section: &str, email: &Email) -> anyhow::Result<Option<Mailer>> {
    let (Some(host), Some(sender), Some(base_url)) = (&email.server, &email.sender, &config.public_base_url)
    else {
        return Ok(None);
    };
    let password = match &email.password_file {
        Some(path) => {
            let text = fs::read_to_string(path);
            let text =
                text.with_context(|| format!("cannot read {section}.password_file {}", path.display()))?;
            Some(text.trim_end_matches(['\r', '\n']).to_owned())
        }
        None => email.password.as_ref().map(|password: &Secret| password.reveal().to_owned()),
    };
    let trusted_ca = match &email.ca_file {
        Some(path) => Some(
            fs::read(path).with_context(|| format!("cannot read {section}.ca_file {}", path.display()))?,
        ),
        None => None,
    };
    let server = SmtpServer {
        host: host.clone(),
        port: email.port,
        encryption: email.encryption.into(),
        credentials: email.user.clone().zip(password),
        trusted_ca,
        sender: sender.clone(),
        base_url: base_url.trim_end_matches('/').to_owned(),
    };
    Ok(Some(Mailer::new(server).context(section.to_owned())?))
}
