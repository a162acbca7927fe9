//! Definition of the command line.

mod alert;
mod approvals;
mod backup;
mod case;
mod compliance;
mod drill;
mod evidence;
mod federation;
mod incident;
mod migration;
mod on_call;
mod person;
mod room_journal;
mod sealed_archive;
mod support;
mod upgrade;

use std::net::IpAddr;
use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};

use crate::config::Flag;
use crate::log_server::token::Token;

pub(crate) use alert::{AlertCommand, AlertRequest, Closing};
pub(crate) use approvals::{ApprovalsCommand, VerifyOptions};
pub(crate) use backup::{ArchiveAccess, BackupCommand, BackupOptions, PlanOptions, RestoreOptions};
pub(crate) use case::{CaseCommand, DeliverOptions, OpenOptions};
pub(crate) use compliance::{ClassRequest, HoldRequest, RoleRequest};
pub(crate) use drill::{DrillCommand, DrillPlanOptions, WEEKDAYS};
pub(crate) use evidence::{EvidenceCommand, EvidenceOptions};
pub(crate) use federation::FederationCommand;
pub(crate) use incident::{CapRequest, IncidentCommand, IncidentRequest};
pub(crate) use migration::{ArchiveOptions, ExportFormat, ExportOptions, ImportOptions, ImportSystem};
pub(crate) use on_call::{ChangeOptions, RotaRequest, SourceRequest, WebhookRequest};
pub(crate) use person::PersonCommand;
pub(crate) use room_journal::JournalCommand;
pub(crate) use sealed_archive::{ArchiveCommand, ArchiveRequest, ArchiverOptions, ReplaceKeyOptions};
pub(crate) use support::{BundleOptions, SupportCommand};
pub(crate) use upgrade::{RestartOptions, UpgradeCommand};

/// A Matrix homeserver in a single program.
#[derive(Debug, Parser)]
#[command(name = "alphorn", version, about, propagate_version = true, disable_help_subcommand = true)]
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
    /// Set the name, address and first administrator of a new server.
    ///
    /// Without options, it prints the address of the setup page, which asks for the same.
    Setup(SetupOptions),
    /// Find problems of this server, and suggest corrections.
    Doctor,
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
    User(UserCommand),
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
    /// Appoint records managers, privacy officers, auditors and reviewers.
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
    /// Manage registration tokens.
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
    /// Export or import the log.
    #[command(subcommand)]
    Log(LogCommand),
    /// Create and manage a cluster.
    #[command(subcommand)]
    Cluster(ClusterCommand),
    /// Connect this server to other sites.
    #[command(subcommand)]
    Federation(FederationCommand),
    /// Copy the events of archived rooms to storage that is written once, and verify them.
    #[command(subcommand)]
    Journal(JournalCommand),
    /// Make continuous backups and rehearse restores, or copy the data directory once.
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

/// Options of `setup`.
#[derive(Clone, Debug, Args)]
pub(crate) struct SetupOptions {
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
    #[command(flatten)]
    pub(crate) password: Password,
    /// Read the answers from this file in TOML format. Options override it.
    ///
    /// Its keys are server_name, organisation, public_base_url, acme, administrator.name, administrator.password,
    /// certificate.certificate and certificate.key, the last two in PEM format.
    #[arg(long)]
    pub(crate) file: Option<PathBuf>,
}

/// `alphorn config`
#[derive(Debug, Subcommand)]
pub(crate) enum ConfigCommand {
    /// Validate the configuration.
    Check,
    /// Print a reference of all keys, in Markdown.
    Reference,
}

/// `alphorn user`
#[derive(Debug, Subcommand)]
pub(crate) enum UserCommand {
    /// Create an account.
    Add {
        /// Username or user id.
        name: String,
        /// Make the account an administrator.
        #[arg(long)]
        admin: bool,
        #[command(flatten)]
        password: Password,
    },
    /// Change the password of an account.
    Passwd {
        /// Username or user id.
        name: String,
        /// Sign out all devices of the account.
        #[arg(long)]
        log_out: bool,
        /// Leave the devices signed in, which is the default.
        #[arg(long, conflicts_with = "log_out")]
        keep_devices: bool,
        /// Sign them out even if the person loses encrypted history.
        #[arg(long, requires = "log_out")]
        accept_history_loss: bool,
        #[command(flatten)]
        password: Password,
    },
    /// Deactivate an account permanently and remove it from all rooms.
    Deactivate {
        /// Username or user id.
        name: String,
    },
    /// List accounts.
    List,
    /// Make an account an administrator.
    Admin {
        /// Username or user id.
        name: String,
        /// Revoke the administrator rights instead.
        #[arg(long)]
        revoke: bool,
    },
}

/// Source of a password. Without an option, the terminal asks for it.
#[derive(Clone, Copy, Debug, Args)]
#[group(multiple = false)]
pub(crate) struct Password {
    /// Read the password from the first line of standard input.
    #[arg(long)]
    pub(crate) password_stdin: bool,
    /// Generate a password and print it.
    #[arg(long)]
    pub(crate) generate: bool,
}

/// `alphorn group`
#[derive(Debug, Subcommand)]
pub(crate) enum GroupCommand {
    /// List groups.
    List,
    /// Add people to a group.
    Add {
        /// Create the group if it does not exist.
        #[arg(long)]
        create: bool,
        /// Name of the group.
        group: String,
        /// Usernames or user ids.
        #[arg(required = true)]
        names: Vec<String>,
    },
    /// Remove people from a group.
    Remove {
        /// Name of the group.
        group: String,
        /// Usernames or user ids.
        #[arg(required = true)]
        names: Vec<String>,
    },
}

/// `alphorn token`
#[derive(Debug, Subcommand)]
pub(crate) enum TokenCommand {
    /// Create a registration token.
    Add {
        /// The token; generated if omitted.
        #[arg(long)]
        token: Option<String>,
        /// Number of accounts that can be created with it; unlimited if omitted.
        #[arg(long, value_name = "N")]
        uses: Option<u64>,
        /// Validity, for example 90m, 12h or 7d; never expires if omitted.
        #[arg(long, value_name = "DURATION", value_parser = duration_ms)]
        expires_in: Option<u64>,
    },
    /// List registration tokens.
    List,
    /// Delete a registration token.
    Remove {
        /// The token.
        token: String,
    },
}

/// `alphorn audit`
#[derive(Debug, Subcommand)]
pub(crate) enum AuditCommand {
    /// Check that no entry of the audit log was modified.
    Verify {
        /// Entry and hash that an earlier run printed, to compare with.
        #[arg(long, value_name = "ENTRY:HASH", value_parser = anchor)]
        expect: Option<(u64, String)>,
    },
}

/// Parses an entry of the audit log with its hash.
fn anchor(text: &str) -> Result<(u64, String), String> {
    let (entry, hash) = text.split_once(':').ok_or("expected an entry and its hash, for example 12:ab01…")?;
    let entry = entry.parse().map_err(|_| format!("`{entry}` is not an entry number"))?;
    if hash.len() != 64 || !hash.bytes().all(|digit| digit.is_ascii_hexdigit()) {
        return Err("the hash must have 64 hexadecimal digits".to_owned());
    }
    Ok((entry, hash.to_ascii_lowercase()))
}

/// `alphorn room`
#[derive(Debug, Subcommand)]
pub(crate) enum RoomCommand {
    /// List rooms.
    List,
    /// Show one room.
    Show {
        /// Room id or alias.
        room: String,
    },
    /// Resolve the state of a shared room again from its events; the server must be running.
    Repair {
        /// Room id.
        room: String,
    },
}

/// `alphorn store`
#[derive(Debug, Subcommand)]
pub(crate) enum StoreCommand {
    /// Rebuild all derived tables from the log; the server must be stopped.
    Rebuild,
    /// Verify the log and the derived tables.
    Check,
    /// Prepare clients for missing records after restoring a snapshot; the server must be stopped.
    ///
    /// Run it after the data directory was restored by other means than `alphorn restore`, for example from a snapshot
    /// of the machine. Clients then receive everything that is written from now on.
    NewEpoch,
}

/// `alphorn log`
#[derive(Debug, Subcommand)]
pub(crate) enum LogCommand {
    /// Write all records to a file, also while the server runs.
    Export {
        /// Target file; must not exist.
        file: PathBuf,
    },
    /// Verify an exported log and create a single server from it.
    ///
    /// The data directory must not contain a database.
    Import {
        /// File written by `alphorn log export`.
        file: PathBuf,
    },
}

/// `alphorn cluster`
#[derive(Debug, Subcommand)]
pub(crate) enum ClusterCommand {
    /// Turn this server into the first machine of a cluster.
    ///
    /// It keeps its accounts, rooms and files. Clients are disconnected while its log is copied. Afterwards, the command
    /// prints how two other machines join.
    Create {
        /// Address at which the other machines reach this one; by default, its first address.
        #[arg(long, value_name = "IP")]
        address: Option<IpAddr>,
    },
    /// Add this machine to a cluster; its data directory must be new.
    ///
    /// Without an address, the machine uses the NATS servers in `cluster.nats`.
    Join {
        /// Address of a machine of the cluster.
        #[arg(value_name = "IP", requires = "token")]
        machine: Option<IpAddr>,
        /// Token that `create`, `token` or `replace` printed on that machine.
        #[arg(long, requires = "machine", allow_hyphen_values = true)]
        token: Option<Token>,
        /// Address at which the other machines reach this one; by default, the one from which it reaches them.
        #[arg(long, value_name = "IP", requires = "machine")]
        address: Option<IpAddr>,
    },
    /// Show cluster status.
    Status,
    /// Create a token with which another machine can join.
    Token,
    /// Replace a machine that has failed permanently.
    ///
    /// Prints a token for the new machine, which can be the same one with an empty disk. The old one is removed when
    /// the new one has joined. Then the log is copied to it, and until that is done, no other machine may fail.
    Replace {
        /// Number of the failed machine: see `alphorn cluster status`.
        machine: u32,
    },
    /// Run the log server of this machine, if systemd does not.
    LogServer,
    /// Create the log on NATS servers of your own, with the data of this server; the server must be stopped.
    Init {
        /// Number of NATS servers that store the log.
        #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=5))]
        replicas: u8,
    },
    /// Make this site a standby of another site.
    Standby {
        /// Name of the other site; the first site has none.
        #[arg(long, default_value = "")]
        of: String,
        /// JetStream domain of the other site's NATS servers.
        #[arg(long)]
        domain: String,
        /// Number of this site's NATS servers that store the log.
        #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=5))]
        replicas: u8,
        /// Delete this site's own log and files, which ended when the other site was promoted.
        ///
        /// Records that were not replicated are then lost. To save them, first run `alphorn cluster lost --to FILE` at
        /// the other site.
        #[arg(long)]
        discard_ended_log: bool,
    },
    /// Promote this standby site.
    Promote {
        /// Promote it although the other site does not respond; only if nobody can write there any more.
        #[arg(long)]
        other_site_is_gone: bool,
    },
    /// List records that were not replicated before promotion.
    Lost {
        /// Also write the records to this file, one per line.
        #[arg(long, value_name = "FILE")]
        to: Option<PathBuf>,
    },
    /// Accept only authenticated records from now on, in a cluster created by an older version.
    ///
    /// Run it once, after all nodes have been upgraded: nodes of older versions would be taken out of service.
    Authenticate,
    /// Trim old records from the cluster log.
    Trim {
        /// Number of most recent days whose records are preserved. By default, `cluster.trim_after_days`.
        #[arg(long)]
        keep_days: Option<u32>,
        /// Keep no records for the node with this number, which was removed. If it returns, it fetches a snapshot.
        #[arg(long, value_name = "NUMBER")]
        forget_node: Vec<u32>,
    },
    /// Turn this stopped node into a standalone server.
    Leave {
        /// Do not copy files that only the cluster has; they will be missing.
        #[arg(long)]
        without_files: bool,
    },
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

fn key_and_value(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once('=').ok_or("expected KEY=VALUE")?;
    Ok((key.trim().to_owned(), value.to_owned()))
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

fn duration_ms(text: &str) -> Result<u64, String> {
    let expected = || "expected a number and a unit: s, m, h or d".to_owned();
    let unit = text.chars().last().ok_or_else(expected)?;
    let seconds = match unit {
        's' => 1,
        'm' => 60,
        'h' => 3600,
        'd' => 86_400,
        _ => return Err(expected()),
    };
    let number: u64 = text.trim_end_matches(unit).parse().map_err(|_| expected())?;
    number.checked_mul(seconds * 1000).filter(|ms| *ms > 0).ok_or_else(|| "out of range".to_owned())
}

#[cfg(test)]
mod tests;
