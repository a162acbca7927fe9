//! The commands for cases. None of them needs a server or a configuration.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use crate::config::EmailEncryption;

/// Commands
#[derive(Debug, Subcommand)]
pub(crate) enum CaseCommand {
    /// Show the scope of a sealed bundle, and decrypt it with the shares of the archive officers.
    ///
    /// Use a computer without a network and without swap. The case file contains plain text.
    Open(OpenOptions),
    /// Find the events of a case file that contain all terms.
    Search {
        /// The case file.
        case: PathBuf,
        /// Words or phrases. With * at its end, a term also matches longer words.
        #[arg(required = true)]
        terms: Vec<String>,
        /// Print at most this many events.
        #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=100_000))]
        limit: u32,
    },
    /// Write events, pages, PDF/A, e-mails, files and proofs into a folder.
    Export {
        /// The case file.
        case: PathBuf,
        /// The folder, which must not exist.
        dir: PathBuf,
        /// Write nothing if the files have more bytes together. A file counts once for each event that names it.
        #[arg(long, value_name = "BYTES", default_value_t = 100 << 30)]
        files_bytes_max: u64,
    },
    /// Verify an export. It fails unless every file is what the proofs result in.
    Verify {
        /// The folder of the export.
        dir: PathBuf,
        /// The trust file, with the keys of the journal and of the people who approve cases.
        #[arg(long, value_name = "FILE")]
        trust: PathBuf,
        /// Verify only proofs, events and files. Use it if another version of this program wrote the other files.
        #[arg(long)]
        records_only: bool,
    },
    /// Verify an export, and send its e-mails to another archive by SMTP.
    ///
    /// It fails unless every e-mail has a receipt. Run it again to send the rest.
    Deliver(DeliverOptions),
}

/// A bundle, and what opens it.
#[derive(Debug, Args)]
pub(crate) struct OpenOptions {
    /// The sealed bundle.
    pub(crate) bundle: PathBuf,
    /// The trust file, with the keys of the journal and of the people who approve cases.
    #[arg(long, value_name = "FILE")]
    pub(crate) trust: PathBuf,
    /// The file archive.json of the key ceremony.
    #[arg(long, value_name = "FILE")]
    pub(crate) archive: PathBuf,
    /// The case file, which must not exist.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
    /// The file of a share; can be repeated. Without it, the command asks each officer in turn.
    #[arg(long = "share", value_name = "FILE")]
    pub(crate) shares: Vec<PathBuf>,
    /// An identity file of age that opens an encrypted share; can be repeated.
    #[arg(long = "identity", value_name = "FILE")]
    pub(crate) identities: Vec<PathBuf>,
    /// Do not ask whether to open the case.
    #[arg(long, requires = "shares")]
    pub(crate) yes: bool,
}

/// An export, and the archive that receives it.
#[derive(Debug, Args)]
pub(crate) struct DeliverOptions {
    /// The folder of the export.
    pub(crate) dir: PathBuf,
    /// The trust file, with the keys of the journal and of the people who approve cases.
    #[arg(long, value_name = "FILE")]
    pub(crate) trust: PathBuf,
    /// The file to which receipts are added. It must be outside the export.
    #[arg(long, value_name = "FILE")]
    pub(crate) receipts: PathBuf,
    /// The address of the archive. Nobody else receives the e-mails.
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) to: String,
    /// The sender's address, which also receives reports of later failures.
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) from: String,
    /// The host name of the archive's mail server.
    #[arg(long, value_name = "HOST")]
    pub(crate) server: String,
    /// Its port, if it is not the usual one for the encryption.
    #[arg(long)]
    pub(crate) port: Option<u16>,
    /// How the connection is encrypted.
    #[arg(long, value_enum, default_value_t)]
    pub(crate) encryption: EmailEncryption,
    /// The user name at the mail server.
    #[arg(long, value_name = "NAME", requires = "password_file")]
    pub(crate) user: Option<String>,
    /// A file with the password.
    #[arg(long, value_name = "FILE", requires = "user")]
    pub(crate) password_file: Option<PathBuf>,
    /// Additional certificate authorities in PEM format.
    #[arg(long, value_name = "FILE")]
    pub(crate) ca_file: Option<PathBuf>,
}
