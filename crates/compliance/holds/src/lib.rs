//! Layer 4: legal holds, classes of rooms (`docs/reference/retention.md`), and the roles that manage them. This
//! package decides who may change them. The store and the engine enforce them. It also has the rules that the
//! web client checks before it sends.

mod api;
pub mod arguments;
mod changes;
mod classes;
pub mod cli;
mod content_checks;
mod content_rules;
pub mod control;
mod export;
mod held_rooms;
mod holds;
mod preview;
mod principal;
mod queries;
mod roles;
mod tables;

pub use api::routes;
pub use changes::{ChangeResult, ProposalList};
pub use classes::{ClassList, DisposalStatus, RoomClass};
pub use content_checks::ContentCheckPage;
pub use content_rules::ContentRuleSet;
pub use export::{ExportCursor, ExportPage};
pub use holds::{HoldList, HoldStatus};
pub use preview::Preview;
pub use principal::Principal;
pub use roles::RoleList;
pub use tables::HoldTables;
