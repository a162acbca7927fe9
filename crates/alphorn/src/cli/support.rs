//! `alphorn support`

use std::path::PathBuf;

use clap::{Args, Subcommand};

/// `alphorn support`
#[derive(Debug, Subcommand)]
pub(crate) enum SupportCommand {
    /// Write a ZIP file for those who help you, without secrets, names or messages; also while the server is down.
    ///
    /// It lists the contents first. On a terminal, it then asks whether to write the file.
    Bundle(BundleOptions),
    /// Print the hashes that stand for names in this machine's bundles.
    Hash {
        /// User ids, room ids, server names or addresses.
        #[arg(required = true)]
        names: Vec<String>,
    },
}

/// Options of `support bundle`.
#[derive(Debug, Args)]
pub(crate) struct BundleOptions {
    /// The file to write; it must not exist.
    #[arg(default_value = "alphorn-support.zip")]
    pub(crate) file: PathBuf,
    /// Only list the contents.
    #[arg(long)]
    pub(crate) list: bool,
    /// Do not ask.
    #[arg(long)]
    pub(crate) yes: bool,
    /// Read the server's log from this file instead of the journal; - is standard input.
    #[arg(long, value_name = "FILE")]
    pub(crate) log: Option<PathBuf>,
    /// Read this many hours of the journal.
    #[arg(long, default_value_t = 72)]
    pub(crate) hours: u32,
}
