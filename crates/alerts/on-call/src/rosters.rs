//! Rosters: the shifts of a rota that another program plans. `docs/alerts/import-a-roster.md` describes what users see.

mod difference;
mod import;
mod preview;
mod subscription;
mod warnings;

pub(crate) use import::{RosterImport, import, remove};
pub(crate) use preview::RosterPreview;
pub(crate) use subscription::poll_all;
pub(crate) use warnings::check;

/// The largest file.
pub(crate) const FILE_BYTES_MAX: usize = 12 << 20;
