//! Definition of `alphorn evidence`.

use std::path::PathBuf;

use alphorn_evidence::{Framework, Quarter};
use clap::{Args, Subcommand};

/// `alphorn evidence`
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct EvidenceOptions {
    /// The quarter in UTC, such as 2027-1. Default: the current one.
    #[arg(long)]
    pub(crate) quarter: Option<Quarter>,
    /// Name the articles of dora, nis2, finma, hipaa or iso27001.
    #[arg(long = "for", value_name = "FRAMEWORK", value_parser = framework)]
    pub(crate) framework: Option<Framework>,
    #[command(subcommand)]
    pub(crate) command: Option<EvidenceCommand>,
}

/// The commands of `alphorn evidence` that make no report.
#[derive(Debug, Subcommand)]
pub(crate) enum EvidenceCommand {
    /// Print the public key that verifies reports.
    Key,
    /// Check the signature of a report. This needs no server.
    Verify {
        /// The report, as HTML or JSON.
        file: PathBuf,
        /// Public key of the server.
        #[arg(long)]
        key: String,
    },
}

fn framework(text: &str) -> Result<Framework, &'static str> {
    serde_json::from_value(text.into()).map_err(|_| "expected dora, nis2, finma, hipaa or iso27001")
}
