//! `alphorn plan` and `alphorn support`.

pub mod plan;
pub mod support;
