//! The queries that only this package needs.

pub(crate) mod cap;
pub(crate) mod inbox;
pub(crate) mod sources;
pub(crate) mod webhooks;
