//! The arguments of the commands about alerts.

pub mod alert;
pub mod incident;
pub mod on_call;
