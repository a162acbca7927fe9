//! Options of `alphorn import` and `alphorn export`.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum};

/// `alphorn import`
#[derive(Debug, Args)]
pub(crate) struct ImportOptions {
    /// Report what would be imported, and change nothing. The server can run meanwhile.
    #[arg(long, global = true)]
    pub(crate) rehearse: bool,
    #[command(subcommand)]
    pub(crate) system: ImportSystem,
}

/// The system from which data are imported.
#[derive(Debug, Subcommand)]
pub(crate) enum ImportSystem {
    /// Import a Synapse homeserver with the same server name. People keep their passwords, devices and keys.
    Synapse(SynapseOptions),
    /// Import what `alphorn export` has written.
    Alphorn {
        /// The folder of the export.
        path: PathBuf,
        /// Keep the signing key of this server, if it has another one than the export.
        #[arg(long)]
        keep_signing_key: bool,
    },
    /// Import an export of Slack or slackdump.
    Slack(ArchiveOptions),
    /// Import a bulk export of Mattermost.
    Mattermost(ArchiveOptions),
}

/// `alphorn import synapse`
#[derive(Debug, Args)]
pub(crate) struct SynapseOptions {
    /// Synapse's homeserver.yaml, and further files or folders of its configuration.
    #[arg(required = true, value_name = "HOMESERVER_YAML")]
    pub(crate) files: Vec<PathBuf>,
    /// Read this SQLite file or postgresql:// URL instead of the configured database.
    #[arg(long, value_name = "FILE_OR_URL")]
    pub(crate) database: Option<String>,
    /// Read this folder instead of the configured media store.
    #[arg(long, value_name = "DIR")]
    pub(crate) media_store: Option<PathBuf>,
    /// Also import rooms of this server that have members on other servers, who then receive no more messages.
    #[arg(long)]
    pub(crate) with_federated_rooms: bool,
    /// Keep the signing key of this server, if it has another one than Synapse.
    #[arg(long)]
    pub(crate) keep_signing_key: bool,
}

/// `alphorn import slack` and `alphorn import mattermost`
#[derive(Debug, Args)]
pub(crate) struct ArchiveOptions {
    /// The ZIP archive, or the folder with its contents.
    pub(crate) path: PathBuf,
    /// A list with lines PERSON,USERNAME that assigns people, by id, username or e-mail address, to accounts here.
    #[arg(long, value_name = "FILE")]
    pub(crate) people: Option<PathBuf>,
    /// The name of the workspace, by default that of the product. Use the same name to repeat an import.
    #[arg(long)]
    pub(crate) name: Option<String>,
}

/// `alphorn export`
#[derive(Debug, Args)]
pub(crate) struct ExportOptions {
    /// A folder that is empty or does not exist; for Slack's format, a new ZIP archive.
    pub(crate) path: PathBuf,
    /// The format.
    #[arg(long, value_enum, default_value = "alphorn")]
    pub(crate) format: ExportFormat,
}

/// The format of an export.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum ExportFormat {
    /// Accounts with their keys, rooms as Matrix events, and files.
    Alphorn,
    /// Messages that are not encrypted, with their files, as other products import them.
    Slack,
}
