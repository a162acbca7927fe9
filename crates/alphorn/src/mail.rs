//! Sending e-mail, as configured.

use std::fs;
use std::sync::Arc;
use std::time::Duration;

use alphorn_alerts::Pace;
use alphorn_egress::{Destinations, Egress};
use alphorn_mail::{Encryption, Mailer, OAuthClient, SmtpServer};
use anyhow::Context as _;

use crate::config::{Config, Email, EmailEncryption, Secret};

const TOKEN_TIMEOUT: Duration = Duration::from_secs(8);

/// The hosts at which mailboxes of Exchange Online send, and the limits of such a mailbox.
const EXCHANGE_HOSTS: [&str; 2] = ["smtp.office365.com", "smtp-mail.outlook.com"];
const EXCHANGE_PACE: Pace = Pace { parallel_max: Some(3), per_minute_max: Some(30) };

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
        oauth: email.user.clone().zip(oauth_client(section, email, trusted_ca.as_deref())?),
        trusted_ca,
        sender: sender.clone(),
        base_url: base_url.trim_end_matches('/').to_owned(),
    };
    Ok(Some(Mailer::new(server).context(section.to_owned())?))
}

fn oauth_client(
    section: &str,
    Email { oauth, .. }: &Email,
    trusted_ca: Option<&[u8]>,
) -> anyhow::Result<Option<Arc<OAuthClient>>> {
    let (Some(token_url), Some(client_id), Some(path)) =
        (&oauth.token_url, &oauth.client_id, &oauth.client_secret_file)
    else {
        return Ok(None);
    };
    let secret = fs::read_to_string(path)
        .with_context(|| format!("cannot read {section}.oauth.client_secret_file"))?;
    anyhow::ensure!(!secret.trim().is_empty(), "{section}.oauth.client_secret_file is empty");
    Ok(Some(Arc::new(OAuthClient {
        token_url: token_url.clone(),
        client_id: client_id.clone(),
        client_secret: secret.trim().to_owned(),
        scope: oauth.scope.clone(),
        egress: Egress::new(Destinations::All, TOKEN_TIMEOUT, trusted_ca)?,
    })))
}

/// Returns how fast a mail server takes e-mail.
pub(crate) fn pace(email: &Email) -> Pace {
    let is_exchange = EXCHANGE_HOSTS
        .iter()
        .any(|host| email.server.as_ref().is_some_and(|own| own.eq_ignore_ascii_case(host)));
    let usual = if is_exchange { EXCHANGE_PACE } else { Pace::default() };
    Pace {
        parallel_max: email.max_connections.or(usual.parallel_max),
        per_minute_max: email.max_per_minute.or(usual.per_minute_max),
    }
}
