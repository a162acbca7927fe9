//! The command `alphorn federation`.

use std::path::PathBuf;

use clap::Subcommand;

/// `alphorn federation`
#[derive(Debug, Subcommand)]
pub(crate) enum FederationCommand {
    /// Create the private certificate authority of the sites, once for the whole organisation.
    Authority {
        /// Directory for its certificate and key; created if necessary.
        dir: PathBuf,
    },
    /// Issue the certificate of a site, into the directory of the authority.
    Certificate {
        /// Directory written by `alphorn federation authority`.
        dir: PathBuf,
        /// Server name of the site.
        server: String,
        /// Days for which the certificate is valid.
        #[arg(long, default_value_t = 1825, value_parser = clap::value_parser!(u16).range(1..=7300))]
        days: u16,
    },
    /// Print the entry of this server for the table of sites.
    Entry {
        /// Address and port at which other sites reach this one; can be repeated.
        #[arg(long, value_name = "HOST:PORT")]
        address: Vec<String>,
    },
    /// Check connection, certificates, keys and clocks of the sites.
    Check {
        /// Server name of one site.
        server: Option<String>,
    },
    /// Replace the signing key of this server. The new key is published now, and signs after seven days.
    RotateKey {
        /// Sign with the new key at once.
        #[arg(long)]
        now: bool,
    },
    /// After a restore, let people write in shared rooms without waiting for the other sites.
    Resume,
    /// Show which sites the running server reaches, and the events that wait for them.
    Status,
}
