//! Definition of the command line.

mod help;
/// `alphorn user`, to which two features contribute.
#[derive(Debug, Subcommand)]
pub(crate) enum UserCommands {
    #[command(flatten)]
    Accounts(UserCommand),
    #[command(flatten)]
    Leavers(alphorn_leavers::cli::LeaverCommand),
}

#[cfg(test)]
mod tests;

use std::path::PathBuf;

use alphorn_admin::cli::{AuditCommand, GroupCommand, RoomCommand, TokenCommand, UserCommand};
use alphorn_alert_sources::arguments::{CapRequest, SourceRequest, WebhookRequest};
use alphorn_alerts::arguments::AlertCommand;
use alphorn_approvals::cli::ApprovalsCommand;
use alphorn_archive::arguments::ArchiveCommand;
use alphorn_backup::cli::{BackupOptions, RestoreOptions};
use alphorn_cases::cli::CaseCommand;
use alphorn_config::Flag;
use alphorn_evidence::cli::EvidenceOptions;
use alphorn_federation::cli::FederationCommand;
use alphorn_holds::arguments::{ClassRequest, HoldRequest, RoleRequest};
use alphorn_host::args::key_and_value;
use alphorn_incidents::arguments::IncidentCommand;
use alphorn_log_server::cli::arguments::ClusterCommand;
use alphorn_maintenance::files::cli::FilesCommand;
use alphorn_maintenance::log::LogCommand;
use alphorn_maintenance::store::StoreCommand;
use alphorn_migration::cli::{ExportOptions, ImportOptions};
use alphorn_monitoring::cli::support::SupportCommand;
use alphorn_on_call::arguments::RotaRequest;
use alphorn_privacy::cli::PersonCommand;
use alphorn_room_journal::cli::JournalCommand;
use alphorn_self_drill::cli::DrillCommand;
use alphorn_setup::cli::SetupOptions;
use alphorn_upgrade::cli::UpgradeCommand;
use clap::{Args, Parser, Subcommand};

pub(crate) use help::parse;

/// A Matrix homeserver in a single program.
#[derive(Debug, Parser)]
#[command(name = "alphorn", version = alphorn_model::release::version(), about, propagate_version = true, disable_help_subcommand = true)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub(crate) common: Common,
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// Options of all commands.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "Options of all commands")]
pub(crate) struct Common {
    /// Configuration file in TOML format (environment variable: ALPHORN_CONFIG).
    #[arg(long, global = true, value_name = "FILE")]
    pub(crate) config: Option<PathBuf>,
    /// Data directory, with the database, files and keys.
    #[arg(long, global = true, value_name = "DIR")]
    data_dir: Option<PathBuf>,
    /// Override a configuration key, for example limits.rate_limits=false; can be repeated.
    #[arg(long = "set", global = true, value_name = "KEY=VALUE", value_parser = key_and_value)]
    settings: Vec<(String, String)>,
    /// Print JSON.
    #[arg(long, global = true)]
    pub(crate) json: bool,
}

/// Commands
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run the server.
    Serve(Serve),
    /// Try Alphorn in a small hospital with simulated staff.
    ///
    /// It runs on loopback in a temporary folder, ignores your configuration and data, and deletes the folder when it ends.
    Demo(alphorn_demo::DemoOptions),
    /// Set the name, address and first administrator of a new server.
    ///
    /// Without options, it prints the address of the setup page, which asks for the same.
    Setup(SetupOptions),
    /// Find problems of this server, and suggest corrections.
    Doctor,
    /// Rehearse a day without the Internet, and handle a failed sign-in service.
    #[command(subcommand)]
    Outage(crate::outage::OutageCommand),
    /// Say when the disk of each node is full, from its growth so far.
    Plan,
    /// Collect what others need to help you.
    #[command(subcommand)]
    Support(SupportCommand),
    /// Check, follow and finalise upgrades.
    #[command(subcommand)]
    Upgrade(UpgradeCommand),
    /// Let the cluster prove that it survives the failure of a machine.
    #[command(subcommand)]
    Drill(DrillCommand),
    /// Inspect the configuration.
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Manage accounts.
    #[command(subcommand)]
    User(UserCommands),
    /// Export or erase the data of a person.
    #[command(subcommand)]
    Person(PersonCommand),
    /// Manage groups of people, who are in the rooms of their groups.
    #[command(subcommand)]
    Group(GroupCommand),
    /// Send and follow alerts.
    #[command(subcommand)]
    Alert(AlertCommand),
    /// Show who is on duty, and manage rotas.
    #[command(subcommand)]
    Oncall(RotaRequest),
    /// Open, follow and close incidents, and verify their reports.
    #[command(subcommand)]
    Incident(IncidentCommand),
    /// Receive warnings of authorities, and pass alerts on, in the Common Alerting Protocol.
    #[command(subcommand)]
    Cap(CapRequest),
    /// Manage the systems that raise alerts.
    #[command(subcommand)]
    Source(SourceRequest),
    /// Manage the systems that are notified of alerts.
    #[command(subcommand)]
    Webhook(WebhookRequest),
    /// Watch a server from another machine, and alert people when it fails.
    Watch,
    /// Verify proofs of approvals.
    #[command(subcommand)]
    Approvals(ApprovalsCommand),
    /// Print the signed evidence of a quarter for auditors, as HTML or with --json as JSON.
    Evidence(EvidenceOptions),
    /// Appoint records managers, privacy officers, auditors, reviewers and operators.
    #[command(subcommand)]
    Role(RoleRequest),
    /// Place, list and export legal holds.
    #[command(subcommand)]
    Hold(HoldRequest),
    /// Manage the classes of rooms, which say how long messages are kept.
    #[command(subcommand)]
    Class(ClassRequest),
    /// Set up and run the sealed archive of encrypted rooms.
    #[command(subcommand)]
    Archive(ArchiveCommand),
    /// Open, search, export and verify cases from the archive, without a server.
    #[command(subcommand)]
    Case(CaseCommand),
    /// Manage invitation codes (registration tokens).
    #[command(subcommand)]
    Token(TokenCommand),
    /// Inspect and repair rooms.
    #[command(subcommand)]
    Room(RoomCommand),
    /// Verify the audit log.
    #[command(subcommand)]
    Audit(AuditCommand),
    /// Maintain the database.
    #[command(subcommand)]
    Store(StoreCommand),
    /// Show where uploaded files live, and move them to an S3 store.
    #[command(subcommand)]
    Files(FilesCommand),
    /// Export or import the log.
    #[command(subcommand)]
    Log(LogCommand),
    /// Create and manage a cluster.
    #[command(subcommand)]
    Cluster(ClusterCommand),
    /// Let other servers join this organisation as sites.
    #[command(subcommand)]
    Site(alphorn_federation::site_cli::SiteCommand),
    /// Let people outside connect through a rented machine, without opening a firewall.
    #[command(subcommand)]
    Edge(alphorn_edge::cli::EdgeCommand),
    /// Check the links to other sites, and connect servers by hand.
    #[command(subcommand)]
    Federation(FederationCommand),
    /// Copy the events of archived rooms to storage that is written once, and verify them.
    #[command(subcommand)]
    Journal(JournalCommand),
    /// Start and check continuous backups, or copy the data directory once.
    Backup(BackupOptions),
    /// Verify and restore a backup, into an empty data directory.
    Restore(RestoreOptions),
    /// Import people, rooms and files from another system, while this server or node is stopped.
    ///
    /// A repeated import adds only what is new.
    Import(ImportOptions),
    /// Export people, rooms and files, also while the server runs.
    Export(ExportOptions),
    /// Print shell completions.
    Completions {
        /// Name of the shell.
        shell: clap_complete::Shell,
    },
    /// Write man pages.
    Man {
        /// Target directory; created if necessary.
        dir: PathBuf,
    },
}

/// Options of `serve`.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct Serve {
    /// Server name, the part of user ids after the colon; only used at the first start.
    #[arg(long, value_name = "NAME")]
    server_name: Option<String>,
    /// Address to listen on instead of the configured ones, for example https://0.0.0.0:8448; can be repeated.
    #[arg(long, value_name = "URL", value_parser = listener)]
    listen: Vec<(String, bool)>,
    /// Minimum log level: error, warn, info, debug or trace.
    #[arg(long, value_name = "LEVEL")]
    log_level: Option<String>,
}

/// `alphorn config`
#[derive(Debug, Subcommand)]
pub(crate) enum ConfigCommand {
    /// Validate the configuration.
    Check,
    /// Print a reference of all keys, in Markdown.
    Reference,
}

impl Cli {
    /// Converts options that override the configuration.
    pub(crate) fn flags(&self) -> Vec<Flag> {
        let text = |name: &str, key: &str, value: &str| Flag {
            name: name.to_owned(),
            key: key.to_owned(),
            value: toml::Value::String(value.to_owned()),
        };
        let mut flags: Vec<Flag> = self
            .common
            .settings
            .iter()
            .map(|(key, value)| text(&format!("--set {key}"), key, value))
            .collect();
        if let Some(dir) = &self.common.data_dir {
            flags.push(text("--data-dir", "data_dir", &dir.to_string_lossy()));
        }
        if let Command::Serve(serve) = &self.command {
            if let Some(name) = &serve.server_name {
                flags.push(text("--server-name", "server_name", name));
            }
            if let Some(level) = &serve.log_level {
                flags.push(text("--log-level", "log.level", level));
            }
            if !serve.listen.is_empty() {
                let table = |(address, tls): &(String, bool)| {
                    let address = ("address".to_owned(), toml::Value::String(address.clone()));
                    toml::Value::Table(
                        [address, ("tls".to_owned(), toml::Value::Boolean(*tls))].into_iter().collect(),
                    )
                };
                let value = toml::Value::Array(serve.listen.iter().map(table).collect());
                flags.push(Flag { name: "--listen".to_owned(), key: "listeners".to_owned(), value });
            }
        }
        flags
    }
}

fn listener(text: &str) -> Result<(String, bool), String> {
    let (scheme, address) =
        text.split_once("://").ok_or("expected http://ADDRESS:PORT or https://ADDRESS:PORT")?;
    match scheme {
        "https" => Ok((address.trim_end_matches('/').to_owned(), true)),
        "http" => Ok((address.trim_end_matches('/').to_owned(), false)),
        _ => Err("expected http:// or https:// in front of the address".to_owned()),
    }
}
