//! Layer 4: cases that open a part of the archive, and their export (`docs/records/how-the-archive-works.md`).
//!
//! The server collects the signatures of a case, and streams its sealed bundle ([`routes`]). Everything else needs no server:
//! officers [`inspect`] and [`open`] the bundle, which results in a [`CaseFile`]. Anybody can [`verify`] its export.

mod attachment;
mod case_file;
mod checker;
pub mod cli;
mod error;
mod export;
mod lines;
mod megolm;
mod message;
mod open;
mod seal;
mod server;
mod statements;
mod tables;
mod text;
mod verify;

pub use case_file::{CaseFile, Contents, Match, Summary};
pub use checker::{Coverage, RoomCoverage};
pub use error::CaseError;
pub use export::Views;
pub use open::{Inspection, inspect, open};
pub use server::routes;
pub use statements::{Approval, Request, Room, Trust};
pub use tables::CaseTables;
pub use text::{one_line, utc_time};
pub use verify::verify;
