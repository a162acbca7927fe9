//! `alphorn evidence`.

use std::path::PathBuf;

use alphorn_config::Config;
use alphorn_host::control::client;
use alphorn_host::output::{Output, print};
use anyhow::Context as _;
use clap::{Args, Subcommand};

use crate::start::{CONTROL_PATH, EvidenceRequest};
use crate::{Format, Framework, Quarter};

/// `alphorn evidence`
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct EvidenceOptions {
    /// The quarter in UTC, such as 2027-1. Default: the current one.
    #[arg(long)]
    pub(crate) quarter: Option<Quarter>,
    /// Name the articles of dora, nis2, finma, hipaa or iso27001.
    #[arg(long = "for", value_name = "FRAMEWORK", value_parser = framework)]
    pub(crate) framework: Option<Framework>,
    /// The subcommand.
    #[command(subcommand)]
    pub command: Option<EvidenceCommand>,
}

/// The commands of `alphorn evidence` that make no report.
#[derive(Debug, Subcommand)]
pub enum EvidenceCommand {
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

/// Prints the signed evidence.
pub fn evidence(config: &Config, output: Output, options: &EvidenceOptions) -> anyhow::Result<()> {
    let format = if output.json { Format::Json } else { Format::Html };
    let request = EvidenceRequest { quarter: options.quarter, framework: options.framework, format };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let stream = runtime.block_on(client::connect(&config.data_dir))?.context("the server is not running")?;
    let file = runtime.block_on(client::post(stream, CONTROL_PATH, serde_json::to_vec(&request)?))?;
    print(file.as_str().context("unexpected response of the server")?)
}
