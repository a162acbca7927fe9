//! The Common Alerting Protocol (OASIS CAP 1.2). Messages of authorities are stored as warnings, and a follower turns the
//! released ones into alerts. `docs/alerts/index.md` describes what users see.

mod export;
pub(crate) mod feeds;
mod intake;
mod parse;
pub(crate) mod progress;
mod setup;
mod xml;

pub use export::{atom_feed, export};
pub(crate) use intake::receive;
pub use intake::{CapReceipt, WarningList, decide, warnings};
pub use parse::{FeedEntry, Info, Message, parse_feed, parse_message};
pub use setup::{CapSourceList, CapToken, delete, list, save};

/// The largest CAP message.
const MESSAGE_BYTES_MAX: usize = 1 << 20;

/// The largest feed.
const FEED_BYTES_MAX: usize = 4 << 20;
