//! Stores the answers of the first start in the data directory. Everything is checked before anything is written, and the
//! server's name, which ends the setup, is written before the first account.

use std::net::{IpAddr, SocketAddr, TcpListener};
use std::sync::Arc;

use alphorn_admin::control::ControlRequest;
use alphorn_alerts::{add_standard_templates, config::AlertsConfig, set_roles};
use alphorn_config::{Config, Listener, SETUP_FILE, domain_of, is_base_url};
use alphorn_engine::Engine;
use alphorn_host::addresses::{local_addresses, url_of};
use alphorn_host::control::users::check_account;
use alphorn_host::control::{ControlError, Operation as _};
use alphorn_host::data_dir::{DataDir, make_private_folder, write_file};
use alphorn_host::{backend, identity, os};
use alphorn_listener::acme;
use alphorn_listener::certificates::{Certificates, check_pair};
use alphorn_model::alert::{Roles, Severity};
use alphorn_model::fact::Actor;
use alphorn_model::{ErrorCode, OwnedServerName, Refusal, ServerName, SystemClock};
use serde_json::Value;
use toml::Table;

use crate::answers::{Administrator, Answers, CertificateFiles, SetupResult, WrongAnswer};

/// How long people can use the invitation of the setup page.
const INVITATION_MS: u64 = 7 * 24 * 60 * 60 * 1000;
/// Where the organisation's own certificate and key are stored in the data directory.
const CERTIFICATE: &str = "tls/own.pem";
const KEY: &str = "tls/own.key";
const ORGANISATION_BYTES_MAX: usize = 200;

/// Gives a new server its name, address, certificate and first administrator.
pub(crate) fn apply(
    folder: &DataDir,
    config: &Config,
    answers: &Answers,
) -> Result<SetupResult, WrongAnswer> {
    let name = check(config, answers)?;
    if answers.acme {
        obtain_certificate(config, answers)?;
    }
    let internal = |error: anyhow::Error| {
        tracing::error!(%error, "the setup failed");
        WrongAnswer { error: format!("{error:#}"), ..WrongAnswer::new("", Refusal::internal()) }
    };
    let chosen = store(folder, config, answers, &name).map_err(internal)?;
    let requests = requests(answers);
    let replies = backend::run_stopped(folder, &chosen, async |engine| {
        let mut last = Value::Null;
        for request in requests {
            last = request.handle(engine, config).await?;
        }
        prepare_alerts(engine, config, answers).await?;
        Ok::<_, ControlError>(last)
    });
    let token = replies.map_err(internal)?.map_err(|error| internal(error.into()))?;
    let clock = Arc::new(SystemClock);
    let certificates = Certificates::prepare(&chosen, folder, &name, &os::host_name(), clock);
    let certificates = certificates.map_err(|error| internal(error.into()))?;
    Ok(SetupResult {
        server_name: name.to_string(),
        url: url(&chosen),
        invitation: token.get("token").and_then(Value::as_str).unwrap_or_default().to_owned(),
        authority_pem: certificates.authority_pem().filter(|_| !chosen.tls.acme.enabled).map(str::to_owned),
    })
}

/// Checks all answers, and returns the server's name.
fn check(config: &Config, answers: &Answers) -> Result<OwnedServerName, WrongAnswer> {
    let name = answers.server_name.trim();
    let name = ServerName::parse(name).map_err(|_| {
        let why = format!("`{name}` is not a valid server name; use a domain, for example example.org");
        WrongAnswer::invalid("server_name", why)
    })?;
    if answers.organisation.as_ref().is_some_and(|name| name.trim().len() > ORGANISATION_BYTES_MAX) {
        let why = format!("the organisation's name exceeds {ORGANISATION_BYTES_MAX} bytes");
        return Err(WrongAnswer::invalid("organisation", why));
    }
    if let Some(url) = answers.public_base_url.as_deref().filter(|url| !is_base_url(url)) {
        let why = format!("`{url}` is not a valid address; use for example https://chat.example.org");
        return Err(WrongAnswer::invalid("public_base_url", why));
    }
    if let Some(CertificateFiles { certificate, key }) = &answers.certificate {
        check_pair(certificate, key)
            .map_err(|error| WrongAnswer::invalid("certificate", error.to_string()))?;
    }
    if let Some(Administrator { name: user, password }) = &answers.administrator {
        check_account(&name, &config.passwords, user, password).map_err(|refusal| {
            let field = if refusal.code == ErrorCode::WeakPassword { "password" } else { "administrator" };
            WrongAnswer::new(field, refusal)
        })?;
    }
    Ok(name)
}

/// Obtains a certificate with ACME before the setup ends, so that the administrator can still choose another kind.
fn obtain_certificate(config: &Config, answers: &Answers) -> Result<(), WrongAnswer> {
    if answers.certificate.is_some() || config.tls.cert_file.is_some() {
        return Err(WrongAnswer::invalid("acme", "choose either ACME or the organisation's certificate"));
    }
    // The configuration overrides the answers.
    let public_base_url = config.public_base_url.clone().or_else(|| answers.public_base_url.clone());
    if public_base_url.as_deref().and_then(domain_of).is_none() {
        let why = "ACME needs an https address with a domain name, for example https://chat.example.org";
        return Err(WrongAnswer::invalid("acme", why));
    }
    acme::obtain_first(&Config { public_base_url, ..config.clone() })
        .map_err(|error| WrongAnswer::invalid("acme", format!("{error:#}")))
}

/// Returns a listener for the port of the public address, if no program listens there yet.
fn listener_for_url(config: &Config) -> Option<Listener> {
    let uri: http::Uri = config.public_base_url.as_ref()?.parse().ok()?;
    let port = (uri.scheme_str() == Some("https")).then(|| uri.port_u16().unwrap_or(443))?;
    let address = SocketAddr::from(([0, 0, 0, 0], port));
    let is_configured =
        config.listeners.iter().any(|listener| listener.address.ends_with(&format!(":{port}")));
    let is_free = !is_configured && TcpListener::bind(address).is_ok();
    is_free.then(|| Listener { address: address.to_string(), tls: true })
}

/// Writes settings, certificate and name, and returns the configuration that contains them.
fn store(
    folder: &DataDir,
    config: &Config,
    answers: &Answers,
    name: &OwnedServerName,
) -> anyhow::Result<Config> {
    let mut chosen = config.clone();
    let mut settings = Table::new();
    if let Some(url) = &answers.public_base_url {
        let url = url.trim().trim_end_matches('/').to_owned();
        settings.insert("public_base_url".to_owned(), url.clone().into());
        chosen.public_base_url = Some(url);
    }
    if let Some(files) = &answers.certificate {
        make_private_folder(&folder.path("tls"))?;
        let (certificate, key) = (folder.path(CERTIFICATE), folder.path(KEY));
        write_file(&key, files.key.as_bytes(), 0o600)?;
        write_file(&certificate, files.certificate.as_bytes(), 0o644)?;
        let mut tls = Table::new();
        tls.insert("cert_file".to_owned(), CERTIFICATE.into());
        tls.insert("key_file".to_owned(), KEY.into());
        settings.insert("tls".to_owned(), tls.into());
        (chosen.tls.cert_file, chosen.tls.key_file) = (Some(certificate), Some(key));
    }
    if let Some(language) = answers.language {
        let alerts = Table::from_iter([("language".to_owned(), language.code().into())]);
        settings.insert("alerts".to_owned(), alerts.into());
    }
    if answers.acme {
        settings.insert("tls".to_owned(), toml::toml! { acme.enabled = true }.into());
        chosen.tls.acme.enabled = true;
    }
    // With a certificate for the public address, clients connect to this server and not to a reverse proxy.
    if (answers.acme || answers.certificate.is_some())
        && let Some(listener) = listener_for_url(&chosen)
    {
        chosen.listeners.push(listener);
        settings.insert("listeners".to_owned(), toml::Value::try_from(&chosen.listeners)?);
    }
    let header = "# Written by the setup. The configuration file, environment and options override it.\n";
    write_file(&folder.path(SETUP_FILE), format!("{header}{settings}").as_bytes(), 0o600)?;
    identity::server_name(folder, Some(name.as_str()))?;
    Ok(chosen)
}

/// Returns what the engine has to do. The reply to the last request contains the invitation.
fn requests(answers: &Answers) -> Vec<ControlRequest> {
    let mut requests = Vec::new();
    if let Some(Administrator { name, password }) = &answers.administrator {
        let (name, password) = (name.trim().to_owned(), password.clone());
        requests.push(ControlRequest::UserAdd { name, password, admin: true });
    }
    if let Some(name) = answers.organisation.as_deref().map(str::trim).filter(|name| !name.is_empty()) {
        requests.push(ControlRequest::OrganisationName { name: name.to_owned() });
    }
    requests.push(ControlRequest::TokenAdd { token: None, uses: None, expires_in_ms: Some(INVITATION_MS) });
    requests
}

/// Adds the standard templates, and lets the first administrator send them.
async fn prepare_alerts(engine: &Engine, config: &Config, answers: &Answers) -> Result<(), Refusal> {
    let language = answers.language.unwrap_or(config.section::<AlertsConfig>().language);
    add_standard_templates(engine, Actor::command_line(), language).await?;
    let administrator = engine.read(|reader| Ok(reader.administrators(1)?.pop())).await?;
    let Some(user) = administrator.filter(|_| !answers.no_alert_roles) else { return Ok(()) };
    let roles = Roles { sender: Some(Severity::Critical), officer: true, planner: true, ..Roles::default() };
    set_roles(engine, Actor::command_line(), user, roles).await
}

/// The URL that people use, or the best guess.
fn url(config: &Config) -> String {
    if let Some(url) = &config.public_base_url {
        return url.clone();
    }
    let listener = config.listeners.iter().max_by_key(|listener| listener.tls);
    let address = listener.and_then(|listener| listener.address.parse::<SocketAddr>().ok());
    let port = listener.and_then(|listener| listener.address.rsplit_once(':')?.1.parse().ok());
    let only = address.map(|address| address.ip()).filter(|ip| !ip.is_unspecified());
    let host = match only.or_else(|| local_addresses().first().copied()) {
        Some(ip) if ip.is_loopback() => "localhost".to_owned(),
        Some(IpAddr::V4(ip)) => ip.to_string(),
        Some(IpAddr::V6(ip)) => format!("[{ip}]"),
        None => os::host_name(),
    };
    url_of(listener.is_none_or(|listener| listener.tls), &host, port.unwrap_or(443))
}
