//! `alphorn evidence`.

use alphorn_evidence::Format;
use anyhow::Context as _;

use super::{Output, incident};
use crate::cli::{EvidenceOptions, IncidentCommand};
use crate::config::Config;
use crate::control_socket::client;
use crate::evidence::{CONTROL_PATH, EvidenceRequest};

/// Prints the signed evidence, or the key. Reports of incidents have the same key.
pub(crate) fn evidence(config: &Config, output: Output, options: &EvidenceOptions) -> anyhow::Result<()> {
    if options.command.is_some() {
        return incident(config, output, &IncidentCommand::Key);
    }
    let format = if output.json { Format::Json } else { Format::Html };
    let request = EvidenceRequest { quarter: options.quarter, framework: options.framework, format };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let stream = runtime.block_on(client::connect(&config.data_dir))?.context("the server is not running")?;
    let file = runtime.block_on(client::post(stream, CONTROL_PATH, serde_json::to_vec(&request)?))?;
    crate::print(file.as_str().context("unexpected response of the server")?)
}
