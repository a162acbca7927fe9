//! Passes each command to its feature, with the configuration if it needs one.

use alphorn_admin::cli as admin;
use alphorn_alerts::config::AlertsConfig;
use alphorn_approvals::cli::{self as approvals, ApprovalsCommand};
use alphorn_archive::arguments::ArchiveCommand;
use alphorn_archive::cli::sealed_archive;
use alphorn_config::{Config, Environment, Loaded, Problems, outgoing};
use alphorn_evidence::cli::{EvidenceCommand, EvidenceOptions};
use alphorn_federation::cli::{self as federation, FederationCommand};
use alphorn_holds::cli as holds;
use alphorn_host::output::{Output, print};
use alphorn_host::services::Services;
use alphorn_host::{installed, logging, os};
use alphorn_incidents::arguments::IncidentCommand;
use alphorn_log_server::cli::arguments::ClusterCommand;
use alphorn_maintenance::compaction::compact;
use alphorn_maintenance::log::LogCommand;
use alphorn_maintenance::store::{self, StoreCommand};
use alphorn_monitoring::cli::support::{Program, SupportCommand};
use alphorn_privacy::cli::PersonCommand;
use alphorn_push::server::config::PushConfig;
use alphorn_room_journal::cli::{JournalCommand, journal};
use alphorn_upgrade::cli::UpgradeCommand;
use anyhow::Context as _;
use clap::CommandFactory as _;

use crate::cli::{Cli, Command, ConfigCommand};
use crate::{cli::UserCommands, doctor, features, serve, watch};

pub(crate) fn run(cli: &Cli) -> anyhow::Result<()> {
    let output = Output { json: cli.common.json };
    match &cli.command {
        Command::Completions { shell } => completions(*shell),
        Command::Incident(IncidentCommand::Verify { file, key })
        | Command::Evidence(EvidenceOptions {
            command: Some(EvidenceCommand::Verify { file, key }), ..
        }) => alphorn_incidents::cli::verify_report(output, file, key),
        Command::Case(command) => alphorn_cases::cli::case(output, command),
        Command::Support(command) => support(cli, command),
        Command::Person(PersonCommand::Register) => alphorn_privacy::cli::register(output),
        Command::Man { dir } => man_pages(dir),
        Command::Config(ConfigCommand::Reference) => print(&features::schema().reference_page()),
        Command::Config(ConfigCommand::Check) => check_config(cli),
        Command::Approvals(ApprovalsCommand::Verify(options)) => approvals::verify_approval(output, options),
        Command::Approvals(ApprovalsCommand::Token) => approvals::approval_token(output),
        Command::Federation(
            command @ (FederationCommand::Authority { .. } | FederationCommand::Certificate { .. }),
        ) => federate(&Config::default(), output, command),
        // The rehearsal machine has no server, and its user may not read the configuration.
        Command::Backup(options) if options.needs_only_key() => {
            alphorn_backup::cli::backup(&Config::default(), output, options)
        }
        Command::Archive(command) if command.is_standalone() => archive(&Config::default(), output, command),
        Command::Journal(command @ JournalCommand::Verify { from: Some(_), .. }) => {
            journal(&Config::default(), output, command)
        }
        Command::Demo(options) => {
            let has_settings = cli.common.config.is_some() || !cli.flags().is_empty();
            alphorn_demo::run(options, has_settings, output.json)
        }
        Command::Edge(command) if command.is_standalone() => command.run(&Config::default(), output),
        Command::Serve(_) => set_up_and_serve(cli),
        _ => administer(cli, output),
    }
}

fn set_up_and_serve(cli: &Cli) -> anyhow::Result<()> {
    os::configure_allocator();
    let mut loaded = load(cli)?;
    installed::become_owner(&loaded.config.data_dir)?;
    logging::start(&loaded.config.log)?;
    let environment = Environment::of_process();
    let mut signals = None;
    if alphorn_setup::is_needed(&loaded.config)? {
        match alphorn_setup::run(&loaded.config, &environment)? {
            alphorn_setup::Ending::Finished(handled) => signals = Some(handled),
            alphorn_setup::Ending::Stopped => return Ok(()),
        }
        loaded = load(cli)?;
    }
    serve::run(&loaded, &environment, signals)
}

/// Runs the commands that use the data of a server.
fn administer(cli: &Cli, output: Output) -> anyhow::Result<()> {
    let loaded = load(cli)?;
    let config = &loaded.config;
    if !uses_other_files(&cli.command) {
        installed::become_owner(&config.data_dir)?;
    }
    match &cli.command {
        Command::Plan => alphorn_monitoring::cli::plan::plan(config, output),
        Command::Outage(command) => command.run(config, output),
        Command::Doctor => doctor::doctor(&loaded, output),
        Command::Upgrade(command) => alphorn_upgrade::cli::upgrade(&loaded, output, command),
        Command::Drill(command) => alphorn_self_drill::cli::drill(config, output, command),
        Command::Setup(options) => alphorn_setup::cli::setup(config, output, options),
        Command::User(UserCommands::Accounts(command)) => admin::user(config, output, command),
        Command::User(UserCommands::Leavers(command)) => alphorn_leavers::cli::run(config, output, command),
        Command::Person(command) => alphorn_privacy::cli::person(config, output, command),
        Command::Group(command) => admin::group(config, output, command),
        Command::Alert(command) => alphorn_alerts::cli::alert(config, output, command),
        Command::Oncall(request) => alphorn_on_call::cli::oncall(config, output, request),
        Command::Incident(command) => alphorn_incidents::cli::incident(config, output, command),
        Command::Cap(request) => alphorn_alert_sources::cli::cap(config, output, request),
        Command::Source(request) => alphorn_alert_sources::cli::source(config, output, request),
        Command::Webhook(request) => alphorn_alert_sources::cli::webhook(config, output, request),
        Command::Role(request) => holds::role(config, output, request),
        Command::Hold(request) => holds::hold(config, output, request),
        Command::Class(request) => holds::class(config, output, request),
        Command::Archive(command) => archive(config, output, command),
        // Reports of incidents have the same key.
        Command::Evidence(EvidenceOptions { command: Some(_), .. }) => {
            alphorn_incidents::cli::incident(config, output, &IncidentCommand::Key)
        }
        Command::Evidence(options) => alphorn_evidence::cli::evidence(config, output, options),
        Command::Watch => watch::watch(config),
        Command::Token(command) => admin::token(config, output, command),
        Command::Approvals(ApprovalsCommand::ResetOfficers { yes: true }) => {
            approvals::reset_officers(config, output)
        }
        Command::Audit(command) => admin::audit(config, output, command),
        Command::Room(command) => admin::room(config, output, command),
        Command::Site(command) => command.run(config, output),
        Command::Edge(command) => command.run(config, output),
        Command::Federation(command) => federate(config, output, command),
        Command::Store(command) => maintain(config, output, command),
        Command::Files(command) => alphorn_maintenance::files::cli::files(config, output, command),
        Command::Log(command) => alphorn_maintenance::log::log(config, output, command),
        Command::Cluster(command) => {
            alphorn_log_server::cli::cluster(config, &Environment::of_process(), output, command)
        }
        Command::Backup(options) => alphorn_backup::cli::backup(config, output, options),
        Command::Journal(command) => journal(config, output, command),
        Command::Restore(options) => alphorn_backup::cli::restore(config, output, options),
        Command::Import(options) => alphorn_migration::cli::import(config, output, options),
        Command::Export(options) => alphorn_migration::cli::export(config, output, options),
        _ => anyhow::bail!("this command needs no configuration"),
    }?;
    match &cli.command {
        Command::Setup(_)
        | Command::Restore { .. }
        | Command::Store(StoreCommand::Repair(_))
        | Command::Log(LogCommand::Import { .. })
        | Command::Cluster(ClusterCommand::Leave { .. }) => installed::give_to_owner(&config.data_dir),
        _ => Ok(()),
    }
}

fn maintain(config: &Config, output: Output, command: &StoreCommand) -> anyhow::Result<()> {
    match command {
        StoreCommand::Rebuild => store::rebuild(config, output),
        StoreCommand::Repair(options) => alphorn_backup::cli::repair(config, output, options),
        StoreCommand::Compact { keep_hours } => compact(config, output, *keep_hours),
        StoreCommand::Check => store::check(config, output),
        StoreCommand::NewEpoch => store::new_epoch(config, output),
    }
}

fn federate(config: &Config, output: Output, command: &FederationCommand) -> anyhow::Result<()> {
    match command {
        FederationCommand::Authority { dir } => federation::create_authority(output, dir),
        FederationCommand::Certificate { dir, server, days } => {
            federation::issue_certificate(output, dir, server, *days)
        }
        FederationCommand::Entry { address } => federation::print_entry(config, output, address),
        FederationCommand::Check { server } => federation::check_sites(config, output, server.as_deref()),
        FederationCommand::RotateKey { now } => federation::rotate_key(config, output, *now),
        FederationCommand::Status => federation::print_sites(config, output),
        FederationCommand::Resume => federation::resume_writing(config, output),
    }
}

fn archive(config: &Config, output: Output, command: &ArchiveCommand) -> anyhow::Result<()> {
    sealed_archive(config, output, command, config.section::<AlertsConfig>().language)
}

fn load(cli: &Cli) -> Result<Loaded, Problems> {
    let environment = Environment::of_process();
    let chosen = cli.common.config.clone();
    let file = match environment.get("ALPHORN_CONFIG") {
        None => chosen.or_else(installed::configuration_file),
        Some(_) => chosen,
    };
    let loaded = alphorn_config::load(&features::schema(), &environment, file.as_deref(), &cli.flags())?;
    outgoing::set_network(&loaded.config, &loaded.config.section::<PushConfig>().services);
    Ok(loaded)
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
            | Command::Store(StoreCommand::Repair(_))
            | Command::Files(_)
            | Command::Import(_)
            | Command::Export(_)
            | Command::Person(PersonCommand::Export { .. })
            | Command::Log(_)
            | Command::Archive(ArchiveCommand::Install { .. })
            | Command::Upgrade(UpgradeCommand::Restart(_))
            | Command::Cluster(ClusterCommand::Lost { .. })
    )
}

/// `alphorn support` also works if the configuration is invalid, which may be why the server is down.
fn support(cli: &Cli, command: &SupportCommand) -> anyhow::Result<()> {
    let output = Output { json: cli.common.json };
    let program = Program { schema: features::schema(), examine: doctor::examine };
    let problems = match load(cli) {
        Ok(loaded) => {
            return alphorn_monitoring::cli::support::support(&program, &loaded.config, &[], output, command);
        }
        Err(problems) => problems.0,
    };
    let mut config = Config::default();
    let option = cli.flags().into_iter().find(|flag| flag.key == "data_dir");
    let installed = installed::is_installed().then_some("/var/lib/alphorn");
    if let Some(data_dir) = option.as_ref().and_then(|flag| flag.value.as_str()).or(installed) {
        config.data_dir = data_dir.into();
    }
    alphorn_monitoring::cli::support::support(&program, &config, &problems, output, command)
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
