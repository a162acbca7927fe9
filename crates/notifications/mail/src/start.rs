//! Sending e-mail, as configured.

use std::fs;
use std::sync::Arc;

use alphorn_config::{Config, Secret};
use alphorn_host::node::Node;
use anyhow::Context as _;

use crate::config::Email;
use crate::saved::Saved;
use crate::{MailSource, Mailer, OAuthClient, SmtpServer};

/// Returns the mail server of the configuration. Without one, it follows what administrators enter.
pub fn source(node: &Node) -> anyhow::Result<MailSource> {
    Ok(match mailer_of(&node.config, "email", node.config.section::<Email>())? {
        Some(mailer) => MailSource::File(Arc::new(mailer)),
        None => MailSource::Log(Box::new(Saved::follow(node))),
    })
}

/// Creates the mailer that a section of the configuration describes.
pub fn mailer_of(config: &Config, section: &str, email: &Email) -> anyhow::Result<Option<Mailer>> {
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
        egress: OAuthClient::egress(trusted_ca)?,
    })))
}

/// Starts to send invitations.
pub fn start(node: &Node) -> anyhow::Result<()> {
    crate::quota::limit(node.config.section::<Email>().per_minute_max());
    let source = Arc::new(source(node)?);
    node.start_on_one_node("mail", move |engine| crate::send_invitations(engine, Arc::clone(&source)));
    Ok(())
}
