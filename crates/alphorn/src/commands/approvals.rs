//! The commands for approvals that need neither a server nor a configuration.

use std::io::Read as _;
use std::path::Path;

use alphorn_approvals::{Approval, PROOF_BYTES_MAX, Trust, verify};
use alphorn_domain::jws::sha256;
use alphorn_model::{SystemEntropy, secret};
use anyhow::{Context as _, ensure};
use serde_json::json;

use super::Output;
use crate::cli::VerifyOptions;

fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    let (mut bytes, limit) = (Vec::new(), u64::try_from(PROOF_BYTES_MAX)? + 1);
    let result = std::fs::File::open(path).and_then(|file| file.take(limit).read_to_end(&mut bytes));
    result.with_context(|| format!("cannot read {}", path.display()))?;
    Ok(bytes)
}

/// `alphorn approvals verify`
pub(crate) fn verify_approval(output: Output, options: &VerifyOptions) -> anyhow::Result<()> {
    let trust = Trust::parse(&read(&options.trust)?).context("the trust file is not valid")?;
    let approval = verify(&read(&options.file)?, &trust).context("not approved")?;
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
    output.print(&serde_json::to_value(&approval)?, |_| {
        format!(
            "The proof is valid.\nRequest:      {id}\nPolicy:       {policy}, version {policy_version}\n\
             Requested by: {}\nApproved by:  {}\n\n{}",
            askers.join(" for "),
            approvers.join(", "),
            text.lines().map(|line| format!("> {line}\n")).collect::<String>(),
        )
    })
}

/// `alphorn approvals token`
pub(crate) fn approval_token(output: Output) -> anyhow::Result<()> {
    let token = secret::alphanumeric(&SystemEntropy, 43);
    let hash = sha256(&token);
    output.print(&json!({ "token": token, "token_sha256": hash }), |_| {
        format!("Token, only for the system: {token}\nHash, for the key officers: {hash}\n")
    })
}
