//! `alphorn setup`: the answers of the setup page, from the command line or a file.

use std::path::{Path, PathBuf};

use alphorn_admin::cli::password;
use alphorn_admin::cli::password::Password;
use alphorn_config::Config;
use alphorn_host::control::client;
use alphorn_host::data_dir::DataDir;
use alphorn_host::identity;
use alphorn_host::output::Output;
use alphorn_model::alert::Language;
use anyhow::Context as _;
use clap::Args;
use serde_json::Value;

use crate::answers::{Administrator, Answers, SetupResult};
use crate::apply::apply;
use crate::control::ControlRequest;

/// Options of `setup`.
#[derive(Clone, Debug, Args)]
pub struct SetupOptions {
    /// Server name, the part of user ids after the colon. It can never be changed.
    #[arg(long, value_name = "NAME")]
    pub(crate) server_name: Option<String>,
    /// Name of the organisation.
    #[arg(long, value_name = "TEXT")]
    pub(crate) organisation: Option<String>,
    /// URL at which people reach the server.
    #[arg(long)]
    pub(crate) url: Option<String>,
    /// Obtain a certificate for the URL from Let's Encrypt, and accept its terms of service. Needs port 80.
    #[arg(long)]
    pub(crate) acme: bool,
    /// Username of the first administrator.
    #[arg(long, value_name = "NAME")]
    pub(crate) admin: Option<String>,
    /// Do not let the first administrator send alerts.
    #[arg(long)]
    pub(crate) no_alert_roles: bool,
    /// Language of the alert templates, and of the server's own alerts: en, de, fr or it.
    #[arg(long, value_name = "CODE", value_parser = |tag: &str| Language::from_tag(tag).ok_or("expected en, de, fr or it"))]
    pub(crate) language: Option<Language>,
    #[command(flatten)]
    pub(crate) password: Password,
    /// Read the answers from this file in TOML format. Options override it.
    ///
    /// Its keys are server_name, organisation, public_base_url, acme, no_alert_roles, language, administrator.name,
    /// administrator.password, certificate.certificate and certificate.key, the last two in PEM format.
    #[arg(long)]
    pub(crate) file: Option<PathBuf>,
}

/// `alphorn setup`
pub fn setup(config: &Config, output: Output, options: &SetupOptions) -> anyhow::Result<()> {
    let mut answers = match &options.file {
        Some(file) => read(file)?,
        None => Answers::default(),
    };
    if let Some(name) = options.server_name.as_ref().or(config.server_name.as_ref()) {
        answers.server_name.clone_from(name);
    }
    answers.organisation = options.organisation.clone().or(answers.organisation);
    answers.public_base_url = options.url.clone().or(answers.public_base_url);
    answers.acme |= options.acme;
    answers.no_alert_roles |= options.no_alert_roles;
    answers.language = options.language.or(answers.language);
    if answers.server_name.is_empty() {
        return explain(config, output);
    }
    let name = options.admin.clone();
    let mut administrator =
        name.map(|name| Administrator { name, password: String::new() }).or(answers.administrator.take());
    let mut generated = None;
    if let Some(administrator) = administrator.as_mut().filter(|one| one.password.is_empty()) {
        let obtained = password::obtain(options.password)?;
        administrator.password.clone_from(&obtained.text);
        generated = Some(obtained);
    }
    answers.administrator = administrator;
    let done = send(config, answers)?;
    let mut shown = serde_json::to_value(&done)?;
    if let Some(obtained) = generated {
        shown = obtained.add_to(shown);
    }
    output.print(&shown, |shown| describe(&done, shown.get("password").and_then(Value::as_str)))
}

fn read(file: &Path) -> anyhow::Result<Answers> {
    let text = std::fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
    toml::from_str(&text).with_context(|| format!("{} has wrong answers", file.display()))
}

/// Lets the waiting server apply the answers, or does it itself if no server runs.
fn send(config: &Config, answers: Answers) -> anyhow::Result<SetupResult> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    if let Some(stream) = runtime.block_on(client::connect(&config.data_dir))? {
        let request = ControlRequest::SetUp { answers: Box::new(answers) };
        return Ok(serde_json::from_value(runtime.block_on(client::send(stream, &request))?)?);
    }
    let folder = DataDir::open_or_create(&config.data_dir)?;
    anyhow::ensure!(
        identity::is_unnamed(folder.root())?,
        "this server is set up already: it is {}",
        identity::server_name(&folder, None)?
    );
    Ok(apply(&folder, config, &answers)?)
}

/// Prints where the setup page is.
fn explain(config: &Config, output: Output) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let stream = runtime.block_on(client::connect(&config.data_dir))?;
    let stream = stream.context(
        "no server waits for its setup; start `alphorn serve`, or set a name with `alphorn setup --server-name NAME`",
    )?;
    let reply = runtime.block_on(client::send(stream, &ControlRequest::SetupInstructions))?;
    output.print(&reply, |reply| {
        reply.get("instructions").and_then(Value::as_str).unwrap_or_default().to_owned()
    })
}

fn describe(done: &SetupResult, password: Option<&str>) -> String {
    let SetupResult { server_name, url, invitation, authority_pem } = done;
    let mut text = format!("This server is {server_name}. Open {url}\n");
    if let Some(password) = password {
        text.push_str(&format!("The administrator's password is {password}\n"));
    }
    if authority_pem.is_some() {
        text.push_str(&format!("Devices have to trust its certificate: {url}/certificate explains how\n"));
    }
    text + &format!("Invite people for a week with this link: {url}/#/join/{invitation}\n")
}
