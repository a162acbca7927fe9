//! Layer 4: the emergency journal, with which alerts are sent while the log accepts no records. The nodes exchange its
//! entries, choose the one that sends, and transfer the entries to the log later. See `docs/decisions/0048` and `0049`.

mod carry_over;
mod exchange;
mod journal;
mod sender;
mod start;

pub use sender::{AlertSender, SenderGuard};
pub use start::start;
