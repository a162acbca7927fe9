//! The arguments of `alphorn archive`. The server receives them as they are.

use clap::{Args, Subcommand};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// `alphorn archive`
#[derive(Clone, Debug, Subcommand)]
pub enum ArchiveCommand {
    /// Create the archive's key and split it among officers. Run this on a machine without network.
    Ceremony {
        /// New directory for the manifest, the archiver's key and the shares.
        #[arg(long, value_name = "DIR")]
        out: PathBuf,
        /// Officer who receives a share: on paper, or encrypted to a recipient of age. Repeat it for each officer.
        #[arg(long = "officer", value_name = "NAME[=RECIPIENT]", required = true)]
        officers: Vec<String>,
        /// Number of shares that open the archive.
        #[arg(long, default_value_t = 3)]
        threshold: u8,
    },
    /// Create a new key for other officers, with enough shares of the old one. Run this on a machine without network.
    ReplaceKey(ReplaceKeyOptions),
    /// Give the server the manifest of a ceremony, and create the archive's account. This cannot be undone.
    Install {
        /// The file archive.json.
        manifest: PathBuf,
        /// Username of the archive's account.
        #[arg(long, default_value = "archive", value_name = "NAME")]
        username: String,
        /// Time after which a message without a key counts as a gap.
        #[arg(long, default_value_t = 30, value_name = "SECONDS", value_parser = clap::value_parser!(u8).range(1..=50))]
        grace_seconds: u8,
    },
    /// Create the account with which the archiver reads supervised rooms. This cannot be undone.
    AddSupervisor {
        /// Username of the account.
        #[arg(long, default_value = "compliance", value_name = "NAME")]
        username: String,
    },
    /// Receive room keys and seal them. Run this on a machine that the server's administrators do not control.
    Run(ArchiverOptions),
    /// Show how many messages could be opened, and which lack a key.
    Status,
    /// Check a share, and print a proof that reveals nothing of it. Run this on a machine without network.
    CheckShare {
        /// The share: a text file, or a file of age.
        share: PathBuf,
        /// The file archive.json.
        #[arg(long, value_name = "FILE")]
        manifest: PathBuf,
        /// Identity file of age that opens the share.
        #[arg(long, value_name = "FILE")]
        identity: Option<PathBuf>,
    },
    /// Record the proof that `check-share` has printed.
    RecordProof {
        /// The proof.
        proof: String,
    },
}

impl ArchiveCommand {
    /// Whether the command runs on a machine that has no server and no configuration.
    pub const fn is_standalone(&self) -> bool {
        matches!(self, Self::Ceremony { .. } | Self::ReplaceKey(_) | Self::Run(_) | Self::CheckShare { .. })
    }
}

/// Options of `archive replace-key`.
#[derive(Clone, Debug, Args)]
pub struct ReplaceKeyOptions {
    /// The file archive.json of the key that is replaced.
    #[arg(long, value_name = "FILE")]
    pub(crate) manifest: PathBuf,
    /// New directory for the new manifest and the new shares.
    #[arg(long, value_name = "DIR")]
    pub(crate) out: PathBuf,
    /// Officer who receives a new share: on paper, or encrypted to a recipient of age. Repeat it for each officer.
    #[arg(long = "officer", value_name = "NAME[=RECIPIENT]", required = true)]
    pub(crate) officers: Vec<String>,
    /// Number of new shares that open the archive. The default is that of the old key.
    #[arg(long)]
    pub(crate) threshold: Option<u8>,
    /// The file of an old share; can be repeated. Without it, the command asks each officer in turn.
    #[arg(long = "share", value_name = "FILE")]
    pub(crate) shares: Vec<PathBuf>,
    /// An identity file of age that opens an encrypted share; can be repeated.
    #[arg(long = "identity", value_name = "FILE")]
    pub(crate) identities: Vec<PathBuf>,
    /// Do not ask whether to replace the key.
    #[arg(long, requires = "shares")]
    pub(crate) yes: bool,
}

/// Options of `archive run`.
#[derive(Clone, Debug, Args)]
pub struct ArchiverOptions {
    /// URL of the server.
    #[arg(long, value_name = "URL")]
    pub(crate) server: String,
    /// The file archive.json. Take it from the ceremony, never from the server.
    #[arg(long, value_name = "FILE")]
    pub(crate) manifest: PathBuf,
    /// The file archiver.key.
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    /// Directory for the archiver's state. Never copy it, and never restore it from a backup.
    #[arg(long, value_name = "DIR")]
    pub(crate) state_dir: PathBuf,
    /// Also read supervised rooms. The file names the reviewers and the word lists.
    #[arg(long, value_name = "FILE")]
    pub(crate) supervision: Option<PathBuf>,
    /// Further certificate authorities, in PEM format.
    #[arg(long, value_name = "FILE")]
    pub(crate) ca_file: Option<PathBuf>,
}

/// What `alphorn archive` asks of the server.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ArchiveRequest {
    /// Installs the archive.
    Install {
        /// The manifest of the ceremony, as JSON.
        manifest: String,
        /// The account of the archive.
        username: String,
        /// The language of its notices.
        language: alphorn_model::alert::Language,
        /// How long a key can take to arrive.
        grace_ms: u64,
    },
    /// Creates the supervisor.
    AddSupervisor {
        /// The account of the supervisor.
        username: String,
    },
    /// Records the proof of a share.
    RecordProof {
        /// What the officer reported.
        proof: String,
    },
    /// Changes nothing.
    Status,
}
