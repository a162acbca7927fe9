//! Layer 4: imports from Synapse, Slack, Mattermost and other Alphorn servers, and exports. Imports write to the log
//! through a [`Target`], and can be repeated. Exports read a [`Source`]. See docs/reference/imports.md.

mod account;
mod archive;
pub mod cli;
mod destination;
mod error;
mod fields;
pub mod mattermost;
pub mod native;
mod queries;
mod report;
pub mod slack;
mod source;
pub mod synapse;
mod workspace;

pub use destination::Target;
pub use error::{Error, Result};
pub use report::Report;
pub use source::Source;
pub use workspace::WorkspaceOptions;
