//! E-mail addresses, identity servers and the captcha, as configured.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use alphorn_config::Config;
use alphorn_egress::{Destinations, Egress};
use alphorn_host::checks::Check;
use alphorn_host::doctor::Finding;
use alphorn_host::node::Node;
use alphorn_http::App;
use anyhow::Context as _;
use axum::Router;

use crate::config::{AddressesConfig, CaptchaConfig};
use crate::{
    Captcha, EmailSettings, IdentityServer, Requirement, Settings, Threepids, forward_queued_invites,
    unbind_deactivated_accounts,
};

/// The timeout of requests to identity servers and the captcha service.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Starts the background tasks, and returns the routes.
pub fn start(node: &Node, app: &App) -> anyhow::Result<Router<App>> {
    let config = &node.config;
    let settings = Settings {
        email: email(node)?,
        identity_servers: identity_servers(config)?,
        captcha: captcha(config)?,
    };
    let service = Threepids::new(settings);
    app.set_third_parties(Arc::<Threepids>::clone(&service));
    if service.settings.email.is_some() {
        let check = Check::often("addresses", "people/email-addresses.md");
        node.checks.add(check, &service, async |service: Arc<Threepids>| {
            Ok(Vec::from_iter(service.settings.email.as_ref().and_then(missing_mail_server)))
        });
    }
    if !config.section::<AddressesConfig>().identity_servers.is_empty() {
        let service = Arc::clone(&service);
        let unbind = move |engine| unbind_deactivated_accounts(Arc::clone(&service), engine);
        node.start_on_one_node("bindings", unbind);
        let app = app.clone();
        node.start_on_one_node("bound-invites", move |_| forward_queued_invites(app.clone()));
    }
    Ok(crate::routes(service))
}

fn missing_mail_server(email: &EmailSettings) -> Option<Finding> {
    let loss = match email.registration {
        Requirement::Required => "register or confirm an address",
        Requirement::Off | Requirement::Optional => "confirm an address",
    };
    let found = format!("`addresses.validate` is on without a mail server, so nobody can {loss}");
    (!email.can_send()).then(|| Finding::fault("addresses", found, "set one up on the page \"Channels\""))
}

fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    std::fs::read(path).with_context(|| format!("cannot read {}", path.display()))
}

/// Only the operator chooses these servers, and they may be in the local network.
fn egress(ca_file: Option<&Path>) -> anyhow::Result<Egress> {
    Ok(Egress::new(Destinations::All, TIMEOUT, ca_file.map(read).transpose()?.as_deref())?)
}

fn email(node: &Node) -> anyhow::Result<Option<EmailSettings>> {
    let config = &node.config;
    let addresses = config.section::<AddressesConfig>();
    let Some(base_url) = config.public_base_url.as_ref().filter(|_| addresses.validate) else {
        return Ok(None);
    };
    Ok(Some(EmailSettings {
        base_url: base_url.trim_end_matches('/').to_owned(),
        mail: alphorn_mail::start::source(node)?,
        domains: addresses.domains.clone(),
        registration: addresses.registration,
        password_reset: addresses.password_reset,
        confirm_with_button: addresses.confirm_with_button,
        add_without_password: config.compatibility.add_address_without_password,
    }))
}

fn identity_servers(config: &Config) -> anyhow::Result<Vec<IdentityServer>> {
    let mut servers = Vec::new();
    for server in &config.section::<AddressesConfig>().identity_servers {
        let egress = if server.certificate_file.as_os_str().is_empty() {
            egress(config.section::<AddressesConfig>().ca_file.as_deref())?
        } else {
            Egress::pinned(Destinations::All, TIMEOUT, &read(&server.certificate_file)?)?
        };
        servers.push(IdentityServer { name: server.name.clone(), egress });
    }
    Ok(servers)
}

fn captcha(config: &Config) -> anyhow::Result<Option<Captcha>> {
    let captcha = config.section::<CaptchaConfig>();
    let Some(path) = captcha.secret_file.as_ref().filter(|_| captcha.registration != Requirement::Off) else {
        return Ok(None);
    };
    Ok(Some(Captcha {
        registration: captcha.registration,
        public_key: captcha.public_key.clone(),
        secret: String::from_utf8_lossy(&read(path)?).trim().to_owned(),
        verify_url: captcha.verify_url.clone(),
        egress: egress(captcha.ca_file.as_deref())?,
    }))
}
