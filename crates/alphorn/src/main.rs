//! The program `alphorn`. It reads the command line and the configuration, and runs the command.

mod acme;
mod addresses;
mod alerts;
mod appservices;
mod backend;
mod background;
mod backup;
mod budgets;
mod calls;
mod certificates;
mod cli;
mod client_address;
mod cluster;
mod commands;
mod config;
mod control_request;
mod control_socket;
mod cursors;
mod data_dir;
mod directory;
mod drill;
mod evidence;
mod federation;
mod federation_sender;
mod health;
mod hooks;
mod host_stats;
mod http_server;
mod identity;
mod installed;
mod journal;
mod log_server;
mod logging;
mod mail;
mod metrics;
mod monitor;
mod moves;
mod os;
mod outgoing;
mod proxy_probe;
mod push;
mod reach;
mod remote_data;
mod room_journal;
mod router;
mod sealing;
mod serve;
mod services;
mod setup;
mod sign_in;
mod systemd;
mod third_parties;
mod upgrade;

use std::io::Write as _;
use std::process::ExitCode;

use anyhow::Context as _;
use clap::{CommandFactory as _, Parser as _};

use cli::{
    ApprovalsCommand, Cli, ClusterCommand, Command, ConfigCommand, FederationCommand, LogCommand,
    StoreCommand,
};
use commands::Output;
use config::Environment;
use services::Services;

fn main() -> ExitCode {
    if Environment::of_process().get(config::SIMULATE_NEXT_RELEASE).is_some() {
        alphorn_model::release::simulate_next();
    }
    let cli = Cli::parse();
    let json = cli.common.json;
    match run(&cli) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let mut stderr = std::io::stderr().lock();
            let written = if json {
                writeln!(stderr, "{}", serde_json::json!({ "error": format!("{error:#}") }))
            } else {
                writeln!(stderr, "error: {error:#}")
            };
            // If standard error is closed, the error cannot be reported.
            drop(written);
            ExitCode::FAILURE
        }
    }
}

fn run(cli: &Cli) -> anyhow::Result<()> {
    match &cli.command {
        Command::Completions { shell } => completions(*shell),
        Command::Incident(cli::IncidentCommand::Verify { file, key })
        | Command::Evidence(cli::EvidenceOptions {
            command: Some(cli::EvidenceCommand::Verify { file, key }),
            ..
        }) => commands::verify_report(Output { json: cli.common.json }, file, key),
        Command::Case(command) => commands::case(Output { json: cli.common.json }, command),
        Command::Support(command) => support(cli, command),
        Command::Person(cli::PersonCommand::Register) => commands::register(Output { json: cli.common.json }),
        Command::Man { dir } => man_pages(dir),
        Command::Config(ConfigCommand::Reference) => print(&config::reference_page()),
        Command::Config(ConfigCommand::Check) => check_config(cli),
        Command::Approvals(ApprovalsCommand::Verify(options)) => {
            commands::verify_approval(Output { json: cli.common.json }, options)
        }
        Command::Approvals(ApprovalsCommand::Token) => {
            commands::approval_token(Output { json: cli.common.json })
        }
        Command::Federation(FederationCommand::Authority { dir }) => {
            commands::create_authority(Output { json: cli.common.json }, dir)
        }
        Command::Federation(FederationCommand::Certificate { dir, server, days }) => {
            commands::issue_certificate(Output { json: cli.common.json }, dir, server, *days)
        }
        // The rehearsal machine has no server, and its user may not read the configuration.
        Command::Backup(options) if options.needs_only_key() => {
            commands::backup(&config::Config::default(), Output { json: cli.common.json }, options)
        }
        Command::Archive(command) if command.is_standalone() => {
            commands::sealed_archive(&config::Config::default(), Output { json: cli.common.json }, command)
        }
        Command::Journal(command @ cli::JournalCommand::Verify { from: Some(_), .. }) => {
            commands::journal(&config::Config::default(), Output { json: cli.common.json }, command)
        }
        Command::Serve(_) => {
            os::configure_allocator();
            let mut loaded = load(cli)?;
            installed::become_owner(&loaded.config.data_dir)?;
            logging::start(&loaded.config.log)?;
            let environment = Environment::of_process();
            if setup::is_needed(&loaded.config)? {
                if setup::run(&loaded.config, &environment)? == setup::Ending::Stopped {
                    return Ok(());
                }
                loaded = load(cli)?;
            }
            serve::run(&loaded, &environment)
        }
        _ => administer(cli),
    }
}

/// Runs the commands that use the data of a server.
fn administer(cli: &Cli) -> anyhow::Result<()> {
    let loaded = load(cli)?;
    let config = loaded.config.clone();
    if !uses_other_files(&cli.command) {
        installed::become_owner(&config.data_dir)?;
    }
    let output = Output { json: cli.common.json };
    match &cli.command {
        Command::Plan => commands::plan(&config, output),
        Command::Doctor => commands::doctor(&loaded, output),
        Command::Upgrade(command) => commands::upgrade(&loaded, output, command),
        Command::Drill(command) => commands::drill(&config, output, command),
        Command::Setup(options) => commands::setup(&config, output, options),
        Command::User(command) => commands::user(&config, output, command),
        Command::Person(command) => commands::person(&config, output, command),
        Command::Group(command) => commands::group(&config, output, command),
        Command::Alert(command) => commands::alert(&config, output, command),
        Command::Oncall(request) => commands::oncall(&config, output, request),
        Command::Incident(command) => commands::incident(&config, output, command),
        Command::Cap(request) => commands::cap(&config, output, request),
        Command::Source(request) => commands::source(&config, output, request),
        Command::Webhook(request) => commands::webhook(&config, output, request),
        Command::Role(request) => commands::role(&config, output, request),
        Command::Hold(request) => commands::hold(&config, output, request),
        Command::Class(request) => commands::class(&config, output, request),
        Command::Archive(command) => commands::sealed_archive(&config, output, command),
        Command::Evidence(options) => commands::evidence(&config, output, options),
        Command::Watch => commands::watch(&config),
        Command::Token(command) => commands::token(&config, output, command),
        Command::Approvals(ApprovalsCommand::ResetOfficers { yes: true }) => {
            commands::reset_officers(&config, output)
        }
        Command::Audit(command) => commands::audit(&config, output, command),
        Command::Room(command) => commands::room(&config, output, command),
        Command::Federation(FederationCommand::Entry { address }) => {
            commands::print_entry(&config, output, address)
        }
        Command::Federation(FederationCommand::Check { server }) => {
            commands::check_sites(&config, output, server.as_deref())
        }
        Command::Federation(FederationCommand::RotateKey { now }) => {
            commands::rotate_key(&config, output, *now)
        }
        Command::Federation(FederationCommand::Status) => commands::print_sites(&config, output),
        Command::Federation(FederationCommand::Resume) => commands::resume_writing(&config, output),
        Command::Store(StoreCommand::Rebuild) => commands::rebuild(&config, output),
        Command::Store(StoreCommand::Check) => commands::check(&config, output),
        Command::Store(StoreCommand::NewEpoch) => commands::new_epoch(&config, output),
        Command::Log(command) => commands::log(&config, output, command),
        Command::Cluster(command) => commands::cluster(&config, &Environment::of_process(), output, command),
        Command::Backup(options) => commands::backup(&config, output, options),
        Command::Journal(command) => commands::journal(&config, output, command),
        Command::Restore(options) => commands::restore(&config, output, options),
        Command::Import(options) => commands::import(&config, output, options),
        Command::Export(options) => commands::export(&config, output, options),
        _ => anyhow::bail!("this command needs no configuration"),
    }?;
    match &cli.command {
        Command::Setup(_)
        | Command::Restore { .. }
        | Command::Log(LogCommand::Import { .. })
        | Command::Cluster(ClusterCommand::Leave { .. }) => installed::give_to_owner(&config.data_dir),
        _ => Ok(()),
    }
}

/// Whether the command uses files outside the data directory or starts services, which perhaps only root can.
fn uses_other_files(command: &Command) -> bool {
    if let Command::Cluster(command) = command
        && matches!(
            command,
            ClusterCommand::Create { .. }
                | ClusterCommand::Join { machine: Some(_), .. }
                | ClusterCommand::Leave { .. }
        )
    {
        return Services::find() == Services::Systemd;
    }
    matches!(
        command,
        Command::Setup(_)
            | Command::Backup { .. }
            | Command::Restore { .. }
            | Command::Import(_)
            | Command::Export(_)
            | Command::Person(cli::PersonCommand::Export { .. })
            | Command::Log(_)
            | Command::Archive(cli::ArchiveCommand::Install { .. })
            | Command::Upgrade(cli::UpgradeCommand::Restart(_))
            | Command::Cluster(ClusterCommand::Lost { .. })
    )
}

fn load(cli: &Cli) -> Result<config::Loaded, config::Problems> {
    let environment = Environment::of_process();
    let chosen = cli.common.config.clone();
    let file = match environment.get("ALPHORN_CONFIG") {
        None => chosen.or_else(installed::configuration_file),
        Some(_) => chosen,
    };
    config::load(&environment, file.as_deref(), &cli.flags())
        .inspect(|loaded| outgoing::set_network(&loaded.config))
}

/// `alphorn support` also works if the configuration is invalid, which may be why the server is down.
fn support(cli: &Cli, command: &cli::SupportCommand) -> anyhow::Result<()> {
    let output = Output { json: cli.common.json };
    let problems = match load(cli) {
        Ok(loaded) => return commands::support(&loaded.config, &[], output, command),
        Err(problems) => problems.0,
    };
    let mut config = config::Config::default();
    let option = cli.flags().into_iter().find(|flag| flag.key == "data_dir");
    let installed = installed::is_installed().then_some("/var/lib/alphorn");
    if let Some(data_dir) = option.as_ref().and_then(|flag| flag.value.as_str()).or(installed) {
        config.data_dir = data_dir.into();
    }
    commands::support(&config, &problems, output, command)
}

fn check_config(cli: &Cli) -> anyhow::Result<()> {
    let outcome = load(cli);
    if cli.common.json {
        let problems = outcome.as_ref().err().map_or(&[][..], |problems| &problems.0);
        let problems: Vec<_> = problems
            .iter()
            .map(|problem| {
                serde_json::json!({
                    "source": problem.source.to_string(), "key": problem.key,
                    "what": problem.what, "remedy": problem.remedy,
                })
            })
            .collect();
        let warnings = outcome.as_ref().map(|loaded| loaded.warnings.clone()).unwrap_or_default();
        print(&format!("{}\n", serde_json::json!({ "problems": problems, "warnings": warnings })))?;
        return outcome.map(drop).context("the configuration is not valid");
    }
    let loaded = outcome?;
    let mut text = String::from("the configuration is valid\n");
    for (key, source) in &loaded.origins {
        text.push_str(&format!("  {key}: {source}\n"));
    }
    for warning in &loaded.warnings {
        text.push_str(&format!("warning: {warning}\n"));
    }
    print(&text)
}

fn completions(shell: clap_complete::Shell) -> anyhow::Result<()> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut Cli::command(), "alphorn", &mut script);
    print(&String::from_utf8_lossy(&script))
}

fn man_pages(dir: &std::path::Path) -> anyhow::Result<()> {
    std::fs::create_dir_all(dir).with_context(|| format!("cannot create the directory {}", dir.display()))?;
    clap_mangen::generate_to(Cli::command(), dir)
        .with_context(|| format!("cannot write man pages to {}", dir.display()))
}

/// Writes to standard output. A closed pipe, for example from `| head`, is no error.
fn print(text: &str) -> anyhow::Result<()> {
    match std::io::stdout().lock().write_all(text.as_bytes()) {
        Err(error) if error.kind() == std::io::ErrorKind::BrokenPipe => Ok(()),
        outcome => outcome.context("cannot write to standard output"),
    }
}
