//! Converts stored events for readers: the client format, redaction, history visibility, push rules.

pub mod client_event;
pub mod prune;
pub mod push;
pub mod visibility;

pub use client_event::{client_event, stripped_event, stripped_state, write_client_event};
pub use prune::{prune, prune_content};
pub use push::{
    PushContext, PushEvent, PushOutcome, add_legacy_mention_rules, default_ruleset, push_outcome,
    read_ruleset,
};
pub use visibility::{HistoryVisibility, VisibilityInput, is_visible};
