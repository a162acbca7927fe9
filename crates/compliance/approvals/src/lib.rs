//! Layer 4: approvals. People sign policies, requests and decisions on their own devices. The server checks them with
//! the same code as [`verify`], which needs no server. `docs/records/index.md` describes what users see, and
//! `docs/reference/approval-proofs.md` defines the format.

mod access;
mod api;
pub mod cli;
mod context;
pub mod control;
mod documents;
mod everyday;
mod everyday_requests;
mod keys;
mod notices;
mod policy;
mod proof;
mod queries;
mod requests;
mod tables;
mod tally;

use alphorn_domain::jws;
pub use api::routes;
pub use documents::reset_officers;
pub use notices::Settings;
pub use proof::{Approval, PROOF_BYTES_MAX, Trust, verify, verify_everyday};
pub use tables::ApprovalTables;
