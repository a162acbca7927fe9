//! The commands for approvals that need neither a server nor a configuration.

use std::io::Read as _;
use std::path::{Path, PathBuf};

use alphorn_config::Config;
use alphorn_domain::jws::sha256;
use alphorn_host::control::execute;
use alphorn_host::output::Output;
use alphorn_model::{SystemEntropy, secret};
use anyhow::{Context as _, ensure};
use clap::{ArgGroup, Args, Subcommand};
use serde_json::json;

use crate::control::ControlRequest;
use crate::{Approval, PROOF_BYTES_MAX, Trust, verify, verify_everyday};

/// Commands
#[derive(Debug, Subcommand)]
pub enum ApprovalsCommand {
    /// Verify a proof without a server. It fails unless the proof shows a complete approval.
    Verify(VerifyOptions),
    /// Generate the token of a system, and the hash that key officers add to a policy. It needs no server.
    Token,
    /// Remove all key officers, when fewer than two of them still have their keys.
    ///
    /// Nobody can ask or decide until there are new officers. Trust files do not change.
    ResetOfficers {
        /// Confirm the reset.
        #[arg(long, required = true)]
        yes: bool,
    },
}

/// A proof, and what it has to state.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("keys").required(true))]
pub struct VerifyOptions {
    /// The proof.
    pub(crate) file: PathBuf,
    /// The trust file, with the keys of the key officers and the accepted policies.
    #[arg(long, value_name = "FILE", group = "keys")]
    pub(crate) trust: Option<PathBuf>,
    /// Verify an everyday approval instead, and print its keys, which you have to compare with their owners.
    #[arg(long, group = "keys")]
    pub(crate) everyday: bool,
    /// Require this request id, for example payments.ledger.4711.
    #[arg(long)]
    pub(crate) id: Option<String>,
    /// Require exactly the text in this file.
    #[arg(long, value_name = "FILE")]
    pub(crate) text: Option<PathBuf>,
    /// Require this requester.
    #[arg(long, value_name = "USER_ID")]
    pub(crate) requester: Option<String>,
    /// Accept the request of a system without --id, --text and --requester, for example in an audit.
    ///
    /// The proof then shows who approved the text, but not who asked: an approver can have made up the request.
    #[arg(long)]
    pub(crate) approvers_only: bool,
}

/// `alphorn approvals reset-officers`
pub fn reset_officers(config: &Config, output: Output) -> anyhow::Result<()> {
    output.print(&execute(config, ControlRequest::ResetOfficers)?, |_| {
        "The key officers were removed. An administrator can now propose new ones.\n".to_owned()
    })
}

fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    let (mut bytes, limit) = (Vec::new(), u64::try_from(PROOF_BYTES_MAX)? + 1);
    let result = std::fs::File::open(path).and_then(|file| file.take(limit).read_to_end(&mut bytes));
    result.with_context(|| format!("cannot read {}", path.display()))?;
    Ok(bytes)
}

/// `alphorn approvals verify`
pub fn verify_approval(output: Output, options: &VerifyOptions) -> anyhow::Result<()> {
    let approval = match &options.trust {
        Some(file) => {
            let trust = Trust::parse(&read(file)?).context("the trust file is not valid")?;
            verify(&read(&options.file)?, &trust)
        }
        None => verify_everyday(&read(&options.file)?),
    };
    let approval = approval.context("not approved")?;
    let Approval { id, policy, policy_version, requester, system, approvers, text, .. } = &approval;
    ensure!(options.id.as_ref().is_none_or(|expected| expected == id), "not approved: the proof is for {id}");
    ensure!(
        options.requester.is_none() || options.requester == *requester,
        "not approved: the proof names another requester"
    );
    if let Some(path) = &options.text {
        ensure!(read(path)? == text.as_bytes(), "not approved: the proof is for another text");
    }
    let is_compared = options.id.is_some() && options.text.is_some() && options.requester == *requester;
    ensure!(
        system.is_none() || is_compared || options.approvers_only,
        "not approved: systems do not sign their requests, so pass --id, --text and, if the system named one, --requester"
    );
    let remark = if is_compared { "" } else { " (not proven)" };
    let system = system.as_ref().map(|system| format!("system {system}{remark}"));
    let askers: Vec<_> = system.iter().chain(requester).map(|name| name.escape_debug().to_string()).collect();
    let keys: String = approval
        .unconfirmed_keys
        .iter()
        .map(|(user, key)| format!("  {}  {}\n", user.escape_debug(), key.escape_debug()))
        .collect();
    let verdict = match options.everyday {
        true => format!(
            "The signatures are valid. Anybody can make such a proof with other keys, so compare these with their owners:\n{keys}"
        ),
        false => "The proof is valid.\n".to_owned(),
    };
    output.print(&serde_json::to_value(&approval)?, |_| {
        format!(
            "{verdict}Request:      {id}\nPolicy:       {policy}, version {policy_version}\n\
             Requested by: {}\nApproved by:  {}\n\n{}",
            askers.join(" for "),
            approvers.join(", "),
            text.lines().map(|line| format!("> {line}\n")).collect::<String>(),
        )
    })
}

/// `alphorn approvals token`
pub fn approval_token(output: Output) -> anyhow::Result<()> {
    let token = secret::alphanumeric(&SystemEntropy, 43);
    let hash = sha256(&token);
    output.print(&json!({ "token": token, "token_sha256": hash }), |_| {
        format!("Token, only for the system: {token}\nHash, for the key officers: {hash}\n")
    })
}
