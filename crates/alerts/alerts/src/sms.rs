//! What SMS gateways report: replies and delivery receipts.

pub(crate) mod callback;
pub(crate) mod receipts;
mod replies;
