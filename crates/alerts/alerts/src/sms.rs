//! What SMS gateways report: replies and delivery receipts.

pub(crate) mod callback;
mod receipts;
mod replies;
