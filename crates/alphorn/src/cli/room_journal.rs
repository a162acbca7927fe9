//! `alphorn journal`

use alphorn_room_journal_format::{Hash, PublicKey};
use clap::{Subcommand, value_parser};

/// The journal of archived rooms.
#[derive(Debug, Subcommand)]
pub(crate) enum JournalCommand {
    /// Start the journal, change its plan, or confirm it after a restore.
    ///
    /// The server must be running. In a cluster, run it on one node. A bucket needs the environment variables
    /// AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and perhaps AWS_REGION and AWS_CA_BUNDLE.
    #[command(arg_required_else_help = true)]
    Plan {
        /// An existing directory, or https://HOST/BUCKET/PREFIX of an S3 server.
        #[arg(long, value_name = "TARGET")]
        to: Option<String>,
        /// Seconds between two rounds of copying; 600 at first.
        #[arg(long, value_name = "SECONDS", value_parser = value_parser!(u16).range(1..=600))]
        interval_seconds: Option<u16>,
        /// The URL of a timestamp authority (RFC 3161), or '' for none.
        #[arg(long, value_name = "URL")]
        timestamps: Option<String>,
    },
    /// Show how far the journal has come; fails if there is an alarm.
    Status,
    /// Write what the journal lacks now.
    Flush,
    /// Check every head, entry and file. Without options, the running server names target, key and last head.
    Verify {
        /// The directory or bucket; no server is needed then.
        #[arg(long, value_name = "TARGET", requires = "key")]
        from: Option<String>,
        /// The journal's public key.
        #[arg(long, value_name = "HEX", requires = "from")]
        key: Option<PublicKey>,
        /// The hash of a head that the journal must have.
        #[arg(long, value_name = "HEX")]
        expect: Option<Hash>,
    },
}
