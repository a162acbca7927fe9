//! The commands for approvals.

use std::path::PathBuf;

use clap::{Args, Subcommand};

/// Commands
#[derive(Debug, Subcommand)]
pub(crate) enum ApprovalsCommand {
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
pub(crate) struct VerifyOptions {
    /// The proof.
    pub(crate) file: PathBuf,
    /// The trust file, with the keys of the key officers and the accepted policies.
    #[arg(long, value_name = "FILE")]
    pub(crate) trust: PathBuf,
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
