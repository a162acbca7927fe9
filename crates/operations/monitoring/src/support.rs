//! What a support bundle can contain. Nothing is searched for and removed. Instead, each part is built from numbers, text
//! that the program itself contains, and keyed hashes.

mod configuration;
mod filter;
mod log;
mod metrics;

pub use configuration::configuration;
pub use filter::{Filter, pseudonym};
pub use log::log_line;
pub use metrics::metrics;

#[cfg(test)]
mod tests;
