//! Definition of `alphorn person`.

use std::path::PathBuf;

use clap::Subcommand;

/// `alphorn person`
#[derive(Clone, Debug, Subcommand)]
pub(crate) enum PersonCommand {
    /// Count what the server has about a person.
    Show {
        /// Username or user id.
        name: String,
    },
    /// Write all that the server has about a person, without secrets.
    ///
    /// After an interruption, the same command continues.
    Export {
        /// Username or user id.
        name: String,
        /// Target directory; created if necessary.
        #[arg(long, value_name = "DIR")]
        to: PathBuf,
    },
    /// Show what an erasure would remove and leave. With --yes, erase the person for good.
    Erase {
        /// Username or user id.
        name: String,
        /// Deactivate the account and erase its data.
        #[arg(long, requires = "reason")]
        yes: bool,
        /// Why, for the audit log, such as the number of the person's request.
        #[arg(long, value_name = "TEXT")]
        reason: Option<String>,
    },
    /// List all erasures. `alphorn restore --erasures` reads the output of --json.
    Erasures,
    /// Print the register of processing activities (GDPR Art. 30), in Markdown. This needs no server.
    Register,
}
